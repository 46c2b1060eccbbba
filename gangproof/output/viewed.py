"""Gives a result a notebook view. Every package may import this module, so it imports none of them."""

from __future__ import annotations

import pkgutil
from typing import Any

from gangproof.output.answer import short_repr


def attribute_or_advice(result: object, name: str) -> Any:
    """A ``__getattr__`` whose error lists what a result has, because users guess names such as ``ok``."""
    if name.startswith("_") or hasattr(type(result), name):  # a protocol's probe, or a property that has failed
        return object.__getattribute__(result, name)
    public = ", ".join(known for known in dir(result) if not known.startswith("_"))
    raise AttributeError(f"{type(result).__name__!r} object has no attribute {name!r}; it has {public}")


class Viewed:
    """A mixin for Jupyter. ``gangproof.output.views`` is loaded only when a notebook shows the object."""

    __slots__ = ()

    def __init_subclass__(cls, *, has_full_repr: bool = False) -> None:
        # A dataclass keeps a __repr__ that its class has already.
        if not has_full_repr and "__repr__" not in vars(cls):
            cls.__repr__ = short_repr  # type: ignore[method-assign]
        if has_full_repr:
            cls.__str__ = object.__str__  # type: ignore[method-assign]
        elif not hasattr(cls, "__getattr__"):  # not for a cluster, because the hook slows every access
            cls.__getattr__ = attribute_or_advice  # type: ignore[attr-defined]

    def __str__(self) -> str:
        text: str = pkgutil.resolve_name("gangproof.output.results:result_text")(self)
        return text

    def _repr_mimebundle_(self, **_: object) -> dict[str, str]:
        bundle: dict[str, str] = pkgutil.resolve_name("gangproof.output.views:bundle")(self)
        return bundle

    def _repr_html_(self) -> str:
        return self._repr_mimebundle_()["text/html"]

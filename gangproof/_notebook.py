"""Gives a result a notebook view. Every package may import this module, so it imports none of them."""

from __future__ import annotations

import pkgutil


class Viewed:
    """A mixin for Jupyter. ``gangproof.views`` is loaded only when a notebook shows the object."""

    __slots__ = ()

    def _repr_mimebundle_(self, **_: object) -> dict[str, str]:
        bundle: dict[str, str] = pkgutil.resolve_name("gangproof.views:bundle")(self)
        return bundle

    def _repr_html_(self) -> str:
        return self._repr_mimebundle_()["text/html"]

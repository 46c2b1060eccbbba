"""Declares which attributes of a result are in its JSON. The writer and the schema both follow from the declaration."""

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import fields, is_dataclass
from enum import Enum
from functools import cache
from numbers import Rational
from operator import attrgetter
from types import EllipsisType
from typing import Any, Final

from gangproof.runtime.diagnostic import diagnostics_json

type Writer = Callable[[Any], Any]
"""A `View`, or a function with an annotated return type."""
_SCALARS: Final = frozenset({str, int, float, bool, type(None)})


class At:
    """The attribute at a dotted ``path``, or the result of a function, converted by ``writer``. None stays None."""

    def __init__(self, path: str | Writer, writer: Writer | None = None, is_list: bool = False) -> None:
        self.path, self.writer, self.is_list = path, writer, is_list

    def __call__(self, source: Any) -> Any:
        if isinstance(self.path, str):
            value = attrgetter(self.path)(source) if self.path else source
        else:
            value = self.path(source)
        if value is None or self.writer is None:
            return value
        return list(map(self.writer, value)) if self.is_list else self.writer(value)


def each(path: str | Writer, writer: Writer) -> At:
    """Convert each item of the sequence at ``path``."""
    return At(path, writer, is_list=True)


class Key(At):
    """One key of a `View`, with its description in the schema. By default its value is the attribute of that name."""

    def __init__(self, name: str, description: str, value: str | Writer = "") -> None:
        at = _at(value or name)
        super().__init__(at.path, at.writer, at.is_list)
        self.name, self.description = name, description


class View:
    """A JSON object, with the ``name`` and ``description`` that its schema has.

    A positional part is a `Key`, a list of attribute names, ``...`` for all fields of a dataclass that no keyword uses,
    or a writer whose keys are merged in. A keyword is a key, given as a dotted path or a writer. For example::

        View("Plan", "", "gang cost.pods", first="steps.first", moves=each("moves", MOVE))

    writes a plan ``p`` as::

        {"gang": p.gang, "pods": p.cost.pods, "first": p.steps.first, "moves": [MOVE(move) for move in p.moves]}
    """

    def __init__(
        self, name: str, description: str, /, *parts: str | EllipsisType | Writer, **keys: str | Writer
    ) -> None:
        self.name, self.description = name, description
        self._parts = parts
        self._keys = {key: _at(value) for key, value in keys.items()}
        self._cached_entries: Callable[[type], list[tuple[str | None, At]]] = cache(lambda of: list(self.entries(of)))

    def entries(self, source: type) -> Iterator[tuple[str | None, At]]:
        """Yield each key, or None for merged keys, and where a ``source`` has its value."""
        for part in self._parts:
            if isinstance(part, str):
                yield from ((path.rpartition(".")[2], At(path)) for path in part.split())
            elif isinstance(part, Key):
                yield part.name, part
            elif isinstance(part, EllipsisType):
                used = {at.path for at in self._keys.values()}
                yield from ((field.name, At(field.name)) for field in fields(source) if field.name not in used)
            else:
                yield None, _at(part)
        yield from self._keys.items()

    def __call__(self, source: Any) -> dict[str, Any]:
        written: dict[str, Any] = {}
        for key, at in self._cached_entries(type(source)):
            value = at(source)
            if key is None:
                written |= value or {}
            else:
                written[key] = round(value, 3) if key == "seconds" else value
        return written


def _at(part: str | Writer) -> At:
    return part if isinstance(part, At) else At(part)


def texts(items: Iterable[object]) -> list[str]:
    """Write each item as its text."""
    return list(map(str, items))


DIAGNOSTICS: Final = Key("diagnostics", "The warnings, each with its code and place.", At("warnings", diagnostics_json))


def plain(value: object) -> Any:
    """Convert dataclasses, enums and containers. Fractions are rounded to six digits: they decide nothing here."""
    if type(value) in _SCALARS:
        return value
    if isinstance(value, (list, tuple)):
        return list(map(plain, value))
    if isinstance(value, Enum):
        return value.value
    if type(value) is dict or isinstance(value, Mapping):
        return {
            key if type(key) is str else plain(key): item if type(item) in _SCALARS else plain(item)
            for key, item in value.items()
        }
    if isinstance(value, str):
        return str(value)
    if isinstance(value, int):
        return int(value)
    if isinstance(value, Rational):
        return round(float(value), 6)
    if is_dataclass(value):
        return {f.name: plain(getattr(value, f.name)) for f in fields(value) if f.metadata.get("json", True)}
    return value

"""Translates element names inside logged values.

A string is a name only where the spec expects an element: a job may be called RUNNING, and two sorts may share a name.
"""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from typing import Final

from model.conform.log import Told
from model.language import Machine
from model.language.terms.types import SortType, domain_type
from model.results.errors import FileError

type Key = tuple[str, str]
"""A sort and a name."""

type Element = Callable[[str | None, str], str]
"""Translates a name of a given sort, or of any sort, to the spec's name."""

_NONE: Final = "none"


@dataclass(frozen=True, slots=True)
class _Kind:
    """The values of one variable: elements or sets of ``sorts`` or, with ``any``, messages that may name any
    element."""

    sorts: tuple[str, ...] = ()
    many: bool = False
    any: bool = False


class ValueNames:
    """Finds the names in logged values. ``labels`` has the index sorts of each variable."""

    def __init__(self, machine: Machine, labels: Mapping[str, tuple[str, ...]]) -> None:
        self._kinds: Final = _kinds(machine, labels)

    def keys(self, label: str, told: Told, where: str) -> Iterator[Key]:
        """The names in a value of the variable ``label``, except in messages. Raises FileError for a value of the wrong
        type."""
        kind = self._kinds[label]
        if told is None or not (kind.sorts or kind.any):
            return
        if kind.many or kind.any:
            if isinstance(told, str):  # as traces show all of it
                return
            if not isinstance(told, list):
                what = "elements" if kind.many else "messages"
                raise FileError(f"{where}: {label} is {told!r}, expected a list of its {what}")
        if kind.many and isinstance(told, list):
            for each in told:
                parts = _parts(each, kind.sorts)
                if parts is None:
                    raise FileError(f"{where}: {label} has {each!r}, expected {' and '.join(kind.sorts)} by name")
                yield from zip(kind.sorts, parts, strict=True)
        elif kind.sorts:
            parts = _parts(told, kind.sorts)
            if parts is None:
                raise FileError(f"{where}: {label} is {told!r}, expected a {kind.sorts[0]} by name")
            if parts[0] != _NONE:
                yield kind.sorts[0], parts[0]

    def translated(self, label: str, told: Told, element: Element) -> Told:
        """The value with its names in the spec's words."""
        kind = self._kinds[label]
        if kind.any:
            return _everywhere(told, element)
        if kind.many and isinstance(told, list):
            return [_member(each, kind.sorts, element) for each in told]
        parts = _parts(told, kind.sorts) if kind.sorts and not kind.many else None
        return told if parts is None else element(kind.sorts[0], parts[0])


def _parts(told: object, sorts: tuple[str, ...]) -> list[str] | None:
    """The names in one member of a set, or None if it is malformed. A number may be a name."""
    parts = told if isinstance(told, list) and len(sorts) > 1 else [told]
    names = [str(p) for p in parts if isinstance(p, str | int) and not isinstance(p, bool)]
    return names if len(names) == len(parts) == len(sorts) else None


def _member(told: object, sorts: tuple[str, ...], element: Element) -> object:
    parts = _parts(told, sorts)
    if parts is None:
        return told
    found = [element(sort, name) for sort, name in zip(sorts, parts, strict=True)]
    return found if isinstance(told, list) else found[0]


def _everywhere(told: Told, element: Element) -> Told:
    if isinstance(told, str):
        return element(None, told)
    if isinstance(told, list):
        return [_everywhere(each, element) for each in told]  # type: ignore[arg-type]
    if isinstance(told, dict):
        return {key: _everywhere(value, element) for key, value in told.items()}  # type: ignore[arg-type]
    return told


def _kinds(machine: Machine, labels: Mapping[str, tuple[str, ...]]) -> dict[str, _Kind]:
    kinds = dict.fromkeys(labels, _Kind())
    held = {id(v) for view in machine.views for v in view.variables}
    for variable in machine.variables:
        kind = domain_type(variable.domain)
        if id(variable) not in held and isinstance(kind, SortType):
            kinds[variable.label] = _Kind((kind.sort.__name__,))
    for view in machine.views:
        label = view.holder.name if view.holder is not None else view.variables[0].label
        if label not in labels:
            continue
        inner = tuple(s.__name__ for s in view.variables[0].sorts[len(labels[label]) :])
        if view.holder is not None and view.holder.channel:
            kinds[label] = _Kind(any=True)
        elif inner:
            kinds[label] = _Kind(inner, many=view.holder is not None)
    return kinds

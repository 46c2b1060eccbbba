"""Builds and compares the machines that a spec's function gives at *points*, which have a value for each parameter."""

from collections.abc import Callable, Collection, Mapping
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any, Final

from model.language import Machine, SpecError
from model.language.terms.open_values import OPERATORS, summary_of
from model.language.terms.sizes import Opaque, Size, Term

type Build = Callable[..., Machine]
"""A spec function, with all its parameters as keywords."""

type Point = Mapping[str, Any]
"""A value for each parameter."""


@dataclass
class Reload:
    """A request to load the spec's file again before the next call, so that the spec's caches are empty.

    The caller puts it in `RELOADING`, because a `Build` takes only the spec's parameters. The `Build` fills it in.
    """

    before: Build | None = None
    """The spec's function."""
    after: Build | None = None
    """The function from the new load. It is the same one if its file cannot run again."""


RELOADING: Final[ContextVar[Reload | None]] = ContextVar("reloading", default=None)

_SUMMARIES: Final[Mapping[str, Callable[[Any], int]]] = {"len": len, "max": max, "min": min, "sum": sum}


def value_of(term: Term, point: Point) -> Any:
    """The value at ``point`` of a term over the parameters, such as ``quota - max(size)``."""
    if isinstance(term, tuple):
        sign, left, right = term
        return OPERATORS[sign](value_of(left, point), value_of(right, point))
    if isinstance(term, int):
        return term
    function, name = summary_of(term)
    return _SUMMARIES[function](point[name]) if function else point[name]


def key_of(point: Point) -> tuple[object, ...]:
    """What identifies ``point`` among the points of one spec, in a set or a dictionary."""
    return tuple(point.values())


def built(build: Build, values: Mapping[str, Any]) -> Machine | None:
    """The machine, or None where the spec refuses these sizes."""
    try:
        return build(**values).finish()
    except ValueError, SpecError, TypeError, ZeroDivisionError:
        return None


def sizes_of(machine: Machine) -> dict[str, int]:
    """The number of elements of each sort, by its name."""
    return {sort.__name__: declared.size for sort, declared in machine.sorts.items()}


def resized_sorts(machine: Machine, other: Machine) -> tuple[str, ...]:
    """The sorts that have another size in ``other``, if it has the same sorts."""
    mine, theirs = sizes_of(machine), sizes_of(other)
    return tuple(sort for sort, size in mine.items() if theirs[sort] != size) if theirs.keys() == mine.keys() else ()


def followers(machine: Machine, other: Machine, varied: Collection[str]) -> list[str]:
    """The parameters that have another value in ``other``, although only those in ``varied`` were changed.

    A function with ``**sizes`` has then computed their defaults. If a proof has built ``other`` from stand-ins for
    unknown values, a parameter that holds a stand-in counts as different.
    """

    def differs(name: str, value: object) -> bool:
        items = value if type(value) is list else [value]
        return any(isinstance(item, Size | Opaque) for item in items) or value != machine.parameters.get(name)

    return [name for name, value in other.parameters.items() if name not in varied and differs(name, value)]

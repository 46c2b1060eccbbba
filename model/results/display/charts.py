"""The layout of a trace as a Gantt chart and as a sequence chart. Both need only the trace: a cell's name, such as
``placeholders[app1, node2]``, says which elements it is about."""

import itertools
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from model.results.trace import Quantity, Trace, show

COLOURS = 10
"""The style sheet has the classes g0 to g9."""
SYSTEM = "(system)"
"""Stands for what belongs to no element; no element can have this name."""
_EMPTY = frozenset({"0", "false", "none", "NONE", "{}", "[]"})


@dataclass(frozen=True, slots=True)
class Span:
    """A cell has ``value`` from state ``first`` to state ``last``, both included; state 0 is the initial one."""

    first: int
    last: int
    value: str

    @property
    def empty(self) -> bool:
        """Whether the value means "nothing", which gets no bar."""
        return self.value in _EMPTY


@dataclass(frozen=True, slots=True)
class Lane:
    """One cell over the whole run. ``label`` omits the element that the lane is listed under."""

    cell: str
    label: str
    colour: str
    spans: tuple[Span, ...]


@dataclass(frozen=True, slots=True)
class SequenceChart:
    """``involved`` has, for each step, positions in ``entities``; its arrow goes from the first to the last."""

    entities: tuple[str, ...]
    involved: tuple[tuple[int, ...], ...]


def gantt(trace: Trace, hosts: Sequence[str] = (), colours: Mapping[str, str] | None = None) -> dict[str, list[Lane]]:
    """A lane for each cell that changes, grouped by element.

    A cell is listed under the one of ``hosts`` (the nodes) that it names, else under its last index; hosts come first.
    A lane has the colour of its first index; ``colours`` gives the CSS class of elements that already have one.
    """
    states = [trace.initial, *(step.state for step in trace.steps)]
    known = {SYSTEM: "other", **(colours or {})}
    groups: dict[str, list[Lane]] = {host: [] for host in hosts}
    for cell in trace.initial:
        spans: list[Span] = []
        for value, run in itertools.groupby(show(state[cell]) for state in states):
            first = spans[-1].last + 1 if spans else 0
            spans.append(Span(first, first + len(list(run)) - 1, value))
        if len(spans) == 1:
            continue
        variable, indices = _parts(cell)
        indices = indices or [SYSTEM]
        group = next((index for index in indices if index in hosts), indices[-1])
        others = ", ".join(index for index in indices if index != group)
        colour = known.setdefault(indices[0], f"g{(len(known) - 1) % COLOURS}")
        lane = Lane(cell, f"{variable} of {others}" if others else variable, colour, tuple(spans))
        groups.setdefault(group, []).append(lane)
    return {group: lanes for group, lanes in groups.items() if lanes}


def sequence(trace: Trace) -> SequenceChart:
    """Who takes part in each step: the elements among its arguments or, without any, those that it changes.

    Unless it has two such arguments, a step comes from the system.
    """
    indices = (each for cell in trace.initial for each in enumerate(_parts(cell)[1]))
    elements = dict.fromkeys(name for _, name in sorted(indices, key=lambda each: each[0]))
    steps = [
        [value for _, value in step.arguments if value in elements]
        or [SYSTEM, *(index for cell in changed for index in _parts(cell)[1][:1])]
        for step, changed in zip(trace.steps, trace.changes(), strict=True)
    ]
    steps = [[SYSTEM, *names] if len(names) == 1 else names for names in steps]
    entities = tuple(name for name in (SYSTEM, *elements) if any(name in names for names in steps))
    return SequenceChart(entities, tuple(tuple(map(entities.index, dict.fromkeys(names))) for names in steps))


@dataclass(frozen=True, slots=True)
class Bar:
    """A quantity in one state. The bar spans ``bottom`` and ``height``, and its bound is at ``line``, in percent."""

    value: int
    bound: int
    bottom: int
    height: int
    line: int


def bars(quantity: Quantity) -> list[Bar]:
    """A bar for each state, on a scale that includes 0 and the bounds."""
    numbers = (0, *quantity.values, *quantity.bounds)
    low, span = min(numbers), max(1, max(numbers) - min(numbers))
    return [
        Bar(value, bound, 100 * (min(value, 0) - low) // span, 100 * abs(value) // span, 100 * (bound - low) // span)
        for value, bound in zip(quantity.values, quantity.bounds, strict=True)
    ]


def _parts(cell: str) -> tuple[str, list[str]]:
    """The variable, with the field of a record, and the indices. Element names have no commas or brackets."""
    variable, _, rest = cell.partition("[")
    indices, _, field = rest.partition("]")
    return variable + field, indices.split(", ") if indices else []

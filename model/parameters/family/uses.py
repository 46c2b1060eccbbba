"""Finds a finite set of sizes that covers every behaviour of a spec function.

Suppose that the function only passes its sizes to `Machine.sort`, checks them, and compares them with integers. Those
integers split the sizes into regions, and the function takes the same path throughout a region. It is called with one
size from each combination of regions. A comparison with a new integer splits the regions, until no call makes one. A
size check makes no region, because a refused size is outside the family; each check is made to fail once, to confirm
that the spec is then refused. Any other use of a size is unsupported, except inside `by_size`.

An error of the language, such as an initial value outside a `by_size` range, may not occur at the other sizes of its
region. So it refuses the region only if that has no other sizes, or if another call has followed their path to its end.

Reading a sort's size from the machine is also recorded. So is a test of a type or an identity (`probes`). The function
is assumed to be deterministic.
"""

from __future__ import annotations

import itertools
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from math import prod
from typing import Any, Final, TypeAlias

from model.language import Machine, SpecError
from model.language.terms.open_values import unrecorded
from model.language.terms.sizes import Record, Size, Use
from model.parameters.family.advice import correction
from model.parameters.family.excuses import Reading, telling, watched_excuses
from model.parameters.family.probes import call_watched
from model.parameters.points import Build
from model.parameters.rejections import is_crash, is_rejection
from model.parameters.smt.terms import Unreadable

Text: TypeAlias = tuple[str, ...]
Read: TypeAlias = Callable[[Machine], Text]
"""Returns the text of a machine without the numbers of elements."""

MAX_COMPARED: Final = 100
"""The largest integer that a size may be compared with, since a machine is built on each side of it."""

_MAX_POINTS: Final = 100
_MAX_ELEMENTS: Final = 10_000
_REFUSALS: Final = (ValueError, SpecError, TypeError, AttributeError)
_UNKNOWN: Final = "the spec may differ at sizes that were not tried"


@dataclass(frozen=True, slots=True)
class _Call:
    """``made`` is the text of the machine, or why there is none. ``is_cut_short`` says that an error ended the call
    which other sizes on the same path may not have."""

    made: Text | str
    record: Record
    is_cut_short: bool

    def covers(self, sizes: Mapping[str, int]) -> bool:
        """Whether this call has shown the whole path that ``sizes`` take."""
        same_way = (how(sizes[name], number) == outcome for name, how, number, outcome in self.record.outcomes)
        return not self.is_cut_short and all(same_way)


def points(
    build: Build, parameters: Mapping[str, Any], sizes: Iterable[str], read: Read, comparisons: list[Use] | None = None
) -> list[tuple[dict[str, int], Text | str]]:
    """For one size of each region, the result of ``read``, or why the size is refused. Raises Unreadable with the line
    of an unsupported use. Adds those that make the regions to ``comparisons``."""
    compared: dict[str, dict[int, Use]] = {name: {} for name in sizes}
    calls: dict[tuple[int, ...], _Call] = {}
    call = partial(_called, build, parameters, compared, read)
    while True:
        regions = [_representatives(parameters[name], found) for name, found in compared.items()]
        _check_cost(regions, compared)
        wanted = list(itertools.product(*regions))
        new = [point for point in wanted if point not in calls]
        if not new and any(calls[point].is_cut_short for point in wanted):
            new = [point for point in [tuple(parameters[name] for name in compared)] if point not in calls]
        if not new:
            found = [(dict(zip(compared, point, strict=True)), calls[point]) for point in wanted]
            _check_covered(found, list(calls.values()), compared)
            if comparisons is not None:
                comparisons += (use for uses in compared.values() for use in uses.values())
            return [(given, result.made) for given, result in found]
        for point in new:
            given = dict(zip(compared, point, strict=True))
            calls[point] = call(given)
            for number in range(calls[point].record.bounds):
                if not isinstance(call(given, number).made, str):
                    raise Unreadable(f"the spec continues after a failed size check at {_shown(given)}: {_UNKNOWN}")


def _check_covered(
    found: Iterable[tuple[Mapping[str, int], _Call]], calls: Sequence[_Call], compared: Mapping[str, Collection[int]]
) -> None:
    for given, call in found:
        is_whole_region = all(_is_alone(size, compared[name]) for name, size in given.items())
        if call.is_cut_short and not is_whole_region and not any(other.covers(given) for other in calls):
            raise Unreadable(
                f"cannot trace how the spec uses its sizes at {_shown(given)}: {call.made}. "
                "To leave out such sizes, raise ValueError"
            )


def _is_alone(size: int, compared: Collection[int]) -> bool:
    """Whether ``size`` is the only one of its region."""
    return size in compared or (size + 1 in compared and (size == 1 or size - 1 in compared))


def _shown(sizes: Mapping[str, int]) -> str:
    return " ".join(f"{name}={value}" for name, value in sizes.items())


def open_names(build: Build, parameters: Mapping[str, Any], sizes: Iterable[str]) -> frozenset[str]:
    """The constants and variables whose values or ranges `by_size` computes from ``sizes``."""
    record = Record()
    stand_ins = {name: Size(name, parameters[name], record) for name in sizes}
    try:
        machine = call_watched(partial(build, **{**parameters, **stand_ins}), record)
    except _REFUSALS:
        return frozenset()  # `points` reports why
    variables = [variable.name for variable in machine.variables if variable.is_open]
    return frozenset([*variables, *(table.name for table in machine.tables if table.is_open)])


def check_excuses(readings: Iterable[Reading]) -> None:
    """Raise Unreadable if the spec reads back what is excused."""
    for function, field, at in telling(readings):
        raise Unreadable(f"{function} reads {field}, which by_size may set: {_UNKNOWN}", at)


def reveal_symmetry(machine: Machine) -> None:
    """While the spec runs, a sort keeps a result of `by_size`, which records each read. No proof depends on it."""
    machine.sorts = {
        sort: replace(declared, symmetric=unrecorded(declared.symmetric)) for sort, declared in machine.sorts.items()
    }


def _representatives(given: int, compared: Iterable[int]) -> list[int]:
    """One size of each region, in order; ``given`` where there is one region."""
    found = {near for number in compared for near in (number - 1, number, number + 1) if near >= 1}
    return sorted(found) or [max(given, 1)]


def _check_cost(regions: list[list[int]], compared: Mapping[str, Mapping[int, Use]]) -> None:
    uses = [use for found in compared.values() for use in found.values()]
    large = [use for found in compared.values() for number, use in found.items() if number > MAX_COMPARED]
    if large:
        raise Unreadable(f"{large[0]}, more than the {MAX_COMPARED} that can be tried: {_UNKNOWN}")
    if uses and (prod(map(len, regions)) > _MAX_POINTS or prod(map(max, regions)) > _MAX_ELEMENTS):
        raise Unreadable(
            f"there are too many size comparisons to try every outcome; the last is {uses[-1]}: {_UNKNOWN}"
        )


def _called(
    build: Build,
    parameters: Mapping[str, Any],
    compared: Mapping[str, dict[int, Use]],
    read: Read,
    given: Mapping[str, int],
    refused: int = -1,
) -> _Call:
    """Call ``build`` with recording sizes. Adds the comparisons to ``compared``."""
    record = Record(refused)
    made: Text | str
    is_cut_short = False
    try:
        stand_ins = {name: Size(name, value, record) for name, value in given.items()}
        with watched_excuses() as readings:
            machine = call_watched(partial(build, **{**parameters, **stand_ins}), record)
        machine.parameters = {}  # those that were given, which the loader keeps
        for table in machine.finish().tables:  # the spec is done, so reading them is no longer a use
            table.values = {position: unrecorded(entry) for position, entry in table.values.items()}
        reveal_symmetry(machine)
        made = read(machine)
    except _REFUSALS as error:
        if is_crash(error) and not record.uses:
            raise Unreadable(f"cannot trace how the spec uses its sizes at {_shown(given)}: {error}") from None
        made, is_cut_short = str(error), not is_rejection(error, record)
    if record.has_by_size:
        check_excuses(readings)
    uses = record.uses + ([] if isinstance(made, str) or refused >= 0 else record.told)
    if uses:
        advice = correction(uses[0]) or "Compute a constant, a range or an excuse inside by_size"
        raise Unreadable(f"{uses[0]}: {_UNKNOWN}. {advice}")
    for (name, number), use in record.compared.items():
        compared[name].setdefault(number, use)
    return _Call(made, record, is_cut_short)

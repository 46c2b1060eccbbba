"""Calls a spec's function on the open numbers of a box, and lowers the machine of each path through its comparisons."""

import functools
from collections.abc import Collection, Hashable, Sequence, Set
from dataclasses import dataclass
from typing import Any, Final

from gangproof.runtime.deadline import Deadline, OutOfTime
from model.language import Machine, SpecError
from model.language.terms.open_values import BOUNDS, names_in_term
from model.language.terms.sizes import Term, Use
from model.parameters.budget import OutOfWork, WorkBudget
from model.parameters.cost import cost_to_build
from model.parameters.family.paths import Path, UnsupportedUse, paths
from model.parameters.family.regions import Region, Regions
from model.parameters.points import Build, built
from model.parameters.ranges.box import Box, Numbers, parameter_of
from model.parameters.ranges.cases import parts_of, required_by
from model.parameters.ranges.program import NeedsValues, OpenProgram, bounds_of

_MAX_PROGRAMS: Final = 16
"""For one box. Each costs several plain builds, so beyond this it is no slower to take the values one by one."""
_TRACING: Final = 4
"""A traced call costs about this many plain ones."""
_COST_TO_REJECT: Final = 0.02
_ALWAYS_FALSE: Final = range(1)


@dataclass(frozen=True, slots=True)
class Opened:
    """Each set of a box is in the region of one of the ``programs``, or the spec rejects it.

    ``rejected`` has one set of each path that rejects.
    """

    programs: Sequence[OpenProgram]
    rejected: Sequence[Numbers]
    may_require: Set[Hashable]
    """The actions and properties that some set may not excuse, as keys of `cases_of`."""

    @property
    def rejects_some(self) -> bool:
        """Whether the programs may have fewer sets than the box. A set without an initial state is rejected too."""
        return bool(self.rejected) or any(program.machine.initial_constraints for program in self.programs)


def open_box(build: Build, box: Box, budget: WorkBudget, names: Sequence[str] = ()) -> Opened:
    """Open ``box``, for the properties ``names`` or for all. Raises NeedsValues."""
    regions = _RegionsOfBox(box, budget.deadline)
    accepting: list[tuple[Machine, Region, Numbers]] = []
    rejected = []
    for path in _paths(build, box, regions, budget):
        member = regions.nearest(path.region)
        if path.machine is not None:
            accepting.append((path.machine, path.region, member))
        elif path.is_rejection and built(build, {**box.given, **box.point(member)}) is None:
            rejected.append(member)
        else:
            raise NeedsValues(_compared_last(path) or box.open_numbers, f"the open call fails: {path.error}")
    try:
        programs = [
            OpenProgram(machine, box, region, member, names, budget.deadline) for machine, region, member in accepting
        ]
    except SpecError as error:  # over the whole box it is too large, or may overflow
        raise NeedsValues(box.open_numbers, str(error)) from None
    programs.sort(key=lambda program: box.distance(program.nearest))
    selected = {key for program in programs for key in parts_of(program.machine)}
    required = {key for machine, _, _ in accepting for key in required_by(machine)}
    return Opened(programs, rejected, may_require=selected & required)


def open_or_narrow(build: Build, box: Box, budget: WorkBudget, names: Sequence[str] = ()) -> Opened:
    """Like `open_box`, but NeedsValues names one parameter."""
    try:
        return open_box(build, box, budget, names)
    except NeedsValues as needs:
        raise _narrowed(needs, build, box, budget) from None


def _narrowed(needs: NeedsValues, build: Build, box: Box, budget: WorkBudget) -> NeedsValues:
    """``needs``, for one of its parameters: one that does not open even alone, or else that with the fewest sets."""
    suspects = sorted(needs.parameters, key=lambda name: (box.varying([name]).count, name))
    if len(suspects) > 1:
        for name in suspects:
            try:
                open_box(build, box.varying([name]), budget)
            except NeedsValues as alone:
                return NeedsValues([name], alone.advice)
    return NeedsValues(suspects[:1], needs.advice)


def _paths(build: Build, box: Box, regions: Regions, budget: WorkBudget) -> list[Path]:
    def call(**numbers: Any) -> Machine:
        return build(**{**box.given, **box.point(list(numbers.values()))})

    centre = dict(zip(box.ranges, box.centre, strict=True))
    found: list[Path] = []
    token = BOUNDS.set(functools.partial(bounds_of, box))
    try:
        for path in paths(call, centre, regions, counts=None, replaces_builtins=True):
            found.append(path)
            if sum(each.machine is not None for each in found) > _MAX_PROGRAMS:
                raise NeedsValues(_compared_last(path), "it is compared too often")
            budget.spend(_TRACING * cost_to_build(path.machine) if path.machine else _COST_TO_REJECT)
    except UnsupportedUse as why:
        raise NeedsValues(_numbers_used(why.uses, box), str(why.uses[0])) from None
    except NeedsValues, OutOfTime, OutOfWork:
        raise
    except Exception as error:  # noqa: BLE001 - plain builds decide whether the spec or the open call is at fault
        raise NeedsValues((found and _compared_last(found[-1])) or box.open_numbers, str(error)) from None
    finally:
        BOUNDS.reset(token)
    return found


def _compared_last(path: Path) -> Collection[str]:
    return names_in_term(path.region[-1]) if path.region else ()


def _numbers_used(uses: Sequence[Use], box: Box) -> list[str]:
    """The open numbers of the parameters that ``uses`` concern, or all if those are unknown."""
    used = {parameter_of(name) for use in uses for name in use.parameters}
    return [number for number in box.open_numbers if parameter_of(number) in used] or box.open_numbers


class _RegionsOfBox(Regions):
    """Regions within ``box``. Most comparisons check a bound that the whole box keeps, and need no solver."""

    def __init__(self, box: Box, deadline: Deadline) -> None:
        super().__init__({number: box.ranges[number][0] for number in box.open_numbers}, deadline)
        self._box: Final = box
        self._ceiling: Final[Region] = tuple(("<=", number, box.ranges[number][-1]) for number in box.open_numbers)

    def is_inhabited(self, union: Sequence[Region], also: Region = (), outside: Sequence[Region] = ()) -> bool:
        if any(map(self._is_never_true, also)):
            return False
        return super().is_inhabited(union, (*also, *self._ceiling), outside)

    def nearest(self, region: Region) -> Numbers:
        """A set in ``region`` that keeps the defaults of its first numbers."""
        centre = dict(zip(self._box.ranges, self._box.centre, strict=True))
        compared = frozenset().union(*map(names_in_term, region))
        if compared:
            centre |= self.member([region], {number: centre[number] for number in centre if number in compared})
        return tuple(centre.values())

    def _is_never_true(self, comparison: Term) -> bool:
        return bounds_of(self._box, comparison) == _ALWAYS_FALSE

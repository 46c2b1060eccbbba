"""Turns a layout into ground programs that stand for all its sets, and says in words which sets those are."""

from collections.abc import Hashable, Mapping, Sequence, Set
from dataclasses import dataclass
from typing import Any

from gangproof.runtime.deadline import Deadline
from model.language import Machine
from model.language.terms.open_values import names_in_term, term_of
from model.language.terms.properties import NO_FAULT
from model.language.terms.sizes import Term
from model.parameters.budget import WorkBudget
from model.parameters.family.regions import Regions, negated
from model.parameters.family.terms import term_text
from model.parameters.points import Build, followers, sizes_of
from model.parameters.ranges.box import UNBOUNDED, Box, Numbers, parameter_of
from model.parameters.ranges.program import NeedsValues, OpenProgram
from model.parameters.ranges.symbolic_build import open_or_narrow
from model.parameters.tuples import items_of
from model.prove.claims import Claim, claims
from model.results.proof_extent import AnySize, FixedSizes, OpenValue

type Values = Mapping[str, int | tuple[int, ...]]


@dataclass(frozen=True, slots=True)
class Layout:
    """The numeric parameters have these ``values``. Of the ``open`` ones, only the lengths of the tuples count."""

    values: Values
    open: tuple[str, ...]

    @property
    def fixed(self) -> Values:
        """The parameters that are not open, such as sizes and maps."""
        return {name: value for name, value in self.values.items() if name not in self.open}

    def least_of(self, name: str) -> int:
        """An open parameter begins at 0, or at its least item if that is negative, as in -1 for "no limit"."""
        return min(0, *items_of(self.values[name]))

    def box(self) -> Box:
        """All its sets."""
        ranges: dict[str, range | tuple[range, ...]] = {}
        for name in self.open:
            example = self.values[name]
            values = range(self.least_of(name), UNBOUNDED)
            ranges[name] = (values,) * len(example) if isinstance(example, tuple) else values
        return Box.of(self.fixed, ranges, self.values)


@dataclass(frozen=True, slots=True)
class OpenLayout:
    """Each set of ``layout`` that the spec accepts is in the region of one of the ``programs``."""

    layout: Layout
    programs: Sequence[OpenProgram]
    may_require: Set[Hashable]
    """The actions and properties that some set may not excuse, as in `Opened`."""

    @property
    def sorts(self) -> dict[str, int]:
        """The number of elements of each sort."""
        return sizes_of(self.programs[0].machine)

    def regions(self, deadline: Deadline) -> Regions:
        """For questions about the sets that the spec accepts."""
        return Regions({number: values.start for number, values in self.layout.box().ranges.items()}, deadline)

    def set_near(self, preferred: Mapping[str, int], deadline: Deadline) -> Numbers:
        """An accepted set. As far as possible, each item of a parameter has its ``preferred`` value or its example."""
        box = self.layout.box()
        wanted = {number: preferred[parameter_of(number)] for number in box.ranges if parameter_of(number) in preferred}
        for number, example in zip(box.ranges, box.centre, strict=True):
            wanted.setdefault(number, example)
        member = self.regions(deadline).member([program.region for program in self.programs], wanted)
        return tuple(member[number] for number in box.ranges)


def open_layout(build: Build, layout: Layout, properties: Sequence[str], budget: WorkBudget) -> OpenLayout:
    """Open ``layout`` for these ``properties``. Raises NeedsValues with a parameter that cannot be open."""
    opened = open_or_narrow(build, layout.box(), budget, [*properties, *NO_FAULT])
    for program in opened.programs[1:]:
        first = opened.programs[0]
        if sizes_of(program.machine) != sizes_of(first.machine):
            differing = set(program.region) ^ set(first.region)
            raise NeedsValues(frozenset().union(*map(names_in_term, differing)), "it changes the size of a sort")
    return OpenLayout(layout, opened.programs, opened.may_require)


def point_of(program: OpenProgram, numbers: Numbers) -> dict[str, Any]:
    """The arguments for a plain build of one set."""
    return {**program.box.given, **program.box.point(numbers)}


def fault_claims(program: OpenProgram) -> list[str]:
    """The names of the claims on which every proof rests: that no step is faulty, and nothing is undefined."""
    return [*NO_FAULT, *(claim.name for claim in program.machine.properties if claim.is_generated)]


def claims_to_prove(program: OpenProgram, properties: Sequence[str]) -> list[Claim]:
    """Its `fault_claims`, and then those of ``properties`` that it has. Another path may declare other ones."""
    provable = {claim.name: claim for claim in claims(program.program) if not claim.is_goal}
    return [provable[name] for name in dict.fromkeys([*fault_claims(program), *properties]) if name in provable]


def not_always_declared(opened: OpenLayout, names: Sequence[str], given: Machine) -> list[str]:
    """Those of ``names`` that some path lacks, as after ``if quota < 10:``. Nothing is proved of them on that path.

    A property that is generated for ``given`` is absent only where it has nothing to say.
    """
    generated = {claim.name for claim in given.properties if claim.is_generated}
    by_path = [{claim.name for claim in claims_to_prove(program, names)} for program in opened.programs]
    return [name for name in names if name not in generated and any(name not in declared for declared in by_path)]


def extent_of(covered: Sequence[OpenLayout], given: Machine, deadline: Deadline) -> AnySize:
    """What a proof in each of the layouts ``covered`` shows about the spec of which ``given`` is one machine."""
    shown = [opened for opened in covered if not any(_is_within(opened, other) for other in covered)]
    first = shown[0]
    always_open = [name for name in first.layout.open if all(name in opened.layout.open for opened in shown)]
    at_sizes = [
        FixedSizes(
            sorts=opened.sorts,
            fixed={**opened.layout.fixed, **_unshown_lengths(opened)},
            open=tuple(name for name in opened.layout.open if name not in always_open),
        )
        for opened in shown
    ]
    machines = [program.machine for opened in covered for program in opened.programs]
    derived = [name for machine in machines for name in followers(given, machine, first.layout.values)]
    values = tuple(_open_value(shown, name, deadline) for name in always_open)
    return AnySize(
        sorts=dict.fromkeys(first.sorts, ()),
        fewer=(),
        compared=0,
        counters=0,
        changes=0,
        explored={},
        values=values,
        conditions=_conditions(covered[0], values, deadline),
        derived=dict.fromkeys(derived),
        at_sizes=tuple(at_sizes),
    )


def _unshown_lengths(opened: OpenLayout) -> dict[str, int]:
    """The length of each open tuple that the numbers of elements do not show, because it has no item per element."""
    lengths = {}
    for name in opened.layout.open:
        example = opened.layout.values[name]
        if isinstance(example, tuple) and len(example) not in _sizes_described_by(opened, name):
            lengths[f"len({name})"] = len(example)
    return lengths


def _sizes_described_by(opened: OpenLayout, name: str) -> set[int]:
    """The number of elements of each sort that has a constant with entries from all numbers of the parameter."""
    machine = opened.programs[0].machine
    numbers = {number for number in opened.layout.box().ranges if parameter_of(number) == name}
    sizes = set()
    for table in machine.tables:
        read = {number for entry in table.values.values() for number in names_in_term(term_of(entry))}
        if numbers <= read:
            sizes |= {machine.sorts[sort].size for sort in table.sorts}
    return sizes


def _is_within(narrow: OpenLayout, wide: OpenLayout) -> bool:
    """Whether ``wide`` is the same layout with more parameters open."""
    return narrow.layout.values == wide.layout.values and set(narrow.layout.open) < set(wide.layout.open)


def _open_value(covered: Sequence[OpenLayout], name: str, deadline: Deadline) -> OpenValue:
    """The bounds of the accepted values of ``name``, over all its items in all layouts."""
    least: list[int] = []
    greatest: list[int | None] = []
    for opened in covered:
        regions = opened.regions(deadline)
        accepted = [program.region for program in opened.programs]
        for number in (number for number in regions.floor if parameter_of(number) == name):
            least.append(regions.least(accepted, number))
            greatest.append(regions.most(accepted, number))
    opened_from = max(opened.layout.least_of(name) for opened in covered)  # no layout says anything below its box
    known = [value for value in greatest if value is not None]
    is_one_number = isinstance(covered[0].layout.values[name], int)
    return OpenValue(
        name,
        least=max(min(least), opened_from),
        most=max(known) if known == greatest else None,
        is_shared=is_one_number and any(_sizes_described_by(opened, name) for opened in covered),
    )


def _conditions(opened: OpenLayout, values: Sequence[OpenValue], deadline: Deadline) -> tuple[str, ...]:
    """The comparisons that all accepting paths have made, apart from those which the bounds of ``values`` imply."""
    regions = opened.regions(deadline)
    bounds: list[Term] = []
    for value in values:
        for number in (number for number in regions.floor if parameter_of(number) == value.name):
            bounds.append((">=", number, value.least))
            bounds += [] if value.most is None else [("<=", number, value.most)]
    first, *others = opened.programs
    common = [comparison for comparison in first.region if all(comparison in other.region for other in others)]
    telling = [comparison for comparison in common if regions.is_inhabited([tuple(bounds)], (negated(comparison),))]
    return tuple(term_text(_without_zeros(comparison)) for comparison in telling)


def _without_zeros(term: Term) -> Term:
    """Python's ``sum`` begins with ``0 +``."""
    if not isinstance(term, tuple):
        return term
    sign, left, right = term
    return _without_zeros(right) if (sign, left) == ("+", 0) else (sign, _without_zeros(left), _without_zeros(right))

"""A family of machines: one spec function at all sizes of its sorts.

A Python function could describe a different machine at each size. `uses` finds a finite set of sizes that covers all
its behaviours. At each of them the machine must have the same text, apart from the number of elements.
"""

from __future__ import annotations

import copy
import itertools
from collections.abc import Collection, Mapping
from dataclasses import KW_ONLY, dataclass, field, replace
from functools import partial
from typing import Any, Final

from model.language import Machine
from model.language.data.mappings import MappingTable
from model.language.printing.describe import describe_parts
from model.language.terms.sizes import Use, names_of
from model.language.terms.variables import OneOf, Table, VariableBase
from model.parameters.family.advice import advice_on_difference
from model.parameters.family.large_values import LargeValues
from model.parameters.family.uses import open_names, points
from model.parameters.points import Build, built, followers
from model.parameters.shape import Shape
from model.parameters.smt.signature import Known
from model.parameters.smt.terms import Unreadable
from model.results.proof import AnySize, OpenValue
from model.results.wording import format_values

SIZES: Final = (1, 2, 3, 5)
"""The values tried for a parameter, to find the sorts that it sizes and to compare the texts."""

_FEW: Final = 2
_LEAST_COMPARED: Final = 2
_MAX_TOGETHER: Final = 4
_ACTION: Final = "@m.action"


@dataclass(frozen=True, slots=True)
class Family:
    """``machine`` has the actions of all sizes. ``sizes`` maps each size parameter to the names of its sorts.
    ``compared`` counts the sizes compared. ``fewer`` describes the sizes that lack some actions, which preserves
    safety. ``open`` names the constants and variables whose values or ranges depend on a size.

    The other fields are for open values. ``values`` also has each size whose bounds the proof may rely on. ``tuples``
    names the sort of each parameter that may have a value for each element, ``samples`` are parameters to explore, and
    ``fixed_sizes`` says why a size is not open. ``lengths`` has the size or length of each open parameter that is
    always a tuple. `AnySize` explains ``conditions`` and ``derived``.
    """

    machine: Machine
    sizes: Mapping[str, tuple[str, ...]]
    compared: int
    fewer: tuple[str, ...]
    open: frozenset[str] = frozenset()
    _: KW_ONLY
    known: Known = field(default_factory=Known)
    values: tuple[OpenValue, ...] = ()
    tuples: Mapping[str, str] = field(default_factory=dict)
    samples: tuple[Mapping[str, Any], ...] = ()
    fixed_sizes: Mapping[str, str] = field(default_factory=dict)
    lengths: Mapping[str, str | int] = field(default_factory=dict)
    conditions: tuple[str, ...] = ()
    derived: Mapping[str, str | None] = field(default_factory=dict)

    def extent(self) -> AnySize:
        """The sizes and values that a proof about ``machine`` covers."""
        bounded = {value.name for value in self.values}
        sizes = {name: sorts for name, sorts in self.sizes.items() if name not in bounded}
        sorts = {
            sort.__name__: tuple(name for name, found in sizes.items() if sort.__name__ in found)
            for sort in self.machine.sorts
        }
        return AnySize(
            sorts,
            self.fewer,
            self.compared,
            counters=0,
            changes=0,
            explored={},
            values=self.values,
            is_restricted=bool(self.conditions),
            conditions=self.conditions,
            derived=self.derived,
            fixed_sizes=self.fixed_sizes,
        )


def resized(machine: Machine, sizes: Mapping[str, int]) -> Machine:
    """``machine`` with other numbers of elements. Its elements must all start alike. Its tables are not resized."""
    other = copy.copy(machine)
    other.sorts = {
        sort: replace(d, names=names_of(sort.__name__.lower(), sizes[sort.__name__])) if sort.__name__ in sizes else d
        for sort, d in machine.sorts.items()
    }
    return other


def family_of(build: Build, parameters: Mapping[str, Any]) -> Family:
    """The family of ``build`` at ``parameters``. Raises Unreadable if the machine differs at another size."""
    machine = build(**parameters).finish()
    if len({sort.__name__ for sort in machine.sorts}) < len(machine.sorts):
        raise Unreadable("two sorts have the same name")
    sizes = Shape(build, parameters, machine, plain=True).free_sizes
    try:
        return _family_over(sizes, build, parameters, machine)
    except Unreadable:
        # A parameter that the spec itself limits to one or two chooses between designs, so it may stay fixed.
        growing = {name: sorts for name, sorts in sizes.items() if _can_grow(build, parameters, name)}
        if not growing or growing == sizes:
            raise
    return _family_over(growing, build, parameters, machine)


def _can_grow(build: Build, parameters: Mapping[str, Any], name: str) -> bool:
    return any(built(build, {**parameters, name: value}) for value in (parameters[name], *SIZES) if value > _FEW)


def _family_over(
    sizes: Mapping[str, tuple[str, ...]], build: Build, parameters: Mapping[str, Any], machine: Machine
) -> Family:
    # A spec may be simpler with one element, so the reference text has several.
    larger = {name: max(parameters[name], _FEW) for name in sizes}
    widest = built(build, {**parameters, **larger})
    given = machine
    machine = machine if widest is None else widest
    opened = open_names(build, parameters, sizes)
    text_of = partial(_text, opened)
    wanted = text_of(machine)
    texts = dict[tuple[int, ...], tuple[str, ...] | None]()
    fewer = list[dict[str, int]]()
    derived: list[str] = []
    comparisons: list[Use] = []

    def compare(values: dict[str, int]) -> None:
        if (key := tuple(values.values())) in texts:
            return
        other = built(build, {**parameters, **values})
        texts[key] = theirs = None if other is None else text_of(other)
        if other is None or theirs is None:
            return
        derived.extend(followers(given, other, sizes))
        if (line := difference(wanted, theirs)) is not None:
            problem = f"the spec differs at {format_values(values)}: {line}{advice_on_difference(line)}"
            problem += "".join(f"; {use}" for use in comparisons)
            raise Unreadable(problem, points=[{**parameters, **values}])
        if len(theirs) < len(wanted):
            fewer.append(values)

    def mismatch(point: Mapping[str, Any], other: Machine) -> str | None:
        line = difference(wanted, text_of(other), may_lack_actions=bool(fewer))
        return line and f"the spec differs at {format_values({name: point[name] for name in sizes})}: {line}"

    for values in _others(parameters, sizes):
        compare(values)
    if sizes:
        for values, text in points(build, parameters, sizes, text_of, comparisons):
            compare(values)
            _check_alike(values, text, texts[tuple(values.values())])
    compared = sum(text is not None for text in texts.values())
    if sizes and compared < _LEAST_COMPARED:
        raise Unreadable("the spec rejects other sizes, so they cannot be compared")
    LargeValues(build, parameters, sizes, (), lambda large: {**parameters, **larger, **large}, mismatch).check()
    for variable in machine.variables:
        variable.initial = uniform_start(machine, variable)  # not a list, which has a length
    return Family(machine, sizes, compared, _in_words(fewer), opened, derived=dict.fromkeys(derived))


def _check_alike(values: dict[str, int], recorded: tuple[str, ...] | str, plain: tuple[str, ...] | None) -> None:
    """Raise Unreadable if recording the uses of sizes changes the spec."""
    if plain == (None if isinstance(recorded, str) else recorded):
        return
    why = f": {recorded}" if isinstance(recorded, str) else ""
    raise Unreadable(f"cannot trace how the spec uses its sizes at {format_values(values)}{why}")


def _others(parameters: Mapping[str, Any], sizes: Mapping[str, Any]) -> list[dict[str, int]]:
    """The sizes to compare: the given ones, several for each parameter, and a few for all parameters together."""
    found = [{name: parameters[name] for name in sizes}]
    found += [{**found[0], name: value} for name in sizes for value in SIZES]
    together = itertools.islice(itertools.product((1, 3), repeat=len(sizes)), 2**_MAX_TOGETHER)
    found += [dict(zip(sizes, values, strict=True)) for values in together]
    return [dict(each) for each in dict.fromkeys(tuple(each.items()) for each in found)]


def _in_words(found: list[dict[str, int]]) -> tuple[str, ...]:
    """Describe these sizes by what they have in common, such as ``nodes=1``, or else list them."""
    common = [item for item in found[0].items() if all(item in each.items() for each in found)] if found else []
    described = [dict(common)] if common else found
    return tuple(map(format_values, described))


def _text(opened: frozenset[str], machine: Machine) -> tuple[str, ...]:
    """The text of all that a proof relies on: declarations, actions and properties, but no numbers of elements
    and no values of what is ``opened``."""

    def values(part: Table[Any] | VariableBase, known: object) -> object:
        return "by size" if part.is_open or part.name in opened else known

    sorts = [f"sort {s.__name__} ordered={d.ordered}" for s, d in machine.sorts.items()]
    tables = [f"{kind_of(t)} {t.name}: {values(t, sorted(set(t.values.values())))}" for t in machine.tables]
    variables = [
        f"{v.name}: {[s.__name__ for s in v.sorts]} {values(v, v.domain)} from {_start(machine, v)}"
        for v in machine.variables
    ]
    return (*sorts, *tables, *variables, *behaviour_text(machine))


def kind_of(table: Table[Any]) -> str:
    """A proof relies on a mapping being a function, so it must be one at all sizes."""
    return "mapping" if isinstance(table, MappingTable) else "constant"


def with_liveness(machine: Machine, names: Collection[str]) -> Machine:
    """``machine`` without the liveness properties that are not in ``names``, so that those may differ between sizes."""
    other = copy.copy(machine)
    other.properties = [claim for claim in machine.properties if claim.name in names or not claim.kind.is_liveness]
    return other


def behaviour_text(machine: Machine) -> list[str]:
    """The text of each action, and of each property that can be proved."""
    provable = copy.copy(machine)
    provable.properties = [claim for claim in machine.properties if claim.kind.is_universal or claim.kind.is_liveness]
    return describe_parts(provable)


def uniform_start(machine: Machine, variable: VariableBase) -> OneOf:
    """The initial values of each cell of ``variable``. Raises Unreadable if they differ between cells."""
    choices = [one_of for _, one_of in machine.initial_choices(variable)]
    if any(set(each.values) != set(choices[0].values) for each in choices):
        raise Unreadable(
            f"elements have different initial values of {variable.label}, so further elements are undefined",
            variable.at,
        )
    return choices[0]


def _start(machine: Machine, variable: VariableBase) -> list[str]:
    return sorted(map(str, uniform_start(machine, variable).values))


def difference(mine: tuple[str, ...], theirs: tuple[str, ...], *, may_lack_actions: bool = True) -> str | None:
    """The first difference, or None."""
    if not may_lack_actions and set(theirs) < set(mine):
        return f"{_first(next(part for part in mine if part not in theirs), theirs)} is missing"
    number = 0
    for part in theirs:
        while number < len(mine) and mine[number] != part and mine[number].startswith(_ACTION):
            number += 1
        if number == len(mine) or mine[number] != part:
            return f"{_first(part, mine)}"
        number += 1
    left = [part for part in mine[number:] if not part.startswith(_ACTION)]
    return f"{left[0]!r} is missing" if left else None


def _first(part: str, mine: tuple[str, ...]) -> str:
    """The line of ``part`` that ``mine`` does not have."""
    known = {line for each in mine for line in each.splitlines()}
    lines = part.splitlines()
    return repr(next((line.strip() for line in lines if line not in known), " ".join(lines[:2])))

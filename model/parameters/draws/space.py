"""The parameters of a spec that a search may change, and the values that it may give them."""

import enum
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace
from typing import Any, Final

from model.language import Machine
from model.language.terms.open_values import names_in_term
from model.language.terms.sizes import Term
from model.parameters.cost import SearchCost
from model.parameters.draws.thresholds import numbers_in_source
from model.parameters.points import Build, Point, built, value_of
from model.parameters.shape import Shape
from model.parameters.tuples import changed, has_flags, is_numeric, items_of

MAX_COUNTED: Final = 12
"""Up to this a number is a count, so every lower one is worth trying. A greater one is an amount, such as memory."""
_MAX_VALUE: Final = 100_000
"""A spec may list all numbers up to a value."""
_MAX_UNROLLED: Final = 30
"""For a value that makes the machine itself grow, as the count of a Python loop does."""
_SWITCHED_ON: Final = (1, 2, 4)
"""For a number whose default is 0. It may count failures, or be a limit that is not set."""
_IF_MENTIONED: Final = 20
"""A number that the spec mentions is worth a slower build, so it may exceed those limits by this factor."""


@dataclass(frozen=True, slots=True)
class Value:
    """A parameter that sets no size. Its numbers are drawn from ``least`` to ``most``.

    ``length`` is set if it may be a tuple: to a size, a number or a product. If its items are positions in a sort, such
    as the queue of each gang, then ``positions_in`` is the size of that sort.
    """

    name: str
    least: int
    most: int
    length: Term | None
    positions_in: str | None
    is_flag: bool = False
    """Whether it is a tuple of bools, such as ``preemptible=(True, False)``. They are drawn as 0 and 1."""


@dataclass(frozen=True, slots=True)
class Switch:
    """A parameter that may select another design: a bool, an enum, or a number such as ``failures=0``."""

    others: tuple[object, ...]
    """The values to try besides the given one."""
    declared: tuple[object, ...]
    """Those that the default or a scope has."""


@dataclass(frozen=True, slots=True)
class Space:
    """The points that differ from ``given`` in ``sizes``, ``values`` and ``switches``.

    The tuples in ``lengths`` follow their size. The values are in ascending order of their given numbers, so a demand
    usually comes before the limit on it.
    """

    given: Point
    sizes: tuple[str, ...]
    values: tuple[Value, ...]
    lengths: Mapping[str, Term]
    switches: Mapping[str, Switch] = field(default_factory=dict)
    off: tuple[str, ...] = ()
    """The numbers that stay 0 unless they are ``switches``, such as ``failures=0``."""
    kept: tuple[str, ...] = ()
    """The other numbers that set no size and are not drawn: those that the user has given, and empty tuples."""
    derived: tuple[str, ...] = ()
    """Those whose default the spec computes from other parameters."""

    @property
    def names(self) -> set[str]:
        """The names of the sizes and the values."""
        return {*self.sizes, *(value.name for value in self.values)}

    def greatest(self, name: str) -> int:
        """The given number of a size or a value, or the greatest item of its tuple."""
        return max(items_of(value_of(name, self.given)))

    def widened(self) -> Space:
        """This space, with 0 for every value."""
        return replace(self, values=tuple(replace(value, least=min(0, value.least)) for value in self.values))

    def undeclared(self, point: Point) -> list[str]:
        """The parameters with a 0 or a switch at ``point`` that the spec's author may not have meant."""
        zeros = (value.name for value in self.values if min(items_of(point[value.name])) < value.least)
        flipped = (name for name, switch in self.switches.items() if point[name] not in switch.declared)
        return [*flipped, *zeros]

    def point(self, changes: Point, base: Point | None = None) -> dict[str, Any]:
        """Return ``base``, or the given point, with ``changes``. Tuples are repeated or cut, and numbers bounded."""
        base = base or self.given
        merged = {**base, **changes}
        tuples = {name: size for name, size in self.lengths.items() if tuple in (type(base[name]), type(merged[name]))}
        point = changed(base, changes, tuples)
        for value in self.values:
            most = value_of(value.positions_in, point) - 1 if value.positions_in else value.most
            items = tuple(max(value.least, min(item, most)) for item in items_of(point[value.name]))
            if value.is_flag:
                items = tuple(map(bool, items))
            is_one_number = type(self.given[value.name]) is int and len(set(items)) == 1
            point[value.name] = items[0] if is_one_number else items
        return point


def space_of(
    shape: Shape, full_build: Build, asked: Collection[str] | None, fixed: Collection[str], own: Collection[str] = ()
) -> Space:
    """Return the space of all sizes and the values in ``asked``, or of all values, without the ``fixed`` parameters.

    One number that is 0 by default and in every scope is a switch, unless it is asked for. The space has only the
    switches among ``own``, the parameters of the user's function. Those of a bundled spec are known to select faults.
    """
    given, machine, sizes = shape.point, shape.machine, shape.sizes
    pinned = (names_in_term(length) for name, length in shape.tied.items() if name in fixed)
    kept = set(fixed).union(shape.derived, *pinned)
    other_numbers = {name: number for name, (number, _) in shape.neighbours.items() if name not in (*sizes, *kept)}
    unrolled = _unrolled(full_build, given, machine, other_numbers)
    mentioned = numbers_in_source(machine)

    values = []
    switches = {}
    for name, default in given.items():
        if name in (*sizes, *kept) or (asked is not None and name not in asked):
            continue
        if isinstance(default, bool | enum.Enum):
            choices = list(type(default)) if isinstance(default, enum.Enum) else [False, True]
            others = tuple(choice for choice in choices if choice is not default)
            switches[name] = Switch(others, declared=(default, *_in_scopes(machine, name, choices)))
        if asked is None and has_flags(default):
            values.append(Value(name, least=0, most=1, length=shape.length_of(name), positions_in=None, is_flag=True))
        if not is_numeric(default) or default == ():
            continue
        declared = _declared_numbers(machine, name, default)
        length = shape.length_of(name)
        if asked is None and max(declared) <= 0 and length is None:
            switches[name] = Switch(_SWITCHED_ON, declared=tuple(declared))
            continue
        limit = _MAX_UNROLLED if name in unrolled else _MAX_VALUE
        most = max(limit, 2 * max(declared), *(number + 2 for number in mentioned if number <= _IF_MENTIONED * limit))
        positions_in = shape.positions_in(name) if length and min(declared) == 0 else None
        values.append(Value(name, min(1, *declared), most, length, positions_in))

    values.sort(key=lambda value: max(items_of(given[value.name])))
    lengths = {**shape.tied, **{value.name: value.length for value in values if value.length}}
    drawn = {*sizes, *switches, *(value.name for value in values)}
    not_drawn = [name for name, value in given.items() if name not in drawn and (is_numeric(value) or has_flags(value))]
    derived = tuple(name for name in not_drawn if name in shape.derived and name not in fixed)
    return Space(
        given,
        sizes=tuple(name for name in sizes if name not in kept),
        values=tuple(values),
        lengths=lengths,
        switches={name: switch for name, switch in switches.items() if name in own and switch.others},
        off=tuple(name for name in switches if type(given[name]) is int),
        kept=tuple(name for name in not_drawn if name not in derived),
        derived=derived,
    )


def _unrolled(build: Build, given: Point, machine: Machine, others: Mapping[str, int]) -> list[str]:
    """The parameters whose value in ``others`` makes the machine grow. One build usually shows that none does."""
    cost = SearchCost(machine).to_compile
    together = built(build, {**given, **others})
    if together is not None and SearchCost(together).to_compile <= cost:
        return []
    machines = {name: built(build, {**given, name: number}) for name, number in others.items()}
    return [name for name, other in machines.items() if other and SearchCost(other).to_compile > cost]


def _declared_numbers(machine: Machine, name: str, default: int | tuple[int, ...]) -> list[int]:
    declared = [default, *(scope.parameters.get(name) for scope in machine.scopes)]
    return [item for value in declared if isinstance(value, int | tuple) for item in items_of(value)]


def _in_scopes(machine: Machine, name: str, choices: Collection[object]) -> list[object]:
    """The ``choices`` that a scope gives to ``name``. It may give a member of an enum by its text."""
    words = {_word(scope.parameters[name]) for scope in machine.scopes if name in scope.parameters}
    return [choice for choice in choices if words & {_word(choice), _word(getattr(choice, "value", choice))}]


def _word(value: object) -> str:
    return str(value.name if isinstance(value, enum.Enum) else value).lower()

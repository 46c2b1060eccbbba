"""Applies an `Assumption` to a spec. After `assuming`, `building.builder` rejects the sets that it excludes.

The assumption is evaluated before the spec's function, so it can also exclude a set at which that would crash.
Only if it may need a default that the function computes is the function called first.
It sees each parameter as the function does, except that a table is always a tuple: with ``instances=3 capacity=2``,
``sum(capacity)`` is 6.
"""

import contextlib
import contextvars
import enum
import functools
import itertools
import random
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Final, NoReturn

from gangproof.runtime.errors import UserError
from model.language import Machine
from model.language.python.explaining import explained
from model.language.terms.open_values import BOUNDS, Open, repeated, unrecorded
from model.language.terms.parameters import converted, converted_arguments, spelled
from model.language.terms.sizes import Opaque, Size, Term
from model.parameters.assumption import Assumption, AssumptionError, Excluded
from model.parameters.outcomes import decide_at_once
from model.parameters.points import Build, Point, built, value_of
from model.parameters.rejections import is_crash
from model.parameters.shape import Shape
from model.parameters.tuples import changed, fitted, is_numeric, items_of
from model.results.wording import format_values, typed
from specs._support.building import builder
from specs._support.editions import of_edition
from specs._support.forwarding import may_derive_defaults
from specs._support.loading import Instance
from specs._support.parameters import parameters_of, shown

_MAX_TRIED: Final = 5_000
"""Sets, in the search for one that meets the assumption. Each takes well under a millisecond."""
_MAX_BUILT: Final = 50
"""Of those that meet it, the ones that are built, because the spec may reject them."""


def assuming(instance: Instance, condition: str | Callable[..., object] | Assumption) -> Instance:
    """Return ``instance`` without the sets for which ``condition`` is false. Raises AssumptionError."""
    return replace(instance, restriction=Restriction(Assumption.of(condition), instance.unrestricted))


class Restriction:
    """An ``assumption`` about the parameters of one spec."""

    def __init__(self, assumption: Assumption, instance: Instance) -> None:
        self.assumption: Final = assumption
        self._instance: Final = instance
        known = {parameter.name: parameter for parameter in parameters_of(instance.function)}
        if unknown := [name for name in assumption.names if name not in known]:
            there_are = ", ".join(known) or "none"
            raise self._error(f"{instance.name} has no parameter {unknown[0]!r}; there are {there_are}")
        self._tables: Final = [name for name in assumption.names if tuple in known[name].kinds]
        self._lengths: Final[dict[str, Term]] = {}
        self._derives_defaults: Final = may_derive_defaults(instance.written)
        # Python would compare two tuples by their first items, and take ``size != quota`` for always true.
        if misused := [name for name in self._tables if name in assumption.used_as_numbers]:
            raise self._error(_use_the_items(misused[0]))

    def build(self, build: Build, given: Point) -> Machine:
        """Call ``build`` with the parameters ``given``, and return its machine if the assumption is true.

        Raises Excluded if it is false, and the spec's own ValueError if the spec rejects the set. If the assumption
        cannot be evaluated for a set that the spec accepts, that is the user's mistake, and an AssumptionError.
        """
        # A function with **sizes may compute a default, which only its machine shows. A length may follow it.
        may_need_a_default = self._tables or not given.keys() >= set(self.assumption.names)
        machine = build(**given) if self._derives_defaults and may_need_a_default else None
        try:
            self.require(given, machine)
        except AssumptionError as error:
            message = str(error)
        else:
            return build(**given) if machine is None else machine
        _raise_failure(build, given, message)  # outside the handler: `is_rejection` reads an error's context

    def require(self, given: Point, machine: Machine | None = None) -> None:
        """Raise Excluded if the assumption is false for the parameters ``given``. ``machine`` has the others."""
        function = self._instance.function
        point = of_edition(function, converted_arguments(function, given))
        if machine is not None:
            for name, value in machine.parameters.items():
                if name not in given and name in point and is_numeric(point[name]):
                    point[name] = tuple(value) if type(value) is list else value
        if absent := [name for name in self.assumption.names if name not in point]:
            raise self._error(f"this version of the spec has no parameter {absent[0]}")
        values = {name: self._value(name, point) for name in self.assumption.names}
        try:
            self._evaluate(values)
        except Excluded:
            raise
        except Exception as error:  # noqa: BLE001 - the user's condition may raise anything
            where = format_values({name: _plain(point[name]) for name in values})
            cause = f"with {where}: {explained(error)}"
            if type(error) is TypeError and self._tables:
                cause += f". {_use_the_items(self._tables[0])}"
            raise self._error(cause) from None

    def _evaluate(self, values: Mapping[str, object]) -> None:
        """Raise Excluded if it is false. With ranges, the ``values`` are `Open` symbols within some `BOUNDS`.

        Each comparison of symbols would then split the box in two, so `decide_at_once` makes them one decision.
        """
        opened = [item for value in values.values() for item in _items(value) if type(item) is Open]
        if not opened or (bounds := BOUNDS.get()) is None:
            self.assumption.require(values)
            return
        at_once = functools.partial(decide_at_once, record=opened[0]._record, bounds=functools.cache(bounds))
        if not self.assumption.holds(values, at_once):
            raise Excluded("the assumption is false")

    def _value(self, name: str, point: Point) -> object:
        """The parameter as the assumption sees it. One number for a table is repeated for each element."""
        value = point[name]
        if name in self._tables and type(value) in (int, Open):
            count = value_of(self._length(name), point)
            if type(count) is Open:
                # The length is a symbol too. The tuple gets its present value, and remembers the symbol.
                return repeated(name, (value,) * unrecorded(count), value, count)
            return (value,) * count
        if self.assumption.function is not None:
            return value
        return tuple(_comparable(name, item) for item in value) if type(value) is tuple else _comparable(name, value)

    def _length(self, name: str) -> Term:
        if name not in self._lengths:
            # The caller may be building only declarations, by a context variable. This probe needs ordinary builds.
            self._lengths[name] = contextvars.Context().run(self._find_length, name)
        return self._lengths[name]

    def _find_length(self, name: str) -> Term:
        """The number of elements that share the table ``name`` if it is one number."""
        instance = self._instance.without_ranges
        build = builder(instance, {})
        # Probe with the table as one number: at the given values, or at the defaults if the spec rejects those.
        for given in (instance.values, {}):
            point = of_edition(instance.function, given)
            point[name] = max(items_of(point[name]), default=0)
            if (machine := built(build, point)) is None:
                continue
            shape = Shape(build, point, machine)
            if (length := shape.length_of(name)) is None:
                continue
            if _fits_larger_sizes(shape, name, length):
                return length
        raise self._error(f"it is not known how many elements {name} has; give a value or a range for each")

    def _error(self, cause: str) -> AssumptionError:
        return AssumptionError(f"in the assumption {self.assumption.text}: {cause}")


def _fits_larger_sizes(shape: Shape, table: str, length: Term) -> bool:
    """Two sizes may be equal by chance. So wherever one number builds after a size has grown, the tuple must too."""
    for size in shape.sizes:
        larger = changed(shape.point, {size: value_of(size, shape.point) + 1}, shape.tied)
        with_tuple = {**larger, table: fitted(shape.point[table], value_of(length, larger))}
        if not built(shape.build, with_tuple) and built(shape.build, larger):
            return False
    return True


def _use_the_items(table: str) -> str:
    return f"{table} is always a tuple here. Write max({table}), {table}[0] or all(... for x in {table})"


def _raise_failure(build: Build, given: Point, message: str) -> NoReturn:
    """The assumption has failed with ``message``, instead of being true or false. Decide whose fault that is."""
    try:
        build(**given)
    except ValueError as error:
        if not is_crash(error):
            raise  # nobody's: ``size[2] > 0`` need not work for a tuple that the spec rejects as too short
    if any(issubclass(type(item), Size | Opaque) for value in given.values() for item in _items(value)):
        # Perhaps ours, since we have passed symbols in place of numbers. This error counts as a crash of the spec,
        # after which the caller builds the set with numbers.
        raise ValueError(message) from AssumptionError(message)
    raise AssumptionError(message)


@dataclass(frozen=True, eq=False)
class _Choice:
    """The value of an enum in a text, which compares it as in ``policy == 'fair'``. A misspelt word is an error."""

    name: str
    member: enum.Enum

    def __eq__(self, other: object) -> bool:
        if isinstance(other, _Choice):
            return self.member is other.member
        return self.member is converted(self.name, (type(self.member),), other)

    def __hash__(self) -> int:
        return hash(spelled(self.member))


def _comparable(name: str, value: object) -> object:
    return _Choice(name, value) if isinstance(value, enum.Enum) else value


def _items(value: object) -> tuple[object, ...]:
    return value if type(value) is tuple else (value,)


def _plain(value: object) -> object:
    return shown(tuple(map(unrecorded, _items(unrecorded(value)))))


def is_excluded(instance: Instance) -> bool:
    """Whether the assumption of ``instance`` is false for its own values."""
    try:
        if instance.restriction is not None:
            instance.restriction.require(instance.values, instance.machine)
    except Excluded:
        return True
    return False


def nearest_included(instance: Instance) -> Instance:
    """Return ``instance``, with other values for some defaults if its assumption excludes those.

    Draws and proofs begin at a set that the spec accepts. Raises AssumptionError if none is found.
    """
    if instance.restriction is None or not is_excluded(instance):
        return instance
    for changes in itertools.islice(_changes_that_satisfy(instance, instance.restriction), _MAX_BUILT):
        changed_assignments = [f"{name}={typed(shown(value))}" for name, value in changes.items()]
        other = instance.given([*instance.assignments, *changed_assignments], {**instance.values, **changes})
        with contextlib.suppress(UserError):  # the spec may reject it
            if not is_excluded(other):
                return other
    raise AssumptionError(
        f"found no configuration that the spec accepts and for which {instance.restriction.assumption.text} is true. "
        "If there is one, give its values as NAME=VALUE"
    )


def _changes_that_satisfy(instance: Instance, restriction: Restriction) -> Iterator[Point]:
    for changes in itertools.islice(_candidate_changes(instance, restriction.assumption), _MAX_TRIED):
        with contextlib.suppress(Excluded, AssumptionError):
            restriction.require({**instance.values, **changes})
            yield changes


def _candidate_changes(instance: Instance, assumption: Assumption) -> Iterator[Point]:
    """Yield changes of the numbers that are not given: each alone, the nearest first, and then several at random."""
    defaults = of_edition(instance.function, instance.values)
    free = [
        name for name in defaults if name not in instance.values and is_numeric(defaults[name]) and defaults[name] != ()
    ]
    # Those that the assumption names come first. The others matter too, since one may set the length of a table.
    free.sort(key=lambda name: name not in assumption.names)
    greatest = {name: max(items_of(defaults[name])) for name in free}
    given = filter(is_numeric, instance.values.values())
    seen = {*greatest.values(), *assumption.numbers, *(item for value in given for item in items_of(value))}
    numbers = sorted({*range(13), *(near for number in seen for near in (number, number + 1, 2 * number + 1))})

    def like_default(name: str, items: tuple[int, ...]) -> object:
        return fitted(items, len(defaults[name])) if type(defaults[name]) is tuple else items[0]

    for name in free:
        for number in sorted(numbers, key=lambda number: (number == 0, abs(number - greatest[name]))):
            yield {name: like_default(name, (number,))}
    draw = random.Random(0)
    while free:
        names = draw.sample(free, draw.randint(1, len(free)))
        yield {name: like_default(name, tuple(draw.choices(numbers[1:], k=len(numbers)))) for name in names}

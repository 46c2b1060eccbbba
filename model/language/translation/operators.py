"""Python's operators, subscripts and attributes, on values that may depend on the state."""

import collections
import enum
import functools
import math
import operator
from collections.abc import Callable, Mapping
from types import FunctionType, MethodType, SimpleNamespace
from typing import Any, Final, cast

from gangproof.runtime.owners import Owner, owner_of
from model.language.data.base import Handle, ReadOnly
from model.language.data.elements import ElementScalar
from model.language.data.queues import ElementQueue
from model.language.data.sets import SetValue
from model.language.python.origins import STAGE, reading_in
from model.language.terms.expressions import Expr, Op, Symbol, lift, read_here
from model.language.terms.sorts import is_sort
from model.language.terms.types import BOOL, INT, EnumType
from model.language.terms.variables import Scalar, Table, VariableBase
from model.language.translation import items
from model.language.translation.checks import mark, needs_since, stop_at_first
from model.language.translation.comparisons import as_number, equal, identical, is_symbolic, ordered, truth
from model.language.translation.compiling import translated
from model.language.translation.conditions import Condition, both, negation
from model.language.translation.containers import Container, Dict, FrozenSet, List, Set, Tuple, adopted
from model.language.translation.demands import supposing
from model.language.translation.flow import demand
from model.language.translation.iteration import Generated, items_of
from model.language.translation.ranges import divided
from model.language.translation.reading import current, refuse
from model.language.translation.values import (
    PYTHONS_CONTAINERS,
    UNSET,
    Either,
    Unknown,
    applied,
    computed_if,
    expect_not_none,
    has_object,
    infinities_of,
    is_none,
    is_tuple,
    needed,
    note_encoding,
    sort_of,
    type_of,
)
from model.language.vocabulary.shares import share

_OF_ONE_CELL: Final = (Scalar, ElementScalar)
_WITH_CELLS: Final = (VariableBase, Table)
_INDEXED_BY_ELEMENTS: Final = (*_WITH_CELLS, Handle)
_ARITHMETIC: Final = ("add", "sub", "mul", "floordiv", "mod")
_OF_SETS: Final = {"or": "union", "and": "intersection", "sub": "difference"}
_IN_PLACE: Final[dict[tuple[type, str], Callable[[Any, Any], None]]] = {
    (List, "add"): List.extend,
    (Set, "or"): Set.update,
    (Set, "and"): Set.intersection_update,
    (Set, "sub"): Set.difference_update,
}
_CHANGING: Final = frozenset(
    [
        "add",
        "append",
        "appendleft",
        "clear",
        "difference_update",
        "discard",
        "extend",
        "extendleft",
        "insert",
        "intersection_update",
        "move_to_end",
        "pop",
        "popitem",
        "popleft",
        "remove",
        "reverse",
        "rotate",
        "setdefault",
        "sort",
        "subtract",
        "symmetric_difference_update",
        "update",
    ]
)


# ---- names


def checked(held: Any) -> Any:
    """Return what a name holds, if it has a value here."""
    if isinstance(held, Either) and held.second is UNSET:
        return computed_if(held.condition, checked(held.first))
    if type(held) is Unknown:
        held.loop.give_up()
    if held is UNSET:
        refuse(
            "this name has no value here, because only another branch assigns it. Give it a value before the branches"
        )
    return held


def value(held: Any) -> Any:
    """Return what a name, an attribute or a call gives at this point. A variable of one cell is read now."""
    if type(held) is FunctionType or isinstance(held, Symbol):  # most names
        return held
    held = checked(held)
    if isinstance(held, _OF_ONE_CELL):
        present = held.now
        current().variables[id(present)] = present, held
        return present
    return read_here(held.operand()) if isinstance(held, Expr) else held


def variable_of(held: Any) -> Any:
    """Return the variable of one cell from which ``held`` was read, or else ``held``."""
    return current().variables.get(id(held), (held, held))[1]


# ---- operators


def compare(left: Any, sign: str, right: Any) -> Any:
    """Return ``left SIGN right``."""
    note_encoding(left, right)
    match sign:
        case "==":
            return equal(left, right)
        case "is":
            return identical(left, right)
        case "in":
            return _contains(right, left)
        case "!=" | "is not" | "not in":
            return _unequal(compare(left, {"!=": "==", "is not": "is", "not in": "in"}[sign], right))
    _expect_order(left, right)
    return ordered(sign, left, right)


def _expect_order(left: Any, right: Any) -> None:
    """Python refuses None in ``<``. Of two tuples, it so compares only the first items that differ."""
    if not (is_tuple(left) and is_tuple(right)):
        expect_not_none(left, right)
        return
    pairs = list(zip(left, right, strict=False))
    for position, pair in enumerate(pairs):
        if any(is_tuple(part) or is_none(part) is not False for part in pair):
            are_equal = (truth(equal(*earlier)) for earlier in pairs[:position])
            with supposing(both(*are_equal, negation(truth(equal(*pair))))):
                _expect_order(*pair)


def _unequal(is_equal: Any) -> Condition:
    if type(is_equal) is Op and is_equal.op == "==":
        return Op("!=", is_equal.type, *is_equal.args)
    return negation(truth(is_equal))


def _contains(container: Any, wanted: Any) -> Any:
    if isinstance(container, Either):
        return applied(lambda one: _contains(one, wanted), container)
    if isinstance(container, str):
        return applied(container.__contains__, wanted)
    if isinstance(container, Container):
        return container.has(wanted)
    if owner_of(type(container)).is_spec and isinstance(getattr(type(container), "__contains__", None), FunctionType):
        return truth(translated(type(container).__contains__)(container, wanted))
    if isinstance(container, SetValue | ElementQueue):
        if wanted is None:
            return False
        may_be_none = getattr(wanted, "_may_be_none", False)
        return both(truth(wanted) if may_be_none else True, container.contains(wanted))
    if type(container) is range and container.step == 1 and is_symbolic(wanted):
        return both(ordered("<=", container.start, wanted), ordered("<", wanted, container.stop))
    if is_symbolic((container, wanted)) or is_sort(container):
        return _search(container, wanted)
    return wanted in container


def _search(values: Any, wanted: Any) -> Condition:
    """Python runs a generator only up to the first match, and so meets no error after that."""
    start = mark()
    found = items_of(values)
    if needs := needs_since(start):
        stop_at_first(needs, [item.where(truth(equal(item.value, wanted))) for item in found])
    return items.contains(found, wanted)


def unary(name: str, operand: Any) -> Any:
    """Return ``-operand``, or the like for another function of `operator`."""
    if name in ("neg", "pos") and infinities_of(operand):
        return binary(0, "sub" if name == "neg" else "add", operand)
    operand = needed(operand)
    if type(operand) is bool and name == "invert":  # a condition that has turned out not to depend on the state
        return not operand
    if isinstance(operand, Expr) and name != "invert":
        return -as_number(operand) if name == "neg" else as_number(operand)
    return getattr(operator, name)(operand)


def binary(left: Any, name: str, right: Any) -> Any:
    """Return ``left + right``, or the like for another function of `operator`."""
    if name in ("add", "sub") and (infinities_of(left) or infinities_of(right)):
        return _with_infinity(left, name, right)
    left, right = needed(left), needed(right)
    if isinstance(left, Container) or isinstance(right, Container):
        return _of_containers(left, name, right)
    if isinstance(left, str) and is_symbolic(right):
        refuse("a value of the state cannot be put into a string. For a value per element, use m.constant")
    if name == "truediv" and is_symbolic((left, right)) and type_of(left) and type_of(right):
        total = as_number(right)
        return share(as_number(left), computed_if(_unequal(equal(total, 0)), total))
    if name in ("floordiv", "mod") and isinstance(right, Expr) and type_of(left):
        return divided(as_number(left), getattr(operator, name), as_number(right))
    if name == "xor" and type_of(left) == type_of(right) == BOOL:
        return _unequal(equal(left, right))
    if name in _ARITHMETIC and (isinstance(left, Expr) or isinstance(right, Expr)):
        left, right = as_number(left), as_number(right)
    return getattr(operator, f"__{name}__")(left, right)


def _with_infinity(left: Any, name: str, right: Any) -> Any:
    """Return a sum or a difference, case by case. Beside infinity, every number acts as 0 does."""
    if isinstance(left, Either):
        return applied(lambda one: binary(one, name, right), left)
    if isinstance(right, Either):
        return applied(lambda one: binary(left, name, one), right)
    left, right = (0 if type_of(part) in (INT, BOOL) else part for part in (left, right))
    result = getattr(operator, name)(left, right)
    return computed_if(False, 0) if math.isnan(result) else result


def _of_containers(left: Any, name: str, right: Any) -> Any:
    kinds = {part.kind if isinstance(part, Container) else type(part) for part in (left, right)}
    sequence = Tuple if tuple in kinds else List
    if name == "add" and kinds <= {list, tuple}:
        return sequence(items.concatenated(items_of(left), items_of(right)))
    if name == "mul" and not (isinstance(left, Container) and isinstance(right, Container)):
        repeated, count = (left, right) if isinstance(left, Container) else (right, left)
        return sequence(functools.reduce(items.concatenated, (items_of(repeated) for _ in range(count)), []))
    if name in _OF_SETS and all(issubclass(kind, set | frozenset | SetValue) for kind in kinds):
        kind = FrozenSet if isinstance(left, FrozenSet | frozenset) else Set
        return getattr(kind(items_of(left)), _OF_SETS[name])(right)
    return refuse(f"this operator is not supported for {left!r} and {right!r}. Use a comprehension")


def in_place(left: Any, name: str, right: Any) -> Any:
    """Return what ``left += right``, or the like, assigns."""
    if (method := _IN_PLACE.get((type(left), name))) is not None:
        method(left, right)
        return left
    if isinstance(left, SetValue) and isinstance(left, Handle):
        refuse(f"this operator cannot change the set {left._name}. Use its add(), discard(), assign() or clear()")
    if isinstance(left, Container) and not isinstance(left, Tuple | FrozenSet):
        refuse(f"this operator cannot change {left!r}. Assign a new one")
    if is_pythons_container(left):
        check_is_certain()
        return getattr(operator, f"__i{name}__")(left, right.as_python() if isinstance(right, Container) else right)
    return binary(left, name, right)


def unpacked(whole: Any, count: int) -> tuple[Any, ...]:
    """Return the ``count`` values of ``whole``, for an assignment to several targets."""
    whole = needed(whole)
    if isinstance(whole, Container | Generated) or is_sort(whole):
        listed = List(items_of(whole))
        if not all(item.is_fixed for item in listed.stored()):
            demand(equal(items.length(listed.stored()), count))
            return tuple(listed.get_item(position) for position in range(count))
        whole = listed.as_python()
    return tuple(whole)


def unpacked_around(whole: Any, before: int, after: int) -> tuple[Any, ...]:
    """Like `unpacked`, for targets with a star, which has ``before`` others before it and ``after`` after it."""
    listed = List(items_of(whole))
    demand(ordered("<=", before + after, items.length(listed.stored())))
    rest = listed.get_item(slice(before or None, -after or None))
    return *map(listed.get_item, range(before)), rest, *map(listed.get_item, range(-after, 0))


def flattened(whole: Any, shape: tuple[Any, ...] | None) -> list[Any]:
    """Return the values for a comprehension's targets. For ``i, (j, n)``, ``shape`` is ``(None, (None, None))``."""
    if shape is None:
        return [whole]
    parts = zip(unpacked(whole, len(shape)), shape, strict=True)
    return [leaf for part, inner in parts for leaf in flattened(part, inner)]


# ---- subscripts


def item(owner: Any, index: Any) -> Any:
    """Return ``owner[index]``."""
    if isinstance(owner, _INDEXED_BY_ELEMENTS):
        _expect_elements(index)
    if isinstance(owner, _WITH_CELLS):
        cell = value(cast(Any, owner)[index])
        current().cells[id(cell)] = cell, owner
        return cell
    if isinstance(owner, Either):
        return applied(lambda one: item(one, index), owner)
    if isinstance(owner, Container):
        note_encoding(owner)
        return owner.get_item(index)
    if isinstance(owner, ElementQueue):
        return List(items_of(owner)).get_item(index)
    bounds = (index.start, index.stop, index.step) if type(index) is slice else index
    if is_symbolic(bounds) and (isinstance(owner, Mapping | list | range) or is_tuple(owner)):
        return value(adopted(owner).get_item(index))
    if owner_of(type(owner)).is_spec and hasattr(type(owner), "__getitem__"):
        return value(translated(type(owner).__getitem__)(owner, index))
    if isinstance(owner, collections.defaultdict) and index not in owner:
        check_is_certain()
    return value(owner[index])


def _expect_elements(index: Any) -> None:
    expect_not_none(*(index if is_tuple(index) else (index,)))


def is_pythons_container(owner: object) -> bool:
    """Return whether ``owner`` is a real list or the like, as a library or the code around the body makes them."""
    return issubclass(type(owner), PYTHONS_CONTAINERS)


def changes_pythons_object(function: Any) -> bool:
    """Return whether ``function`` is one of Python's own that change an object."""
    if is_pythons_container(getattr(function, "__self__", None)):
        return function.__name__ in _CHANGING or function.__name__ in ("__setitem__", "__delitem__")
    return function is setattr or function is delattr


def is_certain() -> bool:
    """Return whether Python would run the present code exactly once, whatever the state is."""
    return not (current().scopes or current().recording.conditions)


def check_is_certain() -> None:
    """Call this before a change to a Python object, which would happen once and whatever the state is."""
    if not is_certain():
        refuse(
            "this changes a Python object in only some states, or once for each element. Keep the value in a "
            "variable of the machine, or in a name, list, set or dictionary that the action itself makes. For a "
            "value per element, use m.constant"
        )


class _Old:
    """What ``x[i] += amount`` gets for ``x[i]``. A cell that is only added to is never read."""

    def __init__(self, read: Callable[[], Any], *, is_cell: bool) -> None:
        self.stage, self._read, self.is_cell = STAGE.get(), read, is_cell
        self._value = None if is_cell else read()
        self.operator, self.operand = "", None

    def combine(self, name: str, operand: Any) -> _Old:
        self.operator, self.operand = name, operand
        return self

    @property
    def is_addition(self) -> bool:
        return self.is_cell and self.operator in ("add", "sub") and STAGE.get() is self.stage

    @property
    def amount(self) -> Any:
        return as_number(needed(self.operand))

    def result(self) -> Any:
        with reading_in(self.stage):
            old = self._read() if self.is_cell else self._value
        return in_place(old, self.operator, self.operand)


for _name in (*_ARITHMETIC, "truediv", "pow", "and", "or", "xor", "lshift", "rshift", "matmul"):
    setattr(_Old, f"__i{_name}__", functools.partialmethod(_Old.combine, _name))


class Target:
    """Stands for the ``x`` of ``x[i] = ...`` and ``x.name = ...``."""

    __slots__ = ("__owner",)
    __owner: Any

    def __init__(self, owner: Any) -> None:
        object.__setattr__(self, "_Target__owner", needed(variable_of(checked(owner))))

    def __getitem__(self, index: Any) -> _Old:
        return _Old(lambda: item(self.__owner, index), is_cell=isinstance(self.__owner, VariableBase))

    def __setitem__(self, index: Any, new: Any) -> None:
        owner = self.__owner
        if isinstance(owner, _INDEXED_BY_ELEMENTS):
            _expect_elements(index)
        if isinstance(new, _Old) and new.is_addition:
            owner[index] = getattr(operator, f"i{new.operator}")(owner[index], new.amount)
        elif isinstance(new, _Old) and isinstance(owner, Dict):
            owner.change_item(index, new.result())
        else:
            new = new.result() if isinstance(new, _Old) else new
            if type(owner) is List or isinstance(owner, Dict):
                owner.set_item(index, new)
            elif owner_of(type(owner)) is Owner.MODEL:
                note_encoding(owner)
                owner[index] = needed(new)
            elif owner_of(type(owner)).is_spec and not is_pythons_container(owner):
                translated(type(owner).__setitem__)(owner, index, new)
            else:
                check_is_certain()
                owner[index] = new
        current().note_effects()

    def __delitem__(self, index: Any) -> None:
        if type(self.__owner) is List or isinstance(self.__owner, Dict):
            self.__owner.delete_item(index)
        else:
            check_is_certain()
            del self.__owner[index]

    def __getattr__(self, name: str) -> _Old:
        owner = self.__owner
        if name == "next" and isinstance(owner, Scalar):
            return _Old(lambda: owner.now, is_cell=True)
        return _Old(lambda: value(getattr(owner_for(owner, name), name)), is_cell=False)

    def __setattr__(self, name: str, new: Any) -> None:
        owner = self.__owner
        if isinstance(new, _Old) and new.is_addition:
            owner.next = getattr(operator, f"i{new.operator}")(owner.next, new.amount)
        else:
            _set_attribute(owner, name, new.result() if isinstance(new, _Old) else new)
        current().note_effects()


def _set_attribute(owner: Any, name: str, new: Any) -> None:
    if isinstance(owner, Expr) or owner_of(type(owner)) is Owner.MODEL:
        setter: object = type(owner).__setattr__
        if name != "next" and setter in (ReadOnly.__setattr__, object.__setattr__):
            refuse(f"{owner!r}.{name} cannot be set, and would not change the state")
        note_encoding(owner)
        setattr(owner, name, needed(new))
        return
    if isinstance(getattr(owner, "__dict__", {}).get(name), VariableBase | Handle):
        refuse(
            f"{name} is a variable of the machine. Write {name}[...] = ... if it has an index, and {name}.next = ... "
            "if not"
        )
    attribute = getattr(type(owner), name, None)
    if isinstance(attribute, property) and attribute.fset is not None:
        translated(attribute.fset)(owner, new)
    else:
        check_is_certain()
        setattr(owner, name, new)


# ---- attributes


def owner_for(owner: Any, name: str) -> Any:
    """Return an object whose attribute ``name`` is what Python would get from ``owner``."""
    owner = checked(owner)
    if name in ("next", "now"):
        return variable_of(owner)
    if isinstance(owner, Either) and has_object(owner) and not isinstance(owner.first, Container):
        return _with(name, applied(lambda one: value(getattr(owner_for(one, name), name)), owner))
    owner = needed(owner)
    if isinstance(owner, Container):
        return _with(name, getattr(owner, name) if hasattr(owner.kind, name) else getattr(owner.kind(), name))
    if isinstance(owner, Expr) and isinstance(owner.type, EnumType) and not hasattr(Expr, name):
        members: list[enum.Enum] = list(owner.type.members)
        if all(hasattr(member, name) for member in members):
            return _with(name, _for_each_member(lift(owner), members, name))
    attribute = getattr(sort_of(owner) or type(owner), name, None)
    if isinstance(attribute, FunctionType) and sort_of(owner) is not None and owner_of(attribute).is_spec:
        expect_not_none(owner)
        return _with(name, MethodType(attribute, owner))
    if (
        isinstance(attribute, property)
        and attribute.fget is not None
        and translated(attribute.fget) is not attribute.fget
    ):
        return _with(name, translated(attribute.fget)(owner))
    if (type(owner), name) in ((dict, "get"), (dict, "copy"), (list, "copy"), (set, "copy")) or (
        type(owner) in (list, tuple) and name in ("index", "count")
    ):
        return owner_for(adopted(owner), name)
    return owner


def _with(name: str, attribute: Any) -> SimpleNamespace:
    return SimpleNamespace({name: attribute})


def _for_each_member(subject: Expr, members: list[enum.Enum], name: str) -> Any:
    """Return the attribute ``name`` of the member that ``subject`` is. For a method, return one that does so."""

    def select(attribute_of: Callable[[Any], Any]) -> Any:
        return items.one_of([(subject == member, attribute_of(member)) for member in members])

    if callable(getattr(members[0], name)):
        return lambda *arguments: select(lambda member: translated(getattr(member, name))(*arguments))
    return select(operator.attrgetter(name))

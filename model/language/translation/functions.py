"""Python's built-in functions, on values that may depend on the state. `REPLACEMENTS` has them all."""

import builtins
import collections
import fractions
import functools
import itertools
import math
import operator
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from types import BuiltinFunctionType, FunctionType, MethodType
from typing import Any, Final

from model.language.data.base import Handle
from model.language.data.queues import ElementQueue
from model.language.data.sets import SetValue
from model.language.terms import open_tuples
from model.language.terms.expressions import Expr, Quantified, implies
from model.language.terms.open_values import OpenItems
from model.language.terms.properties import AllCases
from model.language.terms.sorts import is_sort
from model.language.terms.types import BOOL, INT, EnumType
from model.language.translation import items as contents
from model.language.translation.checks import mark, needs_since, stop_at_first
from model.language.translation.comparisons import as_number, equal, identical, is_symbolic, ordered, truth
from model.language.translation.compiling import translated
from model.language.translation.conditions import Condition, both, either, exists, for_all, named, negation
from model.language.translation.containers import (
    Container,
    Counter,
    Dict,
    FrozenSet,
    List,
    Set,
    Tuple,
    View,
    adopted,
    sorted_items,
)
from model.language.translation.flow import demand
from model.language.translation.items import Item
from model.language.translation.iteration import Generated, assume, each_item, expect_no_none_among, items_of, unchanged
from model.language.translation.operators import binary, unpacked
from model.language.translation.operators import item as item_of
from model.language.translation.ranges import range_of
from model.language.translation.reading import refuse
from model.language.translation.values import (
    UNSET,
    Either,
    applied,
    choice,
    computed_if,
    expect_not_none,
    infinities_of,
    is_none,
    needed,
    note_encoding,
    sort_of,
    type_of,
    with_name,
)
from model.language.vocabulary.quantifiers import max_, min_
from model.language.vocabulary.shares import Share


def _needs_translation(value: Any) -> bool:
    return is_symbolic(value) or is_sort(value) or isinstance(value, ElementQueue)


def _key(key: Any) -> Any:
    if isinstance(key, MethodType) and key.__name__ == "__getitem__":
        return functools.partial(item_of, key.__self__)
    if type(getattr(key, "__self__", None)) is dict and key.__name__ in ("get", "__getitem__"):
        return adopted(key.__self__).get if key.__name__ == "get" else functools.partial(item_of, key.__self__)
    return replacement_of(key) or translated(key)


# ---- questions about all values


def all_of(values: Any) -> Condition:
    """``all``. A filter becomes the premise of an implication, so a property notices if it never holds."""
    cases = []
    for item, is_true in _tested(values, until=False):
        if isinstance(item.is_present, Expr) and isinstance(is_true, Expr):
            cases.append(for_all(item.symbols, implies(item.is_present, is_true)))
        else:
            cases.append(for_all(item.symbols, either(negation(item.is_present), is_true)))
    if cases and cases[-1] is False:
        return False
    open_cases = tuple(case for case in cases if isinstance(case, Expr))
    return AllCases(open_cases) if len(open_cases) > 1 else both(*open_cases)


def any_of(values: Any) -> Condition:
    """``any``."""
    tested = _tested(values, until=True)
    return _any_in_halves([exists(item.symbols, both(item.is_present, is_true)) for item, is_true in tested])


def _tested(values: Any, *, until: bool) -> Iterator[tuple[Item, Condition]]:
    """Yield the items with their truth. Python stops at the first whose truth is ``until``."""
    start, tested = mark(), []
    for item in each_item(values):
        tested.append((item, truth(item.value)))
        yield tested[-1]
        if item.is_present is True and tested[-1][1] is until:
            break
    if needs := needs_since(start):
        deciding = [item.where(is_true if until else negation(is_true)) for item, is_true in tested]
        stop_at_first(needs, deciding)


def _any_in_halves(cases: list[Condition]) -> Condition:
    """This gives the expression of ``any_``, so that a spec keeps its digest when it becomes plain Python."""
    half = len(cases) // 2
    return either(_any_in_halves(cases[:half]), _any_in_halves(cases[half:])) if half else either(*cases)


def sum_of(values: Any, /, start: Any = 0) -> Any:
    """``sum``."""
    items = items_of(values)
    expect_no_none_among(items)
    total = contents.total([replace(item, value=_finite_part(item.value)) for item in items])
    infinite = [item for item in items if infinities_of(item.value)]  # a condition cannot be compared with infinity
    for infinity in dict.fromkeys(infinity for item in infinite for infinity in infinities_of(item.value)):
        total = binary(total, "add", choice(contents.contains(infinite, infinity), infinity, 0))
    return total if type(start) is int and start == 0 else binary(start, "add", total)


def _finite_part(value: Any) -> Any:
    """Return ``value``, with 0 in place of infinity."""
    if not infinities_of(value):
        return value
    return value.apply(_finite_part) if isinstance(value, Either) else 0


def _length(values: Any, /) -> Any:
    if isinstance(values, Either):
        return applied(_length, values)
    if isinstance(values, Generated):
        raise TypeError("a generator has no len()")
    if isinstance(values, Handle) and not isinstance(values, ElementQueue | SetValue):
        return len(values)  # type: ignore[arg-type]  # its error names the right method
    return contents.length(items_of(values))


def extreme(*arguments: Any, is_greatest: bool, key: Any = None, default: Any = UNSET) -> Any:
    """``max`` or ``min``. Of several that are equally good, both return the first."""
    items = contents.numbered(arguments) if len(arguments) > 1 else items_of(arguments[0])
    is_empty = contents.is_empty(items)
    if is_empty is True and default is UNSET:
        raise ValueError(f"{'max' if is_greatest else 'min'}() of nothing needs a default")
    if is_empty is True:
        return default
    is_fixed = len(arguments) > 1  # so its values may be of any kind that has an order, such as infinity
    if key is None and is_fixed:
        expect_not_none(*arguments)
    if key is None and is_fixed and all(type_of(argument) == INT for argument in arguments):
        numbers = [with_name("max" if is_greatest else "min", argument) for argument in arguments]
        return (max_ if is_greatest else min_)(*numbers)
    if key is None and (is_fixed or all(type_of(item.value) == INT for item in items)):
        best = _extreme_number(items, is_greatest=is_greatest)
    else:
        best = contents.first_value(sorted_items(items, _key(key), is_descending=is_greatest))
    return computed_if(negation(is_empty), best) if default is UNSET else choice(is_empty, default, best)


def _extreme_number(items: list[Item], *, is_greatest: bool) -> Any:
    """Return the greatest or least value, wherever there is one. This needs no order."""
    kind, opposite = ("max", "min") if is_greatest else ("min", "max")
    best: Any = None
    has_best: Condition = False
    for item in items:
        value = item.value
        if item.symbols and isinstance(value, Expr):
            if item.is_present is not True:  # an absent element counts as one that is no better than any other
                other = item.copy()
                worst = Quantified(opposite, other.symbols, choice(other.is_present, other.value, 0))
                value = choice(item.is_present, value, named("bound", worst))
            value = Quantified(kind, item.symbols, value)
        value, is_present = with_name(kind, value), exists(item.symbols, item.is_present)
        if has_best is not False:
            is_better = either(negation(has_best), ordered(">" if is_greatest else "<", value, best))
            value = with_name(kind, choice(both(is_present, is_better), value, best))
        best, has_best = value, either(has_best, is_present)
    return best


def _next(values: Any, default: Any = UNSET, /) -> Any:
    if not isinstance(values, Generated):
        refuse(  # an iterator from outside would advance while the spec is read, and not with each step
            "next() takes a generator expression here, as in next((j for j in Job if waits[j]), None). For a value "
            "per element, use m.constant"
        )
    start, items = mark(), []
    for item in each_item(values):
        items.append(item)
        if item.is_fixed and values.step is not unchanged and not _needs_translation(values.source):
            break
    stop_at_first(needs_since(start), items)
    is_empty = contents.is_empty(items)
    if is_empty is True and default is UNSET:
        refuse("this generator is always empty. Give next() a default")
    first = contents.first_value(items)
    return computed_if(negation(is_empty), first) if default is UNSET else choice(is_empty, default, first)


# ---- new sequences


def _iterator(source: Any, *follows: Any) -> Generated:
    return Generated(source, None, unchanged, follows)


def _sorted(values: Any, /, *, key: Any = None, reverse: Any = False) -> List:
    return List(sorted_items(items_of(values), _key(key), is_descending=reverse))


def _reversed(values: Any, /) -> Generated:
    if isinstance(values, Generated | Set):
        raise TypeError(f"{values!r} is not reversible")
    view = View(values if isinstance(values, Container) else List(items_of(values)), is_reversed=True)
    return _iterator(view, view)


def _enumerate(iterable: Any, start: Any = 0) -> Generated:
    items = items_of(iterable)
    if all(item.is_fixed for item in items):
        items = contents.one_by_one(items)
    positions = [contents.position_of(item, items) for item in items]
    if type(start) is not int or start != 0:
        positions = [binary(start, "add", position) for position in positions]
    rows = [replace(item, value=(at, item.value)) for item, at in zip(items, positions, strict=True)]
    return _iterator(List(rows), iterable)


def _zip(*iterables: Any, strict: bool = False) -> Generated:
    first, *others = (items_of(iterable) for iterable in iterables)
    if strict:
        for other in others:
            demand(equal(contents.length(first), contents.length(other)))
    rows = []
    for item in first:
        position = contents.position_of(item, first)
        is_complete = both(*(ordered("<", position, contents.length(other)) for other in others))
        if is_complete is not False:
            row = (item.value, *(contents.value_at(other, position) for other in others))
            rows.append(replace(item, value=row).where(is_complete))
    return _iterator(List(rows), *iterables)


def product(*iterables: Any, repeat: int = 1) -> Generated:
    """``itertools.product``."""
    rows: list[tuple[Item, ...]] = [()]
    for factor in [List(items_of(iterable)) for iterable in iterables] * repeat:
        rows = [(*row, item) for row in rows for item in items_of(factor)]
    return _iterator(List(map(_together, rows)))


def _combinations(iterable: Any, r: int) -> Generated:
    values = List(items_of(iterable))
    if r > 2:  # a symbol for each place would cost as much as all tuples, of which few are combinations
        return _iterator(List(map(_together, itertools.combinations(contents.one_by_one(values.stored()), r))))
    rows: list[tuple[Item, ...]] = [()]
    for _ in range(r):
        rows = [
            (*row, item.where(contents.comes_before(row[-1], item)) if row else item)
            for row in rows
            for item in items_of(values)
        ]
    return _iterator(List(map(_together, rows)))


def _together(items: Sequence[Item]) -> Item:
    """Return the item whose value is the tuple of theirs."""
    ranks = (contents.Rank(0), *(rank for item in items for rank in item.ranks))
    symbols = tuple(symbol for item in items for symbol in item.symbols)
    return Item(tuple(item.value for item in items), ranks, both(*(item.is_present for item in items)), symbols)


def _chain(*iterables: Any) -> Generated:
    return _iterator(List(functools.reduce(contents.concatenated, map(items_of, iterables), [])), *iterables)


def _map(function: Any, values: Any, /) -> Generated:
    return Generated(values, None, lambda value: (_key(function)(value),))


def _filter(function: Any, values: Any, /) -> Generated:
    return Generated(values, None, lambda value: assume(truth(_key(function or bool)(value))) and (value,))


def _tuple(values: Any = (), /) -> Any:
    listed = Tuple(items_of(values))
    return listed.as_python() if all(item.is_fixed for item in listed.stored()) else listed


def dictionary(source: Any = (), /, **keywords: Any) -> Dict:
    """``dict``."""
    if isinstance(source, Dict | Mapping):
        found: Dict = Dict(adopted(source).stored())
    else:
        found = Dict.of_pairs(replace(item, value=unpacked(item.value, 2)) for item in items_of(source))
    for key, value in keywords.items():
        found.set_item(key, value)
    return found


def _from_keys(keys: Any, value: Any = None, /) -> Dict:
    return Dict.of_pairs(replace(item, value=(item.value, value)) for item in items_of(keys))


# ---- single values


def _absolute(value: Any, /) -> Any:
    if infinities_of(value):
        return applied(_absolute, value) if isinstance(value, Either) else math.inf
    number = named("value", as_number(needed(value)))
    return choice(ordered("<", number, 0), -number, number)


def _integer(value: Any, /) -> Any:
    value = needed(value)
    if type_of(value) not in (INT, BOOL):
        refuse(f"int() takes a number or a condition, not {value!r}")
    return as_number(value)


def _rounded(value: Any, /, *, is_up: bool) -> Any:
    """``math.ceil`` or ``math.floor``."""
    value = needed(value)
    if not isinstance(value, Share):
        return _integer(value)
    (ratio, *others) = value.ratios
    if others or ratio.symbols or value.is_negated:
        refuse("only a ratio of two integers can be rounded, as in math.ceil(need / size)")
    return -binary(-ratio.amount, "floordiv", ratio.total) if is_up else binary(ratio.amount, "floordiv", ratio.total)


def _is_instance(value: Any, classes: Any, /) -> Any:
    if isinstance(value, Either):
        return value.apply(lambda one: _is_instance(one, classes))
    if isinstance(value, Container):
        return issubclass(value.kind, classes)
    if (sort := sort_of(value)) is not None:
        return choice(is_none(value), isinstance(None, classes), issubclass(sort, classes))
    if isinstance(value, Expr):
        kind = value.type.cls if isinstance(value.type, EnumType) else bool if value.type == BOOL else int
        return issubclass(kind, classes) or isinstance(value, classes)
    return isinstance(value, classes)


def _if_needed(original: Callable[..., Any], replacement: Callable[..., Any]) -> Callable[..., Any]:
    """Leave a call on Python's own values to ``original``, which a proof can follow for a parameter without a value."""

    def call(*arguments: Any, **keywords: Any) -> Any:
        is_needed = "key" in keywords or any(map(_needs_translation, (*arguments, *keywords.values())))
        note_encoding(*arguments)
        if original is isinstance and type(arguments[0]) is OpenItems:  # which ignores the language's own questions
            arguments[0]._record.examined.add(arguments[0]._name)
        return (replacement if is_needed else original)(*arguments, **keywords)

    return call


_ON_THE_STATE: Final[dict[str, Callable[..., Any]]] = {
    "abs": _absolute,
    "all": all_of,
    "any": any_of,
    "len": _length,
    "max": functools.partial(extreme, is_greatest=True),
    "min": functools.partial(extreme, is_greatest=False),
    "sum": sum_of,
    "divmod": lambda left, right, /: (binary(left, "floordiv", right), binary(left, "mod", right)),
    "int": _integer,
    "bool": truth,
    "isinstance": _is_instance,
    "range": range_of,
}
_ALWAYS: Final[dict[str, Callable[..., Any]]] = {
    "dict": dictionary,
    "enumerate": _enumerate,
    "filter": _filter,
    "frozenset": lambda values=(): FrozenSet(items_of(values)),
    "iter": lambda values, /: _iterator(values),
    "list": lambda values=(): List(items_of(values)),
    "map": _map,
    "next": _next,
    "reversed": _reversed,
    "set": lambda values=(): Set(items_of(values)),
    "sorted": _sorted,
    "tuple": _tuple,
    "zip": _zip,
}


def _replacements() -> dict[Any, Callable[..., Any]]:
    found: dict[Any, Callable[..., Any]] = {
        dict.fromkeys: _from_keys,
        collections.Counter: Counter.of_values,
        fractions.Fraction: _if_needed(fractions.Fraction, lambda amount, total=1: binary(amount, "truediv", total)),
        collections.defaultdict: lambda factory: Dict(default_factory=_key(factory)),
        itertools.chain: _chain,
        itertools.combinations: _combinations,
        itertools.product: product,
        math.ceil: _if_needed(math.ceil, functools.partial(_rounded, is_up=True)),
        math.floor: _if_needed(math.floor, functools.partial(_rounded, is_up=False)),
        operator.is_: identical,
        operator.is_not: lambda left, right: negation(identical(left, right)),
        operator.is_none: is_none,
        operator.is_not_none: lambda value: negation(is_none(value)),
        operator.not_: lambda value: negation(truth(value)),
    }
    # For a proof, a spec's module has other functions in place of some built-in ones.
    for functions in (vars(builtins), open_tuples.BUILTINS | {"range": open_tuples.open_range}):
        found |= {
            functions[name]: _if_needed(functions[name], _ON_THE_STATE[name])
            for name in _ON_THE_STATE
            if name in functions
        }
        found |= {functions[name]: _ALWAYS[name] for name in _ALWAYS if name in functions}
    return found


REPLACEMENTS: Final = _replacements()
_CALLABLES: Final = (type, FunctionType, BuiltinFunctionType)


def replacement_of(function: Any) -> Callable[..., Any] | None:
    """Return what runs in place of one of Python's functions, if anything does."""
    return REPLACEMENTS.get(function) if isinstance(function, _CALLABLES) else None

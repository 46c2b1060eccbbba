"""The names that translated code calls. `syntax` writes those calls."""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import Any

from model.language.data.queues import ElementQueue
from model.language.translation.calls import argument, arguments, callee, keywords, result, spread, statement
from model.language.translation.checks import attached, mark
from model.language.translation.comparisons import equal, is_constant, truth
from model.language.translation.conditions import Condition, negation
from model.language.translation.containers import Dict, List, Set
from model.language.translation.flow import (
    begin_function,
    chosen,
    end_function,
    fail,
    first,
    is_alive,
    is_certain,
    join,
    leave_function,
    second,
    split,
    tested,
)
from model.language.translation.items import Item, concatenated, numbered
from model.language.translation.items import length as length_of
from model.language.translation.iteration import Generated, assume, items_of
from model.language.translation.loops import end_closed_loop, end_loop, end_passes, leave_loop, leave_pass, passes
from model.language.translation.operators import (
    Target,
    binary,
    compare,
    flattened,
    in_place,
    item,
    owner_for,
    unary,
    unpacked,
    unpacked_around,
    value,
    variable_of,
)
from model.language.translation.reading import current, refuse
from model.language.translation.values import Compound, Either, Element, note_encoding, with_name
from model.language.translation.words import condition_of

__all__ = [
    "Generated",
    "Target",
    "argument",
    "arguments",
    "assigned",
    "assume",
    "attached",
    "begin_function",
    "binary",
    "callee",
    "chosen",
    "collected",
    "compare",
    "condition_of",
    "dictionary",
    "display",
    "effects",
    "end_closed_loop",
    "end_function",
    "end_loop",
    "end_passes",
    "fail",
    "first",
    "flattened",
    "in_place",
    "is_alive",
    "is_certain",
    "is_false",
    "is_sequence",
    "is_true",
    "item",
    "join",
    "keywords",
    "leave_function",
    "leave_loop",
    "leave_pass",
    "mark",
    "owner_for",
    "part",
    "passes",
    "refuse",
    "result",
    "second",
    "split",
    "spread",
    "statement",
    "tested",
    "truth",
    "unary",
    "unpacked",
    "unpacked_around",
    "value",
    "variable_of",
]

part = slice
"""``a:b`` in a subscript."""


def effects() -> int:
    """Return how often the body has had an effect so far."""
    return current().effects


def is_true(operand: Any) -> Condition:
    """Return ``bool(operand)``."""
    note_encoding(operand)
    return truth(operand)


def is_false(operand: Any) -> Condition:
    """Return ``not operand``."""
    return not operand.value if is_constant(operand) else negation(truth(operand))


def is_sequence(subject: Any, length: int) -> Any:
    """Return whether ``subject`` matches a pattern of ``length`` items."""
    if isinstance(subject, Either):
        return subject.apply(lambda one: is_sequence(one, length))
    if isinstance(subject, List):
        return equal(length_of(subject.stored()), length)
    if isinstance(subject, ElementQueue):
        refuse("a pattern with several items takes a tuple or a list. Write list(...)")
    return isinstance(subject, Sequence) and not isinstance(subject, str | bytes) and len(subject) == length


def assigned(name: str, new: Any) -> Any:
    """Return what ``name = new`` stores."""
    if isinstance(new, Compound) or (isinstance(new, Element) and new.turn is None):
        new._name = name
    return with_name(name, new)


def display(kind: str, parts: Iterable[tuple[bool, Any]]) -> List | Set:
    """Return ``[a, *b]`` or ``{a, *b}``. Each part says whether it has a star."""
    items: list[Item] = []
    for has_star, given in parts:
        items = concatenated(items, items_of(given) if has_star else numbered([given]))
    return List(items) if kind == "list" else Set(items)


def dictionary(pairs: Iterable[tuple[Any, ...]]) -> Dict:
    """Return ``{key: value, **other}``, for which ``pairs`` is ``((key, value), (other,))``."""
    found = Dict()
    for pair in pairs:
        entries = [pair] if len(pair) == 2 else spread(owner_for(pair[0], "items").items())
        for key, entry in entries:
            found.set_item(key, entry)
    return found


def collected(kind: str, generator: Generated) -> List | Set | Dict:
    """Return the result of a comprehension."""
    items = [item for item in generator.items(may_write=True) if item.is_present is not False]
    if kind == "dict":
        return Dict.of_pairs(items)
    items = [replace(item, value=with_name("value", item.value)) for item in items]
    return List(items) if kind == "list" else Set(items)

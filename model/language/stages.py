"""``in_order``: a loop inside one action, whose passes see the writes before them."""

from __future__ import annotations

import math
import sys
from collections.abc import Iterator
from types import FrameType
from typing import Any, TypeVar, overload

from model.language import bytecode
from model.language.blocks import Names
from model.language.errors import SpecError, line_of, where
from model.language.expressions import Expr, Symbol
from model.language.per_element import LoopState
from model.language.sorts import Sort, is_sort
from model.language.tracing import OPEN, Kind, Recording, Stage, record, recording
from model.language.types import check_value_domain

S = TypeVar("S", bound=Sort)
T = TypeVar("T", bound=Sort)

MAX_PASSES = 1_000


@overload
def in_order(domain: type[S], /) -> Iterator[S]: ...
@overload
def in_order(domain: range, /) -> Iterator[Expr]: ...
@overload
def in_order(outer: type[S], inner: type[T], /) -> Iterator[tuple[S, T]]: ...
@overload
def in_order(*domains: type[Sort] | range) -> Iterator[Any]: ...
def in_order(*domains: Any) -> Iterator[Any]:
    """A loop over ordered sorts or ranges. Each pass reads what the passes and statements before it have written.

        for j in in_order(Job):
            with when(waiting[j] & (size[j] <= free)):
                free.next -= size[j]
                waiting[j] = False

    The action is still one step, and only its final values must be in range. Within a pass, all writes happen at once.
    Statements after the loop see its result. Guards and choices come before it. ``in_order(Job, Node)`` takes all
    pairs, and ``in_order(range(3))`` repeats the body. If an index is none in the loop, the step sets the variable
    ``ACTION_used_none``, which violates ``ACTION_is_well_defined``. Proofs for any size do not support such loops.
    """
    current = recording("in_order()", Kind.ACTION)
    if current.loops or current.conditions or OPEN.quantifiers or (current.stage and current.stage.symbols):
        raise SpecError(
            "in_order() inside a loop, a when block or a generator; put the when block inside it, and write "
            "in_order(A, B) for two loops",
            where(),
        )
    passes = math.prod(_size(current, each) for each in domains)
    if not domains or passes > MAX_PASSES:
        raise SpecError(f"in_order() takes sorts or ranges with up to {MAX_PASSES:,} combinations", where())
    instructions, i = bytecode.executing(frame := sys._getframe(1))
    if instructions[i + 1].opname != "GET_ITER":
        raise SpecError("in_order() belongs in a for statement, as in 'for j in in_order(Job):'", where())
    return _one_pass(current, domains, frame)


def _size(current: Recording, domain: Any) -> int:
    if isinstance(domain, range):
        check_value_domain(domain, "in_order()")
        return len(domain)
    declared = current.machine.sorts.get(domain) if current.machine and is_sort(domain) else None
    if declared is None or not declared.ordered:
        name = getattr(domain, "__name__", repr(domain))
        raise SpecError(f"in_order() takes a range or a sort that is declared ordered=True, not {name}", where())
    return declared.size


def _one_pass(current: Recording, domains: tuple[Any, ...], frame: FrameType) -> Iterator[Any]:
    at = line_of(frame)
    if sys._getframe(1) is not frame or bytecode.in_comprehension(frame):
        raise SpecError("in_order() belongs in a for statement, not in a comprehension", at)
    symbols = tuple(
        Symbol(name, domain) if isinstance(domain, range) else domain(name)
        for name, domain in zip(_names(frame, len(domains)), domains, strict=True)
    )
    current.begin(Stage(symbols, at))
    names, state = Names(frame, record.__code__), LoopState(frame, "in_order()")
    try:
        yield symbols if len(symbols) > 1 else symbols[0]
    except GeneratorExit:
        current.left_early = current.left_early or at
        raise
    if (name := names.changed(new_ones=False)) is not None:
        raise SpecError(
            f"{name} is changed inside an in_order loop: its body runs once, for a symbol, so {name} would not "
            "accumulate; keep the value in a variable of the machine",
            at,
        )
    state.check()
    current.begin(Stage((), at))


def _names(frame: FrameType, count: int) -> list[str]:
    """Return the names of the loop's variables."""
    instructions, i = bytecode.executing(frame)
    stores = instructions[i + 1 + (count > 1) :][:count]
    names = [str(each.argval) for each in stores if each.opname == "STORE_LOCAL"]
    is_usable = len(set(names)) == count and "_" not in names
    return names if is_usable else [f"turn{number or ''}" for number in range(count)]

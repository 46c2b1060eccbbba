"""``in_order`` and ``then`` divide an action into stages, each of which sees the writes before it."""

import math
import sys
from collections.abc import Callable, Iterable, Iterator
from types import FrameType
from typing import Any, Protocol, overload

from model.language.data.base import write
from model.language.data.queues import ElementQueue
from model.language.python import bytecode
from model.language.python.blocks import Names
from model.language.python.errors import SpecError, line_of, where
from model.language.python.origins import current_site
from model.language.slips.aliases import note_aliases
from model.language.terms.expressions import Const, Expr, Operand, Read, Symbol
from model.language.terms.per_element import LoopState
from model.language.terms.sorts import Sort, is_sort
from model.language.terms.tracing import OPEN, Kind, Pick, Recording, Stage, record, recording
from model.language.terms.types import INT, check_value_domain
from model.language.terms.variables import local_variable
from model.language.terms.walking import conjunction
from model.language.vocabulary.ranking import Key, rank

MAX_PASSES = 1_000
_OUTSIDE_FOR = "in_order() belongs in a for statement, as in 'for j in in_order(Job):' or in 'reversed(in_order(Job))'"


class Loop[T](Protocol):
    """What `in_order` returns for one domain."""

    def __iter__(self) -> Iterator[T]: ...
    def __reversed__(self) -> Iterator[T]: ...


@overload
def in_order[S: Sort](
    domain: type[S] | ElementQueue[S],
    /,
    *,
    key: Callable[[S], Key] | None = None,
    where: Callable[[S], Operand] | None = None,
) -> Loop[S]: ...
@overload
def in_order(domain: range, /) -> Loop[Expr]: ...
@overload
def in_order[S: Sort, T: Sort](outer: type[S], inner: type[T], /) -> Iterable[tuple[S, T]]: ...
@overload
def in_order(*domains: type[Sort] | range) -> Iterable[Any]: ...
def in_order(*domains: Any, key: Any = None, where: Any = None) -> Iterable[Any]:
    """Write a sequential loop in the core language.

    To place jobs one after another, a loop must see how much quota the earlier jobs took. An ordinary `for j in Job:`
    does that in plain Python. But in an action that is written with `with when(...)` in place of `if` (the *core
    language*), assignments wait until the action ends. There, write `for j in in_order(Job):`, which applies the
    assignments after each job.

    An `in_order` loop decides at its start which jobs it visits, and in which order, so changes that the loop makes do
    not affect that order. To visit the largest job first, pass `key=lambda k: -size[k]`. To go from last to first,
    write `reversed(in_order(Job))`.

    Some schedulers rank the jobs again after each decision, as dominant resource fairness (DRF) does. To model that,
    loop over a number of rounds instead of over the jobs, and pick the best remaining job at the start of each round.
    The second loop in the example below shows how.

    An `in_order` loop cannot contain `require` or `choose`, so call those before or after the loop. You can nest loops,
    but they may have at most 1,000 iterations in all. A proof about such a loop covers only a fixed number of jobs,
    such as 3.

    Args:
        domains: What to loop over: a type declared with `ordered=True`, a range or a queue. Several types or ranges
            give all combinations.
        key: A function from a job to the value to sort by. Jobs that tie keep their order.
        where: A function that says which jobs to visit.

    Example:
        for k in in_order(Job, key=lambda k: -size[k]):
            with when((phase[k] == Phase.WAITING) & (size[k] <= free)):
                free.next -= size[k]
                phase[k] = Phase.RUNNING

        for _ in in_order(range(jobs)):
            best = let(argmin(Job, lambda k: size[k], where=lambda k: phase[k] == Phase.WAITING))
            with when(~best.is_none()):  # None, as an index, would be an error
                phase[best] = Phase.DONE
    """
    frame = sys._getframe(1)
    sequential("in_order()")
    instructions, i = bytecode.executing(frame)
    if [instruction.opname for instruction in instructions[i + 1 : i + 3]] == ["CALL", "GET_ITER"]:
        return _Reversible(domains, key, where)
    return _loop(frame, domains, key, where, is_reversed=False)


class _Reversible:
    """An `in_order` that a for statement passes to a function. That must be ``reversed``."""

    def __init__(self, domains: tuple[Any, ...], key: Any, is_taken: Any) -> None:
        self._domains = domains
        self._key = key
        self._is_taken = is_taken

    def __iter__(self) -> Iterator[Any]:
        raise SpecError(_OUTSIDE_FOR, where())

    def __reversed__(self) -> Iterator[Any]:
        if len(self._domains) > 1:
            raise SpecError("reversed(in_order()) takes one sort, range or queue. Nest the loops", where())
        return _loop(sys._getframe(1), self._domains, self._key, self._is_taken, is_reversed=True)


def _loop(frame: FrameType, domains: tuple[Any, ...], key: Any, is_taken: Any, *, is_reversed: bool) -> Iterator[Any]:
    """Begin the loop of the for statement that ``frame`` is about to run."""
    current = sequential("in_order()")
    outer = current.stages[-1]
    sizes = [_size(current, each) for each in (*(symbol.domain for symbol in outer.symbols), *domains)]
    if not domains or math.prod(sizes) > MAX_PASSES:
        raise SpecError(f"in_order() takes sorts or ranges with up to {MAX_PASSES:,} combinations", where())
    instructions, i = bytecode.executing(frame)
    if instructions[i + 1].opname != "GET_ITER":
        raise SpecError(_OUTSIDE_FOR, where())
    names = _names(instructions[i + 3 :], len(domains))
    is_unsorted = key is None and is_taken is None and not any(isinstance(each, ElementQueue) for each in domains)
    if is_unsorted and is_reversed and isinstance(numbers := domains[0], range):
        turn = Symbol(f"{names[0]}_ascending", numbers)
        inner = Stage((*outer.symbols, turn), outer.at, outer.picks)
        return _one_pass(current, frame, outer, inner, numbers[0] + numbers[-1] - turn)
    if is_unsorted and not is_reversed:
        symbols = tuple(
            Symbol(name, domain) if isinstance(domain, range) else domain(name)
            for name, domain in zip(names, domains, strict=True)
        )
        inner = Stage((*outer.symbols, *symbols), outer.at, outer.picks)
        return _one_pass(current, frame, outer, inner, symbols if len(symbols) > 1 else symbols[0])
    if len(domains) > 1 or isinstance(domains[0], range):
        raise SpecError("in_order() with a queue, key or where takes one sort or queue. Nest the loops", where())
    begin_stage(current, frame, outer)
    pick = pick_in_turn(current, domains[0], names[0], key, is_taken, is_reversed=is_reversed)
    inner = Stage((*outer.symbols, pick.turn), outer.at, (*outer.picks, pick))
    return _one_pass(current, frame, outer, inner, pick.element)


def then() -> None:
    """Make earlier assignments take effect.

    Plain Python never needs `then()`, because its assignments take effect at once. You meet the call in older specs,
    which write `with when(...)` in place of `if`, and whose assignments wait until the action ends. There, `then()`
    applies the assignments so far, for example so that the next line can give released quota to a waiting job. The
    action is still one step, which happens completely or not at all.

    Example:
        free.next += 1
        then()
        require(size[j] <= free)
        free.next -= size[j]
    """
    current = sequential("then()")
    begin_stage(current, sys._getframe(1), current.stage)


def sequential(use: str) -> Recording:
    """Return the open action, which must be able to begin a stage here."""
    current = recording(use, Kind.ACTION)
    if OPEN.quantifiers:
        raise SpecError(f"{use} cannot stand inside a generator. Use it in a statement of its own", where())
    if current.loops:
        sort = type(current.loops[-1]).__name__
        raise SpecError(
            f"{use} cannot stand inside a loop whose writes all happen at once. Loop over in_order({sort})", where()
        )
    if current.machine is None:
        raise SpecError(
            f"a function that extends an action cannot use {use}. Declare the whole action {current.name} again",
            where(),
        )
    return current


def begin_stage(current: Recording, frame: FrameType, loops: Stage | None) -> None:
    """Begin a stage at the line of ``frame``, inside the same loops as the stage ``loops``."""
    note_aliases(current, frame)
    current.begin(Stage(loops.symbols, line_of(frame), loops.picks) if loops else Stage((), line_of(frame)))


def pick_in_turn(current: Recording, domain: Any, name: str, key: Any, is_taken: Any, *, is_reversed: bool) -> Pick:
    """Write each element's place in the loop to a local variable."""
    if not all(each is None or callable(each) for each in (key, is_taken)):
        raise SpecError("in_order(): key and where are functions of an element, as in lambda j: size[j]", where())
    is_queue = isinstance(domain, ElementQueue)
    sort = domain._variable.sorts[-1] if is_queue else domain

    def full_key(element: Sort) -> Key:
        place = domain.position(element) if is_queue else element
        return place if key is None else (key(element), place)

    def is_in_queue(element: Sort) -> Any:
        return domain.contains(element) if is_taken is None else domain.contains(element) & is_taken(element)

    if (site := current_site()) is not None:
        site.is_construct = True
    places, each = local_variable(current.unique(f"place_of_{name}"), (sort,), INT), sort(name)
    value, condition = (
        rank(each, full_key, is_in_queue if is_queue else is_taken, is_reversed=is_reversed),
        conjunction(tuple(current.conditions)),
    )
    write(current, places, (each,), value, binders=(each,), condition=condition, origin=site)
    if current.conditions:
        write(current, places, (each,), Const(-1), binders=(each,), condition=~condition, origin=site)
    turn, element = Symbol("turn", range(_size(current, domain))), sort(name)
    return Pick(turn, element, Read(places, (element,)) == turn)


def _size(current: Recording, domain: Any) -> int:
    if isinstance(domain, ElementQueue):
        return domain.machine.sorts[domain._variable.sorts[-1]].size
    if isinstance(domain, range):
        if domain.step == -1:
            raise SpecError("in_order(): to count down, write reversed(in_order(range(...)))", where())
        check_value_domain(domain, "in_order()")
        return len(domain)
    declared = current.machine.sorts.get(domain) if current.machine and is_sort(domain) else None
    if declared is None or not declared.ordered:
        name = getattr(domain, "__name__", repr(domain))
        raise SpecError(
            f"in_order() takes a range, a queue or a sort that is declared ordered=True, not {name}", where()
        )
    return declared.size


def _one_pass(current: Recording, frame: FrameType, outer: Stage, inner: Stage, target: object) -> Iterator[Any]:
    at = line_of(frame)
    if sys._getframe(1) is not frame or bytecode.in_comprehension(frame):
        raise SpecError("in_order() belongs in a for statement, not in a comprehension", at)
    begin_stage(current, frame, inner)
    names, state = Names(frame, record.__code__), LoopState(frame, "in_order()")
    try:
        yield target
    except GeneratorExit:
        current.left_early = current.left_early or at
        raise
    current.ended += [symbol for symbol in inner.bound if all(symbol is not other for other in outer.bound)]
    if (name := names.changed(new_ones=False, spent=current.spent_names())) is not None:
        raise SpecError(
            f"{name} is changed inside an in_order loop: its body runs once, for a symbol, so {name} would not "
            f"accumulate. Write {name} = local(...) before the loop, and {name}.next = ... inside it",
            at,
        )
    state.check()
    begin_stage(current, frame, outer)


def _names(body: list[bytecode.Instruction], count: int) -> list[str]:
    """Return the names of the loop's variables, which its first instructions set."""
    stores = body[count > 1 :][:count]
    names = [str(each.argval) for each in stores if each.opname == "STORE_LOCAL"]
    is_usable = len(set(names)) == count and "_" not in names
    return names if is_usable else [f"turn{number or ''}" for number in range(count)]

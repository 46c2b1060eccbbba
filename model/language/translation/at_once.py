"""A loop whose one pass stands for all passes. There are two kinds.

In the first, no pass depends on another. Each touches only the cells of its own element, adds to a total or a list, or
sets a flag:

    for n in Node:
        total += pods[j, n]             total + sum_(pods[j, n] for n in Node)
        pods[j, n] = 0                  one write, for all n

To see what a pass does to ``total``, it starts with a *placeholder* in that name.

The second is a search, which changes nothing until it leaves the loop. Its result is that of the first element for
which it leaves:

    for j in Job:
        if waits[j]:
            return j
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Any

from model.language.python.errors import SpecError
from model.language.terms.definitions import expressions_of
from model.language.terms.expressions import Expr, Ite, Op, Quantified, Read, Symbol, lift
from model.language.terms.independence import are_independent
from model.language.terms.types import BOOL, INT
from model.language.terms.walking import walk
from model.language.translation import flow
from model.language.translation.checks import mark, needs_since, stop_at_first
from model.language.translation.conditions import Condition, both, either, exists, for_all, mentions, negation
from model.language.translation.demands import Need
from model.language.translation.flow import State
from model.language.translation.items import Item, OrderMatters, comes_before, is_first, total
from model.language.translation.passes import Loop, one_pass
from model.language.translation.reading import Place, Repetition, current, refuse
from model.language.translation.values import (
    Unknown,
    choice,
    depends_on,
    expressions_in,
    has_object,
    selected,
    type_of,
    with_name,
)


def passes_at_once(loop: Loop, scope: Repetition) -> Iterator[Any]:
    """Run the one pass of ``loop``. Give up if it cannot stand for all."""
    reading = current()
    recording, returns = reading.recording, reading.functions[-1].returns
    first_update, first_guard, first_return = len(recording.updates), len(recording.guards), len(returns)
    if reading.may_write and not recording.has_open_writes and not reading.is_apart:
        reading.begin_stage(recording.stage)  # which tells the reads of the pass from earlier ones
    earlier = set(recording.stages[:-1])
    start = {place: _placeholder(place[1], loop.before.values[place], scope) for place in loop.assigned}
    placeholders = {value.uid for value in start.values() if isinstance(value, Symbol)}
    binders = scope.item.symbols if reading.may_write else ()

    flow.assign(start)
    reading.placeholders |= placeholders
    reading.scopes.append(scope)
    recording.loops.extend(binders)
    start_of_pass, noted_needs = mark(), reading.noted_needs
    reading.binders += scope.item.symbols
    yield from one_pass(loop, scope.item)
    del reading.binders[start_of_pass.binders :]
    del recording.loops[len(recording.loops) - len(binders) :]
    reading.scopes.pop()

    end = flow.capture(loop.frame)
    updates, guards = recording.updates[first_update:], recording.guards[first_guard:]
    needs = needs_since(start_of_pass)
    needed = [expr for need in needs for expr in need.expressions]
    if any(mentions(expr, placeholders) for expr in needed):
        scope.give_up()
    if guards and reading.noted_needs > noted_needs and _has_order(scope.item):
        scope.give_up()  # the order decides whether a false guard or an error comes first
    for need in needs:  # without an order, any pass may be the first, so only its own guards can prevent an error
        own_guards = recording.guards[first_guard : need.guards]
        need.premises += tuple((_in_one_pass(guard.condition, need.symbols), True) for guard in own_guards)
        need.guards = min(need.guards, first_guard)
    if loop.breaks or len(returns) > first_return:
        if updates or guards or scope.filled:
            scope.give_up()
        search = _Search(loop, scope, start, end, returns[first_return:])
        search.limit(needs)
        returns[first_return:] = search.leaving(search.returns)
        loop.breaks = search.leaving(loop.breaks)
        flow.restore(search.staying())
        return

    values, used = _accumulated(loop, scope, start, end)
    used += [*expressions_of(updates), *(guard.condition for guard in guards), *expressions_in(tuple(scope.filled))]
    if any(mentions(expr, placeholders) for expr in used):
        scope.give_up()
    reads = [read for read in _reads([*used, *needed] if updates else ()) if read.stage not in earlier]
    if not are_independent(scope.item.symbols, updates, reads):
        if reading.was_core:
            refuse(
                "this loop calls a helper in plain Python, so its passes would see each other's writes. Call the "
                "helper before the loop, or declare the whole action again with a loop over in_order(...)"
            )
        scope.give_up()
    flow.restore(replace(loop.before, values=loop.before.values | values))


def _in_one_pass(guard: Expr, symbols: tuple[Symbol, ...]) -> Expr:
    """Return what a ``guard`` of all passes demands of the pass for ``symbols``."""
    if not (isinstance(guard, Quantified) and guard.kind == "all"):
        return guard
    own = {symbol.uid for symbol in symbols}
    return lift(for_all(tuple(symbol for symbol in guard.symbols if symbol.uid not in own), guard.body))


def _has_order(item: Item) -> bool:
    try:
        comes_before(item.copy(), item)
    except SpecError:
        return False
    return True


def _placeholder(name: str, value: Any, scope: Repetition) -> Any:
    kind = type_of(value)
    return Symbol(name, bool if kind == BOOL else range(1)) if kind in (BOOL, INT) else Unknown(scope)


def _reads(roots: Iterable[Expr]) -> list[Read]:
    roots = list(roots)
    return [part for part in walk(*roots) if isinstance(part, Read)] if roots else []


# ---- totals and flags


def _accumulated(
    loop: Loop, scope: Repetition, start: dict[Place, Any], end: State | None
) -> tuple[dict[Place, Any], list[Expr]]:
    """Return the values of the names after all passes, and the expressions by which one pass changes them."""
    values: dict[Place, Any] = {}
    changes: list[Any] = []
    for place, placeholder in start.items():
        old, new = loop.before.values[place], placeholder if end is None else end.values[place]
        if new is placeholder:
            continue
        if not isinstance(placeholder, Symbol) or not depends_on(new, (placeholder,)):
            values[place] = Unknown(scope)
        elif placeholder.type == INT and (amount := _amount(new, placeholder)) is not None:
            added = total([replace(scope.item, value=amount, is_present=True)])
            values[place] = with_name(place[1], added if type(old) is int and old == 0 else old + added)
            changes.append(amount)
        else:
            values[place], is_set = _flag(old, new, placeholder, scope)
            changes.append(is_set)
    return values, list(expressions_in(tuple(changes)))


def _amount(new: Any, old: Symbol) -> Any:
    """Return ``new - old`` without ``old``, or None if ``new`` is not made by adding to it."""
    if new is old:
        return 0
    if type(new) is Ite:
        amounts = _amount(new.then, old), _amount(new.otherwise, old)
        return None if any(amount is None for amount in amounts) else choice(new.condition, *amounts)
    if type(new) is Op and new.op in ("+", "-"):
        left, right = new.args
        if new.op == "+" and not mentions(left, [old.uid]):
            left, right = right, left
        if (amount := _amount(left, old)) is not None:
            right = right if new.op == "+" else -right
            return right if type(amount) is int and amount == 0 else amount + right
    return None


def _flag(old: Any, new: Any, placeholder: Symbol, scope: Repetition) -> tuple[Any, Condition]:
    """Return the value after the loop of a flag that passes only set, or only clear, and where a pass does so."""
    if placeholder.type != BOOL:
        scope.give_up()
    for target in (True, False):
        if (is_set := _sets(new, placeholder, target=target)) is not None:
            return choice(exists(scope.item.symbols, is_set), target, old), is_set
    return scope.give_up()


def _sets(new: Any, old: Symbol, *, target: bool) -> Condition | None:
    """Return where ``new`` is ``target``, if elsewhere it is ``old``."""
    if new is old:
        return False
    if type(new) is Ite:
        first, second = (_sets(part, old, target=target) for part in (new.then, new.otherwise))
        return None if first is None or second is None else choice(new.condition, first, second)
    if type(new) is Op and new.op == ("|" if target else "&"):
        parts = [
            _sets(part, old, target=target) if mentions(part, [old.uid]) else part if target else negation(part)
            for part in new.args
        ]
        return None if parts[0] is None or parts[1] is None else either(parts[0], parts[1])
    return None


# ---- searches


class _Search:
    """A loop whose pass may leave it by ``break`` or by one of ``returns``. ``end`` is the state if it does not."""

    def __init__(
        self, loop: Loop, scope: Repetition, start: dict[Place, Any], end: State | None, returns: list[State]
    ) -> None:
        self._loop, self._scope, self._start, self.returns = loop, scope, start, returns
        self._placeholders = tuple(value for value in start.values() if isinstance(value, Symbol))
        self._symbols = scope.item.symbols
        self._has_two_ways_out = bool(returns and loop.breaks)
        self._leaves = either(*(self._condition(flow.merged(states)) for states in (loop.breaks, returns)))
        if depends_on(self._leaves, self._placeholders):
            scope.give_up()
        self._is_left = exists(self._symbols, self._leaves)
        self._values = {
            place: loop.before.values[place] if end is None or end.values[place] is value else Unknown(scope)
            for place, value in start.items()
        }
        """The values of the names after some passes that have not left the loop."""

    def _condition(self, state: State | None) -> Condition:
        return state is not None and both(*state.path[len(self._loop.before.path) :])

    def limit(self, needs: list[Need]) -> None:
        """The passes after the one that leaves the loop do not run, and so raise no error."""
        for need in needs:
            need.ranks = self._scope.item.ranks
        stop_at_first(needs, [replace(self._scope.item, is_present=self._leaves)])

    def staying(self) -> State | None:
        """Return the state after a loop that no pass has left."""
        before = self._loop.before
        if self._is_left is True:
            return None
        path = before.path + flow.as_path(negation(self._is_left))
        return replace(before, path=path, values=before.values | self._values)

    def leaving(self, states: list[State]) -> list[State]:
        """Return the one state in which the whole loop ends by one of ``states``."""
        state = flow.merged(states)
        if state is None:
            return []
        values = {place: self._value(place, value) for place, value in state.values.items()}
        is_taken = both(self._is_left, self._at_first(self._condition(state)) if self._has_two_ways_out else True)
        path = self._loop.before.path + flow.as_path(is_taken)
        return [replace(state, path=path, values=values, result=self._at_first(state.result))]

    def _value(self, place: Place, value: Any) -> Any:
        if place not in self._start:
            return value
        if value is self._start[place]:
            return self._values[place]
        try:
            return self._at_first(value)
        except OrderMatters:  # which is no mistake unless the name is used
            return Unknown(self._scope)

    def _at_first(self, value: Any) -> Any:
        """Return ``value`` in the first pass that leaves the loop."""
        if depends_on(value, self._placeholders) or has_object(value):
            self._scope.give_up()
        if not depends_on(value, self._symbols):
            return value
        leaving: Item = replace(self._scope.item, is_present=self._leaves)
        return selected(value, self._symbols, is_first(leaving, [leaving]))

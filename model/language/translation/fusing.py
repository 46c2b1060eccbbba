"""Joins the stages of a translated action.

The translation begins a stage after each write, so that what follows sees it. Engines are faster with few stages, and a
proof for any size needs a single one. So an action without a real sequence gets its later reads written out:

    held[g] += 1                            held[g] += 1
    if held[g] == size:         becomes     with when(held[g] + 1 == size):
        runs[g] = True                          runs[g] = True

In any other action, a stage joins the one before it if it does not depend on that.
"""

import itertools
import operator
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

from gangproof.runtime.owners import owner_of
from model.language.python.errors import standing_at
from model.language.python.origins import reading_in
from model.language.terms.definitions import Definition, define, expressions_of
from model.language.terms.expressions import Const, Expr, Let, Op, Quantified, Read, Symbol, lift
from model.language.terms.tracing import Recording, Stage, Update
from model.language.terms.walking import children, in_scope, operands, walk
from model.language.translation.conditions import (
    Condition,
    are_opposite,
    both,
    named,
    negation,
    new_symbol,
    rebuilt,
    with_symbols,
)
from model.language.translation.reading import current
from model.language.translation.values import choice

_MAX_WRITES = 30
"""With more, the reads that are written out grow larger than the stages that they save."""


class _NeedsStages(Exception):
    """A read cannot be written out."""


def fuse_stages(recording: Recording, *, has_sequence: bool) -> None:
    """Rewrite the guards and writes of a finished action, with as few stages as its meaning allows."""
    if len(recording.stages) == 1:
        return
    has_locals = any(update.variable.is_local and not update.adds for update in recording.updates)
    has_loops = has_sequence or any(stage.symbols for stage in recording.stages)
    if not (has_loops or has_locals) and len(recording.updates) <= _MAX_WRITES:
        try:
            _Flattener(recording).run()
        except _NeedsStages:
            pass
        else:
            return
    _join_independent_stages(recording)


def may_clash(earlier: Update, later: Update) -> bool:
    """Whether the two could not happen at once."""
    if earlier.variable is not later.variable or (earlier.adds and later.adds):
        return False
    is_same_cell = all(map(operator.is_, earlier.indices, later.indices, strict=True))
    if earlier.binders and not is_same_cell:  # the two may belong to different passes of a loop
        return True
    pairs = itertools.product(operands(earlier.condition, "&"), operands(later.condition, "&"))
    return not any(itertools.starmap(are_opposite, pairs))


# ---- one stage


class _Flattener:
    """Stages are numbered in the order of the code."""

    def __init__(self, recording: Recording) -> None:
        self._recording = recording
        self._numbers: dict[Stage | None, int] = {stage: number for number, stage in enumerate(recording.stages)}
        self._writes: list[tuple[int, Update]] = []
        """The writes so far with the numbers of their stages, in terms of the state before the step."""
        self._done: dict[tuple[int, int], Expr] = {}
        self._definitions: dict[tuple[Definition, int], Definition] = {}

    def run(self) -> None:
        recording = self._recording
        with reading_in(recording.stages[0]):
            for update in recording.updates:
                number = self._numbers.get(update.stage, 0)
                with standing_at(update.at):
                    condition, value = (self._flat(part, number) for part in (update.condition, update.value))
                self._writes.append((number, replace(update, condition=condition, value=value, stage=None)))
            guards = []
            for guard in recording.guards:
                with standing_at(guard.at):
                    condition = self._flat(guard.condition, self._numbers.get(guard.stage, 0))
                guards.append(replace(guard, condition=condition, stage=None))
            blocks = []
            for block in recording.blocks:  # from functions in core words
                with standing_at(block.at):
                    conditions = (self._flat(part, self._numbers.get(block.stage, 0)) for part in block.conditions)
                    blocks.append(replace(block, conditions=tuple(conditions), stage=None))
            updates = self._without_clashes()
        recording.guards, recording.updates, recording.blocks = guards, updates, blocks
        _move(recording, dict.fromkeys(recording.stages[1:], recording.stages[0]))

    def _flat(self, expr: Expr, around: int) -> Expr:
        """Return ``expr`` in terms of the state before the step. If it has no stage, it reads that of ``around``."""
        number = self._numbers.get(expr.stage, around)
        if isinstance(expr, Symbol | Const) or number == 0:
            return expr
        if (id(expr), number) not in self._done:
            self._done[id(expr), number] = self._rewritten(expr, number)
        return self._done[id(expr), number]

    def _rewritten(self, expr: Expr, number: int) -> Expr:
        if isinstance(expr, Read):
            value = expr
            for _, update in (write for write in self._writes if write[0] < number):
                if update.variable is expr.variable:
                    _mark(update)
                    value = named(expr.variable.name, _after(update, expr.indices, value))
            return value
        if isinstance(expr, Let):
            flat = self._flat_use(expr, number)
        else:
            flat = rebuilt(expr, tuple(self._flat(part, number) for part in in_scope(expr)))
        if flat is not expr and expr.stands_for is not None:  # a variation would compute it again, without the writes
            raise _NeedsStages
        return flat

    def _flat_use(self, use: Let, number: int) -> Expr:
        old = use.definition
        body = self._flat(old.body, number)
        if body is old.body:
            return use
        if old.stage is not None:
            raise _NeedsStages
        if (old, id(body)) not in self._definitions:
            parameters = define(old.name, body, *old.parameters).parameters
            self._definitions[old, id(body)] = replace(old, parameters=parameters, body=body)
        return self._definitions[old, id(body)](*use.arguments)

    def _without_clashes(self) -> list[Update]:
        """Return the writes such that each cell gets its last value from one assignment, or else from additions."""
        numbers = [number for number, _ in self._writes]
        updates = [update for _, update in self._writes]
        for second in range(len(updates)):
            for first in range(second):
                earlier, later = updates[first], updates[second]
                originals = self._recording.updates[first], self._recording.updates[second]
                if numbers[first] == numbers[second] or not may_clash(*originals) or _keep_their_clash(*originals):
                    continue
                _mark(earlier, later)
                with standing_at(later.at):
                    if later.adds:
                        updates[first] = replace(earlier, value=_after(later, earlier.indices, earlier.value))
                        updates[second] = _unless(later, earlier)
                    else:
                        updates[first] = _unless(earlier, later)
        return [update for update in updates if not (isinstance(update.condition, Const) and not update.condition.raw)]


def _keep_their_clash(*updates: Update) -> bool:
    """Whether a bundled spec has made one write, and a replacement in core words the other.

    Such a replacement expects both to happen at once, so the engines report it if they hit the same cell.
    """
    calls = [update.origin.call for update in updates if update.origin is not None]
    is_bundled = any(call.is_translated and owner_of(call.code).is_ours for call in calls)
    return is_bundled and not all(call.is_translated for call in calls)


def _mark(*updates: Update) -> None:
    """A variation cannot edit these writes alone."""
    for update in updates:
        if update.origin is not None:
            update.origin.is_read_later = True


def _unless(update: Update, other: Update) -> Update:
    """Return ``update`` for the cells that ``other`` does not assign."""
    symbols, is_hit, _ = _hit(other, update.indices)
    if symbols:
        raise _NeedsStages
    if _excludes(update.condition, is_hit):
        return update
    return replace(update, condition=lift(both(_as_condition(update.condition), negation(is_hit))))


def _excludes(condition: Expr, is_hit: Condition) -> bool:
    """Whether ``condition`` says that two elements differ, and ``is_hit`` that they are the same."""

    def pairs(conjunction: Expr, sign: str) -> set[frozenset[int]]:
        comparisons = (part for part in operands(conjunction, "&") if type(part) is Op and part.op == sign)
        return {frozenset(map(id, comparison.args)) for comparison in comparisons}

    return isinstance(is_hit, Expr) and not pairs(condition, "!=").isdisjoint(pairs(is_hit, "=="))


def _as_condition(expr: Expr) -> Condition:
    return bool(expr.raw) if isinstance(expr, Const) else expr


def _hit(update: Update, indices: Sequence[Any]) -> tuple[tuple[Symbol, ...], Condition, Expr]:
    """Return the binders that the cell at ``indices`` leaves open, whether ``update`` writes it, and the value."""
    binders = {symbol.uid for symbol in update.binders}
    by: dict[int, Symbol] = {}
    pairs = []
    for own, given in zip(update.indices, indices, strict=True):
        assert isinstance(own, Symbol)
        if own.uid in binders and own.uid not in by:
            by[own.uid] = given
        else:
            pairs.append((own, given))
    others = {symbol.uid: new_symbol(symbol) for symbol in update.binders if symbol.uid not in by}
    by = {uid: symbol for uid, symbol in (by | others).items() if symbol.uid != uid}
    is_same_cell = [by.get(own.uid, own) == given for own, given in pairs if by.get(own.uid, own) is not given]
    is_hit = both(*is_same_cell, _as_condition(with_symbols(update.condition, by)))
    return tuple(others.values()), is_hit, with_symbols(update.value, by)


def _after(update: Update, indices: Sequence[Expr], before: Expr) -> Expr:
    """Return the value after ``update`` of the cell at ``indices``, which has the value ``before``."""
    symbols, is_hit, value = _hit(update, indices)
    if update.adds:
        amount = choice(is_hit, value, 0)
        return before + (Quantified("sum", symbols, lift(amount)) if symbols else amount)
    if symbols:
        raise _NeedsStages
    return lift(choice(is_hit, value, before))


# ---- several stages


def _join_independent_stages(recording: Recording) -> None:
    first = recording.stages[0]
    writes: dict[Stage, list[Update]] = {stage: [] for stage in recording.stages}
    for update in recording.updates:
        writes[update.stage or first].append(update)
    read, guarded = set(_reads(recording)), {guard.stage for guard in recording.guards}
    moves: dict[Stage, Stage] = {}
    head, joined = first, list(writes[first])
    for stage in recording.stages[1:]:
        is_in_same_loops = list(map(id, stage.symbols)) == list(map(id, head.symbols))
        depends = any((stage, id(update.variable)) in read for update in joined)
        depends = depends or (stage in guarded and any(map(_may_be_undefined, joined)))  # a false guard would hide it
        if is_in_same_loops and not depends and not any(may_clash(a, b) for a in joined for b in writes[stage]):
            moves[stage] = head
            joined += writes[stage]
        else:
            head, joined = stage, list(writes[stage])
    _move(recording, moves)


def _may_be_undefined(update: Update) -> bool:
    parts = () if update.variable.may_be_undefined else expressions_of([update])
    return any(current().definedness.of(part) is not None for part in parts)


def _roots(recording: Recording) -> Iterator[tuple[Expr, Stage]]:
    first = recording.stages[0]
    yield from ((guard.condition, guard.stage or first) for guard in recording.guards)
    yield from ((part, update.stage or first) for update in recording.updates for part in expressions_of([update]))
    yield from ((part, block.stage or first) for block in recording.blocks for part in block.conditions)


def _reads(recording: Recording) -> Iterator[tuple[Stage, int]]:
    """Yield each stage with the identity of each variable whose value in that stage is used."""
    own = set(recording.stages)
    todo, seen = list(_roots(recording)), set()
    while todo:
        expr, around = todo.pop()
        stage = expr.stage if expr.stage is not None and expr.stage in own else around
        if (id(expr), stage) not in seen:
            seen.add((id(expr), stage))
            if isinstance(expr, Read):
                yield stage, id(expr.variable)
            todo += [(part, stage) for part in children(expr)]


def _move(recording: Recording, moves: dict[Stage, Stage]) -> None:
    """Make each stage among the keys of ``moves`` a part of the earlier stage that is its value."""

    def moved(stage: Stage | None) -> Stage | None:
        target = None if stage is None else moves.get(stage, stage)
        return None if target is recording.stages[0] else target

    roots = [expr for expr, _ in _roots(recording)]
    sites = (update.origin for update in recording.updates if update.origin is not None)
    roots += [condition for site in sites for condition in site.conditions]
    if moves and roots:
        for expr in walk(*roots):
            if expr.stage is not None:
                expr.stage = moves.get(expr.stage, expr.stage)
    recording.guards = [replace(guard, stage=moved(guard.stage)) for guard in recording.guards]
    recording.updates = [replace(update, stage=moved(update.stage)) for update in recording.updates]
    recording.blocks = [replace(block, stage=moved(block.stage)) for block in recording.blocks]
    recording.stages = [stage for stage in recording.stages if stage not in moves]
    recording.stage = moved(recording.stages[-1])

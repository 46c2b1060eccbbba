"""Runs one step again, and says what it has decided: in its guards, and in each pass of its loops.

The cause of a flaw is often a write that did not happen. So this also has the passes that change nothing, and the
elements that get no pass. A slice of the step's writes would drop both.
"""

from __future__ import annotations

import itertools
import math
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from typing import Final

from model.explain.naming import Naming
from model.explain.orders import Order
from model.explain.reasons import Fact, Kind, Reasoner, closest, gap, leaves
from model.language import Const, Expr, Ite, Lookup, Op, Quantified, Read, Update
from model.language.machine.passes import Pass
from model.language.terms.definitions import stage_of
from model.language.terms.expressions import Let
from model.language.terms.tracing import Block, Pick
from model.language.terms.types import BOOL
from model.language.vocabulary.ranking import Ranked
from model.semantics import Environment, Instance, Semantics, State

_MAX_PASSES: Final = 150
"""Of one step, those whose conditions are explained. The others only show their writes."""


@dataclass(slots=True, eq=False)
class Part:
    """What a step does in one pass of an outermost loop, or outside such loops if it has no ``title``."""

    title: str
    before: State
    after: State
    facts: list[Fact] = field(default_factory=list)
    order: Order | None = None
    """Why its element comes after the one before it."""


def parts_of(semantics: Semantics, naming: Naming, instance: Instance, state: State) -> list[Part]:
    """Return the parts of a step in order."""
    return _Step(semantics, naming, instance, state).run()


class _Step:
    def __init__(self, semantics: Semantics, naming: Naming, instance: Instance, state: State) -> None:
        self._semantics, self._naming, self._instance, self._start = semantics, naming, instance, state
        self._parts = [Part("", state, state)]
        self._orders: dict[str, Order | None] = {}
        self._read_blocks: set[object] = set()

    def run(self) -> list[Part]:
        env = self._instance.environment()
        self._parts[0].facts += self._guards(follow_writes=False)
        for number, (current, before, after) in enumerate(self._semantics.passes_of(self._instance, self._start)):
            reasoner = self._reasoner(before)
            if (turn := self._turn(current, env | current.turn, reasoner)) is None:
                continue
            title, inner = turn
            if title != self._parts[-1].title:
                self._parts.append(Part(title, before, before, order=self._orders.get(title)))
            self._parts[-1].after = after
            if number < _MAX_PASSES:
                self._explain(current, inner, reasoner, self._parts[-1])
        if late := self._guards(follow_writes=True):
            self._parts.append(Part("", self._parts[-1].after, self._parts[-1].after, late))
        return self._parts

    def _reasoner(self, state: State) -> Reasoner:
        return Reasoner(self._semantics, self._naming, state, is_thorough=True)

    def _guards(self, *, follow_writes: bool) -> list[Fact]:
        reasoner, env = self._reasoner(self._start), self._instance.environment()
        guards = (guard for guard in self._instance.action.guards if bool(stage_of(guard.condition)) == follow_writes)
        return [fact for guard in guards for fact in _decisions(reasoner, guard.condition, env, guard.name)]

    def _turn(self, current: Pass, env: Environment, reasoner: Reasoner) -> tuple[str, Environment] | None:
        """Return the title of a pass, and ``env`` with its elements. None if a loop has no element for it."""
        if current.stage is None or not current.stage.symbols:
            return "", env
        outermost = current.stage.symbols[0]
        for pick in current.stage.picks:
            cases = (env | inner for inner in self._semantics.bindings((pick.element,)))
            if (picked := next((case for case in cases if reasoner.value(pick.has_turn, case)), None)) is None:
                return None
            env = picked
            outermost = pick.element if pick.turn is outermost else outermost
        if isinstance(outermost.domain, range):
            return f"pass {outermost.domain.index(env[outermost.uid]) + 1}", env
        return f"for {self._naming.text(outermost, env)}", env

    def _explain(self, current: Pass, env: Environment, reasoner: Reasoner, part: Part) -> None:
        for block in self._instance.action.blocks:
            if block.stage is current.stage and self._mark_as_read(block, current):
                part.facts += self._block(block, env, reasoner, part)
        for update in current.updates:
            if (pick := self._pick_of(update)) is not None:
                part.facts += self._left_out(update, pick, env, reasoner, is_outermost=not part.title)
            elif not update.is_copy:
                part.facts += self._write(update, env, reasoner)

    def _mark_as_read(self, block: Block, current: Pass) -> bool:
        """Return whether it is new. A block is listed in each stage that it spans, but is read only in the first."""
        first = next(other for other in self._instance.action.blocks if other.at == block.at)
        depth = len(first.stage.symbols) if first.stage else 0
        key = block.at, tuple(itertools.islice(current.turn.items(), depth))
        is_new = key not in self._read_blocks
        self._read_blocks.add(key)
        return is_new

    def _block(self, block: Block, env: Environment, reasoner: Reasoner, part: Part) -> list[Fact]:
        *outer, condition = block.conditions
        cases = (env | inner for inner in self._semantics.bindings(block.binders))
        reached = [case for case in cases if all(reasoner.value(around, case) for around in outer)]
        entered = [case for case in reached if reasoner.value(condition, case)]
        found = closest(fact for case in entered or reached for fact in _decisions(reasoner, condition, case))
        # A block that is not entered is often the other branch of one that has been told.
        told = {fact.label.removeprefix("not ") for fact in part.facts if fact.label}
        return found if entered else [fact for fact in found if fact.label.removeprefix("not ") not in told]

    def _write(self, update: Update, env: Environment, reasoner: Reasoner) -> list[Fact]:
        """Explain the ``argmin`` that has chosen the cell, and a condition that has decided the value."""
        unbound = tuple(symbol for symbol in update.binders if symbol.uid not in env)
        cases = (env | inner for inner in self._semantics.bindings(unbound))
        case = next((case for case in cases if reasoner.value(update.condition, case)), None)
        if case is None:
            return []
        found = [fact for ranked in _rankings(update.condition, case) for fact in _decisions(reasoner, *ranked)]
        decided = update.value.condition if isinstance(update.value, Ite) else update.value
        return [*found, *(_decisions(reasoner, decided, case) if decided.type == BOOL and not unbound else ())]

    def _pick_of(self, update: Update) -> Pick | None:
        """Return the loop for which ``update`` computes the place of each element."""
        if not update.variable.is_local:
            return None
        for stage in self._instance.action.later_stages:
            for pick in stage.picks:
                match pick.has_turn:
                    case Op(args=(Read(variable=places), _)) if places is update.variable:
                        return pick
        return None

    def _left_out(
        self, update: Update, pick: Pick, env: Environment, reasoner: Reasoner, *, is_outermost: bool
    ) -> Iterator[Fact]:
        """Say which elements a loop leaves out by a decision, and note why the others are in their order."""
        match update.value:  # see `rank`
            case Ite(condition=is_candidate, then=Quantified(symbols=(rival,), body=Op(args=(is_no_worse,)))):
                element = update.binders[-1]
            case _:
                return
        cases = [env | inner for inner in self._semantics.bindings((element,))]
        cases = [case for case in cases if reasoner.value(update.condition, case)]
        taken = [case for case in cases if reasoner.value(is_candidate, case)]
        for case in cases:
            if case not in taken:
                for fact in _decisions(reasoner, is_candidate, case)[:1]:
                    why = f" ({fact.label})" if fact.label else ""
                    yield replace(fact, label=f"skips {self._naming.text(element, case)}{why}")
        taken.sort(key=lambda case: reasoner.value(update.value, case))
        for earlier, later in itertools.pairwise(taken if is_outermost else ()):
            pair = later | {rival.uid: earlier[element.uid]}
            order = reasoner.orders.between(is_no_worse, element, rival, pair)
            self._orders[f"for {self._naming.text(element, later)}"] = order


def _decisions(reasoner: Reasoner, condition: Expr, env: Environment, label: str = "") -> list[Fact]:
    """Return the decisions in a condition. Of the limits that a helper has found kept, the closest is enough."""
    found = leaves(reasoner.facts(condition, env), label)
    found = [fact for fact in found if fact.is_decision and not (fact.is_premise or fact.is_spare)]
    found = closest(fact for fact in found if not _asks_for_nothing(fact))
    kept: dict[str, list[Fact]] = {}
    for fact in found:
        if fact.kind is Kind.AMOUNT and fact.holds and fact.label:
            kept.setdefault(fact.label, []).append(fact)
    spare = [fact for group in kept.values() for fact in sorted(group, key=lambda f: (f.is_constant, gap(f)))[1:]]
    return [fact for fact in found if fact not in spare]


def _asks_for_nothing(fact: Fact) -> bool:
    """A request of 0 fits any limit, and two zeros tie. They come from a resource or a priority that is not used."""
    if fact.holds and gap(fact) == math.inf and fact.is_constant:
        return True
    match fact.expr:
        case Op(op="<=", args=(Lookup() | Op(op="+") as asked, limit)) if not isinstance(limit, Const):
            return fact.holds and fact.reasoner.value(asked, fact.env) == 0
    return False


def _rankings(condition: Expr, env: Environment) -> Iterator[tuple[Ranked, Environment]]:
    """Yield each ``argmin`` in the encoding of a computed index, for a write whose ``condition`` holds."""
    match condition:
        case Ranked():
            yield condition, env
        case Op(op="&", args=args):
            for operand in args:
                yield from _rankings(operand, env)
        case Ite(then=then):
            yield from _rankings(then, env)
        case Let(definition=definition) if definition.is_encoding:
            yield from _rankings(definition.body, condition.environment(env))

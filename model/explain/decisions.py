"""Runs one step again, and says what it has decided: in its guards, and in each pass of its loops.

The cause of a flaw is often a write that did not happen. So this also has the passes that change nothing, and the
elements that get no pass. A slice of the step's writes would drop both.
"""

import itertools
import math
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field, replace
from typing import Final

from model.explain.facts import Fact, Kind, closest, gap, leaves
from model.explain.orders import Order
from model.explain.reasons import Reasoner
from model.language import Action, Const, Expr, Ite, Lookup, Op, Quantified, Read, Update
from model.language.machine.passes import Pass
from model.language.printing.wording import extreme
from model.language.terms.components import Cell
from model.language.terms.definitions import stage_of
from model.language.terms.expressions import Let
from model.language.terms.tracing import Block, Pick, Stage
from model.language.terms.types import BOOL, INT
from model.language.terms.variables import VariableBase
from model.language.vocabulary.ranking import Ranked
from model.semantics import Environment, Instance, State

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
    remarks: list[str] = field(default_factory=list)
    """Further lines, such as ``usage -= running(app1), which is 0`` for a write of a variation."""


def parts_of(start: Reasoner, instance: Instance) -> list[Part]:
    """Return the parts of a step from the state of ``start``, in order."""
    return _StepExplainer(start, instance, tells_guards=True).run()


def omissions_of(start: Reasoner, instance: Instance, until: Stage | None = None) -> list[Part]:
    """Like `parts_of`, but without the guards: for a call that would do nothing, or is blocked in stage ``until``."""
    stages = instance.action.later_stages
    unreached = stages[stages.index(until) :] if until in stages else ()
    return _StepExplainer(start, instance, tells_guards=False).run(unreached)


class _StepExplainer:
    def __init__(self, start: Reasoner, instance: Instance, *, tells_guards: bool) -> None:
        self._semantics, self._naming, self._start = start.semantics, start.naming, start.state
        self._instance, self._tells_guards = instance, tells_guards
        is_enabled = self._semantics.is_enabled(instance, start.state)
        self._is_idle = is_enabled and self._semantics.fire(instance, start.state) == start.state
        self._lacks_a_write = self._is_idle or not tells_guards
        """Then every reason for leaving out a write is told, even a plain test such as ``protected[v]``."""
        self._parts = [Part("", start.state, start.state)]
        self._orders: dict[str, Order | None] = {}
        self._read_blocks: set[object] = set()

    def run(self, unreached: Collection[Stage] = ()) -> list[Part]:
        env = self._instance.environment()
        self._parts[0].facts += self._guards(follow_writes=False)
        for number, (current, before, after) in enumerate(self._semantics.passes_of(self._instance, self._start)):
            if current.stage in unreached:
                continue
            is_in_loop = current.stage is not None and bool(current.stage.symbols)  # then its title says when it is
            reasoner = self._reasoner(before, start=None if is_in_loop else self._start)
            if (entered := self._enter_pass(current, env | current.loop_values, reasoner)) is None:
                continue
            title, inner = entered
            if title != self._parts[-1].title:
                self._parts.append(Part(title, before, before, order=self._orders.get(title)))
            self._parts[-1].after = after
            if number < _MAX_PASSES:
                self._explain(current, inner, reasoner, self._parts[-1])
        if late := self._guards(follow_writes=True):
            self._parts.append(Part("", self._parts[-1].after, self._parts[-1].after, late))
        return self._parts

    def _reasoner(self, state: State, start: State | None = None) -> Reasoner:
        return Reasoner(self._semantics, self._naming, state, is_thorough=True, start=start)

    def _guards(self, *, follow_writes: bool) -> list[Fact]:
        if not self._tells_guards:
            return []
        reasoner, env = self._reasoner(self._start), self._instance.environment()
        guards = (guard for guard in self._instance.action.guards if bool(stage_of(guard.condition)) == follow_writes)
        return [fact for guard in guards for fact in self._decisions(reasoner, guard.condition, env, guard.name)]

    def _enter_pass(self, current: Pass, env: Environment, reasoner: Reasoner) -> tuple[str, Environment] | None:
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
            if (pick := pick_of(self._instance.action, update.variable)) is not None:
                skips = list(self._left_out(update, pick, env, reasoner, is_outermost=not part.title))
                part.facts += [fact for fact in skips if fact.is_decision]
                part.remarks += [fact.stated_in(self._instance.action) for fact in skips if not fact.is_decision]
            elif not (update.variable.is_local and update.variable.is_generated):
                part.facts += self._write(update, env, reasoner)
                part.remarks += self._amount(update, env, reasoner)
                if self._is_idle and not part.title:
                    part.remarks += self._missed_write(update, env, reasoner)

    def _mark_as_read(self, block: Block, current: Pass) -> bool:
        """Return whether it is new. A block is listed in each stage that it spans, but is read only in the first."""
        first = next(other for other in self._instance.action.blocks if other.at == block.at)
        depth = len(first.stage.symbols) if first.stage else 0
        key = block.at, tuple(itertools.islice(current.loop_values.items(), depth))
        is_new = key not in self._read_blocks
        self._read_blocks.add(key)
        return is_new

    def _block(self, block: Block, env: Environment, reasoner: Reasoner, part: Part) -> list[Fact]:
        *outer, condition = block.conditions
        cases = (env | inner for inner in self._semantics.bindings(block.binders))
        reached = [case for case in cases if all(reasoner.value(around, case) for around in outer)]
        entered = [case for case in reached if reasoner.value(condition, case)]
        found = closest(fact for case in entered or reached for fact in self._decisions(reasoner, condition, case))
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
        found = [fact for ranked in _rankings(update.condition, case) for fact in self._decisions(reasoner, *ranked)]
        decided = update.value.condition if isinstance(update.value, Ite) else update.value
        return [*found, *(self._decisions(reasoner, decided, case) if decided.type == BOOL and not unbound else ())]

    def _amount(self, update: Update, env: Environment, reasoner: Reasoner) -> list[str]:
        """Show the formula of a variation's write to one cell. The changes would not even show that it has added 0."""
        value, sign = update.value, "+=" if update.adds else "="
        match value:
            case Op(op="-", args=(Const(raw=0), subtracted)) if update.adds:
                value, sign = subtracted, "-="
        is_computed = value.type == INT and self._naming.reads_state(value) and not isinstance(value, Ite)
        is_one_cell = not update.variable.is_local and all(symbol.uid in env for symbol in update.binders)
        is_encoded = update.origin is not None and update.origin.is_construct
        if not (is_computed and is_one_cell) or is_encoded or not reasoner.value(update.condition, env):
            return []
        if not self._naming.edits.is_own(self._instance.action, update.value):
            return []
        cell = Cell(update.variable, tuple(reasoner.value(index, env) for index in update.indices))
        formula = f"{self._semantics.machine.show_cell(cell)} {sign} {self._naming.short(value, env)}"
        return [f"{formula}, which is {reasoner.value(value, env)}"]

    def _missed_write(self, update: Update, env: Environment, reasoner: Reasoner) -> list[str]:
        """Show a write to one cell that ``when`` or ``ite`` has prevented, with the condition that is false."""
        is_encoded = update.origin is not None and update.origin.is_construct
        if is_encoded or update.variable.is_local or any(symbol.uid not in env for symbol in update.binders):
            return []
        value, short = update.value, self._naming.short
        if not reasoner.value(update.condition, env):
            needed = short(update.condition, env)
        elif not isinstance(value, Ite) or extreme(value):
            return []
        elif reasoner.value(value.condition, env):
            needed, value = self._naming.negated(value.condition, env), value.otherwise
        else:
            needed, value = short(value.condition, env), value.then
        indices = tuple(reasoner.value(index, env) for index in update.indices)
        cell, written = self._semantics.machine.show_cell(Cell(update.variable, indices)), short(value, env)
        if written == cell and not update.adds:
            return []
        return [f"it would set {cell} {'+=' if update.adds else '='} {written} only if {needed}"]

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
                is_argument = (element.domain, case[element.uid]) in arguments_of(self._instance)
                facts = self._decisions(reasoner, is_candidate, case)
                # It is no news that a job is not its own victim.
                for fact in [fact for fact in facts if fact.is_decision or not is_argument][:1]:
                    why = f" ({fact.label})" if fact.label else ""
                    yield replace(fact, label=f"skips {self._naming.text(element, case)}{why}", is_skip=True)
        taken.sort(key=lambda case: reasoner.value(update.value, case))
        for earlier, later in itertools.pairwise(taken if is_outermost else ()):
            pair = later | {rival.uid: earlier[element.uid]}
            order = reasoner.orders.between(is_no_worse, element, rival, pair)
            self._orders[f"for {self._naming.text(element, later)}"] = order

    def _decisions(self, reasoner: Reasoner, condition: Expr, env: Environment, label: str = "") -> list[Fact]:
        """Return the decisions in a condition, and what a variation has put there."""
        found = [fact for fact in leaves(reasoner.facts(condition, env), label) if not fact.is_spare]
        own = [fact for fact in found if fact.is_edit_of(self._instance.action)]
        deciding = _tightest([fact for fact in found if fact.is_decision and not fact.is_premise and fact not in own])
        if told := [*deciding, *closest(own)]:
            return told
        if not self._lacks_a_write or reasoner.value(condition, env):
            return []
        # The spec has no text for the inner parts of a construct such as a line.
        inner = [f for f in found if f.expr.origin and f.expr.origin.is_construct and not self._naming.is_named(f.expr)]
        return [fact for fact in found if fact not in inner][:1]


def arguments_of(instance: Instance) -> list[tuple[object, int]]:
    """Return the domain and the raw value of each argument."""
    return [(symbol.domain, raw) for symbol, raw in zip(instance.action.symbols, instance.values, strict=True)]


def pick_of(action: Action, variable: VariableBase) -> Pick | None:
    """Return the loop for which ``variable`` holds the place of each element."""
    for stage in action.later_stages:
        for pick in stage.picks:
            match pick.has_turn:
                case Op(args=(Read(variable=places), _)) if places is variable and variable.is_local:
                    return pick
    return None


def _tightest(decisions: list[Fact]) -> list[Fact]:
    """Of the limits that a helper has found kept, the closest is enough."""
    found = closest(fact for fact in decisions if not _asks_for_nothing(fact))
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

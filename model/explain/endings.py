"""Says what is wrong at the end of a counterexample, or in its loop: the false property, and what is blocked."""

from __future__ import annotations

import itertools
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

from model.explain.blocked import Blocked, blocked
from model.explain.naming import Naming
from model.explain.neglected import assumptions
from model.explain.reasons import Fact, Kind, Reasoner, elements_in, leaves, reasons
from model.explain.unreachable import unreachable_parts
from model.language import Action, After, Const, Expr, Op, Property, PropertyKind, Read
from model.language.printing.statements import doc_summary
from model.language.terms.walking import children, walk
from model.semantics import Environment, Semantics, State
from model.semantics.liveness import arguments
from model.story import Reason
from model.trace import Evidence, Quantity, Trace
from model.verdict import BUILT_IN_CLAIMS

_MAX_REASONS: Final = 16
_MAX_LINES: Final = 8
"""Of the reasons, those that the story tells."""
_MAX_BLOCKED: Final = 3
_MAX_OBSTACLES: Final = 3
_MAX_MARKED: Final = 500
"""Facts that are read for the marks of a picture."""
_MAX_QUANTITIES: Final = 2
_MAX_LOOP_STATES: Final = 20
"""In a longer loop, nothing is said to be blocked: that would need the guards of all its states."""


@dataclass(frozen=True, slots=True)
class Ending:
    """``lines`` end the story, and refer to its ``key_steps``. A run that ``is_stuck`` has no step at fault."""

    evidence: Evidence
    lines: tuple[Reason, ...]
    key_steps: frozenset[int] = frozenset()
    is_stuck: bool = False


def evidence_of_fault(trace: Trace) -> Evidence:
    """Return the evidence of a run whose last step is faulty."""
    heading = f"Step {len(trace)} is an error in the spec"
    return Evidence(BUILT_IN_CLAIMS.get(trace.violated, ""), heading, (Reason(0, trace.steps[-1].fault or ""),))


class Endings:
    """Explains one counterexample, whose raw states are ``states``. Without ``reads_guards`` nothing is blocked."""

    def __init__(
        self, semantics: Semantics, naming: Naming, trace: Trace, states: list[State], *, reads_guards: bool
    ) -> None:
        self._semantics, self._naming, self._trace, self._states = semantics, naming, trace, states
        self._reads_guards, self._last = reads_guards, len(trace)
        self._key_steps: set[int] = set()

    def of(self, claim: Property | None) -> Ending:
        """Explain the violation of ``claim``, or of a built-in property."""
        trace = self._trace
        if trace.steps and trace.steps[-1].fault is not None:
            ending = Ending(evidence_of_fault(trace), ())
        elif claim is None:
            ending = self._of_deadlock()
        elif claim.is_generated:
            heading = f"An index is none {_place(self._last)}"
            ending = Ending(Evidence(doc_summary(claim.doc), heading, ()), (Reason(0, f"{heading}."),))
        elif trace.loop_start is None:
            ending = self._of_last_state(claim)
        else:
            ending = self._of_lasso(claim, trace.loop_start)
        return replace(ending, key_steps=frozenset(self._key_steps))

    def _of_deadlock(self) -> Ending:
        machine, reasoner = self._semantics.machine, self._reasoner(self._last, is_thorough=True)
        unfinished = [fact for end in machine.terminals for fact in reasoner.facts(end.condition, {})]
        calls = self._blocked(machine.actions, self._last, _elements(unfinished))
        found = (Reason(0, f"{self._semantics.call(call.instance)}: {call.obstacles[0]}") for call in calls)
        heading = f"No action is enabled {_place(self._last)}"
        evidence = Evidence(BUILT_IN_CLAIMS.get(self._trace.violated, ""), heading, _few(found, _MAX_REASONS))
        return Ending(evidence, _section(heading, self._waits(calls)), is_stuck=True)

    def _of_last_state(self, claim: Property) -> Ending:
        is_step = claim.kind is PropertyKind.STEP
        reasoner = self._reasoner(self._last - is_step)
        if claim.kind is PropertyKind.POSSIBLE:
            return self._of_lost_goal(claim, reasoner)
        facts = reasoner.facts(claim.condition, {})
        place = f"in step {self._last}" if is_step else _place(self._last)
        evidence = self._evidence(claim, f"{claim.name} is violated {place}", facts, [{}])
        disabled = [fact for fact in leaves(facts) if fact.kind is Kind.ENABLED and not fact.holds and not is_step]
        meanings = [fact.expr.stands_for for fact in disabled if fact.expr.stands_for]
        awaited = [action for meaning in meanings for action in meaning.actions]
        waits = self._waits(self._blocked(awaited, self._last, _elements(facts))) if awaited else []
        is_stuck = bool(waits) and len(meanings) == 1 and meanings[0].but is not None  # it is ``any_enabled``
        told = self._stated(facts, omitted=disabled if is_stuck else []) or evidence.reasons
        if is_stuck:
            but = f" but {', '.join(meanings[0].but)}" if meanings[0].but else ""
            lines = (*_section(place.capitalize(), told), *_section(f"No action can help{but}", waits))
        else:
            lines = _section(place.capitalize(), [*told, *waits])
        return Ending(replace(evidence, place=place.capitalize()), lines, is_stuck=is_stuck)

    def _of_lost_goal(self, claim: Property, reasoner: Reasoner) -> Ending:
        """Explain only the parts of a goal that are lost. Others may be false now, and still come true."""
        parts = unreachable_parts(self._semantics, claim.condition, reasoner.state)
        facts = [fact for part, env, _ in parts or () for fact in reasoner.facts(part, env)]
        heading = f"{claim.name} is false {_place(self._last)}, and no run from there makes it true"
        evidence = self._evidence(claim, heading, facts, [])
        if parts == []:
            evidence = replace(
                evidence, reasons=(Reason(0, "each part of it can still become true, but not all at once"),)
            )
        calls = self._blocked(self._semantics.machine.actions, self._last, _elements(facts))
        waits = self._waits([call for call in calls if not call.distance.is_out_of_turn])
        return Ending(evidence, _section(heading, [*(self._stated(facts) or evidence.reasons), *waits]))

    def _of_lasso(self, claim: Property, start: int) -> Ending:
        if claim.counted:
            steps = enumerate(self._trace.steps[start:], start + 1)
            number, step = next((number, step) for number, step in steps if step.action in claim.counted)
            heading = f"{step.call} is taken again and again, as in step {number}"
            ending = Ending(Evidence(doc_summary(claim.doc), heading, ()), _section(heading, []))
        elif claim.kind is PropertyKind.FINITELY_OFTEN:
            ending = self._of_recurring_state(claim, start)
        else:
            ending = self._of_missed_goal(claim, start)
        if not self._reads_guards:
            return ending
        assumed = assumptions(self._semantics, claim, self._states[start:])
        lines = (*ending.lines, Reason(0, assumed.text))
        return replace(ending, evidence=replace(ending.evidence, assumptions=assumed), lines=lines)

    def _of_recurring_state(self, claim: Property, start: int) -> Ending:
        """Explain the first state of the loop in which the event of a `finitely_often` holds."""
        cases = itertools.product(range(start, self._last + 1), arguments(self._semantics.machine, claim))
        step, env = next((i, env) for i, env in cases if not self._reasoner(i).value(claim.condition, env))
        how_often = "stays true forever" if start == self._last else "is true again and again"
        heading = f"{self._naming.text(claim.event, env)} {how_often}. {_place(step).capitalize()}"
        evidence = self._evidence(claim, heading, self._reasoner(step).facts(claim.event, env), [])
        return Ending(replace(evidence, quantities=()), _section(heading, _few(evidence.reasons, _MAX_LINES)))

    def _of_missed_goal(self, claim: Property, start: int) -> Ending:
        witnesses = list(self._witnesses(claim, start))
        assert witnesses, f"the run does not violate {claim.name}"
        env, since = witnesses[0]
        goal = self._naming.text(claim.condition, env)
        heading = f"{goal} is never true"
        if claim.trigger is not None:
            heading = f"{self._naming.text(claim.trigger, env)} is true {_place(since)}, but from then on {heading}"
        facts = self._reasoner(self._last).facts(claim.condition, env)
        evidence = self._evidence(claim, f"{heading}. At the end", facts, [env for env, _ in witnesses])
        blamed: set[tuple[object, int]] = {(symbol.domain, env[symbol.uid]) for symbol in claim.parameters}
        blamed = blamed or _elements(facts)
        read = _variables_in(claim.condition)
        actions = self._semantics.machine.actions
        writers = [action for action in actions if any(update.variable.name in read for update in action.updates)]
        # If only others move, the step that matters may be one that would lead to a write of the goal.
        calls = self._blocked(actions, start, blamed) if read or start == self._last else []
        decided = [call for call in calls if not (call.distance.is_out_of_turn or call.distance.is_about_others)]
        waits = self._waits(decided or [call for call in calls if call.instance.action in writers][:1], start)
        is_stuck = start == self._last
        if not is_stuck and not claim.parameters and claim.doc:  # the docstring has said it better
            return Ending(evidence, _section("In the loop", waits) if decided else ())
        owed = "Never true" if claim.trigger is None or not since else f"Never true from step {since} on"
        return Ending(evidence, (Reason(0, f"{owed}:"), Reason(1, goal), *(_deeper(waits))), is_stuck=is_stuck)

    def _witnesses(self, claim: Property, start: int) -> Iterator[tuple[Environment, int]]:
        """Yield the arguments for which a lasso violates ``claim``, each with the step after which its goal is owed."""
        holds, states = self._semantics.evaluate, self._states
        for env in arguments(self._semantics.machine, claim):
            since = 1 + max((i for i, state in enumerate(states) if holds(claim.condition, state, env)), default=-1)
            if claim.trigger is None and since == 0:
                yield env, 0
            if claim.trigger is not None and since <= start:
                for step in range(since, len(states)):
                    if holds(claim.trigger, states[step], env):
                        yield env, step
                        break

    def _reasoner(self, step: int, *, is_thorough: bool = False) -> Reasoner:
        return Reasoner(self._semantics, self._naming, self._states[step], self._states[-1], is_thorough=is_thorough)

    def _evidence(self, claim: Property, heading: str, facts: list[Fact], cases: list[Environment]) -> Evidence:
        """A picture marks what violates ``claim`` for any of the arguments in ``cases``, such as a second gang."""
        is_step = claim.kind is PropertyKind.STEP
        found = [reason for reason, _ in reasons(facts)]
        if not found and cases:
            found = [Reason(0, f"{self._naming.text(claim.condition, cases[0])} is false")]
        compared = (
            fact
            for fact in leaves(facts)
            if fact.compares_integers and not (fact.is_premise or fact.is_constant or fact.reasoner.is_later)
        )
        quantities = (self._quantity(fact, is_step) for fact in itertools.islice(compared, _MAX_QUANTITIES))
        drawn = {(quantity.text, quantity.bound): quantity for quantity in quantities}
        involved = self._involved(facts)
        if self._semantics.machine.picture_function is not None:
            reasoner = self._reasoner(self._last - is_step, is_thorough=True)
            involved |= self._involved([fact for env in cases for fact in reasoner.facts(claim.condition, env)])
        return Evidence(
            doc_summary(claim.doc), heading, _few(found, _MAX_REASONS), tuple(drawn.values()), involved=involved
        )

    def _involved(self, facts: list[Fact]) -> frozenset[frozenset[str]]:
        """Return the names of the elements of each fact, and of each term in one."""
        sorts = self._semantics.machine.sorts.items()
        names: dict[object, tuple[str, ...]] = {sort: declared.names for sort, declared in sorts}
        found = set()
        for fact in itertools.islice((fact for fact in _all_of(facts) if not fact.is_constant), _MAX_MARKED):
            terms = (term for side in fact.reasoner.terms(fact) for term in side)
            for elements in (fact.elements, *itertools.starmap(elements_in, terms)):
                found.add(frozenset(names[sort][raw] for sort, raw in elements if sort in names))
        return frozenset(filter(None, found))

    def _stated(self, facts: list[Fact], omitted: Sequence[Fact] = ()) -> tuple[Reason, ...]:
        """Return the reasons, where a cell has the step that has given it its value."""
        skipped = {id(fact.expr) for fact in omitted}
        lines: dict[object, Reason] = {}
        for reason, fact in reasons(facts):
            if id(fact.expr) not in skipped:
                cell = self._cell_of(fact)  # of several tests of one cell, the first has its value
                key = reason if cell is None else self._naming.text(cell, fact.env)
                lines.setdefault(key, replace(reason, text=reason.text + self._since(fact)))
        return _few(lines.values(), _MAX_LINES)

    @staticmethod
    def _cell_of(fact: Fact) -> Read | None:
        """Return the cell of the state that a fact only tests."""
        cell = fact.expr.args[0] if isinstance(fact.expr, Op) else fact.expr
        is_alone = not isinstance(fact.expr, Op) or isinstance(fact.expr.args[-1], Const)
        is_test = fact.kind is Kind.TURN and is_alone and not fact.reasoner.is_later
        return cell if is_test and isinstance(cell, Read) else None

    def _since(self, fact: Fact) -> str:
        if (cell := self._cell_of(fact)) is None:
            return ""
        at = next(i for i in range(self._last, -1, -1) if self._states[i] is fact.reasoner.state)
        values = [self._semantics.evaluate(cell, state, fact.env) for state in self._states[: at + 1]]
        step = next((i for i in range(at, 0, -1) if values[i - 1] != values[i]), 0)
        self._key_steps.add(step)
        return f", since step {step}" if step else ""

    def _blocked(self, actions: Sequence[Action], start: int, blamed: set[tuple[object, int]]) -> list[Blocked]:
        """Return the closest calls of ``actions`` that no state from ``start`` on enables."""
        steps = range(start, max(self._last, start + 1))
        if not self._reads_guards or len(steps) > _MAX_LOOP_STATES:
            return []
        names = {action.name for action in actions}
        instances = (instance for instance in self._semantics.instances if instance.action.name in names)
        return blocked(self._semantics, instances, [self._reasoner(i, is_thorough=True) for i in steps], blamed)

    def _waits(self, calls: list[Blocked], start: int | None = None) -> list[Reason]:
        """Tell the closest calls. If an amount stops one, those whose turn it is not would only distract."""
        lines = []
        is_loop = start is not None and start < self._last
        as_close = [call for call in calls if call.distance.kind == calls[0].distance.kind]
        for call in as_close[:_MAX_BLOCKED]:
            subject = self._semantics.call(call.instance)
            if call.distance.is_out_of_turn:
                texts = (fact.text + ("" if is_loop else self._since(fact)) for fact in call.obstacles)
                lines.append(
                    Reason(0, f"{subject} is blocked: {'; '.join(list(dict.fromkeys(texts))[:_MAX_OBSTACLES])}")
                )
                continue
            lines.append(Reason(0, f"{subject} is blocked{' throughout, at best' if is_loop else ''} by"))
            for fact in call.obstacles[:_MAX_OBSTACLES]:
                lines += [Reason(1, str(fact)), *(Reason(2, terms) for terms in fact.reasoner.terms_text(fact))]
        return lines

    def _quantity(self, fact: Fact, is_step: bool) -> Quantity:
        """A column shows the state after its step. Only a comparison with ``after`` also needs the state before."""
        assert isinstance(fact.expr, Op)
        states = self._states
        is_left_after, is_right_after = map(_reads_after, fact.expr.args)
        spans_a_step = is_left_after or is_right_after
        earlier = [states[0], *states[:-1]] if spans_a_step else states
        pairs = list(zip(earlier, states, strict=True))
        sides = [
            (text, tuple(self._semantics.evaluate(side, a, fact.env, b) for a, b in pairs))
            for side, text in zip(fact.expr.args, self._naming.operands(fact.expr, fact.env), strict=True)
        ]
        relation = fact.relation
        left_values, right_values = (set(values) for _, values in sides)
        # Draw the side that belongs to the column's state, or else the one that changes.
        if is_left_after != is_right_after:
            draws_right_side = is_right_after
        else:
            draws_right_side = len(left_values) == 1 and len(right_values) > 1
        if draws_right_side:
            sides, relation = sides[::-1], relation.translate(str.maketrans("<>", "><"))
        return Quantity(*sides[0], relation, *sides[1], violated_at=-2 if is_step and not spans_a_step else -1)


def _elements(facts: Iterable[Fact]) -> set[tuple[object, int]]:
    return {element for fact in leaves(facts) for element in fact.elements}


def _variables_in(goal: Expr) -> set[str]:
    """Return the variables that a goal reads, except through ``enabled``."""
    found, seen, todo = set(), set(), [goal]
    while todo:
        if id(expr := todo.pop()) not in seen and expr.stands_for is None:
            seen.add(id(expr))
            todo += children(expr)
            found |= {expr.variable.name} if isinstance(expr, Read) else set()
    return found


def _reads_after(expr: Expr) -> bool:
    return any(isinstance(part, After) for part in walk(expr))


def _all_of(facts: Iterable[Fact]) -> Iterator[Fact]:
    for fact in facts:
        yield fact
        yield from _all_of(fact.below)


def _place(step: int) -> str:
    return f"after step {step}" if step else "in the initial state"


def _section(heading: str, lines: Sequence[Reason]) -> tuple[Reason, ...]:
    return Reason(0, heading + (":" if lines else ".")), *_deeper(lines)


def _deeper(lines: Iterable[Reason]) -> Iterator[Reason]:
    return (replace(line, depth=line.depth + 1) for line in lines)


def _few(lines: Iterable[Reason], most: int) -> tuple[Reason, ...]:
    found = list(dict.fromkeys(lines))
    return (*found[:most], Reason(0, f"and {len(found) - most} more")) if len(found) > most else tuple(found)

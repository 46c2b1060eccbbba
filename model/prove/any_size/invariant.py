"""Houdini: the largest subset of the candidates that is inductive at any size.

All candidates are assumed before a step. Those that may fail after it are dropped, until none fails.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

import z3

from model.language import Expr, Read, Sort
from model.language.properties import NO_FAULT
from model.prove.any_size.effects import Goal, Step, in_range
from model.prove.any_size.ground import Env, Ground
from model.prove.any_size.wording import state_of
from model.prove.any_size.words import Words
from model.prove.arithmetic import Formula
from model.prove.solving import Deadline, ask_also
from model.trace import NamedState


@dataclass(eq=False)
class Candidate:
    """``body``, in normal form, for all ``symbols``. It is part of the property ``claim``, or else a lemma."""

    symbols: tuple[Sort, ...]
    body: Expr
    claim: str | None = None
    reads: frozenset[str] = field(default_factory=frozenset)


@dataclass(frozen=True, slots=True)
class Blocking:
    """A partial counterexample to induction: values by the name of the cell or counter."""

    step: Step
    state: NamedState


class Assumed:
    """The candidates, instantiated for as many elements of each sort as any step or goal needs."""

    def __init__(self, words: Words, candidates: Sequence[Candidate], elements: Mapping[type[Sort], int]) -> None:
        self.words: Final = words
        self.candidates: Final = candidates
        self.ground: Final = Ground(words)
        self.literals: Final[dict[int, Formula]] = {}
        self.elements: Final = {
            sort: [self.ground.element(sort, f"{sort.__name__} {i + 1}") for i in range(elements.get(sort, 1))]
            for sort in words.sorts
        }
        for number, candidate in enumerate(candidates):
            self.literals[id(candidate)] = holds = words.terms.condition(f"candidate {number}")
            self.ground.holds_for_all(candidate.symbols, candidate.body, holds, {})
        self.ground.close()


def elements_for(
    steps: Sequence[Step], candidates: Sequence[Candidate], goals: Sequence[Mapping[str, Sequence[Goal]]]
) -> dict[type[Sort], int]:
    """The number of elements of each sort that a step and a failing goal can mention."""
    asked = [c.symbols for c in candidates] + [g.symbols for each in goals for found in each.values() for g in found]
    most: Counter[type[Sort]] = Counter()
    for symbols in asked:
        most |= Counter(map(type, symbols))
    found: Counter[type[Sort]] = Counter()
    for step in steps:
        found |= Counter(type(s) for s in step.symbols if isinstance(s, Sort)) + most
    return dict(found)


class Keeping:
    """Checks which candidates one step preserves. ``goals`` are its other obligations, by property name."""

    def __init__(self, step: Step, assumed: Assumed, goals: Mapping[str, Sequence[Goal]]) -> None:
        self.step: Final = step
        words = assumed.words
        self._machine: Final = words.machine
        is_step = step.action is not None or step.is_start
        self._base: Final = Ground(words) if step.is_start else assumed.ground
        self._ground: Final = self._base.extended(witnesses=not is_step)
        self._assumed: Final = {} if step.is_start else assumed.literals
        self._failing: Final[dict[int, Formula]] = {}
        self._goals: Final[dict[str, list[Formula]]] = {}
        self._solver: Final = words.terms.solver()
        self._no_fault = words.terms.condition("no fault")
        self._left: Final = {sort: list(found) for sort, found in assumed.elements.items()}
        if step.is_start:
            self._ground.elements.update({s: [(e, 0) for e in found] for s, found in assumed.elements.items()})
        self._write(assumed.candidates, goals)

    def _write(self, candidates: Sequence[Candidate], goals: Mapping[str, Sequence[Goal]]) -> None:
        ground, step = self._ground, self.step
        env = {}
        for symbol in step.symbols:
            if isinstance(symbol, Sort):
                env[symbol.uid] = self._left[type(symbol)].pop(0)
            else:
                env[symbol.uid], inside = ground.words.value(symbol)
                ground.clauses.append(inside)
        for guard in step.guards:
            ground.clauses.append(ground.truth(guard, env))
        for symbols, body in step.known:
            ground.holds_for_all(symbols, body, ground.words.terms.truth(True), env)
        for candidate in candidates:
            # A candidate that reads no written variable is preserved, but it must still hold initially.
            if step.is_start or candidate.reads & step.written:
                after = step.after(candidate.body)
                if step.is_start or after is not candidate.body:
                    inner = {**env, **self._elements(candidate.symbols)}
                    self._failing[id(candidate)] = z3.Not(ground.truth(after, inner, "-"))
        for name, wanted in goals.items():
            for goal in wanted:
                inner = {**env, **self._elements(goal.symbols)}
                wrong = z3.Not(ground.truth(goal.condition, inner, "-"))
                self._goals.setdefault(name, []).append(wrong)
        self._in_domains(env)
        ground.close()
        self._solver.add(*self._base.clauses, *ground.clauses)

    @property
    def counters(self) -> set[str]:
        """The counters in the formulas, by name."""
        return {term.decl().name() for term, _, _ in self._ground.counters.values()}

    def _elements(self, symbols: tuple[Sort, ...]) -> dict[int, Formula]:
        counted: Counter[type[Sort]] = Counter()
        found = {}
        # All goals share the failing elements, which are separate from the step's arguments.
        for symbol in symbols:
            found[symbol.uid] = self._left[type(symbol)][counted[type(symbol)]]
            counted[type(symbol)] += 1
        return found

    def _in_domains(self, env: Env) -> None:
        """A step that leaves a domain is a fault and has no successor, so successors are within the domains."""
        if self.step.action is None:
            return
        for variable in self._machine.variables:
            if variable.name in self.step.written and isinstance(variable.domain, range):
                symbols = tuple(s(s.__name__.lower()) for s in variable.sorts)
                after = in_range(self.step.after(Read(variable, symbols)), variable.domain)
                self._ground.holds_for_all(symbols, after, self._no_fault, env)

    def not_kept(
        self, holding: Sequence[Candidate], wanted: Sequence[Candidate], deadline: Deadline
    ) -> list[Candidate]:
        """Those of ``wanted`` that the step may break where ``holding`` hold."""
        assumed = [self._no_fault, *self._of(holding)]
        left = [c for c in wanted if id(c) in self._failing]
        found: list[Candidate] = []
        while left:
            one = self._base.words.terms.condition(f"one of {len(left)}")
            one_fails = z3.Implies(one, z3.Or([self._failing[id(c)] for c in left]))
            model, _ = ask_also(self._solver, one_fails, deadline, [*assumed, one])
            if model is None:
                break
            broken = [c for c in left if z3.is_true(model.eval(self._failing[id(c)], model_completion=True))]
            assert broken, "a model breaks nothing"
            found += broken
            left = [c for c in left if c not in broken]
        return found

    def _of(self, candidates: Sequence[Candidate]) -> list[Formula]:
        return [self._assumed[id(c)] for c in candidates if id(c) in self._assumed]

    def core(self, goal: Candidate | str, holding: Sequence[Candidate], deadline: Deadline) -> list[Candidate] | None:
        """The part of ``holding`` that proves ``goal``, or None if there is no proof."""
        failing, assumed = self._question(goal)
        if failing is None:
            return []
        model, core = ask_also(self._solver, failing, deadline, [*assumed, *self._of(holding)])
        if model is not None:
            return None
        kept = self._small(failing, assumed, core, deadline)
        return [c for c in holding if id(c) in self._assumed and self._assumed[id(c)].get_id() in kept]

    def _small(
        self, failing: Formula, assumed: Sequence[Formula], core: Sequence[Formula], deadline: Deadline
    ) -> set[int]:
        """The ids of a minimal subset of ``core``. z3's own core minimisation can overflow the stack (5.4.1)."""
        always = {f.get_id() for f in assumed}
        kept = {f.get_id(): f for f in core if f.get_id() not in always}
        for each in sorted(kept, reverse=True):
            if each in kept:
                rest = [f for number, f in kept.items() if number != each]
                model, smaller = ask_also(self._solver, failing, deadline, [*assumed, *rest])
                if model is None:
                    kept = {f.get_id(): f for f in smaller if f.get_id() not in always}
        return set(kept)

    def _question(self, goal: Candidate | str) -> tuple[Formula | None, list[Formula]]:
        if isinstance(goal, str):
            wrong = self._goals.get(goal, [])
            # The proof that no step is a fault must not assume it.
            return (z3.Or(wrong) if wrong else None), [] if goal in NO_FAULT else [self._no_fault]
        return self._failing.get(id(goal)), [self._no_fault]

    def blocking(self, goal: Candidate | str, holding: Sequence[Candidate], deadline: Deadline) -> Blocking | None:
        """A counterexample to induction for ``goal``."""
        failing, assumed = self._question(goal)
        if failing is None:
            return None
        model, _ = ask_also(self._solver, failing, deadline, [*assumed, *self._of(holding)])
        return None if model is None else Blocking(self.step, state_of(model, self._ground, self._machine))


Tell = Callable[[str], None]


def houdini(
    keeping: Sequence[Keeping], candidates: Sequence[Candidate], deadline: Deadline, tell: Tell
) -> list[Candidate]:
    """The largest subset of ``candidates`` that is inductive."""
    left = list(candidates)
    again = True
    while again:
        again = False
        for each in keeping:
            dropped = each.not_kept(left, left, deadline)
            if dropped:
                gone = {id(c) for c in dropped}
                left = [c for c in left if id(c) not in gone]
                again = True
                tell(f"{len(left)} of {len(candidates)} candidates left")
    return left


__all__ = ["Blocking", "Candidate", "Keeping", "Tell", "houdini"]

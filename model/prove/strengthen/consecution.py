"""Consecution: does every step keep a claim or a lemma, if others hold before the step?

Learning and shrinking ask this thousands of times, with assumptions that differ little. So each claim and lemma has a
solver of its own, which keeps its learned clauses, and every answer is remembered: an unsatisfiable core answers for
any superset, a counterexample to induction for any set that it satisfies. A solver gets an assumption only when one of
its models violates it, the lightest first: formulas and cores stay small.
"""

from collections.abc import Iterable, Set
from dataclasses import dataclass, field
from typing import Final

import z3

from model.parameters.smt.arithmetic import Formula
from model.parameters.smt.solving import Deadline, ask
from model.prove.encoding import Encoding, View
from model.prove.strengthen.samples import Values
from model.prove.strengthen.shrink import Core, Name
from model.results.node import Node

type State = tuple[int, ...]
_MAX_SOLVERS: Final = 64
"""Each takes some megabytes. The least recently used is dropped, and built again if it is needed."""


@dataclass(frozen=True, slots=True)
class _Assumption:
    weight: int
    literal: Formula
    meaning: Formula
    values: Values


@dataclass(frozen=True, slots=True)
class _Counterexample:
    """A state with a violating step, and the assumptions that were evaluated in it so far."""

    state: State
    true: set[Name] = field(default_factory=set)
    false: set[Name] = field(default_factory=set)


@dataclass(frozen=True, slots=True)
class _Obligation:
    """``violated``: the state has a violating step. ``relevant``: the assumptions that its solver has."""

    violated: Formula
    relevant: list[Name] = field(default_factory=list)
    cores: list[Core] = field(default_factory=list)
    counterexamples: list[_Counterexample] = field(default_factory=list)


class Consecution:
    """Questions about the steps from the one state of ``view``."""

    def __init__(self, encoding: Encoding, view: View) -> None:
        self._encoding: Final = encoding
        self._view: Final = view
        self._domains: Final = encoding.in_domains(view.before)
        self._assumptions: Final[dict[Name, _Assumption]] = {}
        self._obligations: Final[dict[Name, _Obligation]] = {}
        self._solvers: Final[dict[Name, z3.Solver]] = {}

    def add(self, name: Name, holds: Node, violated: Node, weight: int) -> None:
        """Add a claim or lemma of ``weight`` atoms. ``violated`` describes the states from which a step violates it."""
        encoding = self._encoding
        literal = encoding.words.condition(f"{name} is assumed")
        meaning = z3.Implies(literal, encoding.holds(holds, self._view))
        self._assumptions[name] = _Assumption(weight, literal, meaning, Values([holds]))
        self._obligations[name] = _Obligation(encoding.holds(violated, self._view))

    def weight(self, name: Name) -> int:
        """The atoms of ``name``."""
        return self._assumptions[name].weight

    def known_counterexample(self, name: Name, among: Set[Name]) -> State | None:
        """A state that satisfies all ``among`` and has a step that violates ``name``, of those found before."""
        for each in self._obligations[name].counterexamples:
            if each.false.isdisjoint(among) and self._first_false(each, among - each.true) is None:
                return each.state
        return None

    def check(self, name: Name, among: Set[Name], deadline: Deadline) -> State | Core:
        """A state that satisfies all ``among`` and has a step that violates ``name``; where there is none, a subset of
        ``among`` that excludes all such states. OutOfTime if z3 cannot tell."""
        obligation = self._obligations[name]
        for core in obligation.cores:
            if core <= among:
                return core
        if (state := self.known_counterexample(name, among)) is not None:
            return state
        solver = self._solver(name)
        lightest_first = sorted(among, key=lambda each: (each != name, self.weight(each), str(each)))
        while True:
            literals = {each: self._assumptions[each].literal for each in obligation.relevant if each in among}
            model = ask(solver, deadline, tuple(literals.values()))
            if model is None:
                used = {literal.get_id() for literal in solver.unsat_core()}
                obligation.cores.append(frozenset(n for n, literal in literals.items() if literal.get_id() in used))
                return obligation.cores[-1]
            found = _Counterexample(self._encoding.value(model, self._view.before), set(literals))
            obligation.counterexamples.append(found)
            missing = self._first_false(found, (each for each in lightest_first if each not in literals))
            if missing is None:
                return found.state
            obligation.relevant.append(missing)
            solver.add(self._assumptions[missing].meaning)

    def _first_false(self, found: _Counterexample, names: Iterable[Name]) -> Name | None:
        for name in names:
            if not self._assumptions[name].values.truth(found.state)[0]:
                found.false.add(name)
                return name
            found.true.add(name)
        return None

    def _solver(self, name: Name) -> z3.Solver:
        solver = self._solvers.pop(name, None)
        if solver is None:
            obligation = self._obligations[name]
            solver = self._encoding.solver()
            # Without a scope, z3 uses a non-incremental solver for the first query and builds its clauses twice.
            solver.push()
            solver.add(self._domains, obligation.violated, *(self._assumptions[n].meaning for n in obligation.relevant))
            if len(self._solvers) == _MAX_SOLVERS:
                del self._solvers[next(iter(self._solvers))]
        self._solvers[name] = solver
        return solver

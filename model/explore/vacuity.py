"""Vacuity checking: explores mutants of a machine until one violates each property, or all were tried.

Mutants that touch the variables of an unbroken property come first, taking the actions in turn, and the most disruptive
first. A property may be guarded twice, so pairs of guard conjuncts are dropped last. A mutant gets a state budget a few
times the size of the machine; if it runs out, the remaining properties stay undecided.
"""

from __future__ import annotations

import hashlib
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, replace

import numpy as np

from model.explore.coverage.distinct import distinct
from model.explore.explorer import Exploration
from model.explore.search.search import INTERRUPTED
from model.language import Const, Expr, Machine, Property, PropertyKind, Read, SpecError, Variation
from model.language.generic_mutants import GenericMutant, generic_mutants, paired_guards
from model.language.walking import walk
from model.vacuity import Broken, Vacuity
from model.verdict import CHECKS_NOTHING, Outcome, Verdict

_DEADLOCK = "deadlock_free"
_TIMES, _MORE = 4, 50_000


@dataclass(frozen=True, slots=True)
class _Bounds:
    """The limits for exploring mutants. See `vacuity`."""

    time_limit: float | None
    started: float
    stop: Callable[[], bool] | None
    max_memory: int | None
    threads: int | None

    def left(self) -> float | None:
        """The remaining seconds."""
        return None if self.time_limit is None else max(0.0, self.time_limit - (time.perf_counter() - self.started))

    def over(self) -> str | None:
        """The reason to stop now, or None."""
        if self.stop is not None and self.stop():
            return INTERRUPTED
        return f"time limit of {self.time_limit:g} s ran out" if self.left() == 0.0 else None

    def explore(self, machine: Machine, state_budget: int) -> Exploration:
        return Exploration(
            machine,
            max_states=state_budget,
            max_memory=self.max_memory,
            time_limit=self.left(),
            threads=self.threads,
            stop=self.stop,
            any_traces=True,
        )


def with_vacuity(verdict: Verdict, found: Vacuity) -> Verdict:
    """Add the vacuity report to ``verdict``. A declared property that no mutant violates becomes VACUOUS."""
    suffix = f"; none of {found.tried:,} mutants breaks it"
    unbroken = set(found.unbroken) - set(found.accepted)
    properties = tuple(
        replace(p, outcome=Outcome.VACUOUS, how=p.how + suffix)
        if p.name in unbroken and p.outcome is Outcome.HOLDS
        else p
        for p in verdict.properties
    )
    return replace(verdict, properties=properties, vacuity=found)


def vacuity(
    build: Callable[[], Machine],
    verdict: Verdict,
    *,
    time_limit: float | None = None,
    stop: Callable[[], bool] | None = None,
    max_memory: int | None = None,
    threads: int | None = None,
    progress: Callable[[int, int], None] | None = None,
) -> Vacuity:
    """Find a mutant that violates each property that holds in ``verdict``. ``build`` returns the machine.

    ``time_limit`` (seconds) includes the time that ``verdict`` took, and ``max_memory`` (bytes) applies to each mutant.
    ``stop`` works as in `Exploration`. ``progress`` gets the numbers of mutants tried and of properties left.
    """
    started = time.perf_counter()
    bounds = _Bounds(time_limit, started - verdict.coverage.seconds, stop, max_memory, threads)
    machine = build()
    singles, pairs = generic_mutants(machine), paired_guards(machine)
    candidates = _candidates(machine, verdict)
    state_budget = _TIMES * verdict.coverage.distinct_states + _MORE
    states = _states(bounds.explore(machine, state_budget)) if candidates and bounds.over() is None else None
    variables = {p.name: _variables(p) for p in machine.properties}
    variables[_DEADLOCK] = frozenset(v.name for v in machine.variables)
    left = list(candidates)
    pending = list(enumerate(singles))
    mutants = len(singles)
    taken = Counter[str]()
    broken: dict[str, Broken] = {}
    # For each property: how many mutants left it undecided, and the first one's reason.
    inconclusive: dict[str, tuple[int, str]] = {}
    unchanged: list[str] = []
    tried, budget, paired = 0, None, False
    while left and (pending or pairs):
        if not pending:
            pending, pairs = list(enumerate(pairs)), ()
            mutants += len(pending)
            paired = True
        budget = bounds.over()
        if budget is not None:
            break
        relevant = frozenset[str]().union(*(variables[name] for name in left))
        chosen = min(pending, key=lambda each: _rank(each[0], each[1], relevant, taken))
        pending.remove(chosen)
        mutant = chosen[1]
        taken[mutant.edit.action] += 1
        exploration = _explored(machine, mutant, left, state_budget, bounds)
        if exploration is None:
            continue
        tried += 1
        result = exploration.verdict
        breaks = [name for name in left if _breaks(result, name)]
        for name in breaks:
            trace = result[name].trace
            broken[name] = Broken(name, mutant.edit.what, None if trace is None else len(trace))
            left.remove(name)
        for name in left:
            if result[name].outcome is Outcome.UNKNOWN:
                times, why = inconclusive.get(name, (0, result.coverage.budget or result[name].how))
                inconclusive[name] = times + 1, why
        if not breaks and not paired and _steps(result) == _steps(verdict) and _states(exploration) == states:
            unchanged.append(mutant.edit.what)
        if progress is not None:
            progress(tried, len(left))
    undecided = left if budget is not None else [name for name in left if name in inconclusive]
    if budget is None and undecided:
        # The overall limit may have cut the last mutants short.
        budget = bounds.over() or _cut_short(max(inconclusive[name] for name in undecided))
    failing = [p.name for p in verdict.properties if p.name in variables and p.outcome is not Outcome.HOLDS]
    trivial = [p.name for p in verdict.properties if p.how.startswith(CHECKS_NOTHING)]
    return Vacuity(
        mutants,
        tried,
        tuple(broken[name] for name in candidates if name in broken),
        (*trivial, *(name for name in left if name not in undecided)),
        tuple(undecided),
        tuple(name for name in failing if name not in trivial),
        tuple(unchanged),
        budget,
        time.perf_counter() - started,
        (_DEADLOCK, *(p.name for p in machine.properties if p.is_intended)),
    )


def _cut_short(inconclusive: tuple[int, str]) -> str:
    times, why = inconclusive
    return f"{times:,} mutant{' was' if times == 1 else 's were'} not explored to the end: {why}"


def _candidates(machine: Machine, verdict: Verdict) -> list[str]:
    """The properties that hold and could be violated. Deadlock is excluded if every state is terminal."""
    names = [p.name for p in machine.properties if not p.is_generated]
    if not any(isinstance(t.condition, Const) and t.condition.raw for t in machine.terminals):
        names.append(_DEADLOCK)
    return [name for name in names if verdict[name].outcome is Outcome.HOLDS]


def _variables(p: Property) -> frozenset[str]:
    exprs: list[Expr] = [p.condition, *([] if p.trigger is None else [p.trigger])]
    for fairness in p.fairness:
        exprs += [g.condition for action in fairness.actions for g in action.guards]
    return frozenset(part.variable.name for expr in exprs for part in walk(expr) if isinstance(part, Read))


def _rank(
    number: int, mutant: GenericMutant, relevant: frozenset[str], taken: Counter[str]
) -> tuple[bool, int, int, int]:
    return not mutant.touches & relevant, taken[mutant.edit.action], mutant.order, number


def _explored(
    base: Machine, mutant: GenericMutant, left: list[str], state_budget: int, bounds: _Bounds
) -> Exploration | None:
    """Explore the mutant for the properties ``left``; None if it is not a valid spec."""
    try:
        machine = Variation(base).apply(mutant.edit)
        machine.properties = [p for p in machine.properties if p.name in left]
        return bounds.explore(machine, state_budget)
    except SpecError:
        return None


def _breaks(result: Verdict, name: str) -> bool:
    found = result[name]
    if found.kind == PropertyKind.SOMETIMES.value:
        return found.outcome is Outcome.VACUOUS
    return found.outcome is Outcome.VIOLATED


def _steps(verdict: Verdict) -> tuple[bool, dict[str, int]]:
    """How often each action fired."""
    return verdict.coverage.complete, dict(verdict.coverage.actions)


def _states(exploration: Exploration) -> bytes:
    """A digest of the set of states."""
    states = distinct(np.concatenate([shard.states for shard in exploration.search.shards]))
    return hashlib.sha256(states.tobytes()).digest()


__all__ = ["vacuity", "with_vacuity"]

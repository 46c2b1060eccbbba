"""Everything a review says, as data: the checks, both placements, what waits and what would let it in."""

from __future__ import annotations

import itertools
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from gangproof.review.instances import kubernetes, kueue, ray, volcano, yunikorn
from gangproof.review.instances.abstraction import Abstraction
from gangproof.review.placing import Placed, place
from gangproof.review.subject import Subject, read
from gangproof.systems import STAND_INS
from model.explore import explore
from model.verdict import Outcome, PropertyVerdict, Verdict
from reference.cluster import Application, Cluster
from reference.cluster.features import RULES, features
from reference.manifests import System
from solver_placement import explain

MOST_CHECKS = 6
MOST_EXPLAINED = 5
"""For so many pending gangs, the oldest, corrections are looked for."""
TIMED_OUT = "placeholder timeout"
"""How the reference begins the reason of a gang that waited for others until its placeholders timed out."""


@dataclass(frozen=True, slots=True)
class Budget:
    """Seconds for each check and for the solver, states for each check."""

    check_seconds: float = 30.0
    max_states: int = 20_000_000
    place_seconds: float = 60.0


@dataclass(frozen=True, slots=True)
class Check:
    """One instance of a spec, explored."""

    abstraction: Abstraction
    verdict: Verdict

    @property
    def unreached(self) -> list[str]:
        """The situations that the spec is about (its `sometimes`) and that never arise in this instance."""
        return [p.name for p in self.verdict.properties if p.outcome is Outcome.VACUOUS and p.kind == "sometimes"]

    @property
    def outcome(self) -> Outcome:
        """The verdict's, but VACUOUS only with something `unreached`. A rule that has no case here, such as one on
        failures where nothing fails, matters to the author of a spec and not to the owner of a cluster."""
        outcome = self.verdict.outcome
        return Outcome.HOLDS if outcome is Outcome.VACUOUS and not self.unreached else outcome

    @property
    def counterexamples(self) -> list[PropertyVerdict]:
        """The violated properties that have a trace, the most telling first."""
        found = [p for p in self.verdict.properties if p.outcome is Outcome.VIOLATED and p.trace is not None]
        return sorted(found, key=lambda p: p is not self.verdict.first_violation)

    def claim(self, name: str) -> str:
        """What a property says; "" for a built-in one."""
        return next((" ".join(p.doc.split()) for p in self.abstraction.machine.properties if p.name == name), "")


@dataclass(frozen=True, slots=True)
class Waiting:
    """A gang that greedy or the optimum leaves out, with the reason of each, or "admitted". Each of ``corrections``
    would make it fit beside what greedy admits."""

    gang: Application
    greedy: str
    optimal: str
    corrections: tuple[str, ...]


@dataclass(frozen=True, slots=True, repr=False)
class Review:
    """The whole page as data. ``cautions`` are reasons to distrust a verdict."""

    subject: Subject
    checks: tuple[Check, ...]
    placed: Placed
    waiting: tuple[Waiting, ...]
    cautions: tuple[str, ...]

    @property
    def decided(self) -> bool:
        """Whether every check has an answer and the best weight is proved."""
        return self.placed.solution.weight_proven and all(c.verdict.outcome is not Outcome.UNKNOWN for c in self.checks)

    def __repr__(self) -> str:
        return f"<Review of {self.subject.title}>"

    def _repr_html_(self) -> str:
        from gangproof.review.page import fragment

        return fragment(self)


def review(
    *paths: str | Path, system: str | None = None, policy: str | None = None, budget: Budget | None = None
) -> Review:
    """Review the cluster in these files and directories.

    ``system`` (a value of `System`) and ``policy`` default to those of the files. Raises InputError for bad input,
    ValueError for an unknown system.
    """
    return build(read([str(path) for path in paths], System(system) if system else None), policy, budget)


def build(
    subject: Subject, policy: str | None = None, budget: Budget | None = None, known: Sequence[Check] = ()
) -> Review:
    """Check, schedule, solve and compare. An instance that is among ``known`` is not explored again."""
    budget, system = budget or Budget(), subject.system
    placed = place(subject.question, policy or STAND_INS.get(system.value, system.value), budget.place_seconds)
    stuck = [gang for gang, reason in placed.greedy.pending.items() if reason.startswith(TIMED_OUT)]
    instances = iter(abstractions(subject, stuck))
    checks: list[Check] = []
    for each in itertools.islice(instances, MOST_CHECKS):
        checks.append(_check(each, budget, [*known, *checks]))
    cautions = [*_cautions(stuck, checks), *placed.cautions]
    cautions += dict.fromkeys(
        c.abstraction.if_violated for c in checks if c.counterexamples and c.abstraction.if_violated
    )
    if (unchecked := next(instances, None)) is not None:
        cautions.append(f"only {MOST_CHECKS} instances are checked: not {unchecked.title}, nor any after it")
    if not checks:
        why = "there is no spec of KAI" if system is System.KAI else "nothing here can run within its limits"
        cautions.append(f"the design is not checked: {why}")
    if policy is None and system.value in STAND_INS:
        cautions.append(f"there is no reference scheduler of {system.value}: {placed.policy} stands in for it")
    return Review(subject, tuple(checks), placed, tuple(_waiting(placed, budget)), tuple(cautions))


def abstractions(subject: Subject, stuck: Sequence[str] = ()) -> Iterable[Abstraction]:
    """The instances of the subject's own spec; ``stuck`` gangs are known to wait for each other."""
    question = subject.question
    if not isinstance(question, Cluster):
        return ray.abstractions(question, subject.kuberay)
    match subject.system:
        case System.YUNIKORN:
            return yunikorn.abstractions(question, stuck)
        case System.VOLCANO:
            return volcano.abstractions(question)
        case System.KUEUE:
            return kueue.abstractions(question)
        case System.KUBERNETES:
            return kubernetes.abstractions(question)
        case System.COSCHEDULING:
            return kubernetes.at_permit(question)
        case System.KAI | System.RAY:
            return ()


def _check(abstraction: Abstraction, budget: Budget, known: Sequence[Check]) -> Check:
    def key(each: Abstraction) -> object:
        return each.command, [sort.names for sort in each.machine.sorts.values()]

    for check in known:
        if key(check.abstraction) == key(abstraction):
            return Check(abstraction, check.verdict)
    verdict = explore(abstraction.machine, max_states=budget.max_states, time_limit=budget.check_seconds)
    return Check(abstraction, verdict)


def _cautions(stuck: Sequence[str], checks: Sequence[Check]) -> Iterator[str]:
    """Gangs that timed out in the schedule although no violation explains it: evidence against a check that holds."""
    explained = {g for c in checks if c.verdict.outcome is Outcome.VIOLATED for g in c.abstraction.gangs}
    for gang in stuck:
        if gang not in explained:
            among = any(gang in c.abstraction.gangs for c in checks)
            why = "its instance shows no violation" if among else "no instance holds it"
            yield (
                f"gang {gang} ended in a placeholder timeout in the greedy schedule, but {why}: "
                "what was left out of the instances may matter here"
            )


def _waiting(placed: Placed, budget: Budget) -> Iterator[Waiting]:
    greedy, optimal = placed.greedy.pending, placed.solution.placement.pending
    gangs = sorted(placed.cluster.applications, key=lambda a: (a.name not in greedy, a.submitted, a.name))
    explainable = not placed.refusals and features(placed.cluster) & RULES <= explain.KNOWS
    explained = [a.name for a in gangs if a.name in greedy][:MOST_EXPLAINED] if explainable else []
    for app in gangs:
        if app.name in greedy or app.name in optimal:
            corrections = _corrections(placed, app.name, budget.place_seconds / 20) if app.name in explained else ()
            yield Waiting(app, greedy.get(app.name, "admitted"), optimal.get(app.name, "admitted"), corrections)


def _corrections(placed: Placed, gang: str, seconds: float) -> tuple[str, ...]:
    found = explain.explain_pending(explain.settled(placed.cluster, placed.greedy, gang), gang, time_limit=seconds)
    if found.status is explain.Status.FITS:
        return ("no limit has to change: there is room, and only the scheduler's policy keeps it out",)
    return tuple(", and ".join(each.steps) for each in found.corrections[:3])

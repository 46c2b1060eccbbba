"""The problems to act on, each with its cause, evidence, cost and fixes. Waiting in turn is not one of them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from gangproof.analysis.diagnosis import BLOCKED, Diagnosis
from gangproof.analysis.support import ON_PURPOSE
from gangproof.analysis.verification import Event, Question, Violation
from gangproof.fixes import Problem
from gangproof.review.build import Review
from gangproof.review.overview import main_resource, with_unit
from gangproof.review.problems import at_risk
from reference.cluster import Cluster, ReasonCode

_EXAMPLES: Final = 2
_TITLES: Final = {
    Question.DEADLOCK: ("Gangs can deadlock", "Gangs are deadlocked"),
    Question.BELOW_MINIMUM: ("A gang can fall below its minimum", "A gang is below its minimum"),
    Question.QUOTA: ("A quota can be exceeded", "A quota is not honoured"),
    Question.NEVER_STARTS: ("A gang can wait forever", "A gang cannot start"),
}
"""For a possible run, and for the snapshot itself."""


@dataclass(frozen=True, slots=True)
class Action:
    """A violated check, or the gangs that are blocked for one cause. ``anchor`` leads to the details."""

    title: str
    cause: str
    evidence: Sequence[str]
    anchor: str
    problem: Problem | None
    """None if no fix was searched for."""
    gangs: tuple[str, ...] = ()
    resource: str = ""
    idle: int = 0
    """The amount of ``resource`` that these gangs hold without working, or that is free and would be theirs."""
    is_present: bool = True
    """False if it takes a certain order of events, or more gangs."""
    question: Question | None = None

    @property
    def cost(self) -> str:
        """``idle`` in words, or the empty string."""
        if not self.idle:
            return ""
        return f"{'leaves' if self.is_present else 'would leave'} {with_unit(self.resource, self.idle)} idle"


def actions(review: Review) -> Iterator[Action]:
    """Yield first the problems that leave resources idle now, and the most costly first."""
    problems = {each.question or each.name: each for each in review.fixes.problems} if review.fixes else {}
    cluster = review.subject.question if isinstance(review.subject.question, Cluster) else review.placed.cluster
    costs = _Costs(cluster)
    found = list(_violated(review, costs, problems))
    found += _blocked(review, costs, problems, {gang for each in found for gang in each.gangs})
    covered = {gang for each in found for gang in each.gangs}
    for risk in at_risk([each for each in review.diagnoses if each.gang not in covered]):
        found.append(Action(risk.title, " ".join(risk.why), (), "gangs", None, risk.gangs, is_present=False))
    yield from sorted(found, key=lambda each: (not (each.is_present and each.idle), -each.idle))
    numbers = {check.result.question: number for number, check in enumerate(review.checks, 1)}
    for result in (each for each in review.lasting if each.violations):
        title, anchor = f"{_TITLES[result.question][0]} when more gangs arrive", f"check-{numbers[result.question]}"
        yield Action(title, result.summary, (), anchor, None, is_present=False)


def _violated(review: Review, costs: _Costs, problems: Mapping[Question | str, Problem]) -> Iterator[Action]:
    for number, check in enumerate(review.checks, 1):
        if (violations := check.result.violations) and not check.repeats(review.checks[: number - 1]):
            first, result = violations[0], check.result
            evidence = [f"{gang}: {reason}" for gang, reason in first.reasons.items()][:_EXAMPLES]
            is_present = first.in_snapshot or (result.question is Question.NEVER_STARTS and not first.steps)
            idle = (
                costs.now(result.gangs)
                if is_present or result.question is Question.NEVER_STARTS
                else costs.after(first)
            )
            title, problem = _TITLES[result.question][first.in_snapshot], problems.get(result.question)
            anchor, idle = f"check-{number}", 0 if result.question is Question.QUOTA else idle
            cost = costs.resource, idle, is_present
            yield Action(title, check.summary, evidence, anchor, problem, result.gangs, *cost, result.question)


def _blocked(
    review: Review, costs: _Costs, problems: Mapping[Question | str, Problem], covered: Collection[str]
) -> Iterator[Action]:
    groups: dict[ReasonCode, list[Diagnosis]] = {}
    for each in (row.diagnosis for row in review.waiting if row.diagnosis and row.gang.name not in covered):
        if each.outlook in BLOCKED and each.reason.code not in ON_PURPOSE:
            groups.setdefault(each.reason.code, []).append(each)
    for code, own in groups.items():
        shown = next((each for each in own if each.gang in problems and problems[each.gang].offered), own[0])
        evidence = [f"Will waiting help? {shown.advice}"]
        if shown.message:
            evidence.append(f"The real scheduler says: {shown.message}")
        title, names = f"{len(own):,} blocked: {code.value.replace('_', ' ')}", tuple(each.gang for each in own)
        cause = f"{shown.gang}: {shown.reason}"
        if len(own) > 1:
            cause = f"for example, {cause}"
        yield Action(title, cause, evidence, "gangs", problems.get(shown.gang), names, costs.resource, costs.now(names))


class _Costs:
    """Counts the GPUs that gangs keep from working, or the CPUs in a cluster without GPUs."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster, self._gangs, self._pods = cluster, cluster.gangs(), cluster.pods_by_gang()
        self.resource = main_resource(cluster)

    def _held(self, gang: str) -> int:
        return sum(pod.resources.amount(self.resource) for pod in self._pods.get(gang, ()))

    def now(self, names: Collection[str]) -> int:
        """Return what the gangs hold, and what they still ask for as far as it is free on nodes that match them."""
        gangs = [self._gangs[name].definition for name in names if name in self._gangs]
        groups = [group for gang in gangs for group in gang.task_groups if group.min_resource.amount(self.resource)]
        held = sum(self._held(gang.name) for gang in gangs)
        asked = sum(group.min_resource[self.resource] * group.max_pods for group in groups)
        rules, free = {group.constraints for group in groups}, self._cluster.free_by_node()
        nodes = [n for n in self._cluster.nodes if any(not n.why_not_selected(each) for each in rules)]
        return held + min(max(asked - held, 0), sum(max(free[n.name].amount(self.resource), 0) for n in nodes))

    def after(self, violation: Violation) -> int:
        """Return what the gangs of a counterexample hold at its end."""
        held = Counter({name: self._held(name) for name in violation.reasons})
        for step in violation.steps:
            for name in (each for each in step.gangs if each in held and each in self._gangs):
                sizes = {g.name: g.min_resource.amount(self.resource) for g in self._gangs[name].definition.task_groups}
                amount = len(step.nodes) * sizes.get(step.task_group, max(sizes.values(), default=0))
                if step.event is Event.TIMEOUT:
                    held[name] = 0
                elif step.event in (Event.BIND, Event.EVICT):
                    held[name] += amount if step.event is Event.BIND else -amount
        return sum(max(each, 0) for each in held.values())

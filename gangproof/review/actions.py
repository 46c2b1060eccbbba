"""The problems to act on, each with its cause, evidence, cost and fixes. Waiting in turn is not one of them."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final, NamedTuple

from gangproof.analysis.diagnosis import BLOCKED, Diagnosis
from gangproof.analysis.support import ON_PURPOSE
from gangproof.analysis.verification import Event, Question, Violation
from gangproof.review.build import Review
from gangproof.review.fixes.results import Problem
from gangproof.review.loops import loop_ending, loop_title
from gangproof.review.overview import main_resource, with_unit
from gangproof.review.problems import at_risk
from reference.cluster import Cluster, ReasonCode


class _Title(NamedTuple):
    in_some_run: str
    in_snapshot: str


_TITLES: Final = {
    Question.DEADLOCK: _Title("Gangs can deadlock", "Gangs are deadlocked"),
    Question.BELOW_MINIMUM: _Title("A gang can fall below its minimum", "A gang is below its minimum"),
    Question.QUOTA: _Title("A quota can be exceeded", "A quota is not honoured"),
    Question.NEVER_STARTS: _Title("A gang can wait forever", "A gang cannot start"),
}
_GANGS_IN_EVIDENCE: Final = 2
"""Enough to show both sides of a deadlock. The check's own section has the details."""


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
    held: int = 0
    """The part of ``idle`` that the gangs hold."""

    @property
    def cost(self) -> str:
        """``idle`` and its parts in words, or the empty string."""
        if not self.idle:
            return ""
        idle, held, free = (with_unit(self.resource, n) for n in (self.idle, self.held, self.idle - self.held))
        text = f"{'leaves' if self.is_present else 'would leave'} {idle} idle"
        if not self.held:
            return f"{text}, which the waiting gangs ask for and the nodes have free"
        if self.held == self.idle:
            return f"{text}, which the waiting gangs hold without working"
        return (
            f"{text}: the waiting gangs hold {held} without working, and ask for {free} more that the nodes have free"
        )


def actions(review: Review) -> Iterator[Action]:
    """Yield first the problems that leave resources idle now, and the most costly first."""
    searched = review.fixes.problems if review.fixes else ()
    problems = {problem.question or problem.name: problem for problem in searched}
    cluster = review.subject.question if isinstance(review.subject.question, Cluster) else review.placed.cluster
    costs = _Costs(cluster)
    # A gang that an earlier kind of problem covers is not listed again.
    found = list(_violated_checks(review, problems))
    found += _blocked_gangs(review, costs, problems, covered=_gangs_of(found))
    found += _loops(review, covered=_gangs_of(found))
    found += _gangs_at_risk(review, covered=_gangs_of(found))
    yield from sorted(found, key=_urgency, reverse=True)
    yield from _violated_with_more_gangs(review)


def _gangs_of(found: Sequence[Action]) -> set[str]:
    return {gang for action in found for gang in action.gangs}


def _urgency(action: Action) -> tuple[bool, int]:
    is_idle_now = action.is_present and action.idle > 0
    return is_idle_now, action.idle


def _violated_checks(review: Review, problems: Mapping[Question | str, Problem]) -> Iterator[Action]:
    for number, check in enumerate(review.checks, 1):
        if not check.result.violations or check.repeats(review.checks[: number - 1]) is not None:
            continue
        question, costs = check.result.question, _Costs(check.cluster)
        violation = check.result.violations[0]
        never_starts = question is Question.NEVER_STARTS
        if question is Question.QUOTA:
            idle = held = 0  # pods beyond a quota do work
        elif violation.in_snapshot or never_starts:
            idle, held = costs.idle_now(check.result.gangs), costs.held_now(check.result.gangs)
        else:
            idle = held = costs.held_after(violation)
        yield Action(
            title=_TITLES[question].in_snapshot if violation.in_snapshot else _TITLES[question].in_some_run,
            cause=check.summary,
            evidence=[f"{gang}: {reason}" for gang, reason in violation.reasons.items()][:_GANGS_IN_EVIDENCE],
            anchor=f"check-{number}",
            problem=problems.get(question),
            gangs=check.result.gangs,
            resource=costs.resource,
            idle=idle,
            held=held,
            is_present=violation.in_snapshot or (never_starts and not violation.steps),
            question=question,
        )


def _blocked_gangs(
    review: Review, costs: _Costs, problems: Mapping[Question | str, Problem], covered: Collection[str]
) -> Iterator[Action]:
    """Yield one action for each cause. Its example is a gang that has a fix, if there is one."""
    by_cause: dict[ReasonCode, list[Diagnosis]] = {}
    for diagnosis in (row.diagnosis for row in review.waiting if row.gang.name not in covered):
        if diagnosis and diagnosis.outlook in BLOCKED and diagnosis.reason.code not in ON_PURPOSE:
            by_cause.setdefault(diagnosis.reason.code, []).append(diagnosis)
    fixable = {name for name, problem in problems.items() if problem.offered}
    for code, diagnoses in by_cause.items():
        gangs = tuple(diagnosis.gang for diagnosis in diagnoses)
        example = next((diagnosis for diagnosis in diagnoses if diagnosis.gang in fixable), diagnoses[0])
        cause = f"{example.gang}: {example.reason}"
        evidence = [f"Will waiting help? {example.advice}"]
        if example.message:
            evidence.append(f"The real scheduler says: {example.message}")
        yield Action(
            title=f"{len(gangs):,} blocked: {code.value.replace('_', ' ')}",
            cause=f"for example, {cause}" if len(gangs) > 1 else cause,
            evidence=evidence,
            anchor="gangs",
            problem=problems.get(example.gang),
            gangs=gangs,
            resource=costs.resource,
            idle=costs.idle_now(gangs),
            held=costs.held_now(gangs),
        )


def _loops(review: Review, covered: set[str]) -> Iterator[Action]:
    for loop in review.loops:
        if covered.isdisjoint(loop.gangs):
            title = "Gangs are in an eviction loop" if loop.is_present else "Gangs can get into an eviction loop"
            cause = f"{loop_title(loop)}. {loop_ending(loop)}"
            yield Action(title, cause, (), anchor="gangs", problem=None, gangs=loop.gangs, is_present=loop.is_present)


def _gangs_at_risk(review: Review, covered: Collection[str]) -> Iterator[Action]:
    for risk in at_risk([diagnosis for diagnosis in review.diagnoses if diagnosis.gang not in covered]):
        cause = " ".join(risk.why)
        yield Action(risk.title, cause, evidence=(), anchor="gangs", problem=None, gangs=risk.gangs, is_present=False)


def _violated_with_more_gangs(review: Review) -> Iterator[Action]:
    anchors = {check.result.question: f"check-{number}" for number, check in enumerate(review.checks, 1)}
    for result in review.lasting:
        if result.violations:
            title = f"{_TITLES[result.question].in_some_run} when more gangs arrive"
            anchor = anchors[result.question]
            yield Action(title, result.summary, evidence=(), anchor=anchor, problem=None, is_present=False)


class _Costs:
    """Counts the GPUs that gangs keep from working, or the CPUs in a cluster without GPUs."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._gangs = cluster.gangs()
        self._pods = cluster.pods_by_gang()
        self.resource = main_resource(cluster)

    def idle_now(self, names: Collection[str]) -> int:
        """Return what the gangs hold, and what they still ask for as far as it is free on nodes that match them.

        For example, a gang holds 4 of its 16 GPUs, and 6 more are free. It leaves 10 idle.
        """
        gangs = [self._gangs[name].definition for name in names if name in self._gangs]
        groups = [group for gang in gangs for group in gang.task_groups if group.min_resource.amount(self.resource)]
        held = self.held_now(names)
        asked = sum(group.min_resource[self.resource] * group.max_pods for group in groups)
        rules = {group.constraints for group in groups}
        matching = [node for node in self._cluster.nodes if any(not node.why_not_selected(rule) for rule in rules)]
        free_by_node = self._cluster.free_by_node()
        free = sum(max(free_by_node[node.name].amount(self.resource), 0) for node in matching)
        missing = max(asked - held, 0)
        return held + min(missing, free)

    def held_after(self, violation: Violation) -> int:
        """Return what the gangs of a counterexample hold at its end."""
        held = {gang: self.held_now([gang]) for gang in violation.reasons}
        for step in violation.steps:
            for gang in step.gangs:
                if gang not in held or gang not in self._gangs:
                    continue
                amount = len(step.nodes) * self._pod_size(gang, step.task_group)
                if step.event is Event.BIND:
                    held[gang] += amount
                elif step.event is Event.EVICT:
                    held[gang] -= amount
                elif step.event is Event.TIMEOUT:
                    held[gang] = 0
        return sum(max(amount, 0) for amount in held.values())

    def held_now(self, names: Collection[str]) -> int:
        """Return what the gangs hold in the snapshot."""
        return sum(pod.resources.amount(self.resource) for name in names for pod in self._pods.get(name, ()))

    def _pod_size(self, gang: str, task_group: str) -> int:
        """If the step names none of the gang's task groups, assume its largest pod."""
        groups = self._gangs[gang].definition.task_groups
        sizes = {group.name: group.min_resource.amount(self.resource) for group in groups}
        return sizes.get(task_group, max(sizes.values(), default=0))

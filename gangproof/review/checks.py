"""A verification result as a check of the review, with its counterexample as a trace that charts and JSON can show."""

from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field
from functools import cached_property
from typing import Final

from gangproof.analysis.verification import Event, Result, Violation
from gangproof.analysis.verification import Verdict as ClusterVerdict
from gangproof.runtime.deadline import StopReason
from gangproof.runtime.diagnostic import Diagnostic
from model.results.trace import Step, Trace, Value
from model.results.verdict import Coverage, Outcome, PropertyVerdict, Verdict
from reference.cluster import Cluster
from reference.dynamics.events import Step as ClusterStep
from reference.errors import sample

NO_GANGS: Final = "no gangs"
MAX_CHARTED: Final = 8
"""A trace follows this many gangs. With more nodes than this, it adds up their pods."""
_STATES: Final = {
    Event.ARRIVE: "arrived",
    Event.ENQUEUE: "enqueued",
    Event.FINISH: "finished",
    Event.TIMEOUT: "timed out",
}


_Cell = tuple[str, str]
"""A gang, and the name of one of its counts in the trace."""


@dataclass(frozen=True)
class Check:
    """One question about ``cluster`` that was decided, or ran out of budget. It is true only if it holds."""

    result: Result
    cluster: Cluster = field(repr=False)
    system: str
    is_drawn: bool = False
    """Whether the result is about drawn workloads, and not about the gangs of the input."""
    has_passed: bool = False
    """Whether drawn workloads have tested it without a violation. That is no proof, so its outcome is UNKNOWN."""
    has_no_gangs: bool = False
    """Whether there was nothing to judge, on one side of a comparison. Its outcome is UNKNOWN too."""

    def __bool__(self) -> bool:
        return self.outcome is Outcome.HOLDS

    @property
    def word(self) -> str:
        """The outcome as the answer shows it, which may also be ``passed`` or ``no gangs``."""
        if self.has_no_gangs:
            return NO_GANGS
        return "passed" if self.has_passed else self.outcome.value

    @property
    def title(self) -> str:
        """The name of the question."""
        return self.result.question.title

    @property
    def outcome(self) -> Outcome:
        """HOLDS, VIOLATED or UNKNOWN."""
        is_checked = self.result.verdict is not ClusterVerdict.NOT_CHECKED
        return Outcome(self.result.verdict.value) if is_checked else Outcome.UNKNOWN

    @property
    def summary(self) -> str:
        """The reason for the outcome, marked if it does not depend on the workload."""
        return self.result.summary + (
            " (also for future gangs that need all their pods)" if self.result.by_design else ""
        )

    def repeats(self, earlier: Iterable[Check]) -> Check | None:
        """Return the earlier check whose violations have the same gangs and reasons, as after a deadlock."""
        own = [each.reasons for each in self.result.violations]
        same = (check for check in earlier if [each.reasons for each in check.result.violations] == own)
        return next(same, None) if own and all(own) else None

    @cached_property
    def verdict(self) -> Verdict:
        """The result in the form that ``gangproof check`` uses. Its state counters are 0."""
        result, is_decided = self.result, self.outcome is not Outcome.UNKNOWN
        trace = trace_of(self.cluster, result.violations[0]) if result.violations else None
        only = PropertyVerdict(result.question.value, "always", self.outcome, self.summary, trace)
        coverage = Coverage(0, 0, 0, {}, is_decided, None if is_decided else self._stop)
        return Verdict(self.system, {}, (only,), coverage)

    @property
    def _stop(self) -> Diagnostic:
        """Why there is no verdict. ``check`` knows only the limits of a search, so any other doubt is GAVE_UP."""
        code = self.result.doubt.code if self.result.doubt else None
        return Diagnostic(code if isinstance(code, StopReason) else StopReason.GAVE_UP, self.result.summary)

    @property
    def counterexamples(self) -> list[PropertyVerdict]:
        """The violated property with the trace of its first violation, or nothing."""
        return [each for each in self.verdict.properties if each.trace is not None]

    def claim(self, name: str) -> str:
        """Return the statement of the property ``name``, or "" if this check is about another."""
        return self.result.question.claim if name == self.result.question.value else ""


def trace_of(cluster: Cluster, violation: Violation) -> Trace:
    """Return the state of the main gangs, and their pods on each node, after every step."""
    acting = (step.gangs[0] for step in violation.steps if step.nodes)
    gangs = list(dict.fromkeys([*violation.reasons, *acting]))[:MAX_CHARTED]
    bound = [pod for pod in cluster.running if pod.application in gangs]
    nodes = {pod.node for pod in bound} | {node for step in violation.steps for node in step.nodes}

    def cell(gang: str, node: str, is_placeholder: bool) -> _Cell:
        where = node if len(nodes) <= MAX_CHARTED else "all nodes"
        return gang, f"{'placeholders' if is_placeholder else 'pods'}[{gang}, {where}]"

    counts = Counter(cell(pod.application, pod.node, pod.is_placeholder) for pod in bound)
    counts.update(
        {cell(s.gangs[0], n, s.placeholders): 0 for s in violation.steps if s.gangs[0] in gangs for n in s.nodes}
    )
    states = dict.fromkeys(gangs, "none")

    def current() -> dict[str, Value]:
        return {**{f"state[{gang}]": state for gang, state in states.items()}, **{c: n for (_, c), n in counts.items()}}

    initial, steps = current(), []
    for step in violation.steps:
        for gang in states.keys() & step.gangs:
            states[gang] = _STATES.get(step.event, states[gang])
            if step.event in (Event.FINISH, Event.TIMEOUT):
                counts.subtract({key: count for key, count in counts.items() if key[0] == gang})
            for node in step.nodes:
                _count_pod(counts, step, cell(gang, node, True), cell(gang, node, False))
        named = list(dict.fromkeys(step.nodes))
        if named and len(nodes) > MAX_CHARTED:
            named = ["all nodes"]
        arguments = [("gang", sample(list(step.gangs), 3)), *((f"node{i}", node) for i, node in enumerate(named, 1))]
        steps.append(Step(step.event.value, tuple(arguments), current()))
    return Trace(initial, tuple(steps))


def _count_pod(counts: Counter[_Cell], step: ClusterStep, placeholders: _Cell, pods: _Cell) -> None:
    """Apply a step to the counts of one gang on one node."""
    if step.event is not Event.POD_END and not step.placeholders and counts[placeholders]:  # replaced or evicted
        counts.update({placeholders: -1, pods: int(step.event is not Event.EVICT)})
    else:
        counts[placeholders if step.placeholders else pods] += 1 if step.event is Event.BIND else -1

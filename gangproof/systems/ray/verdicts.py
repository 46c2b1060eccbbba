"""The four questions about a Ray cluster."""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from gangproof.analysis.diagnosis import Outlook
from gangproof.analysis.doubt_kinds import DoubtCode
from gangproof.analysis.verification.results import Event, Question, Result, Step, Verdict, Verification, Violation
from gangproof.runtime.diagnostic import Diagnostic
from gangproof.systems.ray.demand import CONSTRAINT, RayAnalysis
from gangproof.systems.ray.forecast import Fate, Starts, describe
from reference.cluster import Caveat, Reason, ReasonCode
from reference.cluster.reasons import CaveatCode
from reference.errors import series
from reference.schedulers.ray.dynamics import Kind
from reference.schedulers.ray.node import TerminationCause

_EVENTS = {Kind.START: Event.BIND, Kind.SCALE: Event.ARRIVE, Kind.FINISH: Event.FINISH, Kind.TIMEOUT: Event.TIMEOUT}


def verify_ray(analysis: RayAnalysis, caveats: Iterable[Caveat] = ()) -> Verification:
    """Answer the questions for every order in which demand starts, work ends and idle nodes time out."""
    verifier = _Verifier(analysis, (*caveats, *analysis.caveats))
    results = (verifier.deadlock(), verifier.below_minimum(), verifier.limits(), verifier.never_starts())
    return Verification("ray", "ray", results)


class _Verifier:
    def __init__(self, analysis: RayAnalysis, caveats: tuple[Caveat, ...]) -> None:
        self._analysis, self._caveats, dynamics = analysis, caveats, analysis.dynamics
        self._fates = {each.name: analysis.fate(i) for i, each in enumerate(dynamics.demands)}
        self._index = {each.name: i for i, each in enumerate(dynamics.demands)}
        self._pending = {each.gang: each for each in analysis.pending}
        self._holders = sorted(dynamics.holders(dynamics.initial))

    def deadlock(self) -> Result:
        """Only groups that have lost a node hold bundles while they wait."""
        violations, alone = [], self._analysis.forecast.alone
        could = {n for n in self._holders if alone(self._index[n]).fate(self._index[n]).starts is not Starts.NEVER}
        if len(self._holders) > 1:
            for names in self._analysis.forecast.left_waiting():
                if len(names) > 1 and names & could and all(self._is_lost(name) for name in names):
                    text = f"{series(sorted(names))} have each lost a node, and keep bundles that the others need"
                    violations.append(self._violation(text, sorted(names)))
                    break
        proof = "placement groups start whole, and none that is being rescheduled is blocked by another"
        return self._result(Question.DEADLOCK, violations, self._doubts_about_holders(2), proof)

    def below_minimum(self) -> Result:
        """A group that is never completed again keeps running with the bundles that it has."""
        violations = [
            self._violation(f"{name} has lost a node and keeps its other bundles, but may never get the rest", [name])
            for name in self._holders
            if self._is_lost(name)
        ]
        holdings = self._analysis.dynamics.initial.holdings
        for name, nodes in self._analysis.losing_groups.items():
            if any(each.owner == name and each.node not in nodes for each in holdings):
                text = (
                    f"{name} loses its bundles on {series(nodes)}, which the autoscaler terminates, and keeps the rest"
                )
                violations.append(Violation(text, {name: Reason(text, ReasonCode.PREEMPTED)}, states_reason=True))
        proof = "placement groups start whole, and each that has lost a node gets its bundles back"
        return self._result(Question.BELOW_MINIMUM, violations, self._doubts_about_holders(1), proof)

    def limits(self) -> Result:
        """The maxima play the part of quotas, and the minima and request_resources that of guarantees."""
        request, reply, texts = self._analysis.request, self._analysis.reply, []
        heads = {each.node_type for each in reply.nodes if each.is_head}
        least = sum(max(each.min_workers, name in heads) for name, each in request.node_types.items())
        if request.max_num_nodes is not None and least > request.max_num_nodes:
            texts.append(f"the minima need {least} nodes, but the cluster may have {request.max_num_nodes}")
        causes = (TerminationCause.MAX_NUM_NODE_PER_TYPE, TerminationCause.MAX_NUM_NODES)
        if excess := [each.instance for each in reply.to_terminate if each.instance and each.cause in causes]:
            texts.append(f"there are more nodes than max_workers allows, so the autoscaler terminates {series(excess)}")
        doubts = list(filter(None, [self._analysis.doubt_about_constraint]))
        if not (reply.constraint_is_met or doubts):
            texts.append("the node types and their limits cannot provide all of request_resources")
        proof = "the nodes are within max_workers, and the minima and request_resources can be met"
        return self._result(Question.QUOTA, [Violation(each, in_snapshot=True) for each in texts], doubts, proof)

    def never_starts(self) -> Result:
        """Tasks inside placement groups and groups of unknown shape count too."""
        lost = [name for name in self._fates if self._is_lost(name)]
        others = [each for name, each in self._pending.items() if name not in self._fates and name != CONSTRAINT]
        lost += [each.gang for each in others if each.outlook in (Outlook.NEVER, Outlook.STUCK)]
        doubts = [f"{name}: {doubt}" for name, (_, doubt) in self._fates.items() if doubt]
        unsure = (each for each in self._pending.values() if each.outlook is Outlook.UNKNOWN)
        doubts += [f"{each.gang}: {each.reason}" for each in unsure]
        violations = [self._never_starts(name) for name in lost]
        proof = "all demand starts within the autoscaler's limits, in whatever order the running work ends"
        return self._result(
            Question.NEVER_STARTS, violations, doubts, proof if self._fates or others else "nothing waits"
        )

    def _is_lost(self, name: str) -> bool:
        return self._fates[name][0].starts in (Starts.NEVER, Starts.SOMETIMES)

    def _doubts_about_holders(self, least: int) -> Iterator[str]:
        analysis, export = self._analysis, self._analysis.export
        if analysis.losing_groups:
            yield f"{series(list(analysis.losing_groups))} will lose bundles and be rescheduled"
        if analysis.unknown_holders and len(self._holders) + len(analysis.unknown_holders) >= least:
            yield f"it is not known whether {series(analysis.unknown_holders)} can get the bundles that were lost"
        if len(self._holders) >= least:
            yield from (f"{name}: {doubt}" for name in self._holders if (doubt := self._fates[name][1]))
        may_hide = export.hides_nodes or (export.is_status and export.lasting_work and not export.names)
        if may_hide and len(analysis.request.gangs) + len(export.unknown) >= least:
            yield "the input does not show which pending groups hold bundles; `gangproof snapshot --ray ADDRESS` does"

    def _reason(self, name: str) -> Reason:
        return self._pending[name].reason if name in self._pending else Reason("other demand can take its nodes first")

    def _never_starts(self, name: str) -> Violation:
        return replace(self._violation(f"{name} may never start: {self._reason(name)}", [name]), states_reason=True)

    def _violation(self, summary: str, names: list[str]) -> Violation:
        fates = [self._fates[name][0] if name in self._fates else Fate(Starts.NEVER) for name in names]
        events = max((each.bad for each in fates), key=len)
        steps = tuple(Step(_EVENTS[each.kind], (each.subject or "autoscaler",), describe(each)) for each in events)
        reasons = {name: self._reason(name) for name in names}
        resources = {str(each.details["resource"]) for each in reasons.values() if "resource" in each.details}
        return Violation(summary, reasons, steps, resources=tuple(sorted(resources)), in_snapshot=not steps)

    def _result(self, question: Question, violations: list[Violation], doubts: Iterable[str], proof: str) -> Result:
        if violations:
            summary = Result.violated(question, *violations).summary
            return Result(question, Verdict.VIOLATED, summary, violations=tuple(violations), caveats=self._caveats)
        cut = (
            each.text
            for each in self._caveats
            if each.code is CaveatCode.PARTIAL_RAY_LIST and question is not Question.QUOTA
        )
        if doubt := next(iter((*doubts, *cut)), ""):
            return Result.unknown(question, Diagnostic(DoubtCode.RAY_DEMAND, doubt), caveats=self._caveats)
        return Result(question, Verdict.HOLDS, proof, caveats=self._caveats)

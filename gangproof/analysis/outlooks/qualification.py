"""Turns an outlook in the model into one for the real cluster, by allowing for what the model leaves out.

The caveats of the input say what that is. For example, a gang starts in every run of the model, but an admission
policy that we cannot evaluate may refuse its pods. Its outlook is then not ``wait``, but "It starts, provided that
policy P admits it". Likewise ``never`` becomes ``unknown`` if an autoscaler may add the nodes that the gang lacks.
"""

from dataclasses import replace
from functools import cached_property
from typing import Final

from gangproof.analysis import advice
from gangproof.analysis.conditions import Condition
from gangproof.analysis.doubts import StartDoubts
from gangproof.analysis.node_pools import NodePools
from gangproof.analysis.outlook_results import Outlook, OutlookAnswer
from gangproof.analysis.outlooks.examination import CONDITIONAL_CAVEATS
from gangproof.analysis.outlooks.present import Present
from gangproof.analysis.policies import admission_conditions
from gangproof.analysis.profiles.registry import stand_in_caveats
from gangproof.analysis.separate_jobs import SeparateJobs
from gangproof.analysis.support import Support
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget
from gangproof.analysis.verification.leaks import possible_leaks
from gangproof.analysis.verification.runs import cause_of
from gangproof.runtime.english import capitalised
from reference.cluster import Reason, ReasonCode
from reference.cluster.reasons import CaveatCode
from reference.dynamics import State
from reference.dynamics.workloads import SPARK

_HARD_LIMITS: Final = (ReasonCode.NO_NODE_FITS, ReasonCode.NO_TOPOLOGY_DOMAIN, ReasonCode.QUOTA)
"""The causes that hold under any scheduler."""


class Qualification:
    """Qualifies outlooks by ``support``, which has the caveats of the input and of all runs. Raises Exhausted."""

    def __init__(
        self, analysis: Analysis, present: Present, support: Support, pools: NodePools, budget: Budget
    ) -> None:
        self._analysis = analysis
        self._model = analysis.model
        self._present = present
        self._support = support
        self._pools = pools
        self._budget = budget
        self._separate_jobs = SeparateJobs(analysis, budget)

    def qualified(self, name: str, answer: OutlookAnswer, cause: Reason) -> OutlookAnswer:
        """Return the answer that the input supports."""
        claimed = Outlook.WAIT if answer.provided else answer.likely or answer.outlook
        doubt = self._doubts.against(name) if claimed is Outlook.WAIT else None
        if doubt:
            hold = self._present.holds.get(name)
            if hold is not None and not self._may_outlast(name, hold):
                return OutlookAnswer(Outlook.EXTERNAL, advice.next_step(hold))
            if (answer.likely and not answer.provided) or self._unconditional_doubts.against(name):
                return OutlookAnswer.in_doubt("In gangproof's model it starts after other work finishes", doubt)
            answer = self._conditional_start(name, answer)
        elif answer.provided and self._doubts.unsure != self._unconditional_doubts.unsure:
            assumed_by_proof = (*self._no_leaks, *self._all_admitted)
            answer = replace(answer, provided=(*answer.provided, *assumed_by_proof))

        if claimed in (Outlook.NEVER, Outlook.STUCK):
            if unknown := self._against_refusal(name, claimed, cause):
                return unknown
            answer = self._with_own_timeout(name, answer)

        for stand_in in stand_in_caveats(self._analysis.cluster, self._analysis.policy):
            if claimed is not Outlook.UNKNOWN and not self._needs_no_scheduler(name, answer.outlook):
                text = f"Unknown. That depends on the scheduler's own rules, and {stand_in.text}."
                return OutlookAnswer(Outlook.UNKNOWN, text)
        return answer

    def _against_refusal(self, name: str, claimed: Outlook, cause: Reason) -> OutlookAnswer | None:
        """Return UNKNOWN if a gang that stays pending in the model may start."""
        is_hopeless = claimed is Outlook.NEVER
        awaited = self._pools.awaited(name, alone=is_hopeless)
        if awaited:
            return OutlookAnswer(Outlook.UNKNOWN, f"Only with more nodes. {capitalised(awaited)}.")
        support = self._separate_jobs.narrowed(self._support, name, self._witness(name, claimed))
        doubt = support.against_refusal(name, cause, is_hopeless=is_hopeless)
        return OutlookAnswer.in_doubt("In gangproof's model it stays pending", doubt) if doubt else None

    def _with_own_timeout(self, name: str, answer: OutlookAnswer) -> OutlookAnswer:
        """Add how the gang's own timeout ends its wait."""
        ending = advice.end_of_wait(self._present.timers_of(name), self._present.as_read[name].definition.style)
        if ending and name not in (*answer.after_timeouts, *self._model.overdue):
            return replace(answer, advice=f"{answer.advice} {ending}", times_out=True)
        return answer

    def _witness(self, name: str, outlook: Outlook) -> State | None:
        """Return the state that shows a refusal. NEVER says that the gang waits even without the other work."""
        bad = self._analysis.starts.bad.get(name)
        if bad is None:
            return None
        return self._analysis.alone(name, self._budget) if outlook is Outlook.NEVER else bad.state

    def _conditional_start(self, name: str, answer: OutlookAnswer) -> OutlookAnswer:
        """Add the conditions that lift the doubts about a start."""
        own_caveats = list(self._support.blocking(name))
        provided = [*answer.provided, *admission_conditions(own_caveats)]
        if self._all_admitted and self._doubts.is_behind_unsure(name):
            named = {caveat.text for caveat in own_caveats}
            others = (caveat for caveat in self._doubts.caveats if caveat.text not in named)
            provided += admission_conditions(others, "the other gangs")
        text = "It starts." if answer.provided or self._present.starts_now(name) else advice.AFTER_OTHERS
        if self._no_leaks:
            text = f"A PodGroup without pods may keep its quota. {advice.AFTER_OTHERS}"
        return OutlookAnswer(Outlook.UNKNOWN, text, provided=(*provided, *self._no_leaks))

    def _may_outlast(self, name: str, hold: Reason) -> bool:
        """Return whether a hold ends by itself when other work does.

        Finished pods leave every ResourceQuota but ``count/pods``. A refused Spark driver does not wait for that.
        """
        gang = self._present.state.gangs.get(name, self._present.as_read[name])
        lacks_driver = self._model.workloads[gang.workload].kind == SPARK and not (gang.pods or gang.waiting)
        return hold.code is ReasonCode.QUOTA and hold.details.get("resource") != "count/pods" and not lacks_driver

    def _needs_no_scheduler(self, name: str, outlook: Outlook) -> bool:
        """Return whether an outlook follows from the sizes of pods, nodes and maxima, as a stand-in's must."""
        if outlook is Outlook.WAIT:
            return name not in self._analysis.proofs.may_wait(self._budget)
        if outlook is Outlook.NEVER:  # the real scheduler might evict or move the services in its queues
            alone = self._analysis.alone(name, self._budget)
            has_services = any(pod.application != name for pod in alone.pods.values())
            return cause_of(alone, name).code in _HARD_LIMITS and not has_services
        return outlook is Outlook.EXTERNAL

    @cached_property
    def _doubts(self) -> StartDoubts:
        return StartDoubts(self._analysis, self._support, self._budget)

    @cached_property
    def _unconditional_doubts(self) -> StartDoubts:
        """The doubts that no stated condition can lift."""
        return StartDoubts(self._analysis, self._support.without(*CONDITIONAL_CAVEATS), self._budget)

    @cached_property
    def _no_leaks(self) -> tuple[Condition, ...]:
        """The conditions that no PodGroup keeps its quota after its pods have gone."""
        if not any(caveat.code is CaveatCode.LEAKED_GROUP for caveat in self._doubts.caveats):
            return ()
        return tuple(dict.fromkeys(possible_leaks(self._model).values()))

    @cached_property
    def _all_admitted(self) -> tuple[Condition, ...]:
        return admission_conditions(self._doubts.caveats, "the other gangs")

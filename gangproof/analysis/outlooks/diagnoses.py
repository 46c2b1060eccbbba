"""Sorts the gangs that lack pods into those that start now and those that are pending, and diagnoses the latter.

A gang is *admitted*, that is listed as starting now, only if it passes three tests. `Outlooks._why_pending` applies
them in turn:

1. It gets its minimum in the likeliest run of the model (`Present.starts_now`).
2. Other orders of events do not stand in its way. If two new gangs each need the whole quota, the scheduler may see
   either first. A gang for which this may matter is *racing* (examination.py), and needs a closer look.
3. No caveat, such as a setting that we do not model, puts its start in the real cluster in doubt (`start_status`).

Any other gang gets a `Diagnosis`: why it waits, who holds what it lacks, and its outlook, which says whether waiting
will help.
"""

# float: seconds only
import contextlib
from collections import Counter
from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from functools import cached_property
from typing import Final

from gangproof.analysis import advice
from gangproof.analysis.conditions import Condition
from gangproof.analysis.holders import MAX_HOLDERS, Holders
from gangproof.analysis.losses import lost_work
from gangproof.analysis.node_pools import NodePools
from gangproof.analysis.one_order import failing_starts
from gangproof.analysis.outlook_results import Diagnosis, Outlook, OutlookAnswer, Prospects
from gangproof.analysis.outlooks.examination import Examination, examine
from gangproof.analysis.outlooks.in_the_model import ModelOutlooks
from gangproof.analysis.outlooks.present import MAY_BE_OVERTAKEN, Present
from gangproof.analysis.outlooks.qualification import Qualification
from gangproof.analysis.policies import POLICY_CODES, admission_conditions
from gangproof.analysis.samples import PoolSamples, by_pool
from gangproof.analysis.start_status import start_status
from gangproof.analysis.support import Support, is_permanent
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted
from reference.cluster import Assignment, Caveat, Effect, Placement, Reason, ReasonCode
from reference.cluster.reasons import MAY_EXIST, CaveatCode
from reference.dynamics import Event, Timer
from reference.dynamics.pods import is_held
from reference.dynamics.scheduler import TimerKind

_MAX_STATES: Final = 10**9
"""Only time limits the search for outlooks."""


class Outlooks:
    """The outlooks of one analysis, within one time limit."""

    def __init__(self, analysis: Analysis, time_limit: float) -> None:
        self._analysis = analysis
        self._model = analysis.model
        self._present = Present(analysis)
        self._budget = Budget(time_limit, _MAX_STATES)
        analysis.contradictions(self._budget)
        self._support = analysis.support
        self._holders = Holders(self._present.state)
        self._pools = NodePools(analysis, self._budget)

    def prospects(self, only: Collection[str] | None = None) -> Prospects:
        """Diagnose all gangs that lack pods, or ``only`` those."""
        analysis, present = self._analysis, self._present
        lacking = (name for name, gang in present.as_read.items() if gang.lacks_pods or name in present.state.looping)
        names = sorted(name for name in lacking if only is None or name in only)
        waiting = [name for name in analysis.waiting() if name in names]
        likely_starters = {name for name in names if present.starts_now(name)}

        found = examine(analysis, present, self._budget, waiting, likely_starters)
        self._support = analysis.support  # the runs add caveats
        in_the_model = ModelOutlooks(analysis, present, found, self._budget)
        qualification = Qualification(analysis, present, self._support, self._pools, self._budget)

        def answer_for(name: str) -> OutlookAnswer:
            return self._answer(name, in_the_model, qualification, is_waiting=name in waiting)

        owners = analysis.cluster.owners()
        pending = []
        for name in names:
            diagnosis = self._why_pending(name, found, answer_for, is_likely_starter=name in likely_starters)
            if diagnosis:
                pending.append(replace(diagnosis, owner=owners.get(name)))

        admitted = likely_starters - {diagnosis.gang for diagnosis in pending}
        caveats = self._caveats(admitted)
        samples = self._samples(pending, waiting)
        return Prospects(
            placement=self._placement(admitted),
            pending=tuple(pending),
            caveats=caveats,
            first_cycle=analysis.first_cycle,
            timed_out=self._budget.timed_out,
            samples=samples,
        )

    def without_outlook(self, name: str) -> Diagnosis:
        """Diagnose a gang that does not start now, without the search for whether it starts later."""
        return self._with_status(self._diagnosis(name, self._present.cause(name), OutlookAnswer(Outlook.UNKNOWN, "")))

    # One gang

    def _why_pending(
        self, name: str, found: Examination, answer_for: Callable[[str], OutlookAnswer], *, is_likely_starter: bool
    ) -> Diagnosis | None:
        """Return the diagnosis for the first of the three tests that a gang fails, or None if it is admitted."""
        if not is_likely_starter:
            return self._pending_in_model(name, answer_for(name), is_likely_starter=False)
        if name in found.racing:
            answer = answer_for(name)
            starts_in_every_run = answer.outlook is Outlook.WAIT  # though perhaps not at once
            if not starts_in_every_run or self._may_be_delayed(name, found):
                return self._pending_in_model(name, answer, is_likely_starter=True)
        return self._doubtful_start(name)

    def _may_be_delayed(self, name: str, found: Examination) -> bool:
        """Return whether another order of events is known to keep a racing gang from starting at once.

        It may depend on which victims of an eviction stop first, or another gang may overtake it. The latter counts
        only if `gangproof snapshot` has collected the input, which is when it has ``taken_at``.
        """
        is_overtaken_in_snapshot = name in found.overtaken and self._analysis.cluster.taken_at
        return bool(self._analysis.victim_races.get(name) or is_overtaken_in_snapshot)

    def _answer(
        self, name: str, in_the_model: ModelOutlooks, qualification: Qualification, *, is_waiting: bool
    ) -> OutlookAnswer:
        """Answer "will waiting help?". A gang that has not reached the scheduler needs no search."""
        cause, hold, gang = self._present.cause(name), self._present.holds.get(name), self._present.as_read[name]
        if cause.code is ReasonCode.UNSUPPORTED:
            return OutlookAnswer(Outlook.UNKNOWN, "Unknown: gangproof does not model this gang.")
        if hold is not None and MAY_EXIST in hold.details:
            return OutlookAnswer(Outlook.UNKNOWN, advice.unless_it_exists(hold))
        has_pods_to_come = gang.uncreated and not is_held(gang)
        if hold is not None and not has_pods_to_come and (is_permanent(hold) or not is_waiting):
            return OutlookAnswer(Outlook.EXTERNAL, advice.next_step(hold))
        try:
            return qualification.qualified(name, in_the_model.answer(name, cause, is_waiting=is_waiting), cause)
        except Exhausted as error:
            return OutlookAnswer(Outlook.UNKNOWN, f"Unknown: {error}.")

    def _pending_in_model(self, name: str, answer: OutlookAnswer, *, is_likely_starter: bool) -> Diagnosis:
        """Diagnose a gang that fails the first or the second test."""
        if answer.outlook is Outlook.UNKNOWN and self._present.may_need_more(name):
            return self._diagnosis(name, self._partial_start(name), answer)
        # Any other outlook says that something blocks the gang, which outweighs its start in the likeliest run.
        is_only_racing = is_likely_starter and answer.outlook in (Outlook.WAIT, Outlook.UNKNOWN)
        diagnosis = self._diagnosis(name, self._present.cause(name), answer)
        return self._with_status(replace(diagnosis, starts_in_likeliest_order=is_only_racing))

    def _doubtful_start(self, name: str) -> Diagnosis | None:
        """Apply the third test to a gang that starts in the model. Return None if it passes."""
        only_placeholders = self._starts_without_its_pods(name)
        doubt = start_status(self._support, name).reason or only_placeholders
        if not doubt:
            return None
        # If the only doubt is an admission policy, we can name the condition under which it starts.
        if only_placeholders or start_status(self._support_without_policies, name).is_open:
            answer = OutlookAnswer(
                Outlook.UNKNOWN, "Unknown. It starts now in gangproof's model, but the real cluster may differ."
            )
        else:
            provided = admission_conditions(self._support.blocking(name, at_once=True))
            answer = OutlookAnswer(Outlook.UNKNOWN, "It starts now.", provided=provided)
        return self._diagnosis(name, Reason(doubt, ReasonCode.UNSUPPORTED), answer)

    @cached_property
    def _support_without_policies(self) -> Support:
        return self._support.without(*POLICY_CODES)

    def _starts_without_its_pods(self, name: str) -> str:
        """Return a doubt if the gang has its minimum of placeholders, but its own pods still wait."""
        gang = self._present.state.gangs.get(name)
        if gang and gang.lacks_pods:
            for caveat in self._analysis.cluster.caveats:
                if caveat.gang == name and caveat.code is CaveatCode.ONLY_PLACEHOLDERS:
                    return caveat.text
        return ""

    def _partial_start(self, name: str) -> Reason:
        """Return the reason of a gang that gets its minimum, but not all the pods that its work may need."""
        gang = self._present.state.gangs[name]
        size = len(gang.pods) + sum(gang.waiting.values()) + sum(gang.uncreated.values())
        cause = self._present.cause(name)
        text = f"{name} gets {len(gang.pods)} of its {size} pods, and may need the others ({cause})"
        return Reason(text, ReasonCode.UNSUPPORTED)

    def _with_status(self, diagnosis: Diagnosis) -> Diagnosis:
        """Mark a diagnosis as open if a caveat or a race means that the gang may start now after all.

        Every command asks `start_status` for that. A reason with the code UNSUPPORTED, as from `_partial_start` and
        `_doubtful_start`, is open already, so those diagnoses do not come here.
        """
        name = diagnosis.gang
        race = self._analysis.victim_races.get(name, "")
        if diagnosis.starts_in_likeliest_order:
            status = start_status(self._support, name, race=race or MAY_BE_OVERTAKEN)
        else:
            # These outlooks do not depend on the gang's rivals.
            is_alone = diagnosis.outlook in (Outlook.NEVER, Outlook.EXTERNAL)
            status = start_status(self._support, name, diagnosis.reason, race=race, is_alone=is_alone)
        return diagnosis.with_status(status)

    def _diagnosis(self, name: str, reason: Reason, answer: OutlookAnswer) -> Diagnosis:
        gang = self._present.as_read[name]
        largest_holders = self._holders.of(self._present.state.gangs.get(name, gang), reason)[:MAX_HOLDERS]
        if answer.outlook in (Outlook.NEVER, Outlook.STUCK):
            reason = self._pools.explained(name, reason, alone=answer.outlook is Outlook.NEVER)
        if answer.outlook is Outlook.NEVER and gang.status.unset_minimum and gang.status.minimum > 1:
            answer = replace(answer, advice=f"{answer.advice} {advice.default_minimum(gang.status)}")
        provided = self._conditions(name, answer)
        return Diagnosis(
            gang=name,
            reason=reason,
            outlook=answer.outlook,
            advice=advice.with_conditions(answer.advice, provided),
            message=gang.status.message,
            bound=self._bound_pods[name],
            minimum=gang.status.minimum,
            depends_on_order=answer.depends_on_order,
            after_timeouts=answer.after_timeouts,
            holders=tuple(largest_holders),
            is_sampled=answer.likely is not None,
            times_out=answer.times_out,
            is_one_by_one=answer.is_one_by_one,
            likely=answer.likely,
            orders_tried=answer.orders,
            provided=provided,
            risk=self._risk(name) if provided or answer.likely is Outlook.WAIT else "",
            is_probable=answer.is_probable,
            doubted=None if provided else answer.doubted,
        )

    def _conditions(self, name: str, answer: OutlookAnswer) -> tuple[Condition, ...]:
        """In the model, running work ends before any timeout. So each proof of a start assumes that."""
        if not (answer.outlook is Outlook.WAIT or answer.provided):
            return ()
        timers = self._timers_to_beat(name)
        rules, gang = self._analysis.proofs.rules, self._present.as_read[name].definition
        may_hold_a_part = rules and name in rules.inventory.waiting and rules.has_timer(name) and gang.members > 1
        if may_hold_a_part and all(timer.kind is TimerKind.DEADLINE for timer in timers):
            seconds = gang.placeholder_timeout_seconds  # this timer starts with its first placeholder
            timers.append(Timer(name, seconds=seconds, remaining=seconds))
        return (*answer.provided, *map(advice.before_timeout, timers))

    def _timers_to_beat(self, name: str) -> list[Timer]:
        return [
            timer
            for timer in self._present.timers_of(name)
            if timer.kind is TimerKind.DEADLINE or not timer.is_harmless
        ]

    def _risk(self, name: str) -> str:
        timers = self._timers_to_beat(name)
        return advice.timeout_risk(timers[0], self._present.as_read[name].definition.style) if timers else ""

    @cached_property
    def _bound_pods(self) -> Counter[str]:
        return Counter(pod.application for pod in self._analysis.cluster.running if not pod.is_terminating)

    # All gangs

    def _placement(self, admitted: Collection[str]) -> Placement:
        state = self._present.state
        pods: Counter[tuple[str, str, str]] = Counter()
        for step in state.steps:
            if step.event is Event.BIND and step.gangs[0] in admitted:
                pods.update((step.gangs[0], step.task_group, node) for node in step.nodes)
        assignments = tuple(Assignment(*cell, count) for cell, count in sorted(pods.items()))
        return Placement(assignments, tuple(sorted(admitted)), evictions=tuple(sorted(state.evictions)))

    def _caveats(self, admitted: set[str]) -> tuple[Caveat, ...]:
        """Return the caveats of the analysis, and those about work that the present cycles end for good."""
        analysis, state = self._analysis, self._present.state
        lost = lost_work(self._model, (state, *analysis.first_idle.ends)) if self._model.may_evict else ()
        doomed = []
        for name in sorted(admitted - state.gangs.keys()):
            text = f"{name} starts, but is evicted soon after, and its controller then gives it up"
            doomed.append(Caveat.of(CaveatCode.POD_LOSS, text, name, effects=Effect.NONE))
        return (*analysis.caveats, *doomed, *failing_starts(self._model, state, admitted), *lost)

    def _samples(self, pending: Sequence[Diagnosis], waiting: Collection[str]) -> tuple[PoolSamples, ...]:
        """Return the sample runs of the parts that have a gang without a sure outlook."""
        unsure = {diagnosis.gang for diagnosis in pending if diagnosis.likely or diagnosis.depends_on_order}
        unsure.intersection_update(waiting)
        if not unsure:
            return ()
        regions = [region for region in self._analysis.starts.regions if not unsure.isdisjoint(region.gangs)]
        for region in regions:
            with contextlib.suppress(Exhausted):
                list(region.sample(self._analysis.sample_runs, self._budget))
        return tuple(by_pool(regions))

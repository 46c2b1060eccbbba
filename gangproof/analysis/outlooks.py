"""Decides the outlook of each pending gang, from the proofs and the searches of a snapshot."""

# float: seconds only
from __future__ import annotations

import contextlib
from collections import Counter
from collections.abc import Collection, Sequence
from dataclasses import replace
from functools import cached_property
from typing import Final

from gangproof.analysis import advice, growth
from gangproof.analysis.blockers import Blockers
from gangproof.analysis.conditions import Condition
from gangproof.analysis.deadlocks import holders
from gangproof.analysis.doubts import StartDoubts
from gangproof.analysis.holders import MAX_HOLDERS, Holders
from gangproof.analysis.inquiry import Attempt, investigate
from gangproof.analysis.losses import lost_work
from gangproof.analysis.node_pools import NodePools
from gangproof.analysis.one_order import failing_starts
from gangproof.analysis.opening import starts_in
from gangproof.analysis.outlook_results import Answer, Diagnosis, Outlook, Prospects
from gangproof.analysis.policies import POLICY_CODES, admission_conditions
from gangproof.analysis.profiles.registry import stand_in_caveats
from gangproof.analysis.samples import PoolSamples, by_pool
from gangproof.analysis.separate_jobs import SeparateJobs
from gangproof.analysis.slots import occupants, room
from gangproof.analysis.start_status import start_status
from gangproof.analysis.support import Support, exceeds_limit, is_permanent
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.inventory import prefixed
from gangproof.analysis.verification.leaks import possible_leaks
from gangproof.analysis.verification.runs import cause_of
from reference.cluster import Assignment, Caveat, Effect, Placement, Reason, ReasonCode, Resources
from reference.cluster.edits import is_expected_to_finish
from reference.cluster.reasons import MAY_EXIST, CaveatCode
from reference.dynamics import Event, State, Timer
from reference.dynamics.deadlines import DEADLINE
from reference.dynamics.pods import is_held
from reference.dynamics.workloads import SPARK
from reference.errors import sample

_MAX_STATES: Final = 10**9
_CONDITIONAL: Final = (CaveatCode.LEAKED_GROUP, *POLICY_CODES)
"""A start that only these caveats put in doubt is proved under a condition."""
_HARD_LIMITS: Final = (ReasonCode.NO_NODE_FITS, ReasonCode.NO_TOPOLOGY_DOMAIN, ReasonCode.QUOTA)
_MAY_BE_OVERTAKEN: Final = (
    "it gets its pods in the likeliest order of events, but another order may leave it without room"
)


def _with_status(support: Support, found: Diagnosis, race: str) -> Diagnosis:
    if found.starts_in_likeliest_order:
        return found.with_status(start_status(support, found.gang, race=race or _MAY_BE_OVERTAKEN))
    is_alone = found.outlook in (Outlook.NEVER, Outlook.EXTERNAL)
    return found.with_status(start_status(support, found.gang, found.reason, race=race, is_alone=is_alone))


class Outlooks:
    """The outlooks of one analysis, within one time limit."""

    def __init__(self, analysis: Analysis, time_limit: float) -> None:
        self._analysis, self._model, self._present = analysis, analysis.model, analysis.present()
        self._budget = Budget(time_limit, _MAX_STATES)
        analysis.contradictions(self._budget)
        self._support, self._holders = analysis.support, Holders(self._present)
        self._holds, self._first = analysis.cluster.on_hold(), analysis.model.snapshot.gangs
        self._blockers, self._pools = Blockers(analysis, self._budget), NodePools(analysis, self._budget)
        self._separate_jobs = SeparateJobs(analysis, self._budget)
        self._sure: set[str] = set()
        """The gangs that are proved to start without a search."""
        self._overtaken: dict[str, State] = {}
        self._racing_gangs: set[str] = set()
        self._limit = ""
        self._conditional: dict[str, tuple[Condition, ...]] = {}
        """The gangs that are proved to start under conditions on evictions."""

    def prospects(self, only: Collection[str] | None = None) -> Prospects:
        """Diagnose all gangs that lack pods, or ``only`` those."""
        analysis, present = self._analysis, self._present
        lacking = (n for n, gang in self._first.items() if gang.lacks_pods or n in present.looping)
        names = sorted(name for name in lacking if only is None or name in only)
        waiting = [name for name in analysis.waiting() if name in names]
        starting = {name for name in names if self._starts_now(name)}
        self._racing_gangs = self._examine(waiting, starting)
        self._support = analysis.support  # the runs add caveats
        found = (self._pending(name, is_waiting=name in waiting, starts=name in starting) for name in names)
        pending = list(filter(None, found))
        admitted = starting - {each.gang for each in pending}
        owners = analysis.cluster.owners()
        pending = [replace(each, owner=owners.get(each.gang)) for each in pending]
        doomed = (
            Caveat.of(
                CaveatCode.POD_LOSS,
                f"{name} starts, but is evicted soon after, and its controller then gives it up",
                name,
                effects=Effect.NONE,
            )
            for name in sorted(admitted - present.gangs.keys())
        )
        placement = self._placement(admitted)
        lost = lost_work(self._model, (present, *analysis.opening.ends)) if self._model.may_evict else ()
        caveats = (*analysis.caveats, *doomed, *failing_starts(self._model, present, admitted), *lost)
        samples = self._samples(pending, waiting)
        return Prospects(placement, tuple(pending), caveats, analysis.first_cycle, self._budget.timed_out, samples)

    def without_outlook(self, name: str) -> Diagnosis:
        """Diagnose a gang that does not start now, without the search for whether it starts later."""
        found = self._diagnosis(name, self._cause(name), Answer(Outlook.UNKNOWN, ""))
        return _with_status(self._support, found, self._analysis.victim_races.get(name, ""))

    def _samples(self, pending: Sequence[Diagnosis], waiting: Collection[str]) -> tuple[PoolSamples, ...]:
        if not (names := {each.gang for each in pending if each.likely or each.depends_on_order}.intersection(waiting)):
            return ()
        regions = [each for each in self._analysis.starts.regions if not names.isdisjoint(each.gangs)]
        for region in regions:
            with contextlib.suppress(Exhausted):
                list(region.sample(self._analysis.sample_runs, self._budget))
        return tuple(by_pool(regions))

    def _pending(self, name: str, *, is_waiting: bool, starts: bool) -> Diagnosis | None:
        """Return None for a gang that is sure to start, and ``starts`` at once in the likeliest run."""
        answer = self._answer(name, is_waiting) if not starts or name in self._racing_gangs else None
        race = self._analysis.victim_races.get(name, "")
        is_delayed = race or (name in self._overtaken and self._analysis.cluster.taken_at)
        if answer and (not starts or answer.outlook is not Outlook.WAIT or is_delayed):
            if answer.outlook is Outlook.UNKNOWN and self._may_need_more(name):
                return self._diagnosis(name, self._partial_start(name), answer)
            is_likely = starts and answer.outlook in (Outlook.WAIT, Outlook.UNKNOWN)
            found = replace(self._diagnosis(name, self._cause(name), answer), starts_in_likeliest_order=is_likely)
            return _with_status(self._support, found, race)
        if doubt := start_status(self._support, name).reason or self._starts_without_its_pods(name):
            answer = Answer(Outlook.UNKNOWN, "Unknown. It starts now in our model, but the real cluster may differ.")
            if not (start_status(self._support_without_policies, name).is_open or self._starts_without_its_pods(name)):
                provided = admission_conditions(self._support.blocking(name, at_once=True))
                answer = Answer(Outlook.UNKNOWN, "It starts now.", provided=provided)
            return self._diagnosis(name, Reason(doubt, ReasonCode.UNSUPPORTED), answer)
        return None

    def _starts_without_its_pods(self, name: str) -> str:
        """Return a doubt if the gang has its minimum of placeholders, but its own pods still wait."""
        gang = self._present.gangs.get(name)
        caveats = self._analysis.cluster.caveats if gang and gang.lacks_pods else ()
        return next(
            (each.text for each in caveats if (each.gang, each.code) == (name, CaveatCode.ONLY_PLACEHOLDERS)), ""
        )

    def _starts_now(self, name: str) -> bool:
        gang = self._present.gangs.get(name)
        return starts_in(self._model, self._present, name) and (gang is None or gang.was_admitted)

    def _may_need_more(self, name: str) -> bool:
        """Return whether it gets its minimum now, but not all the pods that its work may need."""
        gang = self._present.gangs.get(name)
        return gang is not None and self._starts_now(name) and not (gang.has_started or gang.awaits_stage)

    def _partial_start(self, name: str) -> Reason:
        gang = self._present.gangs[name]
        size = len(gang.pods) + sum(gang.waiting.values()) + sum(gang.uncreated.values())
        text = f"{name} gets {len(gang.pods)} of its {size} pods, and may need the others ({self._cause(name)})"
        return Reason(text, ReasonCode.UNSUPPORTED)

    def _examine(self, waiting: Sequence[str], starting: Collection[str]) -> set[str]:
        """Prove or search what becomes of the gangs. Return those that start now only in the likeliest run."""
        analysis, budget = self._analysis, self._budget
        now = [name for name in waiting if name in starting or self._present.has_started(name)]
        racing = set(now)
        try:
            racing = self._racing(now)
            asked = [name for name in waiting if name not in now or name in racing]
            unproved = analysis.may_wait(budget) if asked else {}
            if asked and any(each.is_harmless for each in self._timers):  # one run shows who waits for those
                analysis.starts.ask(asked)
                analysis.starts.attempt(Attempt.FIRST_RUN, budget, lambda: False)
            self._sure = {name for name in asked if name not in unproved}
            if todo := [name for name in asked if name in unproved]:
                analysis.starts.ask(todo)
                self._prove_conditions()
                self._limit = investigate([analysis.starts], budget)
        except Exhausted as error:
            self._limit = str(error)
        return racing

    def _prove_conditions(self) -> None:
        """This comes before the searches that can use up the time, but after those that are quicker than the solver."""
        analysis, starts = self._analysis, self._analysis.starts
        if all(region.is_small for region in starts.regions):
            for attempt in (Attempt.FIRST_RUN, Attempt.LIKELY_RUNS, Attempt.BRIEF_SEARCH):
                starts.attempt(attempt, self._budget, lambda: False)
        if names := [name for region in starts.regions for name in starts.open_gangs(region) if name not in starts.bad]:
            unsure = StartDoubts(analysis, analysis.support.without(*_CONDITIONAL), self._budget).unsure
            self._conditional = analysis.starts_provided(self._budget, names, unsure)

    def _racing(self, names: Sequence[str]) -> set[str]:
        """Return the gangs that start at once in the likeliest run, and are not known to do so in every run."""
        analysis, present = self._analysis, self._present
        unfinished = (present.gangs[name] for name in names if name in present.gangs)
        staged = {g.name for g in unfinished if g.uncreated and self._model.workloads[g.workload].has_stages}
        staged.update(filter(self._may_need_more, names))
        names = [name for name in names if not analysis.is_uncontended(name)]
        if names and not self._knows_every_opening():
            staged.update(names)
        self._overtaken = analysis.opening.overtaken(names) if names else {}
        states = (present, *analysis.opening.ends)
        evicted = {n for n in names for state in states if n in state.gangs and state.gangs[n].losses}  # it may loop
        staged.update(analysis.victim_races.keys() & names)
        return staged | evicted | analysis.opening.delayed(names) | self._overtaken.keys()

    def _knows_every_opening(self) -> bool:
        """Search for at most half of the time. The proofs that follow decide most gangs even if this search fails."""
        try:
            return self._analysis.opening.is_complete(self._budget.with_time(0.5))
        except Exhausted:
            self._budget.check()
            return False

    def _placement(self, admitted: Collection[str]) -> Placement:
        cells: Counter[tuple[str, str, str]] = Counter()
        for step in (step for step in self._present.steps if step.event is Event.BIND and step.gangs[0] in admitted):
            cells.update((step.gangs[0], step.task_group, node) for node in step.nodes)
        assignments = tuple(Assignment(*cell, count) for cell, count in sorted(cells.items()))
        return Placement(assignments, tuple(sorted(admitted)), evictions=tuple(sorted(self._present.evictions)))

    def _cause(self, name: str) -> Reason:
        gang, hold = self._present.gangs.get(name), self._holds.get(name)
        if hold is not None and (is_permanent(hold) or (hold.code is ReasonCode.QUOTA and gang and gang.uncreated)):
            return hold
        if gang is not None and not gang.lacks_pods and name not in self._present.looping:
            return Reason(_MAY_BE_OVERTAKEN, ReasonCode.QUEUE_ORDER)
        if self._is_given_up(name):
            return Reason("its pods are about to be evicted, which fails the workload", ReasonCode.PREEMPTED)
        cause, first = cause_of(self._present, name), self._first[name]
        if gang and first.pods and first.pods == gang.pods and all(pod.is_placeholder for pod in gang.pods):
            return prefixed(
                f"holds {len(gang.pods)} of {gang.status.minimum} placeholders", cause, placeholders=len(gang.pods)
            )
        return cause

    def _is_given_up(self, name: str) -> bool:
        """Return whether the evictions that are due now fail its workload."""
        failure = self._present.failed.get(name)
        return name not in self._present.gangs and (failure is None or failure.code is ReasonCode.PREEMPTED)

    def _diagnosis(self, name: str, reason: Reason, answer: Answer) -> Diagnosis:
        gang = self._first[name]
        found = self._holders.of(self._present.gangs.get(name, gang), reason)[:MAX_HOLDERS]
        if answer.outlook in (Outlook.NEVER, Outlook.STUCK):
            reason = self._pools.explained(name, reason, alone=answer.outlook is Outlook.NEVER)
        if answer.outlook is Outlook.NEVER and gang.status.unset_minimum and gang.status.minimum > 1:
            answer = replace(answer, advice=f"{answer.advice} {advice.default_minimum(gang.status)}")
        provided = self._conditions(name, answer)
        return Diagnosis(
            name,
            reason,
            answer.outlook,
            advice.with_conditions(answer.advice, provided),
            gang.status.message,
            self._bound[name],
            gang.status.minimum,
            answer.depends_on_order,
            answer.after_timeouts,
            tuple(found),
            answer.likely is not None,
            times_out=answer.times_out,
            is_one_by_one=answer.is_one_by_one,
            likely=answer.likely,
            orders_tried=answer.orders,
            provided=provided,
            risk=self._risk(name) if provided or answer.likely is Outlook.WAIT else "",
            is_probable=answer.is_probable,
        )

    def _conditions(self, name: str, answer: Answer) -> tuple[Condition, ...]:
        """In the model, running work ends before any timeout. So each proof of a start assumes that."""
        if not (answer.outlook is Outlook.WAIT or answer.provided):
            return ()
        timers, rules, app = self._timers_to_beat(name), self._analysis.rules, self._first[name].definition
        may_hold_a_part = rules and name in rules.inventory.waiting and rules.has_timer(name) and app.members > 1
        if may_hold_a_part and all(each.name == DEADLINE for each in timers):
            timers.append(Timer(name, app.placeholder_timeout_seconds, app.placeholder_timeout_seconds))
        return (*answer.provided, *map(advice.before_timeout, timers))

    def _timers_to_beat(self, name: str) -> list[Timer]:
        return [each for each in self._timers_of(name) if each.name == DEADLINE or not each.is_harmless]

    def _risk(self, name: str) -> str:
        timers = self._timers_to_beat(name)
        return advice.timeout_risk(timers[0], self._first[name].definition.style) if timers else ""

    @cached_property
    def _bound(self) -> Counter[str]:
        return Counter(pod.application for pod in self._analysis.cluster.running if not pod.is_terminating)

    # The answer to "will waiting help?"

    def _answer(self, name: str, is_waiting: bool) -> Answer:
        cause, hold = self._cause(name), self._holds.get(name)
        if cause.code is ReasonCode.UNSUPPORTED:
            return Answer(Outlook.UNKNOWN, "Unknown: gangproof does not model this gang.")
        if hold is not None and MAY_EXIST in hold.details:
            return Answer(Outlook.UNKNOWN, advice.unless_it_exists(hold))
        is_to_come = self._first[name].uncreated and not is_held(self._first[name])
        if hold is not None and not is_to_come and (is_permanent(hold) or not is_waiting):
            return Answer(Outlook.EXTERNAL, advice.next_step(hold))
        try:
            return self._qualified(name, self._in_the_model(name, cause, is_waiting), cause)
        except Exhausted as error:
            return Answer(Outlook.UNKNOWN, f"Unknown: {error}.")

    def _in_the_model(self, name: str, cause: Reason, is_waiting: bool) -> Answer:
        analysis = self._analysis
        if name in self._present.looping and not is_waiting:
            return growth.leaves_loop(analysis, name, self._budget)
        if is_waiting and (not self._present.has_started(name) or name in self._racing_gangs):
            answer = self._start(name, cause)
            if answer.outlook is not Outlook.WAIT or not self._wants_more(name):
                return answer
        if self._is_given_up(name):
            return Answer(Outlook.NEVER, "No. Its controller gives it up, so it must be submitted again.")
        return growth.grows(analysis, name, cause, self._budget)

    def _wants_more(self, name: str) -> bool:
        """Return whether it has started at once, but with fewer pods than it asks for."""
        has_lost_pods = name in self._present.gangs and self._present.gangs[name].losses > 0
        is_short = self._present.has_started(name) and not self._starts_now(name)
        return is_short and (has_lost_pods or name not in self._overtaken)

    def _qualified(self, name: str, answer: Answer, cause: Reason) -> Answer:
        """Allow for what the model leaves out."""
        outlook, hold = Outlook.WAIT if answer.provided else answer.likely or answer.outlook, self._holds.get(name)
        if outlook is Outlook.WAIT and (doubt := self._doubts.against(name)):
            if hold is not None and not self._may_outlast(name, hold):
                return Answer(Outlook.EXTERNAL, advice.next_step(hold))
            if (answer.likely and not answer.provided) or self._unconditional_doubts.against(name):
                return Answer(
                    Outlook.UNKNOWN, f"Unknown. In the model it starts after other work finishes, but {doubt}."
                )
            answer = self._conditional_start(name, answer)
        elif answer.provided and self._doubts.unsure != self._unconditional_doubts.unsure:
            assumed = (*self._no_leaks, *self._all_admitted)  # by its proof
            answer = replace(answer, provided=(*answer.provided, *assumed))
        if outlook in (Outlook.NEVER, Outlook.STUCK):
            if awaited := self._pools.awaited(name, alone=outlook is Outlook.NEVER):
                return Answer(Outlook.UNKNOWN, f"Only with more nodes. {awaited[0].upper()}{awaited[1:]}.")
            support = self._separate_jobs.narrowed(self._support, name, self._witness(name, outlook))
            if doubt := support.against_refusal(name, cause, is_hopeless=outlook is Outlook.NEVER):
                return Answer(Outlook.UNKNOWN, f"Unknown. In the model it stays pending, but {doubt}.")
            ending = advice.end_of_wait(self._timers_of(name), self._first[name].definition.style)
            if ending and name not in (*answer.after_timeouts, *self._model.overdue):
                answer = replace(answer, advice=f"{answer.advice} {ending}", times_out=True)
        for each in stand_in_caveats(self._analysis.cluster, self._analysis.policy):
            if outlook is not Outlook.UNKNOWN and not self._needs_no_scheduler(name, answer.outlook):
                return Answer(Outlook.UNKNOWN, f"Unknown. That depends on the scheduler's own rules, and {each.text}.")
        return answer

    def _witness(self, name: str, outlook: Outlook) -> State | None:
        """Return the state that shows a refusal. NEVER says that the gang waits even without the other work."""
        if (bad := self._analysis.starts.bad.get(name)) is None:
            return None
        return self._analysis.alone(name, self._budget) if outlook is Outlook.NEVER else bad.state

    def _conditional_start(self, name: str, answer: Answer) -> Answer:
        """Add the conditions that lift the doubts about a start."""
        own = list(self._support.blocking(name))
        provided = [*answer.provided, *admission_conditions(own)]
        if self._all_admitted and self._doubts.is_behind_unsure(name):
            named = {caveat.text for caveat in own}
            others = (caveat for caveat in self._doubts.caveats if caveat.text not in named)
            provided += admission_conditions(others, "the other gangs")
        text = "It starts." if answer.provided or self._starts_now(name) else advice.AFTER_OTHERS
        if self._no_leaks:
            text = f"A PodGroup without pods may keep its quota. {advice.AFTER_OTHERS}"
        return Answer(Outlook.UNKNOWN, text, provided=(*provided, *self._no_leaks))

    def _may_outlast(self, name: str, hold: Reason) -> bool:
        """Finished pods leave every ResourceQuota but ``count/pods``. A refused Spark driver does not wait for that."""
        gang = self._present.gangs.get(name, self._first[name])
        lacks_driver = self._model.workloads[gang.workload].kind == SPARK and not (gang.pods or gang.waiting)
        return hold.code is ReasonCode.QUOTA and hold.details.get("resource") != "count/pods" and not lacks_driver

    def _needs_no_scheduler(self, name: str, outlook: Outlook) -> bool:
        """Return whether an outlook follows from the sizes of pods, nodes and maxima, as a stand-in's must."""
        if outlook is Outlook.WAIT:
            return name not in self._analysis.may_wait(self._budget)
        if outlook is Outlook.NEVER:  # the real scheduler might evict or move the services in its queues
            alone = self._analysis.alone(name, self._budget)
            has_services = any(pod.application != name for pod in alone.pods.values())
            return cause_of(alone, name).code in _HARD_LIMITS and not has_services
        return outlook is Outlook.EXTERNAL

    @cached_property
    def _doubts(self) -> StartDoubts:
        return StartDoubts(self._analysis, self._support, self._budget)

    @cached_property
    def _no_leaks(self) -> tuple[Condition, ...]:
        if not any(caveat.code is CaveatCode.LEAKED_GROUP for caveat in self._doubts.caveats):
            return ()
        return tuple(dict.fromkeys(possible_leaks(self._model).values()))

    @cached_property
    def _all_admitted(self) -> tuple[Condition, ...]:
        return admission_conditions(self._doubts.caveats, "the other gangs")

    @cached_property
    def _support_without_policies(self) -> Support:
        return self._support.without(*POLICY_CODES)

    @cached_property
    def _unconditional_doubts(self) -> StartDoubts:
        return StartDoubts(self._analysis, self._support.without(*_CONDITIONAL), self._budget)

    def _start(self, name: str, cause: Reason) -> Answer:
        if name in self._sure and not self._timers:
            return self._waits(name, cause, None)
        starts = self._analysis.starts
        good, bad, doubtful = starts.good.get(name), starts.bad.get(name), starts.doubtful.get(name)
        if good and bad and self._blockers.is_own_obstacle(name, bad.state):
            return Answer(Outlook.UNKNOWN, advice.depends_on_own_pods(cause_of(bad.state, name)), True)
        if good and bad and bad.state.looping and name in self._analysis.victim_races:
            return Answer(Outlook.UNKNOWN, "That depends on the order in which the victims stop.", True)
        if good and bad:
            text = advice.depends_on_order(good, bad.state, self._blockers.in_words(name, bad.state, cause))
            return Answer(Outlook.UNKNOWN, text, True)
        if bad:
            return self._refusal(name, cause, bad.state)
        if doubtful:
            return Answer(Outlook.UNKNOWN, f"Only if {advice.condition(self._model, doubtful, name)}.")
        if name in self._sure or name in starts.decided:
            return self._waits(name, cause, starts.delayed.get(name))
        orders = starts.orders(name) if good else 0
        if provided := self._conditional.get(name):
            likely = Outlook.WAIT if orders else None
            return Answer(Outlook.UNKNOWN, "It starts.", likely=likely, orders=orders, provided=provided)
        if not orders:
            raise Exhausted(self._limit)
        text = "It starts now." if self._starts_now(name) and name not in self._overtaken else advice.AFTER_OTHERS
        return self._likely(name, Outlook.WAIT, text)

    def _likely(self, name: str, outlook: Outlook, text: str) -> Answer:
        orders, is_probable = max(self._analysis.starts.orders(name), 1), self._analysis.starts.has_samples(name)
        text = advice.probably(text, orders, self._limit, starts=outlook is Outlook.WAIT, is_probable=is_probable)
        return Answer(Outlook.UNKNOWN, text, likely=outlook, orders=orders, is_probable=is_probable)

    def _waits(self, name: str, cause: Reason, delayed: State | None) -> Answer:
        gang, text, one_by_one = self._first[name], f"Yes. {advice.AFTER_OTHERS}", False
        timers = [each for each in self._model.timers(delayed) if each.is_harmless] if delayed else []
        if timers:
            text = f"Yes, {advice.after_harmless(timers)}"
        elif "after" in cause.details:
            text = "Yes. It starts after the earlier jobs of its JobSet, and when there is room."
        elif rivals := self._ahead_of(name):
            text = f"Yes. It starts now, or after other gangs finish if the scheduler sees {rivals[0]} first."
        elif growth.is_independent(self._model, gang) and self._model.scheduler.may_create(self._present, gang):
            text, one_by_one = f"Yes. {advice.ONE_BY_ONE}", True
        return Answer(Outlook.WAIT, text, False, tuple(each.gang for each in timers), is_one_by_one=one_by_one)

    def _ahead_of(self, name: str) -> list[str]:
        steps = self._overtaken[name].steps if name in self._overtaken else ()
        return [gang for s in steps if s.event in (Event.BIND, Event.ENQUEUE) for gang in s.gangs if gang != name]

    def _timers_of(self, name: str) -> list[Timer]:
        return [each for each in self._timers if each.gang == name]

    @cached_property
    def _timers(self) -> list[Timer]:
        return self._model.timers(self._present)

    def _refusal(self, name: str, cause: Reason, bad: State) -> Answer:
        """Answer for a gang that starts in no run that was tried."""
        starts, blockers = self._analysis.starts, self._blockers
        if self._is_given_up(name):
            return self._refused(name, Outlook.NEVER, "Its controller gives it up, so it must be submitted again.")
        is_hopeless = not (alone := self._analysis.alone(name, self._budget)).has_started(name)
        if external := self._external_step(name, cause, bad) if is_hopeless else "":
            return Answer(Outlook.EXTERNAL, external)
        fired = blockers.timeouts(name, bad)
        if is_hopeless and not fired:
            lasting = cause_of(alone, name)
            text = advice.never("It stays", cause, lasting) + self._assumed_to_stay(name, lasting)
            return self._refused(name, Outlook.NEVER, text)
        if text := blockers.awaited_gates(name):
            return Answer(Outlook.EXTERNAL, text)
        if text := blockers.awaited_loop(name, bad):
            return Answer(Outlook.UNKNOWN, text)
        timers = {each.gang: each for each in self._model.timers(bad)}
        if not fired and name in timers and holders(self._model, bad)[1:]:  # a timeout ends the deadlock
            fired = (min(timers.values(), key=lambda each: (each.remaining, each.gang)).gang,)
        fired = fired or blockers.timeouts_if_served_first(name, bad)
        if self._model.overdue.intersection(fired):
            fired = ()
        text = f"{advice.capitalised(blockers.in_words(name, bad, cause))}."
        if not fired or name not in starts.decided:
            return replace(self._refused(name, Outlook.STUCK, text), after_timeouts=fired)
        limits = {each: self._first[each].definition.placeholder_timeout_seconds for each in fired}
        known = [timers.get(each) or Timer(each, seconds, seconds) for each, seconds in limits.items()]
        return Answer(Outlook.STUCK, f"Not before {advice.timeouts(known)}. {text}", False, fired)

    def _assumed_to_stay(self, name: str, lasting: Reason) -> str:
        """Name the pods in the gang's way that are no gang's, and are not expected to finish."""
        if lasting.code is not ReasonCode.NO_NODE_FITS:
            return ""
        cluster = self._analysis.cluster
        staying = {pod.name for pod in cluster.foreign if not is_expected_to_finish(pod)}
        emptied = [replace(node, occupied=Resources()) for node in cluster.nodes]
        groups = self._first[name].definition.task_groups
        if any(room(emptied, group) < group.min_member for group in groups):
            return ""  # they are not the cause
        pods = [pod for pod in occupants(cluster, groups) if pod in staying]
        return f" This assumes that {sample(pods)} will keep running." if pods else ""

    def _refused(self, name: str, outlook: Outlook, text: str) -> Answer:
        if name in self._analysis.starts.decided:
            return Answer(outlook, f"No. {text}")
        return self._likely(name, outlook, text)

    def _external_step(self, name: str, cause: Reason, bad: State) -> str:
        """Say what someone must do for a gang that does not start on its own, if the nodes are not the cause."""
        if sick := self._blockers.awaited_nodes(self._first[name]):
            return f"Only if nodes recover: {sample(sick)}."
        if cause.code is ReasonCode.PREEMPTED and not bad.looping:
            return "Only if its controller creates the evicted pods again."
        return advice.next_step(self._holds[name]) if name in self._holds and exceeds_limit(self._holds[name]) else ""

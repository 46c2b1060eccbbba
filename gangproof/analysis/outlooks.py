"""Turns the runs of a snapshot into an outlook and advice for each pending gang."""

# float: seconds only
from __future__ import annotations

import contextlib
import itertools
from collections import Counter, deque
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Final

from gangproof.analysis.diagnosis import Diagnosis, Outlook, Prospects
from gangproof.analysis.holders import MAX_HOLDERS, Holders, in_words
from gangproof.analysis.impasse import Impasse
from gangproof.analysis.one_order import POD_LOSS, failing_starts
from gangproof.analysis.packing import may_fit_otherwise
from gangproof.analysis.support import NODE_CONDITIONS, exceeds_limit, is_permanent, unhealthy_nodes
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.inventory import listed, prefixed
from gangproof.analysis.verification.progress import condition, holders
from gangproof.analysis.verification.runs import MAX_EXPLORED_GANGS, TOO_LARGE, Order, Runs, cause_of
from gangproof.analysis.verification.stranded import after_bound_pods
from gangproof.systems import stand_in_caveats
from reference.cluster import Assignment, Caveat, Effect, GangStyle, Placement, Reason, ReasonCode
from reference.cluster.amounts import show
from reference.cluster.controller import Needs
from reference.cluster.status import Lifetime
from reference.dynamics import Action, Event, Gang, Model, State, Timer
from reference.dynamics.model import DEADLINE
from reference.dynamics.pods import is_held
from reference.dynamics.workloads import SPARK
from reference.errors import sample

_MAX_STATES: Final = 10**9
_MAX_EVENTS: Final = 5
_MAX_ORDER_LENGTH: Final = 160
_ONE_BY_ONE: Final = "Yes. Its pods start one by one as running pods finish."
_ONLY_TRIED: Final = "it stays pending in every order that was tried"
_PLACEHOLDER_TIMEOUT: Final = "placeholder timeout"
_HARD_LIMITS: Final = (ReasonCode.NO_NODE_FITS, ReasonCode.NO_TOPOLOGY_DOMAIN, ReasonCode.QUOTA)
_PLAIN_JOB: Final = frozenset({"job-name", "batch.kubernetes.io/job-name", "volcano.sh/job-name"})
_NEXT_STEP: Final = {
    ReasonCode.GATED: "Only if a controller removes the scheduling gate.",
    ReasonCode.SUSPENDED: "No. The workload must be resumed.",
    ReasonCode.SHORT_OF_PODS: "Only if its controller creates the missing pods.",
    ReasonCode.MISSING_QUEUE: "No. Submit the gang to a leaf queue that exists, or create one.",
    ReasonCode.MISSING_OBJECT: "Only if the missing object is created.",
    ReasonCode.QUOTA: "Only if enough of that quota becomes free.",
}


@dataclass(frozen=True, slots=True)
class _Answer:
    outlook: Outlook
    advice: str
    depends_on_order: bool = False
    after_timeouts: tuple[str, ...] = ()
    is_sampled: bool = False
    times_out: bool = False
    is_one_by_one: bool = False


class Outlooks:
    """The outlooks of one analysis, within one time limit."""

    def __init__(self, analysis: Analysis, time_limit: float) -> None:
        self._analysis, self._model, self._forecast = analysis, analysis.model, analysis.forecast
        self._limits = Budget(time_limit, _MAX_STATES)
        self._present = analysis.present(self._limits)
        self._budget = self._limits.renewed()
        analysis.contradictions(self._budget)
        self._runs, self._support = Runs(analysis.model, self._budget), analysis.support
        self._holds, self._first = analysis.cluster.on_hold(), analysis.model.snapshot.gangs
        self._holders, self._impasse = Holders(self._present), Impasse(self._runs, self._present)
        self._timeouts: dict[int, dict[str, tuple[str, ...]]] = {}
        self._without: dict[frozenset[str], State] = {}

    def prospects(self, only: Collection[str] | None = None) -> Prospects:
        """Diagnose all gangs that lack pods, or ``only`` those."""
        analysis, present, outcomes = self._analysis, self._present, self._forecast.outcomes
        lacking = (n for n, gang in self._first.items() if gang.lacks_pods or n in present.looping)
        names = sorted(name for name in lacking if only is None or name in only)
        starting = {name for name in names if self._starts_now(name) and name not in self._overtaken}
        waiting = [n for n in analysis.waiting(self._budget) if n in names]
        self._forecast.examine([n for n in waiting if analysis.has_races or not present.has_started(n)], self._budget)
        self._support = analysis.support  # the runs add caveats
        starting -= {n for n in waiting if n in outcomes.bad and n in outcomes.good and present.has_started(n)}
        unfinished = (present.gangs[n] for n in starting.intersection(waiting, present.gangs))
        staged = {g.name for g in unfinished if g.uncreated and self._model.workloads[g.workload].has_stages}
        starting -= {n for n in staged if not self._passes_stages(n)}
        pending = []
        for name in names:
            if name not in starting:
                pending.append(self._diagnosis(name, self._cause(name), self._answer(name, name in waiting)))
            elif doubt := self._support.against_starting_now(name):
                answer = _Answer(
                    Outlook.UNKNOWN, "Unknown. In the model it starts now, but that answer is not supported."
                )
                pending.append(self._diagnosis(name, Reason(doubt, ReasonCode.UNSUPPORTED), answer))
        admitted = starting - {each.gang for each in pending}
        owners = analysis.cluster.owners()
        pending = [replace(each, owner=owners.get(each.gang)) for each in pending]
        doomed = (
            Caveat(
                POD_LOSS,
                f"{name} starts, but is evicted soon after, and its controller then gives it up",
                name,
                effects=Effect.NONE,
            )
            for name in sorted(admitted - present.gangs.keys())
        )
        placement = self._placement(admitted)
        caveats = (*analysis.caveats, *doomed, *failing_starts(self._model, present, admitted))
        return Prospects(placement, tuple(pending), caveats, analysis.first_cycle, self._limits.timed_out)

    def _starts_now(self, name: str) -> bool:
        present, model = self._present, self._model
        gang = present.gangs.get(name)
        if gang is None:  # it has failed, perhaps only after its start
            return present.has_started(name) and not self._first[name].has_started
        if name in present.looping:
            return False
        workload = model.workloads[gang.workload]
        is_running = gang.has_started or gang.awaits_stage or model.controllers.has(present, workload, workload.needs)
        return gang.was_admitted and is_running

    def _passes_stages(self, name: str) -> bool:
        """Return whether a gang whose first stage starts is sure to get its later ones too."""
        return self._answer(name, True).outlook is Outlook.WAIT

    @cached_property
    def _overtaken(self) -> dict[str, str]:
        """The new gangs of a timed snapshot that start now unless the scheduler sees a rival first, with that rival."""
        start, runs, found = self._analysis.start, self._runs, dict[str, str]()
        waiting = [name for name, gang in start.gangs.items() if gang.left] if start.base.taken_at else []
        racing = self._model.scheduler.racing(start, waiting)
        starting = [start.gangs[name].definition for name in racing if self._starts_now(name)]
        races = self._model.scheduler.head_starts(start, racing if starting else ())
        with contextlib.suppress(Exhausted):
            for first, ahead in itertools.islice(races, MAX_EXPLORED_GANGS):
                after = runs.settle(runs.submit(runs.settle(ahead), racing))
                for app in (each for each in starting if not after.has_started(each.name)):
                    if app.counts_as != start.gangs[first].definition.counts_as:
                        found.setdefault(app.name, first)
        return found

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
            return Reason("its pods compete one by one with those of other workloads", ReasonCode.QUEUE_ORDER)
        if self._is_given_up(name):
            return Reason("its pods are about to be evicted, which fails the workload", ReasonCode.PREEMPTED)
        cause, first = cause_of(self._present, name), self._first[name]
        if gang and first.pods and first.pods == gang.pods and all(pod.is_placeholder for pod in gang.pods):
            return prefixed(f"holds {len(gang.pods)} of {gang.status.minimum} placeholders", cause)
        return cause

    def _is_given_up(self, name: str) -> bool:
        """Return whether the evictions that are due now fail its workload."""
        failure = self._present.failed.get(name)
        return name not in self._present.gangs and (failure is None or failure.code is ReasonCode.PREEMPTED)

    def _diagnosis(self, name: str, reason: Reason, answer: _Answer) -> Diagnosis:
        gang = self._first[name]
        found = self._holders.of(self._present.gangs.get(name, gang), reason)[:MAX_HOLDERS]
        return Diagnosis(
            name,
            reason,
            answer.outlook,
            answer.advice,
            gang.status.message,
            self._bound[name],
            gang.status.minimum,
            answer.depends_on_order,
            answer.after_timeouts,
            tuple(found),
            answer.is_sampled,
            times_out=answer.times_out,
            is_one_by_one=answer.is_one_by_one and not answer.is_sampled,
        )

    @cached_property
    def _bound(self) -> Counter[str]:
        return Counter(pod.application for pod in self._analysis.cluster.running if not pod.is_terminating)

    # The answer to "will waiting help?"

    def _answer(self, name: str, is_waiting: bool) -> _Answer:
        cause, hold = self._cause(name), self._holds.get(name)
        if cause.code is ReasonCode.UNSUPPORTED:
            return _Answer(Outlook.UNKNOWN, "Unknown: gangproof does not model this gang.")
        is_to_come = self._first[name].uncreated and not is_held(self._first[name])
        if hold is not None and not is_to_come and (is_permanent(hold) or not is_waiting):
            return _Answer(Outlook.EXTERNAL, _next_step(hold))
        is_contested = name in self._forecast.outcomes.bad or name in self._overtaken
        try:
            if self._is_given_up(name):
                answer = _Answer(Outlook.NEVER, "No. Its controller gives it up, so it must be submitted again.")
            elif name in self._present.looping and not is_waiting:
                answer = self._loop(name)
            elif self._present.has_started(name) and not is_contested:
                answer = self._growth(name)
                if answer.outlook is Outlook.WAIT:
                    answer = replace(answer, advice=answer.advice + self._own_timeout(name))
            else:
                answer = self._start(name, cause)
        except Exhausted as error:
            return _Answer(Outlook.UNKNOWN, f"Unknown: {error}.")
        if answer.outlook is Outlook.WAIT and (
            doubt := self._support.against_start(name) or self._behind_doubts.get(name)
        ):
            if hold is not None and not self._may_outlast(name, hold):
                return _Answer(Outlook.EXTERNAL, _next_step(hold))
            return _Answer(Outlook.UNKNOWN, f"Unknown. In the model it starts after other work finishes, but {doubt}.")
        if answer.outlook in (Outlook.NEVER, Outlook.STUCK) and (
            doubt := self._support.against_refusal(name, cause, is_hopeless=answer.outlook is Outlook.NEVER)
        ):
            return _Answer(Outlook.UNKNOWN, f"Unknown. In the model it stays pending, but {doubt}.")
        if answer.outlook in (Outlook.NEVER, Outlook.STUCK) and name not in answer.after_timeouts:
            if ending := self._end_of_wait(name):
                answer = replace(answer, advice=f"{answer.advice} {ending}", times_out=True)
        for each in stand_in_caveats(self._analysis.cluster, self._analysis.policy):
            if answer.outlook is not Outlook.UNKNOWN and not self._needs_no_scheduler(name, answer.outlook):
                return _Answer(Outlook.UNKNOWN, f"Unknown. That depends on the scheduler's own rules, and {each.text}.")
        return answer

    def _end_of_wait(self, name: str) -> str:
        """Say what its own timeout does to a gang that cannot start."""
        for own in (each for each in self._timers if each.gang == name):
            if own.name == DEADLINE:
                return f"It fails at its deadline ({_duration(own)})."
            if own.name == _PLACEHOLDER_TIMEOUT and not own.is_harmless:
                if self._first[name].definition.style is GangStyle.SOFT:
                    return f"After its {own.name} ({_duration(own)}), the pods that fit run below its minimum (Soft)."
                return f"It fails at its {own.name} ({_duration(own)})."
        return ""

    def _may_outlast(self, name: str, hold: Reason) -> bool:
        """Finished pods leave every ResourceQuota but ``count/pods``. A refused Spark driver does not wait for that."""
        gang = self._present.gangs.get(name, self._first[name])
        lacks_driver = self._model.workloads[gang.workload].kind == SPARK and not (gang.pods or gang.waiting)
        return hold.code is ReasonCode.QUOTA and hold.details.get("resource") != "count/pods" and not lacks_driver

    def _needs_no_scheduler(self, name: str, outlook: Outlook) -> bool:
        """Return whether an outlook follows from the sizes of pods, nodes and maxima, as a stand-in's must."""
        analysis = self._analysis
        with contextlib.suppress(Exhausted):
            if outlook is Outlook.WAIT:
                return name not in analysis.suspects(self._budget).gangs
            if outlook is Outlook.NEVER:  # the real scheduler might evict or move the services in its queues
                alone = analysis.alone(name, self._budget)
                has_services = any(pod.application != name for pod in alone.pods.values())
                return cause_of(alone, name).code in _HARD_LIMITS and not has_services
        return outlook is Outlook.EXTERNAL

    @cached_property
    def _behind_doubts(self) -> dict[str, str]:
        """A gang that something unmodelled may block can keep its quota or its placeholders from others."""
        analysis = self._analysis
        with contextlib.suppress(Exhausted):
            if unsure := [n for n in analysis.waiting(self._budget) if self._support.against_start(n)]:
                names = set(analysis.suspects(self._budget, unsure).gangs)
                if searched := names.intersection(analysis.suspects(self._budget).gangs):  # in runs where those start
                    staying = [name for name in unsure if self._support.may_stay_pending(name)]
                    parts = (part.gangs for part in analysis.parts(analysis.start))
                    names -= searched.difference(*(own for own in parts if not own.isdisjoint(staying)))
                return dict.fromkeys(names, f"{listed(unsure)} may never start, and keep what it needs")
        return {}

    def _start(self, name: str, cause: Reason) -> _Answer:
        forecast, outcomes = self._forecast, self._forecast.outcomes
        good, bad, doubtful = (each.get(name) for each in (outcomes.good, outcomes.bad, outcomes.doubtful))
        good = good or (bad and (self._start_during_backoff(name) or self._rare_start(name)))
        if good and bad:
            orders = f"It starts if {_order(good, bad)}. It does not if {_order(bad, good)}"
            return _Answer(
                Outlook.UNKNOWN, f"That depends on the order of events. {orders}: {self._blockers(name, bad)}.", True
            )
        if bad:
            return self._refusal(name, cause, bad)
        if doubtful:
            return _Answer(Outlook.UNKNOWN, f"Only if {condition(self._runs, doubtful)}.")
        limit = "" if name in forecast.proved else forecast.limits.get(name, TOO_LARGE)
        is_cut_short = limit not in ("", TOO_LARGE) and (self._is_small or (not good and self._analysis.rules is None))
        if is_cut_short or (limit and name in self._analysis.suspects(self._budget).gangs):
            raise Exhausted(limit)
        if limit and name in forecast.endangered:
            raise Exhausted(forecast.endangered[name])
        advice, timers, is_one_by_one = "Yes. It starts after other gangs finish.", list[Timer](), False
        if delayed := outcomes.delayed.get(name):
            timers = [each for each in self._model.timers(delayed) if each.is_harmless]
            note = " No pod uses those placeholders." * (timers[0].name == _PLACEHOLDER_TIMEOUT)
            advice = f"Yes, after {_timeouts(timers)}.{note}"
        elif "after" in cause.details:
            advice = "Yes. It starts after the earlier jobs of its JobSet, and when there is room."
        elif rival := self._overtaken.get(name):
            advice = f"Yes. It starts now, or after other gangs finish if the scheduler sees {rival} first."
        elif self._is_independent(gang := self._first[name]) and self._model.scheduler.may_create(self._present, gang):
            advice, is_one_by_one = _ONE_BY_ONE, True
        advice += self._own_timeout(name)
        if gap := self._analysis.gap(self._budget) if limit else None:
            advice = f"Probably{advice.removeprefix('Yes')}{_not_proved(gap)}"
        after = tuple(each.gang for each in timers)
        return _Answer(Outlook.WAIT, advice, False, after, bool(gap), is_one_by_one=is_one_by_one)

    def _own_timeout(self, name: str) -> str:
        own = (each for each in self._timers if each.gang == name and (each.name == DEADLINE or not each.is_harmless))
        return "".join(f" That must happen before its own {each.name} ({_duration(each)})." for each in own)

    @cached_property
    def _timers(self) -> list[Timer]:
        return self._model.timers(self._present)

    def _start_during_backoff(self, name: str) -> State | None:
        """A controller that a ResourceQuota refuses backs off, so a gang may be enqueued and get that room first."""
        model, start, quotas = self._model, self._analysis.start, set(self._model.admission.quotas_of(name))
        if not quotas or name in self._forecast.hopeless or model.scheduler.may_create(start, start.gangs[name]):
            return None
        refused = (g for g in start.gangs.values() if g.uncreated and model.scheduler.may_create(start, g))
        if not (rivals := [gang for gang in refused if quotas.intersection(model.admission.quotas_of(gang.name))]):
            return None
        states = self._runs.play(start.with_gangs(replace(gang, uncreated={}) for gang in rivals))
        return next((state for state in states if state.has_started(name)), None)

    def _rare_start(self, name: str) -> State | None:
        """Placeholders and single pods take each freed slot, so the pod that ends first can decide who starts."""
        forecast = self._forecast
        if name in forecast.hopeless:
            if not self._may_fit_otherwise(name):
                return None
        elif name not in forecast.proved or self._is_blocked_for_good(name):
            return None
        try:
            forecast.seek_start(name, self._budget)
        except Exhausted as error:
            raise Exhausted(f"{_ONLY_TRIED}, but {error}") from None
        return forecast.outcomes.good.get(name)

    def _may_fit_otherwise(self, name: str) -> bool:
        """Return whether a gang that fails beside only the services might start with another choice of nodes."""
        workload = self._model.workloads[self._first[name].workload]
        before = self._runs.beside_services(self._model.initial, workload.name)
        after = self._analysis.alone(name, self._budget)
        return may_fit_otherwise(self._runs, before, after, workload.name, workload.may_need)

    def _is_blocked_for_good(self, name: str) -> bool:
        return self._impasse.blocks(name, self._forecast.outcomes.bad[name])

    @cached_property
    def _is_small(self) -> bool:
        """Whether every order would be tried, given the time. Counting alone does not cover evictions."""
        start = self._analysis.start
        return self._analysis.gap(self._budget) is not None and self._runs.is_small(start, start.members)

    def _refusal(self, name: str, cause: Reason, bad: State) -> _Answer:
        """Answer for a gang that starts in no run that was tried."""
        gang, forecast = self._first[name], self._forecast
        if name not in forecast.sampled:
            raise Exhausted(forecast.limits[name])
        is_hopeless = name in forecast.hopeless
        if sick := self._awaited_nodes(gang) if is_hopeless else ():
            return _Answer(Outlook.EXTERNAL, f"Only if nodes recover: {sample(sick)}.")
        if is_hopeless and cause.code is ReasonCode.PREEMPTED and not bad.looping:
            return _Answer(Outlook.EXTERNAL, "Only if its controller creates the evicted pods again.")
        if is_hopeless and name in self._holds and exceeds_limit(self._holds[name]):
            return _Answer(Outlook.EXTERNAL, _next_step(self._holds[name]))
        fired = self._after_timeouts(bad).get(name, ())
        if is_hopeless and not fired:
            text = "No. It stays pending on the current nodes even after all other gangs have finished"
            lasting = cause_of(self._analysis.alone(name, self._budget), name)
            return _Answer(Outlook.NEVER, f"{text}." if cause.endswith(lasting) else f"{text}: {lasting}.")
        if advice := self._awaited_gates(name):
            return _Answer(Outlook.EXTERNAL, advice)
        if advice := self._awaited_loop(name, bad):
            return _Answer(Outlook.UNKNOWN, advice)
        if name not in forecast.proved and not self._is_blocked_for_good(name):
            raise Exhausted(f"{_ONLY_TRIED}, but {forecast.limits.get(name, TOO_LARGE)}")
        gap = None if name in forecast.proved else self._analysis.gap(self._budget)
        answer = "Probably not" if gap else "No"
        timers = {each.gang: each for each in self._model.timers(bad)}
        if not fired and name in timers and holders(self._model, bad)[1:]:  # a timeout ends the deadlock
            fired = (min(timers.values(), key=lambda each: (each.remaining, each.gang)).gang,)
        fired = fired or self._timeouts_if_served_first(name, bad)
        if fired:
            known = [
                timers.get(each) or Timer(each, (n := self._first[each].definition.placeholder_timeout_seconds), n)
                for each in fired
            ]
            answer = f"{'Probably not' if gap else 'Not'} before {_timeouts(known)}"
        advice = f"{answer}. {_capitalised(self._blockers(name, bad))}.{_not_proved(gap)}"
        return _Answer(Outlook.STUCK, advice, False, fired, bool(gap))

    def _blockers(self, name: str, state: State) -> str:
        """Say what keeps a gang from starting in a final state."""
        cause, gang = cause_of(state, name), state.gangs.get(name)
        if gang is None or name in state.looping:
            return str(cause)
        partial = holders(self._model, state)
        found = [each for each in Holders(state).of(gang, cause) if each.workload in partial]
        if not found and name in self._forecast.hopeless:
            return f"even with the other work gone, {cause}"
        if not found:
            text = f"it would start without {self._rivals(gang, state)}"
            return text if cause == self._cause(name) else f"{text}. After the other work ends, the cause is: {cause}"
        names = [each.workload for each in found]
        workloads = [self._model.workloads[each] for each in names]
        verb = "is deadlocked with" if gang.workload in partial else "is blocked by"
        text = f"it {verb} {listed(names)}, which {'hold' if names[1:] else 'holds'} "
        resource, amount = found[0].resource, sum(each.amount for each in found)
        queue = state.base.queues.find(str(cause.details.get("queue", "")))
        if queue and cause.code is ReasonCode.QUOTA and resource in queue.maximum:
            text += f"{show(resource, amount)} of the queue's {in_words(resource, queue.maximum[resource])}"
        else:
            text += in_words(resource, amount)
        if (kinds := {each.kind for each in workloads}) != {""} and len(kinds) == 1:
            return f"{text}. A {workloads[0].kind} cannot finish without its {workloads[0].essential_pod}"
        return f"{text} and cannot finish without more"

    def _rivals(self, gang: Gang, state: State) -> str:
        """Name the workloads of a final state whose quota or requests keep a gang from starting."""

        def starts_without(gone: frozenset[str]) -> bool:
            return bool(gone) and self._runs.settle(state.without_workloads(gone).changed()).has_started(gang.name)

        unfinished = frozenset(state.members.keys() - state.running - {gang.workload})
        services = state.running - self._model.snapshot.running
        with contextlib.suppress(Exhausted):
            for among, why in ((unfinished, "cannot start either"), (unfinished | services, "will not finish")):
                if len(among) <= MAX_EXPLORED_GANGS and starts_without(among):
                    return f"{listed(sorted(_fewest(among, starts_without)))}, which {why}"
        return "the other workloads, which will not finish"

    def _after_timeouts(self, state: State) -> dict[str, tuple[str, ...]]:
        """Return, for each gang that starts after the timeouts of a final state, those that have passed by then."""
        if id(state) not in self._timeouts:
            found: dict[str, tuple[str, ...]] = {}
            waiting = [name for name in state.gangs if not state.has_started(name)]
            for later, fired in self._runs.past_timeouts(state):
                found.update((name, fired) for name in waiting if name not in found and later.has_started(name))
            self._timeouts[id(state)] = found
        return self._timeouts[id(state)]

    def _timeouts_if_served_first(self, name: str, state: State) -> tuple[str, ...]:
        """Return the timeouts after which the gang starts if it wins the race for the room that they free."""
        fired: tuple[str, ...] = ()
        timers = sorted(self._model.timers(state), key=lambda each: (each.remaining, each.gang))
        for timer in timers if name in state.gangs and len(timers) <= MAX_EXPLORED_GANGS else ():
            if timer.gang not in state.gangs or name not in state.gangs:
                break
            state, fired = self._model.expire(state, timer), (*fired, timer.gang)
            others = (gang for gang in state.gangs.values() if gang.name != name and gang.lacks_pods)
            quiet = state.with_gangs(gang.without_requests() for gang in others)
            if self._runs.settle(quiet).has_started(name):
                return fired
        return ()

    def _awaited_nodes(self, gang: Gang) -> list[str]:
        """Return the unhealthy nodes, if the gang would start after they recover."""
        cluster = self._analysis.cluster
        if not (sick := unhealthy_nodes(cluster)):
            return []
        nodes = (replace(n, taints=tuple(t for t in n.taints if t.key not in NODE_CONDITIONS)) for n in cluster.nodes)
        model = Model(replace(cluster, nodes=tuple(nodes)), self._model.scheduler)
        return sick if Runs(model, self._budget).alone(model.initial, gang.workload).has_started(gang.name) else []

    def _awaited_loop(self, name: str, bad: State) -> str:
        """Work in an eviction loop runs between its evictions. Short work finishes there, and may end the loop."""
        looping = {bad.gangs[each].workload for each in bad.looping & bad.gangs.keys()}
        batch = sorted(each for each in looping if self._model.workloads[each].lifetime is not Lifetime.SERVICE)
        if not batch or name in bad.looping:
            return ""
        states = self._runs.play(bad.without_workloads(batch).changed())
        text = f"Only if {listed(batch)} can finish between two evictions. Until then, the eviction loop blocks it."
        return text if any(state.has_started(name) for state in states) else ""

    def _awaited_gates(self, name: str) -> str:
        """Return advice that names the gated gangs whose quota the gang needs, or "" if they do not block it."""

        def starts_without(gone: frozenset[str]) -> bool:
            if gone and gone not in self._without:
                state = self._analysis.start.without_workloads({self._first[each].workload for each in gone})
                *_, self._without[gone] = self._runs.play(state)
            return bool(gone) and self._without[gone].has_started(name)

        holds = (each for each, hold in self._holds.items() if hold.code is ReasonCode.GATED and each in self._first)
        gated = frozenset(each for each in holds if self._first[each].status.lifetime is not Lifetime.SERVICE) - {name}
        if not starts_without(gated):
            return ""
        try:
            enough = _fewest(gated, starts_without)
            if any(starts_without(gated - {each}) for each in sorted(enough)):
                return f"Only after a controller lets gated gangs start, for example {sample(sorted(enough))}."
        except Exhausted:
            return "Only after a controller lets gated gangs start."
        return f"Only after a controller lets {sample(sorted(enough))} start."

    # Gangs that have what they need, and want more

    def _loop(self, name: str) -> _Answer:
        """Answer for a gang that has started, and loses its pods whenever they return. Other work may still end."""
        found = {state.has_started(name): state for state in self._ends}
        good, bad, text = found.get(True), found.get(False), "The scheduler evicts its pods again whenever they return"
        if not good:
            return _Answer(Outlook.STUCK, f"No. {text}.")
        if bad:
            orders_text = f"That ends if {_order(good, bad)}, but not if {_order(bad, good)}"
            return _Answer(Outlook.UNKNOWN, f"That depends on the order of events. {text}. {orders_text}.", True)
        return _Answer(Outlook.WAIT, f"Probably. {text}, until other work has finished.", is_sampled=True)

    @cached_property
    def _ends(self) -> list[State]:
        """The last states of typical runs. Those in which work ends bit by bit get only the spare budget."""
        ends = [deque(self._runs.play(self._present), 1)[0]]
        runs = Runs(self._model, self._budget.share(2 * self._analysis.spare_cycles))
        with contextlib.suppress(Exhausted):
            for order in (Order.NEWEST_FIRST, Order.OLDEST_FIRST):
                ends.append(deque(runs.play(self._present, order), 1)[0])
        self._budget.check()
        return ends

    def _growth(self, name: str) -> _Answer:
        gang, analysis = self._first[name], self._analysis
        grows = _Answer(Outlook.WAIT, "Yes. It has its minimum, and can grow when other gangs are gone.")
        if is_independent := self._is_independent(gang):
            grows = _Answer(Outlook.WAIT, _ONE_BY_ONE, is_one_by_one=True)
        blocked = self._forecast.outcomes.bad.items()
        keeping = {g.workload for n, s in blocked if (g := s.gangs.get(n)) and g.pods} - {gang.workload}
        if not keeping and analysis.counting and gang.left and analysis.counting.can_grow(name):
            return grows
        start = self._model.initial
        if is_independent:
            start = start.with_gangs([after_bound_pods(self._model, gang)])

        def has_grown(state: State) -> bool:
            own = state.gangs.get(name)
            return own is None or own.was_admitted or not own.lacks_pods or (is_independent and bool(own.pods))

        alone = self._runs.alone(start, gang.workload) if is_independent else analysis.alone(name, self._budget)
        if not has_grown(alone):
            if not is_independent and "volcano.sh/job-name" in gang.definition.task_groups[0].neighbours.label_map:
                return _Answer(Outlook.UNKNOWN, "Only if some of its own running pods finish first.")
            text = "No. Its remaining pods stay pending on the current nodes even after all other gangs have finished"
            lasting = cause_of(alone, name)
            return _Answer(Outlook.NEVER, f"{text}." if lasting == self._cause(name) else f"{text}: {lasting}.")
        services = {n for n in start.members if self._model.workloads[n].lifetime is Lifetime.SERVICE}
        staying = (services | keeping) - {gang.workload}
        rivals = sorted(n for n in staying if any(g.left or g.uncreated for g in start.members[n][0]))
        if not rivals:
            return grows
        together = start.without_workloads(start.members.keys() - staying - {gang.workload}).changed()
        # The rivals may get all their pods while the room of this one is still taken.
        own = together.gangs[name]
        before = self._runs.settle(together.with_gangs([own.without_requests()]))
        if name in before.gangs and has_grown(self._runs.settle(before.with_gangs([own]).changed())):
            return grows
        why = f"{listed(rivals)}, which will not finish"
        if has_grown(self._runs.settle(together)) or any(e.is_certain for e in self._others_ending(gang)):
            return _Answer(Outlook.UNKNOWN, f"Only if it gets the room before {why}.")
        return _Answer(Outlook.STUCK, f"No. Its remaining pods would start without {why}.")

    def _others_ending(self, gang: Gang) -> list[Action]:
        return [each for each in self._model.endings(self._present) if each.subjects != (gang.workload,)]

    def _is_independent(self, gang: Gang) -> bool:
        """Return whether it is a plain Job of several pods, which finish one by one and so make room for the rest."""
        workload, groups = self._model.workloads[gang.workload], gang.definition.task_groups
        if not groups or workload.may_need is Needs.ALL_PODS or workload.lifetime is Lifetime.SERVICE:
            return False
        is_uniform = len({group.role or group.name for group in groups}) == 1
        is_free = not gang.definition.is_gang or gang.status.minimum <= max(len(gang.pods), 1)
        has_several = sum(group.max_pods for group in groups) > 1
        return is_uniform and is_free and has_several and not _PLAIN_JOB.isdisjoint(groups[0].neighbours.label_map)


def _fewest(names: frozenset[str], is_enough: Callable[[frozenset[str]], bool]) -> frozenset[str]:
    from solver_placement.explain.minimal import minimal_subset  # loads the solver, which is slow

    return minimal_subset(names, is_enough)


def _not_proved(gap: Caveat | None) -> str:
    return f" This is not proved for every order: {gap.text}." if gap else ""


def _next_step(hold: Reason) -> str:
    if exceeds_limit(hold):
        return "No. The workload or its limit must be changed."
    if "objects" in hold.details:
        return "No. Finished objects count too: delete one or raise the limit, and apply it again."
    if hold.code is ReasonCode.REJECTED and "quota" in hold.details:
        return "No. Its pods or the ResourceQuota must be changed."
    if "check" in hold.details:
        return "Only if the controller of that admission check lets it pass."
    if "annotation" in hold.details:
        return "Only if a controller removes that annotation."
    if hold.code is ReasonCode.MISSING_QUEUE and hold.details.get("queue") == "":
        return "No. Add that label, with the name of a LocalQueue."
    if "orphan" in hold.details:
        return "No. Delete the Workload."
    if "failure" in hold.details:
        return "No. Delete the workload, wait until its pods are gone, and submit it again."
    return _NEXT_STEP.get(hold.code, "No. The workload or its queue must be changed.")


def _order(state: State, other: State) -> str:
    """Describe the choices in the run to ``state``. Bindings are named only if ``other`` has the same endings."""
    events, theirs = _events(state), _events(other)
    if any(step.event is Event.ARRIVE for step in state.steps):
        events = ["each gang makes all its requests before the next one", *events]
    elif any(step.event is Event.ARRIVE for step in other.steps):
        events = ["the gangs make their requests together", *events]
    elif events[: len(theirs)] == theirs or theirs[: len(events)] == events:
        both_bind = all(any(step.event is Event.BIND for step in each.steps) for each in (state, other))
        events = _events(state, (Event.BIND,) if both_bind else (Event.BIND, Event.CREATE))
    lengths = itertools.accumulate(map(len, events[:_MAX_EVENTS]))
    count = max(sum(length <= _MAX_ORDER_LENGTH for length in lengths), 1)
    shown = ", then ".join(events[:count]) or "nothing else happens first"
    return f"{shown}, and so on" if events[count:] else shown


def _events(state: State, moves: Collection[Event] = ()) -> list[str]:
    """Describe the endings and these ``moves`` in order. Endings with no step between them have the effect of one."""
    texts: list[str] = []
    kept = (step for step in state.steps if not moves or step.event in (*moves, Event.FINISH, Event.POD_END))
    for (event, mover), steps in itertools.groupby(kept, lambda s: (s.event, s.gangs[0] if s.event in moves else "")):
        if mover:
            count = sum(len(step.nodes) or step.count for step in steps)
            texts.append(
                f"{mover} gets {count} pod{'s' * (count > 1)} {'placed' if event is Event.BIND else 'created'}"
            )
            continue
        names = list(dict.fromkeys(name for step in steps for name in step.gangs))
        if event is Event.FINISH:
            texts.append(listed(names, "finishes", "finish together"))
        elif event is Event.POD_END:
            texts += [text for name in names if (text := f"{name} ends pod by pod") not in texts]
    return texts


def _timeouts(timers: Sequence[Timer]) -> str:
    longest = max(timers, key=lambda each: each.remaining)
    return f"the {longest.name} of {listed([each.gang for each in timers])} ({_duration(longest)})"


def _duration(timer: Timer) -> str:
    return f"{timer.seconds} s" + (
        f", of which at most {timer.remaining} s remain" if timer.remaining < timer.seconds else ""
    )


def _capitalised(text: str) -> str:
    return text[:1].upper() + text[1:] if text.startswith(("it ", "eviction ")) else text

"""Plays ordinary work before and after a setting, to see whether the setting does harm and what it costs.

Drawn workloads are extreme, and all their gangs end. So they pass under a setting that stops a real cluster: with
``maxapplications: 1`` on YuniKorn's root, one Deployment blocks every gang for ever. Here each queue gets gangs of a
moderate size, small jobs and a service. If the input has work of its own, that is played too.

A play is one run of the transition model. Every job runs for the same time, so the run goes in rounds: the scheduler
places what it can, and then all running jobs end. As in a review, a timeout passes only when no job is left to end.
"""

import contextlib
import sys
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Final

from gangproof.analysis.deadlocks import holders
from gangproof.analysis.profiles.registry import default_policy
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted, task_out_of_time, time_left
from gangproof.analysis.verification.runs import DefaultRuns
from gangproof.review.draws.drawing import Drawer
from gangproof.review.draws.gangs import DrawnGang, Workload
from gangproof.review.draws.judge import Judge, status_of
from gangproof.review.draws.pools import Pool
from gangproof.review.draws.results import Waits
from reference.cluster import MEMORY, VCORE, Cluster
from reference.cluster.status import Lifetime
from reference.dynamics import Action, Event, State, variants

_JOB_SECONDS: Final = 600
"""Any time would do, since all waits are in proportion to it. This one is below YuniKorn's placeholder timeout."""
_MIN_OWN_WORKLOADS: Final = 2
"""With fewer, the input's work has nobody to wait for, so it shows no price."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Effect:
    """What a setting does to ordinary work."""

    stopped: tuple[str, ...]
    """The work that started without the setting and does not start with it, in words."""
    waits: Waits


class OrdinaryWork:
    """Its methods raise OutOfTime. ``own`` is the whole input, and ``judge`` has it without its gangs."""

    def __init__(self, own: Cluster, judge: Judge, drawer: Drawer) -> None:
        self._drawer = drawer
        self._work = _ordinary_workload(drawer)
        self._starts = self._starts_under(judge)
        self.has_own_work = any(not gang.is_running_service for gang in own.gangs().values())
        self._own_starts = _Play(own).all_at_once() if self.has_own_work else {}

    def effect(self, judge: Judge, own: Cluster | None) -> Effect:
        """Compare with the changed configuration of ``judge``. ``own`` is the whole input after that change."""
        starts = self._starts_under(judge)
        stopped = [self._work[position] for position in self._starts if position not in starts]
        beside = (
            " while a long-running service runs" if any(self._work[position].is_service for position in starts) else ""
        )
        names = [self._drawer.in_words(gang) for gang in self._drawer.largest_gangs if judge.obstacle(gang)]
        names += [self._drawer.in_words(gang) + beside for gang in stopped if not gang.is_service]
        names += [self._drawer.in_words(gang) for gang in stopped if gang.is_service]
        own_starts = {} if own is None else _Play(own).all_at_once()
        names = [*(name for name in self._own_starts if name not in own_starts), *names]
        waits = _waits(self._own_starts, own_starts, is_own_work=True)
        if waits.workloads < _MIN_OWN_WORKLOADS:
            waits = _waits(self._starts, starts, is_own_work=False)
        return Effect(stopped=tuple(names), waits=waits)

    def _starts_under(self, judge: Judge) -> dict[int, int]:
        """Return when the work at each position of the workload starts, if it does."""
        cluster = judge.source_with(self._work).cluster
        play = _Play(cluster)
        statuses = {position: status_of(cluster, position) for position in range(len(self._work))}
        names = {position: play.workload_of(status.name) for position, status in statuses.items() if status}
        starts = play.in_order(list(names.values()))
        return {position: starts[name] for position, name in names.items() if name in starts}


def _waits[Key](before: Mapping[Key, int], after: Mapping[Key, int], *, is_own_work: bool) -> Waits:
    """Only the work that starts in both plays has two waits to compare."""
    both = before.keys() & after.keys()
    mean_before, mean_after = (sum(starts[key] for key in both) // max(len(both), 1) for starts in (before, after))
    return Waits(
        workloads=len(both), job_seconds=_JOB_SECONDS, before=mean_before, after=mean_after, is_own_work=is_own_work
    )


def _ordinary_workload(drawer: Drawer) -> Workload:
    """Some work comes before the services, so that a queue which a service blocks already is still tested."""
    pools = list({pool.allowance.title: pool for pool in reversed(drawer.submitters)}.values())[::-1]
    gangs = [_moderate_gang(pool, len(pools)) for pool in pools]
    jobs = [DrawnGang(tenant=pool.allowance.tenant, pod=pool.pods[-1], count=1) for pool in pools]
    urgent_jobs = [replace(job, priority_class=drawer.highest_class) for job in jobs]
    return (*gangs, *jobs, *map(_service, pools), *gangs, *gangs, *urgent_jobs)


def _moderate_gang(pool: Pool, queues: int) -> DrawnGang:
    """Return a gang of half the queue's share or limit, and at most the queue's part of the nodes.

    So the three gangs of a queue do not fit together, and some of them wait.
    """
    offered = sum(room.amount(pool.pods[0].resource) for room in pool.free)
    size = min((pool.share or pool.maximum) // 2, offered // queues)
    pod = next((pod for pod in pool.pods if 2 * pod.size <= size), pool.pods[-1])
    count = min(max(size // pod.size, 2), pool.most_pods(pod))
    return DrawnGang(tenant=pool.allowance.tenant, pod=pod, count=count)


def _service(pool: Pool) -> DrawnGang:
    """Return one small pod that never ends. It needs no accelerator, unless its queue admits nothing else."""
    pod = pool.pods[-1]
    if pod.resource not in (VCORE, MEMORY) and VCORE in pod.request:
        pod = replace(pod.without([pod.resource]), resource=VCORE)
    return DrawnGang(tenant=pool.allowance.tenant, pod=pod, count=1, is_service=True)


class _Play:
    """One run of a cluster. Its methods return the second at which each workload starts, and leave out the others."""

    def __init__(self, cluster: Cluster) -> None:
        self._model = Analysis(cluster, default_policy(cluster)).model
        self._runs = DefaultRuns(self._model, Budget(time_left(), sys.maxsize))
        self._now = 0
        self._expired: set[str] = set()

    def workload_of(self, gang: str) -> str:
        return self._model.initial.gangs[gang].workload

    def all_at_once(self) -> dict[str, int]:
        return self._starts(self._idle_states(self._model.initial, []))

    def in_order(self, workloads: list[str]) -> dict[str, int]:
        """The scheduler runs after each submission, as it does unless two users press the key together."""
        return self._starts(self._idle_states(self._model.unsubmitted(), workloads))

    def _starts(self, states: Iterator[State]) -> dict[str, int]:
        """If evictions go on without end, the play stops there."""
        starts: dict[str, int] = {}
        with contextlib.suppress(Exhausted):
            for state in states:
                for name in self._working(state):
                    starts.setdefault(name, self._now)
        if not time_left():
            raise task_out_of_time()
        return starts

    def _working(self, state: State) -> list[str]:
        able_to_end = {action.subjects[0] for action in self._model.endings(state)}
        services = {name for name in state.running if self._model.workloads[name].lifetime is Lifetime.SERVICE}
        return sorted(able_to_end | services)

    def _idle_states(self, state: State, arrivals: list[str]) -> Iterator[State]:
        yield (state := self._runs.settle(state))
        for name in arrivals:
            if name in state.absent:
                yield (state := self._runs.settle(self._runs.step(state, Action(Event.ARRIVE, (name,)))))
        while following := self._next_round(state):
            yield (state := self._runs.settle(following))

    def _next_round(self, state: State) -> State | None:
        """Return the state after the next event, or None if nothing more can happen."""
        if ending := tuple(action.subjects[0] for action in self._model.endings(state) if action.is_certain):
            self._now += _JOB_SECONDS
            return self._runs.step(state, Action(Event.FINISH, ending))
        if timers := [timer for timer in self._model.timers(state) if timer.gang not in self._expired]:
            first = min(timers, key=lambda timer: (timer.remaining, timer.gang))
            self._expired.add(first.gang)
            self._now += first.remaining
            return self._model.expire(state, first)
        # An operator would delete a stuck gang. Otherwise one deadlock would leave all later work untested.
        stuck = holders(self._model, state)
        return variants.without(state, stuck[-1:]) if stuck else None

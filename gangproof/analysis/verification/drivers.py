"""Find Spark drivers that leave no room for any executor, and workers that leave none for their launchers."""

from __future__ import annotations

import itertools
import math
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import replace
from typing import Final

from gangproof.analysis.jobs import StagedJob, staged_jobs
from gangproof.analysis.verification.bounds import Room
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.inventory import Inventory, listed
from gangproof.analysis.verification.results import Event, Question, Result, Verdict, Violation
from gangproof.analysis.verification.runs import Runs, State
from reference.cluster import Application, GangState, Reason, TaskGroup
from reference.cluster.status import Lifetime, required_pods
from reference.framework import Policy

MAX_ORDERS: Final = 24
"""The most orders of arrival to try."""


class Drivers:
    """Runs in which the first pods of each job start, and stay until one of its late pods has started."""

    def __init__(self, inventory: Inventory, policy: Policy) -> None:
        self._now, self._policy = inventory, policy
        self._jobs = staged_jobs(inventory.cluster)

    def concern(self, question: Question) -> bool:
        """Return whether the cluster has drivers that could violate the question."""
        least = 2 if question is Question.DEADLOCK or not any(job.late for job in self._jobs) else 1
        return question in (Question.DEADLOCK, Question.NEVER_STARTS) and len(self._jobs) >= least

    def answer(self, question: Question, budget: Budget) -> Result:
        """Decide whether drivers can wait forever: at least two for a deadlock, or else one. Raises Exhausted."""
        least = 1 + (question is Question.DEADLOCK)
        known = [job for job in self._jobs if job.late]
        lines = self._equal_jobs(known)
        count = math.factorial(sum(map(len, lines))) // math.prod(math.factorial(len(line)) for line in lines)
        is_open = count > 1 and self._may_stall(known)
        bound = [job for job in known if job.bound]
        for order in _interleavings(lines) if is_open and count <= MAX_ORDERS else [[*itertools.chain(*lines)]]:
            if found := self._stuck([*bound, *order], least, budget):
                return Result.violated(question, found)
        if is_open and count > MAX_ORDERS:
            raise Exhausted(f"{_first(known)} may leave no room for any {_late(known)}, in too many orders to try")
        if len(known) < len(self._jobs) and self._stuck(self._jobs, 2, budget):
            names = [job.name for job in self._jobs if not job.late]
            text = f"{listed(names, 'is a Spark driver', 'are Spark drivers')} whose executors are not in the input"
            return Result(question, Verdict.UNKNOWN, f"{text}; executors as large as the drivers can find no room")
        return Result(question, Verdict.HOLDS, f"each job leaves room for its first {_late(self._jobs)}")

    def _equal_jobs(self, jobs: Sequence[StagedJob]) -> list[list[StagedJob]]:
        """Group the jobs whose drivers wait. The order within a group does not matter."""
        alike: dict[Hashable, list[StagedJob]] = {}
        for job in (job for job in jobs if not job.bound):
            apps = [self._now.left[name] for name in (job.name, *sorted(job.late))]
            shapes = (
                (app.queue, app.user, app.priority, app.min_resources, g.min_resource, g.constraints, g.most)
                for app in apps
                for g in app.task_groups
            )
            alike.setdefault(tuple(shapes), []).append(job)
        return list(alike.values())

    def _may_stall(self, jobs: Sequence[StagedJob]) -> bool:
        """Return False if counting proves that all waiting drivers and one executor of each job fit together."""
        now, room = self._now, Room(self._now)
        names = {name for job in jobs for name in (job.name, *job.late) if name in now.left}
        claims = [room.claim(name, _needed) for name in sorted(names)]
        drivers = {name for job in jobs for name in job.bound}
        bound = [pod for pod in now.cluster.running if pod.name in drivers]
        holding = [
            replace(claims[0], name=f"pod {p.name}", asks=[], bound=[p], quotas=room.quotas.of(p.queue, p.user))
            for p in bound
        ]
        return bool(room.blockable(claims, [*claims, *holding]))

    def _stuck(self, jobs: Sequence[StagedJob], least: int, budget: Budget) -> Violation | None:
        """A job that gets an executor can finish, so the others are then tried without it."""
        while len(jobs) >= least:
            last = self._play(jobs, budget)
            stuck = [job for job in jobs if self._is_stuck(job, last)]
            if len(stuck) == len(jobs):
                subject = f"{_first(jobs)} {listed([job.name for job in jobs], 'leaves', 'leave')}"
                names = sorted(name for job in jobs for name in job.late or {job.name})
                return self._now.violation(
                    f"the {subject} no room for any {_late(jobs)}, and cannot finish without one",
                    {name: Reason.of(last.pending[name]) for name in names},
                    last.steps,
                    in_snapshot=all(step.event is not Event.BIND for step in last.steps),
                )
            jobs = stuck
        return None

    def _is_stuck(self, job: StagedJob, last: State) -> bool:
        has_started = bool(job.bound) or (job.name in last.now.pods and job.name not in last.now.waiting)
        return has_started and all(
            name in last.pending and not any(map(job.is_late, last.now.pods.get(name, ())))
            for name in job.late or {job.name}
        )

    def _play(self, jobs: Sequence[StagedJob], budget: Budget) -> State:
        """Start the first pods on the drained cluster, add the late ones, and let all other work finish."""
        now, drivers, service = self._now, {job.name: job for job in jobs}, Lifetime.SERVICE
        staying = {name for job in jobs for name in job.bound}
        split = {name: job for name, job in drivers.items() if not job.bound and job.late <= {name}}
        apps = {name: _first_pods(split[name], app) if name in split else app for name, app in now.left.items()}
        gangs = now.gangs | {
            name: replace(now.gangs[name], definition=apps[name], minimum=required_pods(apps[name])) for name in split
        }
        cluster = replace(
            now.cluster,
            applications=tuple(apps.values()),
            running=tuple(replace(p, lifetime=service) if p.name in staying else p for p in now.cluster.running),
            statuses=tuple(replace(g, lifetime=service) if name in drivers else g for name, g in gangs.items()),
        )
        runs = Runs(Inventory(cluster), self._policy, budget)
        state = runs.finish(runs.initial, runs.initial.now.running)
        # The scheduler would reorder drivers that arrive together by their queues and priorities.
        waiting = [apps[job.name] for job in jobs if not job.bound]
        for _, wave in itertools.groupby(waiting, lambda app: len(waiting) <= MAX_ORDERS and (app.queue, app.priority)):
            state = _drained(runs, runs.arrive(state, [app.name for app in wave]))
        started = [job for job in jobs if job.bound or job.name not in {*state.now.waiting, *state.absent}]
        begun = [job for job in started if job.name in split and job.name in state.now.pods]
        state = replace(state, now=self._with_late_pods(state.now, begun))
        state = _drained(runs, runs.arrive(state, sorted(name for job in started for name in job.late)))
        # An elastic gang that has just grown is not pending yet, even if its late pod found no room.
        return _drained(runs, state) if state.now.left.keys() - state.pending.keys() else state

    def _with_late_pods(self, now: Inventory, jobs: Sequence[StagedJob]) -> Inventory:
        apps, gangs = dict(now.left), dict(now.gangs)
        for job in jobs:
            first, late = gangs[job.name].definition, _late_pods(job, self._now.left[job.name])
            apps[job.name] = replace(first, task_groups=(replace(late, min_member=1),), min_members=None)
            whole = replace(first, task_groups=(*first.task_groups, late))
            gangs[job.name] = replace(gangs[job.name], definition=whole, state=GangState.PARTLY_PLACED)
        return Inventory(replace(now.cluster, applications=tuple(apps.values()), statuses=tuple(gangs.values())))


def _first(jobs: Sequence[StagedJob]) -> str:
    nouns = dict.fromkeys(job.kind for job in jobs)
    return " and ".join(noun + "s" * (len(jobs) > 1) for noun in nouns)


def _late(jobs: Sequence[StagedJob]) -> str:
    return " or ".join(dict.fromkeys(job.late_pod for job in jobs))


def _needed(group: TaskGroup) -> int:
    return 1 if "spark-role" in group.neighbours.label_map else group.most


def _interleavings(lines: Sequence[list[StagedJob]]) -> Iterator[list[StagedJob]]:
    if len(lines) < 2:
        yield [*itertools.chain(*lines)]
        return
    for i, (first, *rest) in enumerate(lines):
        for others in _interleavings([line for line in (*lines[:i], rest, *lines[i + 1 :]) if line]):
            yield [first, *others]


def _drained(runs: Runs, state: State) -> State:
    state = runs.schedule(state)
    while state.now.running:
        state = runs.schedule(runs.finish(state, state.now.running))
    return state


def _first_pods(job: StagedJob, app: Application) -> Application:
    groups = tuple(group for group in app.task_groups if not job.is_late(group))
    return replace(app, task_groups=groups, min_members=None if job.is_spark else app.min_members)


def _late_pods(job: StagedJob, app: Application) -> TaskGroup:
    """Return the late pods as optional ones. If a Spark job has none, assume one executor as large as the driver."""
    driver = app.task_groups[0]
    labels = tuple((key, "executor" if key == "spark-role" else value) for key, value in driver.neighbours.labels)
    assumed = replace(driver, name="executor", neighbours=replace(driver.neighbours, labels=labels))
    group = next(filter(job.is_late, app.task_groups), assumed)
    return replace(group, min_member=0, size=group.most)

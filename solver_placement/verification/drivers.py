"""Find Spark drivers that leave no room for any of their executors."""

from __future__ import annotations

import itertools
import math
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import Application, GangState, Reason, TaskGroup
from reference.cluster.status import Lifetime
from reference.framework import Policy
from solver_placement.explain.jobs import SparkJob, driver_group, jobs_without_executors, role
from solver_placement.verification.bounds import Room
from solver_placement.verification.budget import Budget, Exhausted
from solver_placement.verification.inventory import Inventory, listed
from solver_placement.verification.results import Event, Question, Result, Verdict, Violation
from solver_placement.verification.runs import Runs, State

MAX_ORDERS: Final = 24
"""The most orders of arrival to try."""


class Drivers:
    """Runs in which the drivers start first, and stay until one of their executors has started."""

    def __init__(self, inventory: Inventory, policy: Policy) -> None:
        self._now, self._policy = inventory, policy
        self._jobs = jobs_without_executors(inventory.cluster)

    def concern(self, question: Question) -> bool:
        """Return whether the cluster has drivers that could violate the question."""
        if question is Question.DEADLOCK:
            return len(self._jobs) > 1
        return question is Question.NEVER_STARTS and any(job.executors for job in self._jobs)

    def answer(self, question: Question, budget: Budget) -> Result:
        """Decide whether drivers can wait forever: at least two for a deadlock, or else one. Raises Exhausted."""
        least = 1 + (question is Question.DEADLOCK)
        known = [job for job in self._jobs if job.executors]
        lines = self._equal_jobs(known)
        count = math.factorial(sum(map(len, lines))) // math.prod(math.factorial(len(line)) for line in lines)
        is_open = count > 1 and self._may_stall(known)
        bound = [job for job in known if job.driver not in self._now.left]
        for order in _interleavings(lines) if is_open and count <= MAX_ORDERS else [[*itertools.chain(*lines)]]:
            if found := self._stuck([*bound, *order], least, budget):
                return Result.violated(question, found)
        if is_open and count > MAX_ORDERS:
            raise Exhausted("Spark drivers may take the room of their executors, in too many orders to try")
        if question is Question.DEADLOCK and len(known) < len(self._jobs) and self._stuck(self._jobs, least, budget):
            names = [job.driver for job in self._jobs if not job.executors]
            text = f"{listed(names, 'is a Spark driver', 'are Spark drivers')} whose executors are not in the input"
            return Result(question, Verdict.UNKNOWN, f"{text}; executors as large as the drivers can find no room")
        return Result(question, Verdict.HOLDS, "Spark drivers leave room for an executor")

    def _equal_jobs(self, jobs: Sequence[SparkJob]) -> list[list[SparkJob]]:
        """Group the jobs whose drivers wait. The order within a group does not matter."""
        alike: dict[Hashable, list[SparkJob]] = {}
        for job in (job for job in jobs if job.driver in self._now.left):
            apps = [self._now.left[name] for name in (job.driver, *sorted(job.executors))]
            shapes = (
                (app.queue, app.user, app.priority, app.min_resources, g.min_resource, g.constraints, g.most)
                for app in apps
                for g in app.task_groups
            )
            alike.setdefault(tuple(shapes), []).append(job)
        return list(alike.values())

    def _may_stall(self, jobs: Sequence[SparkJob]) -> bool:
        """Return False if counting proves that all waiting drivers and one executor of each job fit together."""
        now, room = self._now, Room(self._now)
        names = {name for job in jobs for name in (job.driver, *job.executors) if name in now.left}
        claims = [room.claim(name, lambda group: 1) for name in sorted(names)]
        drivers = {job.driver for job in jobs}
        bound = [pod for pod in now.cluster.running if pod.name in drivers]
        holding = [
            replace(claims[0], name=f"pod {p.name}", asks=[], bound=[p], quotas=room.quotas.of(p.queue, p.user))
            for p in bound
        ]
        return bool(room.blockable(claims, [*claims, *holding]))

    def _stuck(self, jobs: Sequence[SparkJob], least: int, budget: Budget) -> Violation | None:
        """A job that gets an executor can finish, so the others are then tried without it."""
        while len(jobs) >= least:
            last = self._play(jobs, budget)
            stuck = [job for job in jobs if self._is_stuck(job, last)]
            if len(stuck) == len(jobs):
                drivers = listed([job.driver for job in jobs], "leaves", "leave")
                names = sorted(name for job in jobs for name in job.executors or {job.driver})
                return self._now.violation(
                    f"the Spark driver{'s' * (len(jobs) > 1)} {drivers} no room for any executor, "
                    "and cannot finish without one",
                    {name: Reason.of(last.pending[name]) for name in names},
                    last.steps,
                    in_snapshot=all(step.event is not Event.BIND for step in last.steps),
                )
            jobs = stuck
        return None

    def _is_stuck(self, job: SparkJob, last: State) -> bool:
        has_started = job.driver not in self._now.left or job.driver in last.now.pods
        return has_started and all(
            name in last.pending and all(role(pod) == "driver" for pod in last.now.pods.get(name, ()))
            for name in job.executors or {job.driver}
        )

    def _play(self, jobs: Sequence[SparkJob], budget: Budget) -> State:
        """Start the drivers on the drained cluster, add their executors, and let all other work finish."""
        now, drivers, service = self._now, {job.driver: job for job in jobs}, Lifetime.SERVICE
        split = {name for name, job in drivers.items() if name in now.left and job.executors <= {name}}
        apps = {name: _driver_only(app) if name in split else app for name, app in now.left.items()}
        gangs = {n: replace(g, definition=apps[n], minimum=1) if n in split else g for n, g in now.gangs.items()}
        cluster = replace(
            now.cluster,
            applications=tuple(apps.values()),
            running=tuple(replace(p, lifetime=service) if p.name in drivers else p for p in now.cluster.running),
            statuses=tuple(replace(g, lifetime=service) if name in drivers else g for name, g in gangs.items()),
        )
        runs = Runs(Inventory(cluster), self._policy, budget)
        state = runs.finish(runs.initial, runs.initial.now.running)
        # The scheduler would reorder drivers that arrive together by their queues and priorities.
        waiting = [apps[name] for name in drivers if name in apps]
        for _, wave in itertools.groupby(waiting, lambda app: len(waiting) <= MAX_ORDERS and (app.queue, app.priority)):
            state = _drained(runs, runs.arrive(state, [app.name for app in wave]))
        state = replace(state, now=self._with_executors(state.now, split & state.now.pods.keys()))
        started = (job for job in jobs if job.driver not in state.now.waiting)
        return _drained(runs, runs.arrive(state, sorted(name for job in started for name in job.executors)))

    def _with_executors(self, now: Inventory, names: set[str]) -> Inventory:
        """Add the waiting executors of these gangs, whose drivers have started."""
        apps, gangs = dict(now.left), dict(now.gangs)
        for name in sorted(names):
            whole = gangs[name].definition
            driver, executors = whole.task_groups[0], _executors(self._now.left[name])
            apps[name] = replace(whole, task_groups=(replace(executors, min_member=1),))
            whole = replace(whole, task_groups=(driver, executors))
            gangs[name] = replace(gangs[name], definition=whole, state=GangState.PARTLY_PLACED)
        return Inventory(replace(now.cluster, applications=tuple(apps.values()), statuses=tuple(gangs.values())))


def _interleavings(lines: Sequence[list[SparkJob]]) -> Iterator[list[SparkJob]]:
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


def _driver_only(app: Application) -> Application:
    return replace(app, task_groups=(driver_group(app),), min_members=None)


def _executors(app: Application) -> TaskGroup:
    """Return the executors as optional pods. If the input has none, assume one as large as the driver."""
    driver = driver_group(app)
    labels = tuple((key, "executor" if key == "spark-role" else value) for key, value in driver.neighbours.labels)
    assumed = replace(driver, name="executor", neighbours=replace(driver.neighbours, labels=labels))
    group = next((each for each in app.task_groups if each is not driver), assumed)
    return replace(group, min_member=0, size=group.most)

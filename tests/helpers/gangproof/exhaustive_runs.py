"""Try every run of a small cluster, by the definitions in docs/clusters/reviewing.md.

It imports nothing from the analysis or the transition model, and has no heuristics or solver. Controllers and
ResourceQuotas are written out here. A subclass adds the steps of one scheduler.

There are two sets of runs. Every answer must cover the *required* runs, so these refute HOLDS, `wait` and `stuck`.
The *permitted* runs add the freedoms that the documentation leaves open, and a VIOLATED needs one of them.
"""

import functools
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

import networkx

from reference.cluster import Application, Cluster, GangState, GangStatus, Queue, Reason, ReasonCode, RunningPod
from reference.cluster.controller import Controller
from reference.cluster.loss_rules import PodLoss
from reference.cluster.status import remainder
from tests.helpers.gangproof.small_clusters import bound_pod, late_group, services

DEADLOCK, MINIMUM, QUOTA, START = "no_deadlock", "gangs_keep_minimum", "quotas_honoured", "every_gang_can_start"
MAX_STATES = 60_000


class TooLargeError(Exception):
    """The search has more than MAX_STATES states."""


class Pod(NamedTuple):
    gang: str
    group: str
    node: str
    name: str = ""
    peers: int = 0
    """If its gang is ending, how many pods that had."""


class Job(NamedTuple):
    """A gang with its controller. ``waiting`` and ``uncreated`` have the task group of each pod without a node."""

    name: str
    pods: tuple[Pod, ...]
    waiting: tuple[str, ...]
    uncreated: tuple[str, ...]
    enqueued: bool = False
    has_started: bool = False
    backs_off: bool = False
    losses: int = 0
    restarts: int = 0
    has_succeeded: bool = False
    """Whether some of its pods have ended while others have yet to run."""
    is_reserving: bool = False
    """Whether its pods are placeholders."""
    has_waited: bool = False
    """Whether YuniKorn has all its requests, and they are old enough to reserve a node."""
    spent: tuple[str, ...] = ()
    """The requests that have preempted. Under YuniKorn each does so only once."""
    is_nominated: bool = False
    """Whether it has evicted pods and still waits. kube-scheduler then keeps its room from lower priorities."""

    @property
    def lacks(self) -> int:
        return len(self.waiting) + len(self.uncreated)


class State(NamedTuple):
    """``jobs`` are in order of arrival. While ``is_busy``, a required run lets the scheduler go first."""

    jobs: tuple[Job, ...]
    coming: frozenset[Job] = frozenset()
    ending: tuple[Pod, ...] = ()
    failed: frozenset[str] = frozenset()
    reservations: frozenset[Pod] = frozenset()
    is_busy: bool = False
    has_timed_out: bool = False
    without_first: frozenset[str] = frozenset()
    """The gangs that have outlived their first pod, which YuniKorn evicts last."""
    replaces_first: bool = False
    """Whether victims are replaced before Volcano binds their preemptors, until it is idle."""

    @property
    def pods(self) -> tuple[Pod, ...]:
        return (*(pod for job in self.jobs for pod in job.pods), *self.ending)


@dataclass
class Findings:
    """The questions that some run violates, and the gangs with each fate at the end of some run."""

    violated: set[str] = field(default_factory=set)
    starting: set[str] = field(default_factory=set)
    pending: set[str] = field(default_factory=set)
    looping: set[str] = field(default_factory=set)
    looping_later: set[str] = field(default_factory=set)
    """They start in every run, and get into an eviction loop only after other work has ended."""
    evicted_for_good: set[str] = field(default_factory=set)
    """Whenever they start, the run ends with them waiting below their minimum."""
    stranded: set[str] = field(default_factory=set)
    """They have started, but their last pods never do."""
    pending_after_evictions: set[str] = field(default_factory=set)
    """They are pending at the end of a run without an eviction loop, in which every job that started has ended."""


class Runs:
    """A step is *certain* if no run ends while it is possible. Work ends and gangs arrive in the other steps."""

    keeps_age = True
    """Whether a gang that the scheduler sees late may be older than the others."""

    def __init__(self, cluster: Cluster, *, may_evict: bool) -> None:
        self.cluster, self.services, self.may_evict = cluster, services(cluster), may_evict
        self.statuses = {each.name: each for each in cluster.statuses}
        self.gangs = {name: each.definition for name, each in self.statuses.items()}
        self.groups = {(name, group.name): group for name, gang in self.gangs.items() for group in gang.task_groups}
        self.controllers = {name: each.controller or Controller() for name, each in self.statuses.items()}
        self.late = {name: late_group(gang) for name, gang in self.gangs.items()}
        self.charges = {(c.gang, c.task_group): c for quota in cluster.resource_quotas for c in quota.charges}
        self.charged = {name for name, _ in self.charges}
        self.labels = {node.name: node.labels for node in cluster.nodes}
        self.found, self.is_free, self.may_exceed_quota = Findings(), False, False
        self._victims: set[str] = set()
        self._kept_waiting, self._kept_running = set[str](), set[str]()
        self._running: dict[tuple, RunningPod] = {}
        self.view, self.noted = functools.cache(self._view), functools.cache(self._noted)
        self.first = tuple(self.first_job(name) for name in self.gangs)
        self.started = {job.name for job in self.first if job.has_started}

    # Searches

    def as_observed(self) -> Findings:
        """Return the required runs in which all gangs are there from the start."""
        *_, found = self.search([self.opened(State(self.first, is_busy=True))], is_free=False)
        found.looping_later = found.looping - self._kept_waiting
        found.evicted_for_good = found.starting - self._kept_running
        return found

    def in_any_order(self, *, is_free: bool) -> Iterator[Findings]:
        """Yield what has been found so far, in the required or the permitted runs. Waiting gangs may come later."""
        present = tuple(
            job for job in self.first if job.pods or job.enqueued or (self.holds_quota(job) and not is_free)
        )
        firsts = [State(present, frozenset(self.first) - set(present)), State(self.first)]
        return self.search([self.opened(each) for each in firsts], is_free=is_free)

    def search(self, firsts: list[State], *, is_free: bool) -> Iterator[Findings]:
        found, seen, todo = Findings(), set[State](), firsts
        if over_maximum(self.cluster, self.cluster.running) or over_promised(self.cluster):
            found.violated.add(QUOTA)
        while todo:
            self.found, self.is_free = found, is_free
            states, rests = self.closure([todo.pop()], seen)
            for rest, looping in rests:
                self._kept_waiting |= set() if self.has_work_ended(rest[0]) else looping
                todo += self.at_rest(rest, looping)
            for state in (each for each in states if is_free or not any(map(self.is_creating, each.jobs))):
                todo += self.random_steps(state)
                todo += self.other_steps(state) if is_free or not state.is_busy else ()
            if states:
                yield found

    def has_work_ended(self, state: State) -> bool:
        """A gang that its controller may have given up does not count."""
        gone = self.gangs.keys() - {job.name for job in (*state.jobs, *state.coming)} - state.failed
        return any(not self.controllers[name].losses.may_abort for name in gone)

    def closure(self, todo: list[State], seen: set[State]) -> tuple[list[State], list[tuple[list[State], set[str]]]]:
        """Follow the certain steps. Return the new states, and each set that no such step leaves, with its victims."""
        edges, victims = dict[State, list[State]](), dict[State, set[str]]()
        while todo:
            if (state := todo.pop()) not in seen:
                seen.add(state)
                victims[state] = self._victims = set()
                edges[state] = [each for each in self.certain_steps(state) if each != state]
                todo += edges[state]
            if len(seen) > MAX_STATES:
                raise TooLargeError
        self._victims = set()
        if not any(victims.values()):  # only evictions make a cycle
            return list(edges), [([state], set()) for state, following in edges.items() if not following]
        components = networkx.attracting_components(networkx.DiGraph(edges))
        rests = ([state for state in edges if state in each] for each in components if each <= edges.keys())
        return list(edges), [(rest, set().union(*(victims[state] for state in rest))) for rest in rests]

    def at_rest(self, states: list[State], looping: set[str]) -> Iterator[State]:
        """Judge an idle state or an eviction loop, and yield what can follow."""
        state = states[0]
        if any(self.is_short(job) and job.name not in looping for job in state.jobs):
            self.found.violated.add(MINIMUM)
        for each in (each for each in states if each.is_busy):
            yield from self.other_steps(each._replace(is_busy=False))
        if not state.ending and not any(self.can_end(job) and job.name not in looping for job in state.jobs):
            self.at_end(state, looping)
            yield from self.timeouts(state)

    def at_end(self, state: State, looping: set[str]) -> None:
        found = self.found
        if DEADLOCK not in found.violated and self.is_deadlock(state, looping):
            found.violated.add(DEADLOCK)
        if state.coming:  # a later arrival may evict what blocks a gang
            return
        unstarted = {job.name for job in state.jobs if not job.has_started} | state.failed
        pending = unstarted | looping
        stranded = {job.name for job in state.jobs if job.has_succeeded and job.lacks}
        if pending - self.started or state.has_timed_out or (stranded and self.is_free):
            found.violated.add(START)
        if not state.has_timed_out:
            self._kept_waiting |= unstarted
            short = {job.name for job in state.jobs if not (self.runs(job) or job.has_succeeded)}
            self._kept_running |= self.gangs.keys() - pending - short
            found.pending |= pending
            found.starting |= self.gangs.keys() - pending
            found.looping |= looping
            found.stranded |= stranded
            if not looping and not any(job.has_started and job.name not in self.services for job in state.jobs):
                found.pending_after_evictions |= pending

    def is_deadlock(self, state: State, looping: Collection[str]) -> bool:
        """Return whether several gangs hold a part, and one would get further without the others."""
        holders = [job for job in state.jobs if (job.pods or self.holds_quota(job)) and not self.runs(job)]
        holders = [job for job in holders if (job.pods or job.uncreated) and (self.is_free or not job.has_succeeded)]
        holders = [job for job in holders if job.name not in looping]  # what they hold changes all the time
        # A ResourceQuota alone keeps nothing from a pod that exists and has reserved a node.
        reserving = self.reserving(state) if any(job.pods for job in holders) else set()
        if len({job.name for job in holders} | reserving) < 2:
            return False
        for job in holders:
            staying = (j for j in state.jobs if j is job or (j.pods and j.name in self.services and not j.is_reserving))
            if self.is_free:  # the pending pods of a service hold a ResourceQuota, and count as what it holds
                staying = (j if j is job else j._replace(waiting=(), uncreated=()) for j in staying)
            found, self.found = self.found, Findings()  # nothing that happens without the others is a run
            _, rests = self.closure([State(tuple(staying), is_busy=True)], set())
            self.found = found
            own = (each for rest, _ in rests for after in rest for each in after.jobs if each.name == job.name)
            if any((each.lacks, len(each.uncreated)) < (job.lacks, len(job.uncreated)) for each in own):
                return True
        return False

    def reserving(self, state: State) -> set[str]:
        """Return the gangs for which the scheduler keeps room on a node."""
        return {pod.gang for pod in state.reservations}

    # Steps

    def certain_steps(self, state: State) -> Iterator[State]:
        """Controllers race for a ResourceQuota pod by pod. One that is refused backs off, and others may go first."""
        for job in state.jobs:
            admitted = [group for group in self.due(state, job) if self.is_admitted(state, job, group)]
            if job.backs_off:
                yield from [self.with_job(state, job._replace(backs_off=False))] if admitted else ()
            elif self.is_creating(job) and not admitted:
                yield self.with_job(state, job._replace(backs_off=True))
            else:
                created = (self.created(job, [group]) for group in admitted[: None if self.is_free else 1])
                yield from (self.with_job(state, each) for each in created)
        if not any(job.lacks for job in state.jobs):
            yield state._replace(is_busy=False)
        elif self.is_free or not any(self.is_creating(job) for job in state.jobs):
            yield from self.scheduler_steps(state)

    def other_steps(self, state: State) -> Iterator[State]:
        if not (state.coming or any(job.lacks for job in state.jobs)):  # nothing is left to go wrong
            yield State((), failed=state.failed, has_timed_out=state.has_timed_out)
            return
        yield from self.optional_steps(state) if self.is_free and any(job.lacks for job in state.jobs) else ()
        for job in sorted(state.coming) if self.is_free or not state.ending else ():
            for place in range(0 if self.is_free and self.keeps_age else len(state.jobs), len(state.jobs) + 1):
                jobs = (*state.jobs[:place], job, *state.jobs[place:])
                yield self.opened(state._replace(jobs=jobs, coming=state.coming - {job}))
        if self.is_free or self.may_end_work(state):
            yield from map(self.after_ending, self.endings(state))

    def endings(self, state: State) -> Iterator[State]:
        """The scheduler may run after any of the pods has ended. In a required run, one workload ends at a time."""
        yield from self.pod_endings(state, 0)
        for job in state.jobs if self.is_free or not state.ending else ():
            # It may end with only some of its pods.
            may_end = self.is_free and job.pods and self.controllers[job.name].creation.has_stages
            if not (self.can_end(job) or may_end):
                continue
            if job.lacks and self.counts_only_active_pods(job):
                for i in range(len(job.pods)):
                    yield self.with_job(state, job._replace(pods=job.pods[:i] + job.pods[i + 1 :], has_succeeded=True))
                if not self.is_free:
                    continue
            if self.is_in_first_stage(job):  # others may take the room before the next pods are created
                later = tuple(group for group in job.uncreated if group == self.late[job.name])
                after = self.with_job(state, job._replace(pods=(), waiting=(), uncreated=later, backs_off=True))
            else:
                after = self.without(state, job._replace(has_started=True))
            yield from self.pod_endings(after._replace(ending=state.ending + self.last_pods(job)), len(state.ending))

    def pod_endings(self, state: State, first: int) -> Iterator[State]:
        """End one of the ending pods from position ``first`` on, or all of them."""
        single = {pod[:3]: [i] for i, pod in enumerate(state.ending) if i >= first}
        for gone in (range(first, len(state.ending)), *single.values()) if single else ():
            left = sorted((pod for i, pod in enumerate(state.ending) if i not in gone), key=lambda pod: pod.gang)
            yield self.outlived(state._replace(ending=tuple(left)), state.ending, gone)

    def last_pods(self, job: Job) -> tuple[Pod, ...]:
        return job.pods

    def outlived(self, state: State, pods: Sequence[Pod], gone: Collection[int]) -> State:
        """Note that the ``pods`` at these positions are no longer in the state."""
        return state

    def after_ending(self, state: State) -> State:
        return state

    def may_end_work(self, state: State) -> bool:
        return True

    def counts_only_active_pods(self, job: Job) -> bool:
        """Return whether its pods succeed one by one, and then no longer count for its minimum."""
        return False

    def opened(self, state: State) -> State:
        """Return the state after the scheduler has accepted or rejected the new gangs."""
        return state

    def scheduler_steps(self, state: State) -> Iterator[State]:
        raise NotImplementedError

    def random_steps(self, state: State) -> Iterable[State]:
        """Return the other results that a certain step of the scheduler can have."""
        return ()

    def optional_steps(self, state: State) -> Iterator[State]:
        """Yield the steps of the scheduler that only the permitted runs have."""
        raise NotImplementedError

    def timeouts(self, state: State) -> Iterable[State]:
        return ()

    # Controllers

    def first_job(self, name: str) -> Job:
        pods = tuple(Pod(name, p.task_group, p.node, p.name) for p in self.cluster.running if p.application == name)
        missing = Counter({g.name: g.max_pods for g in self.gangs[name].task_groups}) - Counter(p.group for p in pods)
        uncreated = Counter({group: c.uncreated for (gang, group), c in self.charges.items() if gang == name})
        uncreated[self.late[name]] = missing[self.late[name]]
        waiting = tuple((missing - uncreated).elements())
        return self.noted(Job(name, pods, waiting, tuple(uncreated.elements()), self.statuses[name].holds_quota))

    def _noted(self, job: Job) -> Job:
        """Create the pods that are due and need no quota, and record a start."""
        if not self.may_evict:  # only the choice of victims depends on the names and the order of pods
            job = job._replace(pods=tuple(sorted(Pod(*pod[:3]) for pod in job.pods)))
        if job.uncreated and job.name not in self.charged and not job.backs_off:
            due = self.due(State(()), job)
            job = self.created(job, [group for group in job.uncreated if group in due])
        return job._replace(
            has_started=job.has_started or self.runs(job),
            backs_off=job.backs_off and bool(job.uncreated),
            has_waited=job.has_waited and bool(job.waiting),
        )

    def due(self, state: State, job: Job) -> list[str]:
        """Late pods come when the others are bound, and a later stage when they have ended."""
        if not job.uncreated or not self.may_create(job):
            return []
        late, has_stages = self.late[job.name], self.controllers[job.name].creation.has_stages
        first = {
            *job.waiting,
            *job.uncreated,
            *(p.group for p in (*job.pods, *state.ending) if has_stages and p.gang == job.name),
        }
        return [group for group in dict.fromkeys(job.uncreated) if group != late or first == {late}]

    def may_create(self, job: Job) -> bool:
        return True

    def is_creating(self, job: Job) -> bool:
        return not job.backs_off and bool(self.due(State(()), job))

    def is_admitted(self, state: State, job: Job, group: str) -> bool:
        """A pod counts against a ResourceQuota from its creation to its end."""
        if job.name not in self.charged:
            return True
        (quota,), jobs = self.cluster.resource_quotas, (*state.jobs, *state.coming)
        pods = [(job.name, group), *(pod[:2] for pod in state.pods), *((j.name, g) for j in jobs for g in j.waiting)]
        amounts = [self.charges[each].amounts for each in pods if each in self.charges]
        return all(sum(each[key] for each in amounts) <= most for key, most in quota.hard.items())

    def holds_quota(self, job: Job) -> bool:
        return job.name in self.charged and bool(job.waiting)

    def created(self, job: Job, groups: Iterable[str]) -> Job:
        groups = tuple(groups)
        return job._replace(waiting=tuple(sorted(job.waiting + groups)), uncreated=minus(job.uncreated, groups))

    def evicted(self, before: State, state: State, job: Job, lost: Collection[str]) -> State:
        """Let the controller react. ``job`` no longer has the pods that it ``lost``, given by their task groups."""
        self._victims.add(job.name)
        controller, old = self.controllers[job.name], next(each for each in before.jobs if each.name == job.name)
        losses = job.losses + len(lost) * (not old.is_reserving)
        reaction = controller.losses.on_pod_loss if losses > controller.losses.tolerated_losses else PodLoss.REPLACE
        job = job._replace(losses=min(losses, controller.losses.tolerated_losses))
        if reaction in (PodLoss.RESTART, PodLoss.RESTART_POD) and controller.losses.restarts_left is not None:
            reaction = PodLoss.ABORT if job.restarts == controller.losses.restarts_left else reaction
            job = job._replace(restarts=job.restarts + 1)
        if self.is_free and self.is_short(old):  # it has run below its minimum until now
            self.found.violated.add(MINIMUM)
        if reaction is PodLoss.ABORT or ("driver" in lost and not old.is_reserving):  # Spark needs its driver
            return self.without(state, job)
        if reaction is PodLoss.RESTART:
            job, lost = job._replace(pods=()), [*lost, *(pod.group for pod in job.pods)]
        job = job._replace(uncreated=tuple(sorted((*job.uncreated, *lost))))
        job = job if job.name in self.charged else self.created(job, lost)
        if (self.is_whole(old) or old.is_reserving) and self.is_short(job._replace(has_succeeded=False)):
            self.found.violated.add(MINIMUM)
        state = self.with_job(state, job)
        return self.restarted(state, job.name) if reaction is PodLoss.RESTART else state

    def restarted(self, state: State, name: str) -> State:
        return state

    def with_job(self, state: State, job: Job) -> State:
        job = self.noted(job)
        return state._replace(jobs=tuple(job if each.name == job.name else each for each in state.jobs))

    def without(self, state: State, job: Job) -> State:
        return state._replace(
            jobs=tuple(each for each in state.jobs if each.name != job.name),
            failed=state.failed if job.has_started else state.failed | {job.name},
            reservations=frozenset(each for each in state.reservations if each.gang != job.name),
        )

    # What a gang has

    def has_minimum(self, name: str, groups: list[str]) -> bool:
        return bool(groups) and all(
            groups.count(group.name) >= group.min_member for group in self.gangs[name].task_groups
        )

    def is_whole(self, job: Job) -> bool:
        return self.has_minimum(job.name, [pod.group for pod in job.pods])

    def is_short(self, job: Job) -> bool:
        """Return whether a gang runs below its minimum. A submitter that is left alone does not count."""
        is_running = any(pod.group != "submitter" for pod in job.pods) and not (job.is_reserving or job.has_succeeded)
        return is_running and self.gangs[job.name].is_gang and not self.is_whole(job)

    def runs(self, job: Job) -> bool:
        """Spark and Ray also need one of their late pods, and a JobSet all pods of its last stage."""
        if self.controllers[job.name].creation.has_stages:
            return not job.lacks
        if job.has_succeeded:
            return bool(job.pods)
        return self.is_whole(job) and self.late[job.name] in {"", *(pod.group for pod in job.pods)}

    def is_in_first_stage(self, job: Job) -> bool:
        return self.controllers[job.name].creation.has_stages and any(
            pod.group != self.late[job.name] for pod in job.pods
        )

    def can_end(self, job: Job) -> bool:
        if self.is_in_first_stage(job):
            return {*job.waiting, *job.uncreated} == {self.late[job.name]}
        return job.name not in self.services and self.runs(job)

    # The cluster as a scheduler sees it

    def running_pod(self, pod: Pod, *, is_placeholder: bool = False) -> RunningPod:
        if (key := (pod, is_placeholder)) not in self._running:
            made = bound_pod(self.gangs[pod.gang], self.groups[pod[:2]], 0, pod.node)
            self._running[key] = replace(made, name=pod.name, is_placeholder=is_placeholder)
        return self._running[key]

    def _view(self, job: Job, place: int) -> tuple[GangStatus, Application | None]:
        """Return the status of a gang, and its part that waits. Only the pods that exist count."""
        gang, bound = replace(self.gangs[job.name], submitted=place), Counter(pod.group for pod in job.pods)
        sizes, minimum = bound + Counter(job.waiting), self.statuses[job.name].minimum
        is_atomic = self.is_atomic(job)
        if not sizes or (is_atomic and not self.has_minimum(job.name, [*sizes.elements()])):
            state = GangState.PARTLY_PLACED if job.pods else GangState.WAITING
            hold = Reason("too few of its pods exist", ReasonCode.SHORT_OF_PODS)
            return GangStatus(gang, state, minimum, hold=hold, holds_quota=job.enqueued), None
        least = {group: min(group.min_member, sizes[group.name]) for group in gang.task_groups if sizes[group.name]}
        groups = (replace(g, min_member=n, size=sizes[g.name] if sizes[g.name] > n else None) for g, n in least.items())
        gang = replace(gang, task_groups=tuple(groups), is_gang=is_atomic)
        rest = remainder(gang, bound, {pod.group: self.labels[pod.node] for pod in job.pods})
        state = GangState.WAITING if not job.pods else GangState.PARTLY_PLACED if rest else GangState.RUNNING
        done = self.succeeded_groups(job)
        gang = replace(gang, task_groups=(*done, *gang.task_groups))
        return GangStatus(gang, state, minimum, sum(each.max_pods for each in done), holds_quota=job.enqueued), rest

    def succeeded_groups(self, job: Job) -> list:
        """Return the task groups whose pods have ended and still count for its minimum."""
        return []

    def is_atomic(self, job: Job) -> bool:
        return self.gangs[job.name].is_gang

    def in_relevant_order(self, jobs: Iterable[Job]) -> tuple[Job, ...]:
        """The age of a gang that has all its pods matters only to the choice of victims."""
        return tuple(jobs if self.may_evict else sorted(jobs, key=lambda job: "" if job.lacks else job.name))

    def seen_cluster(self, jobs: Iterable[Job], pods: Iterable[RunningPod]) -> Cluster:
        views = [self.view(job, place) for place, job in enumerate(jobs)]
        statuses, left = tuple(status for status, _ in views), tuple(rest for _, rest in views if rest)
        return replace(self.cluster, applications=left, running=tuple(pods), statuses=statuses, resource_quotas=())


def minus(items: Iterable[str], taken: Iterable[str]) -> tuple[str, ...]:
    left = sorted(items)
    for each in taken:
        if each in left:
            left.remove(each)
    return tuple(left)


def below(pods: Iterable[RunningPod], queue: Queue) -> list[RunningPod]:
    return [pod for pod in pods if f"{pod.queue}.".startswith(f"{queue.name}.")]


def amount(pods: Iterable[RunningPod], resource: str) -> int:
    return sum(pod.resources.amount(resource) for pod in pods)


def limits(cluster: Cluster, pods: Iterable[RunningPod], one: RunningPod) -> Iterator[tuple[list, Any, int | None]]:
    """Yield each limit on ``one``: the pods that count against it, the maximum, and the number of applications."""
    for queue in cluster.queues.path(one.queue):
        if queue.maximum or queue.max_applications:
            yield below(pods, queue), queue.maximum, queue.max_applications
        for limit in queue.limits:
            if {"*", one.user.name} & set(limit.users):
                yield [pod for pod in below(pods, queue) if pod.user == one.user], limit.resources, limit.applications


def over_maximum(cluster: Cluster, pods: Collection[RunningPod]) -> bool:
    firsts = {pod.application: pod for pod in pods}.values()
    return any(amount(own, r) > most[r] for pod in firsts for own, most, _ in limits(cluster, pods, pod) for r in most)


def over_promised(cluster: Cluster) -> bool:
    nodes = sum(node.capacity["vcore"] - node.occupied["vcore"] for node in cluster.nodes)
    return any(
        sum(each.guaranteed.amount("vcore") for each in queue.walk()) > min(queue.maximum.get("vcore", nodes), nodes)
        for queue in cluster.queues
    )

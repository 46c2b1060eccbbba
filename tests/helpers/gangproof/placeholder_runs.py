"""The steps of YuniKorn in an exhaustive search.

The shim creates pods one by one, so new requests reach the core in any order. Their allocation is written out here.
Once requests have waited, the reference core decides in which order they are served, reserve nodes and preempt.
"""

import functools
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import replace

from reference.cluster import NOTHING, Cluster, GangStyle, Node, TaskGroup
from reference.schedulers.yunikorn.current import waiting_asks
from reference.schedulers.yunikorn.current.cycle import try_preempting
from reference.schedulers.yunikorn.current.gangs import Gangs
from reference.schedulers.yunikorn.current.snapshot import SHIM_INTERVAL_MS, start
from reference.schedulers.yunikorn.current.steps import GangStepKind
from tests.helpers.gangproof.exhaustive_runs import MINIMUM, Job, Pod, Runs, State, amount, limits, minus

AGE_TO_RESERVE = 2001


class Placeholders(Runs):
    keeps_age = False

    def __init__(self, cluster: Cluster) -> None:
        may_evict = cluster.settings.yunikorn.preemption and any(queue.guaranteed for queue in cluster.queues)
        self.ranked, self.allowed = functools.cache(self.rank_nodes), functools.cache(self.is_allowed)
        self.core = functools.cache(self.run_core)
        super().__init__(cluster, may_evict=may_evict)

    def first_job(self, name: str) -> Job:
        if self.gangs[name].is_gang:  # placeholders reserve room for the late pods too
            self.late[name] = ""
        job = super().first_job(name)
        pods = tuple(pod._replace(name="") for pod in job.pods)
        is_reserving = self.gangs[name].is_gang and not self.is_whole(job)
        return job._replace(pods=pods, is_reserving=is_reserving, has_started=job.has_started and not is_reserving)

    def _noted(self, job: Job) -> Job:
        return super()._noted(job._replace(is_reserving=job.is_reserving and not self.is_whole(job)))

    def runs(self, job: Job) -> bool:
        is_spark = {"driver", "executor"} == {pod.group for pod in job.pods}
        return not job.is_reserving and (is_spark or super().runs(job))

    def is_atomic(self, job: Job) -> bool:
        return job.is_reserving or (self.gangs[job.name].is_gang and bool(job.pods))

    def opened(self, state: State) -> State:
        for job in (job for job in state.jobs if job.is_reserving and not job.pods):
            gang = self.gangs[job.name]
            if not gang.placeholder_ask.fits_in_limit(self.cluster.queues.effective_maximum(gang.queue)):
                state = self.without(state, job)
        return state

    # Steps

    def scheduler_steps(self, state: State) -> Iterator[State]:
        if state.is_busy and not self.is_free and not any(job.has_waited for job in state.jobs):
            yield self.cycle(state, serve_new)  # an outlook takes the order of submission as given
        elif following := [] if state.is_busy and not self.is_free else list(self.allocations(state)):
            yield from following
        elif self.is_free:
            yield from self.preemptions(state)
        elif (after := self.cycle(state, serving(state))) != state:
            yield after
        elif any(self.may_preempt(job) for job in state.jobs):
            yield self.cycle(state, wait_for_preemption)

    def optional_steps(self, state: State) -> Iterator[State]:
        """A request that fits nowhere may hold any node, and any request may be the first to preempt."""
        yield from self.preemptions(state)
        for job, group in self.requests(state):
            own = sum(each[:2] == (job.name, group) for each in state.reservations)
            if own < self.asked(job, group) and self.may_reserve(state, job, group):
                for node in self.cluster.nodes:
                    is_free = all(each.node != node.name for each in state.reservations)
                    empty = replace(node, occupied=NOTHING)  # the core compares a request with the whole capacity
                    if is_free and self.rank(self.groups[job.name, group], job.name, empty, ()):
                        yield state._replace(reservations=state.reservations | {Pod(job.name, group, node.name)})

    def may_end_work(self, state: State) -> bool:
        """The age of a request is not in the state, so old and new requests never compete for freed room."""
        return len({job.has_waited for job in state.jobs if job.waiting}) < 2

    def after_ending(self, state: State) -> State:
        return state._replace(is_busy=any(job.has_waited for job in state.jobs))

    def outlived(self, state: State, pods: Sequence[Pod], gone: Collection[int]) -> State:
        firsts = {pod.gang: i for i, pod in reversed(list(enumerate(pods))) if self.may_evict}
        names = state.without_first.union(name for name, i in firsts.items() if i in gone)
        return state._replace(without_first=names.intersection(pod.gang for pod in state.pods))

    def timeouts(self, state: State) -> Iterator[State]:
        for job in (job for job in state.jobs if job.is_reserving and job.pods):
            after = self.without(state, job)._replace(has_timed_out=True)
            if self.gangs[job.name].style is GangStyle.HARD:
                yield self.after_ending(after)
                continue
            self.found.violated.add(MINIMUM)
            if self.is_free:
                waiting = tuple(sorted((*job.waiting, *(pod.group for pod in job.pods))))
                resumed = job._replace(pods=(), waiting=waiting, is_reserving=False)
                yield self.with_job(after._replace(jobs=state.jobs), resumed)

    # Single requests

    def requests(self, state: State) -> Iterator[tuple[Job, str]]:
        return ((job, group) for job in state.jobs for group in dict.fromkeys(job.waiting) if self.asked(job, group))

    def asked(self, job: Job, group: str) -> int:
        """A gang has placeholders only for its minimum."""
        if not job.is_reserving:
            return job.waiting.count(group)
        return max(self.groups[job.name, group].min_member - sum(pod.group == group for pod in job.pods), 0)

    def allocations(self, state: State) -> Iterator[State]:
        for job, group in self.requests(state):
            if job.has_waited or not self.is_within_limits(state, job, group):
                continue
            held = sorted(each for each in state.reservations if each[:2] == (job.name, group))
            for node in self.best_nodes(state, job, group):
                pod = Pod(job.name, group, node)
                reservations = state.reservations - ({pod} if pod in held else set(held[:1]))
                waiting, spent = minus(job.waiting, [group]), minus(job.spent, [group])
                bound = job._replace(pods=(*job.pods, pod), waiting=waiting, spent=spent)
                yield self.with_job(state._replace(reservations=reservations), bound)

    def is_within_limits(self, state: State, job: Job, group: str) -> bool:
        reserving = frozenset(each.gang for each in state.reservations)
        return self.allowed(job.name, group, tuple(sorted(pod[:2] for pod in state.pods)), reserving)

    def is_allowed(self, name: str, group: str, cells: tuple[tuple[str, str], ...], reserving: frozenset[str]) -> bool:
        """A reservation alone counts against the maxapplications of a queue."""
        new, *pods = (self.running_pod(Pod(*cell, "")) for cell in ((name, group), *cells))
        for queue in self.cluster.queues.path(new.queue):
            apps = {*reserving, *(gang for gang, _ in cells)}
            apps = {each for each in apps if f"{self.gangs[each].queue}.".startswith(f"{queue.name}.")}
            if queue.max_applications and name not in apps and len(apps) >= queue.max_applications:
                return False
        for own, maximum, applications in limits(self.cluster, pods, new):
            started = {pod.application for pod in own}
            if applications and name not in started | reserving and len(started) >= applications:
                return False
            if any(amount([*own, new], resource) > most for resource, most in maximum.items()):
                return False
        return True

    def best_nodes(self, state: State, job: Job, group: str) -> list[str]:
        """A request takes the node that it has reserved, or else the best one that no request has."""
        ranks = self.ranked(job.name, group, tuple(sorted(state.pods)))
        if own := [node for _, node in ranks if Pod(job.name, group, node) in state.reservations]:
            return own
        ranks = [each for each in ranks if all(other.node != each[1] for other in state.reservations)]
        return [node for usage, node in ranks if usage - ranks[0][0] < 1e-9][: None if self.is_free else 1]

    def rank_nodes(self, name: str, group: str, pods: tuple[Pod, ...]) -> list[tuple[float, str]]:
        return sorted(filter(None, (self.rank(self.groups[name, group], name, n, pods) for n in self.cluster.nodes)))

    def rank(self, group: TaskGroup, gang: str, node: Node, pods: tuple[Pod, ...]) -> tuple[float, str] | None:
        here = [self.running_pod(pod) for pod in pods if pod.node == node.name]
        free = {r: size - node.occupied.amount(r) - amount(here, r) for r, size in node.capacity.items()}
        siblings = [pod.neighbours for pod in here if pod.application == gang]
        if (
            any(size > free[r] for r, size in group.pod_resource.items())
            or any(node.labels[key] != value for key, value in group.constraints.node_selector)
            or ({t.key for t in node.taints} - {t.key for t in group.constraints.tolerations})
            or (group.neighbours.host_ports and any(pod.neighbours.host_ports for pod in here))
            or any(each.anti_affinity or group.neighbours.anti_affinity for each in siblings)
        ):
            return None
        usage = sum(1 - free[r] / node.capacity[r] for r in ("memory", "vcore")) / 2
        return usage if self.cluster.node_sort_policy == "fair" else 1 - usage, node.name

    def may_reserve(self, state: State, job: Job, group: str) -> bool:
        """It needs headroom in every queue. That of the root is what all nodes together have left."""
        pods = [self.running_pod(pod) for pod in (*state.pods, Pod(job.name, group, ""))]
        total = {r: sum(node.capacity[r] for node in self.cluster.nodes) for r in pods[-1].resources}
        has_headroom = all(amount(pods, r) <= most for r, most in total.items())
        return has_headroom and self.is_within_limits(state, job, group) and not self.best_nodes(state, job, group)

    def preemptions(self, state: State) -> Iterator[State]:
        for job, group in self.requests(state):
            if self.may_preempt(job) and job.spent.count(group) < self.asked(job, group):
                if not (self.is_within_limits(state, job, group) and self.best_nodes(state, job, group)):
                    yield (after := self.cycle(state, preempting(job.name, group)))
                    for youngest in sorted({pod[:2] for pod in state.pods}) if after.pods != state.pods else ():
                        yield self.cycle(state, preempting(job.name, group, youngest))

    def may_preempt(self, job: Job) -> bool:
        queues = self.cluster.queues.path(self.gangs[job.name].queue)
        return self.may_evict and bool(job.waiting) and any(queue.guaranteed for queue in queues)

    # The reference core

    def cycle(self, state: State, action: Callable[[Gangs], None]) -> State:
        seen = (job._replace(has_started=False, backs_off=False, has_waited=False) for job in state.jobs)
        jobs, ending, reservations, evicted = self.core(
            self.in_relevant_order(seen), state.ending, state.reservations, state.without_first, action
        )
        after = state._replace(ending=ending, reservations=reservations, is_busy=False)
        for old in state.jobs:
            job, lost = jobs[old.name]
            job = job._replace(has_started=old.has_started, backs_off=old.backs_off, has_waited=not self.is_free)
            after = self.evicted(state, after, job, lost) if lost else self.with_job(after, job)
            if lost:
                after = after._replace(is_busy=not self.is_free)
        return self.outlived(after, state.pods, evicted)

    def run_core(
        self,
        jobs: tuple[Job, ...],
        ending: tuple[Pod, ...],
        reservations: frozenset[Pod],
        without_first: frozenset[str],
        action: Callable,
    ) -> tuple[dict[str, tuple[Job, list[str]]], tuple[Pod, ...], frozenset[Pod], list[int]]:
        """Return each job with the pods that it has lost, the ending pods, the reservations and the real victims."""
        holders = (*jobs, Job("", ending, (), ()))
        pods = [[pod._replace(name=f"{job.name}-{i}") for i, pod in enumerate(job.pods)] for job in holders]
        kinds = (job.is_reserving for job in holders)
        running = [self.running_pod(p, is_placeholder=kind) for own, kind in zip(pods, kinds, strict=True) for p in own]
        running = [replace(pod, outlives_first=True) if pod.application in without_first else pod for pod in running]
        run = start(self.seen_cluster(jobs, running))
        restore(run, jobs, reservations)
        action(run)
        gone = {each.victim for each in run.losses.evictions if each.preemptor}
        staying = [[pod._replace(name="") for pod in own if pod.name not in gone] for own in pods]
        after = {}
        for job, before, kept in zip(jobs, pods, staying, strict=False):
            lost = [pod.group for pod in before if pod.name in gone]
            after[job.name] = read_job(run, job) if job.name in run.gangs else (job._replace(pods=tuple(kept)), lost)
        held = (
            Pod(name, ask.task_group, node)
            for name in run.gangs
            for ask in run.pending(name)
            if (node := run.partition.applications[name].reservations.get(ask.key))
        )
        evicted = [i for i, pod in enumerate(running) if pod.name in gone and not pod.is_placeholder]
        return after, tuple(staying[-1]), frozenset(held), evicted


def restore(run: Gangs, jobs: tuple[Job, ...], reservations: frozenset[Pod]) -> None:
    for job in jobs:
        asks = run.pending(job.name)
        for group, count in Counter(job.spent).items():
            for ask in [ask for ask in asks if ask.task_group == group][:count]:
                ask.triggered_preemption = True
        for each in sorted(each for each in reservations if each.gang == job.name):
            if ask := next((ask for ask in asks if ask.task_group == each.group), None):
                asks.remove(ask)
                waiting_asks.reserve(run.partition, app := run.partition.applications[job.name], ask, each.node)
                if app.state.name == "ACCEPTED":
                    app.queue.slots.set_allocating(job.name)


def read_job(run: Gangs, job: Job) -> tuple[Job, list[str]]:
    """A gang that loses a placeholder goes on pod by pod."""
    gang = run.gangs[job.name]
    steps = (step for step in run.steps if step.kind is GangStepKind.RELEASE and step.application == job.name)
    lost = [step.pod.task_group for step in steps if step.reason == "preempted"]
    pods = tuple(Pod(job.name, pod.task_group, pod.node) for pod in gang.bound.values())
    waiting = minus((*job.waiting, *(pod.group for pod in job.pods)), (*lost, *(pod.group for pod in pods)))
    spent = tuple(sorted(ask.task_group for ask in run.pending(job.name) if ask.triggered_preemption))
    return job._replace(pods=pods, waiting=waiting, spent=spent, is_reserving=job.is_reserving and not lost), lost


def wait(run: Gangs) -> None:
    """Serve the requests, and let the others reserve. The shim needs a moment to ask for the real pods of a gang."""
    for delay in (AGE_TO_RESERVE, SHIM_INTERVAL_MS, AGE_TO_RESERVE):
        run.partition.set_clock(run.partition.now + delay)
        run.decide()


def serve_new(run: Gangs) -> None:
    run.decide()
    wait(run)


def serving(state: State) -> Callable[[Gangs], None]:
    """The pods of a new stage cannot reserve the room of the last one before the older requests have been tried."""
    is_mixed = state.is_busy and any(job.waiting and not job.has_waited for job in state.jobs)
    return serving_old(frozenset(job.name for job in state.jobs if job.has_waited)) if is_mixed else wait


@functools.cache
def serving_old(names: frozenset[str]) -> Callable[[Gangs], None]:
    def serve(run: Gangs) -> None:
        for ask in (ask for name in names for ask in run.pending(name)):
            ask.created -= AGE_TO_RESERVE
        serve_new(run)

    return serve


def wait_for_preemption(run: Gangs) -> None:
    wait(run)
    run.finish(timeouts=False)


@functools.cache
def preempting(name: str, group: str, youngest: tuple[str, ...] = ()) -> Callable[[Gangs], None]:
    """No pod has a creation time, so any task group may be the ``youngest``."""

    def preempt(run: Gangs) -> None:
        for pod in (pod for app in run.partition.applications.values() for pod in app.allocations.values()):
            pod.created += (pod.application, pod.task_group) == youngest
        ask = next((a for a in run.pending(name) if a.task_group == group and not a.triggered_preemption), None)
        if ask and (result := try_preempting(run.partition, ask)):
            waiting_asks.reserve(run.partition, run.partition.applications[name], ask, result.node)
        run.listen()

    return preempt

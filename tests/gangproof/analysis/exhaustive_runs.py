"""Try every run of a small cluster, by the definitions in docs/cluster-verification.md.

It imports nothing from the verifier and has no bounds, heuristics or solver. Placeholder allocation is written out
here. Everything else calls the reference scheduler in every state.
"""

from __future__ import annotations

import itertools
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from typing import Any, NamedTuple

from small_clusters import bound_pod, services, with_units

from reference.cluster import Application, Cluster, GangState, GangStatus, GangStyle, Node, Queue, RunningPod, TaskGroup
from reference.cluster.status import remainder
from reference.framework import get_policy
from reference.schedulers.yunikorn.current.snapshot import start

DEADLOCK, MINIMUM, QUOTA, START = "no_deadlock", "gangs_keep_minimum", "quotas_honoured", "every_gang_can_start"


def violated(cluster: Cluster) -> set[str]:
    found = {QUOTA} if over_maximum(cluster, cluster.running) or over_promised(cluster) else set()
    if cluster.system != "yunikorn":
        return found | Sessions(cluster, cluster.system).search()
    if cluster.settings.yunikorn.preemption and any(queue.guaranteed for queue in cluster.queues):
        found |= Sessions(cluster, "yunikorn-current").search() & {MINIMUM}
    found |= Interleavings(cluster).search() | set(behind_reservations(cluster))
    bound = cluster.pods_by_gang()
    partly_placed = [s for s in cluster.statuses if s.name in bound and not whole(s.definition, bound[s.name])]
    return found | {START} if DEADLOCK in found and partly_placed[1:] else found


def behind_reservations(cluster: Cluster) -> Iterator[str]:
    """Submit all gangs at once, in every order, to the core with its node reservations."""
    left, bound = {app.name: app for app in cluster.applications}, cluster.pods_by_gang()
    started = {name for name, pods in bound.items() if not pods[0].is_placeholder}
    for order in itertools.permutations(sorted(left.keys() - bound.keys())):
        run = start(replace(cluster, running=tuple(p for p in cluster.running if p.application in left)), submit=False)
        for name in sorted(bound.keys() - left.keys()):
            run.recover(name, bound[name])
        for name in order:
            run.submit(left[name])
        for _ in range(len(cluster.statuses) + 1):
            for delay in (0, 2001, 27_999):
                run.partition.set_clock(run.partition.now + delay)
                run.decide()
            for name in sorted((started | {n for n, gang in run.gangs.items() if gang.is_running}) - services(cluster)):
                run.withdraw(name)
                run.partition.remove_application(name)
        for name, gang in run.gangs.items():
            if gang.bound and run.why(name).code.name == "NODE_RESERVED":
                yield from [DEADLOCK] * (run.why(name).details["holder"] != name)
                yield from [MINIMUM] * (gang.application.style is GangStyle.SOFT)


def visit(first: Any, successors: Callable[[Any], Iterable[Any]]) -> None:
    seen, todo = {first}, [first]
    while todo:
        new = set(successors(todo.pop())) - seen
        seen |= new
        todo += new


def below(pods: Iterable[RunningPod], queue: Queue) -> list[RunningPod]:
    return [pod for pod in pods if f"{pod.queue}.".startswith(f"{queue.name}.")]


def amount(pods: Iterable[RunningPod], resource: str) -> int:
    return sum(pod.resources.amount(resource) for pod in pods)


def limits(cluster: Cluster, pods: Iterable[RunningPod], one: RunningPod) -> Iterator[tuple[list, Any, int | None]]:
    """Yield each limit on ``one``: the pods that count against it, the maximum, and the number of applications."""
    for queue in cluster.queues.path(one.queue):
        yield below(pods, queue), queue.maximum, queue.max_applications
        for limit in queue.limits:
            if {"*", one.user.name} & set(limit.users):
                yield [pod for pod in below(pods, queue) if pod.user == one.user], limit.resources, limit.applications


def over_maximum(cluster: Cluster, pods: Iterable[RunningPod]) -> bool:
    return any(amount(own, r) > most[r] for pod in pods for own, most, _ in limits(cluster, pods, pod) for r in most)


def over_promised(cluster: Cluster) -> bool:
    nodes = sum(node.capacity["vcore"] - node.occupied["vcore"] for node in cluster.nodes)
    return any(
        sum(each.guaranteed.amount("vcore") for each in queue.walk()) > min(queue.maximum.get("vcore", nodes), nodes)
        for queue in cluster.queues
    )


def whole(gang: Application, pods: Iterable[RunningPod]) -> bool:
    counts = Counter(pod.task_group for pod in pods if pod.application == gang.name)
    return all(counts[group.name] >= group.min_member for group in gang.task_groups)


class Interleavings:
    """YuniKorn: any gang may request its next pod at any time. A state is the sorted pods and the ended gangs."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.found = cluster, set()
        self.gangs = {each.name: each.definition for each in cluster.statuses}

    def search(self) -> set[str]:
        pods = tuple(sorted((pod.application, pod.task_group, pod.node) for pod in self.cluster.running))
        rejected = set()
        for name in self.gangs.keys() - {pod[0] for pod in pods}:
            gang = self.gangs[name]
            if not gang.placeholder_ask.fits_in_limit(self.cluster.queues.effective_maximum(gang.queue)):
                rejected.add(name)
            if name in rejected or not self.next_pods(gang, []):
                self.found.add(START)
        self.pod = {
            (name, group.name, node.name): bound_pod(gang, group, 0, node.name)
            for name, gang in self.gangs.items()
            for group in gang.task_groups
            for node in self.cluster.nodes
        }
        staying = {n for n in services(self.cluster) if whole(self.gangs[n], self.cluster.running)}
        for name in self.gangs.keys() - rejected - {pod[0] for pod in pods}:  # also behind a deadlock of others
            others = frozenset(self.gangs.keys() - staying - {name})
            visit((tuple(pod for pod in pods if pod[0] in staying), others), self.successors)
        self.found &= {START}
        visit((pods, frozenset(rejected)), self.successors)
        return self.found

    def successors(self, state: tuple) -> Iterator[tuple]:
        cells, ended = state
        pods, holders = [self.pod[cell] for cell in cells], {cell[0] for cell in cells}
        grows = {name: self.next_pods(gang, pods) for name, gang in self.gangs.items() if name not in ended}
        complete = {name for name in holders if whole(self.gangs[name], pods)}
        leaving = complete - services(self.cluster)
        if not leaving and not any(grows[name] for name in holders):
            if holders == complete and not all(grows[name] for name in grows.keys() - holders):
                self.found.add(START)
            for name in holders - complete:
                own = [pod for pod in pods if pod.application in {name, *complete}]
                self.found.add(DEADLOCK if self.next_pods(self.gangs[name], own) else START)
                if self.gangs[name].style is GangStyle.SOFT:
                    self.found.add(MINIMUM)
                else:
                    leaving.add(name)
        for name in leaving:
            yield tuple(cell for cell in cells if cell[0] != name), ended | {name}
        for options in grows.values():
            yield from ((tuple(sorted((*cells, cell))), ended) for cell in options)

    def next_pods(self, gang: Application, pods: list[RunningPod]) -> list[tuple[str, str, str]]:
        found = []
        for group in gang.task_groups:
            count = sum((pod.application, pod.task_group) == (gang.name, group.name) for pod in pods)
            if count < (group.max_pods if whole(gang, pods) else group.min_member) and self.allowed(gang, group, pods):
                if ranked := [rank for node in self.cluster.nodes if (rank := self.rank(gang, group, node, pods))]:
                    found.append((gang.name, group.name, min(ranked)[1]))
        return found

    def allowed(self, gang: Application, group: TaskGroup, pods: list[RunningPod]) -> bool:
        new = bound_pod(gang, group, 0, "")
        for own, maximum, applications in limits(self.cluster, pods, new):
            started = {pod.application for pod in own}
            if applications and gang.name not in started and len(started) >= applications:
                return False
            if any(amount([*own, new], resource) > most for resource, most in maximum.items()):
                return False
        return True

    def rank(self, gang: Application, group: TaskGroup, node: Node, pods: list[RunningPod]) -> tuple | None:
        here = [pod for pod in pods if pod.node == node.name]
        free = {r: size - node.occupied.amount(r) - amount(here, r) for r, size in node.capacity.items()}
        siblings = [pod.neighbours for pod in here if pod.application == gang.name]
        if (
            any(size > free[r] for r, size in group.pod_resource.items())
            or any(node.labels[key] != value for key, value in group.constraints.node_selector)
            or (node.taints and not group.constraints.tolerations)
            or (group.neighbours.host_ports and any(pod.neighbours.host_ports for pod in here))
            or any(each.anti_affinity or group.neighbours.anti_affinity for each in siblings)
        ):
            return None
        usage = sum(1 - free[r] / node.capacity[r] for r in ("memory", "vcore")) / 2
        return usage if self.cluster.node_sort_policy == "fair" else 1 - usage, node.name


class Job(NamedTuple):
    """A gang that has arrived. ``rest`` is None once it asks for nothing more."""

    name: str
    pods: tuple[RunningPod, ...]
    rest: Application | None
    enqueued: bool


class Sessions:
    """A state is the jobs in order of arrival, and the gangs that are still to come."""

    def __init__(self, cluster: Cluster, policy: str) -> None:
        self.cluster, self.policy, self.found = cluster, get_policy(policy), set()
        self.gangs = {each.name: each.definition for each in cluster.statuses}

    def search(self) -> set[str]:
        left, pods = {app.name: app for app in self.cluster.applications}, self.cluster.pods_by_gang()
        jobs = [
            Job(s.name, tuple(pods.get(s.name, ())), left.get(s.name), s.holds_quota) for s in self.cluster.statuses
        ]
        short = {job.name for job in jobs if job.pods and self.waits(job) and not job.pods[0].is_placeholder}
        if short and short & self.policy.schedule(self.cluster).placement.pending.keys():
            self.found.add(MINIMUM)
        staying = [job for job in jobs if job.pods and not self.waits(job) and not self.can_end(job)]
        for job in (job for job in jobs if job.name in short):
            if any(each.name == job.name and self.waits(each) for each in self.schedule([*staying, job], set())):
                self.found.add(START)
        present = tuple(job for job in jobs if job.pods or job.enqueued)
        visit((present, frozenset(jobs) - set(present)), self.successors)
        if present != tuple(jobs[: len(present)]):  # the snapshot's own order
            visit((tuple(jobs), frozenset()), self.successors)
        return self.found

    def waits(self, job: Job) -> bool:
        return job.rest is not None and not whole(self.gangs[job.name], job.pods)

    def can_end(self, job: Job) -> bool:
        return not self.waits(job) and job.name not in services(self.cluster)

    def successors(self, state: tuple) -> Iterator[tuple]:
        jobs, coming = state
        yield from (((*jobs, job), coming - {job}) for job in coming)
        yield from ((tuple(each for each in jobs if each is not job), coming) for job in jobs if self.can_end(job))
        if not any(job.rest for job in jobs):
            return
        after = self.schedule(jobs, self.found)
        yield after, coming
        if over_maximum(self.cluster, [pod for job in after for pod in job.pods]):
            self.found.add(QUOTA)
        if any(map(self.waits, after)) and not any(map(self.can_end, after)):
            self.found.add(START)
            holders, staying = [j for j in after if j.pods and self.waits(j)], [j for j in after if not self.waits(j)]
            alone = (n for job in holders for n in self.schedule([*staying, job], set()) if n.name == job.name)
            if holders[1:] and any(len(n.pods) > len(job.pods) for n, job in zip(alone, holders, strict=False)):
                self.found.add(DEADLOCK)

    def schedule(self, jobs: Iterable[Job], found: set[str]) -> tuple[Job, ...]:
        result = self.policy.schedule(self.as_cluster(jobs))
        placement, is_volcano = result.placement, self.cluster.system == "volcano"
        enqueued = {step.job for step in result.log if is_volcano and step.kind.name == "ENQUEUE"}
        evicted, after = {each.victim for each in placement.evictions}, []
        labels = {node.name: node.labels for node in self.cluster.nodes}
        for job in jobs:
            gang, kept, new = self.gangs[job.name], [pod for pod in job.pods if pod.name not in evicted], []
            for group in job.rest.task_groups if job.rest else ():
                cells = (*placement.assignments, *placement.partial)
                own = [cell for cell in cells if (cell.application, cell.task_group) == (job.name, group.name)]
                nodes = [cell.node for cell in own for _ in range(cell.count)]
                # Volcano orders victims by the number in their name, which counts from 0 in each role.
                first = next(each.max_pods for each in gang.task_groups if each.name == group.name) - group.max_pods
                made = (bound_pod(gang, group, i, node) for i, node in enumerate(nodes, first))
                new += [replace(pod, name=pod.name.replace("-", "-new-", 1)) for pod in made]
            where = {pod.task_group: labels[pod.node] for pod in new}
            rest = job.rest and remainder(job.rest, Counter(pod.task_group for pod in new), where)
            pods = (*kept, *new)
            if pods != job.pods and not whole(gang, pods):
                has_lost, is_yunikorn = len(kept) < len(job.pods), self.cluster.system == "yunikorn"
                if pods and (whole(gang, job.pods) if has_lost else not is_yunikorn):
                    found.add(MINIMUM)
                if has_lost or is_yunikorn or placement.pending[job.name].code.name == "PREEMPTED":
                    rest = None
            if pods or rest:
                after.append(Job(job.name, pods, rest, job.enqueued or job.name in enqueued))
        return tuple(after)

    def as_cluster(self, jobs: Iterable[Job]) -> Cluster:
        statuses, settings, pods = [], self.cluster.settings, tuple(pod for job in jobs for pod in job.pods)
        for i, job in enumerate(jobs):
            gang = replace(self.gangs[job.name], submitted=i)
            state = GangState.WAITING if not job.pods else GangState.PARTLY_PLACED if job.rest else GangState.RUNNING
            statuses.append(GangStatus(gang, state, gang.members, holds_quota=job.enqueued))
        if settings.kubernetes:
            settings = replace(settings, kubernetes=with_units(settings.kubernetes, pods))
        left = tuple(replace(job.rest, submitted=i) for i, job in enumerate(jobs) if job.rest)
        return replace(self.cluster, applications=left, running=pods, statuses=tuple(statuses), settings=settings)

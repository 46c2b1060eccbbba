"""Try every run of a small cluster, by the definitions in docs/operators/cluster-verification.md.

It imports nothing from the verifier and has no bounds, heuristics or solver. Placeholder allocation is written out
here. Everything else calls the reference scheduler in every state.
"""

from __future__ import annotations

import functools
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


def violated(cluster: Cluster) -> tuple[set[str], set[str]]:
    """Return the questions that some run violates, and those that a run which is not tried here may violate too."""
    found = {QUOTA} if over_maximum(cluster, cluster.running) or over_promised(cluster) else set()
    if cluster.system != "yunikorn":
        return found | Sessions(cluster, cluster.system).search(), set()
    may_preempt = cluster.settings.yunikorn.preemption and any(queue.guaranteed for queue in cluster.queues)
    if may_preempt:
        found |= Sessions(cluster, "yunikorn-current").search() & {MINIMUM}
    elif any(stuck for stuck in own_order(cluster)):
        found.add(START)
    found |= Interleavings(cluster).search() | set(behind_reservations(cluster))
    bound = cluster.pods_by_gang()
    partly_placed = [s for s in cluster.statuses if s.name in bound and not whole(s.definition, bound[s.name])]
    if DEADLOCK in found and partly_placed[1:]:
        found.add(START)
    # Evicted pods return and pods end one by one, which the searches of YuniKorn above leave out.
    return found, {START, MINIMUM, DEADLOCK} if may_preempt else {START} if DEADLOCK in found else set()


def own_order(cluster: Cluster, ended: tuple[str, ...] = ()) -> Iterator[set[str]]:
    """Yield the gangs that never start, for each order in which work can finish. One core runs throughout."""
    left, bound = {app.name for app in cluster.applications}, cluster.pods_by_gang()
    run = start(replace(cluster, running=tuple(p for p in cluster.running if p.application in left)))
    for name in sorted(bound.keys() - left):
        run.recover(name, bound[name])
    started = {name for name, pods in bound.items() if not pods[0].is_placeholder}
    for name in (*ended, ""):
        run.finish(timeouts=False)
        started |= {each for each, gang in run.gangs.items() if gang.is_running}
        run.withdraw(name)
        run.partition.remove_application(name)
    if not (running := sorted(started - services(cluster) - set(ended))):
        yield left - started
    for name in running:
        yield from own_order(cluster, (*ended, name))


def behind_reservations(cluster: Cluster) -> Iterator[str]:
    """Submit the gangs in every order to the core with its node reservations.

    They come all at once, or one by one while the work goes on, or each after all work has finished that can.
    """
    left, bound = {app.name: app for app in cluster.applications}, cluster.pods_by_gang()
    started = {name for name, pods in bound.items() if not pods[0].is_placeholder}
    # The asks of a gang that holds placeholders may be old enough to reserve a node.
    ages = (0, 2001) if left.keys() & bound.keys() - started else (0,)

    def wait(run) -> None:
        for delay in (0, 2001, 27_999):
            run.partition.set_clock(run.partition.now + delay)
            run.decide()

    def drain(run) -> Iterator[str]:
        ended = set(services(cluster))
        while wait(run) or (ending := (started | {n for n, gang in run.gangs.items() if gang.is_running}) - ended):
            for name in sorted(ending):
                run.withdraw(name)
                run.partition.remove_application(name)
            ended |= ending
        for name, gang in run.gangs.items():
            if gang.bound and run.why(name).code.name == "NODE_RESERVED":
                yield from [DEADLOCK] * (run.why(name).details["holder"] != name)
                yield from [MINIMUM] * (gang.application.style is GangStyle.SOFT)

    orders = itertools.permutations(sorted(left.keys() - bound.keys()))
    for order, age, pause in itertools.product(orders, ages, (None, wait, drain)):
        run = start(replace(cluster, running=tuple(p for p in cluster.running if p.application in left)), submit=False)
        for name in sorted(bound.keys() - left.keys()):
            run.recover(name, bound[name])
        run.partition.set_clock(age)
        for name in order:
            yield from (pause and pause(run)) or ()
            run.submit(left[name])
        yield from drain(run)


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
        if not leaving and not any(grows[name] for name in holders) and not self.is_preempted(pods, holders - complete):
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

    def is_preempted(self, pods: list[RunningPod], stuck: set[str]) -> bool:
        """Return whether the core evicts a pod for one of the stuck gangs."""
        if not stuck or not any(queue.guaranteed for queue in self.cluster.queues):
            return False
        running = tuple(replace(p, name=f"p{i}", is_placeholder=p.application in stuck) for i, p in enumerate(pods))
        gangs = [self.gangs[name] for name in sorted(stuck)]
        left = (remainder(g, Counter(p.task_group for p in pods if p.application == g.name), {}) for g in gangs)
        statuses = tuple(GangStatus(gang, GangState.PARTLY_PLACED, gang.members) for gang in gangs)
        run = start(replace(self.cluster, running=running, applications=tuple(left), statuses=statuses))
        run.finish(timeouts=False)
        return bool(run.evictions)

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
            or ({t.key for t in node.taints} - {t.key for t in group.constraints.tolerations})
            or (group.neighbours.host_ports and any(pod.neighbours.host_ports for pod in here))
            or any(each.anti_affinity or group.neighbours.anti_affinity for each in siblings)
        ):
            return None
        usage = sum(1 - free[r] / node.capacity[r] for r in ("memory", "vcore")) / 2
        return usage if self.cluster.node_sort_policy == "fair" else 1 - usage, node.name


class Job(NamedTuple):
    """A gang that has arrived. It ``runs`` while it has the pods that it needs."""

    name: str
    pods: tuple[RunningPod, ...]
    enqueued: bool
    runs: bool = False
    has_started: bool = False
    has_late_pods: bool = False


class Sessions:
    """A state is the jobs in order of arrival, and the gangs that are still to come."""

    def __init__(self, cluster: Cluster, policy: str) -> None:
        self.cluster, self.policy, self.found = cluster, get_policy(policy), set()
        self.gangs = {each.name: each.definition for each in cluster.statuses}
        self.statuses, self.labels = cluster.gangs(), {node.name: node.labels for node in cluster.nodes}
        self.stuck: set[str] = set()
        self.scheduled = functools.cache(self.run_scheduler)

    def first_jobs(self) -> list[Job]:
        pods = self.cluster.pods_by_gang()
        return [self.noted(Job(s.name, tuple(pods.get(s.name, ())), s.holds_quota)) for s in self.cluster.statuses]

    def search(self) -> set[str]:
        jobs = self.first_jobs()
        short = {job.name for job in jobs if job.pods and self.is_short(job) and not job.pods[0].is_placeholder}
        if short & {
            job.name for job in self.settle(tuple(jobs), set())[0] if self.is_short(job) and not job.has_started
        }:
            self.found.add(MINIMUM)
        present = tuple(job for job in jobs if job.pods or job.enqueued)
        visit((present, frozenset(jobs) - set(present)), self.successors)
        if present != tuple(jobs[: len(present)]):  # the snapshot's own order
            visit((tuple(jobs), frozenset()), self.successors)
        return self.found

    def own_order(self) -> set[str]:
        """Return the gangs that stay pending in some order of the snapshot as it is."""
        visit((self.settle(tuple(self.first_jobs()), set())[0], frozenset()), self.successors)
        return self.stuck

    def is_short(self, job: Job) -> bool:
        return self.gangs[job.name].is_gang and not whole(self.gangs[job.name], job.pods)

    def noted(self, job: Job) -> Job:
        """Spark and Ray create their late pods once the others are bound, and need one of them."""
        gang, late = self.gangs[job.name], late_group(self.gangs[job.name])
        first = sum(group.max_pods for group in gang.task_groups if group.name != late)
        is_due = sum(pod.task_group != late for pod in job.pods) == first
        is_ready = whole(gang, job.pods) and (not late or any(pod.task_group == late for pod in job.pods))
        has_started = job.has_started or is_ready
        return job._replace(runs=is_ready, has_started=has_started, has_late_pods=job.has_late_pods or is_due)

    def successors(self, state: tuple) -> Iterator[tuple]:
        jobs, coming = state
        yield from (((*jobs, job), coming - {job}) for job in coming)
        for job in (job for job in jobs if job.runs and job.name not in services(self.cluster)):
            others = tuple(each for each in jobs if each is not job)
            yield from ((after, coming) for after in self.while_ending(others, job.pods))
        singly = [job for job in jobs if not self.gangs[job.name].is_gang and not job.has_started]
        yield from ((self.cycle(jobs, self.found, only=job.name)[0], coming) for job in singly if singly[1:])
        if self.cluster.system == "kubernetes":  # any of the nodes with the best score
            for job, node in itertools.product(singly, self.cluster.nodes[1:]):
                yield self.cycle(jobs, self.found, only=job.name, winner=node.name)[0], coming
        after, looping, _ = self.settle(jobs, self.found)
        yield after, coming
        if over_maximum(self.cluster, [pod for job in after for pod in job.pods]):
            self.found.add(QUOTA)
        if not any(job.runs and job.name not in {*services(self.cluster), *looping} for job in after):
            stuck = {job.name for job in after if not job.has_started or job.name in looping}
            stuck -= {job.name for job in self.first_jobs() if job.has_started}
            self.stuck |= stuck
            self.found |= {START} if stuck and not coming else set()  # a later arrival may evict what blocks it
            holders = [job for job in after if job.pods and not job.runs]
            for job in holders if holders[1:] else ():
                staying = (j for j in after if j is job or (j.pods and j.name in services(self.cluster)))
                if any(
                    j.name == job.name and len(j.pods) > len(job.pods) for j in self.settle(tuple(staying), set())[0]
                ):
                    self.found.add(DEADLOCK)

    def while_ending(self, jobs: tuple, pods: tuple) -> Iterator[tuple]:
        """The scheduler may run after any of the pods has ended."""
        yield jobs
        for count in range(1, len(pods)):
            after, _, left = self.settle(jobs, self.found, pods[count:])
            yield from self.while_ending(after, left)

    def settle(self, jobs: tuple, found: set[str], ending: tuple = ()) -> tuple[tuple[Job, ...], set[str], tuple]:
        """Let evicted pods return until nothing changes. Return the jobs, those in a loop, and the ending pods."""
        history: list[tuple[tuple, set[str]]] = []
        while True:
            after, victims, ending = self.cycle(jobs, found, ending)
            if after == jobs and not victims:
                return jobs, set(), ending
            history.append((jobs, victims))
            if after in (earlier := [each for each, _ in history]):
                return after, set().union(*(each for _, each in history[earlier.index(after) :])), ending
            jobs = after

    def cycle(
        self, jobs: tuple, found: set[str], ending: tuple = (), only: str = "", winner: str = ""
    ) -> tuple[tuple, set[str], tuple]:
        placement, enqueued = self.scheduled(jobs, ending, only, winner)
        evicted, after, victims = {each.victim for each in placement.evictions}, [], set()
        for job in jobs:
            gang, pods = self.gangs[job.name], [pod for pod in job.pods if pod.name not in evicted]
            has_lost = len(pods) < len(job.pods)
            victims |= {job.name} if has_lost else set()
            if any(pod.task_group == "driver" and pod.name in evicted for pod in job.pods):
                found |= set() if job.has_started else {START}
                continue  # Spark fails without its driver
            for cell in sorted(c for c in (*placement.assignments, *placement.partial) if c.application == job.name):
                group = next(each for each in gang.task_groups if each.name == cell.task_group)
                for _ in range(cell.count):
                    # Volcano orders victims by the number in their name, which counts from 0 in each role.
                    made = (
                        bound_pod(gang, group, i, cell.node)
                        for i in itertools.count(sum(p.task_group == group.name for p in pods))
                    )
                    named = (replace(pod, name=pod.name.replace("-", "-new-", 1)) for pod in made)
                    pods.append(next(pod for pod in named if all(pod.name != each.name for each in pods)))
            new = job._replace(pods=tuple(pods), enqueued=job.enqueued or job.name in enqueued)
            if any(pod.task_group != "submitter" for pod in pods) and new.pods != job.pods and self.is_short(new):
                if whole(gang, job.pods) if has_lost else self.cluster.system != "yunikorn":
                    found.add(MINIMUM)
            if self.cluster.system != "yunikorn" or whole(gang, pods) or new.pods == job.pods:
                after.append(self.noted(new))  # YuniKorn's policy runs past its timeouts, so a broken gang is dropped
        ending = tuple(pod for pod in ending if pod.name not in evicted)
        if ending and over_maximum(self.cluster, [*ending, *(pod for job in after for pod in job.pods)]):
            found.add(QUOTA)
        return tuple(after), victims, ending

    def run_scheduler(self, jobs: tuple, ending: tuple, only: str, winner: str) -> tuple[Any, set[str]]:
        statuses, left, settings = [], [], self.cluster.settings
        for i, job in enumerate(jobs):
            gang = replace(self.gangs[job.name], submitted=i)
            if not job.has_late_pods:
                gang = replace(gang, task_groups=tuple(g for g in gang.task_groups if g.name != late_group(gang)))
            where = {pod.task_group: self.labels[pod.node] for pod in job.pods}
            rest = remainder(gang, Counter(pod.task_group for pod in job.pods), where)
            state = GangState.WAITING if not job.pods else GangState.PARTLY_PLACED if rest else GangState.RUNNING
            statuses.append(GangStatus(gang, state, gang.members, holds_quota=job.enqueued))
            if rest and job.name == only:
                left.append(replace(rest, task_groups=(replace(rest.task_groups[0], min_member=1, size=None),)))
            elif rest and not only:
                left.append(rest)
        pods = (*(pod for job in jobs for pod in job.pods), *ending)
        if settings.kubernetes:
            settings = replace(settings, kubernetes=with_units(settings.kubernetes, pods))
        cluster = replace(
            self.cluster, applications=tuple(left), running=pods, statuses=tuple(statuses), settings=settings
        )
        if winner:  # the reference scheduler breaks ties by name
            names = {node.name: "0" * (node.name == winner) + node.name for node in cluster.nodes}
            nodes = tuple(replace(node, name=names[node.name]) for node in cluster.nodes)
            cluster = replace(cluster, nodes=nodes, running=tuple(replace(p, node=names[p.node]) for p in pods))
            placement = self.policy.schedule(cluster).placement
            cells = tuple(
                replace(c, node=c.node.removeprefix("0")) for c in (*placement.assignments, *placement.partial)
            )
            return replace(placement, assignments=(), partial=cells), set()
        result, is_volcano = self.policy.schedule(cluster), self.cluster.system == "volcano"
        return result.placement, {step.job for step in result.log if is_volcano and step.kind.name == "ENQUEUE"}


def late_group(gang: Application) -> str:
    return next((group.name for group in gang.task_groups if group.name in ("executor", "submitter")), "")

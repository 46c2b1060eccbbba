"""The steps of Volcano and kube-scheduler in an exhaustive search. Each calls the reference scheduler."""

import functools
import itertools
from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from reference.cluster import Cluster, GangState, GangStatus, Reason, Settings
from reference.framework.choices import Choices, every_outcome
from reference.framework.kept import Kept
from reference.schedulers.kubernetes import batch as kubernetes
from reference.schedulers.volcano import batch as volcano
from tests.helpers.gangproof.exhaustive_runs import MINIMUM, QUOTA, Job, Pod, Runs, State, minus, over_maximum
from tests.helpers.gangproof.small_clusters import with_units


class Choice(NamedTuple):
    """What decides a cycle apart from the state. The default is a cycle for all gangs, with ties broken by name."""

    only: str = ""
    """The one gang that is tried. If its pods are placed singly, one pod is."""
    winners: tuple[str, ...] = ()
    """The nodes that win ties, in order."""
    reverses_victims: bool = False
    youngest: tuple[str, ...] = ()
    """The gang, or gang and task group, whose pods have started last."""


class Decisions(NamedTuple):
    bound: tuple[Pod, ...]
    evicted: frozenset[str]
    enqueued: frozenset[str]
    is_over_maximum: bool
    preemptors: frozenset[str]


class Sessions(Runs):
    """What both schedulers share."""

    def __init__(self, cluster: Cluster, *, may_evict: bool) -> None:
        self.decisions = functools.cache(self.run_scheduler)
        super().__init__(cluster, may_evict=may_evict)
        self.may_exceed_quota = any(queue.maximum for queue in cluster.queues)

    def random_cycles(self, state: State, only: str = "") -> Iterator[State]:
        """Any of the tied nodes may win, and so may any of the pods of one role when it comes to victims."""
        for winners in itertools.permutations(self.labels):
            yield (after := self.cycle(state, Choice(only, winners)))
            if not set(after.pods) >= set(state.pods):
                for choice in (Choice(only, winners), Choice(only, winners, reverses_victims=True)):
                    yield self.cycle(state, choice)
                    yield self.cycle(state, choice, binds=False)  # the victims' controllers may react first
                if self.cluster.system == "kubernetes":  # no pod has a start time
                    owners = sorted({pod[:size] for pod in state.pods for size in (1, 2)})
                    yield from (self.cycle(state, Choice(only, winners, youngest=each)) for each in owners)

    def other_ties(self, state: State, only: str = "") -> Iterator[State]:
        """Yield the cycles in which another of the tied nodes comes first."""
        jobs = [job for job in state.jobs if job.waiting and only in ("", job.name)]
        roomy = sorted({name for job in jobs for name in self.roomy_nodes(state, job)})
        return (after for name in roomy[1:] if (after := self.cycle(state, Choice(only, (name,)))) != state)

    def roomy_nodes(self, state: State, job: Job) -> list[str]:
        """Return the nodes with the CPUs for one of its waiting pods. Without any, it can only evict."""
        least = min(self.groups[job.name, group].min_resource["vcore"] for group in job.waiting)
        free = {node.name: node.capacity["vcore"] for node in self.cluster.nodes}
        for pod in state.pods:
            free[pod.node] -= self.groups[pod[:2]].min_resource["vcore"]
        return [name for name, room in free.items() if room >= least]

    def with_settings(self, cluster: Cluster, jobs: tuple[Job, ...]) -> Cluster:
        raise NotImplementedError

    def visible(self, state: State, only: str) -> tuple[tuple[Job, ...], tuple[Pod, ...]]:
        """Return the jobs and the other pods, without what cannot change the decisions. That saves most cycles."""
        jobs = (Job(job.name, job.pods, job.waiting, job.uncreated, job.enqueued) for job in state.jobs)
        return self.in_relevant_order(jobs), state.ending

    def cycle(self, state: State, choice: Choice, *, binds: bool = True) -> State:
        return self.applied(state, self.decisions(*self.visible(state, choice.only), choice), binds=binds)

    def applied(self, state: State, decisions: Decisions, *, binds: bool = True) -> State:
        if decisions.is_over_maximum:
            self.found.violated.add(QUOTA)
        after = state._replace(ending=tuple(pod for pod in state.ending if pod.name not in decisions.evicted))
        for job in state.jobs:
            lost = [pod.group for pod in job.pods if pod.name in decisions.evicted]
            new = [pod for pod in decisions.bound if pod.gang == job.name and binds]
            if not (lost or new or job.name in decisions.enqueued):
                continue
            pods = [pod for pod in job.pods if pod.name not in decisions.evicted]
            for pod in new:
                pods.append(named(pod, pods) if self.may_evict else pod)
            waiting = minus(job.waiting, (pod.group for pod in new))
            job = job._replace(
                pods=tuple(pods), waiting=waiting, enqueued=job.enqueued or job.name in decisions.enqueued
            )
            after = self.evicted(state, after, job, lost) if lost else self.with_job(after, job)
            if new and not lost and self.is_short(job):
                self.found.violated.add(MINIMUM)
        return after

    def last_pods(self, job: Job) -> tuple[Pod, ...]:
        """Their PodGroup matters to evictions, and to Volcano's enqueue, which ignores pods above a minimum."""
        has_effect = self.may_evict or self.cluster.system == "volcano"
        return tuple(pod._replace(peers=len(job.pods) * has_effect) for pod in job.pods)

    def ending_gangs(self, jobs: tuple[Job, ...], ending: tuple[Pod, ...]) -> Iterator[GangStatus]:
        """A PodGroup outlasts its pods, and counts those that have succeeded."""
        for (name, peers), left in Counter((pod.gang, pod.peers) for pod in ending if pod.peers).items():
            if all(job.name != name for job in jobs):
                minimum = self.statuses[name].minimum
                yield GangStatus(self.gangs[name], GangState.RUNNING, minimum, peers - left, holds_quota=True)

    def run_scheduler(
        self, jobs: tuple[Job, ...], ending: tuple[Pod, ...], choice: Choice, draws: Choices | None = None
    ) -> Decisions:
        # The reference schedulers break ties between nodes, and between victims, by name.
        nodes = {name: name for name in self.labels} | {name: f"{i}{name}" for i, name in enumerate(choice.winners)}
        pods = State(jobs, ending=ending).pods
        pods = tuple(pod if pod.name else pod._replace(name=f"pod-{i}") for i, pod in enumerate(pods))
        names = {pod.name: pod.name for pod in pods}
        for own in itertools.groupby(pods, lambda pod: pod[:2]) if choice.reverses_victims else ():
            order = sorted(pod.name for pod in own[1])
            names.update(zip(order, reversed(order), strict=True))
        running = [self.running_pod(pod._replace(node=nodes[pod.node], name=names[pod.name])) for pod in pods]
        if last := choice.youngest:
            running = [replace(p, started=1 + ((p.application, p.task_group)[: len(last)] == last)) for p in running]
        cluster = self.with_settings(self.seen_cluster(jobs, running[:: -1 if choice.reverses_victims else 1]), jobs)
        cluster = replace(cluster, statuses=(*cluster.statuses, *self.ending_gangs(jobs, ending)))
        if choice.winners:
            cluster = replace(cluster, nodes=tuple(replace(node, name=nodes[node.name]) for node in cluster.nodes))
        is_volcano, kept = self.cluster.system == "volcano", Kept()
        kept.choices = draws
        result, original = (
            (volcano if is_volcano else kubernetes).resume(kept, cluster),
            {new: name for name, new in nodes.items()},
        )
        if is_volcano and result.state:  # the next session evicts a new pod, and its controller must see that
            result = result.state
        cells = sorted((*result.placement.assignments, *result.placement.partial))
        bound = tuple(Pod(c.application, c.task_group, original[c.node]) for c in cells for _ in range(c.count))
        evicted = frozenset(names[each.victim] for each in result.placement.evictions)
        enqueued = frozenset(step.job for step in result.log if is_volcano and step.kind.name == "ENQUEUE")
        if is_volcano and "enqueue" not in self.cluster.settings.volcano.actions:  # allocate makes them all Inqueue
            enqueued = frozenset(app.name for app in cluster.applications)
        staying = [self.running_pod(pod) for pod in (*pods, *bound) if pod.name not in evicted]
        preemptors = frozenset(each.preemptor for each in result.placement.evictions)
        return Decisions(bound, evicted, enqueued, bool(bound) and over_maximum(self.cluster, staying), preemptors)


def has_several_roles(jobs: tuple[Job, ...]) -> bool:
    return any(len(set(job.waiting)) > 1 for job in jobs)


class Volcano(Sessions):
    def __init__(self, cluster: Cluster) -> None:
        self.settings, self.outcomes = cluster.settings.volcano, functools.cache(self.draw_orders)
        self.lasting = functools.cache(self.draw_uids)
        super().__init__(cluster, may_evict=bool({"preempt", "reclaim"} & set(self.settings.actions)))

    def scheduler_steps(self, state: State) -> Iterator[State]:
        if state.replaces_first:
            after = self.without_preemptors(state, self.decisions(*self.visible(state, ""), Choice()))
            yield after._replace(replaces_first=after != state)
            return
        lacking = [job for job in state.jobs if job.lacks]
        is_enqueued = "enqueue" not in self.settings.actions or all(job.enqueued for job in lacking)
        may_act = (
            self.may_evict or not is_enqueued or any(job.waiting and self.roomy_nodes(state, job) for job in lacking)
        )
        after = self.cycle(state, Choice()) if may_act else state
        if self.is_free and after != state and has_several_roles(state.jobs):  # an order of UIDs that fails stays
            others = (self.applied(state, each) for each in self.lasting(*self.visible(state, "")))
            after = state if state in others else after
        yield after._replace(is_busy=after != state and not self.is_free)

    def random_steps(self, state: State) -> Iterator[State]:
        yield from (each._replace(is_busy=not self.is_free) for each in self.other_ties(state))
        if has_several_roles(state.jobs) or (self.may_evict and any(job.waiting for job in state.jobs)):
            for decisions in self.outcomes(*self.visible(state, "")):
                yield self.applied(state, decisions)._replace(is_busy=not self.is_free)
                yield from [self.applied(state, decisions, binds=False)] if self.is_free and self.may_evict else ()
                if self.is_free and decisions.evicted:
                    yield self.without_preemptors(state, decisions)._replace(replaces_first=True)

    def without_preemptors(self, state: State, decisions: Decisions) -> State:
        bound = tuple(pod for pod in decisions.bound if pod.gang not in decisions.preemptors)
        return self.applied(state, decisions._replace(bound=bound))

    def draw_orders(
        self, jobs: tuple[Job, ...], ending: tuple[Pod, ...], winners: tuple[str, ...] = ()
    ) -> list[Decisions]:
        """An eviction visits nodes and their pods in random order, and new pods of one index go by their UIDs."""
        outcomes = dict.fromkeys(
            every_outcome(functools.partial(self.run_scheduler, jobs, ending, Choice("", winners)))
        )
        return list(outcomes) if len(outcomes) > 1 or any(each.evicted for each in outcomes) else []

    def draw_uids(self, jobs: tuple[Job, ...], ending: tuple[Pod, ...]) -> list[Decisions]:
        """Victims are drawn again in each session, so only an order of UIDs can keep the scheduler idle."""
        runs = every_outcome(lambda draws: (self.run_scheduler(jobs, ending, Choice(), draws), draws.can_persist))
        return [decisions for decisions, can_persist in runs if can_persist]

    def optional_steps(self, state: State) -> Iterator[State]:
        if self.cycle(state, Choice()) != state:
            yield from self.random_cycles(state)
        for winners in itertools.permutations(self.labels) if has_several_roles(state.jobs) else ():
            yield from (self.applied(state, each) for each in self.outcomes(*self.visible(state, ""), winners))

    def reserving(self, state: State) -> set[str]:
        """Pods that every session pipelines keep their room, although the gang is not partly placed."""
        if not self.is_free:
            return set()
        pods = [self.running_pod(pod._replace(name=pod.name or f"pod-{i}")) for i, pod in enumerate(state.pods)]
        pending = volcano.schedule(
            self.with_settings(self.seen_cluster(state.jobs, pods), state.jobs)
        ).placement.pending
        return {why.details["holder"] for why in map(Reason.of, pending.values()) if "holder" in why.details}

    def succeeded_groups(self, job: Job) -> list:
        """The pods of its first stage keep a job ready, so the gang plugin serves other jobs first."""
        late, groups = self.late[job.name], {*job.waiting, *job.uncreated, *(pod.group for pod in job.pods)}
        is_past = self.controllers[job.name].creation.has_stages and groups == {late}
        return [group for group in self.gangs[job.name].task_groups if is_past and group.name != late]

    def may_create(self, job: Job) -> bool:
        """The Job controller waits until the PodGroup is enqueued. Only a ResourceQuota makes that visible."""
        if job.enqueued or job.name not in self.charged or "enqueue" not in self.settings.actions:
            return True
        return not any(each.name == job.name and each.awaits_enqueue for each in self.settings.pod_groups)

    def restarted(self, state: State, name: str) -> State:
        """A Volcano Job gets a new PodGroup, which has no quota and is the youngest."""
        if "volcano.sh/job-name" not in self.gangs[name].task_groups[0].neighbours.label_map:
            return state
        jobs = (job._replace(enqueued=job.enqueued and job.name != name) for job in state.jobs)
        return state._replace(jobs=tuple(sorted(jobs, key=lambda job: job.name == name)))

    def with_settings(self, cluster: Cluster, jobs: tuple[Job, ...]) -> Cluster:
        uncreated = {job.name: tuple(Counter(job.uncreated).items()) for job in jobs}
        groups = tuple(replace(each, uncreated=uncreated.get(each.name, ())) for each in self.settings.pod_groups)
        return replace(cluster, settings=Settings(volcano=replace(self.settings, pod_groups=groups)))


class Kubernetes(Sessions):
    """A group that has failed is tried again on a timer, so age and priority do not decide who gets freed room."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster, may_evict=len({each.definition.priority for each in cluster.statuses}) > 1)

    def scheduler_steps(self, state: State) -> Iterator[State]:
        if state.is_busy:  # the first attempts are in the order of the queue
            after = self.cycle(state, Choice())
            yield after._replace(is_busy=after != state)
            yield from self.other_ties(state)
            return
        for job in (job for job in state.jobs if job.waiting):
            if self.roomy_nodes(state, job) or self.outranks_a_pod(state, job.name):
                yield self.cycle(state, Choice(job.name))
                yield from () if self.is_free else self.other_ties(state, job.name)

    def optional_steps(self, state: State) -> Iterator[State]:
        yield self.cycle(state, Choice())
        for job in state.jobs:
            yield from self.other_ties(state, job.name)  # a retry need not break a tie differently
            if job.waiting and self.cycle(state, Choice(job.name)) != state:
                for after in self.random_cycles(state, job.name):
                    yield after
                    yield from self.early_replacements(state, after)

    def early_replacements(self, before: State, after: State) -> Iterator[State]:
        """Terminating pods keep their room and count for minCount, so the new pods of their gang are bound singly."""
        during = State((), ending=(*before.pods, *set(after.pods) - set(before.pods)))
        had = {job.name: set(job.pods) for job in before.jobs if job.pods}
        for job in (job for job in after.jobs if job.name in had and had[job.name].isdisjoint(job.pods)):
            for group in dict.fromkeys(job.waiting):
                for node in self.roomy_nodes(during, job._replace(waiting=(group,))):
                    pod = Pod(job.name, group, node, f"{job.name}-early-{len(job.pods)}")
                    more = self.with_job(
                        after, job._replace(pods=(*job.pods, pod), waiting=minus(job.waiting, [group]))
                    )
                    yield more
                    yield from self.early_replacements(before, more)

    def applied(self, state: State, decisions: Decisions, *, binds: bool = True) -> State:
        after, bound = super().applied(state, decisions, binds=binds), {pod.gang for pod in decisions.bound}
        names = decisions.preemptors.union(job.name for job in state.jobs if job.is_nominated) - bound
        return after._replace(jobs=tuple(job._replace(is_nominated=job.name in names) for job in after.jobs))

    def outranks_a_pod(self, state: State, name: str) -> bool:
        return any(self.gangs[pod.gang].priority < self.gangs[name].priority for pod in state.pods)

    def visible(self, state: State, only: str) -> tuple[tuple[Job, ...], tuple[Pod, ...]]:
        jobs, ending = super().visible(state, only)
        if not only:
            return jobs, ending
        own = next(job for job in jobs if job.name == only)
        own = own._replace(waiting=own.waiting[: None if self.gangs[only].is_gang else 1], uncreated=())
        nominated = (job.name for job in state.jobs if job.is_nominated and not self.is_free)
        ahead = {name for name in nominated if self.gangs[name].priority > self.gangs[only].priority}
        if ahead or self.outranks_a_pod(state, only):
            others = (job if job.name in ahead else job._replace(waiting=(), uncreated=()) for job in jobs)
            return (*(job for job in others if (job.pods or job.waiting) and job.name != only), own), ending
        nameless = sorted(Pod(*pod[:3]) for pod in state.pods if pod.gang != only or pod in ending)
        return (own._replace(pods=tuple(sorted(Pod(*pod[:3]) for pod in own.pods))),), tuple(nameless)

    def opened(self, state: State) -> State:
        """After the first attempts, the order of arrival matters only to the choice of victims."""
        return state if state.is_busy or self.may_evict else state._replace(jobs=tuple(sorted(state.jobs)))

    def counts_only_active_pods(self, job: Job) -> bool:
        return "job-name" in self.gangs[job.name].task_groups[0].neighbours.label_map

    def with_settings(self, cluster: Cluster, jobs: tuple[Job, ...]) -> Cluster:
        return replace(cluster, settings=Settings(kubernetes=with_units(cluster.settings.kubernetes, cluster.running)))


def named(pod: Pod, siblings: list[Pod]) -> Pod:
    """Volcano orders victims by the number in their name, which counts from 0 in each role."""
    numbers = itertools.count(sum(each.group == pod.group for each in siblings))
    names = (f"{pod.gang}-new-{pod.group}-{i}" for i in numbers)
    return pod._replace(name=next(name for name in names if all(name != each.name for each in siblings)))

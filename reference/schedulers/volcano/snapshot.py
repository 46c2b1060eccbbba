"""Load a cluster into the scheduler's cache: every gang becomes a job, with its pods in their present state."""

import itertools
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final, NamedTuple

from reference.cluster import (
    NOTHING,
    Application,
    Cluster,
    GangState,
    GangStatus,
    Reason,
    ReasonCode,
    Resources,
    RunningPod,
    total,
)
from reference.cluster.settings.volcano import PendingPod, PodGroupStatus, pod_index
from reference.cluster.status import is_whole, required_pods, submitters
from reference.errors import InputError
from reference.framework.kept import Kept
from reference.schedulers.names import pod_name, running_name
from reference.schedulers.volcano.api import (
    ROOT,
    Job,
    JobSpec,
    NetworkTopology,
    PodGroupPhase,
    TaskSpec,
    TaskStatus,
    TopologyMode,
)
from reference.schedulers.volcano.gangs import namespace_of, network_of, sub_jobs_of, topology_of, why_inexpressible
from reference.schedulers.volcano.installation import installation, own_settings
from reference.schedulers.volcano.options import Options
from reference.schedulers.volcano.reuse import ReusableScheduler
from reference.schedulers.volcano.ties import NOT_CREATED

_CRITICAL: Final = ("system-cluster-critical", "system-node-critical")
_PHASES: Final = frozenset(phase.value for phase in PodGroupPhase)


class _Source(NamedTuple):
    """All that a job is made from. ``owner`` is a gang, or the spec of pods that are in none."""

    owner: GangStatus | JobSpec
    pods: Sequence[RunningPod]
    rest: Application | None = None
    stored: PodGroupStatus | None = None


class _Entry(NamedTuple):
    """A job as it was added, with its part of the snapshot's tables."""

    source: _Source
    job: Job
    changes: int
    pods: dict[str, RunningPod]
    groups: dict[str, str]
    uncreated: tuple[list[TaskSpec], Resources] | None


class Snapshot:
    """A scheduler that holds ``cluster``, and the way back from its tasks to the cluster's names.

    If ``kept`` has another snapshot, this one takes over its nodes, and the jobs that neither its sessions nor the new
    cluster have changed.
    """

    def __init__(self, cluster: Cluster, options: Options, kept: Kept | None = None) -> None:
        self.cluster, self.settings = cluster, own_settings(cluster, options)
        self.gangs = cluster.gangs()
        self.pods: dict[str, RunningPod] = {}
        """By task, the pods that were bound at the start."""
        self.groups: dict[str, str] = {}
        """By task, the task group of each pod that was pending."""
        self.refused: dict[str, Reason] = {}
        self._uncreated: dict[str, tuple[list[TaskSpec], Resources]] = {}
        """The pods that a job gets once it is enqueued, and the requests of those that are then on hold."""
        self._pod_groups = {each.name: each for each in self.settings.pod_groups} if self.settings else {}
        self._network = network_of(cluster)
        configuration, queues = installation(cluster, options)
        self._queues = {queue.name: queue.name for queue in queues}
        if ROOT in self._queues:
            self._queues[cluster.queues.root.name] = ROOT
        outside = [pod for pod in cluster.running if pod.queue not in self._queues]
        sources = self._sources()
        frame = cluster.nodes, cluster.foreign, outside, configuration, self._queues, self._network, not self.settings
        last: Snapshot | None = kept.take("volcano", frame) if kept else None
        same = (
            {name: each for name, each in last._entries.items() if _is_intact(each, sources.get(name))} if last else {}
        )
        if last:
            self.scheduler: ReusableScheduler = last.scheduler
            self.scheduler.restart(queues, {each.job for each in same.values()})
        else:
            self.scheduler = ReusableScheduler(
                configuration, cluster.nodes, queues, running=outside, foreign=cluster.foreign
            )
        for namespace, weight in cluster.namespace_weights:
            self.scheduler.set_quota(namespace, "weight", weight)
        self._frame = frame
        self._entries: dict[str, _Entry] = {
            name: self._adopt(same[name]) if name in same else self._load(source) for name, source in sources.items()
        }
        if self._network.hyper_nodes:
            self.scheduler.set_hyper_nodes(self._network.hyper_nodes)
        self._count_running_applications()
        self.create_pods()

    def keep(self, kept: Kept) -> None:
        """Leave the tables to the next snapshot."""
        kept.put("volcano", self._frame, self)

    def create_pods(self) -> None:
        """Create the pods that are due."""
        for name in list(self._uncreated):
            job = self.scheduler.jobs[name]
            if are_pods_due(job):
                tasks, unready = self._uncreated.pop(name)
                if unready != job.spec.unready:
                    job.spec = replace(job.spec, unready=unready)
                    job.changes += 1
                for task in tasks:
                    self.scheduler.restore_task(job, task, TaskStatus.PENDING)

    def _sources(self) -> dict[str, _Source]:
        """Return the jobs by name, oldest first."""
        found: dict[str, _Source] = {}
        left = {app.name: app for app in self.cluster.applications}
        for app in left.values():
            if app.queue not in self._queues:
                raise InputError(repr(app.queue), "a leaf queue", where=f"application {app.name}")
            if why := why_inexpressible(app, self._network):
                self.refused[app.name] = Reason(f"Volcano cannot express {why}", ReasonCode.UNSUPPORTED)
        bound: dict[str, list[RunningPod]] = {}
        loose: dict[tuple[str, str], list[RunningPod]] = {}
        for pod in self.cluster.running:
            if pod.queue in self._queues:
                gang = self.gangs.get(pod.application)
                if gang and gang.state is not GangState.WAITING and gang.definition.queue == pod.queue:
                    bound.setdefault(pod.application, []).append(pod)
                else:
                    loose.setdefault((pod.queue, pod.namespace or "default"), []).append(pod)
        for (queue, namespace), pods in sorted(loose.items()):
            name = f"pods of {namespace} that run in {queue}"
            while name in self.gangs or name in found:
                name += "."
            priority = max(pod.priority for pod in pods)
            spec = JobSpec(name, self._queues[queue], 0, (), namespace, priority=priority, phase=PodGroupPhase.RUNNING)
            found[name] = _Source(spec, pods)
        for gang in sorted(self.gangs.values(), key=lambda each: (each.definition.submitted, each.name)):
            rest = None if gang.name in self.refused else left.get(gang.name)
            has_pod_group = self.settings and (gang.kind == "PodGroup" or _is_held_by_pods(gang))
            if gang.definition.queue in self._queues and (rest or gang.name in bound or has_pod_group):
                found[gang.name] = _Source(gang, bound.get(gang.name, []), rest, self._pod_groups.get(gang.name))
        return found

    def _load(self, source: _Source) -> _Entry:
        owner, bound, pending = source.owner, len(self.pods), len(self.groups)
        if isinstance(owner, JobSpec):
            self._add(owner, source.pods, {})
        else:
            self._add_gang(owner, source.rest, source.pods)
        job = self.scheduler.jobs[owner.name]
        pods, groups = _last(self.pods, len(self.pods) - bound), _last(self.groups, len(self.groups) - pending)
        return _Entry(source, job, job.changes, pods, groups, self._uncreated.get(job.name))

    def _adopt(self, entry: _Entry) -> _Entry:
        self.scheduler.adopt(entry.job)
        self.pods |= entry.pods
        self.groups |= entry.groups
        if entry.uncreated:
            self._uncreated[entry.job.name] = entry.uncreated
        return entry

    def _add_gang(self, gang: GangStatus, rest: Application | None, pods: Sequence[RunningPod]) -> None:
        whole, stored = gang.definition, self._pod_groups.get(gang.name)
        roles = {group.name: group.role or group.name for group in (*whole.task_groups, *(rest or whole).task_groups)}
        roles.update(stored.roles if stored else ())
        placed = Counter(pod.task_group for pod in pods if not pod.is_terminating)
        succeeded, held = _absent_members(gang, rest, stored, placed)
        placed.update(succeeded)
        minimum, minima = _minima(gang, rest, stored, roles, placed)
        spec = JobSpec(
            gang.name,
            self._queues[whole.queue],
            0 if stored and stored.has_no_minimum else minimum,
            (),
            namespace_of(whole),
            minima,
            whole.priority,
            whole.min_resources if self.settings else whole.placeholder_ask,
            self._phase(gang, stored, placed.total()),
            topology_of(rest, self._network) if rest else None,
            sub_jobs=sub_jobs_of(rest, self._network) if rest else (),
        )
        if stored and stored.has_topology and spec.network_topology is None:
            spec = replace(spec, network_topology=NetworkTopology(TopologyMode.HARD))
        if held and self.settings and (rest or _is_held_by_pods(gang)):
            is_short = gang.hold is not None and gang.hold.code is not ReasonCode.GATED
            spec = replace(spec, unready=total(held)) if is_short else replace(spec, gated=total(held))
        job = self._add(spec, pods, roles)
        for i, name in enumerate(succeeded):
            task = TaskSpec(pod_name(gang.name, name, -1 - i), role=roles[name])
            self.scheduler.restore_task(job, task, TaskStatus.SUCCEEDED)
        tasks = list(_pending(whole, rest, stored, roles, placed)) if rest else []
        self.groups.update((task.name, task.sub_job) for task in tasks)
        self._add_pending(gang, job, tasks)

    def _add_pending(self, gang: GangStatus, job: Job, tasks: list[TaskSpec]) -> None:
        """Add the pods that exist, and keep back those that a controller creates later."""
        stored = self._pod_groups.get(gang.name)
        if stored and stored.awaits_enqueue:
            self._uncreated[gang.name] = tasks, job.spec.unready
            job.spec = replace(job.spec, unready=NOTHING)
            return
        late = submitters(gang.definition).intersection(gang.controller.creation.late) if gang.controller else ()
        if held_back := [task for task in tasks if self.groups[task.name] in late]:
            self._uncreated[gang.name] = held_back, job.spec.unready
        for task in (task for task in tasks if self.groups[task.name] not in late):
            self.scheduler.restore_task(job, task, TaskStatus.PENDING)

    def _phase(self, gang: GangStatus, stored: PodGroupStatus | None, placed: int) -> PodGroupPhase:
        if gang.state is GangState.FINISHED:
            return PodGroupPhase.COMPLETED
        if stored and stored.phase in _PHASES and gang.holds_quota == (stored.phase != PodGroupPhase.PENDING.value):
            return PodGroupPhase(stored.phase)
        if placed:
            return PodGroupPhase.RUNNING if placed >= gang.minimum else PodGroupPhase.UNKNOWN
        return PodGroupPhase.INQUEUE if gang.holds_quota and self.settings else PodGroupPhase.PENDING

    def _add(self, spec: JobSpec, pods: Sequence[RunningPod], roles: Mapping[str, str]) -> Job:
        if spec.phase is PodGroupPhase.COMPLETED:
            spec = replace(spec, min_available=0)  # its pods may have been deleted; it is never enqueued again
        self.scheduler.add_job(spec)
        job = self.scheduler.jobs[spec.name]
        for pod in pods:
            name = running_name(pod.name)
            if name in self.pods or pod.node not in self.scheduler.nodes.by_name:
                raise InputError(f"pod {pod.name!r} on {pod.node!r}", "each pod once, on a node of the cluster")
            self.pods[name] = pod
            task = TaskSpec(
                name,
                pod.resources,
                roles.get(pod.task_group, ""),
                priority=pod.priority,
                preemptable=pod.preemptable,
                critical=pod.priority_class in _CRITICAL,
                neighbours=pod.neighbours,
                order=(pod_index(pod.name), pod.created),
                is_terminating=pod.is_terminating,
            )
            # Volcano does not charge a terminating pod to its queue, but the queues of other systems do.
            status = TaskStatus.RELEASING if pod.is_terminating and self.settings else TaskStatus.RUNNING
            self.scheduler.restore_task(job, task, status, pod.node)
        return job

    def _count_running_applications(self) -> None:
        """maxapplications counts the applications that bound pods name, however those pods are grouped into jobs."""
        scheduler = self.scheduler
        for path, name in self._queues.items():
            queue = scheduler.queues[name]
            if queue.max_jobs is not None and self.cluster.queues.find(path):
                started = sum(
                    job.phase not in (PodGroupPhase.PENDING, PodGroupPhase.COMPLETED)
                    for job in scheduler.jobs.values()
                    if name in (ROOT, job.queue) or job.queue.startswith(name + ".")
                )
                limit = queue.max_jobs + started - len(self.cluster.running_applications(path))
                scheduler.add_queue(replace(queue, max_jobs=limit))


def are_pods_due(job: Job) -> bool:
    """Return whether a controller creates the pods that it has kept back.

    The job controller waits until the PodGroup is enqueued. KubeRay creates a submitter once all other pods are bound.
    """
    return job.phase is not PodGroupPhase.PENDING and not job.counts[TaskStatus.PENDING]


def with_pod_group(spec: JobSpec, app: Application, stored: PodGroupStatus) -> JobSpec:
    """Give the job of a new gang the roles and pods that it would have in a snapshot with this PodGroup."""
    roles = {group.name: group.role or group.name for group in app.task_groups} | dict(stored.roles)
    tasks = tuple(_pending(app, app, stored, roles, {}))
    return replace(spec, tasks=tasks, min_task_member=dict(stored.min_task_member))


def _pending(
    whole: Application,
    rest: Application,
    stored: PodGroupStatus | None,
    roles: Mapping[str, str],
    placed: Mapping[str, int],
) -> Iterator[TaskSpec]:
    existing: dict[str, list[tuple[int, PendingPod]]] = {}
    for rank, pod in enumerate(stored.pending if stored else ()):
        existing.setdefault(pod.task_group, []).append((rank, pod))
    # allocate keeps a job in its HyperNode and reclaim does not, so the remainder's pinned selector is not used.
    unpinned = {g.name: g.constraints for g in whole.task_groups if stored and whole.topology and not whole.composites}
    for group in rest.task_groups:
        own = existing.get(group.name, [])
        for i in range(group.max_pods):
            if i < len(own):
                rank, pod = own[i]
            else:
                # Without Volcano's pod names, the minimum of every role goes before any elastic pod.
                index = placed.get(group.name, 0) + i if stored else int(i >= group.min_member)
                rank, pod = 0, PendingPod(group.name, index, NOT_CREATED)
            yield TaskSpec(
                pod_name(rest.name, group.name, i),
                group.min_resource,
                roles[group.name],
                unpinned.get(group.name, group.constraints),
                rest.priority if group.priority is None else group.priority,
                preemptable=not stored or group.name not in stored.protected,
                preempts=rest.can_preempt,
                neighbours=group.neighbours,
                order=(pod.index, pod.created, rank),
                nominated=pod.nominated,
                sub_job=group.name,
            )


def _is_intact(entry: _Entry, source: _Source | None) -> bool:
    return entry.job.changes == entry.changes and entry.source == source


def _last[T](table: dict[str, T], count: int) -> dict[str, T]:
    """Return the items that were added last."""
    return dict(itertools.islice(reversed(table.items()), count))


def _absent_members(
    gang: GangStatus, rest: Application | None, stored: PodGroupStatus | None, placed: Counter[str]
) -> tuple[list[str], list[Resources]]:
    """Members that are neither bound nor waiting have succeeded or are on hold. Return their groups and requests."""
    waiting = {group.name: group.max_pods for group in rest.task_groups} if rest else {}
    uncreated = dict(stored.uncreated if stored else ())  # the scheduler counts only pods that exist
    succeeded, held = list[str](), list[Resources]()
    for group in gang.definition.task_groups:
        if (others := group.max_pods - placed[group.name] - waiting.get(group.name, 0)) > 0:
            done = min(others, gang.succeeded - len(succeeded))
            succeeded += [group.name] * done
            held.append(group.pod_resource * max(others - done - uncreated.get(group.name, 0), 0))
    return succeeded, held


def _minima(
    gang: GangStatus,
    rest: Application | None,
    stored: PodGroupStatus | None,
    roles: Mapping[str, str],
    placed: Counter[str],
) -> tuple[int, Counter[str]]:
    """Return the job's ``minMember`` and ``minTaskMember``."""
    if rest is None:
        return gang.minimum, Counter()
    if stored is not None and not gang.definition.composites:
        return gang.minimum, Counter(dict(stored.min_task_member))
    if placed and is_whole(gang.definition, placed):
        return gang.minimum, Counter()
    slices = {child for each in rest.composites for child in each.children}
    minima = Counter[str]()
    for group in rest.task_groups:
        minima[roles[group.name]] += 0 if group.name in slices else group.min_member
    for name in placed.keys() & roles.keys():
        minima[roles[name]] += placed[name]
    return placed.total() + required_pods(rest), minima


def _is_held_by_pods(gang: GangStatus) -> bool:
    """Return whether only its pods keep the gang back. Its PodGroup is still enqueued and reserves quota."""
    return gang.hold is not None and gang.hold.code in (ReasonCode.GATED, ReasonCode.SHORT_OF_PODS, ReasonCode.QUOTA)

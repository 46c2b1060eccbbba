"""Start the current core from a snapshot of a cluster.

Time 0 is the latest timestamp in the snapshot. Bound pods are recovered, and every pending pod is asked for at time 0.
"""

from collections import Counter
from collections.abc import Mapping
from dataclasses import replace
from typing import NamedTuple

from reference.cluster import Application, Cluster, RunningPod
from reference.cluster.settings.yunikorn import YuniKornSettings
from reference.framework.kept import Kept
from reference.schedulers.yunikorn.current.application import Application as CoreApplication
from reference.schedulers.yunikorn.current.gang import Gang
from reference.schedulers.yunikorn.current.gangs import Gangs
from reference.schedulers.yunikorn.options import NodeOrder

SHIM_INTERVAL_MS = 1000
"""The shim submits pods once a second (``service.schedulingInterval``)."""
_Source = tuple[Application | None, Application | None, list[RunningPod]]
"""What is left of a gang, the whole gang, and the bound pods of the application."""


def start(cluster: Cluster, node_order: NodeOrder | None = None, *, submit: bool = True) -> Gangs:
    """Return a core with the nodes, bound pods and gangs of ``cluster``. No cycle has run yet.

    With ``submit=False`` the caller submits the gangs that have no bound pod, and the shim answers without delay.
    """
    return SnapshotGangs(cluster, node_order or NodeOrder(cluster.node_sort_policy), Kept(), submit=submit)


class _Entry(NamedTuple):
    """An application as it was added, and the records of the snapshot that it was made from."""

    source: _Source
    app: CoreApplication
    gang: Gang | None
    has_originator: bool


class SnapshotGangs(Gangs):
    """The core of a snapshot.

    If ``kept`` has the core of another snapshot, this one takes over its nodes, and the applications that neither its
    run nor the new snapshot has changed. It decides exactly what a new core does.
    """

    def __init__(self, cluster: Cluster, node_order: NodeOrder, kept: Kept, *, submit: bool = True) -> None:
        settings = cluster.settings.yunikorn or YuniKornSettings()
        self._frame = (cluster.nodes, cluster.foreign, cluster.queues, cluster.settings.yunikorn, node_order)
        last: SnapshotGangs | None = kept.take("yunikorn", self._frame)
        recovered, fixed = _split(cluster, settings)
        bound = (*cluster.running, *cluster.foreign)
        times = [pod.created for pod in bound] + [pod.started for pod in bound]
        now = max([settings.snapshot_time, *times, *(app.created for app in cluster.applications)])
        sources = _sources(cluster, recovered, submit)
        uses = Counter(name for name, _ in sources)
        # Gangs that share an application arrive between others, so it is always made anew.
        single = {name: source for name, source in sources if uses[name] == 1}
        same = last._give_up(single if last.snapshot_time == now else {}) if last else {}
        tables, interval = last.partition if last else None, SHIM_INTERVAL_MS if submit else 0
        super().__init__(
            replace(cluster, running=fixed),
            node_order,
            interval_ms=interval,
            preemption=settings.preemption,
            last=tables,
            keys=last.keys if last else None,
        )
        self.partition.add_first_nodes(tables)
        self.partition.steering.choices = kept.choices
        self.partition.nodes.system, self.snapshot_time = cluster.system, now
        self._entries: dict[str, _Entry] = {}
        for name, source in sources:
            if entry := self._adopt(same[name]) if name in same else self._add(name, source):
                entry.app.has_changed = False
                if name in single:
                    self._entries[name] = entry

    def keep(self, kept: Kept) -> None:
        """Leave the tables to the next core. No timer of an application may have fired."""
        kept.put("yunikorn", self._frame, self)

    def _add(self, name: str, source: _Source) -> _Entry | None:
        app, whole, pods = source
        if app:
            self.submit(app, whole, pods)
        else:
            self.recover(name, pods)
        if (added := self.partition.applications.get(name)) is None:
            return None
        return _Entry(source, added, self.gangs.get(app.name) if app else None, name in self._has_originator)

    def _give_up(self, wanted: Mapping[str, _Source]) -> dict[str, _Entry]:
        """Return the entries that are as ``wanted``, and remove the pods and keys of all others."""
        entries = self._entries.items()
        kept = {name: each for name, each in entries if not each.app.has_changed and each.source == wanted.get(name)}
        for app in (app for name, app in self.partition.applications.items() if name not in kept):
            self.partition.discard(app)
            for key in app.allocations:
                self.keys.snapshot_names.pop(key, None)
        for gang in {*self.gangs.values(), *self.ended.values()}.difference(each.gang for each in kept.values()):
            for key in (*gang.asks, *gang.recovered):
                self.keys.gang_of.pop(key, None)
        return kept

    def _adopt(self, entry: _Entry) -> _Entry:
        if gang := entry.gang:
            self.withdraw(gang.application.name)
            self.gangs[gang.application.name] = gang
        self.partition.adopt(entry.app)
        if entry.has_originator:
            self._has_originator.add(entry.app.id)
        return entry


def _sources(cluster: Cluster, recovered: dict[str, list[RunningPod]], submit: bool) -> list[tuple[str, _Source]]:
    """Return the applications in their order of arrival. The first gang of each gets its pods."""
    apps, statuses = (
        [app for app in _by_age(cluster, recovered) if submit or app.counts_as in recovered],
        cluster.gangs(),
    )
    gangs = [(app.counts_as, (app, statuses[app.name].definition, recovered.pop(app.counts_as, []))) for app in apps]
    return [*gangs, *((name, (None, None, pods)) for name, pods in recovered.items())]


def _split(cluster: Cluster, settings: YuniKornSettings) -> tuple[dict[str, list[RunningPod]], tuple[RunningPod, ...]]:
    """Return the pods that may be released, by application, and the others, which only count as usage."""
    waiting = {app.counts_as: app.queue for app in cluster.applications}
    guaranteed = any(queue.guaranteed for name in set(waiting.values()) for queue in cluster.queues.path(name))
    pinned = dict(settings.required_nodes)
    evicts = (settings.preemption and guaranteed) or any(app.name in pinned for app in cluster.applications)
    leaves = {queue.name for queue in cluster.queues.leaves()}
    queue_of = dict(waiting)
    groups = {name: each.task_group for each in settings.undersized for name in each.placeholders}
    recovered: dict[str, list[RunningPod]] = {}
    fixed: list[RunningPod] = []
    for pod in cluster.running:
        name = pod.application
        needed = name and (evicts or name in waiting) and pod.queue in leaves and not pod.is_terminating
        if needed and queue_of.setdefault(name, pod.queue) == pod.queue:
            recovered.setdefault(name, []).append(
                replace(pod, task_group=groups[pod.name]) if pod.name in groups else pod
            )
        else:
            fixed.append(pod)
    return recovered, tuple(replace(p, application="") if queue_of.get(p.application) == p.queue else p for p in fixed)


def _by_age(cluster: Cluster, recovered: dict[str, list[RunningPod]]) -> list[Application]:
    """Order the gangs by submission. An application is as old as its oldest pod, which may be a bound one."""
    ordered = sorted(cluster.applications, key=lambda app: (app.submitted, app.name))
    times = [app.created for app in ordered]
    if all(times) and times == sorted(times):
        oldest = {name: min(pod.created for pod in pods) for name, pods in recovered.items()}
        ordered.sort(key=lambda app: min(app.created, oldest.get(app.counts_as) or app.created))
    return ordered

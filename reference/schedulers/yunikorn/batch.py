"""Predicts the design's result on a snapshot: submit every gang, run cycles, and time out those that are stuck.

No pod finishes, so ``strict`` is off by default. With it, a gang that can never start blocks its leaf forever.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from reference.cluster import Assignment, Cluster, Eviction, EvictionRule, Placement, RunningPod
from reference.cluster.features import Feature
from reference.framework.result import Obstacles
from reference.schedulers.limits import refuse_too_many_pods
from reference.schedulers.neighbourhood import with_lasting_company
from reference.schedulers.result import ScheduleResult
from reference.schedulers.yunikorn.core import Core
from reference.schedulers.yunikorn.events import EventName, Record
from reference.schedulers.yunikorn.options import Options
from reference.schedulers.yunikorn.reasons import why_pending, why_rejected, why_timed_out
from reference.schedulers.yunikorn.state import ApplicationState, TrackedApplication

SUPPORTED_FEATURES = frozenset({Feature.POD_AFFINITY, Feature.SPREAD, Feature.DEVICES})
"""The supported cluster features."""


def schedule(cluster: Cluster, **options: object) -> ScheduleResult:
    """Place the gangs of ``cluster`` in submission order. ``options`` are the fields of ``Options``.

    A fully reserved gang replaces its placeholders and is admitted. When no cycle makes progress, the oldest partly
    reserved gang times out and frees its room. Raises InputError for a bad option or too many pods.
    """
    refuse_too_many_pods(cluster)
    chosen = Options.of(cluster, options)
    return with_lasting_company(cluster, lambda asked: _place(asked, chosen))


def _reserving(cluster: Cluster, options: Options) -> tuple[Cluster, dict[str, list[RunningPod]]]:
    """Make each gang that holds only placeholders whole again. Return those placeholders for the core to recover."""
    bound, statuses = cluster.pods_by_gang(), cluster.gangs()
    empty = Core(replace(cluster, nodes=(), running=()), options)
    held: dict[str, list[RunningPod]] = {}
    applications = {app.name: app for app in cluster.applications}
    for app in cluster.applications:
        groups = {
            group.name: replace(group, min_member=0, size=None) for group in statuses[app.name].definition.task_groups
        }
        groups |= {group.name: group for group in app.task_groups}
        pods = [pod for pod in bound.get(app.name, ()) if pod.task_group in groups]
        if pods and all(pod.is_placeholder for pod in pods):
            for name, count in Counter(pod.task_group for pod in pods).items():
                groups[name] = replace(groups[name], min_member=groups[name].min_member + count, size=None)
            whole = replace(app, task_groups=tuple(group for group in groups.values() if group.min_member))
            # The design knows only the total, so it cannot recover a placeholder of another size.
            if not why_rejected(empty, whole) and all(
                pod.resources == groups[pod.task_group].pod_resource for pod in pods
            ):
                applications[app.name], held[app.name] = whole, pods
    recovered = {pod.name for pods in held.values() for pod in pods}
    running = tuple(pod for pod in cluster.running if pod.name not in recovered)
    return replace(cluster, applications=tuple(applications.values()), running=running), held


def _place(cluster: Cluster, options: Options) -> tuple[ScheduleResult, dict[str, str]]:
    cluster, held = _reserving(cluster, options)
    core = Core(cluster, options)
    log, obstacles = _observe(core, _run(core, held))
    admitted = {name for name, app in core.applications.items() if len(app.reals) == app.application.members}
    cells = Counter(
        (name, pod.task_group, pod.node) for name, app in core.applications.items() for pod in app.reals.values()
    )
    evictions: list[Eviction] = []
    for pod in (pod for pods in held.values() for pod in pods):
        # A real pod that takes the node of a bound placeholder is not a new assignment.
        if cells[cell := (pod.application, pod.task_group, pod.node)]:
            cells[cell] -= 1
        else:
            evictions.append(Eviction(pod.name, "", EvictionRule.PLACEHOLDER_TIMEOUT))
    pending = {
        name: app.reason or why_pending(core, app)
        for name, app in sorted(core.applications.items())
        if name not in admitted
    }
    placed = tuple(Assignment(*cell, count) for cell, count in sorted(cells.items()) if count)
    killed = {name: why for name, why in pending.items() if core.applications[name].state is ApplicationState.KILLED}
    assignments = tuple(each for each in placed if each.application in admitted)
    partial = tuple(each for each in placed if each.application not in admitted)
    placement = Placement(
        assignments, tuple(sorted(admitted)), pending, evictions=tuple(sorted(evictions)), partial=partial
    )
    return ScheduleResult("yunikorn", placement, log, obstacles=obstacles), killed


def _observe(core: Core, records: Iterator[Record]) -> tuple[tuple[Record, ...], Obstacles]:
    """Collect the records of a run, and the gangs that it tries in vain between them."""
    log: list[Record] = []
    refusals: list[tuple[int, str]] = []
    since_timeout: set[str] = set()

    def note(apps: Sequence[TrackedApplication]) -> None:
        # Only a timeout frees room. Once the last in line has failed, a backlog need not be listed again.
        if apps[-1].name not in since_timeout:
            since_timeout.update(app.name for app in apps)
            refusals.extend((len(log), app.name) for app in apps)

    core.on_refusal = note
    for record in records:
        log.append(record)
        if record.event.name is EventName.PLACEHOLDER_TIMEOUT:
            since_timeout.clear()
    return tuple(log), Obstacles(tuple(refusals))


def _run(core: Core, held: Mapping[str, list[RunningPod]]) -> Iterator[Record]:
    begun: list[TrackedApplication] = []  # partly reserved gangs, in the order in which their timers started
    for application in sorted(core.cluster.applications, key=lambda app: (app.submitted, app.name)):
        yield core.submit(application.name)
        app = core.applications[application.name]
        for pod in held.get(app.name, ()):
            yield core.recover(
                app.name, pod.node, pod.resources, pod.task_group, placeholder=True, neighbours=pod.neighbours
            )
        if app.begun:
            begun.append(app)
        for group in () if app.state.is_terminal else application.task_groups:
            if app.groups[group.name].asked < group.min_member:
                yield core.ask_placeholders(app.name, group.name)
    while True:
        event = core.next_decision()
        if event is not None:
            record = core.apply(event)
            yield record
            app = core.applications[event.application]
            if event.name is EventName.ALLOCATE_PLACEHOLDER:
                if len(app.placeholders) == 1:
                    begun.append(app)
                if app.whole:
                    begun.remove(app)
                    yield from _real_pods(core, app)
            for key in record.releases:
                yield core.confirm_release(app.name, key)
        elif begun:
            yield from _time_out(core, begun.pop(0))
        else:
            return


def _real_pods(core: Core, app: TrackedApplication) -> Iterator[Record]:
    """The shim asks for the real pods of a whole gang."""
    for group in app.application.task_groups:
        for _ in range(group.min_member):
            yield core.ask_real(app.name, group.name)


def _time_out(core: Core, app: TrackedApplication) -> Iterator[Record]:
    """The placeholder timer fires, and the shim confirms every release."""
    app.reason = why_timed_out(core, app)
    record = core.placeholder_timeout(app.name)
    yield record
    for key in record.ask_releases:
        yield core.confirm_ask_release(app.name, key)
    for key in record.releases:
        yield core.confirm_release(app.name, key)


KNOWS = SUPPORTED_FEATURES  # released name

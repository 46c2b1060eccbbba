"""Predicts what YuniKorn's design of 2020/21 does with a snapshot.

This module plays the shim and the clock for the ``Core``. It submits every gang, lets the core decide until nothing is
left to decide, and then lets the oldest placeholder timer expire, which frees room for further decisions.

No pod finishes, so ``strict`` is off by default. With it, a gang that can never start blocks its leaf forever.
"""

import itertools
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from reference.cluster import Application, Assignment, Cluster, Eviction, EvictionRule, Placement, RunningPod, TaskGroup
from reference.cluster.features import Feature
from reference.framework.result import Obstacles
from reference.schedulers.limits import refuse_too_many_pods
from reference.schedulers.neighbourhood import with_lasting_company
from reference.schedulers.result import ScheduleResult
from reference.schedulers.yunikorn.core import Core
from reference.schedulers.yunikorn.events import Event, EventName, Record
from reference.schedulers.yunikorn.options import Options
from reference.schedulers.yunikorn.reasons import why_pending, why_rejected, why_timed_out
from reference.schedulers.yunikorn.state import ApplicationState, TrackedApplication

SUPPORTED_FEATURES = frozenset({Feature.POD_AFFINITY, Feature.SPREAD, Feature.DEVICES})
"""The supported cluster features."""

_Placeholders = Mapping[str, Sequence[RunningPod]]
"""By gang, the placeholders that are bound in the snapshot."""


def schedule(cluster: Cluster, **options: object) -> ScheduleResult:
    """Place the gangs of ``cluster`` in submission order. ``options`` are the fields of ``Options``.

    A fully reserved gang replaces its placeholders and is admitted. When no cycle makes progress, the oldest partly
    reserved gang times out and frees its room. Raises InputError for a bad option or too many pods.
    """
    refuse_too_many_pods(cluster)
    parsed = Options.of(cluster, options)
    return with_lasting_company(cluster, lambda remaining: _schedule_once(remaining, parsed))


def _schedule_once(cluster: Cluster, options: Options) -> tuple[ScheduleResult, dict[str, str]]:
    """Return the result, and the reasons of the gangs that have held nodes until they timed out."""
    cluster, placeholders = _take_out_placeholders(cluster, options)
    core = Core(cluster, options)
    log, obstacles = _collect_log(core, _run(core, placeholders))
    placement = _read_placement(core, placeholders)
    timed_out = {
        name: reason
        for name, reason in placement.pending.items()
        if core.applications[name].state is ApplicationState.KILLED
    }
    return ScheduleResult("yunikorn", placement, log, obstacles=obstacles), timed_out


# Before the run


def _take_out_placeholders(cluster: Cluster, options: Options) -> tuple[Cluster, _Placeholders]:
    """Prepare the gangs that hold only placeholders for the core's recovery, as after a restart.

    A snapshot lists only the missing pods of such a gang, but the core must know its full size. So the returned
    cluster has the gang at full size, and without its placeholders among the running pods.
    """
    bound, statuses = cluster.pods_by_gang(), cluster.gangs()
    core_without_nodes = Core(replace(cluster, nodes=(), running=()), options)
    gangs: list[Application] = []
    placeholders: dict[str, list[RunningPod]] = {}
    for gang in cluster.applications:
        groups = _missing_pods_by_group(gang, statuses[gang.name].definition)
        pods = [pod for pod in bound.get(gang.name, ()) if pod.task_group in groups]
        # The design knows only a gang's total, so it cannot recover a placeholder of another size.
        are_recoverable = all(
            pod.is_placeholder and pod.resources == groups[pod.task_group].pod_resource for pod in pods
        )
        if pods and are_recoverable:
            full_gang = replace(gang, task_groups=_add_pods(groups, pods))
            if not why_rejected(core_without_nodes, full_gang):
                gangs.append(full_gang)
                placeholders[gang.name] = pods
                continue
        gangs.append(gang)
    taken_out = {pod.name for pods in placeholders.values() for pod in pods}
    running = tuple(pod for pod in cluster.running if pod.name not in taken_out)
    return replace(cluster, applications=tuple(gangs), running=running), placeholders


def _missing_pods_by_group(waiting_part: Application, definition: Application) -> dict[str, TaskGroup]:
    """Return every task group of a gang with the number of its missing pods as the minimum, which may be 0."""
    complete = {group.name: replace(group, min_member=0, size=None) for group in definition.task_groups}
    return complete | {group.name: group for group in waiting_part.task_groups}


def _add_pods(groups: Mapping[str, TaskGroup], pods: Sequence[RunningPod]) -> tuple[TaskGroup, ...]:
    """Raise the minimum of each task group by its ``pods``, and drop the groups that stay empty."""
    larger = dict(groups)
    for name, count in Counter(pod.task_group for pod in pods).items():
        larger[name] = replace(groups[name], min_member=groups[name].min_member + count, size=None)
    return tuple(group for group in larger.values() if group.min_member)


# The run


def _run(core: Core, placeholders: _Placeholders) -> Iterator[Record]:
    """Drive the core until it has no decision to make and no timer is running."""
    # All timers are equally long, so they expire in the order of the gangs' first placeholders.
    with_timer: list[TrackedApplication] = []
    for gang in sorted(core.cluster.applications, key=lambda gang: (gang.submitted, gang.name)):
        yield from _submit(core, gang, placeholders.get(gang.name, ()))
        if core.applications[gang.name].begun:
            with_timer.append(core.applications[gang.name])
    while True:
        if (decision := core.next_decision()) is not None:
            yield from _carry_out(core, decision, with_timer)
        elif with_timer:
            yield from _time_out(core, with_timer.pop(0))
        else:
            return


def _submit(core: Core, gang: Application, placeholders: Sequence[RunningPod]) -> Iterator[Record]:
    """The shim submits a gang, reports its bound placeholders, and asks for the others."""
    yield core.submit(gang.name)
    for pod in placeholders:
        yield core.recover(
            gang.name, pod.node, pod.resources, pod.task_group, placeholder=True, neighbours=pod.neighbours
        )
    app = core.applications[gang.name]
    if app.state.is_terminal:  # the core has rejected it
        return
    for group in gang.task_groups:
        if app.groups[group.name].asked < group.min_member:
            yield core.ask_placeholders(gang.name, group.name)


def _carry_out(core: Core, decision: Event, with_timer: list[TrackedApplication]) -> Iterator[Record]:
    """Apply a decision, and answer it as the shim does. A timer runs from a gang's first placeholder to its last."""
    record = core.apply(decision)
    yield record
    app = core.applications[decision.application]
    if decision.name is EventName.ALLOCATE_PLACEHOLDER:
        if len(app.placeholders) == 1:
            with_timer.append(app)
        if app.whole:
            with_timer.remove(app)
            yield from _ask_for_real_pods(core, app)
    for key in record.releases:
        yield core.confirm_release(app.name, key)


def _ask_for_real_pods(core: Core, app: TrackedApplication) -> Iterator[Record]:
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


def _collect_log(core: Core, run: Iterator[Record]) -> tuple[tuple[Record, ...], Obstacles]:
    """Consume a run. Return its records, and when the core found no room for a gang, which leaves no record."""
    log: list[Record] = []
    refusals: list[tuple[int, str]] = []
    refused_since_timeout: set[str] = set()

    def note_refusals(apps: Sequence[TrackedApplication]) -> None:
        # Only a timeout frees room, so each cycle until then refuses the same gangs again. Listing them once keeps a
        # long backlog from taking quadratic space. They come in order, so the last one shows whether any is new.
        if apps[-1].name not in refused_since_timeout:
            refused_since_timeout.update(app.name for app in apps)
            refusals.extend((len(log), app.name) for app in apps)

    core.on_refusal = note_refusals
    for record in run:
        log.append(record)
        if record.event.name is EventName.PLACEHOLDER_TIMEOUT:
            refused_since_timeout.clear()
    return tuple(log), Obstacles(tuple(refusals))


# After the run


def _read_placement(core: Core, placeholders: _Placeholders) -> Placement:
    """A gang is admitted if all its real pods have nodes."""
    apps = core.applications
    admitted = {name for name, app in apps.items() if len(app.reals) == app.application.members}
    pending = {name: app.reason or why_pending(core, app) for name, app in sorted(apps.items()) if name not in admitted}
    assignments, evictions = _changes_on_nodes(core, placeholders)
    return Placement(
        assignments=tuple(assignment for assignment in assignments if assignment.application in admitted),
        admitted=tuple(sorted(admitted)),
        pending=pending,
        evictions=tuple(sorted(evictions)),
        partial=tuple(assignment for assignment in assignments if assignment.application not in admitted),
    )


def _changes_on_nodes(core: Core, placeholders: _Placeholders) -> tuple[list[Assignment], list[Eviction]]:
    """Compare the real pods with the snapshot. One that has replaced a bound placeholder changes nothing."""
    new_pods = Counter(
        (name, pod.task_group, pod.node) for name, app in core.applications.items() for pod in app.reals.values()
    )
    evictions: list[Eviction] = []
    for placeholder in itertools.chain.from_iterable(placeholders.values()):
        place = placeholder.application, placeholder.task_group, placeholder.node
        if new_pods[place]:
            new_pods[place] -= 1
        else:
            evictions.append(Eviction(placeholder.name, preemptor="", rule=EvictionRule.PLACEHOLDER_TIMEOUT))
    assignments = [Assignment(*place, count) for place, count in sorted(new_pods.items()) if count]
    return assignments, evictions

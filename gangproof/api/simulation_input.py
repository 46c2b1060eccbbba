"""Reads the cluster, the trace and the settings of a simulation, once for all its policies and seeds."""

from __future__ import annotations

import os
from dataclasses import dataclass, replace

from gangproof.api.arguments import StrPath
from gangproof.api.inputs import Input, reading
from gangproof.errors import UsageError
from reference.cluster import Cluster, Node, Resources
from reference.cluster.cards import device_resources
from reference.cluster.node import DEVICE
from reference.framework.fragmentation import gpu_resource
from reference.manifests import LoadResult
from reference.simulation import Settings, Workload
from reference.simulation.settings_file import SettingsFile, read_settings
from reference.simulation.traces import Trace, read_trace
from reference.simulation.traces.throughputs import read_throughputs


@dataclass(frozen=True, slots=True)
class SimulationInput:
    """``trace`` is None if the jobs are generated. ``skipped_rows`` of its file cannot be jobs."""

    cluster: Cluster
    trace: Workload | None
    given: SettingsFile
    warnings: tuple[str, ...]
    skipped_rows: int = 0

    @property
    def replays(self) -> bool:
        """Whether the jobs are the cluster's own gangs."""
        return self.trace is None and not self.given.generator.jobs


def read_input(
    cluster: Input,
    system: str | None,
    trace: StrPath | Workload | None,
    settings: StrPath | None,
    steps_per_second: int,
    throughputs: StrPath | None,
    gpu_type: str | None,
) -> SimulationInput:
    """Read all files of a simulation. Raises InputError."""
    if gpu_type is not None and throughputs is None:
        raise UsageError("`gpu_type` needs `throughputs`")
    if throughputs is not None and (trace is None or isinstance(trace, Workload)):
        raise UsageError("`throughputs` needs a Gavel file as `trace`")
    given = read_settings(None if settings is None else os.fspath(settings), 0)
    has_cards = trace is not None and not isinstance(cluster, Cluster | LoadResult)
    with reading(cluster, system, shared_gpus=has_cards) as loaded:
        pass
    if trace is None:
        return SimulationInput(loaded.cluster, None, given, loaded.warnings)
    if isinstance(trace, Workload):
        found = Trace(trace)
    else:
        rates = None if throughputs is None else read_throughputs(os.fspath(throughputs), loaded.cluster, gpu_type)
        found = read_trace(os.fspath(trace), loaded.cluster, steps_per_second, throughputs=rates)
    warnings = (*loaded.warnings, *map(str, found.warnings))
    return _with_cards(SimulationInput(loaded.cluster, found.workload, given, warnings, found.skipped), found)


def _with_cards(read: SimulationInput, trace: Trace) -> SimulationInput:
    """Give the nodes cards if the trace's format has them. Without any share, cards only cost time."""
    cluster, workload, settings = read.cluster, trace.workload, read.given.settings
    kinds = settings.autoscaler.node_types if settings.autoscaler else ()
    nodes = [*cluster.nodes, *(change.node for change in workload.node_changes if change.node)]
    gpu = gpu_resource([*nodes, *(Node(kind.name, kind.resources) for kind in kinds)]) or ""
    declared = device_resources(nodes)
    requests = {group.min_resource for app in workload.gangs() for group in app.task_groups}
    requests.update(pod.resources for pod in cluster.running)
    requests.update(group.min_resource for app in cluster.applications for group in app.task_groups)
    shared = {name for name in (*declared, gpu) if any(each.amount(name) % DEVICE for each in requests)}
    by_card = shared & ({*declared, gpu} if trace.has_cards else declared)

    def devices(capacity: Resources, own: tuple[str, ...], is_inferred: bool) -> tuple[str, ...]:
        has_whole_cards = capacity.amount(gpu) > 0 and not capacity.amount(gpu) % DEVICE
        return tuple(sorted(by_card & {*own, *[gpu] * (is_inferred and has_whole_cards)}))

    def with_devices(node: Node) -> Node:
        found = devices(node.capacity, node.devices, trace.has_cards)
        return node if found == node.devices else replace(node, devices=found)

    changes = tuple(replace(each, node=each.node and with_devices(each.node)) for each in workload.node_changes)
    if settings.autoscaler:
        kinds = tuple(replace(kind, devices=devices(kind.resources, (), True)) for kind in kinds)
        settings = replace(settings, autoscaler=replace(settings.autoscaler, node_types=kinds))
    pooled = [f"the nodes do not list {gpu} in devices, so a fraction may span cards"] * _is_pooled(
        nodes, shared - by_card
    )
    return replace(
        read,
        cluster=replace(cluster, nodes=tuple(map(with_devices, cluster.nodes))),
        trace=replace(workload, node_changes=changes),
        given=replace(read.given, settings=settings),
        warnings=(*read.warnings, *pooled),
    )


def _is_pooled(nodes: list[Node], names: set[str]) -> bool:
    return any(node.capacity.amount(name) > DEVICE for node in nodes for name in names)


def trace_warnings(cluster: Cluster, workload: Workload, settings: Settings) -> list[str]:
    """Warn about resources and labels that jobs need and no node has. The usual cause is a misspelt column."""
    kinds = settings.autoscaler.node_types if settings.autoscaler else ()
    nodes = [*cluster.nodes, *(change.node for change in workload.node_changes if change.node)]
    nodes += (Node(kind.name, kind.resources, kind.labels) for kind in kinds)
    gangs = workload.gangs()
    offered = {name for node in nodes for name in node.capacity}
    asked = {name for app in gangs for name, amount in app.placeholder_ask.without_pods().items() if amount}
    keys = {key for app in gangs for near in app.all_topology if near.required for key in near.keys}
    have = ", ".join(sorted(offered)) or "nothing"
    return [
        *(
            f"no node has {name!r}, so the jobs that ask for it never start; nodes have {have}"
            for name in sorted(asked - offered)
        ),
        *(
            f"no node has the label {key!r}, so pods whose topology requires it never start"
            for key in sorted(keys - {key for node in nodes for key in node.labels})
        ),
        *["the autoscaler ignores required topology: a gang may wait for nodes of one domain"]
        * bool(settings.autoscaler and keys),
    ]

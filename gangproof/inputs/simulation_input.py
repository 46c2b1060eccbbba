"""Reads the cluster, the trace and the settings of a simulation, once for all its policies and seeds."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path

from gangproof.inputs.in_memory import is_given
from gangproof.inputs.job_table import Nodes
from gangproof.inputs.loading import Input, JobTable, Loaded, paths_of, reading
from gangproof.inputs.node_reading import node_table, refuse_node_columns, split_columns
from gangproof.inputs.setups import Setups
from gangproof.runtime.arguments import StrPath
from gangproof.runtime.errors import UsageError
from reference.cluster import Cluster, Node, Resources
from reference.cluster.cards import device_resources
from reference.cluster.node import DEVICE
from reference.cluster_tables.running import with_occupied
from reference.errors import InputError, InputWarning, sample
from reference.framework.fragmentation import gpu_resource
from reference.manifests import LoadResult, System
from reference.parsing.files import find_files
from reference.parsing.pipes import pipes_read_once
from reference.simulation import Settings, Workload
from reference.simulation.engine import is_oversized
from reference.simulation.settings_file import SettingsFile, read_settings
from reference.simulation.traces import Trace
from reference.simulation.traces.machine import EXAMPLE, cluster_of, cluster_with, without_other_resources
from reference.simulation.traces.read import is_trace, parse_trace, text_of
from reference.simulation.traces.swf import processors_of
from reference.simulation.traces.throughputs import read_throughputs


@dataclass(frozen=True, slots=True)
class SimulationInput:
    """``trace`` is None if the jobs are generated. ``skipped_rows`` of its file cannot be jobs."""

    cluster: Cluster
    trace: Workload | None
    given: SettingsFile
    warnings: tuple[str, ...]
    skipped_rows: int = 0
    other_systems: tuple[System, ...] = ()

    @property
    def replays(self) -> bool:
        """Whether the jobs are the cluster's own gangs."""
        return self.trace is None and not self.given.generator.jobs


def input_files(cluster: Input | None, *others: StrPath | Workload | None) -> Iterator[Path]:
    """Yield the files that these arguments name, also those in directories."""
    yield from (Path(each) for each in others if each and not isinstance(each, Workload))
    if isinstance(cluster, JobTable):
        cluster = cluster.files or None
    if cluster is not None and not isinstance(cluster, Cluster | LoadResult):
        yield from (file for file, _ in find_files(paths_of(cluster)))


def read_input(
    cluster: Input | None,
    system: str | None,
    trace: StrPath | Workload | None,
    settings: StrPath | None,
    steps_per_second: int,
    throughputs: StrPath | None,
    gpu_type: str | None,
    nodes: Nodes = (),
    columns: Mapping[str, str] | None = None,
    *,
    policy: str | None = None,
    options: Mapping[str, object] | None = None,
) -> SimulationInput:
    """Like ``read_inputs``, for one policy."""
    policies = [(policy, options)]
    return read_inputs(
        policies, cluster, system, trace, settings, steps_per_second, throughputs, gpu_type, nodes, columns
    )[0]


@pipes_read_once()
def read_inputs(
    policies: Sequence[tuple[str | None, Mapping[str, object] | None]],
    cluster: Input | None,
    system: str | None,
    trace: StrPath | Workload | None,
    settings: StrPath | None,
    steps_per_second: int,
    throughputs: StrPath | None,
    gpu_type: str | None,
    nodes: Nodes,
    columns: Mapping[str, str] | None,
) -> list[SimulationInput]:
    """Read all files of a simulation, for each policy with its options. Raises InputError.

    A trace may take the place of ``cluster``. Policies with the same input get the same object.
    """
    if gpu_type is not None and throughputs is None:
        raise UsageError("`gpu_type` needs `throughputs`")
    given = read_settings(None if settings is None else os.fspath(settings), 0)
    has_nodes = is_given(nodes)
    columns, node_columns = split_columns(columns)
    if not has_nodes:
        refuse_node_columns(node_columns)
    loaded, trace = _cluster_and_trace(cluster, system, trace, expects_trace=has_nodes or bool(columns))
    if loaded and has_nodes:
        raise UsageError("`nodes` takes the place of a cluster; give only a trace with it")
    if not loaded and system is not None:
        raise UsageError("`system` needs a cluster; for a trace alone, name a policy")
    if trace is None or isinstance(trace, Workload):
        if throughputs is not None:
            raise UsageError("`throughputs` needs a Gavel file as `trace`")
        if columns:
            raise UsageError("`columns` needs a table as `trace`")
    if trace is None and loaded is None:
        raise UsageError("no input; give a cluster, a trace or both")
    file, text = ("", "") if trace is None or isinstance(trace, Workload) else text_of(os.fspath(trace))
    source = cluster if loaded else None
    setups = Setups(source, loaded or _machine(nodes, node_columns, file, text), system, shared_gpus=trace is not None)

    def with_jobs(own: Loaded) -> SimulationInput:
        read = SimulationInput(own.cluster, None, given, own.warnings, other_systems=own.other_systems)
        if trace is None:
            return read
        if isinstance(trace, Workload):
            found = Trace(trace)
        else:
            rates = None if throughputs is None else read_throughputs(os.fspath(throughputs), own.cluster, gpu_type)
            found = parse_trace(file, text, own.cluster, steps_per_second, rates, columns, has_queues=bool(loaded))
        if has_nodes and not given.settings.autoscaler:
            found = without_other_resources(found, own.cluster, file)
        warnings = (*own.warnings, *map(str, found.warnings))
        if not given.settings.autoscaler and not found.workload.node_changes:
            warnings += tuple(size_warnings(own.cluster, found.workload))
        return with_cards(replace(read, warnings=warnings, skipped_rows=found.skipped), found)

    clusters = [setups.of(policy, options) for policy, options in policies]
    inputs = {key: with_jobs(own) for key, own in {id(own): own for own in clusters}.items()}
    return [inputs[id(own)] for own in clusters]


def _cluster_and_trace(
    source: Input | None, system: str | None, trace: StrPath | Workload | None, *, expects_trace: bool
) -> tuple[Loaded | None, StrPath | Workload | None]:
    """Load the cluster. Without a ``trace``, a single file that is no cluster may be the trace."""
    if source is None:
        return None, trace
    paths = [] if isinstance(source, Cluster | LoadResult) else paths_of(source)
    may_be_trace = trace is None and len(paths) == 1
    if may_be_trace and expects_trace:
        return None, paths[0]
    try:
        with reading(source, system, shared_gpus=trace is not None and bool(paths)) as loaded:
            return loaded, trace
    except InputError:
        if trace is None:
            for path in paths:
                if _is_trace_file(path):
                    if may_be_trace:
                        return None, path
                    raise UsageError(f"{path} is a trace; beside a cluster, give it as `trace`") from None
        raise


def _is_trace_file(path: str) -> bool:
    with suppress(InputError):
        return is_trace(text_of(path)[1])
    return False


def _machine(nodes: Nodes, columns: Mapping[str, str], file: str, text: str) -> Loaded:
    """Return the cluster of a trace that is given alone."""
    if is_given(nodes):
        table = node_table(nodes, columns)
        cluster, warnings = with_occupied(cluster_with(table.nodes), table)
        return Loaded(cluster, tuple(map(str, (*table.warnings, *warnings))))
    if (processors := processors_of(text)) is None:
        raise UsageError(f"{file or 'the trace'} does not state its machine; give a cluster, or `nodes` {EXAMPLE}")
    note = InputWarning(f"using the header's {processors:,} processors as one node", file)
    return Loaded(cluster_of([f"1:cpu={processors}"]), (str(note),))


def size_warnings(cluster: Cluster, workload: Workload) -> Iterator[str]:
    """Warn about pods that are larger than every node. The usual cause is a wrong unit."""
    capacities = {node.capacity for node in cluster.nodes}
    offered = {name for each in capacities for name in each}
    too_large = {id(app.task_groups) for app in workload.gangs() if is_oversized(app, capacities, offered)}
    if names := [job.name for job in workload.jobs if id(job.application.task_groups) in too_large]:
        yield f"{len(names):,} of {len(workload.jobs):,} jobs have a pod larger than any node: {sample(names, 3)}"


def with_cards(read: SimulationInput, trace: Trace) -> SimulationInput:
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
        return tuple(sorted(by_card.intersection((*own, gpu) if is_inferred and has_whole_cards else own)))

    def with_devices(node: Node) -> Node:
        found = devices(node.capacity, node.devices, trace.has_cards)
        return node if found == node.devices else replace(node, devices=found)

    changes = tuple(replace(each, node=each.node and with_devices(each.node)) for each in workload.node_changes)
    if settings.autoscaler:
        kinds = tuple(replace(kind, devices=devices(kind.resources, (), True)) for kind in kinds)
        settings = replace(settings, autoscaler=replace(settings.autoscaler, node_types=kinds))
    warnings = read.warnings
    if _is_pooled(nodes, shared - by_card):
        warnings += (f"the nodes do not list {gpu} in devices, so a fraction may span cards",)
    return replace(
        read,
        cluster=replace(cluster, nodes=tuple(map(with_devices, cluster.nodes))),
        trace=replace(workload, node_changes=changes),
        given=replace(read.given, settings=settings),
        warnings=warnings,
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
    warnings = [
        *(
            f"no node has {name!r}, so the jobs that ask for it never start; nodes have {have}"
            for name in sorted(asked - offered)
        ),
        *(
            f"no node has the label {key!r}, so pods whose topology requires it never start"
            for key in sorted(keys - {key for node in nodes for key in node.labels})
        ),
    ]
    if settings.autoscaler and keys:
        warnings.append("the autoscaler ignores required topology: a gang may wait for nodes of one domain")
    return warnings

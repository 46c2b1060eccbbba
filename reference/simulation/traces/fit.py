"""Fits the jobs of a trace to the nodes: gives the nodes cards, and warns of jobs that no node can ever take."""

from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Cluster, Node, Resources
from reference.cluster.cards import device_resources
from reference.cluster.node import DEVICE
from reference.errors import InputCode, input_warning, sample
from reference.framework.fragmentation import gpu_resource
from reference.simulation import Settings
from reference.simulation.engine import is_oversized
from reference.simulation.traces.rows import Trace
from reference.simulation.workload import Workload


class WithCards(NamedTuple):
    """Each of the first three may have nodes."""

    cluster: Cluster
    workload: Workload
    settings: Settings
    warnings: tuple[Diagnostic, ...]


def size_warnings(cluster: Cluster, workload: Workload) -> Iterator[Diagnostic]:
    """Warn about pods that are larger than every node. The usual cause is a wrong unit."""
    capacities = {node.capacity for node in cluster.nodes}
    offered = {name for each in capacities for name in each}
    too_large = {id(app.task_groups) for app in workload.gangs() if is_oversized(app, capacities, offered)}
    if names := [job.name for job in workload.jobs if id(job.application.task_groups) in too_large]:
        text = f"{len(names):,} of {len(workload.jobs):,} jobs have a pod larger than any node: {sample(names, 3)}"
        yield input_warning(text, code=InputCode.MISFIT)


def with_cards(cluster: Cluster, trace: Trace, settings: Settings) -> WithCards:
    """Give the nodes cards if the trace's format has them. Without any share, cards only cost time."""
    workload = trace.workload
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
    pooled = f"the nodes do not list {gpu} in devices, so a fraction may span cards"
    return WithCards(
        cluster=replace(cluster, nodes=tuple(map(with_devices, cluster.nodes))),
        workload=replace(workload, node_changes=changes),
        settings=settings,
        warnings=(input_warning(pooled),) if _is_pooled(nodes, shared - by_card) else (),
    )


def _is_pooled(nodes: list[Node], names: set[str]) -> bool:
    return any(node.capacity.amount(name) > DEVICE for node in nodes for name in names)


def trace_warnings(cluster: Cluster, workload: Workload, settings: Settings) -> list[Diagnostic]:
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
    return [input_warning(text, code=InputCode.MISFIT) for text in warnings]

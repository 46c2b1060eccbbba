"""Kueue as a queue system. kube-scheduler places its pods, beside those that Kueue does not manage."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Final

from reference.cluster import (
    Caveat,
    Effect,
    Queue,
    QueueTree,
)
from reference.cluster.amounts import resource_name
from reference.cluster.flavors import Flavors
from reference.cluster.settings.kueue import UNMANAGED as UNMANAGED
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.queue_system import QueueSystem, System
from reference.manifests.assembly.topologies import read_topologies
from reference.manifests.core.absence import may_have_more
from reference.manifests.core.pods import DEFAULT_SCHEDULER, Pod
from reference.manifests.kubernetes.system import KUBERNETES
from reference.manifests.kueue import GROUP
from reference.manifests.kueue.claims import apply_claims
from reference.manifests.kueue.configuration import CONFIGURATION_GROUP, documents, installed_configuration
from reference.manifests.kueue.management import Management, Unit
from reference.manifests.schemas.doubts import note_configuration

if TYPE_CHECKING:
    from reference.manifests.contents import Contents

_KINDS: Final = (
    "Cohort",
    "ClusterQueue",
    "LocalQueue",
    "ResourceFlavor",
    "Topology",
    "Workload",
    "WorkloadPriorityClass",
)


def _claims(collection: Contents) -> Callable[[Pod], bool]:
    return Management(collection.index, installed_configuration(collection)).is_addressed


def _waiting(collection: Contents) -> int:
    workloads = collection.index.of(GROUP, "Workload")
    return sum(each.status.get("admission") is None and not each.has_condition("Finished") for each in workloads)


def _read(builder: ClusterBuilder, pods: Sequence[Pod]) -> None:
    from reference.manifests.assembly.queue_tree import without_use_of
    from reference.manifests.kubernetes.pod_groups import read_gangs
    from reference.manifests.kueue.gangs import read_workloads
    from reference.manifests.kueue.queue_specs import stop_policy
    from reference.manifests.kueue.queues import read_kueue_queues
    from reference.manifests.kueue.refusals import note_refusals
    from reference.manifests.kueue.submitters import submitter_doubts
    from reference.manifests.kueue.workloads import Workloads

    index, diagnostics = builder.index, builder.diagnostics
    config = installed_configuration(builder.collection)
    for document in documents(builder.collection):
        note_configuration(document, CONFIGURATION_GROUP, "Configuration", index)
    for source, caveat in config.caveats:
        diagnostics.caveat(source, caveat)
    builder.setup.topologies = read_topologies(index.of(GROUP, "Topology"), diagnostics)
    cohorts, cluster_queues, local_queues, flavors = (index.of(GROUP, kind) for kind in _KINDS[:4])
    partial_kinds = [kind for kind in ("ResourceFlavor", "Topology") if may_have_more(index, kind)]
    queues = read_kueue_queues(
        cohorts,
        cluster_queues,
        local_queues,
        flavors,
        diagnostics,
        builder.setup.topologies,
        partial_kinds=partial_kinds,
    )
    if not config.gates["TopologyAwareScheduling"]:
        queues.flavors = {name: replace(each, levels=()) for name, each in queues.flavors.items()}
    settings = replace(config.settings, flavors=tuple(queues.flavors.values()), queues=queues.specs)
    targets = (
        (each.full_name, queues.local[each.full_name].string()) for each in local_queues if not stop_policy(each)
    )
    accepting = sorted((name, queues.queues.paths[target]) for name, target in targets if target in queues.quotas)
    settings = replace(settings, local_queues=tuple(accepting))
    management = Management(index, config)
    units = {pod: unit for pod in pods if (unit := management.unit(pod))}
    managed = set(units)
    for pod in pods:
        if pod not in managed:
            management.note_ignored(pod, builder.unenforced)
    settings = apply_claims(builder, managed, config, settings)
    workloads = Workloads(builder, queues, Flavors(settings), config)
    read_workloads(workloads, units)
    note_refusals(builder.collection, {pod for pod, unit in units.items() if unit is Unit.JOB}, config.release)
    for gang, members in builder.collection.derived.members.items():
        doubts = (management.integration_doubt(pod, units[pod]) for pod in members if pod in units)
        if doubt := next(filter(None, doubts), ""):
            effects = Effect.BLOCKS | Effect.ADMITS_IF_POSSIBLE
            diagnostics.caveats[Caveat("integrations.frameworks", doubt, gang, effects=effects)] = None
    diagnostics.caveats.update(dict.fromkeys(submitter_doubts(builder)))
    builder.setup.settings = replace(builder.setup.settings, kueue=replace(settings, workloads=workloads.by_name()))
    nothing = {queues.queues.paths[name]: missing for name, missing in workloads.uncovered.items() if missing}
    for name, missing in sorted(nothing.items()):
        resources = ", ".join(sorted(map(resource_name, missing)))
        diagnostics.add_general(f"queue {name} has no quota of {resources}: Workloads that request it are not admitted")
    root = without_use_of(queues.queues.tree.root, nothing)
    builder.setup.queues = QueueTree(root)

    def unmanaged(namespace: str) -> str:
        if builder.setup.queues.find(UNMANAGED) is None:
            diagnostics.add_general(f"gangs that no queue manages are in {UNMANAGED}, without limits")
            builder.setup.queues = QueueTree(replace(root, children=(*root.children, Queue(UNMANAGED))))
        return UNMANAGED

    profiles = read_gangs(builder, [pod for pod in pods if pod not in managed], unmanaged, claimed=managed)
    unmodelled = [pod for pod in pods if pod.is_waiting and pod.scheduler not in ("", DEFAULT_SCHEDULER, *profiles)]
    builder.unmodelled = dict.fromkeys(unmodelled, "and its queues are not modelled: kube-scheduler places its pods")


KUEUE: Final = QueueSystem(
    System.KUEUE,
    tuple((GROUP, kind) for kind in _KINDS),
    _claims,
    _read,
    KUBERNETES.adopts,
    lambda collection: any(documents(collection)),
    _waiting,
)

"""Completes a cluster once all its gangs are read, with what depends on all of them.

That is the quotas that refuse pods, the node pools and the disruption budgets, and then the *caveats*, which say why an
answer may be wrong. Many of those concern only some gangs: a mistake in a ResourceQuota, for example, puts those of its
namespace in doubt.
"""

from dataclasses import replace

from reference.cluster import Cluster
from reference.manifests.admission_policies import note_policies
from reference.manifests.assembly.budgets import read_budgets
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.claims import Claims
from reference.manifests.assembly.cluster import build_cluster
from reference.manifests.assembly.disagreements import disagreements
from reference.manifests.assembly.foreign_pods import ForeignPods
from reference.manifests.assembly.named_nodes import note_named_nodes
from reference.manifests.assembly.peers import note_missing_services
from reference.manifests.assembly.resizes import resize_doubts
from reference.manifests.assembly.uncounted_usage import gpu_share_doubts, usage_doubts
from reference.manifests.assembly.unread import unread_caveats
from reference.manifests.autoscalers import read_node_pools
from reference.manifests.core.empty_spread import empty_spread_doubts
from reference.manifests.core.releases import running_tag
from reference.manifests.enforcement import check_enforcement
from reference.manifests.helm.unknown import configuration_caveats, handover_caveats
from reference.manifests.kubernetes.resource_quotas import refusing_quotas
from reference.manifests.schemas.doubts import note_manifests
from reference.manifests.systems import QUEUE_SYSTEMS
from reference.manifests.yunikorn.clock import without_later_times


def finish_cluster(builder: ClusterBuilder, claims: Claims, foreign: ForeignPods) -> Cluster:
    """Return the cluster. ``claims`` are those of volumes and devices, and ``foreign`` has other schedulers' pods."""
    contents, diagnostics = builder.collection, builder.diagnostics
    builder.setup.resource_quotas = tuple(refusing_quotas(builder))
    node_pools = read_node_pools(builder)
    cluster = foreign.added_to(build_cluster(builder, read_budgets(builder)))
    cluster = replace(cluster, release=running_tag(builder.index, cluster.system))
    if cluster.settings.yunikorn:
        cluster = without_later_times(cluster, builder.pods, contents.times)

    _note_unknown_configuration(builder, cluster)
    note_named_nodes(cluster, contents.derived.members, diagnostics)
    for caveat in claims.caveats(cluster):
        diagnostics.general_caveat(caveat)
    diagnostics.caveats.update(dict.fromkeys(disagreements(cluster, contents)))
    diagnostics.caveats.update(dict.fromkeys(usage_doubts(builder, cluster)))
    diagnostics.caveats.update(dict.fromkeys(gpu_share_doubts(builder, cluster)))
    diagnostics.caveats.update(dict.fromkeys(resize_doubts(builder, cluster, claims)))
    diagnostics.caveats.update(dict.fromkeys(unread_caveats(diagnostics.unread.values(), cluster)))
    diagnostics.caveats.update(
        dict.fromkeys(empty_spread_doubts(builder.index, cluster.system, contents.derived.members))
    )
    has_manifests = note_manifests(contents)
    check_enforcement(builder, cluster)
    note_policies(contents, cluster)
    note_missing_services(contents, cluster, builder.pods)
    return replace(
        cluster,
        node_pools=node_pools,
        has_unapplied_manifests=has_manifests,
        caveats=diagnostics.caveats_for([status.definition for status in cluster.statuses]),
        unread_work=tuple(sorted(diagnostics.unread_work)),
        ownerships=tuple(sorted(builder.gangs.ownerships, key=lambda status: status.gang)),
    )


def _note_unknown_configuration(builder: ClusterBuilder, cluster: Cluster) -> None:
    """Add caveats if the input points to a configuration of the scheduler that it does not hold."""
    contents, system = builder.collection, builder.setup.system
    # A state dump or ``config=FILE`` may have supplied it after all.
    is_supplied = any(known.system.value == system and known.is_configured(contents) for known in QUEUE_SYSTEMS)
    whereabouts = "" if is_supplied else contents.config_files.unknown.get(system, "")
    if whereabouts:
        for caveat in configuration_caveats(cluster, whereabouts):
            builder.diagnostics.general_caveat(caveat)
    elif cluster.settings.yunikorn and contents.config_files.unknown_admission:
        handovers = handover_caveats(contents.derived.members, contents.config_files.unknown_admission)
        builder.diagnostics.caveats.update(dict.fromkeys(handovers))

"""Whether two clusters have the same optimum by construction: they differ only in how a scheduler searches."""

from dataclasses import replace

from reference.cluster import Cluster, Settings
from reference.cluster.queue import SortPolicy
from reference.cluster.settings.kueue import KueueSettings, QueueSpec


def is_same_question(first: Cluster, second: Cluster) -> bool:
    """Return whether the clusters have the same nodes, gangs, quotas and rules."""
    return first is second or _question(first) == _question(second)


def _question(cluster: Cluster) -> Cluster:
    kueue = cluster.settings.kueue
    return replace(
        cluster,
        queues=cluster.queues.map(lambda queue: replace(queue, sort_policy=SortPolicy.FIFO)),
        settings=Settings(kueue=kueue and _quotas(kueue)),
        node_sort_policy="",
        caveats=(),
        system="",
        release="",
    )


def _quotas(kueue: KueueSettings) -> KueueSettings:
    return KueueSettings(
        flavors=kueue.flavors,
        queues=tuple(QueueSpec(each.name, each.cohort, each.resource_groups, each.active) for each in kueue.queues),
        workloads=kueue.workloads,
        excluded_prefixes=kueue.excluded_prefixes,
        ignores_undeclared=kueue.ignores_undeclared,
        transformations=kueue.transformations,
    )

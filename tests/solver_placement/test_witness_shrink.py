"""Whatever is taken from a cluster on the way to a witness, the policy can still be asked about it."""

from __future__ import annotations

from hypothesis import example, given

from reference.cluster import Application, Cluster, Queue, QueueTree, Resources, TaskGroup
from reference.cluster.features import Feature, features
from reference.strategies.rich import rich_clusters
from solver_placement.comparison.shrink import passes

RIGID = Application("job", "root", (TaskGroup("worker", 2, Resources(vcore=1), size=2),), min_members=2)


@given(rich_clusters(frozenset({Feature.ELASTIC, Feature.MIN_MEMBERS, Feature.COMPOSITE})))
@example(Cluster((), QueueTree(Queue("root")), (RIGID,)))
def test_every_candidate_is_a_good_cluster_without_new_rules(cluster: Cluster) -> None:
    def judge(candidate: Cluster) -> bool:
        assert candidate.problems() == []
        assert features(candidate) <= features(cluster)
        return False

    for shrink in passes():
        shrink(cluster, judge)

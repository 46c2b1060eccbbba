"""No scheduler's answer depends on the order in which nodes, queues, gangs, running pods or labels are listed."""

from dataclasses import replace

import pytest
from hypothesis import example, given, settings

from reference.cluster import Cluster, Queue, QueueTree
from reference.cluster.fewer_features import reduce_to
from reference.schedulers import POLICIES, schedule
from reference.schedulers.kueue import policy as kueue
from tests.helpers.reference.all_policies import SUPPORTED_FEATURES
from tests.helpers.reference.rich_clusters import rich_clusters
from tests.helpers.reference.simulation_runs import crowded
from tests.helpers.reference.tiny_clusters import cluster, gang, leaf, tree

CONTENDED = crowded().map(lambda c: replace(c.cluster, applications=tuple(j.application for j in c.workload.jobs)))
TIE = cluster([1], tree(leaf("root.a"), leaf("root.b")), gang("a", "root.a", 1), gang("b", "root.b", 1))


def backwards(question: Cluster) -> Cluster:
    def mirrored(queue: Queue) -> Queue:
        return replace(queue, children=tuple(map(mirrored, reversed(queue.children))))

    return replace(
        question,
        nodes=tuple(replace(node, labels=dict(reversed([*node.labels.items()]))) for node in question.nodes[::-1]),
        queues=QueueTree(mirrored(question.queues.root)),
        applications=question.applications[::-1],
        running=question.running[::-1],
    )


@pytest.mark.extended
@settings(max_examples=settings.default.max_examples // 4)
@given(CONTENDED | rich_clusters(kueue.SUPPORTED_FEATURES.union(*SUPPORTED_FEATURES.values())))
@example(TIE)
def test_the_order_of_the_input_decides_nothing(drawn: Cluster) -> None:
    for policy in POLICIES:
        question, _ = reduce_to(drawn, SUPPORTED_FEATURES[policy], policy)
        assert schedule(backwards(question), policy) == schedule(question, policy), policy
    question, _ = reduce_to(drawn, kueue.SUPPORTED_FEATURES, "kueue")
    assert kueue.schedule(backwards(question)).placement == kueue.schedule(question).placement

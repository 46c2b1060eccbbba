"""A policy cannot improve its rank by evicting."""

from dataclasses import replace

import gangproof
from gangproof import Placement, Resources
from reference.cluster import RunningPod
from reference.cluster.placement import Eviction, EvictionRule
from tests.gangproof.placements.rankings.test_rank import cluster_of, gang


def test_a_policy_that_evicts_has_no_rank() -> None:
    agent = RunningPod("agent", "n0", "", Resources({"vcore": 100}), priority=-1)
    cluster = replace(cluster_of(gang("one", 1, 1)), foreign=(agent,), system="volcano")
    first, *others = cluster.nodes
    cluster = replace(cluster, nodes=(replace(first, occupied=agent.resources), *others))

    def evicting(workload):
        eviction = Eviction("agent", workload.applications[0].name, EvictionRule.PREEMPT)
        return Placement((), (), {job.name: "waits" for job in workload.applications}, evictions=(eviction,))

    (policy,) = gangproof.rank(cluster, [evicting], samples=1).policies
    assert policy.rank is None
    assert "evicts agent" in policy.failure

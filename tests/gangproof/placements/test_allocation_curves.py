"""No curve beats the bound, or depends on later requests."""

from dataclasses import replace

import pytest

import gangproof
from gangproof import Application, Cluster, Node, Queue, Resources, TaskGroup, TopologyConstraint
from reference.cluster import RunningPod


def cluster_of(nodes: int, *sizes: int, pods: int = 1, **gang) -> Cluster:
    machines = [Node(f"n{number}", Resources(gpu=8000), {"rack": f"r{number // 3}"}) for number in range(nodes)]
    groups = [TaskGroup("worker", pods, Resources(gpu=1000 * size)) for size in sizes]
    gangs = [Application(f"job-{number}", "root.q", [group], **gang) for number, group in enumerate(groups)]
    return Cluster(machines, Queue("root", children=[Queue("root.q")]), gangs)


@pytest.mark.parametrize("baseline", [[], ["best-fit"], ["fgd"]])
def test_all_rows_and_the_bound_keep_racks_whatever_the_baseline(baseline: list[str]) -> None:
    cluster = cluster_of(6, 8, pods=2, topology=[TopologyConstraint(("rack",))])
    found = gangproof.allocation_curves(cluster, ["kubernetes", *baseline], optimum=True)
    assert set(found.curves) == {"kubernetes", *baseline} - {"fgd"}
    assert {round(found.allocated(name)[0]) for name in (*found.curves, "bound")} == {67}


def test_a_policy_cannot_beat_the_bound_by_evictions() -> None:
    low = RunningPod("low", "n0", "root.q", Resources(gpu=8000, pods=1))
    with pytest.raises(gangproof.UserError, match="evicts"):
        gangproof.allocation_curves(replace(cluster_of(2, 8, priority=9), running=[low]), "kubernetes", optimum=True)


@pytest.mark.parametrize("nodes", [4, pytest.param(45, marks=pytest.mark.slow)])
def test_a_policy_that_sorts_sees_only_the_requests_so_far(nodes: int) -> None:
    found = gangproof.allocation_curves(cluster_of(nodes, 1, 1, 2, 4), ["best-fit", "best-fit-by-size"])
    assert found.curves["best-fit"][0][:80] == found.curves["best-fit-by-size"][0][:80]
    assert [caveat.subject for caveat in found.caveats] == ["order"]


@pytest.mark.extended
@pytest.mark.parametrize(("in_order", "subject"), [(170, "order"), (1000, "later requests")])
def test_an_early_refusal_does_not_hide_that_a_policy_sorts_later(in_order: int, subject: str) -> None:
    def policy(cluster):
        _, *gangs = cluster.applications
        slots = (node.name for node in cluster.nodes for _ in range(8))
        ordered = (*gangs[:in_order], *reversed(gangs[in_order:]))
        return {(gang.name, "worker", node): 1 for gang, node in zip(ordered, slots, strict=False)}

    found = gangproof.allocation_curves(cluster_of(25, 1), policy)
    ((curve,),) = found.curves.values()
    assert (curve[100], [caveat.subject for caveat in found.caveats]) == (99.5, [subject])

"""The reference schedulers and the solver keep the rules on tiny clusters with a rare combination of features."""

from dataclasses import replace

import pytest

import gangproof
from gangproof import Application, Cluster, Node, Queue, QueueTree, Resources, TaskGroup
from reference.cluster import (
    GangState,
    GangStatus,
    GangStyle,
    InterPodConstraints,
    Operator,
    PodAffinityTerm,
    Requirement,
    RunningPod,
    SpreadConstraint,
    TopologyConstraint,
)
from reference.cluster.features import Feature, features
from reference.cluster.settings.kueue import FlavorQuota, KueueSettings, QueueSpec, ResourceFlavor, ResourceGroup
from reference.cluster.settings.volcano import VolcanoSettings
from reference.cluster.status import remainder
from reference.validate import validate
from solver_placement.explain.explain import Status, explain_pending

QUEUES = QueueTree(Queue("root", children=(Queue("root.q"),)))
CPU, POD = Resources(vcore=1000), Resources(vcore=1000, pods=1)


def test_volcano_does_not_count_a_terminating_pod_for_spread():
    nodes = tuple(Node(name, Resources(vcore=cpus), {"host": name}) for name, cpus in (("a", 1000), ("b", 3000)))
    spread = SpreadConstraint("host", 1, (Requirement("app", Operator.EXISTS),))
    labelled, rules = (InterPodConstraints((("app", "x"),), spread=each) for each in ((), (spread,)))
    pods = tuple(RunningPod(n, n, "root.q", POD, neighbours=labelled, is_terminating=n == "a") for n in "ab")
    gang = Application("g", "root.q", (TaskGroup("w", 1, CPU, neighbours=rules),))
    assert gangproof.schedule(Cluster(nodes, QUEUES, (gang,), pods), "volcano").placement.admitted == ()


def test_yunikorn_admits_the_rest_of_an_elastic_gang_only_with_the_pods_that_it_needs():
    whole = Application("g", "root.q", (TaskGroup("big", 1, CPU * 2, size=2), TaskGroup("small", 0, CPU, size=1)))
    pod = RunningPod("p", "n", "root.q", POD + CPU, "g", "big")
    status = GangStatus(whole, GangState.PARTLY_PLACED, 1)
    cluster = Cluster((Node("n", CPU * 3),), QUEUES, (remainder(whole, {"big": 1}, {}),), (pod,), statuses=(status,))
    result = gangproof.schedule(cluster, "yunikorn-current")
    assert Feature.MIN_MEMBERS in features(cluster)
    assert validate(result.cluster, result.placement) == []
    assert [each.task_group for each in (*result.placement.assignments, *result.placement.partial)] == ["small"]


@pytest.mark.extended
def test_the_pod_of_a_partial_gang_does_not_rely_on_a_placeholder_that_timed_out():
    near = InterPodConstraints(affinity=(PodAffinityTerm("host", (Requirement("app", Operator.EXISTS),)),))
    target = TaskGroup("w", 2, CPU * 2, neighbours=InterPodConstraints((("app", "x"),)))
    gangs = (
        Application("target", "root.q", (target,), style=GangStyle.HARD),
        Application("follower", "root.q", (TaskGroup("w", 2, CPU, neighbours=near),), 1, is_gang=False),
    )
    result = gangproof.schedule(Cluster((Node("n", CPU * 3, {"host": "n"}),), QUEUES, gangs), "yunikorn-current")
    assert (result.placement.partial, result.refusals) == ((), ())


@pytest.mark.parametrize(("room", "nodes"), [(0, []), (1, ["a"])])
def test_a_bound_pod_of_an_optional_group_keeps_a_gang_in_its_rack_under_kubernetes(room, nodes):
    groups = (TaskGroup("needed", 1, CPU), TaskGroup("optional", 0, CPU, size=2))
    whole = Application("g", "root.q", groups, topology=(TopologyConstraint(("rack",)),))
    cluster = Cluster(
        (Node("a", CPU * (1 + room), {"rack": "1"}), Node("b", CPU, {"rack": "2"})),
        QUEUES,
        (remainder(whole, {"optional": 1}, {"optional": {"rack": "1"}}),),
        (RunningPod("p", "a", "root.q", POD, "g", "optional"),),
        statuses=(GangStatus(whole, GangState.PARTLY_PLACED, 1),),
    )
    result = gangproof.schedule(cluster, "kubernetes")
    assert ([each.node for each in result.placement.assignments], result.refusals) == (nodes, ())


def test_kueue_charges_a_terminating_pod_to_the_queue_of_another_system():
    queues = QueueTree(Queue("root", CPU, children=(Queue("root.q"),)))
    gang, pod = Application("g", "root.q", (TaskGroup("w", 1, CPU),)), RunningPod("p", "n", "root.q", POD)
    cluster = Cluster((Node("n", CPU * 2),), queues, (gang,), (replace(pod, is_terminating=True),))
    assert gangproof.schedule(cluster, "kueue").placement.admitted == ()


@pytest.mark.parametrize("cpus", [1, 2])
def test_the_rest_of_a_started_gang_needs_quota_before_another_gang_under_kueue(cpus):
    whole = Application("g", "root.q", (TaskGroup("w", 2, CPU),), 1)
    cluster = Cluster(
        (Node("n", CPU * 9),),
        QueueTree(Queue("root", CPU * cpus, children=(Queue("root.q"),))),
        (Application("other", "root.q", (TaskGroup("w", 1, CPU),)), remainder(whole, {"w": 1}, {})),
        (RunningPod("p", "n", "root.q", POD, "g", "w"),),
        statuses=(GangStatus(whole, GangState.PARTLY_PLACED, 2),),
    )
    result = gangproof.schedule(cluster, "kueue")
    assert (result.placement.admitted, result.refusals) == (("g",) * (cpus - 1), ())


@pytest.mark.parametrize(("zones", "admitted"), [("aab", ("g",)), ("aaab", ())])
def test_the_labels_of_a_flavor_narrow_the_domains_of_a_spread(zones, admitted):
    """Each zone's flavor makes the hosts of the other zone ineligible. Only two hosts of zone a have room."""
    nodes = tuple(Node(f"n{i}", CPU * 2 * (i < 2), {"host": f"n{i}", "zone": z}) for i, z in enumerate(zones))
    flavors = tuple(ResourceFlavor(zone, (("zone", zone),)) for zone in "ab")
    quotas = ResourceGroup(("vcore",), tuple(FlavorQuota(zone, CPU * 4) for zone in "ab"))
    rules = InterPodConstraints(spread=(SpreadConstraint("host", 1, ()),))
    cluster = Cluster(nodes, QUEUES, (Application("g", "root.q", (TaskGroup("w", 4, CPU, neighbours=rules),)),))
    kueue = KueueSettings(flavors, (QueueSpec("root.q", "", (quotas,)),))
    cluster = replace(cluster, settings=replace(cluster.settings, kueue=kueue), system="kueue")
    for result in (gangproof.schedule(cluster, "kueue"), gangproof.place(cluster)):
        assert (result.placement.admitted, result.refusals) == (admitted, ())
    assert (explain_pending(cluster, "g").status is Status.FITS) == bool(admitted)


@pytest.mark.parametrize("is_volcano", [False, True])
def test_only_volcanos_own_queues_let_backfill_exceed_a_maximum_of_pods(is_volcano):
    queues = QueueTree(Queue("root", children=(Queue("root.q", Resources(pods=1)),)))
    cluster = Cluster((Node("n", CPU),), queues, (Application("g", "root.q", (TaskGroup("w", 2, Resources()),)),))
    if is_volcano:
        cluster = replace(cluster, settings=replace(cluster.settings, volcano=VolcanoSettings()), system="volcano")
    for result in (gangproof.schedule(cluster, "volcano"), gangproof.place(cluster)):
        assert (result.placement.admitted, result.refusals) == (("g",) * is_volcano, ())
    assert (explain_pending(cluster, "g").status is Status.FITS) == is_volcano

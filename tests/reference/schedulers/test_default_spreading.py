"""Default spreading gives the same nodes by every route: with and without the indexes, and among tied nodes."""

import itertools
import math
from dataclasses import replace

import pytest

from gangproof.inputs.placement_settings import settings_to_try, with_setting
from gangproof.placements.compare.tie_outcomes import THOROUGH, TieSearch
from reference.cluster import ANYWHERE, InterPodConstraints, Node, Resources
from reference.cluster.node import Operator, Requirement
from reference.cluster.spreading import with_own_peers
from reference.framework import get_policy
from reference.framework.neighbourhood import Neighbourhood, selects
from reference.framework.scores import topology_spread_scores
from reference.manifests import System
from tests.helpers.gangproof.sample_clusters import read
from tests.helpers.reference.spreading_objects import (
    HOSTNAME,
    ZONE,
    for_volcano,
    make,
    node,
    owner,
    pod,
    random_objects,
    template,
)

WEB = {"app": "web"}


def test_the_score_by_hand():
    """With three nodes and the zones a and none, a peer adds ln 5 to its node and ln 4 to its zone."""
    labels = {"n1": {ZONE: "a"}, "n2": {ZONE: "a"}, "n3": {}}
    nodes = [Node(name, Resources(), labels={HOSTNAME: name, **own}) for name, own in labels.items()]
    peer = InterPodConstraints((("app", "web"),), default_spread=(Requirement("app", Operator.IN, ("web",)),))
    around = Neighbourhood(nodes)
    around.change("n1", peer, 2)
    around.change("n2", peer, 1, is_terminating=True)
    # The raw scores are 2 + 4 + 3.22 + 2.77, 2 + 4 + 2.77, and 2.
    assert topology_spread_scores(around, peer, ANYWHERE, nodes) == [16, 41, 100]
    # A listed constraint gives 0 to a node without its key.
    assert topology_spread_scores(around, peer, ANYWHERE, nodes, defaults=((ZONE, 1),)) == [100, 100, 0]
    assert topology_spread_scores(around, peer, ANYWHERE, nodes, defaults=()) == [0, 0, 0]


@pytest.mark.extended
@pytest.mark.parametrize(("system", "option"), [("kubernetes", "indexed"), ("volcano", "index")])
def test_the_index_chooses_the_same_nodes(system, option):
    for seed in range(10):
        objects = random_objects(seed, nodes=9, workloads=6)
        if seed % 3 == 0:
            objects[0]["spec"] = {"taints": [{"key": "spot", "effect": "PreferNoSchedule"}]}
        cluster = read(for_volcano(objects) if system == "volcano" else objects, System(system))
        cluster = with_setting(cluster, system, "+pack") if seed % 2 else cluster
        policy = get_policy(system)
        assert policy.run(cluster).placement == policy.run(cluster, {option: False}).placement, seed


def replicas_before_a_large_job(kind):
    small = owner("Deployment", "small", WEB, 4)
    if kind == "Job":
        small = make("batch/v1", "Job", "small", spec={"parallelism": 4, "template": template(WEB)})
    large = {"parallelism": 2, "template": template({}, cpu=48, memory=384, gpus=8)}
    return read([*map(node, "abc"), small, make("batch/v1", "Job", "train", spec=large)], System.KUBERNETES)


@pytest.mark.parametrize("policy", ["kubernetes", "kueue", "volcano"])
def test_packing_helps_replicas_only_without_default_spreading(policy):
    """The real kube-scheduler 1.34.3 did the same in all its runs."""

    def starts(cluster):
        return "default/train" in get_policy(policy).run(cluster).placement.admitted

    for kind, is_enough in (("Job", True), ("Deployment", False)):
        cluster = replicas_before_a_large_job(kind)
        assert starts(with_setting(cluster, policy, "+pack")) == is_enough
        tried = {setting.name: setting.cluster for setting in settings_to_try(cluster, policy)}
        assert ("pack-no-spread" in tried) != is_enough
        assert starts(tried["pack" if is_enough else "pack-no-spread"])


@pytest.mark.parametrize("policy", ["kubernetes", "volcano"])
def test_a_strong_setting_outweighs_a_preference_for_the_empty_node(policy):
    empty = {"matchExpressions": [{"key": HOSTNAME, "operator": "In", "values": ["empty"]}]}
    affinity = {
        "nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 1, "preference": empty}]}
    }
    objects = [node("empty"), node("used"), pod("old", {}, on="used")]
    objects += [pod("small", {}, second=1, affinity=affinity), pod("whole", {}, second=2, gpus=8)]
    cluster = read(objects, System.KUBERNETES)
    for setting, pending in (("+pack", ["default/whole"]), ("+pack-strong", [])):
        assert list(get_policy(policy).run(with_setting(cluster, policy, setting)).placement.pending) == pending


@pytest.mark.extended
@pytest.mark.parametrize("policy", ["kubernetes", "volcano"])
def test_tied_nodes_in_different_zones_are_not_interchangeable(policy):
    """Both replicas avoid one zone, so the last pod finds its node only for some ties of the first."""
    zones = {"n1": "a", "n2": "a", "n3": "a", "n4": "b"}
    objects = [owner("Deployment", "web", WEB, 2), pod("last", {}, second=9, gpus=8)]
    objects[0]["metadata"]["creationTimestamp"] = "2025-01-01T00:00:00Z"

    def run(names):
        nodes = [node(name, zone=zone) for name, zone in zip(names, zones.values(), strict=True)]
        cluster = read([*nodes, *objects], System.KUBERNETES)
        return cluster, get_policy(policy).run(cluster).placement

    def zones_of(cluster, placement):
        labels = {machine.name: machine.labels[ZONE] for machine in cluster.nodes}
        return tuple(labels[cell.node] for cell in placement.assignments)

    by_renaming = {zones_of(*run(names)) for names in itertools.permutations(zones)}
    cluster, usual = run(list(zones))
    ties = TieSearch(cluster, policy, None, THOROUGH, only_admission=False, seed=0)(usual, math.inf)
    assert len(by_renaming) > 1
    assert {zones_of(cluster, placement) for placement in (usual, *ties.placements)} == by_renaming


@pytest.mark.parametrize("index", [True, False])
def test_some_releases_of_volcano_spread_only_over_zones(index):
    def nodes_used(release, zones):
        objects = [node(f"n{i}", zone=zone) for i, zone in enumerate(zones)]
        objects += [pod(f"web-{i}", WEB, ("ReplicaSet", "web"), cpu=1, memory=8) for i in range(2)]
        cluster = with_setting(replace(read(for_volcano(objects), None), release=release), "volcano", "+pack")
        return len(get_policy("volcano").run(cluster, {"index": index}).placement.assignments)

    releases = ("v1.12.4", "v1.13.0", "v1.15.0", "v1.15.1", "")
    assert [nodes_used(release, [None, None]) for release in releases] == [2, 1, 1, 2, 2]
    assert nodes_used("v1.14.1", "ab") == 2


def test_copies_of_a_gang_are_not_each_others_peers():
    [gang] = read(
        [node("n"), *for_volcano([pod(f"web-{i}", WEB, ("ReplicaSet", "web")) for i in "12"])], None
    ).applications
    first, second = (with_own_peers(replace(gang, name=name)).task_groups[0].neighbours for name in "ab")
    assert selects(first.default_spread, first)
    assert not selects(first.default_spread, second)

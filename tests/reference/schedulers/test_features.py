"""Each feature that a policy supports changes some placement, and every placement is valid."""

from collections.abc import Callable
from dataclasses import replace

import pytest
from hypothesis import given, settings

from reference.cluster import (
    PODS,
    Application,
    Cluster,
    CompositeGroup,
    InterPodConstraints,
    Limit,
    Node,
    Operator,
    Placement,
    PodAffinityTerm,
    Queue,
    QueueTree,
    Reason,
    ReasonCode,
    Requirement,
    Resources,
    SpreadConstraint,
    TaskGroup,
    Topology,
    TopologyConstraint,
)
from reference.cluster.features import RULES, Feature, features
from reference.cluster.fewer_features import reduce_to
from reference.schedulers import POLICIES, schedule
from reference.validate import validate
from tests.helpers.paths import ROOT
from tests.helpers.reference.all_policies import SUPPORTED_FEATURES
from tests.helpers.reference.rich_clusters import rich_clusters
from tests.helpers.reference.tiny_clusters import cluster, gang, leaf, tree, units
from tests.helpers.samples import example_count

QUEUE = tree(leaf("root.a"))
BOTH = ("volcano", "kubernetes")


def racks(*capacities: int, size: int = 2) -> tuple[Node, ...]:
    """Nodes of so many units, ``size`` of them in each rack, four of them in each zone."""
    return tuple(
        Node(f"n{i}", units(c), {"rack": f"r{i // size}", "zone": f"z{i // 4}"}) for i, c in enumerate(capacities)
    )


def asked(policy: str, question: Cluster) -> Placement:
    placement = schedule(question, policy).placement
    assert validate(question, placement) == []
    return placement


def without(feature: Feature, policy: str, question: Cluster) -> Placement:
    """The policy's answer with the feature dropped."""
    reduced, _ = reduce_to(question, SUPPORTED_FEATURES[policy] - {feature}, policy)
    if feature is Feature.PRIORITY:
        reduced = replace(reduced, applications=tuple(replace(app, priority=0) for app in reduced.applications))
    if feature is Feature.SHARES:
        queue = reduced.queues.root
        same = tuple(replace(child, weight=1, priority=0) for child in queue.children)
        reduced = replace(reduced, queues=tree(*same))
    if feature is Feature.PREFERRED_TOPOLOGY:
        reduced = replace(reduced, applications=tuple(replace(app, topology=()) for app in reduced.applications))
    return schedule(reduced, policy).placement


def in_one_rack() -> Cluster:
    """Three pods: the nodes of the first rack have room for two, those of the second for three."""
    near = (TopologyConstraint(("zone", "rack")),)
    app = replace(gang("app", "root.a", 3), topology=near)
    return Cluster(racks(1, 1, 2, 1), QUEUE, (app,), topologies=(Topology("default", ("zone", "rack")),))


def near_each_other() -> Cluster:
    """Pods of one unit, which score best when spread. The second gang prefers one rack."""
    near = (TopologyConstraint(("rack",), required=False),)
    app = replace(gang("app", "root.a", 2), topology=near)
    return Cluster(racks(3, 2, 3, 2), QUEUE, (app,))


def one_to_three() -> Cluster:
    return cluster([2], QUEUE, _elastic("app", 1, 3))


def three_of_five() -> Cluster:
    """Two roles of at least one pod each, three in all: there is no room for a second pod of the first, which is
    larger."""
    app = gang("app", "root.a", 1, 1)
    first, second = (replace(group, size=3) for group in app.task_groups)
    groups = (replace(first, min_resource=units(2)), second)
    return cluster([2, 1, 1], QUEUE, replace(app, task_groups=groups, min_members=3))


def one_of_two_groups() -> Cluster:
    app = gang("app", "root.a", 3, 2)
    return cluster([2], QUEUE, replace(app, composites=(CompositeGroup("either", ("g0", "g1"), 1),)))


def the_later_is_dearer() -> Cluster:
    return cluster([2], QUEUE, gang("a", "root.a", 2), replace(gang("b", "root.a", 2, submitted=1), priority=5))


def one_queue_weighs_three() -> Cluster:
    """Four units: with equal weights each queue deserves two."""
    heavy = replace(leaf("root.b"), weight=3)
    apps = (*(gang(f"a{i}", "root.a", 1) for i in range(4)), *(gang(f"b{i}", "root.b", 1) for i in range(4)))
    return cluster([4], tree(leaf("root.a"), heavy), *apps)


def one_gang_for_each_user() -> Cluster:
    queue = replace(leaf("root.a"), limits=(Limit(users=("*",), applications=1),))
    return cluster([2], tree(queue), gang("a", "root.a", 1), gang("b", "root.a", 1))


def _elastic(name: str, least: int, most: int) -> Application:
    app = gang(name, "root.a", least)
    (group,) = app.task_groups
    return replace(app, task_groups=(replace(group, size=most),))


def apart_from_each_other() -> Cluster:
    """Two pods that may not share a rack, and a first rack with room for both."""
    (group,) = gang("a", "root.a", 2).task_groups
    apart = PodAffinityTerm("rack", (Requirement("app", Operator.IN, ("db",)),))
    group = replace(group, neighbours=InterPodConstraints((("app", "db"),), anti_affinity=(apart,)))
    return Cluster(racks(9, 9, 1), QUEUE, (replace(gang("a", "root.a", 2), task_groups=(group,)),))


def spread_over_zones() -> Cluster:
    """Three pods, evenly over two zones, of which the first has room for all."""
    (group,) = gang("a", "root.a", 3).task_groups
    even = SpreadConstraint("zone", 1, (Requirement("app", Operator.IN, ("web",)),))
    group = replace(group, neighbours=InterPodConstraints((("app", "web"),), spread=(even,)))
    nodes = racks(9, 9, 9, 9, 2, 2)
    return Cluster(nodes, QUEUE, (replace(gang("a", "root.a", 3), task_groups=(group,)),))


def halves_of_cards() -> Cluster:
    """Four halves fill two cards. Rounded up, only two of them fit."""
    (group,) = gang("a", "root.a", 1).task_groups
    half = (replace(group, min_resource=Resources({"gpu": 500})),)
    apps = tuple(replace(gang(name, "root.a", 1), task_groups=half) for name in "abcd")
    return Cluster((Node("n", Resources({"gpu": 2000}), devices=("gpu",)),), QUEUE, apps)


SHOWN: dict[Feature, Callable[[], Cluster]] = {
    Feature.TOPOLOGY: in_one_rack,
    Feature.PREFERRED_TOPOLOGY: near_each_other,
    Feature.ELASTIC: one_to_three,
    Feature.MIN_MEMBERS: three_of_five,
    Feature.COMPOSITE: one_of_two_groups,
    Feature.POD_AFFINITY: apart_from_each_other,
    Feature.SPREAD: spread_over_zones,
    Feature.DEVICES: halves_of_cards,
    Feature.PRIORITY: the_later_is_dearer,
    Feature.USER_LIMITS: one_gang_for_each_user,
    Feature.SHARES: one_queue_weighs_three,
}
KNOWN = [
    (policy, feature) for policy in POLICIES for feature in sorted(SUPPORTED_FEATURES[policy], key=lambda f: f.name)
]


@pytest.mark.parametrize(("policy", "feature"), KNOWN)
def test_each_supported_feature_changes_an_answer(policy: str, feature: Feature) -> None:
    question = SHOWN[feature]()
    if (policy, feature) == (
        "kubernetes",
        Feature.MIN_MEMBERS,
    ):  # a PodGroup's minCount has no minima of roles beside it
        assert [each.gang for each in schedule(question, policy).caveats] == ["app"]
        (app,) = question.applications
        pooled = replace(app, task_groups=tuple(replace(group, min_member=0) for group in app.task_groups))
        question = replace(question, applications=(pooled,))
    assert feature in features(question)
    placement = asked(policy, question)
    assert placement.admitted
    other = without(feature, policy, question)
    assert (placement.assignments, placement.admitted) != (other.assignments, other.admitted)


@pytest.mark.parametrize("policy", POLICIES)
def test_unsupported_rules_are_refused_and_supported_ones_are_tested(policy: str) -> None:
    assert SUPPORTED_FEATURES[policy] <= set(SHOWN)
    for feature in (RULES & set(SHOWN)) - SUPPORTED_FEATURES[policy]:
        with pytest.raises(Exception, match=feature.value):
            schedule(SHOWN[feature](), policy)


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("policy", POLICIES)
@settings(max_examples=example_count(30))
@given(rich_clusters(SUPPORTED_FEATURES["volcano"] | SUPPORTED_FEATURES["kubernetes"]))
def test_random_placements_are_valid(policy: str, question: Cluster) -> None:
    reduced, _ = reduce_to(question, SUPPORTED_FEATURES[policy], policy)
    asked(policy, reduced)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("policy", POLICIES)
@settings(max_examples=example_count(250, full=4500))
@given(rich_clusters(SUPPORTED_FEATURES["volcano"] | SUPPORTED_FEATURES["kubernetes"]))
def test_many_random_placements_are_valid(policy: str, question: Cluster) -> None:
    reduced, _ = reduce_to(question, SUPPORTED_FEATURES[policy], policy)
    asked(policy, reduced)


# ---- single rules


def test_spread_counts_a_zone_without_racks_for_a_gang_that_needs_one_rack() -> None:
    (app,) = spread_over_zones().applications
    nodes = (*racks(9), Node("other", units(9), {"zone": "other"}))
    near = replace(app, topology=(TopologyConstraint(("rack",)),))
    assert not asked("volcano", Cluster(nodes, QUEUE, (near,))).admitted


@pytest.mark.parametrize("policy", BOTH)
def test_a_rack_in_no_zone_is_no_place_for_a_gang_that_needs_one_zone(policy: str) -> None:
    nodes = (*racks(1, 1, size=1), Node("stray", units(9), {"rack": "stray"}))
    apps = (
        replace(gang(key, "root.a", 2, submitted=i), topology=(TopologyConstraint((key,)),))
        for i, key in enumerate(("zone", "rack"))
    )
    assert asked(policy, Cluster(nodes, QUEUE, tuple(apps))).admitted == ("rack", "zone")


@pytest.mark.parametrize("policy", BOTH)
def test_pods_that_request_nothing_are_not_placed_apart(policy: str) -> None:
    nodes = tuple(Node(name, Resources(vcore=1, pods=1), {"rack": name}) for name in "ab")
    app = replace(gang("app", "root.a", 2, unit=0), topology=(TopologyConstraint(("rack",)),))
    assert not asked(policy, Cluster(nodes, QUEUE, (app,))).admitted


@pytest.mark.parametrize("policy", BOTH)
def test_one_domain_may_be_that_of_several_labels(policy: str) -> None:
    """Racks are called alike in two zones: r0 of both together has room for two, one alone does not."""
    nodes = tuple(Node(f"n{i}", units(1), {"zone": f"z{i}", "rack": "r0"}) for i in range(2))
    app = replace(gang("app", "root.a", 2), topology=(TopologyConstraint(("zone", "rack")),))
    question = Cluster(nodes, QUEUE, (app,))
    assert asked(policy, question).admitted == ()
    anywhere = replace(question, applications=(replace(app, topology=(TopologyConstraint(("rack",)),)),))
    assert asked(policy, anywhere).admitted == ("app",)


def test_kubernetes_places_each_group_in_a_domain_of_its_own() -> None:
    near = (TopologyConstraint(("rack",)),)
    app = gang("app", "root.a", 2, 2)
    apart = replace(app, task_groups=tuple(replace(group, topology=near) for group in app.task_groups))
    question = Cluster(racks(1, 1, 1, 1), QUEUE, (apart,))
    assert asked("kubernetes", question).admitted == ("app",)
    together = replace(question, applications=(replace(app, topology=near),))
    assert asked("kubernetes", together).admitted == ()


def test_volcano_gives_task_groups_their_own_domains_unless_domains_cross() -> None:
    near = (TopologyConstraint(("rack",)),)
    app = gang("app", "root.a", 2, 2)
    apart = replace(app, task_groups=tuple(replace(group, topology=near) for group in app.task_groups))
    placement = asked("volcano", Cluster(racks(1, 1, 1, 1), QUEUE, (apart,)))
    assert placement.admitted == ("app",)
    crossing = tuple(Node(f"n{i}", units(2), {"zone": f"z{i // 2}", "rack": f"r{i % 2}"}) for i in range(4))
    zone, rack = (
        replace(gang(key, "root.a", 4, submitted=i), topology=(TopologyConstraint((key,)),))
        for i, key in enumerate(("zone", "rack"))
    )
    placement = asked("volcano", Cluster(crossing, QUEUE, (zone, rack)))
    assert placement.admitted == ("zone",)
    assert (
        placement.pending["rack"]
        == "Volcano cannot express domains of rack that do not form a tier of one HyperNode tree"
    )


def test_volcano_takes_the_lowest_tier_that_will_do() -> None:
    """Two pods may be anywhere in a zone, and go to one rack of it."""
    app = replace(gang("app", "root.a", 2), topology=(TopologyConstraint(("zone",)),))
    nodes = racks(1, 1, 1, 1, 1, 1, 1, 1)
    question = Cluster(nodes, QUEUE, (app,), topologies=(Topology("default", ("zone", "rack")),))
    used = {a.node for a in asked("volcano", question).assignments}
    assert len(used) == 2
    assert len({node.labels["rack"] for node in nodes if node.name in used}) == 1


@pytest.mark.parametrize("policy", BOTH)
def test_pods_beyond_the_minimum_wait_for_nobody(policy: str) -> None:
    """Two of one to three, then the other gang has its one."""
    question = cluster([3], QUEUE, _elastic("a", 1, 3), gang("b", "root.a", 1, submitted=1))
    counts = {a.application: a.count for a in asked(policy, question).assignments}
    assert counts == ({"a": 2, "b": 1} if policy == "volcano" else {"a": 3})


def test_volcano_keeps_a_limit_of_pods_where_queues_have_weights() -> None:
    """Proportion does not look at pods, so capacity has to."""
    few = replace(leaf("root.a"), maximum=Resources({PODS: 1}), weight=2)
    question = cluster([4], tree(few, leaf("root.b")), gang("a", "root.a", 1), gang("b", "root.a", 1, submitted=1))
    assert asked("volcano", question).admitted == ("a",)


def test_a_quota_lets_kubernetes_create_as_many_pods_as_fit() -> None:
    question = cluster([9], tree(leaf("root.a", 4)), _elastic("a", 1, 3), _elastic("b", 1, 3))
    counts = {a.application: a.count for a in asked("kubernetes", question).assignments}
    assert counts == {"a": 3, "b": 1}


def test_a_group_that_may_be_empty_starts_after_the_gang_in_kubernetes() -> None:
    app = gang("app", "root.a", 1, 1)
    first, second = app.task_groups
    app = replace(app, task_groups=(replace(first, min_member=0, size=2), second))
    counts = {a.task_group: a.count for a in asked("kubernetes", cluster([2], QUEUE, app)).assignments}
    assert counts == {"g0": 1, "g1": 1}


def test_the_page_says_what_each_policy_knows() -> None:
    page = (ROOT / "docs" / "reference" / "schedulers.md").read_text(encoding="utf-8")
    assert " | ".join(f"`{policy}`" for policy in SUPPORTED_FEATURES) in page
    for feature in frozenset().union(*SUPPORTED_FEATURES.values()):
        assert (
            " | ".join([feature.value, *("yes" if feature in known else "no" for known in SUPPORTED_FEATURES.values())])
            in page
        )


@pytest.mark.parametrize("policy", ["first-fit", "best-fit-by-size", "fgd"])
def test_a_heuristic_says_whether_quota_or_nodes_are_short(policy: str) -> None:
    def pending(cpus: int, maximum: Resources) -> Reason:
        app = Application("a", "root.q", (TaskGroup("p", 3, Resources(vcore=1000)),))
        queues = QueueTree(Queue("root", children=(Queue("root.q", maximum=maximum),)))
        question = Cluster((Node("n", Resources(vcore=cpus)),), queues, (app,))
        return Reason.of(schedule(question, policy).placement.pending["a"])

    quota, nodes = pending(9000, Resources(vcore=2000)), pending(2000, Resources())
    assert (quota.code, quota.details["needed"], quota.details["available"]) == (ReasonCode.QUOTA, 3000, 2000)
    assert (nodes.code, nodes.details["fit"]) == (ReasonCode.NO_NODE_FITS, 2)

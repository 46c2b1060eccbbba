"""Which queue a YuniKorn application gets, and what the settings read from pods do to the schedule."""

from collections.abc import Callable
from typing import Any

import pytest

from gangproof.review.lint.rules import Rule, cluster_findings
from reference.cluster import Reason, ReasonCode, Resources, SortPolicy
from reference.manifests import LoadResult
from reference.schedulers import schedule
from tests.helpers.reference.objects import YUNIKORN, gang, node, pod

Load = Callable[..., LoadResult]
ANN = {YUNIKORN + "user.info": '{"user": "ann.b", "groups": ["dev"]}'}
PLACEHOLDER = {"internal." + YUNIKORN + "placeholder": "true"}
BY_NAMESPACE = "{name: tag, value: namespace, create: true, parent: {name: tag, value: namespace.parentqueue}}"


def config(rules: str = "", queues: str = "{name: a}, {name: p, parent: true}", acl: str = "*") -> str:
    return (
        f"partitions: [{{placementrules: [{rules}], queues: [{{name: root, submitacl: '{acl}', queues: [{queues}]}}]}}]"
    )


def namespace(annotations: dict[str, str]) -> dict[str, Any]:
    notes = {YUNIKORN + key: text for key, text in {"parentqueue": "root.p", **annotations}.items()}
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "default", "annotations": notes}}


PLACEMENTS = [
    (config(), "A", "root.a"),
    (config(), None, ReasonCode.MISSING_QUEUE),
    (config(), "root.b", ReasonCode.MISSING_QUEUE),
    (config(), "root.p", ReasonCode.MISSING_QUEUE),
    (config(queues="{name: default}"), "root.b", "root.default"),
    (config(queues="{name: default}"), "root..a", ReasonCode.REJECTED),
    (config(acl="bob ops"), "a", ReasonCode.REJECTED),
    (config(acl=" ops,dev"), "a", "root.a"),
    (config(acl="", queues="{name: a, adminacl: ann.b}"), "a", "root.a"),
    (config("{name: provided, create: true}"), "x.y", "root.x_dot_y"),
    (config("{name: provided, create: true}"), "root.x.y", "root.x.y"),
    (config("{name: provided, create: true}"), "root.a.y", ReasonCode.REJECTED),
    (config("{name: user, create: true, parent: {name: fixed, value: p}}"), "a", "root.p.ann_dot_b"),
    (config("{name: user, create: true, parent: {name: provided}}, {name: provided}"), "a", ReasonCode.REJECTED),
    (config("{name: user, create: true, parent: {name: fixed, value: x}}, {name: provided}"), "a", "root.a"),
    (config("{name: user, create: true, filter: {type: deny, groups: [dev]}}, {name: provided}"), "a", "root.a"),
    (config("{name: fixed, value: a, filter: {users: ['n+']}}"), None, "root.a"),
    (config("{name: fixed, value: a, filter: {users: ['n+', bob]}}"), None, ReasonCode.MISSING_QUEUE),
    (config(BY_NAMESPACE), "a", "root.p.default"),
]


@pytest.mark.parametrize(("queues", "asked", "expected"), PLACEMENTS)
def test_placement(queues: str, asked: str | None, expected: str | ReasonCode, load_objects: Load) -> None:
    status = load_objects(node(), namespace({}), gang(queue=asked, annotations=ANN), queues=queues).cluster.gangs()[
        "job"
    ]
    assert (status.hold.code if status.hold else status.definition.queue) == expected


@pytest.mark.parametrize(("queues", "rule"), [(config(acl="bob"), Rule.REJECTED), (config(queues=""), Rule.OBJECT)])
def test_lint_reports_a_gang_without_a_queue(queues: str, rule: Rule, load_objects: Load) -> None:
    assert [each.rule for each in cluster_findings(load_objects(node(), gang(queue="a"), queues=queues), "")] == [rule]


def test_the_default_installation_has_a_queue_for_each_namespace(load_objects: Load) -> None:
    first = gang(queue="root.ignored")
    first["metadata"]["namespace"] = "ml"
    cluster = load_objects(node(), first).cluster
    assert cluster.applications[0].queue == "root.ml"
    assert [each.subject for each in cluster.caveats] == ["queues.yaml"]


@pytest.mark.parametrize(
    ("annotations", "maximum", "applications"),
    [
        ({}, Resources(vcore=3000), 4),
        (
            {"namespace.quota": '{"nvidia.com/gpu": "1"}', "namespace.maxApps": "2"},
            Resources({"nvidia.com/gpu": 1000}),
            2,
        ),
        ({"namespace.max.cpu": "500m"}, Resources(vcore=500), 4),
        ({"namespace.quota": '{"cpu": 1}'}, Resources(vcore=3000), 4),
        ({"namespace.guaranteed": '{"cpu": "1"}'}, Resources(), 4),
    ],
)
def test_a_namespace_overrides_the_child_template(
    annotations: dict[str, str], maximum: Resources, applications: int, load_objects: Load
) -> None:
    template = "childtemplate: {maxapplications: 4, resources: {max: {vcore: 3}}}"
    queues = config(
        BY_NAMESPACE, f"{{name: p, parent: true, properties: {{application.sort.policy: fair}}, {template}}}"
    )
    [leaf] = load_objects(node(), namespace(annotations), gang(), queues=queues).cluster.queues.leaves()
    assert (leaf.maximum, leaf.max_applications, leaf.sort_policy) == (maximum, applications, SortPolicy.FIFO)


def test_a_running_application_without_a_queue_is_recovered(load_objects: Load) -> None:
    result = load_objects(node(), pod("p", "web", queue="root.gone", node="n1"), queues=config())
    assert [each.queue for each in result.cluster.running] == ["root.@recovery@"]
    assert len(result.findings) == 1


@pytest.mark.parametrize("policy", ["yunikorn", "yunikorn-current"])
def test_single_pods_share_one_application_in_a_fair_queue(policy: str, load_objects: Load) -> None:
    queues = config(queues="{name: default, maxapplications: 1, properties: {application.sort.policy: fair}}")
    cluster = load_objects(node(), pod("a", "web"), pod("b", "web"), pod("c", "late"), queues=queues).cluster
    placement = schedule(cluster, policy).placement
    assert placement.admitted == ("web/a", "web/b")
    assert Reason.of(placement.pending["late/c"]).code is ReasonCode.MAX_APPLICATIONS


@pytest.mark.parametrize("policy", ["yunikorn", "yunikorn-current"])
@pytest.mark.parametrize(("cpu", "admitted", "victims"), [("2", ("job",), []), ("1", ("late/p",), ["default/tg"])])
def test_a_partly_placed_gang_completes_or_times_out(
    policy: str, cpu: str, admitted: tuple[str, ...], victims: list[str], load_objects: Load
) -> None:
    bound = pod("tg", "job", member_of="workers", node="n1", annotations=PLACEHOLDER)
    placement = schedule(load_objects(node(cpu=cpu), gang(), bound, pod("p", "late")).cluster, policy).placement
    assert (placement.admitted, [each.victim for each in placement.evictions]) == (admitted, victims)
    assert sum(each.count for each in placement.assignments) == 1


@pytest.mark.parametrize(("cpu", "admitted"), [("4", ("job",)), ("3", ())])
def test_pods_larger_than_their_placeholders(cpu: str, admitted: tuple[str, ...], load_objects: Load) -> None:
    bound = [pod(f"tg-{i}", "job", member_of="workers", node="n1", annotations=PLACEHOLDER) for i in range(2)]
    result = load_objects(node(cpu=cpu), gang(request={"cpu": "2"}), *bound)
    placement = schedule(result.cluster, "yunikorn-current").placement
    assert (placement.admitted, len(placement.evictions)) == (admitted, 2)
    assert [each.rule for each in cluster_findings(result, "")] == [Rule.PLACEHOLDER]


@pytest.mark.parametrize(("owner", "victims"), [("ReplicaSet", ["default/p"]), ("DaemonSet", [])])
def test_daemon_set_pods_are_not_preempted(owner: str, victims: list[str], load_objects: Load) -> None:
    bound = pod("p", "web", node="n1")
    bound["metadata"]["ownerReferences"] = [{"kind": owner, "name": "web"}]
    queues = config(queues="{name: default}, {name: a, resources: {guaranteed: {vcore: 1}}}")
    cluster = load_objects(node(cpu="1"), bound, pod("q", "job", queue="a"), queues=queues).cluster
    placement = schedule(cluster, "yunikorn-current").placement
    assert [each.victim for each in placement.evictions] == victims
    assert [Reason.of(why).details["preemption"] for why in placement.pending.values()] == ["no_victims"] * (
        not victims
    )

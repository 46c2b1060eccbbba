"""From pods to gangs and running pods (labels and precedence: k8shim constants; requests: Kubernetes documentation)."""

from collections.abc import Callable
from typing import Any

import pytest

from reference.cluster import Constraints, GangState, Resources
from reference.cluster.reasons import CaveatCode
from reference.manifests import LoadResult, ManifestError
from tests.helpers.reference.objects import YUNIKORN, gang, group, groups, node, pod

Load = Callable[..., LoadResult]
Refuse = Callable[..., ManifestError]

LEAVES = "partitions: [{queues: [{name: default}, {name: batch, queues: [{name: a}]}]}]"


def texts(result: LoadResult) -> str:
    """All warnings."""
    return "\n".join(map(str, result.warnings))


def labelled(labels: dict[str, str], annotations: dict[str, str] | None = None) -> dict[str, Any]:
    """A waiting pod with exactly these labels."""
    made = pod("p", annotations=annotations)
    made["metadata"]["labels"] = labels
    return made


APP_IDS = [
    ({YUNIKORN + "app-id": "a", "spark-app-selector": "b", "applicationId": "c"}, {YUNIKORN + "app-id": "d"}, "a"),
    ({"spark-app-selector": "b", "applicationId": "c"}, {}, "c"),
    ({"spark-app-selector": "b"}, {}, "b"),
    ({"applicationId": "c"}, {YUNIKORN + "app-id": "d"}, "d"),
    ({}, {YUNIKORN + "app-id": "d"}, "d"),
    ({"applicationId": ""}, {YUNIKORN + "app-id": "d"}, "d"),
]


@pytest.mark.parametrize(("labels", "annotations", "name"), APP_IDS)
def test_application_id_precedence(
    labels: dict[str, str], annotations: dict[str, str], name: str, load_objects: Load
) -> None:
    definition = {YUNIKORN + "task-groups": groups(group())}
    [app] = load_objects(node(), labelled(labels, {**annotations, **definition})).cluster.applications
    assert app.name == name


QUEUE_NAMES = [
    ({YUNIKORN + "queue": "root.batch.a", "queue": "root.default"}, {}, "root.batch.a"),
    ({"queue": "root.batch.a"}, {YUNIKORN + "queue": "root.default"}, "root.default"),
    ({}, {YUNIKORN + "queue": "root.batch.a"}, "root.batch.a"),
    ({"queue": "default"}, {}, "root.default"),
    ({"queue": "root.Batch.A"}, {}, "root.batch.a"),
]


@pytest.mark.parametrize(("labels", "annotations", "name"), QUEUE_NAMES)
def test_queue_precedence(labels: dict[str, str], annotations: dict[str, str], name: str, load_objects: Load) -> None:
    made = labelled({"applicationId": "j", **labels}, {**annotations, YUNIKORN + "task-groups": groups(group())})
    assert load_objects(node(), made, queues=LEAVES).cluster.applications[0].queue == name


def test_order_is_by_creation_then_by_file(load_objects: Load) -> None:
    result = load_objects(
        node(),
        gang("late", created="2026-01-01T00:00:00.5Z"),
        gang("none"),
        gang("tie-1", created="2026-01-01T01:00:00+01:00"),
        gang("tie-2", created="2026-01-01T00:00:00Z"),
        pod("old", "late-2", created="2025-01-01T00:00:00Z", task_groups=groups(group())),
        gang("late-2", created="2027-01-01T00:00:00Z"),
    )
    apps = result.cluster.applications
    assert [(a.name, a.submitted) for a in apps] == [
        ("late-2", 0),
        ("tie-1", 1),
        ("tie-2", 2),
        ("late", 3),
        ("none", 4),
    ]
    assert "1 of 5 applications have no creationTimestamp" in texts(result)


@pytest.mark.parametrize("created", ["yesterday", "2026-01-01", "2026-01-01T00:00:00", "9999-99-99T00:00:00Z", 5])
def test_a_bad_creation_time(created: Any, refuse: Refuse) -> None:
    assert refuse(node(), gang(created=created)).where == "items[1].metadata.creationTimestamp"


def test_pods_may_repeat_the_definition(load_objects: Load) -> None:
    second = gang(task_groups='[ {"minResource": {"memory": "1024Mi", "cpu": 1}, "minMember": 2, "name": "workers"} ]')
    second["metadata"]["name"] = "job-1"
    assert len(load_objects(node(), gang(), second).cluster.applications) == 1


def test_two_definitions_of_one_gang(load_objects: Load) -> None:
    second = gang(task_groups=groups(group(members=3)))
    second["metadata"]["name"] = "job-1"
    result = load_objects(node(), gang(), second)
    assert result.cluster.applications[0].members == 2
    assert len(result.findings) == 1


def test_task_groups_of_a_later_pod_are_ignored(load_objects: Load) -> None:
    result = load_objects(node(), pod("p", "job", created="2026-01-01T00:00:00Z"), gang(created="2026-01-01T00:00:09Z"))
    assert [a.name for a in result.cluster.applications] == ["job/p", "job/job-0"]
    assert len(result.findings) == 1


def test_two_pods_of_one_name(refuse: Refuse) -> None:
    assert "'default/job-0' is " in str(refuse(node(), gang(), gang()))


def test_weight(load_objects: Load, refuse: Refuse) -> None:
    key = "gangproof.dev/weight"
    assert load_objects(node(), gang(annotations={key: "7"})).cluster.applications[0].weight == 7
    for text in ("0", "-1", "1.5", "many", "9" * 12):
        assert key in refuse(node(), gang(annotations={key: text})).where
    other = pod("job-1", "job", annotations={key: "8"})
    assert "conflicts with weight" in str(refuse(node(), gang(annotations={key: "7"}), other))


@pytest.mark.parametrize(
    ("kind", "path"),
    [
        ("Job", ["spec", "template"]),
        ("CronJob", ["spec", "jobTemplate", "spec", "template"]),
        ("Deployment", ["spec", "template"]),
        ("StatefulSet", ["spec", "template"]),
    ],
)
def test_a_workload_defines_its_gang(kind: str, path: list[str], load_objects: Load, refuse: Refuse) -> None:
    source = gang()
    template: Any = {"metadata": {k: source["metadata"][k] for k in ("labels", "annotations")}, "spec": source["spec"]}
    for step in reversed(path):
        template = {step: template}
    job = {"kind": kind, "metadata": {"name": "j", "creationTimestamp": "2026-01-01T00:00:00Z"}, **template}
    [app] = load_objects(node(), job).cluster.applications
    assert (app.name, app.members) == ("job", 2)
    assert len(load_objects(node(), job, gang()).cluster.applications) == 1
    del job["spec"]
    assert refuse(node(), job).where == "items[1].spec"


def test_a_workload_without_task_groups_has_single_pods(load_objects: Load) -> None:
    template = {"metadata": {"labels": {"applicationId": "x"}}, "spec": pod("p")["spec"]}
    job = {"kind": "Deployment", "metadata": {"name": "d"}, "spec": {"template": template}}
    result = load_objects(node(), job, gang())
    assert [a.name for a in result.cluster.applications] == ["x/d", "job"]


def test_waiting_pods_without_a_gang_are_gangs_of_one(load_objects: Load) -> None:
    selected = pod("p-1", "plain", nodeSelector={"disk": "ssd"})
    result = load_objects(node(), pod("p-0", "plain"), selected)
    request = Resources({"vcore": 1000, "memory": 2**30})
    apps = result.cluster.applications
    assert [(a.name, g.min_member, g.min_resource, g.constraints) for a in apps for g in a.task_groups] == [
        ("plain/p-0", 1, request, Constraints()),
        ("plain/p-1", 1, request, Constraints(node_selector=(("disk", "ssd"),))),
    ]
    assert {(a.counts_as, a.is_gang) for a in apps} == {("plain", False)}


def test_pods_without_an_application(load_objects: Load) -> None:
    result = load_objects(
        node(),
        gang(),
        pod("auto", schedulerName="yunikorn"),
        pod("nobody"),
        pod("other", "job", schedulerName="default-scheduler"),
    )
    assert [a.name for a in result.cluster.applications] == [
        "job",
        "yunikorn-default-autogen/auto",
        "yunikorn-default-autogen/nobody",
    ]
    assert CaveatCode.WAITING_UNDER_OTHER_SCHEDULER in {each.code for each in result.cluster.caveats}


def test_finished_applications_are_skipped(load_objects: Load) -> None:
    result = load_objects(node(), gang(), gang("old", phase="Succeeded", node="n1"))
    assert [a.name for a in result.cluster.applications] == ["job"]
    assert result.cluster.running == ()
    assert result.cluster.gangs()["old"].state is GangState.FINISHED


def test_bound_pods_run_or_occupy(load_objects: Load) -> None:
    result = load_objects(
        node(),
        gang(),
        pod("mine", "web", node="n1", phase="Running"),
        pod("queued", node="n1", phase="Running"),
        pod("system", queue=None, node="n1", request={"cpu": "100m"}),
        pod("foreign", "web", node="n1", schedulerName="default-scheduler", request={"memory": "1Mi"}),
        pod("over", queue=None, node="n1", phase="Failed"),
    )
    asks = Resources({"vcore": 1000, "memory": 2**30, "pods": 1})
    assert [(p.name, p.node, p.queue, p.resources, p.application) for p in result.cluster.running] == [
        ("default/mine", "n1", "root.default", asks, "web"),
        ("default/queued", "n1", "root.default", asks, "yunikorn-default-autogen"),
    ]
    assert result.cluster.nodes[0].occupied == Resources({"vcore": 100, "memory": 2**20, "pods": 2})


def test_a_pod_on_a_missing_node_is_a_finding(load_objects: Load) -> None:
    result = load_objects(node(), gang(), pod("web-0", "web", node="n9"))
    assert [each.place.where for each in result.findings] == ["items[2].spec.nodeName"]
    assert result.cluster.running == ()


def test_a_gang_that_has_started_is_not_placed_again(load_objects: Load) -> None:
    first = gang(node="n1", phase="Running")
    second = pod("job-1", "job", member_of="workers", node="n1", phase="Running")
    whole = load_objects(node(), first, second, require_applications=False)
    assert whole.cluster.applications == ()
    assert [p.name for p in whole.cluster.running] == ["default/job-0", "default/job-1"]
    part = load_objects(node(), first, require_applications=False)
    assert part.cluster.applications == ()
    [rest] = load_objects(node(), first, pod("job-1", "job", member_of="workers")).cluster.applications
    assert rest.members == 1


def test_any_bound_real_pod_ends_the_reservation_stage(load_objects: Load) -> None:
    result = load_objects(node(), gang(member_of=None, node="n1", phase="Running"))
    assert result.cluster.applications == ()
    assert [p.name for p in result.cluster.running] == ["default/job-0"]


def test_pods_beyond_the_gang_are_optional(load_objects: Load) -> None:
    placeholder = {"internal." + YUNIKORN + "placeholder": "true"}
    result = load_objects(
        node(),
        gang(),
        *(pod(f"m{i}", "job", member_of="workers") for i in range(2)),
        *(pod(f"tg-{i}", "job", member_of="workers", annotations=placeholder) for i in range(2)),
        pod("x", "job", member_of="unknown"),
        pod("y", "job"),
    )
    [app] = result.cluster.applications
    assert [(g.min_member, g.max_pods) for g in app.task_groups] == [(2, 3), (0, 2)]
    assert len(result.findings) == 1


def test_an_overcommitted_node_is_remarked(load_objects: Load) -> None:
    result = load_objects(node(cpu="1"), gang(), pod("a", "web", node="n1"), pod("b", queue=None, node="n1"))
    assert "the pods on node 'n1' request more than" in texts(result)


def container(cpu: str, **more: Any) -> dict[str, Any]:
    """A container that requests so much of a core."""
    return {"name": "c", "resources": {"requests": {"cpu": cpu}}, **more}


# (spec, milli-cores): the rules of "Init Containers", "Sidecar Containers" and "Pod Overhead"
REQUESTS: list[tuple[dict[str, Any], int]] = [
    ({"containers": [container("1"), container("500m")]}, 1500),
    ({"containers": [container("1")], "initContainers": [container("3"), container("2")]}, 3000),
    ({"containers": [container("2")], "initContainers": [container("1")]}, 2000),
    ({"containers": [container("1")], "initContainers": [container("1", restartPolicy="Always")]}, 2000),
    (
        {
            "containers": [container("1")],
            "initContainers": [container("2"), container("1", restartPolicy="Always"), container("3")],
        },
        4000,
    ),
    ({"containers": [container("1")], "overhead": {"cpu": "250m"}}, 1250),
    ({"containers": [container("1")], "resources": {"requests": {"cpu": "5"}}, "overhead": {"cpu": "1"}}, 6000),
    ({"containers": [{"name": "c", "resources": {"limits": {"cpu": "2"}}}]}, 2000),
    ({"containers": [{"name": "c", "resources": {"limits": {"cpu": "2"}, "requests": {"cpu": "1"}}}]}, 1000),
    ({"containers": [{"name": "best-effort"}]}, 0),
]


@pytest.mark.parametrize(("spec", "milli"), REQUESTS)
def test_the_request_of_a_pod(spec: dict[str, Any], milli: int, load_objects: Load) -> None:
    made = pod("p", "web", node="n1")
    made["spec"] = {"nodeName": "n1", **spec}
    [running] = load_objects(node(), gang(), made).cluster.running
    assert (running.resources.amount("vcore"), running.resources["pods"]) == (milli, 1)


@pytest.mark.parametrize(
    ("change", "where"),
    [
        ({"metadata": None}, "metadata"),
        ({"metadata": {"labels": {}}}, "metadata.name"),
        ({"metadata": {"name": "p", "namespace": 3}}, "metadata.namespace"),
        ({"metadata": {"name": "p", "annotations": [1]}}, "metadata.annotations"),
        ({"status": []}, "status"),
        ({"status": {"phase": 1}}, "status.phase"),
        ({"spec": {"nodeName": "n1"}}, "spec.containers"),
        ({"spec": {"nodeName": 1}}, "spec.nodeName"),
        ({"spec": {"nodeName": "n1", "containers": [None]}}, "spec.containers[0]"),
        ({"spec": {"nodeName": "n1", "containers": [{"resources": {"requests": {"cpu": "-1"}}}]}}, "requests.cpu"),
        ({"spec": {"nodeName": "n1", "containers": [{"resources": "1"}]}}, "containers[0].resources"),
        ({"spec": {"nodeName": "n1", "containers": [], "initContainers": 1}}, "spec.initContainers"),
    ],
)
def test_a_bad_pod_is_refused(change: dict[str, Any], where: str, refuse: Refuse) -> None:
    assert refuse(node(), gang(), {**pod("p", "web"), **change}).where.endswith(where)


def test_no_application(refuse: Refuse, load_objects: Load) -> None:
    assert "no waiting pod" in str(refuse(node(), require_applications=True))
    assert load_objects(node(), require_applications=False).cluster.applications == ()


def test_a_gang_has_the_priority_of_its_first_pod(load_objects: Load) -> None:
    high = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "high"}, "value": 9}
    pods = (gang("a"), gang("b", priorityClassName="high"), pod("p", "c", priority=3))
    assert [app.priority for app in load_objects(node(), high, *pods).cluster.applications] == [0, 9, 3]


@pytest.mark.parametrize("kind", ["pod", "POD", " Pod "])
def test_a_kind_that_is_misspelt_is_not_skipped(load_objects: Load, kind: str) -> None:
    with pytest.raises(ManifestError, match="expected 'Pod'"):
        load_objects(node(), gang("a"), gang("b") | {"kind": kind})

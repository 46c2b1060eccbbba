"""Answers name the running release, and are UNKNOWN for the gangs that it may treat differently."""

import json
from dataclasses import replace

import pytest

import gangproof
from gangproof.analysis.profiles.releases import Difference, ReleaseEffect
from gangproof.analysis.verification import Question, Verdict, verify
from gangproof.review.advisories import advisories
from gangproof.review.subject import read
from reference.manifests.core.releases import version_of
from tests.helpers.paths import ROOT

VOLCANO = "scheduling.volcano.sh/v1beta1"
HIERARCHY = """
actions: enqueue, allocate, reclaim
tiers:
- plugins: [{name: priority}, {name: gang}]
- plugins: [{name: predicates}, {name: capacity, enableHierarchy: true}]
"""


def make(version, kind, name, metadata=None, **parts):
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, **(metadata or {})}, **parts}


def pod_spec(cpu, **more):
    return {"restartPolicy": "Never", "containers": [{"resources": {"requests": {"cpu": cpu}}}], **more}


def volcano_job(name, cpu, queue="default", **task):
    tasks = [{"replicas": 1, "template": {"spec": pod_spec(cpu) | {"restartPolicy": "Never"}}, **task}]
    return make("batch.volcano.sh/v1alpha1", "Job", name, spec={"queue": queue, "tasks": tasks})


def volcano_conf(text):
    return make("v1", "ConfigMap", "volcano-scheduler-configmap", data={"volcano-scheduler.conf": text})


def borrowed(north=2):
    """The queue south uses the whole cluster, and a job of north must reclaim."""
    objects = [volcano_conf(HIERARCHY), volcano_job("tune", 2, "north")]
    objects += [make(VOLCANO, "Queue", q, spec={"deserved": {"cpu": n}}) for q, n in (("north", north), ("south", 2))]
    # Pods beyond minResources are elastic, and do not count against a job that is to be enqueued.
    south = {"queue": "south", "minMember": 1, "minResources": {"cpu": 4}}
    objects.append(make(VOLCANO, "PodGroup", "g", spec=south, status={"phase": "Running"}))
    group = {"annotations": {"scheduling.k8s.io/group-name": "g"}}
    return objects + [
        make("v1", "Pod", n, group, spec=pod_spec(2, schedulerName="volcano", nodeName="n")) for n in "ab"
    ]


@pytest.fixture
def load(tmp_path):
    def load(image, *objects):
        node = make("v1", "Node", "n", status={"allocatable": {"cpu": 4, "pods": 9}})
        scheduler = make("v1", "Pod", "s", spec={"nodeName": "n", "containers": [{"image": image}]})
        (file := tmp_path / "cluster.json").write_text(json.dumps([node, scheduler, *objects]))
        return gangproof.load(file).cluster

    return load


@pytest.mark.extended
@pytest.mark.parametrize(("tag", "outlook"), [("v1.13.0", "unknown"), ("v1.10.0", "unknown"), ("v1.15.0", "wait")])
def test_the_release_matters_for_a_gang_that_evicts_only_after_other_work_ends(tag, outlook, load):
    def running(name, queue, **more):
        group = make(VOLCANO, "PodGroup", name, spec={"queue": queue, "minMember": 1}, status={"phase": "Running"})
        own = {"annotations": {"scheduling.k8s.io/group-name": name}}
        return group, make("v1", "Pod", name, own, spec=pod_spec(2, schedulerName="volcano", nodeName="n", **more))

    cluster = load(
        f"vc-scheduler:{tag}",
        volcano_conf(HIERARCHY.replace("{name: gang}", "{name: gang, enableReclaimable: false}")),
        make(VOLCANO, "Queue", "north", spec={"deserved": {"cpu": 4}}),
        make(VOLCANO, "Queue", "south", spec={}),
        *running("web", "south", restartPolicy="Always"),
        *running("etl", "north"),
        volcano_job("tune", 4, "north"),
    )
    assert [each.outlook.value for each in gangproof.explain_pending(cluster).pending] == [outlook]
    assert verify(cluster)[Question.NEVER_STARTS].verdict is (Verdict.HOLDS if outlook == "wait" else Verdict.UNKNOWN)


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize(
    ("tag", "fix"),
    [("v1.13.0", "1.14.2"), ("v1.14.1-amd64", "1.14.2"), ("v1.14.2", ""), ("v1.15.0", ""), ("latest", "")],
)
def test_a_gang_that_the_running_release_never_enqueues_is_unknown(tag, fix, load):
    cluster = load(f"docker.io/volcanosh/vc-scheduler:{tag}", *borrowed())
    report = gangproof.explain_pending(cluster)
    assert report.release.running == tag.removeprefix("v")
    assert [each.outlook.value for each in report.pending] == ["unknown"] * bool(fix)
    assert all(fix in each.reason for each in report.pending)
    [result] = verify(cluster, questions=[Question.NEVER_STARTS]).results
    assert result.verdict is (Verdict.UNKNOWN if fix else Verdict.HOLDS)


def subjects(cluster):
    return {(each.subject, each.gang) for each in gangproof.schedule(cluster).caveats if "release" in each.subject}


def test_a_waiting_job_can_fill_the_root_of_an_old_release(load):
    stuck = volcano_job("a-stuck", 3)
    stuck["spec"]["tasks"][0]["template"]["spec"]["nodeSelector"] = {"pool": "none"}
    objects = volcano_conf(HIERARCHY), stuck, volcano_job("b-fits", 2)
    assert ("release blocks", "default/b-fits") in subjects(load("vc-scheduler:v1.14.1", *objects))
    assert not subjects(load("vc-scheduler:v1.14.2", *objects))


@pytest.mark.parametrize("obstacle", ["the cluster", "its queue"])
def test_a_job_that_cannot_be_enqueued_leaves_the_root_to_others(obstacle, load):
    queues = [make(VOLCANO, "Queue", "low", spec={"capability": {"cpu": 1}}), make(VOLCANO, "Queue", "default")]
    large = volcano_job("a-large", 5) if obstacle == "the cluster" else volcano_job("a-large", 4, "low")
    cluster = load("vc-scheduler:v1.13.1", volcano_conf(HIERARCHY), *queues, large, volcano_job("b-fits", 2))
    assert gangproof.explain_pending(cluster).starting == ("default/b-fits",)


def test_a_guarantee_takes_its_part_of_the_root_of_an_old_release(load):
    shares = {"deserved": {"cpu": 3}, "guarantee": {"resource": {"cpu": 3}}}
    objects = volcano_conf(HIERARCHY), make(VOLCANO, "Queue", "kept", spec=shares), volcano_job("job", 2)
    assert subjects(load("vc-scheduler:v1.14.1", *objects)) == {("release blocks", "default/job")}


@pytest.mark.parametrize(("tag", "outlook"), [("v1.14.1", "unknown"), ("v1.14.2", "wait")])
def test_a_job_without_nodes_can_keep_the_root_from_a_later_gang(tag, outlook, load):
    stuck = volcano_job("a-stuck", 3)
    stuck["spec"]["tasks"][0]["template"]["spec"]["nodeSelector"] = {"pool": "none"}
    busy = make("v1", "Pod", "busy", spec=pod_spec(4, nodeName="n"))
    cluster = load(f"vc-scheduler:{tag}", volcano_conf(HIERARCHY), busy, stuck, volcano_job("b-later", 2))
    outlooks = {found.gang: found.outlook.value for found in gangproof.explain_pending(cluster).pending}
    assert outlooks["default/b-later"] == outlook


@pytest.mark.parametrize(("tag", "outlook"), [("v1.14.1", "unknown"), ("v1.14.2", "wait")])
def test_a_job_that_waits_for_a_service_can_keep_the_root_from_a_later_gang(tag, outlook, load):
    def node(name, cpu):
        return make("v1", "Node", name, {"labels": {"pool": name}}, status={"allocatable": {"cpu": cpu, "pods": 9}})

    def pod(name, cpu, node_name, restart_policy):
        return make("v1", "Pod", name, spec=pod_spec(cpu, nodeName=node_name, restartPolicy=restart_policy))

    stuck = volcano_job("a-stuck", 8)
    stuck["spec"]["tasks"][0]["template"]["spec"]["nodeSelector"] = {"pool": "large"}
    later = volcano_job("b-later", 4)
    later["spec"]["tasks"][0]["replicas"] = 2
    running = pod("service", 1, "large", "Always"), pod("batch", 1, "n", "Never")
    cluster = load(f"vc-scheduler:{tag}", volcano_conf(HIERARCHY), node("large", 8), *running, stuck, later)
    outlooks = {found.gang: found.outlook.value for found in gangproof.explain_pending(cluster).pending}
    assert outlooks["default/b-later"] == outlook


def pod_group(name, cpu, reserved=None, queue="default", priority="", **pod):
    """A PodGroup with one pod, which runs if it has a nodeName."""
    spec = {"queue": queue, "minMember": 1, "minResources": {"cpu": reserved or cpu}, "priorityClassName": priority}
    group = make(VOLCANO, "PodGroup", name, spec=spec, status={"phase": "Running" if "nodeName" in pod else "Pending"})
    own = {"annotations": {"scheduling.k8s.io/group-name": name}}
    return group, make("v1", "Pod", name, own, spec=pod_spec(cpu, schedulerName="volcano", **pod))


def beside_a_service(service, batch, stuck, queue="default"):
    """a-stuck never fits beside the service, and b-later fits once the batch job has ended."""
    return (
        make("v1", "Node", "large", status={"allocatable": {"cpu": 8, "pods": 9}}),
        make(VOLCANO, "Queue", "default"),
        make(VOLCANO, "Queue", "low", spec={"capability": {"cpu": 4}}),
        *pod_group("service", service, nodeName="large", restartPolicy="Always"),
        *pod_group("batch", batch, queue=queue, nodeName="n"),
        volcano_job("a-stuck", stuck),
        *pod_group("b-later", 4, queue=queue),
    )


OVERCOMMIT = HIERARCHY.replace("{name: predicates}", "{name: overcommit}, {name: predicates}")
BUSY = pod_group("batch", 4, nodeName="n")
HIGH = make("scheduling.k8s.io/v1", "PriorityClass", "high", value=9)
LARGE_SERVICE = pod_group("a-service", 4, reserved=5, priority="high", restartPolicy="Always")
LATER_CYCLES = {
    "its queue refuses it first": (HIERARCHY, beside_a_service(1, 1, 8, "low"), "wait"),
    "overcommit refuses it first": (OVERCOMMIT, beside_a_service(1, 3, 8), "wait"),
    "it reserves more than the cluster": (HIERARCHY, (*BUSY, *pod_group("b-later", 2, reserved=5)), "wait"),
    "a refused job uses up the overcommit": (OVERCOMMIT, beside_a_service(5, 1, 8), "stuck"),
    "a refused service takes its node": (HIERARCHY, (*BUSY, HIGH, *LARGE_SERVICE, *pod_group("b-later", 2)), "stuck"),
}


@pytest.mark.parametrize("case", LATER_CYCLES)
def test_the_root_of_an_old_release_can_decide_after_other_work_ends(case, load):
    def outlook(tag):
        cluster = load(f"vc-scheduler:{tag}", volcano_conf(conf), *objects)
        (found,) = (found for found in gangproof.explain_pending(cluster).pending if found.gang == "default/b-later")
        return found.outlook.value

    conf, objects, without_limit = LATER_CYCLES[case]
    assert (outlook("v1.14.1"), outlook("v1.14.2")) == ("unknown", without_limit)


@pytest.mark.parametrize(("tag", "chosen"), [("v1.15.1", "even"), ("latest", "skewed")])
def test_the_balance_score_is_that_of_the_release(tag, chosen, load):
    def used(name, cpu, memory):
        yield make("v1", "Node", name, status={"allocatable": {"cpu": 100, "memory": "100Gi", "pods": 9}})
        containers = [{"resources": {"requests": {"cpu": cpu, "memory": memory}}}]
        yield make("v1", "Pod", name, spec={"nodeName": name, "containers": containers}, status={"phase": "Running"})

    conf = volcano_conf("actions: enqueue, allocate\ntiers:\n- plugins: [{name: predicates}, {name: nodeorder}]")
    nodes = *used("even", 40, "40Gi"), *used("skewed", 10, "70Gi")
    cluster = load(f"vc-scheduler:{tag}", conf, *nodes, volcano_job("job", 10))
    assert [cell.node for cell in gangproof.schedule(cluster).placement.assignments] == [chosen]


def test_other_gangs_and_other_policies_are_not_in_doubt(load):
    assert not subjects(load("vc-scheduler:v1.13.0", volcano_conf(HIERARCHY), volcano_job("fits", 1)))
    other = gangproof.schedule(load("vc-scheduler:v1.13.0", *borrowed()), "first-fit")
    assert not [each for each in other.caveats if "release" in each.subject]


def test_queues_that_deserve_more_than_the_cluster_stop_old_releases(load):
    objects = [each for each in borrowed(north=3) if each["kind"] != "Pod"]
    assert ("release blocks", "default/tune") in subjects(load("vc-scheduler:v1.13.3", *objects))
    assert not subjects(load("vc-scheduler:v1.14.0", *objects))


def test_a_refusal_is_unknown_if_the_release_lacks_the_rule(load):
    leaf = make("topology.volcano.sh/v1alpha1", "HyperNode", "h", spec={"tier": 1, "members": []})
    policy = {"totalPartitions": 2, "partitionSize": 1, "networkTopology": {"mode": "hard", "highestTierAllowed": 1}}
    job = volcano_job("j", 1, replicas=2, partitionPolicy=policy)
    outlooks = [
        gangproof.explain_pending(load(f"vc-scheduler:{tag}", leaf, job)).pending[0].outlook.value
        for tag in ("v1.13.3", "v1.15.1")
    ]
    assert outlooks == ["unknown", "never"]


def test_a_release_that_was_not_compared_leaves_evictions_in_doubt(load):
    assert subjects(load("vc-scheduler:v1.99.0", volcano_job("fits", 1))) == {("release uncompared", "")}
    assert ("release blocks", "default/tune") in subjects(load("vc-scheduler:v1.99.0", *borrowed()))


def test_advisories_depend_on_the_release(load, tmp_path):
    found = []
    for tag in ("v1.14.1", "v1.14.2"):
        load(f"vc-scheduler:{tag}", *borrowed())
        found.append([each.exposed for each in advisories(read([str(tmp_path / "cluster.json")]))])
    assert found == [[("root.north", "root.south")], []]


@pytest.mark.parametrize(
    ("tag", "applies"),
    [("0.16.9", True), ("0.17.5", True), ("0.17.6", False), ("0.18.1", True), ("0.18.2", False), ("0.20.0", False)],
)
def test_a_fix_counts_on_its_own_branch_and_after_the_last(tag, applies):
    difference = Difference("", "", ("0.17.6", "0.18.2", "0.19.0"), ReleaseEffect.BLOCKS, lambda now: ())
    assert difference.applies_to(version_of(tag)) is applies


@pytest.mark.parametrize("example", ["spark-gangs", "volcano-queues", "kueue-cohort", "podgroup-topology"])
def test_every_table_applies_to_the_examples(example):
    cluster = replace(gangproof.load(ROOT / "examples" / example).cluster, release="0.1.0")
    result = gangproof.schedule(cluster)
    assert result.release.running == "0.1.0"
    assert {each.gang for each in result.caveats} <= {"", *cluster.gangs()}


@pytest.mark.parametrize(
    ("cpu", "actions", "is_hidden"),
    [(9, "enqueue, allocate", True), (9, "allocate", False), (1, "enqueue, allocate", False)],
)
def test_an_autoscaler_does_not_see_a_job_that_is_not_enqueued(cpu, actions, is_hidden, load):
    conf = volcano_conf(
        f"actions: {actions}\ntiers: [{{plugins: [{{name: gang}}, {{name: overcommit}}, {{name: predicates}}]}}]"
    )
    cluster = load("", conf, make("v1", "ConfigMap", "cluster-autoscaler-status"), volcano_job("j", cpu))
    named = [each.gang for each in gangproof.explain_pending(cluster).caveats if each.subject == "node autoscaler"]
    assert sorted(named) == ["", "default/j"][: 1 + is_hidden]


@pytest.mark.parametrize("selector", [{}, {"pool": "own"}])
def test_the_label_of_a_flavor_is_no_selector_of_the_pod(tmp_path, selector):
    api = "kueue.x-k8s.io/v1beta2"
    quotas = [{"name": name, "resources": [{"name": "cpu", "nominalQuota": 4}]} for name in ("labelled", "plain")]
    groups = [{"coveredResources": ["cpu"], "flavors": quotas}]
    topology = {"annotations": {"kueue.x-k8s.io/podset-unconstrained-topology": "true"}}
    job = {"suspend": True, "template": {"metadata": topology, "spec": pod_spec(1, nodeSelector=selector)}}
    labels = {"pool": "own", "kubernetes.io/hostname": "n"}
    objects = [
        make("v1", "Node", "n", {"labels": labels}, status={"allocatable": {"cpu": 4, "pods": 9}}),
        make(
            "v1", "Pod", "kueue", spec={"nodeName": "n", "containers": [{"image": "example.com/kueue/kueue:v0.18.0"}]}
        ),
        make(api, "Topology", "hosts", spec={"levels": [{"nodeLabel": "kubernetes.io/hostname"}]}),
        make(api, "ResourceFlavor", "labelled", spec={"nodeLabels": {"pool": "own"}, "topologyName": "hosts"}),
        make(api, "ResourceFlavor", "plain"),
        make(api, "ClusterQueue", "main", spec={"namespaceSelector": {}, "resourceGroups": groups}),
        make(api, "LocalQueue", "team", spec={"clusterQueue": "main"}),
        make("batch/v1", "Job", "train", {"labels": {"kueue.x-k8s.io/queue-name": "team"}}, spec=job),
    ]
    (tmp_path / "cluster.json").write_text(json.dumps(objects))
    assert bool(gangproof.schedule(tmp_path / "cluster.json").doubts) == bool(selector)


@pytest.mark.parametrize(
    ("tag", "verdict"),
    [
        ("v1.13.0", Verdict.HOLDS),
        ("v1.13.1", Verdict.UNKNOWN),
        ("v1.14.4", Verdict.UNKNOWN),
        ("v1.15.0", Verdict.HOLDS),
    ],
)
def test_a_release_that_reclaims_beyond_a_capability_may_evict(tag, verdict, load):
    conf, job, north, *others = borrowed()
    north["spec"] = {"deserved": {"cpu": 1, "memory": "1Gi"}, "capability": {"cpu": 1}}
    job["spec"]["tasks"][0]["template"]["spec"]["containers"][0]["resources"]["requests"]["memory"] = "1Mi"
    conf = volcano_conf(HIERARCHY.replace("enqueue, ", "").replace(", enableHierarchy: true", ""))
    with_memory = make("v1", "Node", "m", status={"allocatable": {"cpu": 4, "memory": "4Gi", "pods": 9}})
    cluster = load(f"volcanosh/vc-scheduler:{tag}", with_memory, conf, job, north, *others)
    assert verify(cluster)[Question.BELOW_MINIMUM].verdict is verdict


@pytest.mark.parametrize("share", [{"deserved": {"memory": "1Gi"}}, {"guarantee": {"resource": {"memory": "1Gi"}}}])
def test_a_later_pod_of_a_gang_may_reclaim_beyond_the_capability(share, load):
    _, job, north, *others = borrowed()
    north["spec"] = {"capability": {"cpu": 3}, **share}
    job["spec"]["tasks"][0]["replicas"] = job["spec"]["minAvailable"] = 2
    job["spec"]["tasks"][0]["template"]["spec"]["containers"][0]["resources"]["requests"] = {"cpu": 2, "memory": "1Mi"}
    conf = volcano_conf(HIERARCHY.replace("enqueue, ", "").replace(", enableHierarchy: true", ""))
    with_memory = make("v1", "Node", "m", status={"allocatable": {"cpu": 1, "memory": "4Gi", "pods": 9}})
    cluster = load("volcanosh/vc-scheduler:v1.14.4", with_memory, conf, job, north, *others)
    assert "release evicts" in {caveat.subject for caveat in gangproof.schedule(cluster).caveats}

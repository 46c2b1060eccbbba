"""Answers follow the release that runs up to the last compared patch, and are in doubt beyond it."""

import json
from pathlib import Path

import pytest

import gangproof
from bench.peers.kueue.clusters import HOST, kueue_object
from gangproof.analysis.verification import Question, Verdict, verify
from reference.manifests.core.release_table import is_beyond_compared
from reference.manifests.core.releases import version_of
from tests.helpers.gangproof.generated_clusters import settings
from tests.helpers.gangproof.review_objects import VOLCANO, obj, written
from tests.helpers.gangproof.shortcuts import find_fixes

QUEUE_LABEL = {"kueue.x-k8s.io/queue-name": "q"}


def node(name, cpu=4, taints=(), **labels):
    status = {"allocatable": {"cpu": str(cpu), "pods": "99"}}
    return obj("v1", "Node", name, {"labels": {HOST: name, **labels}}, spec={"taints": list(taints)}, status=status)


def pod_spec(cpu, **more):
    return {"restartPolicy": "Never", "containers": [{"name": "a", "resources": {"requests": {"cpu": cpu}}}], **more}


def running(image):
    template = {"spec": {"containers": [{"name": "a", "image": image}]}}
    return obj("apps/v1", "Deployment", "scheduler", spec={"replicas": 0, "template": template})


def chart(version, **values):
    spec = {"chart": {"spec": {"chart": "kueue", "version": version}}, "values": values}
    return obj("helm.toolkit.fluxcd.io/v2", "HelmRelease", "kueue", spec=spec)


def queues(quota=8, api="v1beta2", flavor=None, **spec):
    flavors = [{"name": "f", "resources": [{"name": "cpu", "nominalQuota": quota}]}]
    spec |= {"namespaceSelector": {}, "resourceGroups": [{"coveredResources": ["cpu"], "flavors": flavors}]}
    specs = [
        ("ResourceFlavor", "f", flavor or {}),
        ("ClusterQueue", "q", spec),
        ("LocalQueue", "q", {"clusterQueue": "q"}),
    ]
    return [obj(f"kueue.x-k8s.io/{api}", kind, name, spec=spec) for kind, name, spec in specs]


def job(name="j", pods=1, cpu=4, labels=QUEUE_LABEL, annotations=None, **spec):
    template = {"metadata": {"annotations": annotations or {}}, "spec": pod_spec(cpu, **spec)}
    own = {"parallelism": pods, "completions": pods, "completionMode": "Indexed", "template": template}
    return obj("batch/v1", "Job", name, {"labels": labels}, spec=own)


@pytest.fixture
def file(tmp_path):
    return lambda *objects: written(tmp_path / "cluster.json", list(objects))


def outlook(path):
    """Of the one waiting gang."""
    report = gangproof.explain_pending(path)
    return report.pending[0].outlook.value if report.pending else ("starts", "unknown")[report.exit_status == 3]


@pytest.mark.parametrize(
    ("system", "release", "is_beyond"),
    [
        ("kueue", "0.19.16", False),
        ("kueue", "0.19.17", True),
        ("kueue", "0.20.0", False),
        ("kueue", "0.22.0", True),
        ("kueue", "0.12.99", False),
        ("ray", "2.61.5", False),
        ("kai", "9.0.0", False),
        ("volcano", "latest", False),
    ],
)
def test_a_later_patch_of_a_compared_branch_is_beyond_it(system, release, is_beyond):
    assert is_beyond_compared(system, version_of(release)) is is_beyond


@pytest.mark.extended
@pytest.mark.parametrize(("release", "expected"), [("0.21.2", "never"), ("0.21.3", "unknown"), ("0.19.17", "unknown")])
def test_a_refusal_by_the_rules_is_in_doubt_beyond_the_compared_releases(file, release, expected):
    assert outlook(file(node("n"), *queues(quota=2), job(), chart(release))) == expected


@pytest.mark.extended
def test_what_no_release_can_change_stays_decided(file):
    assert outlook(file(node("n"), *queues(quota=99), job(cpu=5), chart("0.22.0"))) == "never"
    assert outlook(file(node("n"), *queues(), job(), chart("0.22.0"))) == "starts"


@pytest.mark.extended
@pytest.mark.parametrize(("release", "verdict"), [("0.21.2", Verdict.VIOLATED), ("0.22.0", Verdict.UNKNOWN)])
def test_a_deadlock_is_in_doubt_beyond_the_compared_releases(file, release, verdict):
    gangs = [job("a", pods=2), job("b", pods=2)]
    cluster = gangproof.load(file(node("m"), node("n"), *queues(quota=16), *gangs, chart(release))).cluster
    assert verify(cluster, questions=[Question.DEADLOCK]).results[0].verdict is verdict


@pytest.mark.extended
@pytest.mark.parametrize(("release", "is_verified"), [("0.21.2", True), ("0.22.0", False)])
def test_a_fix_is_only_a_suggestion_beyond_the_compared_releases(file, release, is_verified):
    path = file(node("n"), *queues(quota=99), job(pods=2), chart(release))
    problems = find_fixes(path).problems
    assert any(problem.fixes for problem in problems) is is_verified
    assert any(problem.suggestions for problem in problems) is not is_verified


@pytest.mark.parametrize(("release", "findings"), [("0.21.2", 1), ("0.21.3", 0)])
def test_an_unknown_key_is_no_finding_beyond_the_compared_releases(file, release, findings):
    path = file(node("n"), *queues(newSetting=True), job(), chart(release))
    assert len(gangproof.lint(path).findings) == findings
    assert gangproof.schedule(path).doubts


@pytest.mark.parametrize(
    ("release", "api", "is_served"),
    [("0.19.16", "v1beta1", True), ("0.20.0", "v1beta1", False), ("0.14.3", "v1beta2", False)],
)
def test_a_manifest_needs_a_version_that_the_release_serves(file, release, api, is_served):
    path = file(node("n"), *queues(api=api), job(), chart(release))
    assert bool(gangproof.lint(path).findings) is not is_served
    assert bool(gangproof.schedule(path).doubts) is not is_served


@pytest.mark.parametrize(("release", "findings"), [("0.17.8", 1), ("0.18.0", 0)])
def test_a_manifest_needs_keys_that_the_release_has(file, release, findings):
    policy = {"migration": {"mode": "TryPreferredFlavors"}}
    path = file(node("n"), *queues(concurrentAdmissionPolicy=policy), job(), chart(release))
    assert len(gangproof.lint(path).findings) == findings


def training():
    master = {"replicas": 1, "template": {"spec": pod_spec(1)}}
    spec = {"runPolicy": {"suspend": True}, "pytorchReplicaSpecs": {"Master": master}}
    return obj("kubeflow.org/v1", "PyTorchJob", "t", {"labels": QUEUE_LABEL}, spec=spec)


@pytest.mark.extended
@pytest.mark.parametrize(
    ("installation", "expected"),
    [
        (chart("0.18.11"), "starts"),
        (chart("0.19.0"), "external"),
        (running("kueue:v0.18.11"), "starts"),
        (running("kueue:v0.19.0"), "unknown"),  # its configuration may be any
        (chart("0.21.0", managerConfig={"structuredOverrides": {"namespace": "a"}}), "external"),
    ],
)
def test_the_default_integrations_follow_the_release(file, installation, expected):
    assert outlook(file(node("n"), *queues(), training(), installation)) == expected


MANAGES_ALL = {"manageJobsWithoutQueueName": True}
AS_TEXT = json.dumps({"apiVersion": "config.kueue.x-k8s.io/v1beta2", "kind": "Configuration"})


@pytest.mark.parametrize(
    ("release", "values", "is_held"),
    [
        ("0.21.2", {"structuredOverrides": MANAGES_ALL}, True),
        ("0.21.x", {"structuredOverrides": MANAGES_ALL}, True),
        ("0.20.11", {"structuredOverrides": MANAGES_ALL}, False),
        ("0.21.2", {"structuredOverrides": MANAGES_ALL, "mode": "yaml"}, False),
        ("0.21.2", {"structuredOverrides": MANAGES_ALL, "controllerManagerConfigYaml": AS_TEXT}, False),
        (
            "0.21.2",
            {"structuredOverrides": MANAGES_ALL, "controllerManagerConfigYaml": AS_TEXT, "mode": "structured"},
            True,
        ),
        ("0.21.2", {"structuredOverrides": MANAGES_ALL | {"integrations": {"frameworks": ["ray.io/rayjob"]}}}, False),
    ],
)
def test_structured_overrides_count_where_the_chart_reads_them(file, release, values, is_held):
    path = file(node("n"), *queues(), job(labels={}), chart(release, managerConfig=values))
    assert bool(gangproof.load(path).cluster.on_hold()) is is_held


@pytest.mark.parametrize(("value", "is_held"), [("true", True), ("false", False)])
def test_a_parameter_of_argo_cd_overrides_one_setting(file, value, is_held):
    parameter = {"name": "managerConfig.structuredOverrides.manageJobsWithoutQueueName", "value": value}
    helm = {"valuesObject": {"managerConfig": {"structuredOverrides": {"manageJobsWithoutQueueName": not is_held}}}}
    source = {"chart": "kueue", "targetRevision": "0.21.2", "helm": helm | {"parameters": [parameter]}}
    application = obj("argoproj.io/v1alpha1", "Application", "kueue", spec={"source": source})
    assert bool(gangproof.load(file(node("n"), *queues(), job(labels={}), application)).cluster.on_hold()) is is_held


@pytest.mark.parametrize(
    ("images", "starts", "is_in_doubt"),
    [
        (["kube-scheduler:v1.26.0"], False, False),
        (["kube-scheduler:v1.37.2"], True, False),
        (["kube-scheduler:v1.38.0"], False, False),
        ([], True, True),
    ],
)
def test_an_empty_spread_selector_counts_pods_by_the_release(file, images, starts, is_in_doubt):
    spread = [{"maxSkew": 1, "topologyKey": HOST, "whenUnsatisfiable": "DoNotSchedule", "labelSelector": {}}]
    pods = [obj("v1", "Pod", name, spec=pod_spec(2, topologySpreadConstraints=spread)) for name in "ab"]
    result = gangproof.schedule(file(node("n"), node("small", cpu=1), *pods, *map(running, images)), "kubernetes")
    assert (not result.placement.pending, bool(result.doubts)) == (starts, is_in_doubt)


def racks():
    flavor = {"nodeLabels": {"pool": "a"}, "topologyName": "racks"}
    return [kueue_object("Topology", "racks", {"levels": [{"nodeLabel": "rack"}]}), *queues(quota=99, flavor=flavor)]


@pytest.mark.parametrize(("release", "starts"), [("0.19.16", False), ("0.20.0", True)])
@pytest.mark.parametrize(
    "first_rack",
    [
        [node("a1", rack="a", pool="a"), node("a2", taints=[{"key": "k", "effect": "NoSchedule"}], rack="a", pool="a")],
        [node("a1", cpu=6, rack="a", pool="a"), node("a2", cpu=2, rack="a", pool="a")],
    ],
    ids=["tainted", "fragmented"],
)
def test_kueue_checks_the_nodes_of_a_rack(file, release, starts, first_rack):
    gang = job(pods=2, annotations={"kueue.x-k8s.io/podset-required-topology": "rack"})
    second_rack = [node(name, rack="b", pool="a") for name in ("b1", "b2")]
    placement = gangproof.schedule(file(*first_rack, *second_rack, *racks(), gang, chart(release))).placement
    assert ({each.node for each in placement.assignments} == {"b1", "b2"}) is starts


@pytest.mark.extended
@pytest.mark.parametrize(
    ("release", "verdict"), [(None, Verdict.UNKNOWN), ("0.17.8", Verdict.VIOLATED), ("0.21.2", Verdict.HOLDS)]
)
def test_a_gang_is_stuck_in_a_fragmented_rack_only_if_the_release_is_known(file, release, verdict):
    nodes = [node(name, cpu=cpu, rack=name[0], pool="a") for name, cpu in {"a1": 6, "a2": 2, "b1": 4, "b2": 5}.items()]
    gang = job(pods=2, annotations={"kueue.x-k8s.io/podset-required-topology": "rack"})
    path = file(*nodes, *racks(), gang, *([chart(release)] if release else []))
    results = verify(gangproof.load(path).cluster, questions=[Question.NEVER_STARTS, Question.BELOW_MINIMUM]).results
    assert [result.verdict for result in results] == [verdict, verdict]


@pytest.mark.extended
def test_a_gang_that_every_release_leaves_short_is_a_violation_beside_an_uncertain_one(file):
    nodes = [node(name, cpu=cpu, rack=name[0], pool="a") for name, cpu in {"a1": 6, "a2": 2, "b1": 4, "b2": 5}.items()]
    uncertain = job("a", pods=2, annotations={"kueue.x-k8s.io/podset-required-topology": "rack"})
    flavor = {"name": "z", "resources": [{"name": "cpu", "nominalQuota": 8}]}
    spec = {"namespaceSelector": {}, "resourceGroups": [{"coveredResources": ["cpu"], "flavors": [flavor]}]}
    other_pool = [
        node("z1", cpu=6, pool="z"),
        node("z2", cpu=2, pool="z"),
        kueue_object("ResourceFlavor", "z", {"nodeLabels": {"pool": "z"}}),
        kueue_object("ClusterQueue", "z", spec),
        kueue_object("LocalQueue", "z", {"clusterQueue": "z"}),
        job("b", pods=2, labels={"kueue.x-k8s.io/queue-name": "z"}),
    ]
    cluster = gangproof.load(file(*nodes, *racks(), uncertain, *other_pool)).cluster
    assert verify(cluster, questions=[Question.BELOW_MINIMUM]).results[0].verdict is Verdict.VIOLATED


def verdicts(path, *questions):
    return {result.verdict for result in verify(gangproof.load(path).cluster, questions=questions).results}


def partly_bound_volcano_group(name, priority, **spec):
    """Two of its three pods run."""
    member = {"annotations": {"scheduling.k8s.io/group-name": name}}
    own = {"schedulerName": "volcano", "priority": priority}
    group = obj(VOLCANO, "PodGroup", name, spec={"queue": "a", "minMember": 3, **spec}, status={"phase": "Inqueue"})
    waiting = obj("v1", "Pod", f"{name}-2", member, spec=pod_spec(1, **own))
    return [group, *(bound(f"{name}-{number}", 1, member, **own) for number in range(2)), waiting]


@pytest.mark.extended
@pytest.mark.parametrize(("release", "verdict"), [("1.13.5", Verdict.UNKNOWN), ("1.15.1", Verdict.VIOLATED)])
def test_a_present_deadlock_is_in_doubt_if_the_release_of_volcano_may_preempt(file, release, verdict):
    """The topology restricts nothing without its plugin, but keeps the job from preempting in newer releases."""
    urgent = obj("scheduling.k8s.io/v1", "PriorityClass", "urgent", value=9)
    high = partly_bound_volcano_group("high", 9, priorityClassName="urgent", networkTopology={"mode": "soft"})
    low = partly_bound_volcano_group("low", 0)
    path = file(node("n"), settings("volcano"), urgent, high, low, running(f"vc-scheduler:v{release}"))
    assert verdicts(path, Question.DEADLOCK) == {verdict}
    assert verdicts(path, Question.BELOW_MINIMUM) == {Verdict.VIOLATED}
    assert any(problem.fixes for problem in find_fixes(path).problems)


def yunikorn_gang(name):
    groups = json.dumps([{"name": "w", "minMember": 3, "minResource": {"cpu": "2"}}])
    notes = {"yunikorn.apache.org/task-groups": groups, "yunikorn.apache.org/task-group-name": "w"}
    metadata = {"labels": {"applicationId": name, "queue": "root.owed"}, "annotations": notes}
    return [obj("v1", "Pod", f"{name}-{i}", metadata, spec=pod_spec(2, schedulerName="yunikorn")) for i in range(3)]


@pytest.mark.extended
@pytest.mark.parametrize(("release", "verdict"), [("1.9.0", Verdict.VIOLATED), ("1.10.0", Verdict.UNKNOWN)])
def test_a_deadlock_and_the_wait_that_it_causes_are_in_doubt_together(file, release, verdict):
    """The first gang waits only in the deadlock, which the second may avoid by preempting a small pod."""
    _, configuration, *_ = small_victims()
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web", "controller": True}
    metadata = {"labels": {"queue": "root.other", "applicationId": "web"}, "ownerReferences": [owner]}
    service = bound("web", 1, metadata, schedulerName="yunikorn")
    gangs = yunikorn_gang("a"), yunikorn_gang("b")
    path = file(node("n", cpu=9), configuration, service, *gangs, running(f"yunikorn:scheduler-{release}"))
    assert verdicts(path, Question.DEADLOCK, Question.NEVER_STARTS) == {verdict}


def version_label(version):
    labels = {"app.kubernetes.io/name": "kueue", "app.kubernetes.io/version": version}
    return obj("v1", "ConfigMap", "kueue-version", {"labels": labels})


@pytest.mark.parametrize(
    ("version", "starting", "unsure"),
    [(None, "vision/job-detect", 2), ("0.17.8", "vision/job-detect", 0), ("0.21.2", "vision/job-segment", 0)],
)
def test_without_a_version_a_gang_is_unknown_only_if_the_releases_differ(file, version, starting, unsure):
    example = Path(__file__).parents[3] / "examples" / "kueue-cohort"
    paths = [example / f"{name}.yaml" for name in ("nodes", "queues", "workloads")]
    result = gangproof.schedule([*paths, *([file(version_label(version))] if version else [])])
    assert set(result.placement.admitted) == {"language/tokenize", starting}
    assert len(result.doubts) == unsure


@pytest.mark.parametrize(("release", "chosen"), [("0.20.5", "a1"), ("0.20.6", "b1")])
def test_kueue_breaks_a_tie_by_the_fullest_rack(file, release, chosen):
    topology = kueue_object("Topology", "racks", {"levels": [{"nodeLabel": "rack"}, {"nodeLabel": HOST}]})
    nodes = [node(name, rack=name[0], pool="a") for name in ("a1", "a2", "b1")]
    gang = job(annotations={"kueue.x-k8s.io/podset-required-topology": HOST})
    placement = gangproof.schedule(file(*nodes, topology, *racks()[1:], gang, chart(release))).placement
    assert [each.node for each in placement.assignments] == [chosen]


@pytest.mark.parametrize(("release", "user"), [("1.9.0", "ann"), ("1.10.0", "nobody")])
def test_yunikorn_no_longer_reads_the_user_from_a_label(file, release, user):
    labels = {"yunikorn.apache.org/username": "ann"}
    pod = obj("v1", "Pod", "p", {"labels": labels}, spec=pod_spec(1, schedulerName="yunikorn"))
    (application,) = gangproof.load(file(node("n"), pod, running(f"yunikorn:scheduler-{release}"))).cluster.applications
    assert application.user.name == user


def tree(api="v1alpha3", of_parent=None, of_child=None):
    """A CompositePodGroup with one PodGroup of one pod."""
    parent = {"schedulingPolicy": {"gang": {"minGroupCount": 1}}} | (of_parent or {})
    child = {"schedulingPolicy": {"gang": {"minCount": 1}}, "parentCompositePodGroupName": "top"} | (of_child or {})
    return [
        obj(f"scheduling.k8s.io/{api}", "CompositePodGroup", "top", spec=parent),
        obj("scheduling.k8s.io/v1beta1", "PodGroup", "g", spec=child),
        obj("v1", "Pod", "p", spec=pod_spec(1, schedulingGroup={"podGroupName": "g"})),
    ]


BASIC = {"schedulingPolicy": {"basic": {}}}
WHOLE = {"disruptionMode": {"all": {}}}


@pytest.mark.parametrize(
    ("objects", "starts"),
    [
        ([*tree(of_child=BASIC), running("kube-scheduler:v1.37.4")], True),
        ([*tree(of_child=BASIC), running("kube-scheduler:v1.38.0")], False),
        (tree("v1beta1", of_child=BASIC), False),
        (tree("v1beta1", of_parent=WHOLE), False),
        (tree("v1beta1", of_parent=WHOLE, of_child=WHOLE), True),
        (tree("v1beta1", of_child={"preemptionPolicy": "Never"}), False),
    ],
)
def test_kubernetes_refuses_a_child_that_is_looser_than_its_parent(file, objects, starts):
    assert bool(gangproof.schedule(file(node("n"), *objects)).placement.admitted) is starts


@pytest.mark.parametrize(("release", "is_in_doubt"), [("1.37.4", False), ("1.38.0", True)])
def test_preemption_for_a_pod_group_is_in_doubt_where_kubernetes_ranks_nodes(file, release, is_in_doubt):
    group = obj(
        "scheduling.k8s.io/v1beta1",
        "PodGroup",
        "g",
        spec={"schedulingPolicy": {"gang": {"minCount": 2}}, "priority": 9},
    )
    members = [
        obj("v1", "Pod", name, spec=pod_spec(2, priority=9, schedulingGroup={"podGroupName": "g"})) for name in "ab"
    ]
    victim = obj("v1", "Pod", "low", spec=pod_spec(4, nodeName="n"), status={"phase": "Running"})
    result = gangproof.schedule(file(node("n"), group, *members, victim, running(f"kube-scheduler:v{release}")))
    assert result.placement.evictions
    assert bool(result.doubts) is is_in_doubt


def bound(name, cpu, metadata=None, **spec):
    return obj("v1", "Pod", name, metadata, spec=pod_spec(cpu, nodeName="n", **spec), status={"phase": "Running"})


def small_victims():
    """YuniKorn needs three victims for the pod."""
    children = [{"name": "owed", "resources": {"guaranteed": {"vcore": 4}}}, {"name": "other"}]
    root = {"name": "root", "submitacl": "*", "queues": children}
    text = json.dumps({"partitions": [{"name": "default", "queues": [root]}]})
    victims = [
        bound(name, 1, {"labels": {"queue": "root.other", "applicationId": name}}, schedulerName="yunikorn")
        for name in "abcd"
    ]
    labels = {"queue": "root.owed", "applicationId": "big"}
    pod = obj("v1", "Pod", "big", {"labels": labels}, spec=pod_spec(3, schedulerName="yunikorn"))
    return [node("n"), obj("v1", "ConfigMap", "yunikorn-configs", data={"queues.yaml": text}), *victims, pod]


def repelled_reclaimer():
    api = "scheduling.volcano.sh/v1beta1"
    conf = "actions: allocate, reclaim\ntiers: [{plugins: [{name: gang}, {name: predicates}, {name: proportion}]}]"
    term = {"topologyKey": HOST, "labelSelector": {"matchLabels": {"app": "old"}}}
    affinity = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    objects = [node("n"), obj("v1", "ConfigMap", "volcano-scheduler-configmap", data={"volcano-scheduler.conf": conf})]
    for name in ("old", "new"):
        objects += [obj(api, "Queue", name, spec={}), obj(api, "PodGroup", name, spec={"queue": name, "minMember": 1})]
    old, new = ({"annotations": {"scheduling.k8s.io/group-name": n}, "labels": {"app": n}} for n in ("old", "new"))
    pod = obj("v1", "Pod", "p", new, spec=pod_spec(2, schedulerName="volcano", affinity=affinity))
    return [*objects, pod, *(bound(name, 2, old, schedulerName="volcano") for name in "ab")]


def hosts(*flavors):
    topology = kueue_object("Topology", "hosts", {"levels": [{"nodeLabel": HOST}]})
    flavor = {"nodeLabels": {"pool": "a"}, "topologyName": "hosts"}
    _, queue, local = queues(flavor=flavor)
    quotas = [{"name": name, "resources": [{"name": "cpu", "nominalQuota": 4}]} for name in flavors]
    queue["spec"]["resourceGroups"][0]["flavors"] = quotas
    return [node("n", pool="a"), topology, queue, local, *(kueue_object("ResourceFlavor", f, flavor) for f in flavors)]


def incomplete_slice():
    slices = {"kueue.x-k8s.io/podset-slice-required-topology": HOST, "kueue.x-k8s.io/podset-slice-size": "3"}
    return [*hosts("f"), job(pods=4, cpu=1, annotations=slices)]


def ray_cluster_without_room():
    workers = {"groupName": "w", "replicas": 2, "template": {"spec": pod_spec(2)}}
    spec = {"headGroupSpec": {"template": {"spec": pod_spec(1)}}, "workerGroupSpecs": [workers]}
    return [node("n"), *queues(), obj("ray.io/v1", "RayCluster", "r", {"labels": QUEUE_LABEL}, spec=spec)]


@pytest.mark.parametrize(
    ("objects", "image", "before", "after"),
    [
        (small_victims(), "yunikorn:scheduler-", "1.9.0", "1.10.0"),
        (repelled_reclaimer(), "vc-scheduler:v", "1.15.1", "1.15.2"),
        ([*hosts("f", "g"), job("a"), job("b")], "kueue:v", "0.17.8", "0.18.0"),
        (incomplete_slice(), "kueue:v", "0.19.5", "0.19.6"),
        (ray_cluster_without_room(), "kueue:v", "0.20.11", "0.21.0"),
    ],
    ids=["small victims", "repelled reclaimer", "overlapping flavors", "incomplete slice", "ready Ray head"],
)
def test_a_change_that_the_model_does_not_follow_is_a_doubt(file, objects, image, before, after):
    def subjects(release):
        caveats = gangproof.schedule(file(*objects, running(image + release))).caveats
        return {caveat.subject for caveat in caveats if caveat.gang} & {"release admits", "release blocks"}

    assert not subjects(before)
    assert subjects(after)


@pytest.mark.parametrize("objects", [[*hosts("f", "g"), job("a"), job("b")], incomplete_slice()])
def test_an_unknown_release_of_kueue_may_have_the_later_changes(file, objects):
    assert "release admits" in {caveat.subject for caveat in gangproof.schedule(file(*objects)).caveats}


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("command", ["schedule", "explain_pending", "place", "compare", "what_if"])
def test_no_version_of_ray_is_assumed_where_kube_scheduler_places_its_pods(file, command):
    ray_cluster = ray_cluster_without_room()[-1] | {"metadata": {"name": "r"}}
    question = {"add_nodes": {"n": 1}} if command == "what_if" else {}
    result = getattr(gangproof, command)(file(node("n"), ray_cluster), **question)
    assert result.release.system == "Ray"
    assert result.release.modelled not in str(result)

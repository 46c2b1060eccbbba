"""Defaults of API servers, admission controllers and stale objects. Expected values are model-labelled from source."""

import json

import pytest

from reference.cluster import GangState, ReasonCode
from reference.cluster.amounts import show
from reference.cluster.status import required_pods
from reference.framework import get_policy
from reference.manifests import ManifestError, load
from tests.helpers.reference.objects import YUNIKORN, group, groups, node
from tests.reference.manifests.test_live_states import APP, SPEC, TEMPLATE, stored

VOLCANO = "scheduling.volcano.sh/v1beta1"
QUEUE_NAME = "scheduling.volcano.sh/queue-name"
BESIDE_A_CACHE = {"labelSelector": {"matchLabels": {"app": "cache"}}, "topologyKey": "zone"}
ACL = "partitions: [{name: default, queues: [{name: root, queues: [{name: default, submitacl: '%s'}]}]}]"
GANG = {YUNIKORN + "task-groups": groups(group("w", 2, {"cpu": "1"})), YUNIKORN + "task-group-name": "w"}


def manifest(version, kind, name="w", annotations=None, **parts):
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, "annotations": annotations}, **parts}


def template(annotations=None, labels=None, **spec):
    return {"metadata": {"annotations": annotations, "labels": labels}, "spec": SPEC | spec}


def job(*args, **spec):
    return manifest(
        "batch/v1", "Job", spec={"parallelism": 2, "template": template(*args, restartPolicy="Never", **spec)}
    )


def volcano_job(task=None, **spec):
    tasks = [{"name": "t", "replicas": 4, **TEMPLATE, **(task or {})}]
    return manifest("batch.volcano.sh/v1alpha1", "Job", spec={"tasks": tasks, **spec})


def live_pod(name, annotations=None, labels=None, **spec):
    pod = stored("v1", "Pod", name, labels=labels or {}, spec=SPEC | spec, status={})
    pod["metadata"]["annotations"] = annotations
    return pod


def subjects(result):
    return {each.subject for each in result.cluster.caveats}


@pytest.mark.parametrize(("fewest", "minimum"), [(None, 2), (0, 2), (2, 4)])
def test_min_partitions_is_zero_by_default(fewest, minimum, load_objects):
    policy = {"totalPartitions": 2, "partitionSize": 2, "minPartitions": fewest}
    [gang] = load_objects(node(), volcano_job({"partitionPolicy": policy}, minAvailable=2)).cluster.applications
    assert required_pods(gang) == minimum


def test_a_sub_group_policy_applies_to_the_pods_that_it_selects(load_objects):
    policy = {"subGroupSize": 2, "minSubGroups": 0, "labelSelector": {"matchLabels": {"role": "w"}}}
    pod_group = stored(VOLCANO, "PodGroup", "g", spec={"minMember": 5, "subGroupPolicy": [policy]})
    pods = [
        live_pod(f"p{i}", {"scheduling.k8s.io/group-name": "g", "volcano.sh/task-spec": role}, {"role": role})
        for i, role in enumerate("mwwww")
    ]
    [gang] = load_objects(node(), pod_group, *pods).cluster.applications
    assert ([each.max_pods for each in gang.task_groups], required_pods(gang)) == ([1, 2, 2], 5)


def test_a_pod_group_that_expects_no_pods_does_not_wait(load_objects):
    [status] = load_objects(node(), stored(VOLCANO, "PodGroup", "g", spec={"queue": "default"})).cluster.statuses
    assert status.state is GangState.FINISHED


@pytest.mark.parametrize(("policy", "holds"), [(None, [ReasonCode.SHORT_OF_PODS]), ("Parallel", [])])
def test_a_stateful_set_that_starts_in_order_cannot_be_a_gang(policy, holds, load_objects):
    spec = {**APP, "replicas": 3, "podManagementPolicy": policy, "template": template(schedulerName="volcano")}
    stateful = manifest("apps/v1", "StatefulSet", "w", {"scheduling.volcano.sh/group-min-member": "3"}, spec=spec)
    assert [each.code for each in load_objects(node(), stateful).cluster.on_hold().values()] == holds


@pytest.mark.parametrize(("on_pods", "queue"), [(True, "root.q"), (False, "root.default")])
def test_volcano_takes_the_queue_of_a_deployment_from_its_pods(on_pods, queue, load_objects):
    pods = template({QUEUE_NAME: "q"} if on_pods else None, APP["selector"]["matchLabels"], schedulerName="volcano")
    spec = {**APP, "template": pods}
    deployment = manifest("apps/v1", "Deployment", "w", {QUEUE_NAME: "q"}, spec=spec)
    result = load_objects(node(), manifest(VOLCANO, "Queue", "q"), deployment)
    assert (result.cluster.applications[0].queue, bool(result.findings)) == (queue, not on_pods)


def test_a_volcano_job_for_the_default_scheduler_is_no_gang(load_objects):
    [gang] = load_objects(node(), volcano_job(schedulerName="default-scheduler")).cluster.applications
    assert not gang.is_gang


@pytest.mark.parametrize(
    "bad",
    [
        stored(VOLCANO, "Queue", "q", spec={"parent": "q"}),
        stored("topology.volcano.sh/v1alpha1", "HyperNode", "h", spec={"tier": 1, "members": [{"type": "Rack"}]}),
        stored("policy/v1", "PodDisruptionBudget", "b", spec={"selector": {}, "minAvailable": "some"}),
        stored("scheduling.k8s.io/v1", "PriorityClass", "c"),
        stored("v1", "Node", "new", status={}),
    ],
    ids=lambda each: each["kind"],
)
def test_one_bad_live_object_is_a_finding(bad, load_objects):
    result = load_objects(node(), stored(VOLCANO, "Queue", "default"), bad, volcano_job())
    assert [each.place.where.partition(".")[0] for each in result.findings] == ["items[2]"]
    assert [each.name for each in result.cluster.applications] == ["default/w"]


def test_a_gang_in_an_unreadable_queue_is_undecided(load_objects):
    queues = stored(VOLCANO, "Queue", "default"), stored(VOLCANO, "Queue", "q", spec={"weight": "heavy"})
    holds = load_objects(node(), *queues, volcano_job(queue="q")).cluster.on_hold()
    assert [each.code for each in holds.values()] == [ReasonCode.UNSUPPORTED]


def test_a_maximum_that_the_scheduler_ignores_is_a_caveat(load_objects):
    queue = manifest(VOLCANO, "Queue", "q", spec={"capability": {"pods": 1}})
    assert "unenforced maximum" in subjects(load_objects(node(), queue))
    queues = "partitions: [{name: default, queues: [{name: a, resources: {max: {cpu: 1}}}]}]"
    assert "unenforced maximum" in subjects(load_objects(node(), queues=queues))


@pytest.mark.parametrize("priority", [0, 1])
def test_a_waiting_pod_of_kube_scheduler_may_preempt_a_gang(priority, load_objects):
    bound = live_pod("a", nodeName="n1", schedulerName="volcano")
    other = live_pod("b", schedulerName="default-scheduler", priority=priority)
    assert ("foreign preemptor" in subjects(load_objects(node(), bound, other))) == bool(priority)


def test_a_bound_pod_with_an_unknown_rule_still_takes_room(load_objects):
    result = load_objects(node(), live_pod("p", nodeName="n1", tolerations=[{"key": "k", "operator": "Gt"}]))
    assert result.cluster.nodes[0].occupied["vcore"] == 1000
    assert "unreadable object" in subjects(result)


@pytest.mark.parametrize(("namespace", "is_partial"), [("ml", True), ("kube-system", False)])
def test_real_nodes_without_system_pods_are_a_caveat(namespace, is_partial, load_objects):
    real, pod = node(), live_pod("p", nodeName="n1")
    real["status"]["nodeInfo"] = {"bootID": "1"}
    pod["metadata"]["namespace"] = namespace
    assert ("missing pods" in subjects(load_objects(real, pod))) == is_partial


@pytest.mark.parametrize("order", [1, -1])
def test_a_manifest_replaces_a_live_queue(order, load_objects):
    live = stored(VOLCANO, "Queue", "q", spec={"capability": {"cpu": 1}})
    edited = manifest(VOLCANO, "Queue", "q", spec={"capability": {"cpu": 5}})
    assert load_objects(node(), *[live, edited][::order]).cluster.queues.find("root.q").maximum["vcore"] == 5000


def test_a_queues_yaml_replaces_the_live_one(load_objects):
    live = stored("v1", "ConfigMap", "yunikorn-configs", data={"queues.yaml": ACL % "*"})
    edited = json.dumps({"queues.yaml": (ACL % "*").replace("{name: default, sub", "{name: new, sub")})
    assert load_objects(node(), live, queues=edited).cluster.queues.find("root.new")


def test_yunikorn_takes_an_exported_template(load_objects):
    assert load_objects(node(), job(GANG, schedulerName="default-scheduler")).cluster.system == "yunikorn"


@pytest.mark.parametrize(
    ("option", "value", "system"),
    [("process", "^spark$", "kubernetes"), ("process", "^a$, ^def", "yunikorn"), ("bypass", "^def", "kubernetes")],
)
def test_the_admission_controller_filters_namespaces(option, value, system, load_objects):
    data = {"queues.yaml": ACL % "*", f"admissionController.filtering.{option}Namespaces": value}
    assert (
        load_objects(node(), manifest("v1", "ConfigMap", "yunikorn-configs", data=data), job()).cluster.system == system
    )


def test_the_policy_group_names_the_queue_file(load_objects):
    data = {"service.policyGroup": "prod", "prod.yaml": (ACL % "*").replace("{name: default, sub", "{name: p, sub")}
    assert load_objects(node(), manifest("v1", "ConfigMap", "yunikorn-configs", data=data)).cluster.queues.find(
        "root.p"
    )


@pytest.mark.parametrize(("user", "is_rejected"), [(None, False), ("bob", True), ("ann", False)])
def test_acls_do_not_reject_an_unknown_submitter(user, is_rejected, load_objects):
    result = load_objects(node(), job(GANG, {YUNIKORN + "username": user}), queues=ACL % "ann")
    assert (bool(result.cluster.on_hold()), YUNIKORN + "username" in subjects(result)) == (is_rejected, user is None)


def test_placeholders_keep_what_admission_has_added(load_objects):
    flag, toleration = {f"internal.{YUNIKORN}placeholder": "true"}, {"key": "gpu", "operator": "Exists"}
    common = {"labels": {"applicationId": "a"}, "schedulerName": "yunikorn"}
    pods = live_pod("p", GANG, **common), live_pod("ph", GANG | flag, tolerations=[toleration], **common)
    [gang] = load_objects(node(), *pods).cluster.applications
    assert [each.key for each in gang.task_groups[0].constraints.tolerations] == ["gpu"]


def test_limit_ranges_and_quotas_apply_to_placeholders(load_objects):
    def with_limit(**rule):
        limit = manifest("v1", "LimitRange", spec={"limits": [{"type": "Container", **rule}]})
        return load_objects(node(), limit, job(GANG, containers=[{"resources": {"limits": {"cpu": "500m"}}}])).cluster

    assert with_limit(default={"memory": "4Gi"}).applications[0].placeholder_ask["memory"] == 8 * 2**30
    assert [each.is_gang for each in with_limit(max={"cpu": "500m"}).applications] == [False, False]
    for cpu, has_room in ((4, True), (3, False)):
        quota = manifest("v1", "ResourceQuota", spec={"hard": {"requests.cpu": cpu}})
        assert ("ResourceQuota" not in subjects(load_objects(node(), quota, job(GANG)))) == has_room


def test_pods_with_invalid_task_groups_are_charged_to_their_queue(load_objects):
    invalid = {YUNIKORN + "task-groups": groups(group(members="2"))}
    result = load_objects(node(), live_pod("p", invalid, {"applicationId": "a"}, nodeName="n1"))
    assert ([each.queue for each in result.cluster.running], len(result.findings)) == (["root.default"], 1)


JOB = """{kind: Job, metadata: {name: j, labels: {app: a, app: a}}, spec: {suspend: %s, template: {spec: {containers: [
  {image: a, image: b, resources: {requests: {cpu: 1%s}}}]}}}}"""


def test_yaml_is_read_as_kubectl_reads_it(write):
    for word, holds in (("yes", 1), ("Off", 0)):
        assert len(load(write("a.yaml", JOB % (word, "")), require_nodes=False).cluster.on_hold()) == holds
    for parts in (("'yes'", ""), ("no", ", cpu: 2")):
        with pytest.raises(ManifestError):
            load(write("a.yaml", JOB % parts), require_nodes=False)


@pytest.mark.parametrize(("created", "queue"), [("00:00:20", "root.old"), ("00:00:31", "root.new")])
def test_yunikorn_forgets_an_application_that_has_ended(created, queue, load_objects):
    old, new = (live_pod(name, None, {"applicationId": "a", "queue": name}) for name in ("old", "new"))
    old["status"]["phase"], new["metadata"]["creationTimestamp"] = "Succeeded", f"2026-01-01T{created}Z"
    queues = "partitions: [{name: default, queues: [{name: old}, {name: new}]}]"
    assert [each.queue for each in load_objects(node(), old, new, queues=queues).cluster.applications] == [queue]


def test_a_job_that_joins_a_running_application_loses_its_task_groups(load_objects):
    result = load_objects(node(), live_pod("web", nodeName="n1", schedulerName="yunikorn"), job(GANG))
    assert ([each.is_gang for each in result.cluster.applications], len(result.findings)) == ([False, False], 1)


@pytest.mark.parametrize(
    "misplaced",
    [
        job(None, {"applicationId": "a"}) | {"metadata": {"name": "w", "annotations": GANG}},
        job({YUNIKORN + "task-groups": GANG[YUNIKORN + "task-groups"]}),
        job({"scheduling.volcano.sh/group-min-member": "2"}, schedulerName="volcano"),
    ],
)
def test_gang_settings_without_effect_are_findings(misplaced, load_objects):
    assert len(load_objects(node(), misplaced).findings) == 1


def test_a_pod_group_runs_in_a_parent_queue_under_proportion(load_objects):
    queues = stored(VOLCANO, "Queue", "top"), stored(VOLCANO, "Queue", "leaf", spec={"parent": "top"})
    pod = live_pod("p", {QUEUE_NAME: "top"}, schedulerName="volcano")
    assert [each.queue for each in load_objects(node(), *queues, pod).cluster.applications] == ["root.top"]


def test_a_resource_that_an_elastic_quota_omits_is_zero(load_objects):
    quota = manifest("scheduling.x-k8s.io/v1alpha1", "ElasticQuota", spec={"min": {"a/b": 1}, "max": {"a/b": 2}})
    queues = load_objects(node(), quota, job()).cluster.queues
    assert dict(queues.effective_maximum("root.elastic.default")) == {"a/b": 1, "vcore": 0}


@pytest.mark.parametrize("pool", [None, "a"])
def test_kai_keeps_a_gang_in_its_node_pool(pool, load_objects):
    pooled, label = node("a"), "kai.scheduler/node-pool"
    pooled["metadata"]["labels"] = {label: "a"}
    cluster = load_objects(node(), pooled, live_pod("p", None, {label: pool}, schedulerName="kai-scheduler")).cluster
    rules = cluster.applications[0].task_groups[0].constraints
    assert [each.name for each in cluster.nodes if each.admits(rules)] == [pool or "n1"]


@pytest.mark.parametrize(("label", "is_tolerated"), [("cloud.google.com/gke-nodepool", True), ("rack", False)])
def test_managed_clusters_tolerate_the_taint_of_a_requested_resource(label, is_tolerated, load_objects):
    tainted = node() | {"spec": {"taints": [{"key": "nvidia.com/gpu", "effect": "NoSchedule"}]}}
    tainted["metadata"]["labels"] = {label: "x"}
    result = load_objects(tainted, job(containers=[{"resources": {"limits": {"nvidia.com/gpu": 1}}}]))
    assert result.cluster.nodes[0].admits(result.cluster.applications[0].task_groups[0].constraints) == is_tolerated
    assert ("ExtendedResourceToleration" in subjects(result)) != is_tolerated


def test_the_min_count_of_a_job_is_its_parallelism(load_objects):
    spec = {"parallelism": 4, "completions": 2, "scheduling": {"schedulingPolicy": {"gang": {}}}, **TEMPLATE}
    [hold] = load_objects(node(), manifest("batch/v1", "Job", spec=spec)).cluster.on_hold().values()
    assert (hold.details["needed"], hold.details["limit"]) == (4, 2)
    cron = manifest("batch/v1", "CronJob", spec={"jobTemplate": {"spec": spec}})
    assert [each.is_gang for each in load_objects(node(), cron).cluster.applications] == [False]


def test_a_priority_class_that_a_live_cluster_lacks_stops_new_pods(load_objects):
    known = stored("scheduling.k8s.io/v1", "PriorityClass", "high", value=1)
    holds = load_objects(node(), known, job(priorityClassName="hihg")).cluster.on_hold()
    assert [each.code for each in holds.values()] == [ReasonCode.MISSING_OBJECT]


def test_a_rest_dump_and_kubectl_output_describe_the_same_node(write):
    dumped = [{"nodeID": "n1", "capacity": {"vcore": 8000}, "occupied": {"vcore": 1000}, "schedulable": True}]
    objects = [node() | {"spec": {"unschedulable": True}}, live_pod("p", nodeName="n1")]
    files = write("n.json", dumped), write("k.json", objects), write("q.yaml", ACL % "*")
    [merged] = load(files).cluster.nodes
    assert (merged.occupied["vcore"], merged.schedulable) == (1000, False)


def test_a_live_ray_cluster_is_placed_by_kube_scheduler(load_objects):
    cluster = stored("ray.io/v1", "RayCluster", "r", spec={"headGroupSpec": TEMPLATE})
    assert load_objects(node(), cluster).cluster.system == "kubernetes"


def test_a_count_may_end_in_point_zero(load_objects, refuse):
    assert load_objects(node(), volcano_job({"replicas": 2.0})).cluster.applications[0].members == 2
    assert refuse(node(), volcano_job({"replicas": 2.5})).where.endswith("replicas")


def test_a_folder_may_hold_helm_values_and_variables(write):
    write("repo/a.json", [node(), volcano_job()])
    write("repo/kafka.yaml", "partitions: 3")
    write("repo/collector.yaml", "kind: Deployment\nreplicaCount: 1")
    variable = write("repo/b.json", manifest("apps/v1", "Deployment", "d", spec={**APP, "replicas": "${N}"}))
    result = load(variable.parent)
    assert ([each.name for each in result.cluster.applications], len(result.findings)) == (["default/w"], 1)
    with pytest.raises(ManifestError, match="replicas"):
        load(variable, require_nodes=False)


def test_the_last_of_a_repeated_spark_setting_wins(write):
    conf = "{spark.executor.instances: '1', spark.executor.instances: '3'}"
    app = write("a.yaml", f"kind: SparkApplication\nmetadata: {{name: s}}\nspec: {{sparkConf: {conf}}}")
    assert load(app, require_nodes=False).cluster.applications[0].members == 4


def test_a_generated_name_does_not_depend_on_other_objects(load_objects):
    generated = job() | {"metadata": {"generateName": "j-"}}
    for others in ((), (node("n2"),)):
        assert list(load_objects(node(), *others, generated, generated).cluster.gangs()) == [
            "default/j-1",
            "default/j-2",
        ]


def test_a_folder_may_hold_the_data_of_the_config_map(write):
    write("repo/config.json", {"queues.yaml": (ACL % "*").replace("{name: default, sub", "{name: q, sub")})
    assert load(write("repo/n.json", node()).parent).cluster.queues.find("root.q")


def test_a_queue_that_depends_on_the_submitter_is_undecided(load_objects):
    queues = "partitions: [{name: default, placementrules: [{name: user}], queues: [{name: ann}]}]"
    assert [each.code for each in load_objects(node(), job(GANG), queues=queues).cluster.on_hold().values()] == [
        ReasonCode.UNSUPPORTED
    ]


@pytest.mark.parametrize(("owner", "is_noted"), [("DaemonSet", True), ("Job", False)])
def test_a_waiting_service_of_another_scheduler_is_a_caveat(owner, is_noted, load_objects):
    other = live_pod("b", schedulerName="default-scheduler")
    other["metadata"]["ownerReferences"] = [{"kind": owner, "name": "o"}]
    assert ("foreign service" in subjects(load_objects(node(), volcano_job(), other))) == is_noted


@pytest.mark.parametrize(
    ("tolerations", "is_noted"),
    [([], True), ([{"key": "k", "tolerationSeconds": 300}], True), ([{"key": "k"}], False)],
)
def test_a_no_execute_taint_under_a_gang_is_a_caveat(tolerations, is_noted, load_objects):
    tainted = node() | {"spec": {"taints": [{"key": "k", "effect": "NoExecute"}]}}
    spec = {"schedulerName": "volcano", "nodeName": "n1", "tolerations": tolerations}
    pods = [live_pod(name, {"scheduling.k8s.io/group-name": "g"}, **spec) for name in "ab"]
    pod_group = stored(VOLCANO, "PodGroup", "g", spec={"minMember": 2})
    assert ("tolerationSeconds" in subjects(load_objects(tainted, pod_group, *pods))) == is_noted


def test_a_pod_manifest_that_no_rule_places_may_have_another_submitter(load_objects):
    queues = "partitions: [{name: default, placementrules: [{name: user}], queues: [{name: root, submitacl: '*'}]}]"
    pod = manifest("v1", "Pod", spec=SPEC | {"schedulerName": "yunikorn"})
    assert any("user" in each for each in subjects(load_objects(node(), pod, queues=queues)))


@pytest.mark.parametrize("policy", ["yunikorn", "yunikorn-current"])
def test_yunikorn_says_cpu_on_the_cluster_of_another_system(policy, load_objects):
    [reason] = get_policy(policy).run(load_objects(node(cpu="3"), volcano_job()).cluster).placement.pending.values()
    assert "cpu" in reason
    assert "vcore" not in reason


@pytest.mark.parametrize(("amount", "text"), [(2 * 10**9, "2G"), (2048 * 10**6, "2048M"), (1000 * 2**20, "1000Mi")])
def test_memory_is_shown_in_the_unit_that_it_was_written_in(amount, text):
    assert show("memory", amount) == text


def test_two_files_may_hold_the_same_object(write):
    paths = [write(name, {"kind": "List", "items": [node(), volcano_job()]}) for name in ("a.json", "b.json")]
    cluster = load(paths).cluster
    assert (len(cluster.nodes), len(cluster.applications)) == (1, 1)


@pytest.mark.parametrize(
    "rules",
    [
        {"nodeSelector": {"pool": "gpu"}},
        {"affinity": {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [BESIDE_A_CACHE]}}},
        {"containers": [SPEC["containers"][0] | {"ports": [{"containerPort": 80, "hostPort": 80}]}]},
    ],
)
def test_a_yunikorn_gang_does_not_run_if_its_real_pods_fit_no_node(rules, load_objects):
    cluster = load_objects(node(), job(GANG, schedulerName="yunikorn", **rules)).cluster
    placement = get_policy("yunikorn-current").run(cluster).placement
    assert (len(placement.admitted), len(placement.pending)) == (0, 1)


@pytest.mark.parametrize(("namespace", "is_held"), [("ml", True), ("kube-system", False)])
def test_kueue_may_manage_jobs_without_a_queue_label(namespace, is_held, load_objects):
    text = "{apiVersion: config.kueue.x-k8s.io/v1beta2, manageJobsWithoutQueueName: true}"
    config = manifest("v1", "ConfigMap", data={"controller_manager_config.yaml": text})
    new = job() | {"metadata": {"name": "w", "namespace": namespace}}
    holds = load_objects(node(), config, new).cluster.on_hold()
    assert [each.code for each in holds.values()] == [ReasonCode.MISSING_QUEUE] * is_held


def test_a_namespace_changes_or_refuses_new_pods(load_objects):
    def cluster_with(annotations=None, **parts):
        return load_objects(node(), manifest("v1", "Namespace", "default", annotations, **parts), volcano_job()).cluster

    [gang] = cluster_with({"openshift.io/node-selector": "a=b, c=d"}).applications
    assert gang.task_groups[0].constraints.node_selector == (("a", "b"), ("c", "d"))
    assert cluster_with(status={"phase": "Terminating"}).on_hold()["default/w"].code is ReasonCode.REJECTED
    assert "sidecar injection" in {each.subject for each in cluster_with({"linkerd.io/inject": "enabled"}).caveats}


def test_a_pod_group_of_the_old_api_group_is_read(load_objects):
    pod_group = manifest("scheduling.sigs.k8s.io/v1alpha1", "PodGroup", "g", spec={"minMember": 2})
    pods = [live_pod(name, labels={"pod-group.scheduling.sigs.k8s.io": "g"}) for name in "ab"]
    [gang] = load_objects(node(), pod_group, *pods).cluster.applications
    assert required_pods(gang) == 2


def test_a_volcano_queue_with_weight_0_has_weight_1(load_objects):
    cluster = load_objects(node(), manifest(VOLCANO, "Queue", "q", spec={"weight": 0})).cluster
    assert cluster.queues.find("root.q").weight == 1


@pytest.mark.parametrize("priority", [50, 100])
def test_kai_may_evict_a_preemptible_pod(priority, load_objects):
    bound = live_pod("a", nodeName="n1", schedulerName="kai-scheduler", priority=priority)
    result = load_objects(node(), bound, live_pod("b", schedulerName="kai-scheduler"))
    assert ("preemption" in subjects(result)) == (priority < 100)

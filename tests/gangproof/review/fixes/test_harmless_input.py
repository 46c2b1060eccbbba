"""Objects and files that often lie beside the manifests of a gang."""

import json

import pytest

import gangproof
from gangproof.analysis.editing.source import Source
from gangproof.cli import run
from gangproof.inputs.loading import is_ray_input
from gangproof.review.whatif.changes import changed
from reference.errors import InputError
from reference.manifests import load
from tests.helpers.gangproof.fix_objects import job, node, obj, pod, pod_spec, saved, stored, volcano_job, volcano_queue

NODES = [node(4), node(4, "n2", {"disk": "ssd"}), volcano_queue("default")]
OWNED = {"ownerReferences": [{"kind": "DaemonSet", "name": "logs", "controller": True}]}
AGENT = pod("logs-x", "default-scheduler", OWNED, nodeName="n1")


def daemon_set(cpu=1, **more):
    return obj("apps/v1", "DaemonSet", "logs", spec={"template": {"spec": pod_spec(cpu, **more)}})


@pytest.mark.parametrize(
    ("objects", "used", "is_in_doubt"),
    [
        ([daemon_set()], [1000, 1000], False),
        ([daemon_set(nodeSelector={"disk": "ssd"})], [0, 1000], False),
        ([daemon_set(), AGENT], [1000, 1000], False),
        ([daemon_set(), node(4, "n3", unschedulable=True)], [1000, 1000, 1000], False),
        ([daemon_set(), node(4, "n3", taints=[{"key": "a", "effect": "NoSchedule"}])], [1000, 1000, 0], False),
        ([daemon_set(2), AGENT], [1000, 2000], True),
        ([daemon_set(5)], [0, 0], False),
        ([daemon_set(5, nodeName="n1")], [0, 0], True),
        ([daemon_set("${CPU}")], [0, 0], True),
    ],
)
def test_a_daemon_set_takes_its_room(objects, used, is_in_doubt, tmp_path):
    cluster = load(saved(tmp_path, [*NODES, *objects, volcano_job("x", 1)])).cluster
    assert [each.occupied.amount("vcore") for each in cluster.nodes] == used
    assert any(each.subject == "DaemonSet" for each in cluster.caveats) == is_in_doubt


@pytest.mark.parametrize(("pods", "outlooks"), [(6, []), (7, ["never"])])
def test_a_gang_gets_what_a_daemon_set_leaves(pods, outlooks, tmp_path):
    report = gangproof.explain_pending(saved(tmp_path, [*NODES, daemon_set(), volcano_job("x", pods)]))
    assert [each.outlook.value for each in report.pending] == outlooks


@pytest.mark.parametrize(("cpu", "outlook"), [("100m", "unknown"), (1, "never"), (2, "unknown")])
def test_a_replaced_daemon_may_leave_room(cpu, outlook, tmp_path):
    """The controller deletes the old pod first, so the gang can get the node even before a larger one."""
    agent = stored(pod("logs-x", "default-scheduler", OWNED, nodeName="n1")) | {"status": {"phase": "Running"}}
    objects = [node(4), volcano_queue("default"), agent, daemon_set(cpu), volcano_job("x", 1, cpu="3500m")]
    assert [each.outlook.value for each in gangproof.explain_pending(saved(tmp_path, objects)).pending] == [outlook]


def test_a_new_daemon_goes_with_its_node(tmp_path):
    source = Source.read([str(saved(tmp_path, [*NODES, daemon_set(), volcano_job("x", 1)]))])
    after = changed(source, [], [], {}, ["n1"], None)
    assert (after.requeued, after.lost, [each.node for each in after.cluster.foreign]) == ((), (), ["n2"])


@pytest.mark.parametrize(("pods", "starts"), [(6, True), (7, False)])
def test_what_if_applies_a_daemon_set(pods, starts, tmp_path):
    (tmp_path / "agent.json").write_text(json.dumps(daemon_set()))
    path = saved(tmp_path, [*NODES, volcano_job("x", pods)])
    answer = gangproof.to_json(gangproof.what_if(path, patches=[str(tmp_path / "agent.json")], gangs=["x"]))
    [gang] = answer["gangs"]
    assert ((gang["pending"] or {}).get("outlook"), answer["unanswered"]) == (None if starts else "never", [])


def test_a_pod_cannot_ask_for_a_gpu_beside_its_containers(tmp_path):
    own = job("x", 1, schedulerName="volcano", resources={"limits": {"nvidia.com/gpu": 1}, "requests": {"cpu": 3}})
    path = saved(tmp_path, [*NODES, own])
    assert dict(load(path).cluster.applications[0].task_groups[0].min_resource) == {"vcore": 3000}
    [pending] = gangproof.explain_pending(path).pending
    assert (pending.outlook.value, "nvidia.com/gpu" in pending.reason) == ("unknown", True)


def test_a_knative_service_is_reported(tmp_path):
    service = obj("serving.knative.dev/v1", "Service", "llm", spec={"template": {"spec": pod_spec()}})
    assert load(saved(tmp_path, [*NODES, service])).cluster.unread_work == ("Service",)


@pytest.mark.parametrize(
    "content",
    [
        {"properties": {"requests": {"type": "object"}}},
        {"$schema": "", "requests": []},
        {"title": "GPUs", "widgets": [{"requests": [{"q": "avg:gpu"}]}]},
        {"version": 4, "resources": [{"instances": [{}]}]},
    ],
)
def test_a_schema_is_not_ray_input(content, tmp_path):
    (tmp_path / "values.schema.json").write_text(json.dumps(content))
    assert not is_ray_input([str(tmp_path)])


def test_a_custom_scheduler_name(tmp_path):
    def cluster(name, **names):
        config = obj("v1", "ConfigMap", "gangproof-schedulers", data=names)
        return load(saved(tmp_path, [*NODES, job("x", 2, schedulerName=name), config])).cluster

    assert cluster("night", night="volcano") == cluster("volcano") != cluster("night")
    with pytest.raises(InputError, match="vulcan"):
        cluster("night", night="vulcan")


STATUS = """======== Autoscaler status: 2027-01-05 10:00:00.000000 ========
Active:
 2 box
Idle:
Pending:
Recent failures:
Total Usage:
From request_resources:
Pending Demands:
 {'CPU': 4.0} * COUNT (STRICT_SPREAD): 1+ pending placement groups
Node: a (box)
 Usage:
  0.0/8.0 CPU
 Activity:
Node: b (box)
 Usage:
  6.0/8.0 CPU
 Activity:
"""


@pytest.mark.parametrize(("count", "may_start"), [(2, True), (3, False)])
def test_ray_status_alone_is_a_cluster_of_fixed_size(count, may_start, tmp_path):
    (file := tmp_path / "status.txt").write_text(STATUS.replace("COUNT", str(count)))
    report = gangproof.explain_pending(file)
    assert ([each.outlook.value == "wait" for each in report.pending], report.to_launch) == ([may_start], ())
    assert run(["review", str(file), "--json"]) != 2
    assert not any(word in each.reason for each in report.pending for word in ("max_workers", "InTree"))
    assert not gangproof.lint(file).findings


@pytest.mark.parametrize(("cores", "pending"), [(1, 0), (9, 1)])
def test_the_name_of_a_spark_application_stands_for_its_pods(cores, pending, tmp_path):
    role = {"cores": 1, "memory": "1g", "schedulerName": "yunikorn"}
    spec = {"type": "Scala", "mode": "cluster", "driver": role, "executor": role | {"cores": cores, "instances": 2}}
    path = saved(tmp_path, [node(8), obj("sparkoperator.k8s.io/v1beta2", "SparkApplication", "sum", spec=spec)])
    report = gangproof.explain_pending(path, "sum")
    assert ["executor" in each.gang for each in report.pending] == [True] * pending
    assert len(gangproof.what_if(path, gangs=["sum"]).gangs) == 3


@pytest.mark.parametrize(
    ("place", "key", "is_live"),
    [
        ("job", "restartPolicy", False),
        ("job", "paralelism", False),
        ("pod", "backoffLimit", False),
        ("pod", "nodeselector", False),
        ("pod", "volumeMounts", False),
        ("template", "nodeSelector", False),
        ("container", "nodeSelector", False),
        ("resources", "nvidia.com/gpu", False),
        ("pod", "futureRule", False),
        ("pod", "schedulingGatesPolicy", False),
        ("job", "restartPolicy", True),
        ("container", "nodeSelector", True),
    ],
)
def test_a_field_that_the_api_server_drops_or_refuses_puts_the_start_in_doubt(place, key, is_live, tmp_path):
    own = job("x", 1, schedulerName="volcano")
    template = own["spec"]["template"]
    [container] = template["spec"]["containers"]
    places = {"job": own["spec"], "template": template, "pod": template["spec"], "container": container}
    places.get(place, container["resources"])[key] = {"disk": "none"}
    path = saved(tmp_path, [*NODES, stored(own) if is_live else own])
    assert list(gangproof.explain_pending(path).doubts) == ["default/x"]
    assert [each for each in load(path).warnings if key in each.message]


def test_a_newer_field_in_a_part_of_a_live_container_that_places_no_pod_is_no_doubt(tmp_path):
    own = job("x", 1, schedulerName="volcano")
    own["spec"]["template"]["spec"]["containers"][0]["securityContext"] = {"futureSandbox": True}
    assert gangproof.explain_pending(saved(tmp_path, [*NODES, stored(own)])).starting == ("default/x",)


def test_an_annotation_that_only_scores_leaves_the_answer_decided(tmp_path):
    own = volcano_job("x", 2)
    own["metadata"]["annotations"] = {"volcano.sh/task-topology-anti-affinity": "w"}
    assert gangproof.explain_pending(saved(tmp_path, [*NODES, own])).starting == ("default/x",)


@pytest.mark.parametrize(("other", "is_decided"), [("Secret", True), ("Notebook", False)])
def test_skipped_work_may_be_waiting(other, is_decided, tmp_path):
    skipped = obj("example.com/v1", other, "n", spec={"template": {"spec": pod_spec()}})
    assert gangproof.explain_pending(saved(tmp_path, [*NODES, skipped])).is_decided == is_decided


def test_the_submitter_of_a_ray_job_is_no_rival_of_its_cluster(tmp_path):
    head = {"template": {"spec": pod_spec(schedulerName="volcano")}}
    own = obj("ray.io/v1", "RayJob", "r", spec={"rayClusterSpec": {"headGroupSpec": head}})
    report = gangproof.explain_pending(saved(tmp_path, [*NODES, own]))
    assert report.starting
    assert not report.pending


@pytest.mark.parametrize(("scheduler", "queue"), [("runai-scheduler", "team"), ("kai-scheduler", "default-queue")])
def test_a_namespace_of_run_ai_names_the_project(scheduler, queue, tmp_path):
    cluster = load(saved(tmp_path, [node(4), pod("p", scheduler, {"namespace": "runai-team"})])).cluster
    assert [each.queue for each in cluster.applications] == [f"root.{queue}"]


def test_a_list_may_be_repeated_if_it_is_equal(tmp_path):
    text = "kind: Pod\nmetadata: {name: p}\nspec:\n  containers: [{name: c}]\n  containers:\n  - name: NAME\n"
    (file := tmp_path / "pod.yaml").write_text(text.replace("NAME", "c"))
    assert len(load([saved(tmp_path, NODES), file]).cluster.applications) == 1
    file.write_text(text.replace("NAME", "d"))
    with pytest.raises(InputError, match="twice"):
        load(file)


def test_a_job_is_submitted_with_the_manifest_of_its_bound_claim(tmp_path):
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    bound = obj("v1", "PersistentVolumeClaim", "data", spec=claim | {"volumeName": "v"}, status={"phase": "Bound"})
    on_ssd = {"nodeSelectorTerms": [{"matchExpressions": [{"key": "disk", "operator": "In", "values": ["ssd"]}]}]}
    volume = obj("v1", "PersistentVolume", "v", spec={"local": {"path": "/d"}, "nodeAffinity": {"required": on_ssd}})
    own = volcano_job("x", 1, volumes=[{"name": "d", "persistentVolumeClaim": {"claimName": "data"}}])
    (file := tmp_path / "job.json").write_text(
        json.dumps([obj("v1", "PersistentVolumeClaim", "data", spec=claim), own])
    )
    path = saved(tmp_path, [*NODES, stored(bound), stored(volume)])
    [gang] = gangproof.to_json(gangproof.what_if(path, submit=[str(file)]))["gangs"]
    assert (gang["starts"], gang["nodes"]) == (True, ["n2"])

"""Answers that depend on controllers, admission and time. Each follows from the manifests by reasoning."""

import json
import re

import pytest

from gangproof import explain_pending, schedule, simulate_cluster, to_json
from gangproof.analysis.diagnosis import Outlook
from gangproof.analysis.profiles.registry import scheduler_of
from gangproof.analysis.verification import Question, verify
from gangproof.review.build import review
from reference.cluster import Reason
from reference.dynamics import Model
from reference.manifests import load
from reference.manifests.native.write import to_native
from tests.helpers.gangproof.lost_pod_objects import kueue_queues
from tests.helpers.gangproof.review_objects import VOLCANO, node, obj, queue, resource_quota, written, yunikorn_conf
from tests.helpers.gangproof.shortcuts import find_fixes
from tests.helpers.gangproof.workload_objects import CLASSES, job, outlooks, service, spec

STORED = {"creationTimestamp": "2026-01-31T12:00:00Z", "resourceVersion": "1", "uid": "u"}
YUNIKORN = "yunikorn.apache.org/"


def owned(owner, name, labels, pod, *, is_bound=True, annotations=None):
    owners = [{key: owner[key] for key in ("apiVersion", "kind")} | {"name": owner["metadata"]["name"]}]
    metadata = {"labels": labels, "annotations": annotations or {}, "ownerReferences": owners}
    return obj("v1", "Pod", name, metadata, spec={**pod, **({"nodeName": "n1"} if is_bound else {})})


def running(owner, bound):
    name, template = owner["metadata"]["name"], owner["spec"]["template"]
    labels, notes = (
        {"job-name": name, **template["metadata"].get("labels", {})},
        template["metadata"].get("annotations"),
    )
    pods = range(owner["spec"]["parallelism"])
    return [
        owner,
        *(owned(owner, f"{name}-{i}", labels, template["spec"], is_bound=i < bound, annotations=notes) for i in pods),
    ]


def pytorch(name, pods, bound, priority="", **more):
    pod = spec(1, priority, "pytorch", restartPolicy="OnFailure")
    roles = {role: {"replicas": n, "template": {"spec": pod}} for role, n in (("Master", 1), ("Worker", pods - 1))}
    owner = obj("kubeflow.org/v1", "PyTorchJob", name, spec={"pytorchReplicaSpecs": roles, **more})

    def labels(i):
        values = {"job-name": name, "replica-type": "worker" if i else "master"}
        return {f"training.kubeflow.org/{key}": value for key, value in values.items()}

    return [owner, *(owned(owner, f"{name}-{i}", labels(i), pod, is_bound=i < bound) for i in range(pods))]


def spark(name, role):
    labels = {"spark-app-selector": "s", "spark-role": role}
    return obj(
        "v1",
        "Pod",
        name,
        {"labels": labels},
        spec=spec(
            1,
            "mid" if role == "driver" else "lo",
            nodeName="n1",
            restartPolicy="Never",
            schedulerName="default-scheduler",
        ),
    )


def volcano(actions="enqueue, allocate, preempt"):
    tiers = [
        {"plugins": [{"name": name} for name in tier]} for tier in (["priority", "gang"], ["predicates", "proportion"])
    ]
    data = {"volcano-scheduler.conf": json.dumps({"actions": actions, "tiers": tiers})}
    return obj("v1", "ConfigMap", "volcano-scheduler-configmap", data=data)


def task(name, pods, priority="", **more):
    return {
        "name": name,
        "replicas": pods,
        "template": {"spec": spec(1, priority) | {"restartPolicy": "Never"}},
        **more,
    }


def volcano_job(name, *tasks, **more):
    return obj("batch.volcano.sh/v1alpha1", "Job", name, spec={"queue": "a", "tasks": list(tasks), **more})


def evicted_worker(master=(), worker=(), **more):
    """``hi`` evicts one of three workers. ``third`` fits at once only if the whole Job ends."""
    tasks = task("m", 1, "lo", policies=list(master)), task("w", 3, "lo", minAvailable=1, policies=list(worker))
    owner = volcano_job("lo", *tasks, minAvailable=2, priorityClassName="lo", **more)
    owners = [{"apiVersion": owner["apiVersion"], "kind": "Job", "name": "lo"}]
    group = obj(
        VOLCANO,
        "PodGroup",
        "lo",
        {"ownerReferences": owners},
        spec={"queue": "a", "minMember": 2, "priorityClassName": "lo"},
        status={"phase": "Running"},
    )
    pods = [
        owned(
            owner,
            f"lo-{role}-{i}",
            {"volcano.sh/job-name": "lo", "volcano.sh/task-spec": role},
            spec(1, "lo", schedulerName="volcano"),
            annotations={
                "scheduling.k8s.io/group-name": "lo",
                "volcano.sh/task-spec": role,
                "volcano.sh/preemptable": str(role == "w").lower(),
            },
        )
        for i, role in enumerate("mwww")
    ]
    waiting = [
        volcano_job(name, task("w", n), priorityClassName=level)
        for name, n, level in (("hi", 1, "hi"), ("third", 3, "lo"))
    ]
    return [node(4), *CLASSES, volcano(), queue("a"), owner, group, *pods, *waiting]


def on_eviction(action, **more):
    return [{"event": "PodEvicted", "action": action, **more}]


def failing_job(**more):
    """A service evicts two of the four pods that run."""
    return [
        node(4),
        *CLASSES,
        running(job("lo", 6, 1, "lo", **more), 4),
        service("web", 2, "hi"),
        job("next", 1, 2, "lo"),
    ]


def on_disruption(action):
    return {"rules": [{"action": action, "onPodConditions": [{"type": "DisruptionTarget"}]}]}


def on_exit(action, *codes):
    return {"rules": [{"action": action, "onExitCodes": {"operator": "In", "values": codes}}]}


def gated(**more):
    return job("gated", 2, pod={"schedulingGates": [{"name": "a.b/c"}]}, **more)


def later_pods(cpu):
    """A Job runs the first of its three pods on a cordoned node. The other node has ``cpu``."""
    nodes = {**node(4), "spec": {"unschedulable": True}}, {**node(cpu), "metadata": {"name": "n2"}}
    return [*nodes, resource_quota(6), running(job("train", 1, 4, completions=3), 1), job("next", 1, 3)]


def outside_quota(workload):
    return {**workload, "metadata": {**workload["metadata"], "namespace": "other"}}


def yunikorn_job(name, pods, members, parameters=""):
    groups = json.dumps([{"name": "w", "minMember": members, "minResource": {"cpu": "1"}}])
    notes = {"task-groups": groups, "task-group-name": "w", "schedulingPolicyParameters": parameters}
    metadata = {
        "labels": {"applicationId": name, "queue": "root.a"},
        "annotations": {YUNIKORN + k: v for k, v in notes.items()},
    }
    return job(name, pods, metadata=metadata, pod={"schedulerName": "yunikorn"})


def behind_a_timeout():
    gangs = (
        yunikorn_job("big", 6, 6, "placeholderTimeoutInSeconds=60 gangSchedulingStyle=Hard"),
        yunikorn_job("small", 2, 2),
    )
    return [node(4), yunikorn_conf(a=99), *gangs]


def after_a_failure():
    """The pods that replace those of a Hard gang that has timed out join the failed application."""
    owner, *pods = running(yunikorn_job("g", 2, 2, "gangSchedulingStyle=Hard"), 0)
    status = {"phase": "Failed", "reason": "ResourceReservationTimeout"}
    failed = [{**p, "metadata": {**p["metadata"], "name": f"old-{i}"}, "status": status} for i, p in enumerate(pods)]
    return [node(4), yunikorn_conf(a=99), owner, *failed, *pods]


def spare_placeholders():
    """A service runs its pods and has a second set of placeholders, which fill the queue."""
    template = yunikorn_job("web", 2, 2)["spec"]["template"]
    labels, notes = template["metadata"]["labels"], template["metadata"]["annotations"]
    owner, pod = obj("apps/v1", "ReplicaSet", "web"), spec(schedulerName="yunikorn")
    spare = {**notes, YUNIKORN + "placeholder": "true"}
    pods = [owned(owner, f"web-{i}", labels, pod, annotations=spare if i > 1 else notes) for i in range(4)]
    return [node(8), yunikorn_conf(a=4), *pods, yunikorn_job("train", 2, 2)]


def hard(**limits):
    return obj("v1", "ResourceQuota", "q", spec={"hard": limits})


def over_quota():
    """``next`` fits only if the pod of the service does not return."""
    old = obj("v1", "Pod", "old", {"namespace": "t"}, spec=spec(2, "mid", nodeName="n1", restartPolicy="Always"))
    limits = {"spec": {"hard": {"cpu": "1"}}, "status": {"used": {"cpu": "2"}}}
    quota = obj("v1", "ResourceQuota", "q", {"namespace": "t"}, **limits)
    return [node(4), *CLASSES, old, quota, job("hi", 1, 4, "hi"), job("next", 1, 3, "lo")]


# The letter is the verdict of "every gang can start". A gang that starts now has no outlook.
CASES = {
    "a training job that loses a worker stalls": (
        [node(4), *CLASSES, pytorch("train", 4, 4, "lo"), service("web", 1, "hi"), job("next", 1, 3, "lo")],
        "V",
        {"next": "stuck"},
    ),
    "so does a Spark driver that loses its executor": (
        [
            node(2),
            *CLASSES,
            spark("d", "driver"),
            spark("e", "executor"),
            service("web", 1, "hi"),
            job("next", 1, 1, "lo"),
        ],
        "V",
        {"next": "stuck"},
    ),
    "it goes on if the preemptor ends": (
        [node(4), *CLASSES, pytorch("train", 4, 4, "lo"), job("hi", 1, 1, "hi"), job("next", 1, 3, "lo")],
        "H",
        {"next": "wait"},
    ),
    "a Job fails past its backoff limit": (failing_job(backoffLimit=1), "H", {"lo": "never"}),
    "a Job goes on within it": (failing_job(backoffLimit=2), "H", {"lo": "wait", "next": "wait"}),
    "a failure policy fails it": (failing_job(podFailurePolicy=on_disruption("FailJob")), "H", {"lo": "never"}),
    "a failure policy ignores evictions": (
        failing_job(backoffLimit=0, podFailurePolicy=on_disruption("Ignore")),
        "H",
        {"lo": "wait", "next": "wait"},
    ),
    "the policy of the evicted task aborts the Job": (evicted_worker(worker=on_eviction("AbortJob")), "H", {}),
    "that of another task does not": (evicted_worker(master=on_eviction("AbortJob")), "H", {"third": "wait"}),
    "nor does a delayed one": (evicted_worker(worker=on_eviction("AbortJob", timeout="30m")), "H", {"third": "wait"}),
    "RestartTask leaves the other tasks": (evicted_worker(worker=on_eviction("RestartTask")), "H", {"third": "wait"}),
    "a Job with no restart left fails": (evicted_worker(worker=on_eviction("RestartTask"), maxRetry=1), "H", {}),
    "a lowered quota refuses the replacement of an evicted pod": (over_quota(), "H", {"next": "wait"}),
    "existing gated pods fill a quota": (
        [node(8), resource_quota(2), running(gated(), 0), job("second", 2)],
        "V",
        {"gated": "external", "second": "external"},
    ),
    "new gated pods leave room in a quota": (
        [node(8), resource_quota(4), gated(), running(job("first", 2), 2), job("second", 2)],
        "H",
        {"gated": "external", "second": "wait"},
    ),
    "or they all fit": ([node(8), resource_quota(4), gated(), job("second", 2)], "H", {"gated": "external"}),
    "a suspended Job creates no gated pods": (
        [node(8), resource_quota(2), gated(suspend=True), job("second", 2)],
        "H",
        {"gated": "external"},
    ),
    "the next pod of a Job keeps the quota if no node takes it": (later_pods(3), "U", {"next": "unknown"}),
    "but not if one does": (later_pods(4), "H", {"next": "wait"}),
    "unless a service takes that node first": (
        [*later_pods(4), outside_quota(service("web", 1, ""))],
        "U",
        {"next": "unknown"},
    ),
    "a failure policy for one exit code may fail a Job": (
        failing_job(podFailurePolicy=on_exit("FailJob", 137)),
        "U",
        {"lo": "unknown", "next": "wait"},
    ),
    "one for both does": (failing_job(podFailurePolicy=on_exit("FailJob", 137, 143)), "H", {"lo": "never"}),
    "a failed index fails a Job that allows none": (
        failing_job(completionMode="Indexed", backoffLimitPerIndex=0, maxFailedIndexes=0),
        "H",
        {"lo": "never"},
    ),
    "finished pods free a quota": (
        [node(8), hard(pods="2"), running(job("first", 2), 2), job("second", 2)],
        "H",
        {"second": "wait"},
    ),
    "but not count/pods": (
        [node(8), hard(**{"count/pods": "2"}), running(job("first", 2), 2), job("second", 2)],
        "U",
        {"second": "external"},
    ),
    "a full quota of PodGroups": (
        [
            node(8),
            volcano(),
            queue("a"),
            hard(**{"count/podgroups.scheduling.volcano.sh": "0"}),
            volcano_job("j", task("w", 2)),
        ],
        "U",
        {"j": "unknown"},
    ),
    "a quota cuts a gang": (
        [node(8), volcano(), queue("a"), resource_quota(3), volcano_job("j", task("w", 4))],
        "V",
        {"j": "external"},
    ),
    "a workload of an unknown kind may never start": (
        [node(4), obj("example.com/v1", "Training", "t", spec={"replicas": 9, "template": {"spec": spec()}})],
        "U",
        {},
    ),
    "pods in a failed application": (after_a_failure(), "V", {"g": "external"}),
    "spare placeholders time out": (spare_placeholders(), "H", {"train": "wait"}),
    "a start after a timeout is not a start now": (behind_a_timeout(), "V", {"big": "never", "small": "stuck"}),
}


def diagnoses(found):
    return {d.gang.removeprefix("default/"): d for each in found.waiting if (d := each.diagnosis)}


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(("objects", "verdict", "outlooks"), CASES.values(), ids=CASES)
def test_verdict_and_outlooks(tmp_path, objects, verdict, outlooks):
    found = review(written(tmp_path / "cluster.json", objects))
    assert {name: each.outlook.value for name, each in diagnoses(found).items()} == outlooks
    assert found.checks[3].outcome.name[0] == verdict


@pytest.mark.extended
@pytest.mark.parametrize(("stored", "outlook"), [({}, "never"), (STORED, "wait")])
def test_an_evicted_pod_returns_unless_it_is_known_to_be_bare(tmp_path, stored, outlook):
    old = obj("v1", "Pod", "old", stored, spec=spec(2, "mid", nodeName="n1", restartPolicy="Always"))
    objects = [node(4), *CLASSES, old, job("hi", 1, 4, "hi"), job("next", 1, 3, "lo")]
    assert diagnoses(review(written(tmp_path / "cluster.json", objects)))["next"].outlook.value == outlook


@pytest.mark.parametrize(
    ("policy", "outlook", "timeouts"),
    [
        ({"cleanPodPolicy": "All"}, "stuck", ()),
        ({"activeDeadlineSeconds": 600}, "unknown", ()),  # it depends on the release (kubeflow/trainer#3420)
        ({"activeDeadlineSeconds": 600, "cleanPodPolicy": "All"}, "stuck", ("default/a",)),
    ],
)
def test_a_deadline_ends_a_deadlock_if_the_pods_are_removed(tmp_path, policy, outlook, timeouts):
    objects = [node(4), pytorch("a", 4, 2, runPolicy=policy), pytorch("b", 4, 2)]
    found = diagnoses(review(written(tmp_path / "cluster.json", objects)))["b"]
    assert (found.outlook.value, found.after_timeouts) == (outlook, timeouts)


def test_a_deadline_leaves_no_doubt_about_the_present_cycle(tmp_path):
    objects = [node(4), pytorch("a", 4, 4), pytorch("b", 4, 0, runPolicy={"activeDeadlineSeconds": 3600})]
    found = review(written(tmp_path / "cluster.json", objects))
    assert [check.outcome.name for check in found.checks] == ["HOLDS"] * 4
    assert not found.placed.result.doubts


@pytest.mark.parametrize("step", [1, -1])
@pytest.mark.parametrize("pod", [{"schedulingGates": [{"name": "a.b/c"}]}, {"schedulerName": "kube-scheduler"}])
def test_new_pods_that_no_scheduler_takes_race_for_a_quota(tmp_path, pod, step):
    jobs = [job("held", 2, pod=pod), job("second", 2)][::step]
    found = review(written(tmp_path / "cluster.json", [node(8), resource_quota(2), *jobs]))
    assert diagnoses(found)["second"].depends_on_order
    assert found.checks[3].outcome.name == "VIOLATED"


@pytest.mark.parametrize(
    ("policies", "retries", "fails"),
    [
        (on_eviction("RestartPod"), 1, True),
        (on_eviction("RestartPod"), 2, False),
        (on_eviction("RestartPartition"), 1, False),  # the task has no partitions
        ([{"exitCode": code, "action": "AbortJob"} for code in (137, 143)], 3, True),
        ([{"exitCode": 1, "action": "AbortJob"}], 3, False),
    ],
)
def test_the_policies_that_fail_a_volcano_job(tmp_path, policies, retries, fails):
    path = written(tmp_path / "cluster.json", evicted_worker(worker=policies, maxRetry=retries))
    model = Model(load(path).cluster, scheduler_of("volcano"))
    after = model.lose(model.initial, {"default/lo-w-1"}, Reason("evicted"))
    assert len(after.pods) == (0 if fails else 3)


def test_a_run_that_its_cron_job_replaces_has_a_caveat(tmp_path):
    cron = obj("batch/v1", "CronJob", "c", STORED, spec={"concurrencyPolicy": "Replace", "jobTemplate": {}})
    run = job("run", 1)
    run["metadata"]["ownerReferences"] = [{"apiVersion": "batch/v1", "kind": "CronJob", "name": "c"}]
    report = explain_pending(written(tmp_path / "cluster.json", [node(1), cron, run]))
    assert report.starting == ("default/run",)
    assert ("spec.concurrencyPolicy", "default/run") in {(each.subject, each.gang) for each in report.caveats}


@pytest.mark.parametrize(("owner", "outlook"), [("Job", "never"), ("PipelineRun", "unknown")])
def test_an_unknown_controller_may_need_a_resource_only_as_quota(tmp_path, owner, outlook):
    template = {"spec": {"containers": [{"name": "c", "resources": {"requests": {"example.com/runs": "1"}}}]}}
    metadata = {"ownerReferences": [{"apiVersion": "example.com/v1", "kind": owner, "name": "run"}]}
    stated = {"queueName": "a", "podSets": [{"name": "main", "count": 1, "template": template}]}
    workload = obj("kueue.x-k8s.io/v1beta2", "Workload", "run", metadata, spec=stated)
    path = written(tmp_path / "cluster.json", [node(4), kueue_queues("example.com/runs"), workload, job("big", 1, 9)])
    found = {each.gang: each.outlook.value for each in explain_pending(path).pending}
    assert found == {"default/run": outlook, "default/big": "never"}


@pytest.mark.parametrize(("indexes", "starts"), [("3", True), ("", False)])
def test_a_failed_index_gets_no_new_pod(tmp_path, indexes, starts):
    owner, *pods = running(job("old", 4, completionMode="Indexed", backoffLimitPerIndex=1), 4)
    owner["status"] = {"failed": 2, "failedIndexes": indexes}
    path = written(tmp_path / "cluster.json", [node(4), owner, pods[:3], job("next", 1)])
    assert ("default/next" in explain_pending(path).starting) is starts


def test_a_ray_job_is_ready_without_its_submitter(tmp_path):
    """So Kueue admits the second one, whose cluster takes the room of both submitters."""
    config = {"apiVersion": "config.kueue.x-k8s.io/v1beta2", "kind": "Configuration"}
    config["waitForPodsReady"] = {"timeout": "5m", "blockAdmission": True}
    cluster = {
        "headGroupSpec": {"template": {"spec": spec()}},
        "workerGroupSpecs": [{"groupName": "w", "replicas": 1, "minReplicas": 1, "template": {"spec": spec()}}],
    }
    stated = {"rayClusterSpec": cluster, "submitterPodTemplate": {"spec": spec(3)}, "shutdownAfterJobFinishes": True}
    jobs = [obj("ray.io/v1", "RayJob", n, {"labels": {"kueue.x-k8s.io/queue-name": "a"}}, spec=stated) for n in "rs"]
    objects = [node(6), config, kueue_queues(), running(job("other", 2), 2), jobs]
    found = verify(load(written(tmp_path / "cluster.json", objects)).cluster, questions=[Question.DEADLOCK])
    assert found[Question.DEADLOCK].verdict.name == "VIOLATED"


def test_every_command_names_the_timeout(tmp_path):
    path = written(tmp_path / "cluster.json", behind_a_timeout())
    answer = to_json(explain_pending(path))
    assert answer["admitted"] == []
    assert {each["gang"]: each["after_timeouts"] for each in answer["pending"]}["small"] == ["big"]
    answer = to_json(schedule(path))
    assert (answer["admitted"], answer["after_timeouts"]) == (["small"], {"small": ["big"]})


@pytest.mark.parametrize(("taken", "outlooks"), [("12:01", []), ("12:30", ["unknown"])])
def test_a_gang_that_fits_but_has_waited_for_long_is_unknown(tmp_path, taken, outlooks):
    pod = obj("v1", "Pod", "p", STORED, spec=spec())
    metadata = {"gangproof.dev/taken-at": f"2026-01-31T{taken}:00Z"}
    (path := tmp_path / "c.json").write_text(
        json.dumps({"kind": "List", "metadata": metadata, "items": [node(4), pod]})
    )
    assert [each["outlook"] for each in to_json(explain_pending(path))["pending"]] == outlooks


def test_running_work_ends_in_a_simulation(tmp_path):
    path = written(tmp_path / "cluster.json", [node(4), pytorch("a", 4, 4), pytorch("b", 4, 0)])
    run = simulate_cluster(path, "kubernetes").run
    first, second = sorted(run.jobs, key=lambda each: each.name)
    assert first.started == 0 < first.ended <= second.started < second.ended


@pytest.mark.parametrize(("limit", "state"), [(6, "finished"), (0, "killed")])
def test_a_simulated_job_reacts_to_an_eviction_as_its_controller_does(tmp_path, limit, state):
    low = job("lo", 5, 1, "lo", pod={"subdomain": "lo"}, completionMode="Indexed", backoffLimit=limit)
    path = written(tmp_path / "cluster.json", [node(5), *CLASSES, running(low, 4), job("hi", 1, 2, "hi")])
    run = simulate_cluster(path, "kubernetes").run
    (found,) = (each for each in run.jobs if "lo" in each.name)
    assert (found.state.value, found.attempt) == (state, 1)
    assert sum(entry.event == "release" for entry in run.log) == (1 if limit else 4)


def test_a_job_that_starts_and_is_then_evicted_for_good_has_started(tmp_path):
    """``hi`` evicts the service, whose replacement evicts ``lo`` from the room that ``hi`` cannot use."""
    web = obj("v1", "Pod", "web", spec=spec(2, "mid", nodeName="n1", restartPolicy="Always"))
    web["metadata"]["ownerReferences"] = [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web"}]
    small = obj("v1", "Node", "n2", status={"allocatable": {"cpu": "2", "pods": "9"}})
    objects = [node(3), small, *CLASSES, web, job("hi", 1, 3, "hi"), job("lo", 1, 2, "lo", backoffLimit=0)]
    report = explain_pending(written(tmp_path / "cluster.json", objects))
    assert (report.starting, report.pending) == (("default/hi", "default/lo"), ())
    assert [each.gang for each in report.caveats if each.subject == "pod loss"] == ["default/lo"]


@pytest.mark.parametrize(("actions", "verdict"), [("allocate", "holds"), ("allocate, preempt", "unknown")])
def test_an_unknown_plugin_may_choose_victims(tmp_path, actions, verdict):
    tiers = [{"plugins": [{"name": name} for name in tier]} for tier in (["own"], ["gang", "predicates"])]
    conf = volcano() | {"data": {"volcano-scheduler.conf": json.dumps({"actions": actions, "tiers": tiers})}}
    jobs = (volcano_job(name, task("w", 2)) for name in "xy")
    path = written(tmp_path / "cluster.json", [node(2), queue("a"), conf, *jobs])
    assert verify(load([path]).cluster)[Question.BELOW_MINIMUM].verdict.value == verdict


def test_a_simulation_names_what_it_ignores_about_a_gang(tmp_path):
    path = written(tmp_path / "cluster.json", [node(2), job("x", 1, pod={"futureGate": {"a": 1}})])
    assert "spec.template.spec.futureGate" in [each.subject for each in simulate_cluster(path, "kubernetes").caveats]


def test_a_volcano_job_takes_no_quota_before_it_is_enqueued(tmp_path):
    jobs = volcano_job("big", task("w", 4)), volcano_job("small", task("w", 2), queue="b")
    objects = [node(8), volcano(), queue("a", capability={"cpu": "2"}), queue("b"), resource_quota(4), *jobs]
    found = review(written(tmp_path / "cluster.json", objects))
    assert found.checks[0].outcome.name == "HOLDS"
    assert not diagnoses(found)["small"].depends_on_order


def test_a_running_gang_is_known_as_spark_by_its_pods(tmp_path):
    """The task groups of YuniKorn have no Spark labels. With them, it can finish after it loses one executor."""
    _, *pods = running(yunikorn_job("etl", 3, 3), 3)
    for pod, role in zip(pods, ("driver", "executor", "executor"), strict=True):
        pod["metadata"]["labels"] = {**pod["metadata"]["labels"], "spark-app-selector": "etl", "spark-role": role}
    cluster = load(written(tmp_path / "cluster.json", [node(4), yunikorn_conf(a=9), pods])).cluster
    model = Model(cluster, scheduler_of("yunikorn-current"))
    after = model.lose(model.initial, {"default/etl-2"}, Reason("evicted"))
    assert [each.subjects for each in model.endings(after)] == [("etl",)]


def test_a_yunikorn_pod_preempts_only_once(tmp_path):
    """The core takes two victims at most, and the pod needs three."""
    queues = [{"name": "a", "resources": {"guaranteed": {"vcore": 4}}}, {"name": "b"}]
    text = json.dumps({"partitions": [{"name": "default", "queues": [{"name": "root", "queues": queues}]}]})
    low, high = (
        job(name, pods, cpu, "", {"labels": {"applicationId": name, "queue": queue}}, {"schedulerName": "yunikorn"})
        for name, pods, cpu, queue in (("low", 4, 1, "root.b"), ("high", 1, 3, "root.a"))
    )
    objects = [node(4), obj("v1", "ConfigMap", "yunikorn-configs", data={"queues.yaml": text}), running(low, 4), high]
    answer = to_json(explain_pending(written(tmp_path / "cluster.json", objects)))
    assert not [name for name in answer["admitted"] if name.startswith("high")]
    assert [each["outlook"] for each in answer["pending"] if each["gang"].startswith("high")] == ["wait"]
    assert "only once" in str(answer["pending"])


@pytest.mark.parametrize(("limit", "outlook"), [(0, Outlook.NEVER), (6, Outlook.WAIT)])
@pytest.mark.parametrize("scheduler", ["yunikorn", "default-scheduler"])
def test_the_pending_pods_of_a_job_fail_with_it(tmp_path, scheduler, limit, outlook):
    queues = [{"name": "a", "resources": {"guaranteed": {"vcore": 4}}}, {"name": "b"}]
    text = json.dumps({"partitions": [{"name": "default", "queues": [{"name": "root", "queues": queues}]}]})
    low, high = (
        job(name, pods, 1, name, {"labels": labels} if scheduler == "yunikorn" else {}, {"schedulerName": scheduler})
        for name, pods, queue in (("lo", 4, "root.b"), ("hi", 1, "root.a"))
        for labels in [{"applicationId": name, "queue": queue}]
    )
    low["spec"]["backoffLimit"] = limit
    conf = [obj("v1", "ConfigMap", "yunikorn-configs", data={"queues.yaml": text})] * (scheduler == "yunikorn")
    if conf:  # it evicts no pod of a higher priority, and would serve that one first
        low["spec"]["template"]["spec"]["priorityClassName"] = "hi"
    report = explain_pending(written(tmp_path / "cluster.json", [node(2), *CLASSES, conf, running(low, 2), high]))
    assert ([name for name in report.starting if "lo" in name], len(report.starting)) == ([], 1)
    is_race = scheduler == "yunikorn" and not limit  # its running pods may finish within the preemption delay
    expected = (Outlook.UNKNOWN, True) if is_race else (outlook, False)
    assert {(each.outlook, each.depends_on_order) for each in report.pending} == {expected}


@pytest.mark.parametrize(("quota", "outlooks"), [(3, []), (4, ["unknown"]), (5, ["unknown"]), (6, [])])
def test_a_gang_may_hang_if_a_quota_admits_only_some_of_its_placeholders(tmp_path, quota, outlooks):
    groups = json.dumps([{"name": "w", "minMember": 3, "minResource": {"cpu": "1"}}])
    notes = {YUNIKORN + "task-groups": groups, YUNIKORN + "task-group-name": "w"}
    metadata = {"labels": {"applicationId": "x", "queue": "root.a"}, "annotations": notes}
    gang = job("x", 3, 1, "", metadata, {"schedulerName": "yunikorn"})
    for work in (gang, running(gang, 0)):
        path = written(tmp_path / "cluster.json", [node(8), yunikorn_conf(a=8), resource_quota(quota), work])
        assert [each.outlook.value for each in explain_pending(path).pending] == outlooks
        assert verify(load([path]).cluster)[Question.NEVER_STARTS].verdict.value == (outlooks or ["holds"])[0]


def test_a_stored_cluster_remembers_a_workload_that_was_not_read(tmp_path):
    unread = obj("example.org/v1", "Training", "t", spec={"template": {"spec": spec()}})
    stored = to_native(load([written(tmp_path / "objects.json", [node(2), job("a", 1), unread])]).cluster)
    for content in (stored, {key: value for key, value in stored.items() if key != "unread_work"}):
        (tmp_path / "stored.json").write_text(json.dumps(content | {"applications": [], "statuses": []}))
        assert verify(load([tmp_path / "stored.json"]).cluster)[Question.NEVER_STARTS].verdict.value == "unknown"


@pytest.mark.extended
def test_a_launcher_that_counts_for_the_minimum_can_take_the_place_of_a_worker(tmp_path):
    def role(count, **requests):
        pod = spec(schedulerName="volcano")
        pod["containers"][0]["resources"]["limits"] = requests
        return {"replicas": count, "template": {"spec": pod}}

    def gpu_node(name, gpus, **own):
        room = {"cpu": "32", "pods": "99", "nvidia.com/gpu": gpus}
        return obj("v1", "Node", name, spec=own, status={"allocatable": room})

    policy = {"cleanPodPolicy": "Running", "schedulingPolicy": {"minAvailable": 2}}
    mpi = {"runPolicy": policy, "mpiReplicaSpecs": {"Launcher": role(1), "Worker": role(2, **{"nvidia.com/gpu": 1})}}
    jobs = [obj("kubeflow.org/v2beta1", "MPIJob", name, spec=mpi) for name in "ab"]
    nodes = [gpu_node("n1", 2), gpu_node("n2", 8, taints=[{"key": "k", "effect": "NoSchedule"}])]
    found = review(written(tmp_path / "cluster.json", [nodes, queue("default"), jobs]))
    assert found.checks[0].result.verdict.value == "unknown"


def queued(made):
    return made | {"metadata": made["metadata"] | {"labels": {"kueue.x-k8s.io/queue-name": "a"}}}


@pytest.mark.parametrize("policy", ["kubernetes", "kueue"])
def test_a_plain_job_larger_than_its_resource_quota_runs_pod_by_pod(tmp_path, policy):
    work = [job("a", 3)] if policy == "kubernetes" else [kueue_queues(), queued(job("a", 3, suspend=True))]
    path = written(tmp_path / "cluster.json", [node(8), resource_quota(1), *work])
    placement = schedule(path).placement
    assert (placement.admitted, sum(each.count for each in placement.assignments)) == (("default/a",), 1)
    assert not explain_pending(path).pending
    assert review(path).checks[3].outcome.name == "HOLDS"
    assert [each.state.name for each in simulate_cluster(path, policy).run.jobs] == ["FINISHED"]


def test_kueue_charges_a_job_for_the_pods_that_a_resource_quota_refuses(tmp_path):
    objects = [node(200), resource_quota(1), kueue_queues(), queued(job("a", 100, suspend=True))]
    assert not schedule(written(tmp_path / "cluster.json", objects)).placement.admitted


def test_pods_that_do_not_exist_take_no_share_from_another_queue(tmp_path):
    """As on a real Volcano: ``b`` is not enqueued beside ``a``, so it has no pods, and ``a`` deserves all four CPUs."""
    jobs = [volcano_job(name, task("w", 4), queue=name) for name in "ab"]
    conf = volcano("enqueue, allocate")
    conf["data"] = {
        key: text.replace('"gang"}', '"gang"}, {"name": "overcommit"}') for key, text in conf["data"].items()
    }
    path = written(tmp_path / "cluster.json", [node(6), resource_quota(7), conf, queue("a"), queue("b"), *jobs])
    assert schedule(path).placement.admitted == ("default/a",)
    assert explain_pending(path).starting == ("default/a",)


def test_a_deadline_that_lets_no_gang_start_is_not_awaited(tmp_path):
    objects = [node(2), pytorch("big", 3, 2), job("j", 1, activeDeadlineSeconds=60)]
    found = review(written(tmp_path / "cluster.json", objects))
    forever, failing = found.checks[3].result.summary.split(", and ")
    assert forever.startswith("default/big can wait forever")
    assert failing.startswith("default/j can time out")
    assert "deadline (60 s)" in diagnoses(found)["j"].advice


def timed(kind, workers, scheduler="default-scheduler", metadata=None, status=None, **more):
    """A Kubeflow job with a deadline, and one pod beside its workers."""
    api, key, first = ("v2beta1", "mpi", "Launcher") if kind == "MPIJob" else ("v1", "pytorch", "Master")
    template = {"spec": spec(schedulerName=scheduler)}
    roles = {role: {"replicas": n, "template": template} for role, n in ((first, 1), ("Worker", workers))}
    own = {f"{key}ReplicaSpecs": roles, "runPolicy": {"activeDeadlineSeconds": 600, "cleanPodPolicy": "All"}, **more}
    return obj(f"kubeflow.org/{api}", kind, "w", metadata, spec=own, status=status or {})


LATE = {"launcherCreationPolicy": "WaitForWorkersReady"}
BEGUN = {"startTime": STORED["creationTimestamp"]}
RESUMED = {"conditions": [{"type": "Suspended", "status": "True"}], **BEGUN}
QUEUED = {"labels": {"kueue.x-k8s.io/queue-name": "a"}}
CAPPED = {"labels": QUEUED["labels"] | {"kueue.x-k8s.io/max-exec-time-seconds": "900"}}
LAUNCHER = job("w-launcher", 1) | {
    "metadata": {"name": "w-launcher", "ownerReferences": [{"kind": "MPIJob", "name": "w"}]}
}


@pytest.mark.parametrize(
    ("objects", "seconds"),
    [
        ([timed("PyTorchJob", 5)], 600),
        ([timed("PyTorchJob", 3), resource_quota(3)], None),
        ([timed("PyTorchJob", 3, status=BEGUN), resource_quota(3)], 600),
        ([timed("PyTorchJob", 3, status=RESUMED), resource_quota(3)], None),
        ([timed("PyTorchJob", 5, "volcano"), volcano(), queue("default", capability={"cpu": "3"})], None),
        (
            [timed("PyTorchJob", 5, "volcano", status=RESUMED), volcano(), queue("default", capability={"cpu": "3"})],
            600,
        ),
        ([timed("PyTorchJob", 5, "volcano"), volcano("allocate"), queue("default")], 600),
        ([timed("PyTorchJob", 3, metadata=CAPPED), kueue_queues(), resource_quota(3)], 900),
        ([timed("PyTorchJob", 5, metadata=CAPPED), kueue_queues()], 600),
        ([timed("MPIJob", 5)], 600),
        ([timed("MPIJob", 4, status=BEGUN), resource_quota(3)], None),
        ([timed("MPIJob", 5, **LATE)], None),
        ([timed("MPIJob", 4, **LATE)], 600),
        ([timed("MPIJob", 5, **LATE), LAUNCHER], 600),
        ([timed("MPIJob", 5, metadata=QUEUED, **LATE), kueue_queues()], 600),
    ],
)
def test_the_deadline_of_a_kubeflow_job_starts_with_its_pods(tmp_path, objects, seconds):
    cluster = load(written(tmp_path / "cluster.json", [node(4), *objects])).cluster
    model = Model(cluster, scheduler_of(cluster.system))
    *_, state = model.cycles(model.initial)
    assert [each.seconds for each in model.timers(state)] == [seconds] * bool(seconds)
    assert model.active_deadlines(state) == ({"default/w": 600} if seconds == 600 else {})


@pytest.mark.parametrize("bound", [0, 1])
def test_a_simulation_ends_running_work_at_its_deadline(tmp_path, bound):
    objects = [node(1), running(job("a", 1, activeDeadlineSeconds=2), bound), job("b", 1)]
    jobs = simulate_cluster(written(tmp_path / "cluster.json", objects), "kubernetes").run.jobs
    found = {each.name: (each.state.name, each.started, each.stalls) for each in jobs}
    assert found == {"default/b": ("FINISHED", 2000, 0)} | ({} if bound else {"default/a": ("KILLED", 0, 0)})


@pytest.mark.parametrize(("limit", "state"), [(2, "KILLED"), (0, "PENDING")])
def test_the_pod_pending_timeout_runs_if_a_resource_quota_admits_any_pod(tmp_path, limit, state):
    late = volcano_job("a", task("w", 3), policies=[{"event": "PodPending", "action": "AbortJob", "timeout": "5m"}])
    path = written(tmp_path / "cluster.json", [node(8), resource_quota(limit), queue("a"), late])
    assert [each.state.name for each in simulate_cluster(path, "volcano").run.jobs] == [state]


def test_kueue_admits_a_plain_job_as_a_whole(tmp_path):
    jobs = [queued(job(name, 2, cpu=30, suspend=True)) for name in "ab"]
    (found,) = explain_pending(written(tmp_path / "cluster.json", [node(200), kueue_queues(), *jobs])).pending
    assert found.outlook is Outlook.WAIT
    assert "one by one" not in found.advice


@pytest.mark.parametrize(("names", "racing"), [("a", []), ("ab", ["default/a"])])
def test_schedule_marks_a_start_that_wins_the_race_for_a_resource_quota(tmp_path, names, racing):
    jobs = [volcano_job(name, task("w", 3), minAvailable=2) for name in names]
    found = schedule(written(tmp_path / "cluster.json", [node(8), resource_quota(2), queue("a"), *jobs]))
    assert [each.gang for each in found.caveats if each.subject == "quota race"] == racing
    assert {each.state.name for each in simulate_cluster(tmp_path / "cluster.json", "volcano").run.jobs} == {"FINISHED"}


def test_schedule_marks_a_pending_workload_that_runs_with_some_pods(tmp_path):
    for made, expected in ((job("a", 3), ["default/a"]), (pytorch("a", 3, 0), [])):
        found = schedule(written(tmp_path / "cluster.json", [node(2), made]))
        assert [each.gang for each in found.caveats if each.subject == "partial start"] == expected


def test_a_gang_behind_work_that_may_stay_is_named_as_doubtful(tmp_path):
    stays = pytorch("a", 2, 0)[0]
    stays["spec"]["pytorchReplicaSpecs"]["Master"]["template"]["spec"]["containers"][0]["command"] = [
        "sleep",
        "infinity",
    ]
    found = verify(load([written(tmp_path / "cluster.json", [node(2), stays, job("b", 1, cpu=2)])]).cluster)
    assert (found[Question.NEVER_STARTS].verdict.name, found[Question.NEVER_STARTS].doubtful) == (
        "UNKNOWN",
        ("default/b",),
    )


@pytest.mark.slow
def test_no_fix_raises_a_minimum_above_the_resource_quota(tmp_path):
    jobs = [volcano_job(name, task("w", 6), minAvailable=3) for name in "ab"]
    found = find_fixes(written(tmp_path / "cluster.json", [node(8), resource_quota(4), queue("a"), *jobs]))
    changes = [" ".join(fix.changes) for problem in found.problems for fix in problem.fixes]
    assert changes
    for text in (each for each in changes if "from 3 to 6" in each):
        quota = re.search(r"ResourceQuota default/q from 4 to (\d+)", text)
        assert quota
        assert int(quota[1]) >= 6


@pytest.mark.extended
@pytest.mark.parametrize("keeps_quota_by", ["finding no node", "never ending"])
def test_jobs_that_fill_a_resource_quota_only_together_can_starve_an_older_one(tmp_path, keeps_quota_by):
    """Either rival alone leaves 1 of 7 CPUs. Two pods of 2 CPUs and one of 3 leave none."""
    rivals = [job("twos", 3, cpu=2), job("threes", 2, cpu=3)]
    for rival in rivals:
        pod = rival["spec"]["template"]["spec"]
        if keeps_quota_by == "finding no node":
            pod["nodeSelector"] = {"no": "node"}
        else:
            pod["containers"][0]["command"] = ["sleep", "infinity"]
    found = outlooks(written(tmp_path / "cluster.json", [node(16), resource_quota(7), job("old", 1), *rivals]))
    assert found.get("old") == "unknown"  # a gang that is sure to start now has no outlook

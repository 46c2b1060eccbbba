"""Answers that depend on what an operator does. Each case follows from that operator's source."""

import pytest

from gangproof.review.build import review
from gangproof.review.snapshots.redact import redact
from reference.cluster.loss_rules import PodLoss
from reference.manifests import load
from tests.gangproof.review.test_controllers_and_time import (
    diagnoses,
    evicted_worker,
    failing_job,
    hard,
    on_disruption,
    owned,
    pytorch,
    running,
    task,
    volcano,
    volcano_job,
    yunikorn_job,
)
from tests.helpers.gangproof.review_objects import obj, queue, resource_quota, written, yunikorn_conf
from tests.helpers.gangproof.workload_objects import CLASSES, job, service, spec

JOB_SET = "jobset.sigs.k8s.io/"


def node(cpu):
    return obj("v1", "Node", "n1", status={"allocatable": {"cpu": str(cpu), "memory": "99Gi", "pods": "99"}})


def spark(name, *roles, is_bound=True, scheduler="default-scheduler", status=None, **more):
    sizes = {"driver": {"cores": 1}, "executor": {"cores": 1, "instances": 1}}
    owner = obj("sparkoperator.k8s.io/v1beta2", "SparkApplication", name, spec=sizes | more, status=status)
    labels = {"sparkoperator.k8s.io/app-name": name, "spark-app-selector": f"spark-{name}", "queue": "root.a"}
    pod = spec(restartPolicy="Never", schedulerName=scheduler)
    return [owner, *(owned(owner, f"{name}-{r}", labels | {"spark-role": r}, pod, is_bound=is_bound) for r in roles)]


def ray(status, **more):
    template = {"template": {"spec": spec()}}
    cluster = {"headGroupSpec": template, "workerGroupSpecs": [{"groupName": "w", "replicas": 1, **template}]}
    own = {"shutdownAfterJobFinishes": True, "rayClusterSpec": cluster, **more}
    owner = obj("ray.io/v1", "RayJob", "r", spec=own, status={"rayClusterName": "r", **status})
    return [owner, *(owned(owner, g, {"ray.io/cluster": "r", "ray.io/group": g}, spec()) for g in ("headgroup", "w"))]


def step(name, pods, after="", **more):
    order = {"dependsOn": [{"name": after, "status": "Complete"}]} if after else {}
    return {"name": name, "template": {"spec": job(name, pods, **more)["spec"]}, **order}


def job_set(*steps, **more):
    return obj("jobset.x-k8s.io/v1alpha2", "JobSet", "j", spec={"replicatedJobs": list(steps), **more})


def train_job(*steps, **more):
    api, template = "trainer.kubeflow.org/v1alpha1", {"spec": job_set(*steps, **more)["spec"]}
    runtime = obj(api, "ClusterTrainingRuntime", "r", spec={"template": template})
    return [runtime, obj(api, "TrainJob", "t", spec={"runtimeRef": {"name": "r"}})]


def first_stage_runs():
    owner = job_set(step("init", 1), step("node", 1, "init", cpu=9))
    labels = {JOB_SET + "jobset-name": "j", JOB_SET + "replicatedjob-name": "init"}
    return [node(4), owner, owned(owner, "init", labels, spec(restartPolicy="Never"))]


def first_of_three():
    owner = service("s", 2, "")
    owner = {**owner, "kind": "StatefulSet", "spec": {**owner["spec"], "replicas": 3}}
    return [node(4), owner, owned(owner, "s-0", {"app": "s"}, spec(2), is_bound=False)]


def training(name, pods=4, bound=0, priority="", **replica):
    owner, *own = pytorch(name, pods, bound, priority)
    for each in owner["spec"]["pytorchReplicaSpecs"].values():
        each.update(replica)
    return [owner, *own] if bound else [owner]


def on_yunikorn(name, pods):
    labels = {"applicationId": name, "queue": "root.a"}
    return training(name, pods, template={"metadata": {"labels": labels}, "spec": spec(schedulerName="yunikorn")})


def failed_training():
    owner, master, *workers = training("a", bound=4)
    failed = {"conditions": [{"type": "Failed", "status": "True"}]}
    return [node(4), {**owner, "status": failed}, {**master, "status": {"phase": "Failed"}}, workers, job("next", 1, 4)]


def indexed(name, **pod):
    return running(job(name, 4, completionMode="Indexed", pod=pod), 2)


def with_plugin(name, actions):
    conf = volcano(actions)
    conf["data"] = {key: text.replace('"priority"', f'"{name}"') for key, text in conf["data"].items()}
    return conf


def default_class_quota():
    scope = {"matchExpressions": [{"scopeName": "PriorityClass", "operator": "In", "values": ["d"]}]}
    quota = obj("v1", "ResourceQuota", "q", spec={"hard": {"pods": "1"}, "scopeSelector": scope})
    return [
        node(8),
        obj("scheduling.k8s.io/v1", "PriorityClass", "d", value=1, globalDefault=True),
        quota,
        training("a"),
    ]


def on_exit(operator, code):
    return {"rules": [{"action": "FailJob", "onExitCodes": {"operator": operator, "values": [code]}}]}


STUCK_DRIVERS = {"a": "stuck", "b": "stuck"}
# The letter is the verdict of "every gang can start". A gang that starts now has no outlook.
CASES = {
    "executors follow their drivers": ([node(2), spark("a", "driver"), spark("b", "driver")], "V", STUCK_DRIVERS),
    "also in the driver's application": (
        [node(9), yunikorn_conf(a=1), spark("a", "driver", scheduler="yunikorn", is_bound=False)],
        "V",
        {"spark-a/a-executor": "never"},
    ),
    "an idle driver may have released them": (
        [node(1), spark("a", "driver", dynamicAllocation={"enabled": True})],
        "H",
        {},
    ),
    "a new one will ask for one": (
        [node(1), spark("a", dynamicAllocation={"enabled": True}, executor={})],
        "V",
        {"a": "never"},
    ),
    "a quota of Jobs stops a JobSet": (
        [node(4), hard(**{"count/jobs.batch": "0"}), job_set(step("w", 1))],
        "U",
        {"j": "unknown"},
    ),
    "a scoped quota matches the default class": (default_class_quota(), "V", {"a": "external"}),
    "a submitter follows its cluster": ([node(2), ray({"jobDeploymentStatus": "Initializing"})], "V", {"r": "never"}),
    "but only once": ([node(2), ray({"jobDeploymentStatus": "Running", "jobStatus": "RUNNING"})], "H", {}),
    "a later stage is still to come": (first_stage_runs(), "V", {"j": "never"}),
    "so are the pods of an ordered StatefulSet": (first_of_three(), "V", {"s": "never"}),
    "stages do not run together": ([node(4), train_job(step("init", 1), step("node", 4, "init"))], "H", {}),
    "Spark may restart without end": (
        [node(2), spark("a", "driver", "executor", restartPolicy={"type": "Always"}), job("next", 1, 2)],
        "U",
        {"next": "unknown"},
    ),
    "a refused driver is not created later": (
        [node(8), resource_quota(2), running(job("first", 2), 2), spark("a")],
        "U",
        {"a": "external"},
    ),
    "an interactive RayJob waits for its user": (
        [node(2), ray({"jobDeploymentStatus": "Waiting"}, submissionMode="InteractiveMode"), job("next", 1)],
        "U",
        {"next": "unknown"},
    ),
    "a failed job leaves its workers": (failed_training(), "U", {"next": "unknown"}),
    "a job that never restarts fails on eviction, and keeps its other pods": (
        [
            node(4),
            *CLASSES,
            training("a", 4, 4, "lo", restartPolicy="Never"),
            service("web", 1, "hi"),
            job("next", 1, 3, "lo"),
        ],
        "V",  # if the operator misses the eviction, the job waits for its new pod for ever
        {"next": "unknown"},
    ),
    "pods that address each other may deadlock": (
        [node(4), indexed("a", subdomain="a"), indexed("b", subdomain="b")],
        "U",
        {"a": "unknown", "b": "unknown"},
    ),
    "other Indexed Jobs do not": ([node(4), indexed("a"), indexed("b")], "H", {"a": "wait", "b": "wait"}),
    "YuniKorn places a training job pod by pod": (
        [node(9), yunikorn_conf(a=2), on_yunikorn("a", 3)],
        "V",
        {"a/a-worker-1": "never"},
    ),
    "an eviction is also a pod failure": (
        evicted_worker(worker=[{"event": "PodFailed", "action": "AbortJob"}]),
        "H",
        {},
    ),
    "and has an exit code": (failing_job(podFailurePolicy=on_exit("NotIn", 0)), "H", {"lo": "never"}),
    "which a rule may not list": (failing_job(podFailurePolicy=on_exit("In", 42)), "H", {"lo": "wait", "next": "wait"}),
    "the cooldown of cdp may save the victim": (
        [each if each != volcano() else with_plugin("cdp", "enqueue, allocate, preempt") for each in evicted_worker()],
        "U",
        {"hi": "unknown", "third": "unknown"},
    ),
    "sla lets one gang overtake another": (
        [node(4), with_plugin("sla", "enqueue, allocate"), queue("a"), *(volcano_job(n, task("w", 1)) for n in "ab")],
        "U",
        {"a": "unknown", "b": "unknown"},
    ),
}


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize(("objects", "verdict", "outlooks"), CASES.values(), ids=CASES)
def test_verdict_and_outlooks(tmp_path, objects, verdict, outlooks):
    found = review(written(tmp_path / "cluster.json", objects))
    assert ({name: each.outlook.value for name, each in diagnoses(found).items()}, found.checks[3].outcome.name[0]) == (
        outlooks,
        verdict,
    )


def failure_rule(action, reason="BackoffLimitExceeded", **more):
    return {"maxRestarts": 1, "rules": [{"action": action, "onJobFailureReasons": [reason], **more}]}


def fragile(kind, policy):
    return kind(step("w", 2, backoffLimit=0), failurePolicy=policy)


def ignoring_disruptions():
    owner = yunikorn_job("g", 2, 2)
    return {**owner, "spec": {**owner["spec"], "backoffLimit": 0, "podFailurePolicy": on_disruption("Ignore")}}


def leader_and_worker(policy, *annotations):
    group = {"size": 2, "restartPolicy": policy, "workerTemplate": job("g", 1)["spec"]["template"]}
    metadata = {"name": "g", "annotations": {f"leaderworkerset.sigs.k8s.io/{key}": "true" for key in annotations}}
    kind = {"apiVersion": "leaderworkerset.x-k8s.io/v1", "kind": "LeaderWorkerSet"}
    return redact({**kind, "metadata": metadata, "spec": {"leaderWorkerTemplate": group}})


RESTART, ABORT, REPLACE = PodLoss.RESTART, PodLoss.ABORT, PodLoss.REPLACE
RUNS = {"jobDeploymentStatus": "Running", "jobStatus": "RUNNING"}
RETRY = {"restartPolicy": {"type": "OnFailure", "onFailureRetries": 1}}


@pytest.mark.parametrize(
    ("objects", "group", "reactions"),
    [
        (fragile(job_set, {}), "w", [ABORT, ABORT]),
        (fragile(train_job, {"maxRestarts": 1}), "w", [RESTART, ABORT]),
        (fragile(job_set, failure_rule("FailJobSet")), "w", [ABORT, ABORT]),
        (fragile(job_set, failure_rule("FailJobSet", "PodFailurePolicy")), "w", [RESTART, ABORT]),
        (fragile(job_set, failure_rule("FailJobSet", targetReplicatedJobs=["x"])), "w", [RESTART, ABORT]),
        (fragile(job_set, failure_rule("RestartJobSetAndIgnoreMaxRestarts")), "w", [RESTART, RESTART]),
        (fragile(job_set, failure_rule("RestartJob")), "w", [PodLoss.RESTART_GROUP, ABORT]),
        (ray(RUNS), "headgroup", [PodLoss.UNKNOWN, PodLoss.UNKNOWN]),
        (ray(RUNS, submissionMode="SidecarMode"), "headgroup", [ABORT, ABORT]),
        (ray(RUNS, submissionMode="SidecarMode", backoffLimit=1), "headgroup", [RESTART, ABORT]),
        (ray(RUNS), "w", [REPLACE, REPLACE]),
        (spark("a", **RETRY), "driver", [RESTART, ABORT]),
        (spark("a", status={"executionAttempts": 2}, **RETRY), "driver", [ABORT, ABORT]),
        (ignoring_disruptions(), "w", [ABORT, ABORT]),
        (leader_and_worker("RecreateGroupOnPodRestart"), "worker", [RESTART, RESTART]),
        (leader_and_worker("RecreateGroupAfterStart"), "leader", [RESTART, RESTART]),
        (leader_and_worker("RecreateGroupAfterStart"), "worker", [PodLoss.UNKNOWN] * 2),
        (leader_and_worker("", "experimental-recreate-group-after-start"), "worker", [PodLoss.UNKNOWN] * 2),
    ],
)
def test_the_reaction_to_an_eviction_before_and_after_a_restart(tmp_path, objects, group, reactions):
    gang, _ = load(written(tmp_path / "cluster.json", [node(9), objects, job("next", 1)])).cluster.gangs().values()
    assert [gang.controller.losses.reaction([group], 1, restarts)[0] for restarts in (0, 1)] == reactions


@pytest.mark.slow
def test_volcano_jobs_may_deadlock_under_a_scheduler_without_gangs(tmp_path):
    jobs = [volcano_job(name, task("w", 4), schedulerName="yunikorn") for name in "ab"]
    for each in jobs:
        each["spec"]["tasks"][0]["template"]["metadata"] = {
            "labels": {"queue": "root.a", "applicationId": each["metadata"]["name"]}
        }
    found = review(written(tmp_path / "cluster.json", [node(4), yunikorn_conf(a=9), jobs]))
    assert found.checks[0].outcome.name in ("UNKNOWN", "VIOLATED")


def test_volcano_does_not_replace_a_failed_pod(tmp_path):
    objects = [
        {**o, "status": {"phase": "Failed"}} if o["metadata"]["name"] == "lo-m-0" else o for o in evicted_worker()
    ]
    waiting = load(written(tmp_path / "cluster.json", objects)).cluster.applications
    assert [each.name for each in waiting] == ["default/hi", "default/third"]

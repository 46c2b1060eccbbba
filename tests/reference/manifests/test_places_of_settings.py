"""A gang, its minimum and its queue come only from where the real system reads them."""

import json

import pytest

import gangproof
from gangproof.analysis.verification import Question, Verdict, verify
from reference.manifests.list_metadata import NOT_COLLECTED, TAKEN_AT
from tests.helpers.gangproof.review_objects import (
    VOLCANO,
    node,
    obj,
    pod,
    queue,
    spec,
    volcano_job,
    written,
    yunikorn_conf,
)

MINIMUM = {"annotations": {"scheduling.volcano.sh/group-min-member": "3"}}
KAI_MINIMUM = {"annotations": {"kai.scheduler/batch-min-member": "3"}}
IN_GROUP = {"annotations": {"scheduling.k8s.io/group-name": "group"}}
IN_QUEUE = {"annotations": {"scheduling.volcano.sh/queue-name": "a"}}
IN_KUEUE = {"labels": {"kueue.x-k8s.io/queue-name": "a"}}
GROUP = obj(VOLCANO, "PodGroup", "group", spec={"minMember": 3})
COSCHEDULED = obj("scheduling.x-k8s.io/v1alpha1", "PodGroup", "group", spec={"minMember": 3})
OLD_LABEL = {"labels": {"pod-group.scheduling.sigs.k8s.io": "group"}}
PLUGINS = "scheduler-plugins-scheduler"
KAI = "kai-scheduler"


def template(scheduler="volcano", on_job=None, on_pod=None):
    pods = {"metadata": on_pod or {}, "spec": spec(schedulerName=scheduler, restartPolicy="Never")}
    return {"metadata": on_job or {}, "spec": {"parallelism": 3, "completions": 3, "template": pods}}


def job(scheduler="volcano", on_job=None, on_pod=None):
    return obj("batch/v1", "Job", "train", on_job, spec=template(scheduler, on_pod=on_pod)["spec"])


def deployment(scheduler, metadata):
    pods = {"spec": spec(schedulerName=scheduler)}
    return obj("apps/v1", "Deployment", "train", metadata, spec={"replicas": 3, "template": pods})


def cron_job(inner, metadata=None):
    return obj("batch/v1", "CronJob", "train", metadata, spec={"jobTemplate": inner})


def job_set(*inner, metadata=None, replicas=1):
    jobs = [{"name": f"j{number}", "replicas": replicas, "template": own} for number, own in enumerate(inner)]
    return obj("jobset.x-k8s.io/v1alpha2", "JobSet", "train", metadata, spec={"replicatedJobs": jobs})


def live_pods(owner, metadata=None, **settings):
    reference = {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": "train"}
    metadata = {"ownerReferences": [reference], **(metadata or {})}
    return [pod(f"train-{number}", metadata=metadata | {"uid": number}, **settings) for number in "123"]


def pytorch_job(scheduler):
    workers = {"replicas": 3, "template": {"spec": spec(schedulerName=scheduler)}}
    return obj(
        "kubeflow.org/v1", "PyTorchJob", "train", {"uid": "job"}, spec={"pytorchReplicaSpecs": {"Worker": workers}}
    )


@pytest.fixture
def write(tmp_path):
    return lambda *objects: written(tmp_path / "cluster.json", list(objects))


def bound(file):
    placement = gangproof.schedule(file).placement
    return sum(cell.count for cell in (*placement.assignments, *placement.partial))


def findings(file):
    return " ".join(finding.why for finding in gangproof.lint(file).findings)


def queues(file):
    return sorted(gang.definition.queue for gang in gangproof.load(file).cluster.statuses)


@pytest.mark.parametrize(
    "objects",
    [
        [GROUP, job(on_pod=IN_GROUP)],
        job(on_job=MINIMUM),
        deployment("volcano", MINIMUM),
        cron_job(template(on_job=MINIMUM)),
        job_set(template(on_job=MINIMUM)),
        job(KAI, on_job=KAI_MINIMUM),
        [COSCHEDULED | {"apiVersion": "scheduling.sigs.k8s.io/v1alpha1"}, job(PLUGINS, on_pod=OLD_LABEL)],
    ],
)
def test_a_gang_in_the_right_place_binds_no_part(write, objects):
    file = write(node(2), objects)
    assert bound(file) == 0
    assert "one by one" not in findings(file)


@pytest.mark.extended
@pytest.mark.parametrize(
    ("objects", "advice"),
    [
        ([GROUP, job(on_pod={"annotations": {"scheduling.volcano.sh/group-name": "group"}})], "k8s.io/group-name"),
        ([GROUP, job(on_pod={"labels": IN_GROUP["annotations"]})], "annotation"),
        ([GROUP, job_set(template(on_job=IN_GROUP))], "pod template"),
        (job(on_pod=MINIMUM), "of the Job"),
        (job_set(template(), metadata=MINIMUM), "of the Job"),
        (cron_job(template(), MINIMUM), "its runs"),
        (job(KAI, on_pod=KAI_MINIMUM), "of a Job"),
        (deployment(KAI, KAI_MINIMUM), "of a Job"),
        ([COSCHEDULED, job(PLUGINS, on_pod=OLD_LABEL)], "x-k8s.io/pod-group"),
        ([pytorch_job(PLUGINS), *live_pods(pytorch_job(PLUGINS), schedulerName=PLUGINS)], "no PodGroup"),
    ],
)
def test_a_gang_in_another_place_is_unenforced(write, objects, advice):
    file = write(node(2), objects)
    assert bound(file) == 2
    assert advice in findings(file)
    assert verify(gangproof.load(file).cluster)[Question.BELOW_MINIMUM].verdict is not Verdict.HOLDS


def test_the_wrong_key_is_reported_after_volcano_has_added_its_own(write):
    names = {"scheduling.volcano.sh/group-name": "group", "scheduling.k8s.io/group-name": "podgroup-1"}
    made = obj(VOLCANO, "PodGroup", "podgroup-1", spec={"minMember": 1})
    pods = live_pods(job(), {"annotations": names}, schedulerName="volcano")
    assert "k8s.io/group-name" in findings(write(node(2), GROUP, made, pods))


def test_yunikorn_has_no_gang_if_the_operator_has_added_no_task_groups(write):
    stated = {"batchScheduler": "yunikorn", "executor": {"instances": 3}, "mode": "client"}
    spark = obj("sparkoperator.k8s.io/v1beta2", "SparkApplication", "train", spec=stated)
    labels = {"spark-role": "executor", "applicationId": "train", "queue": "root.a"}
    file = write(node(2), yunikorn_conf(a=8), spark, live_pods(spark, {"labels": labels}, schedulerName="yunikorn"))
    assert "no task groups" in findings(file)
    assert not gangproof.load(file).cluster.applications[0].is_gang


def test_each_job_of_a_job_set_has_its_own_minimum_and_queue(write):
    assert bound(write(node(8), job_set(template(on_job=MINIMUM), replicas=3))) == 6
    assert queues(write(node(8), queue("a"), job_set(template(on_pod=IN_QUEUE), template()))) == [
        "root.a",
        "root.default",
    ]


@pytest.mark.extended
def test_a_job_of_a_job_set_may_finish_without_the_others(write):
    file = write(node(4), job_set(template(on_job=MINIMUM), replicas=2))
    assert [gang.outlook.value for gang in gangproof.explain_pending(file).pending] == ["unknown"]


def live_job_of_set(number, **settings):
    name = f"train-j0-{number}"
    marks = {"jobset-name": "train", "replicatedjob-name": "j0", "job-index": str(number)}
    stored = {"uid": name, "labels": {f"jobset.sigs.k8s.io/{key}": value for key, value in marks.items()}}
    of_set = stored | {"ownerReferences": [{"apiVersion": job_set()["apiVersion"], "kind": "JobSet", "name": "train"}]}
    of_job = stored | {"ownerReferences": [{"apiVersion": "batch/v1", "kind": "Job", "name": name}]}
    in_group = of_job | {"annotations": {"scheduling.k8s.io/group-name": name}}
    return [
        obj("batch/v1", "Job", name, MINIMUM | of_set, spec=template()["spec"]),
        obj(VOLCANO, "PodGroup", name, of_job, spec={"minMember": 3}),
        *(pod(f"{name}-{i}", metadata=in_group, schedulerName="volcano", **settings) for i in range(3)),
    ]


@pytest.mark.extended
@pytest.mark.parametrize("owner", [job_set(template(on_job=MINIMUM), replicas=2), []])
def test_a_live_job_of_a_job_set_may_finish_without_the_others(write, owner):
    file = write(node(4), owner, live_job_of_set(0, nodeName="n1"), live_job_of_set(1))
    assert [gang.outlook.value for gang in gangproof.explain_pending(file).pending] == ["unknown"]


def test_kai_takes_the_minimum_of_a_job_set_from_its_jobs(write):
    two = {"annotations": {"kai.scheduler/batch-min-member": "2"}}
    assert bound(write(node(2), job_set(template(KAI, on_job=two)))) == 2
    assert gangproof.to_json(gangproof.schedule(write(node(2), job_set(template(KAI), metadata=two))))["doubts"]


@pytest.mark.parametrize(
    ("workload", "advice"),
    [
        (
            obj(
                "batch.volcano.sh/v1alpha1", "Job", "train", IN_QUEUE, spec=volcano_job("", 2)["spec"] | {"queue": None}
            ),
            "spec.queue",
        ),
        (
            obj(
                "sparkoperator.k8s.io/v1beta2",
                "SparkApplication",
                "train",
                IN_QUEUE,
                spec={"batchScheduler": "volcano"},
            ),
            "batchSchedulerOptions",
        ),
        (job_set(template(on_job=IN_QUEUE)), "pod's annotation"),
    ],
)
def test_a_volcano_queue_in_another_place(write, workload, advice):
    file = write(node(8), queue("a"), workload)
    assert queues(file) == ["root.default"]
    assert advice in findings(file)


def test_executors_do_not_start_in_place_of_their_driver(write):
    stated = {"batchScheduler": "volcano", "driver": {"nodeSelector": {"no": "node"}}}
    large = node(8) | {"status": {"allocatable": {"cpu": "8", "memory": "64Gi", "pods": "9"}}}
    assert bound(write(large, obj("sparkoperator.k8s.io/v1beta2", "SparkApplication", "train", spec=stated))) == 0


def kueue_queue(name):
    groups = [
        {"coveredResources": ["cpu"], "flavors": [{"name": name, "resources": [{"name": "cpu", "nominalQuota": 8}]}]}
    ]
    specs = {
        "ResourceFlavor": {},
        "ClusterQueue": {"namespaceSelector": {}, "resourceGroups": groups},
        "LocalQueue": {"clusterQueue": name},
    }
    return [obj("kueue.x-k8s.io/v1beta1", kind, name, spec=own) for kind, own in specs.items()]


@pytest.mark.parametrize(
    ("workload", "expected"),
    [
        (cron_job(template("", on_job=IN_KUEUE)), "root.a"),
        (cron_job(template(""), IN_KUEUE), "root.default"),
        (job("", on_pod=IN_KUEUE), "root.default"),
        (job("", on_job={"annotations": IN_KUEUE["labels"]}), "root.default"),
    ],
)
def test_kueue_reads_the_label_of_the_job(write, workload, expected):
    file = write(node(8), kueue_queue("a"), kueue_queue("default"), workload)
    assert queues(file) == [expected]
    assert ("names queue a" in findings(file)) == (expected != "root.a")


def test_kueue_reads_the_topology_of_the_pod_template(write):
    near = {"annotations": {"kueue.x-k8s.io/podset-required-topology": "rack"}}
    assert bound(write(node(8), kueue_queue("a"), job("", IN_KUEUE, near))) == 0
    file = write(node(8), kueue_queue("a"), job("", IN_KUEUE | near))
    assert bound(file) == 3
    assert "pod template" in findings(file)


SNAPSHOT = {TAKEN_AT: "2026-03-02T00:00:00Z"}
OTHER_GROUP = obj(VOLCANO, "PodGroup", "other", {"uid": "other"}, spec={})
RUNNING = {"schedulerName": "volcano", "nodeName": "n1"}


@pytest.mark.parametrize(
    ("metadata", "groups", "is_charged"),
    [
        (SNAPSHOT, [], False),
        ({}, [OTHER_GROUP], True),
        ({}, [], True),
        (SNAPSHOT | {NOT_COLLECTED: {"podgroups.scheduling.volcano.sh": "Forbidden"}}, [], True),
    ],
)
def test_a_pod_group_is_gone_only_if_a_snapshot_lacks_it(write, metadata, groups, is_charged):
    pods = live_pods(job(), {"annotations": IN_GROUP["annotations"] | IN_QUEUE["annotations"]}, **RUNNING)
    file = write(node(8), queue("a", capability={"cpu": 3}), groups, pods, volcano_job("next", 3))
    file.write_text(json.dumps(json.loads(file.read_text()) | {"metadata": metadata}))
    assert bound(file) == (0 if is_charged else 3)
    assert ("no queue" in findings(file)) != is_charged
    assert ("default/next" in gangproof.to_json(gangproof.schedule(file))["doubts"]) == is_charged


@pytest.mark.parametrize(("minimum", "pods"), [({}, 3), ({"minMember": 0}, 3), ({"minMember": 1}, 0)])
def test_a_pod_group_without_a_minimum_is_scheduled_without_being_enqueued(write, minimum, pods):
    group = obj(VOLCANO, "PodGroup", "group", spec={**minimum, "minResources": {"cpu": 100}})
    file = write(node(8), group, job(on_pod=IN_GROUP))
    assert bound(file) == pods
    assert bool(gangproof.explain_pending(file).pending) == (pods == 0)


@pytest.mark.parametrize(("metadata", "condition"), [(SNAPSHOT, "Running"), ({}, "Failed")])
def test_a_pod_group_that_may_return_or_may_be_gone_is_a_doubt(write, metadata, condition):
    owner = pytorch_job("volcano") | {"status": {"conditions": [{"type": condition, "status": "True"}]}}
    pods = live_pods(owner, IN_GROUP, **RUNNING)
    later = job(on_job={"name": "next"})
    file = write(node(8), queue("default", capability={"cpu": 3}), OTHER_GROUP, owner, pods, later)
    file.write_text(json.dumps(json.loads(file.read_text()) | {"metadata": metadata}))
    assert "default/next" in gangproof.to_json(gangproof.schedule(file))["doubts"]


IN_ONE_RACK = {"annotations": {"kai.scheduler/topology": "t", "kai.scheduler/topology-required-placement": "rack"}}


def racks(*sizes):
    topology = obj("kai.scheduler/v1alpha1", "Topology", "t", spec={"levels": [{"nodeLabel": "rack"}]})
    named = ({"name": f"n{number}", "labels": {"rack": f"r{number}"}} for number in range(len(sizes)))
    return [topology, *(node(size) | {"metadata": own} for size, own in zip(sizes, named, strict=True))]


@pytest.mark.parametrize(
    ("sizes", "replicas", "expected"), [((2, 2), 1, 0), ((3, 1), 1, 3), ((3, 3), 2, 6), ((4, 2), 2, 0)]
)
def test_kai_keeps_each_job_of_a_job_set_in_its_own_domain(write, sizes, replicas, expected):
    assert bound(write(racks(*sizes), job_set(template(KAI, on_job=IN_ONE_RACK), replicas=replicas))) == expected


def test_kai_keeps_the_pods_of_a_job_in_one_domain(write):
    assert bound(write(racks(3, 2), job(KAI, on_job=IN_ONE_RACK))) == 3
    # KAI binds two pods here. The stand-in cannot, so it must neither bind three nor say "never".
    answer = gangproof.to_json(gangproof.explain_pending(write(racks(2, 2), job(KAI, on_job=IN_ONE_RACK))))
    assert [gang["outlook"] for gang in answer["pending"]] == ["unknown"]


@pytest.mark.parametrize("others", [[], [template(KAI)]])
def test_kai_waits_for_the_parallelism_of_a_job_with_fewer_completions(write, others):
    short = template(KAI)
    short["spec"]["completions"] = 2
    assert bound(write(node(8), job_set(short, *others))) == 0


@pytest.mark.parametrize(("label", "is_doubted"), [("runai/queue", True), ("kai.scheduler/queue", False)])
def test_kai_may_ignore_its_former_queue_label(write, label, is_doubted):
    file = write(node(4), job(KAI, on_job={"labels": {label: "a"}}))
    assert ("runai/queue" in str(gangproof.to_json(gangproof.schedule(file))["doubts"])) == is_doubted


def test_each_job_of_a_job_set_has_its_own_priority_in_volcano(write):
    urgent = template()
    urgent["spec"]["template"]["spec"]["priorityClassName"] = "high"
    file = write(node(3), obj("scheduling.k8s.io/v1", "PriorityClass", "high", value=9), job_set(template(), urgent))
    assert sorted(gang.priority for gang in gangproof.load(file).cluster.applications) == [0, 9]


@pytest.mark.parametrize("order", [1, -1])
def test_volcano_enqueues_a_small_job_beside_one_that_is_too_large(write, order):
    large = template()
    large["spec"]["template"]["spec"]["containers"][0]["resources"] = {"limits": {"nvidia.com/gpu": 16}}
    assert bound(write(node(4), job_set(*[large, template()][::order]))) == 3

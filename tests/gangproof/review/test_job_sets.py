"""The order and the end of a JobSet's jobs, on one node of 4 CPUs. Each case follows from JobSet's source."""

import json

import pytest

from gangproof import explain_pending, simulate_cluster
from gangproof.analysis.verification import Question, verify
from gangproof.review.snapshots.redact import redact
from reference.manifests import load
from tests.gangproof.review.test_controllers_and_time import YUNIKORN, owned
from tests.helpers.gangproof.lost_pod_objects import kueue_queues
from tests.helpers.gangproof.review_objects import VOLCANO, node, obj, queue, resource_quota, written, yunikorn_conf
from tests.helpers.gangproof.workload_objects import CLASSES, job, service

pytestmark = pytest.mark.extended

QUEUED = {"labels": {"kueue.x-k8s.io/queue-name": "a"}}
OWN_GROUPS = ("kubernetes gangs", "volcano gangs", "yunikorn gangs")
SETUPS = ("kubernetes", "volcano", "yunikorn", "kueue", "kueue trainer", *OWN_GROUPS)


def step(name, pods, cpu, after="", status="Complete", *, is_endless=False):
    made = {"name": name, "template": {"spec": job(name, pods, cpu)["spec"]}}
    if is_endless:
        made["template"]["spec"]["template"]["spec"]["containers"][0]["command"] = ["sleep", "infinity"]
    return made | ({"dependsOn": [{"name": after, "status": status}]} if after else {})


def joined(setup, each):
    """Point a replicated job at its scheduler, and return its PodGroup if it needs one."""
    name, size, template = each["name"], each["template"]["spec"]["parallelism"], each["template"]["spec"]["template"]
    system, has_gangs = setup.split()[0], setup in OWN_GROUPS
    if system in ("volcano", "yunikorn"):
        template["spec"]["schedulerName"] = system
    if system == "yunikorn":
        template["metadata"]["labels"] = {"applicationId": name if has_gangs else "j", "queue": "root.a"}
    if setup == "yunikorn gangs":
        request = template["spec"]["containers"][0]["resources"]["requests"]
        groups = json.dumps([{"name": "g", "minMember": size, "minResource": request}])
        template["metadata"]["annotations"] = {YUNIKORN + "task-groups": groups, YUNIKORN + "task-group-name": "g"}
    elif setup == "volcano gangs":
        template["metadata"]["annotations"] = {"scheduling.k8s.io/group-name": name}
        return [obj(VOLCANO, "PodGroup", name, spec={"minMember": size})]
    elif has_gangs:
        template["spec"]["schedulingGroup"] = {"podGroupName": name}
        policy = {"schedulingPolicy": {"gang": {"minCount": size}}}
        return [obj("scheduling.k8s.io/v1beta1", "PodGroup", name, spec=policy)]
    return []


def kueue(cpu):
    objects = kueue_queues()
    objects[1]["spec"]["resourceGroups"][0]["flavors"][0]["resources"][0]["nominalQuota"] = str(cpu)
    return objects


def cluster(setup, *steps, quota=99, is_live=False, **more):
    queues = {"volcano": [queue("default")], "yunikorn": [yunikorn_conf(a=99)], "kueue": kueue(quota)}
    objects = [node(4), *queues.get(setup.split()[0], []), *(joined(setup, each) for each in steps)]
    own = {"replicatedJobs": list(steps), **more}
    if "trainer" in setup:
        api = "trainer.kubeflow.org/v1alpha1"
        runtime = obj(api, "ClusterTrainingRuntime", "r", spec={"template": {"spec": own}})
        return [*objects, runtime, obj(api, "TrainJob", "j", QUEUED, spec={"runtimeRef": {"name": "r"}})]
    owner = obj("jobset.x-k8s.io/v1alpha2", "JobSet", "j", QUEUED if "kueue" in setup else {}, spec=own)
    if is_live:
        template, names = steps[0]["template"]["spec"]["template"], {"jobset": "j", "replicatedjob": steps[0]["name"]}
        labels = {f"jobset.sigs.k8s.io/{key}-name": value for key, value in names.items()}
        labels |= template["metadata"].get("labels", {})
        notes = template["metadata"].get("annotations")
        objects.append(owned(owner, "first", labels, template["spec"], annotations=notes))
    return [*objects, owner]


def queued(workload):
    return {**workload, "metadata": workload["metadata"] | QUEUED}


@pytest.fixture
def answers(tmp_path):
    """Return the verdict on 'every gang can start', and the outlook of each pending gang."""

    def of(objects):
        path = written(tmp_path / "cluster.json", objects)
        found = verify(load([path]).cluster, questions=[Question.NEVER_STARTS])[Question.NEVER_STARTS]
        pending = explain_pending(path).pending
        return found.verdict.name, {each.gang.removeprefix("default/"): each.outlook.value for each in pending}

    return of


@pytest.mark.parametrize("setup", OWN_GROUPS)
@pytest.mark.parametrize("is_live", [False, True])
def test_workers_with_their_own_group_follow_the_driver(answers, setup, is_live):
    in_order = {"startupPolicy": {"startupPolicyOrder": "InOrder"}}
    assert answers(cluster(setup, step("d", 1, 1), step("w", 2, 1), is_live=is_live, **in_order)) == ("HOLDS", {})
    assert answers(cluster(setup, step("d", 1, 1), step("w", 2, 1, "d", "Ready"), is_live=is_live)) == ("HOLDS", {})


@pytest.mark.parametrize("setup", OWN_GROUPS)
@pytest.mark.parametrize("status", ["Ready", "Complete"])
def test_no_job_follows_one_that_never_starts(answers, setup, status):
    objects = cluster(setup, step("d", 1, 5), step("w", 2, 1, "d", status))
    assert answers(objects) == ("VIOLATED", {"d": "never", "w": "never"})


def test_a_job_behind_a_gated_one_is_unknown(answers):
    steps = step("d", 1, 1), step("w", 2, 1, "d", "Ready")
    steps[0]["template"]["spec"]["template"]["spec"]["schedulingGates"] = [{"name": "example.com/wait"}]
    assert answers(cluster("kubernetes gangs", *steps)) == ("UNKNOWN", {"d": "external", "w": "unknown"})


@pytest.mark.extended(cases=4)
@pytest.mark.parametrize("setup", SETUPS)
@pytest.mark.parametrize("is_live", [False, pytest.param(True, marks=pytest.mark.slow)])
def test_stages_need_room_only_one_at_a_time(tmp_path, setup, is_live):
    steps = step("init", 1, 4), step("launcher", 1, 2, "init"), step("w", 2, 1, "launcher", "Ready")
    objects = cluster(setup, *steps, is_live=is_live)
    path = written(tmp_path / "stages.json", objects)
    assert {each.verdict.name for each in verify(load([path]).cluster).results} == {"HOLDS"}
    assert {each.outlook.value for each in explain_pending(path).pending} <= {"wait"}
    policy = setup.split()[0].replace("yunikorn", "yunikorn-current")
    (found,) = simulate_cluster(path, policy).run.jobs
    assert found.state.value == "finished"
    assert 0 < found.started < found.ended


@pytest.mark.extended(cases=4)
@pytest.mark.parametrize("setup", SETUPS)
def test_a_later_stage_that_fits_no_node_never_starts(answers, setup):
    verdict, outlooks = answers(cluster(setup, step("init", 1, 1), step("w", 1, 5, "init")))
    assert (verdict, list(outlooks.values())) == ("VIOLATED", ["never"])


@pytest.mark.parametrize("setup", ["volcano", "kueue"])
@pytest.mark.parametrize(("cpu", "verdict"), [(3, "HOLDS"), (4, "VIOLATED")])
def test_each_stage_must_fit_the_resource_quota(answers, setup, cpu, verdict):
    objects = cluster(setup, step("init", 1, 3), step("w", 1, cpu, "init"))
    assert answers([*objects, resource_quota(3)])[0] == verdict


def test_a_service_may_take_the_room_between_two_stages(answers):
    objects = cluster("kubernetes gangs", step("init", 1, 4), step("w", 2, 2, "init"), is_live=True)
    verdict, outlooks = answers([*objects, service("web", 3, "")])
    assert (verdict, outlooks["w"]) == ("VIOLATED", "unknown")


def test_kueue_reserves_quota_for_all_stages(answers):
    assert answers(cluster("kueue", step("init", 1, 4), step("w", 1, 4, "init"), quota=7)) == (
        "VIOLATED",
        {"j": "never"},
    )


def test_kueue_admits_a_job_set_again_that_it_preempts_between_stages(tmp_path):
    objects = cluster("kueue", step("init", 1, 2), step("w", 2, 2, "init"), quota=6, is_live=True)
    objects[2]["spec"]["preemption"] = {"withinClusterQueue": "LowerPriority"}
    path = written(tmp_path / "cluster.json", [*objects, *CLASSES, queued(job("hi", 1, 4, "hi"))])
    assert verify(load([path]).cluster)[Question.NEVER_STARTS].verdict.name == "HOLDS"


def test_kueue_blocks_admission_until_the_last_stage_is_ready(answers):
    settings = {
        "apiVersion": "config.kueue.x-k8s.io/v1beta2",
        "kind": "Configuration",
        "integrations": {"frameworks": ["batch/job", "jobset.x-k8s.io/jobset"]},
        "waitForPodsReady": {"timeout": "60m", "blockAdmission": True},
    }
    conf = obj("v1", "ConfigMap", "kueue-manager-config", data={"controller_manager_config.yaml": json.dumps(settings)})
    objects = cluster("kueue", step("init", 1, 1), step("w", 1, 1, "init"))
    assert answers([*objects, conf, queued(job("next", 1))]) == ("HOLDS", {"next": "wait"})


def test_stages_with_equal_pods_may_share_a_pod_group(answers):
    steps = step("init", 2, 2), step("w", 2, 2, "init")
    objects = cluster("kubernetes gangs", *steps)
    steps[1]["template"]["spec"]["template"]["spec"]["schedulingGroup"] = {"podGroupName": "init"}
    assert answers([*objects[:2], objects[-1]]) == ("HOLDS", {})


def test_yunikorn_ignores_the_task_groups_of_a_later_stage_of_one_application(answers):
    steps = step("init", 1, 4), step("w", 2, 2, "init")
    joined("yunikorn gangs", steps[1])
    assert answers(cluster("yunikorn", *steps))[0] == "HOLDS"


def test_kueue_reclaims_the_quota_of_a_completed_stage(answers):
    objects = cluster("kueue", step("init", 1, 4), step("w", 1, 5, "init"), quota=9, is_live=True)
    assert answers([*objects, queued(job("next", 1, 4))]) == ("VIOLATED", {"j": "never", "next": "wait"})


@pytest.mark.parametrize("setup", ["kueue", pytest.param("kueue trainer", marks=pytest.mark.slow)])
@pytest.mark.parametrize(
    ("policy", "verdict", "outlook"),
    [
        ({}, "UNKNOWN", "unknown"),
        ({"operator": "All", "targetReplicatedJobs": ["w"]}, "HOLDS", "wait"),
        ({"operator": "Any"}, "HOLDS", "wait"),
        ({"operator": "Any", "targetReplicatedJobs": ["leader"]}, "UNKNOWN", "unknown"),
    ],
)
def test_the_success_policy_may_wait_for_an_endless_job(answers, setup, policy, verdict, outlook):
    objects = cluster(setup, step("leader", 1, 2, is_endless=True), step("w", 1, 2), quota=4, successPolicy=policy)
    assert answers([*objects, queued(job("next", 1, 4))]) == (verdict, {"next": outlook})


def test_a_train_job_may_replace_the_endless_command_of_its_runtime(answers):
    trainer = step("node", 1, 4, is_endless=True)
    trainer["template"]["metadata"] = {"labels": {"trainer.kubeflow.org/trainjob-ancestor-step": "trainer"}}
    trainer["template"]["spec"]["template"]["spec"]["containers"][0]["name"] = "node"
    objects = cluster("kueue trainer", trainer, quota=4)
    objects[-1]["spec"]["trainer"] = {"command": ["torchrun"]}
    assert answers([*objects, queued(job("next", 1, 4))]) == ("HOLDS", {"next": "wait"})


def test_a_stage_behind_an_endless_one_is_unknown(answers):
    steps = step("init", 1, 1, is_endless=True), step("w", 1, 1, "init")
    policy = {"operator": "All", "targetReplicatedJobs": ["w"]}
    assert answers(cluster("kubernetes gangs", *steps, successPolicy=policy)) == ("UNKNOWN", {"w": "unknown"})


def test_job_sets_that_each_get_a_part_of_their_first_stage_do_not_start(tmp_path):
    *objects, first = cluster("volcano", step("a", 2, 2), step("b", 2, 2, "a"))
    second = {**first, "metadata": first["metadata"] | {"name": "k"}}
    assert len(explain_pending(written(tmp_path / "cluster.json", [*objects, first, second])).pending) == 2


@pytest.mark.parametrize(("args", "verdict"), [(["sleep", "infinity"], "UNKNOWN"), (["train", "hunter2"], "HOLDS")])
def test_a_snapshot_keeps_whether_the_trainer_of_a_train_job_ends(args, verdict, tmp_path):
    trainer = step("node", 1, 4, is_endless=True)
    trainer["template"]["metadata"] = {"labels": {"trainer.kubeflow.org/trainjob-ancestor-step": "trainer"}}
    trainer["template"]["spec"]["template"]["spec"]["containers"][0]["name"] = "node"
    *objects, train_job = cluster("kueue trainer", trainer)
    train_job["spec"]["trainer"] = {"command": ["env"], "args": args}
    objects += [train_job, queued(job("next", 1, 4))]
    for each in (objects, stored := [redact(each) for each in objects if each]):
        found = verify(load(written(tmp_path / "cluster.json", each)).cluster, questions=[Question.NEVER_STARTS])
        assert found.results[0].verdict.name == verdict
    assert "hunter2" not in json.dumps(stored)

"""The last pods of a Job keep its quota after the others have succeeded. Expected values are model-labelled."""

import json

import pytest

from gangproof.analysis.profiles.registry import default_policy, scheduler_of
from gangproof.analysis.search import Search
from reference.dynamics import Model, Transitions
from reference.manifests import load
from tests.helpers.gangproof.fix_objects import YK, job, kueue_queues, node, obj, pods_of, saved, stored, yunikorn_conf
from tests.helpers.gangproof.shortcuts import diagnose

FIRST, SECOND = {"nodeSelector": {"os": "linux"}}, {"nodeSelector": {"pool": "second"}}
URGENT = obj("scheduling.k8s.io/v1", "PriorityClass", "urgent", value=100)
ONE_AT_A_TIME = yunikorn_conf({"name": "a", "maxapplications": 1}, {"name": "b"})


def plain_job(name, size, cpu, bound=0, labels=None, annotations=None, metadata=None, **spec):
    """Return a Job whose first pods are bound to n1."""
    template = {"labels": {"job-name": name, **(labels or {})}, "annotations": annotations or {}}
    own = job(name, size, template, metadata or {}, cpu, **spec)
    del own["spec"]["completionMode"]
    return [own, *(pods_of(stored(own), ["n1"] * bound + [""] * (size - bound)) if bound else ())]


def yunikorn_job(name, size, cpu, bound=0, minimum=0, queue="a", **spec):
    groups = json.dumps([{"name": "w", "minMember": minimum, "minResource": {"cpu": str(cpu)}}])
    annotations = {YK + "task-groups": groups, YK + "task-group-name": "w"} if minimum else {}
    labels = {"applicationId": name, "queue": f"root.{queue}"}
    return plain_job(name, size, cpu, bound, labels, annotations, schedulerName="yunikorn", **spec)


def as_service(own):
    template = own["spec"]["template"]
    template["spec"]["restartPolicy"] = "Always"
    del template["metadata"]["labels"]["job-name"]
    return obj("apps/v1", "Deployment", own["metadata"]["name"], spec={"replicas": 1, "template": template})


def quota(cpu):
    return obj("v1", "ResourceQuota", "team", spec={"hard": {"requests.cpu": str(cpu)}})


def outlook(tmp_path, objects, name):
    cluster = load(saved(tmp_path, objects)).cluster
    (found,) = (each for each in diagnose(cluster, default_policy(cluster)) if each.gang.endswith(name))
    return "depends on order" if found.depends_on_order else found.outlook.value


@pytest.mark.parametrize(("minimum", "expected"), [(1, "wait"), (2, "depends on order")])
def test_too_few_pods_for_min_count_keep_a_resource_quota(tmp_path, minimum, expected):
    policy = {"schedulingPolicy": {"gang": {"minCount": minimum}}}
    big = plain_job("big", 3, 1, 2, schedulingGroup={"podGroupName": "big"}, **FIRST)
    objects = [node(2), node(3, "n2", {"pool": "second"}), quota(3), *big, *plain_job("next", 1, 3, **SECOND)]
    objects.append(obj("scheduling.k8s.io/v1beta1", "PodGroup", "big", spec=policy))
    assert outlook(tmp_path, objects, "next") == expected


@pytest.mark.parametrize(("has_service", "expected"), [(False, "wait"), (True, "depends on order")])
def test_pods_behind_a_service_keep_their_place_under_maxapplications(tmp_path, has_service, expected):
    objects = [node(2), node(2, "n2", {"pool": "second"}), ONE_AT_A_TIME, *yunikorn_job("big", 3, 2, 1, 1, **FIRST)]
    objects += [as_service(*yunikorn_job("web", 1, 2, queue="b", **FIRST))] * has_service
    assert outlook(tmp_path, [*objects, *yunikorn_job("next", 1, 2, **SECOND)], "next") == expected


def test_so_does_a_single_pod_that_fits_no_node(tmp_path):
    nodes = node(2, unschedulable=True), node(2, "n2", {"pool": "second"})
    jobs = *yunikorn_job("big", 2, 2, 1, **FIRST), *yunikorn_job("next", 1, 2, **SECOND)
    assert outlook(tmp_path, [*nodes, ONE_AT_A_TIME, *jobs], "next") == "stuck"


def test_a_job_is_not_sure_to_end_because_its_next_pod_starts(tmp_path):
    """Two successes free enough of the quota for a service, which then takes the node."""
    service = as_service(*plain_job("web", 1, 3, priorityClassName="urgent"))
    objects = [node(3), URGENT | {"preemptionPolicy": "Never"}, quota(8), *plain_job("big", 4, 2, 1), service]
    assert outlook(tmp_path, objects, "big") == "unknown"


@pytest.mark.slow
def test_a_partial_admission_after_a_success_has_pods(tmp_path):
    queued = {"labels": {"kueue.x-k8s.io/queue-name": "team"}}
    big = plain_job("big", 4, 1, metadata=queued | {"annotations": {"kueue.x-k8s.io/job-min-parallelism": "1"}})
    urgent = plain_job("next", 3, 1, metadata=queued, priorityClassName="urgent")
    queues = kueue_queues(4, preemption={"withinClusterQueue": "LowerPriority"})
    cluster = load(saved(tmp_path, [node(2), URGENT, *queues, *big, *urgent])).cluster
    search = Search(Transitions(Model(cluster, scheduler_of("kueue")), any_arrival=True))
    gangs = (each.state.gangs.get("default/big") for each in search.explore(lambda state, action: True))
    returned = [gang for gang in gangs if gang and gang.status.succeeded and gang.losses]
    assert returned
    assert all(gang.pods or gang.lacks_pods for gang in returned)

"""Before Volcano 1.14.2, a job that is enqueued later and never starts keeps its part of the root queue."""

import pytest

import gangproof
from gangproof.systems.volcano.limited_root import with_limited_root
from gangproof.systems.volcano.misfits import possible_misfits
from tests.gangproof.systems.test_releases import (
    HIERARCHY,
    OVERCOMMIT,
    make,
    pod_group,
    pod_spec,
    volcano_conf,
    volcano_job,
)
from tests.helpers.gangproof.review_objects import node, queue, written


def rival(pods, cpu, name="a-rival", **rules):
    template = {"metadata": {"labels": {"app": name}}, "spec": pod_spec(cpu, **rules)}
    return volcano_job(name, cpu, replicas=pods, template=template)


def with_late_master():
    job = rival(2, 3)
    (workers,) = job["spec"]["tasks"]
    workers["name"] = "workers"
    job["spec"]["tasks"].append(workers | {"name": "master", "replicas": 1, "dependsOn": {"name": ["workers"]}})
    return job


APART = [{"labelSelector": {"matchLabels": {"app": "a-rival"}}, "topologyKey": "host"}]
ANTI_AFFINITY = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": APART}}
SERVICE = make("v1", "Pod", "web", spec=pod_spec("1200m", nodeName="m", restartPolicy="Always"))
RIVALS = {
    "each node holds only one of its pods": ([rival(3, 3)], "unknown"),
    "it selects too few nodes": ([rival(4, 2, nodeSelector={"host": "m"})], "unknown"),
    "its pods avoid each other": ([rival(4, 2, affinity=ANTI_AFFINITY)], "unknown"),
    "a service is in its way": ([rival(2, "3900m"), SERVICE], "unknown"),
    "its minimum needs a task that comes later": ([with_late_master()], "unknown"),
    "it fits": ([rival(2, 5)], "wait"),
    "it fits beside a service": ([rival(8, 1), SERVICE], "wait"),
    "it leaves enough of the root": ([rival(2, 3, nodeSelector={"host": "m"})], "wait"),
    "many fit in turn": ([rival(2, 5, f"a-{number}") for number in range(20)], "wait"),
}


@pytest.mark.parametrize("case", RIVALS)
def test_a_gang_waits_only_behind_rivals_that_leave_the_root(case, tmp_path):
    """Batch work fills both nodes, so nothing is enqueued yet. The overcommit plugin allows 12 CPUs, the root 10."""

    def outlook(tag):
        scheduler = make("v1", "Pod", "s", spec={"nodeName": "n", "containers": [{"image": f"vc-scheduler:{tag}"}]})
        path = written(tmp_path / "cluster.json", [*objects, scheduler])
        (found,) = gangproof.explain_pending(path, "b-later").pending
        return found.outlook.value

    rivals, expected = RIVALS[case]
    objects = [volcano_conf(OVERCOMMIT.replace(", reclaim", "")), queue("default")]
    for name in "mn":
        objects.append(
            make("v1", "Node", name, {"labels": {"host": name}}, status={"allocatable": {"cpu": 5, "pods": 9}})
        )
        free = "3800m" if name == "m" and SERVICE in rivals else 5
        objects.append(make("v1", "Pod", f"batch-{name}", spec=pod_spec(free, nodeName=name)))
    objects += [*rivals, volcano_job("b-later", 3)]
    assert (outlook("v1.14.1"), outlook("v1.14.2")) == (expected, "wait")


@pytest.mark.parametrize(("actions", "misfits"), [("allocate", set()), ("allocate, reclaim", {"default/a-rival"})])
def test_a_job_that_a_service_keeps_out_of_the_root_reserves_nothing(actions, misfits, tmp_path):
    conf = volcano_conf(HIERARCHY.replace("allocate, reclaim", actions))
    service = pod_group("web", 1, nodeName="n1", restartPolicy="Always")
    cluster = gangproof.load(written(tmp_path / "cluster.json", [node(4), conf, *service, rival(2, 2)])).cluster
    assert possible_misfits(with_limited_root(cluster), cluster.applications) == misfits

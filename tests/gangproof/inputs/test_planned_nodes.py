"""A cluster that is only planned has queues and `nodes`. The same cluster with Node objects is the second route."""

import subprocess

import pandas as pd
import pytest
import yaml

import gangproof
from gangproof.cli import run

pytestmark = pytest.mark.extended

API = "kueue.x-k8s.io/v1beta1"
JOBS = [
    {"name": f"job{n}", "queue": "vision", "arrival_s": n, "duration_s": 100, "members": 1, "gpus": 8} for n in range(4)
]


def queues(gpu="nvidia.com/gpu", **limits):
    """Two teams of one cohort, with 16 GPUs each."""
    objects = [
        {"apiVersion": API, "kind": "ResourceFlavor", "metadata": {"name": "fast"}, "spec": {"nodeLabels": {"a": "b"}}}
    ]
    flavor = {"name": "fast", "resources": [{"name": gpu, "nominalQuota": 16, **limits}]}
    spec = {
        "cohort": "all",
        "namespaceSelector": {},
        "resourceGroups": [{"coveredResources": [gpu], "flavors": [flavor]}],
    }
    for team in ("vision", "speech"):
        objects.append({"apiVersion": API, "kind": "ClusterQueue", "metadata": {"name": team}, "spec": spec})
        local = {"name": team, "namespace": team}
        objects.append({"apiVersion": API, "kind": "LocalQueue", "metadata": local, "spec": {"clusterQueue": team}})
    return objects


def node_objects():
    """Four nodes without the label of their hostname."""
    status = {"allocatable": {"nvidia.com/gpu": "8", "cpu": "96", "memory": "768Gi", "pods": "110"}}
    return [
        {"apiVersion": "v1", "kind": "Node", "metadata": {"name": f"n{n}", "labels": {"a": "b"}}, "status": status}
        for n in range(4)
    ]


def waits(rows):
    return [round(row["wait_ms"] / 1000) for row in rows]


@pytest.mark.parametrize("nodes", ["4:gpu=8", pd.DataFrame({"name": list("wxyz"), "gpus": 8, "a": "b"})])
def test_planned_nodes_keep_the_quotas_as_node_objects_do(nodes):
    limited = queues(borrowingLimit=0)
    planned = gangproof.simulate_cluster(limited, trace=JOBS, nodes=nodes)
    written = gangproof.simulate_cluster([*limited, *node_objects()], trace=JOBS)
    assert planned
    assert waits(planned.rows) == waits(written.rows) == [0, 0, 98, 98]


def test_gpus_get_the_name_that_the_queues_use():
    assert waits(gangproof.simulate_cluster(queues("amd.com/gpu"), trace=JOBS, nodes="4:gpu=8").rows) == [0] * 4


def test_a_table_of_jobs_waits_in_the_queues_of_a_planned_cluster():
    jobs = [{"name": f"job{n}", "queue": "vision", "gpus": 8} for n in range(3)]
    found = gangproof.schedule([queues(borrowingLimit=0), jobs], nodes="4:gpu=8")
    assert len(found.placement.admitted) == 2


@pytest.mark.parametrize(
    ("cluster", "nodes", "advice"),
    [
        ([*queues(), *node_objects()], "1:gpu=8", "has nodes already"),
        (queues(), [{"name": "n", "gpus": 8, "used_gpus": 2}], "must be idle"),
        (queues(), [{"name": "n", "gpus": 8, "state": "down"}], "must be idle"),
        (queues(), [{"name": "n", "gpus": 8, "booked_for": "x"}], "booked_for"),
    ],
)
def test_what_planned_nodes_would_lose_is_refused(cluster, nodes, advice):
    with pytest.raises(gangproof.UserError, match=advice):
        gangproof.simulate_cluster(cluster, trace=JOBS, nodes=nodes)


@pytest.mark.slow
def test_the_advice_for_a_planned_cluster_can_be_followed(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "queues.yaml").write_text(yaml.safe_dump_all(queues()))
    nodes = "4:gpu=8,cpu=96,memory=768Gi"
    # The first setting ends the flaw, and the second lets the queues admit pods that request CPUs and memory.
    for fixes, status in (("first", 1), ("second", 3)):
        assert run(["review", "queues.yaml", "--nodes", nodes, "--draws", "24", "--fixes", fixes]) == status
        subprocess.run(["patch", "-p1", "-i", f"{fixes}/setting.diff"], check=True)
    assert gangproof.review_cluster("queues.yaml", nodes=nodes, draws=24).draws.outcome.value == "passed"


@pytest.mark.slow
def test_a_review_names_the_remedy_that_the_nodes_lack_a_label_for():
    assert "kubernetes.io/hostname" in str(gangproof.review_cluster([*queues(), *node_objects()], draws=24))


def test_a_list_of_objects_is_one_configuration_with_a_short_label():
    configs = [queues(borrowingLimit=0), queues(borrowingLimit=8)]
    policies = [("kueue", {"config": config}) for config in configs]
    study = gangproof.compare_over_time(queues(), policies, trace=JOBS, nodes="4:gpu=8")
    assert waits(study.rows) == [49, 24]
    assert len({row["policy"] for row in study.rows if len(row["policy"]) < 30}) == 2


def test_two_versions_of_one_object_are_two_configurations():
    versions = [queues(borrowingLimit=0)[1], queues(borrowingLimit=8)[1]]
    study = gangproof.compare_over_time(
        queues(), [("kueue", {"config": versions})], trace=JOBS, nodes="4:gpu=8", workers=1
    )
    assert waits(study.rows) == [49, 24]


def test_a_dictionary_names_the_rows():
    policies = {"borrow": "kueue", "alone": ("kueue", {"config": queues(borrowingLimit=0)})}
    study = gangproof.compare_over_time(queues(), policies, trace=JOBS, nodes="4:gpu=8")
    assert waits(study.rows) == [0, 49]
    for rows in (study.rows, study.queue_rows, study.job_rows):
        assert {row["policy"] for row in rows} == set(policies)
    with pytest.raises(gangproof.UserError, match="a name of its own"):
        gangproof.compare_over_time(None, {"both": "easy:backfill=none,any"}, trace=JOBS, nodes="4:gpu=8")

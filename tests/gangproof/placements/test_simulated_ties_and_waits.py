"""A seed draws the ties of the real schedulers, and a job that waits for ever has the scheduler's reason."""

from collections import Counter

import pytest

import gangproof
from gangproof import Application, Cluster, Node, Queue, QueueTree, Resources, TaskGroup
from gangproof.analysis.profiles.registry import scheduler_of
from reference.dynamics import Model
from reference.framework.seeded_ties import SeededTies
from reference.manifests import System
from reference.simulation import Job, Workload, make, simulate
from reference.simulation.schedulers.dynamics import DynamicsScheduler
from tests.helpers.gangproof.generated_clusters import KUEUE
from tests.helpers.gangproof.review_objects import obj
from tests.helpers.gangproof.sample_clusters import read

NODES = "4:gpu=8,cpu=96,memory=768Gi"
SMALL = [{"name": f"s{n}", "arrival_s": n, "duration_s": 36000, "members": 1, "gpus": 1} for n in range(8)]
SCATTERED = [*SMALL, {"name": "big", "arrival_s": 60, "duration_s": 3600, "members": 3, "gpus": 8}]
"""All nodes tie for the small jobs. The gang starts at once only if they share one node."""


def cluster_of(nodes, *queues):
    machines = tuple(Node(f"n{number}", Resources(gpu=8000)) for number in range(nodes))
    return Cluster(machines, QueueTree(Queue("root", children=queues or (Queue("root.a"),))), ())


def job(name, gpus, *, queue="root.a", arrival=0, priority=0):
    gang = Application(name, queue, (TaskGroup("worker", 1, Resources(gpu=1000 * gpus)),), priority=priority)
    return Job(gang, arrival, (10_000,))


@pytest.mark.parametrize("policy", ["kubernetes", "volcano", "kueue", "gpu-random"])
def test_tied_nodes_scatter_small_jobs_and_each_seed_repeats(policy):
    first, again, other = (
        gangproof.simulate_cluster(None, policy, trace=SCATTERED, nodes=NODES, seed=seed).rows for seed in (0, 0, 1)
    )
    assert first[-1]["wait_ms"] > 0
    assert [row["nodes"] for row in first] == [row["nodes"] for row in again] != [row["nodes"] for row in other]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("policy", ["kubernetes", "volcano", "kueue"])
def test_each_tied_node_is_equally_likely_in_the_adapter_and_in_the_model(policy):
    cluster = cluster_of(4)
    workload = Workload(tuple(job(f"j{number}", 1, arrival=20_000 * number) for number in range(200)))
    schedulers = [DynamicsScheduler(Model(cluster, scheduler_of(policy))), make(policy, cluster)]
    for scheduler in schedulers:
        run = simulate(cluster, workload, scheduler, ties=SeededTies(0))
        counts = Counter(tracked.nodes for tracked in run.jobs)
        assert len(counts) == 4
        assert all(30 <= count <= 70 for count in counts.values())  # 50, within three standard deviations


def test_either_of_two_equal_queues_of_yunikorn_can_go_first():
    cluster = cluster_of(1, Queue("root.a"), Queue("root.b"))
    workload = Workload((job("a", 8), job("b", 8, queue="root.b")))
    runs = (simulate(cluster, workload, make("yunikorn-current", cluster), ties=SeededTies(seed)) for seed in range(30))
    assert {min(run.jobs, key=lambda tracked: tracked.started).name for run in runs} == {"a", "b"}


def test_either_of_two_equal_victims_can_be_preempted():
    cluster = cluster_of(1)
    workload = Workload((job("a", 4), job("b", 4), job("urgent", 4, arrival=1000, priority=9)))
    runs = (simulate(cluster, workload, make("kubernetes", cluster), ties=SeededTies(seed)) for seed in range(20))
    assert {tracked.name for run in runs for tracked in run.jobs if tracked.attempt > 1} == {"a", "b"}


@pytest.mark.extended
def test_only_policies_with_ties_are_run_again():
    done = []
    policies = ["kubernetes", "easy"]
    result = gangproof.compare_over_time(
        None, policies, trace=SCATTERED, nodes=NODES, seeds=3, workers=1, progress=lambda count, _: done.append(count)
    )
    assert done[-1] == 4
    waits = [(row["policy"], row["seed"], row["wait_ms"] > 0) for row in result.rows]
    assert waits == [(policy, seed, policy == "kubernetes") for policy in policies for seed in range(3)]


def test_runs_without_a_tie_have_one_seed():
    result = gangproof.compare_over_time(None, "kubernetes", trace=SMALL, nodes="1:gpu=8", seeds=3, workers=1)
    assert result.seeds == (0,)


@pytest.mark.parametrize(
    "policy", ["kubernetes", "volcano", "kueue", "yunikorn", "yunikorn-current", "best-fit", "fgd", "easy"]
)
def test_a_job_above_the_maximum_of_its_queue_is_told_so(policy):
    cluster = cluster_of(2, Queue("root.team", maximum=Resources(gpu=4000)))
    trace = [{"name": "large", "queue": "root.team", "arrival_s": 0, "duration_s": 10, "gpus": 6}]
    result = gangproof.simulate_cluster(cluster, policy, trace=trace)
    (row,) = result.rows
    assert "team" in row["reason"]
    assert gangproof.to_json(result)["jobs"][0]["reason"] == row["reason"]


@pytest.mark.parametrize("is_elastic", [False, True], ids=["adapter", "model"])
def test_kueue_names_the_resource_that_no_group_covers_and_the_job_at_the_head(is_elastic):
    flavors = [{"name": "plain", "resources": [{"name": "cpu", "nominalQuota": 8}]}]
    groups = [{"coveredResources": ["cpu"], "flavors": flavors}]
    spec = {"namespaceSelector": {}, "queueingStrategy": "StrictFIFO", "resourceGroups": groups}
    node = obj("v1", "Node", "n", status={"allocatable": {"cpu": "8", "memory": "8Gi", "pods": "9"}})
    objects = [node, obj(KUEUE, "ResourceFlavor", "plain"), obj(KUEUE, "ClusterQueue", "ml", spec=spec)]
    uncovered = TaskGroup("worker", 1, Resources(vcore=1000, memory=1), size=2 if is_elastic else None)
    covered = TaskGroup("worker", 1, Resources(vcore=1000))
    gangs = Application("train", "root.ml", (uncovered,)), Application("later", "root.ml", (covered,))
    trace = Workload(tuple(Job(gang, arrival, (1000,)) for arrival, gang in enumerate(gangs)))
    result = gangproof.compare_over_time(read(objects, System.KUEUE), "kueue", trace=trace)
    train, later = result.job_rows
    assert "covers memory" in train["reason"]
    assert "behind train" in later["reason"]
    assert "covers memory" in " ".join(str(result).split())

"""A simulated job follows its workload's controller, in the adapters as in the transition model."""

import csv
import json
import statistics
from dataclasses import replace
from random import Random

import pytest
import yaml

import gangproof
from gangproof.analysis.profiles.registry import scheduler_of
from reference.dynamics import Model
from reference.simulation import make, simulate
from reference.simulation.schedulers.dynamics import DynamicsScheduler
from reference.simulation.templates import Templates, WorkloadKind
from reference.simulation.traces.generate import GeneratorSettings, generate
from reference.simulation.workload import NodeChange
from tests.helpers.paths import ROOT
from tests.helpers.samples import example_count

RECORDED = ROOT / "tests" / "data" / "recorded" / "volcano-over-time"
"""One trace on Volcano ed72c7c8 with its controllers and a stand-in kubelet, and the second at which each job ran."""


def pod(gpus, **metadata):
    resources = {key: {"nvidia.com/gpu": gpus, "cpu": 4} for key in ("requests", "limits")}
    containers = [{"name": "main", "image": "work", "resources": resources}]
    return {
        "metadata": metadata,
        "spec": {"schedulerName": "volcano", "restartPolicy": "Never", "containers": containers},
    }


def volcano_job(name, queue, pods, gpus, **spec):
    tasks = [{"name": "worker", "replicas": pods, "template": pod(gpus)}]
    spec = {"schedulerName": "volcano", "queue": queue, "minAvailable": pods, "tasks": tasks, **spec}
    return {"apiVersion": "batch.volcano.sh/v1alpha1", "kind": "Job", "metadata": {"name": name}, "spec": spec}


def elastic_job(name, queue, pods, gpus):
    return volcano_job(name, queue, pods + 1, gpus, minAvailable=pods)


def plain_job(name, queue, pods, gpus, **spec):
    notes = {"scheduling.volcano.sh/group-min-member": str(pods), "scheduling.volcano.sh/queue-name": queue}
    spec = {"parallelism": pods, "completions": pods, "template": pod(gpus, annotations=notes), **spec}
    return {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": name, "annotations": notes}, "spec": spec}


def pytorch_job(name, queue, pods, gpus):
    replicas = {"Master": {"replicas": 1, "template": pod(1)}, "Worker": {"replicas": pods, "template": pod(gpus)}}
    spec = {"runPolicy": {"schedulingPolicy": {"queue": queue}}, "pytorchReplicaSpecs": replicas}
    return {"apiVersion": "kubeflow.org/v1", "kind": "PyTorchJob", "metadata": {"name": name}, "spec": spec}


def load(tmp_path, *objects):
    (tmp_path / "jobs.yaml").write_text(yaml.safe_dump_all(json.loads(json.dumps(objects))))
    return gangproof.load(RECORDED / "cluster.yaml", tmp_path / "jobs.yaml").cluster


def generated(tmp_path, objects, jobs, **settings):
    (tmp_path / "s.json").write_text(
        json.dumps({"gangproof": "simulation/v1", "generator": {"jobs": jobs}, **settings})
    )
    return gangproof.simulate_cluster(load(tmp_path, *objects), settings=tmp_path / "s.json").run


def test_jobs_that_are_not_enqueued_claim_no_share(tmp_path):
    run = generated(tmp_path, [volcano_job("a", "team-a", 3, 8), volcano_job("b", "team-b", 3, 8)], 10)
    assert run.metrics.finished == 10


def test_a_trace_of_volcano_jobs_waits_as_long_as_on_a_real_volcano():
    given = {"trace": RECORDED / "trace.csv", "options": {"workload": "volcano-job"}}
    run = gangproof.simulate_cluster(RECORDED / "cluster.yaml", "volcano", **given).run
    arrivals = {job.name: job.job.arrival for job in run.jobs}
    rows = csv.DictReader((RECORDED / "observed.csv").read_text().splitlines())
    real = statistics.mean(float(row[f"volcano_jobs_{n}"]) * 1000 - arrivals[row["name"]] for row in rows for n in "12")
    assert float(run.metrics.wait.mean) == pytest.approx(real, rel=0.15)


def test_a_copy_has_the_deadline_of_its_workload(tmp_path):
    run = generated(tmp_path, [plain_job("a", "team-a", 2, 1, activeDeadlineSeconds=300)], 8)
    assert [job.ended - job.job.arrival for job in run.jobs] == [min(*job.job.durations, 300_000) for job in run.jobs]
    assert run.metrics.killed


@pytest.mark.extended
@pytest.mark.parametrize(
    ("policies", "survives"), [([], True), ([{"event": "PodEvicted", "action": "AbortJob"}], False)]
)
def test_the_controller_of_a_copy_reacts_to_a_lost_pod(tmp_path, policies, survives):
    failures = {"node_mtbf_ms": 2_000_000, "node_repair_ms": 1000, "attempts": 1}
    metrics = generated(tmp_path, [volcano_job("a", "team-a", 2, 8, policies=policies)], 8, failures=failures).metrics
    assert (metrics.finished == 8, metrics.killed == 0, metrics.failed) == (survives, survives, 0)


def mixed(tmp_path, seed):
    """Return a cluster, and an overload of copies of its workloads and of jobs of a trace."""
    choose, kinds = Random(seed).choice, (volcano_job, volcano_job, elastic_job, plain_job, pytorch_job)
    objects = (kind(f"w{i}", f"team-{choose('ab')}", choose([2, 3]), choose([1, 4, 8])) for i, kind in enumerate(kinds))
    cluster = load(tmp_path, *objects)
    workload = generate(cluster, GeneratorSettings(14), seed)
    jobs = (replace(job, template=choose([job.template, job.template, ""])) for job in workload.jobs)
    return cluster, replace(workload, jobs=tuple(jobs))


def times(run):
    return [(job.name, job.started, job.ended) for job in run.jobs]


def check_against_the_model(cluster, workload, kind):
    empty = replace(cluster, applications=(), statuses=())
    model = DynamicsScheduler(Model(empty, scheduler_of("volcano")), templates=Templates(cluster, kind))
    run = simulate(cluster, workload, make("volcano", cluster, options={"workload": kind}))
    assert times(run) == times(simulate(empty, workload, model))
    return run.metrics


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    "seeds", [range(6), pytest.param(range(6, example_count(14, full=60)), marks=pytest.mark.slow)], ids=["few", "many"]
)
@pytest.mark.parametrize("kind", WorkloadKind)
def test_the_adapter_agrees_with_the_model_on_several_queues_and_kinds(tmp_path, kind, seeds):
    metrics = [check_against_the_model(*mixed(tmp_path, seed), kind) for seed in seeds]
    assert sum(each.wait.largest > 0 for each in metrics) > len(seeds) / 2


def test_a_volcano_job_of_a_trace_replaces_a_lost_pod(tmp_path):
    cluster = load(tmp_path, volcano_job("a", "team-a", 2, 8), volcano_job("b", "team-b", 3, 4))
    workload = generate(cluster, GeneratorSettings(6), 0)
    jobs = tuple(replace(job, template="", durations=(500_000,)) for job in workload.jobs)
    workload = replace(workload, jobs=jobs, node_changes=(NodeChange(1000, "gpu-1"),))
    assert check_against_the_model(cluster, workload, WorkloadKind.VOLCANO_JOB).restarts == 1


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("kind", WorkloadKind)
@pytest.mark.parametrize("more", [(), ("preempt", "reclaim")])
def test_skipping_futile_turns_changes_no_binding(tmp_path, kind, more):
    for seed in range(3):
        cluster, workload = mixed(tmp_path, seed)
        volcano = replace(cluster.settings.volcano, actions=(*cluster.settings.volcano.actions, *more))
        cluster = replace(cluster, settings=replace(cluster.settings, volcano=volcano))
        quick, full = (make("volcano", cluster, options={"workload": kind}) for _ in "ab")
        full.scheduler.configuration = replace(full.scheduler.configuration, explains=True)
        logs = (simulate(cluster, workload, each).log for each in (quick, full))
        first, second = ([(e.time, e.event, e.fields) for e in log if e.event != "discard"] for log in logs)
        assert first == second

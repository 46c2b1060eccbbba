"""Kueue's simulation adapter has the events of the transition model."""

import random
from dataclasses import replace

import pytest

from gangproof.analysis.profiles.registry import scheduler_of
from gangproof.systems.kueue.simulation import KueueAdapter, with_adapter
from reference.cluster import Application, InterPodConstraints, Resources, TaskGroup
from reference.cluster.node import Operator, Requirement
from reference.dynamics import Model
from reference.framework.seeded_ties import SeededTies
from reference.manifests import System
from reference.simulation.engine import simulate
from reference.simulation.schedulers.dynamics import DynamicsScheduler
from reference.simulation.settings import Settings
from reference.simulation.workload import Job, Workload
from tests.helpers.gangproof.claim_objects import machine
from tests.helpers.gangproof.generated_clusters import KUEUE, running
from tests.helpers.gangproof.review_objects import obj
from tests.helpers.gangproof.sample_clusters import read
from tests.helpers.samples import example_count

pytestmark = pytest.mark.extended

PREEMPTION = (
    {"withinClusterQueue": "LowerPriority"},
    {"withinClusterQueue": "LowerOrNewerEqualPriority", "reclaimWithinCohort": "LowerPriority"},
    {"reclaimWithinCohort": "Any"},
    {"reclaimWithinCohort": "Any", "borrowWithinCohort": {"policy": "LowerPriority"}},
)
CONFIGURATIONS = (
    "",
    "",
    "fairSharing: {preemptionStrategies: [LessThanOrEqualToFinalShare]}",
    "waitForPodsReady: {timeout: 20s}",
    "waitForPodsReady: {timeout: 10m, blockAdmission: true}",
)


def random_cluster(rng):
    objects = [machine(f"n{number}", "ab"[number % 2], rng.choice([6, 8, 16])) for number in range(rng.randint(2, 5))]
    if rng.random() < 0.15:
        return read(objects, None)
    if rng.random() < 0.2:
        objects += running("kubernetes", "web", "n0", 1, owner="ReplicaSet")
    zones = rng.choice(["a", "ab"])
    for zone in zones:
        labels = {"topology.kubernetes.io/zone": zone} if zones == "ab" else {}
        objects.append(obj(KUEUE, "ResourceFlavor", zone, spec={"nodeLabels": labels}))
    preempts = rng.random() < 0.5
    for number in range(rng.randint(1, 3)):
        flavors = [{"name": zone, "resources": [{"name": "cpu", "nominalQuota": rng.randint(3, 9)}]} for zone in zones]
        spec = {
            "namespaceSelector": {},
            "cohortName": rng.choice(["one", "one", "two"]),
            "queueingStrategy": rng.choice(["BestEffortFIFO"] * 3 + ["StrictFIFO"]),
            "flavorFungibility": {"whenCanBorrow": rng.choice(["MayStopSearch", "TryNextFlavor"])},
            "preemption": rng.choice(PREEMPTION) if preempts else {},
            "resourceGroups": [{"coveredResources": ["cpu"], "flavors": flavors}],
        }
        objects.append(obj(KUEUE, "ClusterQueue", f"q{number}", spec=spec))
    text = f"apiVersion: config.{KUEUE}\nkind: Configuration\n{rng.choice(CONFIGURATIONS)}\n"
    objects.append(obj("v1", "ConfigMap", "kueue-manager-config", data={"controller_manager_config.yaml": text}))
    return read(objects, System.KUEUE)


def random_jobs(rng, cluster):
    leaves = [queue.name for queue in cluster.queues.leaves() if not cluster.settings.kueue or ".q" in queue.name]
    for number in range(25):
        sizes = [(rng.randint(1, 3), rng.choice([500, 1000, 2000])) for _ in range(rng.choice([1, 1, 2]))]
        groups = tuple(TaskGroup("wa"[i], count, Resources({"vcore": cpu})) for i, (count, cpu) in enumerate(sizes))
        gang = Application(f"j{number}", rng.choice(leaves), groups, priority=rng.choice([0, 0, 5]))
        yield Job(gang, rng.randint(0, 30) * 2000, tuple(rng.randint(1, 30) * 2000 for _ in groups))


def spread(job):
    """Give a job a Service of its own."""
    name = job.name
    rules = InterPodConstraints((("job", name),), default_spread=(Requirement("job", Operator.IN, (name,)),))
    groups = tuple(replace(group, neighbours=rules) for group in job.application.task_groups)
    return replace(job, application=replace(job.application, task_groups=groups))


def compare(seed, has_services=False):
    """Return the events of the model, those with the adapter, and whether the adapter ran to the end."""
    rng = random.Random(seed)
    cluster = random_cluster(rng)
    jobs = random_jobs(rng, cluster)
    workload = Workload(tuple(map(spread, jobs) if has_services else jobs))
    settings = Settings(
        seed,
        pod_mtbf_ms=rng.choice([None, 300_000]),
        node_mtbf_ms=None if cluster.foreign else rng.choice([None, None, 300_000]),
        node_repair_ms=20_000,
        patience_ms=100_000,
        resume=rng.random() < 0.5,
    )
    model, spare = (DynamicsScheduler(Model(cluster, scheduler_of("kueue", None))) for _ in range(2))
    quick = with_adapter(spare, cluster, workload)
    runs = (simulate(cluster, workload, scheduler, settings, ties=SeededTies(seed)) for scheduler in (model, quick))
    expected, found = (list(run.log) for run in runs)
    return expected, found, isinstance(quick.active, KueueAdapter)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    "seeds",
    [
        range(5),
        pytest.param(range(5, 35), marks=pytest.mark.extended),
        pytest.param(range(35, example_count(65, full=400)), marks=pytest.mark.slow),
    ],
)
def test_the_adapter_has_the_events_of_the_model(seeds):
    completed = 0
    for seed in seeds:
        expected, found, is_complete = compare(seed)
        assert found == expected, seed
        completed += is_complete
    assert completed > len(seeds) / 2


@pytest.mark.slow
def test_the_adapter_spreads_pods_as_the_model_does():
    changed = 0
    for seed in range(6):
        expected, found, is_complete = compare(seed, has_services=True)
        assert found == expected, seed
        changed += is_complete and found != compare(seed)[1]
    assert changed

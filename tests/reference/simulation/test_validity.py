"""Every policy's whole run is valid, and policies are compared on equal terms."""

from dataclasses import replace
from random import Random

import pytest

import gangproof
from reference.cluster import Application, Cluster, Node, Queue, QueueTree, Resources, TaskGroup
from reference.cluster import Settings as ClusterSettings
from reference.cluster.features import Feature
from reference.cluster.settings.kueue import FlavorQuota, KueueSettings, QueueSpec, ResourceFlavor, ResourceGroup
from reference.framework import get_policy, policy_names
from reference.simulation import Job, Settings, Workload, make, simulate
from reference.simulation.schedulers.baselines import BASELINES
from reference.simulation.schedulers.dynamics import DynamicsScheduler, without_work
from reference.simulation.workload import NodeChange, PodFailure
from tests.helpers.reference.simulation_validator import violations

QUEUES = QueueTree(Queue("root", children=(Queue("root.a"), Queue("root.b", Resources(gpu=3000))), is_parent=True))
POLICIES = sorted({*policy_names(), *BASELINES} - {"optimal"})


def nodes(count, gpus, devices=()):
    capacity = Resources(gpu=gpus * 1000, vcore=16_000)
    return Cluster(tuple(Node(f"n{i}", capacity, devices=devices) for i in range(count)), QUEUES, ())


def job(name, arrival, duration, gpu, members=1):
    return Job(Application(name, "root.a", (TaskGroup("w", members, Resources(gpu=gpu)),)), arrival, (duration,))


def contended(seed, count=20):
    random, jobs = Random(seed), []
    for i in range(count):
        asks = [(random.choice([300, 400, 600, 700, 1000]), random.choice([1000, 4000])) for _ in "ab"]
        groups = [
            TaskGroup(f"g{g}", random.choice([1, 1, 2]), Resources(gpu=a, vcore=b)) for g, (a, b) in enumerate(asks)
        ]
        groups = tuple(groups[: random.choice([1, 1, 2])])
        app = Application(f"j{i}", random.choice(["root.a", "root.b"]), groups, i, priority=random.choice([0, 0, 5]))
        durations = tuple(random.choice([30_000, 70_000, 400_000]) for _ in groups)
        jobs.append(Job(app, random.randrange(count) * 30_000, durations, requested_ms=random.randrange(600_000)))
    return Workload(tuple(jobs))


def check(policy, seed, *, in_model=False):
    knows_cards = policy in BASELINES or Feature.DEVICES in get_policy(policy).supported()
    cluster = nodes(2, 3, ("gpu",) if knows_cards else ())
    workload = contended(seed)
    if seed % 2:
        changes = NodeChange(200_000, "n1"), NodeChange(260_000, "n1", cluster.nodes[1])
        workload = replace(workload, node_changes=changes)
    options = {"durations": "requested"} if policy in BASELINES and seed % 3 else {}
    scheduler = make(policy, cluster, options=options)
    if in_model:
        scheduler = DynamicsScheduler(without_work(cluster, get_policy(policy), {}))
    run = simulate(cluster, workload, scheduler, Settings(resume=seed % 4 < 2, restart_ms=5000))
    assert violations(cluster, workload, run, 5000) == [], seed
    return run.metrics.finished


@pytest.mark.extended(cases=10)
@pytest.mark.parametrize(
    "seeds", [range(1, 3), pytest.param(range(3, 15), marks=pytest.mark.slow)], ids=["few", "many"]
)
@pytest.mark.parametrize("policy", POLICIES)
def test_a_run_with_cards_quotas_and_preemption_is_valid(policy, seeds):
    assert sum(check(policy, seed) for seed in seeds) > 10 * len(seeds)


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("policy", ["first-fit", "kubernetes", "volcano", "yunikorn-current"])
def test_a_run_through_snapshots_is_valid(policy):
    assert sum(check(policy, seed, in_model=True) for seed in range(3)) > 30


def test_the_optimum_is_valid():
    cluster, workload = nodes(2, 3, ("gpu",)), contended(0, 6)
    run = gangproof.simulate_cluster(cluster, "optimal", trace=workload, time_limit=2).run
    assert (violations(cluster, workload, run), run.metrics.finished) == ([], 6)


# When a and b end, each card still has a share, so e must wait.
STRANDED = Workload(
    (*(job(n, 0, 100, 600) for n in "ab"), *(job(n, 0, 1000, 400) for n in "cd"), job("e", 100, 500, 1000))
)


def test_the_validator_notices_a_share_that_moves():
    pooled = nodes(1, 2)
    run = simulate(pooled, STRANDED, make("first-fit", pooled))
    assert violations(pooled, STRANDED, run) == []
    assert violations(nodes(1, 2, ("gpu",)), STRANDED, run) == ["at 100: a share on n0 has changed its card"]
    assert violations(nodes(1, 1), STRANDED, run)
    assert violations(pooled, Workload(tuple(replace(j, durations=(7,)) for j in STRANDED.jobs)), run)


@pytest.mark.parametrize("policy", ["kueue", "first-fit", "kubernetes", "volcano", "yunikorn", "yunikorn-current"])
def test_a_bundled_policy_sees_the_cards_of_running_shares(policy):
    cluster = nodes(1, 2, ("gpu",))
    scheduler = DynamicsScheduler(without_work(cluster, get_policy(policy), {}))
    assert simulate(cluster, STRANDED, scheduler).jobs[-1].started == 1000
    assert not scheduler.cards.refused


def test_a_users_policy_cannot_move_shares():
    def everything(cluster):
        return {(app.name, "w", "n0"): 1 for app in cluster.applications}

    cluster = nodes(1, 2, ("gpu",))
    result = gangproof.simulate_cluster(cluster, everything, options={"features": "devices"}, trace=STRANDED)
    assert result.run.jobs[-1].started == 1000
    assert "cards" in {each.subject for each in result.caveats}


def test_without_queues_kueue_admits_what_the_nodes_hold():
    random, cluster = Random(0), nodes(2, 4)
    jobs = [job(f"j{i:02}", i * 7, random.randint(20, 90), 1000, random.choice([1, 2, 5, 8])) for i in range(30)]
    added = NodeChange(150, "late", replace(cluster.nodes[0], name="late"))
    workload = Workload((job("fits no node", 0, 5, 6000), *jobs), (added,))
    kueue, first_fit = (simulate(cluster, workload, make(each, cluster)) for each in ("kueue", "first-fit"))
    assert [each.started for each in kueue.jobs] == [each.started for each in first_fit.jobs]
    assert kueue.metrics.finished == 30


@pytest.mark.parametrize("seed", range(3))
def test_the_default_quota_equals_a_cluster_queue_of_that_size(seed):
    random, bare = Random(seed), nodes(3, 4)
    sizes = (random.choice([(1000, 1), (1000, 1), (2000, 1), (3000, 1), (4000, 1), (4000, 2)]) for _ in range(40))
    trace = Workload(tuple(job(f"j{i:02}", i * 7, random.randint(20, 90), *size) for i, size in enumerate(sizes)))
    queue = QueueSpec("root.a", resource_groups=(ResourceGroup(("gpu",), (FlavorQuota("f", Resources(gpu=12_000)),)),))
    settings = ClusterSettings(kueue=KueueSettings((ResourceFlavor("f"),), (queue,)))
    clusters = bare, replace(bare, settings=settings, system="kueue")
    first, second = (gangproof.simulate_cluster(each, "kueue", trace=trace).run.jobs for each in clusters)
    assert [each.ended for each in first] == [each.ended for each in second]


@pytest.mark.parametrize("policy", ["best-fit", "easy", "least-attained-service"])
def test_pods_that_are_bound_together_are_logged_like_single_ones(policy):
    cluster = nodes(3, 3, ("gpu",))
    together = replace(contended(5), node_changes=(NodeChange(300_000, "n0"),))
    singly = replace(together, pod_failures=(PodFailure(0, "j0", "g0"),))  # before any job runs
    first, second = (simulate(cluster, each, make(policy, cluster)) for each in (together, singly))
    assert (first.log, first.metrics, len(first.log)) == (second.log, second.metrics, len(list(second.log)))


def test_a_restart_in_the_model_brings_back_the_groups_that_had_ended():
    groups = tuple(TaskGroup(name, 1, Resources(gpu=1000)) for name in "ab")
    workload = Workload((Job(Application("j", "root.a", groups), 0, (10, 100)),), (), (PodFailure(50, "j", "b"),))
    assert simulate(nodes(1, 2), workload, make("kueue", nodes(1, 2))).jobs[0].ended == 150

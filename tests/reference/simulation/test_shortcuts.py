"""A run that skips the futile parts of a backlog has the same events as one that tries every job."""

import pkgutil
from dataclasses import replace
from random import Random

import pytest

from reference.cluster import Application, Cluster, Node, Queue, QueueTree, Resources, SortPolicy, TaskGroup
from reference.cluster import Settings as SystemSettings
from reference.cluster.settings.volcano import STOCK_TIERS, VolcanoSettings
from reference.framework.seeded_ties import SeededTies
from reference.simulation import Job, Settings, Workload, make, simulate
from reference.simulation.log import lines
from reference.simulation.workload import NodeChange
from tests.helpers.samples import example_count

pytestmark = pytest.mark.slow

SHORTCUTS = {
    "volcano": "reference.schedulers.volcano.backlog._may_hide_jobs",
    "yunikorn": "reference.schedulers.yunikorn.cycle._no_pod_fits",
    "yunikorn-current": "reference.schedulers.yunikorn.current.cycle._no_ask_fits",
}
ACTIONS = (
    ("enqueue", "allocate", "backfill"),
    ("enqueue", "allocate", "preempt", "reclaim", "backfill"),
    ("allocate", "enqueue"),
    ("allocate",),
)


def random_cluster(random: Random, policy: str) -> Cluster:
    nodes = tuple(Node(f"n{number}", Resources(vcore=random.choice([4, 6]), memory=9)) for number in range(2))
    leaves = tuple(
        Queue(
            f"root.q{number}",
            maximum=random.choice([Resources(), Resources(), Resources(vcore=6)]),
            guaranteed=random.choice([Resources()] * 4 + [Resources(vcore=2)]),
            sort_policy=random.choice([SortPolicy.FIFO, SortPolicy.FIFO, SortPolicy.FAIR]),
            max_applications=random.choice([None] * 9 + [2]),
            weight=random.randint(1, 3),
        )
        for number in range(random.randint(1, 3))
    )
    cluster = Cluster(nodes, QueueTree(Queue("root", children=leaves)), ())
    if policy != "volcano" or random.random() < 0.3:
        return cluster
    volcano = VolcanoSettings(random.choice(ACTIONS), STOCK_TIERS)
    return replace(cluster, system="volcano", settings=SystemSettings(volcano=volcano))


def random_backlog(random: Random, cluster: Cluster, policy: str) -> Workload:
    """Forty jobs of three kinds arrive faster than they end. Their names are not in the order of arrival."""
    kinds = []
    for _ in range(3):
        pods = [Resources(vcore=random.randint(1, 2), memory=random.randint(0, 2)) for _ in range(random.randint(1, 2))]
        groups = tuple(TaskGroup(f"g{number}", random.randint(1, 2), pod) for number, pod in enumerate(pods))
        kinds.append(Application("kind", "root.q0", groups, placeholder_timeout_seconds=random.choice([1, 60])))
    jobs = []
    for number in range(40):
        app = replace(
            random.choice(kinds),
            name=f"j{number}",
            queue=random.choice(cluster.queues.leaves()).name,
            namespace=random.choice(["a", "a", "a", "b"]),
            priority=0 if policy == "yunikorn" else random.choice([0, 0, 0, 5]),
        )
        durations = tuple(random.choice([1000, 3000, 7000]) for _ in app.task_groups)
        jobs.append(Job(app, number // 3 * 500, durations))
    outage = NodeChange(4000, "n0"), NodeChange(9000, "n0", cluster.nodes[0])
    return Workload(tuple(jobs), random.choice([(), outage]))


def random_options(random: Random, policy: str) -> dict[str, object]:
    if policy == "yunikorn":
        return {"gate": random.choice(["none", "fits", "reserves"]), "reject_fair": False}
    if policy == "volcano":
        return {
            "workload": random.choice(["plain", "volcano-job"]),
            "queues": random.choice(["", "", "capacity"]),
            "edition": random.choice(["current"] * 4 + ["shipped"]),
        }
    return {}


def events(policy: str, seed: int) -> list[str]:
    random = Random(seed)
    cluster = random_cluster(random, policy)
    workload = random_backlog(random, cluster, policy)
    scheduler = make(policy, cluster, options=random_options(random, policy))
    settings = Settings(seed=seed, pod_mtbf_ms=random.choice([None, 30_000]), attempts=3)
    return list(lines({}, simulate(cluster, workload, scheduler, settings, ties=SeededTies(seed)).log))


@pytest.mark.parametrize("policy", SHORTCUTS)
def test_a_shortcut_changes_no_event(policy, monkeypatch):
    seeds = range(example_count(25, full=120))
    taken = set()
    for seed in seeds:
        with monkeypatch.context() as patch:
            patch.setattr(SHORTCUTS[policy], lambda *_: False)
            expected = events(policy, seed)
        with monkeypatch.context() as patch:
            patch.setattr(SHORTCUTS[policy], noting(SHORTCUTS[policy], taken, seed))
            assert events(policy, seed) == expected, seed
    assert len(taken) > len(seeds) // 2


def noting(name: str, taken: set[int], seed: int):
    """Return the condition of a shortcut, so that it adds ``seed`` to ``taken`` when it holds."""
    condition = pkgutil.resolve_name(name)

    def call(*arguments):
        if holds := condition(*arguments):
            taken.add(seed)
        return holds

    return call

"""A share of a GPU comes from one card, under every policy."""

import itertools
import math
import random
from collections import Counter
from pathlib import Path

import pytest

import gangproof
from gangproof.placements.simulate.choice import OVER_TIME
from reference.cluster import Application, Cluster, Node, Queue, QueueTree, Resources, RunningPod, TaskGroup
from reference.cluster.cards import Cards, cards_of, occupied_by
from reference.cluster.features import Feature
from reference.framework import get_policy, policy_names
from reference.framework.fragmentation import pod_classes
from reference.schedulers.gpu_sharing import Fleet, GpuRule, take_devices
from reference.simulation import Workload, make, simulate
from reference.simulation.workload import Job, NodeChange
from reference.validate import validate
from reference.validate.gangs import shares_fit
from solver_placement import solve
from solver_placement.explain import Status, explain_pending
from tests.helpers.reference.simulation_log import instants

QUEUES = QueueTree(Queue("root", children=(Queue("root.a"),)))
SIZES = (200, 300, 400, 500, 600, 700, 1000, 2000)
BUNDLED = policy_names()
SHARING = [name for name in BUNDLED if Feature.DEVICES in get_policy(name).supported()]


def node(name: str, cards: int) -> Node:
    return Node(name, Resources({"gpu": cards * 1000, "vcore": 64_000}), devices=("gpu",))


def gang(number: int, *amounts: int, members: int = 1, priority: int = 0) -> Application:
    groups = tuple(TaskGroup(f"g{i}", members, Resources({"gpu": a, "vcore": 1000})) for i, a in enumerate(amounts))
    return Application(f"j{number}", "root.a", groups, submitted=number, priority=priority)


def running(name: str, *amounts: int) -> tuple[RunningPod, ...]:
    return tuple(
        RunningPod(f"{name}-{i}", name, "root.a", Resources({"gpu": a, "pods": 1}), f"{name}-{i}")
        for i, a in enumerate(amounts)
    )


def waiting(*amounts: int, held: tuple[int, ...] = (), cards: int = 2) -> Cluster:
    return Cluster((node("n", cards),), QUEUES, tuple(itertools.starmap(gang, enumerate(amounts))), running("n", *held))


def random_cluster(chance: random.Random, gangs: int) -> Cluster:
    nodes = tuple(node(f"n{i}", chance.randint(1, 3)) for i in range(chance.randint(1, 3)))
    held = [running(n.name, *chance.choices(SIZES[:6], k=chance.randint(0, n.capacity["gpu"] // 1000))) for n in nodes]
    apps = [
        gang(i, *chance.choices(SIZES, k=chance.randint(1, 2)), members=chance.randint(1, 3), priority=i % 2)
        for i in range(gangs)
    ]
    return Cluster(nodes, QUEUES, tuple(apps), tuple(itertools.chain(*held)))


def test_the_schedulers_of_real_systems_and_the_packers_share_cards() -> None:
    assert {"yunikorn", "yunikorn-current", "volcano", "kubernetes", "kueue", "first-fit", "fgd"} <= set(SHARING)


def test_a_share_stays_on_its_card() -> None:
    cards = Cards(2000)
    for pod in "abcd":
        assert cards.fits(500)
        cards.add(500, pod)
    cards.remove(500, "a")
    cards.remove(500, "c")
    assert (cards.free(), cards.fits(500), cards.fits(600), cards.fits(1000)) == ((500, 500), True, False, False)
    cards.remove(500, "d")
    assert cards.fits(1000)


def test_a_trial_eviction_moves_nothing() -> None:
    cards = Cards(2000)
    cards.add(300, "a", free=1000)
    cards.add(600, "b", free=1000)
    cards.remove(300, "a")
    cards.add(300, "a")
    assert cards.free() == (400, 700)


def test_running_shares_are_arranged_if_any_arrangement_exists() -> None:
    for shares in itertools.combinations_with_replacement((200, 300, 400, 500, 700), 6):
        cards = Cards(2000)
        for share in shares:
            cards.add(share)
        splits = (sum(itertools.compress(shares, mask)) for mask in itertools.product((0, 1), repeat=6))
        assert bool(cards.free()) == any(sum(shares) - 1000 <= first <= 1000 for first in splits)


def test_shares_in_occupied_keep_their_cards() -> None:
    assert cards_of(occupied_by(node("n", 4), running("n", 600, 600, 600)))["gpu"].free() == (400, 400, 400, 1000)


@pytest.mark.parametrize("policy", SHARING)
@pytest.mark.parametrize(
    ("cluster", "admitted"),
    [
        (waiting(600, 600, 600), 2),
        (waiting(400, 400, 600, 600, cards=4), 4),
        (waiting(500, 500, 500, 500), 4),
        (waiting(1000, held=(600, 600, 600), cards=3), 0),
        (waiting(100, held=(300, 300, 300, 300, 300, 400)), 1),
    ],
)
def test_every_policy_and_the_optimum_agree(policy: str, cluster: Cluster, admitted: int) -> None:
    report = gangproof.compare(cluster, policy, witness=False)
    (result,) = report.comparison.policies
    assert (result.objective.weight, report.comparison.solution.bound, result.refusals) == (admitted, admitted, ())
    assert not [each for each in report.caveats if "device" in each.text]


def test_a_policy_without_devices_takes_whole_cards_and_is_compared_with_the_real_optimum() -> None:
    def own(cluster: Cluster) -> object:
        return get_policy("first-fit").run(cluster).placement

    for amounts, best in (((600, 600, 600), 2), ((500, 500, 500, 500), 4)):
        report = gangproof.compare(waiting(*amounts), own, witness=False)
        assert (report.comparison.policies[0].objective.weight, report.comparison.solution.bound) == (2, best)
        assert any("whole device" in each.text for each in report.caveats)


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize("policy", BUNDLED)
def test_random_placements_are_valid_on_the_cards(policy: str) -> None:
    for seed in range(40):
        cluster = random_cluster(random.Random(seed), 5)
        assert validate(cluster, get_policy(policy).run(cluster).placement) == [], seed


@pytest.mark.extended
def test_explain_pending_agrees_with_the_solver() -> None:
    seen = Counter()
    for seed in range(120):
        cluster = random_cluster(random.Random(seed), 1)
        found, fits = explain_pending(cluster, "j0"), bool(solve(cluster, fewest_nodes=False).placement.admitted)
        assert found.status is (Status.FITS if fits else Status.BLOCKED), seed
        assert not fits or validate(cluster, found.placement) == []
        seen[fits] += 1
    assert min(seen[True], seen[False]) > 20


def starts(policy: str, cluster: Cluster, *jobs: tuple[int, int, int]) -> list[int | None]:
    """Simulate jobs given as arrival, duration and GPU request, and return their starts in seconds."""
    work = Workload(tuple(Job(gang(i, gpu), at * 1000, (span * 1000,)) for i, (at, span, gpu) in enumerate(jobs)))
    return [
        None if job.started is None else job.started // 1000
        for job in simulate(cluster, work, make(policy, cluster)).jobs
    ]


def next_try(policy, arrival, freed):
    """kube-scheduler tries a rejected group again after 1, 2, 4 and 8 seconds, and then every 10."""
    tries = (arrival + delay for delay in (1, 3, 7, *range(15, 200, 10)))
    return next(time for time in tries if time >= freed) if policy == "kubernetes" else freed


@pytest.mark.parametrize("policy", SHARING)
def test_over_time_a_share_waits_for_a_card(policy: str) -> None:
    assert sorted(starts(policy, waiting(), *[(0, 100, 600)] * 3)) == [0, 0, next_try(policy, 0, 100)]
    assert starts(policy, waiting(), *[(0, 100, 500)] * 4) == [0, 0, 0, 0]
    found = starts(policy, waiting(held=(600, 600, 600), cards=4), (0, 9, 1000), (1, 9, 1000), (2, 9, 400))
    third = 9 if policy == "kueue" else 2  # the second job holds Kueue's quota while it waits
    assert found == [0, next_try(policy, 1, 9), third]


@pytest.mark.parametrize("policy", SHARING)
def test_over_time_a_share_does_not_change_cards(policy: str) -> None:
    """Whichever cards the first four take, the two that remain are on different ones."""
    jobs = (0, 9, 600), (1, 9, 550), (2, 48, 400), (3, 49, 400), (20, 9, 1000)
    assert starts(policy, waiting(), *jobs)[4] == next_try(policy, 20, 50)


@pytest.mark.parametrize("policy", [*SHARING, *OVER_TIME])
def test_no_policy_overfills_a_card_in_an_openb_trace(policy: str, tmp_path: Path) -> None:
    chance, count = random.Random(2), 8 if policy == "optimal" else 30
    sizes = {f"p{i}": chance.choice((300, 450, 600, 700, 1000)) for i in range(count)}
    rows = (
        f"{name},1000,1024,1,{size},{i},{i + chance.randint(5, 30)}\n" for i, (name, size) in enumerate(sizes.items())
    )
    nodes, pods = tmp_path / "nodes.csv", tmp_path / "pods.csv"
    nodes.write_text("sn,cpu_milli,memory_mib,gpu\na,96000,786432,2\nb,96000,786432,2\n")
    pods.write_text("name,cpu_milli,memory_mib,num_gpu,gpu_milli,creation_time,deletion_time\n" + "".join(rows))
    found = gangproof.simulate_cluster(nodes, policy, trace=pods)
    assert found.run.metrics.finished == count
    assert [each.subject for each in found.caveats] == (["kueue"] if policy == "kueue" else [])
    most = 0
    for _, world in instants([entry.to_json() for entry in found.run.log]):
        for name in "ab":
            held = [sizes[pod.application] for pod in world.pods.values() if pod.node == name]
            assert shares_fit(held, 2, 1000)
            most = max(most, len(held))
    assert most > 2


@pytest.mark.parametrize("policy", ["fgd", "gpu-best-fit", "gpu-dot-product", "gpu-random"])
def test_gpu_policies_keep_their_cards_while_nodes_fail(policy: str) -> None:
    chance = random.Random(1)
    cluster = Cluster((node("a", 2), node("b", 3)), QUEUES, (), running("a", 600))
    jobs = (Job(gang(i, chance.choice(SIZES), members=1 + i % 2), 3 * i, (chance.randint(1, 30),)) for i in range(60))
    changes = NodeChange(50, "a"), NodeChange(90, "c", node("c", 2))
    run = simulate(cluster, Workload(tuple(jobs), changes), make(policy, cluster))
    assert run.metrics.finished == 60


def test_fgd_scores_agree_with_the_definition_of_fragmentation() -> None:
    for seed in range(30):
        cluster = random_cluster(random.Random(seed), 6)
        groups = [group for app in cluster.applications for group in app.task_groups]
        fleet, pods = Fleet(cluster, pod_classes(groups), GpuRule.FGD), sum(group.min_member for group in groups)
        for ask in (fleet.ask(group.pod_resource, group.constraints) for group in groups):
            scores = {}
            for n, state in enumerate(fleet.class_of):
                for level in set(state.devices):
                    whole, part = divmod(ask.gpu, 1000)
                    if level >= part and (devices := list(state.devices)).count(1000) >= whole:
                        take_devices(devices, ask.gpu, level)
                        after = state._replace(devices=tuple(sorted(devices)))
                        growth = (fleet.fragmented(after) - fleet.fragmented(state)) / pods / 1000
                        scores[n, after.devices] = math.ceil(50 + 50 * math.tanh(growth / 2))
            if (found := fleet.place(ask)) is None:
                assert not scores
            else:
                assert scores[found[0], fleet.class_of[found[0]].devices] == min(scores.values())


@pytest.mark.slow
def test_an_allocation_curve_follows_the_requests_until_the_cards_are_full() -> None:
    found = gangproof.allocation_curves(waiting(600, cards=6), ["fgd", "first-fit"], seeds=2, optimum=True, gap=0)
    for name in ("fgd", "first-fit"):
        assert [found.curves[name][1][p] for p in (0, 9, 10, 35, 60, 130)] == [0, 0, 10, 30, 60, 60]
    assert found.allocated("optimal") == found.allocated("bound") == [60, 60]
    assert "60.00 %" in found._repr_html_()
    with pytest.raises(gangproof.UserError, match="GPUs"):
        gangproof.allocation_curves(waiting())

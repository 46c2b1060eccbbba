"""Rankings on clusters with pools and queues: what is drawn, what is advised, and what is blamed."""

import json
import random
from dataclasses import replace
from fractions import Fraction

import pytest

import gangproof
from gangproof import Application, Cluster, Constraints, Node, Queue, QueueTree, Requirement, Resources, TaskGroup
from gangproof.placements.rankings.advice import advised, shown_policies
from gangproof.placements.rankings.drawing import Drawer
from gangproof.placements.rankings.record import RankedPolicy, SampleLoss
from gangproof.placements.rankings.result import Ranking, with_ranks
from reference.cluster import Settings
from reference.cluster.settings.kueue import FlavorQuota, KueueSettings, QueueSpec, ResourceFlavor, ResourceGroup
from tests.helpers.gangproof.answers import printed
from tests.helpers.paths import ROOT

pytestmark = pytest.mark.extended
GPU = "nvidia.com/gpu"


def gpus(count: int) -> Resources:
    return Resources({GPU: 1000 * count, "vcore": 8000 * count})


def pool(name: str, nodes: int, size: int = 8) -> list[Node]:
    names = (f"{name}-{number}" for number in range(nodes))
    return [Node(host, gpus(size), {"pool": name, "kubernetes.io/hostname": host}) for host in names]


def gang(pools: str, size: int, pods: int = 1, queue: str = "root.x") -> Application:
    rules = Constraints(affinity_terms=((Requirement("pool", gangproof.Operator.IN, tuple(pools)),),))
    return Application(f"{pools}{pods}x{size}", queue, (TaskGroup("worker", pods, gpus(size), rules),))


def cluster_of(nodes, gangs, system: str = "kubernetes", **limits_of_x) -> Cluster:
    queues = QueueTree(Queue("root", children=(Queue("root.x", **limits_of_x), Queue("root.y"))))
    return Cluster(tuple(nodes), queues, tuple(gangs), system=system)


def with_flavors(cluster: Cluster, **quotas: dict[str, int]) -> Cluster:
    def queue(name: str) -> QueueSpec:
        flavors = tuple(FlavorQuota(flavor, gpus(count)) for flavor, count in quotas[name].items())
        return QueueSpec(f"root.{name}", resource_groups=(ResourceGroup((GPU, "vcore"), flavors),))

    flavors = tuple(ResourceFlavor(name, (("pool", name),)) for name in "abc")
    kueue = KueueSettings(flavors=flavors, queues=tuple(map(queue, quotas)))
    return replace(cluster, system="kueue", settings=Settings(kueue=kueue))


SMALL = [gang("a", 1), gang("a", 2), gang("a", 8)]
THREE_POOLS = pool("a", 4) + pool("b", 2) + pool("c", 12, size=4)
MIX = [*SMALL, gang("ab", 4), gang("bc", 2, queue="root.y"), gang("c", 4, pods=2, queue="root.y")]
LIMITED = {
    "overlap": cluster_of(THREE_POOLS, MIX),
    "union": cluster_of([*THREE_POOLS, *pool("d", 30)], [gang("ab", 4), gang("bc", 4), gang("d", 4)]),
    "odd size": cluster_of(pool("a", 6), [gang("a", 3), gang("a", 6)]),
    "gpu quota": cluster_of(THREE_POOLS, MIX, "volcano", maximum=Resources({GPU: 20_000})),
    "cpu quota": cluster_of(THREE_POOLS, MIX, "yunikorn", maximum=Resources(vcore=160_000)),
    "applications": cluster_of(THREE_POOLS, MIX, "yunikorn", max_applications=4),
    "user": cluster_of(THREE_POOLS, MIX, "yunikorn", limits=(gangproof.Limit(users=("*",), resources=gpus(20)),)),
    "flavors": with_flavors(cluster_of(THREE_POOLS, MIX), x={"a": 16, "b": 99}, y={"b": 4, "c": 99}),
}


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize("name", LIMITED)
def test_a_draw_is_nearly_full_and_leaves_the_solver_nothing_to_choose(name: str) -> None:
    cluster = LIMITED[name]
    shapes = {shape.name: replace(shape, weight=shape.placeholder_ask[GPU]) for shape in cluster.applications}

    def best(names: list[str]):
        gangs = tuple(replace(shapes[shape], name=f"g{number}") for number, shape in enumerate(names))
        return gangproof.place(replace(cluster, applications=gangs), objectives=["admission"]).placement

    drawer = Drawer([cluster], {shape.name: shape.weight for shape in shapes.values()}, "gpu")
    for seed in range(5):
        drawn = list(drawer.draw(random.Random(seed)))
        assert not best(drawn).pending
        assert best([*drawn, *shapes]).pending


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("policy", ["kubernetes", "volcano", "yunikorn-current", "kueue"])
def test_an_unrelated_pool_leaves_the_loss_of_another_about_the_same(policy: str) -> None:
    def waiting(nodes, gangs) -> int:
        cluster = cluster_of(nodes, gangs)
        if policy == "kueue":
            cluster = with_flavors(cluster, x={"a": 32, "b": 96})
        return sum(row["waiting"] for row in gangproof.rank(cluster, policy, samples=40, seed=0).rows)

    alone = waiting(pool("a", 4), SMALL)
    # Each of the other pool's pods takes a whole node, so it loses nothing itself.
    beside = waiting(pool("a", 4) + pool("b", 24, size=4), [*SMALL, gang("b", 4)])
    assert alone > 40 * 4
    assert beside == pytest.approx(alone, rel=0.3)


def test_a_shape_as_large_as_the_cluster_does_not_end_the_draw() -> None:
    ranking = gangproof.rank(cluster_of(pool("a", 8), [*SMALL, gang("a", 8, pods=8)]), "kubernetes", samples=20)
    assert ranking.fill > Fraction(9, 10)
    assert ranking.policies[0].loss.mean > Fraction(1, 10)


def test_a_seed_keeps_its_workloads_of_eight_shapes() -> None:
    rows = gangproof.rank(ROOT / "examples/eight-shapes", "first-fit", samples=5).rows
    assert [(row["gangs"], row["requested"]) for row in rows] == [
        (9, 63),
        (14, 57),
        (18, 60),
        (18, 55),
        (14, 63),
    ]


@pytest.mark.slow
def test_the_share_of_a_queue_is_not_blamed_on_packing() -> None:
    guarantee = Resources({GPU: 16_000})
    queues = tuple(Queue(f"root.q{weight}", guaranteed=guarantee, weight=weight) for weight in (1, 2, 3))
    sizes = zip(queues, (1, 2, 1), strict=True)
    gangs = [replace(gang("a", 8, pods, queue.name), name=f"job-{queue.weight}") for queue, pods in sizes]
    cluster = replace(cluster_of(pool("a", 8), gangs, "volcano"), queues=QueueTree(Queue("root", children=queues)))
    ranking = gangproof.rank(cluster, ["volcano", "first-fit"], samples=40)
    first_fit, volcano = ranking.policies
    assert volcano.is_worse_than(first_fit)
    assert all(sample.held_back == sample.waiting for sample in volcano.samples)
    assert advised(ranking) is None
    assert "queue root." in " ".join(str(ranking).split())


def ranking_of(**results: tuple[int, int, str]) -> Ranking:
    """Each setting, simplest first, has its waiting amount, its waiting gangs, and the shapes that it starts."""
    policies = [
        RankedPolicy(
            f"kubernetes:config=+{name.replace('_', '-')}" if number else "kubernetes",
            "kubernetes",
            (SampleLoss(100, waiting, 20, gangs),) * 3,
            setting=name if number else None,
            complexity=number,
            started=dict.fromkeys(shapes, 9),
        )
        for number, (name, (waiting, gangs, shapes)) in enumerate(results.items())
    ]
    ranking = gangproof.rank(cluster_of(pool("a", 1), SMALL), "kubernetes", samples=3)
    return replace(ranking, policies=tuple(with_ranks(policies)))


@pytest.mark.parametrize("harm", [(0, 5, "ab"), (0, 2, "a")], ids=["more gangs wait", "one shape never starts"])
def test_a_harmful_setting_is_not_advised(harm: tuple[int, int, str]) -> None:
    assert advised(ranking_of(now=(30, 2, "ab"), l4_first=harm)) is None
    assert advised(ranking_of(now=(30, 2, "ab"), l4_first=harm, pack=(9, 1, "ab"))).setting == "pack"


@pytest.mark.parametrize(("waiting", "shown"), [(9, ["pack"]), (0, ["pack_no_spread", "pack"])])
def test_a_part_is_advised_and_shown_only_if_it_changes_the_result(waiting: int, shown: list[str]) -> None:
    ranking = ranking_of(now=(30, 2, "a"), pack=(9, 1, "a"), pack_no_spread=(waiting, 1, "a"))
    assert advised(ranking).setting == shown[0]
    assert [policy.setting for policy in shown_policies(ranking)] == [*shown, None]


def test_tied_variants_are_in_json_in_verbose_text_and_shown_when_named() -> None:
    cluster = cluster_of(pool("a", 4), SMALL)
    strong = "kubernetes:config=+pack-strong"
    ranking = gangproof.rank(cluster, samples=5)
    assert strong not in str(ranking)
    assert strong in printed(ranking, verbose=True)
    assert strong in str(gangproof.to_json(ranking))
    assert strong in str(gangproof.rank(cluster, ["kubernetes:config=+pack", strong], samples=5))


@pytest.mark.parametrize(("plugin", "is_in_doubt"), [("resource-strategy-fit", True), ("binpack", False)])
def test_a_ranking_leads_with_the_doubts_of_a_comparison(tmp_path, plugin, is_in_doubt):
    plugins = [{"name": name} for name in ("gang", "predicates", "nodeorder", plugin)]
    configuration = {"volcano-scheduler.conf": json.dumps({"actions": "allocate", "tiers": [{"plugins": plugins}]})}
    container = {"name": "c", "resources": {"limits": {GPU: 1}}}
    task = {"name": "worker", "replicas": 2, "template": {"spec": {"containers": [container]}}}
    objects = [
        ("v1", "Node", "n", {"status": {"allocatable": {GPU: 4, "cpu": 8, "pods": 110}}}),
        ("v1", "ConfigMap", "volcano-scheduler-configmap", {"data": configuration}),
        ("batch.volcano.sh/v1alpha1", "Job", "train", {"spec": {"schedulerName": "volcano", "tasks": [task]}}),
    ]
    items = [{"apiVersion": api, "kind": kind, "metadata": {"name": name}, **rest} for api, kind, name, rest in objects]
    (file := tmp_path / "cluster.json").write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
    ranking = gangproof.rank(file, "volcano", samples=1)
    assert ranking.doubts == gangproof.compare(file, witness=False).comparison.policies[0].doubts
    assert (plugin in " ".join(printed(ranking).split("\n\n")[0].split())) is is_in_doubt
    results = (ranking, gangproof.compare(file, witness=False), gangproof.worst_case(file, steps=2))
    assert {result.exit_status for result in results} == {3 if is_in_doubt else 0}

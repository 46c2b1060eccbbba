"""Metrics, heuristics with devices, compaction and plots, on worked examples and against the validator."""

from fractions import Fraction
from pathlib import Path
from xml.etree import ElementTree

import pytest
from hypothesis import given, settings

import gangproof
from gangproof.placements.compare.plots import write_plots
from reference.cluster import (
    PODS,
    VCORE,
    Application,
    Assignment,
    Cluster,
    Node,
    NodeType,
    Placement,
    Queue,
    QueueTree,
    Resources,
    RunningPod,
    TaskGroup,
)
from reference.placement_metrics import measure
from reference.schedulers.gpu_sharing import GpuRule, place_gangs
from reference.validate import validate
from solver_placement.comparison.compaction import compaction
from solver_placement.comparison.compare import compare
from tests.helpers.reference.all_policies import ALL_POLICIES
from tests.helpers.reference.strategies import clusters
from tests.helpers.samples import IS_FULL, example_count

GPU = "nvidia.com/gpu"


def gang(name: str, members: int, gpu: int, cores: int = 1, **more: object) -> Application:
    group = TaskGroup("g", members, Resources({VCORE: cores * 1000, GPU: gpu}))
    return Application(name, "root.a", (group,), int(name[1:]), **more)  # type: ignore[arg-type]


def node(name: str, gpus: int, cores: int = 8, **more: object) -> Node:
    return Node(name, Resources({VCORE: cores * 1000, GPU: gpus * 1000}), **more)  # type: ignore[arg-type]


QUEUES = QueueTree(Queue("root", children=(Queue("root.a"), Queue("root.b"))))


def test_the_metrics_of_a_placement() -> None:
    small = NodeType("small", Resources({VCORE: 8000, GPU: 2000}), price=3)
    cluster = Cluster(
        (node("n0", 2, node_type="small"), node("n1", 2, node_type="small"), node("n2", 0)),
        QUEUES,
        (gang("a0", 1, 500, weight=3), gang("a1", 2, 1000), gang("a2", 9, 1000)),
        (RunningPod("r", "n1", "root.b", Resources({VCORE: 4000, GPU: 2000, PODS: 1})),),
        node_types=(small,),
    )
    placement = Placement((Assignment("a0", "g", "n0", 1),), ("a0",), {"a1": "waits", "a2": "waits"})
    assert validate(cluster, placement) == []
    found = measure(cluster, placement)
    assert (found.admission, found.weighted_admission) == (Fraction(1, 3), Fraction(3, 5))
    assert found.allocation == {VCORE: Fraction(5, 24), GPU: Fraction(2500, 4000)}
    assert found.dominant_shares == {"root.a": Fraction(1, 8), "root.b": Fraction(1, 2)}
    assert found.jain == Fraction(25, 2 * 17)  # (1 + 4)^2 / (2 (1 + 16))
    assert (found.nodes_used, found.cost) == (1, 6)
    # n0 has a device with 500 and one with 1000 idle; of twelve pods eleven need a whole one
    assert found.idle_gpu == 1500
    assert found.fragmentation == Fraction(11 * 500, 12)


def test_without_gpus_nothing_is_fragmented() -> None:
    cluster = Cluster((Node("n", Resources({VCORE: 1000})),), QUEUES, (gang("a0", 1, 0),))
    found = measure(cluster, Placement((), (), {"a0": "waits"}))
    assert (found.idle_gpu, found.fragmentation, found.jain) == (None, None, None)


@pytest.mark.extended
@settings(max_examples=example_count(25))
@given(clusters(max_nodes=3, max_apps=4))
def test_every_policy_gives_a_valid_placement(cluster: Cluster) -> None:
    for name, policy in ALL_POLICIES.items():
        placement = policy(cluster)
        assert validate(cluster, placement) == [], name
        found = measure(cluster, placement)
        assert 0 <= found.admission <= 1
        assert found.nodes_used == placement.nodes_used()


def test_a_part_of_a_gpu_is_of_one_device() -> None:
    """As an amount 3 x 600 fits 2000; on two devices it does not."""
    cluster = Cluster((node("n0", 2),), QUEUES, (gang("a0", 3, 600),))
    assert ALL_POLICIES["first-fit"](cluster).admitted == ("a0",)
    for rule in GpuRule:
        assert place_gangs(cluster, rule).admitted == ()


def test_a_gang_that_does_not_fit_leaves_nothing() -> None:
    cluster = Cluster((node("n0", 2),), QUEUES, (gang("a0", 3, 1000), gang("a1", 2, 1000)))
    for rule in GpuRule:
        assert place_gangs(cluster, rule).assignments == (Assignment("a1", "g", "n0", 2),)


def test_fgd_keeps_whole_what_others_break() -> None:
    """A half goes to the device that is broken already, though its node has more room left than the other."""
    cluster = Cluster(
        (node("n0", 1, cores=4), node("n1", 2, cores=64)),
        QUEUES,
        (gang("a0", 1, 500), gang("a1", 2, 1000)),
        (RunningPod("r", "n1", "root.b", Resources({VCORE: 1000, GPU: 500, PODS: 1})),),
    )
    assert place_gangs(cluster, GpuRule.FGD).assignments[0] == Assignment("a0", "g", "n1", 1)
    assert place_gangs(cluster, GpuRule.BEST_FIT).assignments[0] == Assignment("a0", "g", "n0", 1)
    assert place_gangs(cluster, GpuRule.FGD).admitted == ("a0", "a1")
    assert place_gangs(cluster, GpuRule.BEST_FIT).admitted == ("a0",)


@pytest.mark.extended
@settings(max_examples=example_count(25))
@given(clusters(max_nodes=4, max_apps=3))
def test_compaction_is_the_shortest_beginning(cluster: Cluster) -> None:
    """First fit ignores nodes that come later, so bisection is exact."""
    policy = ALL_POLICIES["first-fit"]
    trials = compaction(cluster, policy, trials=3, seed=5)
    busy = len({pod.node for pod in cluster.running})
    assert len(trials) == 3
    assert all(busy <= n <= len(cluster.nodes) for n in trials)
    used = policy(cluster)
    if not used.admitted:
        assert trials == (busy,) * 3


def test_compaction_by_hand() -> None:
    nodes = tuple(node(f"n{i}", 2) for i in range(5))
    cluster = Cluster(nodes, QUEUES, (gang("a0", 3, 1000), gang("a1", 1, 1000)))
    assert compaction(cluster, ALL_POLICIES["best-fit"], trials=4) == (2, 2, 2, 2)
    assert compaction(cluster, ALL_POLICIES["best-fit"], trials=4, seed=1) == (2, 2, 2, 2)


def test_plots_stand_alone(tmp_path: Path) -> None:
    cluster = Cluster((node("n<0>", 2), node("n1", 1)), QUEUES, (gang("a0", 3, 1000), gang("a1", 2, 1000)))
    chosen = {name: ALL_POLICIES[name] for name in ("yunikorn", "fgd")}
    comparison = compare(cluster, chosen, time_limit=10)
    paths = write_plots(tmp_path, cluster, comparison)
    assert [path.name for path in paths] == ["gap.svg", "utilisation.svg", "nodes.svg"]
    for path in paths:
        text = path.read_text()
        root = ElementTree.fromstring(text)
        assert root.tag.endswith("svg")
        assert "href" not in text
        assert {"yunikorn", "fgd", "optimal"} <= {e.text for e in root.iter() if e.tag.endswith("text")}
    labels = list(ElementTree.fromstring(paths[2].read_text()).itertext())
    assert [labels.count(each.name) for each in cluster.nodes] == [3 * 2] * 2  # by placement and resource


PUBLISHED = {GpuRule.FGD: 95.39, GpuRule.BEST_FIT: 93.08, GpuRule.DOT_PRODUCT: 90.85, GpuRule.RANDOM: 87.47}
"""GPU allocation in % when 130 % of the capacity has been asked for, mean of ten seeds: the simulator of FGD on openb's
default pods (hkust-adsl/kubernetes-scheduler-simulator, analysis_allo_discrete)."""


@pytest.mark.slow
@pytest.mark.large_data
@pytest.mark.parametrize("rule", PUBLISHED if IS_FULL else [GpuRule.FGD])
def test_the_published_allocation_of_fgd(rule: GpuRule, large_data: Path) -> None:
    files = [large_data / "openb" / name for name in ("openb_node_list_gpu_node.csv", "openb_pod_list_default.csv")]
    found = gangproof.allocation_curves(files, rule.value, seeds=6).allocated(rule.value)
    print(f"{rule.value}: {sum(found) / len(found):.2f} ({min(found):.2f} to {max(found):.2f})")
    assert abs(sum(found) / len(found) - PUBLISHED[rule]) <= 0.5

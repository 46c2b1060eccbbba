"""An answer names the real cause first, and advises nothing harmful or needless."""

import math
from dataclasses import replace
from pathlib import Path

import pytest

import gangproof
from gangproof import Application, Cluster, Node, Queue, Resources, TaskGroup
from gangproof.placements.compare.answer.document import shown_warnings
from gangproof.placements.compare.contenders import Row
from gangproof.placements.compare.helpful_setting import try_settings
from reference.errors import input_warning
from reference.manifests import System
from solver_placement.comparison.allowance import Allowance
from tests.helpers.gangproof.sample_clusters import read
from tests.helpers.paths import ROOT
from tests.helpers.reference.spreading_objects import make, node, owner, template

pytestmark = pytest.mark.extended


def cluster_of(*gangs: tuple[int, int], name: str = "vcore") -> Cluster:
    """Three nodes have 8 CPUs each. A gang is a number of pods, and the CPUs of one."""
    nodes = [Node(f"n{number}", Resources({name: 8000})) for number in range(3)]
    waiting = [
        Application(f"g{number}", "root.a", [TaskGroup("w", pods, Resources({name: 1000 * cpus}))], submitted=number)
        for number, (pods, cpus) in enumerate(gangs)
    ]
    return Cluster(nodes, Queue("root", children=[Queue("root.a")]), waiting)


def answer_of(result: object) -> str:
    return " ".join(str(result).partition("\n\n")[0].split())


@pytest.mark.parametrize(("small_gangs", "is_advised"), [(1, True), (4, False)])
def test_a_setting_under_which_more_gangs_wait_is_not_advised(small_gangs: int, is_advised: bool) -> None:
    report = gangproof.compare(cluster_of((4, 2), (2, 8), *[(1, 1)] * small_gangs), "kubernetes", witness=False)
    assert len(report.settings["kubernetes"].best.displaced) == small_gangs
    assert ("+pack" in answer_of(report)) == is_advised


@pytest.mark.parametrize("calls", [2, math.inf])
def test_spreading_stays_on_if_packing_alone_helps(calls: float) -> None:
    small = make("batch/v1", "Job", "a", spec={"parallelism": 4, "template": template({}, restartPolicy="Never")})
    whole_node = template({}, cpu=48, memory=384, gpus=8, restartPolicy="Never")
    large = make("batch/v1", "Job", "b", spec={"parallelism": 2, "template": whole_node})
    cluster = read([*map(node, "abc"), small, large, owner("Deployment", "web", {"app": "web"}, 2)], System.KUBERNETES)
    (result,) = gangproof.compare(cluster, witness=False).comparison.policies
    row = Row("kubernetes", "kubernetes", None, cluster)
    trials = try_settings(row, result.placement, result.losses, Allowance(math.inf, calls))
    assert trials.best.policy == "kubernetes:config=+pack"


def test_the_predicate_cache_is_blamed_instead_of_packing() -> None:
    said = answer_of(gangproof.compare(ROOT / "examples/predicate-cache", witness=False))
    assert "predicate error cache" in said
    assert "packing" not in said


def test_a_policy_that_forgets_counted_is_told_so() -> None:
    def forgetful(cluster):
        gang = cluster.applications[0]
        return {(gang.name, "w", "n0"): 1} if gang.placeholder_ask.fits_in(cluster.free_by_node()["n0"]) else {}

    cluster = cluster_of((1, 4))
    assert "node.counted" in answer_of(gangproof.compare(cluster, forgetful, witness=False))
    assert "node.counted" in answer_of(gangproof.rank(cluster, forgetful, samples=2))
    limited = replace(cluster, nodes=[Node("n0", Resources(vcore=8000, pods=110))])
    assert "node.counted" not in answer_of(gangproof.compare(limited, lambda cluster: {}))


def test_a_mistake_in_a_name_comes_before_the_answer() -> None:
    report = gangproof.compare(cluster_of((4, 2), (2, 8), name="cpu"), "kubernetes", witness=False)
    for text in (str(report), report._repr_mimebundle_()["text/plain"]):
        assert "'cpu'" in text.splitlines()[0]
        assert text.count("'cpu'") == 1
    assert "'cpu'" in shown_warnings(replace(report, warnings=(*map(input_warning, "abcd"), *report.warnings)))[0]


def test_selectors_and_taints_need_only_exported_names() -> None:
    taint = gangproof.Taint("gpu", "", gangproof.TaintEffect.NO_SCHEDULE)
    rules = gangproof.Constraints({"pool": "b"}, [gangproof.Toleration("gpu", exists=True)])
    nodes = [Node(name, Resources(vcore=1000), {"pool": name}, [taint]) for name in "ab"]
    gang = Application("g", "root.a", [TaskGroup("w", 1, Resources(vcore=1000), rules)])
    placement = gangproof.schedule(replace(cluster_of(), nodes=nodes, applications=[gang]), "first-fit").placement
    assert [cell.node for cell in placement.assignments] == ["b"]


@pytest.mark.parametrize("policy", ["yunikorn", "yunikorn-current"])
def test_a_simulation_begins_with_why_gangs_were_killed(policy: str, tmp_path: Path) -> None:
    settings = tmp_path / "jobs.json"
    settings.write_text('{"gangproof": "simulation/v1", "generator": {"jobs": 20, "interarrival_ms": 120000}}')
    result = gangproof.simulate_cluster(ROOT / "examples/spark-gangs", policy, settings=settings, seed=7)
    assert all(words in answer_of(result) for words in (f"{result.run.metrics.killed} gangs", "timeout", "--policy"))

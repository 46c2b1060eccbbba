"""Each system is reviewed with its own policy, checks and advisories."""

import json
from dataclasses import replace
from html import unescape
from pathlib import Path

import pytest
from hypothesis import given, settings

from gangproof.analysis.profiles.registry import SYSTEMS
from gangproof.cli import run
from gangproof.review.advisories import advisories
from gangproof.review.build import ReviewLimits, build, review
from gangproof.review.difference import changes
from gangproof.review.page import render
from gangproof.review.placing import place
from gangproof.review.subject import Subject, read
from model.results.verdict import Outcome
from reference.cluster import Application, Cluster, Node, Queue, QueueTree, Resources, RunningPod, TaskGroup
from reference.cluster.features import Feature
from reference.cluster.settings import Settings
from reference.cluster.settings.kueue import FairStrategy, KueueSettings, PreemptionPolicy, QueueSpec
from reference.manifests import System
from reference.schedulers.kueue import policy as kueue
from reference.validate import validate
from tests.helpers.gangproof.answers import review_json, review_text
from tests.helpers.gangproof.command_line import validator
from tests.helpers.paths import ROOT
from tests.helpers.reference.ray_strategies import problems
from tests.helpers.reference.rich_clusters import rich_clusters
from tests.helpers.samples import example_count

EXAMPLES = ROOT / "examples"
SUBOPTIMAL = [each["problem"] for each in json.loads((ROOT / "tests/data/ray_suboptimal.json").read_text())]


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize(
    ("example", "system", "policy", "checked"),
    [
        ("volcano-queues", None, "volcano", 4),
        ("kueue-cohort", None, "kueue", 4),
        ("podgroup-topology", None, "kubernetes", 4),
        ("raycluster", None, "ray", 4),
        ("spark-gangs", "coscheduling", "kubernetes", 0),
        ("volcano-queues", "kai", "volcano", 0),
    ],
)
def test_own_checks_and_policy(example: str, system: str | None, policy: str, checked: int) -> None:
    found = review(EXAMPLES / example, system=system)
    validator("review").validate(review_json(found))
    assert (found.placed.policy, len(found.checks)) == (policy, checked)
    # If serve arrives second, it preempts batch below its minCount.
    broken = [c.result.gangs for c in found.checks if c.outcome is not Outcome.HOLDS]
    assert broken == {"podgroup-topology": [("ns/batch",)], "raycluster": [("huge",)]}.get(example, [])
    assert review_text(found).count("NOT CHECKED") == len(found.not_checked) == 4 - checked
    assert found.placed.greedy.admitted
    assert found.placed.refusals == ()
    assert any("stands in" in each for each in found.cautions) == (system is not None)
    assert [each.exposed for each in found.advisories] == ([("cpu",)] if policy == "ray" else [])
    assert max(map(len, review_text(found).splitlines())) <= 80
    page = unescape(render(found))
    reported = [*found.subject.warnings, *found.placed.dropped, *found.cautions, *found.placed.greedy.pending.values()]
    reported += [*(c.summary for c in found.checks), *(each.text for each in (*found.caveats, *found.advisories))]
    assert [text for text in reported if text not in page] == []


def test_names_that_are_repeated_elsewhere() -> None:
    assert {each.value for each in System} == set(SYSTEMS)


def test_a_policy_must_fit_the_input(capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["review", str(EXAMPLES / "raycluster"), "--policy", "volcano", "--json"]) == 2
    assert "one of ray" in capsys.readouterr().err


def test_lint_sees_no_partial_reservation_where_admission_is_atomic(tmp_path: Path) -> None:
    for file in (EXAMPLES / "volcano-queues").glob("*.yaml"):
        (tmp_path / file.name).write_text(
            file.read_text().replace('gpu: "12"', 'gpu: "9"').replace('gpu: "10"', 'gpu: "9"')
        )
    assert read([str(tmp_path)]).findings == ()


@pytest.mark.extended
def test_racks_that_are_too_small_never_start_the_gang() -> None:
    subject = read([str(EXAMPLES / "podgroup-topology")])
    smaller = replace(subject.question, nodes=subject.question.nodes[1:])
    assert build(replace(subject, question=smaller)).checks[-1].result.gangs == ("ns/serve",)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("example", ["podgroup-topology", "volcano-weights/before"])
def test_a_full_cluster_is_no_fault_of_the_design(example: str) -> None:
    subject = read([str(EXAMPLES / example)])
    pods = tuple(RunningPod(n.name, n.name, "root.default", n.capacity) for n in subject.question.nodes)
    full = replace(subject, question=replace(subject.question, running=pods))
    assert [check.outcome for check in build(full).checks] == [check.outcome for check in build(subject).checks]


# ---- Kueue


def workload(queue: str, pods: int, priority: int = 0, size: int | None = None) -> Application:
    group = TaskGroup("main", pods, Resources(vcore=1000), size=size)
    return Application("", f"root.all.{queue}", (group,), priority=priority)


def cohort(*workloads: Application, kept: int = 0, cores: int = 99) -> Cluster:
    """ClusterQueues a and b of 4 and 3 cores; b does not lend ``kept``. Workloads are w0, w1, ... by age."""
    a = Queue("root.all.a", deserved=Resources(vcore=4000))
    b = Queue("root.all.b", deserved=Resources(vcore=3000), reserved=Resources(vcore=kept * 1000))
    tree = QueueTree(Queue("root", children=(Queue("root.all", Resources(vcore=7000), children=(a, b)),)))
    named = tuple(replace(each, name=f"w{i}", submitted=i) for i, each in enumerate(workloads))
    return Cluster((Node("n", Resources(vcore=cores * 1000)),), tree, named)


@pytest.mark.parametrize(
    ("cluster", "pods"),
    [
        pytest.param(cohort(workload("a", 5, 9), workload("b", 3)), {"w1": 3}, id="nominal before borrowing"),
        pytest.param(cohort(workload("a", 4), workload("a", 4, 1)), {"w1": 4}, id="priority before age"),
        pytest.param(cohort(workload("a", 8), workload("a", 7)), {"w1": 7}, id="best effort"),
        pytest.param(cohort(workload("a", 2, size=9), kept=2), {"w0": 5}, id="partial, up to what is lent"),
        pytest.param(cohort(workload("a", 6), workload("a", 2), cores=4), {}, id="quota is held without nodes"),
    ],
)
def test_kueue_admits(cluster: Cluster, pods: dict[str, int]) -> None:
    assert {a.application: a.count for a in kueue.schedule(cluster).placement.assignments} == pods


@pytest.mark.extended
@given(rich_clusters(kueue.SUPPORTED_FEATURES))
def test_kueue_placements_are_valid(cluster: Cluster) -> None:
    assert validate(cluster, kueue.schedule(cluster).placement) == []


@pytest.mark.parametrize("fair_sharing", [(), (FairStrategy.FINAL_SHARE,)])
@pytest.mark.parametrize("reclaim", [PreemptionPolicy.NEVER, PreemptionPolicy.ANY])
def test_kueue_is_exposed_only_with_fair_sharing_and_preemption(fair_sharing: tuple, reclaim: PreemptionPolicy) -> None:
    queue = QueueSpec("root.all.a", "root.all", reclaim_within_cohort=reclaim)
    cluster = replace(cohort(), settings=Settings(kueue=KueueSettings(queues=(queue,), fair_sharing=fair_sharing)))
    assert len(advisories(Subject(cluster, "", System.KUEUE))) == (
        bool(fair_sharing) and reclaim is PreemptionPolicy.ANY
    )


# ---- Ray


def ray(folder: Path, problem: object) -> Subject:
    (folder / "problem.json").write_text(json.dumps(problem))
    return read([str(folder)])


@pytest.mark.parametrize(
    ("number", "greedy", "best"),
    [(0, (6, 3), (6, 2)), (1, (0, 0), (1, 2)), (2, (0, 0), (1, 2)), (3, (1, 3), (1, 2)), (6, (1, 2), (1, 2))],
)
def test_served_and_launched_by_ray_and_at_best(tmp_path: Path, number: int, greedy: tuple, best: tuple) -> None:
    placed = place(ray(tmp_path, SUBOPTIMAL[number]).question, "ray", 200)
    assert (placed.weight, sum(placed.launched.values())) == greedy
    assert (placed.solution.objective.weight, sum(placed.solution.launched.values())) == best
    assert placed.falls_short == (greedy != best)


def test_the_maximum_of_a_ray_cluster_limits_the_optimum(tmp_path: Path) -> None:
    best = place(ray(tmp_path, {**SUBOPTIMAL[0], "max_num_nodes": 1}).question, "ray", 200).solution
    assert (best.launched, best.objective.weight, best.weight_proven) == ({"A": 1}, 3, True)


@pytest.mark.extended
@settings(max_examples=settings.default.max_examples // 4)
@given(problems(decimals=True))
def test_ray_decisions_are_valid(tmp_path_factory: pytest.TempPathFactory, problem: dict) -> None:
    placed = place(ray(tmp_path_factory.mktemp("ray"), problem).question, "ray", 1)
    assert placed.cluster.problems() == []
    assert placed.refusals == ()
    assert placed.weight <= placed.solution.objective.weight <= placed.solution.bound


def test_a_snapshot_of_the_gcs_is_rays(tmp_path: Path) -> None:
    demand = [{"request": {"resourcesBundle": {"CPU": 8}}, "count": "2"}]
    (tmp_path / "gcs.json").write_text(json.dumps({"nodeStates": [], "pendingResourceRequests": demand}))
    subject = read([str(EXAMPLES / "raycluster/cluster.yaml"), str(tmp_path / "gcs.json")])
    assert place(subject.question, "ray", 200).launched == {"cpu": 2}


def test_a_ray_cluster_without_an_autoscaler_has_no_advisory(tmp_path: Path) -> None:
    text = (EXAMPLES / "raycluster/cluster.yaml").read_text()
    (tmp_path / "cluster.yaml").write_text(
        text.replace("enableInTreeAutoscaling: true", "enableInTreeAutoscaling: false")
    )
    assert advisories(read([str(tmp_path)])) == ()


def test_a_launcher_file_without_demand(tmp_path: Path) -> None:
    (tmp_path / "cluster.yaml").write_text(
        "max_workers: 1\nhead_node_type: head\navailable_node_types:\n  head: {resources: {CPU: 1}}\n"
        "  a: {resources: {CPU: 4}, min_workers: 1, max_workers: 1}\n"
        "  b: {resources: {CPU: 8}, min_workers: 1, max_workers: 1}\n"
    )
    found = review(tmp_path)
    assert found.advisories == ()
    assert all(text in render(found) for text in ("minimum-over-maximum", "no demand"))


@pytest.mark.slow
@settings(max_examples=example_count(6, full=75))
@given(rich_clusters(frozenset(Feature)))
def test_any_cluster_gets_a_page_under_any_system(cluster: Cluster) -> None:
    for system in System:
        if system is not System.RAY:
            found = build(Subject(cluster, "any", system), budget=ReviewLimits(max_states=20_000, place_seconds=2))
            validator("review").validate(review_json(found))
            assert found.placed.refusals == ()
            assert found.checks or "NOT CHECKED" in render(found)
            assert "No gang, property or lint finding changes" in render(found, changes(found, found))

"""Each system is reviewed with its own spec and policy, and its instances depend on the input."""

from __future__ import annotations

import json
from dataclasses import replace
from html import unescape
from importlib.resources import files
from pathlib import Path

import jsonschema
import pytest
from hypothesis import given, settings

import gangproof
from gangproof.cli import run
from gangproof.commands.review_ import SYSTEMS
from gangproof.review import Budget, changes, render, review
from gangproof.review.build import abstractions, build
from gangproof.review.page import SYMPTOMS
from gangproof.review.placing import place
from gangproof.review.subject import Subject, read
from gangproof.review.summary import review_json, review_text
from model.verdict import Outcome, typed
from reference.cluster import Application, Cluster, Node, Queue, QueueTree, Resources, RunningPod, TaskGroup
from reference.cluster.features import Feature
from reference.manifests import System
from reference.schedulers import kueue
from reference.schedulers.ray.strategies import problems
from reference.strategies_rich import rich_clusters
from reference.validate import validate
from specs.loading import load_spec

ROOT = Path(__file__).resolve().parents[2]
EXAMPLES = ROOT / "examples"
SCHEMA = json.loads((files("gangproof") / "schemas" / "review.json").read_text())
SUBOPTIMAL = [each["problem"] for each in json.loads((ROOT / "tests/reference/ray/ray_suboptimal.json").read_text())]


@pytest.mark.parametrize(
    ("example", "system", "policy", "specs", "violated"),
    [
        ("volcano-queues", None, "volcano", ["volcano"], []),
        ("kueue-cohort", None, "kueue", ["kueue"], []),
        ("podgroup-topology", None, "kubernetes", ["kubernetes", "composite"], []),
        ("raycluster", None, "ray", ["ray", "ray"], ["idle_termination_keeps_minimum"]),
        ("spark-gangs", "coscheduling", "kubernetes", ["coscheduling"], []),
        ("volcano-queues", "kai", "volcano", [], []),
    ],
)
def test_own_spec_and_policy(example: str, system: str | None, policy: str, specs: list, violated: list) -> None:
    found = review(EXAMPLES / example, system=system)
    jsonschema.validate(review_json(found), SCHEMA)
    assert (found.placed.policy, [c.verdict.spec for c in found.checks]) == (policy, specs)
    assert [p.name for c in found.checks for p in c.counterexamples] == violated
    assert found.placed.refusals == ()
    assert any("stands in" in each for each in found.cautions) == (system is not None)
    assert any("a race in Ray" in each for each in found.cautions) == bool(violated)
    assert max(map(len, review_text(found).splitlines())) <= 80
    page = unescape(render(found))
    told = [*found.subject.warnings, *found.placed.dropped, *found.cautions, *found.placed.greedy.pending.values()]
    told += [text for c in found.checks for text in (*c.abstraction.dropped, c.abstraction.command)]
    assert [text for text in told if text not in page] == []


def test_names_that_are_repeated_elsewhere() -> None:
    assert tuple(each.value for each in System) == SYSTEMS == tuple(SCHEMA["properties"]["system"]["enum"])
    machines = [*map(load_spec, ("yunikorn", "volcano", "kueue", "composite")), load_spec("ray", ["min_workers=1"])]
    assert set(SYMPTOMS) <= {p.name for each in machines for p in each.properties}


def test_a_policy_must_fit_the_input(capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["review", str(EXAMPLES / "raycluster"), "--policy", "volcano", "--json"]) == 2
    assert "expected for this input one of ray" in capsys.readouterr().err


@settings(max_examples=settings.default.max_examples // 10)
@given(rich_clusters(frozenset(Feature) - {Feature.NODE_TYPES}))
def test_the_command_on_the_page_builds_the_same_instance(cluster: Cluster) -> None:
    for system in System:
        for each in abstractions(Subject(cluster, "", system)):
            _, _, spec, *assignments = each.command.split()
            again = load_spec(spec, assignments)
            assert [*map(typed, again.parameters.values())] == [*map(typed, each.machine.parameters.values())]
            assert len(again.cells()) == len(each.machine.cells()) < 200


def test_volcano_keeps_gangs_of_unequal_size_apart() -> None:
    (instance,) = abstractions(read([str(EXAMPLES / "volcano-weights/before")]))
    assert instance.command.endswith("size=4,6 minimum=6 capacity=8 queue_weight=1,3")
    unequal = gangproof.machine("volcano", namespaces=1, size=(2, 3))
    assert not any(sort.symmetric for sort in unequal.sorts.values())


def test_lint_sees_no_partial_reservation_where_admission_is_atomic(tmp_path: Path) -> None:
    for file in (EXAMPLES / "volcano-queues").glob("*.yaml"):
        (tmp_path / file.name).write_text(file.read_text().replace('gpu: "12"', 'gpu: "9"'))
    assert read([str(tmp_path)]).findings == ()


def test_racks_that_are_too_small_violate_the_composite_spec() -> None:
    subject = read([str(EXAMPLES / "podgroup-topology")])
    smaller = replace(subject.question, nodes=subject.question.nodes[1:])
    *_, instance = abstractions(replace(subject, question=smaller))
    assert gangproof.check(instance.machine)["the_root_can_finish"].outcome is Outcome.VIOLATED


@pytest.mark.parametrize("example", ["podgroup-topology", "volcano-weights/before"])
def test_a_full_cluster_is_no_fault_of_the_design(example: str) -> None:
    subject = read([str(EXAMPLES / example)])
    pods = tuple(RunningPod(n.name, n.name, "root.default", n.capacity) for n in subject.question.nodes)
    full = replace(subject, question=replace(subject.question, running=pods))
    assert [a.command for a in abstractions(full)] == [a.command for a in abstractions(subject)] != []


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
    assert {a.application: a.count for a in kueue.place(cluster).assignments} == pods


@given(rich_clusters(kueue.KNOWS))
def test_the_judge_accepts_what_kueue_places(cluster: Cluster) -> None:
    assert validate(cluster, kueue.place(cluster)) == []


def test_the_preemption_loop_of_kueue_14543_is_found_from_its_workloads() -> None:
    cluster = cohort(workload("a", 4, 100), workload("b", 4, 100), workload("a", 2), workload("a", 4))
    found = build(Subject(cluster, "", System.KUEUE))
    (check,), (caution,) = found.checks, found.cautions
    assert "needs fair sharing and preemption on" in caution
    assert check.verdict["preemption_comes_to_rest"].outcome is Outcome.VIOLATED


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


def test_the_maximum_of_a_ray_cluster_is_kept_and_the_optimum_not_claimed(tmp_path: Path) -> None:
    best = place(ray(tmp_path, {**SUBOPTIMAL[0], "max_num_nodes": 1}).question, "ray", 200).solution
    assert (best.launched, best.objective.weight, best.weight_proven) == ({"A": 1}, 3, False)


@settings(max_examples=settings.default.max_examples // 4)
@given(problems(decimals=True))
def test_the_judge_accepts_what_ray_decides(tmp_path_factory: pytest.TempPathFactory, problem: dict) -> None:
    placed = place(ray(tmp_path_factory.mktemp("ray"), problem).question, "ray", 1)
    assert placed.cluster.problems() == []
    assert placed.refusals == ()
    assert placed.weight <= placed.solution.objective.weight <= placed.solution.bound


def test_a_snapshot_of_the_gcs_is_rays(tmp_path: Path) -> None:
    demand = [{"request": {"resourcesBundle": {"CPU": 8}}, "count": "2"}]
    (tmp_path / "gcs.json").write_text(json.dumps({"nodeStates": [], "pendingResourceRequests": demand}))
    subject = read([str(EXAMPLES / "raycluster/cluster.yaml"), str(tmp_path / "gcs.json")])
    assert place(subject.question, "ray", 200).launched == {"cpu": 2}


def test_a_launcher_file_without_demand(tmp_path: Path) -> None:
    (tmp_path / "cluster.yaml").write_text(
        "max_workers: 1\nhead_node_type: head\navailable_node_types:\n  head: {resources: {CPU: 1}}\n"
        "  a: {resources: {CPU: 4}, min_workers: 1, max_workers: 1}\n"
        "  b: {resources: {CPU: 8}, min_workers: 1, max_workers: 1}\n"
    )
    found = review(tmp_path)
    assert [(c.abstraction.title, c.verdict.parameters["kuberay"]) for c in found.checks] == [
        ("group a", False),
        ("group b", False),
    ]
    assert all(text in render(found) for text in ("minimum-over-maximum", "no demand is given"))


@pytest.mark.slow
@settings(max_examples=25)
@given(rich_clusters(frozenset(Feature)))
def test_any_cluster_gets_a_page_under_any_system(cluster: Cluster) -> None:
    for system in System:
        if system is not System.RAY:
            found = build(Subject(cluster, "any", system), budget=Budget(max_states=20_000, place_seconds=2))
            jsonschema.validate(review_json(found), SCHEMA)
            assert found.placed.refusals == ()
            assert found.checks or "the design is not checked" in render(found)
            assert "No gang, property or lint finding changes" in render(found, changes(found, found))

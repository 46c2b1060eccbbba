"""The specs of Kubernetes, coscheduling, Kueue and the autoscaled gang answer as their reference pages say."""

import csv
import re
from functools import cache
from pathlib import Path

import pytest

import specs
from model.explain.query import read_query
from model.explore import explore
from model.export.graph import merged_graphs
from model.results.verdict import Outcome
from model.semantics import Semantics
from specs._support.loading import SpecLoadError, load_spec
from specs.kubernetes import Cycle, kubernetes
from tests.helpers.paths import ROOT
from tests.helpers.specs.samples import one_in
from tests.helpers.specs.tables import found, load, reference, rows, told

# Coverage tracing would dominate the run time, and other tests cover the same lines.
pytestmark = [pytest.mark.extended, pytest.mark.no_cover]

FOLDER = Path(str(specs.__file__)).parent
NAMES = ("kubernetes", "composite", "coscheduling", "kueue", "autoscaled_gang")


def readme(spec: str) -> str:
    return reference(FOLDER / spec)


ROWS = {(spec, parameters): row for spec in NAMES for parameters, row in rows(readme(spec)).items()}
LARGE = [key for key, row in ROWS.items() if int(row["states"].replace(",", "")) > 100_000]


def test_the_tables_are_read() -> None:
    assert {spec for spec, _ in ROWS} == set(NAMES)
    assert len(ROWS) >= 35


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("spec", "parameters"),
    [
        *one_in(6, (key for key in ROWS if key not in LARGE)),
        *(pytest.param(*key, marks=pytest.mark.slow) for key in LARGE),
    ],
)
def test_the_documented_results_are_correct(spec: str, parameters: str) -> None:
    verdict = explore(load(spec, parameters))
    assert found(verdict) == told(ROWS[spec, parameters])


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("spec", NAMES)
def test_the_default_holds_and_is_not_empty(spec: str) -> None:
    verdict = explore(load(spec, "(default)"))
    assert verdict.outcome is Outcome.HOLDS
    assert verdict.never_fired == ()


# ---- transitions

TABLE = list(csv.DictReader((ROOT / "tests/specs/data/kubernetes-transitions.csv").open(encoding="utf-8")))
BASE = "pods=2 nodes=2"
# Fixed, not read from the table: a row that is taken out of it is then missed.
SCOPES_SHOWN = (
    BASE,
    "pods=2 nodes=2 edition=design",
    "pods=3 nodes=2 misfits=0",
    "edition=design pods=3 nodes=2 misfits=0",
)


@cache
def shown(parameters: str) -> frozenset[tuple[str, str, str]]:
    """Steps of the queue and the condition of any group, in the explored spec."""
    machine = load("kubernetes", parameters)
    cells = [(v, f"{v}[podgroup{i}]") for v in ("queue", "condition") for i in (1, 2)]
    graphs = merged_graphs(machine, [[read_query(machine, cell)] for _, cell in cells])
    return frozenset(
        (variable, str(graph.nodes[e.source].values[0]), str(graph.nodes[e.target].values[0]))
        for (variable, _), graph in zip(cells, graphs, strict=True)
        for e in graph.edges
        if e.source != e.target
    )


@pytest.mark.slow
def test_every_step_is_in_the_published_table_and_every_row_is_shown() -> None:
    rows = {(row["variable"], row["from"], row["to"]): row["shown by"] for row in TABLE}
    modelled = {step for step, where in rows.items() if not where.startswith("not modelled: ")}
    assert {where for step, where in rows.items() if where and step in modelled} <= set(SCOPES_SHOWN)
    assert set().union(*map(shown, SCOPES_SHOWN)) == modelled
    assert len(rows) == 22, "a step that is published and not modelled keeps its row"
    for step, where in rows.items():
        if step in modelled:
            assert step in shown(where or BASE)


# ---- findings


@pytest.mark.slow
def test_one_pod_at_a_time_deadlocks_two_gangs_and_the_cycle_does_not() -> None:
    two = {"pods": 2, "nodes": 2, "misfits": 0, "failures": 0}
    alone = explore(kubernetes(**two, cycle=Cycle.POD_BY_POD))  # type: ignore[arg-type]
    trace = alone["deadlock_free"].trace
    assert trace is not None
    assert sorted(int(v) for k, v in trace.last.items() if k.startswith("bound[")) == [0, 0, 1, 1]
    assert explore(kubernetes(**two)).outcome is Outcome.HOLDS  # type: ignore[arg-type]


@pytest.mark.parametrize(
    ("spec", "file"),
    [("kubernetes", "decisions_count_pods_that_are_gone.md"), ("kueue", "three_workloads_in_a_ring.md")],
)
def test_a_finding_reproduces_as_described(spec: str, file: str) -> None:
    text = (FOLDER / spec / "findings" / file).read_text(encoding="utf-8")
    call = re.search(rf"gangproof check {spec} ([^`]+)`", text)
    assert call is not None
    machine = load(spec, call[1])
    told = [p for p in explore(machine).properties if p.outcome is Outcome.VIOLATED]
    assert told
    for p in told:
        assert p.name in text
        assert p.trace is not None
        assert Semantics(machine).replay(p.trace) is None


def test_a_group_may_nominate_the_node_of_a_less_important_one() -> None:
    """kube-scheduler 1.37.2 does so: "three groups" in tests/data/kubernetes/experiments.json."""
    machine = load("kubernetes", "groups=3 pods=2 min_count=1 nodes=2 misfits=0 failures=0")
    verdicts = {p.name: p.outcome for p in explore(machine).properties}
    assert verdicts["eviction_makes_the_group_feasible"] is Outcome.HOLDS


# ---- bad parameters


@pytest.mark.parametrize(
    ("spec", "assignments", "message"),
    [
        ("kubernetes", ["groups=9"], "groups must be an integer from 1 to 8, not 9"),
        ("kubernetes", ["min_count=4"], "min_count must be an integer from 1 to 3, not 4"),
        ("kubernetes", ["nodes=1"], "min_count must be at most nodes x capacity, which is 1; found 2"),
        ("kubernetes", ["needs=2"], "needs of group 1 must be an integer from 1 to 1, not 2"),
        (
            "kubernetes",
            ["memory=3", "needs=3", "nodes=1", "capacity=2"],
            "the pods that nodes have memory for, which is 1",
        ),
        ("kubernetes", ["memory=3", "needs=1,2,3"], "needs needs one number per group"),
        ("composite", ["pods=1"], "pods of child 1 must be an integer from 2 to 16, not 1"),
        ("composite", ["middles=1,1,1"], "the number of levels in middles must be an integer from 0 to 2, not 3"),
        ("composite", ["middles=3"], "middles must be an integer from 1 to 2, not 3"),
        (
            "composite",
            ["children=4", "middles=2,3"],
            "middles must divide the next level of middles, which is 3; found 2",
        ),
        ("composite", ["children=4", "middles=1,2"], "min_groups must be an integer from 1 to 1, not 2"),
        ("composite", ["middles=1,2", "middle_min=1,1,1"], "middle_min needs a number for each of the 2 levels"),
        ("composite", ["blocks=3"], "slots must give the same number of racks to each of 3 blocks, found 4"),
        (
            "composite",
            ["children=8", "slots=" + ",".join(["2"] * 13)],
            "children x racks must be at most 96, not 8 x 13 = 104",
        ),
        (
            "composite",
            ["slots=" + ",".join(["2"] * 33)],
            "the number of racks in slots must be an integer from 1 to 32, not 33",
        ),
        ("composite", ["slots=-1,2,2,2"], "slots of rack 1 must be an integer from 0 to 16, not -1"),
        ("composite", ["failures=-1"], "failures must be an integer from 0 to 8, not -1"),
        ("coscheduling", ["together=3"], "together must be an integer from 1 to 2, not 3"),
        ("coscheduling", ["gangs=3", "together=2"], "together must divide gangs, which is 3; found 2"),
        ("coscheduling", ["size=2,2,2"], "size needs one number per gang"),
        ("coscheduling", ["slots=-1"], "slots must be an integer from 1 to 64, not -1"),
        ("kueue", ["size=1,2"], "size needs one number per workload"),
        ("kueue", ["nominal=1,1"], "size of workload 1 must be an integer from 1 to 2, not 4"),
        ("kueue", ["weight=-1,1"], "weight of queue 1 must be an integer from 0 to 16, not -1"),
    ],
)
def test_a_bad_parameter_is_reported(spec: str, assignments: list[str], message: str) -> None:
    with pytest.raises(SpecLoadError, match=re.escape(message)):
        load_spec(spec, assignments)

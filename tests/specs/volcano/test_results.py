"""Tests the volcano specs: results, the design's cases, exact shares, and findings."""

import ast
import itertools
import json
import re
import runpy
from fractions import Fraction
from pathlib import Path
from typing import Any

import pytest

import specs.volcano
from model.explore import explore
from model.language import Expr, Machine, Table, Variation, all_, implies
from model.results.verdict import Outcome
from specs._support.loading import SpecLoadError, load_spec
from specs.volcano import Edition, Layout, Namespace, Queue, Session, volcano
from specs.volcano.parameters import STATIC
from specs.volcano.reclaim.mutants import MUTANTS
from tests.helpers.model.mutated import mutated
from tests.helpers.specs.samples import one_in
from tests.helpers.specs.tables import (
    assert_holds_with,
    assert_same_counts,
    found,
    larger,
    load,
    reference,
    rows,
    told,
    vacuous,
    violated,
)
from tests.helpers.specs.volcano_shares import deserved

# Coverage tracing would dominate the run time, and other tests cover the same lines.
pytestmark = [pytest.mark.extended, pytest.mark.no_cover]

FOLDER = Path(specs.volcano.__file__).parent
REFERENCE = reference(FOLDER)
PAGES = {"volcano": REFERENCE, "volcano_reclaim": reference(FOLDER / "reclaim")}
ROWS = {(spec, parameters): row for spec, text in PAGES.items() for parameters, row in rows(text).items()}
CASES = re.findall(
    r"^\| (\w+) \| (design|shipped) \| q(\d), weight (\d) \| (.+) \| (\d+) \| (.+) \|$", REFERENCE, re.MULTILINE
)


def test_the_tables_are_read() -> None:
    assert len([spec for spec, _ in ROWS if spec == "volcano"]) == 41
    assert len([spec for spec, _ in ROWS if spec == "volcano_reclaim"]) == 23
    assert len(CASES) == 10


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(("spec", "row"), [(spec, row) for spec, text in PAGES.items() for row in larger(text)])
def test_a_larger_size_holds(spec: str, row: tuple[str, ...]) -> None:
    assert_holds_with(spec, row)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(("spec", "parameters"), one_in(6, ROWS))
def test_the_documented_results_are_correct(spec: str, parameters: str) -> None:
    verdict = explore(load(spec, parameters))
    assert found(verdict) == told(ROWS[spec, parameters])
    assert verdict.never_fired == ()
    assert vacuous(verdict) == []


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("spec", "parameters"),
    [
        ("volcano", "size=2 namespaces=1 capacity=2"),
        ("volcano", "queues=1 memory=2,1 memory_capacity=4"),
        ("volcano", "scale_ups=1 queues=1 namespaces=1"),
        ("volcano", "edition=current slow_ends=1 queues=1 namespaces=1 jobs=2 size=2 capacity=3"),
        ("volcano", "layout=example"),
        ("volcano_reclaim", "size=1 nodes=1"),
        ("volcano_reclaim", "gang=false width=2,1 room=2 nodes=1 size=1"),
    ],
)
def test_the_interpreter_agrees(spec: str, parameters: str) -> None:
    machine = load(spec, parameters)
    assert_same_counts(machine)


def test_a_second_victim_is_needed_only_by_a_task_wider_than_the_first() -> None:
    (fault,) = [each for each in MUTANTS if each.name == "pipelined_rolled_back"]
    equally_wide = mutated(lambda: load_spec("volcano_reclaim", ["width=2", "room=2"]), *fault.edits)
    assert explore(equally_wide)["evictions_are_needed"].outcome is Outcome.VIOLATED
    wider = load("volcano_reclaim", "width=3,2 room=8 nodes=1 size=4")
    assert explore(wider)["evictions_are_needed"].outcome is Outcome.HOLDS


# ---- the design's cases


def is_end(s: Any, end: Table[Any]) -> Expr:
    """Whether the session is over and each namespace has what the table says."""
    shared = all_(s.in_namespace[q, n] == end[q, n] for q in Queue for n in Namespace)
    return (s.session == Session.OVER) & shared


def declare_reached(machine: Machine, name: str, s: Any, end: Table[Any]) -> None:
    def reached() -> Expr:
        """This end is reached."""
        return is_end(s, end)

    reached.__name__ = name
    machine.sometimes(reached)


def ends_are(layout: Layout, edition: Edition, *assigned: tuple[int, ...]) -> bool:
    """Whether what namespaces hold at the end (by queue, then by namespace) is always one of ``assigned``, and each
    of these somewhere."""
    machine = volcano(layout=layout, edition=edition)
    s = Variation(machine).state
    queues, namespaces = len(machine.sorts[Queue].names), len(machine.sorts[Namespace].names)
    ends: list[Table[Any]] = []
    for number, end in enumerate(assigned):
        rows = [end[q * namespaces : (q + 1) * namespaces] for q in range(queues)]
        ends.append(machine.constant(f"end{number}", (Queue, Namespace), rows))
        declare_reached(machine, f"reached{number}", s, ends[number])

    @machine.always
    def no_other_end() -> Expr:
        """Every end is one of these."""
        whole = s.session != Session.OVER
        for end in ends:
            whole = whole | is_end(s, end)
        return whole

    verdict = explore(machine)
    names = ["no_other_end", *(f"reached{number}" for number in range(len(assigned)))]
    return all(verdict[name].outcome is Outcome.HOLDS for name in names)


@pytest.mark.slow
def test_every_run_of_a_case_ends_with_the_designs_numbers() -> None:
    assert ends_are(Layout.CASE1, Edition.DESIGN, (4, 4, 0, 0, 0, 0, 6, 2))
    assert ends_are(Layout.CASE2, Edition.DESIGN, (3, 1, 0, 0, 0, 0, 10, 2))
    assert ends_are(Layout.CASE3, Edition.DESIGN, (4, 0, 3, 9))
    assert ends_are(Layout.CASE3_BLANK, Edition.DESIGN, (0, 0, 4, 12))
    assert not ends_are(Layout.CASE3_BLANK, Edition.DESIGN, (0, 0, 3, 9))


@pytest.mark.slow
def test_case_3_with_one_share_for_all_queues() -> None:
    assert ends_are(Layout.CASE3, Edition.SHIPPED, (4, 0, 0, 12), (4, 0, 1, 11))
    assert not ends_are(Layout.CASE3, Edition.SHIPPED, (4, 0, 0, 12))


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(("layout", "edition"), sorted({case[:2] for case in CASES}))
def test_the_readme_has_the_same_numbers(layout: str, edition: str) -> None:
    rows = [case for case in CASES if case[:2] == (layout, edition)]
    said = {int(queue): assigned.split(" or ") for _, _, queue, *_, assigned in rows}
    namespaces = len(STATIC[Layout(layout)].namespace_weights)
    ends = []
    for q1, q2 in itertools.product(said[1], said[2]):
        numbers = [dict(re.findall(r"ns(\d) (\d+)", text)) for text in (q1, q2)]
        ends.append(tuple(int(told.get(str(n + 1), 0)) for told in numbers for n in range(namespaces)))
    assert ends_are(Layout(layout), Edition.DESIGN if edition == "design" else Edition(edition), *ends)
    weights = tuple(int(weight) for _, _, _, weight, *_ in rows)
    asked = [sum(map(int, re.findall(r"\) (\d+)", text))) for *_, text, _, _ in rows]
    assert deserved(16, weights, asked) == [int(number) for *_, number, _ in rows]
    static = STATIC[Layout(layout)]
    assert weights == static.queue_weights
    assert asked == [sum(sum(n) for n in q) for q in static.jobs]
    for n, weight in re.findall(r"ns(\d) \(w (\d)\)", "".join(text for *_, text, _, _ in rows)):
        assert static.namespace_weights[int(n) - 1] == int(weight)


def test_queues_are_assigned_what_proportion_deserves() -> None:
    assert deserved(16, (1, 1), (15, 12)) == [8, 8]
    assert deserved(16, (1, 3), (15, 12)) == [4, 12]
    assert deserved(16, (1, 3), (4, 25)) == [4, 12]
    assert deserved(16, (1, 3), (0, 25)) == [0, 16]
    assert deserved(16, (1, 1, 2), (1, 16, 16)) == [1, 5, 10]
    assert deserved(3, (1, 1), (2, 2)) == [Fraction(3, 2), Fraction(3, 2)]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("weights", [(1, 1), (1, 3), (5, 2)])
def test_the_closed_form_is_proportions_loop(weights: tuple[int, int]) -> None:
    machine = volcano(queue_weight=weights, namespaces=2, jobs=1, size=2, capacity=3)
    s, everyone = Variation(machine).state, sum(weights)

    @machine.always
    def closed_form() -> Expr:  # intended: an identity
        """For every pair of requests that there is."""
        whole = s.session == s.session  # intended: the empty conjunction
        for mine, other in itertools.product((0, 2, 4), repeat=2):
            right = int(deserved(3, weights, (mine, other))[0] * everyone)
            whole = whole & all_(
                implies(
                    (s.queue_weight[q] == weights[0]) & (q != p) & (s.request(q) == mine) & (s.request(p) == other),
                    s.deserved(q) == right,
                )
                for q in Queue
                for p in Queue
            )
        return whole

    assert explore(machine)["closed_form"].outcome is Outcome.HOLDS


# ---- the example: the order is made anew after each job


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(("edition", "holds"), [(Edition.DESIGN, True), (Edition.CURRENT, False)])
def test_after_the_first_job_the_other_namespace_comes(edition: Edition, holds: bool) -> None:
    machine = volcano(layout=Layout.EXAMPLE, edition=edition)
    s = Variation(machine).state

    @machine.always
    def taking_turns() -> Expr:
        """No namespace has a task of its second job before the other has its first job."""
        return all_(
            implies(s.in_namespace[q, n] > 2, s.in_namespace[q, k] >= 2)
            for q in Queue
            for n in Namespace
            for k in Namespace
        )

    assert (explore(machine)["taking_turns"].outcome is Outcome.HOLDS) is holds


@pytest.mark.slow
def test_one_pod_beside_many_gets_its_place() -> None:
    assert ends_are(Layout.MOTIVATION, Edition.DESIGN, (1, 2))
    assert ends_are(Layout.MOTIVATION, Edition.CURRENT, (1, 2), (0, 3))


# ---- findings, mutants, parameters


FINDINGS = sorted(FOLDER.glob("**/findings/*.md"))
IN_A_NOTEBOOK = {"broken_gang_keeps_pods": "pairs", "safe_bundle_evicts_too_many": "elastic"}
"""The findings in a notebook's variation of a spec, each with the notebook's name for the sizes."""


def test_there_are_findings() -> None:
    assert len(FINDINGS) == 10
    assert IN_A_NOTEBOOK.keys() <= {file.stem for file in FINDINGS}


def definitions_of(notebook: Path, sizes: str, script: Path) -> dict[str, Any]:
    """Run only the notebook's imports, its functions, and the assignment to ``sizes``."""
    cells = json.loads(notebook.read_text(encoding="utf-8"))["cells"]
    code = ast.parse("\n".join("".join(cell["source"]) for cell in cells if cell["cell_type"] == "code"))
    kept = [
        ast.unparse(each)
        for each in code.body
        if isinstance(each, ast.Import | ast.ImportFrom | ast.FunctionDef)
        or (isinstance(each, ast.Assign) and ast.unparse(each.targets[0]) == sizes)
    ]
    script.write_text("\n".join(kept), encoding="utf-8")
    return runpy.run_path(str(script))


@pytest.mark.slow
@pytest.mark.parametrize("file", [each for each in FINDINGS if each.stem in IN_A_NOTEBOOK], ids=lambda file: file.stem)
def test_the_notebooks_variation_violates_it_until_it_is_repaired(file: Path, tmp_path: Path) -> None:
    text, sizes = file.read_text(encoding="utf-8"), IN_A_NOTEBOOK[file.stem]
    (link,) = re.findall(r"\]\((\S+\.ipynb)\)", text)
    (name,) = re.findall(r"violates\s`(\w+)`", text)
    notebook = definitions_of(file.parent / link, sizes, tmp_path / "proposal.py")
    proposal = notebook["proposal"](**notebook[sizes])
    assert explore(proposal)[name].outcome is Outcome.VIOLATED
    assert explore(notebook["repair"](**notebook[sizes]))[name].outcome is Outcome.HOLDS


@pytest.mark.slow
@pytest.mark.parametrize("file", [f for f in FINDINGS if f.stem not in IN_A_NOTEBOOK], ids=lambda file: file.stem)
def test_current_code_violates_it_without_a_fault(file: Path) -> None:
    text = file.read_text(encoding="utf-8")
    spec, parameters = re.findall(r"^    gangproof check (\w+) (.+)$", text, re.MULTILINE)[0]
    names = re.findall(r"`(\w+)`", text.split("violates ")[1].split(":\n")[0])
    verdict = explore(load(spec, parameters))
    assert violated(verdict).keys() == set(names)
    for name, steps in re.findall(r"`(\w+)`(?:\]\(\S+\))?\s\((\d+)\ssteps", text):
        assert violated(verdict)[name] == int(steps)
    assert f"    gangproof check {spec} {parameters} repaired=true\n" in text
    assert violated(explore(load(spec, f"{parameters} repaired=true"))) == {}


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    "parameters", ["capacity=3 namespaces=1 size=2", "bind_failures=1", "scale_ups=1", "slow_ends=1"]
)
def test_the_design_does_not_violate_it(parameters: str) -> None:
    assert violated(explore(load("volcano", parameters))) == {}


@pytest.mark.parametrize(
    ("spec", "assignments", "message"),
    [
        ("volcano", ["queues=3"], "queues must be an integer from 1 to 2"),
        ("volcano", ["minimum=4"], "minimum must be an integer from 1 to 3"),
        ("volcano", ["namespace_weight=1,2,3"], "one per namespace"),
        ("volcano", ["memory=1"], "must be set together"),
        ("volcano", ["memory=1", "memory_capacity=4"], "queues share units only"),
        (
            "volcano",
            ["layout=case1", "drains=1"],
            "drains requires layout=grid, as layout=case1 is one session; found 1",
        ),
        ("volcano", ["layout=case1", "capacity=9"], "capacity is fixed by layout=case1: expected 16, found 9"),
        ("volcano", ["layout=case2", "queues=1"], "queues is fixed by layout=case2: expected 2, found 1"),
        ("volcano", ["layout=example", "size=5"], "size is fixed by layout=example: expected no value .*, found 5"),
        ("volcano", ["layout=motivation", "namespace_weight=2,1"], r"expected \(1, 1\), found \(2, 1\)"),
        ("volcano", ["edition=current", "namespace_weight=2,1"], "namespace_weight must be 1 with edition=current"),
        ("volcano", ["edition=current", "quota_changes=1"], "quota_changes must be 0 with edition=current"),
        (
            "volcano",
            ["queues=1", "memory=1", "memory_capacity=4", "slow_ends=1"],
            "slow_ends requires memory_capacity=0",
        ),
        ("volcano_reclaim", ["preempt=true"], "jobs must be 2 or 3 with preempt=true, .*; found 1"),
        ("volcano_reclaim", ["nodes=9"], "nodes must be an integer from 1 to 8"),
        ("volcano_reclaim", ["width=1,2"], "width of queue 2 must be an integer from 1 to 1, not 2"),
        (
            "volcano_reclaim",
            ["width=1,1,1"],
            "width needs one number per queue",
        ),
    ],
)
def test_invalid_sizes(spec: str, assignments: list[str], message: str) -> None:
    with pytest.raises(SpecLoadError, match=message):
        load_spec(spec, assignments)

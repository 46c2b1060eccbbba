"""Every notebook runs from top to bottom, and shows what is stored in it."""

import ast
import copy
import importlib
import re
from pathlib import Path

import nbformat
import pytest

from tests.helpers.notebooks.executed import ROOT, executed, kernel, shown

NOTEBOOKS = sorted((ROOT / "notebooks").glob("*.ipynb"))


# The text of each notebook relies on these, so updated outputs must keep them.
PROMISED = {
    "greedy_against_optimal": [
        r"fgd +95\..*optimal +99\.",
        r"95.39 %, here 95\.",
        r"19\.5.*160\.0.*15\.1",
        r"24\.4.*16\.2.*1\.4 +11\.5.*27\.8 +33\.6",
    ],
    "kubernetes_podgroup": ["homogeneous: misses 0 ", "heterogeneous: misses [1-9]", "pods: pending.*pods: admitted"],
    "predicate_cache": ["worker first +VIOLATED", "replica type +HOLDS", "off +HOLDS", "one role for all +VIOLATED"],
    "ray_autoscaler": [
        "HOLDS: every property.*VIOLATED: idle_termination_keeps_minimum.*repaired=true.*HOLDS: every property",
        "3}; OPTIMAL: {'m': 2}",
        "{'small': 3}",
    ],
    "ray_idle_workers": [
        r"HOLDS: every property.*VIOLATED: scaling_stops.*create\(.*could leave the loop",
        r"\*\*VIOLATED:\*\* `scaling_stops`.*repeat for ever.*gangproof.check\(idle_workers, idle_timeout=1\)",
        "VIOLATED in 18 and HOLDS in 6.*3 +3 +VIOLATED.*3 +4 +HOLDS",
        r"fixes scaling_stops and every_group_is_created.*require spare\(\) > 0.*keep_needed.*HOLDS",
        "every property holds for all 288 .*size=1..2 workers=2..3 boot_time=1..6 idle_timeout=1..6, with 2 groups",
    ],
    "review_a_proposal": [
        "proposal.*HOLDS: .*VIOLATED: quota_never_exceeded.*fixes quota_never_exceeded",
        "HOLDS: [^.]*any.{1,4}number.{1,4}of[^.<]*every[^.<]*quota.*one_large_gang_reserves +holds",
        r"VIOLATED.*admit\(app3\).*PASSED.*4, 5, 1, 1 \| 4 \| 6 \| 7 .*8, 1 \| 8 \| 1 \| 8 ",
    ],
    "test_your_scheduler": [
        "VIOLATED: .*than a queue allows.*version_1 on the failing cluster: invalid.*cluster: valid.*PASSED: version_2",
        "largest_first loses nothing",
    ],
    "volcano_eviction_loop": [
        "reclaim_stops.*fixes reclaim_stops, but breaks deserved_can_be_reclaimed.*HOLDS: the.*1,221 of 13,608",
        "1221 +1221.*1304 +0.*3 +3.*2282 +5152.*0 +0.*121 +2806",
    ],
    "volcano_fair_share": [r"ns2 \| 9 \| 9 ", "11 or 12", "all_jobs_can_end: VIOLATED", "2 +4 +HOLDS.*3 +4 +VIOLATED"],
    "volcano_gang_eviction": [
        "breaks no_partial_gang_runs.*broke: evictions_are_needed",
        "fixes no_partial_gang_runs.*fixes evictions_are_needed",
        "proposal: VIOLATED.*HOLDS",
    ],
    "why_fair_is_rejected": [
        "quota 5: impossible.*quota 6: possible",
        "one_leaf +1 +VIOLATED.*one_leaf +2 +HOLDS.*two_leaves +2 +VIOLATED.*two_leaves +3 +HOLDS",
        "timers=off.*Also violated: [^.]*deadlock_free",
    ],
    "write_a_spec": [
        "VIOLATED: quota_never_exceeded.*fixes quota_never_exceeded",
        "repair .*HOLDS: quota_never_exceeded is proved for any number of gangs.*every.{1,2}size.*quota",
        "fitting .*HOLDS: deadlock_free is proved for any number of gangs",
    ],
    "your_own_manifests": ["holds 2 of 3 placeholders.*from 4 to 5.*no deadlock: HOLDS.*found 0 regressions"],
}


def test_every_notebook_is_listed() -> None:
    assert [path.stem for path in NOTEBOOKS] == list(PROMISED)


@pytest.mark.parametrize("path", NOTEBOOKS, ids=lambda path: path.stem)
def test_outputs_and_links_support_the_text(path: Path) -> None:
    stored = nbformat.read(path, as_version=4)
    assert [claim for claim in PROMISED[path.stem] if not re.search(claim, str(shown(stored)))] == []
    text = "".join(cell.source for cell in stored.cells if cell.cell_type == "markdown")
    assert [link for link in re.findall(r"\]\((.*?)[#)]", text) if not (path.parent / link).exists()] == []


@pytest.mark.parametrize("path", NOTEBOOKS, ids=lambda path: path.stem)
def test_notebook_uses_public_names_only(path: Path) -> None:
    """Only the API, the spec language and the sorts of a spec; no private name."""
    source = "\n".join(cell.source for cell in nbformat.read(path, as_version=4).cells if cell.cell_type == "code")
    assert "._" not in source
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.ImportFrom):
            assert not re.match(r"reference|solver_placement|model(?!\.language$)", node.module)
            module = importlib.import_module(node.module)
            public = getattr(module, "__all__", [name for name in dir(module) if not name.startswith("_")])
            assert {each.name for each in node.names} <= set(public)


@pytest.fixture(scope="module")
def shared_kernel():
    """Starting a kernel and importing the engines takes longer than most notebooks."""
    with kernel() as manager:
        yield manager


@pytest.mark.notebook
@pytest.mark.extended(only=["write_a_spec"])
@pytest.mark.parametrize("path", NOTEBOOKS, ids=lambda path: path.stem)
def test_notebook_shows_what_is_stored(path: Path, shared_kernel) -> None:
    stored = nbformat.read(path, as_version=4)
    nbformat.validate(stored)
    for number, (now, before) in enumerate(zip(shown(executed(stored, shared_kernel)), shown(stored), strict=True), 1):
        assert now == before, f"code cell {number}; if it is right, run: make generated ONLY={path.name}"


@pytest.mark.parametrize("path", NOTEBOOKS, ids=lambda path: path.stem)
def test_notebook_is_stored_complete_and_deterministic(path: Path) -> None:
    stored = nbformat.read(path, as_version=4)
    code = [cell for cell in stored.cells if cell.cell_type == "code"]
    assert [cell.execution_count for cell in code] == list(range(1, len(code) + 1))
    for cell in code:
        assert set(cell.metadata) == set()
        for output in cell.outputs:
            assert output.get("name") != "stderr"
            # times and addresses differ in every run
            assert not re.search(r"\d\.\d+ ?s\b|0x[0-9a-f]{6}", str(output))


@pytest.mark.parametrize("path", NOTEBOOKS, ids=lambda path: path.stem)
def test_notebook_has_a_picture_in_its_first_two_results(path: Path) -> None:
    assert "<img" in str(shown(nbformat.read(path, as_version=4))[:2])


def test_the_verdicts_on_fair_queues_support_the_text() -> None:
    (path,) = [path for path in NOTEBOOKS if path.stem == "why_fair_is_rejected"]
    cells = shown(nbformat.read(path, as_version=4))
    lines = [line for cell in cells for part in cell if isinstance(part, tuple) for line in part[1].splitlines()]
    verdicts = {
        found[1]: found[2] for line in lines if (found := re.match(r"(\w.*?) {2,}([A-Z]+) +[\d,]+ states$", line))
    }
    assert verdicts == {
        "fifo": "HOLDS",
        "stateaware": "HOLDS",
        "fair, if it were accepted": "VIOLATED",
        "fair, as designed": "HOLDS",
        "fifo, two leaves, gate none": "VIOLATED",
        "fifo, two leaves, gate fits": "VIOLATED",
        "fifo, two leaves, gate reserves": "HOLDS",
        "fair, one leaf, gate reserves": "HOLDS",
        "fifo on instances": "HOLDS",
        "fair on instances": "VIOLATED",
        "fifo, instances may vanish": "VIOLATED",
    }
    assert lines.count(" " * 36 + "no_starving_gangs in 6 steps") == 3


def test_a_stale_output_is_detected() -> None:
    cell = nbformat.v4.new_code_cell("print(1)")
    cell.outputs = [nbformat.v4.new_output("stream", name="stdout", text=t) for t in ("1", "\n")]
    notebook = nbformat.v4.new_notebook(cells=[cell])
    other = copy.deepcopy(notebook)
    assert shown(notebook) == [[("stdout", "1\n")]]
    other.cells[0].outputs[0].text = "2"
    assert shown(other) != shown(notebook)

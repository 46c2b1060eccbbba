"""Tests the kueue spec's findings, their repairs, and larger scopes."""

import re
from pathlib import Path

import pytest

import specs.kueue
from model.explore import explore
from model.semantics import Semantics
from specs._support.loading import SpecLoadError, load_spec
from tests.helpers.specs.tables import assert_holds_with, assert_same_counts, larger, load, reference, violated

# Coverage tracing would dominate the run time, and other tests cover the same lines.
pytestmark = [pytest.mark.extended, pytest.mark.no_cover]

FOLDER = Path(specs.kueue.__file__).parent
REFERENCE = reference(FOLDER)
FINDINGS = [path for path in sorted((FOLDER / "findings").glob("*.md")) if "`gangproof check kueue" in path.read_text()]
"""Those that the spec shows."""


def test_there_are_findings() -> None:
    assert len(FINDINGS) == 3


@pytest.mark.parametrize(("priority", "loops"), [("0,0,0,1", False), ("1,0,0,1", True)])
def test_equal_shares_go_by_priority_and_then_by_age_as_in_the_real_kueue(priority: str, loops: bool) -> None:
    verdict = explore(load("kueue", f"queue=1,0,1,0 priority={priority}"))
    assert ("preemption_comes_to_rest" in violated(verdict)) == loops


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("file", FINDINGS, ids=lambda file: file.stem)
def test_current_code_violates_it_without_a_fault_and_repaired_it_does_not(file: Path) -> None:
    text = file.read_text(encoding="utf-8")
    parameters = re.findall(r"`gangproof check kueue ([^`]+)`", text)[0]
    verdict = explore(load("kueue", parameters))
    assert violated(verdict)
    assert all(name in text for name in violated(verdict))
    traces = [trace for name in violated(verdict) if (trace := verdict[name].trace)]
    assert traces
    assert all(Semantics(load("kueue", parameters)).replay(trace) is None for trace in traces)
    assert violated(explore(load("kueue", f"{parameters} repaired=true"))) == {}


@pytest.mark.parametrize(
    "parameters",
    [
        pytest.param("(default)", marks=pytest.mark.slow),
        "nominal=0,0,2 weight=0,0,1 queue=0,1 size=2,2 priority=0,0 weightless_alike=true",
        pytest.param(
            "nominal=1,1,0 weight=1,1,1 queue=2,0,1 size=2,1,1 priority=0,0,0 preemptors=2", marks=pytest.mark.slow
        ),
    ],
)
def test_the_interpreter_agrees(parameters: str) -> None:
    assert_same_counts(load("kueue", parameters))


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("row", larger(REFERENCE))
def test_a_larger_size_holds(row: tuple[str, ...]) -> None:
    assert_holds_with("kueue", row)


def test_two_preemptors_at_most() -> None:
    with pytest.raises(SpecLoadError, match="preemptors must be an integer from 1 to 2, not 3"):
        load_spec("kueue", ["preemptors=3"])

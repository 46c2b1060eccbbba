"""``gangproof slice``: its text and JSON."""

import re

import pytest

from gangproof.cli import run
from tests.helpers.gangproof.command_line import answer
from tests.helpers.specs.derived import documented_refinement

pytestmark = pytest.mark.extended


@pytest.mark.slow
def test_the_command_reports_a_refinement(capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["slice", "volcano", "capacity=3", "--verbose"]) == 0
    text = capsys.readouterr().out
    flat = " ".join(text.split())
    assert re.match(r"spec: volcano \(.*?\) HOLDS: the simplified version of volcano can do everything", flat)
    assert "with queues=2 jobs=2 size=3 minimum=2 capacity=3 drains=0." in flat
    states, seen, steps, stutters = documented_refinement("volcano", "capacity=3")
    assert f"all {steps} steps in the {states} states" in flat
    assert f"{stutters} steps leave the slice unchanged. The slice has {seen} states." in flat
    assert re.search(r"^pop_job +pop_job$", text, re.MULTILINE)
    assert re.search(r"^tried +a job may be popped any number of times$", text, re.MULTILINE)
    assert run(["slice", "volcano", "edition=current", "bind_failures=1"]) == 1
    text = capsys.readouterr().out
    assert "\nVIOLATED: volcano can take a step" in text
    assert "\n    turn[queue2, job2]: true -> false\n" in text


def test_a_spec_without_a_slice_is_refused(capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["slice", "gang"]) == 2
    assert "gang has no slice" in capsys.readouterr().err
    assert run(["slice", "volcano", "layout=case1"]) == 2
    assert "the slice of volcano requires layout=grid, found case1" in capsys.readouterr().err


@pytest.mark.slow
def test_the_command_answers_in_json(capsys: pytest.CaptureFixture[str]) -> None:
    status, told, _ = answer(capsys, "slice", "volcano", "edition=current", "bind_failures=1")
    assert (status, told["verdict"], told["first_bad"]["step"]) == (1, "no slice", 6)
    assert told["seen_as"]["allocate"] == ["allocate"]
    assert told["slice_parameters"]["jobs"] == 2

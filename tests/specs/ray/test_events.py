"""Tests the reader of event_AUTOSCALER.log. test_ray_real_log.py tests it on logs of the real Ray."""

import json
from pathlib import Path

import pytest

import gangproof
from model.conform import Ending, conform
from model.results.errors import FileError
from specs._support.loading import load_spec
from specs.ray.conformance.logs.events import audit, infer, read

pytestmark = pytest.mark.extended

ONE, TWO, END = "Adding 1 node(s) of type w.", "Adding 2 node(s) of type w.", "Resized to 1 CPUs."
IDLE, OVER = "Removing 1 nodes of type w (idle).", "Removing 1 nodes of type w (max number of worker nodes reached)."


def lines(*messages: str, pid: int = 1) -> list[str]:
    same = {"source_type": "AUTOSCALER", "source_pid": pid}
    return [json.dumps({"event_id": f"{pid}-{n}", "message": m, **same}) for n, m in enumerate(messages)]


@pytest.mark.parametrize(
    ("parameters", "log", "diverges"),
    [
        ("max_workers=1", lines(TWO, END), "line 1"),  # two loops could add two
        pytest.param("min_workers=2", lines(ONE, END), None, marks=pytest.mark.slow),  # one was there before the log
        pytest.param("min_workers=1 max_workers=1", lines(ONE, END, IDLE, END), "line 3", marks=pytest.mark.slow),
        pytest.param("reconfigure=true", lines(TWO, END, OVER, END), None, marks=pytest.mark.slow),
    ],
)
def test_decisions_keep_to_the_limits(parameters: str, log: list[str], diverges: str | None) -> None:
    machine = load_spec("ray", parameters.split())
    found = conform(machine, read(machine, log, "events"))
    assert (found.budget, found.divergence and found.divergence.where) == (None, diverges)


def test_the_minimum_of_workers_may_be_older_than_the_log() -> None:
    log = read(load_spec("ray", ["min_workers=2"]), lines(ONE, END), "events")
    assert list(map(str, log.records)) == ["a gap", ONE, END]


def test_copies_are_read_once_and_a_restart_is_a_gap() -> None:
    log = read(load_spec("ray"), [*lines(ONE, END) * 2, *lines(TWO, IDLE, pid=2)], "events")
    assert list(map(str, log.records)) == [ONE, END, "a gap", IDLE, TWO, TWO]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("log", "reason"),
    [
        (lines(IDLE, END), "more removals than launches"),
        (lines(ONE.replace("1", "40"), END), "more than 2 instances"),
        (lines(*[ONE, END] * 3, *[IDLE, END] * 3), "more than 2 instances"),
        (lines(ONE, ONE.replace("type w", "type v"), END), "several worker groups"),
        (lines(ONE, END, IDLE.replace("idle", "outdated"), END), "outdated"),
        (lines(ONE, END, ONE, IDLE, END), "both adds and removes"),
        (lines(END, ONE, END), "first lines are missing"),
    ],
)
def test_what_the_spec_cannot_express_is_not_checked(log: list[str], reason: str, tmp_path: Path) -> None:
    (tmp_path / "log").write_text("\n".join(log))
    found = gangproof.conform("ray", tmp_path / "log")
    assert (found.ending, found.matched) == (Ending.CONFORMS, len(log))
    assert reason in found.not_checked[0]


@pytest.mark.parametrize("log", [lines(ONE, ONE, END), lines(IDLE, ONE, END), lines(IDLE, END, END)])
def test_a_decision_has_each_line_once_and_in_order(log: list[str]) -> None:
    assert audit(log, "events").ending is Ending.DIVERGES


@pytest.mark.parametrize(
    ("log", "given", "inferred"),
    [
        (lines(TWO, END, *[IDLE, END, ONE, END] * 5), {}, {}),
        (lines(TWO, END, OVER, END), {}, {"reconfigure": "true"}),
        (lines(TWO, END), {"instances": "3"}, {"max_workers": 3, "jobs": 3, "max_concurrent_launches": 3}),
    ],
)
def test_parameters_are_inferred(log: list[str], given: dict[str, str], inferred: dict[str, object]) -> None:
    assert infer(log, "events", given) == [inferred]


def test_invalid_input() -> None:
    machine = load_spec("ray")
    for log, expected in (
        ([], "no events"),
        ([*lines(ONE), "{\n"], "line 2: not JSON"),
        (lines(END), "a line is missing"),
        (lines(OVER), "reconfigure=true"),
        (lines(IDLE.replace("idle", "outdated")), "a cause that the spec has"),
        (lines(ONE.replace("1", "999999999")), "at most instances=2"),
    ):
        with pytest.raises(FileError, match=expected):
            read(machine, log, "events")

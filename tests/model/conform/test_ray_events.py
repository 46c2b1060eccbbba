"""event_AUTOSCALER.log: a decision is all that one loop decides. What Ray itself writes: test_ray_real_log.py."""

from __future__ import annotations

import json

import pytest

from model.conform import conform
from model.errors import FileError
from specs._support.loading import load_spec
from specs.ray.logs.events import read

ONE, TWO, END = "Adding 1 node(s) of type w.", "Adding 2 node(s) of type w.", "Resized to 1 CPUs."
IDLE, OVER = "Removing 1 nodes of type w (idle).", "Removing 1 nodes of type w (max number of worker nodes reached)."


def lines(*messages: str, pid: int = 1) -> list[str]:
    same = {"source_type": "AUTOSCALER", "source_pid": pid}
    return [json.dumps({"event_id": f"{pid}-{n}", "message": m, **same}) for n, m in enumerate(messages)]


@pytest.mark.parametrize(
    ("parameters", "log", "diverges"),
    [
        ("max_workers=1", lines(TWO, END), "line 1"),  # two loops could add two
        ("min_workers=2", lines(ONE, END), "line 2"),
        pytest.param("min_workers=1 max_workers=1", lines(ONE, END, IDLE, END), "line 3", marks=pytest.mark.slow),
        pytest.param("reconfigure=true", lines(TWO, END, OVER, END), None, marks=pytest.mark.slow),
    ],
)
def test_decisions_keep_to_the_limits(parameters: str, log: list[str], diverges: str | None) -> None:
    machine = load_spec("ray", parameters.split())
    found = conform(machine, read(machine, log, "events"))
    assert (found.budget, found.divergence and found.divergence.where) == (None, diverges)


def test_copies_are_read_once_and_a_restart_is_a_gap() -> None:
    log = read(load_spec("ray"), [*lines(ONE, END) * 2, *lines(TWO, IDLE, pid=2)], "events")
    assert list(map(str, log.records)) == [ONE, END, "a gap", IDLE, TWO, TWO]


def test_mistakes() -> None:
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

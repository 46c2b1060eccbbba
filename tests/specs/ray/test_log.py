"""Lines of Ray's instance manager: runs of the reference's autoscaler conform, and corrupted ones diverge."""

import functools
import itertools
import random
import re
from pathlib import Path
from typing import Any

import pytest

import gangproof
from model.conform import Conformance, Ending, conform
from model.language import Machine
from model.results.errors import FileError
from specs._support.loading import build_spec
from specs._support.logs import read as read_file
from specs.ray import Edition
from specs.ray.conformance.logs.instances import infer, read
from tests.helpers.model.ray_lines import lines_of
from tests.helpers.samples import example_count

pytestmark = pytest.mark.extended

SCOPES: dict[str, dict[str, Any]] = {
    "current": {"instances": 2, "jobs": 1},
    "design": {"edition": Edition.DESIGN, "crash": False, "forget": False, "instances": 2, "jobs": 1},
    "kuberay": {"kuberay": True, "instances": 3, "min_workers": 1},
}
STATUSES = "QUEUED REQUESTED ALLOCATED RAY_INSTALLING RAY_RUNNING RAY_STOP_REQUESTED RAY_STOPPED TERMINATING TERMINATED"
HEAD = "2001-09-09 01:46:40,000\tINFO x -- New instance ALLOCATED (id=h, type=head, cloud_instance_id=, ray_id=): "
HEAD += "allocated unmanaged worker cloud instance from ray node: h"


@functools.cache
def machine_for(name: str) -> Machine:
    return build_spec("ray", {"errors": True, **SCOPES[name]})


def corrupted(lines: list[str], how: str, chance: random.Random) -> list[str]:
    """Repeat one line, or change its status."""
    lines = list(lines)
    at = chance.randrange(len(lines) - 1)
    if how == "doubled":
        lines.insert(at, lines[at])
    else:
        (told,) = re.findall(r"(?:->|New instance )(\w+)", lines[at])
        other = chance.choice([s for s in STATUSES.split() if s != told])
        lines[at] = re.sub(rf"(->|New instance ){told}", rf"\1{other}", lines[at])
    return lines


def run(name: str, lines: list[str]) -> Conformance:
    machine = machine_for(name)
    return conform(machine, read(machine, lines, "monitor.log"))


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(("name", "seeds"), [("current", 3), ("design", 1), ("kuberay", 1)])
@pytest.mark.no_cover
def test_runs_of_the_reference_conform(name: str, seeds: int) -> None:
    for seed in range(seeds):
        lines = lines_of(machine_for(name), random.Random(seed), 40)
        found = run(name, lines)
        assert found.ending is Ending.CONFORMS, found.divergence
        assert found.matched >= len(lines) > 5


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("name", SCOPES)
def test_long_runs_of_the_reference_conform(name: str) -> None:
    for seed in range(example_count(3, full=40)):
        found = run(name, [HEAD, *lines_of(machine_for(name), random.Random(seed), 80)])
        assert found.ending is Ending.CONFORMS, (seed, found.divergence)


@pytest.mark.parametrize("how", ["doubled", "altered"])
def test_a_corrupted_run_diverges(how: str) -> None:
    chance = random.Random(1)
    lines = lines_of(machine_for("current"), chance, 30)
    assert run("current", corrupted(lines, how, chance)).ending is Ending.DIVERGES


def told(second: int, what: str, instance: str = "a", handler: str = "\tINFO im.py:263 -- ") -> str:
    when = f"2001-09-09 01:46:{second:02d},088"
    return f"{when}{handler}{what} (id={instance}, type=w, cloud_instance_id=, ray_id=): why"


def test_duplicate_lines_are_read_once() -> None:
    lines = [
        told(45, what, handler=handler)
        for what in ("New instance QUEUED", "Update instance QUEUED->REQUESTED")
        for handler in (" - INFO - ", "\tINFO im.py:263 -- ")
    ]
    found = run("current", [HEAD, *lines])
    assert (found.ending, found.records) == (Ending.CONFORMS, 2)


def test_the_status_that_a_line_leaves_is_checked() -> None:
    lines = [told(45, "New instance QUEUED"), told(45, "Update instance RAY_RUNNING->REQUESTED")]
    assert run("current", lines).ending is Ending.DIVERGES


@pytest.mark.no_cover
def test_a_loop_that_failed_is_a_gap() -> None:
    """Its lines may or may not have taken effect, so either continuation conforms."""
    lines = [told(45, "New instance QUEUED"), "2001 ERROR Invalid status transition from QUEUED to QUEUED"]
    for next_line in ("New instance QUEUED", "Update instance QUEUED->REQUESTED"):
        assert run("current", [*lines, told(50, next_line)]).ending is Ending.CONFORMS
    assert run("current", [lines[0], told(50, "New instance QUEUED")]).ending is Ending.DIVERGES


def test_an_ended_instance_leaves_its_row() -> None:
    """With two rows, a third instance is too many until the next loop after one has ended."""
    machine = build_spec("ray", {"instances": 2, "jobs": 2})
    both = [told(45, "New instance QUEUED", i) for i in "ab"]
    lines = [*both, told(50, "New instance QUEUED", "c")]
    with pytest.raises(FileError, match="line 3: 'c' exceeds the spec's 2 of Instance"):
        conform(machine, read(machine, lines, "monitor.log"))


def test_a_file_is_known_by_its_lines(tmp_path: Path) -> None:
    path = tmp_path / "monitor.log"
    path.write_text("something else\n" + told(45, "New instance QUEUED") + "\n")
    assert len(read_file(machine_for("current"), path).records) == 1
    with pytest.raises(FileError, match="a log of ray, not of gang"):
        read_file(build_spec("gang", {}), path)
    path.write_text("nothing of the kind\n")
    with pytest.raises(FileError, match="no 'New instance'"):
        read_file(machine_for("current"), path, "ray")
    path.write_text(told(45, "New instance QUEUED").removeprefix("2001-09-09 "))
    with pytest.raises(FileError, match=r"line 1: .* no time"):
        read_file(machine_for("current"), path)


@pytest.mark.parametrize(("last", "ending"), [("ALLOCATED", Ending.CONFORMS), ("RAY_RUNNING", Ending.DIVERGES)])
def test_a_log_of_many_instances_is_checked_against_the_life_cycle(last: str, ending: Ending, tmp_path: Path) -> None:
    changes = ("New instance QUEUED", "Update instance QUEUED->REQUESTED", f"Update instance REQUESTED->{last}")
    line = "2026-01-01 00:00:00,000\tINFO -- {} (id=i{}, type=w, cloud_instance_id=, ray_id=): x\n"
    path = tmp_path / "monitor.log"
    path.write_text("".join(line.format(change, n) for change in changes for n in range(50)))
    found = gangproof.conform("ray", path)
    assert (found.ending, bool(found.not_checked)) == (ending, True)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("lines", "parameters"),
    [
        ([told(45, "New instance QUEUED"), told(50, "Update instance RAY_RUNNING->RAY_STOP_REQUESTED", "b")], {}),
        ([HEAD, told(45, "New instance QUEUED"), HEAD.replace(":40,", ":55,").replace("id=h", "id=h2")], {}),
        ([HEAD, told(45, "New instance TERMINATING")], {}),
        ([HEAD, HEAD.replace("id=h, type=head", "id=b, type=w"), told(45, "New instance QUEUED")], {"min_workers": 2}),
    ],
    ids=["rotated log", "restart", "leaked instance", "initial replicas"],
)
def test_older_instances_are_not_checked(lines: list[str], parameters: dict[str, int], tmp_path: Path) -> None:
    path = tmp_path / "monitor.log"
    path.write_text("".join(f"2001-09-09T01:46:40.000000000Z {line}\n" for line in lines))  # kubectl logs --timestamps
    found = gangproof.conform("ray", path, **parameters)
    assert (found.ending, found.parameters, bool(found.not_checked)) == (Ending.CONFORMS, {}, True)


def after_allocation(statuses: str) -> list[str]:
    history = ["QUEUED", "REQUESTED", "ALLOCATED", *statuses.split()]
    changes = ["New instance QUEUED", *(f"Update instance {a}->{b}" for a, b in itertools.pairwise(history))]
    return [HEAD, *(told(43 + 3 * n, each) for n, each in enumerate(changes))]


@pytest.mark.parametrize(
    ("statuses", "parameter"),
    [
        ("ALLOCATION_TIMEOUT TERMINATED", "errors=true"),
        ("RAY_INSTALLING RAY_INSTALL_FAILED TERMINATED", "errors=true"),
        ("TERMINATING TERMINATED", "edition=design"),
    ],
)
def test_a_rare_transition_adds_its_parameter_to_the_last_attempt(statuses: str, parameter: str) -> None:
    name, value = parameter.split("=")
    assert [scope.get(name) for scope in infer(after_allocation(statuses), "log", {})] == [None, None, value]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("statuses", "inferred"),
    [
        ("ALLOCATION_TIMEOUT TERMINATED", "errors=true"),
        ("RAY_INSTALLING RAY_INSTALL_FAILED TERMINATED", "errors=true"),
        ("TERMINATING TERMINATED", "timers=free"),
    ],
)
def test_rare_transitions_need_no_parameters(statuses: str, inferred: str, tmp_path: Path) -> None:
    path = tmp_path / "monitor.log"
    path.write_text("\n".join(after_allocation(statuses)))
    found = gangproof.conform("ray", path)
    assert (found.ending, inferred in found.inferred) == (Ending.CONFORMS, True)

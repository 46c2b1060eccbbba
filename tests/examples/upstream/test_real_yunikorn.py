"""The real YuniKorn core follows the spec, also through its known faults. `make test-external` builds the driver."""

import json
import shlex
import sys
from pathlib import Path
from typing import NamedTuple

import pytest

import gangproof
from gangproof.runtime.errors import UserError
from model.language import Variation
from model.language.mutation import without_update
from tests.helpers.paths import ROOT
from tests.helpers.peak_memory import output_and_kilobytes
from tests.helpers.upstream import SCALE, SEED

pytestmark = pytest.mark.upstream

EXAMPLE = ROOT / "examples" / "real-yunikorn"
PROGRAM = Path(sys.prefix) / "upstream" / "yunikorn-driver"
DRIVER = f"exec:{shlex.quote(str(PROGRAM))}"
MAX_KILOBYTES = 500_000
"""For gangproof and for the driver, so that both together stay under 1 GB."""


class Scope(NamedTuple):
    """``actions`` are what the scope is there for. Each is common enough to be taken with any seed."""

    inputs: int
    actions: tuple[str, ...]


SCOPES = {
    "plain": Scope(6_000, ("confirm_on_same_node", "placeholder_timeout", "resumed", "allocate_real", "finish_pod")),
    "faults": Scope(10_000, ("delete_placeholder_pod", "preempt_placeholder", "remove_node", "restart", "killed")),
    "hard": Scope(8_000, ("take_ask", "hear_failed", "update_configuration", "placeholder_timeout")),
    "large-pods": Scope(2_000, ("cancel_smaller_placeholder", "allocate_real")),
    "memory": Scope(2_000, ("confirm_on_same_node", "completing_timeout")),
    "rejected": Scope(100, ("reject_application", "expire")),
}


class Violations(NamedTuple):
    """The properties that a saved run violates. A replay takes 30 processes, so only those ``shown`` get their own."""

    shown: tuple[str, ...]
    others: tuple[str, ...] = ()


PARKED_POD = ("completing_application_is_idle", "running_application_has_its_gang", "terminal_holds_nothing")
VIOLATIONS = {
    "asks_after_the_timeout": Violations(
        ("failing_application_asks_for_nothing", "gone_pods_are_released"), others=("terminal_holds_nothing",)
    ),
    "completed_with_a_parked_pod": Violations(PARKED_POD),
    "completed_with_a_parked_pod-node-removed": Violations(("user_usage_is_what_applications_hold",), PARKED_POD),
    "completed_with_a_parked_pod-restart": Violations(("ends_are_final",), PARKED_POD),
    "deleted_pending_placeholder": Violations(("group_counters_add_up",)),
    "deleted_while_it_is_replaced": Violations(
        ("node_usage_is_what_is_on_it", "parked_pod_has_its_placeholder"), others=("completing_application_is_idle",)
    ),
    "failed_gang_keeps_its_place": Violations(("no_starving_gangs",)),
    "half_gangs_wait_for_the_timeout": Violations(("no_starving_gangs",)),
    "released_for_two_reasons": Violations(("released_for_one_reason",), others=("parked_pod_has_its_placeholder",)),
    "removed_with_a_parked_pod": Violations(
        ("terminal_holds_nothing",), others=("completing_application_is_idle", "parked_pod_has_its_placeholder")
    ),
    "running_applications_over_the_limit": Violations(
        ("running_applications_are_counted", "running_applications_within_limit")
    ),
    "runs_while_it_resumes": Violations(
        ("accepted_application_keeps_its_placeholders",), others=("running_application_has_its_gang",)
    ),
    "timeout_takes_real_asks-released": Violations(("only_placeholders_time_out",), others=("group_counters_add_up",)),
}
SHOWN = [(name, violated) for name, violations in VIOLATIONS.items() for violated in violations.shown]
# A function in the trace of each panic.
CRASHES = {
    "replacement_without_a_pod": "GetAllocatedResource",
    "timeout_takes_real_asks": "timeoutPlaceholderProcessing",
}


def arguments_of(scope):
    return (EXAMPLE / "scopes" / f"{scope}.txt").read_text(encoding="utf-8").split()


def violated_by(name):
    return [*VIOLATIONS[name].shown, *VIOLATIONS[name].others]


def replayed(name, **keywords):
    path = EXAMPLE / "runs" / f"{name}.json"
    parameters = json.loads(path.read_text(encoding="utf-8"))["parameters"]
    return gangproof.fuzz_driver("yunikorn", DRIVER, replay=path, **parameters, **keywords)


def test_every_scope_and_saved_run_is_tested():
    assert {path.stem for path in (EXAMPLE / "scopes").iterdir()} == SCOPES.keys()
    assert {path.stem for path in (EXAMPLE / "runs").iterdir()} == VIOLATIONS.keys() | CRASHES.keys()


def test_every_saved_run_is_named_for_a_finding():
    findings = {path.stem for path in (ROOT / "specs" / "yunikorn" / "current" / "findings").glob("*.md")}
    assert {name.partition("-")[0] for name in [*VIOLATIONS, *CRASHES]} <= findings


def test_a_saved_run_shows_every_ignored_property():
    flags = [argument for name in SCOPES for argument in arguments_of(name) if argument.startswith("--")]
    assert {flag.removeprefix("--ignore=") for flag in flags} <= {violated for _, violated in SHOWN}


# A larger budget buys more seeds, so that the memory does not grow with it.
@pytest.mark.parametrize("seed", range(SEED * SCALE, (SEED + 1) * SCALE))
@pytest.mark.parametrize("name", SCOPES)
def test_a_scope_passes_in_little_memory(name, seed, tmp_path):
    command = [sys.executable, "-m", "gangproof", "fuzz", "--spec", "yunikorn", "edition=current", "--driver", DRIVER]
    scope = arguments_of(name)
    flags = ["--inputs", str(SCOPES[name].inputs), "--seed", str(seed), "--draws", "0", "--json"]
    printed, kilobytes = output_and_kilobytes([*command, *scope, *flags], cwd=tmp_path)
    covered = json.loads(printed)["covered"]
    assert [action for action in SCOPES[name].actions if not covered[action]] == []
    assert kilobytes < MAX_KILOBYTES


@pytest.mark.parametrize(("name", "violated"), SHOWN)
def test_a_known_violation(name, violated):
    failure = replayed(name, ignore=[each for each in violated_by(name) if each != violated]).failure
    assert failure, "the core no longer has this fault"
    assert violated in failure.message
    pytest.xfail(f"yunikorn-core v1.9.0 has the fault {name}")


@pytest.mark.parametrize("name", VIOLATIONS)
def test_the_spec_follows_the_core_through_a_known_violation(name):
    result = replayed(name, ignore=violated_by(name))
    assert result.outcome == "passed", result


@pytest.mark.parametrize("name", CRASHES)
def test_a_known_crash(name):
    failure = replayed(name, options={"known_crashes": True}).failure
    assert failure, "the core no longer has this fault"
    assert "nil pointer dereference" in failure.message
    assert CRASHES[name] in failure.message
    pytest.xfail(f"yunikorn-core v1.9.0 has the fault {name}")


@pytest.mark.parametrize("name", CRASHES)
def test_a_known_crash_is_avoided_by_default(name):
    assert "is no longer possible" in replayed(name).reason


def test_a_spec_that_differs_from_the_core_fails():
    """In this variation, a finished pod stays in the user's usage."""
    spec = Variation(gangproof.machine("yunikorn", edition="current"))
    spec.apply(without_update("finish_pod", "user_used"))
    result = gangproof.fuzz_driver(spec, DRIVER, seed=SEED, ignore="user_usage_is_what_applications_hold")
    assert result.failure, result
    assert "user_used" in result.failure.message


@pytest.mark.parametrize("parameters", [{"edition": "design"}, {"edition": "current", "split_timeout": True}], ids=str)
def test_parameters_that_cannot_be_played_are_bad_input(parameters):
    with pytest.raises(UserError, match=": cannot play "):
        gangproof.fuzz_driver("yunikorn", DRIVER, **parameters)

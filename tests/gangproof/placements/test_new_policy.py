"""A policy is one module and one registration, and every command accepts it."""

import json
from dataclasses import replace

import pytest

from gangproof.cli import run
from reference.cluster import Assignment, Placement
from reference.framework import Policy, policy_names, register, registry
from reference.schedulers import ScheduleResult, schedule
from tests.helpers.paths import ROOT

EXAMPLE = str(ROOT / "examples" / "spark-gangs")
CALLS = []


def newest_first(cluster, **options):
    CALLS.append(options)
    reversed_order = tuple(replace(app, submitted=-app.submitted) for app in cluster.applications)
    return replace(schedule(replace(cluster, applications=reversed_order), "first-fit"), policy="newest-first")


POLICY = Policy("newest-first", newest_first)


@pytest.fixture
def settings(tmp_path):
    path = tmp_path / "settings.json"
    path.write_text(json.dumps({"gangproof": "simulation/v1", "generator": {"jobs": 6}}))
    return ["--settings", str(path)]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("command", ["schedule", "compare", "review", "explain-pending", "simulate"])
def test_every_command_runs_a_new_policy_with_its_options(command, settings, monkeypatch):
    monkeypatch.setattr(registry, "_LOCATIONS", dict(registry._LOCATIONS))
    register("newest-first", f"{__name__}:POLICY")
    CALLS.clear()
    more = settings if command == "simulate" else []
    status = 1 if command == "review" else 0  # the gangs of the example can deadlock
    assert run([command, EXAMPLE, "--policy", "newest-first", "--option", "depth=2", "--json", *more]) == status
    assert CALLS
    assert all(each == {"depth": 2} for each in CALLS)


@pytest.mark.parametrize("policy", policy_names())
def test_every_policy_can_be_simulated(policy, settings, capsys):
    assert run(["simulate", EXAMPLE, "--policy", policy, "--json", *settings]) == 0
    answer = json.loads(capsys.readouterr().out)
    assert answer["finished"] == answer["admitted"] > 0


def test_a_policy_need_not_sort_its_placement():
    first, second = Assignment("a", "workers", "n1", 1), Assignment("b", "workers", "n1", 1)
    placement = ScheduleResult("mine", Placement((second, first), ("b", "a"), {"d": "full", "c": "full"})).placement
    assert placement.assignments == (first, second)
    assert [*placement.admitted, *placement.pending] == ["a", "b", "c", "d"]

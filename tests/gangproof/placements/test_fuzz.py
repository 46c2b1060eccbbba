"""``fuzz`` finds and minimises planted bugs, and accepts correct policies."""

import json
import random
import runpy
import shlex
from collections import Counter
from pathlib import Path

import pytest

import gangproof
from gangproof.cli import run
from reference.framework import policy_names
from tests.helpers.paths import ROOT
from tests.helpers.samples import example_count

SCHEDULERS = ROOT / "examples" / "own-scheduler" / "scheduler.py"
BUGS = runpy.run_path(str(ROOT / "bench" / "planted_bugs.py"))["BUGS"]

pytestmark = pytest.mark.no_cover


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.slow
def test_the_printed_command_reproduces_the_saved_failure(capsys):
    Path("failure.json").write_text("mine")
    assert run(["fuzz", "--policy", f"{SCHEDULERS}:leaf_only"]) == 1
    command = shlex.split(capsys.readouterr().out.splitlines()[-1])
    assert Path("failure.json").read_text() == "mine"
    assert run(command[1:]) == 1
    assert "validation failed" in capsys.readouterr().err
    assert {path.name for path in Path().iterdir()} == {"failure.json", "failure-2.json"}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("bug", "kind", "pods"),
    [
        ("forgets middle queues", "queue maximum", 2),
        ("at most 16 pods", "gang not whole", 17),
        ("ignores cordons", "node constraint", 1),
        ("divides by a zero request", "crash or bad output", 1),
    ],
)
def test_a_failure_is_minimised(bug, kind, pods):
    result = gangproof.fuzz(BUGS[bug])
    assert (result.outcome, result.failure.kind, result.is_minimal) == ("violated", kind, True)
    assert sum(app.members for app in result.cluster.applications) <= pods
    assert len(result.cluster.nodes) == 1


@pytest.mark.extended
def test_a_seed_decides_the_clusters_and_the_policys_random_numbers():
    def seen(seed):
        calls = []
        gangproof.fuzz(lambda c: calls.append((c, random.random())) or {}, seed=seed, clusters=5)
        return calls

    assert seen(1) == seen(1) != seen(2)


@pytest.mark.slow
def test_the_worst_gap_has_a_witness(capsys):
    assert run(["fuzz", "--policy", "first-fit", "--clusters", "80", "-o", "worst.json", "--json"]) == 0
    gap = json.loads(capsys.readouterr().out)["gap"]
    result = gangproof.compare("worst.json", "first-fit", objectives="admission").comparison
    assert gap["worst"] == pytest.approx(float(result.policies[0].gap))
    assert 0 < gap["mean"] <= gap["worst"]


@pytest.mark.slow
def test_all_small_clusters_find_a_forgotten_parent():
    result = gangproof.fuzz(f"{SCHEDULERS}:leaf_only", exhaustive=True)
    assert result.failure.kind == "queue maximum"
    assert not result


def test_a_hang_is_a_violation_and_a_time_limit_is_no_pass():
    def hangs(cluster):
        while True:
            pass

    assert gangproof.fuzz(hangs, options={"timeout": 0.05}).failure.kind == "timeout"
    assert run(["fuzz", "--policy", "first-fit", "--exhaustive", "--time-limit", "0.05"]) == 3


@pytest.mark.parametrize(
    "arguments",
    ["--policy absent", "--policy ray", "--policy first-fit --option a=1", "--policy fgd --exhaustive --clusters 5"],
)
def test_bad_arguments_are_no_violation(arguments):
    assert run(["fuzz", *arguments.split()]) == 2


@pytest.mark.slow
@pytest.mark.parametrize("policy", [*policy_names(), f"{SCHEDULERS}:smallest_first"])
def test_a_correct_policy_passes(policy):
    assert gangproof.fuzz(policy, clusters=example_count(60, full=500)).failure is None


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("bug", BUGS)
def test_a_planted_bug_is_found(bug):
    assert gangproof.fuzz(BUGS[bug]).failure


@pytest.mark.extended
def test_a_policy_that_does_nothing_does_not_pass():
    result = gangproof.fuzz(lambda cluster: {}, clusters=10)
    assert not result
    assert gangproof.to_json(result)["outcome"] == "vacuous"


def fit_by_resources(cluster):
    free = cluster.free_by_node()
    placement = Counter()
    for gang in cluster.applications:
        left = dict(free)
        pods = Counter()
        for group in gang.task_groups:
            for _ in range(group.min_member):
                if node := next((name for name in left if group.min_resource.fits_in(left[name])), None):
                    left[node] -= group.min_resource
                    pods[gang.name, group.name, node] += 1
        if pods.total() == gang.members:
            placement += pods
            free = left
    return placement


@pytest.mark.slow
def test_a_policy_that_knows_only_resources_gets_a_packing_result():
    refused = gangproof.fuzz(fit_by_resources, clusters=300)
    assert refused.outcome == "violated"
    assert "--resources-only" in str(refused)
    result = gangproof.fuzz(fit_by_resources, clusters=300, resources_only=True)
    assert result.outcome == "passed"
    assert result.packing.witness.loss.value > 0
    assert gangproof.to_json(result)["resources_only"]


def test_resources_alone_still_catch_a_policy_that_ignores_them():
    def all_on_one_node(cluster):
        groups = [(gang, group) for gang in cluster.applications for group in gang.task_groups]
        return {
            (gang.name, group.name, node.name): group.min_member for gang, group in groups for node in cluster.nodes[:1]
        }

    assert gangproof.fuzz(all_on_one_node, resources_only=True).failure.kind == "node capacity"

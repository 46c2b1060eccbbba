"""``fuzz`` finds bugs of state and preemption, checks users' properties, and saves failures that repeat."""

import json
import runpy
import shlex

import pytest
from hypothesis import given, settings

import gangproof
from gangproof.cli import run
from reference.cluster.features import RULES, Feature, gang_features
from reference.framework.findings import Check
from reference.simulation.traces import read_trace
from reference.strategies.boundaries import GENERATED_FEATURES
from reference.strategies.histories import histories
from solver_placement.fuzzing.traces import to_native_trace
from tests.helpers.paths import ROOT
from tests.helpers.samples import example_count

EXAMPLE = ROOT / "examples" / "own-scheduler" / "backfill.py"
FILE = ROOT / "bench" / "planted_history.py"
PLANTED = runpy.run_path(str(FILE))

pytestmark = [pytest.mark.extended, pytest.mark.no_cover]


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path))


@settings(max_examples=example_count(25))
@given(histories(GENERATED_FEATURES))
def test_generated_histories_are_valid_and_can_be_saved(tmp_path_factory, history):
    cluster, trace = history
    assert (cluster.problems(), trace.problems(cluster)) == ([], [])
    assert not any(Feature.COMPOSITE in gang_features(job.application) for job in trace.jobs)
    file = tmp_path_factory.getbasetemp() / "generated-trace.json"
    file.write_text(json.dumps(to_native_trace(trace)))
    assert read_trace(str(file), cluster, 10).workload == trace


@settings(max_examples=example_count(25))
@given(histories())
def test_a_history_has_no_rule_that_the_policy_does_not_declare(history):
    assert not {feature for job in history[1].jobs for feature in gang_features(job.application)} & RULES


def test_a_history_is_minimised():
    result = gangproof.fuzz(PLANTED["LostNodeStaysInCache"])
    assert (result.failure.kind, result.is_minimal) == ("unknown name", True)
    assert len(result.trace.jobs) <= 2
    assert [each.node for each in result.trace.node_changes if not each.node] == [None]


@pytest.mark.slow
@pytest.mark.parametrize(
    "arguments",
    [
        [f"{EXAMPLE}:Forgetful"],
        [f"{EXAMPLE}:backfill", "--property", f"{EXAMPLE}:starts_in_order"],
        [f"{FILE}:EvictsByTotalsAlone"],
        [f"{FILE}:VictimReleasedTwice"],
        [f"{FILE}:OverdueGangCountsAsEnded"],
    ],
    ids=lambda arguments: arguments[-1].rpartition(":")[2],
)
def test_the_printed_command_repeats_the_violation(arguments, capsys):
    assert run(["fuzz", "--policy", *arguments]) == 1
    out = capsys.readouterr().out
    message = " ".join(out.partition("\n\n")[0].split()).partition("seed 0: ")[2]
    assert run(shlex.split(out.splitlines()[-1])[1:]) == 1
    assert message.partition(": ")[2] in " ".join(capsys.readouterr().err.split())


def test_the_state_of_one_trial_does_not_fail_another():
    queues = []

    def expects_one_cluster(cluster):
        queues.append(cluster.queues)
        assert cluster.queues == queues[0]
        return {}

    assert gangproof.fuzz(expects_one_cluster, clusters=10).outcome == "vacuous"


@pytest.mark.slow
def test_an_accepted_violation_is_counted():
    def only_once(cluster, context):
        is_first, context.state["has_run"] = not context.state, True
        return PLANTED["FirstFit"]()(cluster, context) if is_first else {}

    assert gangproof.fuzz(only_once, clusters=15).failure.kind == "never retried"
    result = gangproof.fuzz(only_once, options={"accepts": "never_retried"}, clusters=15)
    assert result
    assert gangproof.to_json(result)["accepted"] == {"never_retried": result.counted[Check.NEVER_RETRIED]}


def test_a_property_of_a_decision_gets_a_single_cluster():
    def one_node(cluster, placement):
        return placement.nodes_used() <= 1

    result = gangproof.fuzz("first-fit", properties=[one_node])
    assert (result.failure.kind, result.trace, len(result.cluster.nodes)) == ("property one_node", None, 2)


@pytest.mark.parametrize("check", [lambda history: 1 / 0, lambda cluster, placement: [], lambda: True, "absent.py:f"])
def test_a_broken_property_is_bad_input(check):
    with pytest.raises(gangproof.UserError, match=r"property|absent"):
        gangproof.fuzz("first-fit", properties=[check], clusters=1)


@pytest.mark.slow
@pytest.mark.parametrize("policy", [*PLANTED["CORRECT"], *PLANTED["NO_VIOLATION"], f"{EXAMPLE}:backfill"])
def test_a_correct_policy_passes(policy):
    assert gangproof.fuzz(policy, clusters=example_count(60, full=300)).failure is None


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("bug", [*PLANTED["HISTORY"], *PLANTED["PREEMPTION"], *PLANTED["ONE_DECISION"]])
def test_a_planted_bug_is_found(bug):
    assert gangproof.fuzz(bug).failure

"""The JSON of an answer about a spec has a code for each verdict, warning and stop."""

import json

import pytest

import gangproof
from gangproof import Outcome
from gangproof.runtime.deadline import Deadline, OutOfBudget, OutOfRoom, StopReason
from model.export.itf import itf
from model.language import Machine, require, when
from model.results.basis import Basis
from model.results.property_verdict import PropertyVerdict


def counter(limit: int = 1):
    m = Machine("counter")
    count = m.scalar("count", range(4), init=0)
    is_done = m.scalar("is_done", bool, init=False)

    @m.action
    def add():
        require(count < limit)
        with when(count == 1):
            is_done.next = True
        count.next += 1

    @m.terminal
    def full():
        return count >= limit

    @m.sometimes
    def finishes():
        return is_done

    return m


@pytest.mark.extended
def test_a_verdict_and_a_warning_have_codes():
    result = gangproof.check(counter)
    written = result.to_json()
    assert {row["name"]: row["basis"] for row in written["properties"]}["finishes"] == "goal_not_reached"
    (warning,) = written["diagnostics"]
    assert (warning["code"], warning["is_doubt"]) == ("block_never_entered", False)
    assert warning["line"] == result.audit.never_entered[0].line
    assert written["warnings"] == [f"{warning['file']}:{warning['line']}: {warning['message']}"]
    assert written["stop_reason"] is None


@pytest.mark.extended
def test_a_limit_has_a_code():
    assert gangproof.check(counter, limit=3, max_states=2).to_json()["stop_reason"] == "state_limit"


def mistaken():
    m = Machine("counter")
    count = m.scalar("count", range(3), init=0)

    @m.action
    def add():
        require(count < 2)
        count.next += 1

    def forgotten():
        require(count > 0)
        count.next -= 1

    return m


@pytest.mark.extended
def test_a_replay_at_other_sizes_has_a_code():
    trace = gangproof.check(counter, limit=2)["finishes"].trace
    written = gangproof.to_json(gangproof.replay(counter, itf(gangproof.machine(counter, limit=2), trace)))
    assert [warning["code"] for warning in written["diagnostics"]] == ["other_parameters"]


@pytest.mark.extended
def test_conform_and_fuzz_give_the_warnings_of_the_spec(tmp_path):
    class Driver:
        inputs = ("add",)

        def perform(self, action):
            return []

    log = tmp_path / "log.jsonl"
    log.write_text(json.dumps({"action": "add"}) + "\n")
    expected = [warning.to_json() for warning in gangproof.machine(mistaken).warnings]
    assert expected
    assert gangproof.to_json(gangproof.conform(mistaken, log))["diagnostics"] == expected
    assert gangproof.to_json(gangproof.fuzz_driver(mistaken, Driver, inputs=5))["diagnostics"] == expected


def test_a_revised_verdict_loses_its_basis():
    excused = PropertyVerdict("fits", "always", Outcome.HOLDS, "", basis=Basis.NO_CASE)
    assert excused.revised(Outcome.UNKNOWN, "").basis is Basis.SEARCH


@pytest.mark.parametrize(
    ("deadline", "reason"),
    [(Deadline(0), StopReason.TIME_LIMIT), (Deadline(0, stop=lambda: True), StopReason.INTERRUPTED)],
)
def test_a_stop_keeps_its_code_when_it_is_raised_again(deadline, reason):
    with pytest.raises(OutOfBudget) as raised:
        deadline.check()
    assert OutOfRoom(raised.value.why).why.code is reason

"""Deadlock freedom and liveness for every size and value."""

from collections import Counter
from dataclasses import replace

import pytest

import gangproof
from model.language import Const, Machine, Read, Sort, require, weak
from model.parameters.smt.signature import Signature
from model.parameters.smt.terms import FALSE, TRUE, minus
from model.prove.any_size import prove_any_size
from model.prove.any_size.logic.consequences import Consequences
from model.prove.any_size.logic.progress import proves_in_stages
from model.prove.any_size.logic.translation import Translation
from model.prove.any_size.search.weights import Weights
from model.results.argument import Argument, ProofStage, Rank, RankTerm
from model.results.verdict import Outcome
from tests.helpers.model.ending_designs import OPEN_VALUES
from tests.helpers.model.stuck_specs import (
    CLAIMS,
    DEADLOCK_FREE,
    ENDS,
    FAULTS,
    SCHEDULERS,
    action,
    judge,
    proved,
    proved_blindly,
    spec_with,
    violated_at,
)
from tests.helpers.paths import ROOT

pytestmark = pytest.mark.extended


class Job(Sort):
    pass


def countdown(jobs: int = 2, step: int = 1, fair_below: int = 0) -> Machine:
    m = Machine("countdown")
    m.sort(Job, jobs)
    left = m.variable("left", Job, range(4), init=3)

    @m.action
    def work(j: Job):
        require(left[j] > 0)
        left[j] -= step

    @m.eventually(fairness=[] if fair_below and jobs >= fair_below else [weak(work)])
    def ends(j: Job):
        return left[j] <= 0

    return m


def is_accepted(machine, *, idle=(), offset=0, **changes) -> bool:
    """Whether the logic accepts the obvious argument for `countdown`, with ``changes``."""
    job = Job("job")
    term = RankTerm(1, (job,), minus(Read(machine.variables[0], (job,)), Const(offset)))
    argument = Argument(
        stages=(ProofStage((), FALSE, ("work",), (0,)),), rank=Rank(((term,),), frozenset(idle)), waiting=TRUE
    )
    read = Translation(Signature(machine.finish()), (), Weights)
    return proves_in_stages(Consequences(read), "ends", replace(argument, **changes), read.ends)


def test_the_logic_refuses_each_wrong_part_of_an_argument():
    assert is_accepted(countdown())
    assert is_accepted(countdown(), idle=["work"])
    assert not is_accepted(countdown(), offset=1)
    assert not is_accepted(countdown(), rank=Rank(()))
    assert not is_accepted(countdown(), waiting=FALSE)
    assert not is_accepted(countdown(), stages=(ProofStage((), FALSE, (), (0,)),))
    assert not is_accepted(countdown(step=0))
    assert not is_accepted(countdown(step=0), idle=["work"])
    assert not is_accepted(countdown(step=2), offset=-1)


@pytest.mark.parametrize("any_values", [(), ("jobs",)])
def test_fairness_must_be_the_same_at_every_size(any_values):
    def outcome(name, fair_below):
        parameters = {"jobs": 2, "step": 1, "fair_below": fair_below}
        return prove_any_size(countdown, parameters, properties=[name], any_values=any_values, samples=100).outcome

    assert outcome("ends", 0) is Outcome.HOLDS
    assert outcome("ends", 30) is not Outcome.HOLDS
    assert outcome("values_in_range", 30) is Outcome.HOLDS


@pytest.mark.slow
def test_the_answer_says_what_ends_means():
    proof = gangproof.prove(spec_with(), any_values=["size", "quota"], only=CLAIMS)
    assert proof.outcome is Outcome.HOLDS
    assert "once phase[j] == ADMITTED, eventually phase[j] == DONE" in " ".join(str(proof).split())
    assert proof[ENDS].to_json()["rank"]
    assert proof[DEADLOCK_FREE].to_json()["stages"][-1].startswith("false")


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("fault", FAULTS)
def test_a_fault_that_needs_a_large_value_has_no_proof(fault):
    claim, changes = FAULTS[fault]
    spec = spec_with(**changes)
    assert not violated_at(spec, (3, 3, 4))
    assert proved_blindly(spec, claim).outcome is Outcome.UNKNOWN


@pytest.mark.slow
@pytest.mark.parametrize("fault", FAULTS)
def test_a_fault_that_needs_a_large_value_is_found(fault):
    claim, changes = FAULTS[fault]
    found = gangproof.prove(spec_with(**changes), any_values=["size", "quota"], only=[claim])[claim]
    assert found.verdict.outcome is Outcome.VIOLATED
    assert found.found_by.magnitude >= 40
    assert claim in found.command


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize(
    ("changes", "holding"),
    [
        pytest.param({"fairness": "[m.progress(but=[finish])]"}, {DEADLOCK_FREE}, id="an unfair action"),
        pytest.param({"extra": action("phase[j] != NEW", "retried[j] = True")}, set(CLAIMS), id="a harmless idle step"),
        pytest.param({"terminal": "all_(phase[j] == DONE for j in Job)"}, {ENDS}, id="no terminal at the end"),
        pytest.param({"kind": "eventually", "claim": "phase[j] == DONE"}, {DEADLOCK_FREE}, id="a terminal too early"),
        pytest.param({"claim": "phase[j] == ADMITTED, phase[j] == RUNNING"}, set(CLAIMS), id="a passing response"),
    ],
)
def test_proofs_follow_the_meaning_of_fairness_and_terminals(changes, holding):
    spec = spec_with(**changes)
    assert violated_at(spec, (2, 2, 3), (1, 2, 1)) == set(CLAIMS) - holding
    assert {claim.name for claim in proved_blindly(spec).properties if claim.outcome is Outcome.HOLDS} == holding


@pytest.mark.extended
def test_an_idle_step_is_no_deadlock_to_the_explorer_but_earns_no_proof():
    spec = spec_with(bound="0")
    assert violated_at(spec, (2, 2, 3), (1, 2, 1)) == set(CLAIMS) - {DEADLOCK_FREE}
    assert all(claim.outcome is Outcome.UNKNOWN for claim in proved_blindly(spec).properties)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("design", OPEN_VALUES)
def test_every_gang_of_a_small_design_ends(design):
    proof = gangproof.prove(design, any_values=OPEN_VALUES[design], only=[DEADLOCK_FREE, "every_gang_ends"])
    assert proof.outcome is Outcome.HOLDS


def test_a_harmless_endless_action_does_not_prevent_a_proof():
    spec = spec_with(extra=action("phase[j] == DONE", "retried[j] = ~retried[j]"), fairness="[m.progress(but=[other])]")
    assert ENDS not in violated_at(spec, (2, 2, 3))
    assert proved(spec, ENDS).outcome is Outcome.HOLDS


def test_a_run_that_stops_at_the_end_of_a_range_prevents_a_proof():
    spec = spec_with(pods="range(40)")
    assert violated_at(spec, (1, 40, 40)) == {"values_in_range"}
    assert proved_blindly(spec, ENDS).outcome is Outcome.UNKNOWN


def test_a_cap_inside_by_size_is_found():
    proof = proved(spec_with(pods="by_size(lambda: range(min(quota, 20) + 1))"), ENDS)
    assert proof["values_in_range"].verdict.outcome is Outcome.VIOLATED
    assert proof[ENDS].verdict.outcome is not Outcome.HOLDS


def test_a_scheduler_that_does_nothing_gets_no_plain_holds():
    proof = proved(spec_with(turn="pods[j] > 0", extra=action("phase[j] == NEW", "retried[j] = True")))
    assert proof[ENDS].verdict.outcome is Outcome.VACUOUS
    assert proof[DEADLOCK_FREE].outcome is Outcome.UNKNOWN
    assert "changes nothing" in proof[DEADLOCK_FREE].verdict.how


def test_no_proof_of_a_generated_spec_contradicts_the_explorer():
    counts = sum(map(judge, range(SCHEDULERS - 3, SCHEDULERS + 12)), Counter())
    assert all(counts[name, "proved"] >= 4 for name in CLAIMS)
    assert counts[ENDS, "violated"]


@pytest.mark.slow
@pytest.mark.no_cover
def test_every_application_ends_in_a_variation_of_a_copy_of_yunikorn(tmp_path):
    copy = tmp_path / "mine.py"
    variation = """

def varied(apps=2, size=3, nodes=2, capacity=3, quota=4):
    from model.language import Variation

    new = Variation(design(apps, size, nodes, capacity, quota))
    return new.replace_helper("blocks", lambda b, a: (b < a) & new.state.is_in_line(b))
"""
    copy.write_text((ROOT / "specs/yunikorn/design.py").read_text(encoding="utf-8") + variation, encoding="utf-8")
    claims = [DEADLOCK_FREE, "every_accepted_application_ends"]
    proof = gangproof.prove(f"{copy}:varied", any_values=["quota", "size", "capacity"], only=claims)
    assert proof.outcome is Outcome.HOLDS

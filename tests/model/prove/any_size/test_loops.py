"""Liveness for every size and value, of designs whose runs need not end."""

import functools
from unittest import mock

import pytest

import gangproof
from model.language import Read
from model.parameters.draws.counterexamples import Finder
from model.parameters.family.building import for_proofs
from model.parameters.family.open_family import open_family
from model.parameters.family.sizes import Family
from model.parameters.smt.signature import Signature
from model.parameters.smt.solving import Deadline
from model.parameters.smt.terms import TRUE, same
from model.prove.any_size.certificate.check import Checks
from model.prove.any_size.certificate.deductions import with_entry
from model.prove.any_size.certificate.file import read_outline
from model.prove.any_size.certificate.notation import Notation, NotationError
from model.prove.any_size.logic.consequences import Consequences
from model.prove.any_size.logic.progress import proves_in_stages
from model.prove.any_size.logic.tails import Tail
from model.prove.any_size.logic.translation import Translation
from model.prove.any_size.search.weights import Weights
from model.prove.certificate.check import Answer
from model.prove.certificate.read import read_certificate
from model.results.argument import Disabling, ElementNaming, Order, Settling, Stopping
from model.results.verdict import Outcome
from tests.helpers.model.looping_designs import Job, arrivals, backoff, pairing, preemption

OPEN = ("size", "quota")
prove = functools.partial(gangproof.prove, any_values=OPEN, only="served", samples=1_000)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("design", [backoff, preemption, arrivals])
def test_a_design_with_loops_is_proved_and_certified(design, tmp_path):
    path = tmp_path / "proof.smt2"
    proved = prove(design, certificate=path)["served"].to_json()
    assert proved["verdict"] == "holds"
    assert proved["deductions"]
    assert proved["statement"]
    assert gangproof.verify_certificate(path, design).answer is Answer.VERIFIED


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("design", [backoff, preemption, arrivals])
def test_starvation_at_large_values_has_no_proof(design):
    assert gangproof.check(design, unfair_from=20, size=20, quota=20, only="served").outcome is Outcome.VIOLATED
    with mock.patch.object(Finder, "visit", return_value=()):
        failed = prove(design, unfair_from=20)["served"]
    assert failed.verdict.outcome is Outcome.UNKNOWN
    assert "@m.auxiliary" in failed.advice


@pytest.mark.extended(only=["20"])
@pytest.mark.parametrize("unfair_from", [0, 20])
def test_the_deductions_of_a_right_design_prove_no_faulty_one(unfair_from, tmp_path):
    prove(backoff, certificate=tmp_path / "proof.smt2")
    deadline = Deadline(None)
    parameters = {"jobs": 2, "size": 2, "quota": 3, "unfair_from": unfair_from}
    family = open_family(for_proofs(backoff), parameters, OPEN, deadline)
    outline = read_outline(read_certificate(tmp_path / "proof.smt2"), family)
    read = Translation(Signature(family.machine, deadline, family.open, family.known), (), Weights)
    assert proves_in_stages(Consequences(read), "served", outline.claims["served"], []) == (not unfair_from)
    with mock.patch(f"{Checks.__module__}._BUDGETS", (60_000,)):
        assert (Checks(family, outline, deadline).solve().answer is Answer.VERIFIED) == (not unfair_from)


@pytest.mark.slow
def test_a_stated_rank_helps_although_some_steps_leave_it_alone():
    with mock.patch.object(Finder, "visit", return_value=()):
        failed = prove(pairing, any_values=["size"], weight=0)["served"]
        wrong = prove(pairing, any_values=["size"], weight=1)["served"]
    assert all(text in wrong.advice for text in ("split(job1)", "(2)", "(3)"))
    assert "split" in failed.verdict.how
    assert "rank=" in failed.advice
    assert prove(pairing, any_values=["size"]).outcome is Outcome.HOLDS


@pytest.mark.slow
def test_a_failed_rank_does_not_hide_why_the_loops_have_no_proof():
    with mock.patch.object(Finder, "visit", return_value=()):
        plain = prove(backoff, unfair_from=20)["served"]
        ranked = prove(backoff, unfair_from=20, has_rank=True)["served"]
    assert "stated rank" in ranked.verdict.how
    assert plain.verdict.how in ranked.verdict.how
    assert plain.advice in ranked.advice


def test_a_deduction_cannot_capture_a_symbol():
    machine = backoff().finish()
    (claim,) = machine.properties
    tail, _ = Tail.of(machine, claim, TRUE).after(Stopping("start"))
    one, earlier, later = map(Job, ("one", "earlier", "later"))
    for deduction in (
        Disabling(0, machine.actions[0].symbols, TRUE),
        Disabling(0, claim.parameters, TRUE),
        Disabling(0, (), TRUE),
        Settling((), (Read(machine.variables[0], (one,)),)),
        ElementNaming(one, TRUE, Order(earlier, later, same(later, one))),
    ):
        with pytest.raises(AssertionError):
            tail.after(deduction)


@pytest.mark.parametrize(
    "entries",
    [
        {":measure": "1"},
        {":settling": "Node"},
        {":settling": "", ":along": "j < j2"},
        {":settling": "Job", ":measure": "True"},
        {":stopping": "launch"},
        {":disabling": "-1"},
        {":disabling": "0", ":where": "j == j3"},
        {":naming": "Job", ":measure": "1"},
    ],
)
def test_a_malformed_entry_is_refused(entries):
    machine = backoff().finish()
    read = functools.partial(with_entry, claim=machine.properties[0], notation=Notation(Family(machine, {}, 0, ())))
    with pytest.raises(NotationError):
        functools.reduce(lambda earlier, entry: read(earlier, *entry), entries.items(), ())

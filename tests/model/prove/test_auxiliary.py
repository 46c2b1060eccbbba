"""Auxiliary invariants: the prover proves and uses them, and no other engine sees them."""

from pathlib import Path

import pytest

from model.explore import explore
from model.language import Expr, Machine, Sort, SpecError, all_, implies, require
from model.lowering.lower import lower
from model.prove import prove, prove_any_size
from model.prove.certificate.check import Answer, check_certificate
from model.prove.certificate.making import write_certificate
from model.prove.certificate.read import read_certificate
from model.results.proof import Proof
from model.results.verdict import Outcome

pytestmark = pytest.mark.no_cover


class Job(Sort):
    """Starts at 0 and counts in twos."""


def counters(jobs: int = 2, remainder: int | None = 0) -> Machine:
    m = Machine("counters")
    m.sort(Job, jobs)
    x = m.variable("x", Job, range(10), init=0)

    @m.action
    def up(j: Job) -> None:
        require(x[j] < 8)
        x[j] += 2

    @m.action
    def reset(j: Job) -> None:
        x[j] = 0

    @m.always
    def never_nine() -> Expr:
        return all_(x[j] != 9 for j in Job)

    if remainder is not None:

        @m.auxiliary
        def parity() -> Expr:
            return all_(x[j] % 2 == remainder for j in Job)

    return m


def without_inference(machine: Machine, *properties: str) -> Proof:
    return prove(machine, properties=properties, strengthen=False, most_k=1, length=2)


@pytest.mark.parametrize("only", [(), ("never_nine",)])
def test_it_makes_a_property_inductive(only: tuple[str, ...]) -> None:
    assert without_inference(counters(remainder=None), *only).outcome is Outcome.UNKNOWN
    proof = without_inference(counters(), *only)
    assert proof.outcome is proof["parity"].verdict.outcome is Outcome.HOLDS
    assert proof["never_nine"].helped_by == ("parity",)


def test_a_false_one_is_violated_and_proves_nothing() -> None:
    proof = without_inference(counters(remainder=1), "never_nine")
    assert proof["parity"].verdict.outcome is Outcome.VIOLATED
    assert proof["never_nine"].verdict.outcome is Outcome.UNKNOWN


def test_the_explorer_compiles_the_same_program() -> None:
    wrong, plain = counters(remainder=1), counters(remainder=None)
    assert repr(lower(wrong).graph.nodes) == repr(lower(plain).graph.nodes)
    assert explore(wrong).outcome is Outcome.HOLDS


def test_it_may_be_vacuous() -> None:
    machine = counters()
    [x] = machine.variables

    @machine.auxiliary
    def one_is_small() -> Expr:
        return all_(implies(x[j] == 1, x[j] < 2) for j in Job)  # type: ignore[index]

    assert prove(machine).outcome is Outcome.HOLDS


def test_its_name_is_taken() -> None:
    machine = counters()
    [x] = machine.variables
    with pytest.raises(SpecError, match="parity"):

        @machine.always
        def parity() -> Expr:
            return all_(x[j] < 10 for j in Job)  # type: ignore[index]


@pytest.mark.extended
def test_it_is_proved_for_any_size() -> None:
    proof = prove_any_size(lambda jobs: counters(jobs), {"jobs": 2}, properties=["never_nine"], samples=10)
    assert proof.outcome is proof["parity"].verdict.outcome is Outcome.HOLDS
    assert proof["never_nine"].helped_by == ("parity",)


@pytest.mark.extended
def test_a_certificate_claims_it(tmp_path: Path) -> None:
    write_certificate(counters(), without_inference(counters()), tmp_path / "proof.smt2")
    certified = read_certificate(tmp_path / "proof.smt2")
    assert "parity" in certified.claims
    assert check_certificate(certified, counters()).answer is Answer.VERIFIED
    assert check_certificate(certified, counters(remainder=1)).answer is Answer.REFUSED

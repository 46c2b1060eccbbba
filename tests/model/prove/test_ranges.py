"""A proof may use an end of a range, or that no cell is written twice, only if it has proved that."""

from pathlib import Path
from typing import Any

import pytest

import gangproof
from gangproof.commands.ci.suites import of_proof
from model.language import Machine, Sort, by_size, require, when
from model.lowering.lower import lower
from model.prove.certificate.write import Invariant, certificate, text_of
from model.results.verdict import Outcome

pytestmark = [pytest.mark.extended, pytest.mark.no_cover]

ONE_SIZE = [{}, {"method": "spacer"}, {"strengthen": False}]
METHODS = [*ONE_SIZE, {"any_size": True}, {"any_values": ["quota"]}]
FAR = {"quota": 10**9, "samples": 10}
"""No search gets to the end of this range."""


class Job(Sort):
    """A job."""


def counting(jobs: int = 2, quota: int = 3, checks: bool = False, clashes: bool = False) -> Machine:
    m = Machine("counting")
    m.sort(Job, jobs)
    used = m.scalar("used", by_size(lambda: range(quota + 1)), init=0)
    seen = m.variable("seen", Job, bool, init=False)

    @m.action
    def admit(j: Job) -> None:
        if checks:
            require(used < quota)
        seen[j] = True
        if clashes:
            with when(used + 1 == quota):
                seen[j] = False
        used.next += 1

    @m.always
    def within_quota() -> Any:
        return used <= quota

    @m.always
    def no_debt() -> Any:
        return used >= 0

    return m


def outcomes(proof: Any) -> dict[str, str]:
    return {verdict.name: verdict.outcome.value for verdict in proof.properties}


@pytest.mark.parametrize("method", METHODS, ids=str)
def test_a_range_does_not_stand_in_for_a_guard(method: dict[str, Any]) -> None:
    proof = gangproof.prove(counting, only=["within_quota", "no_debt"], **method)
    assert outcomes(proof) == {"within_quota": "unknown", "no_debt": "holds", "values_in_range": "violated"}
    assert "may take used above" in proof["within_quota"].verdict.how


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("method", METHODS, ids=str)
def test_with_the_guard_the_built_in_properties_get_no_row(method: dict[str, Any]) -> None:
    proof = gangproof.prove(counting, checks=True, only=["within_quota"], **method)
    assert outcomes(proof) == {"within_quota": "holds"}
    assert not proof.faulty_steps.unbounded


@pytest.mark.parametrize("method", [{"strengthen": False, "length": 3}, {"any_size": True}], ids=str)
def test_an_end_that_is_not_decided_is_absent(method: dict[str, Any]) -> None:
    proof = gangproof.prove(counting, only=["within_quota", "no_debt"], **FAR, **method)
    assert outcomes(proof) == {"within_quota": "unknown", "no_debt": "holds"}
    assert "admit(j" in proof["within_quota"].verdict.how
    assert proof.to_json()["unbounded"] == {"used": ["upper"]}
    assert proof.assumes == ("values_in_range",)
    assert "upper end of the range of used" in " ".join(of_proof(["counting"], counting(), proof).assumptions)


@pytest.mark.parametrize("method", [{"strengthen": False, "length": 3}, {"any_size": True}], ids=str)
def test_nothing_holds_if_a_cell_may_be_written_twice(method: dict[str, Any]) -> None:
    proof = gangproof.prove(counting, checks=True, clashes=True, only=["within_quota"], **FAR, **method)
    assert proof.outcome is Outcome.UNKNOWN
    assert "may write a variable twice" in proof["within_quota"].verdict.how


def test_a_new_certificate_proves_its_ranges(tmp_path: Path) -> None:
    file = tmp_path / "quota.smt2"
    assert gangproof.prove(counting, only=["within_quota", "no_debt"], certificate=file).certified == 0
    assert not file.exists()
    assert gangproof.prove(counting, checks=True, only=["within_quota"], certificate=file).certified == 1
    checked = gangproof.verify_certificate(file, gangproof.machine(counting, checks=True)).to_json()
    assert (checked["verdict"], checked["assumes"]) == ("verified", [])


def test_a_stored_certificate_has_its_assumption_in_the_headline(tmp_path: Path) -> None:
    file, machine = tmp_path / "quota.smt2", gangproof.machine(counting)
    file.write_text(text_of(certificate(lower(machine), Invariant(("within_quota",), 1))))
    text = str(gangproof.verify_certificate(file, machine))
    assert text.splitlines()[1].startswith("VERIFIED, assuming values_in_range and one_write_per_cell:")

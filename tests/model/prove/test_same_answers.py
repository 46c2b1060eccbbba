"""The same question has the same answer, whatever the process proved before."""

import gc
import hashlib
from collections.abc import Callable, Sequence

import pytest
import z3

import gangproof
from model.language import Machine, Sort
from model.parameters.smt.arithmetic import Formula
from model.parameters.smt.solving import Deadline, ask, work_done
from model.prove import prove, prove_any_size
from model.results.claimed import Claimed, Method
from reference.parsing.memory import collector_paused
from specs.gang import gang
from tests.helpers.model.certificates import lights

pytestmark = [pytest.mark.extended, pytest.mark.no_cover]


def told(claimed: Sequence[Claimed]) -> list[object]:
    """All of the answer but the time that it took."""
    return [(c.verdict, c.k, c.helped_by, c.lemmas) for c in claimed]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("method", "build"), [(Method.INDUCTION, gang), (Method.SPACER, lights)], ids=["induction", "spacer"]
)
def test_a_second_proof_is_the_first(method: Method, build: Callable[[], Machine]) -> None:
    """Between both other terms are made, which z3 numbers as well."""
    first = prove(build(), method=method)
    kept = [z3.BitVec(f"other {n}", 8) + n for n in range(50)]
    prove(lights())
    assert told(prove(build(), method=method).claimed) == told(first.claimed)
    assert any(c.lemmas for c in first.claimed)
    assert kept


def test_a_time_limit_that_is_not_reached_does_not_change_the_search(monkeypatch: pytest.MonkeyPatch) -> None:
    """Equal work is a stronger test than equal lemmas, which differ only for larger specs."""
    check = z3.Solver.check
    work: list[int] = []

    def counted(solver: z3.Solver, *assumptions: Formula) -> object:
        work.append(work_done(solver))
        return check(solver, *assumptions)

    monkeypatch.setattr(z3.Solver, "check", counted)
    prove(gang())
    unlimited = work.copy()
    work.clear()
    prove(gang(), time_limit=3600)
    assert work == unlimited != []


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(("spec", "any_values"), [("reservation", True), ("gang", False)])
def test_the_garbage_collector_does_not_change_the_search(
    monkeypatch: pytest.MonkeyPatch, spec: str, any_values: bool
) -> None:
    """z3 reuses the number of a term that is freed. If a reference cycle holds terms, the collector says when."""
    check = z3.Solver.check

    def work_of_queries(*, collects: bool) -> list[int]:
        work: list[int] = []

        def counted(solver: z3.Solver, *assumptions: Formula) -> object:
            if collects and len(work) % 100 == 0:
                gc.collect()
            work.append(work_done(solver))
            return check(solver, *assumptions)

        monkeypatch.setattr(z3.Solver, "check", counted)
        with collector_paused():
            assert gangproof.prove(spec, any_values=any_values)
        return work

    assert work_of_queries(collects=True) == work_of_queries(collects=False) != []


def test_a_second_proof_for_any_size_asks_the_same(monkeypatch: pytest.MonkeyPatch) -> None:
    """Every question, to the letter: symbols that were made before have no part in the names of unknowns."""
    asked: list[str] = []

    def listen(solver: z3.Solver, deadline: Deadline, assumptions: Sequence[Formula] = ()) -> z3.ModelRef | None:
        text = "\n".join([solver.sexpr(), *(a.sexpr() for a in assumptions)])
        asked.append(hashlib.sha256(text.encode()).hexdigest())
        return ask(solver, deadline, assumptions)

    for module in ("prove.any_size.logic.obligations", "parameters.smt.solving"):
        monkeypatch.setattr(f"model.{module}.ask", listen)

    def answer() -> tuple[list[object], list[str]]:
        asked.clear()
        proof = prove_any_size(gang, {"apps": 1, "nodes": 1}, properties=("node_capacity",), samples=10)
        return told(proof.claimed), list(asked)

    first = answer()
    assert first[1]
    _ = [Sort(f"other{n}") for n in range(7)]
    assert answer() == first

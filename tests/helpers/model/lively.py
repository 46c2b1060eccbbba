"""Compares the compiled liveness verdicts with the interpreter's."""

from model.explore import Exploration
from model.language import Machine
from model.results.verdict import Outcome, PropertyVerdict
from model.semantics import Semantics
from model.semantics.liveness import refutes
from tests.helpers.model.breadth_first import Explored, explore


def check_liveness(machine: Machine) -> tuple[Explored, dict[str, PropertyVerdict]]:
    """Assert equal verdicts and stem lengths, and that each lasso is a fair counterexample. Returns both results."""
    expected = explore(machine)
    semantics = Semantics(machine)
    found = {p.name: p for p in Exploration(machine).verdict.properties}
    for p in machine.properties:
        if not p.kind.is_liveness:
            continue
        answer = found[p.name]
        stem = expected.violated.get(p.name)
        assert answer.kind == p.kind.value
        if p.name in expected.undecided:
            assert answer.outcome is Outcome.UNKNOWN, answer
            assert "invalid step" in answer.how
        elif stem is None:
            vacuous = p.must_apply and p.name in expected.unreached_premises
            assert answer.outcome is (Outcome.VACUOUS if vacuous else Outcome.HOLDS), answer
            assert answer.trace is None
        else:
            assert answer.outcome is Outcome.VIOLATED, answer
            assert answer.trace is not None
            assert refutes(semantics, p, answer.trace) is None, answer
            assert answer.trace.loop_start == stem, answer
    return expected, found

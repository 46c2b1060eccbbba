"""Side conditions of the trusted code that the search never violates, or whose loss a counterexample would hide."""

import pytest

from model.explore import Exploration
from model.language import Machine, Read, Sort, by_size, require, weak
from model.parameters.family.open_family import family_of
from model.parameters.points import built
from model.parameters.smt.signature import Signature
from model.parameters.smt.terms import FALSE, TRUE, Unreadable
from model.prove.any_size.logic.consequences import Consequences
from model.prove.any_size.logic.liveness import last_state
from model.prove.any_size.logic.progress import proves_in_stages
from model.prove.any_size.logic.translation import Translation
from model.prove.any_size.search.weights import Weights
from model.results.argument import Argument, ProofStage, Rank, RankTerm
from model.results.verdict import Outcome


class Job(Sort):
    pass


def countdown(*, is_fair: bool = True, price: int = 1) -> Machine:
    m = Machine("countdown")
    left = m.scalar("left", range(3), init=2)
    paid = m.scalar("paid", range(2), init=0)

    @m.action
    def work():
        require(left > 0)
        paid.next = (left - 1) * price
        left.next = left - 1

    @m.eventually(fairness=[weak(work)] if is_fair else [])
    def ends():
        return left == 0

    return m.finish()


def is_proved(machine: Machine) -> bool:
    """Offer the obvious rank, each end of a range that holds, and each action that the logic calls disabled."""
    read = Translation(Signature(machine), (), Weights)
    logic = Consequences(read)
    rank = Rank(((RankTerm(1, (), Read(machine.variables[0], ())),),))
    disabled = last_state(logic, machine.properties[0], rank, TRUE).disabled
    argument = Argument(stages=(ProofStage((), FALSE, tuple(disabled), (0,)),), rank=rank, waiting=TRUE)
    ends_of_left = [end for end in read.ends if end.variable.name == "left"]
    invariant = [end for end in read.ends if read.is_inductive([*ends_of_left, end])]
    return proves_in_stages(logic, "ends", argument, invariant)


@pytest.mark.parametrize(
    ("changes", "holds"),
    [
        pytest.param({}, True, id="fair and in range"),
        pytest.param({"is_fair": False}, False, id="no fairness"),
        pytest.param({"price": 2}, False, id="beyond a range"),
    ],
)
def test_a_rank_proves_nothing_if_a_run_may_stop(changes: dict[str, int], holds: bool) -> None:
    machine = countdown(**changes)
    assert (Exploration(machine).verdict["ends"].outcome is Outcome.HOLDS) is holds
    assert is_proved(machine) is holds


def head_start(jobs: int = 2) -> Machine:
    """The language refuses this from 6 to 49 jobs, but not beyond."""
    m = Machine("head_start")
    m.sort(Job, jobs)
    credit = m.scalar("credit", by_size(lambda: range(jobs + 1)), init=50 if jobs > 5 else 1)

    @m.action
    def spend():
        require(credit > 0)
        credit.next = credit - 1

    return m


def test_an_error_of_the_language_at_one_size_does_not_reject_the_larger_ones() -> None:
    assert built(head_start, {"jobs": 6}) is None
    assert built(head_start, {"jobs": 50}) is not None
    with pytest.raises(Unreadable, match="credit"):
        family_of(head_start, {"jobs": 2})

"""The proofs against exhaustive searches that share no code with them."""

from random import Random

import pytest

from gangproof.analysis.verification.budget import Budget
from tests.helpers.gangproof.exhaustive_runs import DEADLOCK, START
from tests.helpers.gangproof.false_answers import SEARCHES, Oracle
from tests.helpers.gangproof.provers import prover_of
from tests.helpers.gangproof.small_clusters import snapshot, with_spare_node


def proved(system: str, seed: int) -> set[str]:
    """Return the verdicts that are proved for one cluster, after checking them."""
    cluster = snapshot(system, Random(seed).choice, operators=seed % 3 == 2)
    cluster = with_spare_node(cluster) if system == "yunikorn" and seed % 2 else cluster
    prover, budget = prover_of(cluster), Budget(600, 0)
    doubts = {START: prover.may_wait(budget, solve=cluster.gangs()), DEADLOCK: prover.may_deadlock(budget, solve=True)}
    found = {question for question, names in doubts.items() if not names}
    if found:
        oracle = Oracle(SEARCHES[system](cluster))
        assert not [question for question in found if oracle.is_required("violated", question)], seed
    return found


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("system", ["yunikorn", pytest.param("volcano", marks=pytest.mark.slow), "kubernetes"])
def test_no_run_violates_a_proved_verdict(system: str) -> None:
    found = [proved(system, seed) for seed in range(25)]
    assert {START, DEADLOCK} in found
    assert {DEADLOCK} in found

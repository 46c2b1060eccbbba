"""A limit on what is granted bounds what is used, for any number of jobs."""

import pytest

from model.language import Expr, Machine, Sort, count_, require, sum_
from model.parameters.draws.counterexamples import Finder
from model.prove.any_size import prove_any_size
from model.results.verdict import Outcome
from tests.helpers.model.breadth_first import explore

pytestmark = pytest.mark.extended


class Job(Sort):
    """A job."""


def semaphore(jobs: int, each: int, faulty: bool) -> Machine:
    m = Machine("semaphore")
    m.sort(Job, jobs)
    granted = m.variable("granted", Job, range(each + 1), init=0)
    used = m.variable("used", Job, range(each + 1), init=0)

    @m.action
    def grant(j: Job) -> None:
        require(granted[j] < each, sum_(granted[k] for k in Job) < 2)
        granted[j] += 1

    @m.action
    def use(j: Job) -> None:
        allowed = used[j] < granted[j]
        if faulty:  # only with more jobs than any size that lemmas are learned from
            allowed |= (used[j] < each) & (count_(granted[k] == 0 for k in Job) > 4)
        require(allowed)
        used[j] += 1

    @m.action
    def end(j: Job) -> None:
        granted[j] = 0
        used[j] = 0

    @m.always
    def within_limit() -> Expr:
        return sum_(used[k] for k in Job) <= 2

    return m


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("each", [1, 2])
def test_it_is_proved(each: int) -> None:
    assert prove_any_size(semaphore, {"jobs": 3, "each": each, "faulty": False}).outcome is Outcome.HOLDS


def test_an_order_that_only_small_sizes_keep_proves_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    assert explore(semaphore(5, 1, True)).violated["within_limit"] == 3
    monkeypatch.setattr(Finder, "visit", lambda *_: iter(()))  # it would find the fault before the last attempt
    proof = prove_any_size(semaphore, {"jobs": 3, "each": 1, "faulty": True})
    assert proof["within_limit"].verdict.outcome is Outcome.UNKNOWN

"""What fails uses one budget. Neither its end nor Ctrl-C loses a proof or a reason."""

import itertools

import pytest

import gangproof
from gangproof.designs.prove.proof_text import blocked_blocks
from gangproof.output.text import to_text
from gangproof.runtime.errors import UsageError
from model.language import Machine, Sort, all_, by_size, count_, implies, require
from model.parameters.draws.counterexamples import Finder
from model.parameters.smt.signature import Signature
from model.parameters.smt.solving import INTERRUPTED
from model.prove.any_size.logic import encoder
from model.prove.any_size.search import budget, guesses, tries, walks
from model.prove.any_size.search.obstacles import SIMPLIFY_IT
from model.prove.any_size.search.support import Support
from model.results.claimed import Blocked, Claimed
from model.results.proof import Proof
from model.results.verdict import Outcome, PropertyVerdict
from tests.helpers.model import admission

pytestmark = pytest.mark.extended


class Job(Sort):
    """A job."""


def pool(jobs=2):
    """With seven jobs, a late one runs, and then none can stop."""
    m = Machine("pool")
    m.sort(Job, jobs)
    place = m.constant("place", Job, by_size(lambda: list(range(jobs))))
    runs = m.variable("runs", Job, bool, init=False)

    @m.action
    def start(j: Job):
        require(~runs[j], count_(runs[k] for k in Job) < 7)
        runs[j] = True

    @m.action
    def stop(j: Job):
        require(runs[j], count_(runs[k] for k in Job) < 7)
        runs[j] = False

    @m.always
    def only_early_jobs_run():
        return all_(implies(runs[j], place[j] < 6) for j in Job)

    @m.always
    def within_limit():
        return count_(runs[j] for j in Job) <= 7

    return m


def countdown(jobs=2):
    m = Machine("countdown")
    m.sort(Job, jobs)
    runs = m.variable("runs", Job, bool, init=True)

    @m.action
    def end_one(j: Job):
        require(runs[j])
        runs[j] = False

    @m.eventually(fairness=[m.progress()])
    def all_end():
        return all_(~runs[j] for j in Job)

    return m


@pytest.fixture(autouse=True)
def _no_search(monkeypatch):
    monkeypatch.setattr(Finder, "visit", lambda *_: iter(()))


pytestmark = pytest.mark.extended
EXPECTED = {"only_early_jobs_run": Outcome.UNKNOWN, "within_limit": Outcome.HOLDS, "deadlock_free": Outcome.UNKNOWN}


def outcomes(proof):
    return {verdict.name: verdict.outcome for verdict in proof.properties}


def test_an_exhausted_budget_keeps_proofs_and_reasons(monkeypatch):
    monkeypatch.setattr(budget, "_WORK", 200_000)
    proof = gangproof.prove(pool, any_size=True, only=list(EXPECTED))
    assert outcomes(proof) == EXPECTED
    assert all(("--effort" in verdict.how) == (verdict.outcome is Outcome.UNKNOWN) for verdict in proof.properties)
    assert "start(j)" in proof["only_early_jobs_run"].verdict.how
    assert "stuck" in proof["deadlock_free"].verdict.how


def test_effort_raises_the_budget(monkeypatch):
    monkeypatch.setattr(budget, "_WORK", 1_000)
    assert gangproof.prove(pool, any_size=True, only="within_limit").outcome is Outcome.UNKNOWN
    assert gangproof.prove(pool, any_size=True, only="within_limit", effort=1_000).outcome is Outcome.HOLDS


def test_a_try_that_was_given_up_gets_the_rest_of_the_budget(monkeypatch):
    monkeypatch.setattr(budget, "_LEAST_SHARE", 0)
    monkeypatch.setattr(tries, "_FIRST_SHARE", 1e-6)
    assert gangproof.prove(pool, any_size=True, only="within_limit").outcome is Outcome.HOLDS


@pytest.mark.parametrize("options", [{"effort": 2}, {"effort": 0, "any_size": True}])
def test_a_useless_effort_is_refused(options):
    with pytest.raises(UsageError, match="effort"):
        gangproof.prove(pool, **options)


def test_an_interrupt_keeps_proofs_and_reasons():
    told = []
    proof = gangproof.prove(
        pool,
        any_size=True,
        only=list(EXPECTED),
        progress=told.append,
        stop=lambda: sum("deadlock_free" in line for line in told) > 1,
    )
    assert outcomes(proof) == EXPECTED
    for name, cause in (("only_early_jobs_run", "start(j)"), ("deadlock_free", "stuck")):
        assert cause in proof[name].verdict.how
        assert INTERRUPTED in proof[name].verdict.how
        assert "@m.auxiliary" in proof[name].advice


def test_a_try_that_was_given_up_is_free_once_its_property_is_proved():
    signature = Signature(pool().finish())
    unproved = {"within_limit"}
    run = tries.Tries(budget.GuessingBudget(signature), unproved.__contains__)
    support = Support([], [], signature.deadline, run.budget)
    whole = run.budget.left

    def run_out(_):
        signature.deadline.charge(1_000)
        raise budget.Exhausted

    run.make("within_limit", support, run_out)
    assert run.budget.left < whole
    run.make("within_limit", support, lambda _: unproved.clear())
    assert run.budget.left == whole


def test_the_evaluation_of_samples_ends_a_try_and_the_answer_names_the_steps(monkeypatch):
    monkeypatch.setattr(budget, "_WORK_PER_OPERATION", 10**8)
    failed = gangproof.prove(countdown, any_size=True, only="all_end")["all_end"].verdict
    assert failed.outcome is Outcome.UNKNOWN
    assert "--effort" in failed.how
    assert "end_one" in failed.how


def test_a_search_for_a_rank_goes_on_where_it_was_given_up(monkeypatch):
    spend, calls = budget.GuessingBudget.spend, itertools.count()

    def run_out_now_and_then(self, work):
        spend(self, work)
        if self._allowed is not None and next(calls) in (0, 5, 40):
            raise budget.Exhausted

    monkeypatch.setattr(budget.GuessingBudget, "spend", run_out_now_and_then)
    assert gangproof.prove(countdown, any_size=True, only="all_end").outcome is Outcome.HOLDS
    assert next(calls) > 40


def test_the_budget_of_a_large_spec_is_bounded(monkeypatch):
    signature = Signature(pool().finish())
    usual = budget.GuessingBudget(signature).left
    monkeypatch.setattr(budget, "size_of", lambda _: 100_000)
    assert budget.GuessingBudget(signature).left == 2 * usual
    assert budget.GuessingBudget(signature, effort=3).left == 6 * usual


def test_guessing_uses_up_the_budget(monkeypatch):
    monkeypatch.setattr(guesses, "CHECKS_PER_GUESS", 1_000_000)
    failed = gangproof.prove(pool, any_size=True, only="only_early_jobs_run")["only_early_jobs_run"]
    assert "--effort" in failed.verdict.how


def test_a_state_is_shown_although_no_query_can_explain_the_failure(monkeypatch):
    monkeypatch.setattr(Support, "failure", lambda *_: None)
    monkeypatch.setattr(guesses.Guesses, "likely", lambda _: ())
    monkeypatch.setattr(walks, "CHECKS_PER_RANDOM_STEP", 1_000_000)
    blocked = gangproof.prove(admission.design, any_size=True, only="within_quota")["within_quota"].blocked
    assert blocked.is_real
    assert blocked.instance.startswith("reserve(")
    assert sum(value for name, value in blocked.state.items() if not name.startswith("admitted")) == 4


def test_more_effort_is_not_advised_for_a_query_that_is_too_large(monkeypatch):
    monkeypatch.setattr(encoder, "_MAX_FORMULAS", 1)
    monkeypatch.setattr(guesses, "CHECKS_PER_GUESS", 1_000_000)
    failed = gangproof.prove(pool, any_size=True, only="within_limit")["within_limit"]
    assert failed.verdict.outcome is Outcome.UNKNOWN
    assert "too large" in failed.verdict.how
    assert "--effort" not in failed.verdict.how
    assert failed.advice == SIMPLIFY_IT


@pytest.mark.slow
def test_a_possible_deadlock_is_shown_as_a_whole_state():
    failed = gangproof.prove(pool, any_size=True, only="deadlock_free")["deadlock_free"]
    assert "--effort" not in failed.verdict.how
    assert sum(failed.blocked.state.values()) >= 7
    assert failed.blocked.parameters["jobs"] == len(failed.blocked.state)


@pytest.mark.slow
@pytest.mark.parametrize(("sizes", "is_advised"), [({"jobs": 4, "nodes": 2}, True), ({"jobs": 27, "nodes": 15}, False)])
def test_check_is_advised_only_at_sizes_that_it_can_explore(sizes, is_advised):
    verdict = PropertyVerdict("fits", "always", Outcome.UNKNOWN, "not inductive")
    failed = Claimed(verdict, blocked=Blocked(1, {}, "start(j)", sizes=sizes, is_real=False))
    words = to_text(
        blocked_blocks(Proof(spec="pool", parameters={}, claimed=(failed,), left_out=(), seconds=0))
    ).split()
    assert any("check" in word for word in words) == is_advised
    assert not any("below" in word for word in words)

"""A spec with stages has no proof for any size. `prove` says so first, and then searches it with draws."""

import inspect

import pytest

import gangproof
from model.language import Machine, Sort, by_size, in_order, require, then, when
from model.results.proof import Notice
from model.results.verdict import Outcome

pytestmark = pytest.mark.extended


class Job(Sort):
    """A gang."""


def cycle(jobs: int = 2, quota: int = 1) -> Machine:
    """The guard is wrong once two jobs are admitted."""
    m = Machine("cycle")
    m.sort(Job, jobs, ordered=True)
    admitted = m.variable("admitted", Job, bool, init=False)
    used = m.scalar("used", by_size(lambda: range(jobs + 1)), init=0)

    @m.action
    def admit():
        require(used == 0)
        for j in in_order(Job):
            with when((used < quota) | (used >= 2)):
                admitted[j] = True
                used.next += 1

    @m.terminal
    def done():
        return used > 0

    @m.always
    def within_quota():
        return used <= quota

    m.main(within_quota)
    return m


def right(quota: int = 2, is_checked: bool = True) -> Machine:
    m = Machine("right")
    used = m.scalar("used", by_size(lambda: range(quota + 2)), init=0)

    @m.action
    def admit():
        used.next += 1
        then()
        require(used <= quota + (0 if is_checked else 1))

    @m.terminal
    def full():
        return used >= quota

    @m.always
    def within_quota():
        return used <= quota

    m.main(within_quota)
    return m


def with_unchecked_scope(quota: int = 2, is_checked: bool = True) -> Machine:
    m = right(quota, is_checked)
    m.scope("unchecked", "Without the check.", is_checked=False)
    return m


@pytest.fixture(autouse=True)
def _fewer_draws(monkeypatch):
    monkeypatch.setattr("gangproof.designs.prove.unprovable._DRAWS", 30)


def test_the_refusal_comes_first_and_names_the_line(monkeypatch):
    monkeypatch.delattr("model.parameters.family.open_family.Opening")
    lines, first = inspect.getsourcelines(right)
    place = f"test_unprovable.py:{first + [line.strip() for line in lines].index('then()')}"
    told = []
    proof = gangproof.prove(right, any_values=True, progress=told.append)
    assert isinstance(told[0], Notice)
    assert place in told[0]
    assert proof.outcome is Outcome.UNKNOWN
    assert str(proof).count(place) == 1
    assert "gangproof.check(right, draws=1000, only='within_quota')" in str(proof)
    assert place in proof.to_json()["properties"][0]["how"]
    assert "draws=1000" in proof._repr_html_()


def test_a_fault_at_other_values_is_found_and_its_command_repeats_it():
    claimed = gangproof.prove(cycle, any_values=True)["within_quota"]
    assert claimed.verdict.outcome is Outcome.VIOLATED
    assert eval(claimed.command).outcome is Outcome.VIOLATED  # noqa: S307


@pytest.mark.parametrize(("quota", "outcome"), [(1, Outcome.UNKNOWN), (2, Outcome.VIOLATED)])
def test_only_sizes_vary_for_any_size(quota, outcome):
    given = {} if quota == 1 else {"quota": quota}
    assert gangproof.prove(cycle, any_size=True, **given).outcome is outcome


def test_a_scope_that_the_proof_would_not_cover_violates_nothing():
    proof = gangproof.prove(with_unchecked_scope, any_values=True)
    assert proof.outcome is Outcome.UNKNOWN
    assert proof.refusal.search.outcome is Outcome.VIOLATED


def test_no_answer_advises_a_proof_for_any_size():
    assert "any_values" not in str(gangproof.check(right, draws=2)) + gangproof.check(right, draws=2)._repr_html_()
    assert "--any" not in str(gangproof.check(right, draws=2))
    assert not gangproof.prove(right).for_any_values

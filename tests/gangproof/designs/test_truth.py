"""One property, and an outcome, is true only if it holds."""

import pickle

import pytest

import gangproof
from gangproof import Outcome
from tests.helpers.gangproof.pool import pool


@pytest.mark.extended
@pytest.mark.parametrize("answer", [gangproof.check, gangproof.prove, gangproof.simulate])
def test_a_violated_property_is_false_but_is_found_by_an_if(answer):
    result = answer(pool, jobs=3, slack=1)
    assert not result["limit_is_kept"]
    assert not result["limit_is_kept"].outcome
    assert not all(result.properties)
    assert result.first_violation
    assert result.leading_violation
    assert result.first_violation in result.properties


@pytest.mark.extended
@pytest.mark.parametrize("answer", [gangproof.check, gangproof.prove])
def test_a_property_that_holds_is_true(answer):
    result = answer(pool, jobs=3)
    assert result["limit_is_kept"]
    assert result["limit_is_kept"].outcome
    assert result.first_violation is None


@pytest.mark.extended
@pytest.mark.parametrize(("old", "new"), [(0, 0), (0, 1), (1, 0), (1, 1)])
def test_a_property_of_a_diff_is_true_only_if_it_holds_in_the_new_spec(old, new):
    found = gangproof.diff(pool(jobs=3, slack=old), pool(jobs=3, slack=new))
    assert bool(found) == (new <= old)
    assert bool(found["limit_is_kept"]) == bool(found["limit_is_kept"].outcome) == (new == 0)
    assert bool(found.leading_violation) == (new == 1)
    assert found.leading_violation in (None, found["limit_is_kept"])


@pytest.mark.parametrize("outcome", Outcome)
def test_an_outcome_equals_its_own_words_only(outcome):
    for other in Outcome:
        for word in (other, other.name, other.value):
            assert (outcome == word, word == outcome) == (outcome is other,) * 2
            assert (outcome != word, word != outcome) == (outcome is not other,) * 2
    assert outcome in {outcome.value}
    assert bool(outcome) == (outcome.name in ("HOLDS", "PASSED"))
    assert pickle.loads(pickle.dumps(outcome)) is outcome

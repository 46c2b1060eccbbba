"""Kueue's verdicts and outlooks against an independent search of all runs."""

import pytest

from gangproof.analysis.verification import Question, Verdict
from tests.helpers.gangproof.false_answers import checked
from tests.helpers.samples import IS_FULL

pytestmark = pytest.mark.extended


def verdicts(found):
    return [verdict for each in found for verdict in each.verdicts.values()]


@pytest.mark.slow
def test_some_random_clusters():
    found = checked("kueue", (*range(1004, 1014), 1212, 1252, 1266, 1683), "plain")
    assert set(verdicts(found)) >= {Verdict.HOLDS, Verdict.VIOLATED}


@pytest.mark.slow
@pytest.mark.subset(0)
@pytest.mark.no_cover
@pytest.mark.timeout(1800)
def test_a_thousand_random_clusters():
    found = [each for each in checked("kueue", range(1000, 2040), "plain") if not each.unchecked]
    assert len(found) >= 1000
    assert verdicts(found).count(Verdict.UNKNOWN) <= 0.02 * 4 * len(found)


@pytest.mark.no_cover
def test_clusters_with_more_quota_than_nodes():
    seeds = range(60) if IS_FULL else range(9, 14)  # the first seeds have no deadlock
    found = [each for each in checked("kueue", seeds, "oversold") if not each.unchecked]
    assert verdicts(found).count(Verdict.UNKNOWN) <= 0.02 * 4 * len(found)
    assert sum(each.verdicts[Question.DEADLOCK] is Verdict.VIOLATED for each in found) > len(seeds) // 6


@pytest.mark.no_cover
def test_clusters_with_a_resource_quota():
    seeds = range(60) if IS_FULL else range(24, 31)  # the first seeds have no deadlock
    found = [each for each in checked("kueue", seeds, "controllers") if not each.unchecked]
    assert {each.verdicts[Question.DEADLOCK] for each in found} >= {Verdict.HOLDS, Verdict.VIOLATED}

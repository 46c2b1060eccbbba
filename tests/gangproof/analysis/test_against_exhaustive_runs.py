"""Compare every verdict with an exhaustive search that shares no code with the verifier."""

from __future__ import annotations

from collections import Counter
from random import Random

import pytest
from exhaustive_runs import violated
from small_clusters import snapshot

from gangproof.analysis.diagnosis import Outlook, diagnose
from gangproof.analysis.verification import Question, Verdict, verify
from gangproof.analysis.verification.deadlocked import reconciled

SYSTEMS = ("yunikorn", "volcano", "kubernetes")


def compare(system: str, examples: int) -> list[tuple[Verdict, ...]]:
    """Return the verdicts for each cluster, after checking them."""
    found = []
    # Plain seeds: the examples of Hypothesis depend on which modules the process has imported.
    for seed in range(examples):
        cluster = snapshot(system, Random(seed).choice)
        verified, expected = verify(cluster, time_limit=200), violated(cluster)
        results = verified.results
        for each in results:
            wrong = Verdict.HOLDS if each.question.value in expected else Verdict.VIOLATED
            assert each.verdict is not wrong, (seed, each)
        if verified[Question.NEVER_STARTS].verdict is Verdict.HOLDS:
            assert reconciled(cluster, results, diagnose(cluster, verified.policy, time_limit=200)) == results, seed
        found.append(tuple(each.verdict for each in results))
    return found


@pytest.mark.parametrize("system", SYSTEMS)
def test_a_sample(system: str) -> None:
    assert {verdict for each in compare(system, 25) for verdict in each} >= {Verdict.HOLDS, Verdict.VIOLATED}


@pytest.mark.slow
@pytest.mark.timeout(1800)
@pytest.mark.parametrize("system", SYSTEMS)
def test_a_thousand_clusters(system: str) -> None:
    found = compare(system, 1000)
    holding = sum(set(each) == {Verdict.HOLDS} for each in found)
    broken, unknown = (sum(verdict in each for each in found) for verdict in (Verdict.VIOLATED, Verdict.UNKNOWN))
    print(f"\n{system}: all hold {holding}, some violated {broken}, some unknown {unknown}")
    for question, verdicts in zip(Question, zip(*found, strict=True), strict=True):
        print(question.value, dict(Counter(each.value for each in verdicts)))
        assert {Verdict.HOLDS, Verdict.VIOLATED} <= set(verdicts)
    assert len(found) == 1000
    assert min(holding, broken) >= 100
    assert unknown <= 20


def test_pods_that_volcano_binds_singly_do_not_make_a_gang_stuck() -> None:
    cluster = snapshot("volcano", Random(297032).choice)
    assert Question.NEVER_STARTS.value not in violated(cluster)
    assert {each.outlook for each in diagnose(cluster, "volcano")} == {Outlook.WAIT}


def test_the_pods_of_a_later_gang_are_the_newer_victims() -> None:
    cluster = snapshot("yunikorn", Random(787).choice)
    assert Question.BELOW_MINIMUM.value not in violated(cluster)
    assert verify(cluster)[Question.BELOW_MINIMUM].verdict is not Verdict.VIOLATED


def test_a_partly_placed_service_keeps_the_quota_of_its_bound_pods() -> None:
    cluster = snapshot("volcano", Random(2589).choice)
    assert Question.NEVER_STARTS.value in violated(cluster)
    assert verify(cluster)[Question.NEVER_STARTS].verdict is Verdict.VIOLATED


def test_a_gang_that_loses_its_pods_in_the_first_run_is_not_stuck() -> None:
    cluster = snapshot("volcano", Random(4017).choice)
    assert Question.NEVER_STARTS.value not in violated(cluster)
    assert {each.outlook for each in diagnose(cluster, "volcano")} == {Outlook.EXTERNAL}


@pytest.mark.parametrize("seed", [5573, 7938])
def test_an_older_service_can_go_before_an_enqueued_gang(seed: int) -> None:
    cluster = snapshot("volcano", Random(seed).choice)
    assert Question.NEVER_STARTS.value in violated(cluster)
    assert verify(cluster)[Question.NEVER_STARTS].verdict is Verdict.VIOLATED


def test_volcano_takes_victims_by_their_number_within_a_role() -> None:
    cluster = snapshot("volcano", Random(11990).choice)
    assert Question.BELOW_MINIMUM.value in violated(cluster)
    assert verify(cluster)[Question.BELOW_MINIMUM].verdict is Verdict.VIOLATED


@pytest.mark.parametrize(("system", "seed"), [("volcano", 10428), ("kubernetes", 14850)])
def test_a_gang_may_get_the_room_of_an_evicted_service(system: str, seed: int) -> None:
    cluster = snapshot(system, Random(seed).choice)
    assert Question.NEVER_STARTS.value not in violated(cluster)
    assert {each.gang: each.outlook for each in diagnose(cluster, system)}["g2"] is Outlook.UNKNOWN

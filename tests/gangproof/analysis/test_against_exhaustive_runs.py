"""Compare every verdict with an exhaustive search that shares no code with the verifier."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace
from random import Random

import pytest
from exhaustive_runs import Sessions, own_order, violated
from small_clusters import evicting_snapshot, snapshot, with_spare_node

from gangproof.analysis.diagnosis import Outlook, diagnose
from gangproof.analysis.verification import Question, Verdict, verify
from reference.cluster import Cluster

SYSTEMS = ("yunikorn", "volcano", "kubernetes")


def check(system: str, seed: int, operators: bool = False, spare: bool = False) -> tuple[Verdict, ...]:
    """Return the verdicts of one cluster, after checking them and the outlooks."""
    # Plain seeds: the examples of Hypothesis depend on which modules the process has imported.
    cluster = snapshot(system, Random(seed).choice, operators=operators)
    return checked(with_spare_node(cluster) if spare else cluster, seed)


def checked(cluster: Cluster, seed: int) -> tuple[Verdict, ...]:
    system = cluster.system
    verified, (expected, possible) = verify(cluster, time_limit=200), violated(cluster)
    for each in verified.results:
        if each.question.value in expected:
            assert each.verdict is not Verdict.HOLDS, (seed, each)
        elif each.question.value not in possible:
            assert each.verdict is not Verdict.VIOLATED, (seed, each)
    outlooks = {each.gang: each for each in diagnose(cluster, verified.policy, time_limit=200)}
    if system != "yunikorn":
        stuck = Sessions(cluster, system).own_order()
    else:
        stuck = set() if Question.BELOW_MINIMUM.value in possible else set().union(*own_order(cluster))
    assert not [name for name in stuck & outlooks.keys() if outlooks[name].outlook is Outlook.WAIT], seed
    return tuple(each.verdict for each in verified.results)


def compare(system: str, examples: int) -> list[tuple[Verdict, ...]]:
    """A third of the clusters have Spark, Ray and training jobs. Half of YuniKorn's have a spare node."""
    return [check(system, seed, seed % 3 == 2, system == "yunikorn" and seed % 2 == 1) for seed in range(examples)]


@pytest.mark.parametrize("system", SYSTEMS)
def test_a_sample(system: str) -> None:
    assert {verdict for each in compare(system, 25) for verdict in each} >= {Verdict.HOLDS, Verdict.VIOLATED}


@pytest.mark.slow
@pytest.mark.timeout(1800)
@pytest.mark.parametrize("count", [200, pytest.param(1000, id="thousand")])
@pytest.mark.parametrize("system", SYSTEMS)
def test_many_clusters(system: str, count: int) -> None:
    found = compare(system, count)
    holding = sum(set(each) == {Verdict.HOLDS} for each in found)
    broken, unknown = (sum(verdict in each for each in found) for verdict in (Verdict.VIOLATED, Verdict.UNKNOWN))
    print(f"\n{system}: all hold {holding}, some violated {broken}, some unknown {unknown}")
    for question, verdicts in zip(Question, zip(*found, strict=True), strict=True):
        print(question.value, dict(Counter(each.value for each in verdicts)))
        assert {Verdict.HOLDS, Verdict.VIOLATED} <= set(verdicts)
    assert len(found) == count
    assert min(holding, broken) >= count // 10
    assert unknown <= count // 50


@pytest.mark.slow
@pytest.mark.timeout(1800)
@pytest.mark.parametrize("system", ["volcano", "kubernetes"])
def test_clusters_with_evictions(system: str) -> None:
    clusters = ((evicting_snapshot(system, Random(i).choice, operators=i % 3 == 2), i) for i in range(100))
    assert {checked(*each)[0] for each in clusters} >= {Verdict.HOLDS, Verdict.VIOLATED}


@pytest.mark.parametrize(
    ("system", "seed"),
    [
        pytest.param("volcano", 297032, id="pods that Volcano binds singly"),
        pytest.param("yunikorn", 787, id="the pods of a later gang are the newer victims"),
        pytest.param("volcano", 2589, id="a partly placed service keeps its quota"),
        pytest.param("volcano", 4017, id="a gang loses its pods in the first cycle"),
        pytest.param("volcano", 5573, id="an older service goes before an enqueued gang"),
        pytest.param("volcano", 7938, id="another older service"),
        pytest.param("volcano", 11990, id="victims go by their number within a role"),
        pytest.param("volcano", 10428, id="a gang gets the room of an evicted service"),
        pytest.param("kubernetes", 14850, id="a gang gets the room of a preempted service"),
    ],
)
def test_a_rare_situation_is_decided_correctly(system: str, seed: int) -> None:
    assert check(system, seed)[list(Question).index(Question.NEVER_STARTS)] is not Verdict.UNKNOWN


def test_a_late_pod_does_not_block_its_own_gang() -> None:
    assert check("volcano", 608, operators=True)[list(Question).index(Question.BELOW_MINIMUM)] is Verdict.HOLDS


def test_a_preemption_between_single_requests_ends_a_deadlock() -> None:
    assert check("yunikorn", 281, operators=True, spare=True)[list(Question).index(Question.DEADLOCK)] is Verdict.HOLDS


def test_an_old_ask_reserves_the_node_that_a_newer_gang_needs() -> None:
    assert check("yunikorn", 416, operators=True)[list(Question).index(Question.DEADLOCK)] is Verdict.VIOLATED


@pytest.mark.parametrize(
    ("seed", "question"),
    [
        pytest.param(385, Question.DEADLOCK, id="the gang that would end it arrives much later"),
        pytest.param(632, Question.DEADLOCK, id="a plain pod passes the executors"),
        pytest.param(515, Question.NEVER_STARTS, id="a driver is evicted before it has an executor"),
    ],
)
def test_a_rare_violation_under_kubernetes(seed: int, question: Question) -> None:
    assert check("kubernetes", seed, operators=seed % 3 == 2)[list(Question).index(question)] is Verdict.VIOLATED


@pytest.mark.parametrize(("late_pods", "verdict"), [(1, Verdict.HOLDS), (2, Verdict.VIOLATED)])
def test_late_pods_that_outlive_their_group_count_unless_they_are_one_launcher(late_pods, verdict):
    cluster = snapshot("kubernetes", Random(566).choice, operators=True)

    def resized(app):
        groups = (replace(g, size=late_pods) if g.name == "submitter" else g for g in app.task_groups)
        return replace(app, task_groups=tuple(groups))

    statuses = tuple(replace(each, definition=resized(each.definition)) for each in cluster.statuses)
    cluster = replace(cluster, applications=tuple(map(resized, cluster.applications)), statuses=statuses)
    assert verify(cluster, questions=[Question.BELOW_MINIMUM]).results[0].verdict is verdict

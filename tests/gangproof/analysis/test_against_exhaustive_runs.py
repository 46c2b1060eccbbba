"""Compare every verdict and outlook with an exhaustive search that shares no code with the analysis."""

from collections import Counter
from dataclasses import replace
from random import Random

import pytest

from gangproof.analysis.verification import Question, Verdict, verify
from tests.helpers.gangproof.false_answers import SEARCHES, checked, compare, search_of
from tests.helpers.gangproof.small_clusters import snapshot, with_spare_node
from tests.helpers.samples import example_count

pytestmark = pytest.mark.extended

THOUSAND = pytest.param(1000, id="thousand", marks=[pytest.mark.slow, pytest.mark.subset(0), pytest.mark.timeout(9000)])


def check(system: str, seed: int, operators: bool = False, spare: bool = False) -> tuple[Verdict, ...]:
    """Return the verdicts of one cluster, after checking them and the outlooks."""
    cluster = snapshot(system, Random(seed).choice, operators=operators)
    found = compare(SEARCHES[system](with_spare_node(cluster) if spare else cluster))
    assert (found.false, found.unchecked) == ([], [])
    return tuple(found.verdicts.values())


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    "count", [pytest.param(example_count(10, full=200), marks=pytest.mark.timeout(1800)), THOUSAND]
)
@pytest.mark.parametrize("system", SEARCHES)
def test_many_clusters(system: str, count: int) -> None:
    compared = checked(system, range(count), "plain")
    found = [tuple(each.verdicts.values()) for each in compared if each.verdicts]
    holding = sum(set(each) == {Verdict.HOLDS} for each in found)
    broken, unknown = (sum(verdict in each for each in found) for verdict in (Verdict.VIOLATED, Verdict.UNKNOWN))
    print(f"\n{system}: all hold {holding}, some violated {broken}, some unknown {unknown}")
    for question, verdicts in zip(Question, zip(*found, strict=True), strict=True):
        print(question.value, dict(Counter(each.value for each in verdicts)))
        if count >= 200:  # some questions are rarely violated
            assert {Verdict.HOLDS, Verdict.VIOLATED} <= set(verdicts)
    assert sum(bool(each.unchecked) for each in compared) <= count // 100
    assert min(holding, broken) >= count // 10
    assert unknown <= count // 50


@pytest.mark.slow
@pytest.mark.parametrize("count", [pytest.param(example_count(5, full=40), marks=pytest.mark.timeout(3600)), THOUSAND])
@pytest.mark.parametrize("family", ["evictions", "controllers"])
@pytest.mark.parametrize("system", SEARCHES)
def test_clusters_of_a_family(system: str, family: str, count: int) -> None:
    found = checked(system, range(count), family, time_limit=3)  # one in ten would use up any limit
    assert {verdict for each in found for verdict in each.verdicts.values()} >= {Verdict.HOLDS, Verdict.VIOLATED}
    if count >= 40:  # deadlocks are rare in some families
        assert {each.verdicts.get(Question.DEADLOCK) for each in found} >= {Verdict.HOLDS, Verdict.VIOLATED}
    assert sum(bool(each.unchecked) for each in found) <= count // 20


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("seed", [26, 50, 53])
def test_a_deadlock_that_only_a_timeout_ends_violates_the_start(seed: int) -> None:
    (found,) = checked("yunikorn", [seed], "plain")
    assert found.verdicts[Question.DEADLOCK] is found.verdicts[Question.NEVER_STARTS] is Verdict.VIOLATED


@pytest.mark.slow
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
@pytest.mark.parametrize(
    "questions",
    [pytest.param([Question.NEVER_STARTS], id="start"), pytest.param(Question, id="all")],
)
def test_a_rare_situation_is_decided_correctly(system: str, seed: int, questions) -> None:
    """These situations concern the outlooks and the start. For the other questions they are only a sample."""
    found = compare(SEARCHES[system](snapshot(system, Random(seed).choice, operators=False)), questions=questions)
    assert (found.false, found.unchecked) == ([], [])
    assert found.verdicts[Question.NEVER_STARTS] is not Verdict.UNKNOWN


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("system", "family", "seed"),
    [
        pytest.param("kubernetes", "plain", 101, id="others overtake a gang in the middle of its start"),
        pytest.param("kubernetes", "evictions", 11, id="a late pod is tried before a pod that outranks it"),
        pytest.param("kubernetes", "evictions", 1378, id="a tie between nodes decides the victims"),
        pytest.param("kubernetes", "controllers", 1376, id="a single pod takes quota that its peers do not get"),
        pytest.param("yunikorn", "controllers", 1084, id="work ends before the eviction that would start a gang"),
        pytest.param("yunikorn", "controllers", 1371, id="a Soft gang times out behind a reservation"),
        pytest.param("volcano", "controllers", 80, id="the controller of a victim backs off"),
        pytest.param("volcano", "controllers", 87, id="a gang that has started ends in an eviction loop"),
        pytest.param("yunikorn", "evictions", 20, id="a victim finishes before the preemption delay"),
        pytest.param("yunikorn", "evictions", 37, id="a replacement waits behind a reservation"),
        pytest.param("yunikorn", "evictions", 58, id="an ask preempts only once"),
        pytest.param("yunikorn", "controllers", 60, id="a gang that restarts gets no new placeholders"),
        pytest.param("kubernetes", "controllers", 2589, id="a single pod evicts a part of a gang"),
        pytest.param("kubernetes", "controllers", 2954, id="a refused controller races with a victim"),
        pytest.param("volcano", "controllers", 2561, id="a share depends on the pods that are created"),
        pytest.param("yunikorn", "evictions", 2898, id="a gang that loses a placeholder runs short"),
        pytest.param("kueue", "controllers", 2594, id="a job with refused pods blocks admission"),
        pytest.param("kueue", "controllers", 6, id="the next pod is created at once"),
        pytest.param("kueue", "plain", 49, id="another flavor if less quota is free"),
        pytest.param("kueue", "plain", 2592, id="the pods of a plain Job pass those of a gang"),
        pytest.param("kueue", "plain", 2635, id="a plain Job frees quota before its last pods run"),
        pytest.param("kueue", "plain", 2662, id="two jobs end at the same time"),
        pytest.param("kueue", "oversold", 2708, id="a victim returns and deadlocks"),
        pytest.param("kueue", "plain", 2455, id="a gang runs short after another's timeout"),
        pytest.param("kubernetes", "controllers", 2811, id="a nomination keeps a victim from its old node"),
        pytest.param("yunikorn", "evictions", 2878, id="no pod inherits the originator's protection"),
        pytest.param("yunikorn", "controllers", 3049, id="the originator outlasts an equal pod"),
        pytest.param("yunikorn", "controllers", 3036, id="the pods of a new stage are too young to reserve"),
        pytest.param("kubernetes", "evictions", 3163, id="victims of the same age"),
        pytest.param("yunikorn", "plain", 3502, id="a gang runs until the preemption delay has passed"),
        pytest.param("yunikorn", "evictions", 3788, id="a new placeholder stays until the preemption delay"),
        pytest.param("yunikorn", "controllers", 3429, id="an ask reserves a node that foreign pods keep too small"),
        pytest.param("kueue", "plain", 3696, id="a blocked admission keeps its Workload"),
        pytest.param("kueue", "controllers", 3788, id="pods under a ResourceQuota are bound in any order"),
        pytest.param("kueue", "plain", 3881, id="a gang is partly bound before it loses the rest of its room"),
        pytest.param("kueue", "controllers", 4092, id="a Workload behind one that was set aside wins its cohort"),
        pytest.param("kubernetes", "controllers", 4034, id="an ending group is no cheaper victim than another"),
        pytest.param("volcano", "evictions", 4308, id="the last pods of a gang are not elastic"),
        pytest.param("yunikorn", "controllers", 4714, id="the task groups of a single gang come in any order"),
        pytest.param("volcano", "controllers", 4864, id="a reservation does not deadlock a gang that never fits"),
        pytest.param("yunikorn", "controllers", 4949, id="a pod that is bound and evicted in one cycle returns"),
        pytest.param("volcano", "evictions", 2668, id="the last pods of a gang keep their PodGroup"),
        pytest.param("volcano", "controllers", 2481, id="only another draw of victims evicts"),
        pytest.param("yunikorn", "evictions", 5063, id="an eviction follows a timeout"),
        pytest.param("yunikorn", "evictions", 5738, id="Spark needs fewer pods once its placeholder is evicted"),
        pytest.param("yunikorn", "controllers", 5926, id="a gang without a node is in no deadlock of a reservation"),
        pytest.param("kubernetes", "controllers", 5556, id="each single pod evicts on its own"),
        pytest.param("kubernetes", "controllers", 5929, id="a single pod evicts a part of a service"),
        pytest.param("kubernetes", "plain", 5762, id="a driver is bound between two single pods"),
        pytest.param("volcano", "controllers", 5369, id="a job stays ready between its stages"),
        pytest.param("volcano", "plain", 5607, id="a gang starts now and loops after other work has ended"),
        pytest.param("volcano", "controllers", 6146, id="a preemptor is enqueued before its victim restarts"),
        pytest.param("kubernetes", "plain", 6250, id="every retry loses the same tie"),
        pytest.param("kubernetes", "evictions", 6253, id="a preemptor finishes during the back-off of a group"),
        pytest.param("volcano", "plain", 6255, id="an eviction loop of new pods is no state at rest"),
        pytest.param("volcano", "plain", 926, id="other nodes fit a gang above a maximum that is not enforced"),
        pytest.param("yunikorn", "plain", 137007, id="a gang gets further alone only with another request first"),
        pytest.param("yunikorn", "controllers", 137241, id="a gang starts and is preempted in one cycle"),
    ],
)
def test_a_rare_race_gives_no_false_answer(system: str, family: str, seed: int) -> None:
    (found,) = checked(system, [seed], family)
    assert found.verdicts
    assert not found.unchecked


def test_a_gang_that_is_bound_pod_by_pod_can_fail_before_it_starts() -> None:
    (found,) = checked("yunikorn", [137081], "controllers", time_limit=0.2)
    assert not found.unchecked


def test_a_job_whose_pods_succeed_is_not_below_its_minimum() -> None:
    cluster = search_of("kubernetes", "controllers", 4026).cluster
    (found,) = verify(cluster, questions=[Question.BELOW_MINIMUM], time_limit=2).results
    assert found.verdict is not Verdict.VIOLATED


def test_a_late_pod_does_not_block_its_own_gang() -> None:
    assert check("volcano", 608, operators=True)[list(Question).index(Question.BELOW_MINIMUM)] is Verdict.HOLDS


@pytest.mark.slow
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

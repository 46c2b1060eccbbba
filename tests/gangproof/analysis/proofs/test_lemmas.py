"""The lemmas about preemption, the conditional proofs and the symmetry of nodes, against the exhaustive searches."""

import contextlib
from dataclasses import replace

import pytest

from gangproof.analysis.diagnosis import Outlook
from gangproof.analysis.profiles.registry import default_policy
from gangproof.analysis.symmetry import node_classes
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget
from reference.cluster import Settings
from reference.cluster.settings.volcano import VolcanoSettings
from tests.gangproof.analysis.test_verdicts import cluster, gang, verdicts, with_pods
from tests.helpers.gangproof.exhaustive_runs import TooLargeError
from tests.helpers.gangproof.false_answers import checked, search_of
from tests.helpers.gangproof.provers import model_of, prover_of
from tests.helpers.gangproof.shortcuts import diagnose


def counts(default, full):
    marks = [pytest.mark.slow, pytest.mark.subset(0), pytest.mark.no_cover]
    return pytest.mark.parametrize("count", [default, pytest.param(full, marks=marks)])


def analysis_of(found):
    return Analysis(found, default_policy(found))


def outlooks(found):
    return {each.gang: each.outlook for each in diagnose(found, default_policy(found), time_limit=200)}


@pytest.mark.extended(only=["volcano"])
@counts(25, 400)
@pytest.mark.parametrize("system", ["kubernetes", "volcano"])
def test_a_gang_that_is_proved_by_priority_starts_in_every_run(system, count):
    proofs = 0
    for seed in range(count):
        search = search_of(system, "priorities", seed)
        if proved := prover_of(search.cluster).proved_by_priority() - search.started:
            assert proved.isdisjoint(search.as_observed().pending), seed
            proofs += 1
    print(system, "clusters with a proof:", proofs)
    assert proofs


@pytest.mark.extended(only=["kubernetes", "yunikorn", "kueue"])
@counts(12, 80)
@pytest.mark.parametrize(
    ("system", "family"),
    [("kubernetes", "evictions"), ("volcano", "evictions"), ("yunikorn", "evictions"), ("kueue", "cohort")],
)
def test_a_gang_starts_in_every_run_that_meets_its_conditions(system, family, count):
    proofs, budget = 0, Budget(600, 10**6)
    for seed in range(count):
        analysis = analysis_of((search := search_of(system, family, seed)).cluster)
        if proved := analysis.proofs.starts_provided(budget, analysis.proofs.may_wait(budget)):
            with contextlib.suppress(TooLargeError):
                assert search.as_observed().pending_after_evictions.isdisjoint(proved), seed
                proofs += 1
    print(system, "clusters with a proof:", proofs)
    assert proofs


@pytest.mark.extended
@counts(12, 150)
def test_a_cohort_that_cannot_begin_to_preempt_evicts_in_no_run(count):
    seen = []
    for seed in range(count):
        world = search_of("kueue", "cohort", seed)
        contest = analysis_of(world.cluster).proofs.rules.contest
        with contextlib.suppress(TooLargeError):
            world.search(as_observed=False)
        seen.append((any(map(contest.may_begin_to_preempt, contest.crowded)), world.has_preempted))
        assert seen[-1] != (False, True), seed
    print("proved calm:", seen.count((False, False)), "with evictions:", seen.count((True, True)))
    assert {(False, False), (True, True)} <= set(seen)


@pytest.mark.extended(only=["kubernetes", "volcano"])
@counts(2, 40)
@pytest.mark.parametrize(("system", "family"), [("kueue", "cohort"), ("volcano", "wide"), ("kubernetes", "wide")])
def test_the_answers_about_cohorts_and_wide_jobs_are_true(system, family, count):
    assert any(each.outlooks for each in checked(system, range(count), family, time_limit=3))


@pytest.mark.parametrize("nodes", [16, 160])
@pytest.mark.parametrize("can_preempt", [True, False])
def test_an_urgent_job_evicts_a_service_after_its_peer_has_ended(nodes, can_preempt):
    gangs = gang(2), gang(nodes - 2, priority=9), gang(nodes, priority=9, can_preempt=can_preempt)
    found = with_pods(cluster("kubernetes", [1] * nodes, *gangs), {"g0": [0, 1], "g1": range(2, nodes)}, "g0")
    assert outlooks(found) == {"g2": Outlook.WAIT if can_preempt else Outlook.NEVER}


def with_preempt(found):
    return replace(found, settings=Settings(volcano=VolcanoSettings(("enqueue", "allocate", "preempt"))))


@pytest.mark.parametrize("nodes", [16, 160])
def test_jobs_of_one_pod_start_under_preemption_by_priority(nodes):
    found = cluster("volcano", [1] * nodes, *[gang(1)] * (nodes + 3), *[gang(1, priority=9)] * 3)
    found = with_preempt(with_pods(found, {f"g{i}": [i] for i in range(nodes)}))
    assert set(outlooks(found).values()) == {Outlook.WAIT}


@pytest.mark.parametrize(("pool", "is_threatened"), [("n1", False), ("", True)])
def test_volcano_evicts_only_on_the_nodes_that_the_preemptor_can_use(pool, is_threatened):
    gangs = gang(1, 2, pool="n0", priority=9), gang(2, pool=pool), gang(1, 2, pool="n0", priority=5)
    found = cluster("volcano", [2, 2], *gangs, maximum=gang(9).min_resources)
    found = with_preempt(with_pods(found, {"g0": [0], "g1": [1, 1]}))
    assert analysis_of(found).proofs.rules.is_threatened("g1") == is_threatened
    assert verdicts(found)[1] == "H"


def behind_a_wide_job(system, nodes, *waiting):
    return with_pods(cluster(system, [1] * nodes, gang(nodes), *waiting), {"g0": range(nodes)})


@pytest.mark.extended
@pytest.mark.parametrize("nodes", [16, pytest.param(160, marks=pytest.mark.slow)])
def test_jobs_above_their_share_are_stuck_behind_a_wide_job(nodes):
    found = behind_a_wide_job("volcano", nodes, gang(nodes * 3 // 4), gang(nodes * 3 // 4, queue="b"))
    assert outlooks(found) == {"g1": Outlook.STUCK, "g2": Outlook.STUCK}


@pytest.mark.parametrize(
    ("system", "waiting", "classes"),
    [
        ("volcano", gang(2), 1),
        ("volcano", gang(1, pool="n2"), 2),
        ("kubernetes", gang(2, priority=9), 4),
        ("yunikorn", gang(2), 4),
    ],
)
def test_selectors_evictions_and_ties_by_name_tell_nodes_apart(system, waiting, classes):
    model = model_of(behind_a_wide_job(system, 4, waiting))
    assert len(set(node_classes(model, model.initial).values())) == classes

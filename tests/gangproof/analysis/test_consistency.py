"""Verdicts, outlooks, schedules and simulated runs never contradict each other."""

import itertools
import json
from collections import Counter
from dataclasses import replace
from random import Random

import pytest
from hypothesis import Phase, given, settings
from hypothesis import strategies as st

import gangproof
from gangproof.analysis.diagnosis import Outlook
from gangproof.analysis.profiles.registry import default_policy
from gangproof.analysis.verification import Question, Verdict, verify
from gangproof.analysis.verification.analysis import Analysis
from gangproof.systems.ray.demand import RayAnalysis
from gangproof.systems.ray.verdicts import verify_ray
from reference.cluster import ReasonCode, RunningPod
from reference.cluster.status import Lifetime, is_whole
from reference.manifests import load
from reference.schedulers.ray import scheduler as ray
from tests.gangproof.analysis.test_ray_exhaustive import World as RayWorld
from tests.helpers.gangproof.kueue_runs import World
from tests.helpers.gangproof.small_clusters import snapshot
from tests.helpers.samples import example_count

SHORT_WORK = '{"gangproof": "simulation/v1", "generator": {"duration_ms": 1000}}'
"""Outlooks assume that work finishes before a timeout passes."""
FIRST_TIMEOUT_MS = 60_000


def cluster_of(system, seed, operators, folder, evicts=False):
    """With ``evicts``, take the next cluster in which the scheduler preempts at once. Few random ones do."""
    clusters = (drawn(system, each, operators, folder) for each in itertools.count(seed * 1000 if evicts else seed))
    return next(each for each in clusters if not evicts or preempts(each))


def preempts(cluster):
    return bool(cluster.running) and any(each.preemptor for each in gangproof.schedule(cluster).placement.evictions)


def drawn(system, seed, operators, folder):
    if system != "kueue":
        return snapshot(system, Random(seed).choice, operators=operators)
    objects = World(seed, is_oversold=operators).objects()
    (folder / "cluster.json").write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
    return load([folder / "cluster.json"]).cluster


def check(system, seed, operators, folder, evicts=False):
    """Return the kinds of events that the comparison has met."""
    cluster = cluster_of(system, seed, operators, folder, evicts)
    verified, report = verify(cluster), gangproof.explain_pending(cluster)
    gangs = cluster.gangs()
    started = {
        name
        for name, pods in cluster.pods_by_gang().items()
        if is_whole(gangs[name].definition, Counter(pod.task_group for pod in pods))
    }
    outlooks = {each.gang: each for each in report.pending if each.gang not in started}
    assert {*report.starting} | {each.gang for each in report.pending} >= {app.name for app in cluster.applications}
    check_verdict(verified[Question.NEVER_STARTS].verdict, outlooks.values())
    check_schedule(
        gangproof.schedule(cluster),
        report.starting,
        outlooks,
        has_late_pods=operators,
        has_tied_pods=cluster.system == "volcano",
    )
    if all(gang.lifetime is Lifetime.SERVICE for gang in gangs.values()):
        return set()
    (folder / "settings.json").write_text(SHORT_WORK)
    run = gangproof.simulate_cluster(cluster, default_policy(cluster), seed=seed, settings=folder / "settings.json").run
    check_run(run, verified, report.starting, outlooks)
    evicts = any(entry.event == "release" and entry.fields["reason"] == "evicted" for entry in run.log)
    times_out = any(entry.event == "release" and entry.time >= FIRST_TIMEOUT_MS for entry in run.log)
    return {kind for kind, is_met in (("eviction", evicts), ("timeout", times_out)) if is_met}


def check_verdict(verdict, outlooks):
    if any(each.outlook in (Outlook.NEVER, Outlook.STUCK) or each.depends_on_order for each in outlooks):
        assert verdict is Verdict.VIOLATED
    if verdict is Verdict.HOLDS:
        assert all(each.outlook is Outlook.WAIT for each in outlooks)


def check_schedule(scheduled, starting, outlooks, *, has_late_pods, has_tied_pods):
    """`schedule` has no controllers: all pods exist at once, and evicted ones do not return."""
    admitted = set(scheduled.placement.admitted)
    assert scheduled.after_timeouts.keys() <= admitted
    assert set(starting) <= admitted | scheduled.doubts.keys() or scheduled.placement.evictions
    for name in (admitted & outlooks.keys()) - scheduled.doubts.keys() - scheduled.after_timeouts.keys():
        assert outlooks[name].status.is_open or scheduled.placement.evictions
    if has_late_pods:
        return
    assert scheduled.after_timeouts.keys().isdisjoint(starting)
    if not any(each.preemptor for each in scheduled.placement.evictions):
        likeliest = {name for name, each in outlooks.items() if each.starts_in_likeliest_order}
        assert has_tied_pods or not likeliest
        assert {*starting, *likeliest} == admitted - scheduled.after_timeouts.keys()
    for name in admitted & outlooks.keys():
        assert outlooks[name].outlook is not Outlook.NEVER or outlooks[name].reason.code is ReasonCode.PREEMPTED


def check_run(run, verified, starting, outlooks):
    for job in run.jobs:
        answer, when = outlooks.get(job.name), job.started
        if verified[Question.NEVER_STARTS].verdict is Verdict.HOLDS:
            assert when is not None, job.name
        if job.name in starting:
            assert when == 0, job.name
        elif answer and answer.outlook is Outlook.WAIT:
            assert when is not None, job.name
            assert when < FIRST_TIMEOUT_MS or answer.after_timeouts, job.name
        elif answer and answer.outlook is Outlook.NEVER:
            assert when is None, job.name
        elif answer and answer.outlook is Outlook.STUCK and answer.reason.code is not ReasonCode.PREEMPTED:
            assert when is None or (answer.after_timeouts and when >= FIRST_TIMEOUT_MS), job.name


@pytest.mark.extended
def test_pods_that_are_evicted_whenever_they_return_are_a_loop():
    cluster = snapshot("volcano", Random(5394).choice)
    found = {each.gang: each for each in gangproof.explain_pending(cluster).pending}
    assert (found["g1"].outlook, found["g1"].reason.code) == (Outlook.STUCK, ReasonCode.PREEMPTED)
    assert "eviction loop" in found["g1"].reason
    assert verify(cluster)[Question.NEVER_STARTS].verdict is Verdict.VIOLATED


@pytest.mark.extended
@pytest.mark.parametrize(("has_other_work", "outlook"), [(False, Outlook.STUCK), (True, Outlook.WAIT)])
def test_a_running_gang_leaves_its_eviction_loop_when_other_work_ends(has_other_work, outlook):
    analysis = Analysis(snapshot("volcano", Random(2213).choice), "volcano")
    cluster = analysis.model.cluster_of(analysis.present())
    full = [replace(node, name=f"{node.name}-b", occupied=node.capacity) for node in cluster.nodes if has_other_work]
    pods = (RunningPod(node.name, node.name, "", node.capacity, lifetime=Lifetime.BATCH) for node in full)
    cluster = replace(cluster, nodes=(*cluster.nodes, *full), foreign=(*cluster.foreign, *pods))
    assert {each.gang: each.outlook for each in gangproof.explain_pending(cluster).pending}["g1"] is outlook


def test_a_running_gang_that_loses_its_pods_stalls():
    job, *_ = gangproof.simulate_cluster(snapshot("kubernetes", Random(40).choice), "kubernetes").run.jobs
    assert (job.started, job.stalls, job.attempt) == (0, 1, 1)


@pytest.mark.parametrize(("system", "seed", "doubts"), [("volcano", 17, {"g1"}), ("kubernetes", 51, {"g0", "g2"})])
def test_one_run_doubts_what_depends_on_later_executors(system, seed, doubts):
    assert gangproof.schedule(snapshot(system, Random(seed).choice, operators=True)).doubts.keys() == doubts


@pytest.mark.extended
def test_a_time_limit_is_reported_as_one():
    cluster = snapshot("volcano", Random(293).choice)
    found = gangproof.explain_pending(cluster, time_limit=1e-9).pending
    assert {(each.outlook, "time limit" in each.advice) for each in found} == {(Outlook.UNKNOWN, True)}
    assert "time limit" in verify(cluster, time_limit=0)[Question.NEVER_STARTS].summary


SYSTEMS = ["yunikorn", "volcano", "kubernetes", "kueue"]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("system", "seed", "operators", "evicts", "events"),
    [
        ("yunikorn", 1, False, True, {"eviction", "timeout"}),
        ("volcano", 1, False, True, {"eviction"}),
        ("kubernetes", 40, False, False, {"eviction"}),
        ("kubernetes", 27, True, False, set()),  # another driver takes the room of a Spark job's first executor
        pytest.param("yunikorn", 1689, True, True, {"eviction"}, marks=pytest.mark.slow),  # Spark loses an executor
        pytest.param("kueue", 48, True, False, {"eviction", "timeout"}, marks=pytest.mark.slow),
        pytest.param("kueue", 6, True, True, {"eviction"}, marks=pytest.mark.slow),
    ],
)
def test_the_comparison_meets_evictions_and_timeouts(tmp_path, system, seed, operators, evicts, events):
    assert check(system, seed, operators, tmp_path, evicts) >= events


SITUATIONS = {"seed": st.integers(0, 10**6), "operators": st.booleans()}


@pytest.mark.slow
@settings(max_examples=example_count(15), deadline=None)
@given(system=st.sampled_from(SYSTEMS[:3]), **SITUATIONS)
def test_the_answers_agree(tmp_path_factory, system, seed, operators):
    check(system, seed, operators, tmp_path_factory.mktemp("cluster"))


@pytest.mark.slow
@pytest.mark.parametrize("system", SYSTEMS)
@settings(
    max_examples=example_count(3, full=60), deadline=None, phases=[Phase.generate]
)  # a smaller seed is no simpler
@given(evicts=st.booleans(), **SITUATIONS)
def test_the_answers_agree_on_many_clusters(tmp_path_factory, system, seed, operators, evicts):
    check(system, seed, operators, tmp_path_factory.mktemp("cluster"), evicts)


@pytest.mark.extended
@settings(max_examples=example_count(20), deadline=None)
@given(seed=st.integers(0, 10**6))
def test_the_answers_about_ray_agree(seed):
    """Ray's demand is not simulated, and its schedule is the autoscaler's decision."""
    world = RayWorld(seed)
    analysis = RayAnalysis(world.request(world.start), 60)
    check_verdict(verify_ray(analysis)[Question.NEVER_STARTS].verdict, analysis.pending)
    infeasible = {gang.name for gang in ray.schedule(world.request(world.start)).infeasible_gangs}
    assert infeasible.isdisjoint(analysis.starting)
    assert infeasible <= {each.gang for each in analysis.pending}

"""Whether a verdict lasts, against the verdicts for several numbers of gangs."""

import itertools

import pytest

import gangproof
from gangproof.analysis.lasting import lasting
from gangproof.analysis.verification import Question, Verdict, verify
from gangproof.review.build import review
from gangproof.review.difference import changes
from tests.helpers.gangproof.fix_objects import (
    kueue_conf,
    kueue_job,
    kueue_queues,
    node,
    obj,
    pods_of,
    saved,
    stored,
    volcano_conf,
    volcano_job,
    volcano_queue,
    yunikorn_conf,
    yunikorn_job,
)
from tests.helpers.gangproof.shortcuts import find_fixes
from tests.helpers.paths import ROOT


def queue_of(quota, limit):
    return yunikorn_conf(
        {"name": "a", "resources": {"max": {"vcore": quota}}, **({"maxapplications": limit} if limit else {})}
    )


def cluster(tmp_path, cpus, quota, limit, sizes):
    jobs = [yunikorn_job(f"g{i}", size) for i, size in enumerate(sizes)]
    return gangproof.load(saved(tmp_path, [node(cpus), queue_of(quota, limit), *jobs])).cluster


def deadlock(each):
    return verify(each, questions=[Question.DEADLOCK])[Question.DEADLOCK]


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize(
    ("cpus", "quota", "limit"),
    [
        pytest.param(*each, marks=[] if each[:2] in ((9, 5), (4, 9)) else [pytest.mark.slow])
        for each in itertools.product((4, 5, 9), (3, 4, 5, 7, 9), (0, 1, 2, 3))
    ],
)
def test_the_answer_agrees_with_many_real_gangs(cpus, quota, limit, tmp_path):
    one = cluster(tmp_path, cpus, quota, limit, [3])
    (found,) = lasting(one, [deadlock(one)])
    many = deadlock(cluster(tmp_path, cpus, quota, limit, [3] * 5))
    assert found.verdict is many.verdict
    assert bool(found.violations and found.violations[0].steps) == (many.verdict is Verdict.VIOLATED)


@pytest.mark.extended
def test_a_change_that_only_future_gangs_suffer_from_is_a_regression(tmp_path):
    sides = [saved(tmp_path, [node(9), queue_of(5, limit), yunikorn_job("g", 3)], f"{limit}.json") for limit in (2, 0)]
    found = changes(*map(review, sides)).regressions
    assert ("future", "no_deadlock") in [(each.kind, each.name) for each in found]


@pytest.mark.parametrize(("plugin", "lasts"), [("capacity", True), ("proportion", False)])
def test_starting_lasts_unless_shares_shrink(plugin, lasts, tmp_path):
    objects = [node(4), volcano_conf("allocate", "gang", plugin), volcano_queue("a"), volcano_queue("b")]
    found = review(saved(tmp_path, [*objects, volcano_job("x", 3, "a"), volcano_job("y", 1, "b")]))
    (future,) = [each for each in found.lasting if each.question is Question.NEVER_STARTS]
    assert (future.verdict is Verdict.HOLDS) == lasts


def test_a_resource_quota_that_more_gangs_would_reach_leaves_no_proof(tmp_path):
    quota = obj("v1", "ResourceQuota", "q", spec={"hard": {"requests.cpu": "3"}})
    found = review(saved(tmp_path, [node(9), quota, volcano_job("x", 2)]))
    assert [each.verdict for each in found.lasting if each.question is Question.NEVER_STARTS] == [Verdict.UNKNOWN]


@pytest.mark.parametrize(("namespace", "expected"), [("default", Verdict.UNKNOWN), ("other", Verdict.VIOLATED)])
def test_copies_that_a_resource_quota_may_refuse_are_no_evidence(namespace, expected, tmp_path):
    """It takes three of these gangs to deadlock."""
    quota = obj("v1", "ResourceQuota", "q", metadata={"namespace": namespace}, spec={"hard": {"count/jobs.batch": "2"}})
    found = gangproof.load(saved(tmp_path, [node(9), queue_of(5, 0), quota, yunikorn_job("g", 3)])).cluster
    assert lasting(found, [deadlock(found)])[0].verdict is expected


@pytest.mark.slow
@pytest.mark.parametrize("others", [2, 100])
def test_a_fix_is_found_in_its_own_pool_and_known_to_last_only_there(others, tmp_path):
    def in_pool(name, pods, queue, pool):
        where = {"nodeSelector": {"pool": pool}}
        return yunikorn_job(name, pods, queue, where, **where)

    conf = yunikorn_conf({"name": "big"}, {"name": "small", "resources": {"max": {"vcore": 4}}})
    own = [node(8, "b", {"pool": "b"}), conf, *(in_pool(name, 3, "root.small", "b") for name in "xy")]
    rest = []
    for i in range(others):
        running = stored(in_pool(f"r{i}", 2, "root.big", "a"))
        rest += [node(2, f"a{i}", {"pool": "a"}), running, *pods_of(running, [f"a{i}"] * 2)]
    beside = find_fixes(saved(tmp_path, [*own, *rest])).problems[0].fixes[0]
    assert "maxapplications of queue root.small" in beside.changes[-1]
    # Nothing is known about future gangs of the other pool, so the verdict for the cluster is open.
    assert (beside.lasting.verdict, beside.lasts_for) == (Verdict.UNKNOWN, ("x", "y"))
    assert beside.diff


@pytest.mark.parametrize(("blocks", "expected"), [(True, Verdict.HOLDS), (False, Verdict.VIOLATED)])
def test_block_admission_keeps_any_number_of_gangs_out_of_a_deadlock(blocks, expected, tmp_path):
    conf = kueue_conf(waitForPodsReady={"timeout": "10m", "blockAdmission": blocks})
    found = gangproof.load(saved(tmp_path, [node(4), *kueue_queues(9), conf, kueue_job("x", 3)])).cluster
    assert lasting(found, [verify(found)[Question.DEADLOCK]])[0].verdict is expected


@pytest.mark.slow
def test_copies_keep_their_disruption_mode():
    fix = find_fixes(ROOT / "examples" / "podgroup-topology").problems[0].fixes[0]
    assert "disruptionMode" in fix.changes[0]
    assert fix.lasting.verdict is not Verdict.VIOLATED

"""design.py stands alone, and each of its rules has a property that fails without the rule's enforcement."""

import inspect
import re
import shutil

import pytest

from model.explore import explore
from model.language import Variation, max_, min_, sum_
from model.results.verdict import Outcome
from specs._support.loading import load_spec
from specs.volcano.design import Queue, Quota, design
from tests.helpers.specs.tables import violated

pytestmark = pytest.mark.no_cover


def without(action, guard):
    return lambda new: new.drop_guard(action, guard)


def no_default_weight(new):
    new.replace_helper("highest_quota", lambda n: max_(new.state.quota[n, k] for k in Quota))


def one_share_for_all_queues(new):
    new.replace_helper("namespace_share", lambda n, old: sum_(old(p, n) for p in Queue))


def lowest_quota(new):
    new.replace_helper("highest_quota", lambda n: max_(1, min_(new.state.quota[n, k] for k in Quota)))


def no_snapshot(new):
    @new.extend("change_quota")
    def seen_at_once(n, weight):
        new.state.weight[n] = max_(1, weight)


def no_push_back(new):
    @new.extend("commit")
    def leave_the_session(q, n, j):
        new.state.tried[q, n, j] = True


def no_weights(new):
    new.replace_helper("uses_no_more", lambda q, n, k: new.state.in_namespace[q, n] <= new.state.in_namespace[q, k])


def equal_queue_shares(new):
    s = new.state
    new.replace_helper("deserved", lambda q: min_(s.request(q) * s.all_weights, s.capacity * s.all_weights // 2))


ONE_QUEUE = {"queues": 1, "minimum": 1, "capacity": 3}
FIXED = {"quota_changes": 0}
TWO_JOBS = {**FIXED, "queues": 1, "namespaces": 1, "jobs": 2}
NO_NAMESPACE_ORDER = without("pop_job", "namespace_is_first")
REMOVALS = [
    ("V1", no_default_weight, ONE_QUEUE, "weights_are_positive"),
    ("V1", one_share_for_all_queues, {**FIXED, "size": (2, 0, 2, 2), "minimum": 1}, "turns_follow_namespace_shares"),
    ("V2", lowest_quota, ONE_QUEUE, "the_highest_quota_counts"),
    ("V3", no_snapshot, ONE_QUEUE, "a_session_keeps_its_weights"),
    ("V4", without("commit", "at_goal"), TWO_JOBS, "no_partial_gang_is_bound"),
    ("V4", without("allocate", "below_goal"), TWO_JOBS, "turns_stop_at_readiness"),
    ("V4", without("pop_job", "job_is_first"), TWO_JOBS, "ready_jobs_come_last"),
    ("V4", without("pop_job", "job_is_first"), {**TWO_JOBS, "minimum": 1}, "turns_follow_job_shares"),
    (
        "V5",
        NO_NAMESPACE_ORDER,
        {**FIXED, "queues": 1, "jobs": 2, "size": 2, "capacity": 8},
        "turns_follow_namespace_shares",
    ),
    ("V6", no_push_back, TWO_JOBS, "jobs_are_pushed_back_while_they_fit"),
    ("V6", NO_NAMESPACE_ORDER, {**FIXED, **ONE_QUEUE}, "turns_follow_namespace_shares"),
    ("V7", no_weights, ONE_QUEUE, "turns_follow_namespace_shares"),
    ("V8", without("choose_victim", "drf_allows"), {**FIXED, **ONE_QUEUE}, "preemption_follows_shares"),
    (
        "V9",
        without("choose_victim", "gang_allows"),
        {**FIXED, "queues": 1, "namespaces": 3, "size": (1, 1, 4), "minimum": 3},
        "victims_keep_their_gang",
    ),
    ("V10", without("pop_job", "not_overused"), {**FIXED, "namespaces": 1}, "no_overused_queue_gets_more"),
    (
        "V10",
        without("pop_job", "queue_is_first"),
        {**FIXED, "namespaces": 1, "minimum": 1},
        "turns_follow_queue_shares",
    ),
    (
        "V10",
        equal_queue_shares,
        {**FIXED, "namespaces": 1, "queue_weight": (1, 3), "minimum": 1},
        "no_overused_queue_gets_more",
    ),
    ("V11", NO_NAMESPACE_ORDER, {**FIXED, **ONE_QUEUE, "size": (1, 6)}, "turns_follow_namespace_shares"),
]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(("rule", "remove", "sizes", "name"), REMOVALS, ids=[f"{row[0]}-{row[3]}" for row in REMOVALS])
def test_a_property_fails_without_its_rule(rule, remove, sizes, name):
    base = design(**sizes)
    assert violated(explore(base)) == {}
    (doc,) = [claim.doc for claim in base.properties if claim.name == name]
    assert rule in re.findall(r"V\d+", doc)
    remove(new := Variation(base))
    assert name in violated(explore(new))


def test_every_rule_is_removed():
    assert {rule for rule, *_ in REMOVALS} == {f"V{number}" for number in range(1, 12)}


@pytest.mark.slow
def test_a_copy_outside_the_project_holds(tmp_path):
    copy = shutil.copy(inspect.getfile(inspect.unwrap(design)), tmp_path / "mine.py")
    verdict = explore(load_spec(str(copy)))
    assert verdict.outcome is Outcome.HOLDS
    assert verdict.coverage.distinct_states == explore(design()).coverage.distinct_states


@pytest.mark.parametrize(
    ("sizes", "message"),
    [({"queues": 3}, "queues must be 1 or 2"), ({"size": (1, 2)}, "size must be one integer, or 4 integers, found 2")],
)
def test_invalid_sizes(sizes, message):
    with pytest.raises(ValueError, match=message):
        design(**sizes)

"""A limit can make an answer unknown, but never changes it. Without a proof or a complete search, it is "Probably"."""

import itertools
import math
from dataclasses import replace
from random import Random

import pytest

import gangproof
from gangproof.analysis.diagnosis import Outlook, prospects
from gangproof.analysis.profiles.registry import default_policy
from gangproof.analysis.verification import Question, Verdict, verifier, verify
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget
from tests.gangproof.analysis.test_verdicts import cluster, gang, with_pods
from tests.helpers.gangproof.false_answers import search_of
from tests.helpers.gangproof.small_clusters import evicting_snapshot, snapshot
from tests.helpers.samples import example_count

pytestmark = pytest.mark.extended


def answers(found):
    analysis = Analysis(found, default_policy(found))
    verdicts = verify(found, analysis=analysis, time_limit=1000).results
    outlooks = prospects(found, analysis.policy, analysis=analysis, time_limit=1000)
    return (
        {each.question: each.verdict.value for each in verdicts}
        | dict.fromkeys(outlooks.placement.admitted, "starts")
        | {each.gang: each.outlook.value for each in outlooks.pending}
    )


def stop_at_every_check(found, monkeypatch, stride=1):
    """The time ends at one check: for the budget that is in use, or for all that follow too."""
    checks, stop, is_final, expired = itertools.count(), math.inf, False, set()

    def seconds_left(budget):
        if math.isinf(budget._seconds):
            return math.inf
        if (number := next(checks)) == stop or (is_final and number > stop):
            expired.add(budget._deadline)
        return 0.0 if budget._deadline in expired else 1000.0

    monkeypatch.setattr(Budget, "seconds_left", property(seconds_left))
    expected, count = answers(found), next(checks)
    for stop, is_final in itertools.product(range(0, count, stride), (False, True)):
        checks = itertools.count()
        limited = answers(found)
        assert limited.keys() == expected.keys()
        assert all(limited[name] in (answer, "unknown") for name, answer in expected.items()), (stop, is_final, limited)
    return count


@pytest.mark.slow
@pytest.mark.parametrize(("system", "seed"), [("yunikorn", 4), ("volcano", 4), ("kubernetes", 14)])
def test_stopping_at_any_check_changes_no_answer(system, seed, monkeypatch):
    assert stop_at_every_check(snapshot(system, Random(seed).choice), monkeypatch)


@pytest.mark.extended(cases=1)
@pytest.mark.timeout(1800)
@pytest.mark.parametrize("system", ["yunikorn", "volcano", "kubernetes"])
def test_stopping_changes_no_answer_on_more_clusters(system, monkeypatch):
    for seed in range(example_count(1, full=12)):
        draw = evicting_snapshot if seed % 4 == 3 and system != "yunikorn" else snapshot
        found = draw(system, Random(seed).choice, operators=seed % 3 == 2)
        with monkeypatch.context() as patch:
            count = stop_at_every_check(found, patch, stride=10**9)
        with monkeypatch.context() as patch:
            stop_at_every_check(found, patch, stride=1 + count // 8)


def test_a_policy_without_a_proof_gets_only_a_likely_outlook_on_a_large_cluster():
    found = cluster("", [1] * 15, *[gang(1)] * 15, gang(15))
    found = with_pods(found, {f"g{i}": [i] for i in range(15)})
    (pending,) = gangproof.to_json(report := gangproof.explain_pending(found, policy="first-fit"))["pending"]
    assert (pending["outlook"], pending["likely"], pending["is_sampled"]) == ("unknown", "wait", True)
    assert pending["orders_tried"] > 1
    assert not report.is_decided
    small = replace(found, running=found.running[:3], statuses=(*found.statuses[:3], *found.statuses[15:]))
    (pending,) = gangproof.explain_pending(small, policy="first-fit").pending
    assert (pending.outlook, pending.likely, pending.is_sampled) == (Outlook.WAIT, None, False)


def test_a_search_that_stops_early_is_only_likely_to_hold():
    found = snapshot("yunikorn", Random(10).choice)
    (complete, *_), (cut, *_) = verify(found).results, verify(found, max_states=40).results
    assert (complete.verdict, complete.likely) == (Verdict.HOLDS, None)
    assert (cut.verdict, cut.likely) in ((Verdict.UNKNOWN, Verdict.HOLDS), (Verdict.HOLDS, None))


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(("system", "seed"), [("yunikorn", 30), ("kubernetes", 15)])
def test_a_question_that_timed_out_is_answered_once_another_completes_its_search(system, seed, monkeypatch):
    found, budgets = search_of(system, "plain", seed).cluster, []
    expected = [each.verdict for each in verify(found).results]

    def first_has_no_time(seconds, states):
        budgets.append(Budget(seconds if budgets else 0, states))
        return budgets[-1]

    monkeypatch.setattr(verifier, "Budget", first_has_no_time)
    alone = verify(found, questions=[Question.DEADLOCK, Question.QUOTA])
    assert (alone.results[0].verdict, alone.timed_out) == (Verdict.UNKNOWN, (Question.DEADLOCK,))
    budgets.clear()
    together = verify(found)
    assert ([each.verdict for each in together.results], together.timed_out) == (expected, ())

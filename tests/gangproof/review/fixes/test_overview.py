"""What the page and the terminal put first."""

from dataclasses import replace

import pytest

import gangproof
from gangproof.analysis.verification import Question, Verdict
from gangproof.cli import main
from gangproof.output.text import to_text
from gangproof.placements.wording.placement import caveat_lines
from gangproof.placements.wording.reasons import cause_sentence
from gangproof.review.actions import actions
from gangproof.review.build import review, with_fixes
from gangproof.review.deadlock import deadlock_of
from gangproof.review.effects import doubt_list
from gangproof.review.fixes.report import describe, fix_lines
from gangproof.review.fixes.results import Fix, Fixes, Harm, Problem
from gangproof.review.overview import pools, queue_bars
from gangproof.review.problems import problems, remedies
from reference.cluster import Caveat, Reason, ReasonCode
from reference.cluster.amounts import exact, show
from reference.cluster.reasons import CaveatCode
from tests.helpers.gangproof.answers import printed, review_text
from tests.helpers.gangproof.fix_objects import kueue_job, kueue_queues, node, saved, volcano_job, volcano_queue
from tests.helpers.paths import ROOT

pytestmark = pytest.mark.extended

STUCK = ROOT / "examples" / "stuck-gangs"


def test_a_deadlock_costs_what_it_holds_and_what_it_would_use():
    found = review(STUCK)
    (action,) = actions(found)
    assert (action.gangs, action.resource, action.idle) == (("speech", "vision"), "nvidia.com/gpu", 6000)
    bars = queue_bars(found.subject.question)
    assert [(each.name, each.depth, each.used) for each in bars] == [
        ("ml", 0, 66.7),
        ("speech", 1, 33.3),
        ("vision", 1, 33.3),
    ]
    assert sum(len(each.cells) for each in pools(found.subject.question)) == len(found.subject.question.nodes)


def test_waiting_in_turn_is_nothing_to_act_on(tmp_path):
    found = review(saved(tmp_path, [node(2), *kueue_queues(2), kueue_job("x", 2), kueue_job("y", 2)]))
    assert (len(found.waiting), list(actions(found))) == (1, [])


def test_the_report_of_many_gangs_fits_one_screen(tmp_path):
    jobs = [volcano_job(f"job-with-a-long-name-{i}", 2 + 3 * (i % 2), cpu=1 + i % 3) for i in range(24)]
    lines = review_text(review(saved(tmp_path, [node(4), volcano_queue("default"), *jobs]))).splitlines()
    assert (len(lines) <= 45, max(map(len, lines)) <= 80) == (True, True)


def test_a_long_problem_is_wrapped_and_not_cut(tmp_path):
    jobs = [volcano_job(f"job-with-a-{'very-' * 7}long-name-{i}", 5, queue="q" * 60) for i in range(24)]
    found = review(saved(tmp_path, [node(4), volcano_queue("q" * 60), *jobs]))
    first = next(actions(found))
    assert first.evidence[0] in " ".join(review_text(found).split())


@pytest.mark.slow
def test_a_deadlock_is_one_problem_with_one_fix():
    found = with_fixes(review(STUCK), quick=True)
    (problem,) = problems(found)
    assert problem.questions == [Question.DEADLOCK, Question.NEVER_STARTS]
    assert [(each.gang, each.pods, each.minimum) for each in problem.deadlock.members] == [
        ("speech", 2, 3),
        ("vision", 2, 3),
    ]
    (remedy,) = remedies([problem], found.fixes)
    assert review_text(found).count("Verified") == len(remedy.numbers) == 1
    assert review_text(found, verbose=True).startswith(review_text(found).rpartition("\n\n")[0])


@pytest.mark.slow
def test_the_first_example_fits_one_screen(tmp_path, capsys, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with pytest.raises(SystemExit):
        main(["review", str(STUCK.with_name("spark-gangs"))])
    lines = capsys.readouterr().out.splitlines()
    assert (10 < len(lines) <= 40, max(map(len, lines)) <= 80) == (True, True)


def test_gangs_that_start_and_then_fail_are_one_problem():
    found = review(STUCK)
    failing = tuple(Caveat.of(CaveatCode.POD_LOSS, f"job-{i} fails", f"job-{i}") for i in range(11))
    found = replace(found, caveats=failing)
    assert (len(problems(found)[-1].gangs), "note" in review_text(found)) == (11, False)


def test_the_summary_of_pending_gangs_fits_one_screen_and_verbose_has_all(tmp_path):
    names = [f"team{i:02}" for i in range(30)]
    queues = [volcano_queue(name, capability={"cpu": "1"}) for name in names]
    jobs = [volcano_job(name, 2, queue=name) for name in names]
    report = gangproof.explain_pending(saved(tmp_path, [node(4), *queues, *jobs]))
    short, full = printed(report), printed(report, verbose=True)
    assert len(short.splitlines()) <= 40 < len(full.splitlines())
    assert all(f"/{name}" in full for name in names)
    assert f"({sum(f'/{name}' not in short for name in names)} gangs)" in " ".join(short.split())


@pytest.mark.slow
def test_what_if_does_not_blame_a_change_for_a_loss_that_exists_without_it():
    result = gangproof.what_if(STUCK.with_name("spark-gangs"), add_nodes={"worker-1": 1})
    assert result.lost_anyway == result.may_be_lost == ("churn-features", "nightly-etl")
    assert "with or without the change" in " ".join(printed(result).split())


def test_what_if_gives_a_shared_cause_once():
    result = gangproof.what_if(STUCK, gangs=["speech", "vision"])
    short, full = (" ".join(printed(result, verbose=each).split()) for each in (False, True))
    assert [cause_sentence(each.diagnosis.reason) in short for each in result.gangs] == [True, False]
    assert all(
        cause_sentence(each.diagnosis.reason) in full and each.diagnosis.advice in short for each in result.gangs
    )


def test_what_if_counts_the_gangs_that_change_alike(tmp_path):
    jobs = [volcano_job(f"job{i}", 1) for i in range(6)]
    result = gangproof.what_if(saved(tmp_path, [node(8, "big"), node(1, "small"), *jobs]), drain=["big"])
    texts = (" ".join(printed(result, verbose=each).split()) for each in (False, True))
    assert [text.count("admitted -> pending") for text in texts] == [1, 5]


def test_a_deadlock_accounts_for_the_quota_that_other_work_takes():
    check = review(STUCK).checks[0]
    (violation,) = check.result.violations
    assert "other work" not in deadlock_of(violation, check.cluster).limit
    reasons = {gang: Reason(e, e.code, **{**e.details, "limit": 7000}) for gang, e in violation.reasons.items()}
    assert "other work takes 3 GPUs" in deadlock_of(replace(violation, reasons=reasons), check.cluster).limit


def test_a_hopeless_wait_is_said_once():
    text = " ".join(review_text(review(STUCK.with_name("predicate-cache"))).split())
    assert text.count("even after all other") == 1


def test_gangs_that_start_in_the_likeliest_order_share_one_item():
    report, reason = gangproof.explain_pending(STUCK), Reason("others compete", ReasonCode.QUEUE_ORDER)
    pending = tuple(replace(each, reason=reason, starts_in_likeliest_order=True) for each in report.pending)
    assert (len(pending), printed(replace(report, pending=pending)).count(reason)) == (2, 1)


def test_caveats_that_differ_only_in_the_name_share_a_line():
    caveats = [Caveat("x", f"what {name} does is assumed", name) for name in "ab"]
    first, second = caveat_lines([*caveats, Caveat("x", "what d does is assumed", "c")])
    assert (first.startswith("note on a, b:"), second.startswith("note on c:")) == (True, True)


@pytest.mark.slow
def test_a_caution_of_both_sides_is_given_once():
    changed = gangproof.what_if(STUCK, drain=["gpu-2"]).comparison
    before, after = replace(changed.before, cautions=("old",)), replace(changed.after, cautions=("old", "new"))
    lines = to_text([doubt_list(replace(changed, before=before, after=after))]).splitlines()
    assert {"caution, before and after: old", "caution, after: new"} <= set(lines)


def test_queues_are_drawn_in_cpus_if_no_work_asks_for_a_gpu():
    bars = queue_bars(gangproof.load(STUCK.with_name("spark-gangs")).cluster)
    assert [each.name for each in bars if each.waiting] == ["spark", "pipelines", "retention"]


def test_harm_comes_before_the_gains_and_a_shared_fix_is_not_denied():
    verdicts = tuple((q, Verdict.VIOLATED, Verdict.HOLDS) for q in (Question.DEADLOCK, Question.NEVER_STARTS))
    fix = Fix(("raise the quota",), (), ("loser",), verdicts, "", (), harms=(("loser", Harm.EVICTED),))
    described = describe(fix)
    assert described.index("quota") < described.index("loser can then be evicted") < described.index("Verified")
    text = "\n".join(
        fix_lines(Fixes((Problem(Question.NEVER_STARTS, ("a",)), Problem(Question.DEADLOCK, ("a",), (fix,)))))
    )
    assert ("No fix" in text, text.count("Fix for")) == (False, 1)


def test_long_amounts_are_rounded_for_people_and_not_for_patches():
    amount = 42929274 * 2**20
    assert (show("memory", amount), exact("memory", amount), show("memory", 2**33)) == ("40.94Ti", "42929274Mi", "8Gi")


@pytest.mark.parametrize(("gains", "partial"), [(("default/a",), {1}), (("default/a", "default/b"), set())])
def test_a_fix_for_some_gangs_of_a_problem_is_partial(tmp_path, gains, partial):
    objects = [node(8), volcano_queue("q", capability={"cpu": 2}), volcano_job("a", 3, "q"), volcano_job("b", 4, "q")]
    fixes = Fixes((Problem(None, ("default/a",), (Fix(("raise it",), gains, (), (), "", ()),)),))
    (remedy,) = remedies(problems(review(saved(tmp_path, objects))), fixes)
    assert (remedy.numbers, remedy.partial) == ([1], partial)
    assert (remedy.label != replace(remedy, partial=set()).label) == bool(partial)

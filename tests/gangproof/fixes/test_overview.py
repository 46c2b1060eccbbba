"""What the page and the terminal put first."""

from pathlib import Path

from fix_objects import kueue_job, kueue_queues, node, saved, volcano_job, volcano_queue

from gangproof.review import review
from gangproof.review.actions import actions
from gangproof.review.overview import pools, queue_bars
from gangproof.review.terminal import review_text
from reference.cluster.amounts import exact, show

STUCK = Path(__file__).resolve().parents[3] / "examples" / "stuck-gangs"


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


def test_the_report_of_many_gangs_fits_two_screens(tmp_path):
    jobs = [volcano_job(f"job-with-a-long-name-{i}", 2 + 3 * (i % 2), cpu=1 + i % 3) for i in range(24)]
    lines = review_text(review(saved(tmp_path, [node(4), volcano_queue("default"), *jobs]))).splitlines()
    assert (len(lines) <= 64, max(map(len, lines)) <= 80) == (True, True)


def test_a_long_problem_is_wrapped_and_not_cut(tmp_path):
    jobs = [volcano_job(f"job-with-a-{'very-' * 8}long-name-{i}", 5, queue="q" * 60) for i in range(24)]
    found = review(saved(tmp_path, [node(4), volcano_queue("q" * 60), *jobs]))
    first = next(actions(found))
    assert first.evidence[0] in " ".join(review_text(found).partition("What to act on:")[2].split())


def test_long_amounts_are_rounded_for_people_and_not_for_patches():
    amount = 42929274 * 2**20
    assert (show("memory", amount), exact("memory", amount), show("memory", 2**33)) == ("40.94Ti", "42929274Mi", "8Gi")

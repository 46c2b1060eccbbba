"""The first screen tells what is from what may be, and leads to the rest."""

from dataclasses import replace

import pytest

import gangproof
from gangproof.inputs.example import examples
from gangproof.review.build import review
from gangproof.review.problems import problems
from gangproof.review.summary import headline
from tests.helpers.gangproof.answers import printed, review_text
from tests.helpers.gangproof.fix_objects import (
    kueue_job,
    kueue_queues,
    node,
    saved,
    volcano_job,
    volcano_queue,
    yunikorn_conf,
    yunikorn_job,
)


def in_one_line(text):
    return " ".join(text.split())


@pytest.fixture
def example(tmp_path):
    return lambda name: gangproof.example(name, tmp_path / name)


@pytest.fixture
def too_big(tmp_path):
    queue = volcano_queue("team", capability={"cpu": "4"})
    return saved(tmp_path, [node(16), queue, volcano_job("fine", 2, "team"), volcano_job("big", 6, "team")])


def test_pods_that_are_only_predicted_are_told_from_bound_ones(too_big):
    (name,) = gangproof.schedule(too_big).placement.admitted
    assert gangproof.explain_pending(too_big, "big").explanation.placed_first == (name,)
    assert gangproof.explain_pending(too_big, "big", alone=True).explanation.placed_first == ()


def test_a_limit_that_is_too_small_is_given_once(too_big):
    (problem,) = problems(review(too_big))
    assert " ".join(problem.why).count("root.team") == 1


def test_free_room_leaves_out_the_nodes_that_the_gang_may_not_use(tmp_path):
    path = saved(tmp_path, [node(7), node(6, "n2", unschedulable=True), volcano_job("big", 9)])
    capacity = gangproof.explain_pending(path, "big").explanation.blocking[-1]
    assert {"7", "6"} <= set(capacity.text.split())
    assert "13" not in capacity.text


def test_what_if_counts_the_pods_of_a_job_that_starts_in_part(tmp_path):
    base = saved(tmp_path, [node(8), node(8, "n2"), *kueue_queues(20)])
    result = gangproof.what_if(base, submit=[saved(tmp_path, [kueue_job("wide", 3, cpu=5)], "job.json")])
    (gang,) = result.gangs
    assert (gang.starts, gang.pods) == (False, (2, 3))
    assert "2 of its 3" in printed(result)


def test_what_if_does_not_count_placeholders_as_pods(tmp_path):
    path = saved(tmp_path, [node(2), yunikorn_conf({"name": "a"}), yunikorn_job("y", 4)])
    assert gangproof.what_if(path, gangs=["y"]).gangs[0].pods == (0, 4)


def test_a_rejected_gang_is_not_called_pending(tmp_path):
    conf = yunikorn_conf({"name": "a", "resources": {"max": {"vcore": "2"}}})
    report = gangproof.explain_pending(saved(tmp_path, [node(8), conf, yunikorn_job("huge", 3)]), "huge")
    assert report.pending[0].reason.code.value == "rejected"
    assert "pending" not in printed(report)


@pytest.mark.extended
@pytest.mark.parametrize(("name", "in_snapshot"), [("spark-gangs", False), ("stuck-gangs", True)])
def test_a_possible_deadlock_reads_unlike_a_present_one(example, name, in_snapshot):
    deadlock = problems(review(example(name)))[0].deadlock
    assert deadlock.in_snapshot is in_snapshot
    assert deadlock.sentences() != replace(deadlock, in_snapshot=not in_snapshot).sentences()


def test_the_headline_counts_gangs_on_hold_as_waiting(tmp_path):
    found = review(saved(tmp_path, [node(4), volcano_queue("team"), volcano_job("typo", 1, "none-such")]))
    assert len(found.placed.cluster.on_hold()) == 1
    assert "0" not in headline(found, 1)


@pytest.mark.slow
def test_the_caution_of_a_fix_is_behind_verbose(example, tmp_path):
    found = gangproof.review_cluster(example("spark-gangs"), output=tmp_path / "page.html").review
    (caution,) = found.fixes.problems[0].offered[0].cautions
    assert caution not in in_one_line(review_text(found))
    assert "--verbose" in review_text(found)
    assert caution in in_one_line(review_text(found, verbose=True))


def test_verbose_has_the_corrections_that_the_first_screen_omits(example):
    report = gangproof.explain_pending(example("kueue-cohort"), "job-segment")
    short, whole = (in_one_line(printed(report, verbose=each)) for each in (False, True))
    steps = {step for each in report.explanation.corrections for step in each.steps}
    assert all(step in whole for step in steps)
    assert 0 < sum(step in short for step in steps) < len(steps)


def test_schedule_names_the_groups_that_an_admitted_gang_leaves_pending(example):
    assert "serve-1" in printed(gangproof.schedule(example("podgroup-topology")))


@pytest.mark.parametrize("name", examples())
def test_every_example_suggests_a_command_on_its_copy(example, name):
    folder = example(name)
    lines = (folder / "README.md").read_text(encoding="utf-8").replace("`", " ").splitlines()
    assert any("gangproof" in line.split() and str(folder) in line for line in lines)

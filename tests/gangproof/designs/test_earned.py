"""What gangproof has noticed decides the verdict, on every route."""

from xml.etree import ElementTree

import pytest

import gangproof
from gangproof import Between, Outcome, cli
from gangproof.runtime.diagnostic import Diagnostic
from gangproof.testing import assert_holds
from model.language import Machine, Sort, count_, require
from model.results.doubts import ResultCode, earned
from tests.helpers.gangproof import pool as pool_module
from tests.helpers.gangproof.pool import pool

pytestmark = pytest.mark.extended


class Job(Sort):
    """A gang."""


def limited(jobs, admitted, promised):
    """Up to ``admitted`` jobs run. The invariant allows ``promised``, and is missing if that is None."""
    m = Machine("limited")
    m.sort(Job, jobs)
    runs = m.variable("runs", Job, bool, init=False)

    @m.action
    def start(j: Job):
        require(~runs[j], count_(runs[k] for k in Job) < admitted)
        runs[j] = True

    @m.action
    def finish(j: Job):
        require(runs[j])
        runs[j] = False

    if promised is not None:

        @m.always
        def limit_is_kept():  # intended
            return count_(runs[j] for j in Job) <= promised

    return m


def before(jobs: int = 3, limit: int = 1):
    return limited(jobs, limit, limit)


def weakened(jobs: int = 4, limit: int = 1):
    return limited(jobs, limit + 1, limit + 1)


def larger(jobs: int = 4, limit: int = 2):
    return limited(jobs, limit, limit)


def dropped_with_more_jobs(jobs: int = 3, limit: int = 1):
    return limited(jobs, limit, limit if jobs < 4 else None)


def test_only_a_note_leaves_a_green_answer_green():
    for outcome in Outcome:
        assert earned(outcome, [Diagnostic.note(ResultCode.NATIVE_CODE, "the cache is full")]) is outcome
        warning = Diagnostic(ResultCode.NATIVE_CODE, "a warning is a doubt by default")
        assert earned(outcome, [warning]) is (Outcome.UNKNOWN if outcome else outcome)


def test_a_violation_in_a_declared_scope_fails_the_diff_and_its_report(tmp_path):
    report = tmp_path / "report.xml"
    assert cli.run(["diff", f"{pool_module.__file__}:pool", "--new", "slack=1", "--junit", str(report)]) == 1
    assert [case.get("name") for case in ElementTree.parse(report).findall(".//testcase[failure]")] == ["limit_is_kept"]


@pytest.mark.parametrize("values", [{}, {"limit": Between(1, 2)}])
def test_another_default_does_not_hide_a_weaker_statement(values):
    assert gangproof.diff(before, weakened, **values).broke == ("limit_is_kept",)
    assert gangproof.diff(before, larger, **values)


def test_machines_are_built_again_to_compare_their_statements():
    old = gangproof.machine(before)
    assert gangproof.diff(old, gangproof.machine(weakened)).broke == ("limit_is_kept",)
    assert gangproof.diff(old, gangproof.machine(before, limit=2))


def test_a_statement_that_cannot_be_had_at_the_new_values_is_not_passed():
    def few(jobs: int = 3, limit: int = 1):
        if jobs > 3:
            raise ValueError("too many jobs")
        return before(jobs, limit)

    assert gangproof.diff(few, weakened).outcome is Outcome.VACUOUS


def test_a_property_that_is_removed_at_drawn_sizes_counts_as_in_a_plain_diff():
    found = gangproof.diff(before, dropped_with_more_jobs, draws=20)
    assert (found.exit_status, found.disappeared) == (4, ("limit_is_kept",))


def test_an_action_that_the_change_makes_impossible_counts_as_in_check():
    new = gangproof.vary(pool)
    idle = new.scalar("idle", bool, init=False)
    new.replace_write("start", "runs", lambda old: old & idle)

    @new.extend("start")
    def toggle(j):
        idle.next = False

    found = gangproof.diff(pool(), new)
    assert (found.lost_actions, found.outcome) == (("finish",), Outcome.VACUOUS)


def polling(slots: int = 1):
    """Nothing frees a slot, but polling goes on."""
    m = Machine("polling")
    used = m.scalar("used", range(slots + 1), init=0)

    @m.action
    def poll():
        used.next = slots

    return m


def test_a_deadlock_behind_idle_steps_is_green_on_no_route(tmp_path):
    assert gangproof.check(polling).outcome is Outcome.UNKNOWN
    assert gangproof.sweep(polling, {"slots": [1]}, workers=1).exit_status == 3
    for only in ([], ["deadlock_free"]):
        with pytest.raises(AssertionError, match="changes nothing"):
            assert_holds(polling, only=only)
    report = tmp_path / "report.xml"
    assert cli.run(["check", f"{__file__}:polling", "--junit", str(report)]) == 3
    assert ElementTree.parse(report).getroot().get("errors") == "1"


def test_a_crash_at_a_drawn_set_is_not_passed():
    def with_a_short_table(jobs: int = 2):
        limit = [1, 1, 1][jobs]
        return limited(jobs, limit, limit)

    assert gangproof.check(with_a_short_table)
    assert gangproof.check(with_a_short_table, draws=10).outcome is Outcome.UNKNOWN
    assert gangproof.diff(with_a_short_table, with_a_short_table, draws=10).outcome is Outcome.UNKNOWN


def test_a_page_leads_with_the_chosen_property(tmp_path):
    def with_a_goal(**sizes):
        new = gangproof.vary(pool, **sizes)

        @new.sometimes
        def both_run():
            return count_(new.state.runs[j] for j in new.state.Job) == 2

        return new

    page = tmp_path / "page.html"
    for answer in (gangproof.check, gangproof.diff):
        answer(with_a_goal, jobs=2, html=page)
        without = page.read_text().count("start(job2)")
        answer(with_a_goal, jobs=2, html=page, html_for="both_run")
        assert page.read_text().count("start(job2)") > without

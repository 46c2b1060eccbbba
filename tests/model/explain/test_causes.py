"""An answer follows a blocked step to its cause, and for a variation it is about the change."""

import re

import pytest

import gangproof
from gangproof.cli import run as command
from gangproof.output.text import to_text
from model.language import (
    Machine,
    Sort,
    after,
    all_,
    argmin,
    implies,
    in_order,
    ite,
    let,
    local,
    require,
    sum_,
    then,
    when,
)


class Job(Sort):
    """A job of one pod."""


def flat(text):
    return " ".join(str(text).split())


def told(spec, name, **parameters):
    return flat(gangproof.check(spec, **parameters)[name].trace)


def reclaiming() -> Machine:
    """job3 needs the room of both others. One is protected, and the other has its guarantee."""
    m = Machine("reclaiming")
    m.sort(Job, 3, ordered=True)
    protected = m.constant("protected", Job, [True, False, False])
    size, guarantee = m.constant("size", Job, [1, 2, 3]), m.constant("guarantee", Job, [0, 2, 0])
    runs = m.variable("runs", Job, bool, init=[True, True, False])

    @m.action(must_fire=False)
    def reclaim(j: Job):
        require(~runs[j])
        goes = local(False, over=Job)
        for v in in_order(Job, where=lambda v: runs[v]):
            goes[v] = ~protected[v] & (size[v] > guarantee[v])
        require(enough=sum_(ite(goes[v], size[v], 0) for v in Job) >= size[j])
        runs[j] = True

    return m


def test_a_blocked_cycle_says_why_each_victim_is_spared():
    for text in (told(reclaiming, "deadlock_free"), flat(gangproof.run(reclaiming).why_not("reclaim", "job3"))):
        assert "for job1: nothing changes because protected[job1] is true" in text
        assert "for job2: nothing changes because size[job2] = 2, which is not more than guarantee[job2] = 2" in text


def counting(limit: int = 4) -> Machine:
    """A job counts as admitted, and again as bound."""
    m = Machine("counting")
    m.sort(Job, 2, ordered=True)
    size = m.constant("size", Job, [2, 1])
    admitted = m.variable("admitted", Job, bool, init=[True, False])
    bound = m.variable("bound", Job, bool, init=[True, False])
    failed = m.variable("failed", Job, bool, init=False)
    is_reported = m.scalar("is_reported", bool, init=False)

    def counted():
        return sum_(ite(admitted[k], size[k], 0) + ite(bound[k], size[k], 0) for k in Job)

    @m.action(must_fire=False)
    def admit(j: Job):
        require(~admitted[j], ~failed[j], has_room=counted() + size[j] <= limit)
        admitted[j] = True

    @m.action
    def report(j: Job):
        require(failed[j])
        is_reported.next = True

    @m.action
    def time_out(j: Job):
        require(~admitted[j], ~failed[j], ~m.any_enabled())
        failed[j] = True

    @m.always
    def nothing_is_reported():
        return ~is_reported

    return m


OBSTACLE = (
    "not has_room: counted() + size[job2] = 5, which is more than limit = 4 "
    "counted() = 4, made up of 2 for size[job1] as admitted[job1], 2 for size[job1] as bound[job1]"
)


def test_an_earlier_timeout_names_the_limit_and_the_job_that_counts_twice():
    assert f"meanwhile, admit(job2) cannot happen, because: {OBSTACLE} 2 report(job2)" in told(
        counting, "nothing_is_reported"
    )


def test_every_command_words_a_blocked_guard_alike(capsys):
    spec = f"{__file__}:counting"
    assert f"admit(job2) cannot happen, because: {OBSTACLE}" in flat(gangproof.run(counting).why_not("admit", "job2"))
    for words in (["explain", spec, "--action", "admit(job2)"], ["diff", spec, spec, "--old", "limit=5", "--verbose"]):
        command(words)
        assert OBSTACLE in flat(capsys.readouterr().out).rpartition("admit(job2) ")[2], words[0]


def flipping(can_stop: bool = False) -> Machine:
    m = Machine("flipping")
    side, stopped = m.scalar("side", bool, init=False), m.scalar("stopped", bool, init=False)

    @m.action
    def flip():
        require(~stopped)
        side.next = ~side

    @m.action(must_fire=False)
    def stop():
        require(can_stop, side)
        stopped.next = True

    @m.finitely_often(fairness=[])
    def ends():
        return flip

    return m


def test_a_loop_is_forced_only_if_no_step_leaves_it():
    assert "No step can leave the loop." in told(flipping, "ends", can_stop=False)
    assert "stop() could leave the loop" in told(flipping, "ends", can_stop=True)


def ladder(length: int = 60) -> Machine:
    """Two actions take turns, in a run that is long enough to be folded."""
    m = Machine("ladder")
    place, spent = m.scalar("place", range(length + 1), init=0), m.scalar("spent", range(2), init=0)

    @m.action
    def even():
        """Climb, and forget the cost."""
        require(place % 2 == 0, below_top=place < length)
        place.next += 1
        spent.next = 0

    @m.action
    def odd():
        require(place % 2 == 1, below_top=place < length - 1)
        spent.next = ite(place == 9, 1, spent)
        place.next += 1

    @m.always
    def top_is_free():
        return (place < length - 1) | (spent == 0)

    @m.always
    def stays_below():
        return place < length

    return m


def rows_of(machine, name):
    return {row.first: row for row in gangproof.check(machine)[name].trace.story.rows if row.first == row.last}


def test_a_fold_keeps_the_step_in_which_a_dropped_write_matters():
    row = rows_of(gangproof.vary(ladder).drop_write("even", "spent"), "top_is_free")[11]
    assert (row.title, row.doc) == ("even() [changed]", "")
    assert [note.text for note in row.notes] == ["without the change, spent would be 0, not 1"]


def test_a_dropped_guard_says_that_it_would_have_blocked_the_step():
    text = told(gangproof.vary(ladder).drop_guard("odd", "below_top"), "stays_below")
    assert "could not happen, because: not below_top: place = 59, which is not less than length - 1 = 59" in text


@pytest.mark.extended
def test_a_fold_keeps_a_new_step_and_a_loop_shows_one_without_effect():
    new = gangproof.vary(ladder)
    s, debt = new.state, new.scalar("debt", range(10), init=0)
    new.add_guard("odd", lambda: (s.place != 5) | (debt > 0))

    @new.action
    def borrow():
        require(s.place == 5, debt == 0)
        debt.next += s.place - 2

    @new.action
    def repay():
        require(s.place == 59)
        debt.next = ite(debt > 2, debt, 0)

    @new.leads_to(fairness=[new.progress()])
    def is_repaid():
        return debt > 0, debt == 0

    row = rows_of(new, "is_repaid")[6]
    assert row.title == "borrow() [new]"
    assert row.notes[-1].text == "debt += place - 2, which is 3"
    assert "repay() [new] can happen, but changes nothing: because debt = 3, which is more than 2" in told(
        new, "is_repaid"
    )


def test_of_a_replaced_helper_only_the_added_condition_is_marked():
    new = gangproof.vary("reservation")
    new.replace_helper("lacks_placeholders", lambda old, a: old(a) & (new.state.reserved(a) < 1))
    run = gangproof.run(new).do("submit", "app1").do("admit").do("launch", "instance1").do("join").do("reserve")
    marks = [run.why_not("reserve", app, "instance1").reasons[0][1].endswith("[changed]") for app in ("app1", "app2")]
    assert marks == [True, False]


@pytest.mark.slow
def test_a_design_rule_is_quoted_only_for_the_unchanged_design():
    sizes = {"queues": "two_leaves", "capacity": 3}
    changed = gangproof.vary("yunikorn", **sizes).drop_guard("complete", "is_clean")
    for result, is_quoted in ((gangproof.check("yunikorn", **sizes), True), (gangproof.check(changed), False)):
        assert ("Design rule Y11" in result.markdown("no_starving_gangs")) == is_quoted
        assert ("Design rule" in str(result)) == is_quoted


@pytest.mark.extended
def test_a_proof_for_any_size_has_the_headline_of_check():
    new = f"{__file__}:crowd"
    assert re.search(r"VIOLATED: nobody_runs\b.* in step 1 ", flat(gangproof.check(new)))
    assert re.search(r"VIOLATED: nobody_runs\b.* in step 1 ", flat(gangproof.prove(new, any_size=True)))


def crowd(jobs: int = 2) -> Machine:
    m = Machine("crowd")
    m.sort(Job, jobs)
    runs = m.variable("runs", Job, bool, init=False)

    @m.action
    def start(j: Job):
        runs[j] = True

    @m.always
    def nobody_runs():
        return all_(~runs[j] for j in Job)

    return m


def wide(limit: int = 7, lines: int = 1) -> Machine:
    m = Machine("wide")
    parts = [m.scalar(f"a_long_name_of_a_counter_{number}", range(2), init=0) for number in range(14)]

    @m.action
    def step():
        for number in range(lines):
            require(sum(parts[1:], parts[0]) < limit + 100 * number)
        parts[0].next = 1

    return m


@pytest.mark.parametrize("lines", [1, 15])
def test_diff_cuts_no_line_before_it_differs(lines):
    text = flat(to_text(gangproof.diff(wide(7, lines), wide(9, lines)).document(verbose=True)))
    assert all(f"counter_13 < {limit} " in text for limit in (7, 9))


def retrying(uses_when: bool = True) -> Machine:
    """A request that is marked as seen is not sent again."""
    m = Machine("retrying")
    seen, sent = m.scalar("seen", bool, init=True), m.scalar("sent", range(2), init=0)

    @m.action
    def retry():
        if uses_when:
            with when(~seen):
                sent.next = 1
        else:
            sent.next = ite(seen, 0, 1)

    @m.eventually(fairness=[m.progress()])
    def is_sent():
        return sent == 1

    @m.step
    def each_step_sends():
        return after(sent == 1)

    return m


@pytest.mark.parametrize("uses_when", [True, False])
@pytest.mark.parametrize("name", ["is_sent", "each_step_sends"])
def test_a_step_without_effect_shows_the_false_condition_and_the_write_behind_it(name, uses_when):
    text = told(retrying, name, uses_when=uses_when)
    assert "it would set sent = 1 only if not seen" in text
    assert "because seen is true" in text or not uses_when


class Queue(Sort):
    """A queue of jobs."""


def queued(least: int = 1) -> Machine:
    m = Machine("queued")
    m.sort(Job, 2)
    m.sort(Queue, 2)
    home, size = m.mapping("queue", Job, Queue, [0, 1]), m.constant("size", Job, [2, 1])
    runs = m.variable("runs", Job, bool, init=True)

    def used(q, counts):
        return sum_(ite(counts(k) & (home[k] == q), size[k], 0) for k in Job)

    def spare():
        return 2 - sum_(ite(runs[k], size[k], 0) for k in Job)

    @m.action(must_fire=False)
    def evict(j: Job):
        require(keeps=used(home[j], lambda k: runs[k]) - size[j] >= least, has_room=spare() >= size[j])
        runs[j] = False

    return m


def test_a_sum_of_one_term_and_a_difference_read_plainly():
    text = flat(gangproof.run(queued).why_not("evict", "job1").reasons)
    assert "= 2, from size[job1]" in text
    assert "spare() = -1, made up of 2, minus 2 for size[job1], minus 1 for size[job2]" in text
    assert "-2 for" not in text


def test_an_expanded_helper_shows_its_argument_and_that_text_selects_the_guard(capsys):
    spec = f"{__file__}:queued"
    command(["diff", spec, spec, "--old", "least=2"])
    in_python = "sum(size[k] for k in Job if runs[k] and (queue[k] == queue[j])) - size[j] >= 1"
    assert f"+ require keeps: {in_python}" in flat(capsys.readouterr().out)
    guard = "sum(ite(runs[k] and (queue[k] == queue[j]), size[k], 0) for k in Job) - size[j] >= 1"
    assert f"require keeps: {guard}" in flat(gangproof.show(queued))
    new = gangproof.vary(queued)
    new.drop_guard("evict", guard)
    assert "keeps" not in str(gangproof.run(new).why_not("evict", "job1"))


def test_a_false_guard_is_quoted_with_the_values_of_its_parameters():
    text = flat(gangproof.explain(counting, action="admit(job2)"))
    assert "= 5, which is more than limit = 4" in text
    assert "is has_room: counted() + size[job2] <= 4)" in text


def circling(escape_from: int = 1) -> Machine:
    """The only loop through ``preempt`` has all three states, and ``finish`` stays among them."""
    m = Machine("circling")
    place = m.scalar("place", range(3), init=0)

    @m.action
    def advance():
        require(place < 2)
        place.next += 1

    @m.action
    def finish():
        require(place == escape_from)
        place.next = 0

    @m.action
    def preempt():
        require(place == 2)
        place.next = 0

    @m.finitely_often(fairness=[])
    def preemption_stops():
        return preempt

    @m.finitely_often(fairness=[])
    def top_is_left():
        return place == 2

    return m


@pytest.mark.parametrize(
    ("name", "escape_from", "is_forced"),
    [
        ("preemption_stops", 1, False),
        ("preemption_stops", 2, False),
        ("top_is_left", 1, False),
        ("top_is_left", 2, True),
    ],
)
def test_a_loop_is_not_forced_if_a_step_among_its_states_avoids_the_event(name, escape_from, is_forced):
    expected = "No step can leave the loop." if is_forced else "finish() could leave the loop"
    assert expected in told(circling, name, escape_from=escape_from)


def giving_up() -> Machine:
    """The small job1 comes closer to preempting than job2, and ``log`` has nothing to do with either."""
    m = Machine("giving_up")
    m.sort(Job, 2)
    size = m.constant("size", Job, [1, 5])
    free, lines = m.scalar("free", range(2), init=0), m.scalar("lines", range(2), init=1)
    runs, has_failed = m.variable("runs", Job, bool, init=False), m.scalar("has_failed", bool, init=False)

    @m.action(must_fire=False)
    def log():
        require(has_space=lines + 1 <= 1)
        lines.next += 1

    @m.action(must_fire=False)
    def preempt(j: Job, victim: Job):
        require(fits=size[j] <= free)
        runs[j] = True

    @m.action
    def give_up(j: Job):
        require(size[j] > 1, ~m.any_enabled(toward=[runs]))
        has_failed.next = True

    @m.always
    def nothing_fails():
        return ~has_failed

    @m.always
    def something_can_run():
        return m.any_enabled(but=[give_up], toward=[runs])

    @m.always
    def large_jobs_can_preempt():
        return all_(implies(size[j] > size[v], m.enabled(preempt, j, v)) for j in Job for v in Job)

    @m.always
    def large_jobs_can_preempt_by_let():
        return all_(implies(size[j] > size[v], let(m.enabled(preempt, j, v))) for j in Job for v in Job)

    return m


def test_the_blocked_call_has_the_arguments_that_enabled_was_given():
    assert "preempt(job2, job1) cannot happen, because: not fits: size[job2] = 5" in told(
        giving_up, "large_jobs_can_preempt"
    )
    assert "preempt(job1" not in told(giving_up, "large_jobs_can_preempt_by_let")


@pytest.mark.parametrize("name", ["nothing_fails", "something_can_run"])
def test_a_step_that_does_not_lead_toward_the_goal_is_no_cause(name):
    text = told(giving_up, name)
    assert "cannot happen, because: not fits" in text
    assert "log()" not in text


def totalling() -> Machine:
    m = Machine("totalling")
    m.sort(Job, 2, ordered=True)
    size, free = m.constant("size", Job, [1, 2]), m.scalar("free", range(6), init=5)
    load, holder = m.variable("load", Job, range(5), init=4), m.element("holder", Job)

    @m.action(must_fire=False)
    def reclaim():
        freed = local(0)
        for v in in_order(Job, key=lambda v: load[v]):
            with when(size[v] < free):
                freed.next += size[v]
        require(freed >= free)
        free.next = 0

    @m.action(must_fire=False)
    def move(j: Job, k: Job):
        require(j != k)
        free.next -= 2
        then()
        require(free >= 4)

    @m.action(must_fire=False)
    def unload():
        require(~holder.is_none(), load[holder] > 3)
        load[holder] -= 1

    return m


def test_a_pass_that_adds_to_a_local_total_changes_something():
    lines = [text for _, text in gangproof.run(totalling).why_not("reclaim").reasons]
    assert [line for line in lines if line.startswith("for ")] == ["for job1: freed = 1", "for job2: freed = 3"]


def test_a_cell_whose_index_is_none_has_no_value():
    assert "load[holder] > 3 has no value" in flat(gangproof.run(totalling).why_not("unload"))


def test_the_json_of_a_guard_compares_elements_by_name_and_values_after_then():
    guards = gangproof.explain(totalling, action="move(job2, job2)").enabling.to_json()["guards"]
    assert [guard["compared"] for guard in guards] == ["job2 != job2", "3 >= 4"]


def sharing() -> Machine:
    """The first pass makes the keys tie, and ``work`` is blocked before and after it for different reasons."""
    m = Machine("sharing")
    m.sort(Job, 2, ordered=True)
    used = m.variable("used", Job, range(5), init=[0, 1])

    @m.action(must_fire=False)
    def work(j: Job):
        require(has_enough=used[j] >= 2, has_room=sum_(used[k] for k in Job) <= 2)
        used[j] = 0

    @m.action
    def cycle():
        require(all_(used[j] < 2 for j in Job))
        for _ in in_order(range(2)):
            used[let(argmin(Job, lambda j: used[j]))] += 1
        require(~m.enabled(work))

    @m.always
    def all_use_little():
        return all_(used[j] < 2 for j in Job)

    return m


def test_what_a_step_has_written_is_not_explained_by_the_state_before_it():
    text = told(sharing, "all_use_little")
    assert "after a tie in used (both 1)" in text
    assert "has not changed yet" not in text
    assert "has_enough" not in text

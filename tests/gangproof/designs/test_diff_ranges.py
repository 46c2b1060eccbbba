"""`diff` with ranges: what a change heals, breaks and costs."""

import enum
import html
import json
import re
import shlex
from collections import Counter

import pytest
from markdown_it import MarkdownIt

import gangproof
from gangproof import Between, Outcome, cli
from gangproof.runtime.errors import UsageError
from model.difference.over_ranges import survey
from model.language import Machine, Sort, after, all_, choose, implies, ite, require, sum_
from model.parameters.ranges import census, rows

pytestmark = pytest.mark.extended

BOX = {"size": Between(1, 3), "quota": Between(1, 4)}
SETS = [(first, second, quota) for first in (1, 2, 3) for second in (1, 2, 3) for quota in (1, 2, 3, 4)]


class Job(Sort):
    pass


Rule = enum.Enum("Rule", ["right", "strict", "lax", "cautious", "rejecting", "refusing"])


def pool(jobs: int = 2, size: int | tuple[int, ...] = 2, quota: int = 3, rule: Rule = Rule.right) -> Machine:
    """A job is accepted if it fits the quota alone, and starts if it fits beside the others."""
    if rule is Rule.refusing and quota in (size if isinstance(size, tuple) else (size,)):
        raise ValueError("a job needs the whole quota")
    m = Machine("pool")
    m.sort(Job, jobs)
    need = m.constant("size", Job, size)
    phase = m.variable("phase", Job, range(4), init=0)  # new, accepted, running, ended
    spare = {Rule.right: 0, Rule.lax: -1, Rule.cautious: 0}.get(rule, 1)

    def used():
        return sum_(ite(phase[k] == 2, need[k], 0) for k in Job)

    @m.action
    def submit(j: Job):
        require(phase[j] == 0)
        phase[j] = ite(need[j] + int(rule is Rule.rejecting) <= quota, 1, 3)

    @m.action
    def start(j: Job):
        require(phase[j] == 1, fits=used() + need[j] + spare <= quota)
        if rule is Rule.cautious:
            require(used() == 0)
        phase[j] = 2

    @m.action
    def finish(j: Job):
        require(phase[j] == 2)
        phase[j] = 3

    @m.terminal
    def ended():
        return all_(phase[j] == 3 for j in Job)

    @m.always
    def within_quota():
        return used() <= quota

    @m.leads_to(fairness=[m.progress(but=[submit])])
    def starts(j: Job):
        return phase[j] == 1, phase[j] == 2

    return m


def changed(old, new, **options):
    return gangproof.diff(pool, old_parameters={"rule": old}, new_parameters={"rule": new}, **{**BOX, **options})


def counts(found, name):
    return {kind: count for kind, count in found.ranges.changes[name].items() if count}


STUCK = sum(quota in sizes for *sizes, quota in SETS)
OVERFULL = sum(max(sizes) <= quota == sum(sizes) - 1 for *sizes, quota in SETS)


def test_a_right_repair_heals_and_costs_nothing():
    found = changed("strict", "right")
    assert (found.outcome, found.label, set(found.healed)) == (Outcome.HOLDS, "HOLDS", {"starts", "deadlock_free"})
    assert counts(found, "starts") == {"healed": STUCK}
    assert (found.ranges.sound, found.ranges.loses_run) == (len(SETS) - STUCK, 0)


def test_a_repair_that_breaks_another_property_is_told_at_the_nearest_set():
    found = changed("strict", "lax")
    assert (found.outcome, found.broke) == (Outcome.VIOLATED, ("within_quota",))
    assert counts(found, "within_quota") == {"broke": OVERFULL}
    assert found.part_with(found["within_quota"].new).place.scope.parameters == {"size": (2, 2), "quota": 3}


def test_a_repair_that_turns_the_waiting_jobs_away_is_not_called_a_success():
    found = changed("strict", "rejecting")
    none_accepted = sum(min(sizes) == quota for *sizes, quota in SETS)
    assert counts(found, "starts") == {"healed": STUCK, "hollow": STUCK, "became_vacuous": none_accepted}
    assert found.label == "NO WORSE"
    assert "no longer tested" in found.reason
    assert "trigger" in changed("strict", "rejecting", size=(1, 3), quota=3).reason


def test_sets_that_only_the_new_spec_rejects_have_not_healed():
    found = changed("strict", "refusing")
    assert (found.healed, found.ranges.only_old, found.label) == ((), STUCK, "NO WORSE")
    assert counts(found, "starts") == {"rejected": STUCK}
    assert found.ranges.covered.searched == len(SETS) - STUCK


def test_a_fault_in_a_set_that_only_the_old_spec_rejects_is_a_violation():
    found = changed("refusing", "strict")
    assert (found.outcome, found.ranges.only_new) == (Outcome.VIOLATED, STUCK)
    assert counts(found, "starts") == {"admitted": STUCK}
    assert found["starts"].new.trace is not None
    assert "only the old spec rejects" in " ".join(str(found).split())


@pytest.mark.slow
def test_a_cost_is_counted_and_leaves_the_verdict():
    found = changed("right", "cautious")
    assert found.outcome is Outcome.HOLDS
    assert found.ranges.loses_run == sum(sum(sizes) <= quota for *sizes, quota in SETS)
    nothing_starts = sum(min(sizes) == quota for *sizes, quota in SETS)
    assert changed("right", "rejecting").ranges.loses_action == {"start": nothing_starts, "finish": nothing_starts}


def test_a_restatement_counts_although_it_is_the_same_text_at_the_defaults():
    def fixed_limit(**sizes):
        new = gangproof.vary(pool, rule="lax", **sizes).remove("within_quota")

        @new.always
        def within_quota():
            return new.state.used() <= 3 + (sizes.get("quota", 3) - 3) * 2

        return new

    found = gangproof.diff(fixed_limit, size=Between(1, 3), quota=Between(3, 4))
    at_four = sum(quota == 4 == sum(sizes) - 1 for *sizes, quota in SETS)
    assert counts(found, "within_quota")["only_as_restated"] == at_four


@pytest.mark.slow
def test_the_lengths_follow_a_size_with_a_range():
    found = changed("strict", "right", jobs=Between(1, 2))
    assert found.ranges.covered.sets == 3 * 4 + len(SETS)
    assert counts(found, "starts") == {"healed": 3 + STUCK}


@pytest.mark.slow
def test_a_range_may_be_for_one_side():
    found = gangproof.diff(pool, new_parameters={"quota": Between(1, 8)}, rule="strict")
    assert counts(found, "starts") == {"broke": 1, "became_vacuous": 1}
    assert found.ranges.one_sided == {"quota": "new"}
    with pytest.raises(UsageError, match="different range"):
        gangproof.diff(pool, old_parameters={"quota": Between(1, 2)}, new_parameters={"quota": Between(1, 8)})


@pytest.mark.slow
def test_only_leaves_out_a_broken_property():
    found = changed("strict", "lax", only="starts")
    assert (found.outcome, "within_quota" in found.ranges.changes) == (Outcome.HOLDS, False)


@pytest.mark.slow
@pytest.mark.parametrize("rule", ["sum(size) != quota + 1", lambda size, quota: sum(size) != quota + 1])
def test_an_assumption_leaves_out_the_same_sets_on_both_sides(rule):
    found = changed("strict", "lax", assume=rule)
    excluded = sum(sum(sizes) == quota + 1 for *sizes, quota in SETS)
    assert (found.outcome, found.ranges.only_old, found.ranges.only_new) == (Outcome.HOLDS, 0, 0)
    assert found.ranges.covered.searched == len(SETS) - excluded
    assert gangproof.to_json(found)["ranges"]["excluded"] == {"sets": excluded, "faulty": {"within_quota": OVERFULL}}
    assert "sum(size) != quota + 1" in found.reason


@pytest.mark.parametrize(
    ("options", "cause"),
    [
        ({"assume": "quota > 9"}, "no configuration"),
        ({"assume": "qouta > 1"}, "qouta"),
        ({"scopes": True}, "scopes"),
        ({"refines": True}, "refines"),
    ],
)
def test_bad_input_is_refused(options, cause):
    with pytest.raises(gangproof.UserError, match=cause):
        changed("strict", "right", **options)


@pytest.mark.parametrize("limit", [{"time_limit": 1e-9}, {"max_states": 3}, {"stop": lambda: True}])
def test_a_limit_gives_unknown_and_heals_nothing(limit):
    found = changed("strict", "right", **limit)
    assert (found.outcome, found.healed) == (Outcome.UNKNOWN, ())
    assert found.ranges.covered.searched < len(SETS)
    assert "forbids no run" not in " ".join(str(found).split())


def test_an_action_that_no_set_runs_is_vacuous():
    def with_action(least):
        def spec(**sizes):
            new = gangproof.vary(pool, **sizes)
            s = new.state

            @new.action
            def withdraw(j: Job):
                require(s.phase[j] == 0, s.size[j] >= least, sum_(s.size[k] for k in Job) == least + 1)
                s.phase[j] = 3

            return new

        return spec

    assert gangproof.diff(with_action(3), **BOX).outcome is Outcome.HOLDS
    assert gangproof.diff(with_action(4), **BOX).outcome is Outcome.VACUOUS


def test_only_a_violated_property_can_heal():
    def spec(least: int = 1) -> Machine:
        m = pool()
        s = gangproof.vary(m)

        @s.always
        def large_jobs_fit():
            return all_(implies(s.state.phase[j] == least, s.state.used() <= 2) for j in Job)

        return s

    found = gangproof.diff(spec, old_parameters={"least": 4}, new_parameters={"least": 2})
    assert (found["large_jobs_fit"].old.outcome, found.healed) == (Outcome.VACUOUS, ())


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("most", [3, 30])  # plain diffs, and diagrams
def test_ending_an_event_that_repeated_is_a_right_repair(most):
    def flapping(is_repaired: bool = False, size: int = 1) -> Machine:
        m = Machine("flapping")
        runs = m.scalar("runs", bool, init=False)
        m.sort(Job, 1)
        need = m.constant("size", Job, size)

        @m.action
        def start(j: Job):
            require(~runs)
            runs.next = True

        @m.action
        def evict(j: Job):
            require(runs, need[j] != 2 if is_repaired else True)
            runs.next = False

        @m.terminal
        def settled():
            return runs

        @m.finitely_often(fairness=[])
        def evictions_stop():
            return evict

        return m

    found = gangproof.diff(flapping, new_parameters={"is_repaired": True}, size=Between(1, most))
    assert counts(found, "evictions_stop") == {"healed": 1, "still": most - 1}


@pytest.mark.slow
def test_rows_have_each_set():
    table = changed("strict", "lax").rows()
    assert [(*row["size"], row["quota"]) for row in table] == SETS
    all_fit = sum(sum(sizes) <= quota for *sizes, quota in SETS)
    words = Counter(row["within_quota"] for row in table)
    assert words == {"broke": OVERFULL, "vacuous": all_fit, "holds": len(SETS) - OVERFULL - all_fit}
    table = gangproof.check(pool, rule="strict", **BOX).rows()
    assert [row["starts"] == "violated" for row in table] == [quota in sizes for *sizes, quota in SETS]


@pytest.mark.slow
def test_many_rows_are_a_seeded_uniform_sample_across_sizes(monkeypatch):
    monkeypatch.setattr(rows, "MAX_ROWS", 2_000)
    found = gangproof.check(pool, rule="lax", jobs=Between(1, 2), size=Between(1, 9), quota=Between(1, 60))
    with pytest.warns(UserWarning, match="sample of 5,400 configurations"):
        first, second = found.rows(), found.rows()
    assert first == second
    assert len({(row["size"], row["quota"]) for row in first}) == 2_000
    assert 160 < sum(row["jobs"] == 1 for row in first) < 240
    assert 900 < sum(row["quota"] <= 30 for row in first) < 1_100
    for row in (row for row in first if row["jobs"] == 2):
        assert (row["within_quota"] == "violated") == (max(row["size"]) <= row["quota"] == sum(row["size"]) - 1)


@pytest.mark.slow
def test_the_command_writes_each_format_and_its_advice_repeats_the_run(tmp_path, capsys):
    words = ["diff", f"{__file__}:pool", "size=1..3", "quota=1..2", "--old", "rule=strict", "--new", "rule=lax"]
    page, report = tmp_path / "page.html", tmp_path / "report.xml"
    assert cli.run([*words, "--html", str(page), "--junit", str(report)]) == 1
    repeat = capsys.readouterr().out.partition("To repeat this run:\n")[2].splitlines()[0]
    assert "still violated" in page.read_text()
    assert "within_quota" in report.read_text()
    assert cli.run([*shlex.split(repeat)[1:], "--json"]) == 1
    assert json.loads(capsys.readouterr().out)["ranges"] is None
    assert cli.run([*words, "--trace-format", "markdown"]) == 1
    assert re.search(r"`within_quota` .* in 3 of \d+ configurations", capsys.readouterr().out)


Edit = enum.Enum("Edit", ["none", "rejects", "silent"])
STEPS = {"steps": Between(1, 9), "limit": Between(1, 9)}


def counter(steps: int = 2, limit: int = 3, edit: Edit = Edit.none) -> Machine:
    """Counts up, and then reports. The count must be within the limit by then."""
    if edit is Edit.rejects and steps >= limit:
        raise ValueError("too many steps")
    m = Machine("counter")
    count = m.scalar("count", range(10), init=0)
    is_reported = m.scalar("is_reported", bool, init=False)

    @m.action
    def up():
        require(count < steps)
        count.next = count + 1

    @m.action
    def report():
        require(count == steps, count <= (limit if edit is Edit.silent else 9))
        is_reported.next = True

    @m.terminal
    def ended():
        return count == steps

    @m.always
    def within_limit():
        return implies(is_reported, count <= limit)

    return m


def edited(edit, **options):
    return gangproof.diff(counter, new_parameters={"edit": edit}, **STEPS, **options)


def repeated(found, name=None, **names):
    call = found.text(name).partition("To repeat this run:\n")[2].splitlines()[0]
    return eval(call, {"gangproof": gangproof, **names})  # noqa: S307


def rejecting(**sizes):
    new = gangproof.vary(counter, **sizes)
    if sizes.get("steps", 2) >= sizes.get("limit", 3):
        raise ValueError("too many steps")
    return new


@pytest.mark.slow
def test_rejecting_a_set_that_had_no_fault_is_a_cost_also_for_a_variation_alone():
    for found in (edited("rejects"), gangproof.diff(rejecting, **STEPS)):
        assert (found.ranges.only_old, counts(found, "within_limit")) == (45, {"rejected": 36})
        assert "forbids no run" not in " ".join(str(found).split())
        assert not found.effect.is_none


def test_a_property_whose_premise_no_longer_occurs_is_not_called_a_success():
    found = edited("silent")
    assert (found.label, counts(found, "within_limit")) == (
        "NO WORSE",
        {"healed": 36, "hollow": 36, "became_vacuous": 36},
    )


def test_a_set_that_the_old_spec_rejects_is_repeated_with_check():
    found = gangproof.diff(counter, old_parameters={"edit": "rejects"}, **STEPS)
    assert repeated(found, counter=counter).outcome is Outcome.VIOLATED


def test_the_call_that_repeats_a_run_keeps_a_machine():
    found = gangproof.diff(counter(limit=9), counter, **STEPS)
    assert repeated(found, counter=counter, result=found).broke == ("within_limit",)


@pytest.mark.slow
def test_the_call_that_repeats_a_run_shows_that_property(capsys):
    found = changed("strict", "strict", size=Between(1, 2))
    (other,) = set(found.still_violated) - {found.leading_name}
    repeated(found, other, pool=pool)
    assert f"This run violates {other}" in capsys.readouterr().out


@pytest.mark.slow
def test_an_assumption_on_a_derived_default_leaves_out_the_same_sets_on_both_sides():
    def derived(**sizes):
        return gangproof.vary(counter, **{"limit": sizes.get("steps", 2) - 1, **sizes})

    found = gangproof.diff(counter, derived, steps=Between(1, 9), assume="limit >= 3")
    assert (found.ranges.covered.searched, found.ranges.only_old, found.ranges.only_new) == (6, 0, 0)


def test_only_includes_the_old_statement_of_a_part():
    def declared(is_weak):
        def spec(steps: int = 2, limit: int = 3):
            new = gangproof.vary(counter, steps=steps, limit=9)
            count = new.state.count

            @new.step(part_of="within_limit")
            def stays_below():
                return after(count) >= count if is_weak else (count + limit != 11) | (count + steps != 9)

            return new

        return spec

    found = gangproof.diff(declared(False), declared(True), only="within_limit", **STEPS)
    assert found.ranges.ended_by is None
    assert counts(found, "stays_below") == {"still": 3, "only_as_restated": 3}


def test_a_property_that_disappears_in_only_one_set_is_noticed():
    def spec(steps: int = 2, limit: int = 3, is_new: bool = False):
        new = gangproof.vary(counter, steps=steps, limit=9)
        if (steps != 5) if is_new else (limit == 7):

            @new.always
            def bounded():
                return new.state.count <= steps

        return new

    found = gangproof.diff(spec, new_parameters={"is_new": True}, steps=Between(1, 8), limit=Between(1, 9))
    assert (found.outcome, found.disappeared) == (Outcome.VACUOUS, ("bounded",))


def test_rows_refuse_a_spec_that_has_been_edited(monkeypatch):
    def spec(steps: int = 2, limit: int = 3):
        return counter(steps, limit)

    results = [gangproof.check(spec, **STEPS), gangproof.diff(counter, spec, **STEPS)]
    monkeypatch.setitem(globals(), "counter", lambda steps, limit, earlier=counter: earlier(steps, limit + 1))
    for result in results:
        with pytest.raises(UsageError, match="has changed"):
            result.rows()


@pytest.mark.slow
def test_the_nearest_set_is_found_among_trillions():
    def spec(size: tuple[int, ...] = (300, 20, 400, 7), quota: int = 470, spare: int = 0):
        m = Machine("alone")
        m.sort(Job, 4)
        need = m.constant("size", Job, size)
        is_running = m.variable("is_running", Job, bool, init=False)

        @m.action
        def run(j: Job):
            is_running[j] = need[j] <= quota + spare

        @m.always
        def within_quota():
            return all_(implies(is_running[j], need[j] <= quota) for j in Job)

        return m

    found = gangproof.diff(spec, new_parameters={"spare": 1}, size=Between(1, 550), quota=Between(1, 550))
    assert counts(found, "within_quota") == {"broke": 549 * (550**4 - 549**4)}
    assert found.part_with(found["within_quota"].new).place.scope.parameters == {
        "size": (300, 20, 400, 7),
        "quota": 399,
    }


@pytest.mark.slow
def test_a_size_with_a_range_is_not_called_fixed():
    found = changed("right", "right", jobs=Between(2, 3), size=1, quota=Between(4, 9))
    assert found.ranges.covered.sizes == {}
    assert changed("strict", "right").ranges.covered.sizes == {"Job": 2}


@pytest.mark.slow
def test_a_derived_default_is_not_called_fixed():
    def derived(**sizes):
        return gangproof.vary(counter, **{"limit": sizes.get("steps", 2) + 1, **sizes})

    found = gangproof.diff(derived, steps=Between(4, 8))
    assert found.fixed_parameters(found.old) == found.fixed_parameters(found.new) == {}
    found = gangproof.diff(derived, steps=Between(4, 8), limit=9)
    assert found.fixed_parameters(found.new) == {"limit": 9}


def renamed(is_new, *, last=5, slack=3):
    """The new spec has another variable, so it cannot be checked against the old statements."""

    def spec(limit: int = 7):
        m = Machine("counter")
        count = m.scalar("total" if is_new else "count", range(6), init=0)

        @m.action
        def up():
            require(count < (last if is_new else 4))
            count.next = count + 1

        @m.terminal
        def ended():
            return count >= 4

        @m.always
        def within_limit():
            return implies(count >= limit, count <= (limit + slack if is_new else limit))

        @m.always
        def below_five():
            return count < 5

        return m

    return spec


def test_the_headline_claims_no_healing_if_the_old_statement_was_not_checked():
    found = gangproof.diff(renamed(False), renamed(True), limit=Between(2, 9))
    assert (found.outcome, counts(found, "within_limit")) == (Outcome.VIOLATED, {"healed": 2})
    assert "fixes" not in found.reason
    assert "within_limit" in found.reason


def test_an_unchecked_old_statement_counts_although_it_checks_nothing_at_the_defaults():
    old, new = renamed(False), renamed(True, last=4, slack=1)
    assert gangproof.diff(old, new, limit=3)["within_limit"].outcome is Outcome.VACUOUS
    assert gangproof.diff(old, new, limit=Between(3, 9))["within_limit"].outcome is Outcome.VACUOUS


def test_an_unchecked_old_statement_hides_no_violation_of_the_new_one():
    found = gangproof.diff(renamed(False), renamed(True, last=4, slack=1), limit=Between(1, 9))
    assert (found.outcome, found.still_violated) == (Outcome.VACUOUS, ("within_limit",))
    assert found.part_with(found["within_limit"].new).place.scope.parameters == {"limit": 2}


@pytest.mark.parametrize("limit", [1, Between(1, 2)])
def test_a_statement_that_is_only_weaker_is_not_better(limit):
    def jumps(name, slack):
        def spec(limit: int = 1):
            m = Machine("jumps")
            height = m.scalar(name, range(9), init=0)

            @m.action
            def jump():
                height.next = choose(range(9), "to")

            @m.always
            def stays_low():
                return height <= limit + slack

            return m

        return spec

    found = gangproof.diff(jumps("height", slack=0), jumps("level", slack=2), limit=limit)
    assert (found.outcome, found.better, found["stays_low"].healed_run) == (Outcome.VACUOUS, (), None)
    assert "stays_low" in found.reason


@pytest.mark.extended(only=["True"])
@pytest.mark.parametrize("was_right", [False, True])
def test_a_property_that_fails_in_one_set_does_not_hold_as_restated(was_right):
    def old(steps: int = 4, limit: int = 3):
        new = gangproof.vary(counter, steps=steps, limit=limit)
        if was_right:
            new.add_guard("up", lambda: new.state.count < limit)
        return new

    def weaker(steps: int = 4, limit: int = 3):
        new = gangproof.vary(counter, steps=steps, limit=limit).remove("within_limit")

        @new.always
        def within_limit():
            count = new.state.count
            return (count <= limit) | ((count <= steps) & (count + 10 * limit != 59))

        return new

    found = gangproof.diff(old, weaker, only="within_limit", **STEPS)
    assert not found["within_limit"].holds_only_as_restated
    assert "its own definition" not in found.reason


@pytest.mark.slow
def test_a_size_may_grow_beyond_its_default_beside_a_table():
    ranges = {"jobs": Between(1, 3), "size": Between(1, 2), "quota": Between(2, 3)}
    assert changed("strict", "right", **ranges).ranges.covered.sets == (2 + 4 + 8) * 2
    assert len(gangproof.check(pool, **ranges).rows()) == (2 + 4 + 8) * 2


@pytest.mark.slow
def test_a_comment_shows_the_assumption_as_it_is():
    assumption = "max(size)*2*1 <quota or quota> 9"
    page = MarkdownIt().render(changed("strict", "right", assume=assumption).markdown())
    assert assumption in html.unescape(re.sub("<[^>]*>", "", page))


GRID = {"a": Between(1, 7), "b": Between(1, 7)}


def climber(a: int = 2, b: int = 3, *, has_spare: bool = False, slack: int = 0) -> Machine:
    m = Machine("climber")
    x = m.scalar("x", range(20), init=0)
    spare = m.scalar("spare", bool, init=False) if has_spare else None

    @m.action
    def up():
        require(x < a, x < b + 9)
        x.next = x + 1
        if spare is not None:
            spare.next = True

    @m.action
    def reset():
        require(x <= b)
        x.next = 0

    @m.terminal
    def ended():
        return x >= 1

    @m.always
    def small():
        return x <= a + slack

    return m


def with_spare(a: int = 2, b: int = 3):
    return climber(a, b, has_spare=True)


def looser_in_one_set(a: int = 2, b: int = 3):
    return climber(a, b, slack=(a // 7) * ((8 - b) // 7))


def test_one_set_with_an_unchecked_old_statement_is_found(monkeypatch):
    assert gangproof.diff(with_spare, looser_in_one_set, a=7, b=1).outcome is Outcome.VACUOUS
    assert gangproof.diff(with_spare, looser_in_one_set, **GRID).outcome is Outcome.VACUOUS
    monkeypatch.setattr(survey, "_MAX_SOUGHT", 2)
    assert gangproof.diff(with_spare, looser_in_one_set, **GRID).outcome is Outcome.UNKNOWN


def test_a_new_goal_that_is_trivial_near_the_defaults_is_not_vacuous():
    def with_goal(a: int = 2, b: int = 3):
        new = gangproof.vary(climber, a=a, b=b)

        @new.sometimes
        def ahead():
            return new.state.x >= a - b - 4

        return new

    assert gangproof.diff(with_goal).outcome is Outcome.VACUOUS
    assert gangproof.diff(with_goal, **GRID).outcome is Outcome.HOLDS


def test_a_step_that_few_sets_lose_is_an_effect():
    def guarded(a: int = 2, b: int = 3):
        new = gangproof.vary(climber, a=a, b=b)
        x = new.state.x
        return new.add_guard("reset", lambda: (x > 0) & ((x != 4) | (x != a)))

    assert gangproof.diff(guarded).effect.is_none
    assert not gangproof.diff(guarded, a=Between(1, 9), b=Between(1, 5)).effect.is_none
    assert gangproof.diff(climber, climber, **GRID).effect.is_none


def test_a_likely_slip_does_not_end_the_search_of_a_redefined_property():
    def slipping(a: int = 2, b: int = 3):
        new = gangproof.vary(climber, a=a, b=b)
        x = new.state.x
        x + 1

        @new.always
        def small():
            return x <= 4

        return new

    found = gangproof.diff(slipping, **GRID)
    assert (found.broke, found.ranges.ended_by) == (("small",), None)
    with pytest.warns(UserWarning, match="likely mistake"):
        assert len(found.rows()) == 49


@pytest.mark.slow
def test_excluded_sets_include_those_that_only_the_new_spec_accepts():
    found = gangproof.diff(counter, old_parameters={"edit": "rejects"}, assume="steps < limit and steps > 1", **STEPS)
    excluded = found.ranges.covered.excluded
    assert (excluded.sets, excluded.faulty) == (81 - 28, {"within_limit": 36})


@pytest.mark.slow
def test_the_call_that_repeats_a_run_keeps_the_length_of_a_tuple():
    def by_length(size: int | tuple[int, ...] = 2, rule: Rule = Rule.right):
        return pool(jobs=len(size) if isinstance(size, tuple) else 1, size=size, rule=rule)

    found = gangproof.diff(by_length, new_parameters={"rule": "lax"}, size=(Between(1, 3),) * 3)
    assert repeated(found, by_length=by_length).broke == ("within_quota",)


def test_no_base_is_guessed_for_a_rejected_set_if_the_variation_computes_its_values():
    def variation(steps: int = 2, spare: int = 0):
        if spare == 3:
            raise ValueError("too much")
        return gangproof.vary(counter, steps=steps, limit=3 + spare)

    # At spare=3 the base would have the limit 6, and no fault. With the default limit of 3, it has two.
    found = gangproof.diff(variation, steps=Between(1, 5), spare=Between(0, 3))
    assert (found.ranges.covered.searched, found.ranges.only_old) == (15, 0)
    assert "name both specs" in found.reason


def test_a_goal_that_some_sets_lose_is_in_the_headline():
    def with_goal(**values):
        new = gangproof.vary(counter, limit=9, **values)

        @new.sometimes
        def reports():
            return new.state.is_reported

        return new

    def quiet(**values):
        new = with_goal(**values)
        return new.add_guard("report", lambda: new.state.count == 5)

    found = gangproof.diff(with_goal, quiet, steps=Between(1, 9))
    assert (found.outcome, counts(found, "reports")) == (Outcome.HOLDS, {"became_vacuous": 8})
    assert "reports in 8 configurations" in found.reason


def test_a_remaining_violation_is_kept_beside_an_undecided_set():
    def spec(steps: int = 2, limit: int = 1, is_new: bool = False):
        del is_new  # only its value in the answer matters
        m = counter(steps, limit)
        m.scope("long", "Many steps.", steps=9)
        return m

    for options in ({"steps": Between(2, 9)}, {"scopes": True}):
        found = gangproof.diff(spec, new_parameters={"is_new": True}, max_states=6, **options)
        assert (found.outcome, found.still_violated) == (Outcome.UNKNOWN, ("within_limit",))
        assert found["within_limit"].new.trace is not None


def leaky(size: int = 2, quota: int = 5, slack: int = 1, leak: int = 0) -> Machine:
    """`small` exceeds the quota by the slack. With a leak, so does `large`, but only at one size."""
    m = Machine("leaky")
    used = m.scalar("used", range(20), init=0)

    @m.action
    def small():
        require(used < quota + slack)
        used.next = used + 1

    @m.action
    def large():
        require(used == 0, used + size <= quota + ite(used + size == 7, leak, 0))
        used.next = size

    @m.terminal
    def ended():
        return used > 0

    @m.always
    def within_quota():
        return used <= quota

    return m


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("most_doubtful", [500, 0])
def test_a_property_is_worse_if_it_is_worse_in_one_set(most_doubtful, monkeypatch):
    monkeypatch.setattr(census, "_MAX_DOUBTFUL", most_doubtful)
    box = {"size": Between(1, 9), "quota": Between(1, 9)}
    found = gangproof.diff(leaky, new_parameters={"leak": 1}, **box)
    assert (found.label, found.worse, counts(found, "within_quota")) == (
        "WORSE",
        ("within_quota",),
        {"still": 81, "worse": 1},
    )
    assert found.part_with(found["within_quota"].new).point == {"size": 7, "quota": 6}
    assert found.most_calls["large"] == (0, 1)
    assert gangproof.to_json(found)["ranges"]["costs"]["large"] == {"at": {"size": 7, "quota": 6}, "sets": 1}
    repaired = gangproof.diff(leaky, old_parameters={"leak": 1}, **box)
    assert (repaired.label, repaired.outcome) == ("BETTER", Outcome.HOLDS)


def test_sets_that_nothing_has_proved_no_worse_make_the_answer_unknown(monkeypatch):
    def with_metric(**values):
        new = gangproof.vary(leaky, **values)
        is_seen = new.scalar("is_seen", bool, init=False)

        @new.action
        def look():
            require(~is_seen)
            is_seen.next = True

        return new

    box = {"size": Between(1, 4), "quota": Between(1, 9)}
    monkeypatch.setattr(census, "_DIAGRAMS_SHARE", 1e9)
    assert gangproof.diff(with_metric, **box).outcome is Outcome.HOLDS
    monkeypatch.setattr(census, "_MAX_DOUBTFUL", 10)
    monkeypatch.setattr(census, "_SAMPLE_OF_DOUBTFUL", 2)
    found = gangproof.diff(with_metric, **box)
    assert found.outcome is Outcome.UNKNOWN
    assert 0 < counts(found, "within_quota")["perhaps_worse"] < 36


@pytest.mark.slow
def test_a_report_states_the_options_and_the_assumption(tmp_path):
    rule = "sum(size) != quota + 1"
    words = ["diff", f"{__file__}:pool", "size=1..3", "quota=1..4", "--new", "rule=lax", "--assume", rule]
    assert cli.run([*words, "--junit", str(tmp_path / "a.xml"), "--sarif", str(tmp_path / "a.sarif")]) == 0
    assert shlex.join(words) in (tmp_path / "a.xml").read_text()
    assert rule in json.loads((tmp_path / "a.sarif").read_text())["runs"][0]["properties"]["assumptions"][0]


def test_an_excluded_set_has_a_fault_although_the_old_verdict_is_unknown():
    def climb(is_capped):
        def spec(goal: int = 1):
            m = Machine("climb")
            height = m.scalar("height", range(3), init=0)

            @m.action
            def up():
                require(height < goal, (height < 2) | (not is_capped))
                height.next = height + 1

            @m.terminal
            def rests():
                return height >= 1

            @m.eventually(fairness=[m.progress()])
            def arrives():
                return height == goal

            return m

        return spec

    old, new = climb(is_capped=False), climb(is_capped=True)
    assert gangproof.diff(old, new, goal=3)["arrives"].old.outcome is Outcome.UNKNOWN
    found = gangproof.diff(old, new, goal=Between(1, 3), assume="goal <= 2")
    assert found.ranges.covered.excluded.faulty == {"arrives": 1}


@pytest.mark.extended
def test_a_figure_has_its_falls_and_its_rises():
    def steps(limit: int = 1, is_fixed: bool = False):
        m = Machine("steps")
        done = m.scalar("done", range(6), init=0)
        work = m.cost("work")

        @m.action
        def step():
            require(done < (2 if is_fixed else limit))
            done.next += 1
            work.add(limit)

        @m.terminal
        def is_idle():
            return ~m.any_enabled()

        return m

    found = gangproof.diff(steps, new_parameters={"is_fixed": True}, limit=Between(1, 5))
    figures = gangproof.to_json(found)["directions"]["figures"]
    assert {(f["name"], f["direction"]): (f["sets"], f["old"], f["new"], f["at"]["limit"]) for f in figures} == {
        ("work", "falls"): (3, 25, 10, 5),
        ("work", "rises"): (1, 1, 2, 1),
        ("step", "falls"): (3, 5, 2, 5),
        ("step", "rises"): (1, 1, 2, 1),
    }


@pytest.mark.slow
def test_an_interrupt_of_the_diagrams_leaves_the_sets_that_were_compared_meanwhile(monkeypatch):
    monkeypatch.setattr("model.difference.over_ranges.survey._WORK_BEFORE_SINGLE_SETS", 0)
    searches = set()

    def note(progress):
        searches.add(progress)

    ranges = {"size": Between(1, 9), "quota": Between(1, 40)}
    found = changed("strict", "right", **ranges, progress=note, stop=lambda: len(searches) > 12)
    assert found.ranges.ended_by
    assert 0 < found.ranges.covered.searched < found.ranges.covered.sets
    assert found.exit_status != 0

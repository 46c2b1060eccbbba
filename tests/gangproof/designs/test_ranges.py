"""`check` with ranges covers every set, and means what plain checks of those sets mean together."""

import functools
import itertools
import json
import resource
import shlex
import subprocess
import sys

import pytest

import gangproof
from gangproof import Between, Outcome, UserError
from gangproof.cli import run
from gangproof.designs.verdict_text import finding_text
from gangproof.testing import assert_holds
from model.language import Machine, Sort, all_, by_size, implies, ite, record, require, sum_, when
from model.parameters.ranges import check as range_check
from model.parameters.ranges import deciding
from model.parameters.ranges.circuit import Circuit
from model.parameters.ranges.diagrams import Diagrams
from model.parameters.ranges.program import OpenProgram
from tests.helpers.gangproof.command_line import answer
from tests.helpers.paths import ROOT

pytestmark = pytest.mark.extended

LAWS = str(ROOT / "bench" / "proposals" / "laws_repaired.py")
BORROW = str(ROOT / "bench" / "proposals" / "borrow_repaired.py")


class Job(Sort):
    pass


class Team(Sort):
    pass


def pool(jobs: int = 2, size: int | tuple[int, ...] = 1, quota: int = 3, slack: int = 0, fast: bool = False) -> Machine:
    """With ``slack``, a job may exceed the quota."""
    del fast  # only its value in the answer matters
    m = Machine("pool")
    m.sort(Job, jobs)
    need = m.constant("need", Job, size)
    runs = m.variable("runs", Job, bool, init=False)

    def used():
        return sum_(ite(runs[k], need[k], 0) for k in Job)

    @m.action
    def start(j: Job):
        require(~runs[j], used() + need[j] <= quota + slack)
        runs[j] = True

    @m.action
    def finish(j: Job):
        require(runs[j])
        runs[j] = False

    @m.terminal
    def nothing_fits():
        return ~m.any_enabled()

    @m.always
    def within_quota():
        return used() <= quota

    return m


def with_property(build, condition):
    """``pool``, and the property that ``condition`` of its parameters is true whenever a job runs."""

    @functools.wraps(pool)
    def spec(jobs: int = 2, size: int | tuple[int, ...] = 1, quota: int = 3, slack: int = 0, fast: bool = False):
        del fast  # only its value in the answer matters
        m = gangproof.vary(build, jobs=jobs, size=size, quota=quota, slack=slack)
        is_met = condition(jobs, size, quota)

        @m.always
        def extra():
            return all_(~m.state.runs[j] | is_met for j in Job)

        return m

    del spec.__wrapped__
    return spec


@pytest.fixture(params=["explorer", "diagrams"])
def engine(request, monkeypatch):
    if request.param == "diagrams":
        monkeypatch.setattr(deciding.Decision, "sample", lambda *_, **__: None)


def test_each_element_gets_its_own_value(engine):
    result = gangproof.check(pool, size=Between(1, 3), quota=Between(0, 4))
    assert result.outcome is Outcome.HOLDS
    assert (result.ranges.searched, result.ranges.sets, result.ranges.sizes) == (45, 45, {"Job": 2})
    assert "size=1..3 quota=0..4" in " ".join(str(result).split())


@pytest.mark.extended(cases=1)
def test_a_violation_has_its_share_and_the_nearest_plain_trace(engine):
    result = gangproof.check(pool, size=Between(1, 3), quota=Between(2, 6), slack=1)
    sets = [((first, second), quota) for first, second, quota in itertools.product([1, 2, 3], [1, 2, 3], range(2, 7))]
    faulty = [(size, quota) for size, quota in sets if quota + 1 in (*size, sum(size))]
    assert result.ranges.faulty == {"within_quota": len(faulty)}
    witness = result.scope_of(result["within_quota"]).scope.parameters
    assert sum(witness["size"]) - 2 + abs(witness["quota"] - 3) == min(sum(s) - 2 + abs(q - 3) for s, q in faulty)
    assert result["within_quota"].trace == gangproof.check(pool, slack=1, **witness)["within_quota"].trace


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("failing", [1, 2, 3])
def test_every_size_is_built_with_tables_of_its_length(failing):
    spec = with_property(pool, lambda jobs, size, quota: jobs != failing)
    result = gangproof.check(spec, jobs=Between(1, 3), size=Between(1, 2), quota=Between(2, 3))
    assert result.outcome is Outcome.VIOLATED
    assert result.ranges.searched == 2 * (2 + 4 + 8)
    assert result.ranges.faulty == {"extra": 2 * 2**failing}
    assert result.ranges.sizes == {}


READINGS = {
    "a text": lambda jobs, size, quota: str(quota) != "7",
    "a dictionary": lambda jobs, size, quota: {7: False}.get(quota, True),
    "a loop": lambda jobs, size, quota: sum(1 for _ in range(quota)) != 7,
    "a comparison": lambda jobs, size, quota: not (quota > 6 and quota < 8),
    "a power": lambda jobs, size, quota: 2**quota != 128,
    "a divisor": lambda jobs, size, quota: (49 // quota != 7) | (quota < 7),
}


@pytest.mark.extended(only=["a comparison", "a loop"])
@pytest.mark.parametrize("condition", READINGS.values(), ids=READINGS)
def test_no_value_is_skipped_however_python_reads_it(condition):
    result = gangproof.check(with_property(pool, condition), size=Between(1, 2), quota=Between(2, 9))
    assert (result.ranges.searched, result.ranges.faulty) == (32, {"extra": 4})


@pytest.fixture
def no_spot_checks(monkeypatch):
    """So that a lucky sample cannot hide a wrong program."""
    monkeypatch.setattr(range_check, "spot_check", lambda *_: None)


def with_parts(declare):
    """A counter from 0 to 9, and what ``declare`` adds to it."""

    def spec(parts: int = 1, amount: int = 1) -> Machine:
        m = Machine("counter")
        count = m.scalar("count", range(10), 0)

        @m.action
        def step():
            count.next = (count + 1) % 10

        declare(m, count, parts, amount)
        return m

    return spec


def check_counter(declare, **options):
    return gangproof.check(with_parts(declare), parts=Between(1, 4), amount=Between(1, 3), **options)


def quotient_of_the_state(m, count, parts, amount):  # intended
    @m.always
    def claim():
        return (count != 9) | (count // parts + 10 * amount != 23)


def remainder_of_two_parameters(m, count, parts, amount):  # intended
    @m.always
    def claim():
        return count != 100 * ((amount + 3) % parts - 2) + 10 * (amount - 2)


def quotient_at_the_start(m, count, parts, amount):  # intended
    start = m.scalar("start", range(10), 9 // parts)

    @m.always
    def claim():
        return start + 10 * amount != 23


@pytest.mark.extended(only=["explorer-remainder", "diagrams-quotient_of"])
@pytest.mark.parametrize("declare", [quotient_of_the_state, remainder_of_two_parameters, quotient_at_the_start])
def test_a_range_may_be_a_divisor(engine, no_spot_checks, declare):
    result = check_counter(declare)
    assert result.ranges.faulty == {"claim": 1}
    assert result.scope_of(result["claim"]).scope.parameters == {"parts": 3, "amount": 2}


def field_out_of_range(m, count, parts, amount):  # intended
    line = m.channel("line", record(units=range(6)), 1)

    @m.action
    def send():
        require(line.is_empty(), ~line.has(units=parts * (5 - parts)))
        line.send(units=amount)


def range_with_a_step(m, count, parts, amount):  # intended
    m.scalar("other", by_size(lambda: range(0, 5, parts)), 0)


def table_of_another_length(m, count, parts, amount):  # intended
    m.sort(Job, 2)
    m.constant("need", Job, by_size(lambda: [amount] * (parts + 1)))


def constant_too_large(m, count, parts, amount):  # intended
    m.sort(Job, 2)
    m.constant("need", Job, 2**40 + 1 - (parts - 2) * (parts - 2) - (amount - 2) * (amount - 2))


@pytest.mark.parametrize(
    "declare", [field_out_of_range, range_with_a_step, table_of_another_length, constant_too_large]
)
def test_a_set_that_the_language_refuses_is_not_said_to_hold(no_spot_checks, declare):
    with pytest.raises(UserError, match="parts=2"):
        check_counter(declare)


def test_one_set_without_an_excuse_makes_it_vacuous(engine, no_spot_checks):
    def declare(m, count, parts, amount):
        @m.action
        def reset():
            require(count > 9)
            count.next = 0

        m.excuse(reset, unless=by_size(lambda: (parts, amount) == (3, 2)))

    assert check_counter(declare).never_fired == ("reset",)


def excused_by_a_result(m, goal, parts, amount):
    m.excuse(goal, unless=by_size(lambda: (parts, amount) == (7, 3)))


def excused_inside(m, goal, parts, amount):
    by_size(lambda: m.excuse(goal, unless=(parts, amount) == (7, 3)))


def expected_inside(m, goal, parts, amount):
    m.excuse(goal)
    by_size(lambda: m.expect(goal) if (parts, amount) == (7, 3) else None)


def excused_in_a_list(m, goal, parts, amount):
    by_size(lambda: [m.excuse(each, unless=(parts, amount) == (7, 3)) for each in [goal]])


def expected_by_another_name(m, goal, parts, amount):
    m.excuse(goal)
    demand = m.expect
    by_size(lambda: demand(goal) if (parts, amount) == (7, 3) else None)


@pytest.mark.extended(only=["expected_", "excused_inside"])
@pytest.mark.parametrize(
    "excuse", [excused_by_a_result, excused_inside, excused_in_a_list, expected_inside, expected_by_another_name]
)
def test_one_set_of_many_that_requires_a_goal_is_found(no_spot_checks, excuse):
    def declare(m, count, parts, amount):
        @m.sometimes
        def goal():
            return count > 9

        excuse(m, goal, parts, amount)

    spec = with_parts(declare)
    plain = gangproof.check(spec, parts=7, amount=3).outcome
    assert gangproof.check(spec, parts=Between(1, 60), amount=Between(1, 40)).outcome is plain is not Outcome.HOLDS


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(("parts", "outcome"), [(Between(1, 12), Outcome.VACUOUS), (Between(8, 9000), Outcome.UNKNOWN)])
def test_a_violation_does_not_make_an_unread_excuse_hold(parts, outcome):
    def declare(m, count, parts, amount):
        @m.always
        def small():
            return (count != 9) | (count + parts + 100 * amount != 419)

        @m.always
        def claim():
            return implies(count > 9, count == 3)

        m.excuse(claim, unless=by_size(lambda: (parts, amount) == (7, 3)))

    result = gangproof.check(with_parts(declare), parts=parts, amount=Between(1, 40))
    assert (result["small"].outcome, result["claim"].outcome) == (Outcome.VIOLATED, outcome)


def test_only_takes_a_goal_that_the_defaults_excuse():
    def declare(m, count, parts, amount):
        @m.sometimes
        def goal():
            return count == 5

        m.excuse(goal, unless=parts > 1)

    assert gangproof.check(with_parts(declare), parts=Between(2, 9), only="goal")["goal"].outcome is Outcome.HOLDS


@pytest.mark.slow
def test_an_excuse_of_all_sets_needs_no_build_of_each():
    def declare(m, count, parts, amount):
        m.scalar("other", by_size(lambda: range(parts + 1)), 0)

        @m.action
        def reset():
            require(count > 9)
            count.next = 0

        m.excuse(reset)

    result = gangproof.check(with_parts(declare), parts=Between(1, 1000), amount=Between(1, 1000), time_limit=60)
    assert result.outcome is Outcome.HOLDS


@pytest.mark.parametrize(("is_ever_required", "outcome"), [(False, Outcome.HOLDS), (True, Outcome.UNKNOWN)])
def test_a_goal_may_be_reached_where_it_is_excused(engine, is_ever_required, outcome):
    def declare(m, count, parts, amount):
        @m.sometimes
        def goal():
            return count == 12 - parts * amount

        m.excuse(goal, unless=by_size(lambda: is_ever_required and parts * amount < 3))

    result = check_counter(declare)
    assert (result.outcome, result["deadlock_free"].outcome) == (outcome, Outcome.HOLDS)


def test_a_goal_that_is_trivial_in_some_sets_gets_an_answer(no_spot_checks):
    def declare(m, count, parts, amount):
        @m.sometimes
        def goal():
            return count == (parts - 1) * (amount - 1)

    assert check_counter(declare).outcome in (Outcome.HOLDS, Outcome.UNKNOWN)


def test_only_refuses_a_property_that_no_set_has():
    def declare(m, count, parts, amount):
        if parts == 1:

            @m.always
            def small():
                return count < 5

    with pytest.raises(UserError, match="small"):
        gangproof.check(with_parts(declare), parts=Between(2, 9), only="small")


def test_a_goal_is_not_said_to_be_reached_in_every_set():
    def declare(m, count, parts, amount):
        @m.sometimes
        def goal():
            return count == parts * amount

    text = " ".join(str(check_counter(declare)).split())
    assert "HOLDS: no property is violated. The check covered all" in text
    assert "goal requires only that some run reaches its goal" in text


def test_a_default_that_follows_a_range_is_not_given_as_one_value():
    def roomy(**sizes) -> Machine:
        return gangproof.vary(pool, **{"quota": sizes.get("slack", 0) + 1, **sizes})

    parameters = gangproof.check(roomy, slack=Between(0, 5)).parameters
    assert (parameters["slack"], parameters["jobs"], "quota" in parameters) == ("0..5", 2, False)


def strict_pool(size: tuple[int, ...] = (1, 1), quota: int = 3, jobs: int = 2) -> Machine:
    if len(size) != jobs:
        raise ValueError("one size for each job")
    if max(size) > quota:
        raise ValueError("each job must fit")
    return pool(jobs, size, quota)


@pytest.mark.extended(cases=1)
def test_rejected_sets_are_counted_and_named(engine):
    result = gangproof.check(strict_pool, size=Between(1, 3), quota=Between(1, 3), jobs=Between(2, 3))
    assert result.outcome is Outcome.HOLDS
    assert (result.ranges.searched, result.ranges.sets) == (1 + 4 + 9 + 1 + 8 + 27, 3 * (9 + 27))
    assert "each job must fit" in result.ranges.rejection
    with pytest.raises(UserError, match="each job must fit"):
        gangproof.check(strict_pool, size=Between(2, 4), quota=1)


def test_the_lengths_follow_a_size_that_a_comparison_chooses():
    def spec(size: tuple[int, ...] = (1, 1), large: int = 0) -> Machine:
        jobs = 3 if large > 2 else 2
        return strict_pool(size, quota=3, jobs=jobs)

    covered = gangproof.check(spec, size=Between(1, 3), large=Between(0, 4)).ranges
    assert (covered.searched, covered.rejected, covered.lengths) == (3 * 9 + 2 * 27, 0, {"size": [2, 3]})


def test_a_tuple_that_the_spec_repeats_gets_an_item_for_each_element():
    def spec(jobs: int = 2, size: tuple[int, ...] = (1, 2)) -> Machine:
        return pool(jobs, tuple(size[place % len(size)] for place in range(jobs)))

    assert gangproof.check(spec, jobs=4, size=Between(1, 3)).ranges.searched == 81


def test_a_crash_in_one_set_is_no_rejection():
    spec = with_property(pool, lambda jobs, size, quota: ([True] * 5)[quota])
    with pytest.raises(UserError, match=r"quota=5.*IndexError"):
        gangproof.check(spec, quota=Between(1, 8))


def test_an_error_of_the_language_in_one_set_is_no_rejection():
    with pytest.raises(UserError, match=r"home=.*3"):
        gangproof.check(rare, size=Between(1, 2), home=Between(0, 3))


def test_tables_follow_a_given_size():
    result = gangproof.check(LAWS, pods=5, priority=Between(0, 1), gpu=Between(0, 1), cpu=Between(1, 2))
    assert result.ranges.searched == 8**5


def rare(size: int | tuple[int, ...] = 1, home: tuple[int, ...] = (0, 0), threshold: int = 9) -> Machine:
    """Only a large job of the second team is ever promoted."""
    m = Machine("rare")
    m.sort(Job, 2)
    m.sort(Team, 3)
    need, team = m.constant("need", Job, size), m.mapping("team", Job, Team, home)
    weight = m.constant("weight", Team, (0, 1, 0))
    level = m.variable("level", Job, range(3), init=0)

    @m.action
    def toggle(j: Job):
        level[j] = ite(level[j] == 0, 1, 0)

    @m.action
    def promote(j: Job):
        require(level[j] == 1, need[j] * weight[team[j]] >= threshold - 1)
        with when(need[j] >= threshold):
            level[j] = 2

    @m.always
    def only_large_jobs_rise():
        return all_(implies(level[j] == 2, need[j] >= threshold) for j in Job)

    return m


@pytest.mark.extended(only=["diagrams"])
def test_a_use_in_any_set_counts(engine):
    assert gangproof.check(rare, size=Between(1, 9), home=Between(0, 2)).outcome is Outcome.HOLDS
    unentered = gangproof.check(rare, size=Between(1, 8), home=Between(0, 2))
    assert unentered.outcome is unentered["only_large_jobs_rise"].outcome is Outcome.VACUOUS
    assert (unentered.never_fired, len(unentered.audit.never_entered)) == ((), 1)
    assert gangproof.check(rare, size=Between(1, 7), home=Between(0, 2)).never_fired == ("promote",)


def test_a_known_violation_does_not_hide_another():
    def known(quota: int = 3, size: int | tuple[int, ...] = 1) -> Machine:
        return with_property(pool, lambda *_: quota != 9)(quota=quota, size=size, slack=1).known_violation(
            "within_quota"
        )

    result = gangproof.check(known, quota=Between(1, 9), size=Between(1, 3))
    assert result.leading_violation.name == "extra"
    assert result["within_quota"].is_known


def test_only_decides_the_selected_properties():
    spec = with_property(pool, lambda jobs, size, quota: quota != 7)
    result = gangproof.check(spec, quota=Between(1, 9), only="within_quota")
    assert result.outcome is Outcome.HOLDS
    assert all(each.outcome is not Outcome.HOLDS for each in result.selection.left_out)


def test_the_range_of_a_variable_is_that_of_its_own_set(engine):
    def counter(limit: int = 3, steps: int = 3) -> Machine:
        m = Machine("counter")
        count = m.scalar("count", by_size(lambda: range(limit + 1)), 0)

        @m.action
        def step():
            count.next = ite(count < steps, count + 1, 0)

        return m

    result = gangproof.check(counter, limit=Between(1, 4), steps=Between(1, 4))
    assert result.ranges.faulty == {"values_in_range": 6}


def test_a_difference_from_plain_builds_is_unknown(monkeypatch):
    monkeypatch.setattr(OpenProgram, "initial_open_cells", lambda self, numbers: iter([(*numbers[:-1], 1)]))
    assert gangproof.check(pool, size=Between(1, 3), quota=Between(1, 4)).outcome is Outcome.UNKNOWN


KEEPS_A_VALUE = """
from tests.gangproof.designs.test_ranges import Machine, pool
FIRST = {}
def spec(quota: int = 3) -> Machine:
    return pool(quota=2, size=3, slack=FIRST.setdefault("quota", quota) // 9)
"""


def test_a_value_from_an_earlier_call_hides_no_fault(tmp_path):
    (tmp_path / "kept.py").write_text(KEEPS_A_VALUE)
    assert gangproof.check(f"{tmp_path}/kept.py:spec", quota=Between(1, 9)).outcome is Outcome.VIOLATED


@pytest.mark.parametrize("limit", [{"time_limit": 0.001}, {"max_states": 3}, {"stop": lambda: True}])
def test_an_exhausted_budget_is_unknown(limit):
    result = gangproof.check(pool, jobs=3, size=Between(1, 3), quota=Between(1, 9), **limit)
    assert result.outcome is Outcome.UNKNOWN
    assert all(each.outcome is Outcome.UNKNOWN for each in result.properties)
    assert result.ranges.searched < 243


@pytest.mark.slow
def test_a_cap_on_memory_ends_with_an_answer():
    words = [BORROW, "cpu_quota=3..9", "gpu_quota=3..9", "limit=9..12", "cpu=1..3", "gpu=1..3", "--time-limit", "3"]
    ran = subprocess.run(
        [sys.executable, "-m", "gangproof", "check", *words, "--max-memory", "8M", "--json"],
        capture_output=True,
        check=False,
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, (3 << 29, 3 << 29)),
    )
    assert json.loads(ran.stdout)["verdict"] in ("unknown", "violated")


@pytest.mark.slow
def test_the_command_decides_a_box_that_no_list_could_cover(capsys):
    ranges = "priority=0..3 node_cpu=1..3 cpu=1..3 queue_cpu=0..3 tenant_cpu=0..3 gpu=0..1,0,0,1"
    status, found, _ = answer(capsys, "check", LAWS, *ranges.split())
    assert (status, found["ranges"]["searched"]) == (0, 2 * 63_700_992)


@pytest.mark.slow
def test_the_command_of_a_violation_repeats_its_trace(capsys):
    _, found, _ = answer(capsys, "check", LAWS, "repaired=false", "queue_cpu=0..1", "tenant_cpu=1..4", "priority=0..1")
    status, again, _ = answer(capsys, *shlex.split(found["command"])[1:])
    assert (status, again["trace"]) == (1, found["trace"])


def test_a_property_checks_something_if_it_does_in_any_set():
    assert gangproof.check(pool, quota=Between(2, 40))["within_quota"].outcome is Outcome.VACUOUS
    assert gangproof.check(pool, quota=Between(1, 40))["within_quota"].outcome is Outcome.HOLDS


def test_assert_holds_takes_ranges():
    assert assert_holds(pool, quota=Between(1, 9)).ranges.searched == 9
    with pytest.raises(AssertionError, match="within_quota"):
        assert_holds(pool, quota="1..9", slack=1)


def test_pythons_range_is_still_one_table():
    result = gangproof.check(pool, size=range(1, 3))
    assert (result.ranges, result.parameters["size"]) == (None, [1, 2])


@pytest.mark.parametrize(
    "words",
    [
        "check SPEC node_cpu=3..1",
        "check SPEC node_cpu=1..",
        "check SPEC node_cpu=1..2,3",
        "check SPEC node_cpu=1..999999999",
        "check SPEC repaired=0..1",
        "check SPEC cores=1..2",
        "check SPEC cpu=1..2 cpu=1",
        "check SPEC cpu=1..2 pods=many",
        "check SPEC cpu=1..2 --draws 5",
        "check SPEC cpu=1..2,1",
        "prove SPEC cpu=1..2",
    ],
)
def test_bad_ranges_are_refused(words):
    assert run([LAWS if word == "SPEC" else word for word in words.split()]) == 2


def plain_counter(limit: int = 3, steps: int = 3, start: int = 0) -> Machine:
    m = Machine("counter")
    count = m.scalar("count", range(limit + 1), start)

    @m.action
    def step():
        count.next = ite(count < steps, count + 1, 0)

    return m


def test_an_ordinary_declaration_needs_no_build_of_each_value(engine):
    covered = gangproof.check(plain_counter, limit=Between(1, 4), steps=Between(1, 4)).ranges
    assert (covered.faulty, covered.by_value) == ({"values_in_range": 6}, {})


def test_a_start_outside_the_range_of_one_set_is_an_error(no_spot_checks):
    with pytest.raises(UserError, match="limit=3 start=4"):
        gangproof.check(plain_counter, limit=Between(3, 9), start=Between(0, 4))


def test_a_range_that_is_read_is_built_for_each_value(no_spot_checks):
    spec = with_property(pool, lambda jobs, size, quota: type(range(quota)) is range and len(range(2, quota)) != 5)
    assert gangproof.check(spec, size=Between(1, 2), quota=Between(2, 9)).ranges.faulty == {"extra": 4}


def test_a_block_that_is_dead_in_one_place_counts_in_another(engine, no_spot_checks):
    def declare(m, count, parts, amount):
        seen = m.scalar("seen", bool, False)

        def note():
            with when(count * parts == 28):
                seen.next = True

        @m.action
        def look():
            note()

        @m.action
        def look_again():
            with when(count + amount == 12):
                note()

    assert check_counter(declare).outcome is Outcome.HOLDS


@pytest.mark.slow
def test_a_raise_inside_by_size_rejects_its_sets():
    result = gangproof.check("yunikorn", capacity=Between(0, 2), size=Between(1, 2), only="node_capacity")
    assert (result.outcome, result.ranges.searched, result.ranges.by_value) == (Outcome.HOLDS, 16, {})


def rack(gpus: int | tuple[int, ...] = 4) -> Machine:
    m = Machine("rack")
    m.sort(Job, 32)
    size = m.constant("gpus", Job, gpus)
    runs = m.scalar("runs", bool, init=False)

    @m.action
    def toggle():
        runs.next = ~runs

    @m.always
    def within_limit():
        return sum_(ite(runs, size[j], 0) for j in Job) <= 135

    return m


@pytest.mark.slow
def test_the_nearest_of_very_many_sets_is_found():
    result = gangproof.check(rack, gpus=Between(1, 5))
    assert sorted(result.scope_of(result["within_limit"]).scope.parameters["gpus"]) == [4] * 24 + [5] * 8


def test_a_stop_ends_a_long_sum(monkeypatch):
    sums, add = [], Circuit._sum
    monkeypatch.setattr(deciding.Decision, "sample", lambda *_, **__: None)
    monkeypatch.setattr(Circuit, "_sum", lambda *given, **named: sums.append(True) or add(*given, **named))
    result = gangproof.check(rack, gpus=Between(1, 5), stop=lambda: bool(sums))
    assert (result.outcome, len(sums)) == (Outcome.UNKNOWN, 1)


def test_a_stop_ends_the_search_for_the_nearest_set_and_keeps_the_fault(monkeypatch):
    started, found, nearest = [], [], Diagrams.nearest

    def watched(*arguments):
        started.append(True)
        found.append(nearest(*arguments))
        return found[-1]

    monkeypatch.setattr(deciding.Decision, "sample", lambda *_, **__: None)
    monkeypatch.setattr(Diagrams, "nearest", watched)
    result = gangproof.check(rack, gpus=Between(1, 5), stop=lambda: bool(started))
    assert (result.outcome, started, found) == (Outcome.VIOLATED, [True], [])


@pytest.mark.parametrize(
    ("ranges", "outside"),
    [
        ({"size": "1..2", "quota": "1..2"}, {"quota": "3"}),
        ({"size": "1..2,2", "quota": "2..3"}, {"size": "1"}),
        ({"size": "1..2", "quota": "1..3"}, {}),
    ],
)
def test_the_headline_names_a_default_outside_its_range(ranges, outside):
    result = gangproof.check(pool, **ranges)
    assert result.ranges.defaults_outside == outside
    assert ("default" in finding_text(result)) == bool(outside)


def test_a_notebook_does_not_give_the_states_of_a_few_sets_as_those_of_all():
    assert "states" not in str(gangproof.check(pool, quota=Between(1, 9)))


def listed_pool(size: tuple[int, ...] = (1, 2), quota: int = 3) -> Machine:
    return pool(len(size), size, quota)


@pytest.mark.parametrize(
    ("grid", "warns"), [(["size=1..2"], True), (["size=1,2", "size=2"], False), (["quota=2"], False)]
)
def test_a_sweep_warns_if_it_shrinks_a_table(grid, warns):
    assert any("only one Job" in warning for warning in gangproof.sweep(listed_pool, grid).warnings) == warns

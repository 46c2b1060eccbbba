"""Drawn sizes: ``check --draws``, and the search before ``prove --any``."""

import shlex
import warnings

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import gangproof
from gangproof.cli import run
from gangproof.runtime.deadline import Deadline, OutOfTime
from gangproof.runtime.errors import UsageError
from gangproof.testing import assert_holds
from model.parameters.ranges.deciding import Decision
from model.results.verdict import Outcome
from tests.helpers.gangproof.command_line import answer

pytestmark = pytest.mark.extended

POOL = """
from model.language import Machine, Sort, all_, by_size, require, sum_

class Job(Sort):
    pass

def pool(jobs: int = 2, size: int | tuple[int, ...] = 3, quota: int = 4) -> Machine:
    m = Machine("pool")
    m.sort(Job, jobs)
    need = m.constant("need", Job, size)
    pods = m.variable("pods", Job, by_size(lambda: range(quota + 1)), init=0)
    done = m.variable("done", Job, bool, init=False)

    @m.action
    def start(j: Job):
        require(~done[j], pods[j] == 0, sum_(pods[k] for k in Job) + need[j] <= quota)
        pods[j] = need[j]

    @m.action
    def leave(j: Job):
        require(~done[j])
        done[j] = True
        pods[j] = 0

    @m.terminal
    def all_done():
        return all_(done[j] for j in Job)

    @m.always
    def within_quota():
        return sum_(pods[j] for j in Job) <= quota

    m.main(within_quota)
    return m
"""
GATE = "sum_(pods[k] for k in Job) + need[j] <= quota"
PAIRWISE = (GATE, "all_(pods[k] + need[j] <= quota for k in Job)")
PLAIN_RANGE = ("by_size(lambda: range(quota + 1))", "range(quota + 1)")
MUST_START = ("require(~done[j])", "require(pods[j] > 0)")
ONE_SIZE = ("int | tuple[int, ...]", "int")
NO_EMPTY_GANG = ("    m.sort(", "    if size < 1:\n        raise ValueError\n    m.sort(")
RECURS = [
    ("    @m.terminal\n    def all_done():\n        return all_(done[j] for j in Job)\n", ""),
    ("        done[j] = True\n", ""),
]
"""Jobs start again for ever, and the spec says nothing about progress."""
NEVER_DONE = (
    "    m.main(",
    "    @m.always\n    def never_done():\n        return all_(~done[j] for j in Job)\n\n    m.main(",
)


@pytest.fixture
def edited(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def write(*edits):
        text = POOL
        for old, new in edits:
            assert old in text
            text = text.replace(old, new)
        (tmp_path / "pool.py").write_text(text)
        return "pool.py"

    return write


def headline(result):
    return " ".join(str(result).split("\n\n")[0].split())


@pytest.mark.slow
def test_a_fault_is_shrunk_and_its_command_repeats_it(edited, capsys, tmp_path):
    spec = edited(PAIRWISE)
    assert gangproof.check(spec, draws=5, jobs=2).outcome is Outcome.HOLDS
    status, told, _ = answer(capsys, "check", spec, "--draws", "20", "--html", "run.html", "--junit", "run.xml")
    assert (status, told["trace_scope"]) == (1, "drawn")
    assert told["scopes"][-1]["parameters"] == {"jobs": 3, "size": 2, "quota": 4}
    assert answer(capsys, *shlex.split(told["command"])[1:])[1]["trace"] == told["trace"]
    assert "job3" in (tmp_path / "run.html").read_text()
    assert told["command"] in (tmp_path / "run.xml").read_text()
    assert {path.name for path in tmp_path.iterdir()} == {"pool.py", "run.html", "run.xml"}
    with pytest.raises(AssertionError, match="within_quota"):
        assert_holds(spec, draws=20)


@pytest.mark.slow
def test_the_draws_repeat_also_inside_a_test_of_hypothesis(edited):
    spec = edited()

    def visited():
        lines = []
        result = gangproof.check(spec, draws=20, draw_progress=lines.append)
        assert (result.outcome, result.draws.explored) == (Outcome.HOLDS, 20)
        return lines

    outside = visited()

    @settings(database=None)
    @given(st.none())
    def inside(_):
        assert visited() == outside

    inside()


def excluding(result):
    """The edit that follows the answer's advice."""
    exclusion = result.exclusion if hasattr(result, "exclusion") else result.draws.exclusion
    assert exclusion.line in str(result)
    return "    m = Machine", f"    {exclusion.line}\n    m = Machine"


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("ending", [[], RECURS], ids=["with an end", "without"])
def test_a_stuck_run_counts_until_the_suggested_line_excludes_it(edited, ending):
    result = gangproof.check(edited(MUST_START, ONE_SIZE, *ending), draws=10)
    assert result.outcome is Outcome.VIOLATED
    assert result.leading_violation.missing_actions == ("start", "leave")
    assert gangproof.check(edited(MUST_START, ONE_SIZE, *ending, excluding(result), NO_EMPTY_GANG), draws=10)


@pytest.mark.slow
def test_a_variation_gets_an_assumption_that_excludes_the_stuck_run(edited):
    variation = "import gangproof\n\ndef same(**sizes):\n    return gangproof.vary(pool, **sizes)\n"
    spec = edited(MUST_START, ONE_SIZE, NO_EMPTY_GANG, ("    return m\n", f"    return m\n{variation}")) + ":same"
    assumption = gangproof.check(spec, draws=10).draws.exclusion.assumption
    assert gangproof.check(spec, draws=10, assume=assumption)


def test_the_search_goes_on_to_a_stuck_run_in_which_every_action_fires(edited):
    one_is_left = gangproof.check(edited(MUST_START), draws=10)
    assert one_is_left.leading_violation.name == "deadlock_free"
    assert one_is_left.scopes[-1].verdict.coverage.fired == {"start", "leave"}


@pytest.mark.slow
def test_a_cluster_in_which_nothing_fits_comes_after_every_other_violation(edited):
    spec = edited(MUST_START, ONE_SIZE, PAIRWISE, ("m.main(within_quota)", 'm.main("deadlock_free", within_quota)'))
    assert gangproof.check(spec, draws=20).leading_violation.name == "within_quota"
    proof = gangproof.prove(spec, any_values=True)
    assert (proof.leading_violation.name, proof["deadlock_free"].verdict.outcome) == ("within_quota", Outcome.VIOLATED)


@pytest.mark.slow
def test_a_drawn_trace_replays_at_its_sizes_unless_others_are_given(edited):
    spec = edited(PAIRWISE)
    assert run(["check", spec, "--draws", "20", "--trace-format", "itf", "--trace", "run.json"]) == 1
    replayed = gangproof.replay(spec, "run.json")
    assert (replayed.problem, replayed.parameters["jobs"]) == (None, 3)
    assert gangproof.replay(spec, "run.json", quota=3).step == 2
    assert gangproof.replay(edited(), "run.json").step == 3


GATED = [
    ("quota: int = 4", "quota: int = 4, is_checked: bool = True"),
    (GATE, f"({GATE}) if is_checked else need[j] <= quota"),
]
UNSET = (GATE, f"({GATE}) | (need[j] <= 2 if quota == 0 else False)"), ("range(quota + 1)", "range(quota + 3)")


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("edits", "name", "value"), [(GATED, "is_checked", False), (UNSET, "quota", 0)], ids=["switch", "zero"]
)
def test_a_fault_that_needs_an_undeclared_value_counts(edited, capsys, edits, name, value):
    spec = edited(*edits)
    status, told, _ = answer(capsys, "check", spec, "--draws", "30")
    (violation,) = told["draws"]["undeclared"]
    assert (status, violation["properties"], violation["parameters"][name]) == (1, ["within_quota"], value)
    assert run(shlex.split(violation["command"])[1:]) == 1
    with pytest.raises(AssertionError, match="within_quota"):
        assert_holds(spec, draws=30)


@pytest.mark.slow
def test_the_suggested_line_excludes_a_zero(edited):
    assert gangproof.check(edited(*UNSET, excluding(gangproof.check(edited(*UNSET), draws=10))), draws=10)


def test_a_proof_counts_a_gang_without_pods_until_the_suggested_line_excludes_it(edited):
    edit = GATE, f"({GATE}) | ~all_(need[k] > 0 for k in Job)"
    proof = gangproof.prove(edited(edit), any_values=True)
    assert proof.outcome is Outcome.VIOLATED
    repaired = gangproof.prove(edited(edit, excluding(proof)), any_values=True)
    assert repaired
    assert not repaired.why_fixed


def test_a_crash_at_a_zero_is_no_pass(edited):
    assert gangproof.check(edited(("    m.sort(", "    8 // quota\n    m.sort(")), draws=10).outcome is Outcome.UNKNOWN


def test_each_switch_that_breaks_a_property_is_named(edited):
    switches = ("quota: int = 4", "quota: int = 4, old: bool = False, fast: bool = False")
    result = gangproof.check(edited(switches, (GATE, f"need[j] <= quota if old or fast else ({GATE})")), draws=10)
    assert [violation.parameters for violation in result.draws.undeclared] == [{"old": True}, {"fast": True}]
    assert "fast=true" in headline(result)


def test_green_draws_cover_every_small_value_and_say_what_stayed_fixed(edited, capsys):
    spec = edited(("quota: int = 4", "quota: int = 4, percent: int = 100"), (GATE, f"{GATE}, need[j] <= percent"))
    _, told, _ = answer(capsys, "check", spec, "--draws", "10")
    small = told["draws"]["small_values"]
    assert (small["ranges"], small["sets"]) == ({"size": "0..3", "quota": "0..4"}, 4 * 4 * 5)
    assert (small["fixed"], small["violated"]) == (["percent"], [])


def test_small_values_are_not_covered_if_a_search_loses_a_set(edited, monkeypatch):
    run = Decision.run

    def run_and_lose_a_set(decision, **options):
        run(decision, **options)
        decision.findings.sets -= 1

    monkeypatch.setattr(Decision, "run", run_and_lose_a_set)
    assert gangproof.check(edited(), draws=10).draws.small_values is None


def test_small_values_name_a_given_number_but_no_given_size(edited):
    result = gangproof.check(edited(), draws=10, jobs=3, quota=5)
    assert result.draws.small_values.fixed == {"quota": 5}
    assert "quota=5" in headline(result).partition(", with ")[2]


def test_small_values_name_a_switch_that_only_the_samples_flip(edited):
    switch = ("quota: int = 4", "quota: int = 4, old: bool = False")
    result = gangproof.check(edited(switch, (GATE, f"{GATE}, need[j] >= (0 if old else -1)")), draws=10)
    assert result.draws.small_values.fixed == {"old": False}
    assert "old=false" in headline(result).partition(", with ")[2]


def test_small_values_name_a_derived_default(edited):
    variation = """
import gangproof

def roomy(**sizes) -> Machine:
    return gangproof.vary(pool, **{"quota": sizes.get("size", 3) + 1, **sizes})
"""
    spec = edited(ONE_SIZE, ("    return m\n", f"    return m\n{variation}"))
    result = gangproof.check(f"{spec}:roomy", draws=10)
    assert (list(result.draws.small_values.ranges), result.draws.small_values.derived) == (["size"], ("quota",))
    assert "computed quota from the other" in " ".join(str(result).split())


def test_small_values_name_a_table_whose_elements_share_a_value(edited):
    rows = "size if isinstance(size, int) else [size[3 * j + 2] for j in range(jobs)]"
    check = "    if not isinstance(size, int) and len(size) != 3 * jobs:\n        raise ValueError\n"
    spec = edited(("    need = ", f"{check}    need = "), ("Job, size)", f"Job, {rows})"))
    assert "For size, only single values" in " ".join(str(gangproof.check(spec, draws=10)).split())


RARE = "(need[j] == 2) & (sum_(need[k] for k in Job) == 15) & (sum_(pods[k] for k in Job) == 1) & (quota == 2)"


def test_a_fault_in_few_small_sets_is_found(edited):
    spec = edited(("jobs: int = 2", "jobs: int = 6"), (GATE, f"({GATE}) | ({RARE})"))
    result = gangproof.check(spec, draws=10, jobs=6)
    assert result.outcome is Outcome.VIOLATED
    assert sorted(result.scopes[-1].verdict.parameters["size"]) == [1, 2, 3, 3, 3, 3]


def test_small_values_with_a_known_violation_are_not_said_to_hold(edited):
    known = ("    return m\n", '    return m.known_violation("deadlock_free")\n')
    result = gangproof.check(edited(MUST_START, ONE_SIZE, *RECURS, known), draws=10)
    assert result.outcome is Outcome.HOLDS
    assert result.draws.small_values.violated == ("deadlock_free",)


def test_a_fault_at_the_defaults_does_not_hide_an_easy_other_one(edited):
    result = gangproof.check(edited(PAIRWISE, NEVER_DONE), draws=10)
    assert result["within_quota"].outcome is result["never_done"].outcome is Outcome.VIOLATED
    assert result.leading_violation.name == "never_done"


def test_the_example_has_the_shortest_run_before_the_default_values(edited):
    counts = [
        ("pods[j] == 0, ", "pods[j] < need[j], "),
        (GATE, "pods[j] < quota"),
        ("pods[j] = need[j]", "pods[j] += 1"),
    ]
    full = "    @m.always\n    def never_full():\n        return all_(pods[j] < need[j] for j in Job)\n\n    m.main("
    result = gangproof.check(edited(*counts, ("    m.main(", full)), draws=5, only="never_full")
    assert len(result["never_full"].trace) == 1
    assert result.scopes[-1].verdict.parameters["quota"] == 4


def test_learning_the_parameters_takes_few_builds(edited, capsys):
    tables = ", ".join(f"t{number}: int | tuple[int, ...] = 1" for number in range(8))
    declared = "".join(f'    m.constant("t{number}", Job, t{number})\n' for number in range(8))
    edits = [("quota: int = 4", f"quota: int = 4, {tables}"), ("    pods = ", f"{declared}    pods = ")]
    spec = edited(*edits, ("    return m\n", '    print("built")\n    return m\n'))
    lines = []
    result = gangproof.check(spec, draws=5, draw_progress=lines.append, stop=lambda: bool(lines))
    assert result.outcome is Outcome.UNKNOWN
    assert capsys.readouterr().err.count("built") < 8


def test_a_trace_replays_at_its_numbers_and_names_its_switches(edited):
    spec = edited(*GATED)
    assert run(["check", spec, "is_checked=false", "quota=5", "--trace-format", "itf", "--trace", "run.json"]) == 1
    assert gangproof.replay(spec, "run.json", is_checked=False).parameters["quota"] == 5
    other_design = gangproof.replay(spec, "run.json")
    assert other_design.step == 2
    assert any("is_checked=false" in warning for warning in other_design.warnings)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("mistake", ["undefined", "pods[j] + None"])
def test_a_mistake_behind_a_switch_gives_a_warning(edited, mistake):
    result = gangproof.check(edited(GATED[0], (GATE, f"({GATE}) if is_checked else {mistake}")), draws=2)
    assert any("is_checked=false" in warning for warning in result.warnings)


def test_a_limit_that_is_not_set_is_tried_beyond_1(edited):
    spec = edited(
        ("quota: int = 4", "quota: int = 4, spare: int = 0"), ("need[j] <= quota", "need[j] <= quota + spare")
    )
    (violation,) = gangproof.check(spec, draws=3).draws.undeclared
    assert violation.parameters == {"spare": 2}


@pytest.mark.parametrize(("sizes", "outcome"), [({}, Outcome.UNKNOWN), ({"jobs": 3, "size": 2}, Outcome.VIOLATED)])
def test_a_stop_between_the_scopes_and_the_draws_loses_no_verdict(edited, monkeypatch, sizes, outcome):
    def stopped(deadline):
        raise OutOfTime("interrupted")

    monkeypatch.setattr(Deadline, "check", stopped)
    assert gangproof.check(edited(PAIRWISE), draws=5, **sizes).outcome is outcome


def test_a_given_switch_is_not_flipped(edited):
    assert gangproof.check(edited(*GATED), draws=5, is_checked=True)


def test_only_searched_sets_are_counted(edited):
    few = ("    m = Machine", "    if (size, quota) != (3, 4) or jobs > 3:\n        raise ValueError\n    m = Machine")
    draws = gangproof.check(edited(few), draws=20).draws
    assert (draws.explored, draws.screened, draws.ran_out_of) == (2, 0, "sets")


def test_draws_turn_no_other_verdict_into_a_pass(edited):
    assert gangproof.check(edited(("= 3, quota", "= 5, quota")), draws=5).outcome is Outcome.VACUOUS
    lines = []
    stopped = gangproof.check(edited(), draws=20, draw_progress=lines.append, stop=lambda: len(lines) > 2)
    assert stopped.outcome is Outcome.UNKNOWN


@pytest.mark.parametrize(("line", "warns"), [("[1, 2, 3][jobs]", True), ("if jobs > 2: raise ValueError", False)])
def test_a_crash_is_no_rejection(edited, line, warns):
    result = gangproof.check(edited(("    m.sort(", f"    {line}\n    m.sort(")), draws=5)
    assert any("jobs=3" in warning for warning in result.warnings) is warns


def test_a_parameter_named_draws_wins(edited):
    spec = edited(("jobs", "draws"))
    for result in (gangproof.check(spec, draws=3), assert_holds(spec, draws=3)):
        assert (result.parameters["draws"], result.draws) == (3, None)


def test_draws_need_a_function_and_a_positive_count():
    with pytest.raises(UsageError, match="function"):
        gangproof.check(gangproof.machine("gang"), draws=5)
    assert run(["check", "gang", "--draws", "0"]) == 2


def test_a_gang_that_can_never_fit_is_a_known_violation_of_yunikorn():
    result = gangproof.check("yunikorn", apps=1, nodes=1, quota=3)
    assert result.outcome is Outcome.VIOLATED
    assert result["no_starving_gangs"].is_known


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize(
    ("spec", "sizes"),
    [("coscheduling", {"together": 2}), ("autoscaled_gang", {"instances": 1}), ("composite", {"blocks": 4})],
)
def test_a_cluster_that_is_too_small_is_a_known_violation_of_a_bundled_spec(spec, sizes):
    assert not gangproof.machine(spec).known_violations
    violations = [result for result in gangproof.check(spec, **sizes).properties if result.outcome is Outcome.VIOLATED]
    assert violations
    assert all(violation.is_known for violation in violations)


@pytest.mark.slow
def test_check_names_the_scope_that_tests_an_unreachable_quota():
    assert "tight_quota" in str(gangproof.check("yunikorn"))
    assert "tight_quota" not in str(gangproof.check("yunikorn", capacity=3))


def test_the_run_of_a_main_property_comes_first(edited):
    result = gangproof.check(edited(PAIRWISE, NEVER_DONE), jobs=3, size=1, quota=2)
    assert (result.leading_violation.name, result.first_violation.name) == ("within_quota", "never_done")


def test_a_proof_draws_three_small_gangs(edited):
    found = gangproof.prove(edited(PAIRWISE), any_values=True)["within_quota"]
    assert found.found_by.parameters == {"jobs": 3, "size": 2}


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("limit", ["4", "(quota + 1 if quota > 131072 else quota)"])
def test_a_number_that_cannot_be_open_is_searched_unless_it_is_given(edited, limit):
    spec = edited(PLAIN_RANGE, ("need[j] <= quota", f"need[j] <= {limit}"))
    assert gangproof.prove(spec, any_values=True).outcome is Outcome.VIOLATED
    with warnings.catch_warnings(action="error"):
        assert_holds(spec, any_values=True, quota=4)


def test_a_proof_counts_a_stuck_run_at_a_number_that_cannot_be_open(edited):
    spec = edited(PLAIN_RANGE, MUST_START, ('need", Job, size', 'need", Job, (size, 3)[1]'), ONE_SIZE, *RECURS)
    proof = gangproof.prove(spec, any_values=True, only="deadlock_free")
    assert proof.outcome is Outcome.VIOLATED


@pytest.mark.slow
def test_assert_holds_does_not_warn_of_a_property_that_was_left_out(edited):
    spec = edited(RECURS[0])
    with warnings.catch_warnings(action="error"):
        assert assert_holds(spec, any_values=["size", "quota"], only=["within_quota"]).other_faults


def test_a_tuple_of_names_is_not_drawn(edited):
    spec = edited(("quota: int = 4", "quota: int = 4, labels: tuple[str, ...] = ('a', 'b')"))
    assert "labels" in gangproof.check(spec, draws=5).draws.not_drawn


def test_assert_holds_warns_of_a_fixed_number(edited):
    with pytest.warns(UserWarning, match="quota=4"):
        assert_holds(edited(PLAIN_RANGE), any_values=True)


def test_the_headline_names_an_action_that_fires_only_with_zeros(edited):
    proof = gangproof.prove(edited(("pods[j] == 0,", "pods[j] == need[j],")), any_values=True)
    assert (proof.outcome, proof.unreached.fired_only_with_zeros) == (Outcome.HOLDS, ("start",))
    assert "start" in headline(proof)


@pytest.mark.extended(only=["True"])
@pytest.mark.parametrize("is_known", [False, True])
def test_the_headline_names_a_violation_outside_the_proof(edited, is_known):
    mark = [("    return m\n", "    return m.known_violation(never_done)\n")] if is_known else []
    proof = gangproof.prove(edited(NEVER_DONE, *mark), any_values=True)
    assert proof.outcome is (Outcome.HOLDS if is_known else Outcome.VIOLATED)
    assert ("never_done" in headline(proof)) is not is_known
    assert ("never_done" in proof.to_json()["left_out_violated"]) is is_known

"""`assume` means what ``raise ValueError`` means in the spec, for ranges, draws and proofs."""

import enum
import itertools
import shlex

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import gangproof
from gangproof import Between, Outcome, UserError
from gangproof.cli import run
from gangproof.designs.specs import Instance
from model.language import Machine, Sort, require
from model.parameters.assumption import Assumption
from tests.helpers.gangproof.command_line import answer
from tests.helpers.samples import example_count

pytestmark = pytest.mark.extended

POOL = """
from model.language import Machine, Sort, all_, ite, require, sum_

class Job(Sort):
    pass

def pool(jobs: int = 2, size: int | tuple[int, ...] = 1, quota: int = 3) -> Machine:
    # the rule
    m = Machine("pool")
    m.sort(Job, jobs)
    need = m.constant("need", Job, size)
    runs = m.variable("runs", Job, bool, init=False)

    @m.action
    def start(j: Job):
        require(all_(~runs[k] for k in Job))
        runs[j] = True

    @m.action
    def stop(j: Job):
        require(runs[j])
        runs[j] = False

    @m.always
    def within_quota():
        return sum_(ite(runs[j], need[j], 0) for j in Job) <= quota

    return m
"""
"""It admits a job of any size, so it is right just where `FITS` is true."""
FITS = "all(s <= quota for s in size)"
BOX = {"size": Between(1, 3), "quota": Between(1, 4)}


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    return tmp_path_factory.mktemp("assumptions")


@pytest.fixture(scope="module")
def pool(folder):
    (folder / "pool.py").write_text(POOL)
    return str(folder / "pool.py")


_NUMBERS = st.sampled_from(["size[0]", "size[1]", "quota", "max(size)", "sum(size) - 1", "quota % 2", "2", "len(size)"])
_SIGNS = st.sampled_from(["<", "<=", "==", "!=", ">"])
_RULES = st.recursive(
    st.builds("{} {} {}".format, _NUMBERS, _SIGNS, _NUMBERS)
    | st.builds("{}(s {} {} for s in size)".format, st.sampled_from(["all", "any"]), _SIGNS, _NUMBERS)
    | st.builds("sum(1 for s in size if s {} {}) == 1".format, _SIGNS, _NUMBERS),
    lambda rules: (
        st.builds("not ({})".format, rules)
        | st.builds("({}) {} ({})".format, rules, st.sampled_from(["and", "or"]), rules)
    ),
    max_leaves=3,
)
_FILES = itertools.count()


def _summary(spec, **options):
    result = gangproof.check(spec, size=(Between(1, 3), Between(1, 3)), quota=Between(1, 4), **options)
    outcomes = {verdict.name: verdict.outcome for verdict in result.properties}
    return outcomes, result.ranges.searched, result.ranges.rejected, result.ranges.faulty


@settings(max_examples=example_count(5, full=200), deadline=None)
@given(rule=_RULES)
def test_it_means_the_same_as_a_raise_in_the_source(folder, pool, rule):
    raising = folder / f"raising{next(_FILES)}.py"
    raising.write_text(
        POOL.replace(
            "# the rule", f"if isinstance(size, tuple) and not ({rule}):  # intended\n        raise ValueError"
        )
    )
    sets = [{"size": (a, b), "quota": quota} for a, b, quota in itertools.product((1, 2, 3), (1, 2, 3), (1, 2, 3, 4))]
    left = [values for values in sets if eval(rule, dict(values))]  # noqa: S307
    if not left:
        with pytest.raises(UserError, match="no configuration"):
            _summary(pool, assume=rule)
        return
    found = _summary(pool, assume=rule)
    assert found == _summary(str(raising))
    faulty = sum(max(values["size"]) > values["quota"] for values in left)
    assert found[1:] == (len(left), len(sets) - len(left), {"within_quota": faulty} if faulty else {})


def test_the_excluded_sets_are_counted_with_their_faults(pool, capsys):
    status, found, _ = answer(capsys, "check", pool, "size=1..3", "quota=1..4", "--assume", "max(size) < quota")
    assert (status, found["assumption"], found["ranges"]["searched"]) == (0, "max(size) < quota", 14)
    assert found["ranges"]["excluded"] == {"sets": 22, "faulty": {"within_quota": 13}}


def test_a_known_violation_is_a_fault_of_an_excluded_set(pool):
    def marked(**values):
        return gangproof.vary(pool, **values).known_violation("within_quota")

    for found in (gangproof.check(marked, assume=FITS, **BOX), gangproof.diff(pool, marked, assume=FITS, **BOX)):
        assert gangproof.to_json(found)["ranges"]["excluded"] == {"sets": 13, "faulty": {"within_quota": 13}}


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("side", ["old_parameters", "new_parameters"])
def test_it_is_about_the_range_that_only_one_spec_has(pool, side):
    found = gangproof.diff(pool, size=2, assume="quota >= 2", **{side: {"quota": Between(1, 7)}})
    assert (found.ranges.covered.searched, found.healed, found.broke) == (6, (), ())


@pytest.mark.slow
def test_many_outcomes_of_a_rule_keep_the_ranges_open(pool):
    result = gangproof.check(pool, jobs=12, **BOX, assume="all(s == 1 or s < quota for s in size)")
    assert (result.outcome, result.ranges.by_value) == (Outcome.HOLDS, {})
    assert result.ranges.searched == 1 + 1 + 2**12 + 3**12


def test_a_rule_that_excludes_the_defaults_and_the_corners_keeps_a_value_for_each_element(pool):
    covered = gangproof.check(pool, **BOX, assume="sum(size) == 5 and quota == 3").ranges
    assert (covered.searched, covered.lengths, covered.by_value) == (2, {"size": [2]}, {})


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("jobs", [1, 3, Between(2, 4)])
def test_one_number_for_a_table_is_a_tuple_of_all_elements(pool, jobs):
    result = gangproof.check(pool, jobs=jobs, size=2, quota=Between(1, 8), assume="sum(size) == quota == 2 * jobs")
    assert result.ranges.searched == (3 if isinstance(jobs, Between) else 1)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    "rule", ["size == (1, 2)", "size in [(1, 2)]", "all(size == i + 1 for i, size in enumerate(size))"]
)
def test_a_table_may_be_compared_with_a_tuple_and_its_name_may_be_shadowed(pool, rule):
    assert gangproof.check(pool, size=Between(1, 3), assume=rule).ranges.searched == 1


@pytest.mark.extended(cases=17)
@pytest.mark.parametrize(
    ("rule", "message"),
    [
        ("qouta > 1", "no parameter 'qouta'"),
        ("quota >", "no Python expression"),
        ("quota.real > 1", "cannot have quota.real"),
        ("int(quota) > 1", "cannot have int"),
        ("size <= quota", "size is always a tuple"),
        ("size >= size", "size is always a tuple"),
        ("size != quota + 1", "size is always a tuple"),
        ("size not in (1, 2)", "size is always a tuple"),
        ("max(2 * size) <= quota", "size is always a tuple"),
        ("quota > 1 and size", "size is always a tuple"),
        ("size[:1] <= quota", "size is always a tuple"),
        ("size != quota", "size is always a tuple"),
        ("(s < 2 for s in size)", "no condition"),
        ("[quota > 2, jobs < 3]", "no condition"),
        ("6 // (quota - 2) > 0", "with quota=2: ZeroDivisionError"),
        ("size[2] > 0", "IndexError"),
        ("quota > 9 > quota", "no configuration"),
    ],
)
@pytest.mark.parametrize("how", ["check size=1..3 quota=1..4", "check --draws 30", "prove --any"])
def test_a_mistake_is_bad_input(pool, capsys, rule, message, how):
    command, *options = how.split()
    if rule == "size[2] > 0" and "size=1..3" not in how:
        options.append("jobs=2")
    assert run([command, pool, *options, "--assume", rule]) == 2
    assert message in " ".join(capsys.readouterr().err.split())


def test_a_value_error_of_a_function_is_no_rejection(pool):
    def rule(quota):
        return int("x" if quota == 2 else "1")

    with pytest.raises(UserError, match="with quota=2: ValueError"):
        gangproof.check(pool, quota=Between(1, 3), assume=rule)


def test_a_function_is_quoted_by_its_body_only_if_that_is_its_meaning():
    first, second = (lambda quota: quota > 1), (lambda quota: quota > 2)
    least = 2

    def documented(size, quota):
        """Each gang fits."""
        return all(s <= quota for s in size)

    def longer(quota):
        quota -= 1
        return quota > 1

    assert Assumption.of(documented).text == FITS
    assert Assumption.of(longer).text == "longer(quota)"
    assert Assumption.of(lambda quota: quota > least).function is not None
    assert Assumption.of(first).text != "quota > 2"
    assert Assumption.of(second).text != "quota > 1"


def test_a_function_with_other_names_is_called(pool):
    spare = 1
    assert gangproof.check(pool, **BOX, assume=lambda size, quota: max(size) + spare <= quota).ranges.searched == 14


def test_the_command_repeats_the_run_with_the_rule(pool, capsys):
    status, found, _ = answer(capsys, "check", pool, "size=1..3", "quota=1..4", "--assume", "quota > 1")
    words = shlex.split(found["command"])
    assert (status, words[-2:]) == (1, ["--assume", "quota > 1"])
    assert answer(capsys, *words[1:])[1]["trace"] == found["trace"]


def test_draws_begin_at_a_set_that_meets_the_rule_and_still_vary_it(pool):
    assert (
        gangproof.check(pool, draws=30, assume=f"quota > 3 and 2 * min(size) > quota and {FITS}").outcome
        is Outcome.HOLDS
    )
    found = gangproof.check(pool, draws=30, assume="quota > 4")
    assert found.outcome is Outcome.VIOLATED
    assert all(part.verdict.parameters["quota"] > 4 for part in found.scopes)


def test_a_proof_and_its_certificate_are_about_the_rule(pool, tmp_path, capsys):
    file = tmp_path / "pool.smt2"
    proof = gangproof.prove(
        pool, any_values=True, only="within_quota", assume=lambda size, quota: max(size) <= quota, certificate=file
    )
    assert (proof.outcome, proof.why_fixed) == (Outcome.HOLDS, {})
    status, found, _ = answer(capsys, "verify-certificate", str(file), pool)
    assert (status, found["assumption"]) == (0, "max(size) <= quota")
    file.write_text(file.read_text().replace('(set-info :assume "max(size) <= quota")', ""))
    assert run(["verify-certificate", str(file), pool]) == 1


@pytest.mark.extended(only=["min(size)"])
@pytest.mark.parametrize("rule", ["quota > 4", "min(size) <= quota", "any(s <= quota for s in size)"])
def test_a_wrong_rule_is_not_proved(pool, rule):
    assert gangproof.prove(pool, any_values=True, only="within_quota", assume=rule).outcome is Outcome.VIOLATED


class Slot(Sort):
    pass


class Order(enum.Enum):
    FIFO = "fifo"
    FAIR = "fair"


def toggle(assume: int = 1, order: Order = Order.FIFO, slots: int = 1) -> Machine:
    del order  # only its value in the answer matters
    m = Machine("toggle")
    m.sort(Slot, slots)
    on = m.variable("on", Slot, bool, init=False)

    @m.action
    def flip(s: Slot):
        require(on[s] | (assume > 0))
        on[s] = ~on[s]

    return m


def test_a_parameter_named_assume_still_goes_to_the_spec():
    assert gangproof.check(toggle, assume=0).parameters["assume"] == 0


def test_a_text_compares_an_enum_with_its_word():
    instance = Instance.parse(toggle, ["slots=1..2"])
    assert gangproof.check(instance, assume="order == 'fifo' and slots == 2").ranges.searched == 1
    with pytest.raises(UserError, match="one of fifo, fair"):
        gangproof.check(instance, assume="order != 'fiar'")


@pytest.mark.parametrize("rule", ["order in {'fifo'} and slots in {2, 3}", "{order} <= {'fifo'} and slots == 2"])
def test_an_enum_may_be_in_a_set(rule):
    instance = Instance.parse(toggle, ["slots=1..2"])
    assert gangproof.check(instance, assume=rule).ranges.searched == 1
    with pytest.raises(UserError, match="one of fifo, fair"):
        gangproof.check(instance, assume="order not in {'fiar'}")


def test_a_default_that_a_variation_computes_is_the_one_that_is_tested(pool):
    def roomy(jobs: int = 2, **sizes) -> Machine:
        return gangproof.vary(pool, jobs=jobs, **{"quota": 2 * jobs, **sizes})

    assert gangproof.check(roomy, jobs=Between(1, 4), assume="quota > 4").ranges.searched == 2


def test_an_assumption_excludes_a_set_at_which_a_variation_would_crash():
    def variation(**sizes):
        share = 4 // sizes.get("quota", 4)
        return gangproof.vary("reservation", **{"size": share, **sizes})

    assert gangproof.check(variation, quota=Between(0, 2), assume="quota > 0").ranges.searched == 2


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(("most", "outcome"), [(60, Outcome.VIOLATED), (40, Outcome.HOLDS)])
def test_a_proof_covers_each_item_that_a_limited_sum_allows(tmp_path, most, outcome):
    (tmp_path / "two.py").write_text(POOL.replace("m.sort(Job, jobs)", "m.sort(Job, 2)").replace("jobs: int = 2, ", ""))
    proof = gangproof.prove(str(tmp_path / "two.py"), any_values=["size"], quota=40, assume=f"sum(size) <= {most}")
    assert proof.outcome is outcome

"""The headline of `diff` says what a HOLDS hides: a fault in another scope, no effect, or another statement."""

import html
import shlex

import pytest

import gangproof
from gangproof import Outcome
from gangproof.designs.diff.json import diff_answer
from model.difference.evidence import NO_EFFECT
from model.language import Machine, require, strong, weak
from tests.helpers.gangproof.command_line import answer

pytestmark = pytest.mark.extended


def pool(slots: int = 2, quota: int = 2, has_quota: bool = True):
    """With the default sizes, the slots alone keep the quota."""
    m = Machine("pool")
    used = m.scalar("used", range(slots + quota), init=0)
    m.scope("huge", "Too large for a short search.", slots=10**9, quota=10**9)
    m.scope("tight_quota", "The quota is the tightest limit.", slots=3, quota=1)

    @m.action
    def take():
        require(has_slot=used < slots)
        if has_quota:
            require(has_quota=used < quota)
        used.next += 1

    @m.action
    def clear():
        require(is_used=used > 0)
        used.next = 0

    @m.always
    def within_slots():
        return used <= slots

    @m.always
    def within_quota():
        return used <= quota

    return m.main(within_quota)


def small(**sizes):
    new = gangproof.vary(pool, **sizes)
    new.scope("huge", "Small, so that the tests are quick.", slots=4, quota=4)
    return new


def no_quota(**sizes):
    return gangproof.vary(small, **sizes).drop_guard("take", "has_quota")


def forms(found):
    return [" ".join(text.split()) for text in (str(found), html.unescape(found._repr_html_()))]


@pytest.mark.parametrize("words", ["{0}:no_quota", "{0}:small {0}:no_quota", "{0}:small --new has_quota=false"])
def test_a_fault_in_a_scope_is_named_with_a_command_that_fails(words, capsys):
    status, found, _ = answer(capsys, "diff", *(word.format(__file__) for word in words.split()))
    (scope,) = found["broken_scopes"]
    assert (status, scope["name"], scope["properties"]) == (1, "tight_quota", ["within_quota"])
    assert "within_quota" in found["reason"]
    assert answer(capsys, *shlex.split(scope["command"])[1:])[0] == 1


@pytest.mark.slow
def test_a_function_gets_a_call_and_a_huge_scope_is_cut_short():
    found = gangproof.diff(pool, new_parameters={"has_quota": False})
    (scope,) = found.broken_scopes
    assert eval(scope.command).broke == ("within_quota",)  # noqa: S307 - as a user pastes it
    for text in forms(found):
        assert found.reason in text
        assert text.count(scope.command) == 1


def test_a_scope_that_cannot_be_searched_to_its_end_gives_unknown_unless_nothing_differs_there():
    def generous(**sizes):
        """It takes a tenth more than the quota, which is nothing in each small scope."""
        slots, quota = sizes.get("slots", 2), sizes.get("quota", 2)
        new = gangproof.vary(pool, **sizes)
        new.replace_guard("take", "has_slot", lambda: new.state.used < slots + slots // 10)
        return new.replace_guard("take", "has_quota", lambda: new.state.used < quota + quota // 10)

    assert gangproof.diff(pool, generous, max_states=100).outcome is Outcome.UNKNOWN
    assert gangproof.diff(pool, pool, max_states=100).outcome is Outcome.HOLDS


def test_a_weaker_statement_hides_no_fault_in_a_scope():
    def weakened(**sizes):
        new = no_quota(**sizes)
        return new.weaken("within_quota", unless=lambda: new.state.used > 1)

    assert gangproof.diff(weakened).broken_scopes[0].properties == ("within_quota",)


def test_a_scope_that_cannot_be_built_is_skipped():
    def only_few_slots(**sizes):
        assert sizes.get("slots", 0) < 4
        return no_quota(**sizes)

    def without_sizes():
        return no_quota()

    assert [scope.name for scope in gangproof.diff(only_few_slots).broken_scopes] == ["tight_quota"]
    assert not gangproof.diff(small, without_sizes).broken_scopes
    assert not gangproof.diff(no_quota()).broken_scopes


def test_no_scope_is_named_for_an_old_fault_given_sizes_or_a_property_that_is_left_out():
    assert gangproof.diff(no_quota, no_quota).warnings == (NO_EFFECT,)
    assert not gangproof.diff(no_quota, slots=2).broken_scopes
    assert not gangproof.diff(no_quota, only="deadlock_free").broken_scopes


def add_a_flag(new):
    is_used = new.scalar("is_used", bool, init=False)

    @new.extend("take")
    def raise_flag():
        is_used.next = True

    @new.extend("clear")
    def lower_flag():
        is_used.next = False


def add_a_property(new):  # intended
    @new.always
    def at_most_two():
        return new.state.used <= 2


@pytest.mark.parametrize(
    ("edit", "has_no_effect"),
    [
        pytest.param(lambda new: new.drop_guard("take", "has_quota"), True, id="the same steps"),
        pytest.param(lambda new: new.drop_guard("clear", "is_used"), True, id="a step that changes nothing"),
        pytest.param(lambda new: new.add_guard("clear", lambda: new.state.used == 2), False, id="fewer steps"),
        pytest.param(lambda new: new.weaken("within_quota", unless=lambda: new.state.used == 1), False, id="weaker"),
        (add_a_flag, False),
        (add_a_property, False),
    ],
)
def test_a_change_without_effect_is_reported(edit, has_no_effect):
    new = gangproof.vary(pool)
    edit(new)
    found = gangproof.diff(new)
    assert found.outcome is Outcome.HOLDS
    assert found.old.coverage.distinct_states == found.new.coverage.distinct_states
    assert found.effect.is_none == bool(found.warnings) == gangproof.to_json(found)["no_effect"] == has_no_effect
    assert [text.count("has no effect") for text in forms(found)] == [has_no_effect] * 2


def test_another_range_is_no_effect_but_a_limit_that_binds_is_one():
    assert gangproof.diff(small, new_parameters={"quota": 3}).effect.is_none
    assert not gangproof.diff(small, new_parameters={"quota": 1}).effect.is_none
    assert not gangproof.diff(small, new_parameters={"quota": 3}, max_states=2).effect.is_none


def test_a_change_that_gives_the_same_machine_is_not_tested():
    def ignores_the_quota(quota: int = 2):
        del quota
        return pool(quota=2)

    found = gangproof.diff(pool, ignores_the_quota, quota=2)
    assert (found.effect.edits, found.effect.is_none) == ((), True)


def test_an_effect_in_one_scope_is_enough():
    def idle(**sizes):
        return gangproof.vary(small, **sizes).drop_guard("clear", "is_used")

    assert gangproof.diff(idle, scopes=True).effect.is_none
    found = gangproof.diff(no_quota, scopes=True)
    assert (found.effect.is_none, found.warnings) == (False, ())


def test_the_run_of_a_main_property_comes_before_a_shorter_one():
    new = gangproof.vary(pool, quota=3).drop_guard("take", "has_slot").drop_guard("take", "has_quota")
    found = gangproof.diff(new)
    assert [change.name for change in found.violations[:2]] == ["within_slots", "within_quota"]
    assert found.leading_name == "within_quota"
    assert found.reason.index("within_quota") < found.reason.index("within_slots")
    for text in forms(found):
        assert "within_quota" in text.partition("This run violates")[2][:20]


def launch(tries: int = 1):
    m = Machine("launch")
    stage = m.scalar("stage", range(tries + 2), init=0)
    m.scope("longer", "A launch has more stages.", tries=2)

    @m.action
    def advance():
        require(stage < tries)
        stage.next += 1

    @m.action
    def fail():
        require(stage > 0)
        stage.next = 0

    @m.action
    def join():
        require(stage == tries)
        stage.next += 1

    @m.eventually(fairness=[weak(advance)])
    def joins():
        return stage > tries

    return m


@pytest.mark.parametrize(
    ("fairness", "scopes", "verdict"), [(strong, False, "holds"), (weak, False, "violated"), (strong, True, "violated")]
)
def test_a_repair_of_the_fairness_gets_a_verdict_on_both_statements(fairness, scopes, verdict):
    def repair(**sizes):
        new = gangproof.vary(launch, **sizes)
        return new.add_fairness("joins", fairness(new.state.join))

    found = gangproof.diff(repair, scopes=scopes)
    row = gangproof.to_json(found)["properties"][0]
    assert (row["new"], row["old_statement"], row["new_statement"]) == ("violated", "violated", verdict)
    assert gangproof.check(repair, scopes=scopes).outcome.value == verdict
    assert (found.leading_name is None) == ("meets its own definition" in found.reason) == (verdict == "holds")
    for text in forms(found):
        assert verdict in text.rpartition("as redefined")[2][:60]


def taking(raises: bool = False, free: int = 0):
    """With ``raises``, `take` fails if nothing is free, and is repaired otherwise."""
    m = Machine("taking")
    left = m.scalar("left", range(3), init=free)
    taken = m.scalar("taken", range(3), init=0)

    @m.action
    def take():
        if raises:
            require(min(n for n in (0, 1) if n < left) == 0)
        taken.next = (1 if raises else 2) if taken == 0 else 0

    @m.always
    def safe():
        return taken < 2

    return m


def test_an_error_that_stops_an_action_is_not_credited_as_a_repair():
    found = gangproof.diff(taking(), taking(raises=True))
    text = " ".join(str(found).split())
    assert found.outcome is Outcome.VIOLATED
    assert "take_is_well_defined" in text
    assert not any(words in text for words in ("fixes", "fixed", "no longer fails", "m.excuse"))
    assert "no longer fails" not in found.markdown()
    assert not found.healed
    (safe,) = (change for change in diff_answer(found)["properties"] if change["name"] == "safe")
    assert (safe["change"], safe["no_longer_fails"]) == ("undecided", [])


def test_the_counts_do_not_credit_an_error_as_a_repair():
    found = gangproof.diff(taking, new_parameters={"raises": True}, free=gangproof.Between(0, 0))
    written = diff_answer(found)
    counts = written["ranges"]["changes"]["safe"]
    assert (counts["healed"], counts["unknown"]) == (0, 1)
    assert all(example["change"] != "healed" for example in written["directions"]["properties"])
    assert "no longer fails" not in str(found) + found.markdown()


def test_a_repair_counts_if_it_also_shows_in_a_configuration_without_the_error():
    def scoped(raises: bool = False, free: int = 0):
        m = taking(raises, free)
        m.scope("roomy", "Something is free.", free=1)
        return m

    found = gangproof.diff(scoped, new_parameters={"raises": True}, scopes=True)
    assert found.outcome is Outcome.VIOLATED
    assert found.healed == ("safe",)
    assert [part.healed for part in found.scopes] == [(), ("safe",)]


def test_a_property_of_the_user_is_no_error_check_whatever_its_name():
    def spec(step: int = 1):
        m = Machine("naming")
        count = m.scalar("count", range(3), init=0)

        @m.action
        def toggle():
            count.next = step if count == 0 else 0

        @m.always
        def never_one():
            return count != 1

        @m.always
        def count_is_well_defined():
            return count != 2

        return m

    found = gangproof.diff(spec(1), spec(2))
    assert (found.healed, found.broke) == (("never_one",), ("count_is_well_defined",))
    assert "fixes never_one" in found.reason
    assert "1 other property holds" in str(gangproof.check(spec(1)))


@pytest.mark.parametrize("answer_for", [gangproof.check, gangproof.prove])
def test_each_engine_marks_the_generated_checks(answer_for):
    result = answer_for(taking(raises=True, free=1))
    assert [verdict.name for verdict in result.properties if verdict.is_generated] == ["take_is_well_defined"]

"""`diff` on functions: in each scope, under the names of the functions, and with what is still violated."""

import html
import json

import jsonschema
import pytest

import gangproof
from gangproof import Outcome, UserError, cli
from gangproof.commands.schemas import FOLDER
from model.language import Machine, implies, require, when

pytestmark = pytest.mark.extended


def pool(slots: int = 2, quota: int = 2):
    """With the default sizes, either limit alone keeps both."""
    m = Machine("pool")
    used = m.scalar("used", range(5), init=0)
    m.scope("tight_quota", "The quota is the tightest limit.", slots=3, quota=1)
    m.scope("few_slots", "The slots are the tightest limit.", slots=1, quota=3)

    @m.action
    def take():
        require(has_slot=used < slots, has_quota=used < quota)
        used.next += 1

    @m.action
    def release():
        require(used > 0)
        used.next -= 1

    @m.always
    def within_limits():
        return (used <= slots) & (used <= quota)

    return m


def no_quota(**sizes):
    return gangproof.vary(pool, **sizes).drop_guard("take", "has_quota")


def other_limit(**sizes):
    """It heals the fault of `no_quota` in one scope, and has the same fault in another."""
    new = gangproof.vary(pool, **sizes)
    return new.drop_guard("take", "has_slot")


def idle_change(**sizes):
    return gangproof.vary(no_quota(**sizes)).add_guard("release", lambda: True)


def test_a_fault_that_only_one_scope_has_is_found_there():
    assert gangproof.diff(no_quota()).outcome is Outcome.HOLDS
    found = gangproof.diff(no_quota, scopes=True)
    alone = gangproof.diff(no_quota, slots=3, quota=1)
    assert (found.outcome, found.broke) == (Outcome.VIOLATED, ("within_limits",))
    assert found["within_limits"] == alone["within_limits"]
    assert found.only_new == alone.only_new
    assert found.part_with(found["within_limits"].new).place.scope.name == "tight_quota"
    assert [part.outcome for part in found.scopes] == [Outcome.HOLDS, Outcome.VIOLATED, Outcome.HOLDS]
    assert found.new.outcome is gangproof.check(no_quota, scopes=True).outcome
    assert gangproof.diff(no_quota, pool, scopes=True).healed == ("within_limits",)
    assert gangproof.diff(no_quota, scopes=True, quota=3).outcome is Outcome.HOLDS


def test_an_old_violation_in_one_scope_does_not_hide_a_new_one_in_another():
    found = gangproof.diff(no_quota, other_limit, scopes=True)
    assert (found.broke, found.healed, found.still_violated) == (("within_limits",), (), ())
    assert found.part_with(found["within_limits"].new).place.scope.name == "few_slots"


def test_a_scope_that_the_change_redefines_still_counts():
    def hidden(**sizes):
        new = no_quota(**sizes)
        new.scope("tight_quota", "No longer tight.", slots=1, quota=1)
        return new

    assert gangproof.diff(pool, hidden, scopes=True).broke == ("within_limits",)


@pytest.mark.parametrize(("least_quota", "outcome"), [(3, Outcome.HOLDS), (4, Outcome.VACUOUS)])
def test_a_part_of_the_change_must_run_in_some_scope(least_quota, outcome):
    def with_reset(quota: int = 2, **sizes):
        new = gangproof.vary(pool, quota=quota, **sizes)
        s = new.state
        limit = new.scalar("limit", range(5), init=quota)
        was_full = new.scalar("was_full", bool, init=False)

        @new.action
        def reset():
            require(s.used > 0, limit >= least_quota)
            s.used.next = 0

        @new.extend("take")
        def note():
            with when(limit >= least_quota):
                was_full.next = True

        @new.always
        def only_large_quotas_note():
            return implies(was_full, limit > 2)

        return new

    assert gangproof.diff(with_reset).outcome is Outcome.VACUOUS
    found = gangproof.diff(with_reset, scopes=True)
    assert found.outcome is outcome
    assert bool(found.effect.never_run) == bool(found.warnings) == (outcome is Outcome.VACUOUS)


@pytest.mark.parametrize("limit", [{"time_limit": 1e-9}, {"stop": lambda: True}, {"max_states": 1}])
def test_a_limit_never_gives_a_pass(limit):
    found = gangproof.diff(no_quota, pool, scopes=True, **limit)
    assert (found.outcome, found.healed) == (Outcome.UNKNOWN, ())


def test_scopes_need_functions_that_take_the_sizes():
    def fixed():
        return no_quota()

    for sides, cause in (((no_quota(),), "def no_quota"), ((pool, fixed), "sizes"), (("gang", "gang"), "scope")):
        with pytest.raises(UserError, match=cause):
            gangproof.diff(*sides, scopes=True)


def test_the_sides_are_named_by_their_functions():
    def larger_pool():
        return pool(slots=3)

    assert gangproof.diff(no_quota).names == ("pool", "no_quota")
    assert gangproof.diff(idle_change).names == ("no_quota", "idle_change")
    assert gangproof.diff(no_quota(), idle_change()).names == ("no_quota", "idle_change")
    assert gangproof.diff(pool, larger_pool).names == ("pool", "larger_pool")


def test_variations_that_no_function_builds_are_named_by_their_variables():
    cell = {"gangproof": gangproof, "pool": pool, "__name__": "__main__"}
    exec("first = gangproof.vary(pool); second = gangproof.vary(first); found = gangproof.diff(second)", cell)  # noqa: S102
    assert cell["found"].names == ("first", "second")


def test_the_headline_does_not_say_holds_while_a_property_is_still_violated():
    found = gangproof.diff(idle_change, quota=1)
    assert (found.outcome, found.still_violated) == (Outcome.HOLDS, ("within_limits",))
    for headline in (repr(found).splitlines()[0], str(found).splitlines()[2]):
        assert "within_limits" in headline
        assert "HOLDS" not in headline
    assert "HOLDS" not in found._repr_html_().partition("</p>")[0]
    worse = gangproof.diff(gangproof.vary(no_quota, quota=1).remove("release"))
    assert worse.outcome is Outcome.VIOLATED
    assert "within_limits" in worse.reason


def test_the_command_names_the_scope_in_each_format(tmp_path, capsys):
    page, junit = tmp_path / "page.html", tmp_path / "junit.xml"
    words = ["diff", f"{__file__}:no_quota", "--scopes"]
    assert cli.run([*words, "--html", str(page), "--junit", str(junit)]) == 1
    for text in (capsys.readouterr().out, page.read_text(encoding="utf-8"), junit.read_text(encoding="utf-8")):
        assert "configuration 'tight_quota'" in html.unescape(text)
    assert cli.run([*words, "--json"]) == 1
    answer = json.loads(capsys.readouterr().out)
    jsonschema.validate(answer, json.loads((FOLDER / "diff.json").read_text(encoding="utf-8")))
    assert [scope["verdict"] for scope in answer["scopes"]] == ["holds", "violated", "holds"]

"""The main properties lead every form of an answer, and a bare --any proves them."""

import html
import shlex

import pytest

import gangproof
from gangproof.cli import run
from gangproof.designs import verdict_text
from gangproof.designs.prove import answer as proved
from gangproof.output.text import to_text
from gangproof.runtime.errors import UsageError
from gangproof.testing import assert_holds
from model.language import SpecError, after, all_
from model.language.storage.digest import digest
from model.results.main_properties import MAX_LISTED, marked, theorem_of
from model.results.verdict import Outcome
from specs._support.loading import load_spec
from specs.registry import SHIPPED, SLICED
from tests.helpers.gangproof import launcher as module
from tests.helpers.gangproof.command_line import answer
from tests.helpers.gangproof.launcher import Job, launcher

SPEC = f"{module.__file__}:launcher"
MAIN = ["within_quota", "deadlock_free", "every_gang_ends"]


def words(result):
    return {verdict.name: verdict.word for verdict in result.main_verdicts}


def forms(result):
    """What print and a notebook show."""
    return [" ".join(text.split()) for text in (str(result), html.unescape(result._repr_html_()))]


def test_the_mark_changes_no_digest():
    assert digest(launcher()) == digest(launcher(marked=False))


def test_a_variation_inherits_adds_and_removes_marks():
    base = launcher()
    changed = gangproof.vary(base).remove("within_quota").main("whole_gangs", "every_gang_ends")
    assert marked(changed) == theorem_of(changed) == ["deadlock_free", "every_gang_ends", "whole_gangs"]
    assert marked(base) == MAIN


@pytest.mark.parametrize("name", ["launch", "all_over", "within_qouta"])
def test_only_a_property_can_be_marked(name):
    with pytest.raises(SpecError, match=name):
        launcher().main(name)


def test_each_main_property_has_its_own_verdict_after_the_counterexample():
    result = gangproof.check(launcher, gate="none", jobs=3)
    assert words(result) == {"within_quota": "violated", "deadlock_free": "holds", "every_gang_ends": "holds"}
    assert result.to_json()["main"][0]["sentence"] == "Pods, e.g. Spark's, fit the <quota>."
    assert "whole_gangs" not in str(result)
    text = to_text(result.document(verbose=True))
    assert text.index("launch(") < text.index("every_gang_ends")
    assert "<quota>" not in result._repr_html_()


def test_few_unmarked_properties_all_lead_and_a_selection_replaces_the_marks():
    assert set(words(gangproof.check(launcher, marked=False))) == {*MAIN, "whole_gangs"}
    assert list(words(gangproof.check(launcher, only="whole_gangs"))) == ["whole_gangs"]


def test_a_main_property_is_violated_if_a_part_of_it_is():
    changed = gangproof.vary(launcher)
    held = changed.state.held

    @changed.step(part_of="within_quota")
    def nothing_grows():
        return all_(after(held[j]) <= held[j] for j in Job)

    assert words(gangproof.check(changed))["within_quota"] == "violated"


def test_inherited_marks_do_not_hide_a_property_that_a_variation_adds():
    changed = gangproof.vary(launcher)

    @changed.always
    def nobody_holds_one():
        return all_(changed.state.held[j] != 1 for j in Job)

    assert list(words(gangproof.check(changed))) == [*MAIN, "nobody_holds_one"]
    assert theorem_of(changed) == [*theorem_of(launcher()), "nobody_holds_one"]


def test_a_weakened_property_does_not_claim_its_docstring():
    changed = gangproof.vary(launcher)
    changed.weaken("within_quota", unless=lambda: all_(changed.state.held[j] > 0 for j in Job))
    assert "weakened" in gangproof.check(changed).main_verdicts[0].sentence


@pytest.mark.parametrize("options", [{}, {"gate": "closed"}, {"gate": "none", "jobs": 3}, {"max_states": 2}])
def test_print_and_the_view_of_a_check_agree(options):
    result = gangproof.check(launcher, **options)
    for text in forms(result):
        assert verdict_text.finding_text(result) in text
        # An answer without a verdict on the properties names only its cause.
        assert (result.main_verdicts[0].sentence in text) == (result.outcome in (Outcome.HOLDS, Outcome.VIOLATED))


@pytest.mark.extended(only=["False", "none-True"])
@pytest.mark.parametrize("any_values", [False, True])
@pytest.mark.parametrize("gate", ["none", "closed", "huge_quota"])
def test_print_and_the_view_of_a_proof_agree(gate, any_values):
    result = gangproof.prove(launcher, gate=gate, any_values=any_values, only="within_quota")
    for text in forms(result):
        assert proved.finding_text(result) in text
        assert result.main_verdicts[0].sentence in text


@pytest.mark.extended(cases=6)
@pytest.mark.parametrize(
    "spec",
    [
        *SHIPPED,
        *(f"{name}:slice" for name in SLICED),
        *(f"{name} edition=current" for name in ("yunikorn", "volcano", "predicate_cache")),
        "kubernetes requests=1,1,2 capacity=2 misfits=0 ranked=false",
    ],
)
def test_every_bundled_spec_marks_a_few_properties(spec):
    name, *parameters = spec.split()
    assert 2 <= len(marked(load_spec(name, parameters))) <= MAX_LISTED


@pytest.mark.extended
def test_kubernetes_says_that_a_gang_can_be_partly_bound():
    result = gangproof.check("kubernetes")
    assert result.outcome is Outcome.HOLDS
    assert words(result)["a_partial_gang_is_bound"] == "can happen"
    assert all("gangproof prove kubernetes --any" in text for text in forms(result))


@pytest.mark.extended
def test_volcanos_code_names_the_fault_that_binds_part_of_a_gang():
    assert "bind_failures=1" in gangproof.check("volcano", edition="current").background.see_also
    failing = gangproof.check("volcano", edition="current", bind_failures=1)
    assert (words(failing)["no_partial_gang_is_bound"], failing.background.see_also) == ("violated", "")


@pytest.mark.slow
def test_a_bare_any_opens_every_number_and_proves_the_marks(capsys):
    status, proof, _ = answer(capsys, "prove", SPEC, "--any")
    assert status == 0
    assert {value["name"] for value in proof["any_size"]["values"]} == {"size", "quota"}
    assert [claim["name"] for claim in proof["properties"]] == ["within_quota", "deadlock_free"]
    assert proof["left_out"] == ["whole_gangs", "every_gang_ends"]


@pytest.mark.slow
def test_without_marks_a_bare_any_proves_liveness_too():
    assert words(assert_holds(launcher, any_values=True, marked=False)).keys() == {*MAIN, "whole_gangs"}
    with pytest.raises(AssertionError, match="within_quota"):
        assert_holds(launcher, any_values=True, gate="none")


@pytest.mark.slow
def test_any_with_names_ignores_the_marks(capsys):
    _, proof, _ = answer(capsys, "prove", "--any", "quota", SPEC)
    assert [value["name"] for value in proof["any_size"]["values"]] == ["quota"]
    assert proof["left_out"] == ["every_gang_ends", "deadlock_free"]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("arguments", [[SPEC, "--any", "gate=none"], ["--any", SPEC, "gate=none"]])
def test_a_bare_any_does_not_swallow_the_next_argument(capsys, arguments):
    status, proof, _ = answer(capsys, "prove", *arguments, "--only", "within_quota")
    assert (status, proof["parameters"]["gate"]) == (1, "none")


@pytest.mark.parametrize("arguments", [[], ["--any"], [SPEC, "--any", "--any", "size"]])
def test_a_missing_spec_and_two_kinds_of_any_are_refused(arguments):
    assert run(["prove", *arguments]) == 2


def test_a_spec_that_leaves_everything_to_check_has_no_theorem():
    def left_to_check():
        return launcher().main(*MAIN, prove=False)

    with pytest.raises(UsageError, match="no main property"):
        gangproof.prove(left_to_check, any_values=True)


@pytest.mark.slow
def test_a_proof_at_one_size_names_it_and_the_command_for_all(capsys):
    assert run(["prove", SPEC, "gate=none"]) == 0
    text = capsys.readouterr().out
    assert "jobs=2 size=2 quota=4" in text
    _program, *arguments = shlex.split(text.splitlines()[-1])
    assert run(arguments) == 1

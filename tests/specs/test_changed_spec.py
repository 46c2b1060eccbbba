"""Files that are stored today open after a bundled spec has changed, unless the user's own changes differ too."""

import functools
import inspect
from dataclasses import replace
from pathlib import Path

import pytest

import gangproof
import specs.gang
from model.export.itf import itf
from model.language import Variation, all_
from model.results.errors import FileError
from specs._support.bundling import bundled

pytestmark = pytest.mark.extended

CARRIED = Path(__file__).parent / "data" / "v0.2" / "carried.checkpoint"


@pytest.fixture(autouse=True)
def in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def release(monkeypatch):
    """Change the bundled spec `gang`, as a later release would."""
    today = inspect.unwrap(specs.gang.gang)

    def change_to(change):
        @functools.wraps(today)
        def later(*arguments, **keywords):
            change(new := Variation(today(*arguments, **keywords)))
            return new

        monkeypatch.setattr(specs.gang, "gang", bundled(later))

    change_to(lambda new: new.scalar("spare", bool, init=False))

    def publish(change, version="99.0.0"):
        monkeypatch.setattr("model.language.storage.lineage.__version__", version)
        change_to(lambda new: change(new, new.scalar("spare", bool, init=False)))

    return publish


def add_property(new, spare):
    @new.always
    def nothing_is_spare():
        return ~spare


def add_action(new, spare):
    @new.action
    def use_spare():
        spare.next = True


def forbid_timeouts(new, spare):
    new.add_guard("timeout", lambda: spare)


def break_the_quota(new, spare):
    new.drop_guard("allocate", "quota")


def unchanged(most=1):
    return gangproof.machine("gang", apps=1 + most)


def with_guard(most=1):
    new = gangproof.vary("gang")
    s = new.state
    new.add_guard("allocate", lambda a, n: s.placeholders[a, n] < most)

    @new.always
    def is_spread():
        return all_(s.placeholders[a, n] <= 1 for a in s.App for n in s.Node)

    return new


def without_guard(most=1):
    return gangproof.vary("gang").drop_guard("allocate", "PENDING" if most > 1 else "capacity")


def is_told(result):
    return any("A newer spec exists" in each for each in result.warnings)


def answers(result):
    return result.coverage.distinct_states, [(each.name, each.outcome, each.how) for each in result.properties]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("spec", "change"), [(unchanged, add_property), (with_guard, forbid_timeouts), (without_guard, add_property)]
)
def test_a_checkpoint(spec, change, release):
    whole = gangproof.check(spec())
    gangproof.check(spec(), max_states=10, checkpoint="run")
    release(change)
    assert is_told(gangproof.check(spec(), resume="run", checkpoint="run", max_states=40))
    resumed = gangproof.check(spec(), resume="run", html="page.html")
    assert is_told(resumed)
    assert answers(resumed) == answers(whole)
    with pytest.raises(FileError, match=r"stale|is a checkpoint of"):
        gangproof.check(spec(most=2), resume="run")


def test_the_format_of_the_carried_machine():
    """The file is of `with_guard`, on a spec that no release had."""
    resumed = gangproof.check(with_guard(), resume=CARRIED)
    assert is_told(resumed)
    assert resumed.coverage.distinct_states == 84


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("spec", [unchanged, with_guard])
def test_a_sweep(spec, release):
    def sweep(function, grid):
        return gangproof.sweep(function, [grid], workers=1, results="results")

    def sized(nodes: int = 1, most: int = 1):
        return spec(most + nodes - 1)

    first = sweep(sized, "nodes=1")
    release(add_property)
    second = sweep(sized, "nodes=1,2")
    kept = replace(first.points[0], earlier_spec=gangproof.__version__)
    assert (second.reused, is_told(second), second.points[0]) == (1, True, kept)
    answer = second.to_json()
    assert [point["earlier_spec"] for point in answer["points"]] == [gangproof.__version__, None]
    assert answer["warnings"] == list(second.warnings)
    assert "nothing_is_spare" in second.points[1].properties

    def sized(nodes: int = 1, most: int = 2):
        return spec(most + nodes - 1)

    assert sweep(sized, "nodes=1").reused == 0


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("spec", [unchanged, with_guard])
def test_a_certificate(spec, release):
    gangproof.prove(spec(), certificate="proof.smt2")
    release(add_property)
    checked = gangproof.verify_certificate("proof.smt2", spec())
    assert checked.answer.value == "verified"
    assert gangproof.verify_certificate("proof.smt2", spec(most=2)).answer.value == "refused"
    release(add_action)
    checked = gangproof.verify_certificate("proof.smt2", spec())
    assert (checked.answer.value, is_told(checked)) == ("verified", True)


def test_a_certificate_cannot_vouch_for_a_spec_that_no_release_can_build(release):
    gangproof.prove(unchanged(), certificate="proof.smt2")
    release(break_the_quota)
    assert gangproof.verify_certificate("proof.smt2").answer.value == "unknown"


def test_a_trace(release):
    stored = itf(without_guard(), gangproof.check(without_guard()).first_violation.trace)
    release(add_property)
    assert gangproof.replay(without_guard(), stored).problem is None


def forbid_allocations(new, spare):
    new.add_guard("allocate", lambda: spare)


def test_an_edit_of_a_bundled_spec_is_no_upgrade(release):
    trace = itf(without_guard(), gangproof.check(without_guard()).first_violation.trace)
    gangproof.check(unchanged(), max_states=10, checkpoint="run")
    gangproof.sweep(unchanged, ["most=1"], workers=1, results="results")
    release(forbid_allocations, gangproof.__version__)
    assert gangproof.sweep(unchanged, ["most=1"], workers=1, results="results").reused == 0
    assert gangproof.replay(without_guard(), trace).problem is not None
    with pytest.raises(FileError, match="stale"):
        gangproof.check(unchanged(), resume="run")


def test_a_trace_with_a_damaged_machine(release):
    trace = itf(without_guard(), gangproof.check(without_guard()).first_violation.trace)
    release(forbid_allocations)
    assert is_told(gangproof.replay(without_guard(), trace))
    trace["#meta"]["carried"]["nodes"] = "AAAA"
    with pytest.raises(FileError, match="cannot read"):
        gangproof.replay(without_guard(), trace)

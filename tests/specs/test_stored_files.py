"""Files that earlier releases wrote for the bundled specs still open, and say which spec they are about."""

import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner

import gangproof
from gangproof.cli import cli
from model.explore import explore
from model.language.machine.versions import Release
from model.language.released.history import earlier_versions
from model.language.storage.digest import digest
from model.results.errors import FileError
from specs._released import frozen_function
from specs._support.legacy import rebuild
from specs._support.loading import find_function, load_spec, spec_builder
from specs.kubernetes.former import State
from specs.yunikorn import variations
from specs.yunikorn.design import design
from specs.yunikorn.machine import yunikorn
from specs.yunikorn.variations import two_leaves
from tests.helpers.paths import ROOT
from tests.helpers.specs.inline_variations import VARIATIONS

pytestmark = pytest.mark.extended

DATA = Path(__file__).parent / "data" / "v0.1"
DIGESTS = {line[17:]: line[:16] for line in (DATA / "digests.txt").read_text().splitlines()}
FROZEN = {line[17:]: line[:16] for line in (DATA.parent / "frozen-digests.txt").read_text().splitlines()}
THIRD = {line[17:]: line[:16] for line in (DATA.parent / "v0.3" / "digests.txt").read_text().splitlines()}
UNEQUAL = {"apps": 3, "size": (2, 3, 1)}


@pytest.fixture(autouse=True)
def in_a_copy(tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(DATA, tmp_path / "stored"))


def is_told(result):
    return any("legacy=true" in each for each in result.warnings)


@pytest.mark.parametrize("scope", DIGESTS)
def test_legacy_builds_the_released_machine(scope):
    spec, *parameters = scope.split()
    assert digest(load_spec(spec, [*parameters, "legacy=true"])).startswith(DIGESTS[scope])


@pytest.mark.parametrize("scope", FROZEN)
def test_a_frozen_machine_keeps_its_digest(scope):
    spec, *parameters = scope.split()
    function = frozen_function(find_function(spec).__name__)
    assert digest(spec_builder(function, parameters)()).startswith(FROZEN[scope])


@pytest.mark.parametrize("scope", THIRD)
def test_a_machine_of_the_third_release_can_be_built(scope, monkeypatch):
    monkeypatch.chdir(ROOT)
    spec, *parameters = scope.split()
    machines = (rebuild(spec_builder(spec, parameters), release) for release in Release)
    assert any(machine and digest(machine).startswith(THIRD[scope]) for machine in machines)


def test_a_checkpoint_is_resumed_saved_and_resumed_again():
    file = "yunikorn.checkpoint"
    assert is_told(gangproof.check("yunikorn", **UNEQUAL, resume=file, checkpoint=file, max_states=1000))
    result = gangproof.check(gangproof.machine("yunikorn", **UNEQUAL), resume=file)
    assert is_told(result)
    assert (result.coverage.distinct_states, result.parameters["legacy"]) == (18_542, True)


def test_the_earlier_spec_can_be_asked_for():
    result = gangproof.check("yunikorn", **UNEQUAL, legacy=True, resume="yunikorn.checkpoint")
    assert (result.coverage.distinct_states, is_told(result)) == (18_542, False)


def test_the_explorer_resumes_a_checkpoint():
    result = explore(gangproof.machine("yunikorn", **UNEQUAL), resume=Path("yunikorn.checkpoint"))
    assert (result.coverage.distinct_states, is_told(result)) == (18_542, True)
    with pytest.raises(FileError, match="stale"):
        explore(gangproof.machine("yunikorn", **UNEQUAL, legacy=False), resume=Path("yunikorn.checkpoint"))


def test_a_machine_that_was_built_without_the_loader():
    gangproof.check(yunikorn(**UNEQUAL, legacy=True), checkpoint="own", max_states=100)
    assert explore(yunikorn(**UNEQUAL), resume=Path("own")).coverage.distinct_states == 18_542


@pytest.mark.parametrize("check", [explore, gangproof.check])
def test_a_variation_that_a_spec_function_has_built(check):
    def no_gate():
        return gangproof.vary("yunikorn", size=2, quota=3).drop_guard("allocate_placeholder", "may_start")

    result = check(gangproof.machine(no_gate), resume=Path("variation.checkpoint"))
    assert (result.coverage.distinct_states, is_told(result)) == (1_608, True)


def test_a_checkpoint_of_a_variation():
    output = CliRunner().invoke(cli, ["check", "variation.py:no_gate", "--resume", "variation.checkpoint"]).output
    assert "1,608 states" in output
    assert "legacy=true" in output


def test_a_checkpoint_does_not_undo_a_change():
    changed = gangproof.vary("yunikorn", **UNEQUAL).drop_guard("allocate_placeholder", "may_start")
    changed.name = "yunikorn"
    with pytest.raises(FileError, match="stale"):
        gangproof.check(changed, resume="yunikorn.checkpoint")


def test_a_certificate():
    result = gangproof.verify_certificate("yunikorn.smt2")
    assert (result.answer.value, is_told(result)) == ("verified", True)
    other = gangproof.machine("yunikorn", size=1, nodes=1, capacity=3)
    assert gangproof.verify_certificate("yunikorn.smt2", other).answer.value == "refused"


def test_an_old_point_of_a_sweep_is_kept_and_a_new_one_is_about_todays_spec():
    def sweep(*grid):
        return gangproof.sweep("ray", [*grid, "max_workers=1", "instances=1"], workers=1, results="ray.jsonl")

    first = sweep("jobs=1..3")
    (warning,) = first.warnings
    assert first.reused == 2
    assert [f"jobs={jobs}" in warning for jobs in (1, 2, 3)] == [True, True, False]
    fresh = gangproof.sweep("ray", ["jobs=3", "max_workers=1", "instances=1"], workers=1)
    assert first.points[2].digest == fresh.points[0].digest
    again = sweep("jobs=1..3")
    assert (again.reused, again.warnings) == (3, first.warnings)
    assert sweep("jobs=1..3", "legacy=false").reused == 1
    assert sweep("jobs=1..3").warnings == ()
    assert Path("ray.jsonl").read_bytes().startswith((DATA / "ray.jsonl").read_bytes())


def test_traces():
    same = gangproof.replay("yunikorn", "yunikorn.itf.json", apps=3, size=(1, 2, 1), quota=2, nodes=1)
    assert (same.problem, is_told(same)) == (None, False)
    fewer_variables = gangproof.replay("kubernetes", "kubernetes.itf.json", groups=1, pods=1, min_count=1, nodes=1)
    assert (fewer_variables.problem, is_told(fewer_variables)) == (None, True)
    with pytest.raises(FileError, match="waiting"):
        gangproof.replay("kubernetes", "kubernetes.itf.json", groups=1, pods=1, min_count=1, nodes=1, legacy=False)


@pytest.mark.parametrize(("build", "states"), list(zip(VARIATIONS, (1_608, 1_113, 756, 1_394, 144), strict=True)))
def test_a_variation_that_was_built_outside_a_function(build, states):
    file = DATA.parent / "v0.2" / f"{build.__name__}.checkpoint"
    variation = build()
    before = digest(variation)
    result = gangproof.check(variation, resume=file)
    assert (result.coverage.distinct_states, digest(variation)) == (states, before)
    assert all("A newer spec exists" in each for each in result.warnings)
    with pytest.raises(FileError, match="stale"):
        gangproof.check(build(limit=2), resume=file)


@pytest.mark.parametrize("build", VARIATIONS[:4])
def test_such_a_variation_is_also_built_on_the_first_release(build):
    """That release had other machines, so this needs no change of today's specs to be a test."""
    versions = {release: digest(old) for old, release in earlier_versions(build())}
    assert versions[Release.FIRST] == digest(rebuild(build, Release.FIRST))


def test_a_function_finds_the_state_of_a_frozen_spec():
    assert gangproof.machine("kubernetes", legacy=True).attached(State).seen.name == "seen"


def test_imported_variations_are_those_of_the_third_release_too():
    def mine():
        return gangproof.combine(design, two_leaves, variations.fast_timers)

    old = gangproof.machine(mine).rebuild(Release.THIRD)
    assert digest(old).startswith("c28039da79eb64d7")
    assert all("_released" in claim.at.file for claim in old.properties)

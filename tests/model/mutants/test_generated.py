"""Generated mutants are the slips of a spec's source, and each gets the fate that the edited source would have."""

import json
import re
import runpy

import pytest

import gangproof
from gangproof.cli import run
from model.difference.comparing import difference
from model.explore import Exploration
from model.lowering.lower import lowering_like
from model.mutants.generation import generate, generate_in_scopes
from model.mutants.result import MutantFate
from model.results.verdict import Outcome
from model.semantics import Semantics
from tests.helpers.gangproof.command_line import validator

pytestmark = pytest.mark.extended

POOL = '''
from model.language import Machine, Sort, all_, require, sum_


class Job(Sort):
    """A job."""


def pool(jobs: int = 2, size: int = 2, quota: int = 3) -> Machine:
    m = Machine("pool")
    m.sort(Job, jobs)
    held = m.variable("held", Job, range(size + 1), init=0)
    done = m.variable("done", Job, bool, init=False)

    def fits(more):
        return sum_(held[j] for j in Job) + more <= quota

    @m.action
    def take(j: Job):
        require(~done[j] & (held[j] < size), has_room=fits(1))
        held[j] += 1

    @m.action
    def finish(j: Job):
        require(held[j] == size)
        held[j] = 0
        done[j] = True

    @m.always
    def quota_never_exceeded():
        return fits(0)

    @m.terminal
    def all_done():
        return all_(done[j] for j in Job)

    return m
'''
DIRECT = POOL.replace("return fits(0)", "return sum_(held[j] for j in Job) <= quota")
EDITS = {
    "fits: `<` for `<=` in `sum_((held[j] for j in Job)) + more <= quota`": ("more <= quota", "more < quota"),
    "fits: 4 for 3 in `sum_((held[j] for j in Job)) + more <= quota`": ("more <= quota", "more <= quota + 1"),
    "fits: 0 for 1 in `sum_((held[j] for j in Job)) + more`": ("+ more", "+ (more - 1)"),
    "fits: 2 for 1 in `sum_((held[j] for j in Job)) + more`": ("+ more", "+ (more + 1)"),
    "take: drop the guard `~done[j] & (held[j] < size)`": ("~done[j] & (held[j] < size), ", ""),
    "take: drop the guard `has_room`": (", has_room=fits(1)", ""),
    "take: drop the condition `~done[j]`": ("~done[j] & ", ""),
    "take: drop the condition `held[j] < size`": (" & (held[j] < size)", ""),
    "take: `<=` for `<` in `held[j] < size`": ("held[j] < size", "held[j] <= size"),
    "take: 1 for 2 in `held[j] < size`": ("held[j] < size", "held[j] < size - 1"),
    "take: 2 for 1 in `held[j] += 1`": ("+= 1", "+= 2"),
    "take: drop the write `held[j] += 1`": ("+= 1", "+= 0"),
    "finish: drop the guard `held[j] == size`": ("require(held[j] == size)", "pass"),
    "finish: `!=` for `==` in `held[j] == size`": ("held[j] == size", "held[j] != size"),
    "finish: 1 for 2 in `held[j] == size`": ("== size", "== size - 1"),
    "finish: 3 for 2 in `held[j] == size`": ("== size", "== size + 1"),
    "finish: drop the write `held[j] = 0`": ("held[j] = 0", "pass"),
    "finish: 1 for 0 in `held[j] = 0`": ("held[j] = 0", "held[j] = 1"),
    "finish: -1 for 0 in `held[j] = 0`": ("held[j] = 0", "held[j] = held[j] - 3"),
    "finish: drop the write `done[j] = True`": ("done[j] = True", "pass"),
    "finish: False for True in `done[j] = True`": ("done[j] = True", "done[j] = False"),
}


def saved(tmp_path, text, name="pool.py"):
    (tmp_path / name).write_text(text)
    return f"{tmp_path / name}:pool"


def fates(report):
    return {mutant.mutation.name: mutant.fate for mutant in report.mutants}


def test_every_slip_of_the_source_is_generated(tmp_path):
    names = [mutant.mutation.name for mutant in generate(gangproof.machine(saved(tmp_path, POOL)))]
    assert sorted(names) == sorted(EDITS)


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize("name", EDITS)
def test_a_mutant_equals_the_edited_source(name, tmp_path):
    spec = gangproof.machine(saved(tmp_path, POOL))
    (mutant,) = [mutant for mutant in generate(spec) if mutant.mutation.name == name]
    (tmp_path / "edited.py").write_text(POOL.replace(*EDITS[name]))
    edited = runpy.run_path(str(tmp_path / "edited.py"))["pool"]()
    found = difference(edited, mutant.applied_to(spec))
    assert (found.only_old.trace, found.only_new.trace) == (None, None)
    old, new = (gangproof.check(machine)["quota_never_exceeded"].outcome for machine in found.machines)
    assert (old is Outcome.VIOLATED) == (new is Outcome.VIOLATED)


def test_a_property_that_shares_the_helper_of_its_guard_catches_no_slip_in_it(tmp_path):
    name = "fits: 4 for 3 in `sum_((held[j] for j in Job)) + more <= quota`"
    sizes = {"jobs": 3, "size": 2, "quota": 3}
    shared = gangproof.mutants(saved(tmp_path, POOL), generated=True, **sizes)
    direct = gangproof.mutants(saved(tmp_path, DIRECT, "direct.py"), generated=True, **sizes)
    assert (fates(shared)[name], fates(direct)[name]) == (MutantFate.SURVIVES, MutantFate.CAUGHT)


def test_each_fate(tmp_path):
    report = gangproof.mutants(saved(tmp_path, DIRECT), generated=True)
    assert fates(report)["take: drop the guard `has_room`"] is MutantFate.CAUGHT
    assert fates(report)["take: 2 for 1 in `held[j] += 1`"] is MutantFate.CAUGHT
    assert fates(report)["finish: -1 for 0 in `held[j] = 0`"] is MutantFate.BUILT_IN
    assert fates(report)["take: drop the condition `~done[j]`"] is MutantFate.SURVIVES
    assert report.untested_guards == ()


def test_a_guard_that_never_decides_is_untested(tmp_path):
    report = gangproof.mutants(saved(tmp_path, DIRECT), generated=True, quota=4)
    assert [guard.mutation.name for guard in report.untested_guards] == ["take: drop the guard `has_room`"]


def test_the_run_of_a_survivor_belongs_to_one_side_only(tmp_path):
    spec = gangproof.machine(saved(tmp_path, POOL), jobs=3, size=1, quota=2)
    mutated = {mutant.mutation: mutant.applied_to(spec) for mutant in generate(spec)}

    def follows(machine, trace):
        semantics = Semantics(machine)
        (state,) = semantics.initial_states()
        for step in trace.steps:
            (instance,) = [instance for instance in semantics.instances if semantics.call(instance) == step.call]
            if not semantics.is_enabled(instance, state):
                return False
            state = semantics.fire(instance, state)
        return list(state) == [int(value) for value in trace.last.values()]

    survivors = gangproof.mutants(spec, generated=True).survivors
    assert {survivor.adds_runs for survivor in survivors} == {True, False}
    for survivor in survivors:
        assert follows(mutated[survivor.mutation], survivor.trace) == survivor.adds_runs
        assert follows(spec, survivor.trace) != survivor.adds_runs


def test_an_exhausted_time_limit_is_no_pass(tmp_path):
    report = gangproof.mutants(saved(tmp_path, POOL), generated=True, time_limit=1e-9)
    assert set(fates(report).values()) == {MutantFate.UNDECIDED}
    assert report.outcome is Outcome.UNKNOWN


def test_the_command_names_the_line_of_each_survivor(tmp_path, capsys):
    status = run(["mutants", saved(tmp_path, POOL), "quota=3", "--generated", "--json"])
    found = json.loads(capsys.readouterr().out)
    validator("mutants_generated").validate(found)
    survivors = found["survivors"]
    assert status == 1
    assert survivors
    for survivor in survivors:
        assert POOL.splitlines()[survivor["line"] - 1].count(re.findall(r"held|done|fits", survivor["name"])[-1])


@pytest.mark.slow
def test_workers_give_the_same_fates(tmp_path, monkeypatch):
    monkeypatch.setattr("gangproof.runtime.parallel._SECONDS_ALONE", 0)
    alone, shared = (gangproof.mutants(saved(tmp_path, POOL), generated=True, workers=n, jobs=3) for n in (1, 2))
    assert alone.mutants == shared.mutants


def test_a_mutant_survives_only_if_it_survives_every_scope(tmp_path):
    scoped = DIRECT.replace("quota: int = 3", "quota: int = 4").replace(
        "    m.sort(", '    m.scope("tight", "The quota decides.", quota=3)\n    m.sort('
    )
    alone, both = (gangproof.mutants(saved(tmp_path, scoped), generated=True, scopes=flag) for flag in (False, True))
    assert fates(alone).keys() == fates(both).keys()
    name = "fits: 5 for 4 in `sum_((held[j] for j in Job)) + more <= quota`"
    assert (fates(alone)[name], fates(both)[name]) == (MutantFate.UNCHANGED, MutantFate.CAUGHT)
    assert fates(both)["take: drop the condition `~done[j]`"] is MutantFate.SURVIVES
    assert (alone.caught_nothing, both.caught_nothing) == (("quota_never_exceeded",), ())


NAMES = '''
from model.language import Machine, Sort, require, sum_


class Job(Sort):
    """A job."""


def pool() -> Machine:
    m = Machine("pool")
    m.sort(Job, 2)
    held = m.variable("held", Job, range(3), init=0)
    asks = m.variable("asks", Job, range(3), init=2)

    def owned(job):
        return held[job]

    def missing(k):
        return asks[k]

    def total(i):
        return owned(i) + 1

    def grant(j):
        held[j] += 1

    @m.action
    def take(j: Job):
        require(missing(j) > 0, sum_(total(other) for other in Job) < 5)
        asks[j] -= 1
        grant(j)

    return m
'''
CONFUSIONS = {
    "owned: `asks` for `held` in `held[job]`": ("held[job]", "asks[job]"),
    "missing: `held` for `asks` in `asks[k]`": ("asks[k]", "held[k]"),
    "total: call `missing` for `owned`": ("owned(i)", "missing(i)"),
    "take: call `owned` for `missing`": ("missing(j)", "owned(j)"),
    "take: call `missing` for `total`": ("total(other)", "missing(other)"),
}


def test_a_confused_name_equals_the_edited_source(tmp_path):
    spec = gangproof.machine(saved(tmp_path, NAMES))
    confused = [mutant for mutant in generate(spec) if mutant.mutation.kind.value in ("variable", "helper")]
    assert {mutant.mutation.name for mutant in confused} == CONFUSIONS.keys()
    for number, mutant in enumerate(confused):
        old, new = CONFUSIONS[mutant.mutation.name]
        assert old in NAMES.splitlines()[mutant.mutation.line - 1]
        edited = gangproof.machine(saved(tmp_path, NAMES.replace(old, new), f"edited{number}.py"))
        found = difference(edited, mutant.applied_to(spec))
        assert (found.only_old.trace, found.only_new.trace) == (None, None)


def test_a_mutant_is_the_same_after_python_has_specialized_the_code(tmp_path):
    saved(tmp_path, NAMES)
    pool = runpy.run_path(str(tmp_path / "pool.py"))["pool"]
    machines = [pool() for _ in range(12)]
    assert {len(by_scope) for by_scope in generate_in_scopes(machines)} == {len(machines)}


def test_a_shared_lowering_gives_the_verdicts_of_a_new_one():
    machine = gangproof.machine("predicate_cache", jobs=1)
    shared = lowering_like(machine)

    def summary(explored):
        return explored.verdict.coverage.actions, [result.outcome for result in explored.verdict.properties]

    for mutant in generate(machine)[::8]:
        mutated = mutant.applied_to(machine)
        assert summary(Exploration(mutated, lowering=shared)) == summary(Exploration(mutated)), mutant.mutation.name

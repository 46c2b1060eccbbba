"""Spin and TLC on what is exported: they find the explorer's states, and its violations after as many steps.

They run where GANGPROOF_PEERS says so: with ``required``, as under ``make``, they fail where one of them is missing,
with ``present`` they are skipped there.
"""

import os
import re
import subprocess
from collections.abc import Callable, Iterable
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from hypothesis import HealthCheck, Phase, given, settings
from hypothesis.strategies import SearchStrategy

from model.explore import explore
from model.export.promela import promela
from model.export.tla import Module, tla
from model.language import Expr, Machine, PropertyKind, require
from model.language.terms.properties import BUILT_IN
from model.strategies import live_machines, machines, machines_with_recurrence
from specs._support.loading import load_spec
from specs.gang import gang
from specs.registry import SHIPPED, mutants
from tests.helpers.model import breadth_first
from tests.helpers.model.peers import Found, missing_for_spin, missing_for_tlc, run_spin, run_tlc
from tests.helpers.model.peers_agreement import (
    MUTANTS,
    SIZES,
    Expected,
    disagreement_of_spin,
    disagreement_of_tlc,
    expected,
    expected_of,
    goals_of,
)
from tests.helpers.model.preemption import FLOPPING, flopping
from tests.helpers.paths import ROOT
from tests.helpers.samples import example_count
from tests.model.export.test_tla import machine_of_all

pytestmark = [pytest.mark.peers, pytest.mark.no_cover]

CHANNELS = str(ROOT / "examples" / "async-interface" / "interface.py")
FAST = ("gang-runs_one_early",)
MAX_STATES = 4_000


def needs(missing: str | None) -> None:
    """Skip, or fail where peers are required, if something is ``missing``."""
    wanted = os.environ.get("GANGPROOF_PEERS")
    if wanted not in ("required", "present"):
        pytest.skip("`make test-external ONLY=peers` runs Spin and TLC")
    if missing is not None:
        if wanted == "required":
            pytest.fail(missing)
        pytest.skip(missing)


def by_spin(machine: Machine, wanted: Expected, folder: Path) -> str | None:
    needs(missing_for_spin())
    return disagreement_of_spin(run_spin(promela(machine), folder), wanted)


def by_tlc(machine: Machine, wanted: Expected, folder: Path) -> str | None:
    needs(missing_for_tlc())
    return disagreement_of_tlc(run_tlc(tla(machine), folder), wanted)


PEERS: dict[str, Callable[[Machine, Expected, Path], str | None]] = {"spin": by_spin, "tlc": by_tlc}


def test_every_shipped_spec_has_a_size() -> None:
    assert {call.split()[0] for call in SIZES} == SHIPPED.keys()


def some(names: Iterable[str]) -> list[Any]:
    """Those in FAST, and the others as slow tests."""
    return [pytest.param(n, marks=[] if n in FAST else [pytest.mark.slow]) for n in names]


@pytest.mark.subset(0)
@pytest.mark.parametrize("peer", PEERS)
@pytest.mark.parametrize(  # the export of composite has 4 MB, and takes a minute to compile
    "call", [pytest.param(call, marks=pytest.mark.slow) if call == "composite" else call for call in SIZES]
)
def test_a_shipped_spec(call: str, peer: str, tmp_path: Path) -> None:
    needs(missing_for_spin() if peer == "spin" else missing_for_tlc())
    name, *given_ = call.split()
    machine = load_spec(name, given_)
    verdict = explore(machine)
    assert verdict.coverage.distinct_states <= MAX_STATES
    assert PEERS[peer](machine, expected_of(verdict), tmp_path) is None


@pytest.mark.slow
@pytest.mark.parametrize("peer", PEERS)
@pytest.mark.parametrize("order", ["fifo", "any"])
def test_channels_and_timers(order: str, peer: str, tmp_path: Path) -> None:
    machine = load_spec(CHANNELS, [f"order={order}", "duplicates=true"])
    assert PEERS[peer](machine, expected_of(explore(machine)), tmp_path) is None


@pytest.mark.slow
def test_names_that_mean_something_to_the_verifier(tmp_path: Path) -> None:
    m = Machine("names")
    words = "depth errors done Index uchar NULL EOF now ASYNC WS ulong rand exit select end"
    scalars = [m.scalar(name, bool, init=False) for name in words.split()]

    @m.action
    def start() -> None:
        require(~scalars[0])
        for each in scalars:
            each.next = True

    @m.terminal
    def ends() -> Expr:
        return scalars[-1].now

    assert by_spin(m, expected(m), tmp_path) is None


# ---- faults


def ignoring_range_faults(text: str, claim: str) -> str:
    """A step that leaves a range has no successor, so neither it nor any later step can violate ``claim``."""
    text = text.replace("assert(holds_values_in_range)", "has_left_range = has_left_range || !holds_values_in_range")
    flag = f"holds_{claim}"
    text = text.replace(f"assert({flag})", f"{flag} = {flag} || has_left_range; assert({flag})")
    return f"bool has_left_range;\n{text}"


@pytest.mark.subset(3)
@pytest.mark.parametrize("name", some(MUTANTS))
def test_spin_finds_a_mutant(name: str, tmp_path: Path) -> None:
    """Of all that it breaks only what it is meant to, and what every machine claims, is looked at. Where Spin cannot
    say what it breaks, it finds all states; where a goal is cut off, all states and not the goal."""
    needs(missing_for_spin())
    machine, claim = MUTANTS[name].make(), MUTANTS[name].violated
    wanted = expected_of(explore(machine))
    wanted.violated = {n: steps for n, steps in wanted.violated.items() if n == claim or n not in wanted.kinds}
    assert claim in wanted.violated or claim not in wanted.kinds
    model = promela(machine, (claim,) if claim in wanted.kinds or claim in goals_of(machine) else ())
    found = run_spin(model, tmp_path)
    assert disagreement_of_spin(found, wanted) is None
    if found.violated in BUILT_IN:
        # Spin stops at its first error, which hides the one that is meant.
        wanted.violated = {n: steps for n, steps in wanted.violated.items() if n == claim}
        model = replace(model, text=ignoring_range_faults(model.text, claim))
        found = run_spin(model, tmp_path, deadlocks=False)
        assert disagreement_of_spin(found, wanted) is None
    assert found.violated == (claim if claim in wanted.kinds else None)


@pytest.mark.slow
@pytest.mark.subset(3)
@pytest.mark.parametrize("spec", SHIPPED)
def test_tlc_finds_mutants(spec: str, tmp_path: Path) -> None:
    """The first of a spec's mutants that breaks a claim on states, and the first that breaks one on steps."""
    needs(missing_for_tlc())
    kinds = {PropertyKind.ALWAYS, PropertyKind.STEP}
    for mutant in mutants(spec):
        machine = mutant.make()
        verdict = explore(machine, max_states=MAX_STATES)
        if not verdict.coverage.complete:
            continue
        wanted = expected_of(verdict)
        kind = wanted.kinds.get(mutant.violated)
        if kind in kinds:
            kinds.remove(kind)
            folder = tmp_path / mutant.name
            folder.mkdir()
            assert by_tlc(machine, wanted, folder) is None, mutant.name
        if not kinds:
            break


def asking_for(module: Module, goal: str) -> Module:
    """``module`` with the trace to a goal asked for, as its configuration says how to."""
    text = re.sub(rf"^  \\\* (never_{goal})$", r"  \1", module.configuration, flags=re.M)
    assert text != module.configuration
    return Module(module.name, module.text, text, module.left_out)


@pytest.mark.parametrize("peer", PEERS)
def test_a_trace_to_a_goal(peer: str, tmp_path: Path) -> None:
    machine = gang()
    trace = explore(machine)["every_app_finishes"].trace
    assert trace is not None
    found: Found
    if peer == "tlc":
        needs(missing_for_tlc())
        found = run_tlc(asking_for(tla(machine), "every_app_finishes"), tmp_path)
        assert (found.violated, found.steps) == ("never_every_app_finishes", len(trace))
    else:
        needs(missing_for_spin())
        found = run_spin(promela(machine, ("every_app_finishes",)), tmp_path)
        # A state is told one step later.
        assert (found.violated, found.steps) == ("every_app_finishes", len(trace) + 1)


@pytest.mark.parametrize("peer", PEERS)
def test_every_construct(peer: str, tmp_path: Path) -> None:
    needs(missing_for_spin() if peer == "spin" else missing_for_tlc())
    machine = machine_of_all()
    assert PEERS[peer](machine, expected(machine, idle_steps=peer == "spin"), tmp_path) is None


# ---- random machines


def some_machines(strategy: SearchStrategy[Machine], examples: int, check: Callable[[Machine], None]) -> None:
    """``check`` of a handful of ``strategy``, the same ones in every run, unless a profile looks for what is new."""

    @settings(
        max_examples=examples,
        deadline=None,
        database=None,
        phases=[Phase.generate],
        suppress_health_check=list(HealthCheck),
    )
    @given(strategy)
    def run(machine: Machine) -> None:
        check(machine)

    run()


@pytest.mark.slow
@pytest.mark.parametrize("peer", PEERS)
def test_random_machines(peer: str, tmp_path: Path) -> None:
    def agrees(machine: Machine) -> None:
        # TLA+ cannot see a step that changes nothing.
        assert PEERS[peer](machine, expected(machine, idle_steps=peer == "spin"), tmp_path) is None

    some_machines(machines(300), example_count(4, full=10), agrees)


@pytest.mark.slow
def test_random_liveness(tmp_path: Path) -> None:
    """TLC says whether any of what is claimed to happen at last does not."""
    needs(missing_for_tlc())

    def agrees(machine: Machine) -> None:
        if expected(machine, idle_steps=False).violated:
            return
        module = tla(machine)
        asked = {p.name for p in machine.properties if p.kind.is_liveness} - dict(module.left_out).keys()
        wrong = breadth_first.explore(machine).violated.keys() & asked
        found = run_tlc(module, tmp_path)
        assert (found.violated == "temporal") is bool(wrong), f"TLC found {found.violated}, violated are {wrong}"

    some_machines(live_machines(100), example_count(6, full=15), agrees)


# ---- finitely_often


def tlc_finds_a_loop(machine: Machine, name: str, folder: Path) -> bool:
    module = tla(machine)
    head = module.configuration.partition("INVARIANTS")[0]
    return run_tlc(replace(module, configuration=f"{head}PROPERTIES {name}\n"), folder).violated == "temporal"


def spin_finds_a_loop(machine: Machine, name: str, folder: Path) -> bool:
    """Run the commands that the model prints. -A ignores the assertions of the other properties."""
    text = promela(machine).text
    (folder / f"{machine.name}.pml").write_text(text)
    (commands,) = re.findall(rf"/\* (spin -Dcheck_{name} .*) \*/", text)
    line = f"set -e; {commands.replace('-O2', '-O0')} -A -w20"
    said = subprocess.run(["sh", "-c", line], cwd=folder, capture_output=True, text=True, check=True).stdout
    has_cycle = "acceptance cycle (at depth" in said
    assert has_cycle or "errors: 0" in said, said
    return has_cycle


FINDS_A_LOOP = {"spin": spin_finds_a_loop, "tlc": tlc_finds_a_loop}


@pytest.mark.slow
@pytest.mark.parametrize("peer", PEERS)
@pytest.mark.parametrize(("parameters", "violated"), FLOPPING)
def test_finitely_often(peer: str, parameters: dict[str, bool], violated: set[str], tmp_path: Path) -> None:
    needs(missing_for_spin() if peer == "spin" else missing_for_tlc())
    machine = flopping(**parameters)
    names = ("preemption_stops", "no_flopping")
    assert {name for name in names if FINDS_A_LOOP[peer](machine, name, tmp_path)} == violated
    if not violated:  # the additions leave the states as they are
        assert PEERS[peer](machine, expected(machine, idle_steps=peer == "spin"), tmp_path) is None


@pytest.mark.slow
@pytest.mark.parametrize("peer", PEERS)
def test_random_finitely_often(peer: str, tmp_path: Path) -> None:
    needs(missing_for_spin() if peer == "spin" else missing_for_tlc())

    def agrees(machine: Machine) -> None:
        violated = breadth_first.explore(machine).violated
        if violated.keys() & BUILT_IN[1:]:
            return
        left_out = dict((promela if peer == "spin" else tla)(machine).left_out)
        for claim in machine.properties:
            if claim.kind is PropertyKind.FINITELY_OFTEN and claim.name not in left_out:
                assert FINDS_A_LOOP[peer](machine, claim.name, tmp_path) is (claim.name in violated), claim.name

    some_machines(machines_with_recurrence(100), example_count(6, full=30), agrees)

"""The reference replays every run of the design edition up to a depth, and faults of either side are found."""

from collections.abc import Callable

import pytest

from reference.schedulers.yunikorn import cycle
from reference.schedulers.yunikorn.options import Gate as CoreGate
from reference.schedulers.yunikorn.state import TrackedApplication
from specs._support.loading import build_spec
from specs._support.walking import Divergence
from specs.mutant import Mutant
from specs.registry import mutants
from specs.yunikorn import Edition
from specs.yunikorn.design import Policy
from specs.yunikorn.parameters import Gate, Queues, Timers
from tests.helpers.specs.decisions import NOT_IN_THE_REFERENCE
from tests.helpers.specs.replayers.replaying import Replayed, replay
from tests.helpers.specs.replayers.yunikorn import CLOSED, Replayer
from tests.helpers.specs.yunikorn_walk import Parameters, implemented, machine_for, parameters
from tests.specs.yunikorn.test_faults import (
    completes_before_confirmations,
    confirmed_placeholder_stays,
    killed_before_confirmations,
    parked_placeholder_is_not_marked,
    unschedulable_ask_is_lost,
    waits_while_a_pod_runs,
)

# Coverage tracing would dominate the run time, and other tests cover the same lines.
pytestmark = [pytest.mark.extended, pytest.mark.no_cover]

ALL = 1_000
"""Deeper than any run without a loop is long."""
ALONE = parameters(apps=1, size=2, nodes=2, capacity=2, quota=2)
ONE_NODE = parameters(apps=1, size=2, nodes=1, capacity=2, quota=2)
DEFAULT = parameters()
SMALL = {"apps": 2, "size": (1, 2), "nodes": 1, "capacity": 2, "quota": 2}


def replayed(given: Parameters, depth: int) -> Replayed:
    machine = machine_for(given)
    return replay(machine, Replayer(machine), depth)


def test_each_action_is_in_the_reference_or_is_listed() -> None:
    machine = build_spec("yunikorn", {})
    replayer = Replayer(machine)
    lacking = set()
    for action in machine.actions:
        arguments = tuple(machine.show(symbol.domain, 0) for symbol in action.symbols)
        try:
            replayer.perform(replayer.start(), (action.name, arguments), {}, {})
        except Divergence, KeyError:  # the core knows this step, but not as the first one
            continue
        except ValueError:
            lacking.add(action.name)
    assert lacking == set(NOT_IN_THE_REFERENCE), (
        "Add a new action to specs/yunikorn/conformance, or to NOT_IN_THE_REFERENCE in tests/helpers/specs/decisions.py"
    )


@pytest.mark.parametrize("given", [ALONE, ONE_NODE], ids=["two nodes", "one node"])
def test_every_run_is_replayed(given: Parameters) -> None:
    """All actions are replayed. Only late asks for a completed application are excused."""
    done = replayed(given, ALL)
    assert set(done.made) == {a.name for a in machine_for(given).actions if a.must_fire}
    assert set(done.excused) == {CLOSED}
    assert not done.unused
    assert not done.never_made


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize(
    "given",
    [
        DEFAULT,
        parameters(**SMALL, queues=Queues.TWO_LEAVES),
        parameters(**SMALL, policy=Policy.FAIR, reject_fair=False),
        parameters(**SMALL, policy=Policy.STATEAWARE, gate=Gate.NONE, timers=Timers.FREE),
        parameters(size=(5, 2)),
        parameters(policy=Policy.FAIR),
    ],
    ids=["default", "two leaves", "fair", "no gate", "oversized", "fair is refused"],
)
def test_every_run_of_eight_steps_is_replayed(given: Parameters) -> None:
    done = replayed(given, 8)
    assert not done.excused
    assert done.made


@pytest.mark.extended(cases=1)
@pytest.mark.subset(4)
@pytest.mark.parametrize("timers", Timers)
@pytest.mark.parametrize("gate", Gate)
@pytest.mark.parametrize("queues", Queues)
def test_every_run_of_each_small_scope_is_replayed(timers: Timers, gate: Gate, queues: Queues) -> None:
    for policy in Policy:
        done = replayed(
            parameters(**SMALL, timers=timers, gate=gate, queues=queues, policy=policy, reject_fair=False), ALL
        )
        assert done.excused.keys() <= {CLOSED}
        assert not done.never_made


@pytest.mark.slow
def test_every_run_of_the_default_scope_is_replayed() -> None:
    done = replayed(DEFAULT, ALL)
    assert (done.excused.keys(), done.unused, done.never_made) == ({CLOSED}, frozenset(), frozenset())


# --- faults of the spec ---

NOT_SEEN = {
    "gate_blocks_the_queue": "no gang passes another",
    "fair_forgets": "an application is not rejected",
    "release_never_confirmed": "no confirmation",
    "no_placeholder_timeout": "no timeout",
    "no_normal_cycle": "no allocation without a placeholder",
    "never_completes": "no completion",
    "asks_never_released": "no confirmation of asks",
    "same_node_skipped": "no confirmation on the same node",
    "pending_ask_gets_no_placeholder": "no replacement for a pending ask",
    "room_left_unused": "no allocation without a placeholder",
    "leftovers_stay": "no clean-up",
    "late_asks_without_end": "how often a shim asks is not the core's: it takes any ask",
}
"""Faults that only remove steps, or belong to the shim, so that replaying cannot find them."""
ADDED_ACTIONS = {"starts_without_placeholders": "resume", "timer_starts_at_submission": "time_out_in_the_queue"}
"""Faults that are a new action, for which the core has no event."""
DEEP = {"no_quota_for_real_pods": 16, "starts_over": 12}
"""Faults that show after more steps than ten."""


def of_the_seed() -> list[Mutant]:
    of_design = (m for m in mutants("yunikorn") if m.parameters["edition"] is Edition.DESIGN)
    return [m for m in of_design if not any(edit.action in NOT_IN_THE_REFERENCE for edit in m.edits)]


def faulty(mutant: Mutant, depth: int) -> Replayed:
    """The mutated spec, replayed by the core that the parameters describe."""
    return replay(implemented(mutant.make()), Replayer(machine_for(tuple(sorted(mutant.parameters.items())))), depth)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    "mutant",
    [
        pytest.param(m, id=m.name, marks=[pytest.mark.slow] if m.name in DEEP else [])
        for m in of_the_seed()
        if m.name not in NOT_SEEN | ADDED_ACTIONS
    ],
)
def test_a_fault_of_the_spec_is_found(mutant: Mutant) -> None:
    with pytest.raises(Divergence):
        faulty(mutant, DEEP.get(mutant.name, 10))


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("mutant", [m for m in of_the_seed() if m.name in ADDED_ACTIONS], ids=lambda m: m.name)
def test_an_action_that_the_core_lacks_is_refused(mutant: Mutant) -> None:
    with pytest.raises(ValueError, match=ADDED_ACTIONS[mutant.name]):
        faulty(mutant, 10)


@pytest.mark.slow
def test_other_faults_are_left_to_the_other_direction() -> None:
    left_out = [m for m in of_the_seed() if m.name in NOT_SEEN]
    assert {m.name for m in left_out} == set(NOT_SEEN)
    for mutant in left_out:
        faulty(mutant, 3)


# --- faults of the reference ---


def nobody_starts(patch: pytest.MonkeyPatch) -> None:
    patch.setattr(cycle, "stopped_by_gate", lambda core, app: "gate" if core.options.gate is CoreGate.FITS else None)


def nothing_times_out(patch: pytest.MonkeyPatch) -> None:
    patch.setattr(TrackedApplication, "may_time_out", False)


@pytest.mark.parametrize(
    ("put", "given", "message"),
    [
        (
            nobody_starts,
            ALONE,
            r"^submit\(app1\); allocate_placeholder\(app1, node1\): the core does not take this step: the gate of",
        ),
        (
            nothing_times_out,
            ALONE,
            r"placeholder_timeout\(app1\): the core does not take this step: 'app1' is not half-reserved",
        ),
        (confirmed_placeholder_stays, ALONE, r"replacing\[app1, node1\]: spec 0, core 1"),
        (completes_before_confirmations, ALONE, "spec WAITING, core COMPLETED"),
        (killed_before_confirmations, ALONE, "spec ACCEPTED, core KILLED"),
        (unschedulable_ask_is_lost, ONE_NODE, r"real_asks\[app1\]: spec 1, core 0"),
        (parked_placeholder_is_not_marked, ALONE, r"replacing\[app1, node1\]: spec 1, core 0"),
        (waits_while_a_pod_runs, ALONE, "spec RUNNING, core WAITING"),
    ],
)
def test_a_fault_of_the_reference_is_found(
    put: Callable[[pytest.MonkeyPatch], None], given: Parameters, message: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    put(monkeypatch)
    with pytest.raises(Divergence, match=message):
        replayed(given, ALL)

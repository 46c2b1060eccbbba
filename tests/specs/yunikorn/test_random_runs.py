"""The YuniKorn reference, driven by random events, never leaves the yunikorn spec, and never breaks its own
invariants."""

import itertools

import pytest

from gangproof.designs.drivers.reference.yunikorn import YuniKornDriver
from specs.yunikorn.design import Policy
from specs.yunikorn.parameters import Gate, Queues, Timers
from tests.helpers.specs.driving import covered
from tests.helpers.specs.yunikorn_walk import machine_for, parameters

# Coverage tracing would dominate the run time, and other tests cover the same lines.
pytestmark = pytest.mark.no_cover

GANGS_MEET = [
    parameters(queues=queues, gate=gate, policy=policy, timers=timers, reject_fair=False)
    for (queues, gate), policy, timers in zip(
        itertools.product(Queues, Gate), itertools.cycle(Policy), itertools.cycle([Timers.SLOW, Timers.FREE])
    )
]
"""Each queue shape with each gate, at the default sizes; policies and timers in turn."""

OTHERS = [
    parameters(apps=1, size=2, nodes=1, capacity=2, quota=3),
    parameters(apps=1, size=3, nodes=2, capacity=(1, 2), quota=3, timers=Timers.OFF),
    parameters(apps=3, size=(2, 5, 1), nodes=1, capacity=3, quota=4, queues=Queues.TWO_LEAVES, gate=Gate.NONE),
    parameters(apps=3, size=2, nodes=2, capacity=2, quota=4, policy=Policy.STATEAWARE, gate=Gate.NONE),
    parameters(apps=3, size=2, nodes=3, capacity=1, quota=4, leaf_quota=2, queues=Queues.TWO_LEAVES),
    parameters(policy=Policy.FAIR),
]

CRAMPED = parameters(apps=1, size=2, nodes=2, capacity=1, timers=Timers.OFF)
"""Here the rarest steps are near: a real pod that finds no node, and a late ask."""


@pytest.mark.extended
@pytest.mark.parametrize("inputs", [150, pytest.param(3000, marks=[pytest.mark.slow, pytest.mark.subset(0)])])
def test_every_event_is_an_enabled_step_of_the_spec(inputs):
    runs = (
        covered(machine_for(scope), YuniKornDriver, inputs, seed) for seed, scope in enumerate([*GANGS_MEET, *OTHERS])
    )
    taken = sum(runs, covered(machine_for(CRAMPED), YuniKornDriver, 6000))
    assert {each.name for each in machine_for(parameters(queues=Queues.TWO_LEAVES)).actions if each.must_fire} <= set(
        taken
    )

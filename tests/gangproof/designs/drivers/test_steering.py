"""Searches of the spec lead a test to what random runs miss, and the answer says why an action was never taken."""

import enum
import itertools
import random

import pytest
from hypothesis import given, settings

import gangproof
from model.driving import untaken
from model.driving.steering import Steering
from model.explore import explore
from model.language import Machine, Sort, require
from model.lowering.lower import lower
from model.parameters.smt.solving import Deadline
from model.prove.value_sets import never_enabled
from model.strategies import machines
from tests.helpers.gangproof.drivers import Driver
from tests.helpers.samples import example_count

pytestmark = pytest.mark.extended

Stage = enum.Enum("Stage", [f"STAGE{number}" for number in range(9)])
STAGES = list(Stage)
FAULTS = tuple(f"fault{number}" for number in range(6))


class Node(Sort):
    """A node."""


def upgrade(nodes: int = 3, can_retire: bool = False) -> Machine:
    """A node goes through its stages in turns with the controller, and any of many faults sends it back."""
    m = Machine("upgrade")
    m.sort(Node, nodes)
    stage = m.variable("stage", Node, Stage, init=STAGES[0])
    ready = m.variable("ready", Node, bool, init=False)
    retiring = m.scalar("retiring", bool, init=can_retire)

    @m.action
    def prepare(n: Node):
        require(~ready[n])
        ready[n] = True

    for number, (old, new) in enumerate(itertools.pairwise(STAGES)):
        m.action(_advance(f"advance{number}", stage, ready, old, new))
    for name in FAULTS:
        m.action(_fault(name, stage, ready))

    @m.action
    def retire(n: Node):
        require(retiring)
        stage[n] = STAGES[0]

    return m


def _advance(name, stage, ready, old, new):
    def action(n: Node):
        require(ready[n], stage[n] == old)
        stage[n] = new
        ready[n] = False

    action.__name__ = name
    return action


def _fault(name, stage, ready):
    def action(n: Node):
        stage[n] = STAGES[0]
        ready[n] = False

    action.__name__ = name
    return action


class Controller:
    """Advances the nodes when its loop runs, which the spec has no action for."""

    inputs = ("prepare", *FAULTS)
    last_stage = len(STAGES) - 1

    def __init__(self):
        self.stages = {}
        self.ready = set()

    def events(self):
        return [("loop",), ("heartbeat",)]

    def perform(self, action, node=None):
        if action == "loop":
            moving = sorted(node for node in self.ready if self.stages.get(node, 0) < self.last_stage)
            steps = [(f"advance{self.stages.get(node, 0)}", node) for node in moving]
            self.stages.update({node: self.stages.get(node, 0) + 1 for node in moving})
            self.ready.difference_update(moving)
            return steps
        if action == "prepare":
            self.ready.add(node)
        elif action in FAULTS:
            self.stages[node] = 0
            self.ready.discard(node)
        return []


class FailsLate(Controller):
    def perform(self, action, node=None):
        assert (action, self.stages.get(node), node in self.ready) != ("fault4", self.last_stage, True)
        return super().perform(action, node)


@pytest.mark.slow
@pytest.mark.parametrize(("seed", "nodes"), [(0, 3), (1, 3), (2, 12)])
def test_a_fault_in_a_deep_situation_is_found(seed, nodes):
    result = gangproof.fuzz_driver(upgrade, FailsLate, nodes=nodes, inputs=8000, seed=seed)
    assert result.failure.exchanges[-1].input[0] == "fault4"


@pytest.mark.slow
def test_random_runs_alone_miss_it(monkeypatch):
    monkeypatch.setattr(Steering, "can_plan", False)
    assert gangproof.fuzz_driver(upgrade, FailsLate, inputs=8000)


class Limited(Controller):
    last_stage = 5

    def perform(self, action, node=None):
        return NotImplemented if action == "fault2" else super().perform(action, node)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("nodes", [2, 30], ids=["searched completely", "too large to search"])
def test_each_untaken_action_has_its_reason(nodes):
    result = gangproof.fuzz_driver(upgrade, Limited, nodes=nodes, inputs=2000)
    late = dict.fromkeys(["advance5", "advance6", "advance7"], "not_reached")
    assert result.untaken == {**late, "fault2": "declined", "retire": "impossible"}
    assert all(action in repr(result).partition("\n\n")[2] for action in result.untaken)


def test_an_action_that_the_driver_never_offers_is_not_impossible():
    result = gangproof.fuzz_driver(upgrade, Controller, can_retire=True, inputs=2000)
    assert result.untaken == {"retire": "not_reached"}


def test_an_incomplete_search_proves_nothing_impossible(monkeypatch):
    monkeypatch.setattr(untaken, "_LEAST_STATES", 2)
    machine = gangproof.machine(upgrade)
    assert untaken.reasons(machine, ["advance7"], (), 0, lambda: False) == {"advance7": "not_reached"}


@pytest.mark.slow
def test_the_same_seed_gives_the_same_test():
    first, second = (gangproof.fuzz_driver("gang", Driver, apps=4, inputs=1500, seed=3) for _ in range(2))
    assert (first.runs, first.covered) == (second.runs, second.covered)


@settings(max_examples=example_count(25))
@given(machines())
def test_the_proof_never_rules_out_an_action_that_fires(machine):
    coverage = explore(machine, max_states=20_000, threads=1).coverage
    ruled_out = never_enabled(lower(machine), list(coverage.actions), [], Deadline(None))
    assert not [action for action in ruled_out if coverage.actions[action]]


def test_a_start_without_inputs_does_not_end_the_test():
    class SometimesIdle(Controller):
        inputs = ()

        def __init__(self):
            super().__init__()
            self.is_idle = random.random() < 0.5

        def events(self):
            return [] if self.is_idle else super().events()

    assert gangproof.fuzz_driver(upgrade, SometimesIdle, nodes=1, inputs=300).inputs == 300


def test_a_driver_that_stops_offering_inputs_does_not_pass():
    starts = itertools.count()

    class Tiring(Controller):
        inputs = ()

        def events(self):
            return [("loop",)] if next(starts) < 10 else []

        def observed(self):
            return {"retiring": False}

    assert gangproof.fuzz_driver(upgrade, Tiring, nodes=1, inputs=300).outcome == "unknown"

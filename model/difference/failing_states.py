"""Says in which states of one spec a property has failed, for every kind of property but liveness."""

from __future__ import annotations

import functools
from dataclasses import dataclass, replace
from typing import Final

import numpy as np

from model.difference.graphs import Mask, ending_at, graph_of, leaving, mask_of, reached, reaching
from model.difference.sides import FAILED, Side
from model.explore.traces.steps import Numbers
from model.lowering.lower import Event, EventKind, LoweredInstance, Program
from model.results.node import Node

_FAULTS: Final = (EventKind.RANGE, EventKind.WRITE)
_WORD: Final = 64


@dataclass(frozen=True)
class FailingStates:
    """A run of ``side`` ends at its first state that has ``failed``, or that is ``stuck``.

    After a state that is ``lost``, a run may go on, but it cannot end well. ``blames_a_step`` says that the last step
    of a failing run is at fault. In a deadlock, the fault usually lies further back.
    """

    side: Side
    failed: Mask
    lost: Mask
    stuck: Mask
    terminal: Mask
    blames_a_step: bool

    @functools.cached_property
    def sound(self) -> Mask:
        """The states after which no run fails or gets stuck. To be safe only by stopping is no merit."""
        return ~reaching(self.side.graph, self.failed | self.stuck, self.side.budget)

    @functools.cached_property
    def doomed(self) -> tuple[Mask, Mask]:
        """The states from which no run succeeds, for each of two meanings of success.

        One is to become `sound`. The other is never to fail, which is all that a service may be able to do.
        """
        side, unfailed = self.side, ~self.failed
        graph = ending_at(side.graph, self.failed)
        good_ends = self.sound | (self.terminal & unfailed) | _endless(side, unfailed)
        return ~reaching(graph, self.sound, side.budget), ~reaching(graph, good_ends, side.budget)

    @functools.cached_property
    def breaking_actions(self) -> frozenset[str]:
        """The actions whose step can be the first to fail."""
        side = self.side
        graph = ending_at(side.graph, self.failed)
        edges, _ = leaving(graph, np.flatnonzero(reached(graph, mask_of(side.starts, len(self.failed)), side.budget)))
        instances = np.unique(graph.instances[edges[self.failed[graph.targets[edges]]]])
        return frozenset(side.semantics.instances[number].action.name for number in instances.tolist())


def failing_states(side: Side, name: str) -> FailingStates:
    """Return where ``side`` violates the property ``name``. If a step does, the result has another graph."""
    program = side.explored.program
    terminal = side.where(program.terminal)
    stuck = (side.graph.degrees == 0) & ~terminal
    if (goal := dict(program.possible).get(name)) is not None:
        failed = ~reaching(side.graph, side.where(goal), side.budget)
        return FailingStates(side, failed, failed, stuck, terminal, blames_a_step=False)
    event = next(event for event in program.events if event.name == name and event.is_violation)
    if event.kind is EventKind.ALWAYS:
        failed = side.where(dict(program.state_events)[program.events.index(event)])
        return FailingStates(side, failed, failed, stuck, terminal, blames_a_step=True)
    if event.kind is EventKind.DEADLOCK:
        # A state with a faulty step has another property's fault.
        faults = [_condition(program, call, fault) for call in program.instances for fault in _faults(side)]
        failed = stuck & ~side.where(program.graph.either(faults))
        return FailingStates(side, failed, ~_can_end_well(side, failed, terminal), stuck, terminal, blames_a_step=False)
    failed = mask_of(np.array([len(stuck)]), len(stuck) + 1)
    stuck, terminal = np.append(stuck, False), np.append(terminal, False)
    return FailingStates(_with_failed_state(side, event), failed, failed, stuck, terminal, blames_a_step=True)


def _faults(side: Side) -> list[Event]:
    explored = side.explored
    return [event for event in explored.program.events if event.kind in _FAULTS and explored.has_occurred(event)]


def _can_end_well(side: Side, failed: Mask, terminal: Mask) -> Mask:
    """A run ends well if it reaches its intended end or leaves all failures behind. A service runs for ever."""
    graph, budget = side.graph, side.budget
    return reaching(graph, terminal | ~reaching(graph, failed, budget) | _endless(side, ~failed), budget)


def _endless(side: Side, inside: Mask) -> Mask:
    """The states on loops ``inside``, if the spec is a service. In a spec with an intended end, a loop is no merit."""
    if side.semantics.machine.terminals:
        return np.zeros_like(inside)
    return side.graph.cyclic(inside.view(np.uint8), side.budget.part()).view(np.bool_)


def _condition(program: Program, instance: LoweredInstance, event: Event) -> Node:
    """The condition under which the step of ``instance`` is possible and has the ``event``."""
    graph, clash, overflow = program.graph, instance.write_fault, instance.range_fault
    if event.kind is EventKind.WRITE:
        return graph.both([*instance.conjuncts, clash])
    if event.kind is EventKind.RANGE:
        return graph.both([*instance.conjuncts, graph.no(clash), overflow])
    violated = dict(instance.events).get(program.events.index(event), graph.false)
    return graph.both([*instance.conjuncts, graph.no(clash), graph.no(overflow), violated])


def _with_failed_state(side: Side, event: Event) -> Side:
    """Return ``side`` with one more state, to which each step with the ``event`` leads."""
    count, instance_count = side.steps.count, len(side.semantics.instances)
    failing_sources, failing_instances = _steps_with(side, event)
    sources, targets, instances = side.leaving(np.arange(count))
    kept = ~np.isin(sources * instance_count + instances, failing_sources * instance_count + failing_instances)
    sources = np.concatenate([sources[kept], failing_sources])
    targets = np.concatenate([targets[kept], np.full(len(failing_sources), count)])
    instances = np.concatenate([instances[kept], failing_instances])
    order = np.argsort(sources, kind="stable")
    graph = graph_of(np.bincount(sources, minlength=count + 1), targets[order], instances[order])
    return replace(side, graph=graph, classes=np.append(side.classes, np.int32(FAILED)))


def _steps_with(side: Side, event: Event) -> tuple[Numbers, Numbers]:
    """Return the source and the instance of each step that has the ``event``."""
    program = side.explored.program
    conditions = {instance.number: _condition(program, instance, event) for instance in program.instances}
    numbers = [number for number, condition in conditions.items() if condition is not program.graph.false]
    sources = []
    for first in range(0, len(numbers), _WORD):
        some = numbers[first : first + _WORD]
        bits = side.steps.bits([conditions[number] for number in some], side.budget)
        states = np.flatnonzero(bits)
        sources += [states[bits[states] >> bit & 1 != 0] for bit in range(len(some))]
    return np.concatenate(sources), np.repeat(numbers, list(map(len, sources)))

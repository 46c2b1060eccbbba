"""Marks the states of one spec in which a property has failed, for every kind of property but liveness.

`safety` compares the failing runs of an old and a new spec, and should not care about the kind of the property. So each
kind is turned into the same thing here, a mask with one Boolean for each state of the explored graph:

    an invariant         the states in which it is false
    `always_possible`    the states from which its goal cannot be reached
    `deadlock_free`      the states without a step that are no intended end
    a step property,     one extra state, to which each violating step is redirected
    or an invalid step

A `Side` is the explored graph of one spec. An *instance* is an action with its arguments. An *event* is what the
compiled spec reports, such as the violation of one property.
"""

import functools
import itertools
from dataclasses import dataclass, replace
from typing import Final

import numpy as np

from model.difference.graphs import Mask, ending_at, graph_of, leaving, mask_of, reached, reaching
from model.difference.sides import FAILED, Side
from model.explore.traces.steps import Numbers
from model.lowering.lower import Event, EventKind, LoweredInstance, Program
from model.results.node import Node

_FAULTS: Final = (EventKind.RANGE, EventKind.WRITE)
"""The invalid steps: a value leaves its range, or two writes clash. Such a step has no edge in the graph."""
_CONDITIONS_PER_PASS: Final = 64
"""One pass over the states evaluates as many conditions as a machine word has bits."""


@dataclass(frozen=True, kw_only=True)
class FailingStates:
    """The states of ``side``, by what they mean for one property."""

    side: Side
    failed: Mask
    """A run ends at the first of these, with a violation."""
    lost: Mask
    """A run may go on from these, but it cannot end well. They are more than ``failed`` only for a deadlock."""
    stuck: Mask
    """These have no step, and are no intended end."""
    terminal: Mask
    """The intended ends."""
    blames_a_step: bool
    """Whether the last step of a failing run is at fault. In a deadlock, the fault usually lies further back."""

    @functools.cached_property
    def sound(self) -> Mask:
        """The states after which no run fails or gets stuck. To be safe only by stopping is no merit."""
        return ~reaching(self.side.graph, self.failed | self.stuck, self.side.budget)

    @functools.cached_property
    def doomed(self) -> tuple[Mask, Mask]:
        """The states from which no run succeeds, for each of two meanings of success.

        One is to become `sound`. The other is never to fail, which is all that a service may be able to do.
        `over_ranges.prospects` must use the same two.
        """
        budget = self.side.budget
        unfailed = ~self.failed
        until_failure = ending_at(self.side.graph, self.failed)
        good_ends = self.sound | (self.terminal & unfailed) | _endless(self.side, unfailed)
        return ~reaching(until_failure, self.sound, budget), ~reaching(until_failure, good_ends, budget)

    @functools.cached_property
    def breaking_actions(self) -> frozenset[str]:
        """The actions whose step can be the first to fail."""
        side = self.side
        graph = ending_at(side.graph, self.failed)
        reachable = reached(graph, mask_of(side.starts, len(self.failed)), side.budget)
        edges, _ = leaving(graph, np.flatnonzero(reachable))
        failing_edges = edges[self.failed[graph.targets[edges]]]
        instances = np.unique(graph.instances[failing_edges]).tolist()
        return frozenset(side.semantics.instances[number].action.name for number in instances)


def failing_states(side: Side, name: str) -> FailingStates:
    """Return where ``side`` violates the property ``name``. If a step does, the result has another graph."""
    program = side.explored.program
    terminal = side.where(program.terminal)
    stuck = (side.graph.degrees == 0) & ~terminal
    states_of_side = functools.partial(FailingStates, side=side, stuck=stuck, terminal=terminal)

    goal = dict(program.possible).get(name)
    if goal is not None:
        failed = ~reaching(side.graph, side.where(goal), side.budget)
        return states_of_side(failed=failed, lost=failed, blames_a_step=False)

    event = next(event for event in program.events if event.name == name and event.is_violation)
    if event.kind is EventKind.ALWAYS:
        is_violated = dict(program.state_events)[program.events.index(event)]
        failed = side.where(is_violated)
        return states_of_side(failed=failed, lost=failed, blames_a_step=True)

    if event.kind is EventKind.DEADLOCK:
        # A state whose only steps are invalid has no edge either, but it has another property's fault.
        invalid = [_condition(program, instance, fault) for instance in program.instances for fault in _faults(side)]
        failed = stuck & ~side.where(program.graph.either(invalid))
        return states_of_side(failed=failed, lost=~_can_end_well(side, failed, terminal), blames_a_step=False)

    only_extra_state = np.append(np.zeros_like(stuck), True)
    return FailingStates(
        side=_with_failed_state(side, event),
        failed=only_extra_state,
        lost=only_extra_state,
        stuck=np.append(stuck, False),
        terminal=np.append(terminal, False),
        blames_a_step=True,
    )


def _faults(side: Side) -> list[Event]:
    explored = side.explored
    return [event for event in explored.program.events if event.kind in _FAULTS and explored.has_occurred(event)]


def _can_end_well(side: Side, failed: Mask, terminal: Mask) -> Mask:
    """A run ends well if it reaches its intended end or leaves all failures behind. A service runs for ever."""
    beyond_failures = ~reaching(side.graph, failed, side.budget)
    return reaching(side.graph, terminal | beyond_failures | _endless(side, ~failed), side.budget)


def _endless(side: Side, inside: Mask) -> Mask:
    """The states on loops ``inside``, if the spec is a service. In a spec with an intended end, a loop is no merit."""
    if side.semantics.machine.terminals:
        return np.zeros_like(inside)
    return side.graph.cyclic(inside.view(np.uint8), side.budget.part()).view(np.bool_)


def _condition(program: Program, instance: LoweredInstance, event: Event) -> Node:
    """The condition under which the step of ``instance`` is enabled and has the ``event``.

    As in the explorer, a clash of writes hides a value out of range, and either hides a violated step property.
    """
    logic = program.graph  # builds conditions; it is not the graph of states
    guards = instance.conjuncts
    clash = instance.write_fault
    overflow = instance.range_fault
    if event.kind is EventKind.WRITE:
        return logic.both([*guards, clash])
    if event.kind is EventKind.RANGE:
        return logic.both([*guards, logic.no(clash), overflow])
    violated = dict(instance.events).get(program.events.index(event), logic.false)
    return logic.both([*guards, logic.no(clash), logic.no(overflow), violated])


def _with_failed_state(side: Side, event: Event) -> Side:
    """Return ``side`` with one more state, to which each step with the ``event`` leads."""
    state_count = side.steps.count
    failed_state = state_count
    failing_sources, failing_instances = _steps_with(side, event)

    # Remove the edges of those steps. One number identifies a step by its source and its instance.
    sources, targets, instances = side.leaving(np.arange(state_count))
    radix = len(side.semantics.instances)
    kept = ~np.isin(sources * radix + instances, failing_sources * radix + failing_instances)

    sources = np.concatenate([sources[kept], failing_sources])
    targets = np.concatenate([targets[kept], np.full(len(failing_sources), failed_state)])
    instances = np.concatenate([instances[kept], failing_instances])
    by_source = np.argsort(sources, kind="stable")
    degrees = np.bincount(sources, minlength=state_count + 1)
    graph = graph_of(degrees, targets[by_source], instances[by_source])
    return replace(side, graph=graph, classes=np.append(side.classes, np.int32(FAILED)))


def _steps_with(side: Side, event: Event) -> tuple[Numbers, Numbers]:
    """Return the source and the instance of each step that has the ``event``."""
    program = side.explored.program
    conditions = {instance.number: _condition(program, instance, event) for instance in program.instances}
    instances = [number for number, condition in conditions.items() if condition is not program.graph.false]
    sources_by_instance = []
    for batch in itertools.batched(instances, _CONDITIONS_PER_PASS, strict=False):
        bits = side.steps.bits([conditions[number] for number in batch], side.budget)  # a word for each state
        states = np.flatnonzero(bits)
        for bit in range(len(batch)):
            has_event = (bits[states] >> bit) & 1 != 0
            sources_by_instance.append(states[has_event])
    counts = [len(sources) for sources in sources_by_instance]
    return np.concatenate(sources_by_instance), np.repeat(instances, counts)

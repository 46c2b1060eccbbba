"""Lets the scheduler and the workloads' controllers take turns, until neither has anything to do.

A *cycle* is one run of the scheduler. One is often not enough, because controllers react to it. For example, a cycle
binds a Spark driver, the driver creates its executors, and a second cycle binds those. Or a cycle evicts a pod, whose
controller creates another. A state is *idle* once no further cycle would change it.

A pod is *due* once its controller is ready to create it. A ResourceQuota may still refuse it.

An idle state has a *cause* for each gang that waits (``state.causes``). Most are the scheduler's refusals, and the rest
are added here. ``state.broken`` has the gangs that were left running below their minimum.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import TYPE_CHECKING

from reference.cluster import (
    Reason,
    ReasonCode,
)
from reference.dynamics.controllers import Controllers
from reference.dynamics.cycle import Cycle
from reference.dynamics.events import listed
from reference.dynamics.loops import Loop, LoopDetector
from reference.dynamics.state import State
from reference.framework.causes import known_cause, with_causes

if TYPE_CHECKING:
    from reference.dynamics.model import Model


def cycles_until_idle(model: Model, state: State, decide: Callable[[State], Cycle]) -> Iterator[State]:
    """Yield the state after each cycle and the controllers' reaction to it. ``decide`` runs the scheduler."""
    visible_key = model.cycle_cache.visible_key
    loops = LoopDetector(model.caveats)
    state = with_due_pods(model, state)
    first = state
    while True:
        cycle = decide(state)
        loops.record(state, visible_key(state), cycle.victims)
        state = after_cycle(model, state, cycle)
        if not state.is_idle:
            # Evictions can repeat without end. A state that completes such a loop is made idle, which ends the run.
            state = loops.closed(state, visible_key(state))
            if state.is_idle and state.looping:
                model.loops.setdefault(Loop(tuple(sorted(state.looping))), first)
        state = with_other_causes(model, state)
        yield state
        if state.is_idle:
            return


def with_due_pods(model: Model, state: State) -> State:
    """Return the state that the next cycle sees, in which the controllers have created the pods that are due.

    There are two exceptions, in which the other gangs see the free room before the next pods are created: a gang has
    given up its placeholder pods at a timeout, or one stage of a workload has ended.
    """
    has_timed_out = any(gang.is_resumed and gang.uncreated and not gang.pods for gang in state.gangs.values())
    if has_timed_out or model.controllers.is_between_stages(state):
        return state
    return model.controllers.create(state)


def after_cycle(model: Model, state: State, cycle: Cycle) -> State:
    """Return the state after a cycle's decisions, and after the controllers have created what is then due."""
    # A cycle that preempts a gang to which it has just given pods is split. ``next_part`` is then its ``first_part``.
    after = model.decisions.apply(state, cycle.next_part)
    has_changed = len(after.steps) != len(state.steps)
    needs_another_cycle = cycle.first_part or cycle.victims or (has_changed and _lacks_a_cause(after))
    after = replace(after, is_idle=not needs_another_cycle)

    # No pods are created here while controllers race for a ResourceQuota, since a search must let each of them win.
    controllers = model.controllers
    if cycle.victims and controllers.retrying(after):  # those refused earlier race with the victims for the freed quota
        return after
    if controllers.competing(after):  # together they want more than the quota has
        return after
    return _with_new_pods(controllers, after)


def _with_new_pods(controllers: Controllers, state: State) -> State:
    """Create the due pods. A gang that gets some was only in the middle of its start, unless it was preempted."""
    after = controllers.create(state)
    if after is state:
        return state
    grown = {name for name, gang in state.gangs.items() if after.gangs[name].uncreated != gang.uncreated}
    broken = {name: why for name, why in after.broken.items() if name not in grown or why.code is ReasonCode.PREEMPTED}
    return replace(after, broken=broken)


def _lacks_a_cause(state: State) -> bool:
    """Return whether some waiting gang has not been refused yet, so that the scheduler must try it again.

    One that has just grown has no cause. One that has just lost its new pods has only that preemption as its cause.
    """
    for name, gang in state.gangs.items():
        is_waiting = gang.left and gang.workload not in state.running  # ``left`` is what remains to be placed
        if not is_waiting:
            continue
        if name not in state.causes:
            return True
        cause = known_cause(state.causes, name)
        if cause and cause.code is ReasonCode.PREEMPTED:
            return True
    return False


def with_other_causes(model: Model, state: State) -> State:
    """Add to an idle state why gangs wait that the scheduler has not refused: quotas, stages and eviction loops."""
    others = dict(_other_causes(model, state)) if state.is_idle else {}
    return replace(state, causes=with_causes(state.causes, others)) if others else state


def _other_causes(model: Model, state: State) -> Iterator[tuple[str, Reason]]:
    """Yield the causes that do not come from the scheduler.

    A controller's reason is used if the scheduler gave none, or a transient one, which only says that pods are
    missing. An eviction loop comes last, and so replaces any other cause.
    """
    for name, reason in model.controllers.refusals(state):
        old = known_cause(state.causes, name) if name in state.causes else None
        if name not in state.causes or (old and "transient" in old.details):
            yield name, reason
    for name in state.looping:
        text = f"in an eviction loop, {listed(sorted(state.looping))} would lose pods and get them back without end"
        yield name, Reason(text, ReasonCode.PREEMPTED)

"""Plays a cluster forward in the likeliest order of events, without a search.

The *present* is the state after all that the scheduler and the controllers do before any work ends or times out. For
example, a waiting gang evicts a pod, the pod's replacement waits, and nothing else changes. `run_alone` plays one
workload beside nothing but the *services*, the work that never ends.

A *cycle* is one run of the scheduler, and a state is *idle* if the scheduler has nothing to do in it. A `Budget` counts
the cycles in its ``charged`` blocks, and raises Exhausted when they are used up.
"""

# float: seconds only
import math
import sys
from collections.abc import Collection
from dataclasses import dataclass, replace
from typing import Final

from gangproof.analysis.profiles.registry import (
    installation_caveats,
)
from gangproof.analysis.regions import effort
from gangproof.analysis.verification.budget import Budget, Exhausted, past_deadline
from gangproof.analysis.verification.runs import DefaultRuns
from reference.cluster import Caveat, Effect
from reference.cluster.reasons import CaveatCode
from reference.dynamics import Action, Cycle, Event, Model, State

_MIN_ROUNDS: Final = 2
"""Even in the largest cluster, the present follows the first victims until they have returned."""
_ROUNDS_SHARE: Final = 4
"""Further rounds of evictions get this part of ``effort``. The searches need the rest."""
_MAX_FIRST_PARTS: Final = 8
"""A cycle that evicts pods which it has just bound is played in parts. This bounds how many count as one cycle."""
_UNSETTLED: Final = Caveat.of(
    CaveatCode.PREEMPTION_LOOP,
    "evicted pods were still returning and evicting others when the search stopped following them",
    effects=Effect.NONE,
)


@dataclass(frozen=True, slots=True)
class Beginning:
    """The likeliest state in which the scheduler first runs, and its decisions there."""

    state: State
    cycle: Cycle


def beginning_of(model: Model) -> Beginning:
    """Let the controllers create their pods, and run the first cycle. No time limit applies."""
    state = model.initial
    competing = model.controllers.competing(state)
    while competing:  # the oldest controller wins each race for a ResourceQuota
        state = model.next_state(state, Action(Event.CREATE, (competing[0],)))
        competing = model.controllers.competing(state)
    with past_deadline(), Budget(math.inf, sys.maxsize).charged():
        return Beginning(state=state, cycle=model.cycle(model.controllers.create(state)))


def present_after(model: Model, state: State) -> State:
    """Run cycles from the beginning's ``state`` on, until the scheduler is idle.

    On a busy cluster, evicted pods can return and evict others for a long time. Those rounds are limited. If they run
    out, the result is not idle, and the model gets a caveat.
    """
    unlimited = Budget(math.inf, sys.maxsize)
    rounds = unlimited.share(max(_MIN_ROUNDS, effort(model, state, with_victims=False) // _ROUNDS_SHARE))
    try:
        cycles = model.cycles(state)
        # A cycle that evicts pods which it has just bound is played in parts (``first_part``).
        # They do not count as rounds, unless victims are random: then the parts rarely come to an end.
        with unlimited.charged():
            for _ in range(0 if model.scheduler.chooses_victims else _MAX_FIRST_PARTS):
                if state.is_idle or not model.cycle(model.controllers.create(state)).first_part:
                    break
                state = next(cycles)
        while not state.is_idle:
            with (rounds if state.evictions else unlimited).charged():
                state = next(cycles)
        state = DefaultRuns(model, unlimited).settle(state)
    except Exhausted:
        model.caveats[_UNSETTLED] = None
        state = replace(state, is_idle=False)
    # Why each gang waits is computed lazily. Read after the next cycle, it would run the last one again.
    dict(state.causes)
    return state


def run_alone(
    model: Model, policy: str, gang: str, budget: Budget, *, staying: Collection[str] = (), only_certain: bool = False
) -> State:
    """Schedule the gang's workload beside only the services and the workloads in ``staying``.

    Its stages complete one after another, or with ``only_certain`` only while they are sure to. If it must evict even
    here, the result depends on how the installed release evicts. The first cycle of the whole snapshot may not show
    that, so the caveats of this run are added to the model.
    """
    runs = DefaultRuns(model, budget)
    workload = model.initial.gangs[gang].workload
    before = runs.beside_services(model.initial, workload, staying)
    after = runs.past_stages(before, workload, only_certain=only_certain)
    if model.cluster.release and after.evictions:
        state = model.controllers.create(before)
        found = installation_caveats(model.cluster_of(state), policy, lambda: model.cycle(state).placement)
        model.caveats.update(dict.fromkeys(caveat for caveat in found if caveat.gang))
    return after

"""Checks that a proof of deadlock freedom for one machine does not rest on steps that change nothing.

`model.prove.hidden_deadlock` has the rule. Either no state has such an *idle* step, or each state also has another
step. A complete exploration shows that, or else induction.
"""

from typing import Final

from model.explore import Exploration
from model.explore.coverage.endless import is_shipped
from model.language import SpecError
from model.lowering.grounding import Grounder
from model.parameters.smt.solving import OutOfTime
from model.prove.claims import Claim
from model.prove.hidden_deadlock import MAY_HIDE_DEADLOCK, ONLY_IDLE_STEPS, idle_claims
from model.prove.one_size.grounded import Grounded
from model.prove.one_size.methods import Methods
from model.prove.strengthen.samples import States, truth

_MAX_LEMMAS: Final = 48
"""It is a count, so that the verdict is the same on a busy machine."""
_SHORT_RUN: Final = 2
"""For a machine that is too large to explore. A heartbeat is usually enabled from the start."""


def doubt_of_idle_steps(grounded: Grounded, methods: Methods, most_states: int) -> str | None:
    """Return why a deadlock may be hidden, or None."""
    program = grounded.program
    idle = idle_claims(program, Grounder(grounded.machine, program.graph))
    if idle.never_idles.state is program.graph.false:
        return None
    try:
        explored = methods.explore(most_states)
        grounded.deadline.check()
        if not _is_violated_in(explored.states, idle.never_idles):
            is_known = explored.verdict.coverage.complete or is_shipped(grounded.machine)
            if is_known or _is_invariant(grounded, idle.never_idles, explored):
                return None
        if _is_violated_in(explored.states, idle.can_move):
            return ONLY_IDLE_STEPS
        is_shown = explored.verdict.coverage.complete or _is_invariant(grounded, idle.can_move, explored)
        return None if is_shown else MAY_HIDE_DEADLOCK
    except OutOfTime as out:
        return f"{out} before it was known whether steps that change nothing hide a deadlock"
    except SpecError:  # a state is too large for the explorer
        search = grounded.runs([idle.never_idles])
        search.run(_SHORT_RUN)
        return MAY_HIDE_DEADLOCK if search.found.traces else None


def _is_invariant(grounded: Grounded, claim: Claim, explored: Exploration) -> bool:
    at_start = grounded.runs([claim])
    at_start.run(0)
    if at_start.found.traces or at_start.found.why is not None:
        return False
    return claim.name in grounded.inference(explored).provable([claim], _MAX_LEMMAS)


def _is_violated_in(states: States, claim: Claim) -> bool:
    assert claim.state is not None
    return bool(truth([claim.state], states).any())

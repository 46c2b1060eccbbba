"""Says whether a looping counterexample is forced, what it assumes, and which steps it neglects.

A lasso is a flaw of the design only if its fairness is all that the real system promises. A reader can judge that from
the steps that the loop could take and never does. For example, ticks of a clock satisfy ``m.progress()``, so a running
job need not finish.
"""

from __future__ import annotations

import itertools
from collections.abc import Sequence
from typing import Final

from model.language import Property
from model.language.printing.statements import fairness_text
from model.semantics import Instance, Semantics, State
from model.semantics.liveness import moves
from model.trace import Assumptions

_MAX_TRIES: Final = 50_000
"""Instances times states of the loop. The interpreter needs about a second for as many."""


def assumptions(semantics: Semantics, claim: Property, loop: Sequence[State]) -> Assumptions:
    """Describe a counterexample to ``claim`` that repeats ``loop``, whose last state is its first."""
    fairness = tuple(fairness_text(semantics.machine, assumed) for assumed in claim.fairness)
    if len(loop) * len(semantics.instances) > _MAX_TRIES:
        return Assumptions(fairness, is_standstill=len(loop) == 1)
    steps = {state: moves(semantics, state) for state in loop}
    call_of = [_call(semantics, instance) for instance in semantics.instances]
    # An instance that has the effect of a step of the loop might as well have been taken.
    taken = {call_of[number] for here, there in itertools.pairwise(loop) for number, end in steps[here] if end == there}
    enabled = [{call_of[number] for number, _ in steps[state]} for state in loop]
    neglected = [call for call in dict.fromkeys(call_of) if call not in taken]
    always = [call for call in neglected if all(call in calls for calls in enabled)]
    at_times = [call for call in neglected if call not in always and any(call in calls for calls in enabled)]
    exits = dict.fromkeys(call_of[number] for state in loop for number, end in steps[state] if end not in steps)
    return Assumptions(fairness, tuple(always), tuple(at_times), exits=tuple(exits), is_standstill=len(loop) == 1)


def _call(semantics: Semantics, instance: Instance) -> str:
    """Choices are left out, because fairness never applies to them."""
    arguments = semantics.arguments(instance)[: len(instance.action.parameters)]
    return f"{instance.action.name}({', '.join(value for _, value in arguments)})"

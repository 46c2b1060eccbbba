"""Says whether a looping counterexample is forced, what it assumes, and which steps it neglects.

A lasso is a flaw of the design only if its fairness is all that the real system promises. A reader can judge that from
the steps that the loop could take and never does. For example, ticks of a clock satisfy ``m.progress()``, so a running
job need not finish.
"""

import itertools
from collections.abc import Sequence
from typing import Final

from model.language import Property, PropertyKind
from model.language.printing.statements import fairness_text
from model.results.trace import Assumptions
from model.semantics import Instance, Semantics, State
from model.semantics.liveness import counted_instances, moves

_MAX_TRIES: Final = 50_000
"""Instances times states of the loop. The interpreter needs about a second for as many."""


def assumptions(semantics: Semantics, claim: Property, loop: Sequence[State], calls: Sequence[Instance]) -> Assumptions:
    """Describe a counterexample to ``claim`` that repeats ``loop`` by ``calls``. Its last state is its first."""
    fairness = tuple(fairness_text(semantics.machine, assumed) for assumed in claim.fairness)
    if len(loop) * len(semantics.instances) > _MAX_TRIES:
        return Assumptions(fairness, is_standstill=len(loop) == 1)
    steps = {state: moves(semantics, state) for state in loop}
    call_of = [_call(semantics, instance) for instance in semantics.instances]
    counted = counted_instances(semantics.instances, claim)
    # An instance that has the effect of a step of the loop might as well have been taken, unless only that step counts.
    along = {
        (here, number)
        for (here, there), call in zip(itertools.pairwise(loop), calls, strict=True)
        for number, end in steps[here]
        if end == there and (number in counted or call.action.name not in claim.counted)
    }
    taken = {call_of[number] for _, number in along}
    enabled = [{call_of[number] for number, _ in steps[state]} for state in loop]
    neglected = [call for call in dict.fromkeys(call_of) if call not in taken]
    always = [call for call in neglected if all(call in possible for possible in enabled)]
    at_times = [call for call in neglected if call not in always and any(call in possible for possible in enabled)]
    # A goal is missed in all states of the loop. But a shortcut between them may avoid what happens too often.
    counts_shortcuts = claim.kind is PropertyKind.FINITELY_OFTEN
    exits = dict.fromkeys(
        call_of[number]
        for state in loop
        for number, end in steps[state]
        if end not in steps or (counts_shortcuts and (state, number) not in along)
    )
    return Assumptions(fairness, tuple(always), tuple(at_times), exits=tuple(exits), is_standstill=len(loop) == 1)


def _call(semantics: Semantics, instance: Instance) -> str:
    """Choices are left out, because fairness never applies to them."""
    arguments = semantics.arguments(instance)[: len(instance.action.parameters)]
    return f"{instance.action.name}({', '.join(value for _, value in arguments)})"

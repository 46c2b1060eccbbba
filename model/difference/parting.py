"""Takes the steps of one run in the other spec, and says where and why that spec does something else."""

from __future__ import annotations

from collections import defaultdict

from model.difference.evidence import Parting
from model.explain.stepping import Run
from model.results.trace import NamedState, Step, Trace, named_state, show
from model.semantics import Fault, Instance, Semantics, State

_MAX_CALLS = 3


def parting(trace: Trace, other: Semantics, called: str) -> Parting | None:
    """Return where ``other``, which is ``called`` "new spec" or the like, parts from ``trace``. None if it does not.

    It also parts at the end of a run that stays where it is, if it could go on.
    """
    starts = other.initial_states()
    states = [state for state in starts if not _differences(other, state, trace.initial)]
    if not states:
        nearest = min((_differences(other, state, trace.initial) for state in starts), key=len)
        values = ", ".join(f"{cell} = {wanted}" for cell, _, wanted in nearest)
        return Parting(0, f"The {called} does not start with {values}")
    by_action = defaultdict(list)
    for instance in other.instances:
        by_action[instance.action.name].append(instance)
    for number, step in enumerate(trace.steps, 1):
        if step.action not in by_action:
            return Parting(number, f"The {called} has no action {step.action}")
        same = [instance for instance in by_action[step.action] if _is_call_of(other, instance, step)]
        if not same:
            return Parting(number, f"In the {called}, {step.action} does not take these arguments")
        results = [other.fire(call, state) for state in states for call in same if other.is_enabled(call, state)]
        if step.fault is not None and any(isinstance(result, Fault) for result in results):
            return None
        after = [result for result in results if not isinstance(result, Fault)]
        agreeing = [state for state in after if step.fault is None and not _differences(other, state, step.state)]
        if not agreeing:
            place = "the last step" if number == len(trace) else f"step {number}"
            if not results:
                return _blocked(other, called, states[0], same[0], number)
            return Parting(number, f"In the {called}, {place} {_other_effect(other, results, step)}")
        states = list(dict.fromkeys(agreeing))
    if trace.violated == "deadlock_free" or trace.loop_start == len(trace):
        return _going_on(other, states[0], len(trace), called)
    return None


def _differences(other: Semantics, state: State, wanted: NamedState) -> list[tuple[str, str, str]]:
    """The cells that both specs have, and in which they differ, each with the value in ``state`` and the wanted one."""
    return [
        (cell, show(value), show(wanted[cell]))
        for cell, value in named_state(other.machine, state).items()
        if type(wanted.get(cell)) is type(value) and wanted[cell] != value
    ]


def _is_call_of(other: Semantics, instance: Instance, step: Step) -> bool:
    count = len(instance.action.parameters)
    return [value for _, value in other.arguments(instance)[:count]] == [value for _, value in step.arguments[:count]]


def _blocked(other: Semantics, called: str, state: State, instance: Instance, step: int) -> Parting:
    arguments = [value for _, value in other.arguments(instance)[: len(instance.action.parameters)]]
    why_not = Run.from_state(other.machine, state, base=other.machine).why_not(instance.action.name, *arguments)
    return Parting(step, f"In the {called}, at step {step}, {why_not.headline}", why_not.summary)


def _other_effect(other: Semantics, results: list[State | Fault], step: Step) -> str:
    states = [result for result in results if not isinstance(result, Fault)]
    if not states:
        return f"is an error: {next(result.message for result in results if isinstance(result, Fault))}"
    if step.fault is not None:
        return "is no error"
    nearest = min((_differences(other, state, step.state) for state in states), key=len)
    return "gives " + ", ".join(f"{cell} = {value} instead of {wanted}" for cell, value, wanted in nearest)


def _going_on(other: Semantics, state: State, last: int, called: str) -> Parting | None:
    calls = [other.call(instance) for instance in other.instances if other.is_enabled(instance, state)]
    if not calls:
        return None
    listed = " or ".join(calls[:_MAX_CALLS]) + (", among others" if len(calls) > _MAX_CALLS else "")
    return Parting(last, f"After these steps, the {called} can go on with {listed}")

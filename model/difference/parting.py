"""Takes the steps of a run of one spec in another spec, and says where and why that one does something else.

A diff shows a run that only the old or only the new spec has. The user then wants to know what stops the other:

    The old spec has no action preempt
    In the new spec, at step 4, restart(job1) is blocked by ...
    In the new spec, step 3 gives used = 0 instead of 1
    After these steps, the old spec can go on with admit(job2)

We replay the run with the interpreter. An action may make choices that the run does not fix, so we keep all states of
the other spec that agree with the run so far. Calls and values are matched by name, and only the variables that both
specs have are compared.

This only explains a difference that a search has found. No verdict depends on it.
"""

from collections import defaultdict
from collections.abc import Iterable
from typing import Final, NamedTuple

from model.difference.evidence import Parting
from model.explain.stepping import Run
from model.language.terms.properties import DEADLOCK_FREE
from model.results.trace import NamedState, Step, Trace, named_state, show
from model.semantics import Fault, Instance, Semantics, State

_MAX_CALLS: Final = 3
"""More calls would not fit in one line, and would tell no more."""


class _DifferingCell(NamedTuple):
    """A cell, with its ``value`` in the other spec and the one that the run has."""

    cell: str
    value: str
    wanted: str


def parting(trace: Trace, other: Semantics, title: str) -> Parting | None:
    """Return where ``other`` parts from ``trace``, or None if it does all the same. A ``title`` is like "old spec".

    It also parts at the end of a run that stays where it is, if it could go on.
    """
    starts = other.initial_states()
    states = [state for state in starts if not _differences(other, state, trace.initial)]
    if not states:
        nearest = _fewest_differences(other, starts, trace.initial)
        values = ", ".join(f"{difference.cell} = {difference.wanted}" for difference in nearest)
        return Parting(0, f"The {title} does not start with {values}")

    by_action = defaultdict(list)
    for instance in other.instances:
        by_action[instance.action.name].append(instance)
    for number, step in enumerate(trace.steps, 1):
        if step.action not in by_action:
            return Parting(number, f"The {title} has no action {step.action}")
        calls = [instance for instance in by_action[step.action] if _is_call_of(other, instance, step)]
        if not calls:
            return Parting(number, f"In the {title}, {step.action} does not take these arguments")
        results = [other.fire(call, state) for state in states for call in calls if other.is_enabled(call, state)]
        if not results:
            return _blocked(other, title, states[0], calls[0], number)

        targets = [result for result in results if not isinstance(result, Fault)]
        if step.fault is None:
            agreeing = [state for state in targets if not _differences(other, state, step.state)]
        elif len(targets) < len(results):  # the run ends with an invalid step, and so can the other spec
            return None
        else:
            agreeing = []
        if not agreeing:
            place = "the last step" if number == len(trace) else f"step {number}"
            return Parting(number, f"In the {title}, {place} {_other_effect(other, results, step)}")
        states = list(dict.fromkeys(agreeing))

    stands_still = trace.violated == DEADLOCK_FREE or trace.loop_start == len(trace)
    return _going_on(other, states[0], len(trace), title) if stands_still else None


def _differences(other: Semantics, state: State, wanted: NamedState) -> list[_DifferingCell]:
    """The cells that both specs have with one type, and in which ``state`` differs from the ``wanted`` one."""
    return [
        _DifferingCell(cell, show(value), show(wanted[cell]))
        for cell, value in named_state(other.machine, state).items()
        if type(wanted.get(cell)) is type(value) and wanted[cell] != value
    ]


def _fewest_differences(other: Semantics, states: Iterable[State], wanted: NamedState) -> list[_DifferingCell]:
    return min((_differences(other, state, wanted) for state in states), key=len)


def _is_call_of(other: Semantics, instance: Instance, step: Step) -> bool:
    """Compare the values of the parameters. The arguments after those are the action's own choices."""
    count = len(instance.action.parameters)
    return [value for _, value in other.arguments(instance)[:count]] == [value for _, value in step.arguments[:count]]


def _blocked(other: Semantics, title: str, state: State, instance: Instance, step: int) -> Parting:
    arguments = [value for _, value in other.arguments(instance)[: len(instance.action.parameters)]]
    why_not = Run.from_state(other.machine, state, base=other.machine).why_not(instance.action.name, *arguments)
    return Parting(step, f"In the {title}, at step {step}, {why_not.headline}", why_not.summary)


def _other_effect(other: Semantics, results: list[State | Fault], step: Step) -> str:
    """Say what the step does in the other spec, as the end of a sentence."""
    states = [result for result in results if not isinstance(result, Fault)]
    if not states:
        return f"is an error: {next(result.message for result in results if isinstance(result, Fault))}"
    if step.fault is not None:
        return "is no error"
    nearest = _fewest_differences(other, states, step.state)
    return "gives " + ", ".join(f"{cell} = {value} instead of {wanted}" for cell, value, wanted in nearest)


def _going_on(other: Semantics, state: State, last: int, title: str) -> Parting | None:
    calls = [other.call(instance) for instance in other.instances if other.is_enabled(instance, state)]
    if not calls:
        return None
    listed = " or ".join(calls[:_MAX_CALLS]) + (", among others" if len(calls) > _MAX_CALLS else "")
    return Parting(last, f"After these steps, the {title} can go on with {listed}")

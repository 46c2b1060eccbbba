"""Explains how a state is reached, or why an action is disabled."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any, Literal, TypedDict

from gangproof.designs.blocks import below_spec_line
from gangproof.designs.guards import guard_blocks
from gangproof.designs.json import steps_json
from gangproof.designs.specs import Spec, check_properties, current_machine, header, takes_parameters
from gangproof.output.answer import Answer, Json
from gangproof.output.document import Block, Headline
from gangproof.runtime.arguments import bytes_of
from gangproof.runtime.english import counted
from gangproof.runtime.errors import UsageError
from gangproof.runtime.progress import shows_progress, states
from model.explain.guards import Enabling, explain_call
from model.explain.query import read_condition
from model.explain.reach import Reached, nearest
from model.explain.scenes import illustrated
from model.explore import Progress, explore
from model.language import Machine
from model.results.display.runs import run_of
from model.results.json_types.common import SpecJson
from model.results.json_types.guards import EnablingJson
from model.results.json_types.traces import StepJson
from model.results.trace import Trace, in_steps
from model.results.verdict import Outcome, Verdict
from model.semantics import Semantics, State
from specs._support.subjects import subject_of


class ReachedJson(TypedDict):
    """The search for a state that satisfies condition."""

    condition: str
    verdict: Literal["reached", "unreachable", "unknown"]
    how: str
    states: int
    trace_note: str | None
    trace: list[StepJson]


class ActionJson(EnablingJson):
    """Whether an action is enabled in the state that place describes."""

    place: str


class ExplainAnswer(SpecJson):
    """state answers --state and action answers --action. action is also null if no such state was found."""

    state: ReachedJson | None
    action: ActionJson | None


def explain_answer(result: Explained) -> ExplainAnswer:
    """Write the answer of ``explain``."""
    return {
        "spec": result.spec,
        "parameters": result.parameters,
        "state": None if result.reached is None else _reached(result.condition or "", result.reached),
        "action": None if result.enabling is None else {"place": result.place, **result.enabling.to_json()},
    }


def _reached(condition: str, reached: Reached) -> ReachedJson:
    outcome = reached.outcome
    return {
        "condition": condition,
        "verdict": "reached"
        if outcome is Outcome.HOLDS
        else "unknown"
        if outcome is Outcome.UNKNOWN
        else "unreachable",
        "how": reached.how,
        "states": reached.states,
        "trace_note": reached.note,
        "trace": steps_json(reached.trace),
    }


@dataclass(frozen=True, slots=True)
class Explained(Answer):
    """``reached`` is the search for ``condition``. ``enabling`` is the action's guard in the state at ``place``."""

    spec: str
    parameters: Mapping[str, Any]
    condition: str | None
    reached: Reached | None
    enabling: Enabling | None
    place: str
    about: str = field(default="", repr=False, compare=False)
    """What the spec models, in words, such as "the design document"."""

    json_format = Json("explain", explain_answer)

    @property
    def exit_status(self) -> int:
        """That of the search for the state, if there is one."""
        return 0 if self.reached is None else self.reached.outcome.exit_status

    def document(self) -> Iterator[Block]:
        """Yield the run to the state, and why the action is enabled there or not."""
        return below_spec_line(self.spec, self.about, self._blocks())

    def _blocks(self) -> Iterator[Block]:
        if (reached := self.reached) is not None:
            yield Headline(_headline(self.condition or "", reached))
            if reached.trace is not None:
                yield run_of(reached.trace, as_table=True)
                yield "" if reached.note is None else f"Note on this run: {reached.note}."
        if self.enabling is not None:
            yield from guard_blocks(self.enabling, self.place)


def _headline(condition: str, reached: Reached) -> str:
    if reached.outcome is Outcome.UNKNOWN:
        return f"UNKNOWN: no run was found for {condition}, but the search was not complete ({reached.how})."
    if reached.trace is None:
        states = counted(reached.states, "state")
        return f"UNREACHABLE: {condition} is never true. The search covered all {states} that the system can reach."
    if not reached.trace.steps:
        return f"REACHED: {condition} is true from the start."
    return f"REACHED: {condition} becomes true after {in_steps(len(reached.trace))}. This is a shortest such run."


@takes_parameters
@shows_progress(states)
def explain(
    spec: Spec,
    /,
    *,
    state: str | None = None,
    action: str | None = None,
    property: str | None = None,
    step: int | None = None,
    max_states: int | None = None,
    max_memory: int | str | None = None,
    time_limit: float | None = None,
    progress: Callable[[Progress], None] | None = None,
    **parameters: object,
) -> Explained:
    """Show how a spec can reach a state, or why one of its actions can or cannot happen.

    To see the steps that lead to a situation, pass a condition, such as ``state="phase[app1] == RUNNING"``. To see why
    a step can or cannot happen, pass that step, such as ``action="start(app1)"``. If you pass both, gangproof examines
    the step in that situation.

    Args:
        spec: The name of a bundled spec, ``"FILE.py:FUNCTION"``, a function that returns a machine, or a machine.
        state: A condition on the spec's variables, such as ``"state[app1] == RUNNING"``. The result has a shortest
            run to a state in which it is true.
        action: An action with its arguments, such as ``"submit(app1)"``. It is examined at the end of the run that
            ``state`` or ``property`` selects, or else in the initial state.
        property: Examine ``action`` in the run that `check` finds for this property.
        step: Examine ``action`` after this step of the run, and not at its end.
        max_states: Stop with UNKNOWN after this many states.
        max_memory: Stop with UNKNOWN when the search uses this much memory, in bytes or as a text such as ``"4G"``.
        time_limit: Stop with UNKNOWN after this many seconds.
        progress: A function that is called now and then with the numbers of states found so far.
        **parameters: Values for the spec's own parameters, such as ``quota=3``.

    Returns:
        The explanation. Print it to read it.

        - ``reached.trace``: If you passed ``state``, the steps that lead there, or None if no run does
        - ``enabling.enabled``: If you passed ``action``, whether that step can happen
        - ``enabling.guards``: If you passed ``action``, the conditions that the step requires

    Example:
        >>> len(gangproof.explain("reservation", state="phase[app1] == RESERVING").reached.trace)
        2
        >>> gangproof.explain("reservation", action="start(app1)").enabling.enabled
        False
    """
    if state is None and action is None:
        raise UsageError(
            "there is nothing to explain. Give `state`, `action` or both. The first shows how a state is reached, "
            "and the second why a step can or cannot happen"
        )
    if property is not None and (state is not None or action is None):
        raise UsageError("`property` needs `action`, and cannot be combined with `state`")
    if step is not None and (action is None or (state is None and property is None)):
        raise UsageError("`step` needs `action`, and either `state` or `property`")
    built, memory = current_machine(spec, **parameters), bytes_of(max_memory)
    if action is not None:  # report a mistake in the call before a long search
        explain_call(built, action, Semantics(built).initial_states()[0])
    reached = trace = None
    if state is not None:
        query = read_condition(built, state)
        reached = nearest(
            built, query, max_states=max_states, max_memory=memory, time_limit=time_limit, progress=progress
        )
        trace = reached.trace and illustrated(built, reached.trace)
        reached = replace(reached, trace=trace)
    elif property is not None:
        check_properties(built, [property])
        verdict = explore(built, max_states=max_states, max_memory=memory, time_limit=time_limit, progress=progress)
        if (trace := verdict[property].trace) is None:
            state, reached = property, _undecided(verdict, property)
    enabling, place = None, "in the initial state"
    if action is not None and (reached is None or reached.outcome is Outcome.HOLDS):
        at, place = _state_after(built, trace, step)
        enabling = explain_call(built, action, at)
    return Explained(
        **header(built), condition=state, reached=reached, enabling=enabling, place=place, about=subject_of(built)
    )


def _undecided(verdict: Verdict, name: str) -> Reached:
    found = verdict[name]
    if found.outcome is not Outcome.UNKNOWN:
        raise UsageError(f"there is no run to examine for {name} ({found.outcome.value}: {found.how})")
    return Reached(Outcome.UNKNOWN, found.how, verdict.coverage.distinct_states, None, found.note)


def _state_after(built: Machine, trace: Trace | None, step: int | None) -> tuple[State, str]:
    semantics = Semantics(built)
    if trace is None:
        first, *others = semantics.initial_states()
        return first, f"in the first of {len(others) + 1} initial states" if others else "in the initial state"
    if step is not None and step > len(trace):
        raise UsageError(f"`step` is {step}, but the run ends at step {len(trace)}")
    states, _ = semantics.run_of(trace.sound())
    at = min(len(trace) if step is None else step, len(states) - 1)
    return states[at], "in the initial state" if at == 0 else f"after step {at} of the run"

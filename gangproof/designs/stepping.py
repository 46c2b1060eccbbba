"""Steps through a spec by hand."""

from __future__ import annotations

from types import EllipsisType

from gangproof.designs.specs import Spec, current_machine
from gangproof.runtime.errors import UsageError
from model.explain.stepping import Run
from model.results.trace import Trace
from model.results.verdict import PropertyVerdict


def run(
    spec: Spec,
    trace: Trace | PropertyVerdict | EllipsisType | None = ...,
    /,
    *,
    step: int | None = None,
    start: str | None = None,
    **parameters: object,
) -> Run:
    """Step through a spec by hand, from its initial state or from a counterexample.

    Args:
        spec: The name of a bundled spec, ``"FILE.py:FUNCTION"``, a function that returns a machine, or a machine.
        trace: A run to start from, such as ``check(spec)[name].trace``. It may be a counterexample of another version
            of the spec. By default, the run starts in the initial state.
        step: Start after this step of ``trace``, and not at its end.
        start: If the spec has several initial states, a condition that selects one.
        **parameters: Values for the spec's own parameters, such as ``quota=3``.

    Returns:
        A run, which is a sequence of steps. Its methods leave the run itself unchanged.

        - ``do(action, *arguments)``: The run with one more step
        - ``at(step)``: The run up to an earlier step
        - ``enabled()``: The steps that can happen next
        - ``why_not(action, *arguments)``: Why a step cannot happen next
        - ``value(expression)``: The value of an expression in the last state
        - ``expect(condition)``: Asserts that a condition is true in the last state
        - ``explore()``: In a notebook, a button for each possible step
        - ``state``: The values of the variables in the last state
        - ``trace``: The steps so far
        - ``violated``: The properties that the last state or step violates

    Example:
        >>> run = gangproof.run("reservation").do("submit", "app1").do("admit", "app1")
        >>> run.state["phase[app1]"]
        'RESERVING'
    """
    built = current_machine(spec, **parameters)
    if isinstance(trace, PropertyVerdict):
        if trace.trace is None:
            raise UsageError(f"there is no run to step through for {trace.name} ({trace.outcome.value}: {trace.how})")
        trace = trace.trace
    if trace is None:
        raise UsageError("the trace is None, as for a property that holds; to begin at the start, give no trace")
    if trace is ...:
        if step is not None:
            raise UsageError("`step` needs a trace")
        return Run.start(built, start)
    if not isinstance(trace, Trace):
        raise UsageError(f"expected a trace, such as check(spec)[name].trace, not {type(trace).__name__}")
    if start is not None:
        raise UsageError("`start` cannot be combined with a trace")
    return Run.following(built, trace, step)

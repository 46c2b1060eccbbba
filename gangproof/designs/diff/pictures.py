"""Draws a run of one spec next to the same steps in the other."""

import contextlib

from model.difference import Difference
from model.explain.scenes import illustrated
from model.explain.stepping import Run
from model.results.errors import QueryError
from model.results.trace import Trace


def both_sides(found: Difference, trace: Trace, side: str) -> str | None:
    """Return the SVG of ``trace``, a run of the "old" or "new" ``side``, or None if the other has nothing to show.

    With scopes or ranges, ``found`` is the part that has the trace.
    """
    from model.results.display.strips import side_by_side  # a terminal needs no templates

    other = found.machines[0 if side == "new" else 1]
    if found.refines is not None or not trace.has_picture:  # a refinement does not match steps by name
        return None
    if trace.violated in found.still_violated:  # only one side would be marked, as if the other were right
        return None
    try:
        run = Run.following(other, trace, 0)
    except QueryError:
        return None
    with contextlib.suppress(QueryError):
        for step in trace.steps:
            run = run.do(step.action, *(value for _, value in step.arguments))
    if len(run) < len(trace):
        step = trace.steps[len(run)]
        arities = {each.name: len(each.symbols) for each in other.actions}
        if arities.get(step.action, len(step.arguments)) != len(step.arguments):
            return None  # the step may be possible with other arguments
    followed = illustrated(other, run.trace)
    if not followed.has_picture:
        return None
    return side_by_side(followed, trace) if side == "new" else side_by_side(trace, followed)

"""Why is a state reachable: a shortest run to the nearest state where a condition holds."""

import copy
from collections.abc import Callable
from dataclasses import dataclass

from model.explain.query import Query
from model.explore.codegen.native import Native
from model.explore.packing import pack
from model.explore.search.budget import Budget
from model.explore.search.limits import Limits, Progress, workers
from model.explore.search.search import Search
from model.explore.traces.recover import Recovery
from model.language import Location, Machine, Property, PropertyKind
from model.lowering.lower import Event, EventKind
from model.results.trace import Trace, in_steps
from model.results.verdict import Outcome

_GOAL = "asked_for"


@dataclass(frozen=True, slots=True)
class Reached:
    """HOLDS with a ``trace`` to the nearest matching state, VACUOUS if there is none, or UNKNOWN.

    ``how`` gives the reason, and ``states`` counts the states searched. ``note`` says why the trace was not simplified.
    """

    outcome: Outcome
    how: str
    states: int
    trace: Trace | None = None
    note: str | None = None


def nearest(
    machine: Machine,
    condition: Query,
    *,
    max_states: int | None = None,
    max_memory: int | None = None,
    time_limit: float | None = None,
    progress: Callable[[Progress], None] | None = None,
) -> Reached:
    """The nearest state of ``machine`` where ``condition`` holds. Budgets as for `model.explore.explore`."""
    asked = copy.copy(machine)
    asked.properties = [
        Property(_GOAL, "", PropertyKind.SOMETIMES, condition.condition, (), Location("the question", 1))
    ]
    program = pack(asked)
    limits = Limits(max_memory, max_states, time_limit, until=EventKind.SOMETIMES)
    search = Search(program, Native(program), limits, progress, threads=workers(None))
    search.run()
    event = Event(EventKind.SOMETIMES, _GOAL)
    found = search.first.get(program.events.index(event))
    count = "1 state" if search.count == 1 else f"{search.count:,} states"
    if found is not None:
        trace, _, note = Recovery(search, budget=Budget(search)).simple_trace(found, event)
        return Reached(Outcome.HOLDS, f"reached after {in_steps(len(trace))}", search.count, trace, note)
    if search.complete:
        return Reached(Outcome.VACUOUS, f"unreachable in all {count}", search.count)
    how = f"{search.budget} after {count}, which include all runs of up to {in_steps(max(0, search.complete_depth))}"
    return Reached(Outcome.UNKNOWN, how, search.count)

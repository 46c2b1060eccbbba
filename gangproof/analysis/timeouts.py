"""Follows a run beyond its end, through the timeouts."""

from collections.abc import Iterator, Sequence

from gangproof.analysis import strategies
from gangproof.analysis.verification.runs import DefaultRuns
from reference.dynamics import Action, Event, State


def timing_out(first: str = "", served_first: str = "") -> strategies.Phase:
    """Return the strategy in which each gang times out once, beginning with ``first``.

    The gang ``served_first`` wins the race for the room that a timeout frees.
    """
    rounds, served = strategies.finish(strategies.together), set[int]()

    def choose(state: State, actions: Sequence[Action]) -> Action | None:
        if (own := Action(Event.CYCLE, (served_first,))) in actions and len(state.timed_out) not in served:
            served.add(len(state.timed_out))
            return own
        due = [each for each in actions if each.event is Event.TIMEOUT and each.subjects[0] not in state.timed_out]
        return rounds(state, actions) or min(due, key=lambda each: each.subjects != (first,), default=None)

    return choose


def past_timeouts(runs: DefaultRuns, end: State, first: str = "", served_first: str = "") -> Iterator[State]:
    """Yield the idle states of that strategy's run. Raises Exhausted."""
    return runs.play(end, timing_out(first, served_first))

"""Plays the transition model until a gang starts: which work must finish first, and when that is."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass

from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.runs import DefaultRuns
from gangproof.review.whatif.durations import Duration, Durations
from reference.dynamics import Action, Event, State
from reference.dynamics.scheduler import TimerKind
from reference.errors import sample

_MICROSECONDS = 10**6
_Due = dict[tuple[Event, str], int]
"""Seconds for each end of a workload and each timeout of a gang."""


@dataclass(frozen=True, slots=True)
class Prerequisites:
    """The gang starts once these workloads have finished. Other sets may do too."""

    workloads: tuple[str, ...]
    is_minimal: bool
    """Whether none of them can be left out. False if the time ran out."""


@dataclass(frozen=True, slots=True)
class StartTime:
    """Seconds from the snapshot, if all work takes its shortest or its longest duration, and no new gang arrives."""

    earliest: int
    latest: int
    durations: tuple[tuple[str, Duration], ...]
    """The workloads that finish before it, with the durations that were used."""
    assumed_running: tuple[str, ...]
    """The running workloads without a known duration. If they end, it may start sooner."""


@dataclass(frozen=True, slots=True)
class _TimedRun:
    """The gang starts ``start`` seconds after the snapshot, when the ``finished`` workloads have ended."""

    start: int
    finished: tuple[str, ...]


class Timing:
    """Runs from the present state of an analysis."""

    def __init__(self, analysis: Analysis, budget: Budget) -> None:
        self._model = analysis.model
        self._runs = DefaultRuns(analysis.model, budget)
        self._present = analysis.present()

    def _finishable(self, state: State) -> list[str]:
        return [ending.subjects[0] for ending in self._model.endings(state) if ending.is_certain]

    def _settled_after(self, state: State, action: Action) -> State:
        return self._runs.settle(self._runs.step(state, action))

    # Which work must finish first

    def prerequisites(self, gang: str, likely: Sequence[str]) -> Prerequisites | None:
        """Return a small set of work after which the gang starts, preferring the ``likely`` workloads."""
        if gang not in self._present.gangs:
            return None
        needed: list[str] = []
        try:
            needed = self._first_sufficient_set(gang, likely)
            if not needed:
                return None
            before: list[str] = []
            while needed != before:  # without one workload, another may no longer be needed
                before = list(needed)
                unlikely = [name for name in reversed(needed) if name not in likely]
                self._drop_needless(gang, needed, [*unlikely, *reversed(likely)])
        except Exhausted:
            return Prerequisites(tuple(needed), is_minimal=False) if needed else None
        return Prerequisites(tuple(needed), is_minimal=True)

    def _first_sufficient_set(self, gang: str, likely: Sequence[str]) -> list[str]:
        """Let the likely workloads finish, or else those near the gang, or else all."""
        for allowed in (likely, self._nearby_workloads(gang), None):
            if finished := self._finished_before(gang, allowed):
                return finished
        return []

    def _drop_needless(self, gang: str, needed: list[str], candidates: Sequence[str]) -> None:
        """Remove from ``needed`` the candidates that the gang can do without: all at once, or else by halves.

        The list changes in place, so that the caller has the smallest set so far when the time runs out.
        """
        candidates = [name for name in candidates if name in needed]
        if not candidates:
            return
        fewer = self._finished_before(gang, set(needed).difference(candidates))
        if fewer is not None:
            needed[:] = fewer
        elif len(candidates) > 1:
            middle = len(candidates) // 2
            self._drop_needless(gang, needed, candidates[:middle])
            self._drop_needless(gang, needed, candidates[middle:])

    def _finished_before(self, gang: str, allowed: Collection[str] | None) -> list[str] | None:
        """Finish the allowed workloads as they start. Return those that did before the gang, if it starts."""
        state = self._present
        own_workload = state.gangs[gang].workload
        finished: list[str] = []
        while not state.has_started(gang):
            others = (name for name in self._finishable(state) if name != own_workload)
            ending = [name for name in others if allowed is None or name in allowed]
            if not ending:
                return None
            state = self._settled_after(state, Action(Event.FINISH, tuple(ending)))
            finished += ending
        return finished

    def _nearby_workloads(self, gang: str) -> set[str]:
        """Return the workloads on the nodes that the gang may use, and those that wait and may get there first."""
        state = self._present
        groups = state.gangs[gang].definition.task_groups
        usable = {node.name for node in state.base.nodes if any(node.admits(group.constraints) for group in groups)}
        nearby = set()
        for workload in state.members:
            pods = state.pods_of(workload)
            if not pods or any(pod.node in usable for pod in pods):
                nearby.add(workload)
        return nearby

    # When that is

    def start_time(self, gang: str, durations: Durations) -> StartTime | str:
        """Return when the gang starts, or why that is not known."""
        known = self._known_durations(durations)
        elapsed = self._elapsed_seconds(known, durations.now)
        # The expectation says nothing about work that has run longer than it.
        overdue = [name for name in elapsed if elapsed[name] > known[name].longest and known[name].source != "deadline"]
        for name in overdue:
            del known[name]
        least_left = {name: max(duration.shortest - elapsed.get(name, 0), 0) for name, duration in known.items()}
        most_left = {name: max(duration.longest - elapsed.get(name, 0), 0) for name, duration in known.items()}
        try:
            shortest = self._timed_run(gang, least_left)
            longest = self._timed_run(gang, most_left)
        except Exhausted:
            return "the time ran out. To search longer, raise --time-limit"
        if known and shortest and longest:
            used = sorted({*shortest.finished, *longest.finished})
            return StartTime(
                earliest=min(shortest.start, longest.start),  # shorter work can let another gang in first
                latest=max(shortest.start, longest.start),
                durations=tuple((name, known[name]) for name in used),
                assumed_running=tuple(sorted(set(self._finishable(self._present)) - known.keys())),
            )
        if overdue:
            return f"some work has already run longer than its duration: {sample(sorted(overdue), 3)}"
        return "the durations of that work are not known. You can state them with --durations FILE"

    def _known_durations(self, durations: Durations) -> dict[str, Duration]:
        known = {}
        for name in self._present.members:
            if duration := durations.of(name, self._model.workloads[name].gangs):
                known[name] = duration
        return known

    def _elapsed_seconds(self, workloads: Collection[str], now: int) -> dict[str, int]:
        """Return for how long each of the workloads has run, if it runs in the snapshot."""
        elapsed = {}
        for name in set(self._finishable(self._model.snapshot)).intersection(workloads):
            pods = self._present.pods_of(name)
            began = min((pod.started or pod.created for pod in pods), default=0) // _MICROSECONDS
            elapsed[name] = max(now - began, 0) if began else 0
        return elapsed

    def _timed_run(self, gang: str, seconds: Mapping[str, int]) -> _TimedRun | None:
        """Let each workload run for its ``seconds``, and each timer for its own. None if the gang does not start."""
        state = self._present
        now = 0
        finished: list[str] = []
        due: _Due = {}
        while not state.has_started(gang):
            # An event that was due already keeps its time. The others count from now.
            due = {key: due.get(key, now + delay) for key, delay in self._delays(state, gang, seconds).items()}
            if gang not in state.gangs or not any(event is Event.FINISH for event, _ in due):
                return None
            now = min(due.values())
            action = _next_action(due, now)
            state = self._settled_after(state, action)
            if action.event is Event.FINISH:
                finished += action.subjects
            else:
                del due[Event.TIMEOUT, action.subjects[0]]  # its next timer starts anew
        return _TimedRun(now, tuple(finished))

    def _delays(self, state: State, gang: str, seconds: Mapping[str, int]) -> _Due:
        """Return the events that can come next, each with the seconds that it takes."""
        delays: _Due = {(Event.FINISH, name): seconds[name] for name in self._finishable(state) if name in seconds}
        for timer in self._model.timers(state):
            is_own_deadline = timer.kind is TimerKind.DEADLINE and timer.gang == gang
            if not is_own_deadline:
                delays[Event.TIMEOUT, timer.gang] = int(timer.remaining)
        return delays


def _next_action(due: _Due, now: int) -> Action:
    """All work that is due ends together, and before any timeout of the same second."""
    subjects = [(event, name) for (event, name), at in due.items() if at == now]
    if ending := tuple(name for event, name in subjects if event is Event.FINISH):
        return Action(Event.FINISH, ending)
    _, timed_out = subjects[0]
    return Action(Event.TIMEOUT, (timed_out,))

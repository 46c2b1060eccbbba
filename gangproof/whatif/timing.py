"""Plays the transition model until a gang starts: which work must finish first, and when that is."""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Sequence
from dataclasses import dataclass

from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.runs import DefaultRuns
from gangproof.whatif.durations import Duration, Durations
from reference.dynamics import Action, Event, State
from reference.dynamics.model import DEADLINE
from reference.errors import sample

_MICROSECONDS = 10**6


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


class Timing:
    """Runs from the present state of an analysis."""

    def __init__(self, analysis: Analysis, budget: Budget) -> None:
        self._model, self._runs, self._present = (
            analysis.model,
            DefaultRuns(analysis.model, budget),
            analysis.present(budget),
        )

    def _finishable(self, state: State) -> list[str]:
        return [each.subjects[0] for each in self._model.endings(state) if each.is_certain]

    def _after(self, state: State, action: Action) -> State:
        return self._runs.settle(self._runs.step(state, action))

    def _finished_before(self, gang: str, allowed: Collection[str] | None) -> list[str] | None:
        """Finish the allowed workloads as they start. Return those that did before the gang, if it starts."""
        state, finished = self._present, list[str]()
        own = state.gangs[gang].workload
        while not state.has_started(gang):
            names = [each for each in self._finishable(state) if each != own and (allowed is None or each in allowed)]
            if not names:
                return None
            state, finished = self._after(state, Action(Event.FINISH, tuple(names))), finished + names
        return finished

    def _near(self, gang: str) -> set[str]:
        """Return the workloads on the nodes that the gang may use, and those that wait and may get there first."""
        state, groups = self._present, self._present.gangs[gang].definition.task_groups
        nodes = {node.name for node in state.base.nodes if any(node.admits(each.constraints) for each in groups)}
        pods = {name: state.pods_of(name) for name in state.members}
        return {name for name, own in pods.items() if not own or any(pod.node in nodes for pod in own)}

    def prerequisites(self, gang: str, likely: Sequence[str]) -> Prerequisites | None:
        """Return a small set of work after which the gang starts, preferring the ``likely`` workloads."""
        needed: list[str] | None = None

        def drop(names: Sequence[str]) -> None:
            nonlocal needed
            assert needed is not None
            if not (names := [each for each in names if each in needed]):
                return
            if (fewer := self._finished_before(gang, set(needed).difference(names))) is not None:
                needed = fewer
            elif len(names) > 1:
                drop(names[: len(names) // 2])
                drop(names[len(names) // 2 :])

        with contextlib.suppress(Exhausted):
            if gang not in self._present.gangs:
                return None
            found = (self._finished_before(gang, each) for each in (likely, self._near(gang), None))
            if (needed := next(filter(None, found), None)) is None:
                return None
            before: list[str] = []
            while needed != before:  # without one workload, another may no longer be needed
                before = needed
                drop([*(each for each in reversed(needed) if each not in likely), *reversed(likely)])
            return Prerequisites(tuple(needed), True)
        return None if needed is None else Prerequisites(tuple(needed), False)

    def start_time(self, gang: str, durations: Durations) -> StartTime | str:
        """Return when the gang starts, or why that is not known."""
        workloads, present = self._model.workloads, self._present
        known = {name: own for name in present.members if (own := durations.of(name, workloads[name].gangs))}
        elapsed, overdue = dict[str, int](), list[str]()
        for name in set(self._finishable(self._model.snapshot)) & known.keys():
            began = min((pod.started or pod.created for pod in present.pods_of(name)), default=0) // _MICROSECONDS
            elapsed[name] = max(durations.now - began, 0) if began else 0
            if elapsed[name] > known[name].longest and known[name].source != "deadline":
                del known[name]  # it has run longer than expected, so the expectation says nothing
                overdue.append(name)
        with contextlib.suppress(Exhausted):
            ends = ({n: own.shortest for n, own in known.items()}, {n: own.longest for n, own in known.items()})
            runs = [self._clocked(gang, {n: max(t - elapsed.get(n, 0), 0) for n, t in each.items()}) for each in ends]
            if known and runs[0] and runs[1]:
                times, used = sorted((runs[0][0], runs[1][0])), sorted({*runs[0][1], *runs[1][1]})
                unknown = sorted(set(self._finishable(present)) - known.keys())
                return StartTime(times[0], times[1], tuple((name, known[name]) for name in used), tuple(unknown))
            if overdue:
                return f"some work has already run longer than its duration: {sample(sorted(overdue), 3)}"
            return "the durations of that work are not known. See --durations"
        return "the time ran out. See --time-limit"

    def _clocked(self, gang: str, seconds: dict[str, int]) -> tuple[int, list[str]] | None:
        """Let each workload run for its ``seconds``, and each timer for its own."""
        state, now, finished, due = self._present, 0, list[str](), dict[tuple[Event, str], int]()
        while not state.has_started(gang):
            ends = {(Event.FINISH, name): seconds[name] for name in self._finishable(state) if name in seconds}
            timers = (each for each in self._model.timers(state) if each.name != DEADLINE or each.gang != gang)
            ends |= {(Event.TIMEOUT, each.gang): int(each.remaining) for each in timers}
            due = {key: due.get(key, now + left) for key, left in ends.items()}
            if gang not in state.gangs or not any(event is Event.FINISH for event, _ in due):
                return None
            now = min(due.values())
            names = tuple(name for (event, name), at in due.items() if at == now and event is Event.FINISH)
            timed_out = next((name for (event, name), at in due.items() if at == now), "")
            state = self._after(state, Action(Event.FINISH, names) if names else Action(Event.TIMEOUT, (timed_out,)))
            due = {key: at for key, at in due.items() if names or key != (Event.TIMEOUT, timed_out)}
            finished += names
        return now, finished

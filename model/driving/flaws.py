"""Recognises a run of the code that violates the property of a counterexample.

A run notices a broken invariant by itself. A deadlock or a starving gang is a claim about the future, so the code must
show that it stays that way. Once the spec's state is stuck, or has come round in a fair loop, the code gets the same
inputs many more times. A scheduler that has a timeout which the spec lacks then moves on, and is not blamed.

Either way, the violation is one in the spec's state. `unshown` decides whether the code's state has it too.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from typing import Final

from model.conform.tracking import Candidates
from model.driving.goals import Goals
from model.driving.protocol import Call
from model.driving.runs import DriverRun, EndlessViolation, FailureKind
from model.driving.unshown import unshown_cells
from model.driving.vocabulary import Vocabulary
from model.language import Machine
from model.language.terms.properties import BUILT_IN, DEADLOCK_FREE, NO_FAULT
from model.results.trace import Trace
from model.results.wording import listed_briefly
from model.semantics.liveness import demands, refutes

ROUNDS: Final = 100
"""Far more than the retries or clock ticks after which a scheduler in a test gives up."""
_LONGEST_RUN: Final = 200
"""Each input of a run costs a pass over its states, and a counterexample is much shorter."""
_MOST_REJECTED: Final = 300
"""The interpreter takes some milliseconds to judge a loop."""


class SoughtViolation:
    """The violation of the property ``name``. A loop is only looked at if it has all ``loop_actions``."""

    def __init__(self, vocabulary: Vocabulary, name: str, loop_actions: Collection[str] = ()) -> None:
        self.name = name
        self._vocabulary = vocabulary
        self._tracker = vocabulary.tracker
        self._loop_actions = frozenset(loop_actions)
        self._goals = Goals(vocabulary.tracker)
        claim = vocabulary.tracker.properties.get(name)
        self._liveness = claim if claim and claim.kind.is_liveness else None
        fairness = self._liveness.fairness if self._liveness else ()
        demanded = demands(vocabulary.machine, vocabulary.tracker.semantics.instances, fairness)
        self._fair_steps = {instance for demand in demanded for instance in demand.instances}
        self._rejected: set[frozenset[Candidates]] = set()
        """The states of each loop or standstill that has turned out to be no violation."""

    def is_shown_by(self, run: DriverRun) -> bool:
        """Whether the run has failed with this flaw, and not in another way."""
        return run.is_error_in_spec if self.name in NO_FAULT else run.fault == (FailureKind.PROPERTY, self.name)

    def judge(self, run: DriverRun) -> None:
        """After an input, end the run if it has this flaw for ever, and doubt a violation that it has not shown."""
        if not run.kind:
            self._end_if_endless(run)
        if run.fault == (FailureKind.PROPERTY, self.name):
            unshown = min(self._unshown_at_each_observation(run), key=len)
            if unshown:
                run.doubt(unshown)

    def _unshown_at_each_observation(self, run: DriverRun) -> Iterator[list[str]]:
        """A driver may report cells between the steps of a reply, and a later step may end the violation."""
        if run.ending:
            yield unshown_cells(self._vocabulary, self.name, run.records, run.ending.trace)
            return
        log = run.whole_log
        for length in range(len(run.records), len(log) + 1):
            if length == len(log) or log[length - 1].state:
                yield unshown_cells(self._vocabulary, self.name, log[:length])

    def _end_if_endless(self, run: DriverRun) -> None:
        """Make the run fail if it has reached a deadlock or a loop that violates the property, and stays there."""
        if self.name == DEADLOCK_FREE:
            if all(self._is_deadlock(state) for state, _ in run.candidates):
                self._confirm(run, len(run.exchanges), self._tracker.conform(run.records).run)
        elif self._liveness and len(run.candidates) == 1 and len(run.exchanges) <= _LONGEST_RUN:
            for first in self._loop_starts(run):
                states = frozenset(run.evidence.visited[self._pause(run, first) :])
                if states not in self._rejected and len(self._rejected) < _MOST_REJECTED:
                    lasso = self._lasso(run, first)
                    self._confirm(run, first, lasso)
                    if not run.ending:
                        self._rejected.add(states)
                    if lasso:  # the run has ended or moved on
                        return

    def _is_deadlock(self, state: int) -> bool:
        tracker = self._tracker
        return not tracker.targets(state) and not tracker.semantics.is_terminal(tracker.unpacked(state))

    def _loop_starts(self, run: DriverRun) -> Iterator[int]:
        """Yield the end of the run if it may stand still, and the first input of the longest loop that ends there."""
        waiting_since = self._waiting_since(run)
        if waiting_since is None:
            return
        ((state, _),) = run.candidates
        if all(target == state for step, target in self._tracker.targets(state).items() if step in self._fair_steps):
            yield len(run.exchanges)
        for first, pause in enumerate(run.pauses):
            if pause >= waiting_since and run.evidence.visited[pause] == run.candidates:
                calls = (call for exchange in run.exchanges[first:] for call in (exchange.input, *exchange.steps))
                actions = {action for call in calls for action in str(call[0]).split("|")}
                if self._loop_actions <= {*actions, *self._vocabulary.unobserved}:
                    yield first
                return

    def _waiting_since(self, run: DriverRun) -> int | None:
        """Return the position in the visited states since which a goal is owed, whatever hidden steps were taken."""
        if self.name not in self._goals.promised:  # it limits how often something happens
            return 0
        since: dict[tuple[int, ...], int] = {}
        for position, candidates in enumerate([self._tracker.initial, *run.evidence.visited], -1):
            cases = [self._goals.cases(self.name, state) for state, _ in candidates]
            if position < 0 or (self._liveness and self._liveness.trigger is not None):
                since = dict.fromkeys(frozenset.intersection(*(own.triggered for own in cases)), position) | since
            since = {case: at for case, at in since.items() if not any(case in own.fulfilled for own in cases)}
        return min(since.values(), default=None)

    def _pause(self, run: DriverRun, first: int) -> int:
        return run.pauses[first] if first < len(run.pauses) else len(run.evidence.visited) - 1

    def _lasso(self, run: DriverRun, first: int) -> Trace | None:
        """Return the run as a fair run of the spec that violates the property, or None if it is none."""
        assert self._liveness
        if (trace := self._tracker.conform(run.records).run) is None:
            return None
        states = [trace.initial, *(step.state for step in trace.steps)]
        returns = [position for position, state in enumerate(states) if state == trace.last]
        rounds = sum(run.evidence.visited[pause] == run.candidates for pause in run.pauses[first:])
        lasso = replace(trace, loop_start=returns[max(len(returns) - 1 - rounds, 0)])
        return None if refutes(self._tracker.semantics, self._liveness, lasso) else lasso

    def _confirm(self, run: DriverRun, first: int, trace: Trace | None) -> None:
        """End the run if it returns to its state after each round of the inputs from ``first`` on, or of its events."""
        length = len(run.exchanges)
        if trace and all(self._returns(run, run.inputs[first:length]) for _ in range(ROUNDS)):
            run.end_in(EndlessViolation(trace, first), self.name, length)

    def _returns(self, run: DriverRun, loop: Sequence[Call]) -> bool:
        before = run.candidates
        visits = len(run.evidence.visited)
        for call in loop or [offer for offer in run.offers if offer[0] not in self._vocabulary.inputs]:
            if call in run.offers:
                run.send(call)
            elif loop:
                return False
        is_same_way = set(run.evidence.visited[visits:]) <= set(run.evidence.visited[:visits])
        return not run.kind and not run.missing_element and run.candidates == before and is_same_way


def unshown_reason(run: DriverRun) -> str:
    """Say why a run of the kind UNSHOWN does not accuse the code, and what would."""
    return (
        f"the code's steps violate {run.detail} in the spec, but that rests on state which the driver does not report. "
        f"Report {listed_briefly(run.unshown)} in observed()"
    )


def other_properties(machine: Machine, name: str) -> tuple[str, ...]:
    """Return all but ``name``. A flaw often breaks several, and the first would end the run."""
    return tuple(other for other in (*(claim.name for claim in machine.properties), *BUILT_IN) if other != name)

"""Recognises a run of a scheduler's code that violates one given property: that of a counterexample in the spec.

A run notices a broken invariant by itself. A deadlock or a starving gang is a claim about the future, so the code must
show that it stays that way. For example, with the property "every gang starts":

    submit(a), timeout(a), retry(a)        the spec is back in an earlier state, and `a` still waits
    timeout(a), retry(a), 100 more times   the code comes round each time, so it violates the property

So after each input we look for a deadlock, a standstill or a fair loop in the spec's states. If there is one, the code
gets the same inputs many more times. A scheduler that has a timeout which the spec lacks then moves on, and is not
blamed.

Either way, the violation is one in the spec's state. `unshown` decides whether the code's state has it too.

The *candidates* of a run are the states that the spec may be in. ``run.evidence.visited`` has all candidates so far,
and ``run.pauses[n]`` is the position in that list at which the input n was sent.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from typing import Final

from model.conform.tracking import Candidates
from model.driving.goals import Goals
from model.driving.protocol import Call
from model.driving.runs import DriverRun, EndlessViolation, Exchange, FailureKind
from model.driving.unshown import unshown_cells
from model.driving.vocabulary import Vocabulary, actions_of
from model.language import Machine
from model.language.terms.properties import BUILT_IN, DEADLOCK_FREE, NO_FAULT
from model.results.trace import Trace
from model.results.wording import listed_briefly
from model.semantics.liveness import demands, refutes

ROUNDS: Final = 100
"""Far more than the retries or clock ticks after which a scheduler in a test gives up.

docs/specs/drivers.md states this number. The time limit is not checked during the rounds, and shrinking repeats them.
"""
_LONGEST_RUN: Final = 200
"""Each input of a run costs a pass over its states, and a counterexample is much shorter."""
_MOST_REJECTED: Final = 300
"""The interpreter takes some milliseconds to judge a loop, so we stop after so many that were no violation."""


class SoughtViolation:
    """The violation of the property ``name``. A loop is only looked at if it has all ``loop_actions``."""

    def __init__(self, vocabulary: Vocabulary, name: str, loop_actions: Collection[str] = ()) -> None:
        self.name = name
        self._vocabulary = vocabulary
        self._tracker = vocabulary.tracker
        self._loop_actions = frozenset(loop_actions)
        self._goals = Goals(self._tracker)
        declared = self._tracker.properties.get(name)  # None for a built-in property
        self._liveness = declared if declared and declared.kind.is_liveness else None
        fairness = self._liveness.fairness if self._liveness else ()
        demanded = demands(vocabulary.machine, self._tracker.semantics.instances, fairness)
        self._fair_steps = {instance for demand in demanded for instance in demand.instances}
        """The steps that a fair run cannot put off for ever."""
        self._rejected: set[frozenset[Candidates]] = set()
        """The states of each loop or standstill that has turned out to be no violation."""

    def is_shown_by(self, run: DriverRun) -> bool:
        """Whether the run has failed with this violation, and not in another way."""
        if self.name in NO_FAULT:  # a built-in property, such as that values stay in their ranges
            return run.is_error_in_spec
        return self._has_violated(run)

    def judge(self, run: DriverRun) -> None:
        """Call this after each input. It may send more inputs, and may change how the run has ended.

        The run fails if it stays in the violation for ever. It becomes UNSHOWN if the driver has reported too little.
        """
        if not run.kind:
            self._end_if_endless(run)
        if self._has_violated(run):
            unshown = min(self._unshown_at_each_observation(run), key=len)
            if unshown:
                run.mark_unshown(unshown)

    def _has_violated(self, run: DriverRun) -> bool:
        return run.fault == (FailureKind.PROPERTY, self.name)

    def _unshown_at_each_observation(self, run: DriverRun) -> Iterator[list[str]]:
        """Yield the cells that the driver has not reported, for each point at which it could have shown the violation.

        A driver may report cells between the steps of a reply, and a later step may end the violation.
        """
        if run.ending:
            yield unshown_cells(self._vocabulary, self.name, run.records, run.ending.trace)
            return
        log = run.whole_log
        for length in range(len(run.records), len(log) + 1):
            if length == len(log) or log[length - 1].state:
                yield unshown_cells(self._vocabulary, self.name, log[:length])

    # ---- finding a deadlock or a loop in the spec's states

    def _end_if_endless(self, run: DriverRun) -> None:
        """Make the run fail if it has reached a deadlock or a loop that violates the property, and stays there."""
        if self.name == DEADLOCK_FREE:
            if all(self._is_deadlock(state) for state, _ in run.candidates):
                trace = self._tracker.conform(run.records).run
                self._end_if_repeatable(run, len(run.exchanges), trace)
        elif self._liveness and len(run.candidates) == 1 and len(run.exchanges) <= _LONGEST_RUN:
            self._end_if_looping(run)

    def _is_deadlock(self, state: int) -> bool:
        tracker = self._tracker
        return not tracker.targets(state) and not tracker.semantics.is_terminal(tracker.unpacked(state))

    def _end_if_looping(self, run: DriverRun) -> None:
        visited = run.evidence.visited
        for first_input in self._loop_starts(run):
            is_standstill = first_input >= len(run.pauses)
            states = frozenset(visited[-1:] if is_standstill else visited[run.pauses[first_input] :])
            if states in self._rejected or len(self._rejected) >= _MOST_REJECTED:
                continue
            lasso = self._violating_lasso(run, first_input)
            self._end_if_repeatable(run, first_input, lasso)
            if not run.ending:
                self._rejected.add(states)
            if lasso:  # the repetitions have ended the run, or have moved it on
                return

    def _loop_starts(self, run: DriverRun) -> Iterator[int]:
        """Yield the end of the run if it may stand still, and the first input of the longest loop that ends there."""
        waiting_since = self._waiting_since(run)
        if waiting_since is None:
            return
        ((state, _),) = run.candidates
        fair_targets = (target for step, target in self._tracker.targets(state).items() if step in self._fair_steps)
        if all(target == state for target in fair_targets):
            yield len(run.exchanges)
        for first_input, pause in enumerate(run.pauses):
            if pause >= waiting_since and run.evidence.visited[pause] == run.candidates:
                if self._has_loop_actions(run.exchanges[first_input:]):
                    yield first_input
                return

    def _has_loop_actions(self, loop: Sequence[Exchange]) -> bool:
        calls = (call for exchange in loop for call in (exchange.input, *exchange.steps))
        reported = {action for call in calls for action in actions_of(call)}
        return self._loop_actions <= reported.union(self._vocabulary.unobserved)

    def _waiting_since(self, run: DriverRun) -> int | None:
        """Return the position in the visited states since which the run waits for a goal, or None if it does not.

        A *case* is a value for each parameter of the property, such as one gang. It waits if all candidates have had
        its trigger, and none has had its goal since. So the answer is right whatever unobserved steps were taken.
        """
        if self.name not in self._goals.promised:  # it has no goal, but limits how often something happens
            return 0
        has_trigger = self._liveness is not None and self._liveness.trigger is not None
        since: dict[tuple[int, ...], int] = {}
        for position, candidates in enumerate([self._tracker.initial, *run.evidence.visited], start=-1):
            in_each_state = [self._goals.cases(self.name, state) for state, _ in candidates]
            if has_trigger or position < 0:  # without a trigger, waiting begins only in the initial state
                for case in frozenset.intersection(*(cases.triggered for cases in in_each_state)):
                    since.setdefault(case, position)
            for cases in in_each_state:
                for case in cases.fulfilled:
                    since.pop(case, None)
        return min(since.values(), default=None)

    def _violating_lasso(self, run: DriverRun, first_input: int) -> Trace | None:
        """Return the spec's run that loops from ``first_input`` on, if that is fair and violates the property."""
        assert self._liveness
        trace = self._tracker.conform(run.records).run
        if trace is None:
            return None
        # The trace counts steps, and the run counts inputs. So go back over as many visits of the last state as the
        # loop has.
        states = [trace.initial, *(step.state for step in trace.steps)]
        visits = [position for position, state in enumerate(states) if state == trace.last]
        visits_in_loop = sum(run.evidence.visited[pause] == run.candidates for pause in run.pauses[first_input:])
        lasso = replace(trace, loop_start=visits[max(len(visits) - 1 - visits_in_loop, 0)])
        objection = refutes(self._tracker.semantics, self._liveness, lasso)  # why it is no counterexample
        return None if objection else lasso

    # ---- asking whether the code stays there

    def _end_if_repeatable(self, run: DriverRun, first_input: int, trace: Trace | None) -> None:
        """End the run with ``trace`` if it comes round each time that it gets the inputs from ``first_input`` on."""
        if not trace:
            return
        length = len(run.exchanges)
        loop = run.inputs[first_input:length]
        if all(self._comes_round(run, loop) for _ in range(ROUNDS)):
            run.end_in(EndlessViolation(trace, first_input), self.name, length)

    def _comes_round(self, run: DriverRun, loop: Sequence[Call]) -> bool:
        """Send the inputs of ``loop``, and return whether the run is back where it was, by way of known states.

        A standstill has no inputs. It gets each of the driver's events instead, such as a clock tick.
        """
        before = run.candidates
        known = len(run.evidence.visited)
        events = [offer for offer in run.offers if offer[0] not in self._vocabulary.inputs]
        for call in loop or events:
            if call in run.offers:
                run.send(call)
            elif loop:
                return False
        is_same_way = set(run.evidence.visited[known:]) <= set(run.evidence.visited[:known])
        return not run.kind and not run.missing_element and run.candidates == before and is_same_way


def unshown_reason(run: DriverRun) -> str:
    """Say why a run of the kind UNSHOWN does not accuse the code, and what would."""
    return (
        f"the code's steps violate {run.detail} in the spec, but the driver reports too little state to confirm that. "
        f"Report {listed_briefly(run.unshown)} in observed()"
    )


def other_properties(machine: Machine, name: str) -> tuple[str, ...]:
    """Return all properties but ``name``, to be ignored. A flaw often breaks several, and the first ends the run."""
    declared = [claim.name for claim in machine.properties]
    return tuple(other for other in (*declared, *BUILT_IN) if other != name)

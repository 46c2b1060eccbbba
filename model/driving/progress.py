"""Finds a goal of the spec that no run has reached because the scheduler kept stopping short of it.

A spec says what may happen, so a scheduler that does nothing follows it. But a goal that was not reached is no evidence
by itself: it may need a fault, an optional step or a longer test. So the scheduler must often have come to rest where
the spec has a way to the goal that begins with a step of its own, and that must have held up the test:

- The runs were at a dead end, where no input changed anything.
- Or the way needs or enables one of the driver's inputs, which never became possible.
- Or the scheduler never took any step.

A driver need not end its workloads, so a way does not count if the first step that it lacks is such an end.

For example, a spec promises that each gang is eventually replaced by real pods, and a scheduler allocates only the
first placeholder of each. Run after run comes to rest where ``allocate`` is enabled. From there the spec has the way
``allocate, replace``, and the input ``replace`` never became possible. The `Shortfall` names the goal and ``allocate``.

These words are used below:

- A *goal* is the condition of a ``sometimes``, ``eventually`` or ``leads_to`` property. The last two kinds are
  *promised*. The first is only an *example* of what can happen, and may describe a fault.
- A *rest* is a state in which the scheduler has done nothing more, although it has got each kind of event on offer.
  A *dead end* is a rest in which no input has changed anything either.
- A *way* is a run of the spec from a rest to a goal. Random walks find those, so one may be missed.
- An action is *taken* if some run had it, or if the driver would not report it.
"""

import itertools
from collections import Counter
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field
from random import Random
from typing import Final, NamedTuple

from model.conform.tracking import least_state
from model.driving.counts import RunTotals
from model.driving.endings import ends_workload
from model.driving.goals import Goals, GoalWatch
from model.driving.runs import DriverRun, Rest
from model.driving.vocabulary import Vocabulary

_OFTEN: Final = 10
"""Fewer runs may miss a goal by chance."""
_MOST_RESTS: Final = 10_000
"""Bounds the memory. The common ones occur early."""
_STARTS: Final = 20
"""Walks begin at this many of the commonest rests, so that each of those gets several."""
_WALKS: Final = 200
"""Each walk has its own order of actions. About one in five suits a goal that a timeout can spoil."""
_STEPS: Final = 10_000
"""For all walks of one search, which then takes about a second."""


class Shortfall(NamedTuple):
    """A goal that no run reached, and an action on the way to it that the scheduler left out."""

    goal: str
    action: str


class _Way(NamedTuple):
    """A run of the spec from a rest to the ``goal``."""

    goal: str
    actions: list[str]
    states: list[int]
    """Before each action, and after the last."""
    enabled: set[str]
    """The actions that may follow."""

    def count_untaken(self, taken: set[str]) -> int:
        """Return how many different actions of the way are not among those ``taken``."""
        return len(set(self.actions) - taken)


@dataclass
class _Rests:
    """Where runs have rested, and how many."""

    runs: int = 0
    places: Counter[Rest] = field(default_factory=Counter)

    def add(self, rests: Collection[Rest]) -> None:
        """Add the rests of one run."""
        if rests:
            self.runs += 1
        for rest in rests:
            if rest in self.places or len(self.places) < _MOST_RESTS:
                self.places[rest] += 1


class ProgressCheck:
    """Follows the runs of one test. Call `add` for each run, and `shortfall` at the end."""

    def __init__(self, vocabulary: Vocabulary, counts: RunTotals) -> None:
        self._vocabulary = vocabulary
        self._counts = counts
        self._goals = Goals(vocabulary.tracker)
        self._actions = [instance.action.name for instance in vocabulary.tracker.semantics.instances]
        """The name of the action of each instance."""
        self._scheduler_actions = set(self._actions) - set(vocabulary.inputs)
        """What may be steps of the scheduler. An untaken one may also be an event that the driver does not play."""

        # What `add` has learnt from the runs so far.
        self._had_choice = False
        """Whether any run had several possible inputs."""
        self._unreached = set(self._goals.names)
        self._reached_without_scheduler: set[str] = set()
        """The goals that inputs alone have reached. They say nothing for the scheduler."""
        self._awaited: Counter[str] = Counter()
        """For each promised goal, the runs that have had its trigger and not the goal."""
        self._rests = _Rests()
        self._dead_ends = _Rests()

    def add(self, run: DriverRun) -> None:
        """Learn from a run without a failure."""
        if not self._unreached:
            return
        watch = GoalWatch(self._goals, self._unreached)
        for candidates, _ in itertools.groupby(run.evidence.visited):  # skips repetitions
            watch.visit([state for state, _ in candidates])
        self._unreached -= watch.reached
        self._awaited.update(watch.awaited)
        if not self._vocabulary.unobserved:
            self._reached_without_scheduler |= self._reached_by_inputs(run)
        self._had_choice |= run.evidence.had_choice
        self._rests.add(run.evidence.rests)
        self._dead_ends.add([run.dead_end] if run.dead_end else [])

    def _reached_by_inputs(self, run: DriverRun) -> set[str]:
        """Return the goals that ``run`` reaches before the scheduler's first step."""
        watch = GoalWatch(self._goals, self._goals.names - self._unreached - self._reached_without_scheduler)
        # Without unobserved actions, each record has one entry in `visited`.
        for record, candidates in zip(run.records, run.evidence.visited, strict=True):
            if any(pattern.action in self._scheduler_actions for pattern in record.patterns):
                break
            watch.visit([state for state, _ in candidates])
        return watch.reached

    def shortfall(self) -> Shortfall | None:
        """Return what keeps the test from being a pass, if anything."""
        if not self._vocabulary.inputs and not self._had_choice:  # the driver replays one run
            return None
        missed_promises = {name for name in self._unreached if self._awaited[name] >= _OFTEN}
        missed_examples = self._unreached - self._goals.promised
        missed = missed_promises | missed_examples
        # A `sometimes` goal may describe a fault or an option. It is excused if the scheduler has achieved another.
        has_achieved = bool(self._goals.names - self._unreached - self._reached_without_scheduler)
        essential = missed_promises if has_achieved else missed
        taken = {*self._counts.covered, *self._vocabulary.unobserved}

        # Both are lazy, so the second search runs only if the first blames nothing.
        past_blocked_inputs = self._ways_past_blocked_inputs(essential, taken)
        # Even an excused goal counts at a dead end if nothing follows it: it is then how the runs should have ended.
        out_of_dead_ends = (
            way for way in self._ways_out_of_dead_ends(missed, taken) if way.goal in essential or not way.enabled
        )
        for ways in (past_blocked_inputs, out_of_dead_ends):
            # A walk may take detours, so blame the way with the fewest actions that no run took.
            for way in sorted(ways, key=lambda way: way.count_untaken(taken)):
                action = self._omitted_action(way, taken, has_achieved=has_achieved)
                if action is not None:
                    return Shortfall(way.goal, action)
        return None

    def _omitted_action(self, way: _Way, taken: set[str], *, has_achieved: bool) -> str | None:
        """Return the scheduler's action that the way lacks, or None if it waits for the environment."""
        untaken = [action for action in dict.fromkeys(way.actions) if action not in taken]
        # A wrong guess must not excuse a promise, or a test that has achieved nothing.
        may_guess = has_achieved and way.goal not in self._goals.promised
        workload_ends = set()
        for action in self._scheduler_actions.intersection(untaken):
            position = way.actions.index(action)
            before, after = way.states[position : position + 2]
            if ends_workload(self._vocabulary.tracker, before, after, may_guess=may_guess):
                workload_ends.add(action)
        if untaken and untaken[0] in workload_ends:
            return None
        # Prefer an action that no run took. Otherwise the scheduler takes the action, but not often enough.
        blameable = self._scheduler_actions - workload_ends
        return next((action for action in (*untaken, *way.actions) if action in blameable), None)

    def _ways_past_blocked_inputs(self, goals: set[str], taken: set[str]) -> Iterator[_Way]:
        """Yield ways through or to an input that never became possible, or any if the scheduler took no step."""
        blocked = set(self._vocabulary.inputs) - taken - self._counts.acceptance.declined_actions
        is_inert = taken.isdisjoint(self._scheduler_actions) and not self._counts.has_urgent
        if not blocked and not is_inert:
            return
        # A goal that the taken actions can reach has only been missed by chance.
        goals = goals - {way.goal for way in self._ways(self._rests, goals, usable=taken)}

        # First the ways that need no blocked input. One counts if its only untaken action enables such an input.
        unblocked = taken | self._scheduler_actions
        direct_ways = list(self._ways(self._rests, goals, usable=unblocked))
        for way in direct_ways:
            if is_inert or (blocked & way.enabled and way.count_untaken(taken) == 1):
                yield way

        remaining_goals = goals - {way.goal for way in direct_ways}
        for way in self._ways(self._rests, remaining_goals, usable=unblocked | blocked):
            if blocked.intersection(way.actions):
                yield way

    def _ways_out_of_dead_ends(self, goals: set[str], taken: set[str]) -> Iterator[_Way]:
        """Yield those with at most one untaken action. Several are a part of the spec that the driver leaves out."""
        # A driver with urgent actions has said which steps it expects.
        usable = taken if self._counts.has_urgent else taken | self._scheduler_actions
        # One without inputs plays the environment itself, and may have stopped doing so.
        fewest_untaken = 0 if self._vocabulary.inputs else 1
        for way in self._ways(self._dead_ends, goals, usable):
            if fewest_untaken <= way.count_untaken(taken) <= 1:
                yield way

    # ---- random walks in the spec

    def _ways(self, rests: _Rests, goals: set[str], usable: set[str]) -> Iterator[_Way]:
        """Yield ways from the commonest rests. A goal may be hundreds of steps away, too far for a complete search."""
        if rests.runs < _OFTEN or not goals:
            return
        starts = itertools.islice(self._starts(rests, usable), _STARTS)
        random = Random(0)
        steps_left = _STEPS
        for state, first_steps in itertools.islice(itertools.cycle(starts), _WALKS):
            ranks = {action: random.random() for action in sorted(usable)}
            watch = GoalWatch(self._goals, goals)
            watch.visit([state])
            actions = []
            states = [state]
            for action, target in itertools.islice(self._walk(state, first_steps, ranks), steps_left):
                actions.append(action)
                states.append(target)
                watch.visit([target])
                if watch.reached:
                    enabled = {self._actions[instance] for instance in self._vocabulary.tracker.targets(target)}
                    promised = watch.reached & self._goals.promised
                    yield _Way(min(promised or watch.reached), actions, states, enabled)
                    break
            steps_left -= len(actions)

    def _starts(self, rests: _Rests, usable: set[str]) -> Iterator[tuple[int, frozenset[int]]]:
        """Yield the state of each rest that a way can leave, with the instances that may begin that way.

        Those are the scheduler's enabled steps, and inputs such as the start of a cycle in which it did nothing.
        """
        for rest, _ in rests.places.most_common():
            actions = usable & (self._scheduler_actions | rest.without_effect)
            instances = self._vocabulary.instances(tuple(sorted(actions)))
            first_steps = self._vocabulary.tracker.enabled(rest.candidates, instances)
            if first_steps:
                yield least_state(rest.candidates), first_steps

    def _walk(self, state: int, first: frozenset[int], ranks: dict[str, float]) -> Iterator[tuple[str, int]]:
        """Yield each action with its target. Always take the action of the lowest rank that leads to a new state."""
        usable = self._vocabulary.instances(tuple(ranks))
        allowed = first
        seen = {state}
        while True:
            targets = self._vocabulary.tracker.targets(state)
            choices = sorted(instance for instance in targets if instance in allowed and targets[instance] not in seen)
            if not choices:
                return
            chosen = min(choices, key=lambda instance: ranks[self._actions[instance]])
            state = targets[chosen]
            seen.add(state)
            allowed = usable
            yield self._actions[chosen], state

"""Steers runs to what has not been tested: an action that was hardly taken, or an input in a new situation.

Random inputs seldom get far. For example, ``timeout(app2)`` needs a gang that holds only some of its slots. So we look
in the spec for a path to that step, which is a *plan*:

    submit(app1)  allocate(app1, ..)  allocate(app1, ..)  submit(app2)  allocate(app2, ..)  timeout(app2)

Only the two ``submit`` and the ``timeout`` are *inputs*, which we can send. The others are the scheduler's own steps,
and it may take different ones. So the plan is renewed after each reply. A reply that brings the goal no closer is a
*setback*, and `Setbacks` leaves the steps that keep causing those out of later plans.

These words are used below:

- The *situation* of a gang or a node is the values of its own cells, roughly. A *key* is a number that stands for an
  action in the situation of its first argument, such as "timeout of a gang that holds some slots". See `situations`.
- A *goal* is an action that was seldom taken, or an input whose key was seldom sent. A key is *settled* if it is no
  goal any more.
- In *round* n, each key is to be sent n times. The next round begins when no goal is in reach of the initial state.
- An *event* is an input that is no action of the spec, such as a clock tick. No plan has events. Where a plan begins
  with a step of the scheduler, we send the event that has most often caused that step.
- An *instance* is an action with its arguments, as a number. ``vocabulary.calls`` has those that are inputs.

Steering only chooses among the inputs that the spec enables. A mistake here makes a test weaker, but never wrong.
"""

import functools
import itertools
from collections import Counter
from collections.abc import Generator, Iterator
from random import Random
from typing import Final

from model.conform.tracking import Candidates
from model.driving.counts import RunTotals
from model.driving.planning import Mask, Planner, PlanQuery, PlanStep
from model.driving.protocol import Call
from model.driving.runs import DriverRun
from model.driving.setbacks import Setbacks
from model.driving.situations import Situations
from model.driving.vocabulary import Vocabulary, actions_of

_RUN_LENGTH: Final = 100
"""The most steps of planning in one run. A plan that is renewed again and again must not use up the test."""
_WORK_PER_INPUT: Final = 30_000
"""With this allowance, planning takes about as long as a fast driver does."""
_OVERDRAFT: Final = 20_000_000
"""A run that has begun may exceed the allowance by this much, because its goal may be several searches away."""
_MOST_KEYS: Final = 200_000
"""Bounds the memory. A spec with so many situations gives random inputs enough that is new."""
_TIMES_TAKEN: Final = 2
"""An action that was taken less often for each round is a goal."""
_ACTIONS_FIRST_CHANCE: Final = 0.5
"""The share of the steered runs that begin with the seldom taken actions, so that neither kind of goal starves."""
_WAITING_CHANCE: Final = 0.5
"""A missing step may need time to pass, or may never come. So we wait for it only in this share of the cases."""
_UNSEEN_EFFECT: Final = 0.1
"""An event that has never caused an action counts as if it had done so this often, and so keeps a small chance."""
_CACHED_MASKS: Final = 100
"""A test asks for only a few combinations of actions, again and again."""


class _EventEffects:
    """Learns which of the driver's events cause which steps of the scheduler."""

    def __init__(self) -> None:
        self._times_sent: Counter[object] = Counter()
        self._times_followed: Counter[tuple[object, str | None]] = Counter()
        """By the names of an event and of an action. None stands for any action."""

    def add(self, event: Call, actions: list[str]) -> None:
        """Count an event, whose reply had these actions."""
        self._times_sent[event[0]] += 1
        self._times_followed.update((event[0], action) for action in actions)
        if actions:
            self._times_followed[event[0], None] += 1

    def chance(self, event: Call, action: str | None) -> float:
        """Estimate how likely the event is to cause ``action``, or with None any action."""
        return (self._times_followed[event[0], action] + _UNSEEN_EFFECT) / (self._times_sent[event[0]] + 1)


class Steering:
    """Learns from all runs, and chooses the inputs of some. Round n tests each situation n times."""

    def __init__(self, vocabulary: Vocabulary, situations: Situations, counts: RunTotals, random: Random) -> None:
        self._vocabulary = vocabulary
        self._random = random
        self._situations = situations
        self._counts = counts
        self._planner = Planner(vocabulary, self._situations, random.getrandbits(32))
        self._actions = [instance.action.name for instance in vocabulary.tracker.semantics.instances]
        """The name of the action of each instance."""
        self._action_names = tuple(dict.fromkeys(self._actions))
        self._mask = functools.lru_cache(_CACHED_MASKS)(self._mask_of)
        self._sent: Counter[int] = Counter()
        """How often each key was sent."""
        self._settled: set[int] = set()
        """Those that are no goals in this round, because they were sent often enough or seem out of reach."""
        self._setbacks = Setbacks()
        self._event_effects = _EventEffects()
        self._resting_phases: set[int] = set()
        """The values of variables such as a loop's phase that were seen after a reply. Only then can an input come."""
        self._is_overdue = False
        """Whether the latest reply has lacked a step of the plan."""

    @property
    def round(self) -> int:
        """A new round begins when nothing is left to test in this one."""
        return self._setbacks.round

    @property
    def can_plan(self) -> bool:
        """Whether the searches are within their allowance, and the memory of situations is not full."""
        return self._allowance > 0 and len(self._sent) < _MOST_KEYS

    @property
    def _allowance(self) -> int:
        """The work that planning may still do. Each input of the test earns some."""
        return _WORK_PER_INPUT * self._counts.inputs - self._planner.work

    def learn_from(self, run: DriverRun, before: Candidates, call: Call, *, is_declined: bool) -> None:
        """Learn from the latest input of any run, steered or not. It was sent in the states ``before``."""
        keys = self._situations.keys(call, before)
        if len(self._sent) < _MOST_KEYS:
            for key in keys:
                self._sent[key] += 1
                if self._sent[key] >= self.round:
                    self._settled.add(key)
        if is_declined:
            self._setbacks.miss_on_the_way(keys[-1])  # without a subject, a plan has the key of the scalars
            self._setbacks.add(str(call[0]))
            return
        self._resting_phases.update(self._situations.summary(run.candidates).phases)
        actions = _reported(run)
        has_new_action = any(0 < self._times_taken(action, run) <= actions.count(action) for action in actions)
        if has_new_action:  # plans may now use it, and get further
            self._setbacks.forgive_actions()
        if call[0] not in self._vocabulary.inputs:
            self._event_effects.add(call, actions)

    def inputs(self, run: DriverRun) -> Iterator[Call]:
        """Yield inputs until no goal is in reach. The caller sends each, and calls `learn_from`, before the next."""
        seeks_actions = self._random.random() < _ACTIONS_FIRST_CHANCE
        plan: list[PlanStep] = []
        for _ in range(_RUN_LENGTH):
            if not run.offers or self._allowance < -_OVERDRAFT:
                return
            rare_actions = self._rare_actions(run) if seeks_actions else ()
            untested = [] if rare_actions else self._untested_offers(run)
            if untested:  # a goal is on offer, so it needs no plan
                plan = []
                yield self._random.choice(untested)
                continue

            plan = self._renewed(plan, run, rare_actions)
            if plan:
                plan = yield from self._take_step(plan, run)
            elif rare_actions:  # none of them is in reach, so turn to the keys
                seeks_actions = False
            else:
                if not run.exchanges:  # nothing is in reach of the initial state
                    self._begin_round()
                return

    def _take_step(self, plan: list[PlanStep], run: DriverRun) -> Generator[Call, None, list[PlanStep]]:
        """Yield the input for the first step of ``plan``. Return the plan, or an empty one if it is done or void."""
        event = self._waiting_event(run)
        if event:
            yield event
            has_moved = self._position(plan, run, self._possible_steps(run)) != 0
            if has_moved:
                return []
        yield self._next_input(plan, run)
        self._forgive_taken_steps(plan, run)
        return [] if self._is_done(plan, run) else plan

    def _renewed(self, old: list[PlanStep], run: DriverRun, rare: tuple[str, ...]) -> list[PlanStep]:
        """Return the rest of the plan if the run is still on it, or else a new plan."""
        first = self._possible_steps(run)
        new = old[self._position(old, run, first) :]
        if not new or any(step.key in self._setbacks.avoided for step in new):
            new = self._search(run, first, rare)
        is_closer = 0 < len(new) < len(old)
        if old and not is_closer:
            self._blame_setback(old, run)
        return new

    def _position(self, plan: list[PlanStep], run: DriverRun, possible: Mask) -> int:
        """Return the position of the last step that can come next, or the plan's length if the run has left it."""
        states = {state for state, _ in run.candidates}
        positions = (at for at, step in enumerate(plan) if step.state in states and possible[step.instance])
        return max(positions, default=len(plan))

    def _waiting_event(self, run: DriverRun) -> Call | None:
        """At times, return an event after a reply that lacked a step. That step may need time to pass."""
        events = self._offered_events(run) if self._is_overdue else []
        self._is_overdue = False
        return self._random.choice(events) if events and self._random.random() < _WAITING_CHANCE else None

    def _is_done(self, plan: list[PlanStep], run: DriverRun) -> bool:
        """Whether the goal was the latest input, or is in its reply."""
        if self._is_input(plan[-1]):
            return len(plan) == 1
        return self._actions[plan[-1].instance] in _reported(run)

    def _search(self, run: DriverRun, first: Mask, rare: tuple[str, ...]) -> list[PlanStep]:
        """Return a plan for one of the ``rare`` actions, or without those for an input whose key is not settled.

        It relies only on actions that the scheduler has been seen to take. It is empty if none was found.
        """
        vocabulary = self._vocabulary
        seen = tuple(action for action in self._action_names if self._times_taken(action, run))
        query = PlanQuery(
            sources={state for state, _ in run.candidates},
            first=first,
            usable=self._mask((*vocabulary.inputs, *vocabulary.unobserved, *seen)),
            wanted=self._mask(rare or vocabulary.inputs),
            settled=() if rare else self._settled,
            avoided=self._setbacks.avoided,
            urgent=self._mask(vocabulary.urgent),
            resting_phases=self._resting_phases,
        )
        plan = self._planner.plan(query)
        if not plan:
            self._setbacks.add_failed_search(rare)
        return plan

    def _possible_steps(self, run: DriverRun) -> Mask:
        """Return the inputs on offer. If there is an event, it may also cause any step of the scheduler."""
        offers = set(run.offers)
        possible = self._planner.mask([instance for instance, call in self._vocabulary.calls.items() if call in offers])
        return possible | ~self._mask(self._vocabulary.inputs) if self._offered_events(run) else possible

    def _next_input(self, plan: list[PlanStep], run: DriverRun) -> Call:
        """Return the plan's first step if it is an input, and otherwise an event that may cause that step."""
        if call := self._vocabulary.calls.get(plan[0].instance):
            return call
        action = self._actions[self._expected(plan)[0].instance]
        effect = action if self._times_taken(action, run) else None  # for an unseen action, any effect is promising
        events = self._offered_events(run)
        chances = [self._event_effects.chance(event, effect) for event in events]
        return self._random.choices(events, chances)[0]

    def _expected(self, plan: list[PlanStep]) -> list[PlanStep]:
        """Return the scheduler's steps in the next reply. Those that the driver reports come first."""
        after_input = plan[1:] if self._is_input(plan[0]) else plan
        reply = itertools.takewhile(lambda step: not self._is_input(step), after_input)
        return sorted(reply, key=self._is_unobserved)

    def _is_input(self, step: PlanStep) -> bool:
        return step.instance in self._vocabulary.calls

    def _is_unobserved(self, step: PlanStep) -> bool:
        return self._actions[step.instance] in self._vocabulary.unobserved

    def _blame_setback(self, plan: list[PlanStep], run: DriverRun) -> None:
        """The latest reply has not brought the goal closer. Blame the first step that failed, or else the goal."""
        reported = _reported(run)
        missing = next((step for step in self._expected(plan) if self._actions[step.instance] not in reported), None)
        next_input = next(filter(self._is_input, plan[1:-1]), None)
        goal = plan[-1]
        # An unobserved step is never reported. It is to blame only if the plan begins with it.
        if missing is not None and (missing is plan[0] or not self._is_unobserved(missing)):
            self._setbacks.miss_on_the_way(missing.key)
            self._is_overdue = True
        elif next_input is not None and not self._is_offered(next_input, run):
            self._setbacks.miss_on_the_way(next_input.key)
        else:
            is_given_up = self._setbacks.miss(goal.key)
            if is_given_up:
                self._settled.add(goal.key)
        self._setbacks.add(self._actions[goal.instance])

    def _is_offered(self, step: PlanStep, run: DriverRun) -> bool:
        """Whether the input is on offer in its planned situation. One without a subject fits any situation."""
        call = self._vocabulary.calls[step.instance]
        if not self._situations.has_subject(call):
            return True
        return call in run.offers and step.key == self._situations.key(call, run.candidates)

    def _forgive_taken_steps(self, plan: list[PlanStep], run: DriverRun) -> None:
        """Forget the earlier misses of each planned step that the latest reply has."""
        reported = _reported(run)
        for step in self._expected(plan):
            if self._actions[step.instance] in reported:
                self._setbacks.forgive_step(step.key)

    def _begin_round(self) -> None:
        self._setbacks.begin_round()
        self._settled = {key for key, count in self._sent.items() if count >= self.round}

    def _rare_actions(self, run: DriverRun) -> tuple[str, ...]:
        """Return the actions that are goals, because they were seldom taken and are not given up."""
        return tuple(
            action
            for action in self._action_names
            if action not in self._vocabulary.unobserved
            and self._times_taken(action, run) < _TIMES_TAKEN * self.round
            and not self._setbacks.is_given_up(action)
        )

    def _untested_offers(self, run: DriverRun) -> list[Call]:
        """Return the offers that are new in this situation. Events come first, because no plan leads to them."""
        untested = [call for call in run.offers if self._times_sent(call, run) < self.round]
        return [call for call in untested if call[0] not in self._vocabulary.inputs] or untested

    def _times_sent(self, call: Call, run: DriverRun) -> int:
        return min(self._sent[key] for key in self._situations.keys(call, run.candidates))

    def _offered_events(self, run: DriverRun) -> list[Call]:
        return [call for call in run.offers if call[0] not in self._vocabulary.inputs]

    def _times_taken(self, action: str, run: DriverRun) -> int:
        return self._counts.covered[action] + run.evidence.covered[action]

    def _mask_of(self, actions: tuple[str, ...]) -> Mask:
        return self._planner.mask(self._vocabulary.instances(actions))


def _reported(run: DriverRun) -> list[str]:
    """Return the actions in the latest reply, with both alternatives of ``a|b``."""
    steps = run.exchanges[-1].steps if run.exchanges else []
    return [action for step in steps for action in actions_of(step)]

"""Which offered action a run takes. A strategy only makes a bad run likely to be found early, and decides nothing.

A strategy is a sequence of phases. Each phase chooses actions until it returns None, and then the next one takes over.
"""

import heapq
import itertools
from collections.abc import Callable, Collection, Hashable, Iterable, Mapping, Sequence
from dataclasses import replace
from fractions import Fraction
from random import Random

from gangproof.analysis.reductions import MAX_EXPLORED_GANGS
from reference.dynamics import Action, Event, State

Phase = Callable[[State, Sequence[Action]], Action | None]
Order = Callable[[list[str]], list[str]]
"""Returns the workloads that finish next, out of those that are sure to."""
_IMMEDIATE = (Event.CREATE, Event.RETRY, Event.CYCLE, Event.OBSERVE)


def in_turn(*phases: Phase) -> Phase:
    """Return a strategy for one run."""
    todo = list(phases)

    def choose(state: State, actions: Sequence[Action]) -> Action | None:
        while todo:
            if action := todo[0](state, actions):
                return action
            todo.pop(0)
        return None

    return choose


def default(state: State, actions: Sequence[Action]) -> Action | None:
    """Take the likeliest action, but no timeout that a gang would suffer from."""
    return next((each for each in actions[:1] if each.is_certain or each.event is not Event.TIMEOUT), None)


def settle(state: State, actions: Sequence[Action]) -> Action | None:
    """Let the controllers and the scheduler run until nothing changes."""
    return next((each for each in actions[:1] if each.event in _IMMEDIATE), None)


def create_in_turns() -> Phase:
    """Let the controllers that race for a ResourceQuota create one pod each, again and again."""
    turns = itertools.count()

    def choose(state: State, actions: Sequence[Action]) -> Action | None:
        racing = [each for each in actions if each.event is Event.CREATE and each.subjects]
        retries = (each for each in actions[:1] if each.event is Event.RETRY)
        return racing[next(turns) % len(racing)] if racing else next(retries, None)

    return choose


def drain(staying: Collection[str] = ()) -> Phase:
    """Let all work finish that is sure to, before the scheduler runs."""

    def choose(state: State, actions: Sequence[Action]) -> Action | None:
        names = tuple(name for name in _finishing(actions) if name not in staying)
        return Action(Event.FINISH, names) if names else None

    return choose


def submit(gangs: Sequence[str]) -> Phase:
    """Submit the workloads of those gangs that are absent, in order."""

    def choose(state: State, actions: Sequence[Action]) -> Action | None:
        if not any(each.event is Event.ARRIVE for each in actions):
            return None
        homes = {gang.name: name for name, own in state.absent.items() for gang in own}
        names = tuple(dict.fromkeys(homes[gang] for gang in gangs if gang in homes))
        return Action(Event.ARRIVE, names) if names else None

    return choose


def waves(*groups: Sequence[str]) -> Phase:
    """Submit groups of gangs, and let the scheduler run after each."""
    return in_turn(*(phase for gangs in groups for phase in (submit(gangs), settle)))


def place(counts: Mapping[tuple[str, str], int], *, takes_turns: bool = True) -> Phase:
    """Place this many pods of each gang and task group out of turn, as far as the scheduler places them singly."""
    done: set[Hashable] = set()

    def choose(state: State, actions: Sequence[Action]) -> Action | None:
        for each in actions:
            if each.event is Event.ENQUEUE and Event.ENQUEUE not in done:
                done.add(Event.ENQUEUE)
                return each
            if each.event is Event.BIND and each.pods and Event.BIND not in done:
                done.add(Event.BIND)
                offered = {other.pods[0] for other in actions if other.event is Event.BIND and other.pods}
                requests = _requests({pod: n for pod, n in counts.items() if pod in offered}, takes_turns)
                return replace(each, pods=requests) if requests else None
            if each.event is Event.BIND and each.subjects and each.subjects not in done:
                done.add(each.subjects)
                own = {gang.name for gang in state.members[each.subjects[0]][0]}
                if count := sum(n for (gang, _), n in counts.items() if gang in own):
                    return replace(each, count=count)
        return None

    return in_turn(create_in_turns(), choose)


def finish(order: Order, *, is_gradual: bool = False, until_rest: bool = False) -> Phase:
    """Let the work finish in this order. Absent workloads come only when nothing else is sure to happen."""

    def choose(state: State, actions: Sequence[Action]) -> Action | None:
        if (action := settle(state, actions)) or state.ending:
            return action or actions[0]
        if names := tuple(order(_finishing(actions))):
            gradual = (each for each in actions if each.event is Event.POD_END and each.subjects == names)
            return next(gradual if is_gradual else iter(()), Action(Event.FINISH, names))
        if until_rest:
            return next((each for each in actions if each.event is Event.TIMEOUT and each.is_certain), None)
        return default(state, actions)

    return choose


def together(names: list[str]) -> list[str]:
    """All work ends at once, in rounds."""
    return names


def oldest_first(names: list[str]) -> list[str]:
    """Workloads end one after the other, or a third at a time if there are many."""
    return names[: len(names) // 3 if len(names) > MAX_EXPLORED_GANGS else 1]


def newest_first(names: list[str]) -> list[str]:
    """The same, from the other end."""
    return oldest_first(names[::-1])


def shuffled(seed: int, last: Collection[str] = ()) -> Order:
    """Return a random order in which the workloads in ``last`` end only when no others can."""
    random = Random(seed)
    return lambda names: oldest_first(random.sample(own := [n for n in names if n not in last] or names, len(own)))


def one_at_a_time(seed: int) -> Order:
    """Return a random order in which the scheduler runs after each workload."""
    random = Random(seed)
    return lambda names: [random.choice(sorted(names))] if names else []


def _finishing(actions: Iterable[Action]) -> list[str]:
    certain = (each for each in actions if each.event is Event.FINISH and each.is_certain)
    return list(dict.fromkeys(name for each in certain for name in each.subjects))


def _requests(counts: Mapping[tuple[str, str], int], takes_turns: bool) -> tuple[tuple[str, str], ...]:
    """Return the requests gang by gang, or so that all gangs get the same share of their pods at any time."""
    lines: dict[str, list[tuple[str, str]]] = {}
    for pod, count in counts.items():
        lines.setdefault(pod[0], []).extend([pod] * count)
    shares = ([(Fraction(i, len(line)) * takes_turns, pod) for i, pod in enumerate(line)] for line in lines.values())
    return tuple(pod for _, pod in heapq.merge(*shares, key=lambda each: each[0]))

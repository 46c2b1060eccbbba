"""The released orders of requests that often leave gangs stuck."""

from __future__ import annotations

import heapq
import random
from collections.abc import Iterator, Mapping, Sequence
from fractions import Fraction
from typing import Final

from gangproof._aliases.retired.allocations import Allocations, Move
from gangproof.analysis.verification.budget import Budget
from gangproof.analysis.verification.results import Event

SHUFFLES: Final = 8
Requests = list[tuple[str, int]]
"""Gang and task group index of each pod, in the order in which they are requested."""


def play(state: Allocations, requests: Requests, budget: Budget) -> None:
    """Finish the snapshot's running work, make the requests, and then let every gang finish that can."""
    budget.spend()
    state.rewind(next((i for i, move in enumerate(state.moves) if move.event is not Event.FINISH), len(state.moves)))
    for name in [name for name in state.active() if state.can_finish(name)]:
        state.apply(Move(Event.FINISH, name))
    for name, group in requests:
        if move := state.request(name, group):
            state.apply(move)
    while not state.is_stuck():
        stuck, moves = set[str](), -1  # a gang that finds no room waits until the others are done
        while moves < len(state.moves):
            moves = len(state.moves)
            for name in [name for name in state.active() if name not in stuck]:
                if state.can_finish(name):
                    state.apply(Move(Event.FINISH, name))
                elif move := next(state.requests(name), None):
                    state.apply(move)
                else:
                    stuck.add(name)


def greedy(state: Allocations, gangs: Sequence[str]) -> Iterator[Requests]:
    """Yield orders in which the first 2, 3, 4, 6, ... gangs each request all but one pod."""
    size = 2
    while True:
        for reverse in (False, True):
            lines = [pods_of(state, name, reverse)[:-1] for name in gangs[:size]]
            yield [pod for line in lines for pod in line]
            shares = ([(Fraction(i, len(line)), pod) for i, pod in enumerate(line)] for line in lines)
            yield [pod for _, pod in heapq.merge(*shares)]
        if size >= len(gangs):
            return
        size += size // 2


def pods_of(state: Allocations, name: str, reverse: bool = False) -> Requests:
    """Return the requests for a gang's minimum, smallest pods first."""
    groups = state.apps[name].task_groups
    order = sorted(range(len(groups)), key=lambda index: sum(groups[index].pod_resource.values()), reverse=reverse)
    return [(name, index) for index in order for _ in range(groups[index].min_member)]


def towards(counts: Mapping[tuple[str, int], int]) -> Iterator[Requests]:
    """Yield several orders that request these numbers of pods."""
    requests = [pod for pod, count in counts.items() for _ in range(count)]
    yield requests
    yield requests[::-1]
    shuffler = random.Random(0)
    for _ in range(SHUFFLES):
        yield shuffler.sample(requests, len(requests))

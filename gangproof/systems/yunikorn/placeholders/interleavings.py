"""Explores the transition model with one request at a time, because the shim creates placeholders in no fixed order."""

from __future__ import annotations

from collections.abc import Collection, Hashable, Iterator
from dataclasses import replace

from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.parts import Part
from gangproof.analysis.verification.runs import MAX_EXPLORED_GANGS, TOO_LARGE, Runs
from gangproof.systems.yunikorn.placeholders.witnesses import Witnesses
from reference.cluster import GangStyle
from reference.dynamics import Action, Event, State


class Interleavings:
    """A search that later questions continue. The ``rejected`` gangs never ask for a node."""

    def __init__(self, analysis: Analysis, witnesses: Witnesses, rejected: Collection[str], *, evicts: bool) -> None:
        self._model, self._witnesses, self._rejected, self._evicts = analysis.model, witnesses, rejected, evicts
        self._parts = sorted(analysis.parts(witnesses.first), key=lambda part: -len(part.workloads))
        self._stack: list[tuple[Part, State]] = []
        self._seen: set[Hashable] = set()
        self._found: list[State] = []

    def states(self, budget: Budget) -> Iterator[State]:
        """Yield the states after an eviction, and those in which no workload that has pods can go on.

        In the latter, the gangs that find no room for their first pod have arrived too. Raises Exhausted.
        """
        runs, count = Runs(self._model, budget), 0
        while count < len(self._found) or self._stack or self._parts:
            if count < len(self._found):
                yield self._found[count]
                count += 1
            elif self._stack:
                self._expand(runs)
            else:
                self._stack.append((self._parts[-1], self._start(runs, self._parts[-1])))
                self._parts.pop()

    def _start(self, runs: Runs, part: Part) -> State:
        state = self._witnesses.freed(self._witnesses.first)
        ending = self._witnesses.endings(state)
        if len(part.gangs) + len(part.workloads.intersection(ending)) > MAX_EXPLORED_GANGS:
            raise Exhausted(TOO_LARGE)
        others = tuple(name for name in ending if name not in part.workloads)
        return runs.step(state, Action(Event.FINISH, others)) if others else state

    def _expand(self, runs: Runs) -> None:
        """The search changes only after the last step, so that it can go on if the budget ends here."""
        part, state = self._stack[-1]
        after = [runs.step(state, Action(Event.FINISH, (name,))) for name in self._witnesses.endings(state)]
        is_stuck, refused, found = not after, list[str](), list[State]()
        for name in self._asking(part, state):
            asking = self._model.controllers.create(runs.submit(state, [name]))
            gang, count = asking.gangs[name], len(after)
            for request in (((name, group),) for group in gang.waiting):
                if (bound := runs.step(asking, Action(Event.BIND, pods=request))).gangs[name].pods != gang.pods:
                    after.append(bound)
                elif self._evicts:
                    evicted = runs.step(asking, Action(Event.EVICT, pods=request))
                    found += [evicted] * (evicted.evictions != asking.evictions)
            if len(after) == count:
                refused.append(name)
            elif asking.pods_of(gang.workload):
                is_stuck = False
        after += (each.changed() for each in found)
        if is_stuck:
            found.append(runs.submit(state, refused))
            hard = (t for t in self._model.timers(state) if state.gangs[t.gang].definition.style is GangStyle.HARD)
            after += (self._model.expire(state, timer) for timer in hard)
        self._stack.pop()
        self._found += found
        for each in after:
            if (key := _key(part, each)) not in self._seen:
                self._seen.add(key)
                self._stack.append((part, replace(each, causes={})))

    def _asking(self, part: Part, state: State) -> list[str]:
        gangs = (*state.gangs.values(), *(gang for own in state.absent.values() for gang in own))
        lacking = (g for g in gangs if g.workload in part.workloads and (g.waiting or g.uncreated))
        return [gang.name for gang in lacking if gang.name not in self._rejected]


def _key(part: Part, state: State) -> Hashable:
    """A single request is served whatever the order of arrival."""
    gangs = frozenset(gang.key for gang in state.gangs.values())
    return id(part), gangs, frozenset(state.others), frozenset(state.absent), frozenset(state.failed), state.running

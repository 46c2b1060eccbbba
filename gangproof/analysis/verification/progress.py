"""Deadlock and starvation under a scheduler that tries a whole gang at a time: Volcano and kube-scheduler."""

from __future__ import annotations

import itertools
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import cached_property
from typing import Final

from gangproof.analysis.jobs import needs_minimum
from gangproof.analysis.verification.bounds import Claim, Room
from gangproof.analysis.verification.budget import Exhausted
from gangproof.analysis.verification.inventory import listed, prefixed
from gangproof.analysis.verification.results import Event, Question, Result, Verdict, Violation
from gangproof.analysis.verification.rules import Rules
from gangproof.analysis.verification.runs import Runs, State
from reference.cluster import Reason

MAX_ORDERS: Final = 12
"""How many gangs are each tried as the first to arrive."""


class Progress:
    """Rules out gangs by counting, and runs the scheduler on the rest."""

    def __init__(self, rules: Rules, runs: Runs) -> None:
        self._rules, self._runs, self._now = rules, runs, runs.inventory
        self._alone: dict[str, bool] = {}

    def never_starts(self) -> Result:
        """Decide whether a gang can be left waiting with nothing left to finish. Raises Exhausted."""
        question, (blocked, suspects) = Question.NEVER_STARTS, self._suspects
        if not suspects:
            return Result(question, Verdict.HOLDS, "each waiting gang fits once the running work has finished")
        found: list[Violation] = []
        try:
            for state in self._likely_states(blocked, suspects):
                if state.stuck.keys() - {name for each in found for name in each.reasons}:
                    found = [each for each in found if each.reasons.keys() - state.stuck.keys()]
                    found.append(self._starvation(state))
                    if len(state.stuck) == len(suspects):
                        break
        except Exhausted:
            if not found:
                raise
        if not found and (last := next((each for each in self._other_states(suspects) if each.stuck), None)):
            found.append(self._starvation(last))
        # The runs drop a gang whose pods are evicted, which must not hide that it could never have started.
        for name in (name for name in self._now.holders if not found and not self._starts_alone(name)):
            found.append(self._starvation_alone(name))
        if found:
            return Result.violated(question, *found)
        return Result(question, Verdict.HOLDS, "every order of arrival and completion was tried")

    def never_admitted(self) -> Result:
        """Decide whether a gang without pods is refused even on the empty cluster. Raises Exhausted."""
        names = sorted(self._rules.not_admitted(self._now.uncreated, ()))
        refused = {n: Reason.of(why) for n in names if (why := self._runs.alone(self._now, n).pending.get(n))}
        if not refused:
            return Result(Question.NEVER_STARTS, Verdict.HOLDS, "gangs without pods were checked for admission only")
        text = f"{listed(refused, 'is', 'are')} not enqueued even on the empty cluster"
        return Result.violated(Question.NEVER_STARTS, self._now.violation(text, refused))

    def deadlock(self) -> Result:
        """Decide whether partly placed gangs can block each other. Raises Exhausted."""
        question, now = Question.DEADLOCK, self._now
        if self._rules.is_atomic and sum(name in now.pods or not self._is_atomic(name) for name in now.waiting) < 2:
            return Result(question, Verdict.HOLDS, "the scheduler binds a gang's minimum all at once", by_design=True)
        blocked, suspects = self._suspects
        if sum(name in now.pods or not self._is_atomic(name) for name in suspects) < 2:
            return Result(question, Verdict.HOLDS, "at most one gang can stay partly placed")
        first = self._runs.play([()], drained=True)
        for state in itertools.chain(first, self._likely_states(blocked, suspects), self._other_states(suspects)):
            now, stuck = state.now, state.stuck
            if stuck and len(now.holders) > 1 and any(self._grows_alone(state, name) for name in now.holders):
                held = {name: f"holds {len(now.pods[name])} of {now.gangs[name].minimum} pods" for name in now.holders}
                reasons = {name: prefixed(text, stuck[name]) for name, text in held.items()}
                already = all(step.event is Event.FINISH for step in state.steps)
                text = f"{listed(reasons)} {'are deadlocked' if already else 'can deadlock'}, each holding a part"
                return Result.violated(question, now.violation(text, reasons, state.steps, in_snapshot=already))
        return Result(question, Verdict.HOLDS, "every order of arrival and completion was tried")

    def _is_atomic(self, name: str) -> bool:
        gang = self._now.gangs[name]
        return self._rules.is_atomic and (gang.definition.is_gang or not needs_minimum(gang))

    def _grows_alone(self, state: State, name: str) -> bool:
        return len(self._runs.alone(state.now, name).now.pods.get(name, ())) > len(state.now.pods[name])

    def _starvation(self, state: State) -> Violation:
        text = f"{listed(state.stuck)} can wait forever, even after all other work has finished"
        return self._now.violation(text, state.stuck, state.steps)

    def _starvation_alone(self, name: str) -> Violation:
        reason = Reason.of(self._runs.alone(self._now, name).pending[name])
        return self._now.violation(f"{name} does not start even after all other work has finished", {name: reason})

    def _likely_states(self, blocked: Sequence[str], suspects: Sequence[str]) -> Iterator[State]:
        yield from self._runs.play([suspects], drained=True)
        if blocked and blocked != suspects:
            yield from self._runs.play([blocked, suspects], drained=True)
        if self._now.coming:
            yield from self._runs.play([self._now.coming, suspects], drained=True)

    def _other_states(self, suspects: Sequence[str]) -> Iterator[State]:
        for name in [name for name in suspects if name in self._runs.initial.absent][:MAX_ORDERS]:
            yield from self._runs.play([[name], suspects], drained=True)
        yield from self._runs.explore()

    @cached_property
    def _suspects(self) -> tuple[list[str], list[str]]:
        """The gangs that may find no room in a final state, and all gangs that may wait in one.

        A gang that is admitted and placed whichever of the suspects wait is no suspect. Removing it may clear others.
        """
        rules, room = self._rules, Room(self._now)
        claims = [self._claim(room, name) for name in self._now.waiting]
        piecemeal = {each.name for each in claims if not self._is_atomic(each.name) or rules.may_reserve(each.name)}
        while True:
            rivals = [each for each in claims if each.name in piecemeal]
            rivals += [replace(each, asks=[]) for each in claims if each.bound and each.name not in piecemeal]
            blocked = rules.short_of_quota(room, claims, rivals)
            unproved = room.short_of_nodes(claims, rivals)
            for name in (each.name for each in claims if each.name not in blocked):
                if name in unproved or not rules.is_regular(self._now.left[name]):
                    is_alone = rules.is_atomic and {*(r.name for r in rivals), *self._now.coming} <= {name}
                    if not (is_alone and self._starts_alone(name)):
                        blocked.add(name)
            suspects = blocked | rules.not_admitted([c.name for c in claims if c.name not in blocked], blocked)
            if len(suspects) == len(claims):
                return [each.name for each in claims if each.name in blocked], [each.name for each in claims]
            claims = [each for each in claims if each.name in suspects]

    def _claim(self, room: Room, name: str) -> Claim:
        """With several roles, pods above the minimum of one may be placed before the minimum of another."""
        app = self._now.left[name]
        if len(app.task_groups) > 1:
            return room.claim(name)
        return room.claim(name, lambda group: max(group.min_member, app.min_members or 1))

    def _starts_alone(self, name: str) -> bool:
        if name not in self._alone:
            self._alone[name] = name not in self._runs.alone(self._now, name).now.waiting
        return self._alone[name]

"""Decides whether node reservations can keep a gang from its nodes: by counting, CP-SAT, and then every run."""

from __future__ import annotations

import itertools
from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from typing import Final

from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.bounds import Claim, Room
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.inventory import listed
from gangproof.analysis.verification.results import Question, Violation
from gangproof.analysis.verification.runs import MAX_EXPLORED_GANGS, TOO_LARGE
from gangproof.systems.yunikorn.placeholders.witnesses import Witnesses
from reference.dynamics import State

MAX_PERMUTED: Final = 4
"""Up to this many gangs, every order of arrival is a sample run."""
_MAX_STATES: Final = 2_000


class ReservedNodes:
    """``claims`` are all that ask for nodes, and ``among`` the gangs that matter to each question."""

    def __init__(
        self,
        analysis: Analysis,
        witnesses: Witnesses,
        room: Room,
        claims: Sequence[Claim],
        among: Mapping[Question, Sequence[str]],
    ) -> None:
        self._analysis, self._witnesses, self._room, self._now = analysis, witnesses, room, room.inventory
        self._claims, self._among = claims, among
        self._victims: dict[Question, list[str]] = {}

    @cached_property
    def are_possible(self) -> bool:
        """Whether a pod that finds no node may reserve one that another pod could use."""
        room, now = Room(self._now, busy=True), self._now
        asking = {each.name for each in self._claims}
        claims = [room.claim(name) for name in now.left if name in asking or name not in now.waiting]
        # Under a common maxapplications of 1, an application has no rival while it asks for nodes.
        gates = {q for c in claims[:1] for q in c.quotas if q.applications == 1 and not q.whose} - room.overrun
        are_apart = len({now.left[claim.name].counts_as for claim in claims}) == len(claims)
        take_turns = are_apart and any(all(gate in claim.quotas for claim in claims) for gate in gates)
        return room.may_idle(claims) and bool(room.short_of_nodes(claims, () if take_turns else claims))

    def violations(self, question: Question, budget: Budget) -> list[Violation]:
        """Return a violation, or none if there is none. Raises Exhausted.

        For NEVER_STARTS it only completes the forecast, from which the verdict follows.
        """
        among, is_start = self._among[question], question is Question.NEVER_STARTS
        if among and not is_start and (found := self._first(question, self._samples(budget), budget)):
            return found
        if is_start and among and self.stuck:
            self._analysis.forecast.examine(self._analysis.waiting(budget), budget)
            if self._analysis.forecast.outcomes.bad:  # which is a violation already
                raise Exhausted("gangs can get stuck, and node reservations were not examined")
        if not (names := self.victims(question, budget)):
            return []
        try:
            if not is_start:
                return self._first(question, self._witnesses.in_every_order(among, budget.share(_MAX_STATES)), budget)
            if not self._analysis.forecast.covers(among, budget):
                raise Exhausted(TOO_LARGE)
        except Exhausted as error:
            raise Exhausted(f"{listed(names)} may wait for nodes that other waiting pods reserve: {error}") from None
        return []

    def victims(self, question: Question, budget: Budget) -> list[str]:
        """Return gangs that reservations may keep from their nodes. The list is empty only if there is none."""
        if question not in self._victims:
            among = set(self._among[question])
            own = [each for each in self.stuck if each.name in among] if among else []
            if own and (question is Question.NEVER_STARTS or self.victims(Question.NEVER_STARTS, budget)):
                from gangproof.systems.yunikorn.placeholders.relaxation import behind_reservations

                self._victims[question] = behind_reservations(
                    self._room, self.stuck, own, question, budget.seconds_left
                )
        return self._victims.setdefault(question, [])

    @cached_property
    def stuck(self) -> list[Claim]:
        """The claims that counting does not keep out of a stuck state, and those of services."""
        stuck = set(self._room.behind_reservations(self._claims) if self.are_possible else ())
        return [each for each in self._claims if each in stuck or each.name in self._now.coming] if stuck else []

    def _first(self, question: Question, states: Iterator[State], budget: Budget) -> list[Violation]:
        violations = (self._witnesses.violation(question, each, budget) for each in states)
        return list(itertools.islice(filter(None, violations), 1))

    def _samples(self, budget: Budget) -> Iterator[State]:
        """Yield the states at rest of a few orders of arrival, and the bad ones behind the outlooks."""
        analysis, names = self._analysis, tuple(self._now.left)
        if len(names) <= MAX_EXPLORED_GANGS and self.are_possible:
            for order in itertools.permutations(names) if len(names) <= MAX_PERMUTED else [names]:
                yield from self._witnesses.in_order(order, budget)
        if self.are_possible or analysis.exposed(budget)[1:]:
            analysis.forecast.examine(analysis.waiting(budget), budget)
            yield from {id(each): each for each in analysis.forecast.outcomes.bad.values()}.values()

"""Finds what a stuck or looping run waits for: the call of each action that comes closest to firing, and what stops it.

The closest is one for an element that makes the run a violation, since another may be allowed to wait. Among those it
is one whose turn it is, so that only an amount or a rank stops it. A call is *out of turn* if a guard such as
``phase[a] == ACCEPTED`` is false. A guard such as ``used() + size[a] <= quota`` is a *decision* instead.
"""

from __future__ import annotations

import itertools
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Final, NamedTuple

from model.explain.reasons import Fact, Kind, Reasoner, closest, gap, leaves
from model.language.terms.walking import operands
from model.semantics import Instance, Semantics

_MAX_INSTANCES: Final = 200
"""Of each action, among which the closest is taken."""
_MAX_EXPLAINED: Final = 12
"""Of each action, the pairs of an instance and a state with the fewest false guards. Only these are looked into."""


class Distance(NamedTuple):
    """How far a call is from firing. Less is closer."""

    is_about_others: bool
    is_out_of_turn: bool
    obstacles: int
    minus_met: int
    """Minus the number of conditions that hold."""
    gap: float

    @property
    def kind(self) -> tuple[bool, bool]:
        """Calls of one kind are told together."""
        return self.is_about_others, self.is_out_of_turn


@dataclass(frozen=True, slots=True, eq=False)
class Blocked:
    """What stops ``instance``."""

    instance: Instance
    obstacles: list[Fact]
    distance: Distance


def blocked(
    semantics: Semantics,
    instances: Iterable[Instance],
    states: Sequence[Reasoner],
    blamed: Collection[tuple[object, int]],
) -> list[Blocked]:
    """Return the closest of ``instances`` for each action, closest first. One that a state enables does not count.

    ``blamed`` has the sorts and raw values of the elements that make the run a violation.
    """
    sorts = {sort for sort, _ in blamed}

    def is_about_others(instance: Instance) -> bool:
        first_arguments: dict[object, int] = {}
        for symbol, value in zip(instance.action.symbols, instance.values, strict=True):
            first_arguments.setdefault(symbol.domain, value)
        return any((sort, value) not in blamed for sort, value in first_arguments.items() if sort in sorts)

    found = []
    for _, calls in itertools.groupby(instances, lambda instance: instance.action):
        tries = []
        for instance in sorted(calls, key=is_about_others)[:_MAX_INSTANCES]:
            if not any(semantics.is_enabled(instance, state.state) for state in states):
                tries += [
                    (is_about_others(instance), _false_guards(instance, state), instance, state) for state in states
                ]
        tries.sort(key=lambda attempt: attempt[:2])
        explained = [_blocked(instance, state, is_other) for is_other, _, instance, state in tries[:_MAX_EXPLAINED]]
        if explained:
            found.append(min(explained, key=lambda call: call.distance))
    return sorted(found, key=lambda call: call.distance)


def _false_guards(instance: Instance, reasoner: Reasoner) -> int:
    env = instance.environment()
    return sum(not reasoner.value(guard.condition, env) for guard in instance.action.guards)


def _blocked(instance: Instance, reasoner: Reasoner, is_about_others: bool) -> Blocked:
    env, met = instance.environment(), 0
    turns: list[Fact] = []
    decisions: list[Fact] = []
    for guard in instance.action.guards:
        met += sum(reasoner.value(part, env) for part in operands(guard.condition, "&"))
        if reasoner.value(guard.condition, env):
            continue
        found = leaves(reasoner.facts(guard.condition, env), guard.name)
        if deciding := closest(fact for fact in found if fact.is_decision and not fact.is_premise):
            decisions += deciding
        else:
            changing = [fact for fact in found if not (fact.is_constant or fact.is_spare)]
            turns += [replace(fact, label="") for fact in changing] or [
                Fact(Kind.TURN, guard.condition, env, False, reasoner)
            ]
    obstacles = turns or decisions
    distance = Distance(is_about_others, bool(turns), len(turns) + len(decisions), -met, gap(obstacles[0]))
    return Blocked(instance, obstacles, distance)

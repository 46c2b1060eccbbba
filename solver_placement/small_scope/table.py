"""Count the worlds in which each policy admits the most gangs possible.

Each world runs under every order of its nodes, gangs, groups and pods. A policy is optimal always, in some orders, or
never. The smallest world of each failing kind is kept as a witness.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

from solver_placement.small_scope.play import Play
from solver_placement.small_scope.scopes import Scope
from solver_placement.small_scope.truth import most_gangs
from solver_placement.small_scope.world import World


@dataclass
class Counts:
    """One policy's world counts by outcome, and the first failure of each kind in a failing order."""

    always: int = 0
    sometimes: int = 0
    never: int = 0
    witness_sometimes: World | None = None
    witness_never: World | None = None


@dataclass
class Row:
    """The results of one scope. ``feasible`` counts the worlds in which some gang fits."""

    name: str
    about: str
    worlds: int = 0
    feasible: int = 0
    policies: dict[str, Counts] = field(default_factory=dict)

    def to_json(self) -> dict[str, Any]:
        """Return the row as JSON data."""
        return {
            "name": self.name,
            "about": self.about,
            "worlds": self.worlds,
            "feasible": self.feasible,
            "policies": {
                name: {
                    "always": c.always,
                    "sometimes": c.sometimes,
                    "never": c.never,
                    **({"witness_sometimes": c.witness_sometimes.to_json()} if c.witness_sometimes else {}),
                    **({"witness_never": c.witness_never.to_json()} if c.witness_never else {}),
                }
                for name, c in self.policies.items()
            },
        }


def count(scope: Scope, worlds: Iterable[World] | None = None) -> Row:
    """Return the row of ``scope``, or of some of its worlds."""
    row = Row(scope.name, scope.about, policies={name: Counts() for name in scope.plays})
    for world in scope.worlds() if worlds is None else worlds:
        row.worlds += 1
        most = most_gangs(world)
        if most:
            row.feasible += 1
            _play(world, most, scope.plays, row.policies)
    return row


def _play(world: World, most: int, plays: Mapping[str, Play], counts: Mapping[str, Counts]) -> None:
    arrangements = list(world.arrangements())
    for name, play in plays.items():
        reached, failed = outcome(play, arrangements, most)
        each = counts[name]
        if failed is None:
            each.always += 1
        elif reached:
            each.sometimes += 1
            each.witness_sometimes = each.witness_sometimes or failed
        else:
            each.never += 1
            each.witness_never = each.witness_never or failed


def outcome(play: Play, arrangements: Iterable[World], most: int) -> tuple[bool, World | None]:
    """Return whether some order reaches ``most``, and the first order that does not."""
    reached, failed = False, None
    for world in arrangements:
        if play(world) < most:
            failed = failed or world
        else:
            reached = True
        if reached and failed is not None:
            break
    return reached, failed

"""The graph of all runs of the leader, each with what the follower does on the same calls.

A change often alters what a call does, so only the calls are compared here. An action that one spec lacks is silent.
If the follower refuses a call, the edge is marked, and the follower goes on from a state that looks like the leader's.
"""

from __future__ import annotations

import functools
from dataclasses import replace
from typing import Final

import numpy as np

from model.difference.graphs import GraphPath, Mask, graph_of, mask_of
from model.difference.pairs import EMPTY, ClosestFollower, Pairs
from model.difference.sides import CHUNK, CheckLimits, Side, labels_of
from model.explore.graph import Graph
from model.explore.traces.steps import Numbers
from model.language import Action
from model.results.trace import Trace

_BYTES_PER_EDGE: Final = 40
"""Its target and instance, and the arrays that a search of the graph makes for it."""


def labelled_by_calls(old: Side, new: Side) -> tuple[Side, Side]:
    """Return both sides with labels that cover the arguments and choices that an action has in both."""
    theirs = {action.name: action for action in new.semantics.machine.actions}
    common = {a.name: _common(a, theirs[a.name]) for a in old.semantics.machine.actions if a.name in theirs}
    known: dict[object, int] = {}
    old_labels = labels_of(old.semantics, {name: [at for at, _ in places] for name, places in common.items()}, known)
    new_labels = labels_of(new.semantics, {name: [at for _, at in places] for name, places in common.items()}, known)
    return replace(old, labels=old_labels), replace(new, labels=new_labels)


def _common(old: Action, new: Action) -> list[tuple[int, int]]:
    """Symbols correspond by position if there are equally many, and otherwise by name."""
    if (len(old.parameters), len(old.choices)) == (len(new.parameters), len(new.choices)):
        return [(position, position) for position in range(len(old.symbols))]
    places = {symbol.name: position for position, symbol in enumerate(new.symbols)}
    return [(position, places[symbol.name]) for position, symbol in enumerate(old.symbols) if symbol.name in places]


class ProductGraph:
    """Node i of ``graph`` is the pair of the leader's state ``states[i]`` and the follower's set ``sets[i]``.

    The follower refuses the edges ``refused``, which leave the nodes ``refusing``. Specs whose states drift apart can
    have very many pairs. Beyond ``max_pairs`` or the budget of memory, the last nodes get no edges. The graph is then
    not ``complete``, and ``limit`` says why.
    """

    def __init__(self, leader: Side, side: Side, max_pairs: int, check: CheckLimits) -> None:
        self.leader: Final = leader
        self.follower: Final = ClosestFollower(side)
        self.budget: Final = leader.budget
        partners = leader.partners_in(side)
        pairs = Pairs(leader, self.follower)
        self.starts: Final = pairs.add(leader.starts, self.follower.start(leader.classes[leader.starts]))
        degrees, targets, instances, is_refused = [], [], [], []
        edge_count, limit = 0, ""
        for steps in pairs.expanded():
            check(0)
            is_refused.append(steps.sets_after == EMPTY)
            sets = np.where(is_refused[-1], partners[steps.targets], steps.sets_after)
            targets.append(pairs.add(steps.targets, sets).astype(np.int32))
            instances.append(steps.instances.astype(np.uint32))
            degrees.append(np.bincount(steps.positions, minlength=len(steps.sets)))
            edge_count += len(steps.targets)
            if pairs.count > max_pairs:
                limit = f"there are more than {max_pairs:,} pairs of states"
            elif not self.budget.has(pairs.memory + edge_count * _BYTES_PER_EDGE):
                limit = f"memory ran out after {pairs.count:,} pairs of states"
            if limit:
                break
        self.count: Final = pairs.count
        unexpanded = np.zeros(self.count - sum(map(len, degrees)), np.int64)
        self.complete: Final = not len(unexpanded)
        self.limit: Final = "" if self.complete else limit
        self.states: Final[Numbers] = np.concatenate([states for states, _ in pairs.added])
        self.sets: Final[Numbers] = np.concatenate([sets for _, sets in pairs.added])
        all_degrees = np.concatenate([*degrees, unexpanded])
        self.graph: Final = graph_of(all_degrees, np.concatenate(targets), np.concatenate(instances))
        self.refused: Final = np.flatnonzero(np.concatenate(is_refused))
        self.refusing: Final = np.searchsorted(np.cumsum(all_degrees), self.refused, side="right")

    @property
    def is_start(self) -> Mask:
        """The initial nodes."""
        return mask_of(self.starts, self.count)

    @functools.cached_property
    def followed(self) -> Graph:
        """The graph in which a refused edge leads back to its source, and so to nothing new."""
        targets = self.graph.targets.copy()
        targets[self.refused] = self.refusing
        return replace(self.graph, targets=targets)

    def any_in(self, states: Mask) -> Mask:
        """Return the nodes at which the follower can be in one of these states."""
        return self.follower.any_in(self.sets, states)

    def all_in(self, states: Mask) -> Mask:
        """Return the nodes at which the follower must be in one of these states."""
        return self.follower.all_in(self.sets, states)

    def unshared(self, nodes: Mask, states: Mask) -> Mask:
        """Return the ``nodes`` at which no silent steps take the follower to a like state among these ``states``."""
        found, numbers = nodes.copy(), np.flatnonzero(nodes)
        for first in range(0, len(numbers), CHUNK):
            chunk = numbers[first : first + CHUNK]
            owners, members = self.follower.silently_reached(self.sets[chunk])
            is_alike = self.follower.side.classes[members] == self.leader.classes[self.states[chunk[owners]]]
            found[chunk[owners[is_alike & states[members]]]] = False
        return found

    def alone_in(self, nodes: Mask, states: Mask) -> Mask:
        """Return the ``nodes`` at which the follower is in none of these ``states``, nor about to enter a like one."""
        return self.unshared(nodes & ~self.any_in(states), states)

    def has_like_state(self, node: int, states: Mask) -> bool:
        """Return whether one of these ``states`` of the follower looks like the leader's state at ``node``."""
        return bool((self.follower.side.classes[states] == self.leader.classes[self.states[node]]).any())

    def trace(self, path: GraphPath, loop: tuple[int, ...] | None = None) -> Trace:
        """Return the leader's run along ``path``. With the instances of a ``loop``, it is a lasso."""
        instances = [*self.graph.instances[list(path.edges)].tolist(), *(loop or ())]
        trace = self.leader.semantics.run(self.leader.raw(int(self.states[path.start])), instances)
        return trace if loop is None else replace(trace, loop_start=len(path.edges))

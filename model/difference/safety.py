"""Searches for a new way to violate a property that fails in finitely many steps.

A failing run of the leader is *new* unless the follower has failed too, on the same calls or on the first of them. If
no run is new, the leader is no worse. But a new run alone proves little. A harmless change allows new runs, and some of
them then meet the old fault: if instances are launched earlier, a gang exceeds the quota on those too. So a new run
shows a new fault only in five cases:

1. The follower takes the same calls, and does not fail.
2. The follower refuses the last call, and that call breaks the property.
3. An action breaks the property that never does so in the follower.
4. After the first calls, the follower can no longer fail or get stuck.
5. After the first calls, only the follower can still succeed. No failing run need be new: the good ones are gone.

Any other new run leaves the answer open, unless it only takes calls earlier than an old one: see `postponing`.
If the old fault comes first in every run, it hides a new one from this search.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

import numpy as np

from model.difference.failing_states import FailingStates
from model.difference.graphs import GraphPath, Mask, ending_at, leaving, mask_of, reached, reaching, shortest_path
from model.difference.postponing import fails_anyway
from model.difference.product import ProductGraph
from model.difference.sides import FAILED, SILENT
from model.results.trace import Trace


@dataclass(frozen=True, slots=True)
class NewRun:
    """A failing run of the leader that the follower lacks. Unless it ``is_a_new_fault``, it may show an old one."""

    trace: Trace
    is_a_new_fault: bool
    has_shared_end: bool = False
    """Whether the follower can fail in a state that looks like the one in which this run fails."""
    doomed_after: int | None = None
    """If the fault is that only the follower can still succeed, the number of steps after which that is so."""


def new_run(together: ProductGraph, leader: FailingStates, follower: FailingStates) -> NewRun | None:
    """Return a short run that shows a new fault, or else any new run. None if the graph has no new run."""
    search = _Search(together, leader, follower)
    if faults := list(search.new_faults()):
        path = min(faults, key=lambda path: len(path.edges))
        return NewRun(together.trace(path), is_a_new_fault=True, has_shared_end=search.has_shared_end(path))
    if (doomed := search.doomed_run()) is not None:
        return doomed
    other = search.any_new_run()
    return None if other is None else NewRun(together.trace(other), is_a_new_fault=False)


class _Search:
    def __init__(self, together: ProductGraph, leader: FailingStates, follower: FailingStates) -> None:
        self._together, self._leader, self._follower = together, leader, follower
        self._failed = leader.failed[together.states]
        self._graph = ending_at(together.graph, self._failed)
        self._can_fail = reaching(self._graph, self._failed, together.budget)
        self._ends = self._failed | together.any_in(follower.failed)
        self._followed = reached(ending_at(together.followed, self._ends), together.is_start, together.budget)
        """The nodes that both specs reach by the same calls, before either can have failed."""

    def new_faults(self) -> Iterator[GraphPath]:
        """Yield a run for each of the first four cases that has one."""
        together, follower, followed, ends = self._together, self._follower, self._followed, self._ends
        alone = together.unshared(followed & self._failed & ~together.any_in(follower.lost), follower.failed)
        if alone.any():
            yield self._to(alone, ends)
        if self._leader.blames_a_step:
            yield from self._after_refusal(followed, ends, self._failed, self._failed)
            yield from self._by_another_action(followed, ends)
        exposed = followed & self._can_fail & ~self._failed & together.all_in(follower.sound)
        if exposed.any():
            yield self._to(exposed, ends).continued(self._graph, self._failed)

    def doomed_run(self) -> NewRun | None:
        """Return a run for the fifth case, if there is one."""
        together, before_failure = self._together, self._followed & self._can_fail & ~self._failed
        for own, theirs in zip(self._leader.doomed, self._follower.doomed, strict=True):
            if (doomed := together.alone_in(before_failure & own[together.states], theirs)).any():
                stem = self._to(doomed, self._ends)
                trace = together.trace(stem.continued(self._graph, self._failed))
                return NewRun(trace, is_a_new_fault=True, doomed_after=len(stem.edges))
        return None

    def has_shared_end(self, path: GraphPath) -> bool:
        """Return whether the follower can fail in a like state. If a step fails, it must be by the same call."""
        together, theirs = self._together, self._follower
        if together.leader.classes[together.states[path.end]] != FAILED:
            return together.has_like_state(path.end, theirs.failed)
        source = together.graph.targets[path.edges[-2]] if len(path.edges) > 1 else path.start
        is_alike = theirs.side.classes == together.leader.classes[together.states[source]]
        _, targets, instances = theirs.side.leaving(np.flatnonzero(is_alike))
        call = together.leader.labels[together.graph.instances[path.edges[-1]]]
        return bool(call != SILENT and theirs.failed[targets[theirs.side.labels[instances] == call]].any())

    def any_new_run(self) -> GraphPath | None:
        """Return a new run, if there is one."""
        together, follower = self._together, self._follower
        ends = self._failed | together.all_in(follower.failed)
        followed = reached(ending_at(together.followed, ends), together.is_start, together.budget)
        alone = together.unshared(followed & self._failed & ~together.all_in(follower.lost), follower.failed)
        if alone.any():
            return self._to(alone, ends)
        path = next(self._after_refusal(followed, ends, self._can_fail, self._failed), None)
        return None if path is None or self._fails_anyway(followed, ends) else path

    def _fails_anyway(self, followed: Mask, ends: Mask) -> bool:
        together, count = self._together, len(self._leader.failed)
        nodes = np.unique(together.refusing[(followed & ~ends)[together.refusing]])
        # The cause of a deadlock may be any step of its run, and so may be the early call.
        if not self._leader.blames_a_step or not together.complete or (together.sets[nodes] < 0).any():
            return False
        starts = zip(together.states[nodes].tolist(), together.sets[nodes].tolist(), strict=True)
        partners = together.leader.partners_in(together.follower.side)
        judged = mask_of(together.states[followed & (together.sets == partners[together.states])], count)
        can_fail = mask_of(together.states[self._can_fail], count)
        return fails_anyway(self._leader, self._follower, starts, can_fail, judged)

    def _by_another_action(self, followed: Mask, ends: Mask) -> Iterator[GraphPath]:
        together, graph, known = self._together, self._graph, self._follower.breaking_actions
        others = self._leader.breaking_actions - known
        instances = together.leader.semantics.instances
        if not known <= {instance.action.name for instance in instances}:  # one of them may have a new name
            others &= {action.name for action in self._follower.side.semantics.machine.actions}
        if not others:
            return
        edges, sources = leaving(graph, np.arange(together.count))
        is_other = np.array([instance.action.name in others for instance in instances])
        is_breaking = is_other[graph.instances[edges]] & self._failed[graph.targets[edges]]
        edges, sources = edges[is_breaking], sources[is_breaking]
        brink = mask_of(sources, together.count)
        for path in self._after_refusal(followed, ends, reaching(graph, brink, together.budget), brink):
            yield path.with_edge(graph, int(edges[np.searchsorted(sources, path.end)]))

    def _after_refusal(self, followed: Mask, ends: Mask, targets: Mask, goals: Mask) -> Iterator[GraphPath]:
        """Yield a run, if there is one, in which a refused call leads to one of the ``targets``, and on to a goal."""
        together = self._together
        chosen = (followed & ~ends)[together.refusing] & targets[together.graph.targets[together.refused]]
        if chosen.any():
            edges, sources = together.refused[chosen], together.refusing[chosen]
            path = self._to(mask_of(sources, together.count), ends)
            path = path.with_edge(self._graph, int(edges[np.searchsorted(sources, path.end)]))
            yield path.continued(self._graph, goals)

    def _to(self, goals: Mask, ends: Mask) -> GraphPath:
        return shortest_path(ending_at(self._together.followed, ends), self._together.starts, goals)

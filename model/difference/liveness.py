"""Searches for a new way to violate a liveness property, for one combination of its arguments.

A failing run ends in a standstill or a fair loop, while the goal is still *owed*. The leader is no worse if each such
end is a failing end of the follower too, however a run gets there. It is not enough that the follower has the loop's
steps: if it also has a way out that fairness demands, the loop is no fault of the follower.

There is a new fault in five cases, which all begin with calls that both specs take:

1. The leader stands still, where the follower goes on and can reach the goal.
2. The leader goes round a fair loop, through states in which the follower has no failing loop.
3. The follower can no longer fail or get stuck, and the leader can fail.
4. Only the leader is *trapped*, and it goes on with a call that the follower refuses. Its end may be an old one.
5. Only the leader is trapped, and it has lost the way out. Each of its failing runs may be an old one.

Any other end leaves the answer open. A harmless action that is added to an old loop makes new loops, for example. So
does a refused call that traps the leader, because that call may only come earlier than in an old run.
"""

from __future__ import annotations

import functools
from collections.abc import Iterator
from typing import Final, NamedTuple

import numpy as np

from model.difference.fair_loops import FairLoops, FollowerSteps
from model.difference.graphs import GraphPath, Mask, ending_at, mask_of, reached, reaching, shortest_path
from model.difference.product import ProductGraph
from model.difference.safety import NewRun
from model.difference.sides import Side
from model.explore.graph import Graph
from model.explore.liveness.liveness import FailingRuns
from model.explore.traces.steps import Numbers


class _Lasso(NamedTuple):
    """A path, and then the instances of a loop. Without any, the run stands still."""

    stem: GraphPath
    loop: tuple[int, ...]


def new_lasso(together: ProductGraph, runs: FailingRuns, theirs: FailingRuns) -> NewRun | None:
    """Return a run that shows a new fault, or else one whose end may be new. None if the graph has neither.

    ``runs`` are those of the leader, and ``theirs`` those of the follower.
    """
    follower = _Prospects(together.follower.side, theirs)
    search = _Search(together, runs, follower)
    if (lasso := next(search.new_faults(), None)) is not None:
        is_shared = together.has_like_state(lasso.stem.end, follower.ends if lasso.loop else follower.stays)
        return NewRun(together.trace(*lasso), is_a_new_fault=True, has_shared_end=is_shared)
    if (doomed := search.doomed_run()) is not None:
        return doomed
    lasso = next(search.doubts(), None)
    return None if lasso is None else NewRun(together.trace(*lasso), is_a_new_fault=False)


class _Prospects:
    """The states of one spec, by what they mean for its claim."""

    def __init__(self, side: Side, runs: FailingRuns) -> None:
        graph, budget, within = side.graph, side.budget, runs.within != 0
        self.runs: Final = runs
        self.owed: Final = reached(ending_at(graph, ~within), runs.starts != 0, budget) & within
        self.stays: Final = self.owed & (runs.stays != 0)
        self.ends: Final = self.stays | (self.owed & (runs.fair != 0))
        self.hopeless: Final = self.owed & ~reaching(graph, ~within, budget) & (not runs.is_recurrent)
        """Every run from these fails, so no run of the other spec can be worse."""
        self.trapped = self.hopeless
        """No run from these leaves the failure behind."""
        if runs.is_recurrent:
            self.trapped = ~reaching(graph, ~reaching(graph, self.ends, budget), budget)
        stuck = (graph.degrees == 0) & ~side.where(side.explored.program.terminal)
        self.sound: Final = ~reaching(graph, self.ends | stuck, budget)


class _Search:
    def __init__(self, together: ProductGraph, runs: FailingRuns, follower: _Prospects) -> None:
        self._together, self._runs, self._follower = together, runs, follower
        self._within: Mask = runs.within[together.states] != 0
        self._stays: Mask = runs.stays[together.states] != 0
        self._starts = runs.starts[together.states] != 0
        if not runs.has_trigger:
            self._starts &= together.is_start
        self._is_followed = reached(together.followed, together.is_start, together.budget)
        self._owed_in_step = self._owed(together.followed, self._starts & self._is_followed)
        self._unmet = ending_at(together.graph, ~self._within)

    def new_faults(self) -> Iterator[_Lasso]:
        """Yield a run for each of the first four cases that has one."""
        together, follower, graph, owed = self._together, self._follower, self._together.followed, self._owed_in_step
        may_fail = together.any_in(follower.stays | follower.hopeless)
        if (alone := together.unshared(owed & self._stays & ~may_fail, follower.stays)).any():
            yield _Lasso(self._stem(graph, alone), loop=())
        clear = together.all_in(~(follower.ends | follower.hopeless))
        loops = FairLoops(together, self._runs, owed & clear, avoided=together.refused)
        if loops.nodes.any():
            yield self._lasso(graph, loops, loops.nodes)
        if (sound := self._is_followed & together.all_in(follower.sound)).any():
            yield from self._failing_after(sound)
        yield from self._refused_in_a_trap(together.refusing)

    def doomed_run(self) -> NewRun | None:
        """Return a run for the fifth case, if there is one."""
        together = self._together
        trapped = together.alone_in(self._owed_in_step & self._trapped, self._follower.trapped)
        if not trapped.any() or not (doomed := trapped & self._can_fail).any():
            return None
        stem = self._stem(together.followed, doomed)
        return NewRun(together.trace(*self._to_an_end(stem)), is_a_new_fault=True, doomed_after=len(stem.edges))

    def doubts(self) -> Iterator[_Lasso]:
        """Yield the runs that leave the answer open."""
        if (lasso := self._other_end()) is not None:
            yield lasso
        yield from self._refused_in_a_trap(self._together.graph.targets[self._together.refused].astype(np.int64))

    @functools.cached_property
    def _loops(self) -> FairLoops:
        return FairLoops(self._together, self._runs, self._within)

    @functools.cached_property
    def _can_fail(self) -> Mask:
        return reaching(self._unmet, self._stays | self._loops.nodes, self._together.budget)

    @functools.cached_property
    def _trapped(self) -> Mask:
        trapped: Mask = _Prospects(self._together.leader, self._runs).trapped
        return trapped[self._together.states]

    def _failing_after(self, sound: Mask) -> Iterator[_Lasso]:
        """The goal is owed already when the follower becomes sound, or it becomes owed later."""
        together, starts = self._together, self._starts & self._can_fail
        if (late := sound & self._owed_in_step & self._can_fail).any():
            yield self._to_an_end(self._stem(together.followed, late))
        elif self._runs.has_trigger and (early := sound & reaching(together.graph, starts, together.budget)).any():
            path = shortest_path(together.followed, together.starts, early)
            yield self._to_an_end(path.continued(together.graph, starts))

    def _refused_in_a_trap(self, nodes: Numbers) -> Iterator[_Lasso]:
        """Yield a run with a refused call whose node is trapped. ``nodes`` has one for each such call."""
        together, follower = self._together, self._follower
        has_hope = self._owed_in_step & ~together.any_in(follower.trapped | follower.ends)
        if not (chosen := has_hope[together.refusing]).any():
            return
        if (chosen := chosen & self._trapped[nodes] & self._can_fail[together.graph.targets[together.refused]]).any():
            edges, sources = together.refused[chosen], together.refusing[chosen]
            path = self._stem(together.followed, mask_of(sources, together.count))
            yield self._to_an_end(path.with_edge(together.graph, int(edges[np.searchsorted(sources, path.end)])))

    def _to_an_end(self, path: GraphPath) -> _Lasso:
        path = path.continued(self._unmet, self._stays | self._loops.nodes)
        return _Lasso(path, loop=() if self._stays[path.end] else self._loops.shortest_from(path.end))

    def _other_end(self) -> _Lasso | None:
        """Return a run whose end is not known to be a failing end of the follower."""
        together, follower = self._together, self._follower
        owed = self._owed(together.graph, self._starts) & ~together.all_in(follower.hopeless)
        if (alone := together.unshared(owed & self._stays & ~together.all_in(follower.stays), follower.stays)).any():
            return _Lasso(self._stem(together.graph, alone), loop=())
        loops = FairLoops(together, self._runs, owed)
        if not loops.nodes.any():
            return None
        is_owed_too = (together.sets >= 0) & together.all_in(follower.owed)
        if (elsewhere := loops.nodes & ~is_owed_too).any():
            return self._lasso(together.graph, loops, elsewhere)
        steps = FollowerSteps(together, loops)
        if (unlike := self._unlike(loops, steps)).any():
            return self._lasso(together.graph, loops, unlike)
        return self._unfair_for_follower(loops, steps)

    def _unlike(self, loops: FairLoops, steps: FollowerSteps) -> Mask:
        """The nodes of loops at which the follower lacks the step, or the event of a `finitely_often`."""
        together, runs, theirs = self._together, self._runs, self._follower.runs
        is_counted = np.isin(together.graph.instances[steps.edges], list(runs.counted))
        edges = steps.edges[~steps.is_matched | (is_counted & ~steps.taking(theirs.counted))]
        lacks_event: Mask = (runs.without[together.states] != 0) & ~together.all_in(theirs.without != 0)
        return mask_of(together.graph.targets[edges], together.count) | (loops.nodes & lacks_event)

    def _unfair_for_follower(self, loops: FairLoops, steps: FollowerSteps) -> _Lasso | None:
        """Return a run whose loop never meets a demand of the follower, although that is enabled there."""
        for demand in self._follower.runs.asked:
            if not (enabled := steps.enabling(demand.instances)).any():
                continue
            inside = loops.nodes if demand.strong else enabled
            unfair = FairLoops(self._together, self._runs, inside, avoided=steps.edges[steps.taking(demand.instances)])
            if (ends := unfair.nodes & enabled).any():
                return self._lasso(self._together.graph, unfair, ends)
        return None

    def _owed(self, graph: Graph, starts: Mask) -> Mask:
        return reached(ending_at(graph, ~self._within), starts, self._together.budget) & self._within

    def _stem(self, graph: Graph, ends: Mask) -> GraphPath:
        """Return a short path to one of the ``ends``, at which the goal is owed."""
        unmet = ending_at(graph, ~self._within)
        starts = self._starts & reaching(unmet, ends, self._together.budget)
        return shortest_path(graph, self._together.starts, starts).continued(unmet, ends)

    def _lasso(self, graph: Graph, loops: FairLoops, ends: Mask) -> _Lasso:
        stem = self._stem(graph, ends)
        return _Lasso(stem, loop=loops.shortest_from(stem.end))

"""Decides whether one spec violates a liveness property in a way that another does not, for one of its arguments.

Suppose that an old and a new spec can both starve a gang. The change is still worse if the new one can do so in a new
way. The spec whose runs are searched is the *leader*, and the other is the *follower*. A node of their `ProductGraph`
pairs a state of the leader with the states of the follower after the same calls. Each `Mask` in `_Search` has a Boolean
for each node.

A goal is *pending* from its trigger until it is reached. A failing run has an *end* at which the goal is pending: a
standstill, or a fair loop. The leader is no worse if each such end is a failing end of the follower too, however a run
gets there. It is not enough that the follower has the loop's steps: if it also has a way out that fairness demands, the
loop is no fault of the follower. A spec is *trapped* in a state from which no run leaves the failure behind.

There is a new fault in five cases, which all begin with calls that both specs take:

1. The leader stands still, where the follower goes on and can reach the goal.
2. The leader goes round a fair loop, through states in which the follower has no failing loop.
3. The follower can no longer fail or get stuck, and the leader can fail.
4. Only the leader is trapped, and it goes on with a call that the follower refuses. Its end may be an old one.
5. Only the leader is trapped, and it has lost the way out. Each of its failing runs may be an old one.

Any other end leaves the answer open. A harmless action that is added to an old loop makes new loops, for example. So
does a refused call that traps the leader, because that call may only come earlier than in an old run.

A case that is too wide blames a harmless change. An open end that is overlooked passes a harmful one.
"""

import functools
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
    """A path, and then the steps of a loop, as numbers of instances. Without any, the run stands still."""

    stem: GraphPath
    loop: tuple[int, ...]


def new_lasso(product: ProductGraph, leader_runs: FailingRuns, follower_runs: FailingRuns) -> NewRun | None:
    """Return a run that shows a new fault, or else one whose end may be new. None if the leader is no worse.

    The explorer has found the failing runs of each spec alone.
    """
    follower = _Outlook(product.follower.side, follower_runs)
    search = _Search(product, leader_runs, follower)

    lasso = search.new_fault()
    if lasso is not None:
        like_ends = follower.ends if lasso.loop else follower.stays
        has_shared_end = product.has_like_state(lasso.stem.end, like_ends)
        return NewRun(product.trace(lasso.stem, lasso.loop), is_a_new_fault=True, has_shared_end=has_shared_end)

    doomed = search.doomed_run()
    if doomed is not None:
        return doomed

    lasso = search.open_case()
    return None if lasso is None else NewRun(product.trace(lasso.stem, lasso.loop), is_a_new_fault=False)


class _Outlook:
    """The states of one spec, by what they mean for the property. These masks have a Boolean for each state."""

    def __init__(self, side: Side, runs: FailingRuns) -> None:
        graph = side.graph
        budget = side.budget
        lacks_goal = runs.within != 0
        self.runs: Final = runs
        self.pending: Final = reached(ending_at(graph, ~lacks_goal), runs.starts != 0, budget) & lacks_goal
        self.stays: Final = self.pending & (runs.stays != 0)
        """A failing run may stand still in these."""
        self.ends: Final = self.stays | (self.pending & (runs.fair != 0))
        """Or it may also loop through these."""

        if runs.is_recurrent:  # `finitely_often` has no goal; its failure is left behind once no end is in reach
            hopeless = np.zeros_like(self.pending)
            trapped = ~reaching(graph, ~reaching(graph, self.ends, budget), budget)
        else:
            hopeless = self.pending & ~reaching(graph, ~lacks_goal, budget)
            trapped = hopeless
        self.hopeless: Final[Mask] = hopeless
        """Every run from these fails, so no run of the other spec can be worse."""
        self.trapped: Final[Mask] = trapped

        stuck = (graph.degrees == 0) & ~side.where(side.explored.program.terminal)
        self.sound: Final = ~reaching(graph, self.ends | stuck, budget)
        """No run from these fails or gets stuck."""


class _Search:
    """Searches the product for each case. A method that returns a lasso returns None if its case does not occur."""

    def __init__(self, product: ProductGraph, runs: FailingRuns, follower: _Outlook) -> None:
        self._product: Final = product
        self._runs: Final = runs
        self._follower: Final = follower

        # The nodes, by the leader's state.
        self._lacks_goal: Final[Mask] = runs.within[product.states] != 0
        self._may_stay: Final[Mask] = runs.stays[product.states] != 0
        triggered = runs.starts[product.states] != 0
        self._triggered: Final[Mask] = triggered if runs.has_trigger else triggered & product.is_start

        self._until_goal: Final = ending_at(product.graph, ~self._lacks_goal)
        self._is_followed: Final = reached(product.followed, product.is_start, product.budget)
        """The nodes that both specs reach by the same calls."""
        self._pending_in_step: Final = self._pending(product.followed, self._triggered & self._is_followed)
        """Those of them at which the leader's goal is pending."""

    @functools.cached_property
    def _loops(self) -> FairLoops:
        """All failing loops of the leader."""
        return FairLoops(self._product, self._runs, self._lacks_goal)

    @functools.cached_property
    def _can_fail(self) -> Mask:
        """The nodes from which the leader can reach an end without meeting its goal."""
        return reaching(self._until_goal, self._may_stay | self._loops.nodes, self._product.budget)

    @functools.cached_property
    def _is_trapped(self) -> Mask:
        """The nodes at which the leader is trapped."""
        leader = _Outlook(self._product.leader, self._runs)
        is_trapped: Mask = leader.trapped[self._product.states]
        return is_trapped

    # ---- the five cases of a new fault

    def new_fault(self) -> _Lasso | None:
        """Return a run for the first of the cases 1 to 4 that occurs."""
        return (
            self._new_standstill()
            or self._new_loop()
            or self._failure_after_follower_is_sound()
            or self._refused_call_in_a_trap(self._product.refusing)
        )

    def _new_standstill(self) -> _Lasso | None:
        product = self._product
        follower = self._follower
        follower_may_fail = product.any_in(follower.stays | follower.hopeless)
        alone = product.unshared(self._pending_in_step & self._may_stay & ~follower_may_fail, follower.stays)
        return _Lasso(self._stem(product.followed, alone), loop=()) if alone.any() else None

    def _new_loop(self) -> _Lasso | None:
        product = self._product
        follower_is_clear = product.all_in(~(self._follower.ends | self._follower.hopeless))
        loops = FairLoops(product, self._runs, self._pending_in_step & follower_is_clear, avoided=product.refused)
        return self._lasso(product.followed, loops, loops.nodes) if loops.nodes.any() else None

    def _failure_after_follower_is_sound(self) -> _Lasso | None:
        product = self._product
        sound = self._is_followed & product.all_in(self._follower.sound)
        if not sound.any():
            return None
        already_pending = sound & self._pending_in_step & self._can_fail
        if already_pending.any():
            return self._continued_to_an_end(self._stem(product.followed, already_pending))
        if not self._runs.has_trigger:
            return None
        failing_triggers = self._triggered & self._can_fail
        pending_later = sound & reaching(product.graph, failing_triggers, product.budget)
        if not pending_later.any():
            return None
        path = shortest_path(product.followed, product.starts, pending_later)
        return self._continued_to_an_end(path.continued(product.graph, failing_triggers))

    def _refused_call_in_a_trap(self, trapped_at: Numbers) -> _Lasso | None:
        """``trapped_at`` has, for each refused edge, the node at which the leader must be trapped."""
        product = self._product
        follower = self._follower
        follower_has_hope = self._pending_in_step & ~product.any_in(follower.trapped | follower.ends)
        is_chosen = follower_has_hope[product.refusing]  # an entry for each refused edge
        if not is_chosen.any():  # this saves computing the two masks below
            return None
        is_chosen &= self._is_trapped[trapped_at] & self._can_fail[product.graph.targets[product.refused]]
        if not is_chosen.any():
            return None
        edges = product.refused[is_chosen]
        sources = product.refusing[is_chosen]
        path = self._stem(product.followed, mask_of(sources, product.count))
        refused_edge = int(edges[np.searchsorted(sources, path.end)])
        return self._continued_to_an_end(path.with_edge(product.graph, refused_edge))

    def doomed_run(self) -> NewRun | None:
        """Return a run for the fifth case, if there is one."""
        product = self._product
        trapped_alone = product.alone_in(self._pending_in_step & self._is_trapped, self._follower.trapped)
        if not trapped_alone.any():  # this saves computing `_can_fail`
            return None
        doomed = trapped_alone & self._can_fail
        if not doomed.any():
            return None
        stem = self._stem(product.followed, doomed)
        lasso = self._continued_to_an_end(stem)
        return NewRun(product.trace(lasso.stem, lasso.loop), is_a_new_fault=True, doomed_after=len(stem.edges))

    # ---- the runs that leave the answer open

    def open_case(self) -> _Lasso | None:
        """Return a run whose end may be new, or in which a refused call leads into a trap."""
        product = self._product
        after_refusal = product.graph.targets[product.refused].astype(np.int64)
        return self._unshared_end() or self._refused_call_in_a_trap(after_refusal)

    def _unshared_end(self) -> _Lasso | None:
        """Return a run whose end is not known to be a failing end of the follower."""
        product = self._product
        follower = self._follower
        pending = self._pending(product.graph, self._triggered) & ~product.all_in(follower.hopeless)
        stays_alone = product.unshared(pending & self._may_stay & ~product.all_in(follower.stays), follower.stays)
        if stays_alone.any():
            return _Lasso(self._stem(product.graph, stays_alone), loop=())

        # A loop is the follower's too if that is in one state with a pending goal, takes the same steps, and is fair.
        loops = FairLoops(product, self._runs, pending)
        if not loops.nodes.any():
            return None
        is_in_one_state = product.sets >= 0
        not_pending = loops.nodes & ~(is_in_one_state & product.all_in(follower.pending))
        if not_pending.any():
            return self._lasso(product.graph, loops, not_pending)
        steps = FollowerSteps(product, loops)
        unmatched = self._unmatched_nodes(loops, steps)
        if unmatched.any():
            return self._lasso(product.graph, loops, unmatched)
        return self._loop_unfair_for_follower(loops, steps)

    def _unmatched_nodes(self, loops: FairLoops, steps: FollowerSteps) -> Mask:
        """The nodes of loops at which the follower lacks the step, or the event of a `finitely_often`.

        That event is either one of the ``counted`` steps, or a state, which ``without`` marks.
        """
        product = self._product
        follower_runs = self._follower.runs
        is_counted = np.isin(product.graph.instances[steps.edges], list(self._runs.counted))
        lacks_counted_step = is_counted & ~steps.taking(follower_runs.counted)
        unmatched_edges = steps.edges[~steps.is_matched | lacks_counted_step]
        has_event: Mask = self._runs.without[product.states] != 0
        lacks_event = has_event & ~product.all_in(follower_runs.without != 0)
        return mask_of(product.graph.targets[unmatched_edges], product.count) | (loops.nodes & lacks_event)

    def _loop_unfair_for_follower(self, loops: FairLoops, steps: FollowerSteps) -> _Lasso | None:
        """Return a run whose loop never takes a step that the follower's fairness demands."""
        for demand in self._follower.runs.asked:
            enabled = steps.enabling(demand.instances)
            if not enabled.any():
                continue
            # Strong fairness demands the step if it is enabled anywhere on the loop, and weak fairness if everywhere.
            inside = loops.nodes if demand.strong else enabled
            unfair = FairLoops(self._product, self._runs, inside, avoided=steps.edges[steps.taking(demand.instances)])
            ends = unfair.nodes & enabled
            if ends.any():
                return self._lasso(self._product.graph, unfair, ends)
        return None

    # ---- building runs

    def _pending(self, graph: Graph, triggered: Mask) -> Mask:
        """Return the nodes that a path from a ``triggered`` one reaches without meeting the goal."""
        return reached(ending_at(graph, ~self._lacks_goal), triggered, self._product.budget) & self._lacks_goal

    def _stem(self, graph: Graph, ends: Mask) -> GraphPath:
        """Return a short path through a trigger to one of the ``ends``, with the goal pending from the trigger on."""
        until_goal = ending_at(graph, ~self._lacks_goal)
        triggers = self._triggered & reaching(until_goal, ends, self._product.budget)
        return shortest_path(graph, self._product.starts, triggers).continued(until_goal, ends)

    def _lasso(self, graph: Graph, loops: FairLoops, ends: Mask) -> _Lasso:
        """Return a run that enters one of the ``loops`` at one of the ``ends``."""
        stem = self._stem(graph, ends)
        return _Lasso(stem, loop=loops.shortest_from(stem.end))

    def _continued_to_an_end(self, path: GraphPath) -> _Lasso:
        """Continue a path after which the goal is pending, and the leader can fail."""
        path = path.continued(self._until_goal, self._may_stay | self._loops.nodes)
        return _Lasso(path, loop=() if self._may_stay[path.end] else self._loops.shortest_from(path.end))

"""Decides whether one spec violates a property in a way that another does not, if it fails in finitely many steps.

Suppose that an old and a new spec can both exceed a quota. The change is still worse if the new one can do so in a new
way. The spec whose runs are searched is the *leader*, and the other is the *follower*. A node of their `ProductGraph`
pairs a state of the leader with the states of the follower after the same calls. Each `Mask` here has a Boolean for
each node, but those of `FailingStates` have one for each state.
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

A case that is too wide blames a harmless change. A new run that is overlooked passes a harmful one.
"""

from dataclasses import dataclass
from typing import Final

import numpy as np

from model.difference.failing_states import FailingStates
from model.difference.graphs import GraphPath, Mask, ending_at, leaving, mask_of, reached, reaching, shortest_path
from model.difference.postponing import fails_anyway
from model.difference.product import ProductGraph
from model.difference.sides import FAILED, SILENT
from model.explore.traces.steps import Numbers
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


def new_run(product: ProductGraph, leader: FailingStates, follower: FailingStates) -> NewRun | None:
    """Return a short run that shows a new fault, or else any new run. None if the leader is no worse."""
    search = _Search(product, leader, follower)
    faults = search.new_faults()
    if faults:
        path = min(faults, key=lambda path: len(path.edges))
        return NewRun(product.trace(path), is_a_new_fault=True, has_shared_end=search.has_shared_end(path))
    doomed = search.doomed_run()
    if doomed is not None:
        return doomed
    open_case = search.any_new_run()
    return None if open_case is None else NewRun(product.trace(open_case), is_a_new_fault=False)


class _InStep:
    """The runs in which both specs take the same calls, up to the first of the nodes ``ends``."""

    def __init__(self, product: ProductGraph, ends: Mask) -> None:
        self._starts: Final = product.starts
        self._graph: Final = ending_at(product.followed, ends)
        self.nodes: Final = reached(self._graph, product.is_start, product.budget)
        self.can_refuse: Final[Mask] = (self.nodes & ~ends)[product.refusing]
        """For each edge that the follower refuses, whether it can come next in such a run."""

    def path_to(self, goals: Mask) -> GraphPath:
        """Return the shortest such run to one of the ``goals``."""
        return shortest_path(self._graph, self._starts, goals)


class _Search:
    """Searches the product for each case. A method that returns a path returns None if its case does not occur."""

    def __init__(self, product: ProductGraph, leader: FailingStates, follower: FailingStates) -> None:
        self._product: Final = product
        self._leader: Final = leader
        self._follower: Final = follower
        self._failed: Final[Mask] = leader.failed[product.states]
        """The nodes at which the leader has failed."""
        self._until_failure: Final = ending_at(product.graph, self._failed)
        self._can_fail: Final = reaching(self._until_failure, self._failed, product.budget)
        self._in_step: Final = _InStep(product, ends=self._failed | product.any_in(follower.failed))
        """To prove a new fault, a run must stop as soon as the follower *may* have failed."""

    # ---- the five cases of a new fault

    def new_faults(self) -> list[GraphPath]:
        """Return a run for each of the first four cases that has one."""
        paths = [self._failing_alone(self._in_step, self._product.any_in(self._follower.lost))]
        if self._leader.blames_a_step:
            paths.append(self._after_refusal(self._in_step, targets=self._failed, goals=self._failed))
            paths.append(self._broken_by_another_action())
        paths.append(self._failure_after_follower_is_sound())
        return [path for path in paths if path is not None]

    def _failing_alone(self, in_step: _InStep, follower_is_lost: Mask) -> GraphPath | None:
        """Return a run at whose end the leader has failed, and the follower has not and is not about to."""
        alone = self._product.unshared(in_step.nodes & self._failed & ~follower_is_lost, self._follower.failed)
        return in_step.path_to(alone) if alone.any() else None

    def _after_refusal(self, in_step: _InStep, *, targets: Mask, goals: Mask) -> GraphPath | None:
        """Return a run in which a call that the follower refuses leads to one of the ``targets``, and on to a goal."""
        product = self._product
        is_chosen = in_step.can_refuse & targets[product.graph.targets[product.refused]]
        if not is_chosen.any():
            return None
        sources = product.refusing[is_chosen]
        path = in_step.path_to(mask_of(sources, product.count))
        path = self._with_one_of(path, product.refused[is_chosen], sources)
        return path.continued(self._until_failure, goals)

    def _broken_by_another_action(self) -> GraphPath | None:
        product = self._product
        graph = self._until_failure
        actions = self._newly_breaking_actions()
        if not actions:
            return None
        is_of_actions = np.array([instance.action.name in actions for instance in product.leader.semantics.instances])
        edges, sources = leaving(graph, np.arange(product.count))
        is_breaking = is_of_actions[graph.instances[edges]] & self._failed[graph.targets[edges]]
        before_breaking = mask_of(sources[is_breaking], product.count)
        on_the_way = reaching(graph, before_breaking, product.budget)
        path = self._after_refusal(self._in_step, targets=on_the_way, goals=before_breaking)
        return None if path is None else self._with_one_of(path, edges[is_breaking], sources[is_breaking])

    def _newly_breaking_actions(self) -> frozenset[str]:
        in_follower = self._follower.breaking_actions
        only_in_leader = self._leader.breaking_actions - in_follower
        leader_actions = {instance.action.name for instance in self._product.leader.semantics.instances}
        if in_follower <= leader_actions:
            return only_in_leader
        # One of the follower's may only have been renamed. So an action with a new name proves nothing.
        return only_in_leader & {action.name for action in self._follower.side.semantics.machine.actions}

    def _failure_after_follower_is_sound(self) -> GraphPath | None:
        exposed = self._before_failure() & self._product.all_in(self._follower.sound)
        if not exposed.any():
            return None
        return self._in_step.path_to(exposed).continued(self._until_failure, self._failed)

    def doomed_run(self) -> NewRun | None:
        """Return a run for the fifth case, if there is one. There are two meanings of success, and either counts."""
        product = self._product
        before_failure = self._before_failure()
        for leader_doomed, follower_doomed in zip(self._leader.doomed, self._follower.doomed, strict=True):
            doomed_alone = product.alone_in(before_failure & leader_doomed[product.states], follower_doomed)
            if doomed_alone.any():
                stem = self._in_step.path_to(doomed_alone)
                trace = product.trace(stem.continued(self._until_failure, self._failed))
                return NewRun(trace, is_a_new_fault=True, doomed_after=len(stem.edges))
        return None

    def _before_failure(self) -> Mask:
        """The nodes that both specs reach by the same calls, and after which the leader can still fail."""
        return self._in_step.nodes & self._can_fail & ~self._failed

    def _with_one_of(self, path: GraphPath, edges: Numbers, sources: Numbers) -> GraphPath:
        """Add the first of the ``edges`` that leaves the end of ``path``. Their ``sources`` are sorted."""
        return path.with_edge(self._until_failure, int(edges[np.searchsorted(sources, path.end)]))

    def has_shared_end(self, path: GraphPath) -> bool:
        """Return whether the follower can fail in a like state. If a step fails, it must be by the same call."""
        product = self._product
        follower = self._follower
        is_failing_step = product.leader.classes[product.states[path.end]] == FAILED  # the end is no real state
        if not is_failing_step:
            return product.has_like_state(path.end, follower.failed)
        before_step = product.graph.targets[path.edges[-2]] if len(path.edges) > 1 else path.start
        is_alike = follower.side.classes == product.leader.classes[product.states[before_step]]
        _, targets, instances = follower.side.leaving(np.flatnonzero(is_alike))
        call = product.leader.labels[product.graph.instances[path.edges[-1]]]
        after_same_call = targets[follower.side.labels[instances] == call]
        return bool(call != SILENT and follower.failed[after_same_call].any())

    # ---- the runs that leave the answer open

    def any_new_run(self) -> GraphPath | None:
        """Return a new run, if there is one. To rule one out, it may stop only once the follower *must* have failed."""
        product = self._product
        in_step = _InStep(product, ends=self._failed | product.all_in(self._follower.failed))
        path = self._failing_alone(in_step, product.all_in(self._follower.lost))
        if path is not None:
            return path
        path = self._after_refusal(in_step, targets=self._can_fail, goals=self._failed)
        return None if path is None or self._only_takes_calls_earlier(in_step) else path

    def _only_takes_calls_earlier(self, in_step: _InStep) -> bool:
        """Whether the follower fails in each of these runs too, if it may put off the calls that it refuses."""
        product = self._product
        # The cause of a deadlock may be any step of its run, and so may be the early call.
        if not self._leader.blames_a_step or not product.complete:
            return False
        refusing = np.unique(product.refusing[in_step.can_refuse])
        if (product.sets[refusing] < 0).any():  # `postponing` needs the follower to be in a single state
            return False
        starts = zip(product.states[refusing].tolist(), product.sets[refusing].tolist(), strict=True)

        state_count = len(self._leader.failed)
        partners = product.leader.partners_in(product.follower.side)
        is_with_partner = in_step.nodes & (product.sets == partners[product.states])
        return fails_anyway(
            self._leader,
            self._follower,
            starts,
            can_fail=mask_of(product.states[self._can_fail], state_count),
            judged=mask_of(product.states[is_with_partner], state_count),
        )

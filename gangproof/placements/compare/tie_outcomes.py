"""Runs a reference scheduler under other outcomes of the ties that the real one breaks at random."""

# float: seconds only
import random
import time
from collections.abc import Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Final

from gangproof.analysis.ample_room import always_has_room
from gangproof.analysis.profiles.registry import scheduler_of, system_of
from gangproof.placements.compare.contenders import Row
from reference.cluster import Cluster, Placement
from reference.dynamics import Model
from reference.dynamics.ties import distinct_nodes
from reference.framework.choices import Choices, every_outcome
from reference.framework.registry import is_external
from reference.framework.ties import ALWAYS_SCORED_NODES, NodeChoices, Nodes
from solver_placement.comparison.ties import Outcomes


@dataclass(frozen=True, slots=True)
class TieBudget:
    """The most runs, and the most nodes that they score in all. Unlike seconds, these give a repeatable answer."""

    runs: int
    node_visits: int


THOROUGH: Final = TieBudget(runs=256, node_visits=300_000)
"""A few CPU seconds at most."""
BRIEF: Final = TieBudget(runs=64, node_visits=30_000)
"""For ``review``, where the comparison is one of several answers."""


class _OverBudget(Exception):
    pass


class _RandomChoices(Choices):
    chance: random.Random

    def choose[T](self, options: Sequence[T], question: Hashable = None) -> T:
        if len(options) > 1 and (question is None or question not in self._answers) and self.made >= len(self.script):
            self.script += (self.chance.randrange(len(options)),)
        return super().choose(options, question)


class _RandomNodeChoices(NodeChoices, _RandomChoices):
    pass


class TieSearch:
    """The ties of one policy on one cluster. With ``only_admission``, all that matters is which gangs start."""

    def __init__(
        self,
        cluster: Cluster,
        policy: str,
        options: Mapping[str, object] | None,
        budget: TieBudget,
        *,
        only_admission: bool,
        seed: int,
    ) -> None:
        self._cluster = cluster
        self._scheduler = scheduler_of(policy, options)
        self._budget = budget
        self._only_admission = only_admission
        self._chance = random.Random(seed)
        self._visits = 0
        self._deadline = 0.0

    def __call__(self, usual: Placement, deadline: float) -> Outcomes | None:
        """Return the outcomes that differ from ``usual``, or None if the policy has no random ties."""
        if not self._scheduler.draws_nodes:
            return None
        has_tied_pods = any(map(self._scheduler.has_tied_pods, self._cluster.applications))
        self._deadline = deadline
        nodes = self._nodes_that_differ(usual)
        if nodes is None and not (has_tied_pods or usual.evictions):
            return Outcomes((), 0, is_complete=True)
        if time.monotonic() > deadline:
            return Outcomes((), 0, is_complete=False)
        found = {self._key(usual): usual}
        runs = 0
        # A larger cluster is scored in random samples, so that nodes can win without a tie.
        is_complete = nodes is None or len(self._cluster.nodes) <= ALWAYS_SCORED_NODES
        try:
            for placement in self._runs(nodes):
                runs += 1
                found.setdefault(self._key(placement), placement)
                if runs >= self._budget.runs or time.monotonic() > deadline:
                    raise _OverBudget
        except _OverBudget:
            is_complete = False
        return Outcomes(tuple(found.values())[1:], runs, is_complete)

    def _key(self, placement: Placement) -> Hashable:
        pods = () if self._only_admission else placement.assignments
        reserved = tuple(each for each in placement.flavors if each.application not in placement.admitted)
        return placement.admitted, pods, placement.evictions, placement.released, reserved

    def _nodes_that_differ(self, usual: Placement) -> Nodes | None:
        """Return None if no choice of nodes can matter."""
        cluster = self._cluster
        has_victims = bool(cluster.running or cluster.foreign or cluster.settings.volcano)
        may_evict = bool(usual.evictions) or (has_victims and self._scheduler.may_evict(cluster))
        if not cluster.applications or (self._only_admission and not usual.evictions and always_has_room(cluster)):
            return None
        # Like an eviction, the other objectives depend on whose pods are on a node, and not only on its room.
        pods_matter = may_evict or not self._only_admission
        nodes = distinct_nodes(Model(cluster, self._scheduler).snapshot, may_evict=pods_matter, pods_end=False)
        return nodes and replace(nodes, after_scan=self._charge, is_sampled=False)

    def _charge(self) -> None:
        self._visits += len(self._cluster.nodes)
        if self._visits > self._budget.node_visits or time.monotonic() > self._deadline:
            raise _OverBudget

    def _runs(self, nodes: Nodes | None) -> Iterator[Placement]:
        """Alternate between random outcomes and the search of all outcomes, which begins near the usual one."""
        listed = every_outcome(self._run, partial(NodeChoices, nodes) if nodes else Choices)
        while True:
            drawn = _RandomNodeChoices(replace(nodes, reached=set())) if nodes else _RandomChoices()
            drawn.chance = self._chance
            yield self._run(drawn)
            if not drawn.made or (placement := next(listed, None)) is None:
                return
            yield placement

    def _run(self, choices: Choices) -> Placement:
        self._scheduler.choices = choices
        placement = self._scheduler.cycle(self._cluster).placement
        if isinstance(choices, NodeChoices) and self._only_admission and not (placement.pending or placement.evictions):
            choices.drop_last_series()
        return placement


def draws_ties(row: Row) -> bool:
    """Return whether the row is a reference scheduler whose real one breaks ties between nodes at random."""
    is_reference = not is_external(row.policy) and system_of(row.policy) is not None
    return is_reference and scheduler_of(row.policy, row.options).draws_nodes


def other_outcomes(row: Row, usual: Placement, budget: TieBudget, deadline: float, *, only_admission: bool) -> Outcomes:
    """Search the ties of a bundled policy, unless the budget would end before the first run does."""
    if not draws_ties(row):
        return Outcomes((), 0, is_complete=True)
    if len(row.cluster.nodes) * len(usual.assignments) > budget.node_visits:
        return Outcomes((), 0, is_complete=False)
    search = TieSearch(row.cluster, row.policy, row.options, budget, only_admission=only_admission, seed=0)
    return search(usual, deadline) or Outcomes((), 0, is_complete=True)

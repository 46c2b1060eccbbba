"""Runs a reference scheduler under other outcomes of the ties that the real one breaks at random."""

# float: seconds only
import contextlib
import math
import random
import time
from collections.abc import Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cache, partial
from typing import Any, Final

from gangproof.analysis.ample_room import always_has_room
from gangproof.analysis.profiles.registry import scheduler_of, system_of
from gangproof.placements.compare.contenders import Row
from gangproof.runtime.parallel import Prefetched
from reference.cluster import Cluster, Placement, Reason
from reference.dynamics import Model
from reference.dynamics.ties import distinct_nodes
from reference.framework.causes import DeferredCauses, causes_of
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
_RUNS_AHEAD: Final = 4
"""A random run takes about as long as a listed one, so the worker needs no great lead."""


class _OverBudget(Exception):
    pass


@dataclass(slots=True)
class _Meter:
    """Counts the nodes that runs score, and ends a run at either limit."""

    nodes: int
    most_visits: int
    deadline: float
    visits: int = 0

    def scan(self) -> None:
        self.add(self.nodes)

    def add(self, visits: int) -> None:
        self.visits += visits
        if self.visits > self.most_visits or (visits and time.monotonic() > self.deadline):
            raise _OverBudget

    def watching(self, nodes: Nodes | None) -> Nodes | None:
        return nodes and replace(nodes, after_scan=self.scan, is_sampled=False, reached=set())


@dataclass(frozen=True, slots=True, kw_only=True)
class _RandomRun:
    """A run with random ties. ``chance`` is the state of the generator before it, from which it can be repeated."""

    placement: Placement
    visits: int
    has_ties: bool
    chance: tuple[Any, ...]
    known_causes: dict[str, Reason | None] | None = None
    """From a worker, these stand for ``placement.pending``. To pickle that would work out every deferred cause."""

    def portable(self) -> _RandomRun:
        if not isinstance(causes := self.placement.pending, DeferredCauses):
            return self
        return replace(self, placement=replace(self.placement, pending={}), known_causes=causes.known)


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
        self._seed = seed

    def __call__(self, usual: Placement, deadline: float) -> Outcomes | None:
        """Return the outcomes that differ from ``usual``, or None if the policy has no random ties."""
        if not self._scheduler.draws_nodes:
            return None
        has_tied_pods = any(map(self._scheduler.has_tied_pods, self._cluster.applications))
        nodes = self._nodes_that_differ(usual)
        if nodes is None and not (has_tied_pods or usual.evictions):
            return Outcomes((), 0, is_complete=True)
        if time.monotonic() > deadline:
            return Outcomes((), 0, is_complete=False)
        found = {self._key(usual): usual}
        runs = 0
        # A larger cluster is scored in random samples, so that nodes can win without a tie.
        is_complete = nodes is None or len(self._cluster.nodes) <= ALWAYS_SCORED_NODES
        random_runs = Prefetched(self._random_runs(nodes, deadline), ahead=_RUNS_AHEAD, portable=_RandomRun.portable)
        try:
            with random_runs:
                for placement in self._runs(nodes, deadline, random_runs):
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
        return distinct_nodes(Model(cluster, self._scheduler).snapshot, may_evict=pods_matter, pods_end=False)

    def _meter(self, deadline: float) -> _Meter:
        return _Meter(len(self._cluster.nodes), self._budget.node_visits, deadline)

    def _runs(self, nodes: Nodes | None, deadline: float, random_runs: Iterator[_RandomRun]) -> Iterator[Placement]:
        """Alternate between random outcomes and the search of all outcomes, which begins near the usual one."""
        meter = self._meter(deadline)
        watched = meter.watching(nodes)
        listed = every_outcome(self._run, partial(NodeChoices, watched) if watched else Choices)
        for drawn in random_runs:
            meter.add(drawn.visits)
            yield self._with_causes(drawn, nodes)
            if not drawn.has_ties or (placement := next(listed, None)) is None:
                return
            yield placement
        raise _OverBudget

    def _random_runs(self, nodes: Nodes | None, deadline: float) -> Iterator[_RandomRun]:
        """End when these runs alone exceed the budget. They depend on no listed run, so a worker can make them."""
        chance, meter = random.Random(self._seed), self._meter(deadline)
        with contextlib.suppress(_OverBudget):
            while True:
                yield self._random_run(chance, nodes, meter)

    def _with_causes(self, run: _RandomRun, nodes: Nodes | None) -> Placement:
        """Return the whole placement. A worker's run is repeated here only if somebody asks for a deferred cause."""
        if run.known_causes is None:
            return run.placement

        @cache
        def causes() -> Mapping[str, Reason]:
            chance = random.Random()
            chance.setstate(run.chance)
            return causes_of(self._random_run(chance, nodes, self._meter(math.inf)).placement.pending)

        return replace(run.placement, pending=DeferredCauses(run.known_causes, lambda gang: {gang: causes()[gang]}))

    def _random_run(self, chance: random.Random, nodes: Nodes | None, meter: _Meter) -> _RandomRun:
        state, visits, watched = chance.getstate(), meter.visits, meter.watching(nodes)
        choices = _RandomNodeChoices(watched) if watched else _RandomChoices()
        choices.chance = chance
        placement = self._run(choices)
        return _RandomRun(placement=placement, visits=meter.visits - visits, has_ties=bool(choices.made), chance=state)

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

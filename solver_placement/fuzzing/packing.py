"""Measures the losses by packing in generated clusters, and finds the smallest cluster that has one."""

# float: seconds only
import itertools
import random
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Final, NamedTuple

from reference.cluster import (
    VCORE,
    Application,
    Cluster,
    GangStyle,
    Node,
    Placement,
    Queue,
    QueueTree,
    Resources,
    TaskGroup,
)
from reference.cluster.node import DEVICE
from reference.framework import PolicyRun
from solver_placement.classes.sizes import ProblemTooLarge
from solver_placement.comparison.allowance import Allowance
from solver_placement.comparison.baseline import Baseline
from solver_placement.comparison.losses import LossSearch, PackingLoss
from solver_placement.comparison.shrink import passes, with_gangs
from solver_placement.comparison.turns import DecisionOrder
from solver_placement.fuzzing.minimise import minimise
from solver_placement.fuzzing.trial import Subject, Trial

_SOLVER_SECONDS: Final = 20.0
_MAX_TIGHT_CLUSTERS: Final = 60
"""Enough for the bin-packing heuristics, which do best on them, to lose in one."""
_GPUS_PER_NODE: Final = 8


@dataclass(frozen=True, slots=True)
class PackingWitness:
    """The policy starts each gang of ``loss`` if it is alone, but its ``placement`` of the others leaves no room."""

    cluster: Cluster
    placement: Placement
    repacked: Placement
    loss: PackingLoss
    minimal: bool = False


@dataclass(frozen=True, slots=True)
class Packing:
    """Of ``compared`` clusters, so many have a packing loss, and so many a gang that is passed over."""

    compared: int = 0
    with_packing_loss: int = 0
    with_passed_over: int = 0
    is_order_assumed: bool = False
    witness: PackingWitness | None = None


class _Measured(NamedTuple):
    witness: PackingWitness | None = None
    passes_over: bool = False
    is_order_assumed: bool = False


@dataclass(frozen=True, slots=True)
class PackingSearch:
    """``order_of`` reads the order of decisions from a run of ``subject``."""

    subject: Subject
    order_of: Callable[[PolicyRun], DecisionOrder]
    should_stop: Callable[[], bool]

    def measure(self, trials: Sequence[Trial], seed: int) -> Packing:
        """Count the losses of valid ``trials``. A witness among plain GPU nodes teaches most, so those come first."""
        results = [result for trial in trials if not self.should_stop() and (result := self._measure(trial))]
        losing = [result.witness for result in results if result.witness]
        witness = None
        if plain := next(filter(None, map(self._witness, _tight_clusters(seed, len(trials)))), None):
            witness = self._without_spare_parts(plain)
        elif sampled := next(filter(self._is_by_packing_alone, losing), None):
            smallest, is_minimal = minimise(sampled.cluster, self._has_witness, self.should_stop)
            witness = self._witness(smallest, is_minimal=is_minimal) or sampled
        passing_over = sum(result.passes_over for result in results)
        return Packing(len(results), len(losing), passing_over, any(r.is_order_assumed for r in results), witness)

    def _without_spare_parts(self, witness: PackingWitness) -> PackingWitness:
        """Remove gangs, nodes and pods, but keep the amounts, which are those of real nodes."""
        cluster = witness.cluster
        before = None
        while cluster is not before:
            before = cluster
            for shrink in passes():
                cluster = shrink(cluster, self._has_witness)
        return self._witness(cluster, is_minimal=True) or witness

    def _has_witness(self, cluster: Cluster) -> bool:
        return self._witness(cluster) is not None

    def _witness(self, cluster: Cluster, *, is_minimal: bool = False) -> PackingWitness | None:
        if self.should_stop() or not (cluster.nodes and cluster.applications):
            return None
        result = self._measure(self.subject.run(cluster), is_minimal=is_minimal)
        return result.witness if result and result.witness and self._is_by_packing_alone(result.witness) else None

    def _is_by_packing_alone(self, witness: PackingWitness) -> bool:
        """A gang that the policy refuses even alone, as on a cordoned node, shows a filter and no greedy choice."""
        lost = (gang for gang in witness.cluster.applications if gang.name in witness.loss.gangs)
        return all(self._place(with_gangs(witness.cluster, (gang,))).admitted for gang in lost)

    def _place(self, cluster: Cluster) -> Placement:
        return self.subject.run(cluster).placement or Placement((), ())

    def _measure(self, trial: Trial, *, is_minimal: bool = False) -> _Measured | None:
        """Return None if the trial has failed, or an answer is not proved."""
        if trial.kind or trial.run is None or (placement := trial.placement) is None:
            return None
        if not placement.pending:
            return _Measured()
        order = self.order_of(trial.run)
        search = LossSearch(Baseline(trial.cluster, placement, ("admission",)), order)
        allowance = Allowance(time.monotonic() + _SOLVER_SECONDS)
        try:
            loss, repacked = search.packing_loss(allowance)
        except ProblemTooLarge:
            return None
        if repacked:
            witness = PackingWitness(trial.cluster, placement, repacked, loss, is_minimal)
            return _Measured(witness, passes_over=True, is_order_assumed=order.is_assumed)
        answers = search.passed_over(self._place, (), allowance).values()
        return None if loss.bound or None in answers else _Measured(None, True in answers, order.is_assumed)


def _tight_clusters(seed: int, count: int) -> Iterator[Cluster]:
    """Yield two equal GPU nodes with single pods that fill them exactly, in random order. Few pods come first."""
    chance = random.Random(seed)
    queues = QueueTree(Queue("root", children=(Queue("root.default"),)))
    nodes = tuple(Node(f"node-{number}", _with_cpus(_GPUS_PER_NODE)) for number in (1, 2))
    for attempt in range(min(count, _MAX_TIGHT_CLUSTERS)):
        sizes = []
        for pods in (2, min(1 + attempt // 10, 3)):
            cuts = [0, *sorted(chance.sample(range(1, _GPUS_PER_NODE), pods - 1)), _GPUS_PER_NODE]
            sizes += [end - start for start, end in itertools.pairwise(cuts)]
        chance.shuffle(sizes)
        gangs = tuple(
            Application(
                f"job-{number}",
                "root.default",
                (TaskGroup("worker", 1, _with_cpus(size)),),
                number,
                style=GangStyle.HARD,
            )
            for number, size in enumerate(sizes, 1)
        )
        yield Cluster(nodes, queues, gangs)


def _with_cpus(gpus: int) -> Resources:
    """Schedulers score nodes by CPUs, so each GPU comes with eight."""
    return Resources({"nvidia.com/gpu": gpus * DEVICE, VCORE: gpus * 8000})

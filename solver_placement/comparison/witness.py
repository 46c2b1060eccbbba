"""Find a minimal part of an input on which a policy provably falls short of the optimum.

This is delta debugging (Zeller and Hildebrandt 2002). For each candidate the policy runs, its placement is validated,
and the solver proves the optimum. A large input starts from samples of its nodes and gangs, smallest first.
"""

# float: seconds only
import random
import time
from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from itertools import takewhile

from gangproof.runtime.english import counted
from reference.cluster import Application, Cluster, Placement
from reference.cluster.amounts import show
from reference.errors import sample
from reference.manifests.quantity import base_name
from reference.validate import validate
from solver_placement.answer import Phase, Solution
from solver_placement.comparison.baseline import Baseline, decisive
from solver_placement.comparison.shrink import on_nodes, passes, with_gangs, without_idle_queues
from solver_placement.objectives.amount import depend_only_on_admission
from solver_placement.objectives.names import DEFAULT

Policy = Callable[[Cluster], Placement]

PATIENCE = 5.0
"""Seconds allowed for the proof of one candidate."""

LARGEST_SAMPLE = 64
"""The most nodes in a sample."""

_FEWEST_CHECKS = 20
"""Fewer cannot cut an input down to its smallest case."""

_FEW_NODES = 16
_NAMED_GANGS = 8

_REMEMBERED = 64
"""The passes often return to a recent candidate."""


@dataclass(frozen=True, slots=True)
class Witness:
    """A part of the input, with the policy's ``placement`` and the optimal ``solution``.

    ``minimal`` means that no pass of ``shrink`` can remove anything; otherwise the time ran out. ``tried`` counts the
    candidates.
    """

    policy: str
    cluster: Cluster
    placement: Placement
    weight: int
    solution: Solution
    minimal: bool
    tried: int
    phase: Phase | None = None
    """The first phase in which the policy is behind, with its value."""

    @property
    def sentence(self) -> str:
        """The witness as text."""
        gangs, nodes = counted(len(self.cluster.applications), "gang"), counted(len(self.cluster.nodes), "node")
        admitted = sample(list(self.placement.admitted), _NAMED_GANGS) or "no gang"
        best = sample(list(self.solution.placement.admitted), _NAMED_GANGS)
        end = "This example is minimal." if self.minimal else "A smaller example may exist."
        own, optimal = f"weight {self.weight}", f"weight {self.solution.objective.weight}"
        if (phase := self.phase) and (resource := phase.resource):
            own, optimal = (f"{resource} {show(base_name(resource), amount)}" for amount in (phase.value, phase.bound))
        elif phase and phase.name != "admission":
            end = f"In {phase.name}, that is {phase.value} against {phase.bound}. {end}"
        return (
            f"With {gangs} and {nodes}, {self.policy} admits {admitted} ({own}). The optimum admits "
            f"{best} ({optimal}). {end}"
        )


@dataclass
class Search:
    """The witness search for one policy. ``seconds`` count from its creation."""

    name: str
    policy: Policy
    seconds: float
    seed: int = 0
    tried: int = 0
    objectives: tuple[str, ...] = DEFAULT
    deadline: float = field(init=False)
    all_must_fit: bool = field(default=False, kw_only=True)
    """Whether the optimum must admit every gang, as it does in the input."""
    has_same_cause: Callable[[Cluster, Baseline, Solution], bool] | None = field(default=None, kw_only=True)

    def __post_init__(self) -> None:
        self.deadline = time.monotonic() + self.seconds

    @property
    def patience(self) -> float:
        """The seconds for one candidate. They grow with a time limit above the usual minute."""
        return PATIENCE * max(self.seconds / 60, 1)

    def left(self) -> float:
        """Return the seconds left, at least 0."""
        return max(0.0, self.deadline - time.monotonic())

    def can_shrink(self, cost: float) -> bool:
        """Return whether there is time to cut down an input of which one check takes ``cost`` seconds."""
        return cost * _FEWEST_CHECKS < self.seconds

    def falls_short(self, cluster: Cluster) -> bool:
        """Return whether the policy's placement of ``cluster`` is valid and worse than the proven optimum."""
        if not cluster.applications or not cluster.nodes:
            return False
        self.tried += 1
        placement = self.policy(cluster)
        names = decisive(self.objectives)
        admits_all = len(placement.admitted) == len(cluster.applications)
        if (admits_all and depend_only_on_admission(names, cluster)) or validate(cluster, placement):
            return False
        baseline = Baseline(cluster, placement, names)
        best = baseline.solve(time_limit=min(self.patience, self.left()), seed=self.seed).accepted()
        standing = baseline.standing(best)
        if not (standing.proven and standing.falls_short):
            return False
        if self.all_must_fit and len(best.placement.admitted) < len(cluster.applications):
            return False
        return self.has_same_cause is None or self.has_same_cause(cluster, baseline, best)

    def without_overload(self, cluster: Cluster) -> Cluster:
        """Keep only gangs that fit together, if all must."""
        if not (self.all_must_fit and cluster.applications):
            return cluster
        baseline = Baseline(cluster, Placement((), ()), DEFAULT[:1])
        best = baseline.solve(time_limit=min(self.patience, self.left()), seed=self.seed)
        return with_gangs(cluster, tuple(app for app in cluster.applications if app.name in best.placement.admitted))


def find_witness(cluster: Cluster, search: Search, *, proven: bool, cost: float) -> Witness | None:
    """Return the smallest witness found in time, or None.

    ``proven`` says that the whole cluster shows the difference, and ``cost`` is the time to check it in seconds.
    """
    whole = proven and search.can_shrink(cost)
    start = cluster if whole else None
    # Few parts of a large input keep the cause, so cutting it down takes long.
    if not whole or (search.has_same_cause and len(cluster.nodes) > _FEW_NODES):
        # No sample may have the cause, and then the whole input or another search needs time.
        spare = search.left() / 2 if search.has_same_cause else 0
        samples = takewhile(lambda _: search.left() > spare, _samples(cluster, search))
        start = next(filter(search.falls_short, samples), start)
    if start is None:
        return None
    smallest, minimal = _shrink(start, search)
    placement = search.policy(smallest)
    baseline = Baseline(smallest, placement, search.objectives)
    solution = baseline.solve(time_limit=search.patience, seed=search.seed).accepted()
    weight, phase = weight_of(smallest, placement), baseline.standing(solution).open_phase
    return Witness(search.name, smallest, placement, weight, solution, minimal, search.tried, phase)


def _shrink(cluster: Cluster, search: Search) -> tuple[Cluster, bool]:
    """Repeat all passes until none changes anything. The flag is False if the time ran out first."""
    rejected: deque[Cluster] = deque(maxlen=_REMEMBERED)

    def still_falls_short(candidate: Cluster) -> bool:
        if search.left() <= 0 or candidate in rejected:
            return False
        if not (found := search.falls_short(candidate)):
            rejected.append(candidate)
        return found

    while True:
        before = cluster
        for shrink in passes():
            cluster = shrink(cluster, still_falls_short)
            if search.left() <= 0:
                return cluster, False
        if cluster is before:
            return cluster, True


def _samples(cluster: Cluster, search: Search) -> Iterator[Cluster]:
    """Yield random parts of ``cluster`` of growing size, until the time is up."""
    chance = random.Random(search.seed)
    size = 1
    while search.left() > 0:
        for _ in range(10):
            nodes = chance.sample(cluster.nodes, min(size, len(cluster.nodes)))
            part = on_nodes(cluster, {node.name for node in nodes})
            waiting = _contenders(part, chance, 4 + 2 * size)
            yield without_idle_queues(search.without_overload(with_gangs(part, waiting)))
            if search.left() <= 0:
                return
        if size >= min(len(cluster.nodes), LARGEST_SAMPLE):
            return
        size += max(1, size // 2)


def _contenders(part: Cluster, chance: random.Random, most: int) -> tuple[Application, ...]:
    """Choose up to ``most`` random gangs whose total request fits ``part``."""
    room: dict[str, int] = {}
    for node in part.nodes:
        for name, amount in node.available.items():
            room[name] = room.get(name, 0) + amount
    fitting = [a for a in part.applications if all(n <= room.get(r, n) for r, n in a.placeholder_ask.items())]
    chosen = {a.name for a in chance.sample(fitting, min(most, len(fitting)))}
    return tuple(a for a in part.applications if a.name in chosen)


def weight_of(cluster: Cluster, placement: Placement) -> int:
    """Return the weight of the gangs that ``placement`` admits."""
    admitted = set(placement.admitted)
    return sum(app.weight for app in cluster.applications if app.name in admitted)

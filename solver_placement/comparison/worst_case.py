"""Searches for the workload on which a policy loses most, given the nodes and the shapes of jobs.

Simulated annealing changes a complete placement and the order of submission. Every workload therefore fits, the loss is
what the policy leaves out, and neither a solver nor an encoding of the policy is needed.
"""

# float: seconds, and the temperature
import math
import random
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from fractions import Fraction
from typing import Final

from reference.cluster import Application, Cluster, Placement
from reference.cluster.cards import device_resources
from reference.cluster.features import RULES, Feature, features
from reference.cluster.fewer_features import reduce_to
from reference.cluster.node import DEVICE
from reference.errors import InputError, series
from reference.validate import validate
from solver_placement.answer import Unsound
from solver_placement.comparison.baseline import Baseline, with_guarantees
from solver_placement.comparison.planted import Planted, Planter, Workload
from solver_placement.comparison.scarce_resource import needed_by
from solver_placement.comparison.witness import Policy

_SAMPLES: Final = 200
"""The random workloads behind the mean. They get at most a fifth of the steps and of the time."""
_ROUND: Final = 1000
"""The steps between two restarts. Longer rounds rarely leave the shapes that they have settled on."""
_STARTS: Final = 100
"""A round begins from the best of this many workloads, each of a few shapes."""
_TEMPERATURE: Final = 0.25
"""At the start of a round, as a share of the mean worth of a shape."""


class CannotSearch(InputError):
    """The input has rules that the search cannot keep, or no gang that fits."""


@dataclass(frozen=True, slots=True)
class WorstWorkload:
    """``planted`` admits all gangs of ``cluster``, and the policy leaves out ``loss``, as `worth` counts it.

    ``mean_loss`` is that of ``samples`` random workloads that fill the nodes. ``steps`` counts all workloads tried.
    """

    cluster: Cluster
    planted: Placement
    loss: int
    mean_loss: Fraction
    samples: int
    steps: int


def worth(gang: Application, resource: str | None) -> int:
    """Return a gang's amount of ``resource``, or without one its weight."""
    return needed_by(gang, resource) if resource else max(gang.weight, 0)


def find_worst_workload(
    cluster: Cluster,
    policy: Policy,
    *,
    seed: int,
    steps: int,
    time_limit: float,
    progress: Callable[[int, int], None],
    resource: str | None = None,
) -> WorstWorkload:
    """Return the worst workload found. ``progress`` gets the steps and the largest loss so far. Raises InputError."""
    started = time.monotonic()
    base = _with_shapes(cluster, policy)
    search = _Search(base, policy, random.Random(seed), resource)
    losses: list[int] = []
    while not losses or (len(losses) < min(_SAMPLES, steps // 5) and time.monotonic() < started + time_limit / 5):
        losses.append(search.sample())
        progress(search.steps, search.worst_loss)
    if not search.worst:
        raise CannotSearch("no waiting gang fits on the free nodes, so there is no workload to search", "")
    for _ in search.anneal():
        progress(search.steps, search.worst_loss)
        if search.steps >= steps or time.monotonic() > started + time_limit:
            break
    found = replace(base, applications=search.planter.gangs(search.worst))
    planted = search.planter.placement(search.worst)
    for violation in validate(found, planted):
        raise Unsound(f"the planted placement failed validation: {violation}")
    mean = Fraction(sum(losses), len(losses))
    return WorstWorkload(found, planted, search.worst_loss, mean, len(losses), search.steps)


def _with_shapes(cluster: Cluster, policy: Policy) -> Cluster:
    """Return the cluster in which one new gang of each shape waits."""
    cluster, _ = reduce_to(cluster, frozenset(Feature) - {Feature.NODE_TYPES}, "")
    if rules := list(_rules_not_kept(cluster)):
        raise CannotSearch(f"the search for the worst case cannot keep {series(rules)}; remove that from the input", "")
    bound = {pod.application for pod in cluster.running}
    settings = cluster.settings
    if settings.kueue:
        workloads = tuple(each for each in settings.kueue.workloads if each.name in bound)
        settings = replace(settings, kueue=replace(settings.kueue, workloads=workloads))
    if settings.volcano:
        groups = tuple(each for each in settings.volcano.pod_groups if each.name in bound)
        settings = replace(settings, volcano=replace(settings.volcano, pod_groups=groups))
    idle = replace(
        cluster,
        statuses=tuple(each for each in cluster.statuses if each.name in bound),
        ownerships=tuple(each for each in cluster.ownerships if each.gang in bound),
        caveats=tuple(each for each in cluster.caveats if not each.gang),
        settings=settings,
    )
    shapes: dict[Application, Application] = {}
    for gang in cluster.applications:
        new = replace(gang, submitted=0, created=0, application_id="")
        shapes.setdefault(replace(new, name=""), new)

    def is_accepted(shape: Application) -> bool:
        """A gang that its queue refuses stays out of the optimum too."""
        alone = replace(idle, applications=(shape,))
        return bool(Baseline(alone, policy(alone), ()).cluster.applications)

    return replace(idle, applications=tuple(filter(is_accepted, shapes.values())))


def _rules_not_kept(cluster: Cluster) -> Iterator[str]:
    yield from sorted(each.value for each in features(cluster) & RULES - {Feature.TOPOLOGY, Feature.DEVICES})
    requests = [group.pod_resource for gang in cluster.applications for group in gang.task_groups]
    requests += [pod.resources for pod in cluster.running]
    if any(request.amount(name) % DEVICE for name in device_resources(cluster.nodes) for request in requests):
        yield Feature.DEVICES.value
    if {gang.name for gang in cluster.applications} & {pod.application for pod in cluster.running}:
        yield "partly placed gangs"
    if cluster.resource_quotas:
        yield "ResourceQuotas"


class _Search:
    def __init__(self, cluster: Cluster, policy: Policy, chance: random.Random, resource: str | None) -> None:
        self._cluster = cluster
        self._policy = policy
        self._chance = chance
        self.planter = Planter(with_guarantees(cluster), chance)
        self._shapes = range(len(cluster.applications))
        self._worths = [worth(shape, resource) for shape in self.planter.shapes]
        self._losses: dict[int, int] = {}
        self.worst: Workload = ()
        self.worst_loss = 0
        self.steps = 0

    def sample(self) -> int:
        """Return the loss on a random workload that fills the nodes."""
        _, gangs = self.planter.filled((), self._shapes)
        self._chance.shuffle(gangs)
        return self._loss(tuple(gangs))

    def anneal(self) -> Iterator[None]:
        """Yield before each step, without end."""
        heat = _TEMPERATURE * max(sum(self._worths), 1) / len(self._shapes)
        while True:
            starts = []
            for _ in range(_STARTS):
                yield
                workload = self._reordered(self._refilled((), ()))
                starts.append((self._loss(workload), workload))
            loss, workload = max(starts, key=lambda start: start[0])
            for step in range(_ROUND - _STARTS):
                yield
                changed = self._chance.choice((self._replanted, self._copied, self._reordered))(workload)
                gain = self._loss(changed) - loss
                if gain >= 0 or self._chance.random() < math.exp(gain / (heat * (1 - step / _ROUND))):
                    workload = changed
                    loss += gain

    def _loss(self, workload: Workload) -> int:
        self.steps += 1
        key = hash(tuple(gang.shape for gang in workload))  # the policy sees nothing else
        if key not in self._losses:
            gangs = self.planter.gangs(workload)
            admitted = set(self._policy(replace(self._cluster, applications=gangs)).admitted)
            left_out = (own.shape for own, gang in zip(workload, gangs, strict=True) if gang.name not in admitted)
            loss = self._losses[key] = sum(self._worths[shape] for shape in left_out)
            if workload and (not self.worst or (loss, -len(workload)) > (self.worst_loss, -len(self.worst))):
                self.worst = workload
                self.worst_loss = loss
        return self._losses[key]

    def _refilled(self, kept: Workload, added: Workload) -> Workload:
        """Fill the room with a few shapes. A new gang mostly comes beside one of its shape."""
        shapes = self._chance.choices(self._shapes, k=self._chance.randint(1, len(self._shapes) + 1))
        old, new = self.planter.filled((*kept, *added), shapes)
        gangs = old[: len(kept)]
        for gang in (*old[len(kept) :], *new):
            alike = [position for position, other in enumerate(gangs) if other.shape == gang.shape]
            is_beside = alike and self._chance.random() < 0.8
            gangs.insert(self._chance.choice(alike) if is_beside else self._chance.randint(0, len(gangs)), gang)
        return tuple(gangs)

    def _replanted(self, workload: Workload) -> Workload:
        """Replace one gang, or those of one or two nodes."""
        if workload and self._chance.random() < 0.3:
            position = self._chance.randrange(len(workload))
            return self._refilled(workload[:position] + workload[position + 1 :], ())
        emptied = set(self._chance.choices(range(len(self._cluster.nodes)), k=2)[: self._chance.randint(1, 2)])
        return self._refilled(tuple(gang for gang in workload if emptied.isdisjoint(gang.nodes)), ())

    def _copied(self, workload: Workload) -> Workload:
        """Give equal nodes the gangs that one node has to itself. Bad inputs repeat a few patterns."""
        source = self._chance.randrange(len(self._cluster.nodes))
        if not (twins := self.planter.twins(source)):
            return self._replanted(workload)
        targets = self._chance.sample(twins, self._chance.choice((1, self._chance.randint(1, len(twins)))))
        pattern = [gang for gang in workload if gang.nodes == {source}]
        copies = (
            Planted(gang.shape, tuple((group, node) for group, _ in gang.pods)) for node in targets for gang in pattern
        )
        return self._refilled(tuple(gang for gang in workload if gang.nodes.isdisjoint(targets)), tuple(copies))

    def _reordered(self, workload: Workload) -> Workload:
        """Move one gang, or all gangs of one shape, or sort by shape."""
        if not workload:
            return workload
        kind = self._chance.randrange(3)
        if kind == 0:
            ranks = self._chance.sample(self._shapes, len(self._shapes))
            return tuple(sorted(workload, key=lambda gang: ranks[gang.shape]))
        chosen = self._chance.choice(workload)
        moved = [gang for gang in workload if gang is chosen or (kind == 1 and gang.shape == chosen.shape)]
        others = [gang for gang in workload if not (gang is chosen or (kind == 1 and gang.shape == chosen.shape))]
        position = self._chance.randint(0, len(others))
        return (*others[:position], *moved, *others[position:])

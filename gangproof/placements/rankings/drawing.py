"""Draws random gangs until every pool or quota is full.

A draw must overfill none of them. The solver would then choose what stays, and its choice is easy to pack.
"""

import random
from collections import Counter
from collections.abc import Container, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from fractions import Fraction
from typing import Final

from gangproof.placements.rankings.limits import node_limits, queue_limits
from reference.cluster import Application, Cluster
from reference.cluster.flavor_quota import FlavorResource
from solver_placement.classes.flavors import Quota

_LARGE_SHARE: Final = Fraction(1, 4)
"""A gang that needs more of a limit can fail to fit long before that is full, so the draw goes on without it."""
_Usage = Counter[FlavorResource]


@dataclass(frozen=True, slots=True)
class _Way:
    """A shape with one choice of Kueue's flavors. Without Kueue, a shape has one way."""

    gang: Application
    usages: Sequence[tuple[str, _Usage]]
    """Its queue and its flavors' quota under each configuration."""
    uses: dict[int, int] = field(default_factory=dict)
    """What it takes of each limit, by the limit's number."""


class Drawer:
    """``clusters`` are the configurations of one cluster. ``sizes`` has each shape's amount of ``resource``."""

    def __init__(self, clusters: Sequence[Cluster], sizes: Mapping[str, int], resource: str) -> None:
        self._clusters = clusters
        self._sizes = sizes
        self._ways = list(_ways(clusters, sizes))
        gangs = [way.gang for way in self._ways]
        of_queues = [limit for cluster in clusters for limit in queue_limits(cluster, [gang.name for gang in gangs])]
        has_quotas = bool(of_queues) or any(usage for way in self._ways for _, usage in way.usages)
        self._limits = [*node_limits(clusters[0], gangs, resource, has_quotas=has_quotas), *of_queues]
        for number, limit in enumerate(self._limits):
            for position, amount in limit.uses.items():
                self._ways[position].uses[number] = amount

    def draw(self, chance: random.Random) -> Iterator[str]:
        """Yield shapes until none that asks for the resource has room."""
        room = [limit.limit for limit in self._limits]
        trees = [Quota(cluster).tree for cluster in self._clusters]
        open_ways: dict[str, list[int]] = {}
        for position, way in enumerate(self._ways):
            open_ways.setdefault(way.gang.name, []).append(position)
        shapes = list(open_ways)
        while any(map(self._sizes.get, shapes)):
            shape = chance.choice(shapes)
            own = open_ways[shape]
            position = chance.choice(own) if len(own) > 1 else own[0]
            way = self._ways[position]
            quotas = [(tree[queue], usage) for tree, (queue, usage) in zip(trees, way.usages, strict=True) if usage]
            exceeded = next((self._limits[number] for number, used in way.uses.items() if used > room[number]), None)
            if exceeded and exceeded.uses[position] <= _LARGE_SHARE * exceeded.limit:
                for name in shapes:
                    open_ways[name] = [other for other in open_ways[name] if other not in exceeded.uses]
                shapes = [name for name in shapes if open_ways[name]]
            elif exceeded or not all(queue.fits(usage) for queue, usage in quotas):
                own.remove(position)
                if not own:
                    shapes.remove(shape)
            else:
                for number, used in way.uses.items():
                    room[number] -= used
                for queue, usage in quotas:
                    queue.charge(usage)
                yield shape


def _ways(clusters: Sequence[Cluster], shapes: Container[str]) -> Iterator[_Way]:
    """The first configuration decides the flavors. Another that does not offer them charges its own first choice."""
    configurations = [_flavor_choices(cluster, shapes) for cluster in clusters]
    for shape, choices in configurations[0].items():
        offers = [[(gang.queue, usage) for gang, usage in own[shape]] for own in configurations]
        for gang, usage in choices:
            wanted = (gang.queue, usage)
            yield _Way(gang, [wanted if wanted in offered else offered[0] for offered in offers])


def _flavor_choices(cluster: Cluster, shapes: Container[str]) -> dict[str, list[tuple[Application, _Usage]]]:
    """Return each shape on the nodes of each choice of flavors that has quota for it, with the quota that it takes."""
    quota = Quota(cluster)
    found = {}
    for gang in (gang for gang in cluster.applications if gang.name in shapes):
        choices = []
        for narrowed, choice in quota.choices(gang):
            usage = _Usage()
            if choice:
                for group in gang.task_groups:
                    usage.update({key: amount * group.min_member for key, amount in choice[group.name].charge})
            if not usage or quota.tree[gang.queue].fits(usage):
                choices.append((narrowed, usage))
        found[gang.name] = choices or [(gang, _Usage())]
    return found

"""The objective ``amount``: the most of one resource in the new pods, such as the most GPUs.

A comparison solves many parts of its input, and all must count the same resource. So the resource is chosen once, and
becomes part of the objective's name, as in ``amount gpu``. That is also the name of its phase.

If no gang can vary its pods, the amount is just another weight. The solver then uses its methods for the admitted
weight, which are much faster than those for other objectives.
"""

import math
from collections.abc import Sequence
from dataclasses import replace
from typing import Final, NamedTuple

from reference.cluster import Cluster, Placement
from reference.cluster.features import Feature, features
from solver_placement.classes.sizes import LARGEST_WEIGHT
from solver_placement.comparison.scarce_resource import needed_by, scarce_resource

AMOUNT: Final = "amount"
_VARYING_PODS: Final = frozenset({Feature.ELASTIC, Feature.MIN_MEMBERS, Feature.COMPOSITE})
_NEEDING_OTHERS: Final = frozenset({Feature.POD_AFFINITY, Feature.SPREAD})
"""Under these rules, a gang without the resource may have to start, so that another one can."""


def with_resource(objectives: Sequence[str], cluster: Cluster, resource: str | None = None) -> tuple[str, ...]:
    """Name the resource in each ``amount``. The default is the scarce one."""
    if AMOUNT not in objectives:
        return tuple(objectives)
    resource = resource or scarce_resource(cluster, Placement((), ()))
    return tuple(f"{AMOUNT} {resource}" if name == AMOUNT else name for name in objectives)


def without_resource(objectives: Sequence[str]) -> tuple[str, ...]:
    """Return the objectives as a user names them."""
    return tuple(name.partition(" ")[0] for name in objectives)


def counted_resource(*names: str) -> str | None:
    """Return the resource of the ``amount`` among these objectives or phases, if there is one."""
    return next((name.removeprefix(f"{AMOUNT} ") for name in names if name.startswith(f"{AMOUNT} ")), None)


def depend_only_on_admission(objectives: Sequence[str], cluster: Cluster) -> bool:
    """Return whether all placements that start the same gangs are equally good."""
    others = set(without_resource(objectives)) - {"admission", "priority"}
    return not others or (others == {AMOUNT} and not features(cluster) & _VARYING_PODS)


class Weighed(NamedTuple):
    """Each gang of ``cluster`` weighs its amount of a resource, in multiples of ``unit``."""

    cluster: Cluster
    unit: int


def weighed_by(cluster: Cluster, resource: str) -> Weighed | None:
    """Return the cluster whose admitted weight is the amount of ``resource``, or None if weights cannot express it."""
    if features(cluster) & (_VARYING_PODS | _NEEDING_OTHERS):
        return None
    # A negative weight bars a gang from starting, so it must not turn into a reward.
    amounts = [needed_by(gang, resource) if gang.weight >= 0 else 0 for gang in cluster.applications]
    unit = math.gcd(*amounts) or 1
    if sum(amounts) // unit > LARGEST_WEIGHT:
        return None
    gangs = (replace(gang, weight=amount // unit) for gang, amount in zip(cluster.applications, amounts, strict=True))
    return Weighed(replace(cluster, applications=tuple(gangs)), unit)

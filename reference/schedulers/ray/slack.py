"""Lets the autoscaler's doubles fill a node exactly, as the integers of a raylet do.

Subtracting 0.2 from 8 thirty-nine times leaves less than 0.2. A little more room makes up for that. It is far below the
ten-thousandth in which Ray counts, so no other request fits because of it.
"""

# float: the amounts of Ray's autoscaler

from collections.abc import Collection, Mapping
from dataclasses import replace
from typing import Final

from reference.schedulers.ray.arithmetic import DOUBLES, Amount
from reference.schedulers.ray.request import IMPLICIT_PREFIX, SchedulingRequest

_SLACK: Final = 1e-6


def inexact_resources(request: SchedulingRequest) -> frozenset[str]:
    """Return the resources of which the demand has fractions that a double does not hold exactly."""
    if request.arithmetic != DOUBLES:
        return frozenset()
    asks = (*(ask for ask, _ in request.requests), *(ask for gang in request.gangs for ask in gang.requests))
    # Of the multiples of a ten-thousandth, only sixteenths are binary fractions.
    return frozenset(name for ask in asks for name, amount in ask.bundle if amount * 16 % 1)


def with_slack_on_nodes(request: SchedulingRequest, names: Collection[str]) -> SchedulingRequest:
    """Give the running nodes slack in these resources."""
    if not names:
        return request
    instances = tuple(replace(node, available=_widened(node.available, names)) for node in request.instances)
    return replace(request, instances=instances)


def with_slack_on_types(request: SchedulingRequest, names: Collection[str]) -> SchedulingRequest:
    """Give the nodes that do not run yet slack in these resources."""
    types = {key: replace(kind, resources=_widened(kind.resources, names)) for key, kind in request.node_types.items()}
    return replace(request, node_types=types)


def _widened(amounts: Mapping[str, Amount], names: Collection[str]) -> dict[str, Amount]:
    known = {name: 1.0 for name in names if name.startswith(IMPLICIT_PREFIX)} | dict(amounts)
    return {name: amount + _SLACK if amount and name in names else amount for name, amount in known.items()}

"""Demand that is pinned to a node by a resource such as ``node:10.0.0.1``, and the same demand on any node."""

from collections.abc import Iterable
from dataclasses import replace

from reference.schedulers.ray.request import IMPLICIT_PREFIX, ResourceRequest, SchedulingRequest


def pin_of(bundle: ResourceRequest) -> str:
    """Return the resource that names the bundle's node, or the empty string."""
    return min(filter(_names_a_node, bundle.asked), default="")


def unpinned(bundles: Iterable[ResourceRequest]) -> tuple[ResourceRequest, ...]:
    """Return the bundles without their pins. Those that must share a node become one."""
    merged: dict[str | int, ResourceRequest] = {}
    for position, bundle in enumerate(bundles):
        key = pin_of(bundle) or position
        amounts = dict(merged[key].bundle) if key in merged else {}
        for name, amount in bundle.bundle:
            if not _names_a_node(name):
                amounts[name] = amounts.get(name, 0) + amount
        merged[key] = replace(bundle, bundle=tuple(sorted(amounts.items())))
    return tuple(merged.values())


def without_pins(request: SchedulingRequest) -> SchedulingRequest:
    """Return the cluster in which all demand may choose its nodes."""
    gangs = tuple(replace(gang, requests=unpinned(gang.requests)) for gang in request.gangs)
    requests = tuple((unpinned([bundle])[0], count) for bundle, count in request.requests)
    return replace(request, gangs=gangs, requests=requests)


def _names_a_node(resource: str) -> bool:
    return resource.startswith("node:") and not resource.startswith(IMPLICIT_PREFIX)

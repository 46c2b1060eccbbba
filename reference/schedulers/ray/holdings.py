"""Who holds the resources of each node, in ten-thousandths as Ray's core counts them."""

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from fractions import Fraction
from typing import Final

from reference.schedulers.ray.arithmetic import Amount
from reference.schedulers.ray.request import GPU, IMPLICIT_PREFIX, Instance, SchedulingRequest

UNIT: Final = 10_000
Amounts = tuple[tuple[str, int], ...]
_IN_GROUP: Final = re.compile(r"(.+)_group_(?:([0-9]+)_)?([0-9a-f]{8,})")


@dataclass(frozen=True, slots=True, order=True)
class Holding:
    """The resources of one node that ``owner`` holds. ``devices`` has its share of each GPU."""

    owner: str
    node: str
    amounts: Amounts
    devices: tuple[int, ...] = ()


def exact(amounts: Iterable[tuple[str, Amount]], unit: int) -> dict[str, int]:
    """Convert positive amounts to ten-thousandths. ``unit`` is ``Arithmetic.unit``."""
    return {name: round(Fraction(amount) * UNIT / unit) for name, amount in amounts if amount > 0}


def group_of(resource: str) -> str:
    """Return the ID of the placement group whose bundles provide this resource, or an empty string."""
    return found[3] if (found := _IN_GROUP.fullmatch(resource)) else ""


def plain_name(resource: str) -> str:
    """Return the resource that a bundle's resource is made from."""
    return found[1] if (found := _IN_GROUP.fullmatch(resource)) else resource


def holdings_of(request: SchedulingRequest) -> Iterator[Holding]:
    """Yield the bundles of each placement group, the work that may stay, and the other work of each node."""
    names = {**request.export.names, **{each.group_id: each.name for each in request.gangs}}
    unit, lasting = request.arithmetic.unit, defaultdict[str, list[tuple[str, dict[str, int]]]](list)
    for owner, instance, bundle in request.export.lasting_work:
        lasting[instance].append((owner, exact(bundle, unit)))
    asks = (*(each for each, _ in request.requests), *(each for gang in request.gangs for each in gang.requests))
    shares = {exact(each.bundle, unit).get(GPU, 0) % UNIT for each in asks} - {0}
    for node in request.instances:
        used = Counter(_used(node, unit))
        free = [UNIT] * (exact(node.total.items(), unit).get(GPU, 0) // UNIT)
        parts = [(names.get(group, group), own) for group, own in _bundles(node, unit).items()]
        for owner, own in (*parts, *lasting[node.name]):
            if held := Counter(own) & used:
                used -= held
                devices = take_devices(free, [held[GPU]]) or _spread(free, held[GPU])
                yield Holding(owner, node.name, tuple(sorted(held.items())), devices)
        if rest := +used:
            # Ray reports only a node's sum. If it leaves a request waiting, the fractions in use must be spread out.
            is_split = request.export.is_live and (rest[GPU] % UNIT or any(rest[GPU] % each == 0 for each in shares))
            devices = (None if is_split else take_devices(free, [rest[GPU]])) or _spread(free, rest[GPU])
            yield Holding(f"the work on {node.name}", node.name, tuple(sorted(rest.items())), devices)


def reserved_on(request: SchedulingRequest, node: Instance) -> Counter[str]:
    """Return what placement groups reserve of a node."""
    unit, named = request.arithmetic.unit, Counter[str]()
    for own in _bundles(node, unit).values():
        named.update(own)
    return named | Counter(exact(request.export.reserved.get(node.name, ()), unit))


def _used(node: Instance, unit: int) -> dict[str, int]:
    implicit = {name: UNIT for name in node.available if name.startswith(IMPLICIT_PREFIX)}
    total, free = implicit | exact(node.total.items(), unit), exact(node.available.items(), unit)
    return {name: amount - free.get(name, 0) for name, amount in total.items() if not group_of(name)}


def _bundles(node: Instance, unit: int) -> dict[str, dict[str, int]]:
    """Each group adds a resource for each bundle, and one without an index for their sum."""
    groups = defaultdict[str, dict[str, int]](dict)
    for name, amount in exact(node.total.items(), unit).items():
        if (found := _IN_GROUP.fullmatch(name)) and found[2] is None and found[1] != "bundle":
            groups[found[3]][found[1]] = amount
    return dict(sorted(groups.items()))


def _spread(free: list[int], amount: int) -> tuple[int, ...]:
    """Take ``amount`` from ``free`` so that the largest free share is as small as possible."""
    left, taken = max(sum(free) - amount, 0), [0] * len(free)
    for done, i in enumerate(sorted(range(len(free)), key=free.__getitem__)):
        kept = min(free[i], left // (len(free) - done))
        taken[i], free[i], left = free[i] - kept, kept, left - kept
    return tuple(taken) if any(taken) else ()


def free_devices(total: Mapping[str, int], holdings: Iterable[Holding]) -> list[int]:
    """Return the free share of each GPU of a node."""
    free = [UNIT] * (total.get(GPU, 0) // UNIT)
    for each in holdings:
        for i, share in enumerate(each.devices):
            free[i] -= share
    return free


def take_devices(free: list[int], amounts: Sequence[int]) -> tuple[int, ...] | None:
    """Take these GPU amounts from ``free`` as a raylet does, and return the shares. Return None if they do not fit.

    A fraction gets the fullest GPU that holds it. Whole GPUs must be entirely free.
    """
    left = list(free)
    for amount in sorted(amounts if free else (), reverse=True):
        whole, share = divmod(amount, UNIT)
        parts = [UNIT] * min(whole, len(free) + 1)
        if share:
            parts.append(share)
        for part in parts:
            fitting = [i for i, room in enumerate(left) if room >= part]
            if not fitting:
                return None
            left[min(fitting, key=left.__getitem__)] -= part
    taken = tuple(before - after for before, after in zip(free, left, strict=True))
    free[:] = left
    return taken if any(taken) else ()

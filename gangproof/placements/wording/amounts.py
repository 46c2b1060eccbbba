"""Amounts of resources, short enough for a table."""

from collections.abc import Mapping
from decimal import Decimal

from reference.cluster import MEMORY, PODS, VCORE, Resources
from reference.cluster.amounts import exact, resource_name


def show_amount(resource: str, amount: int) -> str:
    """Format an amount as in a manifest. Bytes are rounded if no unit divides them."""
    if resource == VCORE or resource == "gpu" or resource.endswith("/gpu"):
        return f"{amount}m" if amount % 1000 and amount < 10_000 else exact(resource, amount)
    if resource == MEMORY or resource == "ephemeral-storage" or resource.startswith("hugepages-"):
        return _bytes(amount)
    return str(amount)


def _bytes(amount: int) -> str:
    for unit, size in (("Gi", 1 << 30), ("G", 10**9), ("Mi", 1 << 20), ("M", 10**6)):
        if amount >= size and amount % size == 0 and amount // size < 10_000:
            return f"{amount // size}{unit}"
    for unit, size, least in (("Ti", 1 << 40, 10), ("Gi", 1 << 30, 1), ("Mi", 1 << 20, 1)):
        if amount >= least * size:
            return f"{amount / size:.1f}{unit}"
    return str(amount)


def show_resources(resources: Resources, system: str = "") -> str:
    """Return ``cpu 4, memory 8Gi`` in the terms of ``system``, without the pod count and zero amounts."""
    return show_limit({name: n for name, n in resources.items() if name != PODS and n}, system) or "nothing"


def show_limit(limit: Mapping[str, int], system: str = "") -> str:
    """Return ``cpu 20, pods 10`` in the terms of ``system``, including limits of zero."""
    return ", ".join(f"{resource_name(name, system)} {show_amount(name, amount)}" for name, amount in limit.items())


def resource_noun(resource: str) -> str:
    """Return ``GPUs``, ``CPUs`` or ``memory``."""
    return f"{resource.upper()}s" if resource in ("gpu", "cpu") else resource


def amount_text(resource: str, amount: int) -> str:
    """Return ``8 GPUs``, ``0.5 CPUs`` or ``16Gi of memory``."""
    if resource in ("gpu", "cpu"):
        return f"{Decimal(amount) / 1000:,f} {resource.upper()}{'' if amount == 1000 else 's'}"
    return f"{show_amount(resource, amount)} of {resource}"

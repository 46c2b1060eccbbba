"""Reads Kubernetes resource lists."""

from __future__ import annotations

from reference.cluster.resources import Resources
from reference.manifests.quantity import INT64_MAX, QuantityError, QuantityOverflowError, base_name, kubernetes_amount
from reference.parsing.document import Field


def amount_of(field: Field, name: str, *, is_limit: bool = False) -> int:
    """Read a quantity of resource ``name``. A limit beyond 64 bits stands for "unlimited", and is capped."""
    text = field.scalar("a quantity such as 500m, 1.5 or 2Gi")
    if isinstance(field.value, bool):
        raise field.error("a quantity such as 500m, 1.5 or 2Gi")
    try:
        return kubernetes_amount(text, name)
    except QuantityError as error:
        if is_limit and isinstance(error, QuantityOverflowError):
            return INT64_MAX
        raise field.error(error.expected, error.problem) from None


def kubernetes_resources(field: Field | None, *, is_limit: bool = False) -> Resources:
    """Read a resource list such as ``{cpu: 500m, memory: 1Gi}``, which may be absent."""
    amounts: dict[str, int] = {}
    for name, quantity in field.members("a mapping of resources to quantities") if field else ():
        base = base_name(name)
        if base in amounts:
            raise quantity.invalid("cpu and vcore are the same resource: set only one", of_key=True)
        amounts[base] = amount_of(quantity, name, is_limit=is_limit)
    return Resources(amounts)


def largest(first: Resources, second: Resources) -> Resources:
    """Return the larger amount of each resource."""
    return Resources({name: max(first.amount(name), second.amount(name)) for name in {*first, *second}})

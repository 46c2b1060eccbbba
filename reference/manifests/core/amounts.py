"""Reads Kubernetes resource lists."""

import functools

from reference.cluster.resources import NOTHING, Resources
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
    if field is None:
        return NOTHING
    stated = field.mapping("a mapping of resources to quantities")
    if set(map(type, stated.values())) <= {str} and (known := _plain(tuple(stated.items()))) is not None:
        return known
    amounts: dict[str, int] = {}
    for name, quantity in field.members():
        base = base_name(name)
        if base in amounts:
            raise quantity.invalid("cpu and vcore are the same resource: set only one", of_key=True)
        amounts[base] = amount_of(quantity, name, is_limit=is_limit)
    return Resources(amounts)


@functools.lru_cache(maxsize=1024)
def _plain(stated: tuple[tuple[str, str], ...]) -> Resources | None:
    """A cluster has few different lists. None leaves one with a mistake to the reader that can locate it."""
    try:
        amounts = {base_name(name): kubernetes_amount(text, name) for name, text in stated}
    except QuantityError:
        return None
    return Resources(amounts) if len(amounts) == len(stated) else None


def largest(first: Resources, second: Resources) -> Resources:
    """Return the larger amount of each resource."""
    if not first and min(second.values(), default=0) >= 0:
        return second
    return Resources({name: max(first.amount(name), second.amount(name)) for name in {*first, *second}})

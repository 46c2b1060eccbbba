"""The prices of node types. Ray has none, so they come from the key ``prices`` of a JSON file."""

from collections.abc import Mapping
from decimal import Decimal
from typing import Final

from reference.parsing.document import Field
from reference.schedulers.ray.request import NodeKind, SchedulingRequest

PRICES: Final = "prices"
MILLION: Final = 10**6
"""Prices are counted in millionths of the currency's unit."""
_MAX_PRICE: Final = 10_000


def read_prices(prices: Field, request: SchedulingRequest) -> Mapping[str, int]:
    """Return the price of each node type. Raises ManifestError unless every type that can be launched has one."""
    found = {}
    for name, price in prices.members("a mapping of node types to prices"):
        if name not in request.node_types:
            raise price.error(f"a node type ({', '.join(request.node_types)})", repr(name), of_key=True)
        found[name] = _millionths(price)
    heads = {node.node_type for node in request.instances if node.kind is NodeKind.HEAD}
    for name, kind in request.node_types.items():
        if name not in found and kind.max_workers > (name in heads):
            raise prices.error("a price for each node type that can be launched", f"none for {name!r}")
    return found


def _millionths(price: Field) -> int:
    value = price.value
    if (type(value) is int or isinstance(value, Decimal)) and 0 <= value <= _MAX_PRICE and not value * MILLION % 1:
        return int(value * MILLION)
    raise price.error(f"a price from 0 to {_MAX_PRICE:,}, with at most six decimals")

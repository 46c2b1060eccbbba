"""proportion's water-filling, in exact fractions.

Upstream divides the remainder by weight, caps each queue at its request and real capability, raises it to its
guarantee, and repeats in floats until less than 0.1 remains. Resources are independent. After the first round every
queue has its guarantee and the rest goes to the uncapped queues, so the loop's limit is reached exactly, in at most one
round for each cap.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from fractions import Fraction
from functools import lru_cache


@dataclass(frozen=True, slots=True)
class Claim:
    """A queue's claim. Resources that ``real_capability`` does not list are unlimited."""

    weight: int
    request: Mapping[str, int]
    real_capability: Mapping[str, int]
    guarantee: Mapping[str, int]


def deserved_shares(total: Mapping[str, int], claims: Sequence[Claim]) -> list[dict[str, Fraction]]:
    """Return each claim's share of ``total`` by resource. Weights must be at least 1."""
    shares: list[dict[str, Fraction]] = [{} for _ in claims]
    weights = tuple(c.weight for c in claims)
    for name, amount in total.items():
        caps = tuple(min(c.request.get(name, 0), c.real_capability.get(name, amount)) for c in claims)
        floors = tuple(c.guarantee.get(name, 0) for c in claims)
        for share, value in zip(shares, _one_resource(amount, weights, caps, floors), strict=True):
            share[name] = value
    return shares


@lru_cache(maxsize=128)  # binding a pod changes no claim, so most sessions repeat an earlier one's
def _one_resource(
    total: int, weights: tuple[int, ...], caps: tuple[int, ...], floors: tuple[int, ...]
) -> tuple[Fraction, ...]:
    share = [Fraction(0)] * len(weights)
    remaining = Fraction(total)
    sharing = list(range(len(weights)))  # the first round includes queues with no request
    while sharing and remaining > 0:
        everyone = sum(weights[i] for i in sharing)
        before = sum(share)
        for i in sharing:
            more = share[i] + remaining * weights[i] / everyone
            share[i] = max(min(more, Fraction(caps[i])), Fraction(floors[i]))
        remaining = max(remaining - (sum(share) - before), Fraction(0))
        sharing = [i for i, cap in enumerate(caps) if share[i] < cap]
    return tuple(share)

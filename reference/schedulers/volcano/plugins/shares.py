"""proportion's water-filling, in exact fractions.

Upstream divides the remainder by weight, caps each queue at its request and real capability, raises it to its
guarantee, and repeats in floats until less than 0.1 remains. Resources are independent. After the first round every
queue has its guarantee and the rest goes to the uncapped queues, so the loop's limit is reached exactly, in at most one
round for each cap.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from fractions import Fraction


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
    for name, amount in total.items():
        for share, value in zip(shares, _one_resource(name, amount, claims), strict=True):
            share[name] = value
    return shares


def _one_resource(name: str, total: int, claims: Sequence[Claim]) -> list[Fraction]:
    caps = [min(c.request.get(name, 0), c.real_capability.get(name, total)) for c in claims]
    floors = [c.guarantee.get(name, 0) for c in claims]
    share = [Fraction(0)] * len(claims)
    remaining = Fraction(total)
    sharing = list(range(len(claims)))  # the first round includes queues with no request
    while sharing and remaining > 0:
        everyone = sum(claims[i].weight for i in sharing)
        before = sum(share)
        for i in sharing:
            more = share[i] + remaining * claims[i].weight / everyone
            share[i] = max(min(more, Fraction(caps[i])), Fraction(floors[i]))
        remaining = max(remaining - (sum(share) - before), Fraction(0))
        sharing = [i for i, cap in enumerate(caps) if share[i] < cap]
    return share

"""How far proportion's own loop stays below the exact shares.

It stops within 0.1 of a request, or when doubles stop changing, and then compares without tolerance. A pod that fills
its queue's share exactly is therefore refused in some clusters, in every session.
"""

# float: Volcano decides with doubles; the result is an integer limit
import math
from collections.abc import Mapping, Sequence

from reference.cluster import MEMORY, PODS, VCORE
from reference.schedulers.volcano.amounts import Exact
from reference.schedulers.volcano.plugins.shares import Claim

_TOLERANCE = 0.1
_ORDERS = 6


def usable_shares(total: Mapping[str, int], claims: Sequence[Claim], exact: Sequence[Exact]) -> list[dict[str, int]]:
    """Return what each queue can allocate. The order of the queues is random, so the best of some orders counts."""
    wanted = [{name: math.floor(amount) for name, amount in each.items()} for each in exact]
    found = [dict.fromkeys(each, 0) for each in wanted]
    for first in range(min(len(claims), _ORDERS) if claims[2:] else 1):
        shares = _loop(total, claims, [*range(first, len(claims)), *range(first)])
        for own, share, most in zip(found, shares, wanted, strict=True):
            own.update((name, min(max(own[name], int(share[name]) // _scale(name)), most[name])) for name in own)
        if found == wanted:
            break
    return found


def first_share(name: str, total: int, weight: int, weights: int) -> int:
    """Return what a queue is offered in the first round. Later rounds only add to it."""
    return int(total * _scale(name) * (weight / weights)) // _scale(name)


def _scale(name: str) -> int:
    """Upstream counts extended resources in thousandths."""
    return 1 if name in (VCORE, MEMORY, PODS, "gpu") or name.endswith("/gpu") else 1000


def _loop(total: Mapping[str, int], claims: Sequence[Claim], unmet: list[int]) -> list[dict[str, float]]:
    scales = {name: _scale(name) for name in total}
    remaining = {name: float(total[name] * scale) for name, scale in scales.items()}
    shares = [dict.fromkeys(total, 0.0) for _ in claims]
    while unmet:
        weights, given, still = sum(claims[i].weight for i in unmet), dict.fromkeys(total, 0.0), []
        for i in unmet:
            claim, old, is_met = claims[i], shares[i], True
            new = shares[i] = {}
            for name, scale in scales.items():
                request = claim.request.get(name, 0) * scale
                more = old[name] + remaining[name] * (claim.weight / weights)
                more = min(more, claim.real_capability.get(name, math.inf) * scale, request)
                new[name] = max(more, claim.guarantee.get(name, 0) * scale)
                given[name] += new[name] - old[name]
                is_met = is_met and request - new[name] < _TOLERANCE
            still += [] if is_met or new == old else [i]
        before, remaining, unmet = remaining, {n: max(remaining[n] - given[n], 0.0) for n in total}, still
        if remaining == before or all(left < _TOLERANCE for name, left in remaining.items() if name != PODS):
            break
    return shares

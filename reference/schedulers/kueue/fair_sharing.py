"""Dominant resource shares, which order the queues of a cohort when fair sharing is on."""

from collections import Counter
from collections.abc import Mapping
from fractions import Fraction

from reference.cluster.flavor_quota import FlavorResource, QuotaNode
from reference.cluster.settings.kueue import KueueSettings
from reference.schedulers.kueue.state import WorkloadState

Share = tuple[bool, Fraction]
"""A borrower of weight 0 is above all others."""

_DEFAULTS = KueueSettings()


def share(node: QuotaNode) -> Share:
    """Return the largest borrowed fraction of any resource that the cohort can lend, divided by the weight."""
    borrowed, lendable = Counter[str](), Counter[str]()
    for key, nominal in node.nominal.items():
        borrowed[key[1]] += max(node.usage[key] - nominal, 0)
    if node.parent and borrowed.total():
        for key in node.path()[-1].nominal:
            lendable[key[1]] += node.parent.capacity(key)
    ratio = max((Fraction(borrowed[name], amount) for name, amount in lendable.items() if amount), default=Fraction(0))
    return (False, ratio / node.weight) if node.weight else (ratio > 0, ratio)


def next_head(
    heads: Mapping[WorkloadState, Mapping[FlavorResource, int]], settings: KueueSettings = _DEFAULTS
) -> WorkloadState:
    """Return the head to try next. In each cohort the child wins whose share is lowest with its head's usage."""
    by_queue = {head.queue: head for head in heads}

    def standing(head: WorkloadState, node: QuotaNode) -> tuple[bool, Share]:
        head.queue.charge(heads[head])
        borrows = any(amount and node.borrows(key) for key, amount in heads[head].items())
        result = borrows and settings.prefers_non_borrowing, share(node)
        head.queue.charge(heads[head], -1)
        return result

    def winner(node: QuotaNode) -> WorkloadState | None:
        rivals = {head: child for child in node.children if (head := winner(child))}
        if not rivals:
            return by_queue.get(node)
        return min(rivals, key=lambda head: (standing(head, rivals[head]), head.cohort_rank(settings)))

    first = min(heads, key=lambda head: head.rank)
    return winner(first.queue.path()[-1]) or first

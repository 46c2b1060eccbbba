"""Dominant resource shares, which order the queues of a cohort when fair sharing is on."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from fractions import Fraction

from reference.cluster.flavor_quota import FlavorResource, QuotaNode
from reference.schedulers.kueue.state import WorkloadState

Share = tuple[bool, Fraction]
"""A borrower of weight 0 is above all others."""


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


def next_head(heads: Mapping[WorkloadState, Mapping[FlavorResource, int]]) -> WorkloadState:
    """Return the head to try next. In each cohort the child wins whose share is lowest with its head's usage."""
    by_queue = {head.queue: head for head in heads}

    def standing(head: WorkloadState, node: QuotaNode) -> tuple[bool, Share]:
        head.queue.charge(heads[head])
        result = any(amount and node.borrows(key) for key, amount in heads[head].items()), share(node)
        head.queue.charge(heads[head], -1)
        return result

    def winner(node: QuotaNode) -> WorkloadState | None:
        rivals = {head: child for child in node.children if (head := winner(child))}
        return min(rivals, key=lambda head: (standing(head, rivals[head]), head.rank)) if rivals else by_queue.get(node)

    first = min(heads, key=lambda head: head.rank)
    return winner(first.queue.path()[-1]) or first

"""The rules by which a heuristic chooses among the nodes with room.

Best fit takes the node that a pod leaves with the least room, as a share of its capacity. The dot product takes the
node whose free amounts point most nearly the way of the request. For example, of nodes with 5 and 8 free GPUs, a pod
of 4 goes to the first under best fit, and to the second under the dot product.

Scores are whole millionths. They leave out row 0, because not all nodes limit pods.
"""

import enum
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

import numpy as np

from reference.cluster import (
    Node,
)
from reference.schedulers.packing.node_table import SCORE_BITS, Ask, NodeTable, Row

_MILLION = 1_000_000


class NodeRule(enum.Enum):
    """The rule that chooses among the nodes with room."""

    FIRST_FIT = "first-fit"
    BEST_FIT = "best-fit"
    DOT_PRODUCT = "dot-product"


@dataclass(frozen=True, slots=True)
class ScoreRule:
    """Chooses the node with the highest ``score(request, free, node)``. The amounts are in base units."""

    score: Callable[[Mapping[str, int], Mapping[str, int], Node], Any]
    value: str = "score"
    """The name of the rule, as that of a `NodeRule`."""


Rule = NodeRule | ScoreRule


def left_over(table: NodeTable, ask: Ask, places: Row) -> Row:
    """Return, for each of the nodes in ``places``, the sum of the shares that one more pod leaves free."""
    shift, capacity = table.scaled()
    free = table.free.take(places, axis=1)
    for row, amount in ask.amounts:
        free[row] -= amount
    shares: Row = ((free >> shift)[1:] * _MILLION // capacity[1:].take(places, axis=1)).sum(axis=0)
    return shares


def by_product(table: NodeTable, ask: Ask, places: Row, counts: Row) -> Iterator[tuple[int, int]]:
    """Yield a node for one pod at a time. The caller takes it before it asks again."""
    weights = []
    for row, amount in ask.amounts:
        largest = table.largest[row]
        bits = max(largest.bit_length() - SCORE_BITS, 0)
        whole = largest >> bits
        if row and whole:
            asked = (min(amount, largest) >> bits) * _MILLION // whole
            weights.append((row, bits, whole, asked))
    scores = np.zeros(len(places), dtype=np.int64)
    for row, bits, whole, asked in weights:
        scores += (table.free[row].take(places) >> bits) * _MILLION // whole * asked
    nodes_left = len(places)
    while nodes_left:
        best = scores.argmax()
        node = places.item(best)
        yield node, 1
        counts[node] -= 1
        if counts[node] and table.cards_have_room(ask, node):
            free = table.free[:, node].tolist()
            scores[best] = sum([(free[row] >> bits) * _MILLION // whole * asked for row, bits, whole, asked in weights])
        else:
            scores[best] = -1
            nodes_left -= 1


def by_score(table: NodeTable, rule: ScoreRule, ask: Ask, places: Row, counts: Row) -> Iterator[tuple[int, int]]:
    """Like `by_product`. A pod changes only the score of its own node."""
    names = list(table.row_of)
    request = {names[row]: amount for row, amount in ask.amounts}

    def score(node: int) -> Any:
        return rule.score(request, dict(zip(names, table.free[:, node].tolist(), strict=True)), table.nodes[node])

    def has_room(node: int) -> bool:
        return counts[node] > 0 and table.cards_have_room(ask, node)

    scores = {node: score(node) for node in places.tolist() if has_room(node)}
    while scores:
        best = max(scores, key=scores.__getitem__)
        yield best, 1
        counts[best] -= 1
        if has_room(best):
            scores[best] = score(best)
        else:
            del scores[best]

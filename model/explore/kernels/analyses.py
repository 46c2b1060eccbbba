"""Analyses of a finished search.

The edges of node v lead to ``targets[offsets[v]:offsets[v + 1]]``. Flags are one byte for each node.
"""

from __future__ import annotations

from typing import Final

from model.explore.kernels.primitives import I32, I64, U8, U32, inline, load_sized, prefetch

EXCLUDED: Final = 0xFFFFFFFF
"""The mark of a node that `components` ignores. Components get the marks below it, downwards."""
AGAIN: Final = 1
FAIR: Final = 2
_AHEAD: Final = 8
_TILE: Final = 512


def components(
    offsets: I64, targets: I32, ranges: I64, count: int, marks: U32, order: I32, size: int, calls: I64
) -> int:
    """Tarjan's strongly connected components of the ``size`` nodes whose mark is 0. Returns their number.

    Searches start from the nodes of ``count`` ranges, each two words. ``order`` receives the nodes by component, each
    component after those that it leads to. ``calls`` has room for two words a node.
    """
    # Tarjan's stack grows down from the end of `order`, and the mark of a node on it is its height.
    done, height, found = 0, 0, 0
    for number in range(count):
        for root in range(ranges[2 * number], ranges[2 * number + 1]):
            if marks[root]:
                continue
            depth, node, low, edge, end, following = 0, 0, 0, 0, 0, root
            while True:
                if following >= 0:
                    calls[2 * depth], calls[2 * depth + 1] = node << 32 | low, edge
                    depth += 1
                    height += 1
                    node, low, edge, end = following, height, offsets[following], offsets[following + 1]
                    marks[node], order[size - height] = height, node
                following = -1
                while edge < end:
                    mark = marks[targets[edge]]
                    edge += 1
                    if not mark:
                        following = targets[edge - 1]
                        break
                    low = min(low, mark)
                if following >= 0:
                    for later in range(edge, end):
                        prefetch(marks + targets[later])
                        prefetch(offsets + targets[later])
                    continue
                if low == marks[node]:
                    found += 1
                    while height >= low:
                        member = order[size - height]
                        marks[member], order[done] = EXCLUDED - found, member
                        done += 1
                        height -= 1
                depth -= 1
                if not depth:
                    break
                node, edge = calls[2 * depth] >> 32, calls[2 * depth + 1]
                low, end = min(low, calls[2 * depth] & 0xFFFFFFFF), offsets[node + 1]
    return found


@inline
def component_end(marks: U32, order: I32, size: int, first: int) -> int:
    """Where the component ends that starts at ``order[first]``."""
    last = first + 1
    while last < size and marks[order[last]] == marks[order[first]]:
        last += 1
    return last


@inline
def prefetch_edges(offsets: I64, targets: I32, order: I32, size: int, place: int) -> None:
    """Prefetch for a pass over ``order`` that is at ``place``."""
    prefetch(offsets + order[min(place + 2 * _AHEAD, size - 1)])
    prefetch(targets + offsets[order[min(place + _AHEAD, size - 1)]])


def flag_cycles(marks: U32, order: I32, size: int, flags: U8) -> None:
    """Set the flags of the nodes whose component has other nodes."""
    for place in range(1, size):
        if marks[order[place]] == marks[order[place - 1]]:
            flags[order[place]], flags[order[place - 1]] = 1, 1


def spread_back(offsets: I64, targets: I32, marks: U32, order: I32, size: int, flags: U8) -> None:
    """Set the flags of the nodes in ``order`` that can reach a node whose flag is set."""
    first = 0
    while first < size:
        last, reaches = component_end(marks, order, size, first), 0
        for place in range(first, last):
            prefetch_edges(offsets, targets, order, size, place)
            node = order[place]
            reaches |= flags[node]
            edge, end = offsets[node], offsets[node + 1]
            while not reaches and edge < end:
                reaches = flags[targets[edge]]
                edge += 1
            if reaches:
                break
        for place in range(first, last):
            flags[order[place]] = reaches
        first = last


def visit(offsets: I64, targets: I32, unvisited: U8, queue: I32, size: int) -> None:
    """Clear the flags of the nodes that the ``size`` nodes in ``queue`` reach through flagged nodes.

    The queue has room for all flagged nodes and one more.
    """
    place = 0
    while place < size:
        prefetch_edges(offsets, targets, queue, size, place)
        node = queue[place]
        place += 1
        for edge in range(offsets[node], offsets[node + 1]):
            target = targets[edge]
            queue[size] = target
            size += unvisited[target]
            unvisited[target] = 0


def classify(
    offsets: I64,
    targets: I32,
    instances: int,
    instance_bytes: int,
    marks: U32,
    order: I32,
    size: int,
    demands: I64,
    words: int,
    flags: U8,
) -> None:
    """Flag each node in ``order`` FAIR if its component has a fair cycle, AGAIN if a part with it may, else 0.

    ``demands`` has rows of ``words`` words, a bit for each fairness demand: scratch space, the weak ones, the strong
    ones, and then those that each instance meets. Steps that change nothing do not count.
    """
    weak, strong, met = demands + words, demands + 2 * words, demands + 3 * words
    first = 0
    while first < size:
        last = component_end(marks, order, size, first)
        unfair, avoided = last - first == 1, 0
        for k in range(0 if unfair else words):
            always, ever, taken = -1, 0, 0
            for place in range(first, last):
                prefetch_edges(offsets, targets, order, size, place)
                node, enabled = order[place], 0
                for edge in range(offsets[node], offsets[node + 1]):
                    bits = met[load_sized(instances, instance_bytes, edge) * words + k] & -(targets[edge] != node)
                    enabled |= bits
                    taken |= bits & -(marks[targets[edge]] == marks[node])
                always &= enabled
                ever |= enabled
            unfair |= always & ~taken & weak[k]
            demands[k] = ever & ~taken & strong[k]
            avoided |= demands[k]
        for place in range(first, last):
            node = order[place]
            flags[node] = 0 if unfair else AGAIN if avoided else FAIR
            for k in range(words if flags[node] == AGAIN else 0):
                for edge in range(offsets[node], offsets[node + 1]):
                    if (
                        targets[edge] != node
                        and met[load_sized(instances, instance_bytes, edge) * words + k] & demands[k]
                    ):
                        flags[node] = 0
        first = last


def flag_values(states: I64, count: int, words: int, windows: I64, number: int, flags: U8) -> None:
    """Flag the values that windows of bits have in ``count`` states.

    Each of the ``number`` windows is four words: the word of the state, the shift, the mask, and its first flag.
    """
    for first in range(0, count, _TILE):
        for each in range(number):
            window = windows + 4 * each
            shift, mask, own = window[1], window[2], flags + window[3]
            word, end = states + (first * words + window[0]), states + min(first + _TILE, count) * words
            while word < end:
                own[word[0] >> shift & mask] = 1
                word += words

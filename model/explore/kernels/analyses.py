"""Analyses of a finished search.

A node's *span* is the number of its first edge, shifted left by DEGREE_BITS, plus its number of edges. Edges are
indices into ``targets`` and ``instances``. Flags are one byte for each node.
"""

from typing import Final

from model.explore.kernels.primitives import I32, I64, U8, U32, inline, load_sized, lowest_bit, prefetch, store_sized

EXCLUDED: Final = 0xFFFFFFFF
"""The mark of a node that `components` ignores. Components get the marks below it, downwards."""
AGAIN: Final = 1
FAIR: Final = 2
DEGREE_BITS: Final = 21
_AHEAD: Final = 8
_TILE: Final = 512


@inline
def first_edge(span: int) -> int:
    """The first edge of a span."""
    return span >> DEGREE_BITS


@inline
def end_edge(span: int) -> int:
    """One more than the last edge of a span."""
    return (span >> DEGREE_BITS) + (span & (1 << DEGREE_BITS) - 1)


def index_edges(
    spans: I64,
    targets: U32,
    instances: int,
    degrees: int,
    size: int,
    first: int,
    count: int,
    edge: int,
    bases: I64,
    shards: int,
    asks: I64,
    busy: int,
    busy_size: int,
    kept: U8,
) -> int:
    """Turn the recorded edges of ``count`` nodes from ``first``, which start at ``edge``, into those of the graph.

    Targets become node numbers: ``bases`` has the first of each shard. ``busy`` receives for each node the union of
    ``asks`` over its instances. If ``kept`` is given, the edges of other nodes are removed. Returns the next edge.
    """
    read, shift = edge, lowest_bit(shards)
    for row in range(count):
        degree, union = load_sized(degrees, size, row), 0
        for j in range(degree):
            target, instance = targets[read + j], load_sized(instances, size, read + j)
            targets[edge + j] = bases[target & shards - 1] + (target >> shift)
            union |= asks[instance]
            if kept:
                store_sized(instances, size, edge + j, instance)
        store_sized(busy, busy_size, first + row, union)
        read += degree
        if kept and not kept[first + row]:
            degree = 0
        spans[first + row] = edge << DEGREE_BITS | degree
        edge += degree
    return edge


def components(spans: I64, targets: I32, ranges: I64, count: int, marks: U32, order: I32, size: int, calls: I64) -> int:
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
            # Most roots lead only to finished nodes.
            low = EXCLUDED
            for edge in range(first_edge(spans[root]), end_edge(spans[root])):
                low = min(low, marks[targets[edge]])
            if low:
                found += 1
                marks[root], order[done] = EXCLUDED - found, root
                done += 1
                continue
            depth, node, low, edge, end, following = 0, 0, 0, 0, 0, root
            while True:
                if following >= 0:
                    calls[2 * depth], calls[2 * depth + 1] = node << 32 | low, edge
                    depth += 1
                    height += 1
                    node, low, edge, end = following, height, first_edge(spans[following]), end_edge(spans[following])
                    marks[node], order[size - height] = height, node
                    # Let the cache misses of all successors overlap.
                    for later in range(edge, end):
                        prefetch(marks + targets[later])
                        prefetch(targets + first_edge(spans[targets[later]]))
                following = -1
                while edge < end:
                    mark = marks[targets[edge]]
                    edge += 1
                    if not mark:
                        following = targets[edge - 1]
                        break
                    low = min(low, mark)
                if following >= 0:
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
                low, end = min(low, calls[2 * depth] & 0xFFFFFFFF), end_edge(spans[node])
    return found


@inline
def component_end(marks: U32, order: I32, size: int, first: int) -> int:
    """Where the component ends that starts at ``order[first]``."""
    last = first + 1
    while last < size and marks[order[last]] == marks[order[first]]:
        last += 1
    return last


@inline
def prefetch_edges(spans: I64, targets: I32, order: I32, size: int, place: int) -> None:
    """Prefetch for a pass over ``order`` that is at ``place``."""
    prefetch(spans + order[min(place + 2 * _AHEAD, size - 1)])
    prefetch(targets + first_edge(spans[order[min(place + _AHEAD, size - 1)]]))


def flag_cycles(marks: U32, order: I32, size: int, flags: U8) -> None:
    """Set the flags of the nodes whose component has other nodes."""
    for place in range(1, size):
        prefetch(marks + order[min(place + 4 * _AHEAD, size - 1)])
        if marks[order[place]] == marks[order[place - 1]]:
            flags[order[place]], flags[order[place - 1]] = 1, 1


def sweep(spans: I64, targets: I32, ranges: I64, count: int, flags: U8) -> int:
    """In ``count`` ranges, flag each node that has a flagged successor. Returns the number of new flags."""
    changes = 0
    for number in range(count):
        for node in range(ranges[2 * number], ranges[2 * number + 1]):
            if not flags[node]:
                some = 0
                for edge in range(first_edge(spans[node]), end_edge(spans[node])):
                    some |= flags[targets[edge]]
                flags[node] = some
                changes += some
    return changes


def spread_back(spans: I64, targets: I32, marks: U32, order: I32, size: int, flags: U8) -> None:
    """Set the flags of the nodes in ``order`` that can reach a node whose flag is set."""
    first = 0
    while first < size:
        last, reaches = component_end(marks, order, size, first), 0
        for place in range(first, last):
            prefetch_edges(spans, targets, order, size, place)
            node = order[place]
            reaches |= flags[node]
            edge, end = first_edge(spans[node]), end_edge(spans[node])
            while not reaches and edge < end:
                reaches = flags[targets[edge]]
                edge += 1
            if reaches:
                break
        for place in range(first, last):
            flags[order[place]] = reaches
        first = last


def most_costs(
    spans: I64,
    targets: I32,
    instances: int,
    instance_bytes: int,
    marks: U32,
    order: I32,
    size: int,
    width: int,
    constants: I64,
    fields: I64,
    bits: I64,
    words: int,
    most: I64,
    in_cycle: U8,
) -> None:
    """Add up ``width`` costs on the paths from each component. `model.explore.graph.Prices` explains the amounts.

    ``most`` has a row of zeros for each component, and receives the largest totals. ``in_cycle`` receives a flag for
    each cost that a cycle adds to. ``order`` has all nodes.
    """
    for place in range(size):
        prefetch_edges(spans, targets, order, size, place)
        node = order[place]
        own = most + (EXCLUDED - 1 - marks[node]) * width
        for edge in range(first_edge(spans[node]), end_edge(spans[node])):
            mark, row = marks[targets[edge]], load_sized(instances, instance_bytes, edge) * width
            after = most + (EXCLUDED - 1 - mark) * width
            for column in range(width):
                amount = constants[row + column]
                if words:
                    field = fields + 3 * (row + column)
                    amount += bits[node * words + field[0]] >> field[1] & field[2]
                if mark != marks[node]:
                    own[column] = max(own[column], after[column] + amount)
                elif amount:
                    in_cycle[column] = 1


def visit(spans: I64, targets: I32, unvisited: U8, queue: I32, size: int) -> None:
    """Clear the flags of the nodes that the ``size`` nodes in ``queue`` reach through flagged nodes.

    The queue has room for all flagged nodes and one more.
    """
    place = 0
    while place < size:
        prefetch_edges(spans, targets, queue, size, place)
        node = queue[place]
        place += 1
        for edge in range(first_edge(spans[node]), end_edge(spans[node])):
            target = targets[edge]
            queue[size] = target
            size += unvisited[target]
            unvisited[target] = 0


def classify(
    spans: I64,
    targets: I32,
    instances: int,
    instance_bytes: int,
    marks: U32,
    order: I32,
    size: int,
    demands: I64,
    words: int,
    enabled: I64,
    flags: U8,
) -> None:
    """Flag each node in ``order`` FAIR if its component has a fair cycle, AGAIN if a part with it may, else 0.

    ``demands`` has rows of ``words`` words, a bit for each fairness demand: scratch space, the weak ones, the strong
    ones, and then those that each instance meets. ``enabled`` is scratch space, a row for each node in ``order``.
    """
    weak, strong, met = demands + words, demands + 2 * words, demands + 3 * words
    first = 0
    while first < size:
        last = component_end(marks, order, size, first)
        unfair, avoided = 1 if last - first == 1 else 0, 0
        for k in range(0 if unfair else words):
            always, ever, taken = -1, 0, 0
            for place in range(first, last):
                prefetch_edges(spans, targets, order, size, place)
                prefetch(instances + first_edge(spans[order[min(place + _AHEAD, size - 1)]]) * instance_bytes)
                node, here = order[place], 0
                for edge in range(first_edge(spans[node]), end_edge(spans[node])):
                    bits = met[load_sized(instances, instance_bytes, edge) * words + k]
                    here |= bits
                    taken |= bits & -(marks[targets[edge]] == marks[node])
                enabled[(place - first) * words + k] = here
                always &= here
                ever |= here
            unfair |= always & ~taken & weak[k]
            demands[k] = ever & ~taken & strong[k]
            avoided |= demands[k]
        for place in range(first, last):
            excluded = unfair
            for k in range(0 if unfair else words):
                excluded |= enabled[(place - first) * words + k] & demands[k]
            flags[order[place]] = 0 if excluded else AGAIN if avoided else FAIR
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

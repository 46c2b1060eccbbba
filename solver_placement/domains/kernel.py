"""The compiled search: empty a few nodes of one domain, insert waiting gangs there greedily, and keep or undo that.

Acceptance is by simulated annealing, as in Christiaens and Vanden Berghe's "Slack Induction by String Removals" (2020).
No function allocates memory or uses ``:=``, which Numba miscompiles.
Work is counted in nodes and ways examined, so a seed takes the same steps anywhere.
"""

# float: scores and probabilities; what fits is decided on integers
from __future__ import annotations

import math
from typing import NamedTuple

import numpy as np

from solver_placement.domains.tables import NONE, POD, State, Tables
from solver_placement.methods.arrays import Floats, Ints
from solver_placement.methods.compiled import compiled_part
from solver_placement.methods.references import by_reference

MAX_WAYS = 512
"""The most ways that one step considers, beside those of the gangs that it removed."""

REGION = 12
"""The usual number of nodes of a step that is in no domain."""

SEED, WORK, STAMP, TIGHT, NODES, REMOVED, ADDED, CANDIDATES = range(8)
"""The entries of ``Scratch.counters``. ``TIGHT`` is the rule for nodes. The last four are the lengths of lists."""


class Scratch(NamedTuple):
    """The lists of one step, and the best placement so far."""

    counters: Ints
    nodes: Ints
    listed: Ints
    """By node, whether it is in ``nodes``."""
    counts: Ints
    """For each of ``nodes``, how many pods of the current piece it can take."""
    tally: Ints
    """By domain, and last for NONE. It is all 0 between uses."""
    chosen: Ints
    """By scope, the domain of the current gang."""
    pooled: Ints
    rooms: Ints
    """By pod class, the ``STAMP`` at which ``nodes`` had room for this many pods, and that number."""
    removed: Ints
    """Pairs of a gang and its way. Its pods are in ``saved``."""
    saved: Ints
    added: Ints
    candidates: Ints
    keys: Floats
    best: Ints
    best_way: Ints
    best_node: Ints


def scratch_for(t: Tables, seed: int) -> Scratch:
    """Return the scratch space for a search from the empty placement."""
    nodes, gangs, pods = len(t.capacity), t.first_gang[-1], t.first_pod[-1]

    def zeros(*shape: int) -> Ints:
        return np.zeros(shape, np.int64)

    counters = np.array([np.random.default_rng(abs(seed)).integers(2**62), *[0] * CANDIDATES], np.int64)
    return Scratch(
        *(
            counters,
            zeros(nodes),
            zeros(nodes),
            zeros(nodes),
            zeros(nodes + 1),
            zeros(t.scopes[:, 0].max(initial=0) + 1),
        ),
        *(zeros(len(t.scale)), zeros(len(t.requests), 2), zeros(gangs, 2), np.zeros(pods, POD), zeros(gangs)),
        *(zeros(MAX_WAYS + gangs), np.zeros(MAX_WAYS + gangs), zeros(2), np.full(gangs, NONE), zeros(pods)),
    )


@compiled_part
def _random(x: Scratch) -> float:
    """Return a number in [0, 1), from Knuth's 64-bit linear congruential generator."""
    x.counters[SEED] = x.counters[SEED] * 6364136223846793005 + 1442695040888963407
    return float((x.counters[SEED] >> 24) & (2**40 - 1)) / 2**40


@compiled_part
def _below(x: Scratch, end: int) -> int:
    return int(_random(x) * end)


# --- one pod ---


@compiled_part
def _room(t: Tables, s: State, node: int, pod: int) -> int:
    """Return how many more pods of a class fit on a node."""
    for r in range(len(t.scale)):
        if s.free[node, r] < t.requests[pod, r]:
            return 0
    room: int = t.fits[t.node_class[node], pod]
    for r in range(len(t.scale)):
        if room > 1 and t.requests[pod, r]:
            room = min(room, s.free[node, r] // t.requests[pod, r])
    if t.cards[node] and t.requests[pod, t.shared]:
        asked, empty, beside = t.requests[pod, t.shared], s.free[node, t.shared], 0
        for card in range(t.cards[node]):
            if s.loads[node, card]:
                empty -= t.card_size - s.loads[node, card]
                beside += (t.card_size - s.loads[node, card]) // asked
        whole = asked >= t.card_size
        room = min(room, empty // asked if whole else beside + empty // t.card_size * (t.card_size // asked))
    return room


@compiled_part
def _card(t: Tables, s: State, node: int, pod: int) -> int:
    """Return the fullest device with room for the pod's share, or NONE if it has no share."""
    best = NONE
    if t.cards[node] and 0 < t.requests[pod, t.shared] < t.card_size:
        for card in range(t.cards[node]):
            has_room = s.loads[node, card] + t.requests[pod, t.shared] <= t.card_size
            if has_room and (best == NONE or s.loads[node, card] > s.loads[node, best]):
                best = card
    return best


@compiled_part
def _move(t: Tables, s: State, number: int, sign: int) -> None:
    """Put a pod on the node and device of its record (1), or take it off (-1)."""
    pod = s.pods[number]
    node = pod["node"]
    for r in range(len(t.scale)):
        s.free[node, r] -= sign * t.requests[pod["pod"], r]
    if pod["card"] != NONE:
        s.loads[node, pod["card"]] += sign * t.requests[pod["pod"], t.shared]
    s.totals[1] -= s.head[node] != NONE
    if sign > 0:
        pod["previous"], pod["next"] = NONE, s.head[node]
    if pod["next"] != NONE:
        s.pods[pod["next"]]["previous"] = number if sign > 0 else pod["previous"]
    if pod["previous"] == NONE:
        s.head[node] = number if sign > 0 else pod["next"]
    else:
        s.pods[pod["previous"]]["next"] = pod["next"]
    s.totals[1] += s.head[node] != NONE


@compiled_part
def _best_node(t: Tables, s: State, x: Scratch, pod: int, fewest_nodes: bool) -> int:
    """Return the position in ``nodes`` where a pod leaves the least room if ``TIGHT``, or else the most even."""
    best, lowest = NONE, math.inf
    for i in range(x.counters[NODES]):
        if x.counts[i] > 0:
            node, low, high = x.nodes[i], math.inf, 0.0
            for r in range(len(t.scale)):
                if t.requests[pod, r]:
                    left = (s.free[node, r] - t.requests[pod, r]) * t.scale[r]
                    low, high = min(low, left), max(high, left)
            score = ((low if x.counters[TIGHT] else high - low) + 0.01) * (1 + 2 * _random(x))
            if fewest_nodes and s.head[node] == NONE:
                score = 1e6 * (1 + _random(x) + 1 / x.counts[i])
            if score < lowest:
                best, lowest = i, score
    x.counters[WORK] += x.counters[NODES]
    return best


# --- one gang ---


@compiled_part
def _account(t: Tables, s: State, gang: int, way: int, sign: int) -> None:
    """Count a gang as admitted (1) or as waiting (-1)."""
    own = t.ways[way]
    for i in range(own["rows"], own["rows_end"]):
        s.room[t.rows[i, 0]] -= sign * t.rows[i, 1]
    s.totals[0] += sign * own["weight"]
    s.way[gang] = way if sign > 0 else NONE
    if sign < 0:
        s.stack[t.first_gang[own["family"]] + s.waiting[own["family"]]] = gang
    s.waiting[own["family"]] -= sign


@compiled_part
def _close(t: Tables, x: Scratch, level: int, node: int) -> None:
    """Leave no room in the domain of ``node``."""
    for i in range(x.counters[NODES] if t.domain[level, node] != NONE else 0):
        if t.domain[level, x.nodes[i]] == t.domain[level, node]:
            x.counts[i] = 0


@compiled_part
def _confine(t: Tables, x: Scratch, scope: int, level: int, pods: int) -> None:
    """Leave room only in the scope's domain. If it has none yet, choose a random one with room for ``pods``."""
    unchosen, found = x.counters[NODES] * (x.chosen[scope] == NONE), 0
    for i in range(unchosen):
        x.tally[t.domain[level, x.nodes[i]]] += x.counts[i]
    for i in range(unchosen):
        domain = t.domain[level, x.nodes[i]]
        if domain != NONE and x.tally[domain] >= pods:
            found += 1
            if _below(x, found) == 0:
                x.chosen[scope] = domain
        x.tally[domain] = 0
    for i in range(x.counters[NODES]):
        if t.domain[level, x.nodes[i]] != x.chosen[scope] or x.chosen[scope] == NONE:
            x.counts[i] = 0


@compiled_part
def _insert_piece(t: Tables, s: State, x: Scratch, p: int, first: int, fewest_nodes: bool) -> int:
    """Place the pods of piece ``p`` of the gang whose pods begin at ``first``. Return how many found a node."""
    piece = t.pieces[p]
    for i in range(x.counters[NODES]):
        x.counts[i] = _room(t, s, x.nodes[i], piece["pod"])
    for a in range(piece["apart"], piece["apart_end"]):
        level, other = t.apart[a, 0], t.pieces[t.apart[a, 1]]
        for number in range(other["count"] if t.apart[a, 1] != p else 0):
            _close(t, x, level, s.pods[first + other["first"] + number]["node"])
    for k in range(piece["scopes"], piece["scopes_end"]):
        _confine(t, x, t.scopes[k, 0], t.scopes[k, 1], piece["count"])
    for placed in range(piece["count"]):
        best = _best_node(t, s, x, piece["pod"], fewest_nodes)
        if best == NONE:
            return placed
        number, node = first + piece["first"] + placed, x.nodes[best]
        pod = s.pods[number]
        pod["pod"], pod["node"], pod["card"] = piece["pod"], node, _card(t, s, node, piece["pod"])
        _move(t, s, number, 1)
        x.counts[best] -= 1
        for a in range(piece["apart"], piece["apart_end"]):
            if t.apart[a, 1] == p:
                _close(t, x, t.apart[a, 0], node)
    return int(piece["count"])


@compiled_part
def _insert(t: Tables, s: State, x: Scratch, way: int, fewest_nodes: bool) -> bool:
    """Admit a gang on ``nodes``, or change nothing."""
    own = t.ways[way]
    gang = s.stack[t.first_gang[own["family"]] + s.waiting[own["family"]] - 1]
    first = t.first_pod[gang]
    for scope in range(len(x.chosen)):
        x.chosen[scope] = NONE
    for p in range(own["pieces"], own["pieces_end"]):
        placed = _insert_piece(t, s, x, p, first, fewest_nodes)
        if placed < t.pieces[p]["count"]:
            for number in range(first, first + t.pieces[p]["first"] + placed):
                _move(t, s, number, -1)
            return False
    _account(t, s, gang, way, 1)
    x.added[x.counters[ADDED]] = gang
    x.counters[ADDED] += 1
    return True


@compiled_part
def _list(x: Scratch, node: int) -> None:
    if not x.listed[node]:
        x.listed[node], x.nodes[x.counters[NODES]] = 1, node
        x.counters[NODES] += 1


@compiled_part
def _remove(t: Tables, s: State, x: Scratch, gang: int) -> None:
    """Remove a gang, so that ``_undo`` can restore it. Its nodes join ``nodes``."""
    way = s.way[gang]
    for number in range(t.first_pod[gang], t.first_pod[gang] + t.ways[way]["pods"]):
        x.saved[number] = s.pods[number]
        _list(x, s.pods[number]["node"])
        _move(t, s, number, -1)
    _account(t, s, gang, way, -1)
    x.removed[x.counters[REMOVED], 0], x.removed[x.counters[REMOVED], 1] = gang, way
    x.counters[REMOVED] += 1


@compiled_part
def _undo(t: Tables, s: State, x: Scratch) -> None:
    """Undo the step in reverse order, which also restores the stacks of waiting gangs."""
    for i in range(x.counters[ADDED] - 1, -1, -1):
        gang = x.added[i]
        for number in range(t.first_pod[gang], t.first_pod[gang] + t.ways[s.way[gang]]["pods"]):
            _move(t, s, number, -1)
        _account(t, s, gang, s.way[gang], -1)
    for i in range(x.counters[REMOVED] - 1, -1, -1):
        gang, way = x.removed[i, 0], x.removed[i, 1]
        for number in range(t.first_pod[gang], t.first_pod[gang] + t.ways[way]["pods"]):
            s.pods[number] = x.saved[number]
            _move(t, s, number, 1)
        _account(t, s, gang, way, 1)


# --- one step ---


@compiled_part
def _is_open(t: Tables, s: State, node: int) -> bool:
    """Return whether some pod may fit on the node."""
    for r in range(len(t.scale)):  # noqa: SIM110 - Numba has no generator expressions
        if s.free[node, r] < t.least[r]:
            return False
    return True


@compiled_part
def _open_node(t: Tables, s: State, x: Scratch, pod: int) -> int:
    """Return a random node that admits a pod class, preferably one with room."""
    node = _below(x, len(s.head))
    for attempt in range(64):
        if t.fits[t.node_class[node], pod] and (attempt >= 12 or _is_open(t, s, node)):
            break
        node = _below(x, len(s.head))
    return node


@compiled_part
def _list_region(t: Tables, s: State, x: Scratch, way: int) -> None:
    """Add a domain that suits a way to ``nodes``, or some nodes if it has no scope."""
    level, pod = t.ways[way]["level"], t.pieces[t.ways[way]["pieces"]]["pod"]
    node = _open_node(t, s, x, pod)
    _list(x, node)
    if level == NONE or t.domain[level, node] == NONE:
        size = min(REGION + t.ways[way]["pods"] / math.sqrt(1 - _random(x)), 4 * len(s.head))
        for _ in range(int(size)):
            _list(x, _open_node(t, s, x, pod))
    else:
        for i in range(t.bounds[level, t.domain[level, node]], t.bounds[level, t.domain[level, node] + 1]):
            _list(x, t.by_domain[level, i])


@compiled_part
def _pool(t: Tables, s: State, x: Scratch, drops_full: bool) -> None:
    """Sum the free resources of the open ``nodes``, and forget what is known about their room."""
    for r in range(len(t.scale)):
        x.pooled[r] = 0
    kept = 0
    for i in range(x.counters[NODES]):
        node = x.nodes[i]
        is_open = _is_open(t, s, node)
        for r in range(len(t.scale) if is_open else 0):
            x.pooled[r] += s.free[node, r]
        x.nodes[kept], x.listed[node] = node, is_open or not drops_full
        kept += x.listed[node]
    x.counters[WORK] += x.counters[NODES]
    x.counters[NODES] = kept
    x.counters[STAMP] += 1


@compiled_part
def _may_fit(t: Tables, s: State, x: Scratch, way: int) -> bool:
    """Return whether a gang waits, is within the limits, and may fit on ``nodes`` as of the last ``_pool``."""
    own = t.ways[way]
    if not s.waiting[own["family"]]:
        return False
    for r in range(len(t.scale)):
        if t.pooled[way, r] > x.pooled[r]:
            return False
    for p in range(own["pieces"], own["pieces_end"]):
        pod = t.pieces[p]["pod"]
        if x.rooms[pod, 0] != x.counters[STAMP]:
            x.rooms[pod, 0], x.rooms[pod, 1] = x.counters[STAMP], 0
            for i in range(x.counters[NODES]):
                x.rooms[pod, 1] += _room(t, s, x.nodes[i], pod)
            x.counters[WORK] += x.counters[NODES]
        if x.rooms[pod, 1] < t.pieces[p]["count"]:
            return False
    for i in range(own["rows"], own["rows_end"]):  # noqa: SIM110
        if t.rows[i, 1] > s.room[t.rows[i, 0]]:
            return False
    return True


@compiled_part
def _ruin(t: Tables, s: State, x: Scratch, wanted: int) -> None:
    """Remove a few gangs from ``nodes``. With a way that is ``wanted``, go on until it may fit."""
    region, left = x.counters[NODES], 1 + _below(x, 2) + (_random(x) < 0.2)
    for attempt in range(8 * region):
        node = x.nodes[_below(x, region) if attempt else 0]
        if s.head[node] != NONE:
            _remove(t, s, x, s.pods[s.head[node]]["gang"])
            while s.head[node] != NONE and _random(x) < 0.85:
                _remove(t, s, x, s.pods[s.head[node]]["gang"])
            left -= 1
            if left <= 0:
                if wanted == NONE:
                    return
                _pool(t, s, x, False)
                if _may_fit(t, s, x, wanted):
                    return


@compiled_part
def _nominate(t: Tables, s: State, x: Scratch, way: int, thrift: float) -> None:
    """Make a way a candidate. A ``thrift`` of 0 puts heavy gangs first, and 1 the most weight for the price."""
    if _may_fit(t, s, x, way):
        i = x.counters[CANDIDATES]
        x.candidates[i], x.keys[i] = way, t.merit[way, 0] - thrift * t.merit[way, 1] + _random(x) / 2
        x.counters[CANDIDATES] += 1


@compiled_part
def _recreate(t: Tables, s: State, x: Scratch, fewest_nodes: bool) -> None:
    """Insert waiting gangs until none fits."""
    _pool(t, s, x, True)
    x.counters[CANDIDATES], thrift, first = 0, _random(x), _below(x, len(t.ways))
    for i in range(first, first + min(len(t.ways), MAX_WAYS)):
        _nominate(t, s, x, i if i < len(t.ways) else i - len(t.ways), thrift)
    for i in range(x.counters[REMOVED] if len(t.ways) > MAX_WAYS else 0):
        _nominate(t, s, x, x.removed[i, 1], thrift)
    x.counters[WORK] += min(len(t.ways), MAX_WAYS)
    count = x.counters[CANDIDATES]
    while count:
        best = 0
        for i in range(count):
            best = i if x.keys[i] > x.keys[best] else best
        x.counters[WORK] += count
        if not _insert(t, s, x, x.candidates[best], fewest_nodes):
            count -= 1
            x.candidates[best], x.keys[best] = x.candidates[count], x.keys[count]
            continue
        _pool(t, s, x, True)
        before, count = count, 0
        for i in range(before):
            x.candidates[count], x.keys[count] = x.candidates[i], x.keys[i]
            count += _may_fit(t, s, x, x.candidates[i])


@compiled_part
def _step(t: Tables, s: State, x: Scratch, fewest_nodes: bool) -> None:
    for i in range(x.counters[NODES]):
        x.listed[x.nodes[i]] = 0
    x.counters[NODES] = x.counters[REMOVED] = x.counters[ADDED] = 0
    x.counters[TIGHT] = fewest_nodes or _random(x) < 0.25
    way = _below(x, len(t.ways))
    is_wanted = s.waiting[t.ways[way]["family"]] > 0 and _random(x) < 0.1
    _list_region(t, s, x, way)
    # With a second domain, gangs can move between the two.
    if t.ways[way]["level"] != NONE and _random(x) < (0.7 if fewest_nodes else 0.1):
        _list_region(t, s, x, way)
    _ruin(t, s, x, way if is_wanted else NONE)
    if is_wanted:
        _pool(t, s, x, True)
        if _may_fit(t, s, x, way):
            _insert(t, s, x, way, fewest_nodes)
    _recreate(t, s, x, fewest_nodes)


def anneal(t: Tables, s: State, x: Scratch, work: int, temperature: float, goal: Ints) -> None:
    """Take steps for this much ``work``, or until ``best`` reaches ``goal``: a weight and a number of nodes.

    Once the weight is reached, the steps keep it and look for fewer nodes.
    """
    _anneal(by_reference(t), by_reference(s), by_reference(x), work, temperature, goal)


@compiled_part
def _anneal(t: Tables, s: State, x: Scratch, work: int, temperature: float, goal: Ints) -> None:
    end = x.counters[WORK] + work
    while x.counters[WORK] < end and (x.best[0] < goal[0] or x.best[1] > goal[1]):
        weight, nodes = s.totals[0], s.totals[1]
        fewest_nodes = weight >= goal[0]
        _step(t, s, x, fewest_nodes)
        slack = -math.log(1 - _random(x))
        if fewest_nodes:
            is_kept = s.totals[0] > weight or (s.totals[0] == weight and s.totals[1] <= nodes + slack / 8)
        else:
            is_kept = s.totals[0] >= weight - temperature * slack
        if not is_kept:
            _undo(t, s, x)
        elif s.totals[0] > x.best[0] or (s.totals[0] == x.best[0] and s.totals[1] < x.best[1]):
            x.best[0], x.best[1] = s.totals[0], s.totals[1]
            for gang in range(len(s.way)):
                x.best_way[gang] = s.way[gang]
            for number in range(len(s.pods)):
                x.best_node[number] = s.pods[number]["node"]
            x.counters[WORK] += len(s.pods) // 8

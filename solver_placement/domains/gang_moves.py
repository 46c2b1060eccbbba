"""The compiled moves of the search in domains: insert one gang on the nodes of a step, remove one, and undo a step.

Those nodes are the *region*. A gang is inserted piece by piece, where a piece is the equal pods of one task group. The
room of each node for the piece is counted first. Its rules then set counts to 0: a scope, such as "all in one rack",
leaves only one domain, and an anti-affinity closes the domains that it must stay apart from. Each pod goes to the best
node with a count left.

For example, a piece of 4 pods needs one rack, and the step has racks with room for 3, 4 and 6. One of the last two is
drawn. If a later piece finds no room, the whole gang is taken off again.

The pods of a node form a doubly linked list, which begins at ``state.first_pod_on[node]``.
"""

# float: scores and probabilities; what fits is decided on integers
import math

from solver_placement.domains.scratch import Scratch, draw, draw_below
from solver_placement.domains.tables import NONE, State, Tables
from solver_placement.methods.compiled import compiled_part

_LEAST_SCORE = 0.01
"""Added to every score, so that the random factor also varies the choice among perfect fits."""
_EMPTY_NODE_SCORE = 1e6
"""Above any other score. When nodes are to be saved, an empty one is the last resort."""


# --- one pod ---


@compiled_part
def room_on(tables: Tables, state: State, node: int, pod: int) -> int:
    """Return how many more pods of a class fit on a node."""
    for resource in range(len(tables.scale)):
        if state.free[node, resource] < tables.requests[pod, resource]:
            return 0
    room: int = tables.fits[tables.node_class[node], pod]
    for resource in range(len(tables.scale)):
        if room > 1 and tables.requests[pod, resource]:
            room = min(room, state.free[node, resource] // tables.requests[pod, resource])
    if tables.cards[node] and tables.requests[pod, tables.shared]:
        asked, empty, beside = tables.requests[pod, tables.shared], state.free[node, tables.shared], 0
        for card in range(tables.cards[node]):
            if state.loads[node, card]:
                empty -= tables.card_size - state.loads[node, card]
                beside += (tables.card_size - state.loads[node, card]) // asked
        whole = asked >= tables.card_size
        room = min(room, empty // asked if whole else beside + empty // tables.card_size * (tables.card_size // asked))
    return room


@compiled_part
def _card(tables: Tables, state: State, node: int, pod: int) -> int:
    """Return the fullest device with room for the pod's share, or NONE if it has no share."""
    best = NONE
    if tables.cards[node] and 0 < tables.requests[pod, tables.shared] < tables.card_size:
        for card in range(tables.cards[node]):
            has_room = state.loads[node, card] + tables.requests[pod, tables.shared] <= tables.card_size
            if has_room and (best == NONE or state.loads[node, card] > state.loads[node, best]):
                best = card
    return best


@compiled_part
def _move(tables: Tables, state: State, number: int, sign: int) -> None:
    """Put a pod on the node and device of its record (1), or take it off (-1)."""
    pod = state.pods[number]
    node = pod["node"]
    for resource in range(len(tables.scale)):
        state.free[node, resource] -= sign * tables.requests[pod["pod"], resource]
    if pod["card"] != NONE:
        state.loads[node, pod["card"]] += sign * tables.requests[pod["pod"], tables.shared]
    state.totals.nodes -= state.first_pod_on[node] != NONE
    if sign > 0:
        pod["previous"], pod["next"] = NONE, state.first_pod_on[node]
    if pod["next"] != NONE:
        state.pods[pod["next"]]["previous"] = number if sign > 0 else pod["previous"]
    if pod["previous"] == NONE:
        state.first_pod_on[node] = number if sign > 0 else pod["next"]
    else:
        state.pods[pod["previous"]]["next"] = pod["next"]
    state.totals.nodes += state.first_pod_on[node] != NONE


@compiled_part
def _best_node(tables: Tables, state: State, scratch: Scratch, pod: int, saves_nodes: bool) -> int:
    """Return the position in the region where a pod leaves the least room, or else the most even room."""
    best, lowest = NONE, math.inf
    for i in range(scratch.counters.region_size):
        if scratch.counts[i] > 0:
            node, low, high = scratch.region[i], math.inf, 0.0
            for resource in range(len(tables.scale)):
                if tables.requests[pod, resource]:
                    left = (state.free[node, resource] - tables.requests[pod, resource]) * tables.scale[resource]
                    low, high = min(low, left), max(high, left)
            score = ((low if scratch.counters.packs_tightly else high - low) + _LEAST_SCORE) * (1 + 2 * draw(scratch))
            if saves_nodes and state.first_pod_on[node] == NONE:
                score = _EMPTY_NODE_SCORE * (1 + draw(scratch) + 1 / scratch.counts[i])
            if score < lowest:
                best, lowest = i, score
    scratch.counters.work += scratch.counters.region_size
    return best


# --- one gang ---


@compiled_part
def _account(tables: Tables, state: State, gang: int, way: int, sign: int) -> None:
    """Count a gang as admitted (1) or as waiting (-1)."""
    own = tables.ways[way]
    for i in range(own["uses"], own["uses_end"]):
        state.room[tables.uses[i]["limit"]] -= sign * tables.uses[i]["amount"]
    state.totals.weight += sign * own["weight"]
    state.way[gang] = way if sign > 0 else NONE
    if sign < 0:
        state.stack[tables.first_gang[own["family"]] + state.waiting[own["family"]]] = gang
    state.waiting[own["family"]] -= sign


@compiled_part
def _close(tables: Tables, scratch: Scratch, level: int, node: int) -> None:
    """Leave no room in the domain of ``node``."""
    for i in range(scratch.counters.region_size if tables.domain[level, node] != NONE else 0):
        if tables.domain[level, scratch.region[i]] == tables.domain[level, node]:
            scratch.counts[i] = 0


@compiled_part
def _confine(tables: Tables, scratch: Scratch, scope: int, level: int, pods: int) -> None:
    """Leave room only in the scope's domain. If it has none yet, choose a random one with room for ``pods``."""
    unchosen, found = scratch.counters.region_size * (scratch.chosen[scope] == NONE), 0
    for i in range(unchosen):
        scratch.tally[tables.domain[level, scratch.region[i]]] += scratch.counts[i]
    for i in range(unchosen):
        domain = tables.domain[level, scratch.region[i]]
        if domain != NONE and scratch.tally[domain] >= pods:
            found += 1
            if draw_below(scratch, found) == 0:
                scratch.chosen[scope] = domain
        scratch.tally[domain] = 0
    for i in range(scratch.counters.region_size):
        if tables.domain[level, scratch.region[i]] != scratch.chosen[scope] or scratch.chosen[scope] == NONE:
            scratch.counts[i] = 0


@compiled_part
def _insert_piece(
    tables: Tables, state: State, scratch: Scratch, piece_number: int, first: int, saves_nodes: bool
) -> int:
    """Place the pods of one piece of the gang whose pods begin at ``first``. Return how many found a node."""
    piece = tables.pieces[piece_number]
    for i in range(scratch.counters.region_size):
        scratch.counts[i] = room_on(tables, state, scratch.region[i], piece["pod"])
    for rule in range(piece["apart"], piece["apart_end"]):
        level, other = tables.apart[rule, 0], tables.pieces[tables.apart[rule, 1]]
        for number in range(other["count"] if tables.apart[rule, 1] != piece_number else 0):
            _close(tables, scratch, level, state.pods[first + other["first"] + number]["node"])
    for entry in range(piece["scopes"], piece["scopes_end"]):
        _confine(tables, scratch, tables.scopes[entry, 0], tables.scopes[entry, 1], piece["count"])
    for placed in range(piece["count"]):
        best = _best_node(tables, state, scratch, piece["pod"], saves_nodes)
        if best == NONE:
            return placed
        number, node = first + piece["first"] + placed, scratch.region[best]
        pod = state.pods[number]
        pod["pod"], pod["node"], pod["card"] = piece["pod"], node, _card(tables, state, node, piece["pod"])
        _move(tables, state, number, 1)
        scratch.counts[best] -= 1
        for rule in range(piece["apart"], piece["apart_end"]):
            if tables.apart[rule, 1] == piece_number:
                _close(tables, scratch, tables.apart[rule, 0], node)
    return int(piece["count"])


@compiled_part
def insert_gang(tables: Tables, state: State, scratch: Scratch, way: int, saves_nodes: bool) -> bool:
    """Admit a gang on the region, or change nothing."""
    own = tables.ways[way]
    gang = state.stack[tables.first_gang[own["family"]] + state.waiting[own["family"]] - 1]
    first = tables.first_pod[gang]
    for scope in range(len(scratch.chosen)):
        scratch.chosen[scope] = NONE
    for piece_number in range(own["pieces"], own["pieces_end"]):
        placed = _insert_piece(tables, state, scratch, piece_number, first, saves_nodes)
        if placed < tables.pieces[piece_number]["count"]:
            for number in range(first, first + tables.pieces[piece_number]["first"] + placed):
                _move(tables, state, number, -1)
            return False
    _account(tables, state, gang, way, 1)
    scratch.added[scratch.counters.added] = gang
    scratch.counters.added += 1
    return True


@compiled_part
def add_to_region(scratch: Scratch, node: int) -> None:
    """Add a node to the region, unless it is there."""
    if not scratch.is_in_region[node]:
        scratch.is_in_region[node] = True
        scratch.region[scratch.counters.region_size] = node
        scratch.counters.region_size += 1


@compiled_part
def remove_gang(tables: Tables, state: State, scratch: Scratch, gang: int) -> None:
    """Remove a gang, so that ``undo_step`` can restore it. Its nodes join the region."""
    way = state.way[gang]
    for number in range(tables.first_pod[gang], tables.first_pod[gang] + tables.ways[way]["pods"]):
        scratch.saved[number] = state.pods[number]
        add_to_region(scratch, state.pods[number]["node"])
        _move(tables, state, number, -1)
    _account(tables, state, gang, way, -1)
    scratch.removed_gangs[scratch.counters.removed] = gang
    scratch.removed_ways[scratch.counters.removed] = way
    scratch.counters.removed += 1


@compiled_part
def undo_step(tables: Tables, state: State, scratch: Scratch) -> None:
    """Undo the step in reverse order, which also restores the stacks of waiting gangs."""
    for i in range(scratch.counters.added - 1, -1, -1):
        gang = scratch.added[i]
        for number in range(tables.first_pod[gang], tables.first_pod[gang] + tables.ways[state.way[gang]]["pods"]):
            _move(tables, state, number, -1)
        _account(tables, state, gang, state.way[gang], -1)
    for i in range(scratch.counters.removed - 1, -1, -1):
        gang, way = scratch.removed_gangs[i], scratch.removed_ways[i]
        for number in range(tables.first_pod[gang], tables.first_pod[gang] + tables.ways[way]["pods"]):
            state.pods[number] = scratch.saved[number]
            _move(tables, state, number, 1)
        _account(tables, state, gang, way, 1)

"""The *region* of the compiled search: the nodes on which one step removes and inserts gangs.

A step on all nodes would be slow, and a gang that must stay in one rack cannot use them anyway. So the region is a
*domain* of that gang, such as one rack, or a few random nodes if it needs none. A *level* is a sort of domain.

Most waiting gangs do not fit the region, and `may_fit` says so cheaply. For example, two nodes have 3 free GPUs each.
A gang that needs 8 exceeds their sum. One with a pod of 4 does not, but no node has room for that pod.

``tables`` is the problem, ``state`` the current placement, and ``scratch`` the working memory. A *way* is one choice of
how a gang runs. It consists of *pieces*, each of which is ``count`` pods of one class. ``NONE`` stands for no number.
"""

# float: scores and probabilities; what fits is decided on integers
import math

from solver_placement.domains.gang_moves import add_to_region, room_on
from solver_placement.domains.scratch import Scratch, draw, draw_below
from solver_placement.domains.tables import NONE, State, Tables
from solver_placement.methods.compiled import compiled_part

_USUAL_SIZE = 12
"""The number of random nodes, beside one for each pod, that stand in for a domain."""
_MOST_DRAWS_PER_NODE = 4
"""After this many draws for each node of the cluster, nearly all nodes are in the region."""
_NODE_DRAWS = 64
_DRAWS_FOR_ROOM = 12
"""How often a node is drawn until it suits a pod, and for how many of those draws it must also have room."""


@compiled_part
def clear_region(scratch: Scratch) -> None:
    """Take all nodes out of the region."""
    for position in range(scratch.counters.region_size):
        scratch.is_in_region[scratch.region[position]] = False
    scratch.counters.region_size = 0


@compiled_part
def add_domain(tables: Tables, state: State, scratch: Scratch, way: int) -> None:
    """Add a random node that suits a way, and then the rest of its domain, or random nodes if no domain applies."""
    level = tables.ways[way]["level"]
    first_piece = tables.pieces[tables.ways[way]["pieces"]]
    node = _draw_node(tables, state, scratch, first_piece["pod"])
    add_to_region(scratch, node)
    domain = NONE if level == NONE else tables.domain[level, node]
    if domain != NONE:
        for position in range(tables.bounds[level, domain], tables.bounds[level, domain + 1]):
            add_to_region(scratch, tables.by_domain[level, position])
        return
    # The divisor is at most 1. It is usually near that, and now and then so small that the region is very large.
    draws = _USUAL_SIZE + tables.ways[way]["pods"] / math.sqrt(1 - draw(scratch))
    for _ in range(int(min(draws, _MOST_DRAWS_PER_NODE * len(tables.node_class)))):
        add_to_region(scratch, _draw_node(tables, state, scratch, first_piece["pod"]))


@compiled_part
def _draw_node(tables: Tables, state: State, scratch: Scratch, pod_class: int) -> int:
    """Return a random node, preferably one that admits a pod class and is not full."""
    node = draw_below(scratch, len(tables.node_class))
    for attempt in range(_NODE_DRAWS):
        admits_pod = tables.fits[tables.node_class[node], pod_class] > 0
        if admits_pod and (attempt >= _DRAWS_FOR_ROOM or not _is_full(tables, state, node)):
            break
        node = draw_below(scratch, len(tables.node_class))
    return node


@compiled_part
def _is_full(tables: Tables, state: State, node: int) -> bool:
    """Return whether a node has less of some resource free than the smallest request of any pod."""
    for resource in range(len(tables.least)):  # noqa: SIM110 - Numba has no generator expressions
        if state.free[node, resource] < tables.least[resource]:
            return True
    return False


@compiled_part
def measure_room(tables: Tables, state: State, scratch: Scratch) -> None:
    """Prepare for `may_fit`, after the placement or the region has changed."""
    _measure(tables, state, scratch, False)


@compiled_part
def drop_full_nodes(tables: Tables, state: State, scratch: Scratch) -> None:
    """Like `measure_room`, and also take the full nodes out of the region."""
    _measure(tables, state, scratch, True)


@compiled_part
def _measure(tables: Tables, state: State, scratch: Scratch, drops_full: bool) -> None:
    """Sum what is free on the nodes that are not full, and make the cache of `_room_for` stale."""
    for resource in range(len(scratch.free_in_region)):
        scratch.free_in_region[resource] = 0
    kept = 0
    for position in range(scratch.counters.region_size):
        node = scratch.region[position]
        if not _is_full(tables, state, node):
            for resource in range(len(scratch.free_in_region)):
                scratch.free_in_region[resource] += state.free[node, resource]
        elif drops_full:
            scratch.is_in_region[node] = False
            continue
        scratch.region[kept] = node
        kept += 1
    scratch.counters.work += scratch.counters.region_size
    scratch.counters.region_size = kept
    scratch.counters.measurements += 1


@compiled_part
def may_fit(tables: Tables, state: State, scratch: Scratch, way: int) -> bool:
    """Return whether a gang of this way waits, and may fit the region as last measured. Inserting it can still fail."""
    own = tables.ways[way]
    if not state.waiting[own["family"]]:
        return False
    # The nodes together need room for its total request, and for each piece on its own.
    for resource in range(len(scratch.free_in_region)):
        if tables.pooled[way, resource] > scratch.free_in_region[resource]:
            return False
    for piece_number in range(own["pieces"], own["pieces_end"]):
        piece = tables.pieces[piece_number]
        if _room_for(tables, state, scratch, piece["pod"]) < piece["count"]:
            return False
    # It must stay within each limit, such as a quota.
    for use_number in range(own["uses"], own["uses_end"]):
        use = tables.uses[use_number]
        if use["amount"] > state.room[use["limit"]]:
            return False
    return True


@compiled_part
def _room_for(tables: Tables, state: State, scratch: Scratch, pod_class: int) -> int:
    """Return how many pods of a class fit the region. They are counted once for each measurement."""
    if scratch.counted_at[pod_class] != scratch.counters.measurements:
        room = 0
        for position in range(scratch.counters.region_size):
            room += room_on(tables, state, scratch.region[position], pod_class)
        scratch.room_in_region[pod_class] = room
        scratch.counted_at[pod_class] = scratch.counters.measurements
        scratch.counters.work += scratch.counters.region_size
    return int(scratch.room_in_region[pod_class])

"""The compiled search: empty a few nodes of one domain, insert waiting gangs there greedily, and keep or undo that.

This is ruin and recreate. For example, a step picks a rack, removes the two gangs on one of its nodes, and then finds
that a heavier waiting gang and one of the two fit. That is better, so it is kept. A worse result is kept now and then
too, by simulated annealing, as in Christiaens and Vanden Berghe's "Slack Induction by String Removals" (2020).

``tables`` has the problem, ``state`` the current placement, and ``scratch`` the lists of one step and the best
placement so far. Everything is a number that indexes their arrays, and ``NONE`` (-1) stands for nothing.

- A *domain* is a set of nodes such as one rack, and its *level* is the sort of domain, such as "rack".
- A *family* is a set of identical gangs, and a *way* is one choice of how such a gang runs. A way's ``level`` is the
  widest at which its pods must share a domain, or NONE.
- A *piece* of a way is ``count`` identical pods. A variable ``pod`` is the class of such pods, and not a single one.
- The *rows* of a way are pairs of a limit, such as a quota, and how much the way uses of it.
- ``nodes`` is ``scratch.nodes``, the nodes of the current step. The length of each list is in ``scratch.counters``.
- ``state.head`` has the first pod of each node, or NONE for an empty node. Its length is the number of nodes, as that
  of ``tables.scale`` is the number of resources.
- ``state.totals``, ``scratch.best`` and ``goal`` are pairs of the admitted weight and the number of nodes in use.

No function allocates memory or uses ``:=``, which Numba miscompiles. Work is counted in nodes and ways examined, so a
seed takes the same steps on any machine.
"""

# float: scores and probabilities; what fits is decided on integers
from __future__ import annotations

import math

from solver_placement.domains.gang_moves import insert_gang, list_node, remove_gang, room_on, undo_step
from solver_placement.domains.scratch import (
    ADDED,
    CANDIDATES,
    MAX_WAYS,
    NODES,
    REMOVED,
    STAMP,
    TIGHT,
    WORK,
    Scratch,
    draw,
    draw_below,
)
from solver_placement.domains.tables import NONE, State, Tables
from solver_placement.methods.arrays import Ints
from solver_placement.methods.compiled import compiled_part
from solver_placement.methods.references import by_reference

REGION = 12
"""The usual number of nodes of a step that is in no domain."""
_NODE_DRAWS = 64
_DRAWS_FOR_ROOM = 12
"""How often a node is drawn that suits a pod, and for how many of those draws it must also have room."""

# The chances that vary the steps. They affect only how soon a good placement is found.
_THIRD_NODE = 0.2
"""A step empties one or two nodes, and this often one more."""
_NEXT_GANG = 0.85
"""The chance that a further gang is removed from a node, so that most nodes become empty."""
_TIGHT_PACKING = 0.25
"""How often pods go where they leave the least room. Otherwise they keep a node's resources in proportion."""
_FOR_ONE_GANG = 0.1
"""How often a step makes room for one waiting gang, however much must go. That is costly, and seldom kept."""
_SECOND_DOMAIN = 0.1
_SECOND_DOMAIN_TO_SAVE_NODES = 0.7
"""How often a step has two domains. Emptying a node usually needs a gang to move to another."""
_NODES_TEMPERATURE = 1 / 8
"""The mean number of further nodes that a step may use, and still be kept."""


@compiled_part
def _is_open(tables: Tables, state: State, node: int) -> bool:
    """Return whether the node is *open*: of each resource, it has at least the smallest request of any pod free."""
    for resource in range(len(tables.scale)):  # noqa: SIM110 - Numba has no generator expressions
        if state.free[node, resource] < tables.least[resource]:
            return False
    return True


@compiled_part
def _open_node(tables: Tables, state: State, scratch: Scratch, pod: int) -> int:
    """Return a random node that admits a pod class, preferably one with room."""
    node = draw_below(scratch, len(state.head))
    for attempt in range(_NODE_DRAWS):
        if tables.fits[tables.node_class[node], pod] and (attempt >= _DRAWS_FOR_ROOM or _is_open(tables, state, node)):
            break
        node = draw_below(scratch, len(state.head))
    return node


@compiled_part
def _list_region(tables: Tables, state: State, scratch: Scratch, way: int) -> None:
    """Add to ``nodes`` the domain of a random node that suits a way, or random nodes if no domain applies."""
    level, pod = tables.ways[way]["level"], tables.pieces[tables.ways[way]["pieces"]]["pod"]
    node = _open_node(tables, state, scratch, pod)
    list_node(scratch, node)
    if level == NONE or tables.domain[level, node] == NONE:
        # The factor on the number of pods is at least 1. It is usually small, and now and then very large.
        size = min(REGION + tables.ways[way]["pods"] / math.sqrt(1 - draw(scratch)), 4 * len(state.head))
        for _ in range(int(size)):
            list_node(scratch, _open_node(tables, state, scratch, pod))
    else:
        for i in range(
            tables.bounds[level, tables.domain[level, node]], tables.bounds[level, tables.domain[level, node] + 1]
        ):
            list_node(scratch, tables.by_domain[level, i])


@compiled_part
def _pool(tables: Tables, state: State, scratch: Scratch, drops_full: bool) -> None:
    """Sum the free resources of the open ``nodes`` in ``scratch.pooled``, and forget what is known about their room.

    With ``drops_full``, the nodes that are not open leave the list. A new ``STAMP`` makes ``scratch.rooms`` stale.
    """
    for resource in range(len(tables.scale)):
        scratch.pooled[resource] = 0
    kept = 0
    for i in range(scratch.counters[NODES]):
        node = scratch.nodes[i]
        is_open = _is_open(tables, state, node)
        for resource in range(len(tables.scale) if is_open else 0):
            scratch.pooled[resource] += state.free[node, resource]
        scratch.nodes[kept], scratch.listed[node] = node, is_open or not drops_full
        kept += scratch.listed[node]
    scratch.counters[WORK] += scratch.counters[NODES]
    scratch.counters[NODES] = kept
    scratch.counters[STAMP] += 1


@compiled_part
def _may_fit(tables: Tables, state: State, scratch: Scratch, way: int) -> bool:
    """Return whether a gang waits, is within the limits, and may fit on ``nodes`` as of the last ``_pool``.

    The nodes together need room for its total request, and for each piece on its own. The insertion may still fail.
    """
    own = tables.ways[way]
    if not state.waiting[own["family"]]:
        return False
    for resource in range(len(tables.scale)):
        if tables.pooled[way, resource] > scratch.pooled[resource]:
            return False
    for piece_number in range(own["pieces"], own["pieces_end"]):
        pod = tables.pieces[piece_number]["pod"]
        # ``rooms`` is a cache by pod class: the stamp at which it was filled, and how many such pods fit on ``nodes``.
        if scratch.rooms[pod, 0] != scratch.counters[STAMP]:
            scratch.rooms[pod, 0], scratch.rooms[pod, 1] = scratch.counters[STAMP], 0
            for i in range(scratch.counters[NODES]):
                scratch.rooms[pod, 1] += room_on(tables, state, scratch.nodes[i], pod)
            scratch.counters[WORK] += scratch.counters[NODES]
        if scratch.rooms[pod, 1] < tables.pieces[piece_number]["count"]:
            return False
    for i in range(own["rows"], own["rows_end"]):  # noqa: SIM110
        if tables.rows[i, 1] > state.room[tables.rows[i, 0]]:
            return False
    return True


@compiled_part
def _ruin(tables: Tables, state: State, scratch: Scratch, wanted: int) -> None:
    """Remove gangs from one to three of ``nodes``. Unless the way ``wanted`` is NONE, go on until it may fit."""
    # Removing a gang adds its other nodes to the list. Only those that are listed at the start are drawn.
    region = scratch.counters[NODES]
    left = 1 + draw_below(scratch, 2) + (draw(scratch) < _THIRD_NODE)
    for attempt in range(8 * region):
        node = scratch.nodes[draw_below(scratch, region) if attempt else 0]
        if state.head[node] != NONE:
            remove_gang(tables, state, scratch, state.pods[state.head[node]]["gang"])
            while state.head[node] != NONE and draw(scratch) < _NEXT_GANG:
                remove_gang(tables, state, scratch, state.pods[state.head[node]]["gang"])
            left -= 1
            if left <= 0:
                if wanted == NONE:
                    return
                _pool(tables, state, scratch, False)
                if _may_fit(tables, state, scratch, wanted):
                    return


@compiled_part
def _nominate(tables: Tables, state: State, scratch: Scratch, way: int, thrift: float) -> None:
    """Make a way a candidate for insertion, if it may fit. Candidates with a higher key are tried first.

    ``merit`` has the logarithms of the way's weight and of the price of its pods. So a ``thrift`` of 0 puts heavy gangs
    first, and 1 the most weight for the price. A little noise varies the order.
    """
    if _may_fit(tables, state, scratch, way):
        i = scratch.counters[CANDIDATES]
        scratch.candidates[i], scratch.keys[i] = (
            way,
            tables.merit[way, 0] - thrift * tables.merit[way, 1] + draw(scratch) / 2,
        )
        scratch.counters[CANDIDATES] += 1


@compiled_part
def _recreate(tables: Tables, state: State, scratch: Scratch, fewest_nodes: bool) -> None:
    """Insert waiting gangs until none fits."""
    _pool(tables, state, scratch, True)
    scratch.counters[CANDIDATES] = 0
    thrift = draw(scratch)
    # Consider at most MAX_WAYS ways, from a random one on. If that is not all, add those of the removed gangs.
    first = draw_below(scratch, len(tables.ways))
    for i in range(first, first + min(len(tables.ways), MAX_WAYS)):
        _nominate(tables, state, scratch, i if i < len(tables.ways) else i - len(tables.ways), thrift)
    for i in range(scratch.counters[REMOVED] if len(tables.ways) > MAX_WAYS else 0):
        _nominate(tables, state, scratch, scratch.removed[i, 1], thrift)
    scratch.counters[WORK] += min(len(tables.ways), MAX_WAYS)
    count = scratch.counters[CANDIDATES]
    # Try the best candidate, and drop it if it fails. After a success, keep only the candidates that may still fit.
    while count:
        best = 0
        for i in range(count):
            best = i if scratch.keys[i] > scratch.keys[best] else best
        scratch.counters[WORK] += count
        if not insert_gang(tables, state, scratch, scratch.candidates[best], fewest_nodes):
            count -= 1
            scratch.candidates[best], scratch.keys[best] = scratch.candidates[count], scratch.keys[count]
            continue
        _pool(tables, state, scratch, True)
        before, count = count, 0
        for i in range(before):
            scratch.candidates[count], scratch.keys[count] = scratch.candidates[i], scratch.keys[i]
            count += _may_fit(tables, state, scratch, scratch.candidates[i])


@compiled_part
def _step(tables: Tables, state: State, scratch: Scratch, fewest_nodes: bool) -> None:
    """Choose some nodes, ruin them and recreate them. The caller keeps the result, or undoes it."""
    for i in range(scratch.counters[NODES]):
        scratch.listed[scratch.nodes[i]] = 0
    scratch.counters[NODES] = scratch.counters[REMOVED] = scratch.counters[ADDED] = 0
    scratch.counters[TIGHT] = fewest_nodes or draw(scratch) < _TIGHT_PACKING
    way = draw_below(scratch, len(tables.ways))
    is_wanted = state.waiting[tables.ways[way]["family"]] > 0 and draw(scratch) < _FOR_ONE_GANG
    _list_region(tables, state, scratch, way)
    # With a second domain, gangs can move between the two.
    if tables.ways[way]["level"] != NONE and draw(scratch) < (
        _SECOND_DOMAIN_TO_SAVE_NODES if fewest_nodes else _SECOND_DOMAIN
    ):
        _list_region(tables, state, scratch, way)
    _ruin(tables, state, scratch, way if is_wanted else NONE)
    if is_wanted:
        _pool(tables, state, scratch, True)
        if _may_fit(tables, state, scratch, way):
            insert_gang(tables, state, scratch, way, fewest_nodes)
    _recreate(tables, state, scratch, fewest_nodes)


def anneal(tables: Tables, state: State, scratch: Scratch, work: int, temperature: float, goal: Ints) -> None:
    """Take steps for this much ``work``, or until ``best`` reaches ``goal``: a weight and a number of nodes.

    Once the weight is reached, the steps keep it and look for fewer nodes.
    """
    _anneal(by_reference(tables), by_reference(state), by_reference(scratch), work, temperature, goal)


@compiled_part
def _anneal(tables: Tables, state: State, scratch: Scratch, work: int, temperature: float, goal: Ints) -> None:
    end = scratch.counters[WORK] + work
    while scratch.counters[WORK] < end and (scratch.best[0] < goal[0] or scratch.best[1] > goal[1]):
        weight, nodes = state.totals[0], state.totals[1]
        fewest_nodes = weight >= goal[0]
        _step(tables, state, scratch, fewest_nodes)
        # The annealing rule: ``slack`` is random with a mean of 1, and scales how much worse a kept step may be.
        slack = -math.log(1 - draw(scratch))
        if fewest_nodes:
            is_kept = state.totals[0] > weight or (
                state.totals[0] == weight and state.totals[1] <= nodes + slack * _NODES_TEMPERATURE
            )
        else:
            is_kept = state.totals[0] >= weight - temperature * slack
        if not is_kept:
            undo_step(tables, state, scratch)
        elif state.totals[0] > scratch.best[0] or (
            state.totals[0] == scratch.best[0] and state.totals[1] < scratch.best[1]
        ):
            scratch.best[0], scratch.best[1] = state.totals[0], state.totals[1]
            for gang in range(len(state.way)):
                scratch.best_way[gang] = state.way[gang]
            for number in range(len(state.pods)):
                scratch.best_node[number] = state.pods[number]["node"]
            # Copying the placement counts as work too.
            scratch.counters[WORK] += len(state.pods) // 8

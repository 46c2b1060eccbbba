"""The *recreate* half of a step of the compiled search: insert waiting gangs greedily, until none fits the region.

The best order is not known, so each step draws one between "heaviest first" and "most weight for its price first". For
example, 8 GPUs are free, one gang has the weight 3 and needs all of them, and two have the weight 2 and need 4 each.
The first order gains 3, and the second 4.

The *region* is the nodes of this step. A *way* is one choice of how a gang runs, and identical gangs share theirs. Its
*weight* is the value of admitting it, and its *price* estimates how much of the scarce room its pods take. ``tables``
is the problem, ``state`` the current placement, and ``scratch`` the working memory.
"""

# float: scores and probabilities; what fits is decided on integers
from solver_placement.domains.gang_moves import insert_gang
from solver_placement.domains.region import drop_full_nodes, may_fit
from solver_placement.domains.scratch import MAX_WAYS, Scratch, draw, draw_below
from solver_placement.domains.tables import State, Tables
from solver_placement.methods.compiled import compiled_part


@compiled_part
def refill(tables: Tables, state: State, scratch: Scratch, saves_nodes: bool) -> None:
    """Insert the best candidate again and again. With ``saves_nodes``, an empty node is the last resort."""
    drop_full_nodes(tables, state, scratch)
    _list_candidates(tables, state, scratch)
    while scratch.counters.candidates > 0:
        best = _best_candidate(scratch)
        if insert_gang(tables, state, scratch, scratch.candidates[best], saves_nodes):
            # The way stays a candidate, because an identical gang may wait too.
            drop_full_nodes(tables, state, scratch)
            _keep_those_that_may_fit(tables, state, scratch)
        else:
            last = scratch.counters.candidates - 1
            _copy_candidate(scratch, last, best)
            scratch.counters.candidates = last


@compiled_part
def _list_candidates(tables: Tables, state: State, scratch: Scratch) -> None:
    """Consider at most MAX_WAYS ways, from a random one on. If that is not all, add those of the removed gangs."""
    scratch.counters.candidates = 0
    thrift = draw(scratch)
    all_ways = len(tables.ways)
    considered = min(all_ways, MAX_WAYS)
    first = draw_below(scratch, all_ways)
    for way in range(first, first + considered):
        _nominate(tables, state, scratch, way if way < all_ways else way - all_ways, thrift)
    if considered < all_ways:
        for position in range(scratch.counters.removed):
            _nominate(tables, state, scratch, scratch.removed_ways[position], thrift)
    scratch.counters.work += considered


@compiled_part
def _nominate(tables: Tables, state: State, scratch: Scratch, way: int, thrift: float) -> None:
    """Make a way a candidate if it may fit. A ``thrift`` of 0 ranks it by weight, and 1 by weight over price."""
    if may_fit(tables, state, scratch, way):
        noise = draw(scratch) / 2
        position = scratch.counters.candidates
        scratch.candidates[position] = way
        scratch.ranks[position] = tables.log_weight[way] - thrift * tables.log_price[way] + noise
        scratch.counters.candidates += 1


@compiled_part
def _best_candidate(scratch: Scratch) -> int:
    """Return the position of the candidate with the highest rank."""
    best = 0
    for position in range(scratch.counters.candidates):
        if scratch.ranks[position] > scratch.ranks[best]:
            best = position
    scratch.counters.work += scratch.counters.candidates
    return best


@compiled_part
def _keep_those_that_may_fit(tables: Tables, state: State, scratch: Scratch) -> None:
    kept = 0
    for position in range(scratch.counters.candidates):
        if may_fit(tables, state, scratch, scratch.candidates[position]):
            _copy_candidate(scratch, position, kept)
            kept += 1
    scratch.counters.candidates = kept


@compiled_part
def _copy_candidate(scratch: Scratch, source: int, target: int) -> None:
    scratch.candidates[target] = scratch.candidates[source]
    scratch.ranks[target] = scratch.ranks[source]

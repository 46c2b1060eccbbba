"""Improves a placement of gangs by *ruin and recreate*: empty a few nodes, fill them greedily, and keep or undo that.

For example, a step picks a rack, removes the two gangs on one of its nodes, and then finds that a heavier waiting gang
and one of the two fit. That is better, so it is kept. A worse result is kept now and then too, by simulated annealing,
as in Christiaens and Vanden Berghe's "Slack Induction by String Removals" (2020).

The search first raises the *weight*, which is the total value of the admitted gangs. Once that has reached its goal,
the search keeps it, and tries to use fewer nodes.

Numba compiles these functions, so they share three bundles of arrays, in which gangs, pods and nodes are numbers:

- ``tables`` is the problem, and does not change.
- ``state`` is the current placement.
- ``scratch`` is the working memory of one step, and also keeps the best placement so far.

A step works on a *region*: the nodes of one or two *domains*, such as racks (region.py). A *way* is one choice of how a
gang runs, such as its Kueue flavor; most gangs have only one, and identical gangs, a *family*, share theirs. ``NONE``
stands for no number. No function allocates memory or uses ``:=``, which Numba miscompiles.
"""

# float: scores and probabilities; what fits is decided on integers
import math

from solver_placement.domains.gang_moves import insert_gang, remove_gang, undo_step
from solver_placement.domains.refill import refill
from solver_placement.domains.region import add_domain, clear_region, drop_full_nodes, may_fit, measure_room
from solver_placement.domains.scratch import Scratch, draw, draw_below
from solver_placement.domains.tables import NONE, State, Tables
from solver_placement.methods.compiled import compiled_part
from solver_placement.methods.references import by_reference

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
"""How often a region has two domains. Emptying a node usually needs a gang to move to another domain."""

_NODES_TEMPERATURE = 1 / 8
"""The mean number of further nodes that a step may use, and still be kept."""
_DRAWS_PER_NODE = 8
"""A drawn node may be empty already. A step gives up after this many draws for each node of its region."""
_COPIES_PER_WORK = 8
"""Copying this many pods counts as much as examining one node."""


def anneal(
    tables: Tables, state: State, scratch: Scratch, work: int, temperature: float, goal_weight: int, goal_nodes: int
) -> None:
    """Take steps until ``work`` is used up, or the best placement has ``goal_weight`` on ``goal_nodes`` or fewer.

    Work counts the nodes and ways that were examined, and not seconds, so a seed takes the same steps on any machine.
    ``temperature`` is the mean weight that a step may lose, and still be kept.
    """
    # Passing each bundle as one pointer makes compiling several times as fast.
    _anneal(
        by_reference(tables), by_reference(state), by_reference(scratch), work, temperature, goal_weight, goal_nodes
    )


@compiled_part
def _anneal(
    tables: Tables, state: State, scratch: Scratch, work: int, temperature: float, goal_weight: int, goal_nodes: int
) -> None:
    current, best = state.totals, scratch.best  # both change in place
    end = scratch.counters.work + work
    while scratch.counters.work < end and (best.weight < goal_weight or best.nodes > goal_nodes):
        weight_before, nodes_before = current.weight, current.nodes
        saves_nodes = weight_before >= goal_weight
        _step(tables, state, scratch, saves_nodes)

        # ``luck`` is random with a mean of 1, and scales how much worse a kept step may be.
        luck = -math.log(1 - draw(scratch))
        if not saves_nodes:
            is_kept = current.weight >= weight_before - luck * temperature
        elif current.weight == weight_before:
            is_kept = current.nodes <= nodes_before + luck * _NODES_TEMPERATURE
        else:
            is_kept = current.weight > weight_before

        if not is_kept:
            undo_step(tables, state, scratch)
        elif current.weight > best.weight or (current.weight == best.weight and current.nodes < best.nodes):
            _keep_as_best(state, scratch)


@compiled_part
def _step(tables: Tables, state: State, scratch: Scratch, saves_nodes: bool) -> None:
    """Choose a region, ruin it and recreate it. Each change is logged in ``scratch``, so that it can be undone."""
    scratch.counters.removed = scratch.counters.added = 0  # empty those logs
    scratch.counters.packs_tightly = saves_nodes or draw(scratch) < _TIGHT_PACKING

    # A random way decides where the step works. Now and then, the step is about admitting a gang in that way.
    way = draw_below(scratch, len(tables.ways))
    has_waiting_gang = state.waiting[tables.ways[way]["family"]] > 0
    is_wanted = has_waiting_gang and draw(scratch) < _FOR_ONE_GANG
    _choose_region(tables, state, scratch, way, saves_nodes)

    _ruin(tables, state, scratch, way if is_wanted else NONE)

    if is_wanted:  # it goes first, before other gangs take the room that was made for it
        drop_full_nodes(tables, state, scratch)
        if may_fit(tables, state, scratch, way):
            insert_gang(tables, state, scratch, way, saves_nodes)
    refill(tables, state, scratch, saves_nodes)


@compiled_part
def _choose_region(tables: Tables, state: State, scratch: Scratch, way: int, saves_nodes: bool) -> None:
    """Let the region be a random domain that suits a way. Sometimes add a second, so that gangs can change domains."""
    clear_region(scratch)
    add_domain(tables, state, scratch, way)
    needs_one_domain = tables.ways[way]["level"] != NONE  # a level is a sort of domain, such as "rack"
    chance_of_second = _SECOND_DOMAIN_TO_SAVE_NODES if saves_nodes else _SECOND_DOMAIN
    if needs_one_domain and draw(scratch) < chance_of_second:
        add_domain(tables, state, scratch, way)


@compiled_part
def _ruin(tables: Tables, state: State, scratch: Scratch, wanted_way: int) -> None:
    """Remove gangs from one to three nodes of the region. If a way is wanted, go on until that may fit."""
    # Removing a gang appends its other nodes to the region. Only the nodes that were there at the start are drawn.
    size_at_start = scratch.counters.region_size
    nodes_to_ruin = 1 + draw_below(scratch, 2)
    if draw(scratch) < _THIRD_NODE:
        nodes_to_ruin += 1

    for attempt in range(_DRAWS_PER_NODE * size_at_start):
        # The first node of the region is the one around which it was chosen, so that is ruined first.
        position = draw_below(scratch, size_at_start) if attempt > 0 else 0
        node = scratch.region[position]
        if state.first_pod_on[node] == NONE:
            continue
        _remove_gangs_of(tables, state, scratch, node)
        nodes_to_ruin -= 1
        if nodes_to_ruin > 0:
            continue
        if wanted_way == NONE:
            return
        measure_room(tables, state, scratch)
        if may_fit(tables, state, scratch, wanted_way):
            return


@compiled_part
def _remove_gangs_of(tables: Tables, state: State, scratch: Scratch, node: int) -> None:
    """Remove at least one of the gangs that have a pod on a node, and usually all. The node must not be empty."""
    while True:
        pod = state.pods[state.first_pod_on[node]]
        remove_gang(tables, state, scratch, pod["gang"])
        if state.first_pod_on[node] == NONE or draw(scratch) >= _NEXT_GANG:
            return


@compiled_part
def _keep_as_best(state: State, scratch: Scratch) -> None:
    """Copy the current placement: its totals, the way of each gang, and the node of each pod."""
    scratch.best.weight = state.totals.weight
    scratch.best.nodes = state.totals.nodes
    for gang in range(len(state.way)):
        scratch.best_way[gang] = state.way[gang]
    for pod in range(len(state.pods)):
        scratch.best_node[pod] = state.pods[pod]["node"]
    scratch.counters.work += len(state.pods) // _COPIES_PER_WORK

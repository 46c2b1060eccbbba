"""Finds the sets at which a property checks nothing. `model.lowering.trivial` decides that for one set.

With two gangs, ``used <= quota`` is true in every state, reachable or not, wherever ``sum(size) <= quota``. To find
those sets, we ask for a state in which the property is false at some candidate, and drop all candidates at which that
state makes it false. When there is no further such state, the property is true for all values at those that are left.
"""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Final

from model.language import Property, PropertyKind
from model.lowering.ground import Graph, parts
from model.lowering.trivial import GOALS, demanded, is_audited, may_be_valid
from model.lowering.validity import counterexample
from model.parameters.budget import WorkBudget
from model.parameters.ranges.circuit import Sets
from model.parameters.ranges.graph import StateGraph
from model.parameters.ranges.program import OpenProgram
from model.results.node import Node

_COST_PER_NODE: Final = 5e-5
"""To put a question to z3, which takes longer than its answer."""


def checking_nothing(
    opened: OpenProgram, states: StateGraph, claim: Property, holding: Sets, budget: WorkBudget
) -> Sets:
    """Those of the sets ``holding`` at which ``claim`` checks nothing. Raises Undecided."""
    if not is_audited(replace(claim, must_apply=claim.name in opened.required)):
        return states.none
    if claim.kind in GOALS:
        return holding & _met_initially(opened, states, claim)
    if not may_be_valid(claim):
        return states.none
    if claim.kind.is_universal:  # a step beyond a range is a violation, so a property that follows from it is checked
        grounder = opened.grounder_without_ranges()
        graph, condition = grounder.graph, demanded(grounder, claim)
    else:
        graph = opened.program.graph
        condition = graph.either([demanded(opened.grounder, claim), *_beyond_their_ranges(opened)])

    leaves = (node for node in parts([condition]) if node.op in ("cell", "next"))
    cells = [cell for cell in leaves if cell.value not in opened.cells.values()]
    candidates, question = holding, condition
    while candidates != states.none and (values := counterexample(question)) is not None:
        budget.spend(_COST_PER_NODE * len(parts([question])))
        state = {cell: values.get(cell, cell.low) for cell in cells}  # the question may have lost one
        true_there = _in_state(graph, condition, state)
        candidates &= states.diagrams.circuit.where(true_there)
        question = graph.either([question, graph.no(true_there)])
    return candidates


def _met_initially(opened: OpenProgram, states: StateGraph, goal: Property) -> Sets:
    """One initial state is enough for `sometimes`, while `eventually` needs all."""
    grounder = opened.grounder
    met = grounder.graph.both([grounder.ground(goal.condition, env) for env in grounder.bindings(goal.parameters, {})])
    if goal.kind is PropertyKind.SOMETIMES:
        return states.union(states.within(states.initial, lambda state: states.where(met, state)))
    return ~states.union(states.within(states.initial, lambda state: ~states.where(met, state)))


def _beyond_their_ranges(opened: OpenProgram) -> Iterator[Node]:
    """The program has widened each open range for all sets. Yield the conditions that a cell is outside its own."""
    grounder, graph = opened.grounder, opened.program.graph
    for number, (low, high) in opened.open_ends().items():
        yield from (graph.less(grounder.read(number), low), graph.less(high, grounder.read(number)))


def _in_state(graph: Graph, condition: Node, state: Mapping[Node, int]) -> Node:
    """``condition`` with these values of its cells."""
    rebuilt: dict[Node, Node] = {}
    for node in parts([condition]):
        if node in state:
            rebuilt[node] = graph.truth(bool(state[node])) if node.boolean else graph.const(state[node])
        else:
            rebuilt[node] = graph.rebuild(node, [rebuilt[operand] for operand in node.args])
    return rebuilt[condition]

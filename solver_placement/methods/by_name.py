"""The methods that solve a counted problem for the most weight, and then the fewest nodes.

Each takes a starting packing, and returns a packing that is no worse, with bounds. ``auto`` is the default, and goes
from cheap to costly. The others let a user or a test force one way, and so compare it with another.

A pattern is the contents of one node, such as two pods of one class and one of another. Where nodes have few patterns,
a model that counts the nodes with each pattern has no symmetry, and is solved much sooner than one over single nodes.

The models are imported where they are used, because loading OR-Tools takes longer than solving most small problems.
"""

# float: seconds only
from collections.abc import Callable, Mapping
from dataclasses import replace
from types import MappingProxyType

from solver_placement.classes.problem import Packing, Problem
from solver_placement.classes.sizes import ProblemTooLarge
from solver_placement.effort import Effort
from solver_placement.methods.counting import is_optimal
from solver_placement.methods.found import Found
from solver_placement.methods.search import search, search_on

Method = Callable[[Problem, Packing, Effort], Found]

FEW_NODE_VARIABLES = 200
"""Up to here the model over single nodes is tried before the search, whose kernels take half a second to load."""
_BRIEF_WORK = 0.2
"""CP-SAT's deterministic seconds for an exact model in ``auto``. If it needs more, the search is the better use."""
_WEIGHT_BOUND_SHARE = 0.2
_NODES_BOUND_SHARE = 0.1
"""The parts of the remaining time for the two bounds. Most of it must be left for finding a better packing."""

TOO_MANY_PATTERNS = "method patterns: the nodes have too many maximal patterns to list; use method nodes or auto"


def by_patterns(problem: Problem, start: Packing, effort: Effort) -> Found:
    """Solve over all maximal patterns of each node class. Raise ProblemTooLarge if there are too many."""
    from solver_placement.formulations.patterns import PatternModel, all_patterns
    from solver_placement.methods.exact import two_phases

    patterns = all_patterns(problem)
    if patterns is None:
        raise ProblemTooLarge(TOO_MANY_PATTERNS)
    return two_phases(problem, PatternModel(problem, patterns), bounded(problem, start, effort), effort)


def by_nodes(problem: Problem, start: Packing, effort: Effort) -> Found:
    """Solve with one variable for each pod class and node."""
    from solver_placement.formulations.cpsat import NodeModel
    from solver_placement.methods.exact import two_phases

    return two_phases(problem, NodeModel(problem), bounded(problem, start, effort), effort)


def by_greedy(problem: Problem, start: Packing, effort: Effort) -> Found:
    """Return the greedy start with the bounds of the relaxation."""
    return bounded(problem, start, effort)


def by_relaxation(problem: Problem, start: Packing, effort: Effort) -> Found:
    """Return the greedy start with the bounds of all nodes pooled. These are weaker than ``greedy``'s, but instant."""
    from solver_placement.methods.pooled import pooled_bounds  # loads HiGHS

    return Found(start, *pooled_bounds(problem, problem.weight(start), effort))


def auto(problem: Problem, start: Packing, effort: Effort) -> Found:
    """Try to prove ``start`` optimal by counting, then an exact model briefly if one is small, then search."""
    if is_optimal(problem, start, fewest_nodes=effort.fewest_nodes):
        weight = problem.weight(start)
        effort.watch.tell(weight, weight)
        return Found(start, weight, start.nodes_used() if effort.fewest_nodes else 0)
    from solver_placement.formulations.cpsat import NodeModel
    from solver_placement.formulations.patterns import PatternModel, all_patterns
    from solver_placement.methods.exact import node_variables, two_phases

    patterns = all_patterns(problem)
    if patterns is None and node_variables(problem) > FEW_NODE_VARIABLES:
        return search(problem, start, effort)
    brief = replace(effort, workers=1, patience=_BRIEF_WORK, all_linear=True)
    known = bounded(problem, start, brief)
    if known.settled(problem, effort):
        effort.watch.tell(problem.weight(start), known.bound)
        return known
    model = NodeModel(problem) if patterns is None else PatternModel(problem, patterns)
    return search_on(problem, two_phases(problem, model, known, brief), effort)


def bounded(problem: Problem, start: Packing, effort: Effort) -> Found:
    """Return ``start`` with the relaxation's bounds on the weight, and on the nodes needed for its weight."""
    from solver_placement.methods.bound import nodes_bound, weight_bound

    bound = problem.everything
    if problem.weight(start) < bound:
        bound = weight_bound(problem, effort.until(_WEIGHT_BOUND_SHARE * effort.left()))
    if not effort.fewest_nodes:
        return Found(start, bound, 0)
    return Found(start, bound, nodes_bound(problem, start, effort.until(_NODES_BOUND_SHARE * effort.left())))


METHODS: Mapping[str, Method] = MappingProxyType(
    {
        "auto": auto,
        "patterns": by_patterns,
        "nodes": by_nodes,
        "search": search,
        "greedy": by_greedy,
        "relaxation": by_relaxation,
    }
)
"""The solving methods by name."""

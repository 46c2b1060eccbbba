"""Solve one exact formulation in two phases: maximise the weight, then minimise the nodes at that weight."""

# float: seconds only
from solver_placement.answer import Unsound
from solver_placement.attempts import run
from solver_placement.classes.packings import better
from solver_placement.classes.problem import Problem
from solver_placement.effort import Effort
from solver_placement.engine import Outcome
from solver_placement.formulations.cpsat import Formulation
from solver_placement.methods.found import Found


def node_variables(problem: Problem) -> int:
    """Return the number of variables in the model over single nodes."""
    return sum(node.count * (len(node.fits) - node.fits.count(0)) for node in problem.nodes)


def two_phases(problem: Problem, formulation: Formulation, start: Found, effort: Effort) -> Found:
    """Improve ``start`` with an exact ``formulation`` until both phases are proven or the budget is spent."""
    best, bound = start.packing, start.bound
    weight = formulation.weight()
    effort.watch.tell(problem.weight(best), bound)
    if not effort.reached(problem.weight(best), bound):
        formulation.hint(best)
        formulation.model.maximize(weight)
        first = run(formulation.model, effort.for_weight(), maximise=True, watched=bound)
        if first.outcome is Outcome.IMPOSSIBLE:
            raise Unsound("admitting nothing is a placement, yet the model has none")
        if first.bound is not None:
            bound = min(bound, first.bound)
        if first.values:
            best = better(problem, formulation.read(first.values), best)
    # A node bound for some weight also holds for any greater weight.
    kept, fewest = problem.weight(best), start.nodes_bound
    if not effort.fewest_nodes or effort.reached(best.nodes_used(), fewest):
        return Found(best, bound, fewest)
    nodes = formulation.nodes_used()
    formulation.model.add(weight >= kept)
    formulation.hint(best)
    formulation.model.minimize(nodes)
    before, effort.watch.phase = effort.watch.phase, "nodes"
    second = run(formulation.model, effort.for_tie_break(), maximise=False, watched=fewest)
    effort.watch.phase = before
    if second.outcome is Outcome.IMPOSSIBLE:
        raise Unsound(f"a weight of {kept} was placed, yet the model has no placement of it")
    if second.bound is not None:
        fewest = max(fewest, second.bound)
    if second.values:
        best = better(problem, formulation.read(second.values), best)
    return Found(best, bound, fewest)

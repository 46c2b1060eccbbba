"""Find the optimal placement of a cluster's gangs, or the best one within the time limit, with a bound.

A *gang* is a group of pods that must start together, and its *weight* is the value of admitting it. The default
objectives are the admitted weight, and then the number of nodes. Objectives are optimised in order, one *phase* each. A
`Phase` has the value that was reached and a *bound* that no placement can beat, and is proven if the two are equal.

For example, two nodes have 8 GPUs each, and three gangs of weight 1 each have one pod of 5 GPUs. The solution admits
two gangs on two nodes. Its bound is 2 as well, so it is OPTIMAL.

`solve` checks the question, lets ``routes.py`` choose how to search, and has the independent validator check the
placement. Every placement rule is modelled exactly. If running pods may move, ``disruption.py`` stands in between, and
may search several times.
"""

# float: seconds only
import time
from collections.abc import Iterable, Sequence
from dataclasses import replace
from fractions import Fraction

from reference.cluster import Cluster, Placement
from reference.cluster.features import refuse
from reference.errors import InputError
from reference.validate import validate
from solver_placement.answer import Objective, Phase, Solution, Status, Unsound
from solver_placement.classes.contradictions import contradictions
from solver_placement.classes.launches import offer
from solver_placement.classes.movers import HARM
from solver_placement.classes.sizes import check_sizes
from solver_placement.effort import Effort, Watch
from solver_placement.methods.by_name import METHODS
from solver_placement.methods.counting import pooled_weight
from solver_placement.objectives.amount import with_resource, without_resource
from solver_placement.objectives.names import DEFAULT, OBJECTIVES
from solver_placement.routes import Request, admitted_weight, best_placement, within_pool
from solver_placement.supported import supported_features


def solve(
    cluster: Cluster,
    *,
    time_limit: float = 60.0,
    method: str = "auto",
    workers: int = 2,
    seed: int = 0,
    gap: Fraction = Fraction(0),
    steps: int | None = None,
    starts: Iterable[Placement] = (),
    fewest_nodes: bool = True,
    objectives: Sequence[str] = (),
    launch: bool = False,
    watch: Watch | None = None,
    first: frozenset[str] = frozenset(),
    max_launches: int | None = None,
    tie_break_limit: float | None = None,
) -> Solution:
    """Find the best placement of the waiting gangs of a `Cluster`, beside its running pods.

    `gangproof.place` calls this solver. The same cluster and seed always give the same placement, unless the search is
    cut short, either by the time limit or by a callback that you pass as `watch`.

    The function raises `ValueError` if the argument `method` has an unknown value. It raises `ProblemTooLarge` if the
    cluster is too large or too complex for the solver. It raises `InputError` if a name in `objectives` is unknown, or
    if the cluster has a placement rule that the solver does not support.

    Args:
        cluster: The cluster.
        time_limit: The seconds for the search. Building the model takes extra time.
        method: How to search: `"auto"`, `"patterns"`, `"nodes"`, `"search"`, `"greedy"` or `"relaxation"`.
        workers: The number of threads that CP-SAT uses.
        seed: The random seed.
        gap: Stop each objective once it is within this fraction of its bound.
        steps: Stop each search after this many steps.
        starts: Valid placements of the same cluster. The result is no worse than any of them.
        fewest_nodes: Whether to minimise the number of nodes after the most gangs have started.
        objectives: Names from `OBJECTIVES`, most important first. With `moves`, running pods may move, and the least
            harmful of equal plans is chosen. `amount` counts the scarce resource, unless `with_resource` has named
            another.
        launch: Whether new nodes of the cluster's node types may be added, by default at the lowest cost.
        watch: A `Watch`, which receives progress and can stop the search.
        first: Gangs of which as many as possible start before any objective applies.
        max_launches: The most new nodes, beyond the minimum of each type.
        tie_break_limit: The most seconds for each search of a final objective `nodes`.

    Returns:
        A `Solution`.

        - `placement`: The gangs that start, and the nodes of their pods
        - `status`: OPTIMAL if no better placement exists
        - `phases`: For each objective, the `value` reached, and a `bound` that no placement can beat
        - `refusals`: The rules that the placement breaks, by an independent check. Empty unless the solver has a bug.

    Example:
        >>> import solver_placement
        >>> cluster = gangproof.load(gangproof.example("greedy-loses")).cluster
        >>> sorted(solver_placement.solve(cluster).placement.admitted)
        ['train', 'tune']
    """
    if method not in METHODS:
        raise ValueError(f"unknown method {method!r}; there are {', '.join(sorted(METHODS))}")
    refuse(cluster, supported_features(launch=launch), "the solver")
    starts = tuple(starts)

    def search(cluster: Cluster, objectives: Sequence[str], seconds: float) -> Solution:
        """Search once, with the other arguments of `solve`."""
        began = time.monotonic()
        check_sizes(cluster.applications)
        # ``offered.cluster`` also has every node that may be launched. Without node types, it is ``cluster`` itself.
        offered = offer(cluster, "moves" in objectives, max_launches)
        objectives = _checked_objectives(objectives, launching=bool(offered.types))
        request = Request(
            offered=offered, objectives=with_resource(objectives, cluster), method=method, starts=starts, first=first
        )
        if watch:
            watch.max_weight = pooled_weight(offered.cluster, offered.cluster.applications)
        effort = Effort(
            deadline=began + seconds,
            workers=workers,
            seed=seed,
            fewest_nodes=fewest_nodes,
            gap=gap,
            steps=steps,
            watch=watch or Watch(),
            tie_break_limit=tie_break_limit,
        )
        placement, phases = best_placement(request, effort)
        return _validated_solution(cluster, request, placement, phases, began)

    if "moves" in objectives:
        from solver_placement.disruption import least_disruptive

        return least_disruptive(search, cluster, objectives, time_limit)
    return search(cluster, objectives, time_limit)


def _validated_solution(
    cluster: Cluster, request: Request, placement: Placement, phases: Sequence[Phase], began: float
) -> Solution:
    """Add to a search's result the bounds, the nodes to launch, and the validator's objections."""
    with_offered_nodes = request.offered.cluster
    # A search that stopped early may have a loose bound on the weight. The capacity of all nodes together caps it.
    phases = tuple(within_pool(with_offered_nodes, phase) for phase in phases)
    weight = admitted_weight(cluster, placement)
    bound = _weight_bound(cluster, with_offered_nodes, phases)
    if weight > bound:
        raise Unsound(f"a weight of {weight} was placed, yet the bound is {bound}")

    # ``pending`` says why each gang waits. A gang whose rules between pods can never be met gets that as its reason.
    placement = replace(placement, pending={**placement.pending, **contradictions(with_offered_nodes)})
    # The phase's count comes first: if running pods may move, it has their nodes too, and the placement's does not.
    nodes_phase = next((phase for phase in phases if phase.name == "nodes"), None)
    nodes_used = nodes_phase.value if nodes_phase else placement.nodes_used()
    # Of the offered nodes, keep only those that the placement or the minimum of a node type needs.
    with_new_nodes, launched = request.offered.launched(placement)
    return Solution(
        placement=placement,
        objective=Objective(weight, nodes_used),
        bound=bound,
        nodes_bound=nodes_phase.bound if nodes_phase else 0,
        status=Status.OPTIMAL if all(phase.proven for phase in phases) else Status.FEASIBLE,
        method=request.method,
        seconds=time.monotonic() - began,
        phases=phases,
        cluster=with_new_nodes,
        launched=launched,
        refusals=tuple(validate(with_new_nodes, placement)),
    )


def _checked_objectives(names: Sequence[str], *, launching: bool) -> tuple[str, ...]:
    """Return the objectives, or the default ones if none is named. Raises InputError for an unknown one."""
    known = {*OBJECTIVES, HARM}  # HARM is internal: it breaks the ties of ``moves``
    unknown = sorted(set(without_resource(names)) - known)  # ``amount`` may carry the name of its resource
    if unknown:
        raise InputError(f"the objective {', '.join(unknown)}", f"some of {', '.join(OBJECTIVES)}")
    if names:
        return tuple(names)
    return ("admission", "cost", "nodes") if launching else DEFAULT


def _weight_bound(cluster: Cluster, with_offered_nodes: Cluster, phases: Sequence[Phase]) -> int:
    """Return a bound on the admitted weight, also if the objectives did not maximise that as a whole.

    ``pooled_weight`` is the bound that follows if the room of all nodes is one pool.
    """
    bounds = {phase.name: phase.bound for phase in phases if phase.counts_weight}
    if "admission" in bounds:  # this objective is the weight of all gangs
        return bounds["admission"]
    if bounds:  # the weight was maximised for each priority in turn
        bound = sum(bounds.values())
    else:  # no objective was about the weight, so at most all gangs are admitted
        bound = sum(max(gang.weight, 0) for gang in cluster.applications)
    return min(bound, pooled_weight(with_offered_nodes, cluster.applications))

"""Find the optimal placement of a cluster's gangs, or the best one within the budget, with a bound.

The default objectives are the admitted weight, then the number of nodes. Every placement rule is modelled exactly. The
default objectives without inter-pod rules use one of ``METHODS``; all else uses ``phases.lexicographic``.
Gangs in topology domains go to ``domains`` first.
The models are imported where they are used, because loading OR-Tools takes longer than solving most small problems.
"""

# float: seconds only
from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from fractions import Fraction
from functools import partial
from types import MappingProxyType
from typing import TYPE_CHECKING

from reference.cluster import Cluster, Placement
from reference.cluster.features import Feature, features, reduce_to, refuse
from reference.errors import InputError
from reference.validate import validate
from solver_placement.answer import Objective, Phase, Solution, Status, is_left_out, left_out
from solver_placement.classes.contradictions import contradictions
from solver_placement.classes.launches import Offer, offer
from solver_placement.classes.movers import HARM
from solver_placement.classes.one_per_node import as_resources
from solver_placement.classes.problem import Packing, Problem, ProblemTooLarge, Unsound, better
from solver_placement.classes.reduction import reduce_cluster
from solver_placement.classes.sizes import check_sizes
from solver_placement.domains import MANY_NODE_CLASSES
from solver_placement.effort import Effort, Watch
from solver_placement.methods.counting import is_optimal, pooled_weight
from solver_placement.methods.found import Found
from solver_placement.methods.greedy_start import greedy_start
from solver_placement.methods.search import search, search_on
from solver_placement.objectives.amount import Weighed, counted_resource, weighed_by, with_resource, without_resource
from solver_placement.objectives.names import OBJECTIVES

if TYPE_CHECKING:
    from solver_placement.phases.lexicographic import Lexicographic

Method = Callable[[Problem, Packing, Effort], Found]
"""Improves a starting packing, and never returns a worse one."""

FEW_NODE_VARIABLES = 200
"""Up to here the model over single nodes is tried before the search, whose kernels take half a second to load."""

FEW_PAIRS = 2_000
"""Up to this many gangs times nodes, ``auto`` does without the search in domains, whose kernel takes time to load."""

_FINISHING_SHARE = 0.4
"""The last model and the placement cannot be interrupted. They take up to this part of the time of the set-up."""

SUPPORTED_FEATURES = frozenset(
    {
        Feature.TOPOLOGY,
        Feature.ELASTIC,
        Feature.MIN_MEMBERS,
        Feature.COMPOSITE,
        Feature.RESERVED,
        Feature.USER_LIMITS,
        Feature.DEVICES,
        Feature.POD_AFFINITY,
        Feature.SPREAD,
        Feature.FLAVORS,
    }
)
"""The cluster features that the solver models."""

KNOWS_LAUNCHES = SUPPORTED_FEATURES | {Feature.NODE_TYPES}
"""The supported features when nodes may be launched."""

READS: Mapping[str, frozenset[Feature]] = MappingProxyType(
    {
        "priority": frozenset({Feature.PRIORITY}),
        "fairness": frozenset({Feature.SHARES, Feature.NAMESPACE_WEIGHTS}),
        "topology": frozenset({Feature.PREFERRED_TOPOLOGY}),
    }
)
"""The soft features that each objective uses."""

DEFAULT = ("admission", "nodes")

NEIGHBOURS = frozenset({Feature.POD_AFFINITY, Feature.SPREAD})

TOO_MANY_PATTERNS = "method patterns: the nodes have too many maximal patterns to list; use method nodes or auto"


def supported_features(objectives: Iterable[str] = (), *, launch: bool = False) -> frozenset[Feature]:
    """Return the features of a cluster that the solver obeys, or that these objectives read."""
    return (KNOWS_LAUNCHES if launch else SUPPORTED_FEATURES).union(*(READS.get(name, ()) for name in objectives))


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
    short = replace(effort, workers=1, patience=0.2, all_linear=True)
    known = bounded(problem, start, short)
    if known.settled(problem, effort):
        effort.watch.tell(problem.weight(start), known.bound)
        return known
    model = NodeModel(problem) if patterns is None else PatternModel(problem, patterns)
    return search_on(problem, two_phases(problem, model, known, short), effort)


def bounded(problem: Problem, start: Packing, effort: Effort) -> Found:
    """Return ``start`` with the relaxation's bounds on the weight, and on the nodes needed for its weight."""
    from solver_placement.methods.bound import nodes_bound, weight_bound

    bound = problem.everything
    if problem.weight(start) < bound:
        bound = weight_bound(problem, effort.until(0.2 * effort.left()))
    if not effort.fewest_nodes:
        return Found(start, bound, 0)
    return Found(start, bound, nodes_bound(problem, start, effort.until(0.1 * effort.left())))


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
    """Place the waiting gangs of ``cluster`` beside its running pods.

    - ``time_limit`` is in seconds, and excludes building the model.
    - ``starts`` are valid placements of the same cluster. The result is no worse than any of them.
    - ``fewest_nodes=False`` skips the second phase, so a proven weight is OPTIMAL.
    - ``tie_break_limit`` is the most seconds for each search of a final objective ``nodes``.
    - ``objectives`` are names from ``OBJECTIVES``, highest priority first. With ``moves``, running pods may move.
      Of plans that are equal in all objectives, the result is the least harmful. ``amount`` counts the scarce
      resource, unless `with_resource` has named another.
    - ``launch`` allows new nodes of the cluster's node types, by default at the lowest cost. ``max_launches``
      limits those above the types' minima.
    - ``watch`` receives progress and can stop the search.
    - ``first`` names gangs of which as many as possible are admitted before any objective applies.
    - ``gap`` and ``steps`` end a phase within that fraction of its bound, or after that many search steps.

    The same input and seed give the same result unless the time limit or ``watch`` ends a search. Every result is
    checked by `reference.validate`: see `Solution.refusals`.

    Raises ValueError for an unknown method, ProblemTooLarge if a method or objective cannot handle the cluster, and
    InputError for an unknown objective or a rule outside ``SUPPORTED_FEATURES``.
    """
    if method not in METHODS:
        raise ValueError(f"unknown method {method!r}; there are {', '.join(sorted(METHODS))}")
    refuse(cluster, KNOWS_LAUNCHES if launch else SUPPORTED_FEATURES, "the solver")
    if "moves" in objectives:
        from solver_placement.disruption import harms_differ, may_move, refused_pods, with_moves, without_harm_phases

        same = partial(solve, method=method, workers=workers, seed=seed, gap=gap, steps=steps, first=first)
        same = partial(same, fewest_nodes=fewest_nodes, objectives=objectives, launch=launch, watch=watch)
        starts = tuple(starts)
        same = partial(same, max_launches=max_launches, tie_break_limit=tie_break_limit, starts=starts)
        if HARM not in objectives and harms_differ(cluster):
            return without_harm_phases(same(cluster, time_limit=time_limit, objectives=(*objectives, HARM)))
        if cluster.disruption_budgets or any(map(may_move, cluster.foreign)) or refused_pods(cluster):
            return with_moves(cluster, lambda lifted, left: same(lifted, time_limit=left), time_limit)
    began = time.monotonic()
    check_sizes(cluster.applications)
    offered = offer(cluster, "moves" in objectives, max_launches)
    names = with_resource(_objectives(objectives, bool(offered.types)), cluster)
    if watch:
        watch.max_weight = pooled_weight(offered.cluster, offered.cluster.applications)
    effort = Effort(
        began + time_limit,
        workers,
        seed,
        fewest_nodes=fewest_nodes,
        gap=gap,
        steps=steps,
        watch=watch or Watch(),
        tie_break_limit=tie_break_limit,
    )
    placement, phases = _search(offered, first, names, method, tuple(starts), effort)
    phases = tuple(_within_pool(offered.cluster, phase) for phase in phases)
    placement = replace(placement, pending={**placement.pending, **contradictions(offered.cluster)})
    weights = {app.name: max(app.weight, 0) for app in cluster.applications}
    weight = sum(weights[name] for name in placement.admitted)
    # If running pods may move, the phase counts their nodes too.
    nodes = next((phase.value for phase in phases if phase.name == "nodes"), placement.nodes_used())
    by_priority = {phase.name: phase.bound for phase in phases if phase.counts_weight}
    bound = by_priority.get("admission", sum((by_priority or weights).values()))
    if "admission" not in by_priority:
        bound = min(bound, pooled_weight(offered.cluster, cluster.applications))
    if weight > bound:
        raise Unsound(f"a weight of {weight} was placed, yet the bound is {bound}")
    answered, launched = offered.launched(placement)
    return Solution(
        placement=placement,
        objective=Objective(weight, nodes),
        bound=bound,
        nodes_bound=next((phase.bound for phase in phases if phase.name == "nodes"), 0),
        status=Status.OPTIMAL if all(phase.proven for phase in phases) else Status.FEASIBLE,
        method=method,
        seconds=time.monotonic() - began,
        phases=phases,
        cluster=answered,
        launched=launched,
        refusals=tuple(validate(answered, placement)),
    )


def _objectives(names: Sequence[str], launching: bool) -> tuple[str, ...]:
    """Validate the objectives, or return the defaults if none is named."""
    if unknown := sorted(set(without_resource(names)) - {*OBJECTIVES, HARM}):
        raise InputError(f"the objective {', '.join(unknown)}", f"some of {', '.join(OBJECTIVES)}")
    return tuple(names) or (("admission", "cost", "nodes") if launching else DEFAULT)


Answer = tuple[Placement, tuple[Phase, ...]]


def _within_pool(cluster: Cluster, phase: Phase) -> Phase:
    """Keep a bound on weight within the capacity of all nodes, however early its method had to stop."""
    if phase.proven or not phase.counts_weight:
        return phase
    gangs = (app for app in cluster.applications if phase.name in ("admission", f"priority {app.priority}"))
    return replace(phase, bound=min(phase.bound, pooled_weight(cluster, gangs)))


def _search(
    offered: Offer,
    first: frozenset[str],
    names: Sequence[str],
    method: str,
    starts: Sequence[Placement],
    effort: Effort,
) -> Answer:
    """Search in topology domains where that suits the problem, and go on with the counted classes if it may help."""
    cluster, found = offered.cluster, None
    resource = counted_resource(names[0])
    only_amount = set(names[1:]) <= {"cost", "nodes"} and not first
    if resource and only_amount and (weighed := weighed_by(cluster, resource)):
        return _by_weight(offered, weighed, names, method, starts, effort)
    is_large = len(cluster.nodes) * len(cluster.applications) > FEW_PAIRS
    is_plain = names[0] == "admission" and not (first or offered.types or "moves" in names)
    if is_plain and (method == "search" or (method == "auto" and is_large)) and _may_need_domains(cluster):
        from solver_placement.domains.search import search_domains

        own = replace(effort, fewest_nodes=effort.fewest_nodes and names == DEFAULT)
        has_others = names not in (DEFAULT, DEFAULT[:1])
        found = search_domains(cluster, own, is_only_start=has_others, is_optional=method == "auto")
    if found is None:
        return _in_classes(offered, first, names, method, starts, effort)
    if found.is_final:
        return _best_of(cluster, found.placement, found.phases[: 1 + own.fewest_nodes], starts)
    effort = replace(effort, deadline=effort.deadline + found.loading)
    placement, (weight, *others) = _in_classes(offered, first, names, method, (*starts, found.placement), effort)
    if names == DEFAULT and others:
        others = [replace(others[0], bound=max(others[0].bound, found.phases[1].bound))]
    return placement, (replace(weight, bound=min(weight.bound, found.phases[0].bound)), *others)


def _by_weight(
    offered: Offer, weighed: Weighed, names: Sequence[str], method: str, starts: Sequence[Placement], effort: Effort
) -> Answer:
    """Solve for a first objective ``amount`` as the admitted weight."""
    cluster = weighed.cluster
    effort.watch.max_weight = pooled_weight(cluster, cluster.applications)
    if not names[1:]:
        effort = replace(effort, fewest_nodes=False)
    objectives = ("admission", *names[1:]) if names[1:] else DEFAULT
    placement, (weight, *others) = _search(
        replace(offered, cluster=cluster), frozenset(), objectives, method, starts, effort
    )
    weight = _within_pool(cluster, weight)
    amount = Phase(names[0], weight.sense, weight.value * weighed.unit, weight.bound * weighed.unit)
    # These gangs may well fit. The solver's own reason would name a weight that the input does not have.
    weightless = {gang.name for gang in cluster.applications if not gang.weight}
    pending = {gang: left_out(proven=False) if gang in weightless else why for gang, why in placement.pending.items()}
    return replace(placement, pending=pending), (amount, *others)


def _may_need_domains(cluster: Cluster) -> bool:
    """Return whether gangs have rules about their own pods, or must compete for nodes of many different sizes.

    On partly used nodes of a few sizes, column generation is the better start.
    """
    if features(cluster) & {Feature.TOPOLOGY, Feature.POD_AFFINITY}:
        return True
    if (
        len(cluster.applications) < MANY_NODE_CLASSES
        or len({node.capacity for node in cluster.nodes}) < MANY_NODE_CLASSES
    ):
        return False
    return pooled_weight(cluster, cluster.applications) < sum(max(app.weight, 0) for app in cluster.applications)


def _best_of(cluster: Cluster, best: Placement, phases: Sequence[Phase], starts: Iterable[Placement]) -> Answer:
    """Return ``best`` or a better start, with the values of ``phases`` for it."""
    weights = {app.name: max(app.weight, 0) for app in cluster.applications}

    def values(placement: Placement) -> tuple[int, int]:
        return sum(weights[name] for name in placement.admitted), -placement.nodes_used()

    if (chosen := max((best, *starts), key=values)) is not best:
        why = left_out(values(chosen)[0] == phases[0].bound)
        causes = {name: cause for name, cause in best.pending.items() if not is_left_out(cause)}
        pending = sorted(weights.keys() - set(chosen.admitted))
        best = replace(chosen, pending={name: causes.get(name, why) for name in pending})
    return best, tuple(replace(phase, value=abs(value)) for phase, value in zip(phases, values(best), strict=False))


def _in_classes(
    offered: Offer,
    first: frozenset[str],
    names: Sequence[str],
    method: str,
    starts: Sequence[Placement],
    effort: Effort,
) -> Answer:
    lowered = as_resources(offered.cluster)
    if names == DEFAULT and not first and offered.max_launches is None and not features(lowered) & NEIGHBOURS:
        return _plain(lowered, method, starts, effort)
    names = names[:1] if names == DEFAULT and not effort.fewest_nodes else names
    return _in_phases(offered, first, names, method, starts, effort)


def _plain(cluster: Cluster, method: str, starts: Iterable[Placement], effort: Effort) -> Answer:
    """Solve for the default objectives without inter-pod rules."""
    problem = reduce_cluster(cluster)
    if not all(gang.pods for gang in problem.gangs):
        # A composite can be satisfied with no pods, which column generation cannot price.
        names = DEFAULT if effort.fewest_nodes else DEFAULT[:1]
        return _lexicographic(Offer(cluster), frozenset(), names, method, starts, effort).solve(effort)
    found = Found(problem.empty(), 0, 0)
    if problem.gangs:
        start = greedy_start(problem)
        for placement in starts:
            start = better(problem, problem.pack(placement), start)
        effort.watch.tell(problem.weight(start), problem.everything)
        found = METHODS[method](problem, start, effort)
    phases = (
        Phase("admission", "maximise", problem.weight(found.packing), found.bound),
        Phase("nodes", "minimise", found.packing.nodes_used(), found.nodes_bound),
    )
    return problem.invert(found.packing, left_out(phases[0].proven)), phases if effort.fewest_nodes else phases[:1]


def _lexicographic(
    offered: Offer,
    first: frozenset[str],
    names: Sequence[str],
    method: str,
    starts: Iterable[Placement],
    effort: Effort,
) -> Lexicographic:
    from solver_placement.classes.question import Question
    from solver_placement.phases.lexicographic import Lexicographic

    return Lexicographic(Question(offered, names, first), names, method, starts, effort)


def _in_phases(
    offered: Offer,
    first: frozenset[str],
    names: Sequence[str],
    method: str,
    starts: Iterable[Placement],
    effort: Effort,
) -> Answer:
    """Solve for any objectives. A large admission problem starts from a solution that ignores inter-pod rules."""
    began = time.monotonic()
    phases = _lexicographic(offered, first, names, method, starts, effort)
    finishing = _FINISHING_SHARE * min(time.monotonic() - began, effort.left())
    effort = replace(effort, deadline=effort.deadline - finishing)
    if names[0] == "admission" and not phases.preliminary and not phases.exact and not phases.first_is_proven:
        plain, _ = reduce_to(as_resources(offered.cluster), frozenset(Feature) - NEIGHBOURS, "")
        part = replace(effort.until(0.4 * effort.left()), fewest_nodes=False)
        placement, (admission,) = _plain(plain, method, (), part)
        phases.start_from(placement, admission.bound)
    placement, solved = phases.solve(effort)
    return placement, solved[phases.preliminary :]

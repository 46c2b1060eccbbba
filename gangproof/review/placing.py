"""Greedy beside optimal, in one shape for a scheduler of pods and for Ray's autoscaler."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from fractions import Fraction

from gangproof.inputs import solver
from reference.cluster import Cluster, Placement
from reference.cluster.features import reduce_to
from reference.errors import InputError
from reference.schedulers import KNOWS, POLICIES, kueue, schedule
from reference.schedulers.ray import SchedulingRequest
from reference.schedulers.ray.as_cluster import Decision, decide
from reference.validate import validate
from solver_placement import Solution, Status, Witness, compare, solve
from solver_placement.answer import gap


@dataclass(frozen=True, slots=True)
class Placed:
    """``greedy`` is what ``policy`` does on ``cluster``, which includes the nodes that it launches (``launched``, by
    type). ``refusals`` are the judge's, of both placements; ``dropped`` is what both leave out of the question."""

    policy: str
    cluster: Cluster
    greedy: Placement
    weight: int
    solution: Solution
    refusals: tuple[str, ...]
    dropped: tuple[str, ...]
    witness: Witness | None = None
    launched: Mapping[str, int] = field(default_factory=dict)
    cautions: tuple[str, ...] = ()

    @property
    def gap(self) -> Fraction:
        """What greedy leaves of the bound on the weight, as a fraction of that bound."""
        return gap(self.weight, self.solution.bound)

    @property
    def falls_short(self) -> bool:
        """Whether a better placement was found: more weight, or as much with fewer launches."""
        best = self.solution
        return (self.weight, -sum(self.launched.values())) < (best.objective.weight, -sum(best.launched.values()))


def place(question: Cluster | SchedulingRequest, policy: str, seconds: float) -> Placed:
    """Schedule, solve within ``seconds``, and judge. InputError for a policy that cannot answer this question."""
    known = dict.fromkeys([*POLICIES, "kueue"] if isinstance(question, Cluster) else ["ray"])
    if policy not in known:
        raise InputError(repr(policy), f"for this input one of {', '.join(known)}", where="policy")
    return _pods(question, policy, seconds) if isinstance(question, Cluster) else _launches(question, seconds)


def _pods(cluster: Cluster, policy: str, seconds: float) -> Placed:
    def greedy(part: Cluster) -> Placement:
        return kueue.place(part) if policy == "kueue" else schedule(part, policy=policy).placement

    knows, dropped = (kueue.KNOWS, list(kueue.LEFT_OUT)) if policy == "kueue" else (KNOWS[policy], [])
    for who, known in {policy: knows, **solver()}.items():
        cluster, reduced = reduce_to(cluster, known, who)
        dropped += reduced
    dropped.append("one instant: all gangs wait at once, and nothing that runs ends or is preempted")
    dropped.append("the optimum admits the most weight; it owes nothing to order of arrival or to fair shares")
    found = compare(cluster, {policy: greedy}, time_limit=seconds)
    (row,) = found.policies
    refusals = (*(f"{policy}: {v}" for v in row.refusals), *(f"optimal: {v}" for v in found.solution_refusals))
    weight = row.objective.weight
    return Placed(policy, cluster, row.placement, weight, found.solution, refusals, tuple(dropped), found.witness)


def _launches(request: SchedulingRequest, seconds: float) -> Placed:
    decision = decide(request)
    reply, greedy = decision.reply, decision.placement
    refusals = [f"ray: {v}" for v in validate(decision.answered, greedy)]
    starts = [] if refusals else [greedy]
    dropped = [
        "one decision of the autoscaler; a placement group and a single request each weigh 1",
        "prices: Ray has none, so the optimum serves the most demand with the fewest launches, whatever their size",
        "nodes for min_workers and request_resources are launched as Ray does, in both placements",
        "CPU is shown as vcore, GPU as gpu; preferences among label selectors and node types bind only Ray",
    ]
    best = solve(decision.question, launch=True, time_limit=seconds / 2, starts=starts)
    if request.max_num_nodes is not None and len(best.cluster.nodes) > request.max_num_nodes and best.launched:
        within = solve(_as_many_as_ray(decision), launch=True, time_limit=seconds / 2, starts=starts)
        pending = dict.fromkeys(within.placement.pending, "left out of the best placement found")
        placement = replace(within.placement, pending=pending)
        best = replace(within, placement=placement, bound=best.bound, nodes_bound=0, status=Status.FEASIBLE, phases=())
        dropped.append(
            "the maximum of the whole cluster: the solver does not know it. The bound ignores it, and the best "
            "placement shown uses no more nodes of any type than Ray does"
        )
    refusals += [f"optimal: {v}" for v in best.refusals]
    cautions = [f"Ray terminates {n.instance or n.node_type}: {n.cause.value}" for n in reply.to_terminate if n.cause]
    if not reply.constraint_is_met:
        cautions.append("what request_resources asks for is infeasible")
    if not decision.question.applications:
        cautions.append("no demand is given, so nothing is placed: add a JSON file with requests or gangs")
    placed = Placed("ray", decision.answered, greedy, len(greedy.admitted), best, tuple(refusals), tuple(dropped))
    return replace(placed, launched=dict(sorted(reply.to_launch.items())), cautions=tuple(cautions))


def _as_many_as_ray(decision: Decision) -> Cluster:
    counts = Counter(node.node_type for node in decision.answered.nodes)
    types = tuple(replace(each, maximum=counts[each.name]) for each in decision.question.node_types)
    return replace(decision.question, node_types=types)

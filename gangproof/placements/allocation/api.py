"""The allocation curve of "Beware of Fragmentation" (USENIX ATC 2023), with the optimum beside it."""

# float: percentages for display
from __future__ import annotations

import bisect
import random
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from fractions import Fraction
from itertools import accumulate

from gangproof.inputs.job_table import with_given_table
from gangproof.inputs.kinds import Nodes
from gangproof.inputs.loading import Input, load_manifests, policy_name, reading
from gangproof.placements.allocation.answer import AllocationCurves
from gangproof.placements.compare.common_rules import common_question
from gangproof.placements.compare.contenders import Row
from gangproof.placements.compare.workloads import Shapes, at_most, draw_shapes
from gangproof.placements.place.api import place
from gangproof.runtime.arguments import check_limits, names_of
from gangproof.runtime.errors import UsageError
from gangproof.runtime.progress import shows_progress
from reference.cluster import Caveat, Cluster, Effect, Placement
from reference.framework import PolicyLike, get_policy
from reference.framework.fragmentation import gpu_resource
from reference.manifests import LoadResult
from reference.parsing.pipes import pipes_read_once
from solver_placement.comparison.baseline import with_guarantees

PAPER_POLICIES = ("fgd", "gpu-best-fit", "gpu-dot-product", "gpu-random")
MAX_GANGS = 1_000_000
_IN_ORDER = (*PAPER_POLICIES, "first-fit", "best-fit", "dot-product")
"""These decide about one request after another. As in its paper, fgd knows the mix of all requests."""
_FEW_GANGS = 200
"""Up to here, a run for each point of a curve takes a few seconds in all."""


@pipes_read_once()
@shows_progress()
def allocation_curves(
    cluster: Input,
    policies: PolicyLike | Iterable[PolicyLike] = PAPER_POLICIES,
    *,
    seeds: int = 1,
    seed: int = 0,
    demand: int = 130,
    optimum: bool = False,
    gap: Fraction | float | str = "0.3%",
    time_limit: float = 60.0,
    nodes: Nodes = (),
    columns: Mapping[str, str] | None = None,
) -> AllocationCurves:
    """Measure how many GPUs each policy allocates as random requests fill the cluster.

    Use this to see how many GPUs a scheduling policy wastes through fragmentation. The input's waiting gangs arrive in
    random order, and none ever leaves. Random copies of those gangs follow, until the requests add up to 130 % of the
    cluster's GPUs by default. Each policy gets a curve of allocated GPUs against requested GPUs.

    This way of measuring wasted GPUs comes from the paper "Beware of Fragmentation" (USENIX ATC 2023). As in that
    paper, gangproof lists the nodes in random order, because a policy may favour the first nodes. You can pass the
    paper's own data as the input: Alibaba's public trace openb, whose pods are scheduled singly and may share a GPU.

    Args:
        cluster: Paths of manifests, folders or snapshots, Kubernetes objects, a `Cluster`, or a table of jobs (a file,
            a DataFrame or a list of dictionaries).
        policies: The policies, by default the four of that paper.
        seeds: The number of random orders.
        seed: The first random seed.
        demand: The percentage of the cluster's GPUs that is requested in the end.
        optimum: Whether to add the best choice among all the requests.
        gap: How close to its bound the optimum must be proved to be.
        time_limit: The seconds for the optimum of each seed.
        nodes: The nodes for a table of jobs: groups such as `"8:gpu=8,cpu=96"`, a table, or a cluster.
        columns: The column of a table that holds each field, such as `{"gpus": "num_gpus"}`.

    Returns:
        The curves.

        - `allocated(policy)`: The percentage of the GPUs that the policy has allocated in the end, for each seed
        - `rows`: A dictionary for each point of each curve

    Example:
        >>> jobs = [{"name": "small", "gpus": 1}]
        >>> curves = gangproof.allocation_curves(jobs, "first-fit", nodes="2:gpu=4")
        >>> curves.allocated("first-fit")
        [100.0]
    """
    check_limits(time_limit=time_limit)
    for name, value in (("seeds", seeds), ("demand", demand)):
        if value not in range(1, 1001):
            raise UsageError(f"`{name}` must be an integer from 1 to 1,000, not {value!r}")
    seeds, demand = int(seeds), int(demand)
    given = names_of(policies) if isinstance(policies, str) else policies
    names = [policy_name(each) for each in (given if isinstance(given, Iterable) else [given])]
    cluster = with_given_table(cluster, nodes, columns, None)
    if not isinstance(cluster, Cluster | LoadResult):
        cluster = load_manifests(cluster, shared_gpus=True, single_pods=True)
    with reading(cluster, None, uses_order=False) as loaded:
        gpu = gpu_resource(loaded.cluster.nodes) or "gpu"
        capacity = sum(node.capacity.amount(gpu) for node in loaded.cluster.nodes)
        if not capacity or not any(app.placeholder_ask.amount(gpu) for app in loaded.cluster.applications):
            raise UsageError("an allocation curve needs nodes with GPUs, and waiting gangs that ask for them")
    source = loaded.cluster
    caveats: dict[Caveat, None] = {}
    is_comparison = len(set(names)) + optimum > 1
    if is_comparison and names:
        source, names, of_rules = _with_same_rules(source, names)
        caveats |= dict.fromkeys(replace(caveat, gang="") for caveat in of_rules)
    curves: dict[str, list[tuple[float, ...]]] = {name: [] for name in names}
    optima = []
    for own_seed in range(seed, seed + seeds):
        drawn = _draw(source, gpu, capacity * demand // 100, random.Random(own_seed))
        noted: list[Caveat] = []
        if is_comparison:
            drawn = with_guarantees(drawn)
        asked = list(accumulate(gang.weight for gang in drawn.applications))
        arrived = [bisect.bisect(asked, capacity * percentage // 100) for percentage in range(demand + 1)]
        for name, found in curves.items():
            run = get_policy(name).run(drawn)
            if optimum and run.placement.evictions:
                raise UsageError(f"{name} evicts running pods, which the optimum may not; remove them, or use `rank`")
            allocated, reordering = _allocations(name, drawn, run.placement, arrived)
            found.append(tuple(100 * amount / capacity for amount in allocated))
            noted += (*run.caveats, *reordering)
        caveats |= dict.fromkeys(replace(caveat, gang="") for caveat in noted)
        if optimum:
            optima.append(place(drawn, time_limit, gap=gap, objectives=["admission"]))
    by_policy = {name: tuple(found) for name, found in curves.items()}
    warnings = loaded.warnings_with(())
    return AllocationCurves(
        tuple(range(seed, seed + seeds)), by_policy, tuple(optima), capacity, tuple(caveats), warnings, demand=demand
    )


def _draw(cluster: Cluster, gpu: str, demand: int, chance: random.Random) -> Cluster:
    """Return the cluster with random requests of at most ``demand``. A gang weighs as much as its GPUs."""
    sizes = {gang.name: gang.placeholder_ask.amount(gpu) for gang in cluster.applications}
    originals = chance.sample(list(sizes), len(sizes))
    room = demand - sum(sizes.values())
    copies = at_most(MAX_GANGS, draw_shapes(sizes, room, chance)) if room >= 0 else []
    while room < 0:
        room += sizes[originals.pop()]
    shape_of = {name: name for name in originals}
    shape_of |= {f"{shape}#{position}": shape for position, shape in enumerate(copies, len(originals))}
    nodes = tuple(chance.sample(cluster.nodes, len(cluster.nodes)))
    return replace(Shapes(cluster, sizes).workload(shape_of), nodes=nodes)


def _with_same_rules(cluster: Cluster, policies: Sequence[str]) -> tuple[Cluster, list[str], list[Caveat]]:
    """Return the cluster that all face, the policies that take part, and what is left out."""
    question = common_question([Row(name, name, None, cluster) for name in policies])
    texts = [rule.text for rule in question.dropped_rules] + [group.text for group in question.left_out]
    notes = [Caveat("policy", text, effects=Effect.NONE) for text in texts]
    return question.rows[0].cluster, [row.policy for row in question.rows], [*question.doubts, *notes]


def _allocations(
    policy: str, cluster: Cluster, final: Placement, arrived: Sequence[int]
) -> tuple[list[int], list[Caveat]]:
    """Return the GPUs that a policy allocates when it sees only the first requests, for each count in ``arrived``.

    If it keeps their order, they can be read off its ``final`` placement of all. On a large input, three shorter runs
    test that. They end with the first request that waits, halfway from there, and before the last that starts.
    """
    gangs = cluster.applications
    admitted = set(final.admitted)
    totals = list(accumulate((gang.weight if gang.name in admitted else 0 for gang in gangs), initial=0))
    read_off = [totals[count] for count in arrived]

    def placement_of(count: int) -> Placement:
        return get_policy(policy).run(replace(cluster, applications=gangs[:count])).placement

    def is_as_in_final(count: int) -> bool:
        early = {gang.name for gang in gangs[:count]}
        return set(placement_of(count).assignments) == {cell for cell in final.assignments if cell.application in early}

    if policy in _IN_ORDER:
        return read_off, []
    if len(gangs) > _FEW_GANGS:
        first_waiting = next((count for count, gang in enumerate(gangs, 1) if gang.name not in admitted), 1)
        before_last_start = max((count for count, gang in enumerate(gangs) if gang.name in admitted), default=0)
        if all(map(is_as_in_final, (first_waiting, (first_waiting + len(gangs)) // 2, before_last_start or 1))):
            text = f"{policy} is assumed to ignore later requests, as it did in three shorter runs"
            return read_off, [Caveat("later requests", text, effects=Effect.ASSUMES)]
    weights = {gang.name: gang.weight for gang in gangs}
    for count in sorted(set(arrived) - {0, len(gangs)}):
        totals[count] = sum(weights[name] for name in placement_of(count).admitted)
    allocated = [totals[count] for count in arrived]
    text = f"{policy} changes the order: at each point, it places all requests so far at once, as no online policy can"
    return allocated, [] if allocated == read_off else [Caveat("order", text, effects=Effect.NONE)]

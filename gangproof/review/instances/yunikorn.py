"""From a user's cluster to an instance of the yunikorn spec, its seed edition, that can be explored to the end.

The spec counts units: every member of a gang takes one, nodes and quotas have so many. A cluster has amounts of several
resources. What is kept: which sets of the chosen gangs fit their common quota together, which gang is larger than the
quota, in which leaf queue each stands and how that is sorted, and, as nearly as the scale allows, how much the nodes
hold. Whatever else is lost is listed in ``dropped``, in words, for the reader of the review.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator

from gangproof.review.instances.abstraction import Abstraction, element_names, gang_row, other_resources
from gangproof.review.instances.contests import Contest, contests, free_in_all
from gangproof.review.instances.scale import Scale, scale
from gangproof.text.amounts import show_amount
from reference.cluster import Cluster, SortPolicy
from specs.loading import build_spec
from specs.yunikorn import Edition, Queues
from specs.yunikorn.seed import App, Node, Policy


def abstractions(cluster: Cluster, stuck: Collection[str] = ()) -> list[Abstraction]:
    """An instance for each contest of ``cluster``, the tightest first; ``stuck`` as in `contests`."""
    return [_abstract(cluster, contest) for contest in contests(cluster, stuck)]


def _abstract(cluster: Cluster, contest: Contest) -> Abstraction:
    resource = contest.resource
    asks = [a.placeholder_ask.amount(resource) for a in contest.gangs]
    scaled = scale(asks, contest.limit)
    sizes, quota = scaled.sizes, scaled.limit
    room = max(0, free_in_all(cluster).amount(resource))
    capacities = _capacities(int(room / scaled.unit), quota, len(cluster.nodes))
    policy = _policy(cluster, contest)
    queues = Queues.TWO_LEAVES if contest.hierarchy else Queues.ONE_LEAF
    apps, nodes = len(sizes), len(capacities)
    machine = build_spec(
        "yunikorn",
        {
            "edition": Edition.SEED,
            "apps": apps,
            "size": sizes if len(set(sizes)) > 1 else sizes[0],
            "nodes": nodes,
            "capacity": capacities if len(set(capacities)) > 1 else capacities[0],
            "quota": quota,
            "policy": policy,
            "queues": queues,
        },
    )
    machine.rename(App, element_names(a.name for a in contest.gangs))
    machine.rename(Node, [f"nodes{i + 1}" for i in range(nodes)] if nodes > 1 else ["nodes"])
    mapping = [(gang_row(a, resource), f"size {size}") for a, size in zip(contest.gangs, sizes, strict=True)]
    mapping.append((contest.row, f"quota {quota}"))
    mapping.append(
        (
            f"{len(cluster.nodes)} nodes with {resource} {show_amount(resource, room)} free",
            f"capacity {_shown(capacities)}",
        )
    )
    mapping.append((f"sort policy {policy.value}", f"policy {policy.value}, queues {queues.value}"))
    return Abstraction(
        contest.title,
        "YuniKorn's gang scheduling design",
        f"{len(contest.gangs)} of {contest.of} gangs",
        tuple(a.name for a in contest.gangs),
        machine,
        tuple(mapping),
        tuple(_dropped(cluster, contest, scaled)),
        repair="gate=reserves",
    )


def _shown(values: tuple[int, ...]) -> str:
    return str(values[0]) if len(set(values)) == 1 else ",".join(map(str, values))


def _capacities(room: int, quota: int, nodes: int) -> tuple[int, ...]:
    """Two nodes (one where the cluster has one) that hold ``room`` units together, or the quota where there is more
    room."""
    units = max(1, min(room, quota))
    if nodes == 1 or units == 1:
        return (units,)
    return (-(-units // 2),) * 2 if room >= quota else (-(-units // 2), units // 2)


def _policy(cluster: Cluster, contest: Contest) -> Policy:
    queue = cluster.queues.find(contest.gangs[0].queue)
    assert queue is not None
    return {
        SortPolicy.FIFO: Policy.FIFO,
        SortPolicy.STATE_AWARE: Policy.STATEAWARE,
        SortPolicy.FAIR: Policy.FAIR,
    }[queue.sort_policy]


def _dropped(cluster: Cluster, contest: Contest, scaled: Scale) -> Iterator[str]:
    yield from contest.notes
    yield from other_resources(contest.gangs, contest.resource)
    yield scaled.note(contest.resource)
    if any(len(a.task_groups) > 1 for a in contest.gangs):
        yield "task groups: each gang is one group of equal members"
    yield f"node boundaries: {len(cluster.nodes)} nodes become at most two that hold as much together, up to the quota"
    if any(n.taints or n.labels for n in cluster.nodes):
        yield "labels, selectors, taints: any member may run on any node of the instance"
    if any(q.max_applications is not None for q in cluster.queues):
        yield "maxapplications"
    yield "guaranteed amounts, priorities, preemption: the design document has none of them"
    yield "today's code: the instance is of the design of 2020/21 (edition=seed), and its timers have no duration"

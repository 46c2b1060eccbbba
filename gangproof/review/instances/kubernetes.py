"""PodGroups that compete, as an instance of the kubernetes spec; those of the coscheduling plugin as one of its own."""

from __future__ import annotations

from collections.abc import Iterator

from gangproof.review.instances import composite
from gangproof.review.instances.abstraction import Abstraction, element_names, gang_row, other_gangs, other_resources
from gangproof.review.instances.contests import MOST_GANGS, tightest
from gangproof.review.instances.scale import scale
from reference.cluster import Cluster
from reference.cluster.features import Feature, reduce_to
from specs.coscheduling.machine import Gang
from specs.kubernetes.state import PodGroup
from specs.loading import build_spec


def abstractions(cluster: Cluster) -> Iterator[Abstraction]:
    """The two largest gangs in the PodGroup cycle; then each gang that has a hierarchy or a topology, by itself."""
    flat, _ = reduce_to(cluster, frozenset(Feature) - {Feature.COMPOSITE}, "the check")
    yield from _cycle(flat)
    yield from composite.abstractions(cluster)


def _cycle(cluster: Cluster) -> list[Abstraction]:
    contest = tightest(cluster)
    if contest is None:
        return []
    gangs = sorted(contest.gangs[:2], key=lambda a: a.priority)  # in the spec, later groups rank higher
    together = sum(a.placeholder_ask.amount(contest.resource) for a in gangs) <= contest.limit
    least = min(2, max(a.members for a in gangs))
    pods = least + any(g.most > g.min_member for a in gangs for g in a.task_groups)
    room = least * len(gangs) - (not together)
    nodes = 1 if len(cluster.nodes) == 1 else 2 if room % 2 == 0 else room
    ranked = gangs[0].priority != gangs[-1].priority
    sizes = {"groups": len(gangs), "pods": pods, "min_count": least, "nodes": nodes, "capacity": room // nodes}
    machine = build_spec("kubernetes", {**sizes, "ranked": ranked, "misfits": 0})
    machine.rename(PodGroup, element_names(a.name for a in gangs))
    mapping = (
        *((gang_row(a, contest.resource), f"pods {pods}, min_count {least}") for a in gangs),
        (f"{contest.row}; they {'fit' if together else 'do not fit'} together", f"room for {room} pods"),
        ("priorities " + ", ".join(str(a.priority) for a in gangs), f"ranked {str(ranked).lower()}"),
    )
    dropped = (
        *contest.notes,
        *other_gangs(contest.gangs, gangs, "an instance holds the two largest"),
        *other_resources(gangs, contest.resource),
        "sizes: the spec's groups are all alike; it keeps only whether the gangs fit together, whether one has pods "
        "beyond minCount, and which ranks higher",
        "unequal pods, selectors, affinity, spread: any pod fits any node. These are where the cycle misses "
        "placements; the comparison with the optimum shows that, this check does not",
        "topology and hierarchies: a composite counts with its first groups that are enough",
        "faults: one binding may fail, but not while its group is in a cycle (add late=true to the command)",
    )
    covers, chosen = f"{len(gangs)} of {contest.of} gangs", tuple(a.name for a in gangs)
    return [Abstraction(contest.title, "Kubernetes' PodGroup cycle", covers, chosen, machine, mapping, dropped)]


def at_permit(cluster: Cluster) -> list[Abstraction]:
    """The largest gangs under the tightest limit, at the Permit barrier of the coscheduling plugin."""
    contest = tightest(cluster)
    if contest is None:
        return []
    gangs = sorted(contest.gangs[:MOST_GANGS], key=lambda a: (a.submitted, a.name))
    scaled = scale([a.placeholder_ask.amount(contest.resource) for a in gangs], contest.limit)
    machine = build_spec("coscheduling", {"gangs": len(gangs), "size": scaled.sizes, "slots": scaled.limit})
    machine.rename(Gang, element_names(a.name for a in gangs))
    mapping = (
        *((gang_row(a, contest.resource), f"size {size}") for a, size in zip(gangs, scaled.sizes, strict=True)),
        (contest.row, f"slots {scaled.limit}"),
    )
    dropped = (
        *contest.notes,
        *other_gangs(contest.gangs, gangs, f"an instance holds the {MOST_GANGS} largest"),
        *other_resources(gangs, contest.resource),
        scaled.note(contest.resource),
        "nodes, selectors, taints, priorities, pods beyond minMember: one pool of equal slots",
    )
    covers, chosen = f"{len(gangs)} of {contest.of} gangs", tuple(a.name for a in gangs)
    return [Abstraction(contest.title, "The coscheduling plugin", covers, chosen, machine, mapping, dropped)]

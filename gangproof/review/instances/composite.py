"""A gang with a hierarchy or a required topology, alone on its domains, as an instance of the composite spec."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace

from gangproof.review.instances.abstraction import Abstraction, element_names
from reference.cluster import Application, Cluster, Queue, QueueTree, TaskGroup
from reference.cluster.features import Feature, reduce_to
from reference.errors import sample
from reference.schedulers import KNOWS, schedule
from reference.schedulers.domains import Keys, room_by_domain, together
from specs.composite.state import Block, Child, Rack
from specs.loading import build_spec

MOST_CHILDREN = 3
MOST_BLOCKS = 2
MOST_PODS = 3


def abstractions(cluster: Cluster) -> Iterator[Abstraction]:
    """An instance for each such gang, the largest first; each is built when it is asked for."""
    for app in sorted(cluster.applications, key=lambda a: (-a.members, a.name)):
        if app.composites or together([*app.topology, *(near for g in app.task_groups for near in g.topology)]):
            yield _abstract(cluster, app)


def _abstract(cluster: Cluster, app: Application) -> Abstraction:
    inner = {child for each in app.composites for child in each.children}
    root = next((each for each in app.composites if each.name not in inner), None)
    groups = app.task_groups[:MOST_CHILDREN]
    first, real = groups[0], max(1, groups[0].min_member)
    least = min(real, MOST_PODS)
    pods = tuple(least + (g.most > g.min_member) for g in groups)
    needed = max(1, len(groups) * root.min_children // len(root.children)) if root else len(groups)
    outer = together([*app.topology, *(root.topology if root else ())])
    held = _held(cluster, first, outer, together(first.topology))
    blocks = sorted(held, key=lambda b: (-sum(n // real for n in held[b].values()), b))[:MOST_BLOCKS]
    width = min(MOST_CHILDREN, max(len(held[block]) for block in blocks))
    # the spec's blocks have equally many racks: a shorter one is filled up with racks without room
    racks = [rack for block in blocks for rack in [*held[block].most_common(), *[("no-rack", 0)] * width][:width]]
    slots = tuple(min(count * least // real, sum(pods)) for _, count in racks)
    dropped = list(_dropped(app, groups))
    placed = _is_placed_alone(cluster, app)
    if placed != any(
        _children_placed(slots[i : i + width], pods, least) >= needed for i in range(0, len(slots), width)
    ):
        slots = (sum(pods), *slots[1:]) if placed else (least * needed - 1, *[0] * len(slots[1:]))
        dropped.append(
            f"room: not to scale. The reference scheduler {'places' if placed else 'cannot place'} this gang on the "
            "empty cluster, and the slots are set so that the same is true of the instance"
        )
    sizes = {"children": len(groups), "pods": pods, "min_count": least, "min_groups": needed, "blocks": len(blocks)}
    machine = build_spec("composite", {**sizes, "slots": slots, "busy": 0, "changes": 0})
    names = iter(element_names([*(g.name for g in groups), *(name for name, _ in racks), *blocks]))
    for sort in (Child, Rack, Block):
        machine.rename(sort, [next(names) for _ in machine.sorts[sort].names])
    mapping = (
        *(
            (f"group {g.name}: {g.min_member} of {g.most} pods", f"pods {count}, min_count {least}")
            for g, count in zip(groups, pods, strict=True)
        ),
        (f"minGroupCount {root.min_children}" if root else "every group is needed", f"min_groups {needed}"),
        *((f"{name}: room for {n} pods", f"slots {s}") for (name, n), s in zip(racks, slots, strict=True)),
    )
    covers = f"{len(groups)} of {len(app.task_groups)} groups"
    subject = "Kubernetes' cycle for hierarchies and topology"
    return Abstraction(f"gang {app.name}", subject, covers, (app.name,), machine, mapping, (*dropped,))


def _is_placed_alone(cluster: Cluster, app: Application) -> bool:
    alone = Cluster(cluster.nodes, QueueTree(Queue("root")), (replace(app, queue="root"),))
    alone, _ = reduce_to(alone, KNOWS["kubernetes"] - {Feature.POD_AFFINITY, Feature.SPREAD}, "the check")
    return bool(schedule(alone, "kubernetes").placement.admitted)


def _children_placed(slots: Sequence[int], pods: Sequence[int], least: int) -> int:
    """In one block, where each child in turn takes all that it can of the roomiest rack."""
    free, placed = list(slots), 0
    for count in pods:
        free.sort()
        if free[-1] >= least:
            free[-1], placed = max(0, free[-1] - count), placed + 1
    return placed


def _held(cluster: Cluster, group: TaskGroup, outer: Keys, inner: Keys) -> dict[str, Counter[str]]:
    """For each domain of the gang and each of the group inside it: how many such pods fit when it is empty."""
    held: dict[str, Counter[str]] = {}
    for values, count in room_by_domain(cluster.nodes, group, (*outer, *inner)).items():
        block, rack = ("/".join(each) or "cluster" for each in (values[: len(outer)], values))
        held.setdefault(block, Counter())[rack] += count
    return held or {"no-domain": Counter({"no-rack": 0})}


def _dropped(app: Application, groups: Sequence[TaskGroup]) -> Iterator[str]:
    if rest := [g.name for g in app.task_groups[len(groups) :]]:
        yield f"groups {sample(rest)}: an instance holds {MOST_CHILDREN}, and needs about the same fraction of them"
    if len({(g.min_member, g.min_resource, g.constraints, g.topology) for g in groups}) > 1:
        yield f"the groups differ, the spec's do not: all are taken to be like {groups[0].name}"
    if len(app.composites) > 1:
        yield "inner composites: all groups stand directly below the root"
    yield f"scale: minCount is at most {MOST_PODS} and room is scaled with it; pods beyond minCount count as one"
    yield f"domains: the {MOST_BLOCKS} roomiest of the gang, and in each the {MOST_CHILDREN} roomiest of a group"
    yield "other gangs, quotas, affinity between pods: the gang is alone, and running pods have ended"

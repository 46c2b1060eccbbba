"""Static checks of a configuration: gangs that cannot be admitted, and gangs that can deadlock."""

from __future__ import annotations

import enum
import functools
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from fractions import Fraction
from typing import TYPE_CHECKING, NamedTuple

from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import (
    PODS,
    Application,
    Cluster,
    Constraints,
    GangState,
    Queue,
    ReasonCode,
    Resources,
    SortPolicy,
    TaskGroup,
    TopologyConstraint,
    total,
)
from reference.cluster.amounts import resource_name, show
from reference.cluster.status import roots
from reference.errors import series
from reference.manifests import LoadResult, Place, PlaceOf, System
from reference.schedulers.domains import room_by_domain, together

if TYPE_CHECKING:
    from reference.schedulers.ray.node_types import RayNodes

Places = Mapping[tuple[PlaceOf, str], Place]


class Rule(enum.Enum):
    """A lint rule. ``SOURCES`` names the upstream behaviour behind each."""

    FAIR = "gang-on-fair-queue"
    QUOTA = "ask-over-quota"
    STARVE = "leaves-starve-each-other"
    DIFFER = "pods-differ"
    DOMAIN = "domain-too-small"
    NODE = "pod-too-large"
    MINIMUM = "minimum-over-maximum"
    PLACEHOLDER = "pod-larger-than-placeholder"
    REJECTED = "gang-rejected"
    OBJECT = "inconsistent-object"


SOURCES: Mapping[Rule, str] = {
    Rule.FAIR: "YuniKorn rejects a gang that is submitted to a queue with the sort policy fair",
    Rule.QUOTA: "A gang's minimum must fit the maximum of its queue and of every parent queue",
    Rule.STARVE: "YuniKorn's gang scheduling design warns that a quota on a parent queue can cause a livelock",
    Rule.DIFFER: "Volcano caches predicate failures for all pods with the same task-spec",
    Rule.DOMAIN: "A gang with a required topology must have its minimum in one domain",
    Rule.NODE: "All requests of a pod must fit on one node",
    Rule.MINIMUM: "Ray's autoscaler must keep each group's min_workers within the cluster's max_workers",
    Rule.PLACEHOLDER: "YuniKorn releases a placeholder that is smaller than its pod",
    Rule.REJECTED: "A gang must pass the scheduler's admission checks, such as placement rules and ACLs",
    Rule.OBJECT: "Objects must be valid, agree with each other and refer to objects that exist",
}


@dataclass(frozen=True, slots=True)
class Finding:
    """A violation of ``rule``. ``where`` lists source locations, the main one first."""

    rule: Rule
    where: tuple[str, ...]
    why: str


def cluster_findings(result: LoadResult, file: str) -> tuple[Finding, ...]:
    """Check a loaded cluster. ``file`` is the location of findings that have no better one."""
    faults = (Finding(Rule.OBJECT, (_location(fault, file),), fault.message) for fault in result.findings)
    return (*_Linter(result.cluster, result.places, file).findings(), *faults)


def _location(fault: Diagnostic, file: str) -> str:
    return str(Place(fault.place.file or file, fault.place.line, "")) if fault.place else file


def ray_findings(nodes: RayNodes) -> Iterator[Finding]:
    """Check the node types of a Ray cluster."""
    workers = {name: each.min_workers for name, each in nodes.node_types.items() if each.min_workers}
    most = nodes.max_num_nodes - 1
    if sum(workers.values()) > most and not nodes.is_inferred:
        shown = " + ".join(f"{name} {count}" for name, count in workers.items())
        yield Finding(
            Rule.MINIMUM,
            (nodes.source.location,),
            f"min_workers add up to {sum(workers.values())} ({shown}), but the cluster's max_workers is {most}",
        )


def _above(app: Application, name: str) -> tuple[TopologyConstraint, ...]:
    """Return the topology constraints of the composites above ``name``, and of the gang."""
    parent = next((each for each in app.composites if name in each.children), None)
    return (*parent.topology, *_above(app, parent.name)) if parent else app.topology


def _cheapest(app: Application, costs: Mapping[str, int]) -> int:
    """Return the smallest sum of ``costs`` over task groups that complete the gang."""
    composites = {each.name: each for each in app.composites}

    def cost(name: str) -> int:
        each = composites.get(name)
        return sum(sorted(map(cost, each.children))[: each.min_children]) if each else costs[name]

    return sum(map(cost, roots(app)))


def _least_ask(app: Application, resource: str) -> int:
    """Return a lower bound on the complete gang's request of ``resource``."""
    size = {group.name: group.pod_resource.amount(resource) for group in app.task_groups}
    asked = _cheapest(app, {group.name: group.min_member * size[group.name] for group in app.task_groups})
    missing = max(0, (app.min_members or 0) - app.members)
    for group in sorted(app.task_groups, key=lambda group: size[group.name]):
        more = min(missing, group.max_pods - group.min_member)
        asked, missing = asked + more * size[group.name], missing - more
    return asked


class _Linter:
    """Applies the rules to one cluster."""

    def __init__(self, cluster: Cluster, places: Places, file: str) -> None:
        self._cluster = cluster
        self._places = places
        self._file = file
        self._gangs = cluster.gangs()
        self._sizes = {*(node.capacity for node in cluster.nodes), *(each.capacity for each in cluster.node_types)}
        self._largest_domain: dict[object, int | None] = {}

    def findings(self) -> Iterator[Finding]:
        """Yield the findings by gang in order of submission, then by queue."""
        for status in sorted(self._gangs.values(), key=lambda each: (each.definition.submitted, each.name)):
            if status.hold is not None and status.hold.code is ReasonCode.REJECTED:
                yield Finding(
                    Rule.REJECTED, (self._place(PlaceOf.GANG, status.name),), f"gang {status.name!r}: {status.hold}"
                )
            if status.definition.task_groups and status.state not in (GangState.RUNNING, GangState.FINISHED):
                yield from self._gang(status.definition, status.succeeded)
        yield from self._undersized()
        # These systems admit a whole gang or nothing, so no gang holds part of a quota.
        if self._cluster.system not in (System.VOLCANO.value, System.KUEUE.value, System.KAI.value):
            for queue in self._cluster.queues:
                yield from self._starving(queue)
        for of, name in self._places:
            if of is PlaceOf.PODS_THAT_DIFFER and self._cluster.system == System.VOLCANO.value:
                why = (
                    f"pods of role {name!r} differ in selectors, affinity or requests. Volcano caches predicate "
                    "failures by role, so one pod's failure rejects the others. Give each kind of pod its own task-spec"
                )
                yield Finding(Rule.DIFFER, (self._place(of, name),), why)

    def _amount(self, resource: str, amount: int) -> str:
        return f"{show(resource, amount)} {resource_name(resource, self._cluster.system)}"

    def _undersized(self) -> Iterator[Finding]:
        settings, gangs = self._cluster.settings.yunikorn, self._gangs
        if not settings:
            return
        for each in settings.undersized:
            groups = gangs[each.gang].definition.task_groups if each.gang in gangs else ()
            for group in (group for group in groups if group.name == each.task_group):
                over = ", ".join(
                    f"{show(name, amount)} {name} instead of {show(name, each.min_resource.amount(name))}"
                    for name, amount in group.min_resource.items()
                    if amount > each.min_resource.amount(name)
                )
                why = (
                    f"pods of {each.gang!r} request more than the minResource of task group {group.name!r} ({over}). "
                    "YuniKorn then releases the placeholders, and schedules the pods one by one. Raise minResource"
                )
                yield Finding(Rule.PLACEHOLDER, (self._place(PlaceOf.GANG, each.gang),), why)

    def _place(self, of: PlaceOf, name: str) -> str:
        found = self._places.get((of, name))
        return str(found) if found is not None else self._file

    def _gang(self, app: Application, succeeded: int) -> Iterator[Finding]:
        here = functools.partial(self._place, PlaceOf.GANG, app.name)  # finding a line is slow in a large file
        path = self._cluster.queues.path(app.queue)
        if (
            app.is_gang
            and (app.members > 1 or self._cluster.system == System.YUNIKORN.value)
            and path
            and path[-1].sort_policy is SortPolicy.FAIR
        ):
            places = (here(), self._place(PlaceOf.QUEUE, app.queue))
            why = (
                f"gang {app.name!r} is in {app.queue}, whose sort policy is fair. YuniKorn accepts gangs only with fifo"
            )
            yield Finding(Rule.FAIR, places, why)
        if succeeded:  # its minimum includes pods that need no resources any more
            return
        for queue in path:
            for resource, most in queue.maximum.items():
                if (asked := _least_ask(app, resource)) > most:
                    places = (here(), self._place(PlaceOf.QUEUE, queue.name))
                    shown = self._amount(resource, asked)
                    why = (
                        f"gang {app.name!r} requests {shown}, but the maximum of {queue.name} is {show(resource, most)}"
                    )
                    yield Finding(Rule.QUOTA, places, why)
        if self._cluster.nodes:
            large = {group.name: self._too_large(app, group) for group in app.task_groups}
            if _cheapest(app, {name: len(why) for name, why in large.items()}):
                yield from (Finding(Rule.NODE, (here(),), why) for each in large.values() for why in each)
            elif not any(map(self._may_get_nodes, app.task_groups)):
                yield from (Finding(Rule.DOMAIN, (here(),), why) for why in self._domains(app))

    def _may_get_nodes(self, group: TaskGroup) -> bool:
        return any(pool.kind and pool.slots(group, pool.members) for pool in self._cluster.node_pools)

    def _too_large(self, app: Application, group: TaskGroup) -> list[str]:
        """Return why a pod of ``group`` fits no empty node, no node type and no node that a pool may add."""
        sizes = self._sizes
        ask = {r: n for r, n in group.pod_resource.items() if r != PODS and n > 0}
        if not group.min_member or any(all(n <= size.amount(r) for r, n in ask.items()) for size in sizes):
            return []
        if self._may_get_nodes(group):
            return []
        who = f"a pod of {app.name!r} (group {group.name!r}) requests"
        for r, n in ask.items():
            if n > (most := max(size.amount(r) for size in sizes)):
                return [f"{who} {self._amount(r, n)}, but no node has more than {show(r, most)}"]
        shown = ", ".join(self._amount(r, n) for r, n in ask.items())
        return [f"{who} {shown}, but no single node has all of it"]

    def _domains(self, app: Application) -> list[str]:
        """Report the required groups that fit no domain, or else the whole gang if it fits none."""
        if not app.all_topology:
            return []
        near = {group.name: [*group.topology, *_above(app, group.name)] for group in app.task_groups}
        lacking = {
            g.name: self._too_small(g, near[g.name], f"{app.name!r} (group {g.name!r})") for g in app.task_groups
        }
        if _cheapest(app, {name: len(why) for name, why in lacking.items()}):
            return [why for each in lacking.values() for why in each]
        # Pods that are no larger and no more constrained than any in the gang give an upper bound.
        groups = app.task_groups
        smallest = Resources({r: min(g.min_resource.amount(r) for g in groups) for r in app.placeholder_ask})
        same = groups[0].constraints if len({g.constraints for g in groups}) == 1 else None
        tolerated = Constraints(tolerations=tuple(each for g in groups for each in g.constraints.tolerations))
        whole = TaskGroup(app.name, _least_ask(app, PODS), smallest, same or tolerated)
        shared = [*app.topology, *(each for c in app.composites if [c.name] == roots(app) for each in c.topology)]
        return self._too_small(whole, shared, repr(app.name))

    def _too_small(self, group: TaskGroup, near: Sequence[TopologyConstraint], who: str) -> list[str]:
        if not (keys := together(near)):
            return []
        key = (group.min_resource, group.constraints, group.max_pods, tuple(keys))
        if key not in self._largest_domain:
            self._largest_domain[key] = max(room_by_domain(self._cluster.nodes, group, keys).values(), default=None)
        best = self._largest_domain[key]
        most = "no node has these labels" if best is None else f"the largest holds only {best} when it is empty"
        why = f"{group.min_member} pods of {who} must share one domain of {', '.join(keys)}, but {most}"
        return [why] if group.min_member > (best or 0) else []

    def _starving(self, parent: Queue) -> Iterator[Finding]:
        """Report the worst pair of gangs in different leaves of ``parent`` that fit alone but not together."""
        if parent.is_leaf or not parent.maximum:
            return
        gangs, left = self._fitting_alone(parent)
        conflicts = [each for r, free in left.items() if (each := _conflict(gangs, r, free))]
        if not conflicts:
            return
        _, r, pair, _ = max(conflicts, key=lambda each: each.excess)
        needs = ", and gang ".join(
            f"{g.name!r} in {g.queue} needs {show(r, g.placeholder_ask.amount(r))}" for g in pair
        )
        why = f"Queue {parent.name} has {self._amount(r, left[r])} left. Gang {needs}. "
        why += "Each fits alone, but they can deadlock if each reserves only some of its pods"
        if len(at_risk := {name for each in conflicts for name in each.at_risk}) > 2:
            why += f". In all, {len(at_risk)} gangs are at risk: {series(sorted(at_risk))}"
        why += ". To search for a fix, run gangproof review with --fixes DIR."
        places = (self._place(PlaceOf.QUEUE, parent.name), *(self._place(PlaceOf.GANG, g.name) for g in pair))
        yield Finding(Rule.STARVE, places, why)

    def _fitting_alone(self, parent: Queue) -> tuple[list[Application], dict[str, int]]:
        """Return the waiting gangs below ``parent`` that fit the room which the running pods leave, and that room."""
        pods = [pod for pod in self._cluster.running if f"{pod.queue}.".startswith(f"{parent.name}.")]
        started = {pod.application for pod in pods if not pod.is_placeholder}
        waiting = (self._gangs[app.name].definition for app in self._cluster.applications if app.name not in started)
        below = {app.name: app for app in waiting if app.queue.startswith(f"{parent.name}.") and app.members > 1}
        usage = total(pod.resources for pod in pods if pod.application not in below)
        left = {r: max(0, most - usage.amount(r)) for r, most in parent.maximum.items()}
        return [app for app in below.values() if self._fits(app, left)], left

    def _fits(self, app: Application, left: Mapping[str, int]) -> bool:
        path = self._cluster.queues.path(app.queue)
        if path and path[-1].sort_policy is SortPolicy.FAIR:  # rejected: it reserves nothing
            return False
        effective = self._cluster.queues.effective_maximum(app.queue)
        ask = app.placeholder_ask
        return ask.fits_in_limit(effective) and all(ask.amount(r) <= amount for r, amount in left.items())


class _Conflict(NamedTuple):
    """The largest ``pair`` of gangs in different leaves needs ``excess`` times what is free of a resource."""

    excess: Fraction
    resource: str
    pair: list[Application]
    at_risk: list[str]


def _conflict(gangs: list[Application], resource: str, free: int) -> _Conflict | None:
    sizes = {gang.name: gang.placeholder_ask.amount(resource) for gang in gangs}
    ranked = sorted(gangs, key=lambda gang: sizes[gang.name], reverse=True)
    rival = next((gang for gang in ranked if gang.queue != ranked[0].queue), None)
    if rival is None or (need := sizes[ranked[0].name] + sizes[rival.name]) <= free:
        return None
    largest = ranked[0]
    at_risk = [
        g.name for g in ranked if sizes[g.name] + sizes[(rival if g.queue == largest.queue else largest).name] > free
    ]
    return _Conflict(Fraction(need, free), resource, [g for g in gangs if g is largest or g is rival], at_risk)

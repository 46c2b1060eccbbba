"""Rules about a configuration before it ships: gangs that queues reject, or that can starve each other.

Each rule says nothing more than what the files show: a gang that is found cannot be admitted (or two of them not
together) as things are configured, whatever a scheduler does.
"""

from __future__ import annotations

import enum
import itertools
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from fractions import Fraction

from reference.cluster import (
    PODS,
    Application,
    Cluster,
    Constraints,
    Queue,
    Resources,
    SortPolicy,
    TaskGroup,
    TopologyConstraint,
)
from reference.errors import InputWarning
from reference.manifests import LoadResult, Place, PlaceOf, System, load
from reference.parsing.files import small_files
from reference.parsing.pipes import pipes_read_once
from reference.schedulers.amounts import show
from reference.schedulers.domains import room_by_domain, together
from reference.schedulers.ray.cluster_files import RayNodes, read_files

Places = Mapping[tuple[PlaceOf, str], Place]


class Rule(enum.Enum):
    """What is looked for; `SOURCES` says where each comes from."""

    FAIR = "gang-on-fair-queue"
    QUOTA = "ask-over-quota"
    STARVE = "leaves-starve-each-other"
    DIFFER = "pods-differ"
    DOMAIN = "domain-too-small"
    NODE = "pod-too-large"
    MINIMUM = "minimum-over-maximum"
    PLACEHOLDER = "pod-larger-than-placeholder"


SOURCES: Mapping[Rule, str] = {
    Rule.FAIR: "YuniKorn's gang scheduling design, FAIR: rejected at submission (Y6)",
    Rule.QUOTA: "YuniKorn's gang scheduling design, total size: rejected at submission (Y5), at every level (Y11)",
    Rule.STARVE: "YuniKorn's gang scheduling design, quota on a parent: may live lock (Y11)",
    Rule.DIFFER: "Volcano's task-spec and predicate cache: one key for pods of one role (T4, T5)",
    Rule.DOMAIN: "Kubernetes' PodGroup scheduling: a placement is one domain (K11), minCount in it",
    Rule.NODE: "Kubernetes' NodeResourcesFit: all requests of a pod have to fit one node",
    Rule.MINIMUM: "Ray's autoscaler: a worker group's minimum, and the maximum of all (R1)",
    Rule.PLACEHOLDER: "YuniKorn's core, tryPlaceholderAllocate: a placeholder that is too small is released",
}


@dataclass(frozen=True, slots=True)
class Finding:
    """A ``rule`` that something breaks: ``where`` it stands, the first place first, and ``why`` in the user's words."""

    rule: Rule
    where: tuple[str, ...]
    why: str


@dataclass(frozen=True, slots=True)
class Linted:
    """What was found, and what reading dropped or assumed."""

    findings: tuple[Finding, ...]
    warnings: tuple[InputWarning, ...]


@pipes_read_once()
def lint(paths: Sequence[str]) -> Linted:
    """Every finding in these files: manifests, queues, native JSON, or a Ray cluster's own. Raises InputError."""
    if _is_cluster_yaml(paths):
        files = read_files(paths)
        assert files.cluster is not None
        return Linted(tuple(ray_findings(files.cluster)), files.warnings)
    result = load([*paths], require_nodes=False)
    return Linted(cluster_findings(result, paths[0]), result.warnings)


def cluster_findings(result: LoadResult, file: str) -> tuple[Finding, ...]:
    """The findings in what was read; ``file`` stands for a place that is not known."""
    # These admit a gang whole or not at all, so none ever holds a part of a quota.
    atomic = result.system in (System.VOLCANO, System.KUEUE, System.KAI)
    found = _Linter(result.cluster, result.places, file).findings()
    return tuple(each for each in found if not (atomic and each.rule is Rule.STARVE))


def _is_cluster_yaml(paths: Sequence[str]) -> bool:
    """Whether a file is one of Ray's cluster launcher, which is no manifest."""
    return any(re.search(rb"^available_node_types:", data, re.MULTILINE) for data in small_files(paths))


def ray_findings(nodes: RayNodes) -> Iterator[Finding]:
    """The findings in the node types of a Ray cluster."""
    workers = {name: each.min_workers for name, each in nodes.node_types.items() if each.min_workers}
    most = nodes.max_num_nodes - 1
    if sum(workers.values()) > most:
        told = " + ".join(f"{name} {count}" for name, count in workers.items())
        yield Finding(
            Rule.MINIMUM,
            (nodes.source.location,),
            f"min_workers come to {sum(workers.values())} ({told}), and max_workers of the cluster is {most}",
        )


def _roots(app: Application) -> list[str]:
    inside = {child for each in app.composites for child in each.children}
    names = [*(group.name for group in app.task_groups), *(each.name for each in app.composites)]
    return [name for name in names if name not in inside]


def _above(app: Application, name: str) -> tuple[TopologyConstraint, ...]:
    """The topology of the composites that ``name`` is in, and of the gang."""
    parent = next((each for each in app.composites if name in each.children), None)
    return (*parent.topology, *_above(app, parent.name)) if parent else app.topology


def _cheapest(app: Application, costs: Mapping[str, int]) -> int:
    """The least sum of ``costs`` over task groups that are enough for the gang."""
    composites = {each.name: each for each in app.composites}

    def cost(name: str) -> int:
        each = composites.get(name)
        return sum(sorted(map(cost, each.children))[: each.min_children]) if each else costs[name]

    return sum(map(cost, _roots(app)))


def _least_ask(app: Application, resource: str) -> int:
    """A lower bound on what the gang takes of ``resource``, in whichever way it is whole."""
    size = {group.name: group.pod_resource.amount(resource) for group in app.task_groups}
    asked = _cheapest(app, {group.name: group.min_member * size[group.name] for group in app.task_groups})
    missing = max(0, (app.min_members or 0) - app.members)
    for group in sorted(app.task_groups, key=lambda group: size[group.name]):
        more = min(missing, group.most - group.min_member)
        asked, missing = asked + more * size[group.name], missing - more
    return asked


class _Linter:
    """The rules, for one cluster."""

    def __init__(self, cluster: Cluster, places: Places, file: str) -> None:
        self._cluster = cluster
        self._places = places
        self._file = file

    def findings(self) -> Iterator[Finding]:
        """All of them, by gang in the order of submission, then by queue."""
        for app in sorted(self._cluster.applications, key=lambda a: (a.submitted, a.name)):
            yield from self._gang(app)
        yield from self._undersized()
        for queue in self._cluster.queues:
            yield from self._starving(queue)
        for (of, name), place in self._places.items():
            if of is PlaceOf.PODS_THAT_DIFFER:
                yield Finding(
                    Rule.DIFFER,
                    (str(place),),
                    f"pods of {name!r} are not alike (selectors, affinity or requests) and are one role: a scheduler "
                    "that remembers refusals by role refuses all for the error of one; give each kind a task-spec, or "
                    "a role, of its own",
                )

    def _undersized(self) -> Iterator[Finding]:
        settings, gangs = self._cluster.settings.yunikorn, self._cluster.gangs()
        for each in settings.undersized if settings else ():
            groups = gangs[each.gang].definition.task_groups if each.gang in gangs else ()
            for group in (group for group in groups if group.name == each.task_group):
                over = ", ".join(
                    f"{name} {show(name, amount)} > {show(name, each.min_resource.amount(name))}"
                    for name, amount in group.min_resource.items()
                    if amount > each.min_resource.amount(name)
                )
                why = (
                    f"pods of {each.gang!r} request more than the minResource of task group {group.name!r} ({over}): "
                    "YuniKorn releases the placeholders and schedules the pods one by one; raise minResource"
                )
                yield Finding(Rule.PLACEHOLDER, (self._place(PlaceOf.GANG, each.gang),), why)

    def _place(self, of: PlaceOf, name: str) -> str:
        found = self._places.get((of, name))
        return str(found) if found is not None else self._file

    def _gang(self, app: Application) -> Iterator[Finding]:
        here = self._place(PlaceOf.GANG, app.name)
        path = self._cluster.queues.path(app.queue)
        if app.members > 1 and path and path[-1].sort_policy is SortPolicy.FAIR:
            places = (here, self._place(PlaceOf.QUEUE, app.queue))
            why = f"gang {app.name!r} of {app.members} pods is in {app.queue}, which sorts by fair: gangs need fifo"
            yield Finding(Rule.FAIR, places, why)
        for queue in path:
            for resource, most in queue.maximum.items():
                if (asked := _least_ask(app, resource)) > most:
                    places = (here, self._place(PlaceOf.QUEUE, queue.name))
                    told = f"{show(resource, asked)} of {resource} in all"
                    why = f"gang {app.name!r} asks for {told}, and {queue.name} has at most {show(resource, most)}"
                    yield Finding(Rule.QUOTA, places, why)
        if self._cluster.nodes:
            large = {group.name: self._too_large(app, group) for group in app.task_groups}
            if _cheapest(app, {name: len(why) for name, why in large.items()}):
                yield from (Finding(Rule.NODE, (here,), why) for each in large.values() for why in each)
            else:
                yield from (Finding(Rule.DOMAIN, (here,), why) for why in self._domains(app))

    def _too_large(self, app: Application, group: TaskGroup) -> list[str]:
        """Why no node holds one pod of ``group``, even empty, nor any that could be launched."""
        sizes = [*(node.capacity for node in self._cluster.nodes), *(t.capacity for t in self._cluster.node_types)]
        ask = {r: n for r, n in group.pod_resource.items() if r != PODS and n > 0}
        if not group.min_member or any(all(n <= size.amount(r) for r, n in ask.items()) for size in sizes):
            return []
        who = f"a pod of {app.name!r} (group {group.name!r}) asks for"
        for r, n in ask.items():
            if n > (most := max(size.amount(r) for size in sizes)):
                return [f"{who} {show(r, n)} of {r}, and no node has more than {show(r, most)}"]
        told = ", ".join(f"{show(r, n)} of {r}" for r, n in ask.items())
        return [f"{who} {told}, and no node has all of that"]

    def _domains(self, app: Application) -> list[str]:
        """Groups that no domain holds, unless the gang can do without them; else the gang as a whole."""
        near = {group.name: [*group.topology, *_above(app, group.name)] for group in app.task_groups}
        lacking = {
            g.name: self._too_small(g, near[g.name], f"{app.name!r} (group {g.name!r})") for g in app.task_groups
        }
        if _cheapest(app, {name: len(why) for name, why in lacking.items()}):
            return [why for each in lacking.values() for why in each]
        # Pods that are no larger and no choosier than any of the gang's: what holds too few of them is too small.
        groups = app.task_groups
        smallest = Resources({r: min(g.min_resource.amount(r) for g in groups) for r in app.placeholder_ask})
        same = groups[0].constraints if len({g.constraints for g in groups}) == 1 else None
        tolerated = Constraints(tolerations=tuple(each for g in groups for each in g.constraints.tolerations))
        whole = TaskGroup(app.name, _least_ask(app, PODS), smallest, same or tolerated)
        roots = _roots(app)
        shared = [*app.topology, *(each for c in app.composites if [c.name] == roots for each in c.topology)]
        return self._too_small(whole, shared, repr(app.name))

    def _too_small(self, group: TaskGroup, near: Sequence[TopologyConstraint], who: str) -> list[str]:
        if not (keys := together(near)):
            return []
        held = room_by_domain(self._cluster.nodes, group, keys)
        best = max(held.values(), default=0)
        most = f"the largest holds {best}" if held else "no node has these labels"
        why = (
            f"{group.min_member} pods of {who} have to be in one domain of {', '.join(keys)}, and {most}, were it empty"
        )
        return [why] if group.min_member > best else []

    def _starving(self, parent: Queue) -> Iterator[Finding]:
        """Two gangs of different leaves below ``parent``, each of which fits, and which do not fit together: reserved
        in part, each can keep from the other what it lacks."""
        if parent.is_leaf or not parent.maximum:
            return
        usage = self._cluster.queue_usage(parent.name)
        left = {r: max(0, most - usage.amount(r)) for r, most in parent.maximum.items()}
        below = [a for a in self._cluster.applications if a.queue.startswith(parent.name + ".") and a.members > 1]
        gangs = [a for a in below if self._fits(a, left)]
        pairs = [
            (a, b, r)
            for a, b in itertools.combinations(gangs, 2)
            if a.queue != b.queue
            for r in parent.maximum
            if a.placeholder_ask.amount(r) + b.placeholder_ask.amount(r) > left[r]
        ]
        if pairs:
            # by what is asked of what is left: bytes and cores do not compare
            a, b, r = max(pairs, key=lambda p: Fraction(sum(g.placeholder_ask.amount(p[2]) for g in p[:2]), left[p[2]]))
            places = [self._place(PlaceOf.QUEUE, parent.name)]
            places += [self._place(PlaceOf.GANG, each.name) for each in (a, b)]
            more = len({(x.name, y.name) for x, y, _ in pairs}) - 1
            why = (
                f"{parent.name} has {show(r, left[r])} of {r} left; gang {a.name!r} of {a.queue} asks for "
                f"{show(r, a.placeholder_ask.amount(r))} and gang {b.name!r} of {b.queue} for "
                f"{show(r, b.placeholder_ask.amount(r))}: each fits alone, and reserved in part each can keep from the "
                "other what it lacks"
            )
            yield Finding(
                Rule.STARVE, tuple(places), why + (f" (and {more} more pair{'s' * (more > 1)})" if more else "")
            )

    def _fits(self, app: Application, left: Mapping[str, int]) -> bool:
        path = self._cluster.queues.path(app.queue)
        if path and path[-1].sort_policy is SortPolicy.FAIR:  # rejected: it reserves nothing
            return False
        effective = self._cluster.queues.effective_maximum(app.queue)
        ask = app.placeholder_ask
        return ask.fits_in_limit(effective) and all(ask.amount(r) <= amount for r, amount in left.items())


__all__ = ["SOURCES", "Finding", "Linted", "Rule", "cluster_findings", "lint", "ray_findings"]

"""The state of each gang in a snapshot, and the part of it that is left to place."""

import enum
from collections import Counter
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace

from reference.cluster.controller import Controller
from reference.cluster.gang import Application, CompositeGroup, TaskGroup
from reference.cluster.job_labels import SUBMITTERS
from reference.cluster.owners import GangOrigin
from reference.cluster.reasons import Reason


class GangState(enum.Enum):
    """The state of a gang in a snapshot."""

    WAITING = "waiting"
    """No pod is bound."""
    PARTLY_PLACED = "partly_placed"
    """Some pods or placeholders are bound and others wait. An elastic gang may have reached its minimum."""
    SHORT_OF_PODS = "short_of_pods"
    """Fewer pods exist than its minimum. Some may be bound."""
    RUNNING = "running"
    FINISHED = "finished"


class Lifetime(enum.Enum):
    """Whether a workload ends by itself."""

    UNKNOWN = "unknown"
    BATCH = "batch"
    SERVICE = "service"
    """Its controller keeps it running, as that of a Deployment or a DaemonSet does."""
    UNCERTAIN = "uncertain"
    """There is a reason to expect either, as for a notebook. An answer must hold whether it ends or stays."""


@dataclass(frozen=True, slots=True)
class GangStatus:
    """One gang of a snapshot, in any state. Its bound pods are those of ``Cluster.running`` that name it."""

    definition: Application
    """The whole gang, bound pods included. It has no task groups if neither a pod nor a template is known."""
    state: GangState
    minimum: int
    """The number of pods that must run."""
    succeeded: int = 0
    """Pods that have succeeded and still count towards ``minimum``."""
    hold: Reason | None = None
    """Why no scheduler considers its waiting pods. A gang on hold is not in ``Cluster.applications``."""
    holds_quota: bool = False
    """Whether it passed admission: a Kueue Workload with reserved quota, or an Inqueue or Running Volcano PodGroup."""
    kind: str = ""
    """The kind of the object that defines it."""
    message: str = ""
    """The real scheduler's message in the status of the gang or of one of its pods."""
    lifetime: Lifetime = Lifetime.UNKNOWN
    controller: Controller | None = None
    """None if the input does not have the object that owns its pods."""
    unset_minimum: str = field(default="", kw_only=True, compare=False)
    """The field that would state ``minimum``, if that is only its default."""
    origin: GangOrigin | None = field(default=None, kw_only=True, compare=False)
    """None unless it waits in a live cluster."""

    @property
    def name(self) -> str:
        """The gang's name."""
        return self.definition.name

    @property
    def is_running_service(self) -> bool:
        """Whether it has its pods, and keeps them."""
        return self.state is GangState.RUNNING and self.lifetime is Lifetime.SERVICE

    @property
    def is_left_over(self) -> bool:
        """Whether it is a group that gets no more pods, and yet keeps any quota that it has or gets."""
        return self.hold is not None and "orphan" in self.hold.details


def submitters(gang: Application) -> set[str]:
    """Return the task groups of a RayJob whose pod only submits the job to the Ray cluster."""
    groups = gang.task_groups
    found = {each.name for each in groups if each.name in SUBMITTERS}
    is_ray = found and any(
        g.name in ("head", "headgroup") or "ray.io/cluster" in g.neighbours.label_map for g in groups
    )
    return found if is_ray else set()


def required_pods(gang: Application) -> int:
    """Return the smallest number of pods with which ``gang`` is whole."""
    minima = {group.name: group.min_member for group in gang.task_groups}
    composites = {each.name: each for each in gang.composites}

    def least(name: str) -> int:
        if name in minima:
            return minima[name]
        return sum(sorted(map(least, composites[name].children))[: composites[name].min_children])

    return max(sum(map(least, roots(gang))), gang.min_members or 0)


def is_whole(gang: Application, placed: Mapping[str, int]) -> bool:
    """Return whether ``gang`` has its minimum with ``placed`` pods in each task group."""
    minima = {group.name: group.min_member for group in gang.task_groups}
    composites = {each.name: each for each in gang.composites}

    def whole(name: str) -> bool:
        if name in minima:
            return placed.get(name, 0) >= minima[name]
        return sum(map(whole, composites[name].children)) >= composites[name].min_children

    return all(map(whole, roots(gang))) and sum(placed.get(name, 0) for name in minima) >= (gang.min_members or 0)


def remainder(
    gang: Application, placed: Mapping[str, int], node_labels: Mapping[str, Mapping[str, str]]
) -> Application | None:
    """Return the part of ``gang`` that is left to place, or None if every pod is placed.

    ``placed`` counts pods by task group. ``node_labels`` gives, by task group, the labels of a node with one of them:
    a required topology keeps the rest in that domain. A gang that has its minimum is admitted with one more pod.
    """
    counts = Counter({group.name: min(placed.get(group.name, 0), group.max_pods) for group in gang.task_groups})
    if not counts.total():
        return gang
    left = {g.name: _reduced(g, counts[g.name]) for g in gang.task_groups if g.max_pods > counts[g.name]}
    if not left:
        return None
    groups, composites = _in_chosen_domains(gang, left, node_labels), _remaining_composites(gang, left)
    rest = replace(gang, task_groups=groups, composites=composites, min_members=None)
    missing = max((gang.min_members or 0) - counts.total(), 1)
    if missing <= required_pods(rest):
        return rest
    if len(groups) == 1 and not composites:
        size = groups[0].max_pods if groups[0].max_pods > missing else None
        return replace(rest, task_groups=(replace(groups[0], min_member=missing, size=size),))
    return replace(rest, min_members=missing)


def _in_chosen_domains(
    gang: Application, left: Mapping[str, TaskGroup], node_labels: Mapping[str, Mapping[str, str]]
) -> tuple[TaskGroup, ...]:
    """Return the groups in ``left`` with a node selector for each required domain that a placed pod has chosen."""
    definitions, groups = {each.name: each for each in gang.composites}, dict(left)

    def leaves(name: str) -> list[str]:
        if name not in definitions:
            return [name]
        return [leaf for child in definitions[name].children for leaf in leaves(child)]

    scopes = [(gang.topology, [each.name for each in gang.task_groups])]
    scopes += [(each.topology, leaves(each.name)) for each in gang.composites]
    scopes += [(each.topology, [each.name]) for each in gang.task_groups]
    for topology, names in scopes:
        labels = next((node_labels[name] for name in names if name in node_labels), {})
        domain = {(key, labels[key]) for near in topology if near.required for key in near.keys if key in labels}
        if domain:
            for name in groups.keys() & names:
                own = groups[name].constraints
                pinned = replace(own, node_selector=tuple(sorted({*own.node_selector, *domain})))
                groups[name] = replace(groups[name], constraints=pinned)
    return tuple(groups.values())


def _remaining_composites(gang: Application, left: Collection[str]) -> tuple[CompositeGroup, ...]:
    """Return the composites that have one of the task groups ``left``. A complete child lowers their minimum."""
    definitions, composites = {each.name: each for each in gang.composites}, list[CompositeGroup]()

    def survives(name: str) -> bool:
        if name not in definitions:
            return name in left
        each = definitions[name]
        children = tuple(filter(survives, each.children))
        if children:
            needed = each.min_children - (len(each.children) - len(children))
            composites.append(replace(each, children=children, min_children=max(needed, 0)))
        return bool(children)

    for name in roots(gang):
        survives(name)
    return tuple(reversed(composites))


def without_groups(gang: Application, names: Collection[str]) -> Application:
    """Return ``gang`` without these task groups, and without the composites that cannot be whole without them."""
    definitions = {each.name: each for each in gang.composites}

    def kept(name: str) -> list[str]:
        if name not in definitions:
            return [] if name in names else [name]
        children = [below for child in definitions[name].children if (below := kept(child))]
        is_possible = len(children) >= max(definitions[name].min_children, 1)
        return [name, *(each for below in children for each in below)] if is_possible else []

    stay = {each for name in roots(gang) for each in kept(name)}
    groups = tuple(each for each in gang.task_groups if each.name in stay)
    composites = (each for each in gang.composites if each.name in stay)
    return replace(
        gang,
        task_groups=groups,
        composites=tuple(replace(each, children=tuple(c for c in each.children if c in stay)) for each in composites),
        min_members=min(gang.min_members or 0, sum(each.max_pods for each in groups)) or None,
    )


def _reduced(group: TaskGroup, placed: int) -> TaskGroup:
    least, most = max(group.min_member - placed, 0), group.max_pods - placed
    return replace(group, min_member=least, size=None if least == most else most)


def roots(gang: Application) -> list[str]:
    """Return the task groups and composites that are in no composite."""
    inside = {child for each in gang.composites for child in each.children}
    names = [*(group.name for group in gang.task_groups), *(each.name for each in gang.composites)]
    return [name for name in names if name not in inside]

"""Reads KAI's PodGroups (scheduling.run.ai/v2alpha2).

A PodGroup needs ``minMember`` pods. With ``subGroups``, each leaf needs its ``minMember``, and each parent needs
``minSubGroup`` of its children, or all. Pods name their group in the annotation ``pod-group-name``, and their leaf in
the label ``kai.scheduler/subgroup-name``.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Final

from reference.cluster import (
    Application,
    Caveat,
    CompositeGroup,
    Effect,
    Operator,
    Reason,
    ReasonCode,
    Requirement,
    TopologyConstraint,
)
from reference.cluster.empty_nodes import may_hold_a_pod
from reference.cluster.job_labels import REPLICATED_JOB
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.census import short_of_pods
from reference.manifests.assembly.gangs import Part, leaf_group, levels_down_to, pod_count, split_by_shape
from reference.manifests.assembly.queue_tree import NamedQueues
from reference.manifests.assembly.replicated_jobs import by_job
from reference.manifests.assembly.unenforced import Request
from reference.manifests.core.objects import Object, Texts, texts, whole_number
from reference.manifests.core.pods import Pod
from reference.manifests.core.release_table import KAI_HAS_OWN_QUEUE_LABEL, KAI_HAS_SUB_GROUPS_OF_JOBS
from reference.manifests.core.releases import Version
from reference.manifests.core.shape import Shape
from reference.manifests.core.templates import patched, text_at
from reference.manifests.kai import QUEUE_LABELS, TOPOLOGY_KIND, grouper
from reference.parsing.document import Field

SUB_GROUP: Final = "kai.scheduler/subgroup-name"
NODE_POOL: Final = "kai.scheduler/node-pool"
_OTHER_GPUS: Final = ("nvidia.com/mig-", "amd.com/gpu")
DEFAULT: Final = "default-queue"
_NO_QUEUE: Final = Reason("KAI reads the queue of a PodGroup only from spec.queue", ReasonCode.MISSING_QUEUE, queue="")
MAX_LEVELS: Final = 20
NOT_PREEMPTIBLE: Final = 100
"""Gangs of this priority or higher are not preemptible by default."""


def _queue_labels(release: Version) -> tuple[str, ...]:
    """Return the label that a release reads by default, and then the one that it may be configured to read instead."""
    return QUEUE_LABELS[::-1] if KAI_HAS_OWN_QUEUE_LABEL.is_ahead_of(release) else QUEUE_LABELS


def queue_name(source: Object | Pod, release: Version = ()) -> str:
    """Return the queue that a PodGroup, a pod or the pod's workload names."""
    if isinstance(source, Object):
        return text_at(source.spec, "queue")
    if stated := source.label(*_queue_labels(release)):
        return stated.string()
    if project := source.label("project"):
        pool = source.labels.raw.get(NODE_POOL)
        return f"{project.string()}-{pool}" if pool else project.string()
    if source.scheduler == "runai-scheduler" and source.namespace.startswith("runai-"):
        return source.namespace.removeprefix("runai-")  # Run:ai gives each project such a namespace
    return DEFAULT


@dataclass(slots=True)
class _Gang:
    """The subgroups of one PodGroup."""

    source: Object
    members: dict[str, list[Pod]] = field(default_factory=dict)
    children: dict[str, list[Field]] = field(default_factory=dict)
    parts: list[Part] = field(default_factory=list)
    composites: list[CompositeGroup] = field(default_factory=list)
    short: Reason | None = None


@dataclass(slots=True)
class KaiGangs:
    """Adds PodGroups to the cluster."""

    builder: ClusterBuilder
    queues: NamedQueues
    _has_pools: bool = field(init=False)

    def __post_init__(self) -> None:
        self._has_pools = any(NODE_POOL in node.labels for node in self.builder.nodes.values())

    def stored(self, group: Object, pods: list[Pod]) -> None:
        """Add a PodGroup of the input."""
        spec, gang = group.spec, _Gang(group)
        active = [pod for pod in pods if pod.is_active and not pod.is_terminating]
        minimum, hold = None, None
        if listed := spec.list_of("subGroups"):
            for pod in active:
                gang.members.setdefault(pod.labels.raw.get(SUB_GROUP, pod.role), []).append(pod)
            self._link(gang, listed)
            hold = None if self._top(gang) else gang.short
        else:
            minimum = whole_number(spec.get("minMember"), 1)
            gang.parts = split_by_shape(group.name, active, 0, self.builder.shapes)
        header = Application(
            group.full_name,
            self.queues.resolve(queue) if (queue := queue_name(group)) else _NO_QUEUE,
            (),
            topology=self._near(spec.get("topologyConstraint")),
            composites=tuple(gang.composites),
            priority=self._priority(text_at(spec, "priorityClassName"), spec),
        )
        self._note_preemptibility(header, group.field, spec.get("preemptibility"))
        parts = self._in_pool(header, gang.parts, group.field, group.labels().first(NODE_POOL))
        self._note_extra_pods(header, group.field, parts, minimum or 0)
        self.builder.add(group, header, parts, pods, minimum=minimum, hold=hold, counts_succeeded=False)

    def implied(self, name: str, pods: list[Pod], hold: Reason | None = None) -> None:
        """Add the PodGroup that KAI's pod grouper will create."""
        builder, first, workload = self.builder, pods[0], pods[0].workload
        minimum, minima = grouper.minima(pods, builder.release)
        roles: dict[str, list[Pod]] = {}
        for pod in pods:
            if pod.is_active and not pod.is_terminating:
                roles.setdefault(
                    pod.role if pod.role and workload and len(workload.pod_sets) > 1 else "pods", []
                ).append(pod)
        parts, composites = list[Part](), list[CompositeGroup]()
        for role, own in roles.items():
            for leaf, members, least, near in self._leaves(role, own, minima):
                found, more = leaf_group(leaf, members, least, near, builder.shapes)
                parts += found
                composites += more if near else ()
        header = Application(
            name,
            self.queues.resolve(queue_name(first, builder.release)),
            (),
            topology=self._annotated(workload.source.annotations() if workload else first.annotations),
            composites=tuple(composites),
            priority=self._priority(grouper.priority_class(first), first.spec),
        )
        self._note_preemptibility(header, first.source, first.label("kai.scheduler/preemptibility"))
        parts = self._in_pool(header, parts, first.source, first.label(NODE_POOL))
        self._note_extra_pods(header, first.source, parts, minimum)
        is_set_by_operator = workload is not None and workload.source.group == "ray.io"
        if not first.scheduler and not first.requested_system and not is_set_by_operator:
            text = (
                f"{name} does not set schedulerName kai-scheduler, so KAI ignores it. "
                f"This answer assumes that you set it"
            )
            builder.diagnostics.caveat(first.source, Caveat("spec.schedulerName", text, name))
        source = workload.source if workload else first
        status = builder.add(source, header, parts, pods, minimum=minimum, hold=hold, counts_succeeded=False)
        self._note_stated_minimum(status.definition, first, minimum)
        self._note_other_queue_label(status.definition, first)

    def _leaves(
        self, role: str, pods: list[Pod], minima: Mapping[str, int]
    ) -> Iterator[tuple[str, list[Pod], int, tuple[TopologyConstraint, ...]]]:
        """Yield the name, pods, minimum and topology of each subgroup. Each Job of a JobSet gets its own domain."""
        workload, pod_set = pods[0].workload, pods[0].pod_set
        has_sub_groups = not KAI_HAS_SUB_GROUPS_OF_JOBS.is_ahead_of(self.builder.release)
        if has_sub_groups and pod_set and pod_set.count and REPLICATED_JOB in pod_set.selector:
            annotations = texts(pod_set.owner_metadata, "annotations")
            if grouper.TOPOLOGY in annotations and (near := self._annotated(annotations)):
                least = minima.get(pod_set.name, 0) * pod_set.job_size // pod_set.count
                yield from ((name, members, least, near) for name, members in by_job(pods).items())
                return
        near = self._annotated(pods[0].annotations) if workload and workload.source.group == "ray.io" else ()
        yield role, pods, minima.get(role, 0), near

    def _note_extra_pods(self, gang: Application, source: Field, parts: list[Part], minimum: int) -> None:
        topologies = (gang.topology, *(group.topology for group in gang.composites), *(part.topology for part in parts))
        has_extra_pods = sum(part.size for part in parts) > max(minimum, sum(part.least for part in parts))
        if has_extra_pods and any(constraint.required for topology in topologies for constraint in topology):
            text = "KAI may start a gang in a domain that holds only its minimum, but its stand-in needs room for all"
            self.builder.diagnostics.caveat(
                source, Caveat("topology", text, gang.name, effects=Effect.ADMITS_IF_POSSIBLE)
            )

    def _note_other_queue_label(self, gang: Application, pod: Pod) -> None:
        default, other = _queue_labels(self.builder.release)
        if pod.scheduler != "runai-scheduler" and not pod.label(default) and (stated := pod.label(other)):
            releases = "since 0.6" if default == QUEUE_LABELS[0] else "before 0.6"
            text = f"{releases}, KAI reads the label {other} only if it is configured to: use {default}"
            self.builder.diagnostics.caveat(stated, Caveat(other, text, gang.name, effects=self._either_way(gang)))

    def _note_stated_minimum(self, gang: Application, pod: Pod, minimum: int) -> None:
        """Report an annotation with a minimum that the release ignores, or that the model does not apply."""
        builder, of_job_set = self.builder, grouper.job_set_minimum(pod)
        of_job = grouper.stated_minimum(pod)
        if not KAI_HAS_SUB_GROUPS_OF_JOBS.is_ahead_of(builder.release):
            if of_job_set and of_job_set.value != str(minimum):
                text = f"{grouper.MIN_MEMBER} of a JobSet is not applied: it counts pods or replicated jobs, by release"
                effects = self._either_way(gang) | Effect.SPLITS_GANG
                builder.diagnostics.caveat(of_job_set, Caveat(grouper.MIN_MEMBER, text, gang.name, effects=effects))
        elif (stated := of_job_set or of_job) and stated.value not in ("0", "1") and minimum == 1:
            is_inner_job = pod.workload is not None and pod.workload.source.group != "batch" and not of_job_set
            place, first = ("the Jobs of a JobSet", "0.16") if is_inner_job else ("a Job or JobSet", "0.14.1")
            cause = f"KAI reads {grouper.MIN_MEMBER} of {place} only from release {first}"
            builder.unenforced.add(Request.GANG, pod, stated, cause)

    def _either_way(self, gang: Application) -> Effect:
        """Another queue or minimum may block or start a gang, but does not help if no node can hold any of its pods."""
        may_start = may_hold_a_pod(list(self.builder.nodes.values()), gang)
        return Effect.BLOCKS | Effect.ADMITS if may_start else Effect.BLOCKS

    def _in_pool(self, gang: Application, parts: list[Part], source: Field, pool: Field | None) -> list[Part]:
        """Keep a gang in its node pool. Each scheduler shard sees one pool, and the default one has no label."""
        for name in sorted({name for part in parts for name in part.shape.request if name.startswith(_OTHER_GPUS)}):
            text = f"KAI charges {name} to the queue's gpu limit, which is not modelled"
            self.builder.diagnostics.caveat(source, Caveat(name, text, gang.name))
        if not self._has_pools:
            return parts
        rule = (
            Requirement(NODE_POOL, Operator.IN, (pool.string(),))
            if pool
            else Requirement(NODE_POOL, Operator.DOES_NOT_EXIST)
        )

        def restricted(shape: Shape) -> Shape:
            terms = tuple((*term, rule) for term in shape.constraints.affinity_terms or ((),))
            return replace(shape, constraints=replace(shape.constraints, affinity_terms=terms))

        return [replace(part, shape=restricted(part.shape)) for part in parts]

    def _priority(self, class_name: str, spec: Field) -> int:
        known = grouper.priority(class_name, self.builder.index)
        return self.builder.priorities.value(patched(spec, priorityClassName=class_name)) if known is None else known

    def _annotated(self, annotations: Texts) -> tuple[TopologyConstraint, ...]:
        return tuple(
            TopologyConstraint(self._keys(level, annotations.first(grouper.TOPOLOGY)), mode == "required")
            for mode in ("required", "preferred")
            if (level := annotations.first(f"kai.scheduler/topology-{mode}-placement")) is not None
        )

    def _note_preemptibility(self, gang: Application, source: Field, stated: Field | None) -> None:
        if (stated.value == "non-preemptible") if stated else gang.priority >= NOT_PREEMPTIBLE:
            text = "KAI keeps a gang that is not preemptible within its queue's quota; only the limit is modelled"
            self.builder.diagnostics.caveat(source, Caveat("preemptibility", text, gang.name))

    def _link(self, gang: _Gang, listed: list[Field]) -> None:
        """Record the children of each subgroup, with "" for the PodGroup. Report pods that are in no leaf."""
        names: set[str] = set()
        for each in listed:
            name = each.need("name", "the subgroup's name")
            if name.name() in names:
                raise name.invalid(f"subgroup {name.value!r} is defined twice")
            names.add(name.name())
        for each in listed:
            parent = each.get("parent")
            above = parent.string() if parent else ""
            if parent is not None and above and above not in names:
                raise parent.invalid(f"subgroup {above!r} does not exist")
            gang.children.setdefault(above, []).append(each)
        reached: set[str] = set()
        waiting = [""]
        while waiting:
            below = [str(child.mapping()["name"]) for child in gang.children.get(waiting.pop(), ())]
            reached |= set(below)
            waiting += below
        lost = next((each for each in listed if each.mapping()["name"] not in reached), None)
        if lost is not None:
            raise lost.invalid(f"the parents of subgroup {lost.mapping()['name']!r} form a cycle")
        leaves = names - gang.children.keys()
        for leaf, pods in gang.members.items():
            if leaf not in leaves:
                text = f"skipping a pod that names none of its PodGroup's subgroups ({', '.join(sorted(leaves))})"
                self.builder.diagnostics.caveat(pods[0].source, Caveat(SUB_GROUP, text, gang.source.full_name))

    def _top(self, gang: _Gang) -> bool:
        """Add all subgroups, under a composite if only some are required. Return whether enough have their pods."""
        found = self._below(gang, "", gang.source.spec, 1)
        if found is not None and found[1] < len(found[0]):
            gang.composites.insert(0, CompositeGroup(f"{gang.source.name}-subgroups", *found))
        return found is not None

    def _below(self, gang: _Gang, name: str, owner: Field, level: int) -> tuple[tuple[str, ...], int] | None:
        """Return the children that have enough pods and how many are required, or None if they are too few."""
        children = gang.children[name]
        if level > MAX_LEVELS:
            raise children[0].invalid(f"subgroups are nested more than {MAX_LEVELS} levels deep")
        stated, count = owner.get("minSubGroup"), len(children)
        least = count if stated is None else stated.integer(1, count, f"1 to the number of subgroups ({count})")
        ready = tuple(own for child in children if (own := self._sub_group(gang, child, level)) is not None)
        return (ready, least) if len(ready) >= least else None

    def _sub_group(self, gang: _Gang, each: Field, level: int) -> str | None:
        """Add a subgroup and its descendants. Return its name, or None if it has too few pods."""
        name = each.need("name", "the subgroup's name").name()
        near = self._near(each.get("topologyConstraint"))
        if name not in gang.children:
            return name if self._leaf(gang, name, whole_number(each.get("minMember"), 1, 1), near) else None
        composites, parts = len(gang.composites), len(gang.parts)
        found = self._below(gang, name, each, level + 1)
        if found is None:
            del gang.composites[composites:], gang.parts[parts:]
            return None
        gang.composites.insert(composites, CompositeGroup(name, *found, near))
        return name

    def _leaf(self, gang: _Gang, name: str, least: int, near: tuple[TopologyConstraint, ...]) -> bool:
        members = gang.members.get(name, [])
        if (size := pod_count(members)) < least:
            gang.short = short_of_pods(size, least, f"pods of subgroup {name}")
            self.builder.diagnostics.add(gang.source.field, gang.short)
            return False
        parts, composites = leaf_group(name, members, least, near, self.builder.shapes)
        gang.parts += parts
        gang.composites += composites
        return True

    def _near(self, constraint: Field | None) -> tuple[TopologyConstraint, ...]:
        if constraint is None:
            return ()
        found: list[TopologyConstraint] = []
        for key, required in (("requiredTopologyLevel", True), ("preferredTopologyLevel", False)):
            level = constraint.get(key)
            if level is not None and level.value:
                found.append(TopologyConstraint(self._keys(level, constraint.get("topology")), required))
        return tuple(found)

    def _keys(self, level: Field, named: Field | None) -> tuple[str, ...]:
        topology = next((each for each in self.builder.setup.topologies if named and each.name == named.value), None)
        defined = self.builder.index.find(*TOPOLOGY_KIND, topology.name) if topology else None
        if defined:
            for stated in defined.spec.list_of("levels"):
                if text_at(stated, "alias") == level.value:
                    level = replace(level, value=text_at(stated, "nodeLabel"))
        return levels_down_to(level, topology, "its Topology is not in the input", self.builder.diagnostics)

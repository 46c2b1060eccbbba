"""Reads the PodGroups of Kubernetes (scheduling.k8s.io) and of the coscheduling plugin (scheduling.x-k8s.io).

A PodGroup needs ``minCount`` or ``minMember`` pods, or one with the policy ``basic``. A CompositePodGroup is a gang of
groups. Pods name their group in ``spec.schedulingGroup``, in v1alpha1's ``spec.workloadRef``, or in a label.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from reference.cluster import (
    Application,
    Caveat,
    CompositeGroup,
    Effect,
    Reason,
    ReasonCode,
    TopologyConstraint,
)
from reference.cluster.settings.kubernetes import (
    DisruptionGroup,
    DisruptionUnit,
    KubernetesSettings,
    Profile,
    WaitingPods,
)
from reference.errors import sample
from reference.manifests.assembly.builder import ClusterBuilder, replicas, short_of_pods
from reference.manifests.assembly.gangs import (
    Part,
    leaf_group,
    pod_count,
    split_by_shape,
    startup_deadlock,
    workload_parts,
)
from reference.manifests.assembly.queue_system import Groups, by_workload
from reference.manifests.assembly.unenforced import Request
from reference.manifests.core.objects import Object, by_name, whole_number
from reference.manifests.core.pods import DEFAULT_SCHEDULER, Pod
from reference.manifests.core.templates import text_at
from reference.manifests.fields import object_caveats
from reference.manifests.kubernetes import COSCHEDULING, GROUP, LABELS
from reference.manifests.kubernetes.configuration import modelled_scheduler, read_profiles
from reference.manifests.kubernetes.gang_plugins import GangPlugins
from reference.manifests.kubernetes.resource_quotas import within_quotas
from reference.parsing.document import Field

MAX_LEVELS: Final = 4
"""The maximum depth of a tree of groups (WorkloadMaxTreeDepth)."""
MAX_SINGLE_PODS: Final = 256
"""The most pods of one PodGroup that get a task group each."""
_BEFORE_1_37: Final = ("v1alpha1", "v1alpha2")
_VERSION: Final = Caveat(
    "v1alpha1", "a v1alpha1 Workload is from Kubernetes 1.35, but the rules of 1.37 are applied", effects=Effect.ASSUMES
)
_PARENT: Final = "parentCompositePodGroupName"


def read_gangs(
    builder: ClusterBuilder, pods: Sequence[Pod], queue: Callable[[str], str], claimed: Collection[Pod] = ()
) -> set[str]:
    """Add kube-scheduler's settings, PodGroups and plain pods. Return the names of its configured profiles.

    ``queue`` gives a namespace's queue. The groups of ``claimed`` pods are skipped: another system has read them.
    """
    reader = PodGroups(builder, queue)
    for own in by_workload(reader.read(within_quotas(builder, pods), claimed)).values():
        workload = own[0].workload
        if workload is not None and (workload.gang or (not workload.independent and any(p.is_waiting for p in own))):
            with builder.isolated(workload.source, workload.full_name, own):
                reader.workload(own)
            continue
        for pod in own:
            if pod.is_waiting:
                with builder.isolated(pod, pod.full_name):
                    priority = builder.priorities.value(pod.spec)
                    header = Application(pod.full_name, queue(pod.namespace), (), priority=priority, is_gang=False)
                    builder.add_singly(pod, header)
                    if node := pod.nominated_node:
                        reader.waiting.append(WaitingPods(pod.full_name, (("pod", node),)))
    profile, names = read_profiles(builder, [*pods, *claimed])
    scheduler = modelled_scheduler([*pods, *claimed])
    others = (pod for pod in builder.pods if pod.is_bound and (pod.scheduler or DEFAULT_SCHEDULER) != scheduler)
    settings = KubernetesSettings(
        profile or Profile(),
        profile is not None,
        tuple(reader.units),
        tuple(reader.waiting),
        tuple(reader.disrupted),
        placed_by_others=frozenset(pod.full_name for pod in others),
    )
    builder.settings = replace(builder.settings, kubernetes=settings)
    return names


@dataclass(slots=True)
class _Group:
    """A PodGroup, of which ``least`` pods must run. ``spec`` states its priority."""

    source: Object
    name: str
    least: int
    near: tuple[TopologyConstraint, ...]
    spec: Field
    parent: Field | None = None
    pods: list[Pod] = field(default_factory=list)

    @property
    def members(self) -> list[Pod]:
        """The pods that count for its minimum: terminating pods do, and finished pods do not."""
        return [pod for pod in self.pods if pod.is_active]


@dataclass(slots=True)
class _Tree:
    """The groups of one gang."""

    parts: list[Part] = field(default_factory=list)
    composites: list[CompositeGroup] = field(default_factory=list)
    pods: list[Pod] = field(default_factory=list)
    hold: Reason | None = None
    descendants: list[Object] = field(default_factory=list)


@dataclass(slots=True)
class PodGroups:
    """Adds groups to the cluster. ``queue`` gives a namespace's queue."""

    builder: ClusterBuilder
    queue: Callable[[str], str]
    groups: dict[str, _Group] = field(default_factory=dict)
    composites: dict[str, Object] = field(default_factory=dict)
    children: dict[str, list[str]] = field(default_factory=dict)
    units: list[DisruptionUnit] = field(default_factory=list)
    waiting: list[WaitingPods] = field(default_factory=list)
    disrupted: list[DisruptionGroup] = field(default_factory=list)
    _has_job_groups: bool = field(default=False, init=False)
    _plugins: GangPlugins = field(init=False)

    def __post_init__(self) -> None:
        self._plugins = GangPlugins(self.builder)

    def read(self, pods: Sequence[Pod], claimed: Iterable[Pod]) -> list[Pod]:
        """Add every group, and return the pods that are in none."""
        builder, index = self.builder, self.builder.index
        templates = self._templates(index.of(GROUP, "Workload"))
        stored = Groups([*index.of(GROUP, "PodGroup"), *index.of(COSCHEDULING, "PodGroup")])
        for name, each in stored.objects.items():
            if each.group == GROUP:
                self.groups[name] = self._pod_group(each, templates)
            else:
                self.groups[name] = _Group(each, each.name, whole_number(each.spec.get("minMember"), 1), (), each.spec)
        self._has_job_groups = any(kind == "Job" for each in index.of(GROUP, "PodGroup") for kind, _ in each.owners())
        self.composites = by_name(index.of(GROUP, "CompositePodGroup"))
        for name, own in stored.sort(claimed, self._group_of)[0].items():
            if own:
                self.groups.pop(name, None)
                self._plugins.report(own)
        members, rest = stored.sort(pods, self._group_of, adopts_pods=False)
        for name, own in members.items():
            if not self._plugins.keeps_gang(name, own):
                self.groups.pop(name, None)
                rest += own
            elif name in self.groups:
                self.groups[name].pods = own
            elif own:
                parts = split_by_shape("pods", [pod for pod in own if pod.is_active], None, builder.shapes)
                self._add(name, own[0], None, _Tree(parts, [], own, _missing("PodGroup", name)))
        for name, hold in self._roots().items():
            group = self.groups.get(name)
            with builder.isolated(group.source if group else self.composites[name], name):
                if group is None:
                    self._composite(name, hold)
                # The groups that a v1alpha1 Workload lists may exist as replicas only.
                elif group.pods or not (
                    (group.source.kind == "Workload" and group.least == 1)
                    or any(n.startswith(f"{name}/") for n in self.groups)
                ):
                    parts = split_by_shape(group.name, group.members, 0, builder.shapes)
                    self._find_units(name, name, parts)
                    hold = hold or _left_behind(group.pods, group.least) or startup_deadlock(group.pods, group.least)
                    tree = _Tree(parts, [], group.pods, hold)
                    self._add(name, group.source, group.spec, tree, group.least, group.near)
        return rest

    def workload(self, pods: list[Pod]) -> None:
        """Add a workload whose PodGroup does not exist yet, or that asks for none."""
        workload, priorities = pods[0].workload, self.builder.priorities
        assert workload is not None
        request = workload.gang
        is_gang = bool(pods[0].requested_system or (request and pods[0].scheduler not in ("", DEFAULT_SCHEDULER)))
        if is_gang and pods[0].is_live and not any(map(self._group_of, pods)):
            is_gang = False
            cause = (
                "its controller has put them in no PodGroup" if pod_count(p for p in pods if p.is_active) > 1 else ""
            )
            self.builder.unenforced.add(Request.GANG, pods[0], workload.source.field, cause)
        is_gang = is_gang and self._plugins.keeps_gang(workload.full_name, pods)
        parts, minimum = workload_parts(pods, self.builder.shapes, may_shrink=not is_gang)
        if request is None and self._gets_basic_group(pods):
            is_gang, parts, minimum = True, [replace(part, least=0) for part in parts], 1
        named = request.priority_class if request and is_gang else None
        header = Application(
            workload.full_name,
            self.queue(workload.source.namespace),
            (),
            topology=self._near(request.topology) if request else (),
            priority=priorities.named(named) if named else priorities.value(pods[0].spec),
            is_gang=is_gang,
        )
        hold = _left_behind(pods, minimum) or startup_deadlock(pods, minimum) if is_gang else None
        status = self.builder.add(
            workload.source,
            header,
            parts,
            pods,
            minimum=minimum if is_gang else None,
            hold=hold,
            counts_succeeded=not is_gang,
        )
        if request and _is_all(request.disruption_mode):
            self._add_unit(status.name, [part.name for part in parts], pods, is_composite=False)
        self._note_order(status.name, parts)

    def _gets_basic_group(self, pods: Sequence[Pod]) -> bool:
        """With the gate WorkloadWithJob, a new Job that has no controller gets one. Any Job's group shows the gate."""
        job = pods[0].workload.source if pods[0].workload else None
        if job is None or (job.group, job.kind) != ("batch", "Job") or any(job.owners()):
            return False
        is_new = all(pod.is_template and pod.scheduler in ("", DEFAULT_SCHEDULER) for pod in pods)
        return is_new and self._has_job_groups

    def _templates(self, workloads: Sequence[Object]) -> dict[str, Field]:
        """Return templates by ``namespace/workload/template``, and add v1alpha1's groups, which have no objects."""
        found: dict[str, Field] = {}
        for name, each in by_name(workloads).items():
            for template in each.spec.list_of("podGroupTemplates"):
                found[f"{name}/{template.need('name', 'a name').name()}"] = template
            for group in each.spec.list_of("podGroups"):
                own = group.need("name", "the group's name").name()
                least = self._least(group.need("policy", "basic or gang"), "minCount")
                self.builder.notices.caveat(each.field, _VERSION)
                self.groups[f"{name}/{own}"] = _Group(each, f"{each.name}/{own}", least, (), each.spec)
        return found

    def _pod_group(self, each: Object, templates: dict[str, Field]) -> _Group:
        spec = each.spec
        template: Field | None = None
        reference = spec.get("workloadRef")
        inner = spec.get("podGroupTemplateRef")
        if reference is None and inner is not None:
            reference = inner.get("workload") or inner
        if reference is not None:
            workload = reference.get("workloadName")
            name = reference.get("templateName") or reference.get("podGroupTemplateName")
            if workload is not None and name is not None:
                template = templates.get(f"{each.namespace}/{workload.string()}/{name.string()}")
        policy = spec.get("schedulingPolicy") or (template.get("schedulingPolicy") if template else None)
        if policy is None:
            policy = spec.need("schedulingPolicy", "basic or gang")
        near = self._near(spec.get("schedulingConstraints"))
        is_own = template is None or _has_own_priority(each) or self.builder.priorities.of(spec) is not None
        stated = template if template and not is_own else spec
        return _Group(
            each, each.name, self._least(policy, "minCount"), near, stated, spec.get("parentCompositePodGroupName")
        )

    def _least(self, policy: Field, key: str) -> int:
        gang, basic = policy.get("gang"), "basic" in policy.mapping()
        if (gang is not None) == basic:
            raise policy.invalid("set exactly one of basic and gang")
        return 1 if gang is None else gang.need(key, "a whole number, 1 or more").integer(1, 2**31 - 1)

    def _near(self, constraints: Field | None) -> tuple[TopologyConstraint, ...]:
        if constraints is None:
            return ()
        keys = constraints.list_of("topology")
        if len(keys) > 1:
            raise keys[1].invalid("only one topology key is allowed")
        return tuple(TopologyConstraint((each.need("key", "a node label").name("a node label"),)) for each in keys)

    def _group_of(self, pod: Pod) -> str | None:
        """Return the group that a pod names."""
        if (group := pod.spec.get("schedulingGroup")) is not None:
            return group.optional("podGroupName", Field.string, None)
        if (reference := pod.spec.get("workloadRef")) is not None:
            workload = reference.need("name", "the workload's name").string()
            key = f"{pod.namespace}/{workload}/{reference.need('podGroup', 'the name of a pod group').string()}"
            if key in self.groups:
                key = self._replica(key, reference.get("podGroupReplicaKey"))
            return key.partition("/")[2]
        label = pod.labels.first(*LABELS)
        if label and LABELS[0] not in pod.labels:  # the label was renamed together with the API group
            named = self.builder.index.find(COSCHEDULING, "PodGroup", label.string(), pod.namespace)
            if named and text_at(named.field, "apiVersion").startswith(COSCHEDULING):
                cause = f"a PodGroup of {COSCHEDULING} takes only the pods with the label {LABELS[0]}"
                self.builder.unenforced.add(Request.GANG, pod, label, cause if pod.is_active else "")
                return None
        return label.string() if label else None

    def _replica(self, key: str, replica: Field | None) -> str:
        """v1alpha1 has a separate group for each replica key."""
        if replica is None:
            return key
        name = f"{key}/{replica.string()}"
        if name not in self.groups:
            first = self.groups[key]
            own = f"{first.name}/{replica.string()}"
            self.groups[name] = _Group(first.source, own, first.least, first.near, first.spec)
        return name

    def _roots(self) -> dict[str, Reason | None]:
        """Link groups to their parents. Return the top groups, with a reason for those whose parent is missing."""
        fields = {name: each.parent for name, each in self.groups.items()}
        fields |= {name: each.spec.get(_PARENT) for name, each in self.composites.items()}
        parents = {name: f"{name.partition('/')[0]}/{each.string()}" for name, each in fields.items() if each}
        roots: dict[str, Reason | None] = {}
        for name, stated in fields.items():
            if stated is None or parents[name] not in self.composites:
                roots[name] = _missing("CompositePodGroup", parents[name]) if stated else None
                continue
            self.children.setdefault(parents[name], []).append(name)
            above = name
            for _ in range(MAX_LEVELS):
                above = parents.get(above, "")
            if above and name in self.composites:
                raise stated.invalid(f"the parents of {name!r} form a cycle or more than {MAX_LEVELS} levels")
        return roots

    def _composite(self, name: str, hold: Reason | None) -> None:
        tree, root = _Tree(), self.composites[name]
        short = self._descend(name, tree)
        tree.hold = hold or short
        if short:  # its other pods wait all the same
            tree.parts = split_by_shape(root.name, [p for p in tree.pods if p.is_active], None, self.builder.shapes)
        self._find_units(name, name, tree.parts)
        self._add(name, root, root.spec, tree)

    def _descend(self, name: str, tree: _Tree) -> Reason | None:
        """Add a composite with those children that have enough pods. Return a reason if they are too few."""
        each = self.composites[name]
        least = self._least(each.spec.need("schedulingPolicy", "basic or gang"), "minGroupCount")
        place, mark, ready = len(tree.composites), len(tree.parts), list[str]()
        for child in sorted(self.children.get(name, ()), key=lambda child: (self._source(child).created or 0, child)):
            group = self.groups.get(child)
            tree.descendants.append(self._source(child))
            if group is None:
                if self._descend(child, tree) is None:
                    ready.append(self.composites[child].name)
                continue
            tree.pods += group.pods
            if (size := pod_count(group.members)) < max(group.least, 1):
                self.builder.notices.add(group.source.field, f"PodGroup {child}: {short_of_pods(size, group.least)}")
            else:
                parts, composites = self._leaf(group)
                tree.parts += parts
                tree.composites += composites
                ready.append(group.name)
        if len(ready) < least:
            del tree.composites[place:], tree.parts[mark:]
            return self._too_few_children(name, len(ready), least)
        near = self._near(each.spec.get("schedulingConstraints"))
        tree.composites.insert(place, CompositeGroup(each.name, tuple(ready), least, near))
        return None

    def _too_few_children(self, name: str, ready: int, least: int) -> Reason:
        """Return why a composite is short of groups, and whether those that are missing can still come."""
        short, children = short_of_pods(ready, least, "complete groups"), self.children.get(name, [])
        ended = [child for child in children if self._has_ended(child)]
        if not ended or (left := len(children) - len(ended)) >= least:
            return short
        text = f"{short}, and {sample(ended, 3)} can no longer count: succeeded pods do not"
        return Reason(text, short.code, **short.details, limit=left)

    def _has_ended(self, name: str) -> bool:
        """Return whether a group has run, and its controllers will never again give it enough pods."""
        group = self.groups.get(name)
        if group is None:
            children, each = self.children.get(name, []), self.composites[name]
            least = self._least(each.spec.need("schedulingPolicy", "basic or gang"), "minGroupCount")
            return 0 <= len(children) - least < sum(map(self._has_ended, children))
        return _most_after_success(group.pods, group.least) is not None

    def _leaf(self, group: _Group) -> tuple[list[Part], list[CompositeGroup]]:
        """Any minCount of unequal pods are enough, so they become a composite with one child for each pod."""
        parts, composites = leaf_group(group.name, group.members, group.least, group.near, self.builder.shapes)
        if not composites or not group.least < pod_count(group.members) <= MAX_SINGLE_PODS:
            return parts, composites
        singles = [(part, one) for part in parts for pod in part.pods for one in replicas(pod)]
        parts = [
            replace(p, name=f"{group.name}/{i}", least=1, size=1, pods=(one,)) for i, (p, one) in enumerate(singles)
        ]
        return parts, [CompositeGroup(group.name, tuple(part.name for part in parts), group.least, group.near)]

    def _source(self, name: str) -> Object:
        return self.groups[name].source if name in self.groups else self.composites[name]

    def _pods_below(self, name: str) -> list[Pod]:
        if name in self.groups:
            return self.groups[name].pods
        return [pod for child in self.children.get(name, ()) for pod in self._pods_below(child)]

    def _find_units(self, name: str, gang: str, parts: Sequence[Part]) -> None:
        """Record the highest groups with ``disruptionMode: all``."""
        if _is_all(self._source(name).spec.get("disruptionMode")):
            below = self._pods_below(name)
            names = {pod.full_name for pod in below}
            own = [part.name for part in parts if name == gang or any(pod.full_name in names for pod in part.pods)]
            self._add_unit(gang, own, below, is_composite=name not in self.groups)
        elif name not in self.groups:
            for child in self.children.get(name, ()):
                self._find_units(child, gang, parts)

    def _add_unit(self, gang: str, groups: Sequence[str], pods: Sequence[Pod], *, is_composite: bool) -> None:
        self.disrupted.append(DisruptionGroup(gang, tuple(groups), is_composite))
        if bound := [pod.full_name for pod in pods if pod.is_bound]:
            self.units.append(DisruptionUnit(tuple(bound), is_composite))

    def _note_order(self, gang: str, parts: Sequence[Part]) -> None:
        pods = [(pod, part.name) for part in parts for pod in part.pods if pod.is_waiting and not pod.is_template]
        pods.sort(key=lambda each: (each[0].created or 0, each[0].number))
        order = tuple((name, pod.nominated_node) for pod, name in pods)
        if len(set(order)) > 1 or any(node for _, node in order):
            self.waiting.append(WaitingPods(gang, order))

    def _mismatch(self, priority: int, pods: Sequence[Pod]) -> Reason | None:
        """Return why kube-scheduler refuses to run a cycle for these pods, or None."""
        priorities, active = self.builder.priorities, [pod for pod in pods if pod.is_active]
        for pod in active:
            if (own := priorities.value(pod.spec)) != priority:
                text = f"pod {pod.name} has priority {own} and its group has {priority}: they must be equal"
                return Reason(text, ReasonCode.REJECTED, field="priority", pod_priority=own, group_priority=priority)
        for name, count in (
            ("schedulerName", len({pod.scheduler or DEFAULT_SCHEDULER for pod in active})),
            ("preemptionPolicy", len({priorities.can_preempt(pod.spec) for pod in active})),
        ):
            if count > 1:
                return Reason(f"all pods of a group must have the same {name}", ReasonCode.REJECTED, field=name)
        return None

    def _add(
        self,
        name: str,
        source: Object | Pod,
        spec: Field | None,
        tree: _Tree,
        minimum: int | None = None,
        near: tuple[TopologyConstraint, ...] = (),
    ) -> None:
        priority = self.builder.priorities.value(spec, *(pod.spec for pod in tree.pods[:1]))
        if isinstance(source, Object) and _has_own_priority(source):
            priority = self.builder.priorities.value(spec)
            tree.hold = tree.hold or self._mismatch(priority, tree.pods)
        composites = tuple(tree.composites)
        header = Application(
            name, self.queue(source.namespace), (), topology=near, composites=composites, priority=priority
        )
        if spec is not None and spec.optional("preemptionPolicy", Field.string, "") == "Never":
            header = replace(header, can_preempt=False)
        status = self.builder.add(
            source, header, tree.parts, tree.pods, minimum=minimum, hold=tree.hold, counts_succeeded=False
        )
        self._note_order(status.name, tree.parts)
        if any(pod.is_waiting for pod in tree.pods):
            for descendant in tree.descendants:
                for caveat in object_caveats(descendant):
                    self.builder.notices.caveat(descendant.field, replace(caveat, gang=status.name))


def _is_all(mode: Field | None) -> bool:
    """Return whether a disruptionMode is ``all``, which v1alpha2 spells ``PodGroup``."""
    return bool(
        mode and (mode.value in ("PodGroup", "All") if isinstance(mode.value, str) else "all" in mode.mapping())
    )


def _most_after_success(pods: Sequence[Pod], least: int) -> int | None:
    """Return the most pods that a group can still have, if so many have succeeded that this is below its minimum."""
    if (active := pod_count(pod for pod in pods if pod.is_active)) >= least or not all(pod.workload for pod in pods):
        return None
    own = {id(pod.workload): pod.workload for pod in pods if pod.workload}.values()
    most = max(active, sum(pod_set.count for each in own if not each.finished for pod_set in each.pod_sets))
    return most if most < least and any(each.finished or each.succeeded for each in own) else None


def _left_behind(pods: Sequence[Pod], least: int) -> Reason | None:
    """Return why the last pods of a group are never bound."""
    if (most := _most_after_success(pods, least)) is None or not any(pod.is_waiting for pod in pods):
        return None
    text = f"it needs {least} pods, but has only {most} left to run: succeeded pods do not count"
    available = pod_count(pod for pod in pods if pod.is_active)
    return Reason(text, ReasonCode.SHORT_OF_PODS, needed=least, available=available, limit=most)


def _has_own_priority(group: Object) -> bool:
    """Return whether the group's API is one in which a group never takes its priority from its pods."""
    return group.group == GROUP and not group.field.optional("apiVersion", Field.string, "").endswith(_BEFORE_1_37)


def _missing(kind: str, name: str) -> Reason:
    return Reason(f"{kind} {name} is not in the input", ReasonCode.MISSING_OBJECT, kind=kind, name=name)

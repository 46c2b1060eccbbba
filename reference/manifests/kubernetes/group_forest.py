"""Finds the PodGroups and CompositePodGroups of an input, the trees that they form, and the group that a pod names.

A CompositePodGroup is a gang of groups, and each group names its parent:

    serve                 a CompositePodGroup, and the root of a tree
        prefill           a PodGroup with ``parentCompositePodGroupName: serve``
        decode            another

A PodGroup without a parent is a tree of its own. Every group is known here by ``namespace/name``.

A ``Workload`` is the object of scheduling.k8s.io that holds templates for groups. In v1alpha1 it holds the groups
themselves, which have no objects. Those are known by ``namespace/workload/name``.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import (
    Caveat,
    Effect,
    Reason,
)
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.queue_system import Groups
from reference.manifests.assembly.unenforced import Request
from reference.manifests.core.objects import Object, by_name, whole_number
from reference.manifests.core.pods import Pod
from reference.manifests.core.release_table import KUBERNETES_HAS_STRICT_HIERARCHIES
from reference.manifests.core.releases import running_tag, version_of
from reference.manifests.core.templates import text_at
from reference.manifests.kubernetes import COSCHEDULING, GROUP, LABELS
from reference.manifests.kubernetes.group_holds import missing
from reference.manifests.kubernetes.group_specs import (
    PARENT,
    Group,
    least_of,
    read_pod_group,
)
from reference.parsing.document import Field

MAX_LEVELS: Final = 4
"""The maximum depth of a tree of groups (WorkloadMaxTreeDepth)."""
_VERSION: Final = Caveat(
    "v1alpha1", "a v1alpha1 Workload is from Kubernetes 1.35, but the rules of 1.37 are applied", effects=Effect.ASSUMES
)


class GroupForest:
    """The groups of one input. They start without pods, and ``roots`` links them once the caller has added those."""

    def __init__(self, builder: ClusterBuilder) -> None:
        self._builder = builder
        index = builder.index
        self.groups: dict[str, Group] = {}
        templates = self._read_workloads(index.of(GROUP, "Workload"))
        native = index.of(GROUP, "PodGroup")
        self.stored = Groups([*native, *index.of(COSCHEDULING, "PodGroup")])
        """The PodGroup objects, which can also be found by their owners."""
        for name, group in self.stored.objects.items():
            if group.group == GROUP:
                self.groups[name] = read_pod_group(group, templates, builder.priorities)
            else:
                least = whole_number(group.spec.get("minMember"), 1)
                self.groups[name] = Group(source=group, name=group.name, least=least, spec=group.spec)
        self.has_job_groups = any(kind == "Job" for group in native for kind, _ in group.owners())
        """Whether some Job owns a PodGroup of scheduling.k8s.io."""
        self.composites = by_name(index.of(GROUP, "CompositePodGroup"))
        self.children: dict[str, list[str]] = {}
        is_beta = any(text_at(each.field, "apiVersion") == f"{GROUP}/v1beta1" for each in self.composites.values())
        release = version_of(running_tag(index, "kubernetes")) if self.composites else ()
        self.has_strict_hierarchies = is_beta or release in KUBERNETES_HAS_STRICT_HIERARCHIES
        """Whether the rules of 1.38 apply. That is the first release with CompositePodGroups in v1beta1."""

    def _read_workloads(self, workloads: Sequence[Object]) -> dict[str, Field]:
        """Return the templates by ``namespace/workload/template``, and add the groups of v1alpha1."""
        templates: dict[str, Field] = {}
        for name, workload in by_name(workloads).items():
            for template in workload.spec.list_of("podGroupTemplates"):
                templates[f"{name}/{template.need('name', 'a name').name()}"] = template
            for group in workload.spec.list_of("podGroups"):
                group_name = group.need("name", "the group's name").name()
                least = least_of(group.need("policy", "basic or gang"), "minCount")
                self._builder.diagnostics.caveat(workload.field, _VERSION)
                self.groups[f"{name}/{group_name}"] = Group(
                    source=workload, name=f"{workload.name}/{group_name}", least=least, spec=workload.spec
                )
        return templates

    def group_of(self, pod: Pod) -> str | None:
        """Return the group that a pod names, without the namespace, or None. Each API has its own way to name one."""
        group = pod.spec.get("schedulingGroup")
        if group is not None:
            return group.optional("podGroupName", Field.string, None)
        reference = pod.spec.get("workloadRef")
        if reference is not None:
            return self._group_in_workload(pod.namespace, reference).partition("/")[2]
        return self._labelled_group(pod)

    def _group_in_workload(self, namespace: str, reference: Field) -> str:
        """Follow v1alpha1's ``workloadRef``. Add a copy of the group for each ``podGroupReplicaKey``."""
        workload = reference.need("name", "the workload's name").string()
        name = f"{namespace}/{workload}/{reference.need('podGroup', 'the name of a pod group').string()}"
        replica = reference.get("podGroupReplicaKey")
        if name not in self.groups or replica is None:
            return name
        of_replica = f"{name}/{replica.string()}"
        if of_replica not in self.groups:
            group = self.groups[name]
            self.groups[of_replica] = replace(group, name=f"{group.name}/{replica.string()}", parent=None, pods=[])
        return of_replica

    def _labelled_group(self, pod: Pod) -> str | None:
        """Read the coscheduling plugin's label, which was renamed together with its API group.

        A pod with only the old label is in no group if the PodGroup has the new API. That is reported.
        """
        label = pod.labels.first(*LABELS)
        current_label = LABELS[0]
        if label and current_label not in pod.labels:
            named = self._builder.index.find(COSCHEDULING, "PodGroup", label.string(), pod.namespace)
            if named and text_at(named.field, "apiVersion").startswith(COSCHEDULING):
                cause = f"a PodGroup of {COSCHEDULING} takes only the pods with the label {current_label}"
                self._builder.unenforced.add(Request.GANG, pod, label, cause if pod.is_active else "")
                return None
        return label.string() if label else None

    def roots(self) -> dict[str, Reason | None]:
        """Fill in ``children``, and return the top groups. One whose parent is missing has the reason why it waits."""
        stated_parents = {name: group.parent for name, group in self.groups.items()}
        stated_parents |= {name: composite.spec.get(PARENT) for name, composite in self.composites.items()}
        parents = {
            name: f"{name.partition('/')[0]}/{stated.string()}" for name, stated in stated_parents.items() if stated
        }
        roots: dict[str, Reason | None] = {}
        for name, stated in stated_parents.items():
            if stated is None:
                roots[name] = None
            elif parents[name] not in self.composites:
                roots[name] = missing("CompositePodGroup", parents[name])
            elif name in self.composites and _is_too_deep(name, parents):
                raise stated.invalid(f"the parents of {name!r} form a cycle or more than {MAX_LEVELS} levels")
            else:
                self.children.setdefault(parents[name], []).append(name)
        return roots

    def is_only_a_template(self, name: str) -> bool:
        """Return whether a group is no gang, but only an entry without pods in the list of a v1alpha1 Workload.

        That is so if it needs just one pod, or if its pods are all in its copies for ``podGroupReplicaKey``.
        """
        group = self.groups[name]
        if group.pods:
            return False
        is_basic = group.source.kind == "Workload" and group.least == 1
        return is_basic or any(other.startswith(f"{name}/") for other in self.groups)

    def source(self, name: str) -> Object:
        """Return the object that defines a group or a composite."""
        return self.groups[name].source if name in self.groups else self.composites[name]

    def pods_below(self, name: str) -> list[Pod]:
        """Return the pods of a group, or of all groups below a composite."""
        if name in self.groups:
            return self.groups[name].pods
        return [pod for child in self.children.get(name, ()) for pod in self.pods_below(child)]


def _is_too_deep(name: str, parents: dict[str, str]) -> bool:
    """Return whether an ancestor is left after as many steps up as a tree may have levels."""
    ancestor = name
    for _ in range(MAX_LEVELS):
        ancestor = parents.get(ancestor, "")
    return bool(ancestor)

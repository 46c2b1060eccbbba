"""Reads one PodGroup of Kubernetes, in any version of its API.

A group may leave its policy and its priority to a template in a Workload. With ``workloadRef: {workloadName: train,
templateName: workers}`` and no ``schedulingPolicy``, its minimum is the ``minCount`` of that template.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Final

from reference.cluster import (
    TopologyConstraint,
)
from reference.manifests.core.objects import Object
from reference.manifests.core.pods import Pod
from reference.manifests.core.priorities import Priorities
from reference.manifests.kubernetes import GROUP
from reference.parsing.document import Field

PARENT: Final = "parentCompositePodGroupName"
_BEFORE_1_37: Final = ("v1alpha1", "v1alpha2")
_INT32_MAX: Final = 2**31 - 1


@dataclass(slots=True, kw_only=True)
class Group:
    """A PodGroup, of which ``least`` pods must run. ``spec`` states its priority."""

    source: Object
    name: str
    least: int
    spec: Field
    near: tuple[TopologyConstraint, ...] = ()
    """The topology domain that all its pods must share."""
    parent: Field | None = None
    pods: list[Pod] = field(default_factory=list)

    @property
    def members(self) -> list[Pod]:
        """The pods that count for its minimum: terminating pods do, and finished pods do not."""
        return [pod for pod in self.pods if pod.is_active]


def read_pod_group(group: Object, templates: Mapping[str, Field], priorities: Priorities) -> Group:
    """Read a PodGroup of scheduling.k8s.io. ``templates`` are by ``namespace/workload/template``."""
    spec = group.spec
    template = _template_of(group, templates)
    policy = spec.get("schedulingPolicy") or (template.get("schedulingPolicy") if template else None)
    if policy is None:
        policy = spec.need("schedulingPolicy", "basic or gang")
    near = topology_of(spec.get("schedulingConstraints"))
    states_priority = template is None or has_own_priority(group) or priorities.of(spec) is not None
    return Group(
        source=group,
        name=group.name,
        least=least_of(policy, "minCount"),
        spec=template if template and not states_priority else spec,
        near=near,
        parent=spec.get(PARENT),
    )


def _template_of(group: Object, templates: Mapping[str, Field]) -> Field | None:
    reference = group.spec.get("workloadRef")
    older_reference = group.spec.get("podGroupTemplateRef")
    if reference is None and older_reference is not None:
        reference = older_reference.get("workload") or older_reference
    if reference is None:
        return None
    workload = reference.get("workloadName")
    name = reference.get("templateName") or reference.get("podGroupTemplateName")
    if workload is None or name is None:
        return None
    return templates.get(f"{group.namespace}/{workload.string()}/{name.string()}")


def least_of(policy: Field, key: str) -> int:
    """Return how many members a scheduling policy needs. ``key`` is that of the count in a gang policy."""
    gang = policy.get("gang")
    is_basic = "basic" in policy.mapping()
    if (gang is not None) == is_basic:
        raise policy.invalid("set exactly one of basic and gang")
    return 1 if gang is None else gang.need(key, "a whole number, 1 or more").integer(1, _INT32_MAX)


def topology_of(constraints: Field | None) -> tuple[TopologyConstraint, ...]:
    """Read ``schedulingConstraints``."""
    levels = constraints.list_of("topology") if constraints else []
    if len(levels) > 1:
        raise levels[1].invalid("only one topology key is allowed")
    return tuple(TopologyConstraint((level.need("key", "a node label").name("a node label"),)) for level in levels)


def is_disrupted_whole(mode: Field | None) -> bool:
    """Return whether a disruptionMode is ``all``, which v1alpha2 spells ``PodGroup``."""
    if mode is None:
        return False
    return mode.value in ("PodGroup", "All") if isinstance(mode.value, str) else "all" in mode.mapping()


def has_own_priority(group: Object) -> bool:
    """Return whether the group's API is one in which a group never takes its priority from its pods."""
    return group.group == GROUP and not group.field.optional("apiVersion", Field.string, "").endswith(_BEFORE_1_37)

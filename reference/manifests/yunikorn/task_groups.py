"""The gang definition in a pod's annotations: task groups and scheduling policy.

Source: the k8shim's task group and gang parsers (cache/utils.go, gang_utils.go). The task-groups annotation is a JSON
list, decoded as Go does: member names compare without case, unknown members are ignored.
"""

import re
from typing import Final

from reference.cluster.gang import GangStyle, TaskGroup
from reference.cluster.reasons import Caveat, Effect
from reference.cluster.resources import PODS, VCORE, Resources
from reference.manifests.core.amounts import amount_of
from reference.manifests.core.constraints import read_constraints
from reference.manifests.core.neighbours import read_neighbours
from reference.manifests.core.pods import Pod
from reference.manifests.diagnostics import Diagnostics
from reference.manifests.quantity import INT64_MAX, QuantityError, base_name, parse_quantity
from reference.manifests.schemas.ignored_keys import IgnoredKeys
from reference.manifests.schemas.mistakes import EITHER_WAY, unknown_keys
from reference.manifests.yunikorn.labels import TASK_GROUPS
from reference.parsing.document import Field, ManifestError
from reference.parsing.roots import embedded_json

DEFAULT_TIMEOUT_SECONDS: Final = 900
INT32_MAX: Final = 2**31 - 1

_MEMBERS: Final = (
    "name", "minMember", "minResource", "labels", "annotations", "nodeSelector", "tolerations", "affinity",
    "topologySpreadConstraints",
)  # fmt: skip
_CANONICAL: Final = {member.lower(): member for member in _MEMBERS}
_TYPES_OF_A_POD: Final = {
    "affinity": "core.v1.Affinity",
    "tolerations": "[]core.v1.Toleration",
    "topologySpreadConstraints": "[]core.v1.TopologySpreadConstraint",
}
POLICY_PARAMETERS: Final = ("gangSchedulingStyle", "placeholderTimeoutInSeconds")


def read_task_groups(annotation: Field, namespace: str, diagnostics: Diagnostics) -> tuple[TaskGroup, ...]:
    """Read a task-groups annotation. Raise ManifestError if the shim refuses it."""
    groups: list[TaskGroup] = []
    sums: dict[str, int] = {}
    for element in embedded_json(annotation).elements("a list of task groups"):
        group = _read_group(element, namespace, diagnostics)
        if any(group.name == other.name for other in groups):
            raise element.invalid(f"task group {group.name!r} is defined twice")
        for name, amount in group.pod_resource.items():
            sums[name] = sums.get(name, 0) + amount * group.min_member
            if sums[name] > INT64_MAX:
                raise element.invalid(f"the total {name} of the task groups does not fit in 64 bits")
        groups.append(group)
    return tuple(groups)


def placeholders_of(pod: Pod) -> tuple[TaskGroup, ...] | None:
    """Return the task groups that a pod declares, without warnings, or None if they are invalid."""
    annotation = pod.annotations.first(TASK_GROUPS)
    try:
        return read_task_groups(annotation, pod.namespace, Diagnostics()) if annotation else ()
    except ManifestError:
        return None


def note_unknown_members(annotation: Field, ignored: IgnoredKeys) -> None:
    """Report the keys of valid task groups that we do not read."""
    for group in embedded_json(annotation).elements():
        for key, member in group.members():
            name = _CANONICAL.get(key.lower())
            if name is None:
                ignored.note(member, "task-group key", key, _MEMBERS)
            elif name in _TYPES_OF_A_POD:
                # The shim may read these even so: it takes a key in any case, and the newer fields of Kubernetes.
                for mistake in unknown_keys(member, _TYPES_OF_A_POD[name]):
                    subject = f"{name}.{mistake.subject}"
                    text = f"{subject} of a task group is unknown, and is not modelled"
                    caveat = Caveat(subject, text, ignored.gang, effects=EITHER_WAY, is_about_input=True)
                    ignored.diagnostics.caveat(mistake.field, caveat)


def note_unknown_parameters(annotation: Field, ignored: IgnoredKeys) -> None:
    """Report the parts of ``schedulingPolicyParameters`` that the shim skips."""
    for part in annotation.string().split():
        key = part.partition("=")[0]
        if key not in POLICY_PARAMETERS:
            ignored.note(annotation, "scheduling policy parameter", key, POLICY_PARAMETERS)


def _read_group(element: Field, namespace: str, diagnostics: Diagnostics) -> TaskGroup:
    members = _members(element)
    name, count, resources = members.get("name"), members.get("minMember"), members.get("minResource")
    if name is None:
        raise element.invalid("the task group has no name")
    text = name.name("the task group's name")
    if count is None:
        raise element.invalid("the task group has no minMember")
    if resources is None:
        raise element.invalid("the task group has no minResource")
    if "annotations" in members:
        members["annotations"].string_map()
    own = members.get("labels")
    labels = own.string_map() if own else {}
    return TaskGroup(
        name=text,
        min_member=count.integer(1, INT32_MAX, "a whole number, 1 or more"),
        min_resource=_min_resource(resources, diagnostics),
        constraints=read_constraints(members),
        neighbours=read_neighbours(members, labels, namespace),
    )


def _members(element: Field) -> dict[str, Field]:
    found: dict[str, Field] = {}
    for key, member in element.members("a task group, a JSON object"):
        name = _CANONICAL.get(key.lower())
        if name in found:
            raise member.invalid(f"{name} is set twice, in two spellings", of_key=True)
        if name is not None:
            found[name] = member
    return found


def _min_resource(resources: Field, diagnostics: Diagnostics) -> Resources:
    amounts: dict[str, int] = {}
    for name, quantity in resources.members("a mapping of resources to quantities"):
        base = base_name(name)
        if name == PODS:
            raise quantity.invalid("minResource cannot contain pods: each member counts as one", of_key=True)
        if base in amounts:
            raise quantity.invalid("cpu and vcore are the same resource: set only one", of_key=True)
        if name == VCORE:
            amounts[base] = _milli_cores(quantity)
            text = (
                f"'vcore' in minResource is read as millicores ({amounts[base]}m), but Kubernetes rejects such a "
                "placeholder, and YuniKorn then schedules without a gang: use 'cpu'"
            )
            diagnostics.caveat(quantity, Caveat("vcore in minResource", text, effects=Effect.NONE))
        else:
            amounts[base] = amount_of(quantity, name)
    return Resources(amounts)


def _milli_cores(quantity: Field) -> int:
    try:
        return parse_quantity(quantity.scalar())
    except QuantityError as error:
        raise quantity.error(error.expected, error.problem) from None


def read_policy(annotation: Field | None, diagnostics: Diagnostics) -> tuple[GangStyle, int]:
    """Read the style and the timeout in seconds from ``schedulingPolicyParameters``."""
    style, timeout = GangStyle.SOFT, DEFAULT_TIMEOUT_SECONDS
    if not annotation:
        return style, timeout
    for part in annotation.string().split(" "):
        key, _, value = part.partition("=")
        if key == "gangSchedulingStyle":
            if value in ("Soft", "Hard"):
                style = GangStyle(value)
            else:
                text = f"the gangSchedulingStyle {value!r} is neither Soft nor Hard: using Soft"
                diagnostics.add(annotation, text, "style")
        elif key == "placeholderTimeoutInSeconds":
            if re.fullmatch(r"[+]?0*[1-9][0-9]{0,11}", value):
                timeout = int(value)
            elif not re.fullmatch(r"[+-]?0+", value):
                text = f"the timeout {value!r} is not a number of seconds: using {DEFAULT_TIMEOUT_SECONDS}"
                diagnostics.add(annotation, text, "timeout")
    return style, timeout

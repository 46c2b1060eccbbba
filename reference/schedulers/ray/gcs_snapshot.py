"""Reads the nodes and demand of a running Ray from the GCS's ClusterResourceState (autoscaler.proto) as JSON.

Field names may be in snake or camel case. Default values are absent, and 64-bit integers are strings. Launches in
progress are only in the AutoscalingState, which the reply to GetClusterStatus has beside it.
"""

import base64
import re
from collections.abc import Callable, Collection, Iterator
from dataclasses import replace
from typing import Final

from reference.manifests.quantity import INT64_MAX
from reference.parsing.document import Field
from reference.schedulers.ray.arithmetic import Amount
from reference.schedulers.ray.instance_manager.observed import HEAD_RESOURCE, RayNodeStatus
from reference.schedulers.ray.request import (
    Counted,
    GangResourceRequest,
    Instance,
    InstanceStatus,
    LabelConstraint,
    NodeKind,
    Operator,
    ResourceRequest,
    SchedulingRequest,
    Strategy,
)

Bundle = tuple[tuple[str, Amount], ...]
ReadBundle = Callable[[Field], Bundle]
_EMPTY: Final[Bundle] = ()
_PARTS: Final = (
    "node_states",
    "pending_resource_requests",
    "pending_gang_resource_requests",
    "cluster_resource_constraints",
)
_OPERATORS: Final = {"LABEL_OPERATOR_IN": Operator.IN, "LABEL_OPERATOR_NOT_IN": Operator.NOT_IN}
_MAX_COUNT: Final = 1_000_000


def is_snapshot(root: Field) -> bool:
    """Return whether the document is a ClusterResourceState, alone or in the reply to GetClusterStatus."""
    return any(_get(root, part) is not None for part in (*_PARTS, "cluster_resource_state"))


def read_snapshot(root: Field, configured: SchedulingRequest, bundle: ReadBundle) -> SchedulingRequest:
    """Return ``configured`` with the snapshot's live nodes and demand. Raises ManifestError."""
    state, autoscaling = _get(root, "cluster_resource_state") or root, _get(root, "autoscaling_state")
    nodes, requests, gangs, constraints = (_list(state, part) for part in _PARTS)
    running = tuple(_instances(nodes, configured, bundle))
    launching = _launching(autoscaling, configured, {each.name for each in running}) if autoscaling else ()
    groups = tuple(_gang(each, bundle) for each in gangs)
    topologies = {each.name: label for each, stated in zip(groups, gangs, strict=True) if (label := _topology(stated))}
    return replace(
        configured,
        instances=(*running, *launching),
        requests=tuple(_counted(each, bundle) for each in requests),
        gangs=groups,
        constraints=tuple(_counted(each, bundle) for one in constraints for each in _list(one, "resource_requests")),
        export=replace(configured.export, is_live=True, topologies=topologies),
    )


def _instances(nodes: list[Field], configured: SchedulingRequest, bundle: ReadBundle) -> Iterator[Instance]:
    names: set[str] = set()
    has_head = False
    for place, node in enumerate(nodes):
        if not node.need("status", "the node's status").choice(RayNodeStatus).is_up:
            continue
        total = dict(node.optional(_key(node, "total_resources"), bundle, _EMPTY))
        is_head = HEAD_RESOURCE in total
        if is_head and not node.optional(_key(node, "ray_node_type_name"), Field.string, "") and configured.instances:
            kind = node.child("ray_node_type_name", configured.instances[0].node_type)  # `ray start` sets none
        else:
            kind = node.need(_key(node, "ray_node_type_name"), "the name of a node type")
        if kind.name() not in configured.node_types:
            raise kind.error(f"a node type of the cluster ({', '.join(configured.node_types)})")
        name = node.optional(_key(node, "instance_id"), Field.string, "") or f"node-{place}"
        if name in names or (is_head and has_head):
            raise node.error("each instance once, and one head", f"{name!r} as a second one")
        names.add(name)
        has_head |= is_head
        yield Instance(
            name,
            kind.name(),
            total=total,
            available=dict(node.optional(_key(node, "available_resources"), bundle, _EMPTY)),
            labels=node.optional("labels", Field.string_map, {}),
            dynamic_labels=node.optional(_key(node, "dynamic_labels"), Field.string_map, {}),
            idle_ms=_int64(_get(node, "idle_duration_ms"), INT64_MAX),
            kind=NodeKind.HEAD if is_head else NodeKind.WORKER,
            node_id=_hexadecimal(node.optional(_key(node, "node_id"), Field.string, "")),
        )


def _hexadecimal(text: str) -> str:
    """Protobuf's JSON has bytes in Base64, while Ray's tables have them in hexadecimal."""
    try:
        return base64.b64decode(text, validate=True).hex()
    except ValueError:
        return text


def _launching(state: Field, configured: SchedulingRequest, known: Collection[str]) -> Iterator[Instance]:
    """Yield the instances of an AutoscalingState on which Ray has not started."""
    for place, each in enumerate((*_list(state, "pending_instance_requests"), *_list(state, "pending_instances"))):
        kind, name = (each.optional(_key(each, key), Field.string, "") for key in ("ray_node_type_name", "instance_id"))
        if kind in configured.node_types and name not in known:
            status = InstanceStatus.ALLOCATED if name else InstanceStatus.REQUESTED
            for n in range(1 if name else _int64(each.get("count"), _MAX_COUNT)):
                yield Instance(name or f"{kind}-launching-{place}-{n}", kind, status)


def _counted(field: Field, bundle: ReadBundle) -> Counted:
    return _request(field.need("request", "a request"), bundle), _int64(field.get("count"), _MAX_COUNT)


def _gang(field: Field, bundle: ReadBundle) -> GangResourceRequest:
    """Ray's scheduler uses only the first bundle selector."""
    details = field.need("details", "the group's id and strategy")
    name, _, strategy = details.string().partition("|")[0].rpartition(":")
    if strategy not in {each.value for each in Strategy}:
        raise details.error("the group's id and strategy, such as 4f2a:STRICT_SPREAD|PENDING")
    selectors = _list(field, "bundle_selectors")
    requests = _list(selectors[0], "resource_requests") if selectors else _list(field, "requests")
    return GangResourceRequest(name, Strategy(strategy), tuple(_request(each, bundle) for each in requests), name)


def _topology(gang: Field) -> str:
    for selector in _list(gang, "bundle_selectors")[:1]:
        if (required := _get(selector, "locality_requirement")) and (rule := _get(required, "locality_constraint")):
            return rule.optional(_key(rule, "label_name"), Field.string, "")
    return ""


def _request(field: Field, bundle: ReadBundle) -> ResourceRequest:
    def label(kind: str) -> str:
        stated = (_get(each, kind) for each in _list(field, "placement_constraints"))
        return next((each.need(_key(each, "label_name"), "a label").name() for each in stated if each is not None), "")

    selectors = (tuple(map(_constraint, _list(each, "label_constraints"))) for each in _list(field, "label_selectors"))
    amounts = field.optional(_key(field, "resources_bundle"), bundle, _EMPTY)
    return ResourceRequest(amounts, tuple(selectors), label("affinity"), label("anti_affinity"))


def _constraint(field: Field) -> LabelConstraint:
    operator = field.need("operator", " or ".join(_OPERATORS))
    if operator.string() not in _OPERATORS:
        raise operator.error(" or ".join(_OPERATORS))
    values = tuple(sorted(each.string() for each in _list(field, "label_values")))
    return LabelConstraint(
        field.need(_key(field, "label_key"), "a label").name(), _OPERATORS[operator.string()], values
    )


def _key(field: Field, name: str) -> str:
    camel = re.sub("_(.)", lambda found: found[1].upper(), name)
    return camel if camel in field.mapping() else name


def _get(field: Field, name: str) -> Field | None:
    return field.get(_key(field, name))


def _list(field: Field, name: str) -> list[Field]:
    return field.list_of(_key(field, name))


def _int64(field: Field | None, most: int) -> int:
    if field is None:
        return 0
    if isinstance(field.value, str) and re.fullmatch("[0-9]{1,19}", field.value) and int(field.value) <= most:
        return int(field.value)
    return field.integer(0, most)

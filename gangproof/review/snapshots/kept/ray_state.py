"""How ``--anonymize`` renames a snapshot of a running Ray. Its probe has already dropped all other fields.

The IDs of nodes, actors and placement groups stay. Ray draws them at random, and repeats them inside the names of
resources and labels, as in ``GPU_group_0_4f2a9c01``.
"""

import base64
import re
from typing import Final

from gangproof.review.snapshots.rules import NAME, TAG, VALUE, Map, Names, Scalar, each_of, only
from reference.schedulers.ray.documents import SNAPSHOT
from reference.schedulers.ray.instance_manager.observed import HEAD_RESOURCE, RayNodeStatus
from reference.schedulers.ray.request import IMPLICIT_PREFIX, PLACEMENT_GROUP_LABEL, Strategy

_CONSTANTS: Final = frozenset(
    {
        *(status.value for status in RayNodeStatus),
        *(strategy.value for strategy in Strategy),
        *("ALIVE", "CREATED", "PENDING", "PREPARED", "RESCHEDULING", "LABEL_OPERATOR_IN", "LABEL_OPERATOR_NOT_IN"),
    }
)
_RESOURCES: Final = ("CPU", "GPU", "TPU", "bundle", "memory", "neuron_cores", "object_store_memory", HEAD_RESOURCE)
_RESOURCE_PREFIXES: Final = (IMPLICIT_PREFIX, "node:", "accelerator_type:", "TPU-")
_IN_GROUP: Final = re.compile(r"(?P<resource>.+)(?P<group>_group_([0-9]+_)?[0-9a-f]{8,})")
_NODE_ID_BYTES: Final = 28


def _constant(text: str, names: Names) -> str:
    return text if text in _CONSTANTS else names.name(text)


def _id(text: str, names: Names) -> str:
    return text if re.fullmatch("[0-9a-f]*", text) else names.name(text)


def _encoded_id(text: str, names: Names) -> str:
    """The state of the GCS has the ID of a node in Base64."""
    try:
        is_id = len(base64.b64decode(text, validate=True)) == _NODE_ID_BYTES
    except ValueError:
        is_id = False
    return text if is_id else names.name(text)


def _resource(text: str, names: Names) -> str:
    if text in _RESOURCES:
        return text
    if in_group := _IN_GROUP.fullmatch(text):
        return _resource(in_group["resource"], names) + in_group["group"]
    prefix = next(filter(text.startswith, _RESOURCE_PREFIXES), "")
    return prefix + names.name(text.removeprefix(prefix))


def _label_key(text: str, names: Names) -> str:
    if text.startswith(PLACEMENT_GROUP_LABEL):
        return PLACEMENT_GROUP_LABEL + _id(text.removeprefix(PLACEMENT_GROUP_LABEL), names)
    return names.key(text)


def _label_value(text: str, names: Names) -> str:
    """The label ray.io/node-id has the ID of a node."""
    return _id(text, names) if len(text) == 2 * _NODE_ID_BYTES else names.name(text)


def _details(text: str, names: Names) -> str:
    """Rename the parts of ``ID:STRATEGY|STATE``."""
    group, colon, rest = text.partition(":")
    return _id(group, names) + colon + "|".join(_constant(part, names) for part in rest.split("|"))


_CONSTANT: Final = Scalar(_constant)
_ID: Final = Scalar(_id)
_KEY: Final = Scalar(_label_key)
_AMOUNTS: Final = Map(Scalar(_resource), VALUE)
_LABELS: Final = Map(_KEY, Scalar(_label_value))

_AFFINITY: Final = only(label_name=_KEY, label_value=Scalar(_label_value))
_REQUEST: Final = only(
    resources_bundle=_AMOUNTS,
    placement_constraints=only(affinity=_AFFINITY, anti_affinity=_AFFINITY),
    label_selectors=only(label_constraints=only(label_key=_KEY, operator=_CONSTANT, label_values=Scalar(_label_value))),
)
_COUNTED: Final = only("count", request=_REQUEST)
_GANG: Final = only(
    details=Scalar(_details),
    requests=_REQUEST,
    bundle_selectors=only(
        resource_requests=_REQUEST,
        locality_requirement=only(locality_constraint=only(label_name=_KEY, placement_strategy=_CONSTANT)),
    ),
)
_NODE: Final = only(
    "idle_duration_ms",
    node_id=Scalar(_encoded_id),
    status=_CONSTANT,
    **each_of("instance_id ray_node_type_name", NAME),
    **each_of("available_resources total_resources", _AMOUNTS),
    **each_of("dynamic_labels labels", _LABELS),
)
_LAUNCH: Final = only("count", ray_node_type_name=NAME, instance_id=NAME)
_NODE_TYPE: Final = only("min_workers max_workers priority idle_timeout_s", resources=_AMOUNTS, labels=_LABELS)
_ROW: Final = only(
    "is_detached",
    **each_of("actor_id node_id placement_group_id", _ID),
    name=NAME,
    state=_CONSTANT,
    required_resources=_AMOUNTS,
)

RAY_STATE: Final = only(
    f"{SNAPSHOT} taken_at autoscales",
    ray_version=TAG,
    cluster=only("max_workers", head_node_type=NAME, available_node_types=Map(NAME, _NODE_TYPE)),
    status=only(
        cluster_resource_state=only(
            node_states=_NODE,
            pending_resource_requests=_COUNTED,
            pending_gang_resource_requests=_GANG,
            cluster_resource_constraints=only(resource_requests=_COUNTED),
        ),
        autoscaling_state=only(pending_instance_requests=_LAUNCH, pending_instances=_LAUNCH),
    ),
    placement_groups=_ROW,
    actors=_ROW,
)

"""What a snapshot keeps of pods and pod templates.

A pod may have credentials in its variables and arguments, so of a container we keep little more than its resources.

A *snapshot* is a copy of a cluster's objects with only the fields that an analysis needs. Each constant here is a
*rule*, which has the shape of the value that it keeps:

    only("restartPolicy", name=NAME, resources=RESOURCES)

    turns   {name: train, env: [{name: TOKEN, value: secret}], resources: {limits: {cpu: 4}}}
    into    {name: train, resources: {limits: {cpu: 4}}}

``fields`` keeps the keys in its first argument as they are, and each keyword by its own rule. Any other key stays
without its value, so that the analysis can warn that it ignores it. ``only`` drops the other keys instead. ``plus``
adds keys to a rule, and the rule of a list applies to each element.

``NAME``, ``KEY`` and ``SCHEDULER`` keep a text that ``--anonymize`` may replace. ``PRESENCE`` keeps only whether a
value is set, and ``AMOUNTS`` maps resources to quantities. ``each_of`` gives several keys the same rule.
"""

from dataclasses import replace
from typing import Any, Final

from gangproof.review.snapshots.kept.metadata import METADATA, UNLABELLED_METADATA, conditions
from gangproof.review.snapshots.kept.placement import PLACEMENT, SELECTOR
from gangproof.review.snapshots.rules import (
    AMOUNTS,
    KEY,
    NAME,
    PRESENCE,
    SCHEDULER,
    Custom,
    Names,
    each_of,
    fields,
    only,
)
from reference.manifests.core.device_claims import NODE_RESOURCES_OF_POD
from reference.manifests.core.images import scheduler_image
from reference.manifests.core.pod_security import MET_LEVEL, met_level
from reference.manifests.core.storage import OLD_CLASS, SELECTED_NODE
from reference.manifests.core.templates import text_at
from reference.parsing.commands import stand_in
from reference.parsing.document import ManifestError
from reference.parsing.roots import value_field


def _with_image_and_command(container: dict[str, Any], kept: dict[str, Any]) -> dict[str, Any]:
    """Finish the ``kept`` copy of a container: remove an image that was not kept, and add a stand-in for the command.

    A few commands, such as ``sleep infinity``, say when a workload ends. The stand-in is a fixed command that is
    recognised in the same way, but has none of the user's text. Any other command is dropped.
    """
    if not kept.get("image"):
        kept.pop("image", None)
    return kept | stand_in(container)


def _image(image: Any, names: Names) -> str | None:
    """Keep only the image of a scheduler, because it shows the release. ``names`` may anonymize its tag."""
    found = scheduler_image(image)
    return f"{found.repository}:{found.prefix}{names.tag(found.tag)}" if found else None


RESOURCES: Final = fields(requests=AMOUNTS, limits=AMOUNTS)
_CONTAINER_FIELDS: Final = only(
    "restartPolicy",
    name=NAME,
    image=Custom(_image),
    resources=RESOURCES,
    ports=only("containerPort hostPort protocol", name=NAME, hostIP=NAME),
)
CONTAINER: Final = replace(_CONTAINER_FIELDS, finish=_with_image_and_command)

# A claim is a PersistentVolumeClaim, or the template of one.
CLAIM_SPEC: Final = only(
    "accessModes volumeMode",
    **each_of("volumeName storageClassName", NAME),
    **each_of("dataSource dataSourceRef", PRESENCE),
    resources=only(requests=AMOUNTS),
    selector=SELECTOR,
)
_CLAIM_ANNOTATIONS: Final = only(**{OLD_CLASS: NAME, SELECTED_NODE: NAME})
"""These name its StorageClass in the old way, and the node for which its volume is being made."""
CLAIM: Final = only(
    metadata=UNLABELLED_METADATA.plus(annotations=_CLAIM_ANNOTATIONS),
    spec=CLAIM_SPEC,
    status=only("phase"),
)
VOLUME: Final = fields(name=NAME, persistentVolumeClaim=only(claimName=NAME), ephemeral=only(volumeClaimTemplate=CLAIM))

POD_SPEC: Final = replace(
    fields(
        "priority preemptionPolicy restartPolicy hostNetwork activeDeadlineSeconds terminationGracePeriodSeconds",
        **each_of("nodeName priorityClassName runtimeClassName subdomain", NAME),
        **each_of("containers initContainers", CONTAINER),
        **PLACEMENT,
        schedulerName=SCHEDULER,
        resources=RESOURCES,
        overhead=AMOUNTS,
        volumes=VOLUME,
        resourceClaims=only(**each_of("name resourceClaimName resourceClaimTemplateName", NAME)),
        schedulingGates=fields(name=KEY),
        schedulingGroup=fields(podGroupName=NAME),
        workloadRef=fields(**each_of("name podGroup podGroupReplicaKey", NAME)),
    ),
    # Nearly every pod has these, and no scheduler reads them, so not even their keys are kept.
    omitted=frozenset({"dnsPolicy", "enableServiceLinks", "securityContext", "serviceAccount", "serviceAccountName"}),
)


def _with_security_level(template: dict[str, Any], kept: dict[str, Any]) -> dict[str, Any]:
    """Add the Pod Security level that the template meets, in place of the many fields that decide it."""
    try:
        original = value_field(template)
        level = text_at(original, "metadata", "annotations", MET_LEVEL) or met_level(original)
    except ManifestError:
        return kept  # the reader of the snapshot reports it
    if level not in ("privileged", "restricted"):
        return kept
    metadata = kept.get("metadata") or {}
    return kept | {"metadata": metadata | {"annotations": (metadata.get("annotations") or {}) | {MET_LEVEL: level}}}


TEMPLATE: Final = replace(only(metadata=METADATA, spec=POD_SPEC), finish=_with_security_level)

_CONTAINER_STATUS: Final = only(
    "ready restartCount",
    name=NAME,
    resources=RESOURCES,
    allocatedResources=AMOUNTS,
    state=only(waiting=only("reason"), running=only("startedAt"), terminated=only("reason exitCode finishedAt")),
)
POD_STATUS: Final = only(
    "phase reason startTime",
    nominatedNodeName=NAME,
    **each_of("resourceClaimStatuses extendedResourceClaimStatus", only(name=NAME, resourceClaimName=NAME)),
    **dict.fromkeys(NODE_RESOURCES_OF_POD, PRESENCE),
    conditions=conditions(with_message="PodScheduled"),  # the scheduler's own reason
    **each_of("containerStatuses initContainerStatuses", _CONTAINER_STATUS),
)

"""What a snapshot keeps of the objects for storage and for DRA devices."""

from typing import Final

from gangproof.review.snapshots.kept.metadata import METADATA, UNLABELLED_METADATA
from gangproof.review.snapshots.kept.placement import NODE_SELECTOR, SELECTOR
from gangproof.review.snapshots.kept.pods import CLAIM
from gangproof.review.snapshots.rules import (
    AMOUNTS,
    KEY,
    NAME,
    NAMESPACE,
    PRESENCE,
    RESOURCE,
    VALUE,
    Map,
    Scalar,
    Struct,
    each_of,
    fields,
    only,
)
from reference.manifests.core import attachments, device_claims, devices, mounts, storage
from reference.manifests.core.device_selectors import without_comments

_WELL_KNOWN: Final = {*storage.NO_SHARED_FILES, *(driver for _, driver in storage.MIGRATED.values())}
_DRIVER: Final = Scalar(lambda text, names: text if text in _WELL_KNOWN else names.key(text))
_DRIVER_METADATA: Final = UNLABELLED_METADATA.plus(name=_DRIVER)
_SELECTORS: Final = only(cel=only(expression=Scalar(lambda text, names: without_comments(text))))
# Once all selectors are known, `drop_unread_attributes` drops the values of some attributes.
_DEVICE: Final = only(
    name=NAME,
    attributes=Map(KEY, only("string int bool version")),
    capacity=Map(KEY, only("value")),
    **each_of("taints consumesCounters allowMultipleAllocations bindingConditions", PRESENCE),
    **dict.fromkeys(devices.NODE_RESOURCES_OF_DEVICE, PRESENCE),
)
_REQUEST: Final = only(
    "allocationMode count adminAccess",
    deviceClassName=NAME,
    selectors=_SELECTORS,
    **each_of("capacity firstAvailable", PRESENCE),
)
_DEVICE_CLAIM: Final = only(devices=only(requests=_REQUEST.plus(exactly=_REQUEST), constraints=PRESENCE))
_ALLOCATION: Final = only(
    nodeSelector=NODE_SELECTOR, devices=only(results=only("adminAccess", **each_of("driver pool device", NAME)))
)

KINDS: Final[dict[tuple[str, str], Struct]] = {
    mounts.CLAIM: CLAIM,
    storage.VOLUME: only(
        metadata=METADATA.plus(annotations=only(**{storage.OLD_CLASS: NAME, storage.PROVISIONED_BY: _DRIVER})),
        spec=only(
            "accessModes volumeMode",
            **dict.fromkeys((*storage.MIGRATED, *storage.UNATTACHED), PRESENCE),
            nodeAffinity=fields(required=NODE_SELECTOR),
            storageClassName=NAME,
            capacity=AMOUNTS,
            claimRef=only(name=NAME, uid=NAME, namespace=NAMESPACE),
            csi=only(driver=_DRIVER),
        ),
        status=only("phase"),
    ),
    storage.STORAGE_CLASS: only(
        "volumeBindingMode",
        metadata=UNLABELLED_METADATA.plus(annotations=only(**dict.fromkeys(storage.IS_DEFAULT, VALUE))),
        provisioner=_DRIVER,
        allowedTopologies=only(matchLabelExpressions=only(key=KEY, values=NAME)),
    ),
    storage.CSI_DRIVER: only(metadata=_DRIVER_METADATA, spec=only("attachRequired storageCapacity")),
    storage.CSI_NODE: only(spec=only(drivers=only(name=_DRIVER, topologyKeys=KEY, allocatable=only("count")))),
    storage.STORAGE_CAPACITY: only("capacity maximumVolumeSize", storageClassName=NAME, nodeTopology=SELECTOR),
    attachments.ATTACHMENT: only(spec=only(attacher=_DRIVER, nodeName=NAME, source=only(persistentVolumeName=NAME))),
    devices.DEVICE_CLASS: only(spec=only(extendedResourceName=RESOURCE, selectors=_SELECTORS)),
    devices.RESOURCE_SLICE: only(
        spec=only(
            driver=NAME,
            nodeName=NAME,
            pool=only("generation resourceSliceCount", name=NAME),
            devices=_DEVICE.plus(basic=_DEVICE),
        )
    ),
    devices.TAINT_RULE: only(
        spec=only(deviceSelector=only(**each_of("driver pool device", NAME)), taint=only("effect"))
    ),
    device_claims.RESOURCE_CLAIM: only(spec=_DEVICE_CLAIM, status=only(allocation=_ALLOCATION)),
    device_claims.CLAIM_TEMPLATE: only(spec=only(spec=_DEVICE_CLAIM)),
}
"""The rule for each kind, to which the usual header is added."""

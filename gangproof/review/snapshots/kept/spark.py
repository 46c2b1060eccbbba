"""What a snapshot keeps of a SparkApplication.

Its ``sparkConf`` is a flat mapping that often has credentials, so only the settings that match a pattern here are kept.
"""

import re
from typing import Final

from gangproof.review.snapshots.kept.metadata import ANNOTATIONS, annotation_key
from gangproof.review.snapshots.kept.placement import LABELS
from gangproof.review.snapshots.kept.pods import CONTAINER, POD_SPEC, TEMPLATE, VOLUME
from gangproof.review.snapshots.rules import (
    AMOUNTS,
    KEY,
    NAME,
    PRESENCE,
    RESOURCE,
    SCHEDULER,
    VALUE,
    FieldRule,
    Names,
    Scalar,
    Selected,
    fields,
    only,
)

_SIZE_SETTING: Final = re.compile(
    r"""
    spark\.(driver|executor)\.(cores|instances|memory|pyspark\.memory|resource\.gpu\.amount)
    | spark\.(driver|executor)\.(memoryOverhead|memoryOverheadFactor|minMemoryOverhead)
    | spark\.memory\.offHeap\.(enabled|size)
    | spark\.dynamicAllocation\.(enabled|(initial|min|max)Executors)
    | spark\.kubernetes\.memoryOverheadFactor
    | spark\.kubernetes\.(driver|executor)\.(request|limit)\.cores
    """,
    re.VERBOSE,
)
_GPU_VENDOR_SETTING: Final = re.compile(r"spark\.(driver|executor)\.resource\.gpu\.vendor")
_TEMPLATE_FILES: Final = (".podTemplateFile", ".podGroupTemplateFile")
_SCHEDULER_SETTING: Final = re.compile(r"spark\.kubernetes\.(driver\.|executor\.)?scheduler\.name")
_METADATA_SETTING: Final = re.compile(
    r"(?P<prefix>spark\.kubernetes\.(driver\.|executor\.)?(?P<kind>label|annotation|node\.selector)\.)(?P<key>.+)"
)
_VOLUME_SETTING: Final = re.compile(
    r"(?P<prefix>spark\.kubernetes\.(driver|executor)\.volumes\.persistentVolumeClaim\.)(?P<volume>[^.]+)"
    r"\.options\.(?P<option>claimName|storageClass|sizeLimit)"
)


def _rule_of_setting(key: str) -> FieldRule | None:
    """Return the rule for the value of a setting, or None if the setting is dropped."""
    if match := _VOLUME_SETTING.fullmatch(key):
        return VALUE if match["option"] == "sizeLimit" else Scalar(_claim_or_class_name)
    if match := _METADATA_SETTING.fullmatch(key):
        mapping = ANNOTATIONS if match["kind"] == "annotation" else LABELS
        return mapping.member(match["key"])
    if _SCHEDULER_SETTING.fullmatch(key):
        return SCHEDULER
    if key.endswith(_TEMPLATE_FILES):
        return PRESENCE
    if _GPU_VENDOR_SETTING.fullmatch(key):
        return Scalar(_gpu_vendor)
    if _SIZE_SETTING.fullmatch(key):
        return VALUE
    return None


def _rename_setting(key: str, names: Names) -> str:
    """Some keys contain the name of a volume or the key of a label, which must change as they do elsewhere."""
    if match := _VOLUME_SETTING.fullmatch(key):
        return f"{match['prefix']}{names.name(match['volume'])}.options.{match['option']}"
    if match := _METADATA_SETTING.fullmatch(key):
        own = match["key"]
        return match["prefix"] + (annotation_key(own, names) if match["kind"] == "annotation" else names.key(own))
    if key.endswith(_TEMPLATE_FILES):
        return ".".join(map(names.constant, key.split(".")))
    return key


def _claim_or_class_name(name: str, names: Names) -> str:
    """Both special names make Spark create a claim for each pod, which is all that the reader needs to know."""
    is_for_each_pod = name == "OnDemand" or "SPARK_EXECUTOR_ID" in name
    return "OnDemand" if is_for_each_pod else names.name(name)


def _gpu_vendor(vendor: str, names: Names) -> str:
    """Spark requests the resource VENDOR/gpu, so the vendor must change as the name of that resource does."""
    return names.resource(f"{vendor}/gpu").removesuffix("/gpu")


_DRIVER_OR_EXECUTOR: Final = fields(
    "instances cores coreRequest coreLimit memory memoryOverhead memoryOverheadFactor minMemoryOverhead hostNetwork",
    **{key: POD_SPEC.members[key] for key in ("affinity", "nodeSelector", "tolerations", "priorityClassName")},
    sidecars=CONTAINER,
    initContainers=CONTAINER,
    schedulerName=SCHEDULER,
    template=TEMPLATE,
    labels=LABELS,
    annotations=ANNOTATIONS,
    gpu=fields("quantity", name=RESOURCE),
    volumeMounts=only(name=NAME),
)

SPARK_APPLICATION: Final = fields(
    "type mode suspend memoryOverheadFactor",
    managedBy=KEY,
    batchScheduler=SCHEDULER,
    driver=_DRIVER_OR_EXECUTOR,
    executor=_DRIVER_OR_EXECUTOR,
    sparkConf=Selected(select=_rule_of_setting, rename=_rename_setting),
    nodeSelector=LABELS,
    volumes=VOLUME,
    restartPolicy=fields("type onFailureRetries"),
    dynamicAllocation=fields("enabled initialExecutors minExecutors maxExecutors"),
    batchSchedulerOptions=fields(queue=NAME, priorityClassName=NAME, resources=AMOUNTS),
)

"""Removes the parts of an object that may hold credentials and that no scheduler reads."""

from __future__ import annotations

import re
from typing import Any, Final

from reference.manifests.systems import AUTOSCALER
from reference.manifests.workloads import ADAPTERS
from reference.parsing.commands import stand_in
from reference.parsing.pruning import CONTAINER_RUNTIME_FIELDS

_REMOVED: Final = frozenset({
    *CONTAINER_RUNTIME_FIELDS, "managedFields", "imagePullSecrets", "hostAliases", "dnsConfig", "ephemeralContainers",
    "image",
    # a Secret or ConfigMap inside an AppWrapper
    "data", "stringData", "binaryData",
    # Node
    "addresses", "nodeInfo", "providerID", "podCIDR", "podCIDRs", "volumesAttached", "volumesInUse",
    # Ray
    "entrypoint", "runtimeEnvYAML", "runtimeEnv", "serveConfigV2", "gcsFaultToleranceOptions",
    # Spark
    "arguments", "envVars", "envSecretKeyRefs", "secrets", "javaOptions", "hadoopConf", "deps", "mainApplicationFile",
    "monitoring", "errorMessage",
    # Kubeflow
    "storageUri", "rdzvConf",
})  # fmt: skip
_USER_KEYS: Final = re.compile(r"(?i).*(labels|selector)")
"""Mappings with keys that users choose. A label may be called ``env``."""
_ANNOTATION: Final = re.compile(
    r"([\w.-]+\.)?(volcano\.sh|yunikorn\.apache\.org|x-k8s\.io|sigs\.k8s\.io|scheduling\.k8s\.io|kai\.scheduler|run\.ai"
    r"|ray\.io|gangproof\.dev|(batch|deployment|scheduler\.alpha)\.kubernetes\.io)/.*"
    r"|kubernetes\.io/config\.(mirror|source)|gpu-(fraction|memory).*|pod-group-name"
    r"|openshift\.io/node-selector|(linkerd|sidecar\.istio)\.io/inject"
)
_KEPT_SETTINGS: Final = {
    "sparkConf": re.compile(
        r"spark\.((kubernetes\.)?((driver|executor)\.)?(pyspark\.|request\.|limit\.)?"
        r"(memory|minMemory|cores|instances|resource\.|label\.|node\.selector\.|scheduler\.|podTemplate"
        rf"|annotation\.({_ANNOTATION.pattern}))|dynamicAllocation\.).*"
    ),
    "rayStartParams": re.compile(r"num-(cpus|gpus)|(object-store-)?memory|resources|labels"),
    "metadata": re.compile(
        r"name|generateName|namespace|uid|resourceVersion|generation|labels|annotations|ownerReferences|finalizers"
        r"|(creation|deletion)Timestamp"
    ),
}
_CLAIMS: Final = ("volumeClaim", "persistentVolumeClaim", "ephemeral")
_CONFIGURATION: Final = re.compile(
    r"""^["']?tiers["']?:\s*-?\s*\[?\s*\{?["']?plugins|kubescheduler\.config\.k8s\.io/|config\.kueue\.x-k8s\.io/""",
    re.MULTILINE,
)
_TLS_KEY: Final = re.compile(r"""(keyData["']?\s*:\s*)(?:[|>]-?\s+)?["']?[\w+/=]+(?:\s+[\w+/=]{20,}(?![\w:]))*["']?""")


def redact(obj: dict[str, Any]) -> dict[str, Any] | None:
    """Return a redacted copy of an object, or None for a ConfigMap that configures no scheduler."""
    group, kind = obj.get("apiVersion", "").rpartition("/")[0], obj.get("kind", "")
    if kind == "ConfigMap":
        return _config_map(obj)
    if kind == "PersistentVolume":  # its source can have credentials in its options
        obj = obj | {"spec": {key: value for key, value in obj.get("spec", {}).items() if key == "nodeAffinity"}}
    elif kind == "StorageClass":
        obj = {key: value for key, value in obj.items() if key not in ("parameters", "mountOptions")}
    # A workload's status messages quote its logs and its command line. Other messages come from the scheduler.
    is_workload = (group, kind) in ADAPTERS and kind != "Pod"
    return _mapping(obj, _REMOVED | {"message"} if is_workload else _REMOVED)


def _mapping(mapping: dict[str, Any], removed: frozenset[str]) -> dict[str, Any]:
    if mapping.get("type") == "Finished":  # Kueue copies the job's own message into this condition
        removed |= {"message"}
    kept = {key: _value(key, value, removed) for key, value in mapping.items() if key not in removed}
    return kept | stand_in(mapping)


def _value(key: str, value: Any, removed: frozenset[str]) -> Any:
    if isinstance(value, list):
        return [_value(key, each, removed) for each in value]
    if not isinstance(value, dict) or _USER_KEYS.fullmatch(key):
        return value
    if key in ("minTaskMember", "taskStatusCount"):  # Volcano's mappings by task name
        return value
    if key == "plugins":  # Volcano's ssh plugin takes a private key as an argument
        return {name: [] if name == "ssh" else arguments for name, arguments in value.items()}
    if key == "volumes":
        sources = (name for name, each in value.items() if isinstance(each, dict) and each and name not in _CLAIMS)
        value = value | {name: {"redacted": True} for name in sources}  # the type of a disk can cause a caveat
    elif kept := _ANNOTATION if key.lower().endswith("annotations") else _KEPT_SETTINGS.get(key):
        value = {name: each for name, each in value.items() if kept.fullmatch(name)}
    return _mapping(value, removed)


def _config_map(obj: dict[str, Any]) -> dict[str, Any] | None:
    is_yunikorn = obj["metadata"]["name"] in ("yunikorn-configs", "yunikorn-defaults")

    def is_configuration(key: str, text: str) -> bool:
        if key.startswith("queues.yaml"):
            return is_yunikorn or key.endswith(".gz") or "partitions" in text
        if is_yunikorn:
            return key.startswith(("service.", "admissionController.")) or key.endswith((".yaml", ".yaml.gz"))
        return key.startswith("volcano-scheduler") or _CONFIGURATION.search(text) is not None

    parts = {
        part: {
            key: _TLS_KEY.sub(r'\1""', text)
            for key, text in (obj.get(part) or {}).items()
            if is_configuration(key, text)
        }
        for part in ("data", "binaryData")
    }
    is_kept = is_yunikorn or any(parts.values()) or AUTOSCALER in obj["metadata"]["name"]
    return _mapping(obj, _REMOVED) | parts if is_kept else None

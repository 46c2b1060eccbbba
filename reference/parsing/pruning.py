"""Drops the parts of a Kubernetes object that no reader needs, as soon as the object is decoded.

Only known fields are dropped, so a field that Kubernetes adds later still reaches the readers and can become a caveat.
"""

from typing import Any, Final

from reference.parsing.commands import stand_in

REMOVED: Final = "<removed>"
"""In a snapshot, the value of a field that was set and that no reader uses."""
_LAST_APPLIED: Final = "kubectl.kubernetes.io/last-applied-configuration"
CONTAINER_RUNTIME_FIELDS: Final = (
    "env", "envFrom", "args", "command", "volumeMounts", "livenessProbe", "readinessProbe", "startupProbe", "lifecycle",
    "securityContext", "terminationMessagePath", "terminationMessagePolicy", "imagePullPolicy", "workingDir",
)  # fmt: skip
_CONTAINER_STATUS: Final = ("containerID", "image", "imageID", "lastState", "volumeMounts", "user")
_POD_STATUS: Final = ("hostIP", "hostIPs", "podIP", "podIPs", "ephemeralContainerStatuses")
_LOCAL_VOLUMES: Final = frozenset({"projected", "configMap", "secret", "downwardAPI"})


def prune(obj: Any, kind: str = "") -> Any:
    """Prune an object or a List in place and return it. ``kind`` is for an item of a typed list such as PodList."""
    if type(obj) is not dict:
        return obj
    kind = obj.get("kind", kind)
    if type(metadata := obj.get("metadata")) is dict:
        metadata.pop("managedFields", None)
        if type(annotations := metadata.get("annotations")) is dict:
            annotations.pop(_LAST_APPLIED, None)
    if kind == "Pod" and obj.get("status"):  # all of a manifest is checked for mistakes
        _prune_pod(obj.get("spec"), obj.get("status"))
    elif kind == "Node":
        _drop(obj.get("status"), ("images",))
    elif kind == "Secret":
        _drop(obj, ("data", "stringData"))
    elif type(kind) is str and kind.endswith("List"):
        for item in _listed(obj, "items"):
            prune(item, kind.removesuffix("List"))
    return obj


def _prune_pod(spec: Any, status: Any) -> None:
    for container in _listed(spec, "containers", "initContainers"):
        command = stand_in(container)
        _drop(container, CONTAINER_RUNTIME_FIELDS)
        if command:
            container.update(command)
    for volume in _listed(spec, "volumes"):
        if type(volume) is dict:
            for source in volume:
                if source in _LOCAL_VOLUMES:
                    volume[source] = {}
    for container in _listed(status, "containerStatuses", "initContainerStatuses"):
        _drop(container, _CONTAINER_STATUS)
        match container:
            case {"state": {"waiting": {"reason": reason}}}:
                container["state"] = {"waiting": {"reason": reason}}
            case {"state": {"running": _}}:
                pass
            case {"state": _}:
                del container["state"]
    _drop(status, _POD_STATUS)


def _listed(parent: Any, *keys: str) -> list[Any]:
    found = []
    if type(parent) is dict:
        for key in keys:
            if key in parent and type(parent[key]) is list:
                found += parent[key]
    return found


def _drop(mapping: Any, keys: tuple[str, ...]) -> None:
    if type(mapping) is dict:
        for key in keys:
            if key in mapping:
                del mapping[key]

"""The objects that a workload's controller creates beside the pods. If one is refused, it stops creating pods."""

from collections.abc import Iterator
from typing import Final

from reference.manifests.core.objects import CORE, Object
from reference.manifests.core.templates import section
from reference.manifests.workloads.kubeflow import REPLICA_SPECS

_SERVICE: Final = (CORE, "services")
_CONFIG_MAP: Final = (CORE, "configmaps")
_SECRET: Final = (CORE, "secrets")
_RBAC: Final = "rbac.authorization.k8s.io"
_ACCOUNT: Final = ((CORE, "serviceaccounts"), (_RBAC, "roles"), (_RBAC, "rolebindings"))
_SVC_PLUGIN: Final = (_SERVICE, _CONFIG_MAP, ("networking.k8s.io", "networkpolicies"))
_RAY_CLUSTER_PATHS: Final = {"RayCluster": (), "RayJob": ("rayClusterSpec",), "RayService": ("rayClusterConfig",)}
_BY_KIND: Final = {
    **dict.fromkeys((*REPLICA_SPECS, *_RAY_CLUSTER_PATHS, "JobSet", "LeaderWorkerSet", "TrainJob"), (_SERVICE,)),
    "MPIJob": (_SERVICE, _CONFIG_MAP, _SECRET),
    "SparkApplication": (_SERVICE, _CONFIG_MAP),
}
_BY_VOLCANO_PLUGIN: Final = {
    # Volcano's webhook adds svc to the plugin of each framework, and ssh to mpi.
    **dict.fromkeys(("svc", "pytorch", "ray", "tensorflow"), _SVC_PLUGIN),
    "mpi": (*_SVC_PLUGIN, _SECRET),
    "ssh": (_SECRET,),
}
COMPANION_RESOURCES: Final = frozenset(resource for _, resource in (*_ACCOUNT, *_SVC_PLUGIN, _SECRET))


def companions(workload: Object) -> Iterator[tuple[str, str]]:
    """Yield the API group and the resource of each such object."""
    yield from _BY_KIND.get(workload.kind, ())
    if workload.group == "batch.volcano.sh":
        for plugin in section(workload.spec, "plugins").mapping():
            yield from _BY_VOLCANO_PLUGIN.get(plugin, ())
    path = _RAY_CLUSTER_PATHS.get(workload.kind)
    if path is not None and workload.spec.peek(*path, "enableInTreeAutoscaling"):
        yield from _ACCOUNT

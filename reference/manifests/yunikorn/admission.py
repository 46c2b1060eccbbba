"""Which pods YuniKorn's admission controller hands to the scheduler.

Source: apache/yunikorn-k8shim at 23b6b47f, pkg/admission/admission_controller.go (shouldProcessNamespace).
"""

import re

from reference.manifests.core.index import Index
from reference.manifests.core.objects import CORE
from reference.manifests.core.pods import DEFAULT_SCHEDULER, Pod
from reference.manifests.yunikorn.labels import DOMAIN
from reference.manifests.yunikorn.queue_source import shim_options


class AdmissionController:
    """The namespace filters of YuniKorn's ConfigMaps and of the Namespaces' annotations."""

    def __init__(self, index: Index) -> None:
        options = shim_options(index)
        self._index, self._known = index, dict[str, bool]()
        self._process = options.get("admissionController.filtering.processNamespaces", "")
        self._bypass = options.get("admissionController.filtering.bypassNamespaces", "^kube-system$")

    def takes(self, pod: Pod) -> bool:
        """Return whether it sets the pod's schedulerName. An exported template names the default scheduler."""
        if not self._index.has_admission_controller:
            return False
        if pod.scheduler and (pod.is_scheduler_final or pod.scheduler != DEFAULT_SCHEDULER):
            return False
        if pod.namespace not in self._known:
            self._known[pod.namespace] = self._processes(pod.namespace)
        return self._known[pod.namespace]

    def _processes(self, name: str) -> bool:
        namespace = self._index.find(CORE, "Namespace", name)
        if namespace and (stated := namespace.annotations().raw.get(DOMAIN + "namespace.enableYuniKorn")) is not None:
            return stated == "true"
        return (not self._process.strip() or _matches(self._process, name)) and not _matches(self._bypass, name)


def _matches(patterns: str, name: str) -> bool:
    try:
        return any(re.search(each.strip(), name) for each in patterns.split(",") if each.strip())
    except re.error, OverflowError, RecursionError:
        return False

"""Decides what to say about objects of kinds that are not read."""

from collections.abc import Collection
from typing import Final

from gangproof.runtime.english import plural
from reference.cluster import Caveat, Effect
from reference.manifests.core.index import Index
from reference.manifests.core.objects import CORE, is_stored
from reference.manifests.core.templates import at
from reference.manifests.schemas.mistakes import EITHER_WAY, suggestion
from reference.parsing.document import Field

_POD_KEYS: Final = frozenset({"containers", "container", "image", "sparkConf", "predictor"})
_DEFINITIONS: Final = ("WorkflowTemplate", "ClusterWorkflowTemplate")
IRRELEVANT_KINDS: Final = frozenset({
    "APIService", "Certificate", "CertificateSigningRequest", "ClusterIssuer", "ClusterRole", "ClusterRoleBinding",
    "ComponentStatus", "ControllerRevision", "CustomResourceDefinition", "EndpointSlice", "Endpoints", "Event",
    "FlowSchema", "Gateway", "GatewayClass", "HTTPRoute", "Ingress", "IngressClass", "Issuer", "Lease", "NetworkPolicy",
    "NodeMetrics", "PodMetrics", "PodMonitor", "PodTemplate", "PriorityLevelConfiguration", "PrometheusRule", "Role",
    "RoleBinding", "Secret", "Service", "ServiceAccount", "ServiceMonitor", "AKSNodeClass", "EC2NodeClass",
})  # fmt: skip


def is_irrelevant(field: Field, kind: str) -> bool:
    """Return whether an object has no pods and keeps none from starting. Knative's Service has pods."""
    return kind in IRRELEVANT_KINDS and not (kind == "Service" and _creates_pods(field.mapping().get("spec")))


class SkippedKinds:
    """Collects skipped objects. One that would create pods is a caveat, and one that cannot matter is not mentioned."""

    def __init__(self, index: Index) -> None:
        self._index, self._diagnostics = index, index.diagnostics
        self._kinds: dict[str, Field] = {}
        self._controllers: list[tuple[Field, str]] = []

    def add_unknown(self, field: Field, kind: str, known: Collection[str]) -> None:
        """Skip an object of a kind that the schemas of its API group lack. ``known`` are those that we read."""
        if is_stored(field) or is_irrelevant(field, kind):
            self.add(field, kind)
            return
        text = f"skipping the unknown kind {kind}{suggestion(kind, known)}"
        self._diagnostics.caveat(field, Caveat(kind, text, effects=EITHER_WAY, is_about_input=True))
        self._diagnostics.unread_work.add(kind)

    def add(self, field: Field, kind: str) -> None:
        """Skip an object."""
        if is_irrelevant(field, kind):
            return
        if kind in ("Status", "Table"):  # the API server's answer to a failed request, or to one for a table
            self._diagnostics.caveat(
                field,
                Caveat("skipped files", f"{field.document.file} has a {kind}, not objects", effects=Effect.ASSUMES),
            )
        elif kind == "NamespaceQueue":  # Volcano 1.16. A job may name one, where we would miss its queue.
            text = "Volcano's NamespaceQueues are not modelled"
            self._diagnostics.caveat(field, Caveat(kind, text, effects=EITHER_WAY))
        elif kind in _DEFINITIONS or not _creates_pods(field.mapping().get("spec")):
            self._kinds.setdefault(kind, field)
        elif is_stored(field):  # its pods are read regardless of their owner
            self._controllers.append((field, kind))
        else:
            text = f"skipping unsupported kind {kind}: the pods that it would create are not counted"
            self._diagnostics.caveat(field, Caveat(kind, text, is_about_input=True))
            self._diagnostics.unread_work.add(kind)

    def report(self) -> None:
        """Warn once about all kinds that may matter."""
        pods = self._index.of(CORE, "Pod") if self._controllers else ()
        owners = {each.get("uid") for pod in pods for each in pod.metadata.mappings_of("ownerReferences")}
        for field, kind in self._controllers:
            uid, wanted = at(field, "metadata", "uid"), at(field, "status", "desiredNumberScheduled")
            if not (uid and uid.value in owners) and not (wanted and wanted.value == 0):
                self._kinds.setdefault(kind, field)
        if kinds := list(self._kinds):
            text = f"skipping unsupported {plural('kind', len(kinds))} {', '.join(kinds)}"
            self._diagnostics.add(self._kinds[kinds[0]], text)


def _creates_pods(value: object) -> bool:
    if isinstance(value, dict):
        return not _POD_KEYS.isdisjoint(value) or any(map(_creates_pods, value.values()))
    return isinstance(value, list) and any(map(_creates_pods, value))

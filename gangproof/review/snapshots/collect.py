"""Lists every kind that the loader reads and that the cluster serves."""

import contextlib
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, Final

from gangproof.review.snapshots.config_maps import InvalidConfiguration
from gangproof.review.snapshots.kubectl import Kubectl, KubectlError
from gangproof.review.snapshots.redact import Redact, redacting
from gangproof.review.snapshots.result import Missing, Snapshot
from reference.errors import InputError
from reference.manifests.admission_policies import POLICY_GROUP, POLICY_KINDS
from reference.manifests.core.objects import CORE
from reference.manifests.known_kinds import SERVICE, known_kinds
from reference.manifests.systems import QUEUE_SYSTEMS
from reference.parsing.progress import Progress, shown_progress

# Pods come first, so that the node, owner and PodGroup of a pod exist by the time that they are listed.
_ESSENTIAL: Final = {(CORE, "Pod"): "pods", (CORE, "Node"): "nodes"}


def collected_kinds() -> list[tuple[str, str]]:
    """Return the API group and kind of every object that a snapshot lists, in that order."""
    policies = ((POLICY_GROUP, kind) for kind in POLICY_KINDS)
    return list(dict.fromkeys((*_ESSENTIAL, *known_kinds(), SERVICE, *policies)))


def take_snapshot(
    context: str | None = None, *, kubeconfig: Path | str | None = None, timeout: float = 600
) -> Snapshot:
    """Collect a snapshot. Raise InputError if kubectl cannot reach the cluster or list its nodes and pods."""
    context = context or Kubectl(None, kubeconfig, timeout).current_context()
    kubectl = Kubectl(context, kubeconfig, timeout)
    served, broken = kubectl.resources()
    served |= _ESSENTIAL
    objects: dict[str, list[dict[str, Any]]] = {}
    missing: list[Missing] = []
    taken_at = datetime.now(UTC).replace(microsecond=0)
    with shown_progress() as progress, redacting() as redact:
        for group, kind in collected_kinds():
            resource = served.get((group, kind))
            if resource is None:
                if group in broken:
                    missing.append(Missing(f"{kind}.{group}", "Failed", "API discovery failed"))
                continue
            progress.stage(f"Listing {resource}")
            try:
                listed = kubectl.objects(resource, progress)
            except KubectlError as error:
                if (group, kind) in _ESSENTIAL:
                    raise InputError(f"cannot list {resource}, which every review needs: {error}", "") from None
                missing.append(Missing(resource, error.reason, str(error)))
                listed = _config_maps_by_namespace(kubectl, objects["pods"], progress) if kind == "ConfigMap" else []
            objects[resource] = list(_redacted(listed, redact, missing))
    return Snapshot(objects, tuple(missing), taken_at, context)


def _redacted(listed: list[dict[str, Any]], redact: Redact, missing: list[Missing]) -> Iterator[dict[str, Any]]:
    for obj in listed:
        try:
            if (kept := redact(obj)) is not None:
                yield kept
        except InvalidConfiguration:
            name = "{namespace}/{name}".format_map(obj["metadata"])
            missing.append(Missing("a scheduler's ConfigMap", "Invalid", f"{name} is not valid YAML"))


def _config_maps_by_namespace(kubectl: Kubectl, pods: list[dict[str, Any]], progress: Progress) -> list[dict[str, Any]]:
    """A user who may not list all ConfigMaps can often list those in the scheduler's namespace."""
    names = ("scheduler", *(each.system.value for each in QUEUE_SYSTEMS))
    namespaces = {pod["metadata"]["namespace"] for pod in pods if any(n in pod["metadata"]["name"] for n in names)}
    found: list[dict[str, Any]] = []
    for namespace in sorted(namespaces):
        with contextlib.suppress(KubectlError):  # ConfigMaps are reported as missing already
            found += kubectl.objects("configmaps", progress, namespace)
    return found

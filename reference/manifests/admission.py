"""What the API server adds to a new pod: the defaults of LimitRanges, and the settings of its RuntimeClass."""

from __future__ import annotations

from reference.manifests.amounts import kubernetes_resources
from reference.manifests.index import Index
from reference.manifests.metadata import texts
from reference.manifests.objects import CORE
from reference.manifests.templates import (
    extended,
    merged,
    patched,
    section,
    text_at,
)
from reference.parsing.document import Field


def admitted(template: Field, namespace: str, index: Index) -> Field:
    """Return a pod or a template as the API server would store it."""
    spec = original = template.need("spec", "the pod's spec")
    for limit_range in index.of(CORE, "LimitRange"):
        for limits in limit_range.spec.list_of("limits") if limit_range.namespace == namespace else ():
            if text_at(limits, "type") == "Container":
                spec = _with_default_requests(spec, limits)
    runtime = index.find("node.k8s.io", "RuntimeClass", text_at(spec, "runtimeClassName"))
    if runtime is not None:
        overhead, scheduling = section(runtime.field, "overhead", "podFixed"), section(runtime.field, "scheduling")
        kubernetes_resources(overhead)  # an error points to the class, not to the pod
        spec = merged(spec, {"overhead": overhead.value, "nodeSelector": texts(scheduling, "nodeSelector").raw})
        spec = extended(spec, ["tolerations"], [each.value for each in scheduling.list_of("tolerations")])
    return template if spec is original else patched(template, spec=spec.value)


def _with_default_requests(spec: Field, limits: Field) -> Field:
    defaults: dict[str, object] = {}
    for key in ("min", "max", "default", "defaultRequest"):  # each one takes precedence over those before it
        kubernetes_resources(limits.get(key))
        defaults |= {name: amount.scalar() for name, amount in section(limits, key).members()}

    def fill(container: Field) -> object:
        stated = {name for key in ("requests", "limits") for name, _ in section(container, "resources", key).members()}
        missing = {name: amount for name, amount in defaults.items() if name not in stated}
        return merged(container, {"resources": {"requests": missing}}).value

    keys = [key for key in ("containers", "initContainers") if spec.get(key)]
    return patched(spec, **{key: [fill(each) for each in spec.list_of(key)] for key in keys})

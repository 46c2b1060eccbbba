"""What the API server adds to a new pod."""

from __future__ import annotations

from reference.manifests.index import Index
from reference.manifests.templates import patched
from reference.parsing.document import Field


def admitted(template: Field, namespace: str, index: Index) -> Field:
    """Return a pod or a template with the overhead of its RuntimeClass."""
    spec = template.need("spec", "the pod's spec")
    runtime = index.find("node.k8s.io", "RuntimeClass", spec.optional("runtimeClassName", Field.string, ""))
    overhead = runtime.field.get("overhead") if runtime else None
    if overhead is None:
        return template
    return patched(template, spec=patched(spec, overhead=overhead.mapping().get("podFixed")).value)

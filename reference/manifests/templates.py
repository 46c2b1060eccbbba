"""Applies to a pod template what a controller or a webhook adds."""

from __future__ import annotations

from collections.abc import Mapping

from reference.parsing.document import Field


def patched(field: Field, **members: object) -> Field:
    """Return a copy of a mapping with these members set. Messages still point to the original."""
    return Field(field.document, field.path, {**field.mapping(), **members})


def pod_template(owner: Field, labels: Mapping[str, str] | None = None, scheduler: str = "") -> Field:
    """Return ``owner.template`` with more labels, and with ``scheduler`` unless it names one."""
    template = owner.need("template", "a pod template")
    spec = template.need("spec", "the spec of the pods")
    metadata = template.get("metadata") or template.child("metadata", {})
    metadata = patched(metadata, labels={**metadata.optional("labels", Field.string_map, {}), **(labels or {})})
    if scheduler and not spec.optional("schedulerName", Field.string, ""):
        spec = patched(spec, schedulerName=scheduler)
    return patched(template, metadata=metadata.value, spec=spec.value)

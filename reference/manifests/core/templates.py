"""Applies to a pod template what a controller or a webhook adds. Messages still point to the original."""

from collections.abc import Mapping, Sequence
from typing import Final

from reference.parsing.document import Field

_REQUIRED: Final = "requiredDuringSchedulingIgnoredDuringExecution"


def at(field: Field, *path: str) -> Field | None:
    """Return the value at ``path``, or None if a step is absent."""
    value = field.peek(*path)
    return None if value is None else Field(field.document, field.path + path, value)


def section(field: Field, *path: str) -> Field:
    """Return the mapping at ``path``, which is empty if a step is absent."""
    value = field.peek(*path)
    return Field(field.document, field.path + path, {} if value is None else value)


def mapping_at(field: Field, *path: str) -> dict[str, object]:
    """Return the plain value of ``section``."""
    value = field.peek(*path)
    return value if type(value) is dict else {} if value is None else section(field, *path).mapping()


def text_at(field: Field, *path: str) -> str:
    """Return the text at ``path``, or the empty string."""
    value = field.peek(*path)
    return value if type(value) is str else "" if value is None else section(field, *path).string()


def patched(field: Field, **members: object) -> Field:
    """Return a copy of a mapping with these members set."""
    return Field(field.document, field.path, {**field.mapping(), **members})


def merged(field: Field, patch: Mapping[str, object]) -> Field:
    """Apply a strategic merge patch: mappings merge, lists of named items merge by name, other values replace."""
    result = dict(field.mapping())
    for key, value in patch.items():
        old = field.get(key) if key in result and isinstance(value, (dict, list)) else None
        if old is not None and isinstance(value, dict):
            result[key] = merged(old, value).value
        elif old is not None and isinstance(value, list) and all(isinstance(v, dict) and "name" in v for v in value):
            new = {str(each["name"]): each for each in value}
            kept = [merged(each, new.pop(text_at(each, "name"), {})).value for each in old.elements()]
            result[key] = [*kept, *new.values()]
        elif value is not None:
            result[key] = value
    return Field(field.document, field.path, result)


def extended(field: Field, path: Sequence[str], items: Sequence[object]) -> Field:
    """Return a copy with ``items`` appended to the list at ``path``."""
    key, *below = path
    if below:
        return patched(field, **{key: extended(section(field, key), below, items).value})
    return patched(field, **{key: [*(each.value for each in field.list_of(key)), *items]}) if items else field


def with_labels(template: Field, labels: Mapping[str, str], **defaults: str) -> Field:
    """Return a template with more labels. ``defaults`` fill the fields of its spec that are empty."""
    spec = template.need("spec", "the spec of the pods")
    unset = {key: value for key, value in defaults.items() if value and not text_at(spec, key)} if defaults else {}
    labelled = {**mapping_at(template, "metadata"), "labels": {**mapping_at(template, "metadata", "labels"), **labels}}
    return patched(template, metadata=labelled, spec={**spec.mapping(), **unset})


def pod_template(owner: Field, labels: Mapping[str, str] | None = None, **defaults: str) -> Field:
    """Return ``owner.template`` through ``with_labels``."""
    return with_labels(owner.need("template", "a pod template"), labels or {}, **defaults)


def with_port(template: Field, name: str, number: int) -> Field:
    """Add a controller's default port unless one has that name. With hostNetwork it allows one such pod per node."""
    spec = section(template, "spec")
    containers = spec.list_of("containers") if spec.optional("hostNetwork", Field.boolean, False) else []
    if not containers or any(text_at(port, "name") == name for each in containers for port in each.list_of("ports")):
        return template
    containers[0] = extended(containers[0], ["ports"], [{"name": name, "containerPort": number}])
    return patched(template, spec=patched(spec, containers=[each.value for each in containers]).value)


def exclusive(template: Field, topology_key: str, label: str, group: str, *, all_namespaces: bool = False) -> Field:
    """Give the pods of ``group`` one topology domain to themselves, as JobSet and LeaderWorkerSet do."""

    def term(*rules: Mapping[str, object]) -> dict[str, object]:
        selector = {"matchExpressions": [{"key": label, **rule} for rule in rules]}
        return {
            "topologyKey": topology_key,
            "labelSelector": selector,
            "namespaceSelector": {} if all_namespaces else None,
        }

    together = term({"operator": "In", "values": [group]})
    apart = term({"operator": "Exists"}, {"operator": "NotIn", "values": [group]})
    template = extended(
        with_labels(template, {label: group}), ("spec", "affinity", "podAffinity", _REQUIRED), [together]
    )
    return extended(template, ("spec", "affinity", "podAntiAffinity", _REQUIRED), [apart])

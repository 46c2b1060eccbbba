"""Released names of ``gangproof.fixes.patches``."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from gangproof._aliases.retired.edits import Edit
from gangproof.fixes.patches import ObjectPatch
from reference.parsing.document import Field


def object_patches(documents: Sequence[Field], edits: Sequence[Edit]) -> Iterator[ObjectPatch]:
    """Yield a patch for each edited Kubernetes object."""
    roots = {root.document: root.value for root in documents}
    operations: dict[tuple[str, ...], list[dict[str, object]]] = {}
    for each in edits:
        obj: Any = roots[each.mapping.document]
        path = each.path
        while path[0] == "items" or isinstance(path[0], int):
            obj, path = obj[path[0]], path[1:]
        if "kind" in obj and (name := obj.get("metadata", {}).get("name")):
            kind = f"{obj['kind'].lower()}.{(obj.get('apiVersion') or '').rpartition('/')[0]}".rstrip(".")
            namespace = obj["metadata"].get("namespace")
            target = (f"{kind}/{name}", *([f"--namespace={namespace}"] if namespace else []))
            pointer = "".join("/" + str(step).replace("~", "~0").replace("/", "~1") for step in path)
            operations.setdefault(target, []).append({"op": "add", "path": pointer, "value": each.value})
    return (ObjectPatch(target, tuple(own)) for target, own in operations.items())

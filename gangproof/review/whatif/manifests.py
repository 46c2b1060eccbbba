"""Reads the files of a question, and finds the objects that they name."""

import re
from collections.abc import Sequence
from pathlib import Path

from gangproof.analysis.editing.source import Documents
from gangproof.runtime.errors import UsageError
from reference.errors import InputError
from reference.manifests.core.objects import Object
from reference.manifests.core.templates import text_at
from reference.parsing.document import Field
from reference.parsing.files import find_files, read_bytes
from reference.parsing.reading import read_documents

_SHORT_NAMES = {
    "configmap": ("cm",),
    "namespace": ("ns",),
    "node": ("no",),
    "pod": ("po",),
    "resourcequota": ("quota",),
    "persistentvolumeclaim": ("pvc",),
    "deployment.apps": ("deploy",),
    "statefulset.apps": ("sts",),
    "priorityclass.scheduling.k8s.io": ("pc",),
    "job.batch.volcano.sh": ("vcjob", "vj"),
    "queue.scheduling.volcano.sh": ("q",),
    "podgroup.scheduling.volcano.sh": ("pg",),
    "clusterqueue.kueue.x-k8s.io": ("cq",),
    "localqueue.kueue.x-k8s.io": ("lq",),
    "resourceflavor.kueue.x-k8s.io": ("rf",),
}
_APPLIED_AGAIN = (
    "Namespace",
    "PriorityClass",
    "ConfigMap",
    "PersistentVolumeClaim",
    "PersistentVolume",
    "ResourceClaimTemplate",
)
"""The kinds that the file of a job often has beside it, and that outlive the job."""
_DIFF = re.compile(rb"^(diff --git |--- \S.*\n\+\+\+ |@@ -\d)", re.MULTILINE)


def read_manifests(paths: Sequence[str], *, are_patches: bool = False) -> list[Field]:
    """Return the documents of these files and folders. Raises InputError if there are none."""
    found = []
    if paths:
        for path, _ in find_files(paths):
            data = read_bytes(path)
            if are_patches and _DIFF.search(data):
                raise UsageError(
                    f"`patches` takes no diff: apply {path} to a copy, and run `gangproof review BEFORE AFTER`"
                )
            found += read_documents(path, data)
    if paths and not any(map(objects_in, found)):
        raise InputError("there is no manifest or patch in it", "", paths[0])
    return found


def read_submitted(paths: Sequence[str]) -> list[Field]:
    """A file that is given again creates another copy of each object with a ``generateName``, and of no other."""
    found, seen = read_manifests(paths), set[Path]()
    for path in (path for each in paths for path, _ in find_files([each])):
        if path.resolve() in seen:
            again = (each for root in read_documents(path, read_bytes(path)) for each in objects_in(root))
            found += filter(_is_generated, again)
        seen.add(path.resolve())
    return found


def _is_generated(manifest: Field) -> bool:
    is_object = isinstance(manifest.value, dict) and not text_at(manifest, "metadata", "name")
    return is_object and bool(text_at(manifest, "metadata", "generateName"))


def objects_in(root: Field) -> list[Field]:
    """Return the items of a List, or the document itself."""
    is_list = isinstance(root.value, dict) and str(root.value.get("kind")).endswith("List")
    return [each for item in root.list_of("items") for each in objects_in(item)] if is_list else [root]


def objects_named(source: Documents, kind: str, name: str, namespace: str | None) -> list[Object]:
    """``kind`` is written as for kubectl, such as ``job``, ``jobs`` or ``queue.scheduling.volcano.sh``."""
    own = (o for o in source.objects() if o.name == name and kind.lower() in _spellings(o))
    return [each for each in own if namespace is None or each.namespace == namespace or each.display_name == each.name]


def _spellings(obj: Object) -> list[str]:
    kind = obj.kind.lower()
    plural = f"{kind}es" if kind.endswith("s") else f"{kind[:-1]}ies" if kind.endswith("y") else f"{kind}s"
    names = (kind, plural, *_SHORT_NAMES.get(f"{kind}.{obj.group}".removesuffix("."), ()))
    return [each + group for each in names for group in ("", f".{obj.group}")]


def objects_like(source: Documents, manifest: Field, namespace: str | None) -> list[Object]:
    """Return the objects with the kind and name of a manifest. ``namespace`` applies if it states none."""
    if not isinstance(manifest.value, dict) or "kind" not in manifest.value:
        return []
    group = text_at(manifest, "apiVersion").rpartition("/")[0]
    kind = text_at(manifest, "kind")
    if group:
        kind += f".{group}"
    return objects_named(
        source, kind, text_at(manifest, "metadata", "name"), text_at(manifest, "metadata", "namespace") or namespace
    )


def refuse_existing(source: Documents, manifests: Sequence[Field]) -> None:
    """Raise InputError if a manifest to submit names an object of the input."""
    for manifest in (each for root in manifests for each in objects_in(root)):
        for each in objects_like(source, manifest, "default"):
            if each.kind not in _APPLIED_AGAIN:
                raise manifest.invalid(
                    f"{each.kind} {each.display_name} already exists. Submit only new objects, or use --patch to "
                    "change an existing one"
                )

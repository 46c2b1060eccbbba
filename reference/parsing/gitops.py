"""Recognises the files of a GitOps folder that are not manifests yet: Helm templates and kustomize patches."""

import enum
import os
import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final

from reference.parsing.archives import Member
from reference.parsing.document import ManifestError
from reference.parsing.files import read_text
from reference.parsing.roots import yaml_fields

_KUSTOMIZATIONS: Final = ("kustomization.yaml", "kustomization.yml", "Kustomization")
_PATCH_LISTS: Final = ("patches", "patchesStrategicMerge", "patchesJson6902", "replacements", "transformers")
_TRANSFORMS: Final = re.compile(rb"^(patches\w*|replicas|namespace|labels|common\w+|helmCharts):", re.MULTILINE)
_TEMPLATE_ACTION: Final = re.compile(rb"""^[^"'#\n]*(\{[{%]|[$%]\{|<%|: +[%@]\w|^\s*(\$[(\w]|<[\w -]+>|__[A-Z]))""")


class Unrendered(enum.Enum):
    """Why a file is skipped: the singular, the plural, and the command that renders it."""

    HELM_TEMPLATE = "Helm template", "Helm templates", "helm template"
    HELM_CHART = "Helm chart or values file", "Helm chart or values files", ""
    TEMPLATE = "template", "templates", ""
    KUSTOMIZATION = "kustomization", "kustomizations", "kubectl kustomize"
    PATCH = "kustomize patch", "kustomize patches", "kubectl kustomize"

    @property
    def command(self) -> str:
        """The command that renders such a file, if we know one."""
        return self.value[2]

    def changes_objects(self, data: bytes) -> bool:
        """Return whether a file of this sort, with this content, modifies the objects of other files."""
        return self is Unrendered.PATCH or (self is Unrendered.KUSTOMIZATION and bool(_TRANSFORMS.search(data)))

    def message(self, count: int) -> str:
        """Return the warning about ``count`` such files."""
        one, many, command = self.value
        hint = f"; pass the output of `{command}` instead" if command else ""
        return f"skipping {count} {one if count == 1 else many}{hint}"


class Folders:
    """Knows the charts and kustomizations around the files that were found in directories."""

    def __init__(self, files: Iterable[Path]) -> None:
        by_path = {_real(file): file for file in files}
        folders = {folder for real, file in by_path.items() if not isinstance(file, Member) for folder in real.parents}

        def existing(*names: str) -> list[Path]:
            on_disk = filter(Path.is_file, (Path(folder, name) for folder in folders for name in names))
            return [*on_disk, *(file for file in by_path.values() if isinstance(file, Member) and file.name in names)]

        self._charts = {_real(each).parent for each in existing("Chart.yaml")}
        self._patches = {patch for each in existing(*_KUSTOMIZATIONS) for patch in _patches(each)}

    def classify(self, path: Path, data: bytes) -> Unrendered | None:
        """Return why the file is skipped, or None if it may be a manifest."""
        path = _real(path)
        if path in self._patches:
            return Unrendered.PATCH
        if path.name in _KUSTOMIZATIONS:
            return Unrendered.KUSTOMIZATION
        if path.parent in self._charts and path.name.startswith(("Chart.", "values")):
            return Unrendered.HELM_CHART
        in_templates = any(each.name == "templates" and each.parent in self._charts for each in path.parents)
        return Unrendered.HELM_TEMPLATE if in_templates and b"{{" in data else None


def is_template(data: bytes, error: ManifestError) -> bool:
    """Return whether a syntax error is caused by a template action, on its line or just before it."""
    if error.line is None or len(data) > 2**20:
        return False
    return any(map(_TEMPLATE_ACTION.match, data.split(b"\n")[max(error.line - 3, 0) : error.line]))


def _patches(kustomization: Path) -> Iterator[Path]:
    try:
        roots = yaml_fields(read_text(kustomization), str(kustomization))
        entries = [entry.value for root in roots for key in _PATCH_LISTS for entry in root.list_of(key)]
    except ManifestError:
        return  # it may be a template itself
    for entry in entries:
        name = entry.get("path") if isinstance(entry, dict) else entry
        if isinstance(name, str) and name.isprintable() and len(name) < 256:  # otherwise an inline patch
            path = Path(kustomization.parent, name)
            yield _real(Member(path) if isinstance(kustomization, Member) else path)


def _real(path: Path) -> Path:
    """Return one name for each file. The files of an archive are not on the disk."""
    return Path(os.path.normpath(path)) if isinstance(path, Member) else path.resolve()

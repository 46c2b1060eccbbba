"""Finds what a release refers to among the files of an input. Only an exact reference is followed."""

import contextlib
import os
import re
from collections.abc import Iterable
from pathlib import PurePath
from typing import Final

from reference.manifests.contents import Contents
from reference.manifests.core.objects import CORE, namespace_of
from reference.manifests.core.templates import at, section, text_at
from reference.manifests.helm.charts import Chart, ValuePath, chart_of_values
from reference.manifests.helm.releases import Inline, Reference, Release
from reference.parsing.document import Field, ManifestError
from reference.parsing.roots import embedded_yaml, value_field, yaml_fields

_NAME: Final = re.compile(r"""\bname["']?: *["']?([\w.-]+)""")


class Repository:
    """The values files, charts and ConfigMaps of an input."""

    def __init__(self, contents: Contents) -> None:
        self._contents = contents
        self.files: dict[str, list[Field]] = {}
        """The documents that may be values, by file."""
        self.referred: set[str] = set()
        """The files that a release takes values from."""
        self.charts: dict[str, dict[str, ValuePath]] = {}
        """For each folder with a Chart.yaml, where the values of that chart and of each dependency are."""

    def add_skipped(self, file: str, data: bytes) -> None:
        """Note what a Chart.yaml or a kustomization says about other files."""
        text = data.decode(errors="replace")
        self._contents.config_files.ambiguous_config_maps.update(_NAME.findall(text.partition("configMapGenerator")[2]))
        if PurePath(file).name != "Chart.yaml":
            return
        with contextlib.suppress(ManifestError):  # the chart then counts as missing
            for root in yaml_fields(text, file):
                prefixes: dict[str, ValuePath] = {text_at(root, "name"): ()}
                for dependency in root.list_of("dependencies"):
                    name = text_at(dependency, "name")
                    prefixes[name] = (text_at(dependency, "alias") or name,)
                self.charts[str(PurePath(file).parent)] = prefixes

    def prefix_in(self, folder: str | None, chart: Chart) -> ValuePath | None:
        """Return where the chart in a folder has the scheduler's values, if its Chart.yaml says so."""
        return self.charts.get(folder or "", {}).get(chart.system.value)

    def prefix_of(self, release: Release) -> ValuePath | None:
        """Return where a release has the scheduler's values. None if its chart is in Git, but not in the input."""
        if release.folder is None:
            return (release.chart.system.value,) if release.is_wrapper else ()
        return self.prefix_in(_located(release.folder, self.charts, release), release.chart)

    def wrappers(self, chart: Chart, release: Field) -> dict[str, Chart]:
        """Return each path by which a release could name a folder whose Chart.yaml has this chart."""
        roots = PurePath(os.path.realpath(release.document.file)).parents
        folders = (PurePath(os.path.realpath(name)) for name in self.charts if self.prefix_in(name, chart) is not None)
        return {
            str(folder.relative_to(root)): chart for folder in folders for root in roots if folder.is_relative_to(root)
        }

    def has_manifests_of(self, release: Release) -> bool:
        """Return whether its folder is in the input, and is no chart."""
        if release.folder is None or _located(release.folder, self.charts, release):
            return False
        folders = {str(PurePath(root.document.file).parent) for root in self._contents.documents}
        return bool(_located(release.folder, folders, release))

    def has_values_of_its_chart(self, release: Release) -> bool:
        """Return whether a ConfigMap of the release, or the path of a single value, shows the scheduler's chart."""
        for layer in release.layers:
            text = self._in_config_map(layer, release) if isinstance(layer, Reference) else layer.content
            with contextlib.suppress(ManifestError):  # a mistake in the values of another program
                if layer.target:
                    documents = [_nested(layer.target, text.value if text else "unknown")]
                else:
                    documents = embedded_yaml(text) if text and isinstance(layer, Reference) else []
                if any(chart_of_values(document) is release.chart for document in documents):
                    return True
        return False

    def content_of(self, wanted: Reference, release: Release) -> Inline | None:
        """Return the values that a reference stands for, if the input has them."""
        if wanted.name not in self._contents.config_files.ambiguous_config_maps and (
            text := self._in_config_map(wanted, release)
        ):
            if wanted.target:
                return Inline(text, wanted.target)
            return Inline(next(iter(embedded_yaml(text)), value_field({})))
        if wanted.target:
            return None
        file = _located(wanted.file, self.files, release) if wanted.is_in_git else None
        file = file or self._named_file(wanted, release)
        if file is None:
            return None
        self.referred.add(file)
        return Inline(self.files[file][0])

    def _in_config_map(self, wanted: Reference, release: Release) -> Field | None:
        """kustomize often sets the namespace, so a manifest that has none is in that of the release."""
        if wanted.kind != "ConfigMap":
            return None
        own = namespace_of(section(release.source, "metadata"))
        for namespace in (own, "default"):
            found = self._contents.index.find(CORE, "ConfigMap", wanted.name, namespace)
            if found and text_at(found.metadata, "namespace") in ("", own):
                return at(found.field, "data", wanted.file)
        return None

    def _named_file(self, wanted: Reference, release: Release) -> str | None:
        """A file that the user names stands for the only reference that has its name."""
        name = PurePath(wanted.file).name
        references = [layer for layer in release.layers if isinstance(layer, Reference)]
        is_only = sum(PurePath(reference.file).name == name for reference in references) == 1
        files = [file for file in self._contents.named_files & self.files.keys() if PurePath(file).name == name]
        return files[0] if is_only and len(files) == 1 else None


def _nested(path: ValuePath, value: object) -> Field:
    for key in reversed(path):
        value = {key: value}
    return value_field(value)


def _located(path: str, candidates: Iterable[str], release: Release) -> str | None:
    """Return the one candidate that has this path from the root of the release's repository.

    That root is one of the folders above the release. For repo/apps/release.yaml, the path prod/values.yaml can be
    repo/prod/values.yaml, but not repo/grafana/prod/values.yaml.
    """
    roots = PurePath(os.path.realpath(release.source.document.file)).parents
    places = {os.path.realpath(root.joinpath(path.lstrip("/"))) for root in roots}
    found = [candidate for candidate in candidates if os.path.realpath(candidate) in places]
    return found[0] if len(found) == 1 else None

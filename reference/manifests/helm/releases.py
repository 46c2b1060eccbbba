"""The releases of a scheduler's chart that Flux or Argo CD installs, each with the sources of its values."""

import posixpath
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Final

from reference.manifests.core.templates import at, section, text_at
from reference.manifests.helm.charts import Chart, ValuePath, chart_named, chart_of_values, value_at
from reference.parsing.document import Field, ManifestError
from reference.parsing.roots import embedded_yaml, value_field

_UPSTREAM: Final = re.compile(
    r"github\.com[:/](apache/yunikorn-release|volcano-sh/volcano|kubernetes-sigs/kueue)(\.git)?/?$"
)
"""A chart in one of these repositories is the same as the packaged one."""
_FLUX: Final = ("helm.toolkit.fluxcd.io", "HelmRelease")
_APPLICATION: Final = ("argoproj.io", "Application")
_APPLICATION_SET: Final = ("argoproj.io", "ApplicationSet")
RELEASE_KINDS: Final = (_FLUX, _APPLICATION, _APPLICATION_SET)
_DEFAULT_FILE: Final = "values.yaml"


@dataclass(frozen=True, slots=True)
class Inline:
    """Values that we can read. With a ``target``, ``content`` is the single value at that path."""

    content: Field
    target: ValuePath = ()


@dataclass(frozen=True, slots=True)
class Reference:
    """Values in a ``file``, or under that key of the ConfigMap or Secret ``name``."""

    file: str
    target: ValuePath = ()
    kind: str = ""
    name: str = ""
    is_in_git: bool = False
    """Whether ``file`` is a path from the root of a repository, and not a part of a packaged chart."""

    def __str__(self) -> str:
        return f"{self.file} of {self.kind} {self.name}" if self.kind else self.file


@dataclass(frozen=True, slots=True)
class Release:
    """One installation of a chart. Of its ``layers`` of values, a later one overrides an earlier one."""

    chart: Chart
    source: Field
    title: str
    """The kind and name of its object."""
    version: str
    """The version of the chart. Empty if it is in a repository or a chart of the user's own."""
    layers: tuple[Inline | Reference, ...]
    folder: str | None = None
    """The path of the chart in Git. None for a packaged chart."""
    is_wrapper: bool = False
    """Whether a packaged chart has another name than the scheduler's, which is then its dependency."""
    is_patched: bool = False
    """Whether a post-renderer may change a ConfigMap."""


def scheduler_releases(
    obj: Field, group: str, kind: str, wrappers: Mapping[str, Chart] | None = None, assumed: Chart | None = None
) -> list[Release]:
    """Return the schedulers that an object installs. Raises ManifestError if the values of one cannot be read.

    ``wrappers`` has the paths in Git of the charts that depend on a scheduler's. Any other counts as ``assumed``.
    """
    if (group, kind) not in RELEASE_KINDS:
        return []
    try:
        title = f"{kind} {text_at(obj, 'metadata', 'name')}"
        if (group, kind) == _FLUX:
            return list(_of_flux(obj, title, wrappers or {}, assumed))
        spec = section(obj, "spec") if (group, kind) == _APPLICATION else section(obj, "spec", "template", "spec")
        sources = spec.list_of("sources") or [section(spec, "source")]
        return [release for source in sources for release in _of_argo(obj, title, source, wrappers or {}, assumed)]
    except ManifestError:
        if _names_a_chart(obj.value):
            raise
        return []  # a mistake in the release of another program does not concern us


def _names_a_chart(value: object) -> bool:
    if isinstance(value, dict):
        names = (value.get(key) for key in ("chart", "path"))
        is_named = any(isinstance(name, str) and chart_named(name) for name in names)
        return is_named or any(map(_names_a_chart, value.values()))
    return isinstance(value, list) and any(map(_names_a_chart, value))


def _of_flux(obj: Field, title: str, wrappers: Mapping[str, Chart], assumed: Chart | None) -> Iterator[Release]:
    """Flux merges the chart's own files, then ``valuesFrom`` in order, and then ``values``."""
    spec = section(obj, "spec")
    template = section(spec, "chart", "spec")
    name = text_at(template, "chart") or text_at(spec, "chartRef", "name")
    values = section(spec, "values")
    chart = chart_named(name) or chart_of_values(values) or wrappers.get(posixpath.normpath(name))
    if chart is None and spec.get("chartRef"):  # that names a source, which may be called anything
        chart = chart_named(text_at(spec, "releaseName") or text_at(obj, "metadata", "name"))
    if (chart := chart or assumed) is None:
        return
    files = [file.string() for file in template.list_of("valuesFiles")]
    is_in_repository = text_at(template, "sourceRef", "kind") in ("GitRepository", "Bucket")
    if is_in_repository and not files:
        files = [f"{name.rstrip('/')}/{_DEFAULT_FILE}"]
    references = [
        Reference(
            text_at(entry, "valuesKey") or _DEFAULT_FILE,
            _path(text_at(entry, "targetPath")),
            kind=text_at(entry, "kind"),
            name=text_at(entry, "name"),
        )
        for entry in spec.list_of("valuesFrom")
    ]
    # Whether a single value overrides the inline one depends on the release of Flux, and on the other sources.
    contested = (reference for reference in references if reference.target and value_at(values, reference.target))
    layers: tuple[Inline | Reference, ...] = (
        *(Reference(file, is_in_git=is_in_repository) for file in files),
        *references,
        Inline(values),
        *(Reference(f"either its values or {reference}", reference.target) for reference in contested),
    )
    version = _version(at(template, "version")) if chart_named(name) and not is_in_repository else ""
    folder = name if is_in_repository else None
    is_wrapper = not (chart_named(name) or spec.get("chartRef"))
    is_patched = "ConfigMap" in str(spec.peek("postRenderers"))
    yield Release(chart, obj, title, version, layers, folder, is_wrapper, is_patched)


def _of_argo(
    obj: Field, title: str, source: Field, wrappers: Mapping[str, Chart], assumed: Chart | None
) -> Iterator[Release]:
    """Argo CD merges the chart's own file, then ``valueFiles``, then the inline values, and then the parameters."""
    helm = section(source, "helm")
    folder = text_at(source, "path").strip("/.")
    is_packaged = bool(text_at(source, "chart")) or text_at(source, "repoURL").startswith("oci://")
    if not (is_packaged or text_at(source, "path")):  # it only provides files for another source
        return
    is_packaged = is_packaged or bool(chart_named(folder) and _UPSTREAM.search(text_at(source, "repoURL")))
    names = [text_at(source, "chart") or folder or text_at(source, "repoURL")]
    if not is_packaged:  # as in infra/yunikorn/overlays/prod
        names += [*folder.split("/"), text_at(obj, "metadata", "name")]
    named = next(filter(None, map(chart_named, names)), None)
    try:
        inline: Inline | Reference = _inline_values(helm)
    except ManifestError:
        if "{{" not in str(helm.peek("values")):
            raise
        inline = Reference("the values that it renders")
    chart = named or (chart_of_values(inline.content) if isinstance(inline, Inline) else None)
    if chart is None and not is_packaged:
        chart = wrappers.get(posixpath.normpath(folder))
    if (chart := chart or assumed) is None:
        return
    files = [file.string() for file in helm.list_of("valueFiles")]
    if not is_packaged:
        files.insert(0, _DEFAULT_FILE)
    in_git = None if is_packaged else folder
    layers: tuple[Inline | Reference, ...] = (
        *(_value_file(file, in_git) for file in files),
        inline,
        *map(_parameter, helm.list_of("parameters")),
        *(Reference(text_at(entry, "path"), _path(text_at(entry, "name"))) for entry in helm.list_of("fileParameters")),
    )
    version = _version(at(source, "targetRevision")) if named and is_packaged else ""
    yield Release(chart, obj, title, version, layers, in_git, is_wrapper=not named)


def _value_file(file: str, folder: str | None) -> Reference:
    """A file is relative to the chart, unless it begins with / for the root, or with $ for that of another source."""
    if file.startswith("$"):
        return Reference(file.partition("/")[2], is_in_git=True)
    return Reference(file) if folder is None else Reference(posixpath.join(folder, file), is_in_git=True)


def _parameter(entry: Field) -> Inline:
    return Inline(entry.get("value") or value_field(""), _path(text_at(entry, "name")))


def _inline_values(helm: Field) -> Inline:
    """Argo CD ignores ``values`` beside ``valuesObject``."""
    text = None if helm.get("valuesObject") else helm.get("values")
    documents = embedded_yaml(text) if text else []
    return Inline(documents[0] if documents else section(helm, "valuesObject"))


def _version(stated: Field | None) -> str:
    return str(stated.value) if stated else ""


def _path(dotted: str) -> ValuePath:
    """Split a path as in ``helm --set``, where a backslash keeps a dot in its key."""
    return tuple(key.replace("\\.", ".") for key in re.split(r"(?<!\\)\.", dotted)) if dotted else ()

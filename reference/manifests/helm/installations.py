"""Chooses the Helm values that configure each scheduler, and adds what they hold to the contents of an input.

In order of precedence, the configuration comes from:

1. A values file that the user names. Like any file of theirs, it is a change to the cluster.
2. The scheduler's own ConfigMap or configuration file.
3. A release of Flux or Argo CD, with the values that it refers to.
4. A values file in a directory.

A repository may have values for several clusters. If they differ, we do not guess which is meant.
"""

import itertools
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import PurePath
from typing import Final

from reference.errors import sample
from reference.manifests.assembly.queue_system import System
from reference.manifests.contents import Contents
from reference.manifests.core.objects import CORE, Object
from reference.manifests.core.release_table import KUEUE_READS_STRUCTURED_OVERRIDES
from reference.manifests.core.releases import Version, version_of
from reference.manifests.helm.charts import (
    ADMISSION_SETTINGS,
    ADMISSION_SWITCHES,
    CHARTS,
    DEFAULT_VOLCANO_FILE,
    FEATURE_GATES,
    KUEUE_CONFIGURATION,
    KUEUE_MODE,
    NAMESPACE_FILTERS,
    SHIM_SETTINGS,
    STRUCTURED_OVERRIDES,
    VOLCANO_FILE,
    Chart,
    ValuePath,
    chart_of_values,
    clears,
    value_at,
)
from reference.manifests.helm.releases import RELEASE_KINDS, Inline, Reference, Release, scheduler_releases
from reference.manifests.helm.repository import Repository
from reference.manifests.helm.structured_overrides import nested_override, overridden_configuration
from reference.manifests.kueue.system import KUEUE
from reference.manifests.volcano.system import VOLCANO
from reference.manifests.yunikorn.queue_source import CONFIG_MAPS, KEY
from reference.parsing.document import Field
from reference.parsing.gitops import Unrendered
from reference.parsing.roots import embedded_yaml, value_field

_PLACEHOLDER: Final = re.compile(r"^[^#\n]*(\{\{|\$\{)", re.MULTILINE)
_EXACT_VERSION: Final = re.compile(r"(?:scheduler-)?(v?[0-9]+\.[0-9]+\.[0-9]+)")
"""Flux and Argo CD also accept a range, which names no release."""
_PATCHED_VALUES: Final = re.compile(rb"valuesFrom|values?Files|[aA]dmissionController|featureGates")
"""In a patch, these change where the values come from, or a setting outside the scheduler's configuration."""


@dataclass(frozen=True, slots=True)
class _Values:
    """The values of one installation, from a release or from a file alone."""

    chart: Chart
    source: Field
    title: str
    layers: tuple[Inline | Reference, ...]
    """A reference that is left is one that the input does not resolve."""
    version: str = ""
    doubt: str = ""
    """Why the layers may not be what the scheduler gets."""

    def under(self, prefix: ValuePath) -> _Values:
        """Return the values of the scheduler's chart, which a wrapper has under ``prefix``."""
        layers: list[Inline | Reference] = []
        for layer in self.layers:
            if isinstance(layer, Inline) and not layer.target:
                layers.append(Inline(value_at(layer.content, prefix) or value_field({})))
            elif not layer.target or layer.target[: len(prefix)] == prefix:
                layers.append(replace(layer, target=layer.target[len(prefix) :]))
        return replace(self, layers=tuple(layers))

    def as_read(self, prefix: ValuePath) -> _Values:
        """Like ``under``, with a doubt for a value at another level: it is ignored, or we misjudge the chart."""
        paths = (*self.chart.configuration, *self.chart.other_settings)
        levels = (level for level in ((), (self.chart.system.value,)) if level != prefix)
        for path in [(*prefix, KEY), *((*level, *path) for level in levels for path in paths)]:
            if self.known(path):
                doubt = f"{self.title} sets {'.'.join(path)}, where {self.chart.title}'s chart does not read it"
                return replace(self.under(prefix), doubt=doubt)
        return self.under(prefix)

    def settings(self, path: ValuePath) -> Iterator[Field | Reference]:
        """Yield what each layer sets or may set at a path, the strongest first."""
        for layer in reversed(self.layers):
            target = layer.target
            if path[: len(target)] != target:
                continue
            if isinstance(layer, Reference):
                yield layer
                continue
            if clears(layer.content, path[len(target) :]):
                return
            if found := value_at(layer.content, path[len(target) :]):
                yield found

    def known(self, path: ValuePath) -> list[Field]:
        """Return what the layers in the input set at a path, the strongest first."""
        return [setting for setting in self.settings(path) if isinstance(setting, Field)]

    @property
    def configuration(self) -> Field | Reference | None:
        """The text of the configuration, or the values that may hold it. None is the chart's default."""
        if self.chart.system is System.KUEUE and not KUEUE_READS_STRUCTURED_OVERRIDES.is_ahead_of(self.chart_release):
            return self._kueue_configuration()
        paths = (path for path in self.chart.configuration if path != STRUCTURED_OVERRIDES)
        stated = next((setting for path in paths for setting in self.settings(path)), None)
        file = next((str(file.value) for file in self.known(VOLCANO_FILE)), DEFAULT_VOLCANO_FILE)
        return stated or (None if file == DEFAULT_VOLCANO_FILE else Reference(file))

    @property
    def chart_release(self) -> Version:
        """The version of the chart. It is empty for a range, or for a file of values alone."""
        return version_of(self.version) if _EXACT_VERSION.fullmatch(self.version) else ()

    def _kueue_configuration(self) -> Field | Reference | None:
        """Return the text as for any chart, or else the mapping that the structured overrides result in."""
        mode = next((setting.value for setting in self.known(KUEUE_MODE)), "")
        if mode != "structured" and (text := next(self.settings(KUEUE_CONFIGURATION), None)):
            return text
        if mode == "yaml":
            return None
        overrides: list[Field] = []  # the weakest first
        depth = len(STRUCTURED_OVERRIDES)
        for layer in self.layers:
            if layer.target[:depth] != STRUCTURED_OVERRIDES[: len(layer.target)]:
                continue
            if isinstance(layer, Reference):
                return layer
            if len(layer.target) > depth:
                overrides.append(nested_override(layer.content, layer.target[depth:]))
            elif clears(layer.content, STRUCTURED_OVERRIDES[len(layer.target) :]):
                overrides.clear()
            elif found := value_at(layer.content, STRUCTURED_OVERRIDES[len(layer.target) :]):
                overrides.append(found)
        return overridden_configuration(overrides, self.chart_release) if overrides else None

    @property
    def identity(self) -> str:
        """Equal for two installations that schedule alike."""
        others = [[setting.value for setting in self.known(path)] for path in self.chart.other_settings]
        text = self.configuration
        return str((text.value if isinstance(text, Field) else text, others, self.doubt))

    @property
    def may_limit_admission(self) -> bool:
        """Whether some layer may decide which pods reach YuniKorn."""
        return any(next(self.settings(path), None) for path in ADMISSION_SETTINGS)

    def feature_gates(self) -> dict[str, bool]:
        """Return Kueue's gates. Helm does not merge lists, but a single value can change or add an entry."""
        listed = [gate for gates in self.known(FEATURE_GATES)[:1] for gate in gates.elements()]
        parent, key = FEATURE_GATES
        gates = {}
        for position in itertools.count():
            entry = (parent, f"{key}[{position}]")
            names, switches = self.known((*entry, "name")), self.known((*entry, "enabled"))
            if position < len(listed):
                names.append(listed[position].need("name", "the name of a gate"))
                switches += filter(None, [listed[position].get("enabled")])
            if not names:
                break
            gates[names[0].string()] = bool(switches) and _is_on(switches[0])
        return gates


class Installations:
    """Collects the Helm values of an input."""

    def __init__(self, contents: Contents) -> None:
        self._contents = contents
        self._releases: list[Release] = []
        self._other_releases: list[tuple[Field, str, str]] = []
        """With their API group and kind. A later Chart.yaml or ConfigMap may show that they install a scheduler."""
        self.repository = Repository(contents)
        self.unrendered: dict[System, str] = {}
        """For each scheduler that a skipped patch or template configures, a sentence about that."""

    def continue_from(self, earlier: Installations) -> None:
        """Keep what the skipped files of an earlier version of the input have shown."""
        self.unrendered |= earlier.unrendered
        self.repository.charts |= earlier.repository.charts

    def add_release(self, obj: Field, group: str, kind: str) -> bool:
        """Add an object of Flux or Argo CD. Return False if it installs no scheduler."""
        found = scheduler_releases(obj, group, kind)
        if not found and (group, kind) in RELEASE_KINDS:
            self._other_releases.append((obj, group, kind))
        self._releases += found
        return bool(found)

    def resolve_wrappers(self) -> list[tuple[Field, str]]:
        """Call this once all files are read. Return the releases that install no scheduler, each with its kind."""
        unrelated = []
        for obj, group, kind in self._other_releases:
            wrappers = (self.repository.wrappers(chart, obj) for chart in CHARTS)
            found = [release for paths in wrappers if paths for release in scheduler_releases(obj, group, kind, paths)]
            if not found:
                guesses = (guess for chart in CHARTS for guess in scheduler_releases(obj, group, kind, assumed=chart))
                found = list(filter(self.repository.has_values_of_its_chart, guesses))
            self._releases += found
            if not found:
                unrelated.append((obj, kind))
        return unrelated

    def add_values(self, root: Field) -> bool:
        """Add a document that is no object. Return False if nothing shows that it is the values of a scheduler."""
        if not isinstance(root.value, dict) or "kind" in root.value:
            return False
        self.repository.files.setdefault(root.document.file, []).append(root)
        layers = (layer for release in self._releases for layer in release.layers)
        wanted = {PurePath(layer.file).name for layer in layers if isinstance(layer, Reference) and not layer.target}
        return bool(chart_of_values(root)) or PurePath(root.document.file).name in wanted

    def add_unrendered(self, file: str, data: bytes, command: str) -> None:
        """Note a file that is skipped, because it may set another configuration than those that we read."""
        self.repository.add_skipped(file, data)
        patches_values = command == Unrendered.PATCH.command and _PATCHED_VALUES.search(data)
        for chart in CHARTS:
            if chart.in_text.search(data) or (patches_values and chart.system.value in f"{file} {data!r}"):
                wanted = f"the output of `{command}`" if command else "it with its variables filled in"
                self.unrendered.setdefault(chart.system, f"{file} configures {chart.title}: pass {wanted}")

    def finish(self) -> None:
        """Apply the values, once all files are read. Raises ManifestError."""
        repository = self.repository
        # Beside a chart, a folder of manifests only adds objects such as queues, and we have read those.
        of_charts = [release for release in self._releases if not repository.has_manifests_of(release)]
        installed = {release.chart.system for release in of_charts}
        of_folders = [release for release in self._releases if release.chart.system not in installed]
        releases = [self._resolved(release) for release in (*of_charts, *of_folders)]
        files = [
            self._of_file(chart, root)
            for file, roots in repository.files.items()
            for root in roots
            if file not in repository.referred and (chart := chart_of_values(root))
        ]
        for chart in CHARTS:
            self._install(
                chart,
                [values for values in releases if values.chart is chart],
                [values for values in files if values.chart is chart],
            )

    # The sources of a release's values

    def _resolved(self, release: Release) -> _Values:
        values = _Values(release.chart, release.source, release.title, (), release.version)
        prefix = self.repository.prefix_of(release)
        if prefix is None:
            if not self.repository.has_manifests_of(release):
                self._doubt_admission(release.chart, release.title, f"{release.folder}/", "pass that folder")
            return replace(values, doubt=f"{release.title} may configure {release.chart.title} in {release.folder}/")
        layers = tuple(
            self.repository.content_of(layer, release) or layer if isinstance(layer, Reference) else layer
            for layer in release.layers
        )
        doubt = f"the postRenderers of {release.title} may change its configuration" if release.is_patched else ""
        return replace(values, layers=layers, doubt=doubt).as_read(prefix)

    def _of_file(self, chart: Chart, root: Field) -> _Values:
        """Without a Chart.yaml beside it, only the file itself shows whether it is for a wrapper."""
        file = root.document.file
        values = _Values(chart, root, file, (Inline(root),))
        if (prefix := self.repository.prefix_in(str(PurePath(file).parent), chart)) is not None:
            return values.as_read(prefix)
        return values if chart.values_in(root) is root else values.as_read((chart.system.value,))

    # The choice among installations

    def _install(self, chart: Chart, releases: Sequence[_Values], files: Sequence[_Values]) -> None:
        named = [values for values in files if self._is_named(values.source)]
        changes = [values for values in named if values.configuration or values.doubt]
        loose = [values for values in files if not self._is_named(values.source)]
        configuring = [values for values in loose if values.configuration or values.doubt]
        if any(values.configuration or values.doubt for values in releases):
            installed = [values for values in releases if self._is_named(values.source)] or list(releases)
        else:
            installed = [*releases, *configuring] or loose
        chosen = changes or installed or named
        for values in (*releases, *files):
            if values.configuration and all(values is not other for other in chosen):
                self._skip(values, f"{chosen[0].title} counts instead")
        do_differ = len({values.identity for values in installed}) > 1
        if do_differ and not named and any(values.may_limit_admission for values in installed):
            places = sample([values.source.location for values in installed])
            self._doubt_admission(chart, places, "different ways", "pass only one of them")
        if stack := named if do_differ else [*installed[:1], *named]:
            layers = tuple(layer for values in stack for layer in values.layers)
            self._add_other_settings(replace(stack[0], layers=layers))
        if changes:  # two of them are treated like two files of the configuration itself
            for values in changes:
                self._configure(values)
        elif do_differ:
            places = sample([values.source.location for values in chosen])
            self._set_unknown(chart, f"{places} configure {chart.title} in different ways: pass only one of them")
        elif chosen:
            self._configure(chosen[0])
        elif chart.system in self.unrendered:
            self._set_unknown(chart, self.unrendered[chart.system])

    def _configure(self, values: _Values) -> None:
        chart, text, contents = values.chart, values.configuration, self._contents
        is_change = isinstance(text, Field) and self._is_named(text) and text.document.file in self.repository.files
        if self._has_own_configuration(chart) and not is_change:
            if text:
                self._skip(values, f"the input has {chart.title}'s own configuration")
        elif chart.system in self.unrendered and not is_change:
            self._set_unknown(chart, self.unrendered[chart.system])
        elif values.doubt:
            self._set_unknown(chart, f"{values.doubt}: pass the rendered ConfigMap")
        elif isinstance(text, Reference):
            doubt = f"{values.title} may configure {chart.title} in {text}"
            self._set_unknown(chart, f"{doubt}: name that file, or pass the rendered ConfigMap")
        elif text is None:
            path = ".".join(chart.configuration[0])
            contents.diagnostics.add(values.source, f"these values of {chart.title}'s chart do not set {path}")
            if chart.system is System.KUEUE:
                contents.config_files.is_kueue_stock = True
        elif isinstance(text.value, dict) and chart.system is System.KUEUE:
            contents.config_files.of_schedulers.append(text)
            # Without a version, these values at least show that the chart is not older than they are.
            contents.index.installed_tags.setdefault(chart.system.value, KUEUE_READS_STRUCTURED_OVERRIDES.first)
        elif _PLACEHOLDER.search(text.string()):
            self._set_unknown(chart, f"{text.location} is a template: pass the ConfigMap that it becomes")
        elif chart.system is System.YUNIKORN:
            contents.config_files.queue_files += embedded_yaml(text)
        else:
            contents.config_files.of_schedulers += embedded_yaml(text)

    def _add_other_settings(self, values: _Values) -> None:
        """Add the release, and the settings that the chart keeps outside the scheduler's configuration."""
        system, index = values.chart.system, self._contents.index
        tag = next((str(tag.value) for path in values.chart.tags for tag in values.known(path)), values.version)
        if exact := _EXACT_VERSION.fullmatch(tag):
            index.installed_tags[system.value] = exact[1]
        if system is System.KUEUE and (gates := values.feature_gates()):
            self._contents.config_files.kueue_gates = gates
        if system is System.YUNIKORN:
            self._add_shim_settings(values)
            self._add_admission_controller(values)

    def _add_shim_settings(self, values: _Values) -> None:
        index = self._contents.index
        keys = {key for layer in values.known(SHIM_SETTINGS) for key in layer.mapping()}
        keys.update(layer.target[-1] for layer in values.layers if layer.target[:-1] == SHIM_SETTINGS)
        paths = [*NAMESPACE_FILTERS.items(), *((key, (*SHIM_SETTINGS, key)) for key in sorted(keys - {KEY}))]
        data = {key: _as_text(setting) for key, path in paths for setting in values.known(path)[:1]}
        if data and all(other.name != CONFIG_MAPS[0] for other in index.of(CORE, "ConfigMap")):
            config_map = value_field({"metadata": {"name": CONFIG_MAPS[0]}, "data": data})
            index.add(Object(config_map, "ConfigMap", CORE, -1))

    def _add_admission_controller(self, values: _Values) -> None:
        switches = [next(values.settings(path), None) for path in ADMISSION_SWITCHES]
        filters = [next(values.settings((*SHIM_SETTINGS, key)), None) for key in NAMESPACE_FILTERS]
        if any(isinstance(switch, Field) and _as_text(switch) in ("false", "0") for switch in switches):
            self._contents.index.has_admission_controller = False
        elif missing := [setting for setting in (*switches, *filters) if isinstance(setting, Reference)]:
            self._doubt_admission(values.chart, values.title, str(missing[0]), "name that file")

    def _doubt_admission(self, chart: Chart, title: str, where: str, remedy: str) -> None:
        if chart.system is System.YUNIKORN:
            self._contents.config_files.unknown_admission = (
                f"{title} may limit which pods reach YuniKorn in {where}: {remedy}, "
                "or give the pods schedulerName: yunikorn"
            )

    def _has_own_configuration(self, chart: Chart) -> bool:
        if chart.system is System.YUNIKORN:  # a state dump has queues, but not the rest of queues.yaml
            return bool(self._contents.config_files.queue_files or self._contents.config_files.queue_config_maps)
        return (VOLCANO if chart.system is System.VOLCANO else KUEUE).is_configured(self._contents)

    def _is_named(self, field: Field) -> bool:
        return field.document.file in self._contents.named_files

    def _skip(self, values: _Values, why: str) -> None:
        self._contents.diagnostics.add(values.source, f"skipping these values of {values.chart.title}'s chart: {why}")

    def _set_unknown(self, chart: Chart, why: str) -> None:
        self._contents.config_files.unknown[chart.system.value] = why


def _is_on(switch: Field) -> bool:
    """The value of a parameter is always text."""
    return switch.value == "true" if switch.value in ("true", "false") else switch.boolean()


def _as_text(value: Field) -> str:
    """The chart quotes every value, so that YAML's true becomes "true"."""
    return str(value.value).lower() if isinstance(value.value, bool) else str(value.value)

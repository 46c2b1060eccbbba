"""The Helm charts of the schedulers, and the values that matter to scheduling."""

import re
from collections.abc import Callable
from dataclasses import dataclass
from typing import Final

from reference.manifests.assembly.queue_system import System
from reference.manifests.kueue.configuration import CONFIGURATION_GROUP
from reference.manifests.volcano.configuration import OVERRIDE, volcano_values
from reference.manifests.yunikorn.queue_source import KEY
from reference.parsing.document import Field

ValuePath = tuple[str, ...]

SHIM_SETTINGS: Final = ("yunikornDefaults",)
"""The data of the ConfigMap yunikorn-defaults."""
ADMISSION_SWITCHES: Final = (("embedAdmissionController",), ("admissionController", "replicaCount"))
"""If one of them is false or 0, nothing hands pods to YuniKorn."""
NAMESPACE_FILTERS: Final = {
    f"admissionController.filtering.{key}": ("admissionController", key)
    for key in ("processNamespaces", "bypassNamespaces")
}
"""The deprecated values that the chart copies into yunikorn-defaults, unless that has the setting."""
ADMISSION_SETTINGS: Final = (
    *ADMISSION_SWITCHES,
    *NAMESPACE_FILTERS.values(),
    *((*SHIM_SETTINGS, key) for key in NAMESPACE_FILTERS),
)
FEATURE_GATES: Final = ("controllerManager", "featureGates")
VOLCANO_FILE: Final = ("basic", "scheduler_config_file")
"""The file of Volcano's chart that has the configuration, unless the values have its text."""
DEFAULT_VOLCANO_FILE: Final = "config/volcano-scheduler.conf"
KUEUE_CONFIGURATION: Final = ("managerConfig", "controllerManagerConfigYaml")
STRUCTURED_OVERRIDES: Final = ("managerConfig", "structuredOverrides")
"""Kueue's chart merges this mapping into its default configuration, unless the values have the text of one."""
KUEUE_MODE: Final = ("managerConfig", "mode")
"""With ``yaml`` or ``structured``, the chart reads only that of the two values."""
_KUEUE_IMAGE: Final = ("controllerManager", "manager", "image")


@dataclass(frozen=True, slots=True)
class Chart:
    """The chart of one scheduler. Its name is the value of ``system``."""

    system: System
    title: str
    configuration: tuple[ValuePath, ...]
    """The values that can hold the configuration. The first that is set counts."""
    tags: tuple[ValuePath, ...]
    """The values with the tag of the scheduler's image. The first that is set counts."""
    is_values: Callable[[Field], bool]
    """Whether a mapping has keys that only this chart has."""
    in_text: re.Pattern[bytes]
    """Finds the configuration in a file that cannot be parsed or is only a patch."""
    other_settings: tuple[ValuePath, ...] = ()
    """The other values that change what is scheduled."""

    def values_in(self, root: Field) -> Field:
        """Return the values of this chart. As a dependency of another chart, it has them under its name."""
        nested = value_at(root, (self.system.value,))
        return nested if nested and isinstance(nested.value, dict) else root


def value_at(values: Field, path: ValuePath) -> Field | None:
    """Return a value if it is set. Values have no schema, so a step that is no mapping is not an error."""
    found: Field | None = values
    for key in path:
        found = found.get(key) if found and isinstance(found.value, dict) else None
    return found if found and found.value != "" else None


def clears(values: Field, path: ValuePath) -> bool:
    """Return whether these values take back what weaker ones set at a path, with null or an empty text."""
    found = values.value
    for key in path:
        if not isinstance(found, dict) or key not in found:
            return False
        found = found[key]
    return found in (None, "")


def _text_at(values: Field, path: ValuePath) -> str:
    found = value_at(values, path)
    return found.value if found and isinstance(found.value, str) else ""


def _is_of_yunikorn(values: Field) -> bool:
    has_own_key = not values.mapping().keys().isdisjoint((*SHIM_SETTINGS, KEY, "embedAdmissionController"))
    has_own_key = has_own_key or any(value_at(values, path) for path in NAMESPACE_FILTERS.values())
    return has_own_key or all(key in _text_at(values, ("configuration",)) for key in ("partitions:", "queues:"))


def _is_of_kueue(values: Field) -> bool:
    """The charts of JobSet and LeaderWorkerSet have the same layout, so the keys are not enough."""
    return (
        CONFIGURATION_GROUP in _text_at(values, KUEUE_CONFIGURATION)
        or value_at(values, STRUCTURED_OVERRIDES) is not None
        or _text_at(values, (*_KUEUE_IMAGE, "repository")).endswith("/kueue")
        or not values.mapping().keys().isdisjoint(("enableKueueViz", "enableVisibilityAPF", "kueueViz"))
    )


CHARTS: Final = (
    Chart(
        System.YUNIKORN,
        "YuniKorn",
        # The second is the data of a ConfigMap on its own, and the third is the chart's deprecated key.
        configuration=((*SHIM_SETTINGS, KEY), (KEY,), ("configuration",)),
        tags=(("image", "tag"),),
        is_values=_is_of_yunikorn,
        in_text=re.compile(rb"queues\.yaml\b[^\0]{0,500}?\bpartitions:"),
        other_settings=(SHIM_SETTINGS, *ADMISSION_SETTINGS),
    ),
    Chart(
        System.VOLCANO,
        "Volcano",
        configuration=(("custom", OVERRIDE),),
        tags=(("basic", "scheduler_image_tag_version"), ("basic", "image_tag_version")),
        is_values=lambda values: volcano_values(values) is not None,
        in_text=re.compile(rb"""(?m)^[^#\n{]*\bscheduler_config_override(: *[|>"']|\s+value:)"""),
    ),
    Chart(
        System.KUEUE,
        "Kueue",
        configuration=(KUEUE_CONFIGURATION, STRUCTURED_OVERRIDES),
        tags=((*_KUEUE_IMAGE, "tag"),),
        is_values=_is_of_kueue,
        in_text=re.compile(rb"controllerManagerConfigYaml\b[^\0]{0,500}?config\.kueue\.|\bstructuredOverrides\b"),
        other_settings=(FEATURE_GATES,),
    ),
)


def chart_of_values(root: Field) -> Chart | None:
    """Return the chart that a document has values for, if it shows that."""
    if not isinstance(root.value, dict) or "kind" in root.value:
        return None
    for chart in CHARTS:
        values = chart.values_in(root)
        is_configured = values is not root and any(value_at(values, path) for path in chart.configuration)
        if chart.is_values(values) or is_configured:
            return chart
    return None


def chart_named(name: str) -> Chart | None:
    """Return the chart with this name, which may be the end of a path or a URL."""
    last = name.rstrip("/").rpartition("/")[2]
    return next((chart for chart in CHARTS if last.removesuffix("-chart") == chart.system.value), None)

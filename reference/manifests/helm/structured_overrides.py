"""Builds Kueue's Configuration from ``managerConfig.structuredOverrides``, as its chart does.

The chart merges that mapping into its default configuration. Mappings merge, other values replace, and null deletes.
So ``{manageJobsWithoutQueueName: true}`` keeps the default integrations, where the same line as text would drop them.
"""

from collections.abc import Mapping, Sequence

from reference.manifests.core.release_table import KUEUE_READS_STRUCTURED_OVERRIDES, kueue_default_integrations
from reference.manifests.core.releases import Version, version_of
from reference.manifests.kueue.configuration import CONFIGURATION_GROUP
from reference.parsing.document import Field


def overridden_configuration(overrides: Sequence[Field], chart_release: Version) -> Field:
    """Return the Configuration, at the place of the last of ``overrides``. Raises ManifestError for no mapping."""
    release = chart_release or version_of(KUEUE_READS_STRUCTURED_OVERRIDES.first)
    # The other defaults of the chart concern only the manager's own process.
    configuration: dict[str, object] = {
        "apiVersion": f"{CONFIGURATION_GROUP}/v1beta2",
        "kind": "Configuration",
        "integrations": {"frameworks": kueue_default_integrations(release)},
    }
    # Helm first merges the layers with each other, so a later layer can take back the null of an earlier one.
    combined: dict[str, object] = {}
    for layer in overrides:
        combined = _merged(combined, layer.mapping(), null_deletes=False)
    return Field(overrides[-1].document, overrides[-1].path, _merged(configuration, combined, null_deletes=True))


def nested_override(value: Field, path: Sequence[str]) -> Field:
    """Return the overrides that set a single value, as a parameter of Argo CD does. Helm guesses the type of text."""
    nested = value.value
    if isinstance(nested, str):
        nested = int(nested) if nested.isdecimal() else {"true": True, "false": False, "null": None}.get(nested, nested)
    for key in reversed(path):
        nested = {key: nested}
    return Field(value.document, value.path, nested)


def _merged(base: Mapping[str, object], patch: Mapping[str, object], *, null_deletes: bool) -> dict[str, object]:
    result = dict(base)
    for key, value in patch.items():
        if isinstance(value, dict):
            old = result.get(key)
            result[key] = _merged(old if isinstance(old, dict) else {}, value, null_deletes=null_deletes)
        elif value is None and null_deletes:
            result.pop(key, None)
        else:
            result[key] = value
    return result

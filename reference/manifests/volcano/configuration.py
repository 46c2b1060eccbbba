"""Read volcano-scheduler.conf: actions, tiers of plugins, and their flags and arguments."""

from collections.abc import Iterator
from decimal import Decimal
from typing import Final

from reference.cluster.reasons import Caveat, Effect
from reference.cluster.settings.volcano import PluginSettings, VolcanoSettings
from reference.manifests.diagnostics import Diagnostics
from reference.manifests.schemas.table import table
from reference.parsing.document import Field
from reference.parsing.roots import embedded_yaml

_ACTIONS: Final = ("enqueue", "allocate", "backfill", "preempt", "reclaim")
_UNMODELLED_ACTIONS: Final = ("shuffle", "gangpreempt", "gangreclaim")
KNOWN_ACTIONS: Final = (*_ACTIONS, *_UNMODELLED_ACTIONS)
PLUGINS: Final = frozenset(
    {
        "binpack", "capacity", "conformance", "drf", "gang", "network-topology-aware", "nodeorder", "overcommit",
        "pdb", "predicates", "priority", "proportion",
    }
)  # fmt: skip
_UNMODELLED_PLUGINS: Final = {
    "cdp": Effect.PROTECTS_VICTIMS,
    "deviceshare": Effect.BLOCKS_SHARED_DEVICES,
    "rescheduling": Effect.NONE,  # only the action shuffle evicts for it
    "resourcequota": Effect.BLOCKS_ADMISSION,
    "sla": Effect.SKIPS_ADMISSION,
    "task-topology": Effect.NONE,
}
_EVICTING: Final = Effect.BLOCKS | Effect.EVICTS
_PLUGIN: Final = "volcano-scheduler.conf.conf.PluginOption"
"""The struct that has a plugin's flags. Some start with "enable" and some with "enabled"."""
_FILTERS: Final = ("NodeAffinity", "NodePorts", "TaintToleration", "PodAffinity", "PodTopologySpread")
_PROPORTIONAL: Final = "predicate.ProportionalEnable"
_FRACTIONS: Final = ("overcommit-factor", "hypernode.binpack.normal-pod.fading")
_TRUTH: Final = {
    **dict.fromkeys(("1", "t", "T", "true", "True", "TRUE"), True),
    **dict.fromkeys(("0", "f", "F", "false", "False", "FALSE"), False),
}
_LARGEST: Final = 2**63
OVERRIDE: Final = "scheduler_config_override"
"""The key under ``custom``, in the values of Volcano's Helm chart, that replaces volcano-scheduler.conf."""


def volcano_values(root: Field) -> Field | None:
    """Return the values of Volcano's Helm chart, if the document has them. Those of a subchart are under its name."""
    if not isinstance(root.value, dict) or "kind" in root.value:
        return None
    for values in filter(None, (root, root.get("volcano"))):
        if not isinstance(values.value, dict):
            continue
        sections = (values.peek("basic"), values.peek("custom"))
        keys = (str(key) for section in sections if isinstance(section, dict) for key in section)
        if any(key.startswith(("scheduler_", "admission_", "image_tag_version")) for key in keys):
            return values
    return None


def scheduler_conf(config_map: Field) -> Field | None:
    """Return the parsed scheduler configuration in a ConfigMap, or None if it holds none."""
    data = config_map.get("data")
    if data:
        for key, text in data.members():
            if key.startswith("volcano-scheduler") and key.endswith(".conf"):
                return next(iter(embedded_yaml(text)), None)
    return None


def read_configuration(conf: Field, diagnostics: Diagnostics) -> tuple[VolcanoSettings, list[Caveat]]:
    """Return the settings, and a caveat for each part of them that is not modelled.

    Raises ManifestError for a configuration that Volcano refuses.
    """
    listed = conf.need("actions", "a comma-separated list of actions")
    actions = tuple(name.strip() for name in listed.string().split(","))
    tiers = tuple(_tier(tier, diagnostics) for tier in conf.list_of("tiers"))
    arguments = {
        each.need("name", "the name of an action").name(): each.get("arguments")
        for each in reversed(conf.list_of("configurations"))
    }

    def switch(action: str, key: str, default: bool) -> bool:
        given = arguments.get(action)
        value = given.get(key) if given else None
        return default if value is None else _TRUTH.get(str(value.value), default)

    settings = VolcanoSettings(actions, tiers, switch("allocate", "predicateErrorCacheEnable", True), True)
    caveats = list(_caveats(settings))
    if "preempt" in actions and switch("preempt", "enableTopologyAwarePreemption", False):
        text = "topology-aware preemption is not modelled, so Volcano may choose other victims"
        caveats.append(Caveat("enableTopologyAwarePreemption", text))
    return settings, caveats


def parse_bool(text: str) -> bool | None:
    """Parse a boolean as Go does. Return None for any other text."""
    return _TRUTH.get(text)


def _tier(tier: Field, diagnostics: Diagnostics) -> tuple[PluginSettings, ...]:
    plugins = tuple(_plugin(each, diagnostics) for each in tier.list_of("plugins"))
    if any(p.name == "drf" and p.hierarchy for p in plugins) and any(p.name == "proportion" for p in plugins):
        raise tier.invalid("Volcano does not allow proportion in the same tier as drf with enableHierarchy")
    return plugins


def _plugin(field: Field, diagnostics: Diagnostics) -> PluginSettings:
    name = field.need("name", "the name of a plugin").name()
    flags: dict[str, bool] = {}
    for key, value in field.members():
        if table().structs[_PLUGIN].get(key) == "boolean":
            flags[key] = value.boolean()
    hierarchy = flags.pop("enableHierarchy", False)
    given = field.get("arguments")
    arguments: list[tuple[str, str]] = []
    if given and name in PLUGINS:
        for key, value in given.members():
            text = _argument(key, value.value)
            if text is None:
                diagnostics.add(value, f"Volcano ignores argument {key} of plugin {name}: unknown name or wrong type")
            else:
                arguments.append((key, text))
    return PluginSettings(name, tuple(sorted(key for key, on in flags.items() if not on)), hierarchy, tuple(arguments))


def _argument(key: str, value: object) -> str | None:
    """Return an argument as text, or None if Volcano keeps the default, as it does for a quoted number."""
    if key.lower().endswith("enable"):
        truth = _TRUTH.get(str(value)) if isinstance(value, bool | str) else None
        return None if truth is None else str(truth).lower()
    if key.endswith(".resources"):
        return value if isinstance(value, str) else None
    if key in _FRACTIONS and isinstance(value, Decimal):
        return f"{value:f}" if value.is_finite() and abs(value.adjusted()) < 19 and len(str(value)) < 40 else None
    return str(value) if type(value) is int and abs(value) < _LARGEST else None


def is_numeric_argument(key: str) -> bool:
    """Return whether a modelled plugin reads this argument as a number."""
    names = ("weight", "binpack.cpu", "binpack.memory")
    return key in (*_FRACTIONS, "ancestorReclaimLevel") or key.endswith(names) or "binpack.resources." in key


def _caveats(settings: VolcanoSettings) -> Iterator[Caveat]:
    for action in dict.fromkeys(settings.actions):
        if action in _UNMODELLED_ACTIONS:
            yield Caveat(
                f"action {action}", f"the Volcano action {action} is not modelled and may evict pods", effects=_EVICTING
            )
        elif action not in _ACTIONS:
            text = f"the action {action!r} is unknown and skipped; an unmodified Volcano refuses this configuration"
            yield Caveat(f"action {action}", text, effects=_EVICTING)
    for name in dict.fromkeys(each.name for tier in settings.tiers for each in tier):
        if name not in PLUGINS:
            effects = _UNMODELLED_PLUGINS.get(name, Effect.BLOCKS | Effect.CHOOSES_VICTIMS)
            yield Caveat(f"plugin {name}", f"the Volcano plugin {name} is not modelled", effects=effects)
    predicates = settings.plugin("predicates")
    if predicates is None or "enablePredicate" in predicates.disabled:
        text = "the predicates plugin is off, so Volcano ignores selectors, taints and affinity; gangproof applies them"
        yield Caveat("plugin predicates", text, effects=Effect.SKIPS_FILTERS)
        return
    if (_PROPORTIONAL, "true") in predicates.arguments:
        text = f"{_PROPORTIONAL} is not modelled: some releases keep CPUs and memory for the idle GPUs of a node"
        yield Caveat(_PROPORTIONAL, text)
    for key in (f"predicate.{name}Enable" for name in _FILTERS):
        if (key, "false") in predicates.arguments:
            yield Caveat(key, f"{key} is false, but gangproof still applies that filter")

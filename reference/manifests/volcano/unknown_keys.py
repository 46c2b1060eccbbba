"""The keys of volcano-scheduler.conf that Volcano skips.

Its parser ignores unknown keys, and each plugin or action looks up only the arguments that it knows. So
``binpack.wieght: 10`` leaves the weight at 1 without a word. The flags are in the table of schemas. The arguments have
no schema, and are listed here from pkg/scheduler/plugins and pkg/scheduler/actions of releases 1.9 to 1.15.
"""

from typing import Final

from reference.manifests.core.index import Index
from reference.manifests.core.templates import section, text_at
from reference.manifests.schemas.doubts import is_in_use, note_mistakes
from reference.manifests.schemas.ignored_keys import IgnoredKeys
from reference.manifests.schemas.mistakes import object_mistakes
from reference.manifests.volcano.configuration import PLUGINS
from reference.parsing.document import Field

_SCHEMA: Final = ("volcano-scheduler.conf", "SchedulerConfiguration")
_SCORES: Final = (
    "balancedresource", "imagelocality", "leastrequested", "mostrequested", "nodeaffinity", "podaffinity",
    "podtopologyspread", "tainttoleration",
)  # fmt: skip
_SWITCHES: Final = (
    "Cache", "DynamicResourceAllocation", "NodeAffinity", "NodePorts", "NodeVolumeLimits", "PodAffinity",
    "PodTopologySpread", "Proportional", "TaintToleration", "VolumeBinding", "VolumeZone",
)  # fmt: skip
_ERROR_CACHE: Final = "predicateErrorCacheEnable"
_OF_PLUGINS: Final[dict[str, tuple[str, ...]]] = {
    "binpack": ("binpack.weight", "binpack.cpu", "binpack.memory", "binpack.resources"),
    "capacity": (
        "ancestorReclaimLevel", "capacity.DRAConsumableCapacityEnable", "capacity.DynamicResourceAllocationEnable",
    ),
    "network-topology-aware": (
        "weight", "hypernode.binpack.cpu", "hypernode.binpack.memory", "hypernode.binpack.resources",
        "hypernode.binpack.normal-pod.enable", "hypernode.binpack.normal-pod.fading",
        "hypernode.gradient.evict.max-hypernodes",
    ),
    "nodeorder": tuple(f"{score}.weight" for score in _SCORES),
    "overcommit": ("overcommit-factor",),
    "predicates": (
        *(f"predicate.{switch}Enable" for switch in _SWITCHES),
        "predicate.resources", "dynamicresources.filterTimeoutSeconds", "volumebinding.bindTimeoutSeconds",
        "volumebinding.shape", "volumebinding.weight",
    ),
}  # fmt: skip
"""The other modelled plugins have no arguments. A plugin that is not modelled has a caveat of its own."""
_OF_ACTIONS: Final[dict[str, tuple[str, ...]]] = {
    "allocate": (_ERROR_CACHE,),
    "backfill": (_ERROR_CACHE,),
    "enqueue": (),
    "preempt": (
        _ERROR_CACHE, "enableTopologyAwarePreemption", "maxCandidateNodesAbsolute", "minCandidateNodesAbsolute",
        "minCandidateNodesPercentage", "topologyAwarePreemptWorkerNum",
    ),
    "reclaim": (_ERROR_CACHE,),
}  # fmt: skip
KNOWN_ARGUMENTS: Final = frozenset[str]().union(*_OF_PLUGINS.values(), *_OF_ACTIONS.values())


def note_unknown_keys(conf: Field, index: Index) -> None:
    """Report the unknown keys of a configuration, and the unknown arguments of its modelled plugins and actions."""
    ignored = IgnoredKeys(diagnostics=index.diagnostics, scheduler="Volcano", is_in_use=is_in_use(conf, index))
    if ignored.is_in_use:
        for mistake in object_mistakes(conf, *_SCHEMA):
            if mistake.is_unknown_key:
                ignored.note(mistake.field, "key", mistake.subject)
    else:
        note_mistakes(conf, *_SCHEMA, index)
    for tier in conf.list_of("tiers"):
        for plugin in tier.list_of("plugins"):
            name = text_at(plugin, "name")
            if name in PLUGINS:
                _note_arguments(plugin, _OF_PLUGINS.get(name, ()), ignored)
    for action in conf.list_of("configurations"):
        name = text_at(action, "name")
        if name in _OF_ACTIONS:
            _note_arguments(action, _OF_ACTIONS[name], ignored)


def _note_arguments(owner: Field, known: tuple[str, ...], ignored: IgnoredKeys) -> None:
    """``binpack.resources`` lists further resources, and each has an argument such as ``binpack.resources.NAME``."""
    arguments = section(owner, "arguments")
    valid = list(known)
    for key, listed in arguments.members():
        if key in known and key.endswith(".resources") and isinstance(listed.value, str):
            names = [resource.strip() for resource in listed.value.split(",")]
            parts = (".cpu", ".memory") if key == "predicate.resources" else ("",)
            valid += [f"{key}.{name}{part}" for name in names for part in parts]
    for key, argument in arguments.members():
        if key not in valid:
            ignored.note(argument, f"{text_at(owner, 'name')} argument", key, valid)

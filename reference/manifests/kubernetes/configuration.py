"""Reads a KubeSchedulerConfiguration, given as a file or inside a ConfigMap."""

import contextlib
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import Caveat, Effect
from reference.cluster.settings.kubernetes import Profile, ScoringStrategy
from reference.cluster.spreading import SYSTEM_CONSTRAINTS, DefaultConstraints
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.contents import Contents
from reference.manifests.core.claimed import NO_CLAIMS
from reference.manifests.core.index import Index
from reference.manifests.core.objects import CORE, whole_number
from reference.manifests.core.pods import DEFAULT_SCHEDULER, Pod
from reference.manifests.core.templates import text_at
from reference.manifests.kubernetes import COSCHEDULING, GROUP
from reference.manifests.quantity import base_name
from reference.manifests.schemas.doubts import note_configuration
from reference.parsing.document import Field, ManifestError
from reference.parsing.pruning import REMOVED
from reference.parsing.roots import embedded_yaml

KIND: Final = "KubeSchedulerConfiguration"
_API_GROUP: Final = "kubescheduler.config.k8s.io"
_FIT: Final = "NodeResourcesFit"
_BALANCED: Final = "NodeResourcesBalancedAllocation"
_SPREAD: Final = "PodTopologySpread"
_RATIO: Final = "RequestedToCapacityRatio"
_FILTER_AND_SCORE: Final = ("TaintToleration", "NodeAffinity", _SPREAD, "InterPodAffinity", _FIT)
_WEIGHTS: Final = {
    **{name: ("score", name) for name in (*_FILTER_AND_SCORE, _BALANCED)},
    "PodGroupPodsCount": ("placementScore", "PodGroupPodsCount"),
    "PlacementBinPacking": ("placementScore", _FIT),
}
"""The extension point and plugin of each score."""
_ALWAYS_ON: Final = {
    **dict.fromkeys((*_FILTER_AND_SCORE, "NodeUnschedulable", "NodePorts"), "filter"),
    "SchedulingGates": "preEnqueue",
    "GangScheduling": "preEnqueue",
    "TopologyPlacementGenerator": "placementGenerate",
}
_FOR_CLAIMS: Final = ("DynamicResources", "NodeVolumeLimits", "VolumeBinding", "VolumeZone")
_KNOWN: Final = frozenset(
    {
        *_WEIGHTS, *_ALWAYS_ON, "DefaultBinder", "DefaultPreemption", "DynamicResources", "ImageLocality", "NodeName",
        "NodeDeclaredFeatures", "NodeVolumeLimits", "PrioritySort", "VolumeBinding", "VolumeRestrictions", "VolumeZone",
    }
)  # fmt: skip
_ORDERING: Final = (
    "LoadVariationRiskBalancing", "LowRiskOverCommitment", "NodeResourcesAllocatable", "Peaks", "PodState", "QOSSort",
    "SySched", "TargetLoadPacking", "TopologicalSort",
)  # fmt: skip
"""These only score nodes or sort the queue."""
_UNMODELLED_PLUGINS: Final = {**dict.fromkeys(_ORDERING, Effect.NONE), "PreemptionToleration": Effect.PROTECTS_VICTIMS}
_UNMODELLED_ARGUMENTS: Final = (
    "addedAffinity", "ignoredResources", "ignoredResourceGroups", "ignorePreferredTermsOfExistingPods",
)  # fmt: skip


def read_profiles(builder: ClusterBuilder, pods: Sequence[Pod]) -> tuple[Profile | None, set[str]]:
    """Return the profile that most waiting pods ask for, if it is in the input, and the names of all profiles."""
    found: dict[str, tuple[Field, Field]] = {}
    for config in _configurations(builder.collection):
        for each in config.list_of("profiles") or [config.child("profiles", {})]:
            name = each.optional("schedulerName", Field.string, DEFAULT_SCHEDULER)
            first, profile = found.setdefault(name, (config, each))
            if (first.value, profile.value) != (config.value, each.value):
                text = f"the profile {name} is defined more than once: the one at {first.location} is used"
                builder.diagnostics.caveat(config, Caveat("duplicate object", text, effects=Effect.ASSUMES))
    chosen = modelled_scheduler(pods)
    for name in _wanted_schedulers(pods):
        if name != chosen and (stated := found.get(name) or found.get(chosen)):
            text = f"only one profile is modelled: the pods of {name} are placed with that of {chosen}"
            builder.diagnostics.caveat(stated[1], Caveat("profiles", text, effects=Effect.ASSUMES))
    if chosen not in found:
        return None, set(found)
    _note_mistakes(found[chosen][0], builder.index)
    for caveat in _caveats(*found[chosen]):
        builder.diagnostics.caveat(found[chosen][1], caveat)
    if any(pod.is_waiting and pod.claimed is not NO_CLAIMS for pod in pods):
        for name in _FOR_CLAIMS:
            if _weight(found[chosen][1], "filter", name) == 0:
                text = f"the scheduler plugin {name} is disabled, but this answer still applies its rule"
                builder.diagnostics.caveat(
                    found[chosen][1], Caveat(name, text, effects=Effect.BLOCKS | Effect.SKIPS_FILTERS)
                )
    return _profile(*found[chosen]), set(found)


def _note_mistakes(config: Field, index: Index) -> None:
    """The arguments of each plugin are an object of their own kind, such as NodeResourcesFitArgs."""
    note_configuration(config, _API_GROUP, KIND, index)
    for profile in config.list_of("profiles"):
        for plugin, arguments in _arguments(profile).items():
            note_configuration(arguments, _API_GROUP, f"{plugin}Args", index)


def modelled_scheduler(pods: Sequence[Pod]) -> str:
    """Return the schedulerName that most waiting pods ask for."""
    wanted = _wanted_schedulers(pods)
    return max(wanted, key=wanted.__getitem__, default=DEFAULT_SCHEDULER)


def _wanted_schedulers(pods: Sequence[Pod]) -> Counter[str]:
    return Counter(pod.scheduler or DEFAULT_SCHEDULER for pod in pods if pod.is_waiting)


def missing_gang_plugins(contents: Contents) -> dict[tuple[str, str], str]:
    """By the API group of a PodGroup and a schedulerName, return why that scheduler ignores such groups."""
    profiles: dict[str, Field] = {}
    for config in _configurations(contents, reports_errors=False):
        for profile in config.list_of("profiles") or [config.child("profiles", {})]:
            profiles.setdefault(profile.optional("schedulerName", Field.string, DEFAULT_SCHEDULER), profile)
    able = [name for name, profile in profiles.items() if _weight(profile, "permit", "Coscheduling")]
    advice = f", so set schedulerName {able[0]}" if able else ""
    # Beside a second scheduler that has the plugin, the default one is the stock program.
    unable = {*profiles, DEFAULT_SCHEDULER}.difference(able) if able else profiles
    found = {(COSCHEDULING, name): f"{name} has no Coscheduling plugin{advice}" for name in unable}
    for name, profile in profiles.items():
        if _weight(profile, "permit", "GangScheduling") == _weight(profile, "preEnqueue", "GangScheduling") == 0:
            found[GROUP, name] = f"{name} has no GangScheduling plugin"
    return found


def is_configured(contents: Contents) -> bool:
    """Return whether the input has a KubeSchedulerConfiguration."""
    return bool(_configurations(contents, reports_errors=False))


def profile_names(contents: Contents) -> set[str]:
    """Return the scheduler names that the configurations list."""
    profiles = (each for config in _configurations(contents) for each in config.list_of("profiles"))
    return {each.optional("schedulerName", Field.string, DEFAULT_SCHEDULER) for each in profiles}


def default_spread_keys(contents: Contents) -> set[str]:
    """Return the topology keys of the system's default constraints, and of those in any profile."""
    keys = {key for key, _ in SYSTEM_CONSTRAINTS}
    with contextlib.suppress(ManifestError):  # reported if the profile is used
        for config in _configurations(contents, reports_errors=False):
            for profile in config.list_of("profiles"):
                keys.update(key for key, _ in _default_spread(profile) or ())
    return keys


def _configurations(contents: Contents, *, reports_errors: bool = True) -> list[Field]:
    documents = list(contents.config_files.of_schedulers)
    for each in contents.index.of(CORE, "ConfigMap"):
        data = each.field.get("data")
        if not data:
            continue
        for _, text in data.members():
            if isinstance(text.value, str) and KIND in text.value:
                try:
                    documents += embedded_yaml(text)
                except ManifestError as error:  # it may be a script or a template that only mentions the kind
                    if reports_errors:
                        contents.diagnostics.skipped(text, f"ConfigMap {each.full_name}", error)
    return [each for each in documents if isinstance(each.value, dict) and each.value.get("kind") == KIND]


def _profile(config: Field, profile: Field) -> Profile:
    sampled = profile.get("percentageOfNodesToScore") or config.get("percentageOfNodesToScore")
    weights = ((name, _weight(profile, *where)) for name, where in _WEIGHTS.items())
    result = Profile(
        weights=tuple((name, weight) for name, weight in weights if weight is not None),
        pods_preempt=_weight(profile, "postFilter", "DefaultPreemption") != 0,
        groups_preempt=_weight(profile, "podGroupPostFilter", "DefaultPreemption") != 0,
        scores_all_nodes=sampled is not None and sampled.integer(0, 100) == 100,
        default_spread=_default_spread(profile),
    )
    arguments = _arguments(profile)
    if _BALANCED in arguments and (balanced := _resources(arguments[_BALANCED])):
        result = replace(result, balanced_resources=tuple(name for name, _ in balanced))
    strategy = arguments[_FIT].get("scoringStrategy") if _FIT in arguments else None
    if strategy is None:
        return result
    result = replace(result, resources=_resources(strategy) or result.resources)
    expected = f"LeastAllocated, MostAllocated or {_RATIO}"
    kind = strategy.need("type", expected)
    if kind.string() == _RATIO:
        return replace(result, shape=_shape(strategy.need("requestedToCapacityRatio", "a shape")))
    if kind.string() not in [each.value for each in ScoringStrategy]:
        raise kind.error(expected)
    return replace(result, strategy=ScoringStrategy(kind.string()))


def _default_spread(profile: Field) -> DefaultConstraints | None:
    """Return the default constraints that only score, or None if they are the system's."""
    arguments = _arguments(profile).get(_SPREAD)
    if arguments is None:
        return None
    kind, listed = arguments.get("defaultingType"), arguments.mapping().get("defaultConstraints")
    if kind is None or kind.string() in ("", "System"):
        return None
    if kind.string() == REMOVED:  # earlier snapshots keep only the names of both fields
        return None if listed is None else ()
    if kind.string() != "List":
        raise kind.error("System or List")
    return tuple(
        (rule.need("topologyKey", "a node label").name(), rule.need("maxSkew", "a whole number").integer(1, 2**31))
        for rule in arguments.list_of("defaultConstraints")
        if text_at(rule, "whenUnsatisfiable") == "ScheduleAnyway"
    )


def _spread_caveats(profile: Field) -> Iterator[Caveat]:
    arguments = _arguments(profile).get(_SPREAD)
    stated = arguments.mapping() if arguments else {}
    if listed := stated.get("defaultConstraints"):
        if not isinstance(listed, list) or len(listed) != len(_default_spread(profile) or ()):
            text = f"the defaultConstraints of {_SPREAD} are modelled only with List and ScheduleAnyway"
            yield Caveat(f"{_SPREAD}.defaultConstraints", text)
    elif stated.get("defaultingType") == REMOVED:
        assumed = "System" if _default_spread(profile) is None else "List"
        text = f"the snapshot does not have the defaultingType of {_SPREAD}: {assumed} is assumed"
        yield Caveat(f"{_SPREAD}.defaultingType", text, effects=Effect.NONE)


def _named(parent: Field | None, key: str) -> dict[str, Field]:
    return {each.need("name", "a name").name(): each for each in parent.list_of(key)} if parent else {}


def _weight(profile: Field, point: str, plugin: str) -> int | None:
    """Return a plugin's weight at an extension point: 0 if it is disabled, and None if it keeps its default."""
    plugins = profile.get("plugins")
    if plugins:
        for section in (plugins.get(point), plugins.get("multiPoint")):
            if enabled := _named(section, "enabled").get(plugin):
                return whole_number(enabled.get("weight"), 1) or 1
            if _named(section, "disabled").keys() & {plugin, "*"}:
                return 0
    return None


def _arguments(profile: Field) -> dict[str, Field]:
    return {name: args for name, each in _named(profile, "pluginConfig").items() if (args := each.get("args"))}


def _resources(parent: Field) -> tuple[tuple[str, int], ...]:
    named = _named(parent, "resources")
    return tuple((base_name(name), whole_number(each.get("weight"), 1) or 1) for name, each in named.items())


def _shape(ratio: Field) -> tuple[tuple[int, int], ...]:
    def number(point: Field, key: str, most: int) -> int:
        return point.optional(key, lambda field: field.integer(0, most), 0)

    points = [(number(each, "utilization", 100), number(each, "score", 10)) for each in ratio.list_of("shape")]
    if not points or points != sorted(dict(points).items()):
        raise ratio.invalid("shape needs at least one point, in order of increasing utilization")
    return tuple(points)


def _caveats(config: Field, profile: Field) -> Iterator[Caveat]:
    if config.list_of("extenders"):
        yield Caveat("extenders", "scheduler extenders are not modelled")
    plugins = profile.get("plugins")
    enabled = {name for _, section in plugins.members() for name in _named(section, "enabled")} if plugins else set()
    for name in sorted(enabled - _KNOWN):
        effects = _UNMODELLED_PLUGINS.get(name, Effect.BLOCKS | Effect.CHOOSES_VICTIMS)
        yield Caveat(f"plugin {name}", f"the scheduler plugin {name} is not modelled", effects=effects)
    for name, point in _ALWAYS_ON.items():
        if _weight(profile, point, name) == 0:
            yield Caveat(name, f"the scheduler plugin {name} is disabled, but this answer still applies its rule")
    yield from _spread_caveats(profile)
    for name, arguments in _arguments(profile).items():
        for key, value in arguments.mapping().items():
            if (key in _UNMODELLED_ARGUMENTS and value) or (key == "hardPodAffinityWeight" and value != 1):
                yield Caveat(f"{name}.{key}", f"the argument {key} of the scheduler plugin {name} is not modelled")

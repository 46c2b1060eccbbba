"""The few settings by which each scheduler chooses other nodes or flavors. ``config=+NAME`` adds one to the input."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

from gangproof.runtime.errors import UsageError
from reference.cluster import MEMORY, PODS, VCORE, Cluster, Topology
from reference.cluster.edits import own_foreign_pods
from reference.cluster.flavors import Flavors
from reference.cluster.reasons import CaveatCode
from reference.cluster.settings.kubernetes import KubernetesSettings, Profile, ScoringStrategy
from reference.cluster.settings.kueue import KueueSettings, QueueSpec
from reference.cluster.settings.volcano import PluginSettings, VolcanoSettings
from reference.cluster.settings.yunikorn import YuniKornSettings
from reference.errors import series
from reference.framework.scores import HOSTNAME

PREFIX: Final = "+"
_HEAVY: Final = 10
"""A weight that outweighs the default ones, which are 1."""
_STRONG: Final = 100
"""A weight for pods so small that they change a node's use by only a few percent."""
_VOLCANO_SPREAD_WEIGHT: Final = "podtopologyspread.weight"
"""Volcano cannot turn off only the default constraints, so 0 also ignores the ScheduleAnyway constraints of pods."""


@dataclass(frozen=True, slots=True)
class PlacementSetting:
    """``cluster`` has the setting. ``text`` states it in the terms of the real scheduler."""

    name: str
    text: str
    cluster: Cluster
    strength: int = 0
    """It is higher if the setting has more parts, or parts that change more."""


@dataclass(frozen=True, slots=True)
class _Packing:
    """One way to prefer full nodes. ``devices`` are the extended resources that get a weight."""

    devices: Sequence[str]
    is_strong: bool
    stops_spreading: bool

    def setting(self, text: str, cluster: Cluster) -> PlacementSetting:
        name = "pack-gpus" if self.devices else "pack"
        if self.is_strong:
            name += "-strong"
        if self.stops_spreading:
            name += "-no-spread"
        strength = bool(self.devices) + 2 * self.stops_spreading + 4 * self.is_strong
        return PlacementSetting(name, text, cluster, strength)


def placement_settings(cluster: Cluster, policy: str) -> list[PlacementSetting]:
    """Return every setting of a bundled policy. The input may have some already."""
    both = (*_settings(cluster, policy, stops_spreading=False), *_settings(cluster, policy, stops_spreading=True))
    return list({setting.name: setting for setting in both}.values())


def settings_to_try(cluster: Cluster, policy: str, *, for_replay: bool = False) -> list[PlacementSetting]:
    """Return the settings that may be advised for this input, weakest first. It may have some already.

    Default spreading works against packing, so where it applies, packing is tried with and without it. A replay also
    places the running pods.
    """
    spreads = _spreads_by_default(cluster, policy)
    if spreads and any(caveat.code is CaveatCode.SERVICES for caveat in cluster.caveats):
        # Without the Services, no trial can show that packing alone is enough.
        settings = _settings(cluster, policy, stops_spreading=True)
    elif spreads and _has_spread_pods(cluster, for_replay):
        settings = placement_settings(cluster, policy)
        if for_replay and _spread_pods_hold_devices(cluster):
            settings = _with_warning_of_spreading(settings)
    else:
        settings = _settings(cluster, policy, stops_spreading=False)
    return sorted(settings, key=lambda setting: setting.strength)


def _settings(cluster: Cluster, policy: str, *, stops_spreading: bool) -> list[PlacementSetting]:
    match policy:
        case "yunikorn" | "yunikorn-current":
            return list(_of_yunikorn(cluster, has_weights=policy != "yunikorn"))
        case "volcano":
            return list(_of_volcano(cluster, stops_spreading))
        case "kubernetes":
            return list(_of_kube_scheduler(cluster, stops_spreading))
        case "kueue":
            return [*_of_kube_scheduler(cluster, stops_spreading), *_of_kueue(cluster)]
    return []


def _spreads_by_default(cluster: Cluster, policy: str) -> bool:
    if policy == "volcano":
        plugin = (cluster.settings.volcano or VolcanoSettings()).plugin("nodeorder")
        return plugin is not None and dict(plugin.arguments).get(_VOLCANO_SPREAD_WEIGHT) != "0"
    profile = (cluster.settings.kubernetes or KubernetesSettings()).profile
    return profile.default_spread != () and dict(profile.weights).get("PodTopologySpread") != 0


def _has_spread_pods(cluster: Cluster, for_replay: bool) -> bool:
    """Return whether pods with peers are placed on nodes that a waiting gang could use."""
    groups = [group for gang in cluster.applications for group in gang.task_groups]
    if any(group.neighbours.default_spread for group in groups):
        return True
    running = (*cluster.running, *own_foreign_pods(cluster)) if for_replay else ()
    rules = {pod.constraints for pod in running if pod.neighbours.default_spread}
    nodes = (node for node in cluster.nodes if any(map(node.admits, rules)))
    waiting = {(group.pod_resource, group.constraints) for group in groups}
    return any(node.can_hold(request, constraints) for node in nodes for request, constraints in waiting)


def _spread_pods_hold_devices(cluster: Cluster) -> bool:
    devices = _devices(cluster)
    spread = (pod for pod in (*cluster.running, *own_foreign_pods(cluster)) if pod.neighbours.default_spread)
    return any(pod.resources.amount(name) for pod in spread for name in devices)


def _with_warning_of_spreading(settings: Sequence[PlacementSetting]) -> list[PlacementSetting]:
    """Packing alone may do for today's replicas, but further ones would take a device on every node."""
    names = {setting.name for setting in settings}
    warning = "default spreading stays on, so a service that grows can fragment the nodes again"
    return [
        replace(setting, text=f"{setting.text} ({warning})") if f"{setting.name}-no-spread" in names else setting
        for setting in settings
    ]


def with_setting(cluster: Cluster, policy: str, name: str) -> Cluster:
    """Return the cluster with the setting ``+NAME``. Raises UsageError."""
    known = {PREFIX + setting.name: setting for setting in placement_settings(cluster, policy)}
    if name not in known:
        raise UsageError(
            f"config={name} is neither a file nor a setting of {policy} for this input: {', '.join(known)}"
        )
    return known[name].cluster


def _devices(cluster: Cluster) -> list[str]:
    """Return the extended resources of the nodes, such as GPUs. No scheduler scores them by default."""
    names = {name for node in cluster.nodes for name, amount in node.capacity.items() if amount}
    return sorted(name for name in names - {VCORE, MEMORY, PODS} if "/" in name or name == "gpu")


def _packings(cluster: Cluster, stops_spreading: bool = False) -> Iterator[_Packing]:
    devices = _devices(cluster)
    for is_strong in (False, True):
        if devices:
            yield _Packing(devices, is_strong, stops_spreading)
        yield _Packing((), is_strong, stops_spreading)


def _weights(devices: Sequence[str], weight: int) -> tuple[tuple[str, int], ...]:
    return ((MEMORY, 1), (VCORE, 1), *((name, weight) for name in devices))


def _weights_text(devices: Sequence[str], weight: int, cpu: str) -> str:
    return f"{weight} for {series(list(devices))}, and 1 for {cpu} and memory"


def _of_yunikorn(cluster: Cluster, *, has_weights: bool) -> Iterator[PlacementSetting]:
    """Nodes have only one score, so a strong setting can only give more weight to devices."""
    packed = replace(cluster, node_sort_policy="binpacking")
    text = "set nodesortpolicy.type to binpacking in queues.yaml"
    for packing in _packings(cluster):
        if packing.devices and has_weights:
            weight = _STRONG if packing.is_strong else _HEAVY
            settings = cluster.settings.yunikorn or YuniKornSettings()
            settings = replace(settings, resource_weights=_weights(packing.devices, weight))
            yield packing.setting(
                f"{text}, with the resourceweights {_weights_text(packing.devices, weight, 'vcore')}",
                replace(packed, settings=replace(cluster.settings, yunikorn=settings)),
            )
        elif not (packing.devices or packing.is_strong):
            yield packing.setting(text, packed)
    spreading = replace(cluster, node_sort_policy="fair")
    yield PlacementSetting("spread", "set nodesortpolicy.type to fair in queues.yaml", spreading)


def _of_kube_scheduler(cluster: Cluster, stops_spreading: bool) -> Iterator[PlacementSetting]:
    settings = cluster.settings.kubernetes or KubernetesSettings()
    set_strategy = "set the scoringStrategy of kube-scheduler's NodeResourcesFit to"

    def with_profile(profile: Profile) -> Cluster:
        if profile == settings.profile:
            return cluster
        return replace(cluster, settings=replace(cluster.settings, kubernetes=replace(settings, profile=profile)))

    for packing in _packings(cluster, stops_spreading):
        profile = replace(settings.profile, strategy=ScoringStrategy.MOST_ALLOCATED, shape=())
        text = f"{set_strategy} MostAllocated"
        if packing.devices:
            profile = replace(profile, resources=_weights(packing.devices, _HEAVY))
            text += f", with the weights {_weights_text(packing.devices, _HEAVY, 'cpu')}"
        if packing.is_strong:
            profile = replace(profile, weights=tuple((dict(profile.weights) | {"NodeResourcesFit": _STRONG}).items()))
            text += f"; enable NodeResourcesFit under plugins.score with weight: {_STRONG}"
        if stops_spreading:
            profile = replace(profile, default_spread=())
            text += "; turn off default spreading in PodTopologySpread with defaultingType: List and no constraints"
        yield packing.setting(text, with_profile(profile))
    profile = replace(settings.profile, strategy=ScoringStrategy.LEAST_ALLOCATED, shape=())
    yield PlacementSetting("spread", f"{set_strategy} LeastAllocated", with_profile(profile))


def _of_volcano(cluster: Cluster, stops_spreading: bool) -> Iterator[PlacementSetting]:
    settings = cluster.settings.volcano or _implied_volcano(cluster)

    def with_settings(changed: VolcanoSettings) -> Cluster:
        return replace(cluster, settings=replace(cluster.settings, volcano=changed))

    for packing in _packings(cluster, stops_spreading):
        arguments = {"binpack.weight": str(_STRONG if packing.is_strong else _HEAVY)}
        if packing.devices:
            arguments["binpack.resources"] = ",".join(packing.devices)
            arguments |= {f"binpack.resources.{name}": str(_HEAVY) for name in packing.devices}
        text, changed = _with_arguments(settings, "binpack", arguments)
        if stops_spreading and changed.plugin("nodeorder"):
            changed = _without_spreading(changed)
            text += f"; turn off spreading in the nodeorder plugin with {_VOLCANO_SPREAD_WEIGHT}: 0"
        yield packing.setting(text, with_settings(changed))
    # It must also outweigh a heavy binpack plugin.
    arguments = {"leastrequested.weight": str(_HEAVY**2), "mostrequested.weight": "0"}
    text, changed = _with_arguments(settings, "nodeorder", arguments)
    yield PlacementSetting("spread", text, with_settings(changed))


def _with_arguments(settings: VolcanoSettings, plugin: str, arguments: dict[str, str]) -> tuple[str, VolcanoSettings]:
    """Enable a plugin with more arguments. Return the change in words, and the new settings."""
    old = settings.plugin(plugin)
    new = PluginSettings(plugin, arguments=tuple((dict(old.arguments if old else ()) | arguments).items()))
    tiers = tuple(tuple(new if entry is old else entry for entry in tier) for tier in settings.tiers)
    listed = series([f"{key}: {value}" for key, value in arguments.items()], len(arguments))
    verb = "configure" if old and not old.disabled else "enable"
    text = f"{verb} the {plugin} plugin in volcano-scheduler.conf with {listed}"
    return text, replace(settings, tiers=tiers if old else (*tiers, (new,)))


def _without_spreading(settings: VolcanoSettings) -> VolcanoSettings:
    def changed(plugin: PluginSettings) -> PluginSettings:
        if plugin.name != "nodeorder":
            return plugin
        return replace(plugin, arguments=tuple((dict(plugin.arguments) | {_VOLCANO_SPREAD_WEIGHT: "0"}).items()))

    return replace(settings, tiers=tuple(tuple(map(changed, tier)) for tier in settings.tiers))


def _implied_volcano(cluster: Cluster) -> VolcanoSettings:
    """Return the plugins with which the policy runs on a cluster of another system."""
    from reference.schedulers.volcano.installation import installation
    from reference.schedulers.volcano.options import Options, Point

    configuration, _ = installation(cluster, Options())
    (plugins,) = configuration.tiers
    tier = (PluginSettings(plugin.name, (), Point.HIERARCHY in plugin.points, plugin.arguments) for plugin in plugins)
    return VolcanoSettings(tiers=(tuple(tier),))


def _of_kueue(cluster: Cluster) -> Iterator[PlacementSetting]:
    if (kueue := cluster.settings.kueue) is None:
        return

    def with_kueue(settings: KueueSettings) -> Cluster:
        return replace(cluster, settings=replace(cluster.settings, kueue=settings))

    groups = [group for queue in kueue.queues for group in queue.resource_groups]
    for flavor in dict.fromkeys(quota.flavor for group in groups for quota in group.flavors[1:]):
        changed = with_kueue(replace(kueue, queues=tuple(_with_first(queue, flavor) for queue in kueue.queues)))
        yield PlacementSetting(f"{flavor}-first", f"list the flavor {flavor} first in each ClusterQueue", changed)
    if kueue.flavors and not Flavors(kueue).have_topology:
        changed = with_kueue(replace(kueue, flavors=tuple(replace(f, levels=(HOSTNAME,)) for f in kueue.flavors)))
        changed = replace(changed, topologies=(*cluster.topologies, Topology("by-host", (HOSTNAME,))))
        text = f"turn on topology-aware scheduling in each ResourceFlavor, with a Topology of {HOSTNAME}"
        if unlabelled := [flavor.name for flavor in kueue.flavors if not flavor.node_labels]:
            # The API server refuses a topologyName without nodeLabels.
            text += f", and give {series(unlabelled)} nodeLabels that every node has"
        yield PlacementSetting("topology-aware", text, changed)


def _with_first(queue: QueueSpec, flavor: str) -> QueueSpec:
    groups = (
        replace(group, flavors=tuple(sorted(group.flavors, key=lambda quota: quota.flavor != flavor)))
        for group in queue.resource_groups
    )
    return replace(queue, resource_groups=tuple(groups))

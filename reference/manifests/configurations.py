"""Replaces a scheduler's configuration by that of another file, to run a policy under several settings."""

from dataclasses import replace
from pathlib import Path
from typing import Final

from reference.cluster import Caveat, Cluster, Effect
from reference.cluster.settings.kubernetes import KubernetesSettings
from reference.cluster.settings.volcano import TIER_LABEL, VolcanoSettings
from reference.cluster.settings.yunikorn import YuniKornSettings
from reference.errors import InputError, sample, series
from reference.manifests.assembly.claims import VOLCANO_SWITCHES
from reference.manifests.assembly.queue_system import System
from reference.manifests.cluster_reading import read_cluster
from reference.manifests.collect import Collection
from reference.manifests.contents import Contents
from reference.manifests.core.objects import CORE, Object
from reference.manifests.core.pods import DEFAULT_SCHEDULER
from reference.manifests.core.templates import section
from reference.manifests.known_kinds import SCHEDULER_CONFIGURATION
from reference.manifests.kubernetes.configuration import profile_names
from reference.manifests.kueue.configuration import CONFIGURATION_GROUP, is_configuration
from reference.manifests.sources import read_files
from reference.manifests.systems import QUEUE_SYSTEMS
from reference.manifests.volcano.queues import limiting_plugins
from reference.manifests.yunikorn.queue_source import carried_config
from reference.parsing.document import Field
from reference.parsing.files import find_files
from reference.parsing.progress import shown_progress

_WORK: Final = ("PodGroup", "CompositePodGroup", "Workload")
"""The kinds of a scheduler that are no settings."""
_EXPECTED: Final = {
    System.YUNIKORN: "queues.yaml or its ConfigMap",
    System.VOLCANO: "volcano-scheduler.conf, its ConfigMap, or Queues",
    System.KUBERNETES: "a KubeSchedulerConfiguration or its ConfigMap",
    System.KUEUE: "Kueue's Configuration, its ConfigMap, ClusterQueues, or a KubeSchedulerConfiguration",
}
_CAVEATS: Final = {
    System.YUNIKORN: ("queues.yaml",),
    System.VOLCANO: ("volcano-scheduler.conf", "action ", "plugin ", "predicate."),
    System.KUBERNETES: (SCHEDULER_CONFIGURATION, "extenders", "plugin "),
    System.KUEUE: (),
}
"""How the subjects of the caveats about each configuration begin."""
_TOPOLOGY_PLUGIN: Final = "network-topology-aware"
_QUEUES_ARE_KEPT: Final = Caveat(
    "queues.yaml",
    "the gangs are not submitted again under the new queues.yaml: its placement rules and ACLs do not apply to them",
    effects=Effect.ASSUMES,
)


def systems_with_settings(contents: Contents) -> list[System]:
    """Return the schedulers of which the input has a configuration or queues."""
    configured = _configured_systems(contents)
    return [each.system for each in QUEUE_SYSTEMS if each.system in configured or _objects(contents, each.system)]


def _configured_systems(contents: Contents) -> set[System]:
    found: set[System | None] = {_system_of(document) for document in contents.config_files.of_schedulers}
    found.update(_system_in(each.field) for each in contents.index.of(CORE, "ConfigMap"))
    if contents.config_files.queue_files or contents.config_files.queue_config_maps:
        found.add(System.YUNIKORN)
    return {system for system in found if system}


def _system_of(document: Field) -> System:
    if is_configuration(document):
        return System.KUEUE
    return System.VOLCANO if "tiers" in document.mapping() else System.KUBERNETES


def _system_in(config_map: Field) -> System | None:
    """Leave out YuniKorn's ConfigMap, which also holds the settings of its shim."""
    if not isinstance(config_map.peek("data"), dict):
        return None
    for key, text in section(config_map, "data").members():
        if key.startswith("volcano-scheduler") and key.endswith(".conf"):
            return System.VOLCANO
        if isinstance(text.value, str) and f"{CONFIGURATION_GROUP}/" in text.value:
            return System.KUEUE
        if isinstance(text.value, str) and SCHEDULER_CONFIGURATION in text.value:
            return System.KUBERNETES
    return None


def _objects(contents: Contents, system: System) -> list[Object]:
    kinds = next(each.kinds for each in QUEUE_SYSTEMS if each.system is system)
    return [obj for group, kind in kinds if kind not in _WORK for obj in contents.index.of(group, kind)]


class Replacement:
    """A file with settings for the scheduler ``system``. Raises InputError if it has none."""

    def __init__(self, path: Path | str, system: System) -> None:
        self._file = str(path)
        self._row = f"{system.value}:config={path}"
        self._contents = Collection()
        with shown_progress() as progress:
            read_files(find_files([path], with_output=True), self._contents, progress)
        # kube-scheduler places the pods that Kueue admits.
        usable = {system, System.KUBERNETES} if system is System.KUEUE else {system}
        self._systems = [each for each in systems_with_settings(self._contents) if each in usable]
        if not self._systems:
            raise InputError(f"no settings of {system.value}", _EXPECTED[system], self._file)

    def apply_to_contents(self, contents: Contents) -> None:
        """Replace the configuration, and the objects of the same kind and name, before the cluster is read."""
        new = self._contents
        configured = _configured_systems(new).intersection(self._systems)
        contents.config_files.of_schedulers = [
            *(each for each in contents.config_files.of_schedulers if _system_of(each) not in configured),
            *(each for each in new.config_files.of_schedulers if _system_of(each) in configured),
        ]
        for each in contents.index.of(CORE, "ConfigMap"):
            if _system_in(each.field) in configured:
                contents.index.remove(each)
        objects = [each for each in new.index.of(CORE, "ConfigMap") if _system_in(each.field) in configured]
        objects += [each for system in self._systems for each in _objects(new, system)]
        if System.YUNIKORN in configured:
            contents.config_files.queue_files = new.config_files.queue_files
            contents.config_files.queue_config_maps = new.config_files.queue_config_maps
            objects += [each for each in new.index.of(CORE, "ConfigMap") if carried_config(each.field)]
        for each in objects:
            old = contents.index.add(each)
            contents.index.replace(replace(each, number=old.number))
        used = {id(each) for each in objects}
        unused = {each.kind for kind in new.index.kinds() for each in new.index.of(*kind) if id(each) not in used}
        if unused:
            contents.diagnostics.add_general(f"only its settings are used, and no {sample(sorted(unused))}", self._file)

    def apply_to_cluster(self, cluster: Cluster) -> Cluster:
        """Replace the settings of a cluster that has been read. Raises InputError."""
        for system in self._systems:
            if objects := _objects(self._contents, system):
                text = f"a {objects[0].kind} can replace one only in manifests that are read for {system.value}"
                raise InputError(text, "", self._file)
            alone = read_cluster(self._contents, system)
            if cause := self._why_reread(cluster, alone, system):
                text = f"these settings need manifests that are read for {system.value}, because {cause}"
                raise InputError(text, "", self._file)
            stale = _CAVEATS[system] if cluster.system in (system.value, "") else ()
            caveats = [each for each in cluster.caveats if not each.subject.startswith(stale)]
            if system is System.YUNIKORN and (cluster.applications or cluster.statuses):
                caveats.append(_QUEUES_ARE_KEPT)
            cluster = replace(self._with_settings(cluster, alone, system), caveats=(*caveats, *alone.caveats))
        for problem in cluster.problems():
            raise InputError(f"the cluster does not fit these settings: {problem}", "", self._file)
        return cluster

    def _why_reread(self, cluster: Cluster, alone: Cluster, system: System) -> str:
        """Return what the manifests of ``cluster`` might give otherwise under these settings, if anything."""
        if system is System.VOLCANO and alone.settings.volcano:
            return _volcano_difference(cluster, alone.settings.volcano)
        if system is System.KUBERNETES and cluster.applications and profile_names(self._contents) - {DEFAULT_SCHEDULER}:
            return "the pods choose among the profiles"
        if system is System.KUEUE:
            return "a Configuration decides which jobs Kueue manages, and what they are charged"
        return ""

    def _with_settings(self, cluster: Cluster, alone: Cluster, system: System) -> Cluster:
        """Take the configuration from ``alone``, and keep the state of queues and gangs."""
        old = cluster.settings
        new = alone.settings
        if system is System.YUNIKORN and new.yunikorn:
            yunikorn = replace(
                old.yunikorn or YuniKornSettings(),
                preemption=new.yunikorn.preemption,
                queues=new.yunikorn.queues,
                resource_weights=new.yunikorn.resource_weights,
            )
            settings = replace(old, yunikorn=yunikorn, kueue=None)
            return replace(cluster, settings=settings, queues=alone.queues, node_sort_policy=alone.node_sort_policy)
        if system is System.VOLCANO and new.volcano:
            state = old.volcano or VolcanoSettings()
            volcano = replace(new.volcano, queues=state.queues, pod_groups=state.pod_groups)
            return replace(cluster, settings=replace(old, volcano=volcano))
        if system is System.KUBERNETES and new.kubernetes and new.kubernetes.is_configured:
            profile = new.kubernetes.profile
            kubernetes = replace(old.kubernetes or KubernetesSettings(), profile=profile, is_configured=True)
            return replace(cluster, settings=replace(old, kubernetes=kubernetes))
        raise InputError(self._without_profile([DEFAULT_SCHEDULER]), "", self._file)

    def note_missing_profiles(self, cluster: Cluster, contents: Contents) -> Cluster:
        """Add a caveat if the file configures kube-scheduler, but not under the name that the waiting pods ask for."""
        if System.KUBERNETES not in self._systems or System.KUBERNETES not in _configured_systems(self._contents):
            return cluster
        pods = (pod for members in contents.derived.members.values() for pod in members if pod.is_waiting)
        wanted = {pod.scheduler or DEFAULT_SCHEDULER for pod in pods} or {DEFAULT_SCHEDULER}
        if not (missing := wanted - self._profiles()):
            return cluster
        text = self._without_profile(sorted(missing))
        if missing == wanted:
            text += ", so it runs with the stock profile"
        contents.diagnostics.add_general(text, self._file)
        caveat = Caveat(SCHEDULER_CONFIGURATION, text, effects=Effect.ASSUMES)
        return replace(cluster, caveats=(*cluster.caveats, caveat))

    def _profiles(self) -> set[str]:
        return profile_names(self._contents) or {DEFAULT_SCHEDULER}

    def _without_profile(self, missing: list[str]) -> str:
        return (
            f"{self._row} has no profile for {series(missing)}, which the waiting pods ask for "
            f"(it has {series(sorted(self._profiles()))})"
        )

    def is_read_into(self, cluster: Cluster, contents: Contents) -> bool:
        """Return whether the reader has used what ``apply_to_contents`` gave it."""
        if contents.native or (System.YUNIKORN in self._systems and contents.dump.queues):
            return False
        return all(getattr(cluster.settings, system.value) is not None for system in self._systems)


def _volcano_difference(cluster: Cluster, new: VolcanoSettings) -> str:
    """Return a cause if the reader treats queues or gangs otherwise under ``new`` than it has in ``cluster``."""
    old = cluster.settings.volcano
    knows_topology = new.plugin(_TOPOLOGY_PLUGIN) is not None
    if not knows_topology and any(gang.all_topology for gang in cluster.applications):
        return "they make Volcano ignore the topology of gangs"
    if old is None:
        is_limited = any(queue.maximum for queue in cluster.queues)
        return "they make Volcano ignore the maxima of queues" if is_limited and not limiting_plugins(new) else ""
    has_hypernodes = any(key.startswith(TIER_LABEL) for node in cluster.nodes for key in node.labels)
    if has_hypernodes and knows_topology and old.is_configured and old.plugin(_TOPOLOGY_PLUGIN) is None:
        return "the topology of gangs was ignored when the cluster was read"
    before = _read_with(old)
    return next((f"they change {what}" for what, value in _read_with(new).items() if value != before[what]), "")


def _read_with(settings: VolcanoSettings) -> dict[str, object]:
    """Return the settings that the reader of manifests applies."""
    limiting = limiting_plugins(settings)
    capacity = settings.plugin("capacity")
    predicates = settings.plugin("predicates")
    arguments = dict(predicates.arguments if predicates else ())
    return {
        "which capabilities of queues count": (bool(limiting), any(each.hierarchy for each in limiting)),
        "whether queues have parents": bool(capacity and capacity.hierarchy),
        "whether a job waits for all its pods": settings.plugin("gang") is not None,
        "the rules for claims": [arguments.get(key) for key in VOLCANO_SWITCHES],
    }

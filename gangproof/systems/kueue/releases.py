"""How Kueue's releases differ from the modelled one. Each entry was checked against upstream's changelog.

The rules that the model follows are in the release table. These are the other changes.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from gangproof.analysis.profiles.releases import Difference, Prediction, Release, ReleaseEffect, Releases
from gangproof.systems.kueue.retries import behind_other_cohorts, behind_other_pods
from reference.cluster import Application, Caveat, Cluster
from reference.cluster.flavor_quota import quota_tree
from reference.cluster.reasons import CaveatCode, Effect
from reference.cluster.settings.kueue import KueueSettings, PreemptionPolicy
from reference.framework.scores import HOSTNAME
from reference.manifests.core.release_table import (
    COMPARED,
    KUEUE_IF_UNKNOWN,
    KUEUE_PREFERS_VIABLE_FLAVORS,
    nearest_compared,
)
from reference.manifests.core.releases import version_of
from reference.manifests.kueue.release import changes_of, feature_gates


def _settings(now: Prediction) -> KueueSettings:
    return now.cluster.settings.kueue or KueueSettings()


def _selecting_a_label_of_some_flavors(now: Prediction) -> Iterator[Application]:
    settings, gangs = _settings(now), now.cluster.gangs()
    keys = {each.name: {key for key, _ in each.node_labels} for each in settings.flavors}
    uneven: dict[str, set[str]] = {}
    for queue in settings.queues:
        for group in queue.resource_groups:
            own = [keys.get(each.flavor, set()) for each in group.flavors]
            uneven.setdefault(queue.name, set()).update(key for a in own for b in own for key in a - b)
    pod_sets = {workload.name: workload.pod_sets for workload in settings.workloads}
    for app in now.cluster.applications:
        # The task groups may have a flavor's labels already.
        rules = [pod_set.constraints for pod_set in pod_sets.get(app.name, ())]
        selected = {key for each in rules for key, _ in each.node_selector}
        selected |= {rule.key for each in rules for term in each.affinity_terms for rule in term}
        if selected & uneven.get(app.queue, set()) and not gangs[app.name].holds_quota:
            yield app


def _queues_with_a_preference(cluster: Cluster) -> list[str]:
    queues = cluster.settings.kueue.queues if cluster.settings.kueue else ()
    return [q.name for q in queues if q.prefer_preemption and any(group.flavors[1:] for group in q.resource_groups)]


def _preempting_for_a_topology(now: Prediction) -> list[Application]:
    levels = {each.name for each in _settings(now).flavors if each.levels}
    in_topology = {each.application for each in now.placement.flavors if each.flavor in levels}
    return [app for app in now.evicting() if app.name in in_topology]


def _fair_queues_without_a_cohort(cluster: Cluster) -> list[str]:
    settings = cluster.settings.kueue
    queues = settings.queues if settings and settings.fair_sharing else ()
    return [q.name for q in queues if not q.cohort and q.within_cluster_queue is not PreemptionPolicy.NEVER]


def _after_a_crash(now: Prediction) -> list[Application]:
    """The scheduler panics if a Workload has victims, and they do not free enough. That stops every queue."""
    if not (exposed := _fair_queues_without_a_cohort(now.cluster)):
        return []
    settings, gangs = _settings(now), now.cluster.gangs()
    queues, pending = {each.name: each for each in settings.queues}, {app.name for app in now.pending()}
    for queue in exposed:
        own = {w: gangs[w.name].definition.priority for w in settings.workloads if w.queue == queue and w.name in gangs}
        evicts_equals = queues[queue].within_cluster_queue is PreemptionPolicy.LOWER_OR_NEWER_EQUAL_PRIORITY
        for workload in (each for each in own if each.name in pending and not each.admission):
            others = [priority for each, priority in own.items() if each is not workload]
            if others and min(others) < own[workload] + evicts_equals and max(others) >= own[workload]:
                return [app for app in now.pending() if app.queue in queues and not gangs[app.name].holds_quota]
    return []


def _competing_for_victims(now: Prediction) -> list[Application]:
    """Return the pending gangs that may want the victims of a preemptor from another queue of their cohort."""
    settings = _settings(now)
    if not settings.preempts:
        return []
    tree, preempting = quota_tree(settings.queues), {app.queue for app in now.evicting()}
    return [
        app
        for app in now.pending()
        if app.queue in tree
        and tree[app.queue].spec.reclaim_within_cohort is not PreemptionPolicy.NEVER
        and any(queue.spec.name in preempting - {app.queue} for queue in tree[app.queue].path()[-1].walk())
    ]


def _with_an_incomplete_slice(now: Prediction) -> list[Application]:
    names = {
        workload.name
        for workload in _settings(now).workloads
        if any(pod_set.topology and pod_set.count % pod_set.topology.slice_size for pod_set in workload.pod_sets)
    }
    return [app for app in now.pending() if app.name in names] if names else []


def _on_overlapping_flavors(now: Prediction) -> list[Application]:
    """Return the pending gangs that may get a flavor with a Topology whose nodes are in another such flavor too."""
    settings = _settings(now)
    offered = {
        queue.name: {quota.flavor for group in queue.resource_groups for quota in group.flavors}
        for queue in settings.queues
    }
    in_use = {name for workload in settings.workloads for name in offered.get(workload.queue, ())}
    flavors = [flavor for flavor in settings.flavors if flavor.name in in_use and flavor.levels[-1:] == (HOSTNAME,)]
    if len(flavors) < 2:
        return []
    overlapping: set[str] = set()
    for node in now.cluster.nodes:
        selecting = [flavor.name for flavor in flavors if node.labels.items() >= set(flavor.node_labels)]
        if len(selecting) > 1:
            overlapping.update(selecting)
    return [app for app in now.pending() if overlapping & offered.get(app.queue, set())] if overlapping else []


def _beside_a_ray_cluster(now: Prediction) -> list[Application]:
    """Return the pending gangs, if the model may end the wait of a RayCluster that is partly bound by its timeout."""
    groups = (group for app in now.cluster.applications for group in app.task_groups)
    has_ray = any("ray.io/cluster" in group.neighbours.label_map for group in groups)
    if not (has_ray and _settings(now).pods_ready):
        return []
    gangs, admitted = now.cluster.gangs(), {choice.application for choice in now.placement.flavors}
    is_short_of_nodes = any(app.name in admitted or gangs[app.name].holds_quota for app in now.pending())
    return now.pending() if is_short_of_nodes else []


_OF_THE_MODELLED_RELEASE: Final = (
    Difference(
        "crashes under fair sharing when preemption cannot free enough in a ClusterQueue without a cohort",
        "kueue#10891",
        ("0.18.0",),
        ReleaseEffect.BLOCKS,
        _after_a_crash,
        exposed=_fair_queues_without_a_cohort,
    ),
    Difference(
        "does not retry a topology-aware Workload when a Workload of another cohort frees its nodes",
        "pkg/cache/queue/manager.go",
        (),
        ReleaseEffect.BLOCKS,
        behind_other_cohorts,
    ),
    Difference(
        "does not retry a topology-aware Workload when a pod without a topology assignment frees its nodes",
        "kueue#8709",
        ("0.18.5", "0.19.1"),
        ReleaseEffect.BLOCKS,
        behind_other_pods,
    ),
)
"""The model leaves these out, so they also apply if the release is unknown."""


_NEWEST: Final = COMPARED["kueue"][-1]
_NO_VERSION: Final = "The input shows no version of Kueue"
_HOW_TO_NAME: Final = Caveat.of(
    CaveatCode.RELEASE_UNNAMED,
    "to name your version of Kueue, use a snapshot, or add a ConfigMap named kueue-version with the labels "
    "app.kubernetes.io/name: kueue and app.kubernetes.io/version",
    effects=Effect.NONE,
)


def _with_newest_rules(cluster: Cluster) -> Cluster:
    version, settings = version_of(_NEWEST), cluster.settings.kueue or KueueSettings()
    gates = feature_gates(None, version)
    newest = replace(
        settings,
        changes=changes_of(version, gates),
        prefers_viable_flavors=version in KUEUE_PREFERS_VIABLE_FLAVORS,
    )
    return replace(cluster, settings=replace(cluster.settings, kueue=newest))


def _decided_otherwise_by_newest(now: Prediction) -> Iterator[Caveat]:
    """Yield a caveat for each gang that starts now under only one of the modelled and the newest release."""
    settings = _settings(now)
    # The newer rules are about preemption and topology. Without either, a second cycle would be wasted.
    if not (now.cluster.applications and (settings.preempts or any(flavor.levels for flavor in settings.flavors))):
        return
    modelled, newest = set(now.placement.admitted), set(now.of_variant(_with_newest_rules).admitted)
    for name in sorted(modelled ^ newest):
        effect = ReleaseEffect.ADMITS if name in newest else ReleaseEffect.BLOCKS
        starts, waits = (_NEWEST, RELEASES.modelled) if name in newest else (RELEASES.modelled, _NEWEST)
        yield effect.caveat(f"{name} starts now under Kueue {starts}, but not under {waits}. {_NO_VERSION}", name)


class _KueueReleases(Releases):
    def describe(self, tag: str) -> Release:
        """The model follows a newer release, as far as that was compared."""
        described, version = super().describe(tag), version_of(tag)
        if version <= KUEUE_IF_UNKNOWN:
            return described
        followed = min(version, version_of(nearest_compared(self.system, version)))
        return replace(described, modelled=".".join(map(str, followed)))

    def caveats(self, prediction: Prediction) -> Iterator[Caveat]:
        yield from super().caveats(prediction)
        if version_of(prediction.cluster.release):
            return
        for each in _OF_THE_MODELLED_RELEASE:
            text = f"{each.sentence(self.title, version_of(self.modelled))} ({each.source})"
            yield from (each.effect.caveat(text, app.name) for app in each.gangs(prediction))
        of_newest = list(_decided_otherwise_by_newest(prediction))
        modelled = self.differences_of(KUEUE_IF_UNKNOWN)
        for later in (each for each in self.differences_of(version_of(_NEWEST)) if each not in modelled):
            text = f"Kueue {_NEWEST} {later.text} ({later.source}). {_NO_VERSION}"
            of_newest += (later.effect.caveat(text, name) for name in later.gang_names(prediction))
        if of_newest:
            yield from (*of_newest, _HOW_TO_NAME)


RELEASES: Final[Releases] = _KueueReleases(
    "Kueue",
    "0.17.8",
    "kueue",
    (
        Difference(
            "can refuse a flavor if the pods select a label that only another flavor of its group declares",
            "kueue#12449",
            ("0.17.6", "0.18.2", "0.19.0"),
            ReleaseEffect.BLOCKS,
            _selecting_a_label_of_some_flavors,
        ),
        Difference(
            "can fail to preempt for a topology-aware Workload that requests several resources",
            "kueue#10193",
            ("0.15.8", "0.16.5", "0.17.0"),
            ReleaseEffect.BLOCKS,
            _preempting_for_a_topology,
        ),
        Difference(
            "swaps the meanings of PreemptionOverBorrowing and BorrowingOverPreemption",
            "kueue#9464",
            ("0.16.2", "0.17.0"),
            ReleaseEffect.BLOCKS,
            lambda now: [
                app for app in now.cluster.applications if app.queue in _queues_with_a_preference(now.cluster)
            ],
            exposed=_queues_with_a_preference,
        ),
        Difference(
            "can prefer a flavor without victims to one that fits, so that a Workload stays pending",
            "kueue#13616",
            ("0.18.5", "0.19.1"),
            ReleaseEffect.BLOCKS,
            lambda now: (),  # the policy follows the running release
            exposed=_queues_with_a_preference,
        ),
        *_OF_THE_MODELLED_RELEASE,
        Difference(
            "counts the Workloads of all flavors with a Topology that share a node",
            "feature gate TASHandleOverlappingFlavors",
            (),
            ReleaseEffect.ADMITS,
            _on_overlapping_flavors,
            since=("0.18.0",),
        ),
        Difference(
            "needs no room for a whole slice if the last one is incomplete",
            "kueue#15640",
            (),
            ReleaseEffect.ADMITS,
            _with_an_incomplete_slice,
            since=("0.18.10", "0.19.6", "0.20.0"),
        ),
        Difference(
            "looks for other victims at once if an earlier preemptor of the same cycle has taken some",
            "kueue#13863",
            (),
            ReleaseEffect.ADMITS,
            _competing_for_victims,
            since=("0.20.0",),
        ),
        Difference(
            "takes a RayCluster for ready once its head is, so no timeout frees the room of one that lacks workers",
            "kueue#17591",
            (),
            ReleaseEffect.BLOCKS,
            _beside_a_ray_cluster,
            since=("0.21.0",),
        ),
    ),
)

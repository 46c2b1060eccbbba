"""How Kueue's releases differ from the modelled one. Each entry was checked against upstream's changelog.

The reader follows the running release in the defaults of feature gates and of ``waitForPodsReady``.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from gangproof.analysis.profiles.releases import Difference, Effect, Prediction, Releases
from gangproof.systems.kueue.retries import behind_other_cohorts, behind_other_pods
from reference.cluster import Application, Caveat, Cluster
from reference.cluster.settings.kueue import KueueSettings, PreemptionPolicy
from reference.manifests.core.releases import version_of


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


_OF_THE_MODELLED_RELEASE: Final = (
    Difference(
        "crashes under fair sharing when preemption cannot free enough in a ClusterQueue without a cohort",
        "kueue#10891",
        ("0.18.0",),
        Effect.BLOCKS,
        _after_a_crash,
        exposed=_fair_queues_without_a_cohort,
    ),
    Difference(
        "does not retry a topology-aware Workload when a Workload of another cohort frees its nodes",
        "pkg/cache/queue/manager.go",
        (),
        Effect.BLOCKS,
        behind_other_cohorts,
    ),
    Difference(
        "does not retry a topology-aware Workload when a pod without a topology assignment frees its nodes",
        "kueue#8709",
        ("0.18.5", "0.19.1"),
        Effect.BLOCKS,
        behind_other_pods,
    ),
)
"""The model leaves these out, so they also apply if the release is unknown."""


class _KueueReleases(Releases):
    def caveats(self, prediction: Prediction) -> Iterator[Caveat]:
        yield from super().caveats(prediction)
        if not version_of(prediction.cluster.release):
            for each in _OF_THE_MODELLED_RELEASE:
                text = f"{each.sentence(self.title, version_of(self.modelled))} ({each.source})"
                yield from (each.effect.caveat(text, app.name) for app in each.gangs(prediction))


RELEASES: Final[Releases] = _KueueReleases(
    "Kueue",
    "0.17.8",
    ("0.16", "0.19"),
    (
        Difference(
            "can refuse a flavor if the pods select a label that only another flavor of its group declares",
            "kueue#12449",
            ("0.17.6", "0.18.2", "0.19.0"),
            Effect.BLOCKS,
            _selecting_a_label_of_some_flavors,
        ),
        Difference(
            "can fail to preempt for a topology-aware Workload that requests several resources",
            "kueue#10193",
            ("0.15.8", "0.16.5", "0.17.0"),
            Effect.BLOCKS,
            _preempting_for_a_topology,
        ),
        Difference(
            "swaps the meanings of PreemptionOverBorrowing and BorrowingOverPreemption",
            "kueue#9464",
            ("0.16.2", "0.17.0"),
            Effect.BLOCKS,
            lambda now: [
                app for app in now.cluster.applications if app.queue in _queues_with_a_preference(now.cluster)
            ],
            exposed=_queues_with_a_preference,
        ),
        Difference(
            "can prefer a flavor without victims to one that fits, so that a Workload stays pending",
            "kueue#13616",
            ("0.18.5", "0.19.1"),
            Effect.BLOCKS,
            lambda now: (),  # the policy follows the running release
            exposed=_queues_with_a_preference,
        ),
        *_OF_THE_MODELLED_RELEASE,
    ),
)

"""How Kueue's releases differ from the modelled one. Each entry was checked against upstream's changelog.

The reader follows the running release in the defaults of feature gates and of ``waitForPodsReady``.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from gangproof.systems.releases import Difference, Effect, Prediction, Releases
from reference.cluster import Application, Cluster
from reference.cluster.settings.kueue import KueueSettings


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
    for app in now.cluster.applications:
        rules = [group.constraints for group in app.task_groups]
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


RELEASES: Final = Releases(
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
    ),
)

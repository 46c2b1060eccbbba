"""The configuration and queues with which a cluster is scheduled.

A cluster read from Volcano's objects has its own settings. Any other cluster gets a configuration that enforces its
queues, so that policies can be compared on it.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from reference.cluster import NOTHING, PODS, Cluster, QueueTree, Resources
from reference.cluster import Queue as ClusterQueue
from reference.cluster.settings.volcano import PluginSettings, QueueStatus, VolcanoSettings
from reference.errors import InputError
from reference.manifests.core.release_table import (
    VOLCANO_HIDES_PODS_ON_HOST,
    VOLCANO_SCORES_CHANGE_OF_BALANCE,
    VOLCANO_SHOWS_PODS_ON_HOST,
)
from reference.manifests.core.releases import version_of
from reference.schedulers.names import running_name
from reference.schedulers.volcano.api import ROOT, Queue
from reference.schedulers.volcano.options import (
    ACTIONS,
    ALL_POINTS,
    Configuration,
    Edition,
    Options,
    PluginOption,
    Point,
)
from reference.schedulers.volcano.plugins import PLUGINS

_POINTS: Final = {
    **{point.value: point for point in Point},
    "enabledOverused": Point.OVERUSED,
    "enabledAllocatable": Point.ALLOCATABLE,
}


def own_settings(cluster: Cluster, options: Options) -> VolcanoSettings | None:
    """Return the cluster's settings if they apply. The editions of 2019 had other plugins."""
    return cluster.settings.volcano if options.edition is Edition.CURRENT else None


def installation(cluster: Cluster, options: Options) -> tuple[Configuration, list[Queue]]:
    """Return the configuration and the queues. Raises InputError if the option ``queues`` cannot enforce them."""
    settings, tree = own_settings(cluster, options), cluster.queues
    if settings is None:
        plugin = plugin_for(tree, options)
        return options.configuration(plugin), queues_of(tree, plugin)
    if options.queues == "proportion":
        _require_flat_limits(tree)
    tiers = [[_plugin(each, options) for each in tier if each.name in PLUGINS] for tier in settings.tiers]
    if not any(each.name == "predicates" and Point.PREDICATE in each.points for tier in tiers for each in tier):
        tiers.append([PluginOption("predicates")])  # the reader's caveat says so
    release = version_of(cluster.release) if cluster.system == "volcano" else ()
    configuration = Configuration(
        tuple(action for action in settings.actions if action in ACTIONS),
        tuple(map(tuple, tiers)),
        predicate_error_cache=settings.predicate_error_cache and options.predicate_error_cache,
        index=options.index,
        disruption_budgets=tuple(budget.for_scheduler(running_name) for budget in cluster.disruption_budgets),
        updates_status=True,
        rounds_shares=True,
        scores_final_balance=VOLCANO_SCORES_CHANGE_OF_BALANCE.is_ahead_of(release),
        spreads_over_hosts=release not in VOLCANO_HIDES_PODS_ON_HOST or release in VOLCANO_SHOWS_PODS_ON_HOST,
    )
    statuses = {each.name: each for each in settings.queues}
    queues = []
    for common, queue in zip(tree, _tree(tree.root, ROOT), strict=True):
        status = statuses.get(common.name) or QueueStatus(common.name)
        own = replace(queue, guarantee=common.guaranteed, hierarchy=status.hierarchy)
        queues.append(replace(own, is_open=status.is_open, created=status.created))
    if tree.root.maximum and settings.is_configured:
        # Only the root gets none of a resource that its capability leaves out.
        unlisted = {name: 0 for node in cluster.nodes for name in node.capacity if name != PODS}
        queues[0] = replace(queues[0], capability=Resources({**unlisted, **tree.root.maximum}))
    return configuration, queues


def _plugin(settings: PluginSettings, options: Options) -> PluginOption:
    if settings.name in ("proportion", "capacity") and options.queues not in ("", settings.name):
        settings = replace(settings, name=options.queues, hierarchy=options.queues == "capacity")
    points = ALL_POINTS - {_POINTS[flag] for flag in settings.disabled if flag in _POINTS}
    return PluginOption(settings.name, points | {Point.HIERARCHY} if settings.hierarchy else points, settings.arguments)


def plugin_for(tree: QueueTree, chosen: Options) -> str:
    """Choose the queue plugin for a cluster without Volcano settings.

    It is ``proportion`` if the queues share by weight and it can enforce all their limits, and otherwise ``capacity``.
    """
    if chosen.queues:
        return chosen.queues
    equals = sum(queue.is_leaf for queue in tree) > 1 and not any(queue.guaranteed for queue in tree)
    by_weight = equals or chosen.edition is not Edition.CURRENT or any(queue.weight != 1 for queue in tree)
    parents = [queue for queue in tree if not queue.is_leaf]
    only_capacity = any(queue.deserved or PODS in queue.maximum for queue in tree) or any(
        queue.maximum or queue.guaranteed or queue.max_applications is not None for queue in parents
    )
    return "proportion" if by_weight and not only_capacity else "capacity"


def queues_of(tree: QueueTree, plugin: str) -> list[Queue]:
    """Translate a queue tree for ``capacity`` or ``proportion``. Raises InputError for a limit that it would ignore."""
    if plugin == "capacity":
        return list(_tree(tree.root, ROOT))
    _require_flat_limits(tree)
    return [queue for leaf in tree.leaves() for queue in _tree(leaf, leaf.name)]


def _tree(queue: ClusterQueue, name: str, parent: str = ROOT) -> Iterator[Queue]:
    yield Queue(
        name,
        weight=max(queue.weight, 1),
        capability=queue.maximum,
        deserved=queue.deserved or queue.guaranteed,
        guarantee=queue.guaranteed if name != ROOT else NOTHING,
        parent=parent,
        priority=queue.priority,
        reclaimable=queue.reclaimable,
        max_jobs=queue.max_applications,
    )
    for child in queue.children:
        yield from _tree(child, child.name, name)


def _require_flat_limits(tree: QueueTree) -> None:
    for queue in tree:
        if not queue.is_leaf and (queue.maximum or queue.max_applications is not None):
            found = f"limits of the parent queue {queue.name}"
        elif PODS in queue.maximum:
            found = f"a limit of pods of the queue {queue.name}"
        else:
            continue
        raise InputError(found, "none, or queues=capacity", where="option queues")

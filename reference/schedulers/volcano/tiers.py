"""The plugins of one session, arranged for looking up which of them have a say in what.

Volcano's configuration lists plugins in *tiers*, most important first. A ``Point`` is a question that actions put to
plugins, such as "which job goes first?". A plugin has a say at a point if it implements the point's method and the
configuration has not switched it off there. With the tiers ``[priority, gang], [drf]``, for example,
``at(Point.JOB_ORDER)`` has all three, and ``at(Point.JOB_READY)`` only gang.
"""

from collections.abc import Sequence
from functools import cache

from reference.schedulers.volcano.options import Point
from reference.schedulers.volcano.plugins.plugin import Plugin

_METHODS = {
    Point.JOB_ORDER: Plugin.job_order,
    Point.JOB_READY: Plugin.job_ready,
    Point.JOB_PIPELINED: Plugin.job_pipelined,
    Point.JOB_STARVING: Plugin.job_starving,
    Point.JOB_ENQUEUED: Plugin.enqueue_refusal,
    Point.TASK_ORDER: Plugin.task_order,
    Point.QUEUE_ORDER: Plugin.queue_order,
    Point.NAMESPACE_ORDER: Plugin.namespace_order,
    Point.PREEMPTABLE: Plugin.preemptable,
    Point.RECLAIMABLE: Plugin.reclaimable,
    Point.PREEMPTIVE: Plugin.preemptive,
    Point.OVERUSED: Plugin.overused,
    Point.ALLOCATABLE: Plugin.allocatable,
    Point.PREDICATE: Plugin.predicate,
    Point.NODE_ORDER: Plugin.node_order,
}


class Tiers:
    """Takes each tier as a list of its plugins, each with the points at which the configuration enables it."""

    def __init__(self, tiers: Sequence[Sequence[tuple[Plugin, frozenset[Point]]]]) -> None:
        self._tiers = [[plugin for plugin, _ in tier] for tier in tiers]
        self._enabled = {plugin: points for tier in tiers for plugin, points in tier}
        self.all = list(self._enabled)
        self.by_class_name = {type(plugin).__name__: plugin for plugin in self.all}
        self._at: dict[Point, list[Plugin]] = {point: [] for point in Point}
        for plugin, points in self._enabled.items():
            plugin_class: type = type(plugin)
            for point in points & _implemented(plugin_class):
                self._at[point].append(plugin)

    def at(self, point: Point) -> Sequence[Plugin]:
        """Return the plugins that have a say at a point, in tier order."""
        return self._at[point]

    def by_tier(self, point: Point) -> list[list[Plugin]]:
        """Return ``at(point)`` tier by tier, without the tiers that have no say."""
        tiers = [[plugin for plugin in tier if plugin in self._at[point]] for tier in self._tiers]
        return [tier for tier in tiers if tier]

    def overriding(self, method: str, enabled_at: Point | None = None) -> list[Plugin]:
        """Return the plugins that implement a method which has no point of its own."""
        default = getattr(Plugin, method)
        return [
            plugin
            for plugin, points in self._enabled.items()
            if getattr(type(plugin), method) is not default and (enabled_at is None or enabled_at in points)
        ]


@cache
def _implemented(plugin: type[Plugin]) -> frozenset[Point]:
    return frozenset(point for point, method in _METHODS.items() if getattr(plugin, method.__name__) is not method)

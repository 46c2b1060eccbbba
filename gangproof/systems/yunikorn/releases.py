"""How YuniKorn's releases differ from the modelled commits. Each entry was checked against upstream's tags."""

from collections.abc import Callable
from typing import Final

from gangproof.analysis.profiles.releases import Difference, Prediction, ReleaseEffect, Releases
from reference.cluster import NOTHING, Application, Queue


def _preempting_beside_pending_gangs(now: Prediction) -> list[Application]:
    return now.evicting() if now.pending() else []


def _preempting_in_a_crowded_queue(now: Prediction) -> list[Application]:
    crowded = {app.queue for app in now.pending()}
    return [app for app in now.evicting() if app.queue in crowded]


def _with_small_victims(now: Prediction) -> list[Application]:
    """Both rules agree if any one victim frees all that a pod requests."""
    freed = {pod.name: pod.resources for pod in (*now.cluster.running, *now.cluster.foreign)}
    return [
        app
        for app in now.evicting()
        if not all(
            group.min_resource.without_pods().fits_in(freed.get(eviction.victim, NOTHING))
            for eviction in now.placement.evictions
            if eviction.preemptor == app.name
            for group in app.task_groups
        )
    ]


def _pending_with_a_guarantee(now: Prediction) -> list[Application]:
    """Return the pending gangs that may preempt pods that are each smaller than theirs."""
    cluster = now.cluster
    guaranteed = {below.name for queue in cluster.queues if queue.guaranteed for below in _subtree(queue)}
    if not guaranteed:
        return []
    sizes = {(pod.queue, pod.resources) for pod in cluster.running if pod.queue}
    return [
        app
        for app in now.pending()
        if app.can_preempt
        and app.queue in guaranteed
        and any(
            queue != app.queue and not group.min_resource.without_pods().fits_in(size)
            for queue, size in sizes
            for group in app.task_groups
        )
    ]


def _subtree(queue: Queue) -> list[Queue]:
    return [queue, *(below for child in queue.children for below in _subtree(child))]


def _covering_the_request(effect: ReleaseEffect, gangs: Callable[[Prediction], list[Application]]) -> Difference:
    text = "takes victims until they cover every resource of the pod, where earlier releases stop at the second"
    return Difference(text, "YUNIKORN-3137", (), effect, gangs, since=("1.10.0",))


RELEASES: Final = Releases(
    "YuniKorn",
    "be3bb487 (near 1.9.0)",
    "yunikorn",
    (
        Difference(
            "never preempts on a node that another pending pod has reserved",
            "YUNIKORN-3092",
            ("1.8.0",),
            ReleaseEffect.BLOCKS,
            _preempting_beside_pending_gangs,
        ),
        Difference(
            "can use up a queue's preemption attempts on pods that may not preempt",
            "YUNIKORN-3139",
            ("1.8.0",),
            ReleaseEffect.BLOCKS,
            _preempting_in_a_crowded_queue,
        ),
        Difference(
            "chooses other victims, and looks for them outside a queue that is near its maximum",
            "YUNIKORN-3233 and YUNIKORN-3241",
            ("1.9.0",),
            ReleaseEffect.VICTIMS,
            Prediction.evicting,
        ),
        _covering_the_request(ReleaseEffect.BLOCKS, _with_small_victims),
        _covering_the_request(ReleaseEffect.ADMITS, _pending_with_a_guarantee),
        _covering_the_request(ReleaseEffect.EVICTS, _pending_with_a_guarantee),
    ),
)

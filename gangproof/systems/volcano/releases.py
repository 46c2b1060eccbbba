"""How Volcano's releases differ from the modelled commit. Each entry was checked against upstream's tags."""

from collections.abc import Callable, Iterator
from typing import Final

from gangproof.analysis.profiles.releases import Difference, Prediction, ReleaseEffect, Releases
from gangproof.systems.volcano.limited_root import blocked_by_the_root, helped_by_the_root, is_hierarchical, minimum_of
from reference.cluster import NOTHING, PODS, Application, Cluster, EvictionRule, Queue, ReasonCode, Resources, total
from reference.cluster.reasons import Reason
from reference.cluster.settings.volcano import VolcanoSettings


def _settings(now: Prediction) -> VolcanoSettings:
    return now.cluster.settings.volcano or VolcanoSettings()


def _to_enqueue(now: Prediction) -> list[Application]:
    gangs = now.cluster.gangs() if "enqueue" in _settings(now).actions else {}
    return [app for app in now.cluster.applications if app.name in gangs and not gangs[app.name].holds_quota]


def _queues_that_reclaim_below_the_root(cluster: Cluster) -> list[str]:
    settings = cluster.settings.volcano or VolcanoSettings()
    capacity = settings.plugin("capacity")
    is_exposed = capacity and capacity.hierarchy and {"enqueue", "reclaim"} <= set(settings.actions)
    return [each.name for each in cluster.queues.leaves() if is_exposed and each.deserved]


def _under_an_oversubscribed_parent(now: Prediction) -> tuple[Application, ...]:
    supply = total(node.capacity for node in now.cluster.nodes)

    def is_invalid(queue: Queue, capability: Resources, deserved: Resources, guaranteed: Resources) -> bool:
        children = queue.children
        return (
            not total(each.deserved for each in children).fits_in(deserved)
            or not total(each.guaranteed for each in children).fits_in(guaranteed)
            or any(
                not each.maximum.fits_in(capability)
                or is_invalid(each, Resources({**capability, **each.maximum}), each.deserved, each.guaranteed)
                for each in children
            )
        )

    root = now.cluster.queues.root
    guaranteed = root.guaranteed or total(each.guaranteed for each in root.children)
    is_stopped = is_hierarchical(now.cluster) and is_invalid(
        root, root.maximum or supply, root.deserved or supply, guaranteed
    )
    return now.cluster.applications if is_stopped else ()


def _reclaiming_above_deserved(now: Prediction) -> Iterator[Application]:
    if not _settings(now).plugin("capacity"):
        return
    for app in now.evicting(EvictionRule.RECLAIM):
        queue = now.cluster.queues.find(app.queue)
        after, deserved = now.cluster.queue_usage(app.queue) + app.placeholder_ask, queue.deserved if queue else NOTHING
        if any(after[name] > deserved.amount(name) for name in app.placeholder_ask if name != PODS):
            yield app


def _reclaiming_beyond_capability(now: Prediction) -> Iterator[Application]:
    """Yield the enqueued gangs that a capability keeps out, in a queue that deserves more of another resource."""
    if not (_settings(now).plugin("capacity") and "reclaim" in _settings(now).actions):
        return
    cluster = now.cluster
    queues = {queue.name: queue for queue in cluster.queues}
    lenders = {pod.queue for pod in cluster.running if pod.queue in queues and queues[pod.queue].reclaimable}
    for app in now.pending():
        queue, used = queues[app.queue], cluster.queue_usage(app.queue)
        asks = [(key, n) for group in app.task_groups for key, n in group.min_resource.without_pods().items() if n]
        shares = (queue.deserved, queue.guaranteed)  # a queue deserves at least its guarantee
        is_owed = any(used.amount(key) + n <= share.amount(key) for key, n in asks for share in shares)
        reason = Reason.of(now.placement.pending[app.name])
        after = used + app.placeholder_ask  # the reason is about one pod, and a later one may pass the capability
        is_capped = reason.code is ReasonCode.QUOTA or any(after.amount(key) > n for key, n in queue.maximum.items())
        if is_capped and is_owed and reason.details.get("refused_by") != "enqueue" and lenders - {app.queue}:
            yield app


def _beside_a_partly_bound_group(now: Prediction) -> Iterator[Application]:
    inqueue = {each.name for each in _settings(now).pod_groups if each.phase == "Inqueue"}
    queues = {pod.queue for pod in now.cluster.running if pod.application in inqueue}
    if not queues:
        return
    for app in _to_enqueue(now):
        queue = now.cluster.queues.find(app.queue)
        if queue and app.queue in queues:
            own = (each.definition for each in now.cluster.gangs().values() if each.name in inqueue)
            counted = total(minimum_of(each) for each in own if each.queue == app.queue) + minimum_of(app)
            limit = total(node.capacity for node in now.cluster.nodes).min_limit(queue.maximum)
            if not (now.cluster.queue_usage(app.queue) + counted).fits_in_limit(limit):
                yield app


def _behind_a_refused_job(now: Prediction) -> list[Application]:
    tiers = [[each.name for each in tier] for tier in _settings(now).tiers]
    is_too_early = any(
        not {"proportion", "capacity"}.isdisjoint(tier[: tier.index("overcommit")])
        for tier in tiers
        if "overcommit" in tier
    )
    if not is_too_early:
        return []
    pending = now.placement.pending
    queues = {app.queue for app in now.pending() if Reason.of(pending[app.name]).code is ReasonCode.OVERCOMMIT}
    return [app for app in _to_enqueue(now) if app.queue in queues and app.name not in pending]


def _has_hard_topology(app: Application) -> bool:
    return any(each.required for each in app.all_topology)


def _with_topology_below_higher_priority(now: Prediction) -> list[Application]:
    running = now.cluster.running if "preempt" in _settings(now).actions else ()
    stated = {group.name for group in _settings(now).pod_groups if group.has_topology}  # even if it restricts nothing
    with_topology = (app for app in now.pending() if app.all_topology or app.name in stated)
    return [
        app for app in with_topology if any(pod.queue == app.queue and pod.priority < app.priority for pod in running)
    ]


def _reclaiming_beside_rules_between_pods(now: Prediction) -> list[Application]:
    if "reclaim" not in _settings(now).actions:
        return []
    cluster = now.cluster
    is_repelled = any(pod.neighbours.anti_affinity for pod in cluster.running)
    return [
        app
        for app in cluster.applications
        if any(pod.queue and pod.queue != app.queue for pod in cluster.running)
        and (is_repelled or any(group.neighbours.has_required_rules for group in app.task_groups))
    ]


def _rechecking_filters(effect: ReleaseEffect, gangs: Callable[[Prediction], list[Application]]) -> Difference:
    """Return the change that makes ``reclaim`` run the filters again. Of ``gangs``, it affects some by ``effect``."""

    def affected(now: Prediction) -> list[Application]:
        exposed = {app.name for app in _reclaiming_beside_rules_between_pods(now)}
        return [app for app in gangs(now) if app.name in exposed] if exposed else []

    text = "reclaims until the pod passes the node's filters too, and not only until its request fits"
    return Difference(text, "commit 7b1f5c384", (), effect, affected, since=("1.14.5", "1.15.2", "1.16.0"))


RELEASES: Final = Releases(
    "Volcano",
    "ed72c7c8 (after 1.15.1)",
    "volcano",
    (
        Difference(
            "limits the root queue to the cluster's size, so a job that must evict pods is never enqueued, "
            "and waiting jobs can keep out one that fits",
            "commit 95b765350",
            ("1.14.2", "1.15.0"),
            ReleaseEffect.BLOCKS,
            blocked_by_the_root,
            exposed=_queues_that_reclaim_below_the_root,
        ),
        Difference(
            "limits the root queue to the cluster's size, so a job that is not enqueued can leave room for others",
            "commit 95b765350",
            ("1.14.2", "1.15.0"),
            ReleaseEffect.ADMITS,
            helped_by_the_root,
        ),
        Difference(
            "disables the capacity plugin, and with it scheduling, if child queues claim more than their parent has",
            "commit 2110b5b3d",
            ("1.14.0",),
            ReleaseEffect.BLOCKS,
            _under_an_oversubscribed_parent,
        ),
        Difference(
            "reclaims only if the queue deserves enough of every resource that the pod requests",
            "commit d2380b0ae",
            ("1.13.1", "1.14.0"),
            ReleaseEffect.BLOCKS,
            _reclaiming_above_deserved,
        ),
        Difference(
            "reclaims beyond a queue's capability, so it may evict pods again and again for a job that cannot start",
            "commit f28e22fbc",
            ("1.15.0",),
            ReleaseEffect.EVICTS,
            _reclaiming_beyond_capability,
            since=("1.13.1",),
        ),
        Difference(
            "counts the bound pods of an Inqueue PodGroup twice, which can keep another job from being enqueued",
            "commits 6db3122b4 and 0b82db775",
            ("1.15.0",),
            ReleaseEffect.BLOCKS,
            _beside_a_partly_bound_group,
        ),
        Difference(
            "charges a queue for a job that overcommit then refuses, which can keep later jobs from being enqueued",
            "commit 5be98af37",
            ("1.16.0",),
            ReleaseEffect.BLOCKS,
            _behind_a_refused_job,
        ),
        Difference(
            "does not schedule a job that has sub-groups but no hard networkTopology",
            "commit 56c69011b",
            ("1.14.1", "1.15.0"),
            ReleaseEffect.BLOCKS,
            lambda now: [app for app in now.cluster.applications if app.composites and not _has_hard_topology(app)],
            since=("1.14.0",),
        ),
        Difference(
            "has no partitionPolicy or subGroupPolicy, and schedules the job without it",
            "commit a33af068e",
            ("1.14.0",),
            ReleaseEffect.ADMITS,
            lambda now: [app for app in now.pending() if app.composites],
        ),
        Difference(
            "ignores highestTierName in a partitionPolicy or subGroupPolicy",
            "commit 863336447",
            ("1.14.2", "1.15.0"),
            ReleaseEffect.ADMITS,
            lambda now: [app for app in now.pending() if any(group.topology for group in app.task_groups)],
            since=("1.14.0",),
        ),
        Difference(
            "lets a job with a networkTopology preempt",
            "commit c3aab78ca",
            ("1.14.0",),
            ReleaseEffect.ADMITS,
            _with_topology_below_higher_priority,
        ),
        Difference(
            "can reclaim more pods than a job needs",
            "commits 3e7386508 and 98f47f5d3",
            ("1.15.0",),
            ReleaseEffect.VICTIMS,
            lambda now: now.evicting(EvictionRule.RECLAIM),
        ),
        _rechecking_filters(ReleaseEffect.ADMITS, Prediction.pending),
        _rechecking_filters(ReleaseEffect.BLOCKS, Prediction.evicting),
    ),
)

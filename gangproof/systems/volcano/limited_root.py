"""Volcano before 1.14.2 limits the root of hierarchical queues to the size of the cluster.

A job is then enqueued only if its ``minResources`` fit beside the allocated pods and the other enqueued jobs.
A job that is refused reserves nothing. The limit also passes down the tree, less the guarantees of each queue's
siblings. Later releases do all this if the root has a capability, so we give it one and run the model again.
"""

from collections.abc import Sequence
from dataclasses import replace
from functools import lru_cache

from gangproof.analysis.profiles.releases import Prediction
from gangproof.systems.volcano.misfits import MAY_STAY, may_never_get_pods, possible_misfits
from reference.cluster import (
    Application,
    Cluster,
    GangState,
    Placement,
    QueueTree,
    Reason,
    ReasonCode,
    Resources,
    total,
)
from reference.cluster.status import Lifetime

_BEHIND_OTHERS = (ReasonCode.QUOTA_HELD, ReasonCode.OVERCOMMIT)
_NOT_ENQUEUED = (ReasonCode.QUOTA, *_BEHIND_OTHERS)


def blocked_by_the_root(now: Prediction) -> list[Application]:
    """Return the gangs that start in the model, now or later, and may not under the root's limit."""
    if not _may_reach_the_limit(now.cluster):
        return []
    limited = now.of_variant(with_limited_root)
    size = _size(now.cluster)
    blocked = {*(limited.pending.keys() - now.placement.pending.keys()), *_kept_out_later(now)}
    for app in now.pending():
        # The guarantees of other queues can make the limit too small for a gang that the nodes could hold.
        is_too_large = _code(limited, app.name) is ReasonCode.QUOTA
        # A job that only the model enqueues can start after other ties, or later, while a waiting job holds the root.
        is_refused = _is_refused_by_the_root(now, app.name)
        if (is_too_large or is_refused) and _may_be_enqueued(now.cluster, size, app):
            blocked.add(app.name)
    return [app for app in now.cluster.applications if app.name in blocked]


def helped_by_the_root(now: Prediction) -> list[Application]:
    """Return the gangs that stay pending in the model, and may get what a job that is not enqueued leaves them."""
    if not _may_reach_the_limit(now.cluster):
        return []
    pending = now.placement.pending
    limited = now.of_variant(with_limited_root)
    if limited.pending.keys() - pending.keys():  # its nodes stay free, now or for a later gang
        return now.pending()
    kept_out = {name for name in pending if _is_refused_by_the_root(now, name)}
    kept_out.update(name for name in _kept_out_later(now) if not _is_enqueued(limited, name))
    gangs = now.cluster.gangs()
    # In the model, a service may start later and then keep its nodes.
    services = {name for name in kept_out if gangs[name].lifetime is Lifetime.SERVICE}

    def may_gain(name: str) -> bool:
        rivals = kept_out if _code(now.placement, name) in _BEHIND_OTHERS else services
        return name not in limited.pending or any(rival != name for rival in rivals)

    return [app for app in now.pending() if may_gain(app.name)]


def with_limited_root(cluster: Cluster) -> Cluster:
    """Return the cluster with the root's limit of those releases. Its own capability is only its children's default."""
    root = cluster.queues.root
    asked = (name for app in cluster.applications for name in minimum_of(app))
    limit = Resources({**dict.fromkeys(asked, 0), **_size(cluster)}).without_pods()
    children = tuple(replace(child, maximum=Resources({**root.maximum, **child.maximum})) for child in root.children)
    return replace(cluster, queues=QueueTree(replace(root, maximum=limit, children=children)))


def is_hierarchical(cluster: Cluster) -> bool:
    """Return whether the capacity plugin follows the tree of queues."""
    capacity = cluster.settings.volcano.plugin("capacity") if cluster.settings.volcano else None
    return capacity is not None and capacity.hierarchy


def minimum_of(app: Application) -> Resources:
    """Return what a job reserves once it is enqueued."""
    return app.placeholder_ask if app.min_resources is None else app.min_resources


def _size(cluster: Cluster) -> Resources:
    return total(node.capacity for node in cluster.nodes)


def _may_reach_the_limit(cluster: Cluster) -> bool:
    """Spare the second run if the cluster can hold all that anyone may claim."""
    if not is_hierarchical(cluster):
        return False
    claims = [pod.resources for pod in cluster.running]
    claims += [queue.guaranteed for queue in cluster.queues]
    claims += [minimum_of(gang.definition) for gang in cluster.gangs().values()]
    claims += [group.pod_resource * group.max_pods for app in cluster.applications for group in app.task_groups]
    return bool(cluster.queues.root.maximum) or not total(claims).without_pods().fits_in(_size(cluster))


def _code(placement: Placement, name: str) -> ReasonCode | None:
    return Reason.of(placement.pending[name]).code if name in placement.pending else None


def _is_enqueued(placement: Placement, name: str) -> bool:
    return _code(placement, name) not in _NOT_ENQUEUED


def _is_refused_by_the_root(now: Prediction, name: str) -> bool:
    return _is_enqueued(now.placement, name) and not _is_enqueued(now.of_variant(with_limited_root), name)


def _may_be_enqueued(cluster: Cluster, size: Resources, app: Application) -> bool:
    """Return whether the job's minimum is within the size of the cluster and the capabilities of its queues."""
    return minimum_of(app).without_pods().fits_in(size) and _fits_its_queues(cluster, app)


def _fits_its_queues(cluster: Cluster, app: Application) -> bool:
    minimum = minimum_of(app).without_pods()
    return all(minimum.fits_in_limit(queue.maximum) for queue in cluster.queues.path(app.queue))


@lru_cache(maxsize=1)  # both differences ask about the same prediction in turn
def _kept_out_later(now: Prediction) -> frozenset[str]:
    """Return the jobs that the root may still refuse when the batch work has ended.

    The second run does not show that for a job that its queue or the overcommit plugin refuses first, or that a
    misfit overtakes in another order.
    """
    cluster, limited = now.cluster, now.of_variant(with_limited_root)
    gangs, size = cluster.gangs(), _size(cluster)
    jobs = [app for app in cluster.applications if _may_be_enqueued(cluster, size, app)]
    misfits = _misfits(now, jobs)
    holders = dict(misfits)
    for app in jobs:
        waits_for_nodes = app.name in limited.pending and _is_enqueued(limited, app.name)
        if waits_for_nodes or gangs[app.name].lifetime in MAY_STAY:
            holders[app.name] = minimum_of(app)
    services = total(pod.resources for pod in cluster.running if pod.queue and pod.lifetime in MAY_STAY)
    kept, kept_by_misfits = services + total(holders.values()), services + total(misfits.values())

    def may_be_refused(app: Application) -> bool:
        minimum = minimum_of(app).without_pods()
        if not _is_enqueued(limited, app.name):
            claimed = kept if app.name in holders else kept + minimum
        elif misfits.keys() - {app.name} and not gangs[app.name].holds_quota:
            claimed = kept_by_misfits if app.name in misfits else kept_by_misfits + minimum
        else:
            return False
        return any(claimed.amount(name) > size.amount(name) for name, amount in minimum.items() if amount)

    # A job's minResources can exceed the cluster although its pods fit, and then only the root refuses it.
    fitting = (app for app in now.pending() if app.placeholder_ask.without_pods().fits_in(size))
    return frozenset(app.name for app in fitting if _fits_its_queues(cluster, app) and may_be_refused(app))


def _misfits(now: Prediction, jobs: Sequence[Application]) -> dict[str, Resources]:
    """Return the part of the root that each job keeps if it is enqueued and never starts."""
    cluster, limited = now.cluster, now.of_variant(with_limited_root)
    gangs, size = cluster.gangs(), _size(cluster)
    waiting = [app for app in jobs if app.name in limited.pending and gangs[app.name].state is GangState.WAITING]
    names = possible_misfits(with_limited_root(cluster), waiting)
    found = (gang.definition for gang in gangs.values() if gang.name in names or may_never_get_pods(gang))
    queues = {queue.name for queue in cluster.queues}
    return {app.name: minimum_of(app) for app in found if app.queue in queues and _may_be_enqueued(cluster, size, app)}

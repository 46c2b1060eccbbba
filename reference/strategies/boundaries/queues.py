"""Draws the queue tree, and limits that some of the gangs reach."""

from collections.abc import Iterable
from dataclasses import replace
from typing import Final

from reference.cluster import NOTHING, PODS, VCORE, Cluster, Limit, Queue, QueueTree, Resources, User, total
from reference.cluster.features import Feature
from reference.cluster.settings.kueue import FlavorQuota, KueueSettings, QueueSpec, ResourceFlavor, ResourceGroup
from reference.strategies.boundaries.shape import Aspect, Shape

_NAMES: Final = ("a", "ab", "b")
"""One is a prefix of another, and every parent uses the same ones."""
_LIMITED: Final = (
    (Limit(users=("*",)),),
    (Limit(users=("ann",)),),
    (Limit(users=("ann", "bob")), Limit(users=("*",))),
    (Limit(groups=("ops", "ml")),),
    (Limit(users=("bob",), groups=("ml",)), Limit(groups=("*",))),
)


def draw_tree(shape: Shape) -> Queue:
    """Return queues without limits. One branch has the shape's depth."""

    def queue(name: str, depth: int) -> Queue:
        names = shape.random.sample(_NAMES, shape.pick([1, 2, 2])) if depth else []
        children = [
            queue(f"{name}.{each}", shape.upto(min(depth, 2)) - 1 if i else depth - 1) for i, each in enumerate(names)
        ]
        return Queue(name, children=tuple(sorted(children, key=lambda each: each.name)))

    is_limited = shape.has(Aspect.QUOTAS, Aspect.MAX_APPLICATIONS, Feature.RESERVED, Feature.USER_LIMITS)
    return queue("root", 2 if shape.has(Feature.FLAVORS) else shape.sizes["depth"] if is_limited else 1)


def _demand(shape: Shape, cluster: Cluster, queue: Queue, users: Iterable[User] | None = None) -> tuple[Resources, int]:
    """Return the usage and the number of applications in ``queue`` if some of its gangs start."""
    names = {each.name for each in queue.walk()}
    allowed = None if users is None else set(users)
    running = [p for p in cluster.running if p.queue in names and (allowed is None or p.user in allowed)]
    waiting = [a for a in cluster.applications if a.queue in names and (allowed is None or a.user in allowed)]
    started = shape.some(waiting) if shape.chance(0.9) else []
    asks = (g.pod_resource * shape.pick([g.min_member, g.max_pods]) for app in started for g in app.task_groups)
    applications = {pod.application for pod in running if pod.application} | {app.name for app in started}
    return total([*(pod.resources for pod in running), *asks]), len(applications)


def _amounts(shape: Shape, demand: Resources) -> Resources:
    names = shape.some(shape.resources) if shape.chance(0.8) else [PODS]
    if shape.sometimes(Aspect.ODD_AMOUNTS, 0.1):
        return Resources({names[0]: 0})
    return Resources({name: shape.near(name, demand.amount(name)) for name in names})


def with_limits(shape: Shape, cluster: Cluster) -> Cluster:
    """Put each kind of limit on one or two queues with waiting gangs. The others have generous maxima, or none."""
    busy = [
        queue.name
        for queue in cluster.queues
        if any(f"{a.queue}.".startswith(f"{queue.name}.") for a in cluster.applications)
    ]
    kinds = (Aspect.QUOTAS, Aspect.MAX_APPLICATIONS, Feature.USER_LIMITS, Feature.RESERVED)
    chosen = {kind: shape.some(busy)[: shape.pick([1, 1, 2, 3])] if shape.has(kind) else [] for kind in kinds}
    requests = [group.pod_resource * group.max_pods for app in cluster.applications for group in app.task_groups]
    generous = total([*requests, *(pod.resources for pod in cluster.running)])

    def limited(queue: Queue) -> Queue:
        queue = replace(queue, children=tuple(map(limited, queue.children)))
        if shape.sometimes(Aspect.QUOTAS, 0.3):
            queue = replace(queue, maximum=Resources({n: generous.amount(n) for n in shape.some(shape.resources)}))
        if queue.name in chosen[Aspect.QUOTAS]:
            tight = _amounts(shape, _demand(shape, cluster, queue)[0])
            queue = replace(queue, maximum=Resources({**queue.maximum, **tight}))
        if queue.name != "root" and shape.sometimes(Aspect.QUOTAS, 0.2):
            queue = replace(queue, guaranteed=queue.maximum or _amounts(shape, _demand(shape, cluster, queue)[0]))
        if queue.name in chosen[Aspect.MAX_APPLICATIONS]:
            queue = replace(queue, max_applications=shape.near(PODS, _demand(shape, cluster, queue)[1]))
        if queue.name in chosen[Feature.USER_LIMITS]:
            queue = replace(
                queue, limits=tuple(_user_limit(shape, cluster, queue, each) for each in shape.pick(_LIMITED))
            )
        if queue.name in chosen[Feature.RESERVED] and queue.children:
            queue = _with_reservation(shape, cluster, queue)
        return replace(queue, weight=shape.upto(3)) if shape.has(Feature.SHARES) else queue

    return replace(cluster, queues=QueueTree(limited(cluster.queues.root)))


def _user_limit(shape: Shape, cluster: Cluster, queue: Queue, limit: Limit) -> Limit:
    users = [app.user for app in cluster.applications]
    demand, applications = _demand(shape, cluster, queue, users if limit.groups else [shape.pick(users)])
    if shape.chance(0.4):
        return replace(limit, applications=max(shape.near(PODS, applications), 1))
    return replace(limit, resources=_amounts(shape, demand))


def _with_reservation(shape: Shape, cluster: Cluster, queue: Queue) -> Queue:
    owner, amount = shape.pick(queue.children), 1000 * shape.upto(4)
    demand = _demand(shape, cluster, queue)[0].amount(VCORE)
    maximum = max(shape.near(VCORE, demand + shape.pick([0, amount])), amount)
    children = (
        replace(each, reserved=Resources({VCORE: amount})) if each is owner else each for each in queue.children
    )
    return replace(queue, maximum=Resources({**queue.maximum, VCORE: maximum}), children=tuple(children))


def with_flavors(shape: Shape, cluster: Cluster) -> Cluster:
    """Make the leaves Kueue's ClusterQueues and their parents cohorts, with a flavor for each zone."""
    flavors = tuple(ResourceFlavor(f"zone-{zone}", (("zone", zone),)) for zone in "ab")

    def spec(queue: Queue) -> QueueSpec:
        cohort = queue.name.rpartition(".")[0]
        quotas = []
        if queue.is_leaf:
            for flavor in flavors:
                demand = _demand(shape, cluster, queue)[0]
                nominal = Resources({name: shape.near(name, demand.amount(name)) for name in shape.resources})
                limits = [NOTHING, NOTHING, Resources({VCORE: 0}), Resources({VCORE: min(1000, nominal[VCORE])})]
                limits = limits if cohort != "root" else [NOTHING]
                quotas.append(FlavorQuota(flavor.name, nominal, shape.pick(limits), shape.pick(limits)))
        groups = (ResourceGroup(tuple(shape.resources), tuple(quotas)),) if quotas else ()
        return QueueSpec(queue.name, "" if cohort == "root" else cohort, groups)

    kueue = KueueSettings(flavors, tuple(spec(queue) for queue in cluster.queues if queue.name != "root"))
    return replace(cluster, settings=replace(cluster.settings, kueue=kueue), system="kueue")

"""Kueue's quota in a cluster that has no ClusterQueues.

The other policies start a gang only if the nodes have room for it. Kueue looks only at quota, and without any it would
admit every gang at once, whose pods would then hold the nodes piecemeal. So its quota is what the nodes have.
"""

from collections.abc import Hashable, Iterable, Mapping
from dataclasses import replace
from typing import Final

from reference.cluster import (
    NOTHING,
    PODS,
    Application,
    Cluster,
    Node,
    Placement,
    QueueTree,
    Reason,
    ReasonCode,
    Resources,
    TaskGroup,
    total,
)
from reference.cluster.fewer_features import reduce_with_caveats
from reference.cluster.settings.kueue import Workload
from reference.dynamics import Cycle, Scheduler
from reference.framework import Policy, PolicyRun
from reference.framework.causes import causes_of, with_causes
from reference.framework.options import check_names
from reference.framework.registry import is_external
from reference.schedulers.limits import refuse_too_many_pods

_NO_QUOTA: Final = Reason("it exceeds what is left of the capacity of the nodes", ReasonCode.QUOTA)
TOO_LARGE: Final = Reason("it does not fit even on the idle nodes", ReasonCode.NO_NODE_FITS)


def needs_default_quota(cluster: Cluster, policy: str) -> bool:
    """Return whether the policy is Kueue, and the input does not configure it."""
    return policy == "kueue" and not is_external(policy) and cluster.settings.kueue is None


class KueueWithDefaultQuota(Scheduler):
    """The scheduler of one run. Its quota is a maximum of the root queue, and follows the nodes as they come and go."""

    def __init__(self, policy: Policy, options: Mapping[str, object] | None = None) -> None:
        super().__init__(policy, options)
        check_names("kueue", self.options)
        self._nodes: tuple[Node, ...] = ()
        self._sizes: list[tuple[str, Resources]] = []
        self._capacity = NOTHING
        self._asks: dict[str, tuple[Application, Resources]] = {}
        self._fits: dict[TaskGroup, bool] = {}
        self._holders: dict[str, tuple[Application, Workload]] = {}
        """The admitted gangs, which keep their quota while they wait for nodes. Any other holds that of its pods."""
        self._settled: object = None
        """The input of the last cycle, if that has changed nothing."""

    def cycle(self, cluster: Cluster, known: PolicyRun | None = None, memory: Hashable = None) -> Cycle:
        self._follow_nodes(cluster.nodes)
        whole = {each.definition.name: each.definition for each in cluster.statuses if not each.succeeded}
        self._holders = {name: each for name, each in self._holders.items() if whole.get(name) == each[0]}
        shown, cycle = self._with_quota(cluster), Cycle(Placement((), ()))
        if shown.applications and (given := (shown.applications, shown.running)) != self._settled:
            cycle = self._admit_and_bind(shown, whole)
            self._settled = given if cycle.changes_nothing else None
        placement = cycle.placement
        decided = {*placement.admitted, *placement.pending}
        others = {
            app.name: _NO_QUOTA if all(map(self._may_fit, app.task_groups)) else TOO_LARGE
            for app in cluster.applications
            if app.name not in decided
        }
        return replace(cycle, placement=replace(placement, pending=with_causes(causes_of(placement.pending), others)))

    def _admit_and_bind(self, cluster: Cluster, whole: Mapping[str, Application]) -> Cycle:
        from reference.schedulers.kueue.policy import admit_and_bind  # other policies start faster without it

        reduced, _ = reduce_with_caveats(cluster, self.policy.features, "kueue")
        refuse_too_many_pods(reduced)
        holders = tuple(workload for _, workload in self._holders.values())
        result, run = admit_and_bind(reduced, {}, self.tables(cluster), holders)
        for name, workload in run.changes().workloads.items():
            if name in whole and all(each.min_count == each.count for each in workload.pod_sets):
                self._holders[name] = whole[name], workload
        return Cycle(result.placement)

    def _follow_nodes(self, nodes: tuple[Node, ...]) -> None:
        if nodes is self._nodes or (sizes := [(node.name, node.available) for node in nodes]) == self._sizes:
            return
        self._capacity = capacity_of(nodes)
        self._nodes, self._sizes, self._fits, self._holders, self._settled = nodes, sizes, {}, {}, None

    def _with_quota(self, cluster: Cluster) -> Cluster:
        """Return the cluster with the quota, and with only the waiting gangs that have it or may get it.

        A gang that the empty nodes cannot hold gets none, because it would keep it for ever.
        """
        cordoned = {node.name for node in cluster.nodes if not node.schedulable}
        elsewhere = total(pod.resources for pod in cluster.running if pod.node in cordoned)
        quota = Resources({name: amount + elsewhere.amount(name) for name, amount in self._capacity.items()})
        unbound = [self._ask(app) for app in cluster.applications if app.name in self._holders]
        left = quota.left_of_limit(total([*unbound, *[pod.resources for pod in cluster.running]]))
        admitted = {pod.application for pod in cluster.running}.union(self._holders)
        able = [
            app
            for app in cluster.applications
            if app.name in admitted or (self._ask(app).fits_in_limit(left) and all(map(self._may_fit, app.task_groups)))
        ]
        root = replace(cluster.queues.root, maximum=cluster.queues.root.maximum.min_limit(quota))
        return replace(cluster, queues=QueueTree(root), applications=tuple(able))

    def _ask(self, app: Application) -> Resources:
        known = self._asks.get(app.name)
        if known is None or known[0] is not app:
            known = self._asks[app.name] = app, app.placeholder_ask
        return known[1]

    def _may_fit(self, group: TaskGroup) -> bool:
        fits = self._fits.get(group)
        if fits is None:
            fits = self._fits[group] = fits_empty_nodes(self._nodes, group)
        return fits


def capacity_of(nodes: Iterable[Node]) -> Resources:
    """Return the default quota."""
    usable = [node for node in nodes if node.schedulable]
    capacity = total(node.available for node in usable)
    return capacity if all(PODS in node.capacity for node in usable) else capacity.without_pods()


def fits_empty_nodes(nodes: Iterable[Node], group: TaskGroup) -> bool:
    """Return whether the nodes can hold the minimum of a task group."""
    return sum(_room(node, group) for node in nodes if node.admits(group.constraints)) >= group.min_member


def _room(node: Node, group: TaskGroup) -> int:
    """Return how many pods of the group an empty node holds."""
    request = node.counted(group.pod_resource)
    counts = (max(node.available.amount(name), 0) // amount for name, amount in request.items() if amount > 0)
    return min(counts, default=group.min_member)

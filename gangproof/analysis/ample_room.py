"""Shows by counting that all waiting pods find a node, whichever nodes the scheduler chooses."""

from collections.abc import Mapping

from reference.cluster import Cluster, Resources, TaskGroup


def always_has_room(cluster: Cluster) -> bool:
    """Return whether the waiting pods are too few to keep any of them off all its nodes, wherever they go."""
    groups = [group for app in cluster.applications for group in app.task_groups]
    flavors = cluster.settings.kueue.flavors if cluster.settings.kueue else ()
    bound = (*cluster.running, *cluster.foreign)
    if (
        any(app.all_topology for app in cluster.applications)
        or any(group.neighbours.has_required_rules for group in groups)
        or any(pod.neighbours.has_required_rules for pod in bound)
        or any(flavor.node_labels or flavor.levels for flavor in flavors)
        or any(node.devices for node in cluster.nodes)
    ):
        return False
    names = {name for group in groups for name in group.pod_resource}
    largest = {name: max(group.pod_resource.amount(name) for group in groups) for name in names}
    free = cluster.free_by_node()
    pods = sum(group.max_pods for group in groups)

    def pods_to_block(group: TaskGroup) -> int:
        usable = (node for node in cluster.nodes if node.admits(group.constraints))
        return sum(_pods_to_fill(free[node.name], node.counted(group.pod_resource), largest, pods) for node in usable)

    shapes = {(group.pod_resource, group.constraints): group for group in groups}
    return all(pods_to_block(group) >= pods for group in shapes.values())


def _pods_to_fill(free: Resources, request: Resources, largest: Mapping[str, int], pods: int) -> int:
    """Return the fewest other pods after which a node lacks the room for ``request``."""
    spare = {name: free.amount(name) - amount for name, amount in request.items() if amount}
    return max(min((amount // largest[name] + 1 for name, amount in spare.items()), default=pods), 0)

"""The constraints that may block one gang, each with the edit of the cluster that lifts it.

To say why a gang does not fit, we list every rule that could be to blame, and ``minimal.py`` then finds the smallest
sets of them that block it. For example, a gang of two 8-GPU pods may have three: its queue's maximum, the running pods
of another queue, and the GPUs of the nodes. If it fits once the maximum is lifted, that is the explanation.

The search relies on two facts. With all constraints lifted, the gang fits if there is a node. And lifting more never
makes it fit less.

`constraints` makes that list. This file has those about amounts: the limits of queues, and the capacity of nodes. The
others come from node_rules.py, pod_rules.py and running_pods.py. A `Constraint` has a ``text`` for the user, advice on
how to ``relax`` it, and ``lift``, the function that removes it from a cluster.

``app`` is always the gang to explain. It consists of *task groups* of identical pods.
"""

from collections.abc import Iterator, Mapping, Sequence

from reference.cluster import PODS, Application, Cluster, Queue, Resources
from reference.cluster.amounts import resource_name, show
from reference.cluster.cards import device_resources, has_shares
from solver_placement.explain import edits
from solver_placement.explain.kinds import Constraint, Kind
from solver_placement.explain.node_rules import node_rules
from solver_placement.explain.pod_rules import own_rules, required_topologies, rules_of_bound_pods
from solver_placement.explain.running_pods import running_pods


def constraints(cluster: Cluster, app: Application) -> list[Constraint]:
    """Return the constraints that may block ``app``, in display order."""
    if not cluster.nodes:
        return [
            Constraint(
                kind=Kind.NO_NODES, where="", what="", text="the cluster has no nodes", relax="add nodes", lift=None
            )
        ]
    request = asked(app)
    queues = cluster.queues.path(app.queue)  # from the root down to the gang's own
    found: list[Constraint] = []
    for queue in reversed(queues):
        found += _queue_maxima(cluster, queue, request)
        found += _max_applications(cluster, queue, app)
    found += _reserved_by_others(cluster, queues, request)
    found += required_topologies(app)
    found += own_rules(app)
    found += rules_of_bound_pods(cluster, app)
    found += node_rules(cluster, app)
    found += running_pods(cluster, app)
    found += _node_capacities(cluster, app, request)
    return found


def asked(app: Application) -> dict[str, int]:
    """Return the gang's minimum request by resource name, omitting resources that no pod requests."""
    resources = sorted({name for group in app.task_groups for name, amount in group.pod_resource.items() if amount > 0})
    of_minima = app.placeholder_ask  # the sum over the minima of the task groups
    request = {resource: of_minima.amount(resource) for resource in resources}
    if PODS in request:  # the gang's own minimum may demand more pods than its groups do together
        request[PODS] = max(request[PODS], app.min_members or 0)
    return request


def _queue_maxima(cluster: Cluster, queue: Queue, request: Mapping[str, int]) -> Iterator[Constraint]:
    """Yield the maximum of a queue for each resource that the gang asks for."""
    used = cluster.queue_usage(queue.name)
    for resource, limit in queue.maximum.items():
        if resource not in request:
            continue
        title = resource_name(resource, cluster.system)
        in_use = f", with {show(resource, used.amount(resource))} in use" if used.amount(resource) else ""
        yield Constraint(
            kind=Kind.QUEUE_MAXIMUM,
            where=queue.name,
            what=resource,
            text=f"queue {queue.name}: max {title} {show(resource, limit)}{in_use}",
            relax=f"raise max {title} of queue {queue.name}",
            lift=edits.without_maximum(queue.name, resource),
        )


def _max_applications(cluster: Cluster, queue: Queue, app: Application) -> Iterator[Constraint]:
    """Yield a queue's limit on running applications, if it has one and the gang would be a further one."""
    if queue.max_applications is None:
        return
    running = cluster.running_applications(queue.name)
    if app.counts_as in running:  # ``counts_as`` is the name of the application to which the gang belongs
        return
    yield Constraint(
        kind=Kind.MAX_APPLICATIONS,
        where=queue.name,
        what="applications",
        text=f"queue {queue.name}: maxapplications, {max(queue.max_applications - len(running), 0)} left",
        relax=f"raise maxapplications of queue {queue.name}",
        lift=edits.without_max_applications(queue.name),
    )


def _reserved_by_others(cluster: Cluster, own: Sequence[Queue], request: Mapping[str, int]) -> Iterator[Constraint]:
    """Yield what other queues keep for themselves, if it counts against a maximum of one of the gang's ``own``."""
    own_names = {queue.name for queue in own}
    for queue in cluster.queues:
        if queue.name in own_names:
            continue
        for resource, amount in queue.reserved.items():
            shares_maximum = any(_is_below(queue, ancestor) and resource in ancestor.maximum for ancestor in own)
            if amount > 0 and resource in request and shares_maximum:
                title = resource_name(resource, cluster.system)
                yield Constraint(
                    kind=Kind.QUEUE_RESERVED,
                    where=queue.name,
                    what=resource,
                    text=f"queue {queue.name}: {title} {show(resource, amount)} is reserved",
                    relax=f"let others use the reserved {title} of queue {queue.name}",
                    lift=edits.without_reserved(queue.name, resource),
                )


def _is_below(queue: Queue, ancestor: Queue) -> bool:
    """A queue's name is its path, such as root.ml.train."""
    return queue.name.startswith(ancestor.name + ".")


def _node_capacities(cluster: Cluster, app: Application, request: Mapping[str, int]) -> Iterator[Constraint]:
    """Yield one constraint for each resource that the gang asks for: the nodes may have too little of it."""
    free_by_node = cluster.free_by_node()
    for resource, needed in request.items():
        # A node that does not list the resource ``pods`` takes any number of pods.
        if resource == PODS and not any(PODS in node.capacity for node in cluster.nodes):
            continue
        title = resource_name(resource, cluster.system)
        largest_pod = max(group.pod_resource.amount(resource) for group in app.task_groups)
        largest_node = max(node.capacity.amount(resource) for node in cluster.nodes)
        if resource != PODS and 0 < largest_node < largest_pod:
            relax = f"add nodes with at least {show(resource, largest_pod)} {title} each"
        else:
            relax = f"add nodes with {title}, or use larger ones"
        demand = f"the gang needs {show(resource, needed)} (largest pod {show(resource, largest_pod)})"
        yield Constraint(
            kind=Kind.NODE_CAPACITY,
            where="",
            what=resource,
            text=f"{title} on nodes: {demand}; {_supply_text(cluster, app, resource, free_by_node)}",
            relax=relax,
            lift=edits.roomy(app, resource),
        )


def _supply_text(cluster: Cluster, app: Application, resource: str, free_by_node: Mapping[str, Resources]) -> str:
    """Say how much of a resource is free on the nodes that the gang may use, and how much on the others."""
    rules_of_askers = {group.constraints for group in app.task_groups if group.pod_resource.amount(resource)}
    usable: list[int] = []
    barred = 0
    for node in cluster.nodes:
        free = max(free_by_node[node.name].amount(resource), 0)
        if any(node.admits(rules) for rules in rules_of_askers):
            usable.append(free)
        else:
            barred += free
    text = f"{show(resource, sum(usable))} free, at most {show(resource, max(usable, default=0))} on one node"
    if barred:
        text += f"; {show(resource, barred)} more on nodes that it may not use"
    # A share is a request for a part of one device, such as half a GPU.
    if resource in device_resources(cluster.nodes) and has_shares(cluster):
        text += "; a share must fit on one device"
    return text

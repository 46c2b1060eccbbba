"""A small cluster as tables, with exact amounts and every rule that can exclude a placement."""

from collections.abc import Iterable, Iterator, Mapping
from typing import Final

from gangproof.inputs.built_cluster import normalised
from gangproof.output.document import Block, Details, Headline, Table
from gangproof.placements.wording.placement import caveat_list
from gangproof.placements.wording.witness import constraints_text, requirement_text, topology_text
from gangproof.runtime.english import counted
from reference.cluster import (
    NOBODY,
    Application,
    Cluster,
    InterPodConstraints,
    Node,
    Queue,
    Requirement,
    RunningPod,
    TaskGroup,
)
from reference.cluster.amounts import exact, resource_name
from reference.cluster.node import taint_text
from reference.cluster.spreading import NO_PEERS

_MAX_OPEN_ROWS: Final = 8


def cluster_document(cluster: Cluster, *, folded: bool = False) -> Iterator[Block]:
    """Yield what a `Cluster` shows of itself. Long tables are ``folded`` in a notebook."""
    cluster = normalised(cluster)
    sizes = [
        counted(len(cluster.nodes), "node"),
        counted(len(cluster.applications), "waiting gang"),
        counted(len(cluster.running) + len(cluster.foreign), "bound pod"),
    ]
    yield Headline(f"{cluster.system or 'Cluster'}: {', '.join(sizes)}")
    for table in cluster_tables(cluster):
        yield _folded(table) if folded and len(table.rows) > _MAX_OPEN_ROWS else table
    yield Table(("on hold", "because"), list(cluster.on_hold().items()), may_be_cut=True)
    yield caveat_list(cluster.caveats)


def _folded(table: Table) -> Details:
    return Details(counted(len(table.rows), table.head[0]), lambda: [table])


def cluster_tables(cluster: Cluster) -> Iterator[Table]:
    """Yield the nodes, the queues with limits, the waiting gangs and the bound pods."""
    yield Table(("node", "has"), [(node.name, node_text(node)) for node in cluster.nodes], may_be_cut=True)
    queues = [(queue.name, limits) for queue in cluster.queues if (limits := _join(_limits(queue, cluster)))]
    yield Table(("queue", "limits"), queues, may_be_cut=True)
    gangs = [(gang.name, gang.queue, _join(_gang(gang))) for gang in cluster.applications]
    yield Table(("gang", "queue", "needs"), gangs, may_be_cut=True)
    pods = [(pod.name, pod.node, _join(_pod(pod))) for pod in (*cluster.running, *cluster.foreign)]
    yield Table(("bound pod", "node", "holds"), pods, may_be_cut=True)


def node_text(node: Node) -> str:
    """Return the resources, labels and taints of a node."""
    return _join(_node(node))


def _join(parts: Iterable[str]) -> str:
    return "; ".join(filter(None, parts))


def _amounts(amounts: Mapping[str, int], prefix: str = "") -> str:
    text = ", ".join(f"{resource_name(name)} {exact(name, amount)}" for name, amount in amounts.items())
    return prefix + text if text else ""


def _pairs(pairs: Iterable[tuple[str, str]]) -> str:
    return ", ".join(f"{key}={value}" for key, value in pairs)


def _node(node: Node) -> Iterator[str]:
    yield _amounts(node.capacity) or "no resources"
    yield _amounts(node.occupied, "other schedulers use ")
    yield _pairs(node.labels.items())
    yield from (f"taint {taint_text(taint)}" for taint in node.taints)
    yield from (f"{name} by device" for name in node.devices)
    yield "" if node.schedulable else "cordoned"


def _limits(queue: Queue, cluster: Cluster) -> Iterator[str]:
    yield _amounts(queue.maximum, "maximum ")
    yield _amounts(queue.guaranteed, "guaranteed ")
    yield _amounts(queue.reserved, "reserved ")
    yield "" if queue.max_applications is None else f"maxapplications {queue.max_applications}"
    for limit in queue.limits:
        who = ", ".join([*(f"user {name}" for name in limit.users), *(f"group {name}" for name in limit.groups)])
        applications = f"maxapplications {limit.applications}" if limit.applications else ""
        yield f"for {who}: {', '.join(filter(None, [_amounts(limit.resources), applications]))}"
    if cluster.settings.kueue:
        for spec in cluster.settings.kueue.queues:
            for quota in (each for group in spec.resource_groups for each in group.flavors if spec.name == queue.name):
                yield _amounts(quota.nominal, f"flavor {quota.flavor}: ")
                yield _amounts(quota.borrowing_limit, "borrows at most ")
                yield _amounts(quota.lending_limit, "lends at most ")


def _gang(app: Application) -> Iterator[str]:
    for group in app.task_groups:
        count = group.min_member if group.max_pods == group.min_member else f"{group.min_member} to {group.max_pods}"
        yield f"{group.name}: {count} x ({_join(_group(group))})"
    for each in app.composites:
        yield ", ".join(
            [f"{each.name}: {each.min_children} of ({', '.join(each.children)})", *topology_text(each.topology)]
        )
    yield f"{app.min_members} pods in all" if app.min_members else ""
    yield from topology_text(app.topology)
    yield f"weight {app.weight}" if app.weight != 1 else ""
    yield f"priority {app.priority}" if app.priority else ""
    yield "" if app.can_preempt else "never preempts"
    yield "" if app.user == NOBODY else f"user {app.user.name} ({', '.join(app.user.groups) or 'no group'})"


def _group(group: TaskGroup) -> Iterator[str]:
    yield _amounts(group.min_resource) or "no request"
    yield from constraints_text(group.constraints)
    yield from topology_text(group.topology)
    yield from _neighbours(group.neighbours)


def _pod(pod: RunningPod) -> Iterator[str]:
    yield _amounts(pod.resources)
    owner = f"part of {pod.application}, " if pod.application else ""
    yield f"{owner}in queue {pod.queue}" if pod.queue else "of another scheduler"
    yield f"priority {pod.priority}" if pod.priority else ""
    yield "" if pod.user == NOBODY else f"user {pod.user.name}"
    yield "terminating" if pod.is_terminating else ""
    yield from _neighbours(pod.neighbours)


def _neighbours(rules: InterPodConstraints) -> Iterator[str]:
    def pods(selector: Iterable[Requirement]) -> str:
        return " and ".join(map(requirement_text, selector)) or "any pod"

    yield f"labels {_pairs(rules.labels)}" if rules.labels else ""
    yield from (f"affinity to {pods(term.selector)} by {term.topology_key}" for term in rules.affinity)
    yield from (f"anti-affinity to {pods(term.selector)} by {term.topology_key}" for term in rules.anti_affinity)
    for each in rules.spread:
        domains = f", minDomains {each.min_domains}" if each.min_domains > 1 else ""
        yield f"spread of {pods(each.selector)} by {each.topology_key}, maxSkew {each.max_skew}{domains}"
    yield f"default spread from {pods(rules.default_spread)}" if rules.default_spread not in ((), NO_PEERS) else ""
    yield from (f"host port {port.address}:{port.port}/{port.protocol}" for port in rules.host_ports)

"""Why demand does not start now."""

from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import replace

from gangproof.runtime.english import plural
from gangproof.systems.ray.capacity import copies, matches
from reference.cluster import Reason, ReasonCode
from reference.errors import sample
from reference.schedulers.ray.amounts import amount_text
from reference.schedulers.ray.dynamics import Demand, Dynamics
from reference.schedulers.ray.holdings import UNIT, exact, reserved_on
from reference.schedulers.ray.node import NodeStatus, Source
from reference.schedulers.ray.raylets import Cards
from reference.schedulers.ray.reply import SchedulingReply
from reference.schedulers.ray.request import GPU, IMPLICIT_PREFIX, NodeTypeConfig, ResourceRequest
from reference.schedulers.ray.scheduler import schedule


def shown(amount: int, resource: str = GPU) -> str:
    """Return ten-thousandths of a resource as text."""
    return amount_text(resource, amount / UNIT)  # float: shown only


def blocked_shares(dynamics: Dynamics, reply: SchedulingReply) -> dict[ResourceRequest, tuple[int, Reason]]:
    """Return the bundles that the autoscaler places by a node's sum and that fit none of its GPUs, with their count."""
    found: dict[ResourceRequest, tuple[int, Reason]] = {}
    for blocked in Cards(dynamics, reply).blocked:
        node = reply.nodes[blocked.node]
        where = node.instance or f"a new {node.node_type} node"
        text = (
            f"it needs {shown(blocked.needed)} GPU, but the {shown(blocked.left)} left on {where} are fractions of "
            "several GPUs; the autoscaler adds fractions up, so it launches no node"
        )
        before = found[blocked.bundle][0] if blocked.bundle in found else 0
        found[blocked.bundle] = before + blocked.count, Reason(text, ReasonCode.NO_NODE_FITS, resource=GPU)
    return found


def is_behind_groups(dynamics: Dynamics, demand: Demand) -> bool:
    """Return whether it is a task or actor that fits some node, but none beside the bundles of placement groups."""
    if demand.group is not None:
        return False
    request, unit, (bundle,) = dynamics.request, dynamics.unit, demand.bundles
    ask, fits_a_node = exact(bundle.bundle, unit), False
    for node in (each for each in request.instances if each.name in dynamics.totals and matches(bundle, each.labels)):
        total = dynamics.totals[node.name]
        fits_a_node = fits_a_node or bool(copies(ask, total, 1))
        if copies(ask, Counter(total) - reserved_on(request, node), 1):
            return False
    return fits_a_node


def why_infeasible(dynamics: Dynamics, reply: SchedulingReply, demand: Demand) -> Reason:
    """Return why the autoscaler finds no nodes for the demand."""
    request, fitting = dynamics.request, dict[str, NodeTypeConfig]()
    kinds = [*request.node_types.values()]
    for node in dynamics.instances.values():  # a node can have more than its type declares
        if node.node_type in request.node_types:
            kinds.append(replace(request.node_types[node.node_type], resources=node.total, labels=node.labels))
    for bundle in dict.fromkeys(demand.bundles):
        ask, types = exact(bundle.bundle, dynamics.unit), [each for each in kinds if matches(bundle, each.labels)]
        large = [each for each in types if copies(ask, exact(each.resources.items(), dynamics.unit), 1)]
        if not large:
            return _no_type(bundle, ask, [exact(each.resources.items(), dynamics.unit) for each in types])
        fitting.update((each.name, each) for each in large)
    text = _launch_limit(dynamics, reply, demand, fitting)
    shortage, resource = _shortage(dynamics, reply, demand)
    if not resource:
        return Reason(f"{shortage}; {text}" if shortage else text, ReasonCode.QUOTA)
    names = _holders(dynamics, demand, fitting, resource)
    if not names:
        return Reason(f"{shortage}; {text}", ReasonCode.QUOTA, resource=resource)
    return Reason(
        f"{shortage}; held by {sample(names, 3)}; {text}", ReasonCode.QUOTA, resource=resource, holder=names[0]
    )


def _launch_limit(dynamics: Dynamics, reply: SchedulingReply, demand: Demand, types: dict[str, NodeTypeConfig]) -> str:
    """Say which limit keeps the autoscaler from launching more nodes of the types that fit."""
    if dynamics.request.export.hides_node_types:
        return "the cluster has a fixed size"
    most = dynamics.request.max_num_nodes
    if most is None or not _fits_without_maximum(dynamics, demand):
        limits = sample([f"{each.name} (max_workers {each.max_workers})" for each in types.values()])
        return f"the autoscaler may not launch enough nodes of {limits}"
    text = f"the cluster may have {most} nodes with its head"
    busy = {each.node for each in dynamics.initial.holdings}
    idle = [n for n in reply.nodes if n.runs_ray and not (n.is_head or n.instance in busy or any(n.scheduled))]
    if wrong := Counter(each.node_type for each in idle if each.node_type not in types):
        text += f", and idle nodes of other types fill it ({', '.join(f'{n} {kind}' for kind, n in wrong.items())})"
    return text


def _holders(dynamics: Dynamics, demand: Demand, types: dict[str, NodeTypeConfig], resource: str) -> list[str]:
    """Return the other work that holds a resource on nodes of these types, the largest holder first."""
    held = Counter[str]()
    for each in dynamics.initial.holdings:
        if each.owner != demand.name and dynamics.instances[each.node].node_type in types:
            held[each.owner] += dict(each.amounts).get(resource, 0)
    return sorted(+held, key=lambda name: (-held[name], name))


def _fits_without_maximum(dynamics: Dynamics, demand: Demand) -> bool:
    reply = schedule(replace(dynamics.request, max_num_nodes=None))
    return demand.group not in reply.infeasible_gangs and all(
        r not in demand.bundles for r, _ in reply.infeasible_requests
    )


def _shortage(dynamics: Dynamics, reply: SchedulingReply, demand: Demand) -> tuple[str, str]:
    """Return what the nodes lack after the autoscaler's decision, and the resource that is shortest."""
    counts, request = Counter(demand.bundles), dynamics.request
    nodes = [each for each in reply.nodes if each.status is not NodeStatus.TO_TERMINATE]
    present = Counter(each.node_type for each in reply.nodes)
    slots = None if request.max_num_nodes is None else max(request.max_num_nodes - len(reply.nodes), 0)

    def rooms_for(bundle: ResourceRequest) -> tuple[list[dict[str, int]], str]:
        ask, size = exact(bundle.bundle, dynamics.unit), len(demand.bundles)
        own = (n for n in nodes if matches(bundle, n.labels) and n.labels.get(bundle.anti_affinity) != "")
        rooms = [exact(each.available[Source.PENDING_DEMAND].items(), dynamics.unit) for each in own]
        new = [
            room
            for name, each in request.node_types.items()
            if matches(bundle, each.labels) and copies(ask, room := exact(each.resources.items(), dynamics.unit), 1)
            for _ in range(min(each.max_workers - present[name], size))
        ]
        new = sorted(new, key=lambda room: -copies(ask, room, size))[:slots]
        return rooms + new, "free or can be launched" if new else "free"

    asks = [exact(bundle.bundle, dynamics.unit) for bundle in demand.bundles]

    def total_shortage(name: str) -> str:
        rooms, free = rooms_for(ResourceRequest(((name, dynamics.unit / UNIT),)))  # float: Ray's smallest amount
        needed = _sum(asks, name)
        return _in_total(name, needed, _sum(rooms, name), free) if needed > _sum(rooms, name) else ""

    for bundle, count in counts.items():
        ask, (rooms, free) = exact(bundle.bundle, dynamics.unit), rooms_for(bundle)
        most = 1 if bundle.anti_affinity else count
        if (placed := sum(copies(ask, room, most) for room in rooms)) >= count:
            continue
        scarce = {
            name: (sum(copies({name: amount}, room, most) for room in rooms), _sum(rooms, name) * UNIT // amount)
            for name, amount in ask.items()
            if not name.startswith(IMPLICIT_PREFIX)
        }
        if not (name := min(scarce, key=scarce.__getitem__, default="")):
            break
        bundle_size = f"{shown(ask[name], name)} {name}"
        if bundle.anti_affinity and count > 1:
            return f"it needs {count} different nodes with {bundle_size}, and {placed} are {free}", name
        if _sum(asks, name) > ask[name] * count:  # bundles of other sizes need it too
            if text := total_shortage(name):
                return text, name
        elif _sum(rooms, name) < ask[name] * count:
            return _in_total(name, ask[name] * count, _sum(rooms, name), free), name
        return f"the nodes have room for {placed} of its {count} {plural('bundle', count)} of {bundle_size}", name
    for name in sorted({name for ask in asks for name in ask if not name.startswith(IMPLICIT_PREFIX)}):
        if text := total_shortage(name):
            return text, name
    return "", ""


def _in_total(resource: str, needed: int, left: int, free: str) -> str:
    return f"it needs {shown(needed, resource)} {resource}, and {shown(left, resource)} are {free}"


def _sum(amounts: Iterable[Mapping[str, int]], name: str) -> int:
    return sum(each.get(name, 0) for each in amounts)


def _no_type(bundle: ResourceRequest, ask: Mapping[str, int], types: list[dict[str, int]]) -> Reason:
    if not types:
        wanted = (
            (f"{c.key} {c.operator.value} {','.join(c.values)}" for c in bundle.label_selectors[0])
            if bundle.label_selectors
            else ()
        )
        return Reason(f"no node type matches its label selector ({'; '.join(wanted)})", ReasonCode.NO_NODE_FITS)
    for name, amount in ask.items():
        if not any(copies({name: amount}, each, 1) for each in types):
            most = max(each.get(name, 0) for each in types)
            text = (
                f"it needs {shown(amount, name)} {name} on one node, and the largest node type has {shown(most, name)}"
            )
            return Reason(text, ReasonCode.NO_NODE_FITS, resource=name)
    return Reason(f"no single node type has enough of {', '.join(sorted(ask))}", ReasonCode.NO_NODE_FITS)

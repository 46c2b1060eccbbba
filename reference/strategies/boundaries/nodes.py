"""Draws the nodes, the constraints that select them, and capacities that some of the gangs fill."""

from collections import Counter
from dataclasses import replace
from typing import Final

from reference.cluster import (
    PODS,
    Cluster,
    Constraints,
    Node,
    Operator,
    Requirement,
    Resources,
    Taint,
    TaintEffect,
    Toleration,
    total,
)
from reference.cluster.features import Feature
from reference.cluster.node import CORDON
from reference.strategies import GPU
from reference.strategies.boundaries.shape import FPGA, HOST, UNITS, Aspect, Shape

_VALUES: Final = {"zone": ("a", "b"), "rack": ("1", "2", "10"), "disk": ("ssd", "hdd", "")}
_LABELLED: Final = (
    *(Aspect.SELECTORS, Aspect.NODE_AFFINITY, Feature.TOPOLOGY, Feature.PREFERRED_TOPOLOGY),
    *(Feature.POD_AFFINITY, Feature.SPREAD, Feature.FLAVORS),
)
_TAINTS: Final = (("dedicated", "ml"), ("dedicated", "web"), ("spot", ""))


def draw_nodes(shape: Shape) -> tuple[Node, ...]:
    """Return nodes without capacities."""
    nodes = []
    for name in shape.names("node", shape.sizes["nodes"]):
        labels = {}
        if shape.has(*_LABELLED):
            labels = {HOST: name} | {key: shape.pick(values) for key, values in _VALUES.items() if shape.chance(0.85)}
        pairs = dict(shape.some(_TAINTS)) if shape.sometimes(Aspect.TAINTS, 0.6) else {}
        taints = tuple(Taint(key, value, shape.pick(list(TaintEffect))) for key, value in pairs.items())
        nodes.append(Node(name, Resources(), labels, taints, not shape.sometimes(Aspect.CORDONS, 0.35)))
    return tuple(nodes)


def draw_constraints(shape: Shape) -> Constraints:
    """Return a selector, tolerations and node affinity that match some of the nodes, or nearly do."""
    keys = shape.some(list(_VALUES))[:2] if shape.sometimes(Aspect.SELECTORS) else []
    tolerations = [_toleration(shape) for _ in range(shape.upto(2))] if shape.sometimes(Aspect.TAINTS, 0.7) else []
    if shape.sometimes(Aspect.CORDONS, 0.1):
        tolerations.append(Toleration(CORDON.key, exists=True))
    terms = [
        tuple(_requirement(shape) for _ in range(shape.pick([0, *[1, 2] * 5])))
        for _ in range(shape.upto(2) if shape.sometimes(Aspect.NODE_AFFINITY) else 0)
    ]
    return Constraints(tuple((key, shape.pick(_VALUES[key])) for key in sorted(keys)), tuple(tolerations), tuple(terms))


def _toleration(shape: Shape) -> Toleration:
    (key, value), effect = shape.pick(_TAINTS), shape.pick([None, None, *TaintEffect])
    if shape.chance(0.6):
        return Toleration(key, False, value, effect)
    return Toleration(shape.pick([key, key, ""]), True, "", effect)


def _requirement(shape: Shape) -> Requirement:
    operator, key = shape.pick(list(Operator)), shape.pick(list(_VALUES))
    if operator in (Operator.GT, Operator.LT):
        return Requirement(shape.pick(["rack", "rack", key]), operator, (shape.pick(_VALUES["rack"]),))
    if operator in (Operator.IN, Operator.NOT_IN):
        return Requirement(key, operator, tuple(sorted(shape.some(_VALUES[key])[:2])))
    return Requirement(key, operator)


def with_capacities(shape: Shape, cluster: Cluster) -> tuple[Node, ...]:
    """Return the nodes with room for all gangs, except in the scarce resources."""
    occupied = {n.name: total(p.resources for p in cluster.foreign if p.node == n.name) for n in cluster.nodes}
    bound = {name: Counter(amounts) for name, amounts in occupied.items()}
    for pod in cluster.running:
        bound[pod.node].update(pod.resources)
    planned = _plan(shape, cluster)
    everything = total(group.pod_resource * group.max_pods for app in cluster.applications for group in app.task_groups)
    scarce = shape.some(shape.resources) if shape.has(Aspect.FULL_NODES) else []
    scarce += ([PODS] if shape.has(Aspect.POD_LIMITS) else []) + ([GPU] if shape.has(Feature.DEVICES) else [])
    is_uniform = shape.chance(0.2)
    nodes = []
    for node in cluster.nodes:
        like = cluster.nodes[0].name if is_uniform else node.name
        capacity = {}
        for name in dict.fromkeys((*shape.resources, *scarce)):
            used = bound[node.name][name]
            if name not in scarce:
                amount = (used + everything.amount(name)) // UNITS[name] * UNITS[name] + UNITS[name]
            else:
                amount = shape.near(name, used + planned[like][name])
                # Bound pods exceed a node only if its allocatable amount was lowered.
                amount = amount if shape.chance(0.2) else max(amount, used)
            if name == GPU:
                amount = max(-(-amount // UNITS[GPU]), used // UNITS[GPU] + bool(used % UNITS[GPU])) * UNITS[GPU]
            is_optional = name in (GPU, FPGA, PODS) and (name == PODS or not used)
            if not (is_optional and shape.chance(0.15 if amount else 0.6)):
                capacity[name] = amount
        devices = (GPU,) if shape.has(Feature.DEVICES) and capacity.get(GPU) else ()
        nodes.append(replace(node, capacity=Resources(capacity), occupied=occupied[node.name], devices=devices))
    return tuple(nodes)


def _plan(shape: Shape, cluster: Cluster) -> dict[str, Counter[str]]:
    """Place some gangs at random, and return their load on each node."""
    load = {node.name: Counter[str]() for node in cluster.nodes}
    for app in cluster.applications if shape.chance(0.3) else shape.some(cluster.applications):
        for group in app.task_groups:
            allowed = [node.name for node in cluster.nodes if node.admits(group.constraints)] or list(load)
            chosen = allowed if shape.chance(0.5) else shape.some(allowed)
            count = shape.random.randint(group.min_member, group.max_pods)
            for index, name in enumerate(shape.random.sample(chosen, len(chosen))):
                load[name].update(group.pod_resource * ((count + index) // len(chosen)))
    return load

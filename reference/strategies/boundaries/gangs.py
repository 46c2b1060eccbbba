"""Draws the waiting gangs and the bound pods."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import (
    ALONE,
    NOBODY,
    PODS,
    VCORE,
    Application,
    Cluster,
    CompositeGroup,
    GangState,
    GangStatus,
    GangStyle,
    HostPort,
    InterPodConstraints,
    Node,
    Operator,
    PodAffinityTerm,
    Requirement,
    Resources,
    RunningPod,
    SpreadConstraint,
    TaskGroup,
    TopologyConstraint,
)
from reference.cluster.features import Feature
from reference.cluster.status import remainder, required_pods
from reference.strategies import GPU
from reference.strategies.boundaries.nodes import draw_constraints
from reference.strategies.boundaries.shape import FPGA, HOST, LEVELS, UNITS, USERS, Aspect, Shape

_MAX_PODS: Final = 300
_SELECTORS: Final = (
    *[(Requirement("app", Operator.IN, (value,)),) for value in "aaab"],
    (Requirement("app", Operator.NOT_IN, ("a",)),),
    (Requirement("app", Operator.EXISTS), Requirement("tier", Operator.IN, ("x",))),
    (),
)
_POD_LABELS: Final = ((("app", "a"),), (("app", "a"),), (("app", "b"),), (("app", "a"), ("tier", "x")), ())
_PORTS: Final = (
    (HostPort(80),),
    (HostPort(80, "UDP"),),
    (HostPort(80, address="10.0.0.1"),),
    (HostPort(22), HostPort(80)),
)


def draw_gangs(shape: Shape, leaves: Sequence[str]) -> tuple[Application, ...]:
    """Return the waiting gangs. One of them has the largest sizes of the shape."""
    names = shape.names("gang", shape.sizes["gangs"])
    largest, times = shape.pick(names), shape.pick([[0] * len(names), *[list(range(len(names)))] * 3])
    if shape.chance(0.3):
        shape.random.shuffle(times)
    gangs, pods = [], 0
    for name, submitted in zip(names, times, strict=True):
        is_large = name == largest or (pods < _MAX_PODS // 4 and shape.chance(0.3))
        count = shape.sizes["groups"] if is_large else shape.upto(min(shape.sizes["groups"], 2))
        sizes = [shape.upto(min(shape.sizes["members"], 4)) for _ in range(count)]
        if is_large:
            sizes[shape.upto(count) - 1] = shape.sizes["members"]
        pods += sum(sizes)
        groups = [_group(shape, f"group{number}", size) for number, size in enumerate(sizes, 1)]
        gangs.append(_gang(shape, name, shape.pick(leaves), groups, submitted))
    return tuple(gangs)


def _request(shape: Shape) -> Resources:
    request = {}
    for name in shape.resources:
        if name == GPU and shape.has(Feature.DEVICES):
            request[name] = shape.pick([300, 400, 500, 600, 600, 700, 1000, 2000])
        elif name in (GPU, FPGA):
            request |= {name: UNITS[name] * shape.upto(2)} if shape.chance(0.5) else {}
        elif shape.sometimes(Aspect.ODD_AMOUNTS):
            unit = UNITS[name]
            request[name] = shape.pick([0, unit // 10, unit // 4, unit // 2, unit + 1, unit * 3 // 2, unit * 70])
        elif name == VCORE or shape.chance(0.9):
            request[name] = UNITS[name] * shape.pick([1, 1, 1, 2, 2, 3, 4])
    if shape.sometimes(Aspect.ODD_AMOUNTS, 0.3):
        request = {name: amount for name, amount in request.items() if amount}
    return Resources(request)


def _group(shape: Shape, name: str, members: int) -> TaskGroup:
    size = members + shape.upto(3) if shape.has(Feature.ELASTIC, Feature.MIN_MEMBERS) and shape.chance(0.7) else None
    return TaskGroup(
        name, members, _request(shape), draw_constraints(shape), size, _topology(shape), _neighbours(shape)
    )


def _gang(shape: Shape, name: str, queue: str, groups: list[TaskGroup], submitted: int) -> Application:
    composites = _composites(shape, [group.name for group in groups])
    if not composites and groups[1:] and groups[-1].size and shape.chance(0.3):
        groups[-1] = replace(groups[-1], min_member=0)
    least, most = sum(group.min_member for group in groups), sum(group.max_pods for group in groups)
    has_total = most > least and shape.sometimes(Feature.MIN_MEMBERS, 0.7)
    return Application(
        name,
        queue,
        tuple(groups),
        submitted,
        weight=shape.pick([1, 1, 1, 1, 2, 3]),
        style=shape.pick(list(GangStyle)),
        min_members=least + shape.upto(most - least) if has_total else None,
        topology=_topology(shape),
        composites=composites,
        priority=_priority(shape),
        user=shape.pick(USERS) if shape.has(Feature.USER_LIMITS) else NOBODY,
        can_preempt=not shape.sometimes(Aspect.PRIORITIES, 0.2),
    )


def _priority(shape: Shape) -> int:
    return shape.pick([-1, 0, 1, 1, 100]) if shape.has(Aspect.PRIORITIES) else 0


def _composites(shape: Shape, groups: list[str]) -> tuple[CompositeGroup, ...]:
    if not shape.sometimes(Feature.COMPOSITE, 0.7):
        return ()
    inside = shape.some(groups) if shape.chance(0.4) else groups
    inner = CompositeGroup("inner", tuple(inside), shape.upto(len(inside)), _topology(shape))
    children = ("inner", *(name for name in groups if name not in inside))
    if shape.chance(0.5):
        return (inner,)
    return CompositeGroup("outer", children, shape.upto(len(children)), _topology(shape)), inner


def _topology(shape: Shape) -> tuple[TopologyConstraint, ...]:
    return tuple(
        TopologyConstraint(shape.pick([("rack",), ("zone",), LEVELS]), feature is Feature.TOPOLOGY)
        for feature in (Feature.TOPOLOGY, Feature.PREFERRED_TOPOLOGY)
        if shape.sometimes(feature, 0.35)
    )


def _neighbours(shape: Shape, is_bound: bool = False) -> InterPodConstraints:
    if not shape.has(Feature.POD_AFFINITY, Feature.SPREAD):
        return ALONE
    made = InterPodConstraints(shape.pick(_POD_LABELS))
    if shape.sometimes(Feature.POD_AFFINITY, 0.6):
        count = shape.pick([1, 1, 1, 2])
        terms = tuple(PodAffinityTerm(shape.pick([HOST, *LEVELS]), shape.pick(_SELECTORS)) for _ in range(count))
        ports = shape.pick(_PORTS)
        made = shape.pick(
            [replace(made, affinity=terms), replace(made, anti_affinity=terms), replace(made, host_ports=ports)]
        )
    if not is_bound and shape.sometimes(Feature.SPREAD, 0.5):
        key, selector = shape.pick([HOST, *LEVELS]), shape.pick(_SELECTORS)
        spread = SpreadConstraint(key, shape.pick([1, 1, 2]), selector, shape.pick([1, 1, 3]))
        made = replace(made, spread=(spread,))
    return made


def bound_pods(
    shape: Shape, nodes: Sequence[Node], leaves: Sequence[str]
) -> tuple[tuple[RunningPod, ...], tuple[RunningPod, ...]]:
    """Return the running pods of the queues, and the pods of other schedulers."""

    def pod(name: str, queue: str) -> RunningPod:
        request = _request(shape)
        if not queue and request.amount(GPU) % UNITS[GPU]:  # Node.occupied has whole devices
            request = Resources({**request, GPU: UNITS[GPU]})
        node, neighbours = shape.pick(nodes).name, _neighbours(shape, is_bound=True)
        return RunningPod(name, node, queue, request + Resources({PODS: 1}), neighbours=neighbours)

    running: list[RunningPod] = []
    while shape.has(Aspect.RUNNING) and len(running) < shape.sizes["running"]:
        first = replace(
            pod("", shape.pick(leaves)),
            application=f"old{len(running) + 1}" if shape.chance(0.9) else "",
            task_group="group1",
            priority=_priority(shape),
            user=shape.pick(USERS) if shape.has(Feature.USER_LIMITS) else NOBODY,
            is_terminating=shape.chance(0.1),
        )
        for _ in range(shape.upto(2)):
            running.append(replace(first, name=f"pod{len(running) + 1}", node=shape.pick(nodes).name))
    foreign = [pod(f"daemon{number + 1}", "") for number in range(shape.upto(3)) if shape.has(Aspect.OCCUPIED)]
    return tuple(running), tuple(foreign)


def partly_placed(shape: Shape, cluster: Cluster) -> Cluster:
    """Bind some pods of one gang, which then waits for the others."""
    gang = shape.pick(cluster.applications)
    group, node = shape.pick(gang.task_groups), shape.pick(cluster.nodes)
    count = shape.upto(min(max(group.min_member, 1), 3))
    rest = remainder(gang, Counter({group.name: count}), {group.name: node.labels})
    if rest is None or gang.composites or (gang.all_topology and not node.labels.keys() >= set(LEVELS)):
        return cluster
    pod = RunningPod("", node.name, gang.queue, group.pod_resource, gang.name, group.name, gang.priority)
    pod = replace(pod, neighbours=group.neighbours, constraints=group.constraints, user=gang.user)
    return replace(
        cluster,
        applications=tuple(rest if each is gang else each for each in cluster.applications),
        running=(*cluster.running, *(replace(pod, name=f"{gang.name}-{number}") for number in range(count))),
        statuses=(GangStatus(gang, GangState.PARTLY_PLACED, required_pods(gang)),),
    )

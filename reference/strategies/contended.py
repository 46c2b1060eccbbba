"""A Hypothesis strategy for clusters in which a scheduler has to choose between gangs."""

from dataclasses import replace
from typing import Final

from hypothesis import strategies as st

from reference.cluster import (
    ANYWHERE,
    MEMORY,
    PODS,
    VCORE,
    Application,
    Cluster,
    Constraints,
    GangStyle,
    Node,
    Queue,
    QueueTree,
    Resources,
    RunningPod,
    TaskGroup,
    total,
)
from reference.strategies import GPU

_LEAVES: Final = st.sampled_from(("root.a", "root.team.b", "root.team.c"))
_CAPACITIES: Final = st.fixed_dictionaries(
    {VCORE: st.integers(6, 12), MEMORY: st.integers(6, 12), GPU: st.integers(0, 3), PODS: st.sampled_from((9, 9, 3))}
)
_REQUESTS: Final = st.fixed_dictionaries(
    {VCORE: st.sampled_from((3, 2, 4, 5, 1)), MEMORY: st.integers(1, 5), GPU: st.sampled_from((0, 0, 1, 2))}
)


@st.composite
def contended_clusters(draw: st.DrawFn) -> Cluster:
    """Draw a cluster in which each gang fits alone, but not all gangs fit together.

    It has four resources, two zones, running pods, weights, and maxima on two levels of queues. The gangs are Hard,
    because YuniKorn starts a part of a Soft gang after its timeout.
    """
    sizes = st.sampled_from(draw(st.lists(_CAPACITIES, min_size=2, max_size=3)))  # so that some nodes are equal
    nodes = tuple(
        Node(f"n{i}", Resources(draw(sizes)), {"zone": draw(st.sampled_from("ab"))})
        for i in range(draw(st.integers(3, 4)))
    )
    running = tuple(
        RunningPod(f"old-{node.name}", node.name, draw(_LEAVES), Resources({VCORE: 1, MEMORY: 1, PODS: 1}))
        for node in nodes
        if draw(st.booleans())
    )
    cluster = Cluster(nodes, _queues({}), (), running)
    cpus = total(cluster.free_by_node().values()).amount(VCORE)
    excess = draw(st.integers(0, cpus // 2))
    gangs: list[Application] = []
    while sum(gang.placeholder_ask.amount(VCORE) for gang in gangs) <= cpus + excess:
        queue, groups, weight = draw(_LEAVES), _task_groups(draw, cluster), draw(st.integers(1, 5))
        gangs.append(Application(f"a{len(gangs)}", queue, groups, len(gangs), weight, GangStyle.HARD))
    least = len(running) + max(gang.placeholder_ask.amount(VCORE) for gang in gangs)
    limited = st.sampled_from(("root.a", "root.team", "root.team.b"))
    maxima = draw(st.dictionaries(limited, st.integers(least, least + cpus // 2), max_size=2))
    return replace(cluster, queues=_queues(maxima), applications=tuple(gangs))


def _task_groups(draw: st.DrawFn, cluster: Cluster) -> tuple[TaskGroup, ...]:
    """Draw one or two task groups, and keep the pods that find room without other gangs."""
    free, groups = dict(cluster.free_by_node()), []
    for number in range(draw(st.sampled_from((1, 1, 2)))):
        home, request = draw(st.sampled_from(cluster.nodes)), draw(_REQUESTS)
        request[GPU] = min(request[GPU], home.capacity.amount(GPU))
        in_zone = Constraints(node_selector=(("zone", home.labels["zone"]),))
        rules = draw(st.sampled_from((ANYWHERE, ANYWHERE, in_zone)))
        group = TaskGroup(f"g{number}", 1, Resources({name: n for name, n in request.items() if n}), rules)
        wanted, placed = draw(st.sampled_from((2, 1, 3))), 0
        for node in cluster.nodes:
            while placed < wanted and node.admits(rules) and group.pod_resource.fits_in(free[node.name]):
                free[node.name] -= group.pod_resource
                placed += 1
        if placed:
            groups.append(replace(group, min_member=placed))
    return tuple(groups)


def _queues(maxima: dict[str, int]) -> QueueTree:
    def queue(name: str, *children: Queue) -> Queue:
        return Queue(name, Resources({VCORE: maxima[name]} if name in maxima else {}), children=children)

    return QueueTree(queue("root", queue("root.a"), queue("root.team", queue("root.team.b"), queue("root.team.c"))))

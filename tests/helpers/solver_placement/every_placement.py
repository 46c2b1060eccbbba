"""Tiny clusters with every feature, all their valid placements, and the objective values of each.

The enumeration shares nothing with the solver: objectives are computed from names, as
solver_placement/README.md defines them.
"""

import itertools
import math
import random
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace

from reference.cluster import (
    PODS,
    Application,
    Assignment,
    Cluster,
    CompositeGroup,
    Constraints,
    InterPodConstraints,
    Move,
    Node,
    NodeType,
    Operator,
    Placement,
    PodAffinityTerm,
    Queue,
    QueueTree,
    Requirement,
    Resources,
    RunningPod,
    SpreadConstraint,
    TaskGroup,
    Topology,
    TopologyConstraint,
    total,
)
from reference.placement_metrics import measure
from reference.validate import validate
from reference.validate.gangs import groups_below, whole_gang
from solver_placement import Status, solve
from solver_placement.comparison.scarce_resource import amount_of, scarce_resource

HOST = "kubernetes.io/hostname"
LEAVES = ("root.a.x", "root.a.y", "root.b")
WIDER = {("zone",): [], ("rack",): [("zone",)], ("zone", "rack"): [("zone",)]}
MAX_PLACEMENTS = 600


def app_is(name: str) -> tuple[Requirement, ...]:
    return (Requirement("app", Operator.IN, (name,)),)


def tiny(chance: random.Random, names: Sequence[str], demands: Sequence[str]) -> Cluster:
    """A cluster on which the objectives ``names`` have something to decide; pods make some of ``demands``."""
    pick = chance.choice

    def one_in(n: int) -> bool:
        return chance.randrange(n) == n - 1

    gpus = "fragmentation" in names or one_in(4)

    def request() -> Resources:
        return Resources(vcore=pick((1, 1, 2, 3)), gpu=pick((0, 300, 600, 1000)) if gpus else 0)

    def neighbours(kinds: Sequence[str]) -> InterPodConstraints:
        label = pick("pq")
        own = InterPodConstraints((("app", label),))
        for kind in kinds:
            term = PodAffinityTerm(pick((HOST, "zone", "rack")), app_is(pick("pq")))
            if kind == "one per node" and label == "p":
                own = replace(own, anti_affinity=(PodAffinityTerm(HOST, app_is("p")),))
            elif kind == "anti" and one_in(2):
                own = replace(own, anti_affinity=(term,))
            elif kind == "affinity" and one_in(2):
                own = replace(own, affinity=(term, replace(term, topology_key="zone"))[: pick((1, 1, 2))])
            elif kind == "spread" and one_in(2):
                own = replace(own, spread=(SpreadConstraint(term.topology_key, 1, term.selector, pick((1, 1, 3))),))
        return own

    def near() -> tuple[TopologyConstraint, ...]:
        wish = (TopologyConstraint(pick(list(WIDER)), False),) if "topology" in names and one_in(2) else ()
        return (*wish, TopologyConstraint(pick(list(WIDER)))) if one_in(8) else wish

    def where() -> Constraints:
        return Constraints((("zone", "a"),) if one_in(7) else ())

    def group(name: str, least: int) -> TaskGroup:
        size = least + 1 if not least or one_in(2 if "members" in names else 5) else None
        return TaskGroup(name, least, request(), where(), size, near(), neighbours(demands))

    def gang(name: str) -> Application:
        groups = (group("g", pick((1, 2, 2, 3))), *([group("h", pick((1, 0)))] if one_in(3) else ()))
        return Application(
            name,
            pick(LEAVES),
            groups,
            weight=pick((1, 2, 3)),
            priority=pick((0, 1)),
            namespace=pick("mn"),
            topology=near(),
            composites=(CompositeGroup("c", ("g", "h"), 1, near()),) if len(groups) > 1 and one_in(3) else (),
            min_members=sum(g.max_pods for g in groups) if one_in(10) else None,
        )

    def queue(name: str, *children: Queue) -> Queue:
        most = Resources(vcore=pick((3, 5))) if one_in(7) else Resources()
        sure = Resources(vcore=pick((0, 2, 3)), gpu=pick((0, 1000)))
        return Queue(
            name, most, sure, children=children, weight=pick((1, 2)), max_applications=1 if one_in(9) else None
        )

    nodes, running, launches = [], [], "cost" in names or "size" in names
    for i in range(pick((1, 2) if launches else (2, 3))):
        labels = {HOST: f"n{i}", "zone": pick("aab"), **({} if one_in(6) else {"rack": pick("12")})}
        capacity = Resources(vcore=pick((3, 3, 4)), gpu=pick((1000, 2000)) if gpus else 0)
        nodes.append(Node(f"n{i}", capacity, labels, devices=("gpu",) if gpus else ()))
        if one_in(3) != ("moves" in names):
            own = neighbours([kind for kind in demands if kind in ("anti", "one per node")])
            held = request() + Resources(pods=1)
            running.append(RunningPod(f"r{i}", f"n{i}", pick(LEAVES), held, "", "", 0, own, pick("mn"), where()))
    types = [NodeType(name, nodes[0].capacity, {"zone": pick("ac")}, maximum=1, price=pick((1, 2))) for name in "st"]
    if "size" in names:
        types[1] = replace(types[1], capacity=types[1].capacity + Resources(vcore=pick((1, 2))))
    apps = [gang("a0")]
    apps += [replace(apps[0], name=name) if one_in(4) else gang(name) for name in ("a1", "a2")]
    cluster = Cluster(
        tuple(nodes),
        QueueTree(queue("root", queue("root.a", *map(queue, LEAVES[:2])), queue("root.b"))),
        tuple(apps),
        tuple(running),
        tuple(types) if launches else (),
        (Topology("t", ("zone", "rack")),),
        namespace_weights=(("m", 2),),
    )
    while len(cluster.applications) > 1 and math.prod(map(len, _choices(cluster, names))) > MAX_PLACEMENTS:
        cluster = replace(cluster, applications=cluster.applications[:-1])
    return cluster


def _new_nodes(cluster: Cluster) -> list[Node]:
    return [replace(kind.node(kind.name), labels={**kind.labels, HOST: kind.name}) for kind in cluster.node_types]


def _choices(cluster: Cluster, names: Sequence[str]) -> list[list[tuple[str | Assignment | Move, ...]]]:
    """For each gang: nothing, or its name and its pods. For each pod that may move: nothing, or a move."""
    nodes = [node.name for node in (*cluster.nodes, *_new_nodes(cluster))]
    found: list[list[tuple[str | Assignment | Move, ...]]] = []
    for app in cluster.applications:
        found.append([()])
        for counts in itertools.product(*(range(g.max_pods + 1) for g in app.task_groups)):
            sizes = {g.name: n for g, n in zip(app.task_groups, counts, strict=True)}
            if not any(whole_gang(app, sizes)):
                for places in itertools.product(*(itertools.combinations_with_replacement(nodes, n) for n in counts)):
                    cells = Counter((g, node) for g, each in zip(sizes, places, strict=True) for node in each)
                    found[-1].append((app.name, *(Assignment(app.name, *cell, n) for cell, n in cells.items())))
    for pod in _may_move(cluster) if "moves" in names else ():
        found.append([() if node == pod.node else (Move(pod.name, pod.node, node),) for node in nodes])
    return found


def _may_move(cluster: Cluster) -> Iterator[RunningPod]:
    """Yield the pods that could return to their node, and that no affinity or spread selects."""
    demands = [g.neighbours for app in cluster.applications for g in app.task_groups]
    wanted = {term.selector for each in demands for term in (*each.affinity, *each.spread)}
    for pod in (*cluster.running, *cluster.foreign):
        running, foreign = (
            tuple(replace(each, node="away") if each is pod else each for each in pods)
            for pods in (cluster.running, cluster.foreign)
        )
        left = pod.node if pod in cluster.foreign else None
        nodes = tuple(replace(n, occupied=n.occupied - pod.resources) if n.name == left else n for n in cluster.nodes)
        nodes += (Node("away", pod.resources, occupied=pod.resources),) if left else ()
        back = Placement((), (), moves=(Move(pod.name, "away", pod.node),))
        faults = validate(replace(cluster, nodes=nodes, applications=(), running=running, foreign=foreign), back)
        if not faults and app_is(pod.neighbours.label_map["app"]) not in wanted:
            yield pod


def good_placements(cluster: Cluster, names: Sequence[str]) -> Iterator[tuple[Cluster, Placement]]:
    """Each with the cluster that has the nodes which it launches."""
    new = _new_nodes(cluster)
    cores = {(app.name, g.name): g.min_resource["vcore"] for app in cluster.applications for g in app.task_groups}
    cores |= {pod.name: pod.resources["vcore"] for pod in (*cluster.running, *cluster.foreign)}
    free = {node.name: cluster.free(node)["vcore"] for node in (*cluster.nodes, *new)}
    for chosen in itertools.product(*_choices(cluster, names)):
        items = [item for each in chosen for item in each]
        cells, admitted, moves = (
            tuple(sorted(i for i in items if type(i) is kind)) for kind in (Assignment, str, Move)
        )
        added: Counter[str] = Counter()
        for a in cells:
            added[a.node] += cores[a.application, a.task_group] * a.count
        for move in moves:
            added.update({move.target: cores[move.pod], move.source: -cores[move.pod]})
        if any(amount > max(free[node], 0) for node, amount in added.items()):
            continue  # most candidates fail this sum, which is much faster than the validator
        used = {a.node for a in cells} | {move.target for move in moves}
        launched = replace(cluster, nodes=(*cluster.nodes, *(n for n in new if n.name in used)))
        pending = {app.name: "waits" for app in cluster.applications if app.name not in admitted}
        if not validate(launched, placement := Placement(cells, admitted, pending, moves)):
            yield launched, placement


def scores(cluster: Cluster, launched: Cluster, placement: Placement, names: Sequence[str]) -> list[int]:
    """The value of each phase, negative where less is better."""
    apps = {app.name: app for app in cluster.applications}
    groups = {(app.name, g.name): g for app in apps.values() for g in app.task_groups}
    admitted = [apps[name] for name in placement.admitted]
    held = [(pod.queue, pod.namespace, pod.resources) for pod in cluster.running]
    for a in placement.assignments:
        app = apps[a.application]
        held.append((app.queue, app.namespace, groups[app.name, a.task_group].pod_resource * a.count))
    waiting = {q.name: q for q in cluster.queues if any(app.queue.startswith(q.name) for app in apps.values())}
    target = {pod.name: pod.node for pod in (*cluster.running, *cluster.foreign)}
    target |= {move.pod: move.target for move in placement.moves}

    def usage(who: str) -> Resources:
        return total(amounts for queue, namespace, amounts in held if queue.startswith(who) or namespace == who)

    def share(who: str, weight: int) -> int:
        whole = total(node.capacity for node in (*cluster.nodes, *_new_nodes(cluster)))
        return max(10_000 * usage(who).amount(r) // (n * weight) for r, n in whole.items() if n and r != PODS)

    found: list[int] = []
    for name in names:
        match name:
            case "admission":
                found.append(sum(app.weight for app in admitted))
            case "amount":
                new = total(groups[a.application, a.task_group].pod_resource * a.count for a in placement.assignments)
                found.append(amount_of(scarce_resource(cluster, Placement((), ())), new))
            case "priority":
                levels = sorted({app.priority for app in apps.values()}, reverse=True)
                found += [sum(app.weight for app in admitted if app.priority == level) for level in levels]
            case "guaranteed":
                parts = ((usage(q.name).amount(r), n) for q in waiting.values() for r, n in q.guaranteed.items() if n)
                found.append(sum(10_000 * min(used, n) // n for used, n in parts))
            case "fairness":
                weights = {q.name: q.weight for q in waiting.values()}
                weights |= {app.namespace: 1 + (app.namespace == "m") for app in apps.values()}
                for rivals in (("root.a", "root.b"), LEAVES[:2], ("m", "n")):
                    if all(who in weights for who in rivals):
                        found += itertools.accumulate(sorted(share(who, weights[who]) for who in rivals))
            case "topology":
                found.append(-sum(_missed(launched, placement, app) for app in admitted))
            case "members":
                found.append(sum(a.count for a in placement.assignments))
            case "cost":
                found.append(-sum(t.price for t in cluster.node_types for n in launched.nodes if n.node_type == t.name))
            case "size":
                new = [node for node in launched.nodes if node.node_type]
                stated = [r for r in ("gpu", "vcore", "memory") if cluster.node_types[0].capacity.amount(r)]
                found += [-sum(node.capacity[r] for node in new) for r in stated] + [-len(new)]
            case "moves":
                found.append(-len(placement.moves))
            case "fragmentation":
                expected = measure(launched, placement).fragmentation or 0
                found.append(-int(expected * sum(g.min_member for g in groups.values())))
            case "nodes":
                moving = {target[pod.name] for pod in _may_move(cluster)} if "moves" in names else set()
                found.append(-len(moving | {a.node for a in placement.assignments}))
    return found


def _missed(cluster: Cluster, placement: Placement, app: Application) -> int:
    labels = {node.name: node.labels for node in cluster.nodes}
    parts = [(app.topology, ["g", "h"]), *((g.topology, [g.name]) for g in app.task_groups)]
    missed = 0
    for wishes, groups in (*parts, *((each.topology, groups_below(app, each)) for each in app.composites)):
        nodes = [a.node for a in placement.assignments if a.application == app.name and a.task_group in groups]
        for wish in wishes:
            for keys in (wish.keys, *WIDER[wish.keys]):
                domains = {TopologyConstraint(keys).domain(labels[node]) for node in nodes}
                if len(domains) <= 1 and None not in domains:
                    break
                missed += 1
    return missed


def check_methods(cluster, names, good, methods, starts=()) -> None:
    """Reported values match the placement, no ``good`` placement exceeds a bound, and exact methods are optimal."""
    every = [scores(cluster, *each, names) for each in good]
    for method in methods:
        answer = solve(cluster, objectives=names, method=method, launch=True, starts=starts, workers=1)
        assert validate(answer.cluster, answer.placement) == []
        reached = scores(cluster, answer.cluster, answer.placement, names)
        assert [phase.value for phase in answer.phases] == [abs(score) for score in reached]
        for i, phase in enumerate(answer.phases):
            rivals = (other[i] for other in every if all(other[j] >= reached[j] for j in range(i)))
            assert max(rivals) <= (phase.bound if phase.sense == "maximise" else -phase.bound), (method, phase)
        if method in ("auto", "patterns") or (method == "nodes" and "fragmentation" not in names):
            assert (answer.status, reached) == (Status.OPTIMAL, max(every)), method

"""Small clusters with real amounts, and their losses by trying every node for every pod.

It uses no code of the solver, of the validator or of a scheduler.
"""

import itertools
import random
from collections import Counter
from dataclasses import replace

import gangproof as gp
from reference.cluster import Constraints, GangStyle, RunningPod, TopologyConstraint

GPU = "nvidia.com/gpu"
GI = 2**30


def request(chance, gpus):
    cpus = chance.choice((1500, 3900, 7750)) * max(gpus, 1)
    memory = chance.choice((7 * GI, 30 * 10**9, 52 * GI + 1)) * max(gpus, 1)
    return gp.Resources({"vcore": cpus, "memory": memory} | ({GPU: 1000 * gpus} if gpus else {}))


def random_cluster(seed, *, nodes=(2, 3, 3), queues="a", priorities=False, topology=False, styles=(GangStyle.HARD,)):
    chance = random.Random(seed)
    machines = []
    running = []
    for number in range(chance.choice(nodes)):
        gpus = chance.choice((8, 8, 4))
        capacity = gp.Resources({"vcore": 7980 * gpus, "memory": 64_424_505_344 * gpus, GPU: 1000 * gpus})
        machines.append(gp.Node(f"n{number}", capacity, {"rack": f"r{number // 2}"}))
        if chance.random() < 0.4:
            size = request(chance, chance.choice((1, 2))) + gp.Resources(pods=1)
            running.append(RunningPod(f"old{number}", f"n{number}", "root.a", size, f"old{number}"))
    gangs = []
    for number in range(chance.randint(3, 6)):
        groups = []
        for role in "wp"[: chance.choice((1, 1, 1, 2))]:
            gpus = chance.choice((0, 1, 1, 2, 2, 3, 4, 4, 6, 8))
            rules = Constraints(node_selector=(("rack", "r0"),) if chance.random() < 0.15 else ())
            groups.append(gp.TaskGroup(role, chance.randint(1, 3 if gpus < 3 else 2), request(chance, gpus), rules))
        gangs.append(
            gp.Application(
                f"g{number}",
                f"root.{chance.choice(queues)}",
                tuple(groups),
                number,
                style=chance.choice(styles),
                priority=chance.choice((0, 0, 10)) if priorities else 0,
                topology=(TopologyConstraint(("rack",)),) if topology and chance.random() < 0.4 else (),
            )
        )
    maxima = [gp.Resources({GPU: 1000 * chance.randint(8, 18)} if chance.random() < 0.4 else {}) for _ in queues]
    leaves = tuple(gp.Queue(f"root.{name}", maximum) for name, maximum in zip(queues, maxima, strict=True))
    return gp.Cluster(tuple(machines), gp.QueueTree(gp.Queue("root", children=leaves)), tuple(gangs), tuple(running))


def crowded_cluster(seed, *, queues="a", priorities=(0, 10, 10, 20), quotas=True, topology=True, **shape):
    """Return a cluster with victims on most nodes, in which quotas and racks are about as tight as the nodes."""
    cluster = random_cluster(seed, nodes=(3, 3, 4), queues=queues, **shape)
    chance = random.Random(f"crowded {seed}")
    running = []
    for node in cluster.nodes:
        for number in range(chance.choice((0, 1, 2, 2))):
            size = request(chance, chance.randint(1, node.capacity[GPU] // 2500)) + gp.Resources(pods=1)
            name = f"old-{node.name}-{number}"
            running.append(RunningPod(name, node.name, f"root.{chance.choice(queues)}", size, name))
    in_rack = (TopologyConstraint(("rack",)),) if topology else ()
    gangs = tuple(
        replace(gang, priority=chance.choice(priorities), topology=in_rack if chance.random() < 0.7 else ())
        for gang in cluster.applications
    )
    free = sum(node.capacity[GPU] for node in cluster.nodes) - sum(pod.resources[GPU] for pod in running)

    def leaf(name):
        used = sum(pod.resources[GPU] for pod in running if pod.queue == name)
        limit = used + 1000 * chance.randint(free // (2000 * len(queues)), free // 1000)
        return gp.Queue(name, gp.Resources({GPU: limit} if quotas and chance.random() < 0.6 else {}))

    tree = gp.QueueTree(gp.Queue("root", children=tuple(leaf(f"root.{name}") for name in queues)))
    return replace(cluster, queues=tree, applications=gangs, running=tuple(running))


def cluster_of_racks(seed):
    """Return a crowded cluster in which each gang needs about one rack for several small pods."""
    cluster = crowded_cluster(seed, quotas=False)
    chance = random.Random(f"racks {seed}")

    def in_rack(gang):
        group = gp.TaskGroup("w", chance.randint(2, 4), request(chance, chance.randint(1, 3)))
        return replace(gang, task_groups=(group,), topology=(TopologyConstraint(("rack",)),))

    return replace(cluster, applications=tuple(map(in_rack, cluster.applications)))


def asked(gangs, resource):
    return sum(group.min_resource.get(resource, 0) * group.min_member for gang in gangs for group in gang.task_groups)


def within_quotas(cluster, gangs, evicted=()):
    for queue in cluster.queues.leaves():
        staying = [pod for pod in cluster.running if pod.queue == queue.name and pod.name not in evicted]
        for resource, limit in queue.maximum.items():
            used = sum(pod.resources.get(resource, 0) for pod in staying)
            if used + asked([gang for gang in gangs if gang.queue == queue.name], resource) > limit:
                return False
    return True


def pack(cluster, gangs, evicted=()):
    """Return the pods by gang, task group and node if all ``gangs`` fit, or else None."""
    if not within_quotas(cluster, gangs, evicted):
        return None
    staying = [pod for pod in cluster.running if pod.name not in evicted]
    free = {node.name: Counter(dict(node.capacity)) for node in cluster.nodes}
    for pod in staying:
        free[pod.node].subtract(dict(pod.resources))
    if asked(gangs, GPU) > sum(room[GPU] for room in free.values()):
        return None
    pods = [(gang, group) for gang in gangs for group in gang.task_groups for _ in range(group.min_member)]
    pods.sort(key=lambda pod: -pod[1].min_resource.get(GPU, 0))

    def extend(placed):
        if len(placed) == len(pods):
            return Counter((gang.name, group.name, node.name) for gang, group, node in placed)
        gang, group = pods[len(placed)]
        racks = {node.labels["rack"] for other, _, node in placed if other is gang and gang.topology}
        size = dict(group.min_resource)
        # Equal pods take their nodes in order.
        first = cluster.nodes.index(placed[-1][2]) if placed and placed[-1][1] is group else 0
        for node in cluster.nodes[first:]:
            is_allowed = racks <= {node.labels["rack"]} and set(group.constraints.node_selector) <= node.labels.items()
            if is_allowed and all(amount <= free[node.name][resource] for resource, amount in size.items()):
                free[node.name].subtract(size)
                if found := extend([*placed, (gang, group, node)]):
                    return found
                free[node.name].update(size)
        return None

    return extend([])


def fitting_sets(cluster, kept, others, evicted):
    """Yield each subset of ``others`` that fits beside ``kept``."""
    for size in range(len(others) + 1):
        for added in itertools.combinations(others, size):
            if pack(cluster, [*kept, *added], evicted) is not None:
                yield added


def packing_loss(cluster, placement, resource, held_back=()):
    kept = [gang for gang in cluster.applications if gang.name in placement.admitted]
    others = [gang for gang in cluster.applications if gang not in kept and gang.name not in held_back]
    evicted = {eviction.victim for eviction in placement.evictions}
    return max(asked(added, resource) for added in fitting_sets(cluster, kept, others, evicted))


def passed_over(cluster, turns, *, with_holders=True):
    """Return the gangs that fit at one of their ``turns``, or that would if pending gangs held nothing."""
    found = set()
    for turn in turns:
        others = turn.held if with_holders else turn.delayed
        if with_holders and not turn.is_allowed:
            continue
        if pack(cluster, [*turn.started, *others, turn.gang], turn.evicted):
            found.add(turn.gang.name)
    return found


def order_price(cluster, placement):
    """Return the gangs that the policy's choice of gangs costs, at the highest priority at which it costs any."""
    evicted = {eviction.victim for eviction in placement.evictions}
    levels = sorted({gang.priority for gang in cluster.applications}, reverse=True)

    def best(names):
        kept = [gang for gang in cluster.applications if gang.name in names]
        others = [gang for gang in cluster.applications if gang.name not in names]
        choices = (
            [gang.priority for gang in (*kept, *added)] for added in fitting_sets(cluster, kept, others, evicted)
        )
        return max([priorities.count(level) for level in levels] for priorities in choices)

    preemptors = {eviction.preemptor for eviction in placement.evictions} & set(placement.admitted)
    pairs = zip(best(preemptors), best(placement.admitted), strict=True)
    return next((free - keeping for free, keeping in pairs if free != keeping), 0)


def perfect_packer(key):
    """Return a policy that takes gangs in the order of ``key``, and packs all again for each."""

    def place(cluster):
        started = []
        for gang in sorted(cluster.applications, key=key):
            if pack(cluster, [*started, gang]):
                started.append(gang)
        return dict(pack(cluster, started))

    return place

"""Small clusters with real amounts, and their losses by trying every node for every pod.

It uses no code of the solver, of the validator or of a scheduler.
"""

import itertools
import random
from collections import Counter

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


def asked(gangs, resource):
    return sum(group.min_resource.get(resource, 0) * group.min_member for gang in gangs for group in gang.task_groups)


def pack(cluster, gangs, evicted=()):
    """Return the pods by gang, task group and node if all ``gangs`` fit, or else None."""
    staying = [pod for pod in cluster.running if pod.name not in evicted]
    for queue in cluster.queues.leaves():
        for resource, limit in queue.maximum.items():
            used = sum(pod.resources.get(resource, 0) for pod in staying if pod.queue == queue.name)
            if used + asked([gang for gang in gangs if gang.queue == queue.name], resource) > limit:
                return None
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
        for node in cluster.nodes:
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


def passed_over(cluster, placement, order):
    """A gang has its turn in ``order``, and another after the last eviction."""
    found = set()
    for position, gang in enumerate(order):
        for decided in (order[: position + 1], order):
            earlier = [other for other in decided if other.name in placement.admitted]
            names = {other.name for other in decided}
            evicted = {eviction.victim for eviction in placement.evictions if eviction.preemptor in names}
            if gang.name in placement.pending and pack(cluster, [*earlier, gang], evicted):
                found.add(gang.name)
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

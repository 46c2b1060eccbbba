"""Small schedulers, without auxiliary invariants. Each has the invariant ``safe``, which ``faulty`` breaks."""

import enum

from model.language import Machine, Sort, all_, by_size, choose, count_, implies, ite, record, require, sum_, when


class Job(Sort):
    """A gang."""


class Queue(Sort):
    """A queue."""


class Node(Sort):
    """A machine."""


Phase = enum.Enum("Phase", "QUEUED ADMITTED RUNNING")


def with_jobs(name: str, jobs: int):
    m = Machine(name)
    m.sort(Job, jobs)
    return m, m.variable("phase", Job, Phase, init=Phase.QUEUED)


def up_to(most):
    return by_size(lambda: range(most + 1))


def cached_reservations(jobs=3, queues=2, size=2, leaf=3, quota=4, faulty=False):
    """Counters of the leaves and of their parent equal sums that the spec never mentions."""
    m, phase = with_jobs("cached_reservations", jobs)
    m.sort(Queue, queues)
    need = m.constant("need", Job, size)
    limit = m.constant("limit", Queue, leaf)
    queue_of = m.mapping("queue_of", Job, Queue, by_size(lambda: [j % queues for j in range(jobs)]))
    pods = m.variable("pods", Job, up_to(quota), init=0)
    used = m.variable("used", Queue, up_to(quota), init=0)

    @m.action
    def admit(j: Job):
        require(phase[j] == Phase.QUEUED, (used[queue_of[j]] + need[j] <= limit[queue_of[j]]) | faulty)
        require(sum_(used[q] for q in Queue) + need[j] <= quota)
        used[queue_of[j]] += need[j]
        phase[j] = Phase.ADMITTED

    @m.action
    def create(j: Job):
        require(phase[j] == Phase.ADMITTED, pods[j] < need[j])
        pods[j] += 1

    @m.action
    def start(j: Job):
        require(phase[j] == Phase.ADMITTED, pods[j] == need[j])
        phase[j] = Phase.RUNNING

    @m.action
    def finish(j: Job):
        require(phase[j] != Phase.QUEUED)
        used[queue_of[j]] -= need[j]
        pods[j] = 0
        phase[j] = Phase.QUEUED

    @m.always
    def safe():
        leaves = all_(sum_(ite(queue_of[j] == q, pods[j], 0) for j in Job) <= limit[q] for q in Queue)
        return leaves & (sum_(pods[j] for j in Job) <= quota)

    return m


def slots(jobs=3, nodes=2, size=2, quota=4, faulty=False):
    """The guard multiplies a count by a parameter, and the invariant sums over two sorts."""
    m, phase = with_jobs("slots", jobs)
    m.sort(Node, nodes)
    pods = m.variable("pods", (Job, Node), up_to(size), init=0)

    @m.action
    def admit(j: Job):
        others = count_(phase[k] == Phase.ADMITTED if faulty else phase[k] != Phase.QUEUED for k in Job)
        require(phase[j] == Phase.QUEUED, (others + 1) * size <= quota)
        phase[j] = Phase.ADMITTED

    @m.action
    def place(j: Job, n: Node):
        require(phase[j] == Phase.ADMITTED, sum_(pods[j, k] for k in Node) < size)
        pods[j, n] += 1

    @m.action
    def start(j: Job):
        require(phase[j] == Phase.ADMITTED, sum_(pods[j, n] for n in Node) == size)
        phase[j] = Phase.RUNNING

    @m.action
    def finish(j: Job):
        phase[j] = Phase.QUEUED
        for n in Node:
            pods[j, n] = 0

    @m.always
    def safe():
        return sum_(pods[j, n] for j in Job for n in Node) <= quota

    return m


def assume_and_bind(jobs=3, nodes=2, size=2, capacity=3, faulty=False):
    """A job's node is an element, and a drain writes many cells."""
    m, phase = with_jobs("assume_and_bind", jobs)
    m.sort(Node, nodes)
    need = m.constant("need", Job, size)
    node = m.element("node", Node, over=Job)
    free = m.variable("free", Node, up_to(capacity), init=capacity)

    @m.action
    def assume(j: Job, n: Node):
        require(phase[j] == Phase.QUEUED, free[n] >= need[j])
        node[j] = n
        free[n] -= need[j]
        phase[j] = Phase.ADMITTED

    @m.action
    def bind(j: Job):
        require(phase[j] == Phase.ADMITTED)
        phase[j] = Phase.RUNNING

    @m.action
    def finish(j: Job):
        require(phase[j] == Phase.RUNNING)
        free[node[j]] += need[j]
        node[j] = None
        phase[j] = Phase.QUEUED

    @m.action
    def drain(n: Node):
        free[n] = capacity
        for j in Job:
            with when((node[j] == n) & (phase[j] == Phase.RUNNING) if faulty else node[j] == n):
                node[j] = None
                phase[j] = Phase.QUEUED

    @m.always
    def safe():
        return all_(
            sum_(ite((phase[j] == Phase.RUNNING) & (node[j] == n), need[j], 0) for j in Job) <= capacity for n in Node
        )

    return m


def optimistic(jobs=3, size=2, quota=3, faulty=False):
    """A plan is committed only if no other was committed since it was made."""
    m, phase = with_jobs("optimistic", jobs)
    need = m.constant("need", Job, size)
    stale = m.variable("stale", Job, bool, init=False)
    seen = m.variable("seen", Job, up_to(quota), init=0)

    def used():
        return sum_(ite(phase[k] == Phase.RUNNING, need[k], 0) for k in Job)

    @m.action
    def plan(j: Job):
        require(phase[j] != Phase.RUNNING)
        seen[j] = quota - used()
        stale[j] = False
        phase[j] = Phase.ADMITTED

    @m.action
    def commit(j: Job):
        require(phase[j] == Phase.ADMITTED, ~stale[j] | faulty, need[j] <= seen[j])
        phase[j] = Phase.RUNNING
        for k in Job:
            stale[k] = True

    @m.action
    def finish(j: Job):
        phase[j] = Phase.QUEUED

    @m.always
    def safe():
        return used() <= quota

    return m


def placeholders(jobs=2, size=2, quota=3, faulty=False):
    """Quota moves from a promise to placeholders, to pods, and to pods that are terminating."""
    m, phase = with_jobs("placeholders", jobs)
    need = m.constant("need", Job, size)
    held = m.variable("held", Job, up_to(quota), init=0)
    pods = m.variable("pods", Job, up_to(quota), init=0)
    leaving = m.scalar("leaving", up_to(quota), init=0)
    free = m.scalar("free", up_to(quota), init=quota)

    @m.action
    def admit(j: Job):
        require(phase[j] == Phase.QUEUED, need[j] <= free)
        free.next -= need[j]
        phase[j] = Phase.ADMITTED

    @m.action
    def hold(j: Job):
        require(phase[j] == Phase.ADMITTED, held[j] < need[j])
        held[j] += 1

    @m.action
    def start(j: Job):
        require(phase[j] == Phase.ADMITTED, held[j] == need[j])
        phase[j] = Phase.RUNNING

    @m.action
    def swap(j: Job):
        require(phase[j] == Phase.RUNNING, held[j] > 0)
        held[j] -= 1
        pods[j] += 1

    @m.action
    def evict(j: Job):
        require(phase[j] != Phase.QUEUED)
        free.next += need[j] if faulty else need[j] - pods[j]
        leaving.next += pods[j]
        held[j] = 0
        pods[j] = 0
        phase[j] = Phase.QUEUED

    @m.action
    def terminate():
        require(leaving > 0)
        leaving.next -= 1
        free.next += 1

    @m.always
    def safe():
        is_whole = all_(implies(pods[j] > 0, held[j] + pods[j] == need[j]) for j in Job)
        return is_whole & (sum_(held[j] + pods[j] for j in Job) + leaving <= quota)

    return m


def node_failure(jobs=2, nodes=2, size=2, capacity=2, quota=3, faulty=False):
    """A node that fails takes down every gang that has a pod on it."""
    m, phase = with_jobs("node_failure", jobs)
    m.sort(Node, nodes)
    need = m.constant("need", Job, size)
    pods = m.variable("pods", (Job, Node), up_to(capacity), init=0)

    def total():
        return sum_(pods[j, n] for j in Job for n in Node)

    def placed(j):
        return sum_(pods[j, n] for n in Node)

    @m.action
    def place(j: Job, n: Node):
        require(placed(j) < need[j], sum_(pods[k, n] for k in Job) < capacity, total() < quota)
        pods[j, n] += 1

    @m.action
    def start(j: Job):
        require(placed(j) == need[j])
        phase[j] = Phase.RUNNING

    @m.action
    def fail(n: Node):
        for j in Job:
            with when(pods[j, n] > (1 if faulty else 0)):
                phase[j] = Phase.QUEUED
            for k in Node:
                with when(pods[j, n] > 0):
                    pods[j, k] = 0

    @m.always
    def safe():
        is_whole = all_(implies(phase[j] == Phase.RUNNING, placed(j) == need[j]) for j in Job)
        return is_whole & (total() <= quota) & all_(sum_(pods[j, n] for j in Job) <= capacity for n in Node)

    return m


def shares_of_a_cohort(jobs=3, queues=2, size=2, nominal=3, faulty=False):
    """Only the queues have a test, and the invariant is about their total."""
    m, phase = with_jobs("shares_of_a_cohort", jobs)
    m.sort(Queue, queues)
    need = m.constant("need", Job, size)
    share = m.constant("share", Queue, nominal)
    queue_of = m.mapping("queue_of", Job, Queue, by_size(lambda: [j % queues for j in range(jobs)]))

    @m.action
    def start(j: Job):
        used = sum_(ite((queue_of[k] == queue_of[j]) & (phase[k] == Phase.RUNNING), need[k], 0) for k in Job)
        require(phase[j] == Phase.QUEUED, used + (0 if faulty else need[j]) <= share[queue_of[j]])
        phase[j] = Phase.RUNNING

    @m.action
    def finish(j: Job):
        phase[j] = Phase.QUEUED

    @m.always
    def safe():
        return sum_(ite(phase[j] == Phase.RUNNING, need[j], 0) for j in Job) <= sum_(share[q] for q in Queue)

    return m


def shared_pool(queues=2, nominal=2, pool=2, faulty=False):
    """What a queue uses beyond its own quota comes from a pool, which has a counter."""
    m = Machine("shared_pool")
    m.sort(Queue, queues)
    used = m.variable("used", Queue, up_to(nominal + pool), init=0)
    lent = m.scalar("lent", up_to(pool), init=0)

    @m.action
    def admit(q: Queue):
        require((used[q] < nominal) | (lent < pool))
        with when(used[q] > nominal if faulty else used[q] >= nominal):
            lent.next += 1
        used[q] += 1

    @m.action
    def finish(q: Queue):
        require(used[q] > 0)
        with when(used[q] > nominal):
            lent.next -= 1
        used[q] -= 1

    @m.always
    def safe():
        return sum_(used[q] for q in Queue) <= sum_(nominal for q in Queue) + pool

    return m


def weighted_pods(jobs=2, size=2, cpus=2, quota=5, faulty=False):
    """The quota is in CPUs, so the invariant has a product of two unknowns."""
    m, phase = with_jobs("weighted_pods", jobs)
    cpu = m.constant("cpu", Job, cpus)
    pods = m.variable("pods", Job, up_to(size), init=0)
    used = m.scalar("used", up_to(quota), init=0)

    @m.action
    def admit(j: Job):
        require(phase[j] == Phase.QUEUED, used + size * cpu[j] <= quota)
        used.next += size * cpu[j]
        phase[j] = Phase.ADMITTED

    @m.action
    def create(j: Job):
        require((phase[j] == Phase.ADMITTED) | faulty, pods[j] < size)
        pods[j] += 1

    @m.action
    def finish(j: Job):
        require(phase[j] == Phase.ADMITTED)
        used.next -= size * cpu[j]
        pods[j] = 0
        phase[j] = Phase.QUEUED

    @m.always
    def safe():
        return sum_(pods[j] * cpu[j] for j in Job) <= quota

    return m


def binds_under_way(nodes=2, capacity=3, faulty=False):
    """What is booked is on its node, or in a message, or lost."""
    m = Machine("binds_under_way")
    m.sort(Node, nodes)
    binds = m.channel("binds", record(node=Node, pods=range(3)), 3, blocking=True, lossy=True, duplicates=faulty)
    booked = m.variable("booked", Node, up_to(capacity), init=0)
    running = m.variable("running", Node, up_to(capacity), init=0)

    @m.action
    def book(n: Node):
        pods = choose(range(1, 3))
        require(booked[n] + pods <= capacity)
        booked[n] += pods
        binds.send(node=n, pods=pods)

    @m.action
    def bind(n: Node):
        running[n] += binds.receive(node=n).pods

    @m.action
    def finish(n: Node):
        require(running[n] > 0)
        running[n] -= 1
        booked[n] -= 1

    @m.always
    def safe():
        return all_(running[n] <= capacity for n in Node)

    return m


QUOTA_DESIGNS = {
    binds_under_way: "capacity",
    cached_reservations: "size,leaf,quota",
    slots: "size,quota",
    assume_and_bind: "size,capacity",
    optimistic: "size,quota",
    placeholders: "size,quota",
    node_failure: "size,capacity,quota",
    shares_of_a_cohort: "size,nominal",
    shared_pool: "nominal,pool",
    weighted_pods: "size,cpus,quota",
}
"""Each design, with the parameters to leave open."""

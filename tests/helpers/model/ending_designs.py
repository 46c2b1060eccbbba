"""Eight small schedulers in which each gang runs once. None deadlocks, and `every_gang_ends` holds in each."""

import enum

from model.language import (
    Machine,
    Sort,
    all_,
    among,
    any_,
    by_size,
    count_,
    each,
    implies,
    ite,
    require,
    strong,
    sum_,
    weak,
    when,
)


class Gang(Sort):
    """Pods that run together."""


class Node(Sort):
    """A machine."""


class Queue(Sort):
    """A team's queue."""


class Phase(enum.Enum):
    QUEUED = 0
    ADMITTED = 1
    RUNNING = 2
    DONE = 3
    FAILED = 4


def declare_end(m, phase, fairness=None):
    """A run may stop when every gang is done or has failed, and each gang gets there."""

    @m.terminal
    def all_are_over():
        return all_(among(phase[g], Phase.DONE, Phase.FAILED) for g in Gang)

    @m.eventually(fairness=fairness or [m.progress()])
    def every_gang_ends(g: Gang):
        return among(phase[g], Phase.DONE, Phase.FAILED)

    return m


def strict_fifo(gangs: int = 3, size: int | tuple[int, ...] = 2, quota: int = 3) -> Machine:
    """Only the head of the queue starts, and free quota is a counter."""
    m = Machine("strict_fifo")
    m.sort(Gang, gangs, ordered=True)
    need = m.constant("need", Gang, size)
    phase = m.variable("phase", Gang, Phase, init=Phase.QUEUED)
    free = m.scalar("free", by_size(lambda: range(quota + 1)), init=quota)

    def is_head(g):
        return (phase[g] == Phase.QUEUED) & all_(implies(h < g, phase[h] != Phase.QUEUED) for h in Gang)

    @m.action(must_fire=False)
    def reject(g: Gang):
        require(is_head(g), need[g] > quota)
        phase[g] = Phase.FAILED

    @m.action
    def start(g: Gang):
        require(is_head(g), need[g] <= free)
        phase[g] = Phase.RUNNING
        free.next -= need[g]

    @m.action
    def finish(g: Gang):
        require(phase[g] == Phase.RUNNING)
        phase[g] = Phase.DONE
        free.next += need[g]

    return declare_end(m, phase)


def pods_ready(gangs: int = 2, size: int = 2, quota: int = 3) -> Machine:
    """A gang reserves its quota. Its pods become ready, and later exit, one by one."""
    if not 1 <= size <= quota:
        raise ValueError("a gang must fit the quota")
    m = Machine("pods_ready")
    m.sort(Gang, gangs)
    phase = m.variable("phase", Gang, Phase, init=Phase.QUEUED)
    reserved = m.variable("reserved", Gang, by_size(lambda: range(size + 1)), init=0)
    ready = m.variable("ready", Gang, by_size(lambda: range(size + 1)), init=0)

    @m.action
    def admit(g: Gang):
        require(phase[g] == Phase.QUEUED, sum_(reserved[h] for h in Gang) + size <= quota)
        require(~any_(phase[h] == Phase.ADMITTED for h in Gang))
        phase[g] = Phase.ADMITTED
        reserved[g] = size

    @m.action
    def pod_ready(g: Gang):
        require(phase[g] == Phase.ADMITTED, ready[g] < size)
        with when(ready[g] + 1 == size):
            phase[g] = Phase.RUNNING
        ready[g] += 1

    @m.action
    def pod_exits(g: Gang):
        require(phase[g] == Phase.RUNNING, ready[g] > 0)
        ready[g] -= 1

    @m.action
    def finish(g: Gang):
        require(phase[g] == Phase.RUNNING, ready[g] == 0)
        phase[g] = Phase.DONE
        reserved[g] = 0

    return declare_end(m, phase, [weak(admit), weak(each(pod_ready)), weak(each(pod_exits)), weak(each(finish))])


def backoff_limit(gangs: int = 2, nodes: int = 2, size: int = 2, capacity: int = 1, retries: int = 1) -> Machine:
    """Pods wait on nodes for their gang. If the nodes are full, it gives them back, and fails after some retries."""
    m = Machine("backoff_limit")
    m.sort(Gang, gangs)
    m.sort(Node, nodes)
    phase = m.variable("phase", Gang, Phase, init=Phase.QUEUED)
    pods = m.variable("pods", (Gang, Node), by_size(lambda: range(capacity + 1)), init=0)
    tries = m.variable("tries", Gang, by_size(lambda: range(retries + 1)), init=0)

    def placed(g):
        return sum_(pods[g, n] for n in Node)

    def has_room(n):
        return sum_(pods[g, n] for g in Gang) < capacity

    @m.action
    def assume(g: Gang, n: Node):
        require(phase[g] == Phase.QUEUED, placed(g) < size, has_room(n))
        pods[g, n] += 1

    @m.action
    def permit(g: Gang):
        require(phase[g] == Phase.QUEUED, placed(g) >= size)
        phase[g] = Phase.RUNNING

    @m.action
    def time_out(g: Gang):
        require(phase[g] == Phase.QUEUED, placed(g) < size, ~any_(has_room(n) for n in Node))
        for n in Node:
            pods[g, n] = 0
        with when(tries[g] >= retries):
            phase[g] = Phase.FAILED
        with when(tries[g] < retries):
            tries[g] += 1

    @m.action
    def finish(g: Gang):
        require(phase[g] == Phase.RUNNING)
        phase[g] = Phase.DONE
        for n in Node:
            pods[g, n] = 0

    return declare_end(m, phase)


def one_domain(gangs: int = 2, nodes: int = 2, size: int | tuple[int, ...] = 2, gpus: int | tuple[int, ...] = 3):
    """A gang runs within one node, and is refused if no node is large enough."""
    m = Machine("one_domain")
    m.sort(Gang, gangs)
    m.sort(Node, nodes)
    need = m.constant("need", Gang, size)
    has = m.constant("has", Node, gpus)
    phase = m.variable("phase", Gang, Phase, init=Phase.QUEUED)
    on = m.variable("on", (Gang, Node), bool, init=False)

    @m.action(must_fire=False)
    def refuse(g: Gang):
        require(phase[g] == Phase.QUEUED, all_(need[g] > has[n] for n in Node))
        phase[g] = Phase.FAILED

    @m.action
    def bind(g: Gang, n: Node):
        require(phase[g] == Phase.QUEUED, sum_(ite(on[h, n], need[h], 0) for h in Gang) + need[g] <= has[n])
        phase[g] = Phase.RUNNING
        on[g, n] = True

    @m.action
    def finish(g: Gang, n: Node):
        require(on[g, n])
        phase[g] = Phase.DONE
        on[g, n] = False

    return declare_end(m, phase, [weak(refuse), strong(each(bind, "g")), weak(each(finish))])


def scheduling_lock(gangs: int = 2, size: int = 2, slots: int = 3) -> Machine:
    """One gang at a time holds a lock, and collects slots."""
    if size > slots:
        raise ValueError("a gang must fit")
    m = Machine("scheduling_lock")
    m.sort(Gang, gangs)
    phase = m.variable("phase", Gang, Phase, init=Phase.QUEUED)
    held = m.variable("held", Gang, by_size(lambda: range(size + 1)), init=0)
    locked = m.scalar("locked", bool, init=False)

    @m.action
    def lock(g: Gang):
        require(phase[g] == Phase.QUEUED, ~locked)
        phase[g] = Phase.ADMITTED
        locked.next = True

    @m.action
    def take(g: Gang):
        require(phase[g] == Phase.ADMITTED, held[g] < size, sum_(held[h] for h in Gang) < slots)
        held[g] += 1

    @m.action
    def start(g: Gang):
        require(phase[g] == Phase.ADMITTED, held[g] == size)
        phase[g] = Phase.RUNNING
        locked.next = False

    @m.action
    def finish(g: Gang):
        require(phase[g] == Phase.RUNNING)
        phase[g] = Phase.DONE
        held[g] = 0

    return declare_end(m, phase)


def time_slices(gangs: int = 2, work: int = 2, places: int = 1) -> Machine:
    """A gang runs for one slice of its work, and returns to the queue. A monitor polls all the time."""
    if work < 1 or places < 1:
        raise ValueError("work and places must be positive")
    m = Machine("time_slices")
    m.sort(Gang, gangs)
    phase = m.variable("phase", Gang, Phase, init=Phase.QUEUED)
    left = m.variable("left", Gang, by_size(lambda: range(work + 1)), init=work)
    reported = m.variable("reported", Gang, bool, init=False)

    @m.action
    def resume(g: Gang):
        require(phase[g] == Phase.QUEUED, count_(phase[h] == Phase.RUNNING for h in Gang) < places)
        phase[g] = Phase.RUNNING

    @m.action
    def end_slice(g: Gang):
        require(phase[g] == Phase.RUNNING)
        phase[g] = ite(left[g] == 1, Phase.DONE, Phase.QUEUED)
        left[g] -= 1

    @m.action
    def poll(g: Gang):
        require(phase[g] == Phase.DONE)
        reported[g] = True

    return declare_end(m, phase)


def scale_up(gangs: int = 2, size: int = 2, most: int = 3) -> Machine:
    """An autoscaler boots workers while a gang waits, and removes idle ones when none does."""
    if not 1 <= size <= most:
        raise ValueError("a gang must fit the largest cluster")
    m = Machine("scale_up")
    m.sort(Gang, gangs)
    workers = by_size(lambda: range(most + 1))
    phase = m.variable("phase", Gang, Phase, init=Phase.QUEUED)
    busy = m.variable("busy", Gang, workers, init=0)
    booting = m.scalar("booting", workers, init=0)
    idle = m.scalar("idle", workers, init=0)

    def has_demand():
        return any_(phase[g] == Phase.QUEUED for g in Gang)

    @m.action
    def launch():
        require(has_demand(), booting + idle < size, booting + idle + sum_(busy[g] for g in Gang) < most)
        booting.next += 1

    @m.action
    def join():
        require(booting > 0)
        booting.next -= 1
        idle.next += 1

    @m.action
    def start(g: Gang):
        require(phase[g] == Phase.QUEUED, idle >= size)
        phase[g] = Phase.RUNNING
        idle.next -= size
        busy[g] = size

    @m.action
    def finish(g: Gang):
        require(phase[g] == Phase.RUNNING)
        phase[g] = Phase.DONE
        idle.next += busy[g]
        busy[g] = 0

    @m.action
    def remove():
        require(~has_demand(), idle > 0)
        idle.next -= 1

    return declare_end(m, phase)


def team_queues(gangs: int = 3, queues: int = 2, size: int = 2, limit: int = 2, quota: int = 3) -> Machine:
    """A gang is submitted to a queue of its choice, and starts within that queue's limit and the cluster's quota."""
    if size > limit or size > quota:
        raise ValueError("a gang must fit")
    m = Machine("team_queues")
    m.sort(Gang, gangs)
    m.sort(Queue, queues)
    phase = m.variable("phase", Gang, Phase, init=Phase.QUEUED)
    member = m.variable("member", (Gang, Queue), bool, init=False)
    held = m.variable("held", Gang, by_size(lambda: range(size + 1)), init=0)

    @m.action
    def submit(g: Gang, q: Queue):
        require(phase[g] == Phase.QUEUED)
        phase[g] = Phase.ADMITTED
        member[g, q] = True

    @m.action
    def start(g: Gang, q: Queue):
        require(phase[g] == Phase.ADMITTED, member[g, q])
        require(sum_(ite(member[h, q], held[h], 0) for h in Gang) + size <= limit)
        require(sum_(held[h] for h in Gang) + size <= quota)
        phase[g] = Phase.RUNNING
        held[g] = size

    @m.action
    def finish(g: Gang):
        require(phase[g] == Phase.RUNNING)
        phase[g] = Phase.DONE
        held[g] = 0

    @m.terminal
    def all_are_done():
        return all_(phase[g] == Phase.DONE for g in Gang)

    @m.leads_to(fairness=[m.progress(but=[submit])])
    def every_gang_ends(g: Gang):
        return phase[g] == Phase.ADMITTED, phase[g] == Phase.DONE

    return m


OPEN_VALUES = {
    strict_fifo: ("size", "quota"),
    pods_ready: ("size", "quota"),
    backoff_limit: ("size", "capacity", "retries"),
    one_domain: ("size", "gpus"),
    scheduling_lock: ("size", "slots"),
    time_slices: ("work", "places"),
    scale_up: ("size", "most"),
    team_queues: ("size", "limit", "quota"),
}

"""The slice of `yunikorn` that decides quotas, nodes and gangs.

It is the design edition without order, gates, timers and messages. Each action touches one application.
"""

from model.language import Machine, among, ite, require
from specs._support.bundling import bundled
from specs._support.parameters import check_size
from specs.yunikorn.design import App, Node
from specs.yunikorn.slice.properties import declare
from specs.yunikorn.slice.state import Life, Queue, State


@bundled
def yunikorn_slice(
    apps: int = 2,
    size: int = 2,
    nodes: int = 2,
    capacity: int = 2,
    queues: int = 1,
    leaf_quota: int = 3,
    quota: int = 3,
) -> Machine:
    """YuniKorn's quotas, nodes and gangs, for proofs about any number of applications, nodes and queues.

    ``apps`` gangs of ``size`` members run in ``queues`` leaves with ``leaf_quota``, under one parent with ``quota``, on
    ``nodes`` nodes that hold ``capacity`` members each. Raises ValueError for invalid sizes.
    """
    sizes = {"apps": apps, "size": size, "nodes": nodes, "capacity": capacity, "queues": queues}
    for name, value in {**sizes, "leaf_quota": leaf_quota, "quota": quota}.items():
        check_size(name, value)
    m = Machine("yunikorn_slice", doc="The part of YuniKorn's design that decides quotas, nodes and gangs")
    m.sort(App, apps, symmetric=True)
    m.sort(Node, nodes, symmetric=True)
    m.sort(Queue, queues, symmetric=True)
    s = State(m, size, capacity, leaf_quota, quota)
    m.attach(s)
    _allocate(m, s)
    _replace(m, s, nodes)
    _end(m, s)
    declare(m, s)
    m.main("no_partial_gang_runs", "quota_never_exceeded", "node_capacity")
    return m


def _allocate(m: Machine, s: State) -> None:
    @m.action
    def reject(a: App) -> None:
        """The application is rejected, because of its size or its queue's policy.

        Design rules: Y5, Y6.
        """
        require(s.life[a] == Life.NEW)
        s.life[a] = Life.OVER

    @m.action
    def submit(a: App) -> None:
        """All placeholder asks reach the core.

        Design rules: Y4, Y12, Y13.
        """
        require(s.life[a] == Life.NEW)
        s.life[a] = Life.ACCEPTED
        s.asks[a] = s.size

    @m.action
    def allocate_placeholder(a: App, n: Node, q: Queue) -> None:
        """A placeholder is allocated like any other ask, if the node, leaf queue and parent queue have room.

        Design rules: Y3, Y8.
        """
        require(s.life[a] == Life.ACCEPTED, s.asks[a] > 0)
        take(s, a, n, q)
        s.asks[a] -= 1
        s.placeholders[a, n] += 1


def _replace(m: Machine, s: State, nodes: int) -> None:
    @m.action
    def replace(a: App, n: Node) -> None:
        """A new real ask is parked behind a placeholder.

        Design rules: Y14, Y16, Y17.
        """
        require(among(s.life[a], Life.ACCEPTED, Life.RUNNING), s.asks[a] == 0, s.placeholders[a, n] > 0)
        s.placeholders[a, n] -= 1
        s.parked[a, n] += 1

    @m.action
    def replace_pending(a: App, n: Node) -> None:
        """A pending real ask is parked behind a placeholder.

        Design rule: Y16.
        """
        require(s.real_asks[a] > 0, s.placeholders[a, n] > 0)
        s.real_asks[a] -= 1
        s.placeholders[a, n] -= 1
        s.parked[a, n] += 1

    @m.action
    def confirm_on_same_node(a: App, n: Node) -> None:
        """The real pod replaces the placeholder.

        Design rule: Y18.
        """
        require(s.parked[a, n] > 0)
        s.parked[a, n] -= 1
        s.reals[a, n] += 1
        s.life[a] = Life.RUNNING

    @m.action(must_fire=nodes > 1)
    def confirm_on_other_node(a: App, n: Node, other: Node) -> None:
        """The placeholder is released, and another node takes the real pod.

        Design rule: Y18.
        """
        require(s.parked[a, n] > 0, n != other, s.node_used[other] < s.capacity)
        s.parked[a, n] -= 1
        s.reals[a, other] += 1
        s.node_used[n] -= 1
        s.node_used[other] += 1
        s.life[a] = Life.RUNNING

    @m.action
    def confirm_unschedulable(a: App, n: Node, q: Queue) -> None:
        """The placeholder is released, and the real ask is pending again.

        Design rule: Y18.
        """
        require(s.parked[a, n] > 0)
        give_back(s, a, n, q)
        s.parked[a, n] -= 1
        s.real_asks[a] += 1

    @m.action
    def allocate_real(a: App, n: Node, q: Queue) -> None:
        """A real ask without a placeholder is allocated normally.

        Design rule: Y16.
        """
        require(s.real_asks[a] > 0)
        take(s, a, n, q)
        s.real_asks[a] -= 1
        s.reals[a, n] += 1
        s.life[a] = Life.RUNNING

    @m.action
    def ask_late(a: App) -> None:
        """Another real pod is requested in place of a member that finished.

        Design rule: Y21.
        """
        require(s.life[a] == Life.RUNNING, s.held(a) + s.real_asks[a] < s.size)
        s.real_asks[a] += 1


def _end(m: Machine, s: State) -> None:
    @m.action
    def finish_pod(a: App, n: Node, q: Queue) -> None:
        """A real pod finishes.

        Design rule: Y20.
        """
        require(s.life[a] == Life.RUNNING, s.reals[a, n] > 0)
        give_back(s, a, n, q)
        s.reals[a, n] -= 1

    @m.action
    def complete(a: App) -> None:
        """The application completes, because nothing is allocated or pending.

        Design rules: Y21, Y26.
        """
        require(s.life[a] == Life.RUNNING, s.held(a) == 0, s.real_asks[a] == 0)
        s.life[a] = Life.OVER

    @m.action
    def time_out(a: App) -> None:
        """A partly allocated gang times out.

        Design rules: Y22, Y23.
        """
        require(s.life[a] == Life.ACCEPTED, s.asks[a] > 0, s.held(a) > 0)
        s.life[a] = Life.TIMED_OUT

    @m.action
    def release_ask(a: App) -> None:
        """A pending placeholder ask of a timed-out gang is released.

        Design rules: Y24, Y25.
        """
        require(s.life[a] == Life.TIMED_OUT, s.asks[a] > 0)
        s.asks[a] -= 1

    @m.action
    def release(a: App, n: Node, q: Queue) -> None:
        """A placeholder is released. A timed-out gang releases its asks first, and terminates with its last
        placeholder.

        Design rules: Y24, Y25, Y26.
        """
        require(among(s.life[a], Life.RUNNING, Life.TIMED_OUT), s.asks[a] == 0, s.placeholders[a, n] > 0)
        s.life[a] = ite((s.life[a] == Life.TIMED_OUT) & (s.held(a) == 1), Life.OVER, s.life[a])
        give_back(s, a, n, q)
        s.placeholders[a, n] -= 1


def take(s: State, a: App, n: Node, q: Queue) -> None:
    """Allocate one unit, if the node, leaf and parent have room."""
    require(s.node_used[n] < s.capacity, s.leaf_used[q] < s.leaf_quota, s.parent_used < s.quota)
    s.node_used[n] += 1
    s.leaf_used[q] += 1
    s.counted[a, q] += 1
    s.parent_used.next += 1


def give_back(s: State, a: App, n: Node, q: Queue) -> None:
    """Release one unit."""
    require(s.counted[a, q] > 0)
    s.node_used[n] -= 1
    s.leaf_used[q] -= 1
    s.counted[a, q] -= 1
    s.parent_used.next -= 1

"""All-or-nothing reservation through placeholders on capacitated nodes under one queue quota.

The benchmark model of this project: five actions that every gang scheduler has. Each application reserves ``size``
placeholders one by one; a partly reserved one may time out and lose all; a complete one replaces its placeholders by
real pods and finishes.
"""

import enum
from functools import partial

from model.language import Expr, Machine, Sort, all_, among, by_size, implies, ite, require, sum_
from specs._support.bundling import bundled
from specs._support.parameters import check_product, check_size
from specs.gang.picture import picture

MOST = 100


class App(Sort):
    """An application: one gang."""


class Node(Sort):
    """A node."""


class AppState(enum.Enum):
    """Life cycle of an application."""

    NEW = 0
    PENDING = 1
    RUNNING = 2
    FINISHED = 3
    KILLED = 4


@bundled
def gang(apps: int = 2, size: int = 2, nodes: int = 2, capacity: int = 2, quota: int = 3) -> Machine:
    """All-or-nothing reservation with placeholders, under one queue quota.

    ``apps`` gangs of ``size`` members run on ``nodes`` nodes that hold ``capacity`` members each. The queue holds at
    most ``quota`` members. Raises ValueError for invalid sizes.
    """
    for name, value in (("apps", apps), ("size", size), ("nodes", nodes)):
        check_size(name, value, most=MOST)
    for name, value in (("capacity", capacity), ("quota", quota)):
        check_size(name, value)
    check_product({"apps": apps, "nodes": nodes}, MOST)
    m = Machine("gang")
    m.sort(App, apps, symmetric=True)
    m.sort(Node, nodes, symmetric=True)
    state = m.variable("state", App, AppState, init=AppState.NEW)
    count = by_size(lambda: range(size + 1))
    placeholders = m.variable("placeholders", (App, Node), count, init=0)
    reals = m.variable("reals", (App, Node), count, init=0)
    m.picture(partial(picture, size, capacity, quota))

    def used(n: Node) -> Expr:
        return sum_(placeholders[a, n] + reals[a, n] for a in App)

    def total() -> Expr:
        return sum_(used(n) for n in Node)

    def reserved(a: App) -> Expr:
        return sum_(placeholders[a, n] for n in Node)

    def held(a: App) -> Expr:
        return sum_(placeholders[a, n] + reals[a, n] for n in Node)

    def clear(a: App) -> None:
        for n in Node:
            placeholders[a, n] = 0
            reals[a, n] = 0

    @m.action
    def submit(a: App) -> None:
        """The application requests its placeholders.

        Design rule: Y1.
        """
        require(state[a] == AppState.NEW)
        state[a] = AppState.PENDING

    @m.action
    def allocate(a: App, n: Node) -> None:
        """The core allocates the next placeholder of a on node n. The last one starts the gang.

        Design rule: Y1.
        """
        require(state[a] == AppState.PENDING, used(n) < capacity, total() < quota)
        state[a] = ite(reserved(a) + 1 == size, AppState.RUNNING, AppState.PENDING)
        placeholders[a, n] += 1

    @m.action
    def timeout(a: App) -> None:
        """A partly reserved gang times out and releases its placeholders.

        Design rule: Y23.
        """
        require(state[a] == AppState.PENDING, reserved(a) > 0, reserved(a) < size)
        state[a] = AppState.KILLED
        clear(a)

    @m.action
    def replace(a: App, n: Node) -> None:
        """A real pod replaces a placeholder.

        Design rule: Y16.
        """
        require(state[a] == AppState.RUNNING, placeholders[a, n] > 0)
        placeholders[a, n] -= 1
        reals[a, n] += 1

    @m.action
    def finish(a: App) -> None:
        """All real pods finish.

        Design rule: Y26.
        """
        require(state[a] == AppState.RUNNING, reserved(a) == 0)
        state[a] = AppState.FINISHED
        clear(a)

    @m.always
    def node_capacity() -> Expr:
        """No node exceeds its capacity, counting placeholders and real pods.

        Design rule: Y3.
        """
        return all_(used(n) <= capacity for n in Node)

    @m.always
    def quota_never_exceeded() -> Expr:
        """The queue never exceeds its quota.

        Design rule: Y8.
        """
        return total() <= quota

    @m.always
    def no_partial_gang_runs() -> Expr:
        """A running gang holds all of its members.

        Design rule: Y1.
        """
        return all_(implies(state[a] == AppState.RUNNING, held(a) == size) for a in App)

    @m.sometimes
    def every_app_finishes() -> Expr:
        """In some run, all applications finish.

        Design rule: Y1.
        """
        return all_(state[a] == AppState.FINISHED for a in App)

    @m.terminal
    def all_done() -> Expr:
        """Every application is finished or killed."""
        return all_(among(state[a], AppState.FINISHED, AppState.KILLED) for a in App)

    m.main(no_partial_gang_runs, quota_never_exceeded, node_capacity, "deadlock_free")
    return m

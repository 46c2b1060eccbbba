"""A shim and a core that talk through messages: gangs are asked for, allocated and released asynchronously.

Kubernetes schedulers that keep a core of their own (YuniKorn, for one) have two halves with a queue of messages
between them. Each half is right by itself; what holds of both depends on how messages arrive.
"""

import enum

from model.language import Machine, Order, Sort, record, require


class App(Sort):
    """An application; its gang is reserved as a whole."""


class Phase(enum.Enum):
    """An application's state in the shim."""

    NEW = 0
    WAITING = 1
    RUNNING = 2
    GONE = 3


class Kind(enum.Enum):
    """A request from the shim to the core."""

    ASK = 0
    RELEASE = 1


def interface(
    apps: int = 2,
    quota: int = 1,
    capacity: int = 4,
    patience: int = 2,
    order: Order = Order.FIFO,
    duplicates: bool = False,
    lossy: bool = False,
) -> Machine:
    """Asks, allocations and releases between the shim and the core."""
    m = Machine("interface")
    m.sort(App, apps, symmetric=True)
    phase = m.variable("phase", App, Phase, init=Phase.NEW)
    asked = m.set("asked", App)
    held = m.set("held", App)
    ask = record(kind=Kind, app=App)
    to_core = m.channel("to_core", ask, capacity, order, duplicates=duplicates, lossy=lossy)
    to_shim = m.channel("to_shim", record(app=App), capacity, order)
    timeout = m.timer("timeout", App, most=patience)
    m.clock(timeout)

    @m.action
    def submit(a: App):
        """The shim asks for the gang of a, and starts its timeout."""
        require(phase[a] == Phase.NEW)
        phase[a] = Phase.WAITING
        to_core.send(kind=Kind.ASK, app=a)
        timeout.start(a)

    @m.action
    def give_up(a: App):
        """The timeout expires."""
        timeout.expire(a)
        phase[a] = Phase.GONE
        to_core.send(kind=Kind.RELEASE, app=a)

    @m.action
    def finish(a: App):
        """The application is done."""
        require(phase[a] == Phase.RUNNING)
        phase[a] = Phase.GONE
        to_core.send(kind=Kind.RELEASE, app=a)

    @m.action
    def on_ask(a: App):
        """The core receives the ask."""
        to_core.receive(kind=Kind.ASK, app=a)
        asked.add(a)

    @m.action
    def on_release(a: App):
        """The core releases the gang of a, and removes its ask."""
        to_core.receive(kind=Kind.RELEASE, app=a)
        asked.discard(a)
        held.discard(a)

    @m.action
    def allocate(a: App):
        """The core reserves the whole gang, and notifies the shim."""
        require(a in asked, len(held) < quota)
        asked.discard(a)
        held.add(a)
        to_shim.send(app=a)

    @m.action
    def on_allocated(a: App):
        """The shim starts the application, unless it has given up."""
        to_shim.receive(app=a)
        if phase[a] == Phase.WAITING:
            phase[a] = Phase.RUNNING
            timeout.stop(a)

    @m.always
    def quota_never_exceeded():
        """The reserved gangs fit the quota."""
        return len(held) <= quota

    @m.always
    def nothing_is_left_behind():
        """The core keeps nothing for an application that is gone, once its messages are delivered."""
        return all(a not in asked and a not in held for a in App if phase[a] == Phase.GONE and not to_core.has(app=a))

    @m.always
    def nobody_asks_twice():
        """A reserved gang has no pending ask."""
        return not any(a in asked and a in held for a in App)

    @m.sometimes
    def one_runs_while_another_waits():
        """One application runs while another waits."""
        return any(phase[a] == Phase.RUNNING for a in App) and any(phase[a] == Phase.WAITING for a in App)

    @m.terminal
    def all_gone():
        """Every application is gone, and every message is delivered."""
        return all(phase[a] == Phase.GONE for a in App) and to_core.is_empty() and to_shim.is_empty()

    return m

"""Placement groups on an autoscaled Ray cluster: nodes take time to boot, and idle nodes are removed after a timeout."""

import enum
from typing import Any

from model.language import (
    Expr,
    Machine,
    Sort,
    all_,
    among,
    any_,
    by_size,
    checked_parameters,
    each,
    ite,
    require,
    sum_,
    weak,
    when,
)
from model.scene import Scene


class App(Sort):
    """A placement group."""


class Instance(Sort):
    """A worker that the autoscaler may launch."""


class Phase(enum.Enum):
    NEW = 0
    PENDING = 1
    PREPARING = 2
    CREATED = 3
    REMOVED = 4
    INFEASIBLE = 5


class Status(enum.Enum):
    ABSENT = 0
    REQUESTED = 1
    READY = 2


@checked_parameters
def idle_nodes(
    apps: int = 2,
    size: int | tuple[int, ...] = (1, 2),
    instances: int = 2,
    capacity: int | tuple[int, ...] = 1,
    boot_time: int = 2,
    idle_timeout: int = 5,
    keep_needed: bool = True,
) -> Machine:
    """Placement groups are created whole, on workers that come and go. Times are in minutes."""
    m = Machine("idle_nodes")
    m.sort(App, apps)
    m.sort(Instance, instances)
    gang_size = m.constant("size", App, size)
    room = m.constant("capacity", Instance, capacity)
    count = by_size(lambda: range((max(size) if isinstance(size, tuple) else size) + 1))

    phase = m.variable("phase", App, Phase, init=Phase.NEW)
    status = m.variable("status", Instance, Status, init=Status.ABSENT)
    prepared = m.variable("prepared", (App, Instance), count, init=0)
    bundles = m.variable("bundles", (App, Instance), count, init=0)
    boot = m.timer("boot", Instance, most=boot_time)
    idle = m.timer("idle", Instance, most=idle_timeout, urgent=False)

    def reserved(a: App) -> Expr:
        return sum_(prepared[a, i] for i in Instance)

    def load(i: Instance) -> Expr:
        return sum_(prepared[a, i] + bundles[a, i] for a in App)

    def free(*states: Status) -> Expr:
        return sum_(ite(among(status[i], *states), room[i] - load(i), 0) for i in Instance)

    def demand() -> Expr:
        return sum_(ite(among(phase[a], Phase.PENDING, Phase.PREPARING), gang_size[a] - reserved(a), 0) for a in App)

    @m.action
    def submit(a: App) -> None:
        require(phase[a] == Phase.NEW)
        phase[a] = ite(gang_size[a] <= sum_(room[i] for i in Instance), Phase.PENDING, Phase.INFEASIBLE)

    @m.action
    def schedule(a: App) -> None:
        """The GCS places one group at a time, and only if all of it fits the live workers."""
        require(phase[a] == Phase.PENDING, fits=gang_size[a] <= free(Status.READY))
        require(one_at_a_time=all_(phase[b] != Phase.PREPARING for b in App))
        phase[a] = Phase.PREPARING

    @m.action
    def prepare(a: App, i: Instance) -> None:
        require(phase[a] == Phase.PREPARING, reserved(a) < gang_size[a], status[i] == Status.READY, load(i) < room[i])
        prepared[a, i] += 1
        idle.stop(i)

    @m.action
    def commit(a: App) -> None:
        require(phase[a] == Phase.PREPARING, is_whole=reserved(a) == gang_size[a])
        phase[a] = Phase.CREATED
        for i in Instance:
            bundles[a, i] = prepared[a, i]
            prepared[a, i] = 0

    @m.action(must_fire=not keep_needed)
    def cancel(a: App) -> None:
        """A chosen worker has gone, so the prepared bundles are returned."""
        require(phase[a] == Phase.PREPARING, reserved(a) < gang_size[a], free(Status.READY) == 0)
        phase[a] = Phase.PENDING
        for i in Instance:
            with when((prepared[a, i] > 0) & (load(i) == prepared[a, i])):
                idle.start(i)
            prepared[a, i] = 0

    @m.action
    def remove(a: App) -> None:
        require(phase[a] == Phase.CREATED)
        phase[a] = Phase.REMOVED
        for i in Instance:
            with when((bundles[a, i] > 0) & (load(i) == bundles[a, i])):
                idle.start(i)
            bundles[a, i] = 0

    @m.action
    def launch(i: Instance) -> None:
        """Launch what the live and booting workers lack."""
        require(status[i] == Status.ABSENT, demand() > free(Status.READY, Status.REQUESTED))
        status[i] = Status.REQUESTED
        boot.start(i)

    @m.action
    def join(i: Instance) -> None:
        boot.expire(i)
        status[i] = Status.READY
        idle.start(i)

    def is_needed(i: Instance) -> Expr:
        return demand() > free(Status.READY, Status.REQUESTED) - room[i]

    @m.action
    def terminate(i: Instance) -> None:
        """Remove a worker that has been idle for the whole timeout."""
        idle.expire(i)
        if keep_needed:
            require(is_not_needed=~is_needed(i))
        status[i] = Status.ABSENT

    # The GCS and the autoscaler act within seconds, so no minute passes while they have something to do.
    m.clock(
        boot,
        idle,
        unless=lambda: any_([m.enabled(step) for step in (schedule, prepare, commit, cancel, launch, terminate)]),
    )

    @m.terminal
    def all_ended() -> Expr:
        return all_(among(phase[a], Phase.REMOVED, Phase.INFEASIBLE) for a in App)

    @m.always
    def no_partial_group() -> Expr:
        """A group has all of its bundles, or none."""
        return all_(
            sum_(bundles[a, i] for i in Instance) == ite(phase[a] == Phase.CREATED, gang_size[a], 0) for a in App
        )

    @m.always
    def only_live_workers_are_used() -> Expr:
        """Bundles are on live workers, within their capacity."""
        return all_(load(i) <= ite(status[i] == Status.READY, room[i], 0) for i in Instance)

    @m.leads_to(fairness=[m.progress(but=[submit]), weak(each(remove))])
    def every_group_is_created(a: App) -> tuple[Expr, Expr]:
        """Each feasible group is created, if the others are removed in the end."""
        return phase[a] == Phase.PENDING, phase[a] == Phase.CREATED

    @m.picture
    def draw(s: Any, cluster: Scene) -> None:
        for i in s.Instance:
            cluster.node(i, s.capacity[i] if s.status[i] == "READY" else 0, status=s.status[i])
        for a in s.App:
            cluster.gang(a, s.size[a], status=s.phase[a])
            for i in s.Instance:
                cluster.pods(a, i, placeholder=s.prepared[a, i], running=s.bundles[a, i])
            if s.phase[a] in ("PENDING", "PREPARING"):
                cluster.pods(a, pending=max(s.size[a] - sum(s.prepared[a, i] for i in s.Instance), 0))

    return m

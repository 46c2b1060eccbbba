"""A copyable `World` that enumerates every possible next loop."""

import copy
import itertools
from collections.abc import Hashable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final

from specs.ray.conformance.binding import NEVER_S, PAUSE_MS, SECOND, Ran, World, tries
from specs.ray.design import Node, Order, Status

_TIME_OUTS: Final = {
    Status.REQUESTED: "request_status_timeout_s",
    Status.ALLOCATED: "allocate_status_timeout_s",
    Status.RAY_INSTALLING: "ray_install_status_timeout_s",
    Status.TERMINATING: "terminating_status_timeout_s",
    Status.RAY_STOP_REQUESTED: "ray_stop_requested_status_timeout_s",
}


class BranchingWorld(World):
    """A world with copies and a key to compare them."""

    def copy(self) -> BranchingWorld:
        """Return an independent copy."""
        return copy.deepcopy(self, {id(kept): kept for kept in (self.names, self.phases, self.config)})

    def with_rows(self, row: Mapping[str, str]) -> BranchingWorld:
        """Return the same world with another assignment of instances to rows."""
        same = copy.copy(self)
        same.row = {**self.row, **row}
        return same

    def loops(self, errors: bool) -> Iterator[tuple[BranchingWorld, Ran, bool]]:
        """Yield every possible next loop, each on its own copy.

        The choices are which nodes exceeded the idle timeout, which instances have booted, which worker group is listed
        first, and each state's timeout. With ``errors``, each loop is also aborted after every possible number of
        updates, and flagged as such.
        """
        idle = [row for instance, row in self.row.items() if self.shown_node(self.managed(instance)) is Node.IDLE]
        groups = [name for name in self.config.node_types if name != "head"]
        for choice in itertools.product(subsets(idle), subsets(self._booting()), self._time_outs(), groups):
            world, ran = self._loop(*choice, None)
            yield world, ran, False
            made = world.autoscaler.manager.version - self.autoscaler.manager.version
            if errors:
                for updates in range(made + 1):
                    yield *self._loop(*choice, updates), True

    def _loop(
        self, long: Sequence[str], booted: Sequence[str], stuck: Mapping[str, float], group: str, updates: int | None
    ) -> tuple[BranchingWorld, Ran]:
        world = self.copy()
        for name in self._booting():
            world.cloud.instances[name] = replace(world.cloud.instances[name], is_running=name in booted)
        world.prefer(group)
        world.cut_short(updates)
        return world, world.loop(stuck=stuck, idle=long)

    def _booting(self) -> list[str]:
        """Return the cloud instances on which Ray is still to be installed."""
        if self.config.disable_node_updaters:
            return []
        further = {e.cloud_instance for e in self.instances.values() if self.status(e.id) is not Status.ALLOCATED}
        return [name for name in self.cloud.instances if name not in further | {"head"}]

    def _time_outs(self) -> Iterator[Mapping[str, float]]:
        """Return the timeouts in seconds, by their names in the configuration."""
        now, there = self.now_ms + PAUSE_MS, [self.since(instance) for instance in self.instances]
        choices = []
        for status, name in _TIME_OUTS.items():
            ages = {now - since for each, since in there if each is status}
            may = getattr(self.config.reconcile, name) < NEVER_S
            choices.append([(name, NEVER_S), *((name, (age - 0.5) / 1000) for age in ages if may)])
        return (dict(chosen) for chosen in itertools.product(*choices))

    def status(self, instance: str, ahead: int = 0) -> Status | None:
        """Return an instance's status ``ahead`` changes ago."""
        history = self.managed(instance).history
        return Status[history[-1 - ahead][0].value] if ahead < len(history) else None

    def since(self, instance: str, ahead: int = 0) -> tuple[Status, int]:
        """Return that status, and when it began in milliseconds."""
        status, at = self.managed(instance).history[-1 - ahead]
        return Status[status.value], at

    def moves(self, instance: str, ahead: int = 0) -> Iterator[tuple[Status, int, Status]]:
        """Return an instance's changes in the last loop, except the last ``ahead``, as (from, since, to)."""
        history = self.managed(instance).history
        for (was, since), (to, at) in itertools.pairwise(history[: len(history) - ahead]):
            if at == self.now_ms:
                yield Status[was.value], since, Status[to.value]

    def key(self) -> Hashable:
        """Return a key that is equal for worlds with the same future. Only the order of times matters."""
        there = list(self.instances.values())
        times = {each.id: tuple(each.times(each.status)) for each in there}
        order = sorted({at for each in times.values() for at in each})
        launches = [each.launch_request for each in there] + [request for _, request in self.orders.values()]
        requests = list(dict.fromkeys(launches))
        rows = []
        for each in there:
            waits = self.status(each.id) in (
                Status.QUEUED,
                Status.REQUESTED,
            )  # all times matter for these, and only the last for the others
            since = tuple(order.index(at) for at in (times[each.id] if waits else times[each.id][-1:]))
            asked, request = self.orders.get(each.id, (Order.NONE, ""))
            named = requests.index(each.launch_request) if waits else 0, requests.index(request) if request else 0
            rows.append((self.row[each.id], each.status, tries(each), since, asked, named, self.shown_node(each)))
        kinds = tuple(
            each.type
            for each in self.autoscaler.instances
            if each.id not in self.row and each.history[0][1] == self.now_ms
        )
        errors = tuple(getattr(each, "type", "") for each in self.cloud.errors if SECOND in self.config.node_types)
        return tuple(rows), kinds, errors, self.pending, self.constraint, len(self.cloud.instances)


def subsets(things: Sequence[str]) -> list[tuple[str, ...]]:
    """Return all subsets, starting with the empty one."""
    return [each for n in range(len(things) + 1) for each in itertools.combinations(things, n)]

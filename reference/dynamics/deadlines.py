"""The time limits that controllers put on their workloads."""

from collections.abc import Iterator

from reference.cluster import Caveat, Cluster, Effect
from reference.dynamics.pods import is_held
from reference.dynamics.scheduler import Scheduler, Timer, TimerKind
from reference.dynamics.state import Gang, State

"""The name of a controller's timer."""


class Deadlines:
    """The deadlines of one snapshot. It adds to ``caveats`` if it cannot tell whether one has started."""

    def __init__(self, cluster: Cluster, snapshot: State, scheduler: Scheduler, caveats: dict[Caveat, None]) -> None:
        self._scheduler, self._caveats = scheduler, caveats
        controllers = ((each.name, each.controller) for each in cluster.statuses)
        self._controllers = {
            name: each
            for name, each in controllers
            if each and (each.limits.deadline_seconds or each.limits.pending_timeouts)
        }
        self._active_seconds = {
            name: each.limits.active_seconds
            for name, (gangs, pods) in snapshot.members.items()
            for each in (*(gang.status.controller for gang in gangs), *(pod.controller for pod in pods))
            if each and each.limits.active_seconds and not each.leftovers.keeps_failed_pods
        }

    def timers(self, state: State) -> Iterator[Timer]:
        """Yield the next deadline of each gang that lacks pods."""
        for name in sorted(self._controllers.keys() & state.gangs.keys()):
            gang, controller = state.gangs[name], self._controllers[name]
            is_waiting, runs = (gang.waiting or gang.uncreated) and not is_held(gang), gang.workload in state.running
            if (
                not is_waiting
                or self._is_suspended(state, gang)
                or (gang.pods and controller.leftovers.keeps_failed_pods)
            ):
                continue
            exist = gang.waiting if self._scheduler.may_create(state, gang) else ()
            roles = (group.role or group.name for group in gang.definition.task_groups if group.name in exist)
            deadline = (
                controller.limits.admitted_seconds
                if self._awaits_pods(state, gang)
                else controller.limits.deadline_seconds
            )
            limits = (0 if runs else deadline, controller.limits.pending_seconds(roles))
            if seconds := min(filter(None, limits), default=0):
                yield Timer(name, seconds, seconds, is_harmless=runs, kind=TimerKind.DEADLINE)

    def active(self, state: State) -> dict[str, int]:
        """Return the workloads whose time is limited even while they run, and is passing, each with its seconds."""
        found = {}
        for name in self._active_seconds.keys() & state.members.keys():
            gangs = state.members[name][0]
            if not any(is_held(g) or self._is_suspended(state, g) or self._awaits_pods(state, g) for g in gangs):
                found[name] = self._active_seconds[name]
        return found

    def _awaits_pods(self, state: State, gang: Gang) -> bool:
        """Return whether the deadline of a gang's workload starts only with pods that it lacks."""
        for each in state.members[gang.workload][0]:
            if (own := each.status.controller) and own.limits.deadline_awaits and not each.has_started:
                is_waiting_enough = not own.limits.deadline_awaits_nodes and self._scheduler.may_create(state, each)
                if {*each.uncreated, *(() if is_waiting_enough else each.waiting)}.intersection(
                    own.limits.deadline_awaits
                ):
                    if each.losses:
                        text = f"the deadline of {each.name} may have started before it lost a pod"
                        self._caveats[Caveat("start of a deadline", text, each.name, effects=Effect.FREES_ROOM)] = None
                    return True
        return False

    def _is_suspended(self, state: State, gang: Gang) -> bool:
        return self._scheduler.has_admission and not self._scheduler.may_create(state, gang)

"""The released ``Replay``, which drives YuniKorn's core without the controllers."""

from __future__ import annotations

import itertools
from collections.abc import Collection, Iterable, Sequence

from gangproof._aliases.retired.allocations import Move
from gangproof.analysis.verification.inventory import Inventory, arriving, binding, finishing, prefixed
from gangproof.analysis.verification.results import Event, Step
from reference.cluster import Reason, ReasonCode
from reference.schedulers.yunikorn.current.gangs import StepKind
from reference.schedulers.yunikorn.current.preemption import can_preempt
from reference.schedulers.yunikorn.current.reservations import RESERVATION_DELAY_MS
from reference.schedulers.yunikorn.current.snapshot import start


class Replay:
    """YuniKorn's core, loaded with the snapshot less the work in ``finished``."""

    def __init__(self, now: Inventory, finished: Collection[str]) -> None:
        self._now, gone = now, set(finished)
        leaves = {queue.name for queue in now.cluster.queues.leaves()}
        self._running = [n for n in now.running if n not in gone and n not in now.left]
        self.run = start(now.without([*gone, *self._running]), submit=False)
        for name in self._running:
            if now.pods[name][0].queue in leaves:
                self.run.recover(name, now.pods[name])
        self._opening = finishing(finished)
        self._steps = list(self._opening)
        self.run.steps.clear()

    @property
    def steps(self) -> list[Step]:
        """The run so far. Consecutive allocations of one task group are one step."""
        pods = [(s.application, s.pod) for s in self.run.steps if s.kind is StepKind.ALLOCATION and s.pod]
        self.run.steps.clear()
        for (gang, group, reserves), own in itertools.groupby(
            pods, lambda p: (p[0], p[1].task_group, p[1].placeholder)
        ):
            self._steps.append(binding(gang, group, [pod.node for _, pod in own], placeholders=reserves))
        return self._steps

    def restart(self) -> None:
        """Withdraw all gangs. If the core began empty, it is as new."""
        for name in sorted({*self.run.gangs, *self.run.ended}.difference(self._now.staying)):
            self.run.withdraw(name)
        self.run.steps.clear()
        self._steps = list(self._opening)

    def arrive(self, names: Iterable[str]) -> None:
        """Submit those of the gangs that have not arrived."""
        new = [name for name in names if name not in self.run.gangs]
        self.steps.extend(arriving(new))
        for name in new:
            self.run.submit(self._now.left[name])

    def finish(self, names: Sequence[str]) -> None:
        """Let running work finish."""
        self.steps.extend(finishing(names))
        for name in names:
            if name in self._running:
                self._running.remove(name)
                self.run.partition.remove_application(name)
            self.run.withdraw(name)
        self.run.listen()

    def running(self) -> list[str]:
        """Return the work that can finish."""
        return self._running + [n for n in self.run.gangs if n not in self._now.services and self.has_started(n)]

    def has_started(self, name: str) -> bool:
        """Return whether a submitted gang has its minimum."""
        gang = self.run.gangs[name]
        return name not in self._now.waiting or gang.is_running or bool(gang.bound and not gang.application.is_gang)

    def follow(self, moves: Iterable[Move]) -> bool:
        """Make the moves, with the core's own choice of nodes. Return whether it allows them all."""
        for move in moves:
            if move.event is Event.BIND:
                if move.gang not in self.run.gangs:
                    self.arrive([move.gang])
                if not self.run.allocate(move.gang, self._now.left[move.gang].task_groups[move.group].name):
                    return False
            elif move.event is Event.FINISH:
                self.finish([move.gang])
            else:
                self.time_out(move.gang)
        return True

    def wait(self) -> None:
        """Run cycles until pending pods have had the time to reserve nodes and to preempt."""
        partition = self.run.partition
        leaves = (app.queue for app in partition.applications.values() if app.has_pending_asks)
        delays = {leaf.config.preemption_delay_ms for leaf in leaves if can_preempt(partition, leaf)}
        self.run.decide()
        for time in [partition.now + delay for delay in sorted({RESERVATION_DELAY_MS + 1, *delays})]:
            partition.set_clock(time)
            self.run.decide()

    def stays_stuck(self, names: Iterable[str]) -> bool:
        """Submit the gangs if needed. Return whether no gang gains or loses a pod before a placeholder timeout."""

        def held() -> dict[str, list[tuple[str, str]]]:
            return {n: sorted((p.task_group, p.node) for p in g.bound.values()) for n, g in self.run.gangs.items()}

        self.arrive(names)
        before = held()
        self.wait()
        return not self.running() and before == held()

    def why(self, name: str) -> Reason:
        """Return how much a waiting gang holds, and what stops it."""
        gang = self.run.gangs.get(name)
        if gang is None or not gang.bound:
            return self.run.why(name)
        noun = "placeholders" if gang.unreserved else "pods"
        return prefixed(f"holds {len(gang.bound)} of {self._now.gangs[name].minimum} {noun}", self.run.why(name))

    def time_out(self, name: str) -> bool:
        """Fire a gang's placeholder timer. Return False if it has none."""
        gang, reason = self.run.gangs[name], self.why(name)
        if not self.run.partition.fire_placeholder_timer(name):
            return False
        gang.timed_out, app = reason, gang.application
        text = f"{name} loses its placeholders at its {app.style.value} timeout ({app.placeholder_timeout_seconds} s)"
        self.steps.append(Step(Event.TIMEOUT, (name,), text))
        self.run.listen()
        return True

    def resume(self, name: str) -> Reason | None:
        """Time out a stuck Soft gang and run until it has a real pod. Return its situation, or None if it gets none."""
        gang, cause, minimum = self.run.gangs[name], self.why(name), self._now.gangs[name].minimum
        if not self.time_out(name):
            return None
        while self.run.decide() or not gang.bound:
            if gang.bound:
                break
            if running := self.running():
                self.finish(running)
            elif not any(self.time_out(other) for other, each in list(self.run.gangs.items()) if each.bound):
                return None
        outcome = (
            "starts pod by pod, without a reservation"
            if gang.is_running
            else f"runs {len(gang.bound)} of {minimum} pods"
        )
        text = f"{outcome} after its Soft timeout. Until then it {cause}"
        return Reason(text, ReasonCode.PLACEHOLDER_TIMEOUT, **{**cause.details, "cause": cause.code.value})

"""Plays gangs through YuniKorn's current core on a virtual clock, until nothing more can happen.

YuniKorn's result depends on time: a pod reserves a node or preempts only after a delay, and a gang whose *placeholders*
(the dummy pods that hold its room) are not all bound times out. So one cycle is not enough. ``decide`` runs cycles
until one does nothing, and ``finish`` then moves the clock straight to the next deadline, again and again.

For example, a Hard gang needs 4 nodes, and 3 are free. After ``submit``, ``decide`` binds 3 placeholders. ``finish``
jumps to the gang's timeout, at which they are released and the gang fails.

The *core* is the part of YuniKorn that decides, and the *shim* is the part that creates and deletes pods. An *ask* is a
pod that waits for a node. At its timeout a *Hard* gang fails, while a *Soft* one goes on as ordinary pods.

The base class in gang_shim.py has ``submit``, and these members that are used here:

    partition        the core, with its clock ``now`` in milliseconds and its ``outbox`` of messages for the shim
    listen           lets the shim handle those messages
    gangs, ended     the gangs by name: those that the core still has, and those that were rejected or have ended
    steps            the log of what has happened
    agenda           what the shim will do after a delay: ask for a gang's real pods, or confirm that a pod is gone
    keys.gang_of     the gang of each ask

Besides whole runs, a caller can make single decisions out of turn, to explore other orders than the core's own.
"""

from collections.abc import Iterator
from operator import attrgetter
from typing import Final

from reference.schedulers.yunikorn.current import cycle, timers
from reference.schedulers.yunikorn.current.application import Request
from reference.schedulers.yunikorn.current.gang import Gang
from reference.schedulers.yunikorn.current.gang_reasons import why_timed_out
from reference.schedulers.yunikorn.current.gang_shim import GangShim
from reference.schedulers.yunikorn.current.preemption import RETRY_MS, can_preempt, next_attempt
from reference.schedulers.yunikorn.current.queue import QueueState
from reference.schedulers.yunikorn.current.reservations import RESERVATION_DELAY_MS
from reference.schedulers.yunikorn.current.states import ApplicationState
from reference.schedulers.yunikorn.current.steps import GangStep, GangStepKind

_timing: Final = attrgetter("created", "preemption_checked", "triggered_preemption", "can_preempt", "required_node")
"""The fields of an ask on which its deadlines depend."""


class Gangs(GangShim):
    """The core and the shim, with the methods that make them act."""

    # Single decisions, for callers that explore other orders

    def allocate(self, name: str, task_group: str, node: str = "") -> bool:
        """Allocate one pending pod out of turn, on ``node`` or the best one. Return False if the core would refuse."""
        ask = next((ask for ask in self.pending(name) if ask.task_group == task_group), None)
        done = ask is not None and cycle.try_ask(self.partition, ask, node) is not None
        self.listen()
        return done

    def preempt(self, name: str, task_group: str) -> bool:
        """Let one pending pod preempt out of turn. Return whether it has evicted any."""
        ask = next((ask for ask in self.pending(name) if ask.task_group == task_group), None)
        done = ask is not None and cycle.try_preempting(self.partition, ask) is not None
        self.listen()
        return done

    def pending(self, name: str) -> list[Request]:
        """Return a gang's asks that have no node."""
        return self.asks_without_node(self.gangs[name]) if name in self.gangs else []

    def record_refusals(self) -> list[tuple[int, str]]:
        """Return a list that grows during the run, whenever a cycle finds no node or no quota for a gang.

        Each entry has the number of steps so far, and the name of the gang. A gang gets at most one for each time on
        the clock.
        """
        refusals: list[tuple[int, str]] = []
        last_time: dict[Gang, int] = {}

        def record(ask: Request) -> None:
            gang = self.keys.gang_of[ask.key]
            if last_time.get(gang) != self.partition.now:
                last_time[gang] = self.partition.now
                refusals.append((len(self.steps), gang.application.name))

        self.partition.steering.on_refusal = record
        return refusals

    # Cycles and the clock

    def step(self) -> bool:
        """Run one cycle. If it does nothing, let the shim ask for real pods. Return whether anything happened."""
        partition = self.partition
        reservations_before = partition.progress.reservations_made
        result = partition.schedule()
        has_reserved = partition.progress.reservations_made != reservations_before
        acted = result is not None or has_reserved or bool(partition.outbox)
        if not acted:
            acted = self._start_due_gangs()
        self.listen()
        return acted

    def _start_due_gangs(self) -> bool:
        """Ask for the real pods of the gangs whose time has come. Return whether there were any."""
        has_started = False
        while (gang := self.agenda.pop_start(self.partition.now)) is not None:
            self._ask_for_real_pods(gang)
            has_started = True
        return has_started

    def decide(self) -> bool:
        """Run cycles until one does nothing. Return whether any did something."""
        self.listen()
        acted = False
        while self.step():
            acted = True
        return acted

    def finish(self, *, timeouts: bool = True) -> None:
        """Advance the clock until no timer, reservation or preemption can change anything.

        Without ``timeouts``, the timers of applications never fire.
        """
        partition, last_change = self.partition, 0
        while True:
            has_fired = timeouts and self.fire(partition.now)
            has_acted = self.decide()
            if has_fired or has_acted:
                last_change = partition.now
            due = self.next_timer() if timeouts else min(self.agenda.next_times(), default=None)
            times = [time for time in (due, *self.ask_deadlines(last_change)) if time is not None]
            if not times:
                return
            partition.set_clock(min(times))

    def ask_deadlines(self, last_change: int) -> Iterator[int]:
        """Yield the future times at which an ask may reserve a node, or preempt in a state that it has not tried.

        ``last_change`` is the last time at which a timer fired or a cycle did something. An ask first tries to preempt
        after its queue's delay, and then every ``RETRY_MS``. An attempt that has failed since ``last_change`` would
        only fail again, so later ones are left out. This is what lets ``finish`` end.
        """
        now = self.partition.now
        for leaf in self.partition.queues.values():
            waiting_apps = leaf.backlog.waiting.apps  # it is empty in a queue that is no leaf
            if not waiting_apps:
                continue
            preempts = can_preempt(self.partition, leaf)
            # Asks with equal timing have the same deadlines, so one of them is enough.
            distinct_asks = {_timing(ask): ask for app in waiting_apps for ask in app.waiting}
            for ask in distinct_asks.values():
                may_reserve_at = ask.created + RESERVATION_DELAY_MS + 1  # it must have waited longer than the delay
                if may_reserve_at > now:
                    yield may_reserve_at
                preempts_at = next_attempt(leaf, ask, now + 1) if preempts else None
                if preempts_at is not None and _is_new_attempt(leaf, ask, preempts_at, last_change):
                    yield preempts_at

    def next_timer(self) -> int | None:
        """Return the time of the next timer, release or submission in milliseconds, or None."""
        times = [timers.next_due(self.partition), *self.agenda.next_times()]
        return min((time for time in times if time is not None), default=None)

    def fire(self, until: int | None = None) -> bool:
        """Fire the earliest timers if they are due by ``until`` (None: any time). Return whether any fired.

        Timers of the same millisecond fire together, because deleting a pod takes longer than that.
        """
        partition = self.partition
        due = timers.next_due(partition)
        if due is None or (until is not None and due > until):
            return False
        expired = [app for app in partition.applications.values() if app.placeholder_timer == due]
        for app in expired:
            gang = self.gangs[app.id]
            # An Accepted application does not run yet. Record why before the timer takes its placeholders and asks.
            if app.state is ApplicationState.ACCEPTED:
                gang.timed_out = why_timed_out(self, gang)
            self.steps.append(GangStep(GangStepKind.TIMEOUT, app.id, reason=gang.timed_out or ""))
        for app in expired:
            partition.fire_placeholder_timer(app.id)
        # A state timer ends a state that lasts only for a time, such as Completing.
        for app in list(partition.applications.values()):
            if app.state_timer is not None and app.state_timer.due == due:
                partition.fire_state_timer(app.id)
        self.listen()
        return True


def _is_new_attempt(leaf: QueueState, ask: Request, time: int, last_change: int) -> bool:
    """Return whether an attempt to preempt at ``time`` is the ask's first, or its first since ``last_change``."""
    is_first = time == ask.created + leaf.config.preemption_delay_ms
    has_tried = ask.preemption_checked is not None
    return is_first or (has_tried and time <= last_change + RETRY_MS)

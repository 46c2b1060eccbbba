"""Plays gangs through YuniKorn's current core on a virtual clock, until nothing more can happen.

YuniKorn's result depends on time: a pod reserves a node or preempts only after a delay, and a gang whose *placeholders*
(the dummy pods that hold its room) are not all bound times out. So one cycle is not enough. ``decide`` runs cycles
until one does nothing, and ``finish`` then moves the clock straight to the next deadline, again and again.

For example, a Hard gang needs 4 nodes, and 3 are free. After ``submit``, ``decide`` binds 3 placeholders. ``finish``
jumps to the gang's timeout, at which they are released and the gang fails, and ``why`` reports "placeholder timeout: 3
of 4 reserved".

The *core* is the part of YuniKorn that decides, and the *shim* is the part that creates and deletes pods. An *ask* is a
pod that waits for a node. At its timeout a *Hard* gang fails, while a *Soft* one goes on as ordinary pods.

The base class in gang_shim.py has ``submit``, and these members that are used here:

    partition        the core, with its clock ``now`` in milliseconds and its ``outbox`` of messages for the shim
    listen           lets the shim handle those messages
    gangs, ended     the gangs by name: those that the core still has, and those that were rejected or have ended
    steps            the log of what has happened
    _due_starts      the gangs whose real pods the shim will ask for, each with its time, earliest first
    _due_releases    the same for the pods whose deletion it will confirm
    _undersized      the (gang, task group) pairs whose placeholders are smaller than their real pods
"""

from __future__ import annotations

from collections.abc import Iterator
from operator import attrgetter
from typing import Final

from reference.cluster.reasons import Reason
from reference.framework.reasons import reworded
from reference.schedulers.yunikorn.current import cycle, timers
from reference.schedulers.yunikorn.current.application import Request
from reference.schedulers.yunikorn.current.gang import Gang
from reference.schedulers.yunikorn.current.gang_shim import GangShim
from reference.schedulers.yunikorn.current.preemption import RETRY_MS, can_preempt, next_attempt
from reference.schedulers.yunikorn.current.reasons import why_waiting
from reference.schedulers.yunikorn.current.reservations import RESERVATION_DELAY_MS
from reference.schedulers.yunikorn.current.states import ApplicationState
from reference.schedulers.yunikorn.current.steps import Step, StepKind
from reference.schedulers.yunikorn.reasons import timed_out

__all__ = ["Gang", "Gangs", "Step", "StepKind"]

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
        return self._pending(self.gangs[name]) if name in self.gangs else []

    def record_refusals(self) -> list[tuple[int, str]]:
        """Return a list that grows during the run, whenever a cycle finds no node or no quota for a gang.

        Each entry has the number of steps so far, and the name of the gang. A gang gets at most one for each time on
        the clock.
        """
        refusals: list[tuple[int, str]] = []
        last_time: dict[Gang, int] = {}

        def record(ask: Request) -> None:
            gang = self._gang_of[ask.key]
            if last_time.get(gang) != self.partition.now:
                last_time[gang] = self.partition.now
                refusals.append((len(self.steps), gang.application.name))

        self.partition.on_refusal = record
        return refusals

    # Cycles and the clock

    def step(self) -> bool:
        """Run one cycle. If it does nothing, let the shim ask for real pods. Return whether anything happened."""
        partition = self.partition
        reservations_before = partition.reservations_made
        result = partition.schedule()
        acted = result is not None or partition.reservations_made != reservations_before or bool(partition.outbox)
        if not acted:
            while self._due_starts and self._due_starts[0][0] <= partition.now:
                _, gang = self._due_starts.popleft()
                self._ask_for_real_pods(gang)
                acted = True
        self.listen()
        return acted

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
            due = self.next_timer() if timeouts else min(self._shim_deadlines(), default=None)
            times = [time for time in (due, *self.ask_deadlines(last_change)) if time is not None]
            if not times:
                return
            partition.set_clock(min(times))

    def _shim_deadlines(self) -> list[int]:
        """Return the time of the shim's next release, and of its next request for real pods, if it has any."""
        return [schedule[0][0] for schedule in (self._due_releases, self._due_starts) if schedule]

    def ask_deadlines(self, last_change: int) -> Iterator[int]:
        """Yield the future times at which an ask may reserve a node, or preempt in a state that it has not tried.

        ``last_change`` is the last time at which a timer fired or a cycle did something. An ask first tries to preempt
        after its queue's delay, and then every ``RETRY_MS``. An attempt that has failed since ``last_change`` would
        only fail again, so later ones are left out. This is what lets ``finish`` end.
        """
        now = self.partition.now
        for leaf in self.partition.queues.values():
            if not leaf.backlog.waiting.apps:
                continue
            preempts = can_preempt(self.partition, leaf)
            # Asks with equal timing have the same deadlines, so one of them is enough.
            distinct_asks = {_timing(ask): ask for app in leaf.backlog.waiting.apps for ask in app.waiting}
            for ask in distinct_asks.values():
                if ask.created + RESERVATION_DELAY_MS >= now:
                    yield ask.created + RESERVATION_DELAY_MS + 1
                due = next_attempt(leaf, ask, now + 1) if preempts else None
                if due is not None:
                    is_first = due == ask.created + leaf.config.preemption_delay_ms
                    is_first_since_change = ask.preemption_checked is not None and due <= last_change + RETRY_MS
                    if is_first or is_first_since_change:
                        yield due

    def next_timer(self) -> int | None:
        """Return the time of the next timer, release or submission in milliseconds, or None."""
        times = [timers.next_due(self.partition), *self._shim_deadlines()]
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
                cause, bound = self._cause(gang), len(gang.bound)
                members = sum(group.min_member for group in gang.groups.values())
                text = f"placeholder timeout: {bound} of {members} reserved; {cause}"
                gang.timed_out = timed_out(cause, text, bound, members)
            self.steps.append(Step(StepKind.TIMEOUT, app.id, reason=gang.timed_out or ""))
        for app in expired:
            partition.fire_placeholder_timer(app.id)
        for app in list(partition.applications.values()):
            if app.state_timer is not None and app.state_timer.due == due:
                partition.fire_state_timer(app.id)
        self.listen()
        return True

    # Reasons

    def why(self, name: str) -> Reason:
        """Return why a submitted gang does not run.

        A rejection or a timeout comes first, because it has ended the gang or its attempt to hold room. Otherwise the
        reason is why its next pod waits. ``gang.rejected``, ``timed_out`` and ``preempted`` are each a reason, or None
        if that has not happened.
        """
        gang = self.gangs.get(name) or self.ended[name]
        if gang.rejected:
            return reworded(gang.rejected, f"rejected: {gang.rejected}")
        if name in self.ended and gang.timed_out:
            return gang.timed_out
        cause, bound, members = self._cause(gang), len(gang.bound), gang.needed.total()
        # A gang that has timed out without ending has gone on as ordinary pods. It may have lost some to a preemption.
        if gang.timed_out and cause is gang.preempted:
            return reworded(cause, f"{cause}; {gang.timed_out}")
        if gang.timed_out:
            text = f"placeholder timeout, resumed without its gang (Soft): {bound} of {members} pods run; {cause}"
            return timed_out(cause, text, bound, members)
        if gang.unreserved:  # it still waits for placeholders, so their size is not the problem yet
            return cause
        for group in gang.missing():
            if (name, group) in self._undersized:
                return reworded(
                    cause, f"pods of {group} are larger than their placeholders, which are released; {cause}"
                )
        return cause

    def _pending(self, gang: Gang) -> list[Request]:
        """Return a gang's asks that have no node. Gangs may share an application, whose name is ``counts_as``."""
        app = self.partition.applications.get(gang.application.counts_as)
        if app is None:
            return []
        return [ask for ask in map(app.requests.get, gang.asks) if ask and not ask.allocated]

    def _cause(self, gang: Gang) -> Reason:
        """Return why the first ask that the gang needs is waiting, or else how it lost its pods."""
        missing = gang.missing()  # by task group, how many real pods it lacks
        for ask in self._pending(gang):
            if ask.task_group in missing or not missing:
                return why_waiting(self.partition, self.partition.applications[ask.application], ask)
        return gang.preempted or Reason("the others were lost with their nodes")

"""A partition of YuniKorn's current core, with one method per event, on a virtual clock.

Source: apache/yunikorn-core at be3bb487 (2026-07-02), pkg/scheduler/partition.go and context.go. As upstream, an
impossible event, such as the release of an unknown allocation, is ignored or rejected with a message to the shim.
"""

from collections.abc import Sequence

from reference.cluster import Node
from reference.cluster.reasons import Reason, ReasonCode
from reference.schedulers.yunikorn.current import accounting, cycle, life_cycle, releases, timers, waiting_asks
from reference.schedulers.yunikorn.current.allocate import place, recover
from reference.schedulers.yunikorn.current.application import Application, Request
from reference.schedulers.yunikorn.current.messages import (
    AcceptedApplication,
    AddApplication,
    Allocation,
    AllocationRelease,
    Message,
    RejectedAllocation,
    RejectedApplication,
    TerminationType,
)
from reference.schedulers.yunikorn.current.partition_state import PartitionState
from reference.schedulers.yunikorn.current.releases import Removed
from reference.schedulers.yunikorn.current.result import Result
from reference.schedulers.yunikorn.current.states import ApplicationEvent, ApplicationState
from reference.schedulers.yunikorn.queues import Shortage
from reference.schedulers.yunikorn.reasons import exceeded


class Partition(PartitionState):
    """The events of a partition. Messages for the shim collect in ``outbox``."""

    # --- nodes ---

    def add_node(self, node: Node) -> bool:
        """Register a node. Return False if the name is taken."""
        if node.name in self.nodes.index:
            return False
        self.nodes.add(node)
        self.on_node[node.name] = {}
        self.change_total(node.capacity, 1)
        return True

    def remove_node(self, name: str) -> Removed:
        """Decommission a node and release its allocations."""
        removed = releases.remove_node(self, name)
        life_cycle.remove_terminated(self)
        return removed

    def drain_node(self, name: str, schedulable: bool = False) -> bool:
        """Cordon a node, or make it schedulable again. Return False if it is unknown."""
        if name not in self.nodes.index:
            return False
        if schedulable:
            self.nodes.uncordon(name)
            self.progress.epoch += 1
        else:
            self.nodes.cordon(name)
        return True

    # --- applications ---

    def add_application(self, message: AddApplication) -> bool:
        """Add an application to its leaf, or reject it and return False."""
        reason = self.why_rejected(message)
        if reason is not None:
            self.tell(RejectedApplication(message.application, reason))
            return False
        app = self._application(message)
        self.applications[app.id] = app
        app.queue.applications[app.id] = app
        self.tell(AcceptedApplication(app.id))
        return True

    def _application(self, message: AddApplication) -> Application:
        return Application(
            message.application,
            self.queues[message.queue],
            message.user,
            message.groups,
            message.placeholder_ask,
            message.style,
            timers.timeout_of(message, self.now),
            self.now if message.created is None else message.created,
            next(self._arrivals),
        )

    def why_rejected(self, message: AddApplication) -> Reason | None:
        """Return why the core refuses an application, or None. Current usage and cluster size do not count."""
        if message.application in self.applications:
            return Reason(f"application {message.application} already exists", ReasonCode.REJECTED)
        queue, ask = self.queues.get(message.queue), message.placeholder_ask
        if queue is None or not queue.is_leaf:
            return Reason(f"{message.queue} is not a leaf queue", ReasonCode.MISSING_QUEUE, queue=message.queue)
        if ask.is_zero():
            return None
        if not queue.supports_task_groups():
            text = f"queue {queue.name} cannot run a gang: unsupported sort type fair"
            return Reason(text, ReasonCode.REJECTED, queue=queue.name)
        for level in queue.path()[:-1]:
            for name, limit in (level.config.maximum or {}).items():
                if ask.amount(name) > max(limit, 0):
                    shortage = Shortage(level.name, name, ask[name], limit, ask[name])
                    opening = "the gang is larger than the maximum of"
                    return exceeded(opening, shortage, ReasonCode.REJECTED, self.nodes.system)
        return None

    def remove_application(self, name: str) -> tuple[Request, ...]:
        """Delete an application, if it exists, and return its allocations."""
        gone = releases.remove_application(self, name)
        life_cycle.remove_terminated(self)
        return gone

    # --- asks and allocations ---

    def update_allocation(self, message: Allocation) -> bool:
        """Add an ask, recover a bound pod, or resize one. Return False if it is rejected."""
        reason = self._why_not(message)
        if reason is not None:
            self.tell(RejectedAllocation(message.application, message.key, reason))
            return False
        app = self.applications[message.application]
        known = app.requests.get(message.key)
        if known is not None:
            self._update(app, known, message)
        elif message.node:
            recover(self, app, self._request(message), message.node)
        else:
            self._ask(app, self._request(message))
        life_cycle.remove_terminated(self)
        return True

    def add_asks(self, message: Allocation, keys: Sequence[str]) -> None:
        """Add a new ask like ``message`` for each further key. Only the first can be the originator."""
        if self.update_allocation(message) and keys:
            app = self.applications[message.application]
            requests = [self._request(message) for _ in keys]
            for request, key in zip(requests, keys, strict=True):
                request.key, request.originator = key, False
                waiting_asks.new_request(self, app, request)
            waiting_asks.make_pending(self, app, *requests)

    def _why_not(self, message: Allocation) -> str | None:
        app = self.applications.get(message.application)
        if app is None:
            return f"application {message.application} is not known"
        if message.node and message.node not in self.nodes.index:
            return f"node {message.node} is not known"
        amounts = message.resources.values()
        if message.resources.is_zero() or min(amounts) < 0:
            return "an allocation needs amounts above 0"
        if message.placeholder and not message.task_group:
            return "a placeholder needs a task group"
        # Upstream accepts it, and nothing ever releases such a placeholder.
        if self.options.repaired and app.given_up and message.placeholder and not message.node:
            return "the reservation has timed out"
        known = app.requests.get(message.key)
        if known is not None and known.link is not None and known.resources != message.resources:
            return "it is being replaced, or replaces"
        parked = () if known or app.allocated_placeholder.is_zero() else app.parked()
        if known is None and (message.key in app.allocations or message.key in [each.key for each in parked]):
            return "its ask was released"
        return None

    def _request(self, message: Allocation) -> Request:
        return Request(
            message.key,
            message.application,
            message.resources,
            message.task_group,
            message.placeholder,
            message.priority,
            self.now if message.created is None else message.created,
            next(self._arrivals),
            message.required_node,
            message.originator,
            message.constraints,
            message.neighbours,
            preemptable=message.preemptable,
            can_preempt=message.can_preempt,
        )

    def _ask(self, app: Application, request: Request) -> None:
        """Add an ask. A New application becomes Accepted, and a Completing one runs again."""
        if app.state in (ApplicationState.NEW, ApplicationState.COMPLETING):
            life_cycle.handle(self, app, ApplicationEvent.RUN)
        waiting_asks.new_request(self, app, request)
        waiting_asks.make_pending(self, app, request)

    def _update(self, app: Application, known: Request, message: Allocation) -> None:
        """Apply a new size to a known ask, or the node that the shim chose for it."""
        delta = message.resources - known.resources
        if not known.allocated:
            waiting_asks.stop_pending(self, app, known)
            known.resources = message.resources
            if message.node:
                waiting_asks.unreserve(self, app, known.key)
                place(self, app, known, message.node)
            else:
                waiting_asks.make_pending(self, app, known)
        elif not delta.is_zero() and known.key in app.allocations:
            accounting.resize(self, app, known, message.resources)

    def release(self, message: AllocationRelease) -> Removed:
        """Handle a deleted pod, or the confirmation of a release that the core asked for."""
        removed = releases.release(self, message)
        life_cycle.remove_terminated(self)
        return removed

    def remove_ask(self, application: str, key: str = "") -> None:
        """Withdraw one ask, or all for an empty key. Allocations stay, and unknown names are ignored."""
        app = self.applications.get(application)
        if app is not None:
            releases.remove_asks(self, app, key)
            life_cycle.remove_terminated(self)

    def preempt(self, application: str, key: str) -> bool:
        """Mark an allocation as preempted. Return False if it is missing, or already released or preempted."""
        app = self.applications.get(application)
        request = app.allocations.get(key) if app is not None else None
        if app is None or request is None or request.preempted or not request.mark_preempted():
            return False
        app.queue.change_preempting(request.resources)
        self.ask_for([request], TerminationType.PREEMPTED_BY_SCHEDULER, "preempted")
        return True

    # --- the cycle and the clock ---

    def schedule(self) -> Result | None:
        """Run one cycle, and return its allocation or replacement, or None."""
        result = cycle.try_reserved(self) or cycle.try_placeholder(self) or cycle.try_normal(self)
        life_cycle.remove_terminated(self)
        return result

    def advance(self, to: int) -> None:
        """Advance the clock to ``to``, firing each timer at its own time. The clock never goes back."""
        while (due := timers.next_due(self)) is not None and due <= to:
            self.set_clock(due)
            timers.fire_due(self)
        self.set_clock(to)

    def set_clock(self, to: int) -> None:
        """Advance the clock without firing timers."""
        if to > self.now:
            self.now = to
            self.progress.epoch += 1  # older asks may now reserve nodes

    def fire_placeholder_timer(self, application: str) -> bool:
        """Fire an application's placeholder timer now. Return False if it has none."""
        app = self.applications.get(application)
        if app is None or app.placeholder_timer is None:
            return False
        timers.placeholder_timeout(self, app)
        life_cycle.remove_terminated(self)
        return True

    def fire_state_timer(self, application: str) -> bool:
        """Fire an application's state timer now. Return False if it has none."""
        app = self.applications.get(application)
        if app is None or app.state_timer is None:
            return False
        timers.state_timeout(self, app)
        life_cycle.remove_terminated(self)
        return True

    def drain_outbox(self) -> list[Message]:
        """Return and clear the messages for the shim."""
        messages, self.outbox = self.outbox, []
        return messages

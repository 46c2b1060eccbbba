"""The table of instances, which validates updates and notifies subscribers."""

from collections.abc import Sequence
from dataclasses import replace
from typing import Protocol

from reference.schedulers.ray.edition import Edition
from reference.schedulers.ray.instance_manager.instance import InstanceUpdateEvent, ManagedInstance, ReconcileError
from reference.schedulers.ray.instance_manager.life_cycle import STARTS, transitions
from reference.schedulers.ray.request import InstanceStatus, NodeKind


class Subscriber(Protocol):
    """Acts on instance updates."""

    def notify(self, events: Sequence[InstanceUpdateEvent], now_ms: int) -> None:
        """Handle the events of one applied update. An exception ends the loop."""


class InstanceManager:
    """The instances in creation order. ``version`` counts updates."""

    def __init__(self, edition: Edition) -> None:
        self.version = 0
        self._edition = edition
        self._subscribers: list[Subscriber] = []
        self._instances: dict[str, ManagedInstance] = {}
        self._made = 0

    @property
    def instances(self) -> tuple[ManagedInstance, ...]:
        """All instances, including terminated ones."""
        return tuple(self._instances.values())

    def get(self, instance: str) -> ManagedInstance | None:
        return self._instances.get(instance)

    def subscribe(self, subscriber: Subscriber) -> None:
        """Add a subscriber. Subscribers are notified in the order of these calls."""
        self._subscribers.append(subscriber)

    def put(self, instance: ManagedInstance) -> None:
        """Store an instance without validation or notification."""
        self._instances[instance.id] = instance

    def clear(self) -> None:
        """Forget all instances. Their IDs are not used again."""
        self._instances.clear()

    def new_id(self) -> str:
        """Return an unused ID: i1, i2 and so on."""
        while True:
            self._made += 1
            if (name := f"i{self._made}") not in self._instances:
                return name

    def update(self, events: Sequence[InstanceUpdateEvent], now_ms: int) -> None:
        """Apply all ``events``, or raise ReconcileError and apply none.

        The last event of each instance wins, but subscribers receive them all.
        """
        if not events:
            return
        last = {event.instance: event for event in events}
        changed = [self._changed(event, now_ms) for event in last.values()]
        self._instances.update((instance.id, instance) for instance in changed)
        self.version += 1
        for subscriber in self._subscribers:
            subscriber.notify(events, now_ms)

    def _changed(self, event: InstanceUpdateEvent, now_ms: int) -> ManagedInstance:
        status, there = event.status, self._instances.get(event.instance)
        if there is None:
            if not event.upsert:
                raise ReconcileError(f"there is no instance {event.instance!r} to become {status.value}")
            if status not in STARTS:
                raise ReconcileError(f"no instance begins as {status.value}")
            there = ManagedInstance(event.instance, event.type, ((status, now_ms),))
        elif status in transitions(self._edition).get(there.status, frozenset()):
            there = replace(there, history=(*there.history, (status, now_ms)))
        else:
            raise ReconcileError(f"{there.status.value} does not lead to {status.value}: {there.id}")
        return _with_event_fields(there, event)


def _with_event_fields(instance: ManagedInstance, event: InstanceUpdateEvent) -> ManagedInstance:
    match event.status:
        case InstanceStatus.ALLOCATED:
            if not event.cloud_instance or not event.type or event.kind is NodeKind.UNMANAGED:
                raise ReconcileError("ALLOCATED needs a cloud instance, its type, and whether it is the head")
            return replace(
                instance,
                cloud_instance=event.cloud_instance,
                kind=event.kind,
                type=event.type,
                node_id=event.node_id,
            )
        case InstanceStatus.RAY_RUNNING:
            if not event.node_id:
                raise ReconcileError("RAY_RUNNING needs a Ray node")
            return replace(instance, node_id=event.node_id)
        case InstanceStatus.REQUESTED:
            if not event.launch_request or not event.type:
                raise ReconcileError("REQUESTED needs a launch request and a type")
            return replace(instance, launch_request=event.launch_request, type=event.type)
        case InstanceStatus.TERMINATING if not event.cloud_instance:
            raise ReconcileError("TERMINATING needs a cloud instance")
    return instance

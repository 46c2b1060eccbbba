"""The scheduling cycle, which makes one decision at a time.

Replacements in any queue come first. Then each leaf in fair order tries the real asks of running applications, which
the gate never stops (Y9), and then placeholders by its sort policy:

- fifo: by submission. Only one application reserves at a time (Y7).
- stateaware: by submission. Only one application is between Accepted and Running, and a New one blocks nobody.
- fair: smallest share first, placeholders included. Any number may reserve at once.
"""

from collections.abc import Iterable, Iterator, Sequence

from reference.cluster import SortPolicy
from reference.schedulers.yunikorn.events import Event, EventName
from reference.schedulers.yunikorn.options import Gate
from reference.schedulers.yunikorn.partition_state import PartitionState
from reference.schedulers.yunikorn.queues import QueueState, Shortage
from reference.schedulers.yunikorn.state import Allocation, ApplicationState, Ask, TrackedApplication


def next_decision(core: PartitionState) -> Event | None:
    """Return the next decision, or None if nothing can be placed."""
    for leaf in core.queues.leaves():
        for app in leaf.placing:
            for event in replacements(core, app):
                return event
    for leaf in core.queues.in_order():
        for app in leaf.placing:
            for event in real_allocations(core, app):
                return event
        found = _next_placeholder(core, leaf)
        if found is not None:
            return found
    return None


def all_decisions(core: PartitionState) -> Iterator[Event]:
    """Yield every decision that policy, gate, quotas and nodes allow. ``next_decision`` is one of them."""
    for leaf in core.queues.in_order():
        for app in leaf.reserving:
            if is_in_turn(core, app) and stopped_by_gate(core, app) is None and not _too_many(core, app):
                for ask in _first_of_each_group(app.placeholder_asks.values()):
                    if core.queues.fits(leaf.name, ask.resources):
                        for node in core.nodes.choices(ask.resources, ask.constraints, ask.neighbours):
                            yield Event(EventName.ALLOCATE_PLACEHOLDER, app.name, ask.task_group, node)
        for app in leaf.placing:
            yield from replacements(core, app)
            yield from real_allocations(core, app)


def is_in_turn(core: PartitionState, app: TrackedApplication) -> bool:
    """Return whether its leaf's sort policy lets ``app`` allocate a placeholder now."""
    if not app.is_reserving or app.state is not ApplicationState.ACCEPTED or app.being_killed:
        return False
    return ahead_of(core, app) is None


def ahead_of(core: PartitionState, app: TrackedApplication) -> TrackedApplication | None:
    """Return the application that ``app`` has to wait for, or None."""
    leaf = core.queues.leaf(app.leaf)
    if core.policy(leaf) is SortPolicy.FAIR:
        return None
    first = _in_progress(core, leaf)
    if first is None and core.options.strict:
        first = _head(core, leaf)
    return None if first is app else first


def _in_progress(core: PartitionState, leaf: QueueState) -> TrackedApplication | None:
    """Return the application that has begun and must finish before another begins."""
    if core.policy(leaf) is SortPolicy.STATE_AWARE:
        return leaf.started[0] if leaf.started else None
    return next((app for app in leaf.started if app.is_reserving), None)


def _head(core: PartitionState, leaf: QueueState) -> TrackedApplication | None:
    """Return the first application in line."""
    if core.policy(leaf) is SortPolicy.STATE_AWARE:
        return next((app for app in leaf.reserving if app.state is ApplicationState.ACCEPTED), None)
    return leaf.reserving[0] if leaf.reserving else None


def stopped_by_gate(core: PartitionState, app: TrackedApplication) -> Shortage | None:
    """Y8: return the quota that keeps ``app`` from starting, or None."""
    if app.begun or core.options.gate is Gate.NONE:
        return None
    with_owed = core.options.gate is Gate.RESERVES
    return core.queues.shortage(app.leaf, app.ask, with_owed=with_owed)


def _too_many(core: PartitionState, app: TrackedApplication) -> bool:
    """Return whether maxapplications of a queue on its path keeps ``app`` from starting."""
    return not core.queues.is_counted(app) and core.queues.full_of_applications(app.leaf) is not None


def _next_placeholder(core: PartitionState, leaf: QueueState) -> Event | None:
    """Return the next placeholder allocation of a leaf."""
    if core.policy(leaf) is SortPolicy.FAIR:
        if _no_pod_fits(core, leaf):
            _note_refusals(core, leaf.reserving)
            return None
        by_share = sorted(leaf.reserving, key=lambda app: (core.queues.share_of(app.held()), app.order))
        return next(_found(placeholder_allocation(core, app) for app in by_share), None)
    first = _in_progress(core, leaf)
    if first is None and core.options.strict:
        first = _head(core, leaf)
    if first is not None or core.options.strict:
        return placeholder_allocation(core, first) if first is not None else None
    if leaf.cursor_epoch != core.epoch:
        leaf.cursor, leaf.cursor_epoch = 0, core.epoch
    if leaf.cursor < len(leaf.reserving) and _no_pod_fits(core, leaf):
        _note_refusals(core, leaf.reserving[leaf.cursor :])
        leaf.cursor = len(leaf.reserving)
    while leaf.cursor < len(leaf.reserving):
        found = placeholder_allocation(core, leaf.reserving[leaf.cursor])
        if found is not None:
            return found
        leaf.cursor += 1
    return None


def _no_pod_fits(core: PartitionState, leaf: QueueState) -> bool:
    """Return whether every application in line would be tried in vain. A backlog has few kinds of pods."""
    return not any(
        core.queues.fits(leaf.name, resources) and core.nodes.have_room(resources, constraints)
        for resources, constraints in leaf.pod_kinds
    )


def _found(events: Iterable[Event | None]) -> Iterator[Event]:
    return (event for event in events if event is not None)


def placeholder_allocation(core: PartitionState, app: TrackedApplication) -> Event | None:
    """Return the first placeholder allocation of ``app`` that fits, or None. Its turn is not checked."""
    if app.state is not ApplicationState.ACCEPTED or not app.is_reserving or app.being_killed:
        return None
    if stopped_by_gate(core, app) is not None or _too_many(core, app):
        return None
    for ask in _first_of_each_group(app.placeholder_asks.values()):
        if core.queues.fits(app.leaf, ask.resources):
            node = core.nodes.first(ask.resources, ask.constraints, ask.neighbours)
            if node is not None:
                return Event(EventName.ALLOCATE_PLACEHOLDER, app.name, ask.task_group, node)
            _note_refusals(core, [app])
    return None


def _note_refusals(core: PartitionState, apps: Sequence[TrackedApplication]) -> None:
    if core.on_refusal and apps:
        core.on_refusal(apps)


def replacements(core: PartitionState, app: TrackedApplication) -> Iterator[Event]:
    """Y16: yield the possible pairs of a real ask and a node with an unmarked placeholder of its group."""
    if not app.may_place_reals:
        return
    for ask in _first_of_each_kind(app.real_asks.values()):
        for node in dict.fromkeys(p.node for p in unmarked(app, ask.task_group)):
            yield Event(EventName.START_REPLACEMENT, app.name, ask.task_group, node, ask.key)


def real_allocations(core: PartitionState, app: TrackedApplication) -> Iterator[Event]:
    """Y16: yield the normal allocations of real asks whose group has no unmarked placeholder left."""
    if not app.may_place_reals:
        return
    for ask in _first_of_each_kind(app.real_asks.values()):
        if next(unmarked(app, ask.task_group), None) is None and core.queues.fits(app.leaf, ask.resources):
            for node in core.nodes.choices(ask.resources, ask.constraints, ask.neighbours):
                yield Event(EventName.ALLOCATE_REAL, app.name, ask.task_group, node, ask.key)


def unmarked(app: TrackedApplication, group: str) -> Iterator[Allocation]:
    """Yield the placeholders of ``group`` that are not marked for release. A pod without a group has none (Y30)."""
    return (p for p in app.placeholders.values() if group and p.task_group == group and not p.marked)


def _first_of_each_group(asks: Iterable[Ask]) -> Iterator[Ask]:
    """Return one ask of each group. Placeholder asks of a group are identical."""
    seen: dict[str, Ask] = {}
    for ask in asks:
        seen.setdefault(ask.task_group, ask)
    return iter(seen.values())


def _first_of_each_kind(asks: Iterable[Ask]) -> Iterator[Ask]:
    """Return one real ask of each group, size and constraints."""
    seen: dict[tuple[str, object, object], Ask] = {}
    for ask in asks:
        seen.setdefault((ask.task_group, ask.resources, ask.constraints), ask)
    return iter(seen.values())

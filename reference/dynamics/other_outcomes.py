"""The outcomes of a step other than the usual one. A complete search must try them all.

A `Model` breaks each tie in one fixed way, but real schedulers draw. For example, kube-scheduler picks any of two nodes
with equal scores, and only one of them may leave room for the next gang. Volcano visits possible victims in random
order. Here the step is run again for each sequence of such choices. Nodes that nothing tells apart count as one.
"""

import itertools
from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import replace
from functools import partial
from typing import Final

from reference.cluster import (
    Placement,
    Reason,
    ReasonCode,
    SortPolicy,
)
from reference.dynamics.cycle import Cycle
from reference.dynamics.cycle_cache import NOTHING_PLACED, note_cycle, watched, with_choices
from reference.dynamics.events import Action, Event
from reference.dynamics.meter import charge
from reference.dynamics.model import Model
from reference.dynamics.state import State
from reference.dynamics.ties import distinct_nodes, is_futile
from reference.dynamics.until_idle import after_cycle, cycles_until_idle, with_due_pods, with_other_causes
from reference.framework.causes import with_causes
from reference.framework.choices import Choices, every_outcome
from reference.framework.ties import NodeChoices, Nodes

_NODE_VISITS_PER_CYCLE: Final = 20_000
"""Visiting this many nodes in the search for ties takes about as long as a cycle."""
_SPREAD_VISITS_PER_CYCLE: Final = 1_000
"""With spreading, a visit takes longer, and so many nodes differ that a search of a large cluster will not end."""


def other_cycles(model: Model, state: State, *, pods_end: bool = True, limit: int | None = None) -> Iterator[State]:
    """Yield the state after the first of `Model.cycles`, for each choice of nodes and victims. More cycles follow.

    Raises TooManyOutcomes once there are sure to be more such choices than ``limit``.
    """
    scheduler = model.scheduler
    state = with_due_pods(model, state)
    usual = model.cycle(state)
    if usual.is_only_outcome and usual.changes_nothing:
        return
    nodes = _distinct_nodes(model, state, pods_end)
    if not _may_draw_more_than_nodes(model, state, usual) and (not nodes or is_futile(state, usual, nodes)):
        if usual.victims:
            yield with_other_causes(model, after_cycle(model, state, usual))
        return

    latest = usual  # the cycle of the outcome that was yielded last

    def step() -> State:
        nonlocal latest
        charge()
        latest = usual if usual.is_only_outcome else scheduler.cycle(model.cluster_of(state), None, state.memory)
        note_cycle(model, state, latest)
        after = after_cycle(model, state, latest)
        can_persist = not scheduler.choices or scheduler.choices.can_persist
        return after if can_persist else replace(after, is_idle=False)  # its next cycle draws again

    found: Iterable[tuple[State, Cycle]] = (
        (after, latest) for after in _under_every_choice(model, state, step, nodes, limit)
    )
    if limit is not None:
        found = list(found)  # so that no outcome is followed further if there are too many
    for after, cycle in found:
        yield with_other_causes(model, after)
        if cycle.next_part.placement.evictions and scheduler.chooses_victims:
            yield from _before_preemptors_are_bound(model, state, cycle)


def outcomes(model: Model, state: State, action: Action, *, pods_end: bool = True) -> Iterator[State]:
    """Yield the state after any step but a whole cycle, for each choice of nodes and reactions."""
    step = partial(model.next_state, state, action)
    usual, is_only_outcome = watched(model.scheduler, state, step)
    yield usual
    if is_only_outcome:
        return
    is_placing = action.event in (Event.CYCLE, Event.BIND) and action.subjects
    nodes = _distinct_nodes(model, state, pods_end) if is_placing else None
    has_ties = nodes and not (usual.steps == state.steps and is_futile(state, Cycle(NOTHING_PLACED), nodes))
    victims = {eviction.victim for eviction in usual.evictions[len(state.evictions) :]}
    if has_ties or _may_evict_otherwise(model, state, victims):
        yield from _under_every_choice(model, state, step, nodes)


def before_evictions(model: Model, state: State) -> State | None:
    """Return the state in which the next cycle has done all but evict, if work can end before it does."""
    state = with_due_pods(model, state)
    if not model.cycle(state).preempts:
        return None
    charge()
    cycle = model.scheduler.before_evictions(model.cluster_of(state), state.memory)
    if cycle is None:
        return None
    return replace(model.decisions.apply(state, cycle.next_part), is_idle=False, causes={})


def _may_draw_more_than_nodes(model: Model, state: State, usual: Cycle) -> bool:
    """Return whether the victims, or the order of queues or of a gang's pods, can differ from the usual cycle's."""
    scheduler, gangs = model.scheduler, state.gangs.values()
    if scheduler.chooses_victims and model.may_evict and any(gang.left for gang in gangs):
        return True
    if usual.first_part or usual.has_victim_race or _may_evict_otherwise(model, state, usual.victims):
        return True
    if "tied queues" in scheduler.races and _may_depend_on_order_of_queues(state, usual):
        return True
    return any(scheduler.has_tied_pods(gang.left) for gang in gangs)


def _may_depend_on_order_of_queues(state: State, usual: Cycle) -> bool:
    """Sibling queues can tie, and so can the gangs of a fair queue.

    Their order cannot matter if no pod is placed, or if equal pods all are.
    """
    waiting = [gang.left for gang in state.gangs.values() if gang.left]
    if usual.changes_nothing or len(waiting) < 2:
        return False
    if len({app.queue for app in waiting}) == 1:
        queue = state.base.queues.find(waiting[0].queue)
        if queue is None or queue.sort_policy is not SortPolicy.FAIR:
            return False
    groups = [group for app in waiting for group in app.task_groups]
    are_equal = len({(group.pod_resource, group.constraints, group.neighbours) for group in groups}) == 1
    return not are_equal or any(app.name not in usual.placement.admitted for app in waiting)


def _may_evict_otherwise(model: Model, state: State, victims: Collection[str]) -> bool:
    return bool(victims) and (model.scheduler.has_tied_victims or model.controllers.losses.may_miss(state, victims))


def _distinct_nodes(model: Model, state: State, pods_end: bool) -> Nodes | None:
    """Return which nodes differ, or None if no choice of nodes matters. Scans of them count against the budget."""
    if not (model.scheduler.draws_nodes and any(gang.left for gang in state.gangs.values())):
        return None
    nodes = distinct_nodes(state, may_evict=model.may_evict, pods_end=pods_end, marks=model.node_marks)
    if nodes is None:
        return None
    visits_per_cycle = _SPREAD_VISITS_PER_CYCLE if nodes.spreads else _NODE_VISITS_PER_CYCLE
    scans_per_cycle = visits_per_cycle // (len(state.base.nodes) + 1) + 1
    scans = itertools.count(1)

    def charge_scan() -> None:
        if next(scans) % scans_per_cycle == 0:
            charge()

    return replace(nodes, after_scan=charge_scan)


def _under_every_choice(
    model: Model, state: State, step: Callable[[], State], nodes: Nodes | None, limit: int | None = None
) -> Iterator[State]:
    def run(choices: Choices) -> State:
        after = with_choices(model.scheduler, choices, step)
        # Once every gang has its pods, it does not matter where the last ones went.
        is_last = not after.absent and not any(gang.lacks_pods for gang in after.gangs.values())
        if isinstance(choices, NodeChoices) and is_last and after.evictions == state.evictions:
            choices.drop_last_series()
        return after

    return every_outcome(run, partial(NodeChoices, nodes) if nodes else Choices, limit=limit)


def _before_preemptors_are_bound(model: Model, state: State, cycle: Cycle) -> Iterator[State]:
    """Volcano binds a preemptor only in a later session. Yield what the victims' controllers can do before that."""
    # A controller may delete its other pods, and the preemptor then has more choice.
    evictions = cycle.next_part.placement.evictions
    only_evicting = replace(cycle.next_part, placement=Placement((), (), evictions=evictions))
    early = model.decisions.apply(state, only_evicting)
    if len(early.pods) < len(state.pods) - len(evictions):
        yield replace(early.changed(), broken=early.broken)
    raced = _after_quick_replacements(model, state, cycle)
    if raced:
        yield raced


def _after_quick_replacements(model: Model, state: State, cycle: Cycle) -> State | None:
    """Return the idle state of the run in which victims are always replaced before their preemptors are bound.

    Volcano reserves nothing for a preemptor, so a replacement can take the freed room and be evicted again.
    Return None if no victim of ``cycle`` is replaced.
    """
    victims = cycle.victims
    losers = {name for name, gang in state.gangs.items() if any(pod.name in victims for pod in gang.pods)}
    state = after_cycle(model, state, _without_preemptors(cycle))
    if not any(gang.left for name, gang in state.gangs.items() if name in losers):
        return None
    *_, state = cycles_until_idle(model, state, lambda current: _without_preemptors(model.cycle(current)))
    cause = Reason("the replacements of evicted pods take the freed room first", ReasonCode.QUEUE_ORDER)
    overtaken = {name: cause for name, gang in state.gangs.items() if gang.left and name not in state.causes}
    return replace(state, causes=with_causes(state.causes, overtaken)) if state.looping else state


def _without_preemptors(cycle: Cycle) -> Cycle:
    """Return a cycle whose victims are evicted, but whose preemptors are not bound yet."""
    part = cycle.next_part
    placement = part.placement
    preemptors = {eviction.preemptor for eviction in placement.evictions if eviction.preemptor}
    if not preemptors:
        return cycle
    placement = replace(
        placement,
        assignments=tuple(cell for cell in placement.assignments if cell.application not in preemptors),
        partial=tuple(cell for cell in placement.partial if cell.application not in preemptors),
        admitted=tuple(name for name in placement.admitted if name not in preemptors),
    )
    return replace(part, placement=placement)

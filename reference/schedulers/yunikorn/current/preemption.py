"""Queue preemption: a waiting pod (an *ask*) of a queue below its guarantee evicts pods of queues above theirs.

This file decides when an ask tries, and carries out the result. victim_search.py chooses the node and the victims. An
ask tries once it has waited for its queue's preemption delay, and then every 15 seconds, until it has evicted pods.

For example, root.a and root.b are each guaranteed 4 of 8 GPUs, and root.b uses all 8 with pods of one GPU. After the
delay, an ask for one GPU in root.a evicts one of them, and reserves its node. The fifth such ask evicts nothing,
because root.a would pass its guarantee.

The *partition* is the scheduler's whole state, and ``leaf`` is the queue of the ask. When an attempt fails, the ask
keeps the reason as its ``obstacle``, for explanations.

Gangs get no special treatment: each placeholder (a pod that holds room for a member) preempts for itself, at most once,
and any member of a running gang can be a victim.

*Upstream* is the source: apache/yunikorn-core at be3bb487, pkg/scheduler/objects/preemption.go.
"""

from typing import Final, cast

from reference.schedulers.yunikorn.current import accounting
from reference.schedulers.yunikorn.current.application import Obstacle, Request
from reference.schedulers.yunikorn.current.partition_state import PartitionState
from reference.schedulers.yunikorn.current.queue import QueueState
from reference.schedulers.yunikorn.current.result import Result, ResultType
from reference.schedulers.yunikorn.current.victim_search import Plan, VictimSearch

RETRY_MS: Final = 15_000
"""The time between two attempts of one ask, as upstream."""


def can_preempt(partition: PartitionState, leaf: QueueState) -> bool:
    """Return whether any ask of ``leaf`` can ever preempt."""
    return partition.options.preemption and leaf.quota.limits.has_guarantee


def next_attempt(leaf: QueueState, ask: Request, earliest: int) -> int | None:
    """Return the first time from ``earliest`` on at which ``ask`` tries to preempt, or None if it never does."""
    # An ask evicts pods only once. One that must run on a certain node does not use queue preemption.
    if not ask.can_preempt or ask.triggered_preemption or ask.required_node:
        return None
    # ``preemption_checked`` is the time of the last attempt, or None before the first.
    if ask.preemption_checked is None:
        return max(earliest, ask.created + leaf.config.preemption_delay_ms)
    # The virtual clock skips the attempts that would fail like the last one, but they keep their period. After an
    # attempt at 30 s, the first one from 70 s on is at 75 s.
    until_next_period = (ask.preemption_checked - earliest) % RETRY_MS
    return max(earliest + until_next_period, ask.preemption_checked + RETRY_MS)


def try_preemption(partition: PartitionState, leaf: QueueState, ask: Request, nodes_tried: bool) -> Result | None:
    """Evict victims for ``ask`` if an attempt is due. The result reserves the node for it.

    ``nodes_tried`` says that the ask has just found no node. Otherwise it lacks quota, and a node may have room.
    """
    if next_attempt(leaf, ask, partition.now) != partition.now:
        return None
    ask.preemption_checked = partition.now
    # A caller may limit how many asks evict pods in a run. The limit is None otherwise.
    if partition.progress.preemptions == partition.steering.max_preemptions:
        return None
    plan = _plan_for(partition, leaf, ask, nodes_tried)
    if isinstance(plan, Obstacle):
        ask.obstacle = plan
        return None
    accounting.evict(partition, plan.victims, ask)
    return Result(ResultType.RESERVED, ask, plan.node)


def _plan_for(partition: PartitionState, leaf: QueueState, ask: Request, nodes_tried: bool) -> Plan | Obstacle:
    """Return the node and the victims, or why there are none. Two cheap checks save most searches."""
    unused = leaf.quota.unused_guarantee()  # it lists only the guaranteed resources
    for name, amount in ask.resources.items():
        if name in unused and amount > unused[name]:
            return Obstacle.GUARANTEE_USED  # no victim changes a leaf's own guarantee

    # Asks of one ``shape`` fit the same nodes. ``epoch`` grows with every change that may help an ask that has failed.
    reserved_node = partition.applications[ask.application].reservations.get(ask.key)
    attempt = (leaf, ask.shape, ask.priority, reserved_node)
    situation = (partition.progress.epoch, partition.nodes.changes)
    failures = partition.shortcuts.failed_preemptions
    if attempt in failures:
        failed_in, obstacle = failures[attempt]
        if failed_in == situation:  # an equal ask has failed, and nothing has changed since
            return obstacle

    plan = _search_for(partition, leaf, ask).plan(ask, nodes_tried)
    if isinstance(plan, Obstacle):
        failures[attempt] = situation, plan
    return plan


def _search_for(partition: PartitionState, leaf: QueueState, ask: Request) -> VictimSearch:
    """Return the search that equal asks share. The partition drops these searches when a pod changes."""
    searches = cast(dict[object, VictimSearch], partition.shortcuts.victim_searches)
    key = (leaf, ask.priority, ask.resources)
    if key not in searches:
        searches[key] = VictimSearch(partition, leaf, ask)
    return searches[key]

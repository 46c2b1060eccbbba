"""Chooses the node and the victims for one attempt of YuniKorn's queue preemption.

A waiting pod (an *ask*) of a queue below its guarantee may evict pods of queues above theirs. The search has 4 steps:

1. Check that the asking queue stays within its guarantee (guarantees.py).
2. On each node, take candidates (victims.py) until the ask fits there. That is the node's *plan*.
3. Choose the plan that spares important pods best, and then the one with the fewest victims.
4. Add victims if the queues need more quota, and keep as many as upstream evicts.

For example, root.a and root.b are each guaranteed 4 of 8 GPUs, and root.b uses all 8 with pods of one GPU. For an ask
of one GPU in root.a, each node's plan is one of those pods. The fifth such ask fails in step 1.

A *candidate* is a pod that the ask may evict, and a *victim* is a candidate that was chosen. Both are a ``Request``, as
the ask is. The *partition* is the scheduler's whole state, and ``leaf`` is the queue of the ask. ``Guarantees`` tries
out evictions without changing a queue: ``move(queue, resources, -1)`` supposes that the queue loses those resources,
and 1 that it gains them. An ``Obstacle`` is the reason why an attempt has failed.

*Upstream* is the source: apache/yunikorn-core at be3bb487, pkg/scheduler/objects/preemption.go and predicates.go.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Final

from reference.cluster import NOTHING, Resources
from reference.schedulers.yunikorn.current.application import Obstacle, Request
from reference.schedulers.yunikorn.current.guarantees import Guarantees
from reference.schedulers.yunikorn.current.partition_state import PartitionState
from reference.schedulers.yunikorn.current.queue import QueueState
from reference.schedulers.yunikorn.current.reservations import RESERVATION_TIMEOUT_MS, cancel_if_stale
from reference.schedulers.yunikorn.current.room import passes
from reference.schedulers.yunikorn.current.victims import candidates_for

# The penalties of a plan, as bits. Each is worse than all before it together, as in upstream's scores.
_ORIGINATOR: Final = 1
"""A victim is the first pod of its application."""
_OPTED_OUT: Final = 2
"""A victim has asked not to be preempted."""
_NO_VICTIMS: Final = 4
"""The node has room already, but no candidate whose eviction would free quota."""
_WORST_COST: Final = (_NO_VICTIMS + 1, 0)
_LEAST_COST: Final = (0, 1)
"""A cost is the penalty and the number of victims."""


@dataclass(slots=True, unsafe_hash=True)
class Plan:
    """The pods to evict so that the ask can run on ``node``."""

    node: str
    victims: list[Request]
    penalty: int = 0

    @property
    def cost(self) -> tuple[int, int]:
        """What plans are compared by. Smaller is better."""
        return self.penalty, len(self.victims)


class VictimSearch:
    """Steps 1 to 4 for all asks with the same leaf, priority and resources.

    What it caches holds until a pod changes, whatever nodes are reserved.
    """

    def __init__(self, partition: PartitionState, leaf: QueueState, ask: Request) -> None:
        self._partition, self._leaf, self._wanted = partition, leaf, ask.resources
        self._candidates = candidates_for(partition, leaf, ask)
        self._plans: dict[str, Plan | None] = {}
        """By node, a cache of ``_plan_on``."""
        self._failures: dict[str, Obstacle] = {}
        """By node, why its plan could not be completed."""

    def plan(self, ask: Request, nodes_tried: bool) -> Plan | Obstacle:
        """Return the node and the victims, or why there are none."""
        if not self._is_within_guarantee:
            return Obstacle.GUARANTEE_USED
        # An attempt cancels the reservations of asks that have a lower priority and have waited beyond the timeout.
        if self._partition.now > RESERVATION_TIMEOUT_MS:
            for node in list(self._partition.node_reservations):
                cancel_if_stale(self._partition, node, ask)
        if not self._candidates.exist:
            return Obstacle.NO_VICTIMS
        best = self._best_node(ask, nodes_tried)
        if best is None:
            return Obstacle.NO_NODE
        found = self._failures.get(best.node) or self._completed(best)
        if isinstance(found, Obstacle):
            self._failures[best.node] = found
        return found

    def _completed(self, best: Plan) -> Plan | Obstacle:
        """Step 4: add the victims for quota, and cut the list where upstream finds that enough is freed."""
        additional = self._additional_victims(best.victims)
        if additional is None:
            return Obstacle.GUARANTEE_USED
        victims: list[Request] = []
        freed = NOTHING
        for victim in best.victims + additional:
            # If the plan has victims of its own, pods on other nodes are not evicted.
            if best.victims and victim.node != best.node:
                continue
            victims.append(victim)
            freed += victim.resources
            if not _falls_short(freed, self._wanted):
                return Plan(best.node, victims)
        return Obstacle.SHORTFALL

    def _queue_of(self, pod: Request) -> QueueState:
        return self._partition.applications[pod.application].queue

    @cached_property
    def _is_within_guarantee(self) -> bool:
        """Step 1: whether the guarantee of the leaf covers the ask, at once or after evictions.

        Evictions help only a leaf that has no guarantee of its own. It uses that of an ancestor, and victims below the
        same ancestor free a part of it. ``unmoved`` has the guarantees before any eviction.
        """
        if self._candidates.unmoved.covers(self._wanted):
            return True
        guarantees = Guarantees(self._leaf)
        if self._leaf.config.guaranteed:
            return False
        for victim in self._candidates:
            guarantees.move(self._queue_of(victim), victim.resources, -1)
            if guarantees.covers(self._wanted):
                return True
        return False

    def _best_node(self, ask: Request, nodes_tried: bool) -> Plan | None:
        """Step 3: return the plan with the least penalty, then with the fewest victims, then of the first node by name.

        Nodes that are reserved for other asks are skipped. ``passes`` checks the rules of a node other than its room.
        The result is None if no node has a plan.
        """
        partition, reserved = self._partition, self._partition.node_reservations
        own_node = partition.applications[ask.application].reservations.get(ask.key)
        usable = partition.nodes.admitting(ask.resources, ask.constraints)
        best, best_cost = None, _WORST_COST
        if not nodes_tried:
            best = self._node_with_room(ask, (node for node in usable if node not in reserved or node == own_node))
            if best and best.penalty != _NO_VICTIMS:
                return best
            best_cost = best.cost if best else _WORST_COST
        hosts = self._candidates.hosts  # the nodes that may have candidates
        for node in usable:
            if node not in hosts or (node in reserved and node != own_node):
                continue
            candidates = self._candidates.on(node)
            if not candidates or (_penalty(candidates[0]), 1) >= best_cost:  # no plan on this node costs less
                continue
            if node not in self._plans:
                self._plans[node] = self._plan_on(node, candidates)
            plan = self._plans[node]
            if plan and plan.cost < best_cost and passes(partition, ask, node):
                best, best_cost = plan, plan.cost
                if best_cost == _LEAST_COST:
                    break
        return best

    def _node_with_room(self, ask: Request, nodes: Iterable[str]) -> Plan | None:
        """Return a plan without victims for an ask that lacks only quota. Step 4 adds the victims for that.

        The first node with room and a candidate wins. One with room but no candidate is only the last resort.
        """
        last_resort = None
        for node in nodes:
            if self._partition.nodes.lacking(node, ask.resources):
                continue
            if self._candidates.on(node):
                if passes(self._partition, ask, node):
                    return Plan(node, victims=[])
            elif last_resort is None and passes(self._partition, ask, node):
                last_resort = Plan(node, victims=[], penalty=_NO_VICTIMS)
        return last_resort

    def _plan_on(self, node: str, candidates: list[Request]) -> Plan | None:
        """Step 2: take those of the node's candidates that hold something that the ask lacks there, until it fits.

        Return None if the ask lacks nothing there, or if the candidates that may be taken do not free enough.
        """
        lacking = self._partition.nodes.lacking(node, self._wanted)
        if not lacking:
            return None
        for name, amount in lacking.items():
            if sum([pod.resources.amount(name) for pod in candidates]) < amount:
                return None
        guarantees, victims = Guarantees(self._leaf), []
        for victim in self._affordable(candidates, guarantees):
            held = victim.resources.amount
            if any(map(held, lacking)):
                victims.append(victim)
                lacking = {name: amount - held(name) for name, amount in lacking.items() if amount > held(name)}
                if not lacking:
                    # Upstream scores the first candidates, whether or not they are the victims.
                    penalty = 0
                    for pod in candidates[: len(victims)]:
                        penalty |= _penalty(pod)
                    return Plan(node, victims, penalty)
                self._transfer(victim, guarantees)
        return None

    def _affordable(self, candidates: Iterable[Request], guarantees: Guarantees) -> Iterator[Request]:
        """Yield the candidates of queues above their guarantee. Stop at one that the asking queue's does not cover.

        The caller changes ``guarantees`` as it takes victims, so each candidate is judged after those before it.
        """
        for victim in candidates:
            queue = self._queue_of(victim)
            now = guarantees if guarantees.has_moves else self._candidates.unmoved  # equal, but with a filled cache
            if now.is_exceeded(queue, self._wanted):
                if self._leaf.config.guaranteed:  # evictions elsewhere do not change a leaf's own guarantee
                    covered = now.covers(victim.resources)
                else:
                    guarantees.move(queue, victim.resources, -1)
                    covered = guarantees.covers(victim.resources)
                    guarantees.move(queue, victim.resources, 1)
                if not covered:
                    return
                yield victim

    def _transfer(self, victim: Request, guarantees: Guarantees) -> None:
        """Suppose that the victim's resources pass to the asking queue."""
        guarantees.move(self._queue_of(victim), victim.resources, -1)
        guarantees.move(self._leaf, victim.resources, 1)

    def _additional_victims(self, chosen: list[Request]) -> list[Request] | None:
        """Return victims on any node that free quota, or None if the asking queue ends above its guarantee.

        ``chosen`` are the victims of the node's plan. A further victim must hold a resource that is guaranteed to the
        asking queue.
        """
        guarantees, wanted = Guarantees(self._leaf), self._wanted
        freed = NOTHING
        for victim in chosen:
            guarantees.move(self._queue_of(victim), victim.resources, -1)
            freed += victim.resources
        # If the queue starts within its guarantee it also ends so, and only victims that ``_completed`` takes matter.
        starts_within = not guarantees.is_exceeded(self._leaf, wanted)
        # ``_completed`` takes only pods on the node of ``chosen``. None means that it takes pods on any node.
        on_same_node = {*self._candidates.on(chosen[0].node)} if chosen else None
        if starts_within and (not _falls_short(freed, wanted) or on_same_node == {*chosen}):
            return []
        guaranteed = guarantees.remaining(self._leaf)
        others = (pod for pod in self._candidates.in_order if pod not in chosen)
        victims = []
        for victim in self._affordable(others, guarantees):
            if any(map(victim.resources.amount, guaranteed)):
                self._transfer(victim, guarantees)
                victims.append(victim)
                if on_same_node is None or victim in on_same_node:
                    freed += victim.resources
                    if starts_within and not _falls_short(freed, wanted):
                        break
        return None if victims and guarantees.is_exceeded(self._leaf, wanted) else victims


def _penalty(pod: Request) -> int:
    return (_ORIGINATOR if pod.originator else 0) | (0 if pod.preemptable else _OPTED_OUT)


def _falls_short(freed: Mapping[str, int], ask: Resources) -> bool:
    """Return whether upstream wants more victims. It stops once they match the ask, or exceed it in any resource.

    Every pod counts as 1 of the resource ``pods``, so that is after two victims at most.
    """
    gaps = [amount - freed[name] for name, amount in ask.items() if name in freed]
    return not gaps or (min(gaps) >= 0 and max(gaps) > 0)

"""The released exhaustive search of ``Allocations``, which has no controllers."""

from __future__ import annotations

from collections.abc import Hashable, Iterator

from gangproof.analysis.verification.budget import Budget
from gangproof.analysis.verification.results import Event
from gangproof.systems.yunikorn.placeholders import allocations
from gangproof.systems.yunikorn.placeholders.allocations import Move
from gangproof.systems.yunikorn.rules import Victim, YuniKornRules
from reference.cluster import GangStyle, Resources, total


class Allocations(allocations.Allocations):
    """Adds the moves of a search."""

    def may_preempt(self, rules: YuniKornRules) -> bool:
        """Return whether a pod that finds no room in this state may evict another."""
        pods, queues = [pod for own in self.pods.values() for pod in own], self._now.cluster.queues
        usage = {q.name: total(pod.size for pod in pods if f"{pod.queue}.".startswith(f"{q.name}.")) for q in queues}
        for name, app in self.apps.items():
            for index, group in enumerate(app.task_groups):
                size = group.pod_resource
                if not self._may_ask(name, index) or self.request(name, index):
                    continue
                full = list(self._exceeded(name, size))
                if any(quota.whose for quota in full):
                    continue
                victims = [p for p in pods if rules.may_evict(app, size, Victim(p.queue, p.priority, p.size), usage)]
                # The predicates run before the eviction, and only the victims on the chosen node make room there.
                for node in self._nodes.index if victims else ():
                    freed = total(pod.size for pod in victims if pod.node == node)
                    if (
                        self._nodes.admits(node, group.constraints)
                        and self._nodes.suits(node, group.constraints, group.neighbours)
                        and Resources(self._nodes.lacking(node, size)).fits_in(freed)
                    ):
                        return True
        return False

    def enabled(self) -> list[Move]:
        """Return all moves. A Hard gang times out only when it is stuck."""
        moves = [Move(Event.FINISH, name) for name in self.pods if self.can_finish(name)]
        if self.is_stuck():
            hard = (name for name in self.holders() if self.has_timer(name) and self.apps[name].style is GangStyle.HARD)
            moves += [Move(Event.TIMEOUT, name) for name in hard]
        return moves + [move for name in self.apps for move in self.requests(name)]

    def key(self) -> Hashable:
        """Return a value that is equal for states with the same future."""
        return frozenset(self.ended), tuple(sorted(move[1:] for move in self.moves if move.gang not in self.ended))


def explore(state: Allocations, budget: Budget) -> Iterator[None]:
    """Visit every state that is reachable from the snapshot, depth first."""
    state.rewind(0)
    seen, stack = {state.key()}, [iter(state.enabled())]
    yield
    while stack:
        state.rewind(len(stack) - 1)
        move = next(stack[-1], None)
        if move is None:
            stack.pop()
            continue
        state.apply(move)
        if (key := state.key()) not in seen:
            budget.spend()
            seen.add(key)
            yield
            stack.append(iter(state.enabled()))

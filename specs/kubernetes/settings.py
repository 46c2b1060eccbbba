"""Other clusters than the design's, as variations: one without the feature gate, and nodes with a second resource."""

from collections.abc import Sequence
from typing import Final

from model.language import Expr, Machine, Variation, after, ite, max_, min_, require, sum_
from specs.kubernetes.design import Node, PodGroup

_WITHOUT_THE_CYCLE: Final = (
    *("create_pod", "create_misfit", "reject_invalid", "replace_misfit", "bind", "finish"),
    *("node_capacity", "scheduled_count_is_true", "decision_is_atomic"),
    *("every_group_can_finish", "every_complete_gang_finishes", "all_groups_finish"),
)
"""The actions and properties that remain without the PodGroup cycle."""


def pod_by_pod(base: Machine) -> Variation:
    """Without the feature gate, each pod has a cycle of its own (K1). Apply this first."""
    new = Variation(base)
    s = new.state
    names = [part.name for part in new.actions] + [part.name for part in (*new.properties, *new.omitted_goals)]
    new.remove(*(name for name in names if name not in _WITHOUT_THE_CYCLE))

    @new.action
    def schedule_pod(g: PodGroup, n: Node) -> None:
        """One pod is popped and assigned a node, regardless of its group (K1)."""
        require(is_pending=s.seen[g] > s.scheduled[g])
        require(node_has_room=sum_(s.assumed[b, n] + s.bound[b, n] for b in PodGroup) < s.capacity)
        s.assumed[g, n] += 1
        s.scheduled[g] += 1

    return new


def with_memory(base: Machine, memory: int, needs: Sequence[int]) -> Variation:
    """Each node also has ``memory`` units of a second resource, of which a pod takes its group's ``needs``."""
    new = Variation(base)
    s = new.state
    if len(set(needs)) > 1:
        new.break_symmetry(PodGroup)
    need = new.constant("needs", PodGroup, needs)
    snapshot = new.variable("memory_snapshot", Node, range(memory + 1), init=0)

    def memory_used(n: Node) -> Expr:
        return sum_(need[b] * (s.assumed[b, n] + s.bound[b, n]) for b in PodGroup)

    def memory_load(n: Node) -> Expr:
        """The same for the properties, which share nothing with the guards."""
        return sum_(need[b] * s.assumed[b, n] + need[b] * s.bound[b, n] for b in PodGroup)

    new.replace_helper("is_within_capacity", lambda old, n: old(n) & (memory_load(n) <= memory))
    if any(action.name == "schedule_pod" for action in new.actions):

        @new.extend("schedule_pod")
        def filter_memory(g: PodGroup, n: Node) -> None:
            require(node_has_memory=memory_used(n) + need[g] <= memory)

        return new

    # ---- the cycle

    def has_memory(g: PodGroup, n: Node) -> Expr:
        kept = sum_(need[b] * s.kept_from(g, b, n) for b in PodGroup)
        return snapshot[n] + need[g] * s.proposed[g, n] + kept + need[g] <= memory  # type: ignore[no-any-return]

    new.replace_helper("fits", lambda old, g, n: old(g, n) & has_memory(g, n))

    @new.extend("pop")
    def take_snapshot() -> None:
        for n in Node:
            snapshot[n] = memory_used(n)

    @new.extend("place_pod")
    def filter_snapshot(g: PodGroup, n: Node) -> None:
        require(fits_memory_snapshot=has_memory(g, n))

    @new.extend("post_filter")
    def remove_victim(v: PodGroup) -> None:
        for n in Node:
            snapshot[n] -= need[v] * s.bound[v, n]

    @new.replace_helper("end_cycle")
    def discard_snapshot(old, g: PodGroup) -> None:  # type: ignore[no-untyped-def]
        old(g)
        for n in Node:
            snapshot[n] = 0

    # ---- its properties

    def nominated_memory(g: PodGroup, n: Node) -> Expr:
        return sum_(need[b] * s.nominated_above(g, b, n) for b in PodGroup)

    def pods_in_memory(g: PodGroup, n: Node) -> Expr:
        left = max_(memory - snapshot[n] - nominated_memory(g, n), 0)
        return sum_(ite(need[g] == size, left // size, 0) for size in sorted(set(needs)))

    def has_memory_without(g: PodGroup, v: PodGroup, n: Node) -> Expr:
        taken = memory_load(n) - need[v] * s.bound[v, n] + nominated_memory(g, n)
        return taken + need[g] * after(s.nominated[g, n]) <= memory  # type: ignore[no-any-return]

    new.replace_helper("snapshot_stays", lambda old, n: old(n) & (after(snapshot[n]) == snapshot[n]))
    new.replace_helper("room_in_snapshot", lambda old, g, n: min_(old(g, n), pods_in_memory(g, n)))
    new.replace_helper("nomination_fits", lambda old, g, v, n: old(g, v, n) & has_memory_without(g, v, n))
    return new

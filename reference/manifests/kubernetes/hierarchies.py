"""The trees of groups that kube-scheduler refuses from Kubernetes 1.38. Their pods stay pending.

A child may not be looser than its parent. Below a gang there are only gangs, and below a group that is disrupted as a
whole, every group is. All groups of a tree also have one Workload, one priority and one preemption policy.
"""

from collections.abc import Iterator

from reference.cluster import Reason, ReasonCode
from reference.manifests.core.priorities import Priorities
from reference.manifests.core.templates import text_at
from reference.manifests.kubernetes.group_forest import GroupForest
from reference.manifests.kubernetes.group_specs import is_disrupted_whole
from reference.parsing.document import Field


def invalid_hierarchy(root: str, forest: GroupForest, priorities: Priorities) -> Reason | None:
    """Return the hold of a top CompositePodGroup whose tree breaks one of these rules, or None."""
    if not forest.has_strict_hierarchies:
        return None
    for parent, child in _edges(root, forest):
        for key, fault in _faults(forest.source(parent).spec, forest.source(child).spec, priorities):
            return Reason(f"kube-scheduler refuses {child} below {parent}: {fault}", ReasonCode.REJECTED, field=key)
    return None


def _edges(parent: str, forest: GroupForest) -> Iterator[tuple[str, str]]:
    for child in forest.children.get(parent, ()):
        yield parent, child
        yield from _edges(child, forest)


def _faults(parent: Field, child: Field, priorities: Priorities) -> Iterator[tuple[str, str]]:
    """Yield each key in which the two specs disagree, with the rule."""
    parent_workload, child_workload = (text_at(spec, "workloadRef", "workloadName") for spec in (parent, child))
    if parent_workload and child_workload and parent_workload != child_workload:
        yield "workloadRef", "they must name the same Workload"
    if parent.peek("schedulingPolicy", "gang") is not None and child.peek("schedulingPolicy", "basic") is not None:
        yield "schedulingPolicy", "a gang cannot have a basic child"
    if is_disrupted_whole(parent.get("disruptionMode")) and not is_disrupted_whole(child.get("disruptionMode")):
        yield "disruptionMode", "below the disruptionMode all, every group needs it too"
    if priorities.value(parent) != priorities.value(child):
        yield "priority", "their priorities must be equal"
    if priorities.can_preempt(parent) != priorities.can_preempt(child):
        yield "preemptionPolicy", "their preemption policies must be equal"

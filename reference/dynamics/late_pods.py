"""Whether a *late* pod must still wait. Its controller creates it only after other pods of its workload.

What it waits for depends on the kind of workload:

- By default, it waits until all *first* pods, which are those that are not late, have a node. So Spark's executors
  wait for their driver.
- A task of a Volcano Job may name the tasks that it waits for. Those are its *prerequisites*.
- The replicated jobs of an *ordered* JobSet wait for each other as stages.py says.

A task group is a set of equal pods in a gang. ``gang.waiting`` counts by task group the pods that exist without a node,
and ``gang.uncreated`` those that do not exist yet.
"""

from collections import Counter

from reference.cluster import (
    Reason,
)
from reference.dynamics.stages import Stages, not_due
from reference.dynamics.state import Gang, State
from reference.dynamics.workloads import Workload


def groups_not_due(state: State, workload: Workload, gang: Gang) -> list[str]:
    """Return the gang's late task groups whose pods may not be created yet."""
    late = _missing_late_groups(workload, gang)
    if workload.is_ordered:
        stages = Stages(state, workload.name)
        return [group for group in late if stages.unmet(gang, group)]
    peers, _ = state.members[workload.name]
    unbound = ((peer.name, group) for peer in peers for group in (*peer.waiting, *peer.uncreated))
    has_unbound_first_pods = any(group not in workload.late for group in unbound)
    return [group for group in late if _must_wait(gang, group, has_unbound_first_pods=has_unbound_first_pods)]


def awaited_job(state: State, workload: Workload, gang: Gang) -> Reason | None:
    """Return which replicated job of a JobSet the gang waits for, if all its missing pods wait for one."""
    if not (gang.uncreated and workload.is_ordered):
        return None
    stages = Stages(state, workload.name)
    unmet = [stages.unmet(gang, group) for group in _missing_late_groups(workload, gang)]
    all_wait = len(unmet) == len(gang.uncreated) and all(unmet)
    return not_due(unmet[0]) if all_wait else None


def _missing_late_groups(workload: Workload, gang: Gang) -> list[str]:
    return [group for group in gang.uncreated if (gang.name, group) in workload.late]


def _must_wait(gang: Gang, group: str, *, has_unbound_first_pods: bool) -> bool:
    """Return whether a late task group is not due. Without prerequisites, it waits for all of the first pods."""
    controller = gang.status.controller
    prerequisites = (
        [needed for needed in controller.creation.prerequisites if needed.task == group] if controller else []
    )
    if not prerequisites:
        return has_unbound_first_pods
    unbound = Counter(gang.waiting) + Counter(gang.uncreated)
    met = [needed for needed in prerequisites if sum(unbound[name] for name in needed.earlier) <= needed.spare]
    return len(met) < len(prerequisites) and not any(needed.is_enough for needed in met)

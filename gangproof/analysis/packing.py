"""Tells a workload that cannot fit from one that the scheduler's greedy choice of nodes has failed to fit.

With pods of several shapes, a small pod may take the only node that fits a large one. If that node is still busy, the
small pod goes elsewhere. So such a workload can fail on an emptied cluster, and start on a fuller one. So can one
that gets another flavor, or fewer pods, when less quota is free.
"""

from collections import Counter
from dataclasses import replace
from typing import Final

from gangproof.analysis.verification.runs import DefaultRuns, cause_of
from reference.cluster import Application, Queue, ReasonCode, Settings
from reference.cluster.controller import Needs
from reference.cluster.fewer_features import SOLVER, reduce_with_caveats
from reference.cluster.status import remainder
from reference.dynamics import Model, State
from reference.dynamics.other_outcomes import other_cycles
from reference.dynamics.workloads import group_name, with_minimum

_NO_NODE: Final = (ReasonCode.NO_NODE_FITS, ReasonCode.NO_TOPOLOGY_DOMAIN)
_MAX_ORDERS: Final = 64
"""With more outcomes of one cycle, the gang is left to the search."""
_SOLVER_SECONDS: Final = 2.0  # float: seconds


def may_fit_on_other_nodes(runs: DefaultRuns, before: State, after: State, workload: str, needs: Needs) -> bool:
    """Return whether other nodes might give a workload the pods that it ``needs``. Raises Exhausted.

    The scheduler has run from ``before`` to ``after``, and has not placed them.
    """
    gangs = after.members[workload][0] if workload in after.members else []
    if any(runs.model.scheduler.has_tied_pods(gang.left) for gang in gangs) and _may_act_in_another_order(runs, after):
        return True
    if not any(gang.waiting and cause_of(after, gang.name).code in _NO_NODE for gang in gangs):
        return False
    if any(runs.model.scheduler.may_admit_otherwise(before, gang.name) for gang in gangs):
        return True
    app = _missing_pods(runs.model, before, after, workload, needs)
    if app is None or not _is_order_sensitive(app):
        return False
    from solver_placement import ProblemTooLarge, solve  # slow to import
    from solver_placement.supported import SUPPORTED_FEATURES

    runs.budget.check()
    cluster = runs.model.cluster_of(before)
    # The solver would enforce limits that the scheduler ignores.
    queues = cluster.queues.map(lambda queue: Queue(queue.name, children=queue.children, is_parent=queue.is_parent))
    cluster = replace(cluster, queues=queues, applications=(app,), statuses=(), settings=Settings())
    cluster, _ = reduce_with_caveats(cluster, SUPPORTED_FEATURES, SOLVER)
    try:
        return solve(cluster, time_limit=_SOLVER_SECONDS, workers=1, fewest_nodes=False).bound > 0
    except ProblemTooLarge:
        return True


def _may_act_in_another_order(runs: DefaultRuns, idle: State) -> bool:
    """The order of a gang's pods also decides whom they evict, and which of them get the quota."""
    outcomes = enumerate(other_cycles(runs.model, idle.changed(), pods_end=False))
    with runs.budget.charged():
        return any(count >= _MAX_ORDERS or state.pods != idle.pods for count, state in outcomes)


def depends_on_nodes(state: State, workload: str) -> bool:
    """Return whether the nodes of a workload's bound pods can decide how many of its pods fit."""
    (gang, *more), others = state.members[workload]
    return bool(more or others or gang.definition.all_topology) or _is_order_sensitive(gang.definition)


def _is_order_sensitive(app: Application) -> bool:
    """Equal pods without rules about their neighbours fill the same slots in any order."""
    shapes = {(group.pod_resource, group.constraints) for group in app.task_groups}
    return len(shapes) > 1 or any(group.neighbours.has_required_rules for group in app.task_groups)


def _missing_pods(model: Model, before: State, after: State, name: str, needs: Needs) -> Application | None:
    """Return the pods that the workload lacks in ``before`` as one gang, with the flavors that it has in ``after``."""
    workload, apps = model.workloads[name], list[Application]()
    for gang in after.members[name][0]:
        old = before.gangs.get(gang.name, gang)
        done = Counter({group.name: group.max_pods for group in old.definition.task_groups})
        done -= Counter(old.waiting) + Counter(old.uncreated)
        if left := remainder(gang.definition, done, {pod.task_group: model.labels[pod.node] for pod in old.pods}):
            apps.append(left)
    if not apps:
        return None
    has_one = any(not pod.is_placeholder and workload.is_essential(pod) for pod in before.pods_of(name))

    stated = [(app, group) for app in apps for group in app.task_groups]
    needed = workload.needed((group for _, group in stated), needs, has_essential=has_one)
    groups = []
    for (app, group), own in zip(stated, needed, strict=True):
        own = with_minimum(own, max(own.min_member, group.min_member if app.is_gang else 0), own.max_pods)
        groups.append(replace(own, name=group_name(len(apps), app.name, group.name)))
    first = replace(apps[0], composites=(), topology=(), min_members=None) if apps[1:] else apps[0]
    minimum = first.min_members or (None if any(group.min_member for group in groups) else 1)
    return replace(first, task_groups=tuple(groups), min_members=minimum, weight=1)

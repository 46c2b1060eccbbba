"""Reruns a scheduler when an admitted pod's affinity or spread relied on a gang that later lost its nodes."""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace

from reference.cluster import Application, Cluster
from reference.cluster.neighbours import Selector
from reference.framework.neighbourhood import company, selects
from reference.schedulers.result import ScheduleResult

Run = Callable[[Cluster], tuple[ScheduleResult, Mapping[str, str]]]
"""Schedules a cluster. Also returns, with their reasons, the gangs that held nodes and lost them."""


def with_lasting_company(cluster: Cluster, run: Run) -> ScheduleResult:
    """Call ``run`` repeatedly, leaving out the gangs that lost their nodes after an admitted pod may have relied on
    them.

    A real cluster leaves a pod in place when its affinity target goes. A placement has no history, so the validator
    would reject it. A gang that is left out keeps the reason from the run in which it lost its nodes.
    """
    reasons: dict[str, str] = {}
    while True:
        result, given_up = run(cluster)
        placement = result.placement
        partial = {each.application for each in placement.partial}
        by_admitted = _needs(app for app in cluster.applications if app.name not in placement.pending)
        by_partial = _needs(app for app in cluster.applications if app.name in partial)
        missed = [
            app.name
            for app in cluster.applications
            if app.name in given_up
            and (_is_needed(app, by_admitted) or (app.name not in partial and _is_needed(app, by_partial)))
        ]
        if not missed:
            pending = dict(sorted({**placement.pending, **reasons}.items()))
            return replace(result, placement=replace(placement, pending=pending))
        reasons |= {name: given_up[name] for name in missed}
        cluster = replace(cluster, applications=tuple(app for app in cluster.applications if app.name not in reasons))


def _needs(gangs: Iterable[Application]) -> dict[Selector, set[str]]:
    needed: dict[Selector, set[str]] = {}
    for app in gangs:
        for selector in (each for group in app.task_groups for each in company(group.neighbours)):
            needed.setdefault(selector, set()).add(app.name)
    return needed


def _is_needed(app: Application, needed: Mapping[Selector, set[str]]) -> bool:
    selectors = (selector for selector, by in needed.items() if by != {app.name})
    return any(selects(selector, group.neighbours) for selector in selectors for group in app.task_groups)

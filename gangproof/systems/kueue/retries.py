"""Finds the Workloads that Kueue may not try again when their nodes become free.

A BestEffortFIFO queue sets aside a Workload without a topology domain. It returns when a Workload of its own cohort
ends, or when a node or a queue changes. The transition model retries it after every event.
"""

from collections.abc import Iterator

from gangproof.analysis.profiles.releases import Prediction
from reference.cluster import Application, Cluster
from reference.cluster.edits import is_expected_to_finish, is_long_running
from reference.cluster.settings.kueue import Workload
from reference.cluster.status import Lifetime
from reference.schedulers.kueue.assignment import Nominator
from reference.schedulers.kueue.state import State


def behind_other_cohorts(now: Prediction) -> Iterator[Application]:
    """Yield the pending gangs that may need the nodes of a Workload in another cohort."""
    if not _has_topologies(now.cluster):
        return
    state, gangs = State(now.cluster), now.cluster.gangs()
    every = (each for each in state.flavors.workloads.values() if each.queue in state.tree and each.name in gangs)
    placed = [each for each in every if _may_need_a_domain(state, each)]
    waiting = {_root(state, each) for each in placed if not each.admission}
    ending = {_root(state, each) for each in placed if gangs[each.name].lifetime is not Lifetime.SERVICE}
    for root, apps in _set_aside(now, state).items():
        if waiting - {root}:
            yield from apps
        elif ending - {root}:
            yield from _without_domain(now.cluster, root, apps)


def behind_other_pods(now: Prediction) -> Iterator[Application]:
    """Yield the pending gangs that may need the nodes of a pod that no topology assignment placed."""
    if not _has_topologies(now.cluster):
        return
    state, cluster = State(now.cluster), now.cluster
    placed = {each.name for each in state.holders() if any(map(state.topologies.covers, each.admission))}
    ending = [pod for pod in cluster.running if not is_long_running(pod) and pod.application not in placed]
    if ending or any(map(is_expected_to_finish, cluster.foreign)):
        for root, apps in _set_aside(now, state).items():
            yield from _without_domain(cluster, root, apps, frees_others=True)


def _has_topologies(cluster: Cluster) -> bool:
    return cluster.settings.kueue is not None and any(each.levels for each in cluster.settings.kueue.flavors)


def _root(state: State, workload: Workload) -> str:
    return state.tree[workload.queue].path()[-1].spec.name


def _may_need_a_domain(state: State, workload: Workload) -> bool:
    queue = state.tree[workload.queue].spec
    options = (each for pod_set in workload.pod_sets for each in state.flavors.options(queue, pod_set).values())
    return any(flavor.levels for each in options for flavor in each)


def _set_aside(now: Prediction, state: State) -> dict[str, list[Application]]:
    """Return the gangs that get no quota now and need a domain, by their top cohort."""
    found, reserved = dict[str, list[Application]](), {each.application for each in now.placement.flavors}
    for app in (app for app in now.pending() if app.queue in state.flavors.queues and app.name not in reserved):
        workload = state.flavors.workload(app)
        if not (workload.admission or state.tree[app.queue].spec.strict_fifo) and _may_need_a_domain(state, workload):
            found.setdefault(_root(state, workload), []).append(app)
    return found


def _without_domain(
    cluster: Cluster, root: str, apps: list[Application], *, frees_others: bool = False
) -> Iterator[Application]:
    """Yield the gangs that find no domain once the Workloads of their cohort, or of all cohorts, have ended."""
    state, gangs = State(cluster), cluster.gangs()
    for each in state.holders():
        is_service = each.name in gangs and gangs[each.name].lifetime is Lifetime.SERVICE
        if not is_service and (frees_others or _root(state, each.spec) == root):
            state.release(each)
    for app in apps:
        found = Nominator(state, state.track(state.flavors.workload(app))).nominate()
        if found.no_domain and not found.is_viable:
            yield app

"""Decides when a workload has the pods that it needs to do its work, and so to finish.

A scheduler's minimum does not decide that. A PyTorchJob with a minimum of 2 and 4 workers waits for all four, while a
Spark job works as soon as it has a driver and one executor. Often the input does not say which is the case. A workload
then has two thresholds: without what it ``needs`` it cannot finish, and with all that it ``may_need`` it is running.
Between the two, a run may let it finish or not.
"""

from collections.abc import Iterable, Mapping
from dataclasses import replace

from reference.cluster import (
    RunningPod,
    TaskGroup,
    total,
)
from reference.cluster.controller import Needs
from reference.cluster.status import Lifetime
from reference.dynamics.stages import Stage, Stages
from reference.dynamics.state import Gang, State
from reference.dynamics.workloads import SPARK, Workload


class Progress:
    """Answers for the ``workloads`` of one model, to which the model may add."""

    def __init__(self, workloads: Mapping[str, Workload]) -> None:
        self._workloads = workloads

    def has(self, state: State, workload: Workload, needs: Needs) -> bool:
        """Return whether a workload that is present has these pods."""
        gangs = state.members[workload.name][0]
        if workload.awaits_admission:
            return gangs[0].status.holds_quota
        short = [gang for gang in gangs if gang.lacks_pods]
        if not short:
            return True
        real = [pod for pod in state.pods_of(workload.name) if not pod.is_placeholder]
        if not real and (workload.has_stages or workload.ends_by_pod):
            return False  # succeeded pods may make a minimum, but do no work
        if workload.kind == SPARK:
            is_reserved = all(
                gang.definition.is_gang and gang.status.minimum > 1 and gang.has_minimum for gang in gangs
            )
            has_executor = any(workload.is_essential(pod) for pod in real)
            has_driver = any(not workload.is_essential(pod) for pod in real)
            return is_reserved or (has_driver and has_executor)
        if workload.kind and _awaits_essential_pod(workload, real, short):
            return False
        if real and all(_only_evaluators(gang) for gang in short):
            return True
        if needs is Needs.ANY_POD:
            return bool(real)
        return needs is Needs.MINIMUM and all(gang.has_minimum for gang in short)

    def has_all_it_may_need(self, state: State, workload: Workload) -> bool:
        """A gang whose lost pods do not return asks for no more, but its other pods may wait for them."""
        gangs = state.members[workload.name][0] if workload.kind != SPARK else ()
        is_cut = any(
            gang.losses and gang.definition.is_gang and not gang.lacks_pods and not gang.has_minimum for gang in gangs
        )
        if workload.lifetime is Lifetime.BATCH and workload.is_interdependent:
            is_cut = is_cut or any(pod.lifetime is Lifetime.UNCERTAIN for pod in state.pods_of(workload.name))
        return not is_cut and self.has(state, workload, workload.may_need)

    def is_sure_to_finish(self, state: State, workload: Workload) -> bool:
        """Return whether a workload that can finish will do so, whatever is not known about it."""
        if workload.lifetime is not Lifetime.BATCH or workload.name not in state.running:
            return False
        if workload.kind != SPARK or any(gang.lacks_pods for gang in state.members[workload.name][0]):
            return True
        pods = state.pods_of(workload.name)
        has_executor = any(pod.is_placeholder or workload.is_essential(pod) for pod in pods)
        return has_executor or not pods or _has_room_for_another(state, pods[0])

    def has_pods_to_run(self, state: State, name: str) -> bool:
        """Return whether a Job goes on after its bound pods have succeeded."""
        workload = self._workloads[name]
        if not (workload.ends_by_pod and self.is_sure_to_finish(state, workload)):
            return False
        gangs = state.members[name][0]
        return len(gangs) == 1 and bool(gangs[0].waiting or gangs[0].uncreated)

    def stage(self, state: State, workload: str) -> Stage | None:
        """Return the pods of a workload that can end next, if later ones wait for that."""
        has_stages = self._workloads[workload].has_stages and workload in state.members
        return Stages(state, workload).ending() if has_stages else None

    def noted_progress(self, state: State, names: Iterable[str]) -> State:
        """Record which of these workloads, and which of their gangs, have started."""
        running: set[str] = set()
        started: list[Gang] = []
        for name in names:
            if name not in state.members:
                continue
            is_running = name in state.running or self.has_all_it_may_need(state, self._workloads[name])
            if is_running:
                running.add(name)
            for gang in state.members[name][0]:
                if not gang.has_started and (is_running or not gang.lacks_pods):
                    started.append(replace(gang, has_started=True))
        state = state.with_gangs(started)
        return state if running <= state.running else replace(state, running=state.running | running)


def _missing_groups(gang: Gang) -> list[TaskGroup]:
    groups = gang.definition.task_groups
    return [group for group in groups if group.name in gang.waiting or group.name in gang.uncreated]


def _awaits_essential_pod(workload: Workload, bound: Iterable[RunningPod], short: Iterable[Gang]) -> bool:
    missing = (group for gang in short for group in _missing_groups(gang))
    return not any(map(workload.is_essential, bound)) and any(map(workload.is_essential, missing))


def _only_evaluators(gang: Gang) -> bool:
    """A TFJob succeeds without its evaluator."""
    roles = [
        group.neighbours.label_map.get("training.kubeflow.org/replica-type", "") for group in _missing_groups(gang)
    ]
    return bool(roles) and all(role.lower() == "evaluator" for role in roles)


def _has_room_for_another(state: State, driver: RunningPod) -> bool:
    """Return whether an executor as large as its driver would fit. The input does not show the real size."""
    pods: Mapping[str, RunningPod] = state.pods
    for queue in state.base.queues.path(driver.queue):
        inside = (pod.resources for pod in pods.values() if f"{pod.queue}.".startswith(f"{queue.name}."))
        if queue.maximum and not total([driver.resources, *inside]).fits_in_limit(queue.maximum):
            return False
    free = replace(state.base, running=tuple(pods.values())).free_by_node()
    nodes = (node for node in state.base.nodes if node.admits(driver.constraints))
    return any(node.counted(driver.resources).fits_in(free[node.name]) for node in nodes)

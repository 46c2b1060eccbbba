"""Describes a workload of the transition model as one gang, which starts when it has the pods that it needs."""

from collections import Counter
from dataclasses import replace

from reference.cluster import Application, Resources, RunningPod, TaskGroup
from reference.cluster.controller import Needs
from reference.cluster.job_labels import REPLICATED_JOB
from reference.dynamics import Gang, State, Workload
from reference.dynamics.stages import Stages
from reference.dynamics.workloads import SPARK, group_name, is_spare, with_minimum


class _Groups:
    """The task groups of all pods of a workload, whether they are in a gang or not."""

    def __init__(self, state: State, workload: Workload) -> None:
        gangs, others = state.members[workload.name]
        self._workload, self._runs = workload, workload.name in state.running
        self._awaited = Stages(state, workload.name).awaited() if workload.has_stages else set()
        self.groups: list[TaskGroup] = []
        self.early: set[str] = set()
        """The groups that end before the last stage."""
        self.loose = [pod for pod in others if not is_spare(pod)]
        self.of_pod: dict[str, str] = {}
        """The group of each loose pod."""
        for gang in gangs:
            self._add_gang(gang)
        self._add_loose()

    def _add_gang(self, gang: Gang) -> None:
        defined, controller = {group.name: group for group in gang.definition.task_groups}, gang.status.controller
        self.loose += [pod for pod in gang.pods if pod.task_group not in defined]
        bound = Counter(pod.task_group for pod in gang.pods)
        for name, group in defined.items():
            if size := bound[name] + gang.waiting.get(name, 0) + gang.uncreated.get(name, 0):
                least = size if self._workload.may_need is Needs.ALL_PODS else group.min_member
                own = with_minimum(group, min(least, bound[name]) if self._runs else least, size)
                self.groups.append(replace(own, name=group_name(len(self._workload.gangs), gang.name, name)))
                if controller and any((name, job) in controller.creation.jobs for job in self._awaited):
                    self.early.add(self.groups[-1].name)

    def _add_loose(self) -> None:
        alike: dict[tuple[Resources, bool], list[RunningPod]] = {}
        for pod in self.loose:
            is_early = pod.neighbours.label_map.get(REPLICATED_JOB) in self._awaited
            alike.setdefault((pod.resources.without_pods(), is_early), []).append(pod)
        for i, ((request, is_early), pods) in enumerate(alike.items()):
            self.groups.append(TaskGroup(name := f"running-{i}", len(pods), request))
            if is_early:
                self.early.add(name)
            self.of_pod.update(dict.fromkeys((pod.name for pod in pods), name))


def as_job(state: State, workload: Workload) -> tuple[Application | None, dict[str, str]]:
    """Return the workload as one gang that starts when it has what it needs, and the task group of each bound pod."""
    own, gangs = _Groups(state, workload), state.members[workload.name][0]
    if not own.groups:
        return None, own.of_pod
    if gangs:
        first = gangs[0].definition
    else:
        pod = own.loose[0]
        first = Application("", pod.queue, (), priority=pod.priority, namespace=pod.namespace)
    groups, minimum = _needed(workload, own.groups, first.min_members or 0, runs=workload.name in state.running)
    if own.early:  # its work starts with the last stage
        groups, minimum = [with_minimum(g, 0, g.max_pods) if g.name in own.early else g for g in groups], 1
    extra = minimum if minimum > sum(group.min_member for group in groups) else None
    return replace(first, name=workload.name, task_groups=tuple(groups), min_members=extra, composites=()), own.of_pod


def _needed(workload: Workload, groups: list[TaskGroup], declared: int, *, runs: bool) -> tuple[list[TaskGroup], int]:
    """Return the groups with the minima that the work needs, and the minimum of the whole job."""
    total, size = sum(group.min_member for group in groups), sum(group.max_pods for group in groups)
    minimum = min(max(0 if runs else declared, total, 1), size)
    # After evictions, a Spark job goes on with any one of its executors.
    has_executor = workload.kind == SPARK and any(workload.is_essential(g) and g.min_member for g in groups)
    if runs and not has_executor:
        return groups, minimum
    if workload.kind == SPARK or workload.may_need is Needs.ANY_POD:
        minimum = 1
    elif workload.kind and declared:  # the essential pod is outside the gang's minimum
        minimum = min(declared + 1, size)
    return workload.needed(sorted(groups, key=workload.is_essential), workload.may_need), minimum

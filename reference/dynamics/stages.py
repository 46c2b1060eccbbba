"""The order of a JobSet's replicated jobs: which pods wait for others, and which must end first."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace

from reference.cluster import Reason, ReasonCode, RunningPod
from reference.cluster.controller import Controller
from reference.cluster.job_labels import REPLICATED_JOB
from reference.cluster.pod_creation import Dependency
from reference.dynamics.events import listed
from reference.dynamics.pods import Labels, is_held, refreshed
from reference.dynamics.state import Gang, State


@dataclass(frozen=True, slots=True)
class Stage:
    """The replicated jobs that can complete next, with their gangs and task groups, and their bound pods."""

    jobs: tuple[str, ...]
    groups: frozenset[tuple[str, str]]
    pods: tuple[RunningPod, ...]
    is_whole: bool
    """Whether it has all the pods that it may need."""


class Stages:
    """The replicated jobs of one workload in one state."""

    def __init__(self, state: State, workload: str) -> None:
        self._gangs, self._others = state.members[workload]
        self._lacking = {job for gang in self._gangs for name in _missing(gang) for job in _jobs(gang, name)}
        self._bound = {job for _, jobs in self._pods() for job in jobs}

    def _pods(self) -> Iterator[tuple[RunningPod, Sequence[str]]]:
        for pod in self._others:
            yield pod, [pod.neighbours.label_map.get(REPLICATED_JOB, "")]
        for gang in self._gangs:
            yield from ((pod, _jobs(gang, pod.task_group)) for pod in gang.pods if not pod.is_placeholder)

    def unmet(self, gang: Gang, group: str) -> list[Dependency]:
        """Return what the uncreated pods of a task group wait for."""
        return [
            each
            for each in _dependencies(gang, group)
            if each.earlier in self._lacking or (each.is_completion and each.earlier in self._bound)
        ]

    def awaited(self) -> set[str]:
        """Return the replicated jobs that must complete before more pods are created."""
        unmet = (each for gang in self._gangs for group in gang.uncreated for each in self.unmet(gang, group))
        return {each.earlier for each in unmet if each.is_completion}

    def ending(self) -> Stage | None:
        """Return the awaited jobs that have bound pods. Those that have all of them complete first."""
        if not (begun := self.awaited() & self._bound):
            return None
        jobs = begun - self._lacking or begun
        groups = frozenset(
            (gang.name, group.name)
            for gang in self._gangs
            for group in gang.definition.task_groups
            if jobs.intersection(_jobs(gang, group.name))
        )
        pods = [(pod, own) for pod, own in self._pods() if jobs.intersection(own)]
        free = [gang for gang in self._gangs if not is_held(gang)]
        is_short = any(gang.waiting or not all(self.unmet(gang, name) for name in gang.uncreated) for gang in free)
        is_whole = not is_short and jobs.isdisjoint(self._lacking) and all(jobs.issuperset(own) for _, own in pods)
        return Stage(tuple(sorted(jobs)), groups, tuple(pod for pod, _ in pods), is_whole)


def after_stage(state: State, workload: str, stage: Stage, labels: Labels, only: Sequence[RunningPod] = ()) -> State:
    """Return the state after the pods of a stage, or ``only`` some, have succeeded. A gang without others is gone."""
    names, changed = {pod.name for pod in only or stage.pods}, list[Gang]()
    for gang in state.members[workload][0]:
        if groups := {group for name, group in stage.groups if name == gang.name}:
            pods = tuple(pod for pod in gang.pods if pod.name not in names)
            groups = groups if len(names) == len(stage.pods) else set()
            unbound = sum(gang.waiting.get(name, 0) + gang.uncreated.get(name, 0) for name in groups)
            status = replace(gang.status, succeeded=gang.status.succeeded + unbound)  # they ran one after another
            changed.append(after_success(replace(gang, status=status), groups, pods, labels))
    state = state.with_gangs(changed).without_pods(names & state.others.keys())
    gone = {gang.name for gang in changed if not (gang.pods or gang.lacks_pods)}
    return replace(state, gangs={name: gang for name, gang in state.gangs.items() if name not in gone})


def after_success(gang: Gang, groups: Collection[str], pods: tuple[RunningPod, ...], labels: Labels) -> Gang:
    """Return a gang that needs no more pods of these task groups, and of whose bound pods only ``pods`` still run."""
    status = replace(gang.status, succeeded=gang.status.succeeded + len(gang.pods) - len(pods))
    waiting, uncreated = ({n: k for n, k in own.items() if n not in groups} for own in (gang.waiting, gang.uncreated))
    return refreshed(replace(gang, status=status, pods=pods, waiting=waiting, uncreated=uncreated), labels)


def not_due(unmet: Sequence[Dependency]) -> Reason:
    """Return why pods that wait for these jobs do not exist."""
    jobs = list(dict.fromkeys(each.earlier for each in unmet if each.is_completion is unmet[0].is_completion))
    event = listed(jobs, "completes", "complete") if unmet[0].is_completion else listed(jobs, "is ready", "are ready")
    text = f"the pods of {unmet[0].job} are created only after {event}"
    return Reason(text, ReasonCode.SHORT_OF_PODS, transient=1, after=unmet[0].earlier)


def follows_completion(gang: Gang, group: str) -> bool:
    """Return whether the pods of a task group are created when others have completed."""
    return any(each.is_completion for each in _dependencies(gang, group))


def _jobs(gang: Gang, group: str) -> list[str]:
    return [job for name, job in (gang.status.controller or Controller()).creation.jobs if name == group]


def _dependencies(gang: Gang, group: str) -> list[Dependency]:
    """A task group that has the equal pods of several jobs is created with the first of them."""
    first = _jobs(gang, group)[:1]
    return [each for each in (gang.status.controller or Controller()).creation.depends_on if each.job in first]


def _missing(gang: Gang) -> Collection[str]:
    if is_held(gang):
        return {group.name for group in gang.definition.task_groups}
    return {*gang.waiting, *gang.uncreated}

"""How work ends: at once, stage by stage, or a few pods at a time."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster import GangState, GangStatus, Placement, RunningPod
from reference.dynamics.controllers import Controllers
from reference.dynamics.cycle import Cycle
from reference.dynamics.decisions import gang_names
from reference.dynamics.events import Event, Step, finishing, listed
from reference.dynamics.pods import Labels
from reference.dynamics.scheduler import Scheduler
from reference.dynamics.stages import Stage, after_stage, after_success
from reference.dynamics.state import State

MAX_ENDING_STEPS: Final = 8
"""Unless an action names single pods, a workload that ends gradually takes at most this many steps."""
Steps = tuple[tuple[RunningPod, ...], ...]


@dataclass(frozen=True, slots=True)
class Endings:
    """Ends the work of one model."""

    scheduler: Scheduler
    controllers: Controllers
    labels: Labels

    def finish(self, state: State, workloads: Collection[str]) -> State:
        """End these workloads, or the present stage of those that have more."""
        stages = {name: stage for name in workloads if (stage := self.controllers.progress.stage(state, name))}
        whole = [name for name in workloads if name not in stages]
        state = state.without_workloads(whole).changed(*finishing(gang_names(state, whole)))
        for name, stage in stages.items():
            gangs = tuple(sorted({gang for gang, _ in stage.groups})) or (name,)
            text = f"{listed(stage.jobs)} of {name} {'completes' if len(stage.jobs) == 1 else 'complete'}"
            state = self._end_in_stage(state, name, stage, stage.pods)
            kept = [each for each in gangs if each in state.gangs]
            nodes = tuple(pod.node for pod in stage.pods) if kept else ()
            state = state.changed(Step(Event.POD_END if kept else Event.FINISH, gangs, text, nodes=nodes))
        return state

    def end_pods(self, state: State, workloads: tuple[str, ...], pod: str) -> State:
        """End the next pods of the workloads that are ending, or the first pods of another."""
        stage = self.controllers.progress.stage(state, workloads[0]) if workloads else None
        if stage and not (pod and stage.pods[1:]):
            return self.finish(state, workloads)
        steps = in_steps(state.pods_of(workloads[0])) if workloads else state.ending
        single = tuple(each for pods in steps for each in pods if each.name == pod)
        now = single or steps[0]
        name = now[0].application or now[0].name
        text = f"a pod of {name} ends" if len(now) == 1 else f"{len(now)} pods of {name} end"
        step = Step(Event.POD_END, (name,), text, nodes=tuple(pod.node for pod in now))
        if stage:
            return self._end_in_stage(state, workloads[0], stage, now).changed(step)
        if workloads and self.controllers.progress.has_pods_to_run(state, workloads[0]):
            return self._succeed(state, workloads[0], now).changed(step)
        if workloads:
            gangs = (*state.finishing, *state.members[workloads[0]][0])
            state = state.without_workloads(workloads, keep_pods=True)
            state = replace(state, ending=(*state.ending, *steps), finishing=gangs)
        return self._without_ending(state, now).changed(step)

    def _end_in_stage(self, before: State, workload: str, stage: Stage, pods: Sequence[RunningPod]) -> State:
        state = after_stage(before, workload, stage, self.labels, pods)
        kept = sorted({gang for gang, _ in stage.groups if gang in state.gangs})
        return self.scheduler.after_stage(self.with_settings(before, state, kept), stage.groups)

    def _without_ending(self, state: State, pods: Sequence[RunningPod]) -> State:
        gone = {pod.name for pod in pods}
        peers = [pod for own in state.ending for pod in own if pod.application == pods[0].application]
        survivors = self.scheduler.survivors(peers, gone)
        if changed := {pod.name: pod for pod in survivors if state.pods.get(pod.name, pod) is not pod}:
            ending = tuple(tuple(changed.get(pod.name, pod) for pod in own) for own in state.ending)
            state = replace(state, pods={**state.pods, **changed}, ending=ending)
        return state.without_pods(gone)

    def _succeed(self, before: State, workload: str, pods: Sequence[RunningPod]) -> State:
        """End some pods of a Job. Its waiting pods compete with all others for their room."""
        (gang,), gone = before.members[workload][0], {pod.name for pod in pods}
        gang = after_success(gang, (), self.scheduler.survivors(gang.pods, gone), self.labels)
        state = before.with_gangs([gang]).without_pods(gone & before.others.keys())
        state = self.scheduler.after_success(self.with_settings(before, state, [gang.name]), gang.name, pods)
        return state if state.pods_of(workload) else replace(state, running=state.running - {workload})

    def with_settings(self, before: State, after: State, changed: Collection[str]) -> State:
        """Update the scheduler's records of the gangs that have lost pods outside a cycle."""
        settings = self.scheduler.settings_after(before, after, Cycle(Placement((), ())), changed)
        return replace(after, base=replace(after.base, settings=settings))


def finishing_statuses(state: State) -> Iterator[GangStatus]:
    """Yield the gangs whose last pods are ending. Volcano protects those pods as long as their PodGroup exists."""
    for gang in state.finishing:
        succeeded = gang.status.succeeded + sum(pod.name not in state.pods for pod in gang.pods)
        yield replace(gang.status, state=GangState.RUNNING, succeeded=succeeded, hold=None)


def in_steps(pods: Sequence[RunningPod]) -> Steps:
    """Return the groups in which the pods of a workload end, if it ends gradually."""
    size = -(-len(pods) // MAX_ENDING_STEPS)
    return tuple(tuple(pods[i : i + size]) for i in range(0, len(pods), size))

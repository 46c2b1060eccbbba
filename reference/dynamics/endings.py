"""How work ends: at once, stage by stage, or a few pods at a time."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster import Placement, RunningPod
from reference.dynamics.controllers import Controllers
from reference.dynamics.decisions import gang_names
from reference.dynamics.events import Event, Step, finishing, listed
from reference.dynamics.pods import Labels
from reference.dynamics.scheduler import Cycle, Scheduler
from reference.dynamics.stages import after_stage
from reference.dynamics.state import State

MAX_ENDING_STEPS: Final = 8
"""The pods of a workload that ends gradually end in at most this many steps."""


@dataclass(frozen=True, slots=True)
class Endings:
    """Ends the work of one model."""

    scheduler: Scheduler
    controllers: Controllers
    labels: Labels

    def finish(self, state: State, workloads: Collection[str]) -> State:
        """End these workloads, or the present stage of those that have more."""
        stages = {name: stage for name in workloads if (stage := self.controllers.stage(state, name))}
        whole = [name for name in workloads if name not in stages]
        state = state.without_workloads(whole).changed(*finishing(gang_names(state, whole)))
        for name, stage in stages.items():
            gangs = tuple(sorted({gang for gang, _ in stage.groups})) or (name,)
            text = f"{listed(stage.jobs)} of {name} complete{'s' * (len(stage.jobs) == 1)}"
            before, state = state, after_stage(state, name, stage, self.labels)
            kept = [each for each in gangs if each in state.gangs]
            settings = self.scheduler.settings_after(before, state, Cycle(Placement((), ())), kept)
            state = self.scheduler.after_stage(
                replace(state, base=replace(state.base, settings=settings)), stage.groups
            )
            nodes = tuple(pod.node for pod in stage.pods) if kept else ()
            state = state.changed(Step(Event.POD_END if kept else Event.FINISH, gangs, text, nodes=nodes))
        return state

    def end_pods(self, state: State, workloads: tuple[str, ...], node: str, pod: str) -> State:
        """End the next pods of the workload that is ending, or the first pods of another."""
        if workloads and self.controllers.stage(state, workloads[0]):
            return self.finish(state, workloads)
        if workloads:
            ending = in_steps(state.pods_of(workloads[0]))
            state = replace(state.without_workloads(workloads, keep_pods=True), ending=ending)
        now = next((pods for pods in state.ending if pods[0].node == node or pods[0].name == pod), state.ending[0])
        name = now[0].application or now[0].name
        text = f"{'a pod' if len(now) == 1 else f'{len(now)} pods'} of {name} end{'s' * (len(now) == 1)}"
        step = Step(Event.POD_END, (name,), text, nodes=tuple(pod.node for pod in now))
        return state.without_pods({pod.name for pod in now}).changed(step)


def in_steps(pods: Sequence[RunningPod]) -> tuple[tuple[RunningPod, ...], ...]:
    """Return the groups in which the pods of a workload end, if it ends gradually."""
    size = -(-len(pods) // MAX_ENDING_STEPS)
    return tuple(tuple(pods[i : i + size]) for i in range(0, len(pods), size))

"""Drives Kueue's admission, one head at a time.

The spec serves a head that fits before any that must preempt, and lets victims leave at once. So each cycle gets only
the first such head in the reference's order. Which workloads are the heads, their order and the victims are tested.
"""

from collections.abc import Mapping
from typing import Any, Final

from gangproof.designs.drivers.reference.calls import Report
from model.language import Machine
from reference.cluster import Application, Cluster, Queue, QueueTree, Resources, Settings, TaskGroup
from reference.cluster.settings import kueue
from reference.schedulers.kueue.admission import Admission
from reference.schedulers.kueue.state import State, WorkloadState

_STRATEGIES: Final = {
    "final": (kueue.FairStrategy.FINAL_SHARE,),
    "initial": (kueue.FairStrategy.INITIAL_SHARE,),
    "both": tuple(kueue.FairStrategy),
}


def _cluster_of(parameters: Mapping[str, Any]) -> Cluster:
    specs = tuple(
        kueue.QueueSpec(
            f"root.all.q{number}",
            "root.all",
            (kueue.ResourceGroup(("vcore",), (kueue.FlavorQuota("any", Resources(vcore=quota)),)),),
            within_cluster_queue=kueue.PreemptionPolicy.LOWER_PRIORITY,
            reclaim_within_cohort=kueue.PreemptionPolicy.ANY,
        )
        for number, quota in enumerate(parameters["nominal"])
    )
    weights = _for_each(parameters["weight"], len(specs))
    leaves = tuple(Queue(spec.name, weight=weight) for spec, weight in zip(specs, weights, strict=True))
    count = len(parameters["queue"])
    sizes = _for_each(parameters["size"], count)
    priorities = _for_each(parameters["priority"], count)
    gangs = tuple(
        Application(
            f"workload{number + 1}",
            specs[queue].name,
            (TaskGroup("main", 1, Resources(vcore=sizes[number])),),
            number,
            priority=priorities[number],
        )
        for number, queue in enumerate(parameters["queue"])
    )
    settings = kueue.KueueSettings(
        (kueue.ResourceFlavor("any"),),
        (kueue.QueueSpec("root.all"), *specs),
        fair_sharing=_STRATEGIES[parameters["strategy"]],
    )
    queues = QueueTree(Queue("root", children=(Queue("root.all", children=leaves),)))
    return Cluster((), queues, gangs, settings=Settings(kueue=settings))


def _for_each(value: int | list[int], count: int) -> list[int]:
    return [value] * count if isinstance(value, int) else value


class KueueDriver:
    """The spec creates the workloads, and the reference proposes each cycle."""

    parameters = ("nominal", "weight", "queue", "size", "priority", "strategy")
    inputs = ("create",)

    def __init__(self, machine: Machine) -> None:
        actions = {action.name for action in machine.actions}
        self.unobserved = actions & {"take_own_target", "take_fair_target", "targets_are_enough", "fill_back"}
        cluster = _cluster_of(machine.parameters)
        state = State(cluster)
        self._admission = Admission(state, ())
        self._workloads = {app.name: state.track(state.flavors.workload(app)) for app in cluster.applications}

    def _heads(self) -> list[WorkloadState]:
        return [self._admission._head(queue) for queue, line in self._admission.lines.items() if line]

    def events(self) -> list[Report]:
        """Return a cycle if a workload waits."""
        return [("cycle",)] if self._heads() else []

    def urgent(self) -> tuple[str, ...]:
        """Without a head, the spec must have nothing to serve either."""
        return () if self._heads() else ("admit", "start_preemption")

    def perform(self, action: str, name: str = "") -> list[Report]:
        """Create a workload or run a cycle, and return the steps of the spec."""
        admission = self._admission
        if action == "create":
            admission._enqueue(self._workloads[name])
            self._retry()
            return []
        nominations = {head: admission._nomination(head) for head in self._heads()}
        fitting = {head: found for head, found in nominations.items() if found.is_viable and not found.victims}
        head = next(admission._in_order(fitting or nominations))
        admission._cycle([head])
        admission.evictions.counts.clear()  # the reference would cut a loop of preemptions short
        steps: list[Report]
        if head.admission:
            steps = [("admit", head.name)]
        elif victims := admission._victims():
            admission._release(victims)
            steps = [("start_preemption", head.name), ("preempt", head.name)]
        else:
            return [("start_preemption", head.name), ("give_up", head.name)]
        self._retry()
        return steps

    def _retry(self) -> None:
        while self._admission._set_aside:
            for workload in self._admission._set_aside.popitem()[1]:
                self._admission._enqueue(workload)

    def observed(self) -> dict[str, bool]:
        """Return which workloads are admitted, and which are set aside."""
        aside = {workload.name for line in self._admission._set_aside.values() for workload in line}
        cells = {f"admitted[{name}]": bool(workload.admission) for name, workload in self._workloads.items()}
        return cells | {f"inadmissible[{name}]": name in aside for name in self._workloads}

"""Which running pods a plan may evict, and what that costs."""

from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import replace

from gangproof.analysis.losses import losses, uncertain_losses
from gangproof.systems.moves.results import PlanHarm
from reference.cluster import DisruptionBudget, RunningPod
from reference.cluster.budgets import guarding_budgets
from reference.cluster.edits import own_foreign_pods
from reference.cluster.harm import (
    Harm,
    harm_by_pod,
    has_empty_dir,
    has_unknown_owner,
    interrupts_gang,
    is_critical,
    loses_progress,
    reaction_to_move,
    ready_replicas,
)
from reference.cluster.loss_rules import PodLoss
from reference.cluster.node import CORDON
from reference.cluster.spreading import SelectorIndex
from reference.dynamics import Model
from reference.errors import series


class BoundPods:
    """The bound pods of a snapshot. Those ``of_other_schedulers`` are not placed by the model's scheduler."""

    def __init__(self, model: Model) -> None:
        self._model = model
        cluster = model.cluster
        self.by_name = {pod.name: pod for pod in (*cluster.running, *cluster.foreign)}
        self.harms = harm_by_pod(cluster)
        self.ready_replicas = ready_replicas(self.by_name.values())
        self._gang_sizes = Counter(pod.application for pod in cluster.running)
        self.of_other_schedulers = {pod.name for pod in cluster.foreign}
        self.of_other_schedulers -= {pod.name for pod in own_foreign_pods(cluster)}
        self.gangs = cluster.gangs()
        self._selectors = SelectorIndex(budget.selector for budget in cluster.disruption_budgets)
        self._budgets: dict[object, list[DisruptionBudget]] = {}
        for budget in cluster.disruption_budgets:
            self._budgets.setdefault(budget.selector, []).append(budget)
        marks = ((pod, pod.origin.protection) for pod in self.by_name.values() if pod.origin)
        self._protected = {self.work_of(pod): mark for pod, mark in marks if mark}
        self._irreplaceable = {self.work_of(pod): pod for pod in self.by_name.values() if pod.refusal}
        workloads = cluster.settings.kueue.workloads if cluster.settings.kueue else ()
        self._assigned = {work.name for work in workloads if any(pod_set.domains for pod_set in work.admission)}

    def work_of(self, pod: RunningPod) -> str:
        """Return the name of the pod's gang, or else of its owner, or else its own."""
        if pod.application in self.gangs:
            return pod.application
        return f"{pod.namespace}/{pod.origin.name}" if pod.origin and pod.origin.name else pod.name

    def budgets_of(self, pod: RunningPod) -> list[DisruptionBudget]:
        """Return the budgets that an eviction of the pod counts against."""
        if not self._budgets:
            return []
        labels = pod.neighbours.label_map
        selecting = (budget for selector in self._selectors.matching(labels) for budget in self._budgets[selector])
        return guarding_budgets(selecting, pod.name, labels, is_terminating=pod.is_terminating)

    def restarts_others(self, pod: RunningPod) -> bool:
        """Return whether its controller deletes other pods when it is evicted, and creates them again."""
        return reaction_to_move(pod, self.gangs) in (PodLoss.RESTART, PodLoss.RESTART_GROUP)

    def why_it_stays(self, pod: RunningPod) -> str:
        """Return why no plan evicts a pod that the solver could move, or the empty string."""
        budgets = self.budgets_of(pod)
        if pod.name not in self.by_name or pod.is_placeholder:
            return f"{pod.application} gets its nodes first, so ask again when it runs"
        if pod.origin and pod.origin.protection:
            return f"{pod.name} is marked {pod.origin.protection}"
        refused = self._irreplaceable.get(self.work_of(pod), pod) if self.restarts_others(pod) else pod
        if refused.refusal:
            return f"{refused.name} would not be created again, because {refused.refusal}"
        affects_peers = self._interrupts_gang(pod) or self.harms[pod.name] is Harm.ENDS_WORK
        if affects_peers and (mark := self._protected.get(self.work_of(pod))):
            return f"another pod of {self.work_of(pod)} is marked {mark}"
        if len(budgets) > 1:
            names = series([budget.name for budget in budgets])
            return f"{pod.name} cannot be evicted, because it has several disruption budgets, {names}"
        if budgets and budgets[0].allowed <= 0:
            return f"the disruption budget {budgets[0].name} allows no eviction"
        if pod.origin and pod.origin.obstacle:
            return f"{pod.name} must stay, because {pod.origin.obstacle}"
        if pod.application in self._assigned:
            return f"Kueue has assigned {pod.application} to its nodes"
        if any(toleration.tolerates(CORDON) for toleration in pod.constraints.tolerations):
            return f"{pod.name} tolerates a cordon, so it can return to its node"
        return ""

    def harm_of(self, pods: Sequence[RunningPod]) -> PlanHarm:
        """A Job that survives the loss of each of the pods may not survive that of all."""
        lost = losses(self._model, {pod.name for pod in pods}, is_drain=True).lost
        racing = uncertain_losses(self._model, lost)
        counts = Counter(map(self.work_of, pods))
        found: dict[str, set[str]] = {}
        for pod in pods:
            work = self.work_of(pod)
            names = {pod.application, pod.name}
            reaction = reaction_to_move(pod, self.gangs, counts[work])
            if names & racing or reaction is PodLoss.UNKNOWN:
                effect = "may_end"
            elif names.intersection(lost) or reaction is PodLoss.ABORT or self.harms[pod.name] is Harm.ENDS_WORK:
                effect = "ends"
            elif self._interrupts_gang(pod) or reaction in (PodLoss.RESTART, PodLoss.RESTART_GROUP):
                effect = "interrupts"
            elif has_unknown_owner(pod, self.gangs):
                effect = "unknown_owners"
            elif loses_progress(pod):
                effect = "loses_progress"
            else:
                continue
            found.setdefault(effect, set()).add(work)
        harm = PlanHarm(**{effect: tuple(sorted(works)) for effect, works in found.items()})
        return self.with_side_effects(harm, [[pod] for pod in pods])

    def with_side_effects(self, harm: PlanHarm, batches: Sequence[Sequence[RunningPod]]) -> PlanHarm:
        """Add what it costs that the pods of each batch are down together. Work that ends is named only for that."""
        batches = [[pod for pod in batch if self.work_of(pod) not in harm.ends] for batch in batches]

        def works_with(test: Callable[[RunningPod], bool]) -> tuple[str, ...]:
            return tuple(sorted({self.work_of(pod) for batch in batches for pod in batch if test(pod)}))

        down = (pair for batch in batches for pair in ready_replicas(batch).items())
        outages = {service.name for service, count in down if count >= self.ready_replicas[service] > 0}
        return replace(
            harm,
            outages=tuple(sorted(outages)),
            critical=works_with(is_critical),
            loses_local_data=works_with(has_empty_dir),
        )

    def _interrupts_gang(self, pod: RunningPod) -> bool:
        return interrupts_gang(pod, self.gangs, self._gang_sizes)

    def beyond_retries(self, pods: Sequence[RunningPod]) -> set[str]:
        """Return the pods to keep in place, so that no Job loses more of ``pods`` than it has retries for."""
        counts = Counter[str]()
        tolerated = set[str]()
        failing = set[str]()
        for pod in pods:
            work = self.work_of(pod)
            counts[work] += 1
            if reaction_to_move(pod, self.gangs, counts[work]) is reaction_to_move(pod, self.gangs):
                tolerated.add(pod.name)
            else:
                failing.add(work)
        return {name for name, pod in self.by_name.items() if failing and self.work_of(pod) in failing} - tolerated

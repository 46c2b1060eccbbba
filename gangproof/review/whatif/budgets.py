"""Finds the PodDisruptionBudgets that refuse or delay a drain. The rest of the answer assumes that it completes."""

from collections import Counter
from collections.abc import Collection
from dataclasses import dataclass

from gangproof.analysis.editing.source import Source
from reference.cluster.budgets import guarding_budgets
from reference.cluster.neighbours import NAMESPACE


@dataclass(frozen=True, slots=True)
class DrainBudgets:
    """``refusing`` allow no eviction of some pod. ``delaying`` allow the next one only once a replacement is ready."""

    refusing: tuple[str, ...] = ()
    delaying: tuple[str, ...] = ()


def drain_budgets(source: Source, nodes: Collection[str]) -> DrainBudgets:
    """Apply the rules of the Eviction API to the pods that ``kubectl drain`` evicts from the nodes."""
    budgets = source.cluster.disruption_budgets
    evictions = Counter[str]()
    refusing = set[str]()
    if budgets:
        for pod in source.collection.derived.pods:
            if pod.is_bound and pod.node in nodes and pod.full_name not in source.daemons:
                labels = {**pod.labels.raw, NAMESPACE: pod.namespace}
                own = guarding_budgets(budgets, pod.full_name, labels, is_terminating=pod.is_terminating)
                evictions.update(budget.name for budget in own)
                # The API evicts no pod that has two budgets, whatever they allow.
                refusing.update(budget.name for budget in own if not budget.allowed or len(own) > 1)
    delaying = {budget.name for budget in budgets if evictions[budget.name] > budget.allowed}
    return DrainBudgets(tuple(sorted(refusing)), tuple(sorted(delaying - refusing)))

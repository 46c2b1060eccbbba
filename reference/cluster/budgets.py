"""PodDisruptionBudgets, and the pods that they cover. Preemption and the Eviction API have different rules."""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace

from reference.cluster.neighbours import NAMESPACE, Selector, has_no_labels, matches_all


@dataclass(frozen=True, slots=True)
class DisruptionBudget:
    """A PodDisruptionBudget: ``allowed`` of the pods that ``selector`` matches may be evicted."""

    name: str
    selector: Selector
    allowed: int
    disrupted: frozenset[str] = field(default=frozenset(), kw_only=True)
    """The pods in ``status.disruptedPods``, which ``allowed`` already accounts for."""
    unstarted: frozenset[str] = field(default=frozenset(), kw_only=True)
    """Its bound pods in the phase Pending, for which the Eviction API looks at no budget."""
    unguarded: frozenset[str] = field(default=frozenset(), kw_only=True)
    """Its pods that are not ready, if its ``unhealthyPodEvictionPolicy`` and its status let them be evicted."""

    @property
    def affects_preemption(self) -> bool:
        """False for ``selector: {}``, which selects the whole namespace only for the Eviction API."""
        return [requirement.key for requirement in self.selector] != [NAMESPACE]

    def selects(self, labels: Mapping[str, str]) -> bool:
        """Return whether the selector matches a pod's labels, which include its namespace."""
        return matches_all(self.selector, labels)

    def counts_victim(self, pod: str, labels: Mapping[str, str]) -> bool:
        """Return whether kube-scheduler 1.37 and Volcano charge the preemption of a pod to this budget."""
        is_covered = self.selects(labels) and self.affects_preemption and not has_no_labels(labels)
        return is_covered and pod not in self.disrupted

    def for_scheduler(self, name_of: Callable[[str], str]) -> DisruptionBudget:
        """Return the budget for a scheduler that has its own names for bound pods."""
        return replace(self, disrupted=frozenset(map(name_of, self.disrupted)))


def guarding_budgets(
    budgets: Iterable[DisruptionBudget], pod: str, labels: Mapping[str, str], *, is_terminating: bool
) -> list[DisruptionBudget]:
    """Return the budgets that stand between the Eviction API and a bound pod.

    With one, the eviction takes one of the disruptions that it allows. With several, the eviction is always refused.
    """
    if is_terminating:
        return []
    found = [budget for budget in budgets if budget.selects(labels) and pod not in budget.unstarted]
    return [] if len(found) == 1 and pod in found[0].unguarded else found

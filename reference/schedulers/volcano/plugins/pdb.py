"""pdb: spare the tasks whose eviction would violate a PodDisruptionBudget.

As upstream, each node's candidates are checked against the whole budget, and other tiers can still choose them.
"""

from collections.abc import Sequence

from reference.cluster.neighbours import has_no_labels
from reference.schedulers.volcano.api import Task
from reference.schedulers.volcano.plugins.plugin import Plugin


class Pdb(Plugin):
    """Filters the victims of preempt and reclaim."""

    def preemptable(self, preemptor: Task, candidates: Sequence[Task]) -> list[Task] | None:
        labels = {task.name: task.spec.neighbours.label_map for task in candidates}
        # Upstream skips a pod without labels instead of accepting it, even if there is no budget.
        spared = {name for name, own in labels.items() if has_no_labels(own)}
        for budget in self.session.configuration.disruption_budgets:
            covered = [name for name, own in labels.items() if budget.counts_victim(name, own)]
            spared.update(covered[max(budget.allowed, 0) :])
        return [task for task in candidates if task.name not in spared]

    def reclaimable(self, reclaimer: Task, candidates: Sequence[Task]) -> list[Task] | None:
        return self.preemptable(reclaimer, candidates)

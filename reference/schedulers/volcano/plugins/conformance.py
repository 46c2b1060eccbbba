"""conformance: never evict critical pods."""

from collections.abc import Sequence
from typing import Final

from reference.schedulers.volcano.api import Task
from reference.schedulers.volcano.plugins.plugin import Plugin

SYSTEM_NAMESPACE: Final = "kube-system"


class Conformance(Plugin):
    """Spares pods with a system priority class, and those in kube-system."""

    def preemptable(self, preemptor: Task, candidates: Sequence[Task]) -> list[Task] | None:
        return [t for t in candidates if not t.spec.critical and t.job.namespace != SYSTEM_NAMESPACE]

    def reclaimable(self, reclaimer: Task, candidates: Sequence[Task]) -> list[Task] | None:
        return self.preemptable(reclaimer, candidates)

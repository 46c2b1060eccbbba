"""Tie-breaking for objects that all plugins rank equally."""

from __future__ import annotations

from reference.framework.choices import Choices
from reference.framework.ties import NodeChoices
from reference.schedulers.volcano.api import Job, Task
from reference.schedulers.volcano.plugins.plugin import Key


class Ties:
    """Oldest first, then by name. Upstream compares creation times and then UIDs, and picks nodes at random."""

    choices: Choices | None = None
    """If set, these decide the order in which an eviction visits nodes and their pods."""
    nodes: NodeChoices | None = None
    """If set, these choose among the best nodes and HyperNodes."""

    def job(self, job: Job) -> Key:
        return (job.number, job.name)

    def task(self, task: Task) -> Key:
        return (task.spec.order, task.number, task.name)

    def queue(self, queue: str) -> Key:
        return (queue,)

    def namespace(self, namespace: str) -> Key:
        return (namespace,)

    def node(self, task: Task, node: str) -> Key:
        """allocate uses this only without the ``index``, which goes by name."""
        return (node,)

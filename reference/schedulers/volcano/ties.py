"""Tie-breaking for objects that all plugins rank equally."""

import itertools
from collections import deque
from collections.abc import Callable, Hashable, Iterable, Iterator
from typing import Final

from reference.framework.choices import Choices
from reference.framework.ties import NodeChoices
from reference.schedulers.volcano.api import Job, Task
from reference.schedulers.volcano.plugins.plugin import Key

NOT_CREATED: Final = 2**63
"""The creation time of a pod that does not exist yet."""


class Ties:
    """Oldest first, then by name. Upstream compares creation times and then UIDs, and picks nodes at random."""

    choices: Choices | None = None
    """If set, these decide the order of new pods, and that in which an eviction visits nodes and their pods."""
    nodes: NodeChoices | None = None
    """If set, these choose among the best nodes and HyperNodes."""

    def job(self, job: Job) -> Key:
        return (job.number, job.name)

    def task(self, task: Task) -> Key:
        return (task.spec.order, task.number, task.name)

    def with_drawn_uids(self, job: Job, tasks: Iterable[Task], rank: Callable[[Task], Key]) -> Iterator[Task]:
        """Yield sorted tasks. New pods with the same ``rank`` and index go by their random UIDs."""
        has_spare_pods = job.spec.min_available < len(job.tasks)  # those can take the room of another role's minimum
        for (_, order), tied in itertools.groupby(tasks, lambda task: (rank(task), task.spec.order)):
            if self.choices is None or NOT_CREATED not in order:
                yield from tied
                continue
            shapes: dict[Hashable, deque[tuple[int, Task]]] = {}
            for position, task in enumerate(tied):
                rules = task.spec.neighbours.has_required_rules and task.spec.neighbours
                shape = task.spec.resreq, task.spec.constraints, rules, has_spare_pods and task.spec.role
                shapes.setdefault(shape, deque()).append((position, task))
            while left := sorted(filter(None, shapes.values()), key=lambda own: own[0][0]):
                question = ("UIDs", *(own[0][1].name for own in left))
                yield self.choices.break_tie(left, question, may_last=True).popleft()[1]

    def queue(self, queue: str) -> Key:
        return (queue,)

    def namespace(self, namespace: str) -> Key:
        return (namespace,)

    def node(self, task: Task, node: str) -> Key:
        """allocate uses this only without the ``index``, which goes by name."""
        return (node,)

"""The order in which a session takes queues, namespaces, jobs, tasks and victims.

Upstream asks one plugin after another to compare two jobs, until one of them has a preference. Sorting by a tuple with
one part for each plugin gives the same order. With the plugins priority and drf, for example, a job's key is its
priority, then its dominant share, and then what ``Ties`` adds to separate equal jobs. The smallest key goes first.
"""

from collections.abc import Mapping, Sequence

from reference.schedulers.volcano.api import Job, Queue, Task
from reference.schedulers.volcano.options import Point
from reference.schedulers.volcano.plugins.drf import Drf
from reference.schedulers.volcano.plugins.plugin import Key
from reference.schedulers.volcano.tiers import Tiers
from reference.schedulers.volcano.ties import Ties


class Orders:
    """The sort keys of one session."""

    def __init__(self, tiers: Tiers, queues: Mapping[str, Queue], ties: Ties) -> None:
        self._queues = queues
        self._ties = ties
        self._job_order = tiers.at(Point.JOB_ORDER)
        self._task_order = tiers.at(Point.TASK_ORDER)
        self._queue_order = tiers.at(Point.QUEUE_ORDER)
        self._namespace_order = tiers.at(Point.NAMESPACE_ORDER)
        self._victim_order = tiers.overriding("victim_queue_order")
        self._queue_keys: dict[str, Key] = {}
        self.are_queues_coupled = any(isinstance(plugin, Drf) and plugin.hierarchy for plugin in self._queue_order)
        """Whether a task changes the sort keys of other queues than its own."""

    def forget_keys_for(self, task: Task) -> None:
        """Drop the cached keys that change when ``task`` takes or frees resources."""
        if self.are_queues_coupled:
            self._queue_keys.clear()
        else:
            self._queue_keys.pop(task.job.queue, None)

    def job_key(self, job: Job) -> Key:
        return (*[plugin.job_order(job) for plugin in self._job_order], *self._ties.job(job))

    def task_key(self, task: Task) -> Key:
        return (*self.task_rank(task), *self._ties.task(task))

    def task_rank(self, task: Task) -> Key:
        """Return the part of a task's sort key that the plugins decide."""
        return tuple([plugin.task_order(task) for plugin in self._task_order])

    def queue_key(self, name: str) -> Key:
        if name not in self._queue_keys:
            queue = self._queues[name]
            self._queue_keys[name] = (*[plugin.queue_order(queue) for plugin in self._queue_order], queue.created)
        return (*self._queue_keys[name], *self._ties.queue(name))

    def namespace_key(self, namespace: str, queue: str | None) -> Key:
        """Return a namespace's sort key within ``queue``, or across all queues for None."""
        by_plugins = [plugin.namespace_order(namespace, queue) for plugin in self._namespace_order]
        return (*by_plugins, *self._ties.namespace(namespace))

    def victims_in_order(self, victims: Sequence[Task], preemptor: Task) -> list[Task]:
        """Sort victims: queues by the plugins or else in reverse order, then jobs and tasks in reverse order."""
        if len(victims) < 2:
            return list(victims)
        own_queue = self._queues[preemptor.job.queue]

        def victim_queue_key(name: str) -> list[Key]:
            return [plugin.victim_queue_order(self._queues[name], own_queue) or () for plugin in self._victim_order]

        def victim_key(task: Task) -> tuple[list[Key], Key]:
            return [plugin.job_order(task.job) for plugin in self._job_order], self.task_key(task)

        by_queue: dict[str, list[Task]] = {}
        for task in victims:
            by_queue.setdefault(task.job.queue, []).append(task)
        queues = sorted(by_queue, key=self.queue_key, reverse=True)
        queues.sort(key=victim_queue_key)
        for tasks in by_queue.values():
            if len(tasks) > 1:
                tasks.sort(key=victim_key, reverse=True)
        return [task for queue in queues for task in by_queue[queue]]

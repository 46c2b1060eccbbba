"""The changes that one session of Volcano makes to tasks, first tentatively and then for good.

A gang must get all its nodes or none, so an action first tries a change. ``place`` gives a task a node, and
``set_evicted`` takes the room of a victim away. Both can be undone, until ``carry_out`` makes them final. For example,
a gang of three gets two tasks placed and finds no node for the third. The action calls ``unplace`` twice, and the next
job sees the cluster as it was. A `Statement` (statement.py) keeps the list of what to undo or to carry out.

A *task* is a pod of a job. Its status says how far it has come:

    PENDING -> ALLOCATED -> BINDING -> RUNNING    by ``place``, ``carry_out`` and ``start_bound_tasks``
    PENDING -> PIPELINED -> PENDING               by ``place`` and ``undo_tentative``
    RUNNING -> RELEASING                          by ``set_evicted``

A *releasing* task has been evicted, but holds its room until it has ended. A task that needs such room cannot be bound
yet. It is *pipelined*: the room is kept for it, but only until the end of this session.
"""

from collections.abc import Sequence

from reference.schedulers.volcano.api import Job, Task, TaskStatus
from reference.schedulers.volcano.node_table import NodeTable
from reference.schedulers.volcano.nodes import NodeInfo
from reference.schedulers.volcano.orders import Orders
from reference.schedulers.volcano.plugins import Plugin
from reference.schedulers.volcano.statement import Operation, SessionStepKind


class Decisions:
    """What the actions of a session have done so far. The dictionaries are by the name of the task.

    Each change also reaches those who depend on it: the ``nodes``, the ``counting`` plugins, which sum up what queues
    and jobs use, and ``orders``, which sorts queues by those sums. The next bind of each of ``failing_binds`` fails.
    """

    def __init__(self, nodes: NodeTable, counting: Sequence[Plugin], orders: Orders, failing_binds: set[str]) -> None:
        self._nodes = nodes
        self._counting = counting
        self._orders = orders
        self._failing_binds = failing_binds
        self.unbound: dict[str, Task] = {}
        """The tasks that are allocated or pipelined, and not bound."""
        self.bound: list[Task] = []
        self.evicted: list[Task] = []
        self.pipelined: dict[str, Task] = {}
        self.nominations: dict[str, tuple[Task, str]] = {}
        """A task that has evicted others, and their node. It tries that node first in the next session."""
        self.preemptors: dict[str, tuple[str, str]] = {}
        """For a victim, the job that it makes room for, and the action that chose it."""

    # --- tentative changes ---

    def place(self, task: Task, node: NodeInfo, status: TaskStatus) -> None:
        """Put a pending task on a node. ``status`` is ALLOCATED or PIPELINED."""
        task.job.set_status(task, status)
        task.node = node.name
        self._nodes.add_task(task)
        self.unbound[task.name] = task
        self._count(task)

    def unplace(self, task: Task) -> None:
        """Undo ``place``."""
        self._nodes.remove_task(task)
        task.job.set_status(task, TaskStatus.PENDING)
        del self.unbound[task.name]
        self._discount(task)
        task.node = ""

    def set_evicted(self, task: Task, is_evicted: bool) -> None:
        """Evict a running task, or undo its eviction. It stays on its node, but no longer counts for its queue."""
        self._nodes.remove_task(task)
        task.job.set_status(task, TaskStatus.RELEASING if is_evicted else TaskStatus.RUNNING)
        self._nodes.add_task(task, is_victim=is_evicted)
        if is_evicted:
            self._discount(task)
        else:
            self._count(task)

    def _count(self, task: Task) -> None:
        self._orders.forget_keys_for(task)
        for plugin in self._counting:
            plugin.allocated(task)

    def _discount(self, task: Task) -> None:
        self._orders.forget_keys_for(task)
        for plugin in self._counting:
            plugin.deallocated(task)

    # --- final changes ---

    def bind_fails(self, operation: Operation) -> bool:
        """Return whether the operation allocates a task whose bind is set to fail. It fails only once."""
        name = operation.task.name
        if operation.kind is not SessionStepKind.ALLOCATE or name not in self._failing_binds:
            return False
        self._failing_binds.discard(name)
        return True

    def carry_out(self, kind: SessionStepKind, task: Task) -> None:
        """Make one tentative change final. ``kind`` is ALLOCATE, which binds the task, EVICT or PIPELINE."""
        if kind is SessionStepKind.ALLOCATE:
            task.job.set_status(task, TaskStatus.BINDING)
            del self.unbound[task.name]
            self.bound.append(task)
        elif kind is SessionStepKind.EVICT:
            self.evicted.append(task)
        else:
            self.pipelined[task.name] = task

    def dispatch(self, job: Job) -> None:
        """Bind all allocated tasks of a job."""
        for task in list(job.in_status(TaskStatus.ALLOCATED)):
            self.carry_out(SessionStepKind.ALLOCATE, task)

    # --- the end of the session ---

    def undo_tentative(self) -> None:
        """Make every task pending again that has a node and is not bound. That includes the pipelined ones."""
        for task in list(self.unbound.values()):
            self.unplace(task)

    def let_victims_terminate(self) -> None:
        """Count the victims as ordinary terminating pods. Only this session has scored nodes without them."""
        for task in self.evicted:
            task.was_evicted = True
            self._nodes.remove_task(task)
            self._nodes.add_task(task, is_victim=False)

    def publish_nominations(self) -> None:
        """Write the ``nominations`` into their tasks, where the next session finds them."""
        for task, node in self.nominations.values():
            task.nominated = node

    def start_bound_tasks(self) -> None:
        """Let the bound tasks run. They need no nominated node any more."""
        for task in self.bound:
            task.job.set_status(task, TaskStatus.RUNNING)
            task.nominated = ""

"""The shim's tasks and applications.

Source: apache/yunikorn-k8shim at 23b6b47f, pkg/cache/task.go and application.go.
"""

from dataclasses import dataclass, field

from reference.cluster import ANYWHERE, Constraints, GangStyle, Resources, TaskGroup, total
from reference.schedulers.yunikorn.current.messages import TerminationType
from reference.schedulers.yunikorn.current.shim.states import (
    SHIM_TRANSITIONS,
    TASK_TRANSITIONS,
    ShimEvent,
    ShimState,
    TaskEvent,
    TaskState,
)


@dataclass(slots=True, eq=False)
class Task:
    """One pod. ``termination`` is the core's reason for releasing it, which the shim repeats in its confirmation."""

    key: str
    application: str
    resources: Resources
    task_group: str = ""
    placeholder: bool = False
    constraints: Constraints = ANYWHERE
    created: int = 0
    state: TaskState = TaskState.NEW
    node: str = ""
    termination: TerminationType = TerminationType.STOPPED_BY_RM

    def handle(self, event: TaskEvent) -> bool:
        """Apply an event. Return False if the table has no such transition."""
        new = TASK_TRANSITIONS.get((self.state, event))
        if new is None:
            return False
        self.state = new
        return True


@dataclass(slots=True, eq=False)
class ShimApplication:
    """An application in the shim. ``late`` has the tasks that ended before the core accepted it."""

    id: str
    queue: str
    task_groups: tuple[TaskGroup, ...] = ()
    style: GangStyle = GangStyle.SOFT
    timeout_ms: int = 0
    user: str = ""
    groups: tuple[str, ...] = ()
    created: int | None = None
    state: ShimState = ShimState.NEW
    log: list[ShimState] = field(default_factory=list)
    tasks: dict[str, Task] = field(default_factory=dict)
    late: list[str] = field(default_factory=list)

    @property
    def placeholder_ask(self) -> Resources:
        """The sum of minMember x minResource over the task groups."""
        return total(group.min_resource * group.min_member for group in self.task_groups)

    def placeholders(self) -> list[Task]:
        """Return the placeholder tasks in creation order, including ended ones."""
        return [task for task in self.tasks.values() if task.placeholder]

    def handle(self, event: ShimEvent) -> ShimState | None:
        """Apply an event and return the previous state, or None if the table has no such transition."""
        old, new = self.state, SHIM_TRANSITIONS.get((self.state, event))
        if new is None:
            return None
        self.state = new
        if new is not old:
            self.log.append(new)
        return old

    def skips_reservation(self) -> bool:
        """Return whether it has no gang, or a real pod had started before a restart."""
        started = any(not task.placeholder and task.state is not TaskState.NEW for task in self.tasks.values())
        return not self.task_groups or started

    def is_reserved(self) -> bool:
        """Return whether every group has minMember bound placeholders."""
        return all(
            sum(t.placeholder and t.task_group == g.name and t.state is TaskState.BOUND for t in self.tasks.values())
            >= g.min_member
            for g in self.task_groups
        )

    def missing_placeholders(self) -> list[TaskGroup]:
        """Return the group of each placeholder that is still to be created. Ended tasks are not recreated."""
        missing: list[TaskGroup] = []
        for group in self.task_groups:
            have = sum(task.placeholder and task.task_group == group.name for task in self.tasks.values())
            missing += [group] * max(group.min_member - have, 0)
        return missing

"""The API server's pods with fault injection, and the placeholder manager.

Source of the manager: apache/yunikorn-k8shim at 23b6b47f, pkg/cache/placeholder_manager.go.
"""

from collections.abc import Callable
from dataclasses import dataclass, field

from reference.schedulers.yunikorn.current.shim.task import ShimApplication, Task


@dataclass(slots=True)
class Pods:
    """The existing pods by key.

    Deleting the keys in ``undeletable`` and binding those in ``unbindable`` fails. Creation fails after
    ``creations_left`` more pods, or never for None.
    """

    there: dict[str, Task] = field(default_factory=dict)
    undeletable: set[str] = field(default_factory=set)
    unbindable: set[str] = field(default_factory=set)
    creations_left: int | None = None

    def create(self, task: Task) -> bool:
        """Create a pod, and return whether that succeeded."""
        if self.creations_left is not None:
            if self.creations_left == 0:
                return False
            self.creations_left -= 1
        self.there[task.key] = task
        return True

    def delete(self, key: str) -> bool:
        """Delete a pod, and return whether that succeeded. A missing pod counts as deleted."""
        if key in self.undeletable:
            return False
        self.there.pop(key, None)
        return True


class PlaceholderManager:
    """Creates and deletes a gang's placeholder pods. One that cannot be deleted is an orphan, and is retried."""

    def __init__(self, pods: Pods, gone: Callable[[str], None]) -> None:
        self.pods = pods
        self.orphans: dict[str, None] = {}
        self._gone = gone

    def create(self, app: ShimApplication, now: int, added: Callable[[Task], object]) -> bool:
        """Create the missing placeholders. Return False at the first failure."""
        for group in app.missing_placeholders():
            number = len(app.placeholders())
            name = f"tg-{app.id}-{group.name}-{number}"
            task = Task(name, app.id, group.min_resource, group.name, True, group.constraints, now)
            if not self.pods.create(task):
                return False
            added(task)
        return True

    def clean_up(self, app: ShimApplication) -> None:
        """Delete all placeholder pods of an application."""
        for task in app.placeholders():
            if task.key in self.pods.there:
                self._delete(task.key)

    def clean_orphans(self) -> None:
        """Retry the failed deletions, as upstream does every five seconds."""
        for key in list(self.orphans):
            self._delete(key)

    def _delete(self, key: str) -> None:
        if self.pods.delete(key):
            self.orphans.pop(key, None)
            self._gone(key)
        else:
            self.orphans[key] = None

"""A node in the scheduler: idle, releasing and pipelined resources (upstream: NodeInfo)."""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from reference.cluster import PODS, InterPodConstraints, Node, RunningPod
from reference.cluster.cards import Cards, short_of_cards
from reference.framework.neighbourhood import Neighbourhood
from reference.framework.node_state import NodeState, short_of
from reference.schedulers.volcano.amounts import Amounts, change
from reference.schedulers.volcano.api import Task, TaskStatus


def as_bound(pod: InterPodConstraints) -> InterPodConstraints:
    """Return a bound pod as other pods see it. Unlike kube-scheduler, Volcano does not score its required affinity."""
    return replace(pod, affinity=()) if pod.affinity else pod


class NodeInfo:
    """A node's resources and tasks.

    Volcano keeps two views. In its own, ``state``, a releasing task holds resources and a pipelined one does not.
    The Kubernetes plugins see pipelined tasks, and do not see those that this session evicted.
    """

    __slots__ = (
        "_amounts", "_around", "_differences", "_future", "_leaving", "allocatable", "idle", "name", "node",
        "pipelined", "releasing", "state", "tasks",
    )  # fmt: skip

    def __init__(self, node: Node, around: Neighbourhood) -> None:
        self._around = around
        around.nodes[node.name] = node
        self.node, self.name = node, node.name
        self.state = NodeState(node)
        self.allocatable, self.idle = self.state.allocatable, self.state.free
        self.releasing: Amounts = {}
        self.pipelined: Amounts = {}
        self.tasks: dict[str, Task] = {}
        self._differences: dict[str, int] = {}
        self._leaving: list[RunningPod] = []
        """The terminating pods of no job."""
        self._amounts = ""
        self._future: Amounts | None = None

    @property
    def amounts(self) -> str:
        """Equal for nodes that no resource filter or score tells apart."""
        if not self.releasing and not self.pipelined:
            return self.state.key
        if not self._amounts:
            cards = [own.free() for own in self.future_cards().values()]
            self._amounts = f"{self.state.key}{self.releasing}{self.pipelined}{self.scored().key}{cards}"
        return self._amounts

    def scored(self) -> NodeState:
        """Return the node as the Kubernetes score plugins see it."""
        state = self.state.copy() if self._differences else self.state
        for name, sign in self._differences.items():
            state.change(self.tasks[name].resreq, sign, name)
        return state

    def add(self, task: Task, *, is_victim: bool = False) -> None:
        """Add a task according to its status. ``is_victim`` says that the open session evicts it."""
        self.tasks[task.name] = task
        if is_victim or task.status is TaskStatus.PIPELINED:
            self._differences[task.name] = -1 if is_victim else 1
        self._change(task, 1, is_victim)

    def add_other(self, pod: RunningPod, *, is_counted: bool) -> None:
        """Add a pod of no job. ``is_counted`` says that ``Node.occupied`` includes it."""
        self._amounts, self._future = "", None
        self._around.change(self.name, as_bound(pod.neighbours), 1, pod.is_terminating)
        if is_counted:
            self.state.itemise(pod.resources)
        else:
            self.state.change(pod.resources, 1, pod.name)
        if pod.is_terminating:
            self._leaving += [] if is_counted else [pod]
            _count(self.releasing, pod.resources, 1)

    def remove(self, task: Task) -> None:
        """Remove a task. It must have the status with which it was added."""
        del self.tasks[task.name]
        self._change(task, -1, self._differences.pop(task.name, 0) < 0)

    def future(self) -> Mapping[str, int]:
        """Return the resources that are idle once releasing tasks are gone and pipelined ones run."""
        if not self.releasing and not self.pipelined:
            return self.idle
        if (future := self._future) is None:
            future = self._future = dict(self.idle)
            change(future, self.releasing)
            change(future, self.pipelined, -1)
            if PODS not in self.idle:
                future.pop(PODS, None)
        return future

    def future_cards(self, victims: Sequence[Task] = ()) -> Mapping[str, Cards]:
        """Return the cards at the time of ``future``, and without ``victims``."""
        if not (self.state.cards and (self.releasing or self.pipelined or victims)):
            return self.state.cards
        gone = (*victims, *(task for task in self.tasks.values() if task.status is TaskStatus.RELEASING))
        requests = {pod.name: pod.resources for pod in self._leaving} | {task.name: task.resreq for task in gone}
        found = {name: own.copy() for name, own in self.state.cards.items()}
        for name, own in found.items():
            for pod, request in requests.items():
                own.remove(request.amount(name), pod)
            for task in self.tasks.values():
                if task.status is TaskStatus.PIPELINED:
                    own.add(task.resreq.amount(name), task.name)
        return found

    def fits(self, resreq: Mapping[str, int]) -> bool:
        """Return whether the request fits now."""
        return self.state.short_of(resreq) is None

    def short_of(self, resreq: Mapping[str, int]) -> str | None:
        """Return the first resource that does not fit in ``future``, or None."""
        short = short_of(resreq, self.future())
        return short_of_cards(resreq, self.future_cards()) if self.state.cards and short is None else short

    def _change(self, task: Task, sign: int, is_victim: bool) -> None:
        status, self._amounts, self._future = task.status, "", None
        if not is_victim:
            is_terminating = status is TaskStatus.RELEASING or task.spec.is_terminating
            self._around.change(self.name, as_bound(task.spec.neighbours), sign, is_terminating)
        if status is TaskStatus.PIPELINED:
            _count(self.pipelined, task.resreq, sign)
            return
        if status is TaskStatus.RELEASING:
            _count(self.releasing, task.resreq, sign)
        self.state.change(task.resreq, sign, task.name)


def _count(amounts: Amounts, by: Mapping[str, int], sign: int) -> None:
    """Like ``change``, but drop zeros, so that equal states compare equal."""
    change(amounts, by, sign)
    for name in by:
        if amounts[name] == 0:
            del amounts[name]

"""A resumable search of the graph of any transition model. It knows nothing about gangs.

It first takes the default at every choice, then allows one deviation, then two, until the graph is complete. A search
that is stopped early has therefore seen the likeliest runs. Any method may be interrupted by an exception from the
model or from its ``limit``, and a later call goes on from there. Models yield their states lazily, because one action
can have more successors than fit in memory.
"""

import heapq
import itertools
from collections.abc import Callable, Generator, Hashable, Iterator, Sequence
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass, field
from typing import Protocol

Limit = Callable[[], AbstractContextManager[None]]
"""Each step runs in a context from this function, which counts the work and raises an exception at its limit."""


class Model[S, A: Hashable](Protocol):
    """A transition relation. In each sequence, the likeliest item comes first."""

    def initial_states(self) -> Iterator[S]:
        """Yield all first states."""

    def actions(self, state: S) -> Sequence[A]:
        """Return all that can happen next."""

    def successors(self, state: S, action: A) -> Iterator[S]:
        """Yield all states that an action can lead to."""

    def key(self, state: S) -> Hashable:
        """Return a value that is equal for states with the same future."""


@dataclass(eq=False, slots=True)
class Node[S, A: Hashable]:
    """A state, the step that first reached it, and the successors that are known so far."""

    state: S
    parent: tuple[Node[S, A], A] | None
    deviations: int
    actions: Sequence[A] | None = None
    edges: dict[A, list[Node[S, A]]] = field(default_factory=dict)

    def path(self) -> tuple[S, list[A]]:
        """Return the initial state and the actions that lead from it to this node."""
        node, actions = self, list[A]()
        while node.parent:
            node, action = node.parent
            actions.append(action)
        return node.state, actions[::-1]


@dataclass(eq=False, slots=True)
class _Task[S, A: Hashable]:
    """Find the successors of an action, or without a node the initial states. ``taken`` of them are known."""

    node: Node[S, A] | None
    position: int = 0
    taken: int = 0
    remaining: Iterator[S] | None = None
    is_followed: bool = False
    """Whether the task of the node's next action has been queued."""


class Search[S, A: Hashable]:
    """The part of a model's graph that has been visited. ``nodes`` are in the order of their discovery."""

    def __init__(self, model: Model[S, A]) -> None:
        self.model = model
        self.nodes: list[Node[S, A]] = []
        self._by_key: dict[Hashable, Node[S, A]] = {}
        self._numbers = itertools.count()
        self._tasks: list[tuple[int, int, _Task[S, A]]] = []
        self._push(0, _Task(None))

    def follow(self, choose: Callable[[S, Sequence[A]], A | None], limit: Limit = nullcontext) -> Generator[Node[S, A]]:
        """Yield the nodes of one run from the first initial state, until ``choose`` returns None or the run repeats."""
        node, seen = self._node(next(self.model.initial_states()), None, 0), set[Node[S, A]]()
        while node not in seen:
            seen.add(node)
            yield node
            if (action := choose(node.state, self._actions(node))) is None:
                return
            if action not in node.edges:
                with limit():
                    state = next(self.model.successors(node.state, action))
                self._reach(node, action, state, node.deviations + (action not in self._actions(node)[:1]))
            node = node.edges[action][0]

    def explore(self, is_relevant: Callable[[S, A], bool], limit: Limit = nullcontext) -> Generator[Node[S, A]]:
        """Yield each new node, until every relevant action of every node has all its successors."""
        skipped = []
        try:
            while self._tasks:
                deviations, _, task = self._tasks[0]
                node = task.node
                if node is not None and task.position >= len(self._actions(node)):
                    heapq.heappop(self._tasks)
                elif node is None or is_relevant(node.state, self._actions(node)[task.position]):
                    known = len(self.nodes)
                    with limit():
                        self._advance(task, deviations)
                    yield from self.nodes[known:]
                else:
                    skipped.append(heapq.heappop(self._tasks))
                    self._push_next_action(task, deviations)
        finally:
            for entry in skipped:
                heapq.heappush(self._tasks, entry)

    def reaching(self, targets: Sequence[Node[S, A]]) -> set[Node[S, A]]:
        """Return the nodes from which the known edges lead to one of the targets."""
        before: dict[Node[S, A], list[Node[S, A]]] = {}
        for node in self.nodes:
            for after in itertools.chain.from_iterable(node.edges.values()):
                before.setdefault(after, []).append(node)
        found, todo = set(targets), list(targets)
        while todo:
            new = set(before.get(todo.pop(), ())) - found
            found |= new
            todo += new
        return found

    def _advance(self, task: _Task[S, A], deviations: int) -> None:
        """Find one more state for the first task. It leaves the queue only after that, in case of an exception."""
        node, states, task.remaining = task.node, task.remaining, None
        action = None if node is None else self._actions(node)[task.position]
        if states is None:
            model = self.model
            every = model.initial_states() if node is None or action is None else model.successors(node.state, action)
            states = itertools.islice(every, task.taken, None)
        state = next(states, None)
        heapq.heappop(self._tasks)
        self._push_next_action(task, deviations)
        if state is not None:
            task.taken, task.remaining = task.taken + 1, states
            self._push(deviations + (task.taken == 1), task)
            if node is None or action is None:
                self._node(state, None, deviations)
            else:
                self._reach(node, action, state, deviations)

    def _push_next_action(self, task: _Task[S, A], deviations: int) -> None:
        """The actions of a node join the queue one by one, because a large state has thousands."""
        if task.node is not None and not task.is_followed:
            task.is_followed = True
            self._push(deviations + (task.position == 0), _Task(task.node, task.position + 1))

    def _push(self, deviations: int, task: _Task[S, A]) -> None:
        """A default step goes before all that is waiting, so that each run is followed to its end."""
        number = next(self._numbers)
        is_default = task.position == task.taken == 0
        heapq.heappush(self._tasks, (deviations, -number if is_default else number, task))

    def _actions(self, node: Node[S, A]) -> Sequence[A]:
        if node.actions is None:
            node.actions = self.model.actions(node.state)
        return node.actions

    def _reach(self, node: Node[S, A], action: A, state: S, deviations: int) -> None:
        after, known = self._node(state, (node, action), deviations), node.edges.setdefault(action, [])
        if after not in known:
            known.append(after)

    def _node(self, state: S, parent: tuple[Node[S, A], A] | None, deviations: int) -> Node[S, A]:
        if (node := self._by_key.get(key := self.model.key(state))) is None:
            node = self._by_key[key] = Node(state, parent, deviations)
            self.nodes.append(node)
            self._push(deviations, _Task(node))
        return node

"""Tests Volcano's preempt and reclaim actions against the spec `volcano_reclaim`."""

import itertools
from collections import Counter

from session import PROGRAM, bindings, member, pod_group, priority_class, queue, run_session

from reference.cluster import Node, Resources
from reference.external.real import objects

_UNIT = 6000
"""Milli-cores, so that two or three queues deserve whole numbers."""
_STAGES = ("start_allocate", "start_reclaim", "close_session")
_TURNS = ("enqueue", "pop_job", "allocate", "pipeline", "evict", "commit", "discard")
_PREEMPTION = ("start_preempt", "preempt", "pipeline_alone")


class Driver:
    """A session's steps are unobserved. Some whole session of the spec must bind and evict the same pods."""

    inputs = ("open_session", "submit", "finish", "finish_early", "terminated")

    def __init__(
        self,
        queues: int,
        jobs: int,
        size: int,
        minimum: int,
        nodes: int,
        room: int,
        width: int | list[int],
        gang: bool,
        preempt: bool,
        program: str = PROGRAM,
    ) -> None:
        self.unobserved = self.urgent = (*_STAGES, *_TURNS, *(_PREEMPTION if preempt else ()))
        self._program = program
        self._actions = ["allocate", "preempt", "reclaim"] if preempt else ["allocate", "reclaim"]
        self._plugins = [
            "priority",
            {"name": "gang", "enabledPreemptable": gang, "enabledReclaimable": gang},
            "capacity",
        ]
        self._size = size
        self._minimum = minimum
        self._nodes = [Node(f"node{number + 1}", Resources(vcore=room * _UNIT)) for number in range(nodes)]
        widths = [width] * queues if isinstance(width, int) else width
        self._requests = {f"queue{number + 1}": Resources(vcore=units * _UNIT) for number, units in enumerate(widths)}
        self._deserved = objects.quantities(Resources(vcore=nodes * room * _UNIT // queues))
        self._priorities = {f"job{rank + 1}": rank if preempt else 0 for rank in range(jobs)}
        self._jobs: list[tuple[str, str]] = []
        self._bound: dict[str, str] = {}
        self._releasing: set[str] = set()

    def perform(self, action: str, *arguments: str) -> None:
        """Each input is a method."""
        getattr(self, action)(*arguments)

    def submit(self, queue: str, job: str) -> None:
        self._jobs.append((queue, job))

    def finish(self, queue: str, job: str) -> None:
        self._jobs.remove((queue, job))

    finish_early = finish

    def terminated(self, queue: str, job: str, node: str) -> None:
        pod = next(pod for pod in self._pods_of(queue, job) if pod in self._releasing and self._bound[pod] == node)
        self._releasing.remove(pod)
        del self._bound[pod]

    def open_session(self) -> None:
        groups = []
        pods = []
        for name, job in self._jobs:
            groups.append(pod_group(f"{name}.{job}", name, self._minimum, priority=self._priorities[job]))
            pods += [member(self._pod(pod, name, job), groups[-1]) for pod in self._pods_of(name, job)]
        steps = run_session(
            self._program,
            self._actions,
            self._plugins,
            nodes=[objects.node(node) for node in self._nodes],
            queues=[queue(name, deserved=self._deserved) for name in self._requests],
            priorityClasses=[priority_class(priority) for priority in self._priorities.values()],
            groups=groups,
            pods=pods,
        )
        self._bound |= bindings(steps)
        self._releasing |= {step.pod for step in steps if step.kind == "evict"}

    def observed(self) -> dict[str, object]:
        """Return the running and the evicted pods of each job on each node."""
        cells: dict[str, object] = {"stage": "CLOSED"}
        for (name, job), node in itertools.product(self._jobs, self._nodes):
            here = (pod for pod in self._pods_of(name, job) if self._bound.get(pod) == node.name)
            counts = Counter("releasing" if pod in self._releasing else "running" for pod in here)
            cells |= {f"{status}[{name}, {job}, {node.name}]": counts[status] for status in ("running", "releasing")}
        return cells

    def _pods_of(self, queue: str, job: str) -> list[str]:
        return [f"{queue}.{job}-{index}" for index in range(self._size)]

    def _pod(self, name: str, queue: str, job: str) -> objects.Object:
        pod = objects.pod(name, self._requests[queue], node=self._bound.get(name, ""), priority=self._priorities[job])
        if name in self._releasing:
            pod["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"
        return pod

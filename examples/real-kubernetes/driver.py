"""Tests kube-scheduler against the spec `kubernetes`. After each input, it runs until its pods have settled."""

import itertools
import random

from kube import CONFIGURATION, PROGRAM, longest_backoff, member, pod_group

from reference.cluster import Node, Resources
from reference.external.real import objects
from reference.external.real.program import ask, require_defaults

_QUEUE = ("pre_enqueue", "backoff_expires", "pop")
_CYCLE = ("place_pod", "fail_pod", "decide_success", "decide_unschedulable", "post_filter", "preempt")
_RESULTS = ("bind", "bind_fails", "victims_leave")
_CONDITIONS = {"Scheduled": "SCHEDULED", "Unschedulable": "UNSCHEDULABLE", "SchedulerError": "SCHEDULER_ERROR"}


class Driver:
    """The scheduler's steps are unobserved. Some run of the spec must end in its state, with none of them left."""

    inputs = ("create_pod_group", "create_pod", "finish")
    unobserved = urgent = (*_QUEUE, *_CYCLE, *_RESULTS)

    def __init__(
        self,
        groups: int,
        pods: int,
        min_count: int,
        nodes: int,
        capacity: int,
        failures: int,
        ranked: bool,
        program: str = PROGRAM,
        **others: object,
    ) -> None:
        require_defaults(others, memory=0, requests=0, cycle="pod_group")
        self._program = program
        self._pods = pods
        self._min_count = min_count
        self._most_failures = failures
        self._ordered_failures = 0
        self._numbers = itertools.count()
        self._priorities = {f"podgroup{rank}": rank if ranked else 1 for rank in range(1, groups + 1)}
        self._nodes = [f"node{number + 1}" for number in range(nodes)]
        created = [objects.node(Node(name, Resources(vcore=1000 * capacity))) for name in self._nodes]
        self._state = ask(program, configuration=CONFIGURATION, create=created)

    def events(self) -> list[tuple[str, int]]:
        """Offer to fail one of the next bindings."""
        may_fail = self._state["failedBinds"] == self._ordered_failures < self._most_failures
        return [("fail_bind", number + 1) for number in range(self._min_count)] if may_fail else []

    def perform(self, action: str, argument: str | int) -> None:
        """Apply an input. The pause after it varies, because it decides whose backoff ends first."""
        backoff = longest_backoff(self._pods)
        changes = getattr(self, action)(argument)
        self._state = ask(self._program, quietSeconds=backoff + random.randrange(backoff), **changes)

    def create_pod_group(self, group: str) -> objects.Object:
        return {"create": [pod_group(group, self._min_count, self._priorities[group])]}

    def create_pod(self, group: str) -> objects.Object:
        pod = objects.pod(f"{group}-{next(self._numbers)}", Resources(vcore=1000), priority=self._priorities[group])
        return {"create": [member(pod, group)]}

    def finish(self, group: str) -> objects.Object:
        return {"delete": list(self._nodes_by_pod(group))}

    def fail_bind(self, number: int) -> objects.Object:
        self._ordered_failures += 1
        return {"failBind": number}

    def observed(self) -> dict[str, object]:
        """Return what the API shows."""
        cells = {"failures": self._state["failedBinds"]}
        for group in self._priorities:
            nodes = list(self._nodes_by_pod(group).values())
            reason = self._state["conditions"].get(f"default/{group}")
            cells[f"seen[{group}]"] = len(nodes)
            cells[f"condition[{group}]"] = _CONDITIONS[reason] if reason else "NONE"
            cells |= {f"bound[{group}, {node}]": nodes.count(node) for node in self._nodes}
        return cells

    def _nodes_by_pod(self, group: str) -> dict[str, str]:
        return {pod: node for pod, node in self._state["nodes"].items() if pod.startswith(f"default/{group}-")}

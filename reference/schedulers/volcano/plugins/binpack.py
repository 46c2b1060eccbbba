"""binpack: prefer the node that is fullest with the task."""
# float: upstream's scores are floats; they only order nodes that fit

from collections.abc import Mapping
from functools import cached_property

from reference.cluster import MEMORY, VCORE
from reference.framework.scores import MAX_SCORE
from reference.schedulers.volcano.api import Task
from reference.schedulers.volcano.nodes import NodeInfo
from reference.schedulers.volcano.plugins.plugin import Plugin, Score


class Binpack(Plugin):
    """Scores the weighted mean use of the configured resources that the task requests."""

    @cached_property
    def _weights(self) -> dict[str, int]:
        return resource_weights(self.arguments, "binpack")

    def node_order(self, task: Task, node: NodeInfo) -> Score:
        weight = int(self.arguments.get("binpack.weight", 1))
        return fullness(task.resreq, node.allocatable, node.idle, self._weights) * (MAX_SCORE * weight)


def resource_weights(arguments: Mapping[str, str], prefix: str) -> dict[str, int]:
    """Return the weight of each resource. A negative one counts as 1."""
    keys = {VCORE: "cpu", MEMORY: "memory"}
    for name in filter(None, map(str.strip, arguments.get(f"{prefix}.resources", "").split(","))):
        keys.setdefault(name, f"resources.{name}")
    weights = {name: int(arguments.get(f"{prefix}.{key}", 1)) for name, key in keys.items()}
    return {name: 1 if weight < 0 else weight for name, weight in weights.items()}


def fullness(
    request: Mapping[str, int], allocatable: Mapping[str, int], idle: Mapping[str, int], weights: Mapping[str, int]
) -> Score:
    """Return the weighted mean use with ``request`` added, from 0 to 1, or 0 if it does not fit."""
    score, total = 0.0, 0
    for name, weight in weights.items():
        if weight and name in request and (asked := request[name]):
            total += weight
            if capacity := allocatable.get(name, 0):
                if asked > idle[name]:
                    return 0
                score += (capacity - idle[name] + asked) * weight / capacity
    return score / total if total else 0

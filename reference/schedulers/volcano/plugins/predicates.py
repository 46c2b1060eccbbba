"""predicates: node selector, required node affinity, taints and cordons.

This plugin also enables ``NodeChooser.pre_predicate``: pod affinity, topology spread and host ports.
"""

from reference.schedulers.volcano.api import Task
from reference.schedulers.volcano.nodes import NodeInfo
from reference.schedulers.volcano.plugins.plugin import Plugin


class Predicates(Plugin):
    """The filters that no eviction can change. preempt and reclaim also skip the nodes that fail them."""

    def predicate(self, task: Task, node: NodeInfo) -> str | None:
        return node.node.why_not(task.spec.constraints)

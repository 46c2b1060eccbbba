"""nodeorder: kube-scheduler's score plugins, with Volcano's weights. Image locality is not modelled."""

from collections.abc import Sequence
from functools import cached_property
from typing import Final

from reference.cluster import MEMORY, VCORE
from reference.framework import scores
from reference.framework.node_state import non_zero
from reference.schedulers.volcano.api import Task
from reference.schedulers.volcano.nodes import NodeInfo
from reference.schedulers.volcano.plugins.plugin import Plugin, Score

_GPU: Final = "nvidia.com/gpu"
_WEIGHTS: Final = {
    "leastrequested": 1,
    "mostrequested": 0,
    "balancedresource": 1,
    "nodeaffinity": 2,
    "podaffinity": 2,
    "tainttoleration": 3,
    "podtopologyspread": 2,
}


class NodeOrder(Plugin):
    """Scores resources node by node, and preferences relative to the other feasible nodes."""

    @cached_property
    def _weights(self) -> dict[str, int]:
        return {name: int(self.arguments.get(f"{name}.weight", weight)) for name, weight in _WEIGHTS.items()}

    def node_order(self, task: Task, node: NodeInfo) -> Score:
        state, asked, weights = node.scored(), task.resreq, self._weights
        has = state.allocatable
        cpu, memory = non_zero(asked)
        use = ((state.cpu + cpu, has.get(VCORE, 0), 1), (state.memory + memory, has.get(MEMORY, 0), 1))
        score = weights["leastrequested"] * scores.allocation_score(use)
        if weights["mostrequested"]:
            score += weights["mostrequested"] * scores.allocation_score(use, most=True)
        names = (VCORE, MEMORY, _GPU) if asked.amount(_GPU) else (VCORE, MEMORY)
        if self.session.configuration.scores_final_balance and any(map(asked.amount, names)):
            balance = scores.evenness((state.used(n) + asked.amount(n), has.get(n, 0)) for n in names)
        else:
            balance = scores.balanced_allocation([(state.used(n), asked.amount(n), has.get(n, 0)) for n in names])
        return score + weights["balancedresource"] * balance

    def has_batch_order(self, task: Task, near: str) -> bool:
        return self._has_preferences(task) or self._has_default_spread(task)

    def spreading_weight(self, task: Task) -> int | None:
        return None if self._has_preferences(task) else self._weights["podtopologyspread"]

    def _has_preferences(self, task: Task) -> bool:
        spec, session = task.spec, self.session
        if spec.constraints.preferred_terms or session.nodes.index.has_soft_taints:
            return True
        return session.nodes.around.affects_score(spec.neighbours)

    def _has_default_spread(self, task: Task) -> bool:
        return bool(task.spec.neighbours.default_spread and self._weights["podtopologyspread"])

    def batch_node_order(self, task: Task, nodes: Sequence[NodeInfo], near: str) -> Sequence[Score]:
        around, pod, constraints = self.session.nodes.around, task.spec.neighbours, task.spec.constraints
        feasible = [each.node for each in nodes]
        parts: dict[str, list[int]] = {}
        if constraints.preferred_terms:
            parts["nodeaffinity"] = _normalised([scores.node_affinity_weight(constraints, n) for n in feasible], False)
        if self.session.nodes.index.has_soft_taints:
            taints = [scores.intolerable_taints(constraints.tolerations, node) for node in feasible]
            parts["tainttoleration"] = _normalised(taints, True)
        if around.affects_score(pod):
            parts["podaffinity"] = scores.pod_affinity_scores(around, pod, feasible)
        if pod.preferred_spread or self._has_default_spread(task):
            parts["podtopologyspread"] = scores.topology_spread_scores(
                around, pod, constraints, feasible, counts_on_host=self.session.configuration.spreads_over_hosts
            )
        return [sum(self._weights[name] * part[i] for name, part in parts.items()) for i in range(len(nodes))]


def _normalised(raw: list[int], reverse: bool) -> list[int]:
    most = max(raw, default=0)
    return [scores.normalised(each, most, reverse) for each in raw]

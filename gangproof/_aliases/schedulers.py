"""Released filters and scores of the reference schedulers."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace

from reference.cluster import Cluster, InterPodConstraints, Node, Requirement
from reference.cluster.features import Feature
from reference.cluster.settings.kubernetes import ScoringStrategy
from reference.framework import Policy, scores
from reference.framework.neighbourhood import Neighbourhood
from reference.schedulers.kubernetes.api import Pod, PodSpec
from reference.schedulers.kubernetes.findnode import Filters
from reference.schedulers.kubernetes.nodeinfo import NodeInfo
from reference.schedulers.kubernetes.scores import STOCK, placement_score
from reference.schedulers.kubernetes.snapshot import Snapshot
from reference.schedulers.volcano import nodes as volcano
from reference.schedulers.volcano.api import Task
from reference.simulation.schedulers.dynamics import DynamicsScheduler, without_work


def _around(infos: Sequence[NodeInfo]) -> Neighbourhood:
    around = Neighbourhood(info.node for info in infos)
    for info in infos:
        for pod in info.pods.values():
            around.change(info.node.name, pod.spec.neighbours, 1, pod.spec.is_terminating)
    return around


class AffinityFilter:
    def __init__(self, spec: PodSpec, infos: Sequence[NodeInfo]) -> None:
        self._filter = _around(infos).filter(replace(spec.neighbours, spread=(), host_ports=()), spec.constraints)

    def why_not(self, info: NodeInfo) -> str | None:
        return self._filter.why_not(info.node) if self._filter else None


class SpreadFilter(AffinityFilter):
    def __init__(self, spec: PodSpec, infos: Sequence[NodeInfo]) -> None:
        rules = InterPodConstraints(spec.neighbours.labels, spread=spec.neighbours.spread)
        self._filter = _around(infos).filter(rules, spec.constraints)
        if self._filter:
            self._filter.forbidden.clear()


def affinity_scores(spec: PodSpec, infos: Sequence[NodeInfo], feasible: Sequence[NodeInfo]) -> list[int]:
    return scores.pod_affinity_scores(_around(infos), spec.neighbours, [info.node for info in feasible])


def spread_scores(spec: PodSpec, infos: Sequence[NodeInfo], feasible: Sequence[NodeInfo]) -> list[int]:
    nodes = [info.node for info in feasible]
    return scores.topology_spread_scores(_around(infos), spec.neighbours, spec.constraints, nodes)


def feasible_nodes(snapshot: Snapshot, pod: Pod, root: str, nodes: Sequence[NodeInfo]) -> list[NodeInfo]:
    return list(filter(Filters(snapshot, pod).accept_with_nominated, nodes))


def selects(selector: Iterable[Requirement], labels: Mapping[str, str]) -> bool:
    return all(requirement.matches(labels) for requirement in selector)


def allows(spec: PodSpec, node: Node) -> bool:
    return node.why_not_selected(spec.constraints) is None


def preferred_affinity(spec: PodSpec, node: Node) -> int:
    return scores.node_affinity_weight(spec.node_rules, node)


def fit_score(strategy: ScoringStrategy, requested: Iterable[tuple[int, int]]) -> int:
    return scores.allocation_score(((*pair, 1) for pair in requested), most=strategy is ScoringStrategy.MOST_ALLOCATED)


def bin_packing_score(nodes: Sequence[NodeInfo], pods: Sequence[Pod]) -> int:
    return placement_score(nodes, [pod.spec for pod in pods], STOCK)


def least_allocated(free_cores: int, cores: int, free_memory: int, memory: int) -> int:
    return scores.allocation_score([(cores - free_cores, cores, 1), (memory - free_memory, memory, 1)])


def balanced(used_cores: int, cores: int, used_memory: int, memory: int) -> int:
    return scores.evenness([(used_cores, cores), (used_memory, memory)])


def tasks_on(node: volcano.NodeInfo) -> list[Task]:
    return sorted(node.tasks.values(), key=lambda task: (task.job.number, task.number, task.name))


SUPPORTED = frozenset({Feature.TOPOLOGY, Feature.PRIORITY, Feature.SHARES, Feature.RESERVED, Feature.USER_LIMITS})


class BatchScheduler(DynamicsScheduler):
    def __init__(self, cluster: Cluster, policy: Policy, options: Mapping[str, object]) -> None:
        super().__init__(without_work(cluster, policy, options))

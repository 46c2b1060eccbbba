"""The PodGroup scheduling algorithm, which tries the pending pods of a root on the snapshot.

A PodGroup is placed pod by pod, with PlacementFeasible called after each. With a topology key, each value of that label
is a candidate placement: all are tried and rolled back, and the best is kept. A CompositePodGroup does the same with
its children, in a fixed order and without backtracking between them.
"""

import enum
from collections.abc import Sequence
from dataclasses import dataclass, field

from reference.cluster import Reason, ReasonCode
from reference.cluster.reasons import clauses
from reference.framework.reasons import reworded
from reference.framework.scores import MAX_SCORE
from reference.framework.ties import NodeChoices
from reference.schedulers.kubernetes.api import Pod
from reference.schedulers.kubernetes.findnode import best_nodes, find_node, why_unschedulable
from reference.schedulers.kubernetes.groups import Group
from reference.schedulers.kubernetes.index import Index
from reference.schedulers.kubernetes.nodeinfo import NodeInfo
from reference.schedulers.kubernetes.options import Edition, Options, Plugin
from reference.schedulers.kubernetes.scores import placement_score
from reference.schedulers.kubernetes.snapshot import Snapshot


class Code(enum.Enum):
    """A status of the scheduling framework."""

    SUCCESS = "Success"
    WAIT = "Wait"
    UNSCHEDULABLE = "Unschedulable"
    ERROR = "Error"


Assignment = tuple[Pod, str]
"""A pod and the node that was found for it."""


@dataclass(slots=True, unsafe_hash=True)
class Result:
    """The assignments of a group in placement order, and its feasible PodGroups.

    ``steps`` has each pod that was tried with its node, or "" if it found none. It describes the chosen placement, or
    else the last one tried.
    """

    code: Code
    assignments: tuple[Assignment, ...] = ()
    feasible: frozenset[str] = frozenset()
    reason: str = ""
    steps: tuple[tuple[Pod, str], ...] = ()


@dataclass(frozen=True, slots=True)
class Tried:
    """A step of the search over topology domains.

    ``code`` is None when the algorithm enters ``domain``, and the result when it leaves. ``is_choice`` marks the final
    choice, whose ``domain`` is empty if none is feasible.
    """

    group: str
    domain: str
    code: Code | None = None
    is_choice: bool = False


@dataclass(slots=True)
class Candidate:
    """A feasible topology domain and the result in it."""

    name: str
    nodes: Sequence[NodeInfo]
    result: Result
    score: int = field(default=0)


def placement_feasible(least: int, remaining: int, scheduled: int) -> Code:
    """Run GangScheduling's PlacementFeasible on a PodGroup's pods or a CompositePodGroup's children."""
    if remaining + scheduled < least:
        return Code.UNSCHEDULABLE
    return Code.WAIT if scheduled < least else Code.SUCCESS


class Algorithm:
    """One root's cycle on one snapshot. Without ``explains``, a result does not say why a pod found no node."""

    def __init__(
        self,
        snapshot: Snapshot,
        index: Index,
        options: Options,
        *,
        explains: bool = True,
        ties: NodeChoices | None = None,
    ) -> None:
        self.ties = ties
        self.snapshot = snapshot
        self.explains = explains
        self.index = index
        self.options = options
        self.tried: list[Tried] = []

    def run(self, tree: Group) -> Result:
        """Place the whole root, then restore the snapshot. A root with no newly placed pod is unschedulable."""
        mark = self.snapshot.mark()
        result = self.place(tree, None)
        self.snapshot.rollback(mark)
        if result.code is Code.SUCCESS and not result.assignments:
            reason = result.reason or "no pod was newly placed"
            return Result(Code.UNSCHEDULABLE, reason=reason, steps=result.steps)
        return result

    # ---- placements

    def place(self, group: Group, parent: Sequence[NodeInfo] | None) -> Result:
        """Try every domain within ``parent`` (None: all nodes), and leave the best assumed in the snapshot."""
        if not group.topology_key:
            return self._simulate(group, parent)
        domains, problem = self._domains(group, self.snapshot.infos if parent is None else parent)
        if problem:
            return Result(Code.ERROR, reason=Reason(problem, ReasonCode.NO_TOPOLOGY_DOMAIN, key=group.topology_key))
        candidates: list[Candidate] = []
        failed = Result(Code.UNSCHEDULABLE, reason=f"no node has a label {group.topology_key}")
        for name, nodes in domains:
            mark = self.snapshot.mark()
            self.tried.append(Tried(group.name, name))
            result = self._simulate(group, nodes)
            self.tried.append(Tried(group.name, name, result.code))
            self.snapshot.rollback(mark)
            if result.code is Code.ERROR:
                return result
            if result.code is Code.SUCCESS:
                candidates.append(Candidate(name, nodes, result))
            else:
                failed = result
        if not candidates:
            self.tried.append(Tried(group.name, "", is_choice=True))
            key = group.topology_key
            text = failed.reason
            if domains:
                text = clauses(f"0/{len(domains)} domains of {key} are available", f"in {domains[-1][0]}: {text}")
            reason = reworded(failed.reason, text, ReasonCode.NO_TOPOLOGY_DOMAIN, key=key)
            return Result(Code.UNSCHEDULABLE, reason=reason, steps=failed.steps)
        self._score(group, candidates)
        most = max(candidate.score for candidate in candidates)
        tied = sorted((c for c in candidates if c.score == most), key=lambda c: self.snapshot.order_of(c.name))
        best = self.ties.domain(tied) if self.ties else tied[0]
        self.tried.append(Tried(group.name, best.name, is_choice=True))
        for pod, node in best.result.assignments:
            self.snapshot.assume(pod, node)
        return best.result

    def _domains(self, group: Group, nodes: Sequence[NodeInfo]) -> tuple[list[tuple[str, list[NodeInfo]]], str]:
        """Run TopologyPlacement. Return the domains, and an error if the scheduled pods share none."""
        key = group.topology_key
        fixed: set[str] = set()
        for leaf in group.leaves():
            for pod, node in sorted(self.snapshot.scheduled_of(leaf.name).items()):
                info = self.snapshot.by_name.get(node)
                if info is None or key not in info.node.labels:
                    return [], f"no topology domain is found for pod {pod}"
                fixed.add(info.node.labels[key])
        if len(fixed) > 1:
            return [], f"pods are scheduled in more than one domain: {', '.join(sorted(fixed))}"
        found: dict[str, list[NodeInfo]] = {}
        for info in nodes:
            value = info.node.labels.get(key)
            if value is not None and (not fixed or value in fixed):
                found.setdefault(value, []).append(info)
        return sorted(found.items()), ""

    def _score(self, group: Group, candidates: Sequence[Candidate]) -> None:
        """Score the candidates with PodGroupPodsCount and PlacementBinPacking."""
        weights = self.options.weights
        scheduled = sum(len(self.snapshot.scheduled_of(leaf.name)) for leaf in group.leaves())
        counts = [scheduled + len(candidate.result.assignments) for candidate in candidates]
        most = max(counts)
        for candidate, count in zip(candidates, counts, strict=True):
            specs = [pod.spec for pod, _ in candidate.result.assignments]
            packed = placement_score(candidate.nodes, specs, self.options.profile)
            candidate.score = weights[Plugin.POD_GROUP_PODS_COUNT] * (MAX_SCORE * count // most if most else 0)
            candidate.score += weights[Plugin.PLACEMENT_BIN_PACKING] * packed

    # ---- one placement

    def _simulate(self, group: Group, nodes: Sequence[NodeInfo] | None) -> Result:
        """Place the group on ``nodes``. The pods stay assumed only if it is feasible."""
        mark, attempt = self.snapshot.mark(), self.ties.begin() if self.ties else None
        result = self._children(group, nodes) if group.is_composite else self._pods(group, nodes)
        if result.code is not Code.SUCCESS:
            self.snapshot.rollback(mark)
            if self.ties and attempt:
                self.ties.discard(attempt)
        return result

    def _pods(self, group: Group, nodes: Sequence[NodeInfo] | None) -> Result:
        """Place the pods of a PodGroup one by one, including those beyond minCount."""
        remaining, scheduled = len(group.pods), len(self.snapshot.scheduled_of(group.name))
        placed: list[Assignment] = []
        steps: list[tuple[Pod, str]] = []
        missing = ""
        if self.options.edition is Edition.CURRENT:
            if placement_feasible(group.least, remaining, scheduled) is Code.UNSCHEDULABLE:
                return Result(Code.UNSCHEDULABLE, reason=_too_few(group.least, remaining, scheduled, lacks_pods=True))
        status = Code.WAIT
        for pod in group.pods:
            info = self.find(pod, nodes)
            remaining -= 1
            steps.append((pod, info.node.name if info else ""))
            if info is not None:
                self.snapshot.assume(pod, info.node.name)
                placed.append((pod, info.node.name))
                scheduled += 1
            elif self.explains and not missing:
                all_nodes = self.snapshot.infos if nodes is None else nodes
                missing = why_unschedulable(self.snapshot, pod, all_nodes)
            status = placement_feasible(group.least, remaining, scheduled)
            if status is Code.UNSCHEDULABLE:
                few = _too_few(group.least, remaining, scheduled)
                reason = reworded(missing, clauses(few, missing) if pod.pod_group else missing) if missing else few
                return Result(Code.UNSCHEDULABLE, reason=reason, steps=tuple(steps))
        if not group.pods:  # only the scheduled pods count
            status = placement_feasible(group.least, 0, scheduled)
        if status is not Code.SUCCESS:
            return Result(Code.UNSCHEDULABLE, reason=_too_few(group.least, 0, scheduled), steps=tuple(steps))
        return Result(Code.SUCCESS, tuple(placed), frozenset((group.name,)), missing, tuple(steps))

    def _children(self, group: Group, nodes: Sequence[NodeInfo] | None) -> Result:
        """Place each child within ``nodes``. The composite fails as soon as too few children are left."""
        remaining, feasible = len(group.children), 0
        assignments: list[Assignment] = []
        names: set[str] = set()
        steps: list[tuple[Pod, str]] = []
        missing = leftover = ""
        for child in group.children:
            result = self.place(child, nodes)
            if result.code is Code.ERROR:
                return result
            remaining -= 1
            steps += result.steps
            if result.code is Code.SUCCESS:
                feasible += 1
                assignments += result.assignments
                names |= result.feasible
                leftover = leftover or result.reason
            elif not missing:
                missing = reworded(result.reason, f"group {child.name.rpartition('|')[2]}: {result.reason}")
            if placement_feasible(group.least, remaining, feasible) is Code.UNSCHEDULABLE:
                reason = reworded(missing, clauses(f"minGroupCount {group.least} cannot be met", missing))
                return Result(Code.UNSCHEDULABLE, reason=reason, steps=tuple(steps))
        if placement_feasible(group.least, 0, feasible) is not Code.SUCCESS:
            return Result(Code.UNSCHEDULABLE, reason=f"minGroupCount {group.least} cannot be met: no children")
        return Result(Code.SUCCESS, tuple(assignments), frozenset(names), missing or leftover, tuple(steps))

    def find(self, pod: Pod, nodes: Sequence[NodeInfo] | None) -> NodeInfo | None:
        """Find a node for one pod, through the index if possible."""
        everywhere = self.snapshot.infos if nodes is None else nodes
        is_indexed = nodes is None and self.options.indexed and self.index.answers(pod)
        if self.ties is None:
            return self.index.find(pod) if is_indexed else find_node(self.snapshot, pod, everywhere, self.options)
        if is_indexed and self.index.knows_ties(pod, may_sample=self.ties.is_sampled):
            tied = self.index.ties(pod)
        elif is_indexed and self.index.find(pod) is None:
            tied = []
        else:
            tied = best_nodes(self.snapshot, pod, everywhere, self.options, may_sample=self.ties.is_sampled)
        owner = pod.name.rpartition("|")[0]  # its gang and task group
        name = self.ties.node(pod.name, owner, tied, NodeInfo.as_tied)
        return self.snapshot.by_name.get(name)


def _too_few(least: int, remaining: int, scheduled: int, *, lacks_pods: bool = False) -> Reason:
    text = f"the scheduler cannot place enough pods to reach the minCount of {least}"
    if lacks_pods:
        text = f"its minCount is {least}, but the scheduler has only {scheduled + remaining} of its pods"
    return Reason(text, ReasonCode.SHORT_OF_PODS, needed=least, available=scheduled + remaining)

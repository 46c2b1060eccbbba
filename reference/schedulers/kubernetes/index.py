"""An incremental index that returns the same node as ``findnode.find_node`` without visiting every node.

Pods with equal requests, constraints and node preferences form a kind. For each kind the index caches every node's
score until that node changes. The taint and node affinity scores are relative to the other feasible nodes, so nodes
with equal raw values for both share a bucket: a heap ordered by the remaining score. The best node heads one bucket.

Default spreading divides the buckets further, by domain and by the number of peers on a node. The index is not used for
other rules between pods, or for a subset of the nodes.
"""

import heapq
import itertools

from reference.framework.scores import default_spread_rules, normalised, topology_spread_scores
from reference.framework.spreading import domains_of, group_places, shortlist
from reference.framework.ties import ALWAYS_SCORED_NODES
from reference.schedulers.kubernetes.api import Pod, PodSpec
from reference.schedulers.kubernetes.nodeinfo import NodeInfo
from reference.schedulers.kubernetes.options import Options, Plugin
from reference.schedulers.kubernetes.scores import balanced_score, node_fit_score
from reference.schedulers.kubernetes.snapshot import Snapshot

Bucket = tuple[int, int]
"""The number of untolerated taints, and the weight of the matching preferences."""
Head = tuple[Bucket, int, int]
"""The best node of a bucket: the bucket, the node's other scores, and its rank."""


class Kind:
    """The scores of all nodes for one kind of pod.

    ``upto`` counts the snapshot changes seen, ``shape`` identifies the node set, and ``known`` caches scores by
    ``NodeState.key``.
    """

    __slots__ = ("buckets", "groups", "heaps", "known", "scores", "shape", "spec", "upto")

    def __init__(self, spec: PodSpec, snapshot: Snapshot, options: Options) -> None:
        self.spec = spec
        self.known: dict[str, int | None] = {}
        self.shape = snapshot.shape
        self.upto = snapshot.changes_dropped + len(snapshot.changes)
        self.buckets = snapshot.buckets(spec)
        self.scores: list[int | None] = [None] * len(self.buckets)
        self.heaps: dict[Bucket, list[tuple[int, int]]] = {}
        self.groups: list[list[int]] = []
        """The ranks by bucket and domains, once a pod has default spreading."""
        for info in itertools.compress(snapshot.infos, self.buckets):
            self.look_at(info, options)

    def look_at(self, info: NodeInfo, options: Options) -> None:
        """Update the score of a node."""
        rank, amounts = info.rank, info.key
        bucket = self.buckets[rank]
        if bucket is None:
            return
        score = self.known[amounts] if amounts in self.known else self._score(info, options)
        if score == self.scores[rank]:
            return
        self.scores[rank] = score
        if score is not None:
            heap = self.heaps.setdefault(bucket, [])
            if len(heap) > 64 + 4 * len(self.scores):
                heap[:] = self._current(bucket)
                heapq.heapify(heap)
            else:
                heapq.heappush(heap, (-score, rank))

    def _score(self, info: NodeInfo, options: Options) -> int | None:
        """Compute and cache the resource scores of a node, or None if the pod does not fit."""
        score = None
        if info.has_room(self.spec):
            weights = options.weights
            fit = node_fit_score(options.scoring_strategy, self.spec, info, options.profile)
            score = weights[Plugin.NODE_RESOURCES_FIT] * fit
            score += weights[Plugin.BALANCED_ALLOCATION] * balanced_score(self.spec, info, options.profile)
        if len(self.known) >= 4 * len(self.buckets) + 1024:
            self.known.clear()
        self.known[info.key] = score
        return score

    def _current(self, bucket: Bucket) -> list[tuple[int, int]]:
        here = enumerate(zip(self.buckets, self.scores, strict=True))
        return [(-score, rank) for rank, (own, score) in here if own == bucket and score is not None]

    def catch_up(self, snapshot: Snapshot, options: Options) -> bool:
        """Apply the snapshot's recent changes. Return False if they are no longer available."""
        if self.shape != snapshot.shape or self.upto < snapshot.changes_dropped:
            return False
        new = snapshot.changes[self.upto - snapshot.changes_dropped :]
        for rank in set(new) if len(new) > 1 else new:
            self.look_at(snapshot.infos[rank], options)
        self.upto += len(new)
        return True

    def best(self, options: Options) -> int | None:
        """Return the rank of the best node."""
        heads = self._heads()
        if len(heads) < 2:
            return heads[0][2] if heads else None
        return _winner(heads, options)

    def all_best(self, options: Options) -> list[int]:
        """Return the ranks of the nodes with the best total score, in order."""
        heads = self._heads()
        if not heads:
            return []
        if len(heads) == 1:  # all nodes with room share a bucket, so the other scores decide alone
            _, highest, _ = heads[0]
            return [rank for rank, score in enumerate(self.scores) if score == highest]
        totals = _totals(heads, options)
        most = max(totals)
        best = {bucket: score for (bucket, score, _), total in zip(heads, totals, strict=True) if total == most}
        found: list[int] = []
        for bucket, score in best.items():
            found += [rank for rank, own in enumerate(self.scores) if own == score and self.buckets[rank] == bucket]
        return sorted(found)

    def _heads(self) -> list[Head]:
        heads: list[Head] = []
        for bucket, heap in self.heaps.items():
            while heap and self.scores[heap[0][1]] != -heap[0][0]:
                heapq.heappop(heap)
            if heap:
                heads.append((bucket, -heap[0][0], heap[0][1]))
        return heads

    def best_with_spreading(self, spec: PodSpec, snapshot: Snapshot, options: Options) -> int | None:
        """Return the rank of the best node for a pod of this kind that has default constraints."""
        infos, defaults = snapshot.infos, options.profile.default_spread
        if not self.groups:
            keys = [rule.topology_key for rule in default_spread_rules(spec.neighbours, defaults)]
            self.groups = group_places((self.buckets[info.rank], domains_of(info.node, keys)) for info in infos)
        peers = snapshot.around.peers(spec.default_spread)
        listed = shortlist(self.scores, self.groups, {snapshot.by_name[node].rank: n for node, n in peers.items()})
        nodes = [infos[rank].node for rank in listed]
        spreading = topology_spread_scores(
            snapshot.around, spec.neighbours, spec.constraints, nodes, defaults=defaults, stand_for=[*listed.values()]
        )
        weight = options.weights[Plugin.POD_TOPOLOGY_SPREAD]
        heads = [
            (bucket, score + weight * spread, rank)
            for rank, spread in zip(listed, spreading, strict=True)
            if (bucket := self.buckets[rank]) is not None and (score := self.scores[rank]) is not None
        ]
        return _winner(heads, options) if heads else None


def _winner(heads: list[Head], options: Options) -> int:
    """Return the rank of the best head."""
    return -max((total, -rank) for total, (_, _, rank) in zip(_totals(heads, options), heads, strict=True))[1]


def _totals(heads: list[Head], options: Options) -> list[int]:
    """Add the scores of each bucket to the other scores of its head."""
    most_taints, most_preferences = max(b[0] for b, _, _ in heads), max(b[1] for b, _, _ in heads)
    weights = options.weights

    def total(bucket: Bucket, score: int) -> int:
        taints = weights[Plugin.TAINT_TOLERATION] * normalised(bucket[0], most_taints, True)
        return score + taints + weights[Plugin.NODE_AFFINITY] * normalised(bucket[1], most_preferences, False)

    return [total(bucket, score) for bucket, score, _ in heads]


class Index:
    """The scores for the most recently added kinds of pods."""

    MAX_KINDS = 512

    def __init__(self, snapshot: Snapshot, options: Options) -> None:
        self.snapshot = snapshot
        self.options = options
        self.kinds: dict[object, Kind] = {}

    def answers(self, pod: Pod) -> bool:
        """Return whether the index supports ``pod``."""
        if pod.spec.has_required_rules or pod.name in self.snapshot.nominated_node:
            return False
        nominated = self.snapshot.nominated
        if nominated and any(other.pod.spec.has_affinity for here in nominated.values() for other in here):
            return False
        around, own = self.snapshot.around, pod.spec.neighbours
        return not (around.anti_affinity.selecting(own) or around.affects_score(own))

    def find(self, pod: Pod) -> NodeInfo | None:
        """Return the best of all nodes of the snapshot."""
        snapshot = self.snapshot
        mark = snapshot.mark()
        # Nominated pods count for the filters but not for the scores, so they stay only where they fill the node.
        for node in filter(snapshot.by_name.__contains__, snapshot.nominated):
            before = snapshot.mark()
            snapshot.assume_nominated(node, pod)
            if snapshot.by_name[node].has_room(pod.spec):
                snapshot.rollback(before)
        best = self._best(pod.spec)
        snapshot.rollback(mark)
        return best

    def knows_ties(self, pod: Pod, *, may_sample: bool) -> bool:
        """Return whether ``ties`` supports a pod that the index ``answers``."""
        profile = self.options.profile
        is_sampled = may_sample and len(self.snapshot.infos) > ALWAYS_SCORED_NODES and not profile.scores_all_nodes
        is_spread = default_spread_rules(pod.spec.neighbours, profile.default_spread)
        return not (is_sampled or is_spread or self.snapshot.nominated)

    def ties(self, pod: Pod) -> list[NodeInfo]:
        """Return the same nodes as ``findnode.best_nodes``."""
        return [self.snapshot.infos[rank] for rank in self._kind(pod.spec).all_best(self.options)]

    def _kind(self, spec: PodSpec) -> Kind:
        key = (spec.request, spec.constraints, spec.preferred_node_affinity)
        kind = self.kinds.get(key)
        if kind is None or not kind.catch_up(self.snapshot, self.options):
            self.kinds.pop(key, None)
            if len(self.kinds) >= self.MAX_KINDS:
                del self.kinds[next(iter(self.kinds))]
            kind = self.kinds[key] = Kind(spec, self.snapshot, self.options)
        return kind

    def _best(self, spec: PodSpec) -> NodeInfo | None:
        kind = self._kind(spec)
        rank = kind.best(self.options)
        if rank is not None and default_spread_rules(spec.neighbours, self.options.profile.default_spread):
            rank = kind.best_with_spreading(spec, self.snapshot, self.options)
        return None if rank is None else self.snapshot.infos[rank]

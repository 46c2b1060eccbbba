"""Chooses the node for a task: filter the nodes, score the rest, and take the best.

A node *admits* a task if it passes the predicates that no eviction can change, such as labels and taints. It must also
pass the rules between pods, and have room now or once its releasing tasks are gone. Room now beats any score: an idle
node that scores 10 wins over one that scores 90 but must first lose a task.

``best_of`` is that rule. Most scores depend only on a node's own amounts, so ``best`` gets the same answer from an
index, without looking at every node. *Batch* scores, such as that for spreading, depend on the other nodes too.
"""

from collections.abc import Collection, Iterable, Sequence

from reference.cluster import PODS
from reference.cluster.amounts import resource_name
from reference.framework.neighbourhood import Filter
from reference.framework.ties import ALWAYS_SCORED_NODES, Candidate
from reference.schedulers.volcano.api import Task
from reference.schedulers.volcano.index import Rank
from reference.schedulers.volcano.node_table import NodeTable
from reference.schedulers.volcano.nodes import NodeInfo
from reference.schedulers.volcano.options import Configuration, Point
from reference.schedulers.volcano.plugins.plugin import Score
from reference.schedulers.volcano.tiers import Tiers
from reference.schedulers.volcano.ties import Ties


class NodeChooser:
    """The filters and scores of one session. Without ``configuration.index``, it always tries every node."""

    def __init__(self, tiers: Tiers, configuration: Configuration, nodes: NodeTable, ties: Ties) -> None:
        self.configuration = configuration
        self.nodes = nodes.by_name
        self.index = nodes.index
        self.around = nodes.around
        self.ties = ties
        self.prefiltered: set[str] = set()
        """The tasks for which upstream has run PreFilter in this session. The actions add to it."""
        self._predicates = tiers.at(Point.PREDICATE)
        self._node_order = tiers.at(Point.NODE_ORDER)
        self._batch_order = tiers.overriding("has_batch_order", enabled_at=Point.NODE_ORDER)

    def why_never(self, task: Task, node: NodeInfo) -> str | None:
        """Return why no eviction can make the node feasible, or None."""
        return next(filter(None, (plugin.predicate(task, node) for plugin in self._predicates)), None)

    def why_not(self, task: Task, node: NodeInfo) -> str | None:
        """Return why the task cannot use the node even once releasing tasks are gone, or None."""
        lacking = self._short_of(task, node)
        return f"insufficient {resource_name(lacking)}" if lacking else self.why_never(task, node)

    def _short_of(self, task: Task, node: NodeInfo) -> str | None:
        if node.releasing and self._predicates and node.scored().free.get(PODS, 1) < 1:
            return PODS  # the predicates plugin counts terminating pods
        return node.short_of(task.resreq)

    def pre_predicate(self, task: Task) -> Filter | None:
        """Return the filter for the rules between pods, or None if none applies."""
        return self.around.filter(task.spec.neighbours, task.spec.constraints) if self._predicates else None

    def score(self, task: Task, node: NodeInfo) -> Score:
        score: Score = 0
        for plugin in self._node_order:
            score += plugin.node_order(task, node)
        return score

    def scores(self, task: Task, nodes: Sequence[NodeInfo]) -> list[Score]:
        """Return the ``score`` of each node, whether or not it has room."""
        if self.configuration.index:
            return self.index.scores(task, nodes, self.score)
        return [self.score(task, node) for node in nodes]

    def batch_scores(self, task: Task, nodes: Sequence[NodeInfo], near: str) -> dict[str, Score]:
        """Return, by node, the scores that depend on the other feasible nodes. Empty if there are none."""
        scores: dict[str, Score] = {}
        for plugin in self._batch_order:
            if plugin.has_batch_order(task, near):
                for node, score in zip(nodes, plugin.batch_node_order(task, nodes, near), strict=True):
                    scores[node.name] = scores.get(node.name, 0) + score
        return scores

    def admits(self, task: Task, node: NodeInfo) -> bool:
        """Return whether the node passes the static predicates."""
        return self.why_never(task, node) is None

    def admitting(self, task: Task, nodes: Iterable[NodeInfo]) -> list[NodeInfo]:
        """Return the nodes that pass the static predicates and the rules between pods."""
        rules = self.pre_predicate(task)
        return [node for node in nodes if self.admits(task, node) and not (rules and rules.why_not(node.node))]

    def rank(self, task: Task, node: NodeInfo) -> Rank | None:
        """Return the ``Rank`` of a node that admits the task, or None if it has no room."""
        fits = node.fits(task.resreq)
        if node.releasing or node.pipelined:
            if self._short_of(task, node) is not None:
                return None
        elif not fits:
            return None
        return (0 if fits else 1, -self.score(task, node))

    def with_room(self, task: Task) -> Collection[str]:
        """Return the nodes that admit the task and have its resources once releasing tasks are gone."""
        if self.configuration.index:
            return self.index.with_room(task, self.admits, self.rank)
        return {name for name, node in self.nodes.items() if self.admits(task, node) and not node.short_of(task.resreq)}

    def best(self, task: Task) -> NodeInfo | None:
        """Return the best of all nodes, or None."""
        if self.configuration.index and not self.ties.nodes:
            node = self.index.best(task, self.admits, self.rank)
            if node is None:
                return None
            batch_plugins = [plugin for plugin in self._batch_order if plugin.has_batch_order(task, "")]
            if not batch_plugins:
                rules = self.pre_predicate(task)
                if rules is None or rules.why_not(node.node) is None:
                    return node
            elif len(batch_plugins) == 1:  # the index knows one batch score: that of default spreading
                weight = batch_plugins[0].spreading_weight(task)
                if weight and not self.pre_predicate(task):
                    on_host = self.configuration.spreads_over_hosts
                    return self.index.best_with_spreading(task, self.admits, self.rank, self.around, weight, on_host)
        elif self.configuration.index and self._are_ranks_enough(task):
            return self._one_of(task, self.index.all_best(task, self.admits, self.rank))
        return self.best_of(task, self.index.nodes, "")

    def _are_ranks_enough(self, task: Task) -> bool:
        """Return whether the tied nodes are just those of the best rank."""
        is_sampled = self.ties.nodes and self.ties.nodes.is_sampled
        has_batch_scores = any(plugin.has_batch_order(task, "") for plugin in self._batch_order)
        return not (is_sampled or has_batch_scores or self.pre_predicate(task))

    def best_of(self, task: Task, nodes: Sequence[NodeInfo], near: str) -> NodeInfo | None:
        """Return the best of ``nodes``: room now before room later, then the highest score, then by name.

        ``near`` is the HyperNode of the job's other tasks, if it has a topology.
        """
        return self._one_of(task, self._tied(task, nodes, near))

    def _one_of(self, task: Task, tied: Sequence[NodeInfo]) -> NodeInfo | None:
        if self.ties.nodes is None:
            return tied[0] if tied else None
        owner = task.job.name, task.role, task.shape
        name = self.ties.nodes.node(task.name, owner, tied, lambda node: Candidate(node.name, node.amounts, node.tasks))
        return self.nodes.get(name)

    def _tied(self, task: Task, nodes: Sequence[NodeInfo], near: str) -> list[NodeInfo]:
        """Return every node that upstream may choose, starting with ours."""
        if self.configuration.index:
            ranked = self.index.ranked(task, nodes, self.admits, self.rank)
            rules = self.pre_predicate(task) if ranked else None
            if rules:
                ranked = [(rank, node) for rank, node in ranked if not rules.why_not(node.node)]
        else:
            ranks = [(self.rank(task, node), node) for node in self.admitting(task, nodes)]
            ranked = [(rank, node) for rank, node in ranks if rank is not None]
        if not ranked:
            return []
        # Of many feasible nodes upstream scores only a sample, so any of them may win.
        is_sampled = self.ties.nodes and self.ties.nodes.is_sampled and len(ranked) > ALWAYS_SCORED_NODES
        soonest = min(wait for (wait, _), _ in ranked)
        own_scores = {node: -negated_score for (wait, negated_score), node in ranked if wait == soonest}
        batch = self.batch_scores(task, list(own_scores), near)
        scores = {node: batch.get(node.name, 0) + score for node, score in own_scores.items()}
        best = max(scores.values())
        tied = (node for node, score in scores.items() if is_sampled or score == best)
        return sorted(tied, key=lambda node: (-scores[node], self.ties.node(task, node.name)))

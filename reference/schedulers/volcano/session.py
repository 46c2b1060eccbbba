"""A scheduling session: the cluster's state, the plugins, and the operations that actions use.

Upstream works on a snapshot. Here a session changes the scheduler's own state, and undoes its uncommitted and pipelined
tasks when it closes. Plugins recompute their counters in each session.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from functools import cache

from reference.cluster import PODS
from reference.cluster.amounts import resource_name
from reference.framework.neighbourhood import Filter, Neighbourhood
from reference.framework.ties import ALWAYS_SCORED_NODES, Candidate
from reference.schedulers.volcano.api import Job, PodGroupPhase, Queue, Task, TaskStatus, TopologyMode
from reference.schedulers.volcano.hypernodes import TOP, HyperNodes
from reference.schedulers.volcano.index import NodeIndex, Rank
from reference.schedulers.volcano.nodes import NodeInfo
from reference.schedulers.volcano.options import Configuration, Edition, Point
from reference.schedulers.volcano.plugins import PLUGINS, Plugin
from reference.schedulers.volcano.plugins.drf import Drf
from reference.schedulers.volcano.plugins.network_topology import NetworkTopologyAware
from reference.schedulers.volcano.plugins.plugin import Key, Score
from reference.schedulers.volcano.statement import Operation, Step, StepKind
from reference.schedulers.volcano.ties import Ties
from reference.schedulers.volcano.usage import QueueUsage


class Session:
    """The state that actions see. ``total`` is the allocatable amount of all nodes.

    ``jobs``, ``queues`` and ``nodes`` are sorted by name, for determinism. As upstream, jobs of unknown queues are
    skipped.
    """

    def __init__(
        self,
        configuration: Configuration,
        jobs: Mapping[str, Job],
        queues: Mapping[str, Queue],
        nodes: Mapping[str, NodeInfo],
        hyper_nodes: HyperNodes,
        index: NodeIndex,
        weights: Mapping[str, int],
        failing_binds: set[str],
        note: Callable[[Step], None],
        total: Mapping[str, int],
        ties: Ties,
        around: Neighbourhood,
        usage: QueueUsage | None = None,
        leave_line: Callable[[Job], Job | None] = lambda job: None,
    ) -> None:
        self.configuration, self.queues, self.nodes = configuration, queues, nodes
        self.jobs = {name: job for name, job in jobs.items() if job.queue in queues}
        self.usage = (usage or QueueUsage()).update(self.jobs)
        """By queue. It is valid only while the plugins are created."""
        self._leave_line = leave_line
        self.hyper_nodes, self.index = hyper_nodes, index
        self._weights = dict(weights)
        self._failing_binds, self._note = failing_binds, note
        self.ties, self.around = ties, around
        self.action = ""
        self.total = total
        self.touched: dict[str, Task] = {}
        """The tasks that are placed but not bound."""
        self.bound: list[Task] = []
        self.evicted: list[Task] = []
        self.pipelined: dict[str, Task] = {}
        self.prefiltered: set[str] = set()
        """The tasks for which upstream has run PreFilter in this session."""
        self.nominations: dict[str, tuple[Task, str]] = {}
        self.preemptors: dict[str, tuple[str, str]] = {}
        """By victim, the job and the action that last chose it."""
        self.tiers: list[list[tuple[Plugin, frozenset[Point]]]] = [
            [(PLUGINS[o.name](self, Point.HIERARCHY in o.points, dict(o.arguments)), o.points) for o in tier]
            for tier in configuration.tiers
        ]
        self._index_plugins()
        self._index_voters()
        self._queue_keys: dict[str, Key] = {}
        self.are_queues_coupled = any(isinstance(p, Drf) and p.hierarchy for p in self._at[Point.QUEUE_ORDER])
        """Whether a task changes the sort keys of other queues than its own."""
        self.plugins = {type(plugin).__name__: plugin for plugin in self._everyone}
        self.topology = next((p for p in self._everyone if isinstance(p, NetworkTopologyAware)), None)

    def _index_plugins(self) -> None:
        everyone = [pair for tier in self.tiers for pair in tier]
        self._everyone = [plugin for plugin, _ in everyone]
        self._at: dict[Point, list[Plugin]] = {point: [] for point in Point}
        for plugin, points in everyone:
            kind: type = type(plugin)
            for point in points & _implemented(kind):
                self._at[point].append(plugin)
        self._node_order, self._predicates = self._at[Point.NODE_ORDER], self._at[Point.PREDICATE]
        self._job_order, self._task_order = self._at[Point.JOB_ORDER], self._at[Point.TASK_ORDER]
        self._batch_order = [
            p for p, points in everyone if Point.NODE_ORDER in points and _overrides(p, "has_batch_order")
        ]
        self._counting = [p for p in self._everyone if _overrides(p, "allocated")]
        self._validating = [p for p in self._everyone if _overrides(p, "job_valid")]
        self._victim_order = [p for p in self._everyone if _overrides(p, "victim_queue_order")]

    def _index_voters(self) -> None:
        self._voters = {
            point: [own for tier in self.tiers if (own := [plugin for plugin, _ in tier if plugin in self._at[point]])]
            for point in (Point.JOB_STARVING, Point.JOB_ENQUEUED, Point.PREEMPTABLE, Point.RECLAIMABLE)
        }
        # A third voter can start afresh: see _victims.
        self._preempt_bounds, self._reclaim_bounds = (
            [tier[-1:] if tier[2:] else tier for tier in self._voters[point]]
            for point in (Point.PREEMPTABLE, Point.RECLAIMABLE)
        )

    def at(self, point: Point) -> Sequence[Plugin]:
        """Return the plugins that are enabled at a point, in tier order."""
        return self._at[point]

    def note(self, kind: StepKind, job: Job | None = None, task: str = "", node: str = "", reason: str = "") -> None:
        """Report a step that has just happened."""
        self._note(Step(kind, self.action, job.name if job else "", task, node, reason))

    # --- state ---

    def show_successor(self, enqueued: Job) -> Job | None:
        """Add the job that was hidden behind one that is now enqueued, and return it. See ``BacklogScheduler``."""
        if successor := self._leave_line(enqueued):
            self.jobs = dict(sorted({**self.jobs, successor.name: successor}.items()))
        return successor

    def place(self, task: Task, node: NodeInfo, status: TaskStatus) -> None:
        """Allocate or pipeline a pending task on a node."""
        task.job.set_status(task, status)
        task.node = node.name
        node.add(task)
        self.index.touch(node.name)
        self.touched[task.name] = task
        self._forget_order(task)
        for plugin in self._counting:
            plugin.allocated(task)

    def unplace(self, task: Task) -> None:
        """Undo ``place``."""
        node = self.nodes[task.node]
        node.remove(task)
        self.index.touch(node.name)
        task.job.set_status(task, TaskStatus.PENDING)
        del self.touched[task.name]
        self._forget_order(task)
        for plugin in self._counting:
            plugin.deallocated(task)
        task.node = ""

    def restate(self, task: Task, status: TaskStatus) -> None:
        """Evict a running task, or undo its eviction."""
        node = self.nodes[task.node]
        node.remove(task)
        task.job.set_status(task, status)
        node.add(task, is_victim=status is TaskStatus.RELEASING)
        self._forget_order(task)
        self.index.touch(node.name)
        for plugin in self._counting:
            if status is TaskStatus.RELEASING:
                plugin.deallocated(task)
            else:
                plugin.allocated(task)

    def _forget_order(self, task: Task) -> None:
        if self.are_queues_coupled:
            self._queue_keys.clear()
        else:
            self._queue_keys.pop(task.job.queue, None)

    def bind_fails(self, operation: Operation) -> bool:
        """Return whether this operation's bind is set to fail. It fails only once."""
        name = operation.task.name
        if operation.kind is not StepKind.ALLOCATE or name not in self._failing_binds:
            return False
        self._failing_binds.discard(name)
        return True

    def carry_out(self, kind: StepKind, task: Task) -> None:
        """Commit one operation: a bind, an eviction or a pipelined task."""
        if kind is StepKind.ALLOCATE:
            task.job.set_status(task, TaskStatus.BINDING)
            del self.touched[task.name]
            self.bound.append(task)
        elif kind is StepKind.EVICT:
            self.evicted.append(task)
        else:
            self.pipelined[task.name] = task

    def dispatch(self, job: Job) -> None:
        """Bind all allocated tasks of a ready job."""
        for task in list(job.in_status(TaskStatus.ALLOCATED)):
            self.carry_out(StepKind.ALLOCATE, task)

    def close(self) -> None:
        """Undo pipelined and uncommitted tasks, and publish phases and nominated nodes. Bound tasks start to run."""
        for task in list(self.touched.values()):
            self.unplace(task)
        for task in self.evicted:
            task.was_evicted = True
            self.nodes[task.node].remove(task)
            self.nodes[task.node].add(task)
            self.index.touch(task.node)
        if self.configuration.updates_status:
            for task, node in self.nominations.values():
                task.nominated = node
        started, running = PodGroupPhase.RUNNING, TaskStatus.RUNNING
        waiting, pending = (PodGroupPhase.PENDING, PodGroupPhase.INQUEUE), TaskStatus.PENDING
        for job in self.jobs.values():
            if job.phase is started and job.counts[running] >= (job.min_available or 1):
                continue  # most jobs
            if job.phase in waiting and job.min_available and job.counts[pending] == len(job.tasks):
                continue  # the backlog
            if (phase := job.next_phase()) is PodGroupPhase.RUNNING or self.configuration.updates_status:
                job.phase = phase
        for task in self.bound:
            task.job.set_status(task, TaskStatus.RUNNING)
            task.nominated = ""

    # --- orders ---

    def job_key(self, job: Job) -> Key:
        """Return a job's sort key. Like the keys below, it asks the plugins first and then ``Ties``."""
        return (*[p.job_order(job) for p in self._job_order], *self.ties.job(job))

    def task_key(self, task: Task) -> Key:
        return (*self.task_rank(task), *self.ties.task(task))

    def task_rank(self, task: Task) -> Key:
        """Return the part of a task's sort key that the plugins decide."""
        return tuple([p.task_order(task) for p in self._task_order])

    def queue_key(self, queue: str) -> Key:
        if queue not in self._queue_keys:
            each = self.queues[queue]
            orders = (p.queue_order(each) for p in self.at(Point.QUEUE_ORDER))
            self._queue_keys[queue] = (*orders, each.created)
        return (*self._queue_keys[queue], *self.ties.queue(queue))

    def namespace_key(self, namespace: str, queue: str | None) -> Key:
        """Return a namespace's sort key within ``queue``, or across all queues for None."""
        return (
            *(p.namespace_order(namespace, queue) for p in self.at(Point.NAMESPACE_ORDER)),
            *self.ties.namespace(namespace),
        )

    def namespace_weight(self, namespace: str) -> int:
        """Return the namespace's weight as of the start of the session."""
        return self._weights.get(namespace, 1)

    def victims_in_order(self, victims: Sequence[Task], preemptor: Task) -> list[Task]:
        """Sort victims: queues by the plugins or else in reverse order, then jobs and tasks in reverse order."""
        if len(victims) < 2:
            return list(victims)
        mine, job_order = self.queues[preemptor.job.queue], self.at(Point.JOB_ORDER)
        by_queue: dict[str, list[Task]] = {}
        for task in victims:
            by_queue.setdefault(task.job.queue, []).append(task)
        queues = sorted(by_queue, key=self.queue_key, reverse=True)
        queues.sort(key=lambda q: [p.victim_queue_order(self.queues[q], mine) or () for p in self._victim_order])
        for tasks in by_queue.values():
            if len(tasks) > 1:
                tasks.sort(key=lambda t: ([p.job_order(t.job) for p in job_order], self.task_key(t)), reverse=True)
        return [task for queue in queues for task in by_queue[queue]]

    # --- plugin calls ---

    def job_valid(self, job: Job) -> str | None:
        """Return why the job is not tried at all, or None."""
        return next(filter(None, [p.job_valid(job) for p in self._validating]), None)

    def job_ready(self, job: Job) -> bool:
        return all(p.job_ready(job) for p in self.at(Point.JOB_READY))

    def job_pipelined(self, job: Job) -> bool:
        return all(p.job_pipelined(job) for p in self.at(Point.JOB_PIPELINED))

    def job_starving(self, job: Job) -> bool:
        """Return whether all voters of the first tier with a vote agree that the job starves."""
        has_vote = False
        for tier in self._voters[Point.JOB_STARVING]:
            for plugin in tier:
                if (vote := plugin.job_starving(job)) is False:
                    return False
                has_vote = has_vote or vote is not None
            if has_vote:
                return True
        return False

    def enqueue_refusal(self, job: Job) -> str:
        """Return why the job is not enqueued, or "". The first tier with a vote decides."""
        voters = next(iter(self._voters[Point.JOB_ENQUEUED]), [])
        # The last refusal is the most specific one: overcommit precedes the queue plugins.
        return next(filter(None, (plugin.enqueue_refusal(job) for plugin in reversed(voters))), "")

    def overused(self, queue: str) -> bool:
        return any(p.overused(self.queues[queue]) for p in self.at(Point.OVERUSED))

    def allocatable(self, task: Task) -> bool:
        queue = self.queues[task.job.queue]
        return all(p.allocatable(queue, task) for p in self.at(Point.ALLOCATABLE))

    def preemptive(self, task: Task) -> bool:
        queue = self.queues[task.job.queue]
        return all(p.preemptive(queue, task) for p in self.at(Point.PREEMPTIVE))

    def preemptable(self, preemptor: Task, candidates: Sequence[Task]) -> list[Task]:
        """Return the victims for a task of the same queue."""
        return self._victims(Point.PREEMPTABLE, lambda p: p.preemptable(preemptor, candidates))

    def reclaimable(self, reclaimer: Task, candidates: Sequence[Task]) -> list[Task]:
        """Return the victims for a task of another queue."""
        return self._victims(Point.RECLAIMABLE, lambda p: p.reclaimable(reclaimer, candidates))

    def preemptable_jobs(self, priority: int, jobs: Sequence[Job]) -> set[Job]:
        """Return the jobs whose tasks ``preemptable`` might return for another job of this priority."""
        found: set[Job] = set()
        for tier in self._preempt_bounds:
            left = jobs
            for plugin in tier:
                left = plugin.preemptable_jobs(priority, left)
            found.update(left)
        return found

    def spare_tasks(self, tasks: Sequence[Task]) -> set[Task]:
        """Return those tasks of one queue that ``reclaimable`` might return."""
        found: set[Task] = set()
        for tier in self._reclaim_bounds:
            left = tasks
            for plugin in tier:
                left = left and plugin.spare_tasks(left)
            found.update(left)
        return found

    def _victims(self, point: Point, choose: Callable[[Plugin], list[Task] | None]) -> list[Task]:
        """Intersect the choices of a tier's plugins. The first tier with a victim decides."""
        for tier in self._voters[point]:
            victims: list[Task] = []
            for plugin in tier:
                if (chosen := choose(plugin)) is None:
                    continue
                # Today's code takes an empty intersection for "no vote yet", so the next plugin starts afresh.
                victims = [task for task in victims if task in chosen] if victims else chosen
                if not chosen or (not victims and self.follows_the_design()):
                    break
            if victims:
                return victims
        return []

    # --- nodes ---

    def why_never(self, task: Task, node: NodeInfo) -> str | None:
        """Return why no eviction can make the node feasible, or None."""
        return next(filter(None, (p.predicate(task, node) for p in self._predicates)), None)

    def why_not(self, task: Task, node: NodeInfo) -> str | None:
        """Return why the task cannot use the node even once releasing tasks are gone, or None."""
        short = self._short_of(task, node)
        return f"insufficient {resource_name(short)}" if short else self.why_never(task, node)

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
        others = self.pre_predicate(task)
        return [node for node in nodes if self.admits(task, node) and not (others and others.why_not(node.node))]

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
            batch = [plugin for plugin in self._batch_order if plugin.has_batch_order(task, "")]
            if not batch:
                others = self.pre_predicate(task)
                if others is None or others.why_not(node.node) is None:
                    return node
            elif len(batch) == 1 and (weight := batch[0].spreading_weight(task)) and not self.pre_predicate(task):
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
            ranks = self.index.ranked(task, nodes, self.admits, self.rank)
            if ranks and (others := self.pre_predicate(task)):
                ranks = [(rank, node) for rank, node in ranks if not others.why_not(node.node)]
        else:
            ranks = [(rank, n) for n in self.admitting(task, nodes) if (rank := self.rank(task, n)) is not None]
        if not ranks:
            return []
        first = min(rank[0] for rank, _ in ranks)
        is_sampled = self.ties.nodes and self.ties.nodes.is_sampled and len(ranks) > ALWAYS_SCORED_NODES
        ranks = [each for each in ranks if each[0][0] == first]
        batch = self.batch_scores(task, [node for _, node in ranks], near)
        scores = {node: batch.get(node.name, 0) - rank[1] for rank, node in ranks}
        best = max(scores.values())
        tied = (node for node, score in scores.items() if is_sampled or score == best)
        return sorted(tied, key=lambda node: (-scores[node], self.ties.node(task, node.name)))

    def gradients(self, job: Job) -> list[list[str]] | None:
        """Return the HyperNodes to try, tier by tier, or None if the job may go anywhere.

        As upstream, soft mode is hard mode with the whole cluster as the highest tier.
        """
        topology = job.spec.network_topology
        if topology is None or self.topology is None:
            return None
        tier = self.hyper_nodes.tier(TOP) if topology.mode is TopologyMode.SOFT else topology.highest_tier_allowed
        return None if tier is None else self.topology.gradients(job, tier, topology.labels)

    def follows_the_design(self) -> bool:
        """Return whether this is a 2019 edition, in which namespaces take turns."""
        return self.configuration.edition is not Edition.CURRENT


_METHODS = {
    Point.JOB_ORDER: Plugin.job_order,
    Point.JOB_READY: Plugin.job_ready,
    Point.JOB_PIPELINED: Plugin.job_pipelined,
    Point.JOB_STARVING: Plugin.job_starving,
    Point.JOB_ENQUEUED: Plugin.enqueue_refusal,
    Point.TASK_ORDER: Plugin.task_order,
    Point.QUEUE_ORDER: Plugin.queue_order,
    Point.NAMESPACE_ORDER: Plugin.namespace_order,
    Point.PREEMPTABLE: Plugin.preemptable,
    Point.RECLAIMABLE: Plugin.reclaimable,
    Point.PREEMPTIVE: Plugin.preemptive,
    Point.OVERUSED: Plugin.overused,
    Point.ALLOCATABLE: Plugin.allocatable,
    Point.PREDICATE: Plugin.predicate,
    Point.NODE_ORDER: Plugin.node_order,
}


@cache
def _implemented(plugin: type[Plugin]) -> frozenset[Point]:
    return frozenset(point for point, method in _METHODS.items() if getattr(plugin, method.__name__) is not method)


def _overrides(plugin: Plugin, method: str) -> bool:
    return getattr(type(plugin), method) is not getattr(Plugin, method)

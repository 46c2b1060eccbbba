"""A session: one round of Volcano's scheduling, in which actions such as allocate and preempt run one after another.

A gang must get all its nodes or none, so actions first change the cluster tentatively. ``place`` puts a task on a node
and ``set_evicted`` takes a victim's room away, and both can be undone. ``carry_out`` makes a change final. A task
that needs the room of a victim cannot be bound yet; it is *pipelined*, and holds that room only for this session.

For example, a gang of three gets two tasks placed and finds no node for the third. The action calls ``unplace`` twice,
and the next job sees the cluster as it was. statement.py keeps the list of what to undo or to carry out.

Upstream works on a copy of the cluster. Here a session changes the scheduler's own state, and ``close`` undoes what is
still tentative. Each session creates its plugins anew. Actions ask them through ``orders`` (who goes first),
``votes`` (who may run or be evicted) and ``chooser`` (on which node).
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field

from reference.framework.neighbourhood import Neighbourhood
from reference.schedulers.volcano.api import Job, PodGroupPhase, Queue, Task, TaskStatus, TopologyMode
from reference.schedulers.volcano.hypernodes import TOP, HyperNodes
from reference.schedulers.volcano.index import NodeIndex
from reference.schedulers.volcano.node_choice import NodeChooser
from reference.schedulers.volcano.nodes import NodeInfo
from reference.schedulers.volcano.options import Configuration, Edition, PluginOption, Point
from reference.schedulers.volcano.orders import Orders
from reference.schedulers.volcano.plugins import PLUGINS, Plugin
from reference.schedulers.volcano.plugins.network_topology import NetworkTopologyAware
from reference.schedulers.volcano.statement import Operation, Step, StepKind
from reference.schedulers.volcano.tiers import Tiers
from reference.schedulers.volcano.ties import Ties
from reference.schedulers.volcano.usage import QueueUsage
from reference.schedulers.volcano.votes import Votes


@dataclass(slots=True)
class Decisions:
    """What the actions of a session have done so far. The dictionaries are by the name of the task."""

    unbound: dict[str, Task] = field(default_factory=dict)
    """The tasks that are placed but not bound. ``close`` takes them off their nodes."""
    bound: list[Task] = field(default_factory=list)
    evicted: list[Task] = field(default_factory=list)
    pipelined: dict[str, Task] = field(default_factory=dict)
    nominations: dict[str, tuple[Task, str]] = field(default_factory=dict)
    """The node that a task tries first in the next session, because it has evicted others there."""
    preemptors: dict[str, tuple[str, str]] = field(default_factory=dict)
    """For a victim, the job and the action that last chose it."""


class Session:
    """The state that actions see and change. ``Scheduler.open_session`` makes one.

    ``jobs``, ``queues`` and ``nodes`` are sorted by name, for determinism. As upstream, jobs of unknown queues are
    skipped. ``note`` receives each step. ``leave_line`` is told of each enqueued job: see ``show_successor``.
    """

    def __init__(
        self,
        *,
        configuration: Configuration,
        jobs: Mapping[str, Job],
        queues: Mapping[str, Queue],
        nodes: Mapping[str, NodeInfo],
        hyper_nodes: HyperNodes,
        index: NodeIndex,
        namespace_weights: Mapping[str, int],
        failing_binds: set[str],
        note: Callable[[Step], None],
        total: Mapping[str, int],
        ties: Ties,
        around: Neighbourhood,
        usage: QueueUsage,
        leave_line: Callable[[Job], Job | None],
    ) -> None:
        # The cluster, which the scheduler lends to the session
        self.configuration = configuration
        self.jobs = {name: job for name, job in jobs.items() if job.queue in queues}
        self.queues = queues
        self.nodes = nodes
        self.hyper_nodes = hyper_nodes
        """The tree of network domains, such as racks."""
        self.index = index
        """Caches the scores of nodes. It must be told of each node that changes."""
        self.around = around
        """Which pods are where, for the rules between pods."""
        self.total = total
        """The allocatable amount of all nodes."""
        self.usage = usage.update(self.jobs)
        """By queue. It is valid only while the plugins are created."""
        self.ties = ties
        """Decides where upstream's order is arbitrary."""
        self._namespace_weights = dict(namespace_weights)
        self._failing_binds = failing_binds
        self._note = note
        self._leave_line = leave_line

        # The progress of the session
        self.action = ""
        """The name of the running action."""
        self.decisions = Decisions()
        self.prefiltered: set[str] = set()
        """The tasks for which upstream has run PreFilter in this session."""

        # The plugins, which read the fields above, and the three kinds of question that they answer
        self.plugins = Tiers(
            [[(self._create(option), option.points) for option in tier] for tier in configuration.tiers]
        )
        self.orders = Orders(self.plugins, queues, ties)
        self.votes = Votes(self.plugins, queues, self.follows_the_design())
        self.chooser = NodeChooser(self.plugins, configuration, nodes, index, around, ties)
        self._counting = self.plugins.overriding("allocated")
        """The plugins that count what tasks use."""
        self.topology = next((plugin for plugin in self.plugins.all if isinstance(plugin, NetworkTopologyAware)), None)

    def _create(self, option: PluginOption) -> Plugin:
        is_hierarchical = Point.HIERARCHY in option.points
        return PLUGINS[option.name](self, is_hierarchical, dict(option.arguments))

    def note(self, kind: StepKind, job: Job | None = None, task: str = "", node: str = "", reason: str = "") -> None:
        """Report a step that has just happened."""
        self._note(Step(kind, self.action, job.name if job else "", task, node, reason))

    # --- state ---

    def show_successor(self, enqueued: Job) -> Job | None:
        """Add and return the job that was hidden behind one that is now enqueued.

        Of many equal waiting jobs, ``BacklogScheduler`` shows a session only the first, to save time.
        """
        if successor := self._leave_line(enqueued):
            self.jobs = dict(sorted({**self.jobs, successor.name: successor}.items()))
        return successor

    def place(self, task: Task, node: NodeInfo, status: TaskStatus) -> None:
        """Allocate or pipeline a pending task on a node."""
        task.job.set_status(task, status)
        task.node = node.name
        node.add(task)
        self.index.touch(node.name)
        self.decisions.unbound[task.name] = task
        self.orders.forget_keys_for(task)
        for plugin in self._counting:
            plugin.allocated(task)

    def unplace(self, task: Task) -> None:
        """Undo ``place``."""
        node = self.nodes[task.node]
        node.remove(task)
        self.index.touch(node.name)
        task.job.set_status(task, TaskStatus.PENDING)
        del self.decisions.unbound[task.name]
        self.orders.forget_keys_for(task)
        for plugin in self._counting:
            plugin.deallocated(task)
        task.node = ""

    def set_evicted(self, task: Task, is_evicted: bool) -> None:
        """Evict a running task, or undo its eviction. It stays on its node, as releasing."""
        node = self.nodes[task.node]
        node.remove(task)
        task.job.set_status(task, TaskStatus.RELEASING if is_evicted else TaskStatus.RUNNING)
        node.add(task, is_victim=is_evicted)
        self.orders.forget_keys_for(task)
        self.index.touch(node.name)
        for plugin in self._counting:
            if is_evicted:
                plugin.deallocated(task)
            else:
                plugin.allocated(task)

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
            del self.decisions.unbound[task.name]
            self.decisions.bound.append(task)
        elif kind is StepKind.EVICT:
            self.decisions.evicted.append(task)
        else:
            self.decisions.pipelined[task.name] = task

    def dispatch(self, job: Job) -> None:
        """Bind all allocated tasks of a ready job."""
        for task in list(job.in_status(TaskStatus.ALLOCATED)):
            self.carry_out(StepKind.ALLOCATE, task)

    def close(self) -> None:
        """Undo pipelined and uncommitted tasks, and publish phases and nominated nodes. Bound tasks start to run."""
        for task in list(self.decisions.unbound.values()):
            self.unplace(task)
        for task in self.decisions.evicted:
            task.was_evicted = True
            # Adding it again makes it an ordinary terminating task, and no longer a victim of this session.
            self.nodes[task.node].remove(task)
            self.nodes[task.node].add(task)
            self.index.touch(task.node)
        if self.configuration.updates_status:
            for task, node in self.decisions.nominations.values():
                task.nominated = node
        self._publish_phases()
        for task in self.decisions.bound:
            task.job.set_status(task, TaskStatus.RUNNING)
            task.nominated = ""

    def _publish_phases(self) -> None:
        """Give each PodGroup its next phase. This visits every job in every session, so it skips the usual cases."""
        started, waiting = PodGroupPhase.RUNNING, (PodGroupPhase.PENDING, PodGroupPhase.INQUEUE)
        running, pending = TaskStatus.RUNNING, TaskStatus.PENDING
        for job in self.jobs.values():
            if job.phase is started and job.counts[running] >= (job.min_available or 1):
                continue  # it still runs
            if job.phase in waiting and job.min_available and job.counts[pending] == len(job.tasks):
                continue  # it still waits
            phase = job.next_phase()
            if phase is started or self.configuration.updates_status:
                job.phase = phase

    # --- questions ---

    def namespace_weight(self, namespace: str) -> int:
        """Return the namespace's weight as of the start of the session."""
        return self._namespace_weights.get(namespace, 1)

    def gradients(self, job: Job) -> list[list[str]] | None:
        """Return the HyperNodes to try, from the lowest tier of the network up, or None if the job may go anywhere.

        As upstream, soft mode is hard mode with the whole cluster as the highest tier.
        """
        topology = job.spec.network_topology
        if topology is None or self.topology is None:
            return None
        tier = self.hyper_nodes.tier(TOP) if topology.mode is TopologyMode.SOFT else topology.highest_tier_allowed
        return None if tier is None else self.topology.gradients(job, tier, topology.labels)

    def follows_the_design(self) -> bool:
        """Return whether this is Volcano as its design documents of 2019 had it, in which namespaces take turns."""
        return self.configuration.edition is not Edition.CURRENT

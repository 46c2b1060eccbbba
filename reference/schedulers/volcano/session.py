"""A session: one round of Volcano's scheduling, and all that its actions need for it.

Volcano schedules in rounds. Each runs the configured *actions*, such as enqueue, allocate and preempt, one after
another. An action is a fixed procedure, and leaves every judgement to the configured *plugins*, such as priority or
gang. A `Session` creates those plugins anew, and gives the actions one object for each kind of question.

A *job* is a PodGroup, and a *task* is one of its pods. To start a job, the action allocate goes through these:

    session.orders       Which queue, job and task comes first?
    session.votes        May the task's queue take that much?
    session.chooser      Which node is best for the task?
    session.decisions    Put it there, tentatively. Bind all tasks once the job has enough, or else take them off again.
    session.log          Report each of these steps.

The real Volcano gives each session a copy of the cluster. Here a session changes the scheduler's own jobs and nodes,
and ``close`` undoes what is still tentative.
"""

from collections.abc import Callable, Mapping

from reference.schedulers.volcano.api import Job, PodGroupPhase, Queue, TaskStatus
from reference.schedulers.volcano.decisions import Decisions
from reference.schedulers.volcano.node_choice import NodeChooser
from reference.schedulers.volcano.node_table import NodeTable
from reference.schedulers.volcano.options import Configuration, Edition, PluginOption, Point
from reference.schedulers.volcano.orders import Orders
from reference.schedulers.volcano.plugins import PLUGINS, Plugin
from reference.schedulers.volcano.statement import StepLog
from reference.schedulers.volcano.tiers import Tiers
from reference.schedulers.volcano.ties import Ties
from reference.schedulers.volcano.usage import QueueUsage
from reference.schedulers.volcano.votes import Votes

_WAITING_PHASES = (PodGroupPhase.PENDING, PodGroupPhase.INQUEUE)
"""A PodGroup is Pending until the action enqueue accepts it, and then Inqueue until enough of its tasks run."""


class Session:
    """The state that actions see and change. ``Scheduler.open_session`` makes one.

    ``jobs`` and ``queues`` are sorted by name, so that a session is repeatable. ``failing_binds`` names the tasks whose
    next bind fails, and ``leave_line`` is explained at ``show_successor``.
    """

    def __init__(
        self,
        *,
        configuration: Configuration,
        jobs: Mapping[str, Job],
        queues: Mapping[str, Queue],
        nodes: NodeTable,
        usage: QueueUsage,
        namespace_weights: Mapping[str, int],
        ties: Ties,
        failing_binds: set[str],
        log: StepLog,
        leave_line: Callable[[Job], Job | None],
    ) -> None:
        self.configuration = configuration
        self.jobs = {name: job for name, job in jobs.items() if job.queue in queues}
        """Like the real Volcano, a session ignores the jobs of a queue that does not exist."""
        self.queues = queues
        self.nodes = nodes
        self.usage = usage.update(self.jobs)
        """What the jobs of each queue hold and request as the session opens. Plugins begin their own sums with it."""
        self.ties = ties
        """Decides between equal jobs, tasks or nodes, where the real Volcano's order is arbitrary."""
        self.log = log
        self._namespace_weights = namespace_weights
        self._leave_line = leave_line

        # Plugins read the fields above when they are created. The configuration lists them in tiers, most important
        # first, and gives each its ``points``: the kinds of question on which it has a say.
        self.plugins = Tiers(
            [[(self._create_plugin(option), option.points) for option in tier] for tier in configuration.tiers]
        )
        self.orders = Orders(self.plugins, queues, ties)
        self.votes = Votes(self.plugins, queues, self.follows_the_design())
        self.chooser = NodeChooser(self.plugins, configuration, nodes, ties)
        counting_plugins = self.plugins.overriding("allocated")  # those that want to hear of each placed task
        self.decisions = Decisions(nodes, counting_plugins, self.orders, failing_binds)

    def _create_plugin(self, option: PluginOption) -> Plugin:
        is_hierarchical = Point.HIERARCHY in option.points  # enableHierarchy: it treats the queues as a tree
        return PLUGINS[option.name](self, is_hierarchical, dict(option.arguments))

    def follows_the_design(self) -> bool:
        """Return whether to behave like Volcano of 2019, in which namespaces take turns, and not like today's."""
        return self.configuration.edition is not Edition.CURRENT

    def namespace_weight(self, namespace: str) -> int:
        """Return the namespace's weight for those turns, as of the start of the session."""
        return self._namespace_weights.get(namespace, 1)

    def show_successor(self, enqueued: Job) -> Job | None:
        """Add and return the job that was hidden behind one that is now enqueued, if there is one.

        A simulation can have thousands of equal jobs that wait to be enqueued. To save time, its scheduler keeps them
        in a line, and a session sees only the first. ``leave_line`` takes that one out, and returns the next.
        """
        successor = self._leave_line(enqueued)
        if successor:
            self.jobs = dict(sorted({**self.jobs, successor.name: successor}.items()))
        return successor

    def close(self) -> None:
        """End the session, and leave the jobs and nodes as the next one will find them.

        Volcano now updates the status of pods and PodGroups. Without ``configuration.updates_status``, a part of that
        is left out, because the specs with which this scheduler is compared do not model it.
        """
        self.decisions.undo_tentative()
        self.decisions.let_victims_terminate()
        if self.configuration.updates_status:
            self.decisions.publish_nominations()
        self._publish_phases()  # before the bound tasks run, which in a real cluster they do only after the session
        self.decisions.start_bound_tasks()
        for plugin in self.plugins.all:
            plugin.close()

    def _publish_phases(self) -> None:
        """Give each PodGroup its next phase. Without ``updates_status``, the only change that lasts is to Running."""
        for job in self.jobs.values():
            if not _is_sure_to_keep_phase(job):
                phase = job.next_phase()
                if phase is PodGroupPhase.RUNNING or self.configuration.updates_status:
                    job.phase = phase


def _is_sure_to_keep_phase(job: Job) -> bool:
    """Return True for the usual jobs, which still run or still wait as a whole. This is quicker than ``next_phase``."""
    if job.phase is PodGroupPhase.RUNNING:
        return job.counts[TaskStatus.RUNNING] >= max(job.min_available, 1)
    has_only_pending_tasks = job.counts[TaskStatus.PENDING] == len(job.tasks)
    return job.phase in _WAITING_PHASES and job.min_available > 0 and has_only_pending_tasks

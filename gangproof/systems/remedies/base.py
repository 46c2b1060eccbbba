"""The remedies of a system, and the rules that its changes must follow."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from functools import cached_property
from typing import Any

from gangproof.analysis.editing.edits import Edit
from gangproof.analysis.editing.source import Source
from gangproof.analysis.editing.steps import ApplyPhase, ApplyStep
from gangproof.analysis.verification.results import Question
from gangproof.systems.remedies import deletions, holds, minimums, namespaces, node_pools, nodes, pods, references
from gangproof.systems.remedies.scope import Scope, is_small
from gangproof.systems.remedies.setting import Remedy, Risk, Setting, SettingChange, one_of
from reference.cluster import Application, Cluster, Node, ReasonCode, TaskGroup

Objects = Mapping[tuple[str, str], Any]
"""The values of a system's own objects, by kind and name."""
_MAX_RESTARTS = 8
_BEFORE_NODES = (ReasonCode.MISSING_QUEUE, ReasonCode.MISSING_OBJECT, ReasonCode.QUEUE_CLOSED, ReasonCode.SUSPENDED)
"""With these causes, the scheduler does not look at the nodes."""


class Remedies:
    """What any Kubernetes cluster allows. A system overrides the methods that it has something to add to."""

    api_group = ""
    """The group of the objects that ``refusals`` is about."""
    seconds_to_forget = 5
    """How long the scheduler needs to give away what a deleted workload held, and to forget its name."""
    has_placeholders = False
    notices_freed_nodes = True
    """Whether the scheduler tries a gang again when another scheduler's pod leaves a node."""

    def __init__(self, scope: Scope) -> None:
        self.scope = scope

    def all(self) -> Iterator[Remedy]:
        """Yield the remedies that the problem's causes suggest. Some may be empty."""
        scope, short = self.scope, self.short_groups
        groups = [group for _, group in short]
        yield list(deletions.leftovers(scope))
        yield from self.own()
        limits = [*self.limits(), *namespaces.namespace_quotas(scope, self.has_placeholders)]
        is_unseen = scope.gangs and len(list(scope.with_cause(*_BEFORE_NODES))) == len(scope.gangs)
        more = [] if is_unseen else list(nodes.more_nodes(scope, self.groups_to_place(), self.join))
        if not (scope.is_present or is_small(scope.cluster)):
            # Trials are costly here, and a change for the gangs of one example leaves the many others exposed.
            yield self.with_restarts(list(minimums.whole_gangs(scope)))
            yield [*more, *nodes.back_in_service(scope), *limits]
            return
        yield list(nodes.back_in_service(scope))
        pools = list(node_pools.opened_pools(scope, self.as_placed)) if scope.is_about_starting else []
        yield from pools
        if scope.is_about_starting:
            for propose in (deletions.leaked_groups, references.references, holds.releases, minimums.lower_minimum):
                yield list(propose(scope))
            yield list(minimums.rollouts(scope))
            for moves in (nodes.labels(scope, groups), pods.selectors(scope, short), pods.tolerations(scope, short)):
                yield list(map(node_pools.as_workload_change, moves) if pools else moves)
            yield list(nodes.taints(scope, groups))
            yield list(pods.smaller_pods(scope, short))
            yield list(pods.rules_between_pods(scope))
            yield list(namespaces.namespace_rules(scope))
            short_of_pods = (scope.work(gang.name) for gang, _ in scope.with_cause(ReasonCode.SHORT_OF_PODS))
            yield [one_of(scope.resubmit(each, "", Risk.WORKLOAD)) for each in short_of_pods if each.dependents]
            yield list(deletions.fillers(scope, self.notices_freed_nodes))
            yield list(deletions.cleanups(scope))
            yield list(deletions.blockers(scope))
        if scope.question is not Question.QUOTA:
            yield self.with_restarts(list(minimums.whole_gangs(scope)))
        if scope.question is Question.DEADLOCK and scope.is_present:
            yield from self._requeues()
        if scope.question is None:
            yield [each for name, each in self.restarts.items() if name not in scope.causes]
        yield limits
        if more:
            yield [*more, *limits]

    def own(self) -> Iterator[Remedy]:
        """Yield the system's own remedies, except for higher limits."""
        return iter(())

    def limits(self) -> Iterator[Setting]:
        """Yield the upper limits of the gangs' queues. Children come first, as they must not exceed their parents."""
        return iter(())

    def safeguards(self) -> Iterator[Setting]:
        """Yield settings that may keep a resolved problem from returning."""
        return iter(())

    def for_ordinary_pods(self) -> Iterator[SettingChange]:
        """Yield the changes that together let the gangs' queues admit their requests of CPUs and memory."""
        return iter(())

    def against_doubt(self) -> Iterator[SettingChange]:
        """Yield the changes that together rule out what keeps the model from deciding whether the gangs start."""
        return iter(())

    def against_loop(self) -> Iterator[SettingChange]:
        """Yield the changes of the configuration that may end the gangs' eviction loop, the mildest first."""
        return iter(())

    @staticmethod
    def workaround(question: Question | None) -> str:
        """Say what users do about a flaw that no safe setting removes. None stands for an eviction loop."""
        match question:
            case Question.NEVER_STARTS:
                return "Keep each gang within the share of its queue, and let no service borrow from other queues."
            case Question.DEADLOCK:
                return (
                    "Give each job a deadline, such as activeDeadlineSeconds, so that a stuck one frees what it holds. "
                    "Submit gangs that do not fit together one after the other."
                )
            case Question.BELOW_MINIMUM:
                return "Give gangs the highest priority of their queue, and let a job that loses a pod restart whole."
            case Question.QUOTA:
                return "Limit the namespaces with ResourceQuotas, which the API server enforces."
            case None:
                return "Give the gangs one priority, and keep each queue within its own share."

    def ruled_out(self) -> Iterator[tuple[str, str]]:
        """Yield the usual remedies that are not worth a trial in this cluster, each with why."""
        return iter(())

    def untried(self) -> Iterator[str]:
        """Yield a sentence for each usual remedy that cannot be tried, with what the input lacks for it."""
        return iter(())

    def groups_to_place(self) -> list[TaskGroup]:
        """Return the pods that new nodes are for. Against evictions, those are the pods that evict."""
        scope = self.scope
        gangs = scope.cluster.applications if scope.question is Question.BELOW_MINIMUM else scope.gangs
        return [group for gang in gangs for group in self.as_placed(gang)]

    def as_placed(self, gang: Application) -> Sequence[TaskGroup]:
        """Return a gang's task groups with the constraints that they have when they reach the nodes."""
        return gang.task_groups

    @cached_property
    def short_groups(self) -> list[tuple[Application, TaskGroup]]:
        """The task groups that are too large for the nodes that they may use."""
        return list(nodes.short_groups(self.scope, self.as_placed))

    def join(self, model: Node, names: Sequence[str]) -> tuple[str, Sequence[Edit]]:
        """Return the words and edits that put copies of a node into its topology. Usually their labels do that."""
        return "", ()

    def restart(self, gang: str) -> SettingChange | None:
        """Return the change that makes a gang release what it holds and wait again."""
        work = self.scope.work(gang)
        return self.scope.resubmit(work, "", Risk.WORKLOAD) if work.owners else None

    @cached_property
    def restarts(self) -> dict[str, Setting]:
        """A restart of each gang that holds a part of what it needs. The one with the least to lose comes last."""
        bound = self.scope.cluster.pods_by_gang()
        holders = [each.name for each in self.scope.holders if each.hold is None][:_MAX_RESTARTS]
        holders.sort(key=lambda name: len(bound.get(name, ())))
        return {name: one_of(change) for name in reversed(holders) if (change := self.restart(name))}

    def _requeues(self) -> Iterator[Remedy]:
        """Yield the ways to end a deadlock by taking gangs out of it. The search keeps only those that must go."""
        scope = self.scope
        bound = scope.cluster.pods_by_gang()
        oldest_first = [gang.name for gang in reversed(scope.holders) if gang.name in scope.causes]
        largest_first = sorted(oldest_first, key=lambda name: -len(bound.get(name, ())))
        others = largest_first[1:][-_MAX_RESTARTS:]
        is_placed_singly = self.has_placeholders or scope.cluster.settings.kueue is not None
        if is_placed_singly or not all(gang.is_gang for gang in scope.gangs):
            # The new pods could take the freed room back one by one, so they must come later.
            yield [one_of(deletions.postponement(work)) for work in map(scope.work, others) if work.owners]
        else:
            for names in (others, largest_first[:1]):
                yield [self.restarts[name] for name in names if name in self.restarts]

    def with_restarts(self, settings: Sequence[Setting]) -> Remedy:
        """Add the restarts to settings that affect only the gangs that are admitted afterwards."""
        return [*settings, *self.restarts.values()] if settings else []

    @staticmethod
    def completed(source: Source, changes: Sequence[SettingChange]) -> Sequence[SettingChange]:
        """Return the changes with the steps and objects that they need only once."""
        return changes

    @staticmethod
    def remembering(source: Source, after: Cluster, restarted: Collection[str]) -> Cluster:
        """Return a changed cluster with what its scheduler has decided for good about the gangs of ``source``."""
        return after

    @staticmethod
    def set_aside(cluster: Cluster) -> set[str]:
        """Return the gangs that the scheduler may not try again if another takes their room between two steps."""
        return set()

    @staticmethod
    def side_effect(before: Cluster, after: Cluster, changes: Sequence[SettingChange]) -> str:
        """Return the harm that the steps of the changes would do, and that ``after`` does not show."""
        return ""

    @staticmethod
    def reload(source: Source) -> tuple[ApplyStep, ...]:
        """Return the steps after which a changed configuration is sure to be in force."""
        return (ApplyStep(ApplyPhase.RESTART, ("sleep", "5")),)

    @staticmethod
    def refusals(objects: Objects, key: tuple[str, str]) -> Iterator[str]:
        """Yield the name of each rule for which the system's webhook refuses the object ``key`` among ``objects``."""
        return iter(())

"""Remedies for Kueue: which ones each cause suggests, and in which order. The modules build them."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import cached_property, partial

from gangproof.analysis.editing.edits import assign, delete, remove
from gangproof.analysis.editing.steps import ApplyPhase, ApplyStep, kubectl, merge, target
from gangproof.analysis.editing.work import mappings
from gangproof.analysis.verification.results import Question
from gangproof.systems.kueue import admission_rules
from gangproof.systems.kueue.configuration import block_admission, integrations, managed_namespaces
from gangproof.systems.kueue.remedies import holds, placement, preemption, quotas, references
from gangproof.systems.kueue.remedies.objects import KueueObjects, cohort_of, quotas_of, requested_resources
from gangproof.systems.remedies.base import Remedies
from gangproof.systems.remedies.scope import is_small
from gangproof.systems.remedies.setting import Remedy, Risk, Setting, SettingChange, priced
from reference.cluster import Application, Cluster, ReasonCode, TaskGroup, total
from reference.cluster.amounts import resource_name
from reference.cluster.settings.kueue import KueueSettings
from reference.manifests.core.templates import section, text_at
from reference.manifests.kueue import GROUP


class KueueRemedies(Remedies):
    """Changes of ClusterQueues, LocalQueues, ResourceFlavors, Workloads and Kueue's Configuration."""

    api_group = GROUP
    seconds_to_forget = 12  # kube-scheduler backs off for up to 10 s
    notices_freed_nodes = False
    refusals = staticmethod(admission_rules.refusals)

    @staticmethod
    def set_aside(cluster: Cluster) -> set[str]:
        """A Workload without a topology domain returns when one of its own cohort ends, but not one of another."""
        kueue, waiting = cluster.settings.kueue or KueueSettings(), {app.name for app in cluster.applications}
        queues = {each.name: each for each in kueue.queues}
        queued = [w for w in kueue.workloads if w.name in waiting and not w.admission and w.queue in queues]
        cohorts = {each.queue.split(".")[1] for each in queued}
        if len(cohorts) < 2 or not any(each.levels for each in kueue.flavors):
            return set()
        return {each.name for each in queued if not queues[each.queue].strict_fifo}

    def own(self) -> Iterator[Remedy]:
        """Yield the remedies of each cause."""
        yield from self._against_overfilling()
        if self.scope.is_about_starting:
            yield from self._for_holds()
            yield from self._for_placement()
            if any(self.scope.with_cause(ReasonCode.QUOTA, ReasonCode.QUOTA_HELD, ReasonCode.QUEUE_ORDER)):
                yield from self._for_quota()

    @cached_property
    def _objects(self) -> KueueObjects:
        return KueueObjects(self.scope)

    @property
    def _may_overfill(self) -> bool:
        """Whether the problem can come from admitting more than the nodes hold."""
        return self.scope.question in (Question.DEADLOCK, Question.BELOW_MINIMUM) or len(self.scope.holders) > 1

    @cached_property
    def _is_unplaced(self) -> bool:
        """Whether a gang has quota or gets it, and then finds no nodes."""
        causes = self.scope.with_cause(ReasonCode.NO_NODE_FITS)
        return any(self.scope.statuses[gang.name].holds_quota or "flavor" not in why.details for gang, why in causes)

    def _against_overfilling(self) -> Iterator[Remedy]:
        """Yield the ways to keep Kueue from admitting more than the nodes can run."""
        scope, kueue = self.scope, self._objects
        may_overfill = self._may_overfill
        if scope.question is not Question.QUOTA:
            one_at_a_time = self.with_restarts(list(self.safeguards()) if may_overfill else [])
            needs_topology = may_overfill or self._is_unplaced
            by_node = self.with_restarts(list(placement.topology_awareness(kueue)) if needs_topology else [])
            # Admitting one Workload at a time would slow a large cluster down.
            yield from (one_at_a_time, by_node) if is_small(scope.cluster) else (by_node, one_at_a_time)
        if may_overfill or scope.question is Question.QUOTA or any(scope.with_cause(ReasonCode.NO_NODE_FITS)):
            yield self.with_restarts(list(quotas.quotas_within_nodes(kueue)))

    def _for_holds(self) -> Iterator[Remedy]:
        """Yield the remedies for Workloads that Kueue does not consider, or cannot give any quota."""
        scope, kueue = self.scope, self._objects
        yield list(holds.stop_policies(kueue))
        yield list(holds.inactive_workloads(kueue))
        yield list(references.corrected_labels(kueue))
        yield list(integrations(scope))
        yield list(managed_namespaces(scope))
        yield list(holds.admission_checks(kueue))
        is_unlabelled = any(not why.details.get("queue") for _, why in scope.with_cause(ReasonCode.MISSING_QUEUE))
        yield [*references.missing_objects(kueue), *(references.corrected_labels(kueue) if is_unlabelled else ())]
        yield list(holds.namespace_selectors(kueue))
        yield list(quotas.covered_resources(kueue))

    def _for_placement(self) -> Iterator[Remedy]:
        kueue = self._objects
        yield list(placement.submitter_templates(kueue))
        yield list(placement.preferred_topologies(kueue))
        yield self.with_restarts(list(placement.host_levels(kueue)) if self._is_unplaced else [])
        yield self.with_restarts(list(placement.flavor_tolerations(kueue, self.short_groups)))
        yield self.with_restarts(list(placement.flavor_labels(kueue, self.short_groups)))
        yield list(placement.job_tolerations(kueue))
        if any(each.levels for gang in self.scope.gangs for each in kueue.flavors(gang)):  # see ../retries.py
            yield list(quotas.shared_cohort(kueue, lends=False))

    def _for_quota(self) -> Iterator[Remedy]:
        """Yield the ways to get more quota in one flavor, to borrow it, or to take it from others."""
        kueue = self._objects
        policy = partial(quotas.queue_policy, kueue)
        flavors = dict.fromkeys(flavor for queue in kueue.cluster_queues for flavor, _ in quotas_of(queue))
        if len(flavors) > 1 and is_small(self.scope.cluster):
            yield from (list(quotas.raised_limits(kueue, [each])) for each in flavors)
        yield list(quotas.borrowed_flavors(kueue))
        yield list(quotas.shared_cohort(kueue, lends=True))
        yield policy("queueingStrategy", "BestEffortFIFO", Risk.LIMIT, ["BestEffortFIFO"])
        reclaim = policy("preemption.reclaimWithinCohort", "Never", Risk.EVICTION, ["Any"])
        levels = ["LowerPriority", "LowerOrNewerEqualPriority"]
        within = policy("preemption.withinClusterQueue", "Never", Risk.EVICTION, levels)
        borrow = policy("preemption.borrowWithinCohort.policy", "Never", Risk.EVICTION, ["LowerPriority"])
        yield within
        if any(map(cohort_of, kueue.cluster_queues)):
            yield from (reclaim, [*borrow, *reclaim, *within])
        yield list(quotas.lending_limits(kueue))

    def _options(self, gang: Application, group: TaskGroup) -> dict[str, TaskGroup]:
        """Return a task group with the labels and tolerations of each flavor that it can take, the likeliest first."""
        rules, own = group.constraints, dict(group.constraints.node_selector)
        options = {
            each.name: replace(
                group,
                constraints=replace(
                    rules,
                    node_selector=tuple(sorted({**own, **dict(each.node_labels)}.items())),
                    tolerations=(*rules.tolerations, *each.tolerations),
                ),
            )
            for each in self._objects.flavors(gang)
            if all(own.get(key, value) == value for key, value in each.node_labels)
        }
        nodes = self.scope.cluster.nodes  # a flavor without nodes is probably the fault
        return dict(sorted(options.items(), key=lambda each: any(n.admits(each[1].constraints) for n in nodes)))

    def as_placed(self, gang: Application) -> Sequence[TaskGroup]:
        """Add to each task group the labels and tolerations of the first flavor that it can take."""
        return [next(iter(self._options(gang, each).values()), each) for each in gang.task_groups]

    def limits(self) -> Iterator[Setting]:
        """Yield the limits of the flavors that new nodes would join. Quota in others would only overfill those."""
        first = {next(iter(self._options(gang, g)), "") for gang in self.scope.gangs for g in gang.task_groups}
        groups = (group for queue in self._objects.cluster_queues for group in queue.spec.list_of("resourceGroups"))
        choices = [[text_at(each, "name") for each in group.list_of("flavors")] for group in groups]
        flavors = {name for names in choices for name in first.intersection(names) or names}
        return quotas.raised_limits(self._objects, flavors)

    def safeguards(self) -> Iterator[Setting]:
        """Yield the admission of one Workload at a time."""
        price = "Kueue admits no Workload in any queue while the pods of another are not ready"
        return (priced(each, price) for each in block_admission(self.scope))

    def for_ordinary_pods(self) -> Iterator[SettingChange]:
        """Yield one change that covers what the gangs request."""
        return quotas.all_covered(self._objects)

    def against_doubt(self) -> Iterator[SettingChange]:
        """With a Topology, Kueue may not retry a Workload when one of another cohort ends. See ../retries.py."""
        if any(flavor.levels for gang in self.scope.gangs for flavor in self._objects.flavors(gang)):
            yield from (setting.at(1) for setting in quotas.shared_cohort(self._objects, lends=False))

    def against_loop(self) -> Iterator[SettingChange]:
        """Yield stricter policies of preemption."""
        return preemption.stricter_policies(self._objects)

    def restart(self, gang: str) -> SettingChange | None:
        """Requeue a Workload. A lower quota or a changed flavor does not reach one that is admitted."""
        work = self.scope.work(gang)
        workload = work.group
        if workload is None or workload.status.get("admission") is None or any(o.kind == "Pod" for o in work.owners):
            return None
        effects = [remove(workload.field, "status"), *(delete(o.field) for o in work.dependents if o.kind == "Pod")]
        for owner in work.owners:
            effects += [
                remove(owner.field, "status"),
                *(assign(m, "suspend", True) for m in mappings(owner.spec) if "suspend" in m.mapping()),
            ]
        templates, pod_sets = work.templates(), workload.spec.list_of("podSets")
        if len(templates) == len(pod_sets) == 1:
            for template, pod_set in zip(templates, pod_sets, strict=True):
                for key in ("nodeSelector", "tolerations"):  # Kueue takes back what the flavor added
                    value = section(pod_set, "template", "spec").mapping().get(key)
                    effects.append(assign(template.spec, key, value) if value else remove(template.spec, key))
        steps = (
            merge(ApplyPhase.STOP, workload, {"spec": {"active": False}}),
            kubectl(ApplyPhase.WAIT, "wait", *target(workload), "--for=condition=QuotaReserved=False", "--timeout=10m"),
            ApplyStep(ApplyPhase.WAIT, ("sleep", str(self.seconds_to_forget))),
            merge(ApplyPhase.START, workload, {"spec": {"active": True}}),
        )
        text = f"requeue Workload {workload.full_name}"
        evicts = (gang,) if work.running else ()
        return SettingChange(text, Risk.WORKLOAD, steps=steps, effects=tuple(effects), evicts=evicts, requeues=(work,))

    def untried(self) -> Iterator[str]:
        """A Topology is the usual remedy for gangs that get quota but no nodes."""
        if self.scope.question is Question.QUOTA or not self._may_overfill:
            return
        lacking = placement.lacking_for_topology(self._objects)
        if lacking:
            yield f"The usual remedy, topology-aware scheduling, was not tried: {lacking}."

    def ruled_out(self) -> Iterator[tuple[str, str]]:
        """Some controllers ask for resources that only count their work. Their pods are not in the Workload."""
        offered = total(node.capacity for node in self.scope.cluster.nodes)
        for gang, _ in self.scope.with_cause(ReasonCode.QUOTA):
            if not self.scope.work(gang.name).pods:
                for name in sorted(requested_resources([gang]) - offered.keys()):
                    yield (
                        f"give {resource_name(name)} a quota in ClusterQueue {gang.queue.rpartition('.')[2]}",
                        f"Kueue can admit {gang.name}. No node offers that resource, so it starts only if its "
                        "controller leaves the request out of its pods, which the input does not show",
                    )

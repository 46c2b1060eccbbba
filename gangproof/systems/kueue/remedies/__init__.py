"""Remedies for Kueue."""

from __future__ import annotations

import itertools
import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property, partial
from typing import Any, Final

from gangproof.analysis.slots import slots
from gangproof.analysis.verification.results import Question
from gangproof.editing.edits import END, Edit, assign, delete, remove
from gangproof.editing.steps import Phase, Step, create, kubectl, merge, target
from gangproof.editing.work import mappings
from gangproof.remedies.base import Remedies
from gangproof.remedies.namespaces import selected_by
from gangproof.remedies.nodes import HOSTNAME
from gangproof.remedies.pods import blocking_taints, closest, intended, toleration
from gangproof.remedies.scope import is_small
from gangproof.remedies.setting import Change, Remedy, Risk, Setting, number, one_of, quantity, switch, unit_of
from gangproof.remedies.workloads import creation, missing_names, renamed
from gangproof.systems.kueue import admission_rules
from gangproof.systems.kueue.configuration import block_admission, integrations, managed_namespaces, with_retry
from reference.cluster import MEMORY, VCORE, Application, Cluster, Node, ReasonCode, TaskGroup, total
from reference.cluster.amounts import exact, resource_name
from reference.cluster.edits import is_expected_to_finish
from reference.cluster.settings.kueue import KueueSettings, ResourceFlavor
from reference.errors import sample
from reference.manifests.core.amounts import amount_of
from reference.manifests.core.objects import Object
from reference.manifests.core.templates import section, text_at
from reference.manifests.kueue import GROUP
from reference.manifests.kueue.gangs import PRIORITY_CLASS, WORKLOAD_CLASS
from reference.manifests.kueue.management import QUEUE_NAME
from reference.manifests.quantity import base_name
from reference.parsing.document import Field

_DEFAULT_QUEUE: Final = "default"
_BY_HOST: Final = "by-host"
_OS: Final = "kubernetes.io/os"
_REQUIRED: Final = "kueue.x-k8s.io/podset-required-topology"
_PREFERRED: Final = "kueue.x-k8s.io/podset-preferred-topology"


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
        scope = self.scope
        is_unplaced = any(scope.statuses[g.name].holds_quota for g, _ in scope.with_cause(ReasonCode.NO_NODE_FITS))
        if scope.question is not Question.QUOTA:
            one_at_a_time = self.with_restarts(list(self.safeguards())) if self._may_overfill else []
            by_node = self.with_restarts(list(self._topology_awareness())) if self._may_overfill or is_unplaced else []
            # Admitting one Workload at a time would slow a large cluster down.
            yield from (one_at_a_time, by_node) if is_small(scope.cluster) else (by_node, one_at_a_time)
        if self._may_overfill or scope.question is Question.QUOTA or any(scope.with_cause(ReasonCode.NO_NODE_FITS)):
            yield self.with_restarts(list(self._quotas_within_nodes()))
        if not scope.is_about_starting:
            return
        yield from map(list, (self._stop_policies(), self._inactive(), self._requested_queues()))
        yield from map(list, (integrations(scope), managed_namespaces(scope), self._admission_checks()))
        is_unlabelled = any(not why.details.get("queue") for _, why in scope.with_cause(ReasonCode.MISSING_QUEUE))
        yield [*self._missing_objects(), *(self._requested_queues() if is_unlabelled else ())]
        yield from map(list, (self._namespace_selectors(), self._uncovered(), self._topologies()))
        yield self.with_restarts(list(self._host_levels()) if is_unplaced else [])
        yield self.with_restarts(list(self._flavor_tolerations()))
        yield self.with_restarts(list(self._flavor_labels()))
        yield list(self._job_tolerations())
        if any(each.levels for gang in scope.gangs for each in self._flavors(gang)):  # see retries.py
            yield list(self._shared_cohort(lends=False))
        if not any(scope.with_cause(ReasonCode.QUOTA, ReasonCode.QUOTA_HELD, ReasonCode.QUEUE_ORDER)):
            return
        flavors = dict.fromkeys(flavor for queue in self._cluster_queues for flavor, _ in _quotas(queue))
        if len(flavors) > 1 and is_small(scope.cluster):
            yield from (list(self._limits([each])) for each in flavors)
        yield list(self._borrowed_flavors())
        yield list(self._shared_cohort(lends=True))
        yield self._policy("queueingStrategy", "BestEffortFIFO", Risk.LIMIT, ["BestEffortFIFO"])
        reclaim = self._policy("preemption.reclaimWithinCohort", "Never", Risk.EVICTION, ["Any"])
        levels = ["LowerPriority", "LowerOrNewerEqualPriority"]
        within = self._policy("preemption.withinClusterQueue", "Never", Risk.EVICTION, levels)
        borrow = self._policy("preemption.borrowWithinCohort.policy", "Never", Risk.EVICTION, ["LowerPriority"])
        yield within
        if any(map(_cohort_of, self._cluster_queues)):
            yield from (reclaim, [*borrow, *reclaim, *within])
        yield list(self._lending_limits())

    def _policy(self, path: str, default: str, risk: Risk, values: Sequence[str]) -> list[Setting]:
        """Return, for each of the gangs' ClusterQueues, those ``values`` that come after its own."""
        keys, found = path.split("."), []
        for queue in self._cluster_queues:
            old = text_at(queue.spec, *keys) or default
            changes = [
                Change(f"set {path} of ClusterQueue {queue.name} to {new}", risk, (assign(queue.spec, keys, new),))
                for new in (values[values.index(old) + 1 :] if old in values else values)
            ]
            found += [one_of(*changes)] if changes else []
        return found

    def _topology_awareness(self) -> Iterator[Setting]:
        """With a Topology, Kueue admits a Workload only if its pods fit the nodes, and not by quota alone."""
        scope, index = self.scope, self.scope.index
        gangs = scope.gangs if scope.is_present else scope.cluster.applications
        names = {each.name for gang in gangs for each in self._flavors(gang) if not each.levels}
        flavors = [each for each in index.of(GROUP, "ResourceFlavor") if each.name in names]
        nodes, edits, spec = scope.cluster.nodes, list[Edit](), {"levels": [{"nodeLabel": HOSTNAME}]}
        known = next((each.name for each in index.of(GROUP, "Topology") if each.spec.value == spec), "")
        if any(HOSTNAME not in n.labels for n in nodes) or (not known and index.find(GROUP, "Topology", _BY_HOST)):
            return
        for each in flavors:
            edits.append(assign(each.spec, "topologyName", known or _BY_HOST))
            if not section(each.spec, "nodeLabels").mapping():  # a flavor with a Topology needs a label
                if any(node.labels.get(_OS) != "linux" for node in nodes):
                    return
                edits.append(assign(each.spec, ("nodeLabels", _OS), "linux"))
        shown = f"ResourceFlavor{'s' * (len(flavors) > 1)} {sample([each.name for each in flavors])}"
        topology = f"Topology {known}" if known else f"a new Topology {_BY_HOST}"
        text = f"turn on topology-aware scheduling in {shown}, with {topology}, which cannot be undone"
        manifest: dict[str, Any] = {"apiVersion": self._api, "kind": "Topology", "metadata": {"name": _BY_HOST}}
        new = () if known else ({**manifest, "spec": spec},)
        added, steps = tuple(map(scope.source.addition, new)), tuple(create(Phase.CREATE, each) for each in new)
        if edits:
            yield one_of(Change(text, Risk.SCHEDULER, tuple(edits), added, steps))

    def _host_levels(self) -> Iterator[Setting]:
        """Kueue sees taints and the room of single nodes only if a Topology ends with the hostname."""
        scope, names = self.scope, {each.name for gang in self.scope.gangs for each in self._flavors(gang)}
        flavors = (each for each in scope.index.of(GROUP, "ResourceFlavor") if each.name in names)
        used = {text_at(each.spec, "topologyName") for each in flavors}
        for each in (each for each in scope.index.of(GROUP, "Topology") if each.name in used):
            levels = [{"nodeLabel": text_at(level, "nodeLabel")} for level in each.spec.list_of("levels")]
            if {"nodeLabel": HOSTNAME} in levels or any(HOSTNAME not in node.labels for node in scope.cluster.nodes):
                continue
            spec = {"levels": [*levels, {"nodeLabel": HOSTNAME}]}
            manifest = {"apiVersion": self._api, "kind": "Topology", "metadata": {"name": each.name}, "spec": spec}
            # Its levels are immutable, and a finalizer keeps it while a flavor names it.
            steps = (
                kubectl(Phase.CREATE, "delete", *target(each), "--wait=false"),
                merge(Phase.CREATE, each, {"metadata": {"finalizers": None}}),
                create(Phase.CREATE, manifest),
            )
            text = f"replace Topology {each.name} with one that ends with {HOSTNAME}"
            yield one_of(Change(text, Risk.SCHEDULER, steps=steps, effects=(assign(each.field, "spec", spec),)))

    @property
    def _may_overfill(self) -> bool:
        scope = self.scope
        return scope.question in (Question.DEADLOCK, Question.BELOW_MINIMUM) or len(scope.holders) > 1

    @property
    def _settings(self) -> KueueSettings:
        return self.scope.cluster.settings.kueue or KueueSettings()

    @cached_property
    def _api(self) -> str:
        known = self.scope.index.of(GROUP, "ClusterQueue", "LocalQueue")
        return (text_at(known[0].field, "apiVersion") if known else "") or f"{GROUP}/v1beta2"

    @cached_property
    def _cluster_queues(self) -> list[Object]:
        fields = (self.scope.field(each) for each in self.scope.queues if each.is_leaf)
        found = (self.scope.source.object_at(each) for each in fields if each is not None)
        return [each for each in found if each is not None and each.kind == "ClusterQueue"]

    def _flavors(self, gang: Application) -> list[ResourceFlavor]:
        specs = (each for each in self._settings.queues if each.name == gang.queue)
        names = {quota.flavor for spec in specs for group in spec.resource_groups for quota in group.flavors}
        return [each for each in self._settings.flavors if each.name in names]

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
            for each in self._flavors(gang)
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
        groups = (group for queue in self._cluster_queues for group in queue.spec.list_of("resourceGroups"))
        choices = [[text_at(each, "name") for each in group.list_of("flavors")] for group in groups]
        return self._limits({name for names in choices for name in first.intersection(names) or names})

    def _limits(self, flavors: Collection[str]) -> Iterator[Setting]:
        """Yield the quotas and borrowing limits of the gangs' own ClusterQueues."""
        for queue in self._cluster_queues:
            for flavor, each in _quotas(queue):
                key = text_at(each, "name")
                for field in ("nominalQuota", "borrowingLimit") if flavor in flavors else ():
                    if (stated := each.get(field)) is not None:
                        what = f"the {field} for {key} in flavor {flavor} of ClusterQueue {queue.name}"
                        for own in self.scope.raised(what, each, field, base_name(key), amount_of(stated, key)):
                            yield replace(own, at=partial(_after_nodes, own))

    def _lending_limits(self) -> Iterator[Setting]:
        for queue in {each.name: each for own in self._cluster_queues for each in self._cohort(own)}.values():
            for flavor, each in _quotas(queue):
                key, lent, nominal = text_at(each, "name"), each.get("lendingLimit"), each.get("nominalQuota")
                if lent and nominal:
                    what = f"the lendingLimit for {key} in flavor {flavor} of ClusterQueue {queue.name}"
                    most, write = (
                        amount_of(nominal, key),
                        quantity(each, "lendingLimit", base_name(key), Risk.GUARANTEE),
                    )
                    yield from number(what, amount_of(lent, key), most, most, write, base_name(key))

    def _quotas_within_nodes(self) -> Iterator[Setting]:
        """Kueue admits by quota alone, so a quota above the nodes admits more than can run."""
        scope, flavors = self.scope, {each.name: each for each in self._settings.flavors}
        sharing: dict[tuple[str, str], list[tuple[str, Field, int]]] = {}
        for queue in scope.index.of(GROUP, "ClusterQueue"):
            for flavor, each in _quotas(queue):
                if old := amount_of(each.need("nominalQuota", "a quantity"), key := text_at(each, "name")):
                    sharing.setdefault((flavor, key), []).append((queue.name, each, old))
        own = {(flavor, text_at(each, "name")) for queue in self._cluster_queues for flavor, each in _quotas(queue)}
        for flavor, key in (each for each in sharing if each in own and each[0] in flavors):
            name, quotas = base_name(key), sharing[flavor, key]
            nodes = {n.name: n for n in scope.cluster.nodes if n.schedulable and _is_of(n, flavors[flavor])}
            ending = (
                pod.resources for pod in scope.cluster.foreign if pod.node in nodes and is_expected_to_finish(pod)
            )
            offered = total([*(node.available for node in nodes.values()), *ending]).amount(name)
            promised = sum(old for *_, old in quotas)
            if not 0 < offered < min(promised, scope.demand.amount(name)):
                continue
            unit = unit_of(name) if quotas[1:] else 1
            shares = _apportioned(offered // unit, [old for *_, old in quotas])
            new = [exact(name, each * unit) for each in shares]
            edits = (assign(each, "nominalQuota", n) for (_, each, _), n in zip(quotas, new, strict=True))
            parts = " and ".join(f"of ClusterQueue {q} to {n}" for (q, *_), n in zip(quotas, new, strict=True))
            text = f"lower the nominalQuota for {key} in flavor {flavor} {parts}, which its nodes offer"
            yield switch(text, Risk.GUARANTEE if quotas[1:] else Risk.LIMIT, *edits)

    def safeguards(self) -> Iterator[Setting]:
        """Yield the admission of one Workload at a time."""
        return block_admission(self.scope)

    def restart(self, gang: str) -> Change | None:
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
        for template, pod_set in zip(templates, pod_sets, strict=True) if len(templates) == len(pod_sets) == 1 else ():
            for key in ("nodeSelector", "tolerations"):  # Kueue takes back what the flavor added
                value = section(pod_set, "template", "spec").mapping().get(key)
                effects.append(assign(template.spec, key, value) if value else remove(template.spec, key))
        steps = (
            merge(Phase.STOP, workload, {"spec": {"active": False}}),
            kubectl(Phase.WAIT, "wait", *target(workload), "--for=condition=QuotaReserved=False", "--timeout=10m"),
            Step(Phase.WAIT, ("sleep", str(self.seconds_to_forget))),
            merge(Phase.START, workload, {"spec": {"active": True}}),
        )
        text = f"requeue Workload {workload.full_name}"
        evicts = (gang,) * bool(work.running)
        return Change(text, Risk.WORKLOAD, steps=steps, effects=tuple(effects), evicts=evicts, requeues=(work,))

    def _stop_policies(self) -> Iterator[Setting]:
        namespaces, names = {gang.namespace for gang in self.scope.gangs}, {q.name for q in self._cluster_queues}
        local = (
            q
            for q in self.scope.index.of(GROUP, "LocalQueue")
            if q.namespace in namespaces and text_at(q.spec, "clusterQueue") in names
        )
        for each in (*self._cluster_queues, *local):
            if text_at(each.spec, "stopPolicy") not in ("", "None"):
                text = f"set stopPolicy of {each.kind} {each.display_name} to None"
                yield one_of(
                    Change(text, Risk.CAUSE, (assign(each.spec, "stopPolicy", "None"),), effects=(_activated(each),))
                )

    def _admission_checks(self) -> Iterator[Setting]:
        """An admission check that is missing or inactive stops its ClusterQueue."""
        for queue in self._cluster_queues:
            active = queue.condition("Active")
            if active is None or not text_at(active, "reason").startswith("AdmissionCheck"):
                continue
            named = set(re.findall(r"[\w.-]*\w", text_at(active, "message")))
            for key in ("admissionChecks", "admissionChecksStrategy"):
                holder = queue.spec if key == "admissionChecks" else section(queue.spec, key)
                stated = holder.list_of("admissionChecks")
                checks = {text_at(each, "name") if holder is not queue.spec else each.string(): each for each in stated}
                if faulty := [name for name in checks if name in named or len(checks) == 1]:
                    kept = [each.value for name, each in checks.items() if name not in faulty]
                    edit = assign(holder, "admissionChecks", kept) if kept else remove(queue.spec, key)
                    text = (
                        f"remove admission check {sample(faulty)}, which is not active, from ClusterQueue {queue.name}"
                    )
                    yield one_of(Change(text, Risk.LIMIT, (edit,), effects=(_activated(queue),)))

    def _inactive(self) -> Iterator[Setting]:
        for gang, _ in self.scope.with_cause(ReasonCode.SUSPENDED):
            if (own := self.scope.work(gang.name).group) and own.spec.mapping().get("active") is False:
                effects = () if own.status.get("admission") else (remove(own.field, "status"),)
                yield one_of(
                    Change(
                        f"activate Workload {own.full_name}",
                        Risk.CAUSE,
                        (assign(own.spec, "active", True),),
                        effects=effects,
                    )
                )

    def _requested_queues(self) -> Iterator[Setting]:
        """The labels of a suspended job may be changed, and Kueue passes them on to its Workload."""
        index = self.scope.index
        for gang, why in self.scope.with_cause(ReasonCode.MISSING_QUEUE):
            work, old = self.scope.work(gang.name), str(why.details.get("queue", ""))
            known = [each.name for each in index.in_namespace(GROUP, "LocalQueue", gang.namespace)]
            new = intended(old, known) if old else closest(old, known) or _DEFAULT_QUEUE
            if old in known or not (work.owners and new):
                continue
            edits = tuple(assign(each.metadata, ("labels", QUEUE_NAME), new) for each in work.owners)
            effects = (assign(work.group.spec, "queueName", new),) if work.group else ()
            yield one_of(
                Change(f"set the label {QUEUE_NAME} of {work.title} to {new}", Risk.CAUSE, edits, effects=effects)
            )
        classes = [each.name for each in index.of(GROUP, WORKLOAD_CLASS)]
        for gang, why in self.scope.with_cause(ReasonCode.MISSING_OBJECT):
            work, old = self.scope.work(gang.name), str(why.details.get("name", ""))
            if (new := intended(old, classes)) and (changed := renamed(work, [PRIORITY_CLASS], old, new)):
                yield one_of(
                    self.scope.resubmit(
                        work, f"set the label {PRIORITY_CLASS} of {work.title} to {new}", Risk.CAUSE, changed
                    )
                )

    def _missing_objects(self) -> Iterator[Setting]:
        scope, index = self.scope, self.scope.index

        def new(kind: str, name: str, namespace: str = "", **members: object) -> dict[str, Any]:
            metadata = {"name": name, **({"namespace": namespace} if namespace else {})}
            return {"apiVersion": self._api, "kind": kind, "metadata": metadata, **members}

        queues = [each.name for each in index.of(GROUP, "ClusterQueue")]
        asked = {
            (gang.namespace, str(why.details["queue"])): why for gang, why in scope.with_cause(ReasonCode.MISSING_QUEUE)
        }
        if asked and not queues:
            named = (name for (_, name), why in asked.items() if why.details.get("kind") == "ClusterQueue")
            queues = [next(named, "cluster-queue")]
            flavors = (each.name for each in self._settings.flavors if each == ResourceFlavor(each.name))
            if not index.find(GROUP, "ResourceFlavor", flavor_name := next(flavors, "default-flavor")):
                yield creation(scope, f"create ResourceFlavor {flavor_name}", new("ResourceFlavor", flavor_name))
            offered = total(node.available for node in scope.cluster.nodes)
            amounts = {resource_name(name): exact(name, offered.amount(name)) for name in _requested(scope.with_rivals)}
            quotas = [{"name": name, "nominalQuota": amounts[name]} for name in sorted(amounts)]
            group = {"coveredResources": sorted(amounts), "flavors": [{"name": flavor_name, "resources": quotas}]}
            manifest = new("ClusterQueue", queues[0], spec={"namespaceSelector": {}, "resourceGroups": [group]})
            yield creation(scope, f"create ClusterQueue {queues[0]} with as much quota as the nodes offer", manifest)
        for (namespace, stated), why in asked.items():
            target_queue = closest(name := stated or _DEFAULT_QUEUE, queues)
            kind, existing = why.details.get("kind"), index.in_namespace(GROUP, "LocalQueue", namespace)
            if kind == "LocalQueue" or not (stated or existing):
                manifest = new("LocalQueue", name, namespace, spec={"clusterQueue": target_queue})
                yield creation(scope, f"create LocalQueue {namespace}/{name} for ClusterQueue {target_queue}", manifest)
            for local in existing if kind == "ClusterQueue" else ():
                if text_at(local.spec, "clusterQueue") == name != target_queue:  # the field is immutable
                    manifest = new("LocalQueue", local.name, namespace, spec={"clusterQueue": target_queue})
                    steps = (kubectl(Phase.CREATE, "delete", *target(local)), create(Phase.CREATE, manifest))
                    text = f"recreate LocalQueue {local.full_name} for ClusterQueue {target_queue}"
                    yield one_of(
                        Change(
                            text, Risk.CAUSE, steps=steps, effects=(assign(local.spec, "clusterQueue", target_queue),)
                        )
                    )
        for name in missing_names(scope, WORKLOAD_CLASS):
            text = f"create {WORKLOAD_CLASS} {name} with the value 0"
            yield with_retry(
                scope, ReasonCode.MISSING_OBJECT, creation(scope, text, new(WORKLOAD_CLASS, name, value=0))
            )
        missing: dict[tuple[str, str], list[Edit]] = {}
        for queue in (
            self._cluster_queues if any(scope.with_cause(ReasonCode.MISSING_OBJECT, ReasonCode.QUEUE_CLOSED)) else ()
        ):
            for name in dict.fromkeys(flavor for flavor, _ in _quotas(queue)):
                flavor = index.find(GROUP, "ResourceFlavor", name)
                if flavor is None and (meant := self._meant_flavor(queue, name)):
                    entries = (m for m in mappings(queue.spec) if "resources" in m.mapping())
                    edits = tuple(assign(m, "name", meant) for m in entries if text_at(m, "name") == name)
                    text = f"replace flavor {name} with {meant} in ClusterQueue {queue.name}"
                    yield one_of(Change(text, Risk.CAUSE, edits, effects=(_activated(queue),)))
                elif flavor is None:
                    missing.setdefault(("ResourceFlavor", name), []).append(_activated(queue))
                elif (topology := text_at(flavor.spec, "topologyName")) and not index.find(GROUP, "Topology", topology):
                    missing.setdefault(("Topology", topology), []).append(_activated(queue))
        for (kind, name), effects in missing.items():
            levels = [*self._requested_levels(), HOSTNAME]
            spec = {"levels": [{"nodeLabel": each} for each in dict.fromkeys(levels)]} if kind == "Topology" else {}
            yield creation(scope, f"create {kind} {name}", new(kind, name, spec=spec), effects)

    def _meant_flavor(self, queue: Object, name: str) -> str:
        """Return the existing flavor that a missing one's name probably means. A new one would lack its labels."""
        flavors = {each.name for each in self.scope.index.of(GROUP, "ResourceFlavor")} - {f for f, _ in _quotas(queue)}
        users = self.scope.index.of(GROUP, "ClusterQueue", "Cohort")
        unused = sorted(flavors - {flavor for each in users for flavor, _ in _quotas(each)})
        related = [each for each in unused if f"-{name}-" in f"-{each}-" or f"-{each}-" in f"-{name}-"]
        return related[0] if len(related) == 1 else intended(name, unused)

    def _requested_levels(self) -> list[str]:
        templates = (each for gang in self.scope.gangs for each in self.scope.work(gang.name).templates())
        return [
            text
            for t in templates
            for key in (_REQUIRED, _PREFERRED)
            if (text := text_at(t.metadata, "annotations", key))
        ]

    def _namespace_selectors(self) -> Iterator[Setting]:
        refused = {gang.namespace for gang, _ in self.scope.with_cause(ReasonCode.REJECTED)}
        for queue in self._cluster_queues if refused else ():
            if (stated := queue.spec.get("namespaceSelector")) is None:
                yield switch(
                    f"set namespaceSelector of ClusterQueue {queue.name} to {{}}",
                    Risk.CAUSE,
                    assign(queue.spec, "namespaceSelector", {}),
                )
            elif stated.value:
                yield from selected_by(self.scope, stated, refused)
                text = f"set namespaceSelector of ClusterQueue {queue.name} to {{}}, which admits every namespace"
                yield switch(text, Risk.LIMIT, assign(queue.spec, "namespaceSelector", {}))

    def _uncovered(self) -> Iterator[Setting]:
        """Cover each resource that the gangs request, with as much as the nodes of each flavor offer."""
        flavors = {each.name: dict(each.node_labels).items() for each in self._settings.flavors}
        for queue in self._cluster_queues:
            groups = queue.spec.list_of("resourceGroups")
            covered = {base_name(each.string()) for group in groups for each in group.list_of("coveredResources")}
            own = (gang for gang in self.scope.gangs if gang.queue.rpartition(".")[2] == queue.name.replace(".", "_"))
            for name in sorted(_requested(own) - covered) if groups else ():
                if name.startswith(self._settings.excluded_prefixes):
                    continue
                group = next(
                    (
                        g
                        for g in groups
                        if {VCORE, MEMORY} & {base_name(r.string()) for r in g.list_of("coveredResources")}
                    ),
                    groups[0],
                )
                edits = [assign(group, ("coveredResources", END), resource_name(name))]
                for flavor in group.list_of("flavors"):
                    labels = flavors.get(text_at(flavor, "name"), {}.items())
                    offered = sum(
                        n.available.amount(name) for n in self.scope.cluster.nodes if labels <= n.labels.items()
                    )
                    quota = {"name": resource_name(name), "nominalQuota": exact(name, offered)}
                    edits.append(assign(flavor, ("resources", END), quota))
                text = (
                    f"cover {resource_name(name)} in ClusterQueue {queue.name}, with as much quota as its nodes offer"
                )
                yield switch(text, Risk.CAUSE, *edits)

    def ruled_out(self) -> Iterator[tuple[str, str]]:
        """Some controllers ask for resources that only count their work. Their pods are not in the Workload."""
        offered = total(node.capacity for node in self.scope.cluster.nodes)
        for gang, _ in self.scope.with_cause(ReasonCode.QUOTA):
            if not self.scope.work(gang.name).pods:
                for name in sorted(_requested([gang]) - offered.keys()):
                    yield (
                        f"give {resource_name(name)} a quota in ClusterQueue {gang.queue.rpartition('.')[2]}",
                        f"Kueue can admit {gang.name}. No node offers that resource, so it starts only if its "
                        "controller leaves the request out of its pods, which the input does not show",
                    )

    def _flavor_change(self, flavor: str, text: str, *edits: tuple[tuple[str, ...], object]) -> Iterator[Setting]:
        """The labels and tolerations of a flavor with a topology are immutable."""
        obj = self.scope.index.find(GROUP, "ResourceFlavor", flavor)
        if obj is not None and not text_at(obj.spec, "topologyName"):
            yield switch(text, Risk.CAUSE, *(assign(obj.spec, keys, value) for keys, value in edits))

    def _job_tolerations(self) -> Iterator[Setting]:
        """The taints of a flavor are there to be tolerated by the workloads that it is meant for."""
        for gang, _ in self.scope.with_cause(ReasonCode.REJECTED, ReasonCode.QUOTA):
            work, own = self.scope.work(gang.name), [t for g in gang.task_groups for t in g.constraints.tolerations]
            for taint in dict.fromkeys(taint for flavor in self._flavors(gang) for taint in flavor.node_taints):
                edits = [assign(each.spec, ("tolerations", END), toleration(taint)) for each in work.templates()]
                if edits and not any(each.tolerates(taint) for each in own):
                    yield one_of(
                        self.scope.resubmit(work, f"let {work.title} tolerate the taint {taint.key}", Risk.CAUSE, edits)
                    )

    def _cohort(self, queue: Object) -> list[Object]:
        """Return the other ClusterQueues of a queue's cohort."""
        others = self.scope.index.of(GROUP, "ClusterQueue") if _cohort_of(queue) else []
        return [each for each in others if each is not queue and _cohort_of(each) == _cohort_of(queue)]

    def _shared_cohort(self, *, lends: bool) -> Iterator[Setting]:
        """Put the ClusterQueues that have the same flavors, and no cohort, into one. Without ``lends`` none borrows."""
        flavors = {flavor for queue in self._cluster_queues for flavor, _ in _quotas(queue)}
        queues = [q for q in self.scope.index.of(GROUP, "ClusterQueue") if flavors & {f for f, _ in _quotas(q)}]
        name = next(filter(None, map(_cohort_of, (*self._cluster_queues, *queues))), "shared")
        if len(queues) > 1 and (alone := [each for each in queues if not _cohort_of(each)]):
            key = "cohort" if self._api.endswith("/v1beta1") else "cohortName"
            edits = [assign(each.spec, key, name) for each in alone]
            text = f"put ClusterQueue{'s' * (len(alone) > 1)} {sample([q.name for q in alone])} into cohort {name}"
            if lends:
                yield switch(f"{text}, to share unused quota", Risk.GUARANTEE, *edits)
                return
            limits = ("borrowingLimit", "lendingLimit")
            edits += [assign(each, limit, "0") for q in alone for _, each in _quotas(q) for limit in limits]
            text += ", with borrowing and lending limits of 0, so that Kueue retries their Workloads together"
            yield switch(text, Risk.LIMIT, *edits)

    def _borrowed_flavors(self) -> Iterator[Setting]:
        """A ClusterQueue can borrow only the flavors that it lists."""
        for queue in self._cluster_queues:
            own = {flavor for flavor, _ in _quotas(queue)}
            lent = {(flavor, text_at(each, "name")) for other in self._cohort(queue) for flavor, each in _quotas(other)}
            for group in queue.spec.list_of("resourceGroups"):
                names = [each.string() for each in group.list_of("coveredResources")]
                for flavor in sorted({f for f, _ in lent if all((f, name) in lent for name in names)} - own):
                    entry = {"name": flavor, "resources": [{"name": name, "nominalQuota": "0"} for name in names]}
                    text = (
                        f"add flavor {flavor} to ClusterQueue {queue.name} with a quota of 0, so that it can borrow it"
                    )
                    yield switch(text, Risk.LIMIT, assign(group, ("flavors", END), entry))

    def _flavor_tolerations(self) -> Iterator[Setting]:
        nodes = self.scope.cluster.nodes
        found = {
            (flavor.name, taint): None
            for gang, group in self.short_groups
            for flavor in self._flavors(gang)
            for taint in blocking_taints([n for n in nodes if _is_of(n, flavor)], group)
        }
        for name, taint in found:
            text = f"let ResourceFlavor {name} tolerate the taint {taint.key}"
            yield from self._flavor_change(name, text, (("tolerations", END), toleration(taint)))

    def _flavor_labels(self) -> Iterator[Setting]:
        nodes, seen = self.scope.cluster.nodes, set[tuple[str, str]]()
        for gang, group in self.short_groups:
            for flavor in self._flavors(gang):
                for key, old in flavor.node_labels:
                    values = [n.labels[key] for n in nodes if key in n.labels and slots(n, group)]
                    if values and not any(n.labels.get(key) == old for n in nodes) and (flavor.name, key) not in seen:
                        seen.add((flavor.name, key))
                        new = closest(old, values)
                        text = f"set the node label {key} of ResourceFlavor {flavor.name} to {new}"
                        yield from self._flavor_change(flavor.name, text, (("nodeLabels", key), new))

    def _topologies(self) -> Iterator[Setting]:
        for gang, _ in self.scope.with_cause(ReasonCode.NO_TOPOLOGY_DOMAIN):
            work, edits = self.scope.work(gang.name), list[Edit]()
            for each in work.templates():
                if level := text_at(each.metadata, "annotations", _REQUIRED):
                    edits += [
                        remove(each.metadata, "annotations", _REQUIRED),
                        assign(each.metadata, ("annotations", _PREFERRED), level),
                    ]
            if edits:
                yield one_of(
                    self.scope.resubmit(
                        work, f"make the required topology of {work.title} a preferred one", Risk.WORKLOAD, edits
                    )
                )


def _quotas(queue: Object) -> Iterator[tuple[str, Field]]:
    """Yield the entry of each resource in each flavor, with the flavor's name."""
    flavors = (each for group in queue.spec.list_of("resourceGroups") for each in group.list_of("flavors"))
    return ((text_at(flavor, "name"), each) for flavor in flavors for each in flavor.list_of("resources"))


def _after_nodes(setting: Setting, step: int) -> Change:
    return replace(setting.at(step), needs_nodes=True)


def _apportioned(whole: int, weights: Sequence[int]) -> list[int]:
    """Split a number in proportion to the weights. The parts add up to it."""
    ends = [0, *(whole * each // sum(weights) for each in itertools.accumulate(weights))]
    return [end - start for start, end in itertools.pairwise(ends)]


def _cohort_of(queue: Object) -> str:
    return text_at(queue.spec, "cohortName") or text_at(queue.spec, "cohort")


def _requested(gangs: Iterable[Application]) -> set[str]:
    return {name for gang in gangs for group in gang.task_groups for name, n in group.min_resource.items() if n}


def _activated(queue: Object) -> Edit:
    return remove(queue.field, "status", "conditions")


def _is_of(node: Node, flavor: ResourceFlavor) -> bool:
    return dict(flavor.node_labels).items() <= node.labels.items()

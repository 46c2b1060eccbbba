"""Remedies for Volcano."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial
from typing import Final

from gangproof.analysis.editing.edits import END, Edit, assign, remove
from gangproof.analysis.editing.source import Source
from gangproof.analysis.editing.steps import ApplyPhase, create, kubectl, target
from gangproof.analysis.editing.work import Work, mappings, outsiders
from gangproof.analysis.verification.results import Question
from gangproof.systems.remedies.base import Remedies
from gangproof.systems.remedies.minimums import minimum_fields
from gangproof.systems.remedies.pods import intended
from gangproof.systems.remedies.references import creation, missing_names, renamed
from gangproof.systems.remedies.setting import (
    MORE_EVICTIONS,
    SPARK_FLAG,
    Remedy,
    Risk,
    Setting,
    SettingChange,
    integer,
    number,
    one_of,
    priced,
    quantity,
    switch,
)
from gangproof.systems.volcano import admission
from gangproof.systems.volcano.configuration import Configuration, completed, reload
from reference.cluster import Node, ReasonCode, total
from reference.cluster.amounts import exact, resource_name
from reference.cluster.settings.volcano import TIER_LABEL
from reference.errors import sample
from reference.manifests.core.amounts import amount_of, kubernetes_resources
from reference.manifests.core.objects import Object, is_stored
from reference.manifests.core.templates import at, section, text_at
from reference.manifests.quantity import base_name
from reference.manifests.volcano import GROUP, MIN_MEMBER, QUEUE_NAME, TOPOLOGY_GROUP
from reference.parsing.document import Field

_API: Final = f"{GROUP}/v1beta1"
_CLOSED_BY_PARENT: Final = "volcano.sh/closed-by-parent"
_HIGHEST_TIER: Final = "volcano.sh/network-topology-highest-tier"
_MAX_WEIGHT: Final = 100


class VolcanoRemedies(Remedies):
    """Changes of Queues, PodGroups, HyperNodes and the scheduler's configuration."""

    api_group = GROUP
    refusals = staticmethod(admission.refusals)
    reload = staticmethod(reload)

    @staticmethod
    def completed(source: Source, changes: Sequence[SettingChange]) -> Sequence[SettingChange]:
        """A queue from an older release may have a guarantee without ``deserved``. Its webhook refuses that."""
        objects = filter(None, (source.object_of(edit) for each in changes for edit in each.edits))
        queues = {each.name: each for each in objects if each.kind == "Queue" and is_stored(each.field)}
        stated = {edit.path for each in changes for edit in each.edits}
        more = []
        for name, queue in queues.items():
            guarantee = section(queue.spec, "guarantee", "resource").mapping()
            missing = [key for key in guarantee if key not in section(queue.spec, "deserved").mapping()]
            edits = (assign(queue.spec, ("deserved", key), guarantee[key]) for key in missing)
            if own := tuple(each for each in edits if each.path not in stated):
                more.append(SettingChange(f"set deserved of queue {name}, which the webhook requires", Risk.LIMIT, own))
        return [*completed(source, changes), *more]

    def own(self) -> Iterator[Remedy]:
        """Yield the remedies of each cause."""
        scope, conf = self.scope, Configuration(self.scope)
        if scope.question is Question.QUOTA:
            yield list(self._guarantees(self._queues()[::-1]))
            return
        if scope.question is Question.BELOW_MINIMUM:
            yield list(conf.gang_protection())
            yield list(conf.with_actions(((), ("preempt",)), ((), ("reclaim",)), ((), ("preempt", "reclaim"))))
        yield self.with_restarts([*conf.all_or_nothing(), *self._annotated_minimum()])
        if not scope.is_about_starting:
            return
        yield list(conf.share_protection()) if any(scope.with_cause(ReasonCode.PREEMPTED)) else []
        yield list(conf.misspelled_actions())
        yield list(self._closed_queues())
        yield list(self._requested_queues())
        yield list(self._missing_objects())
        yield list(self._scheduler_names())
        yield list(self._min_resources())
        yield list(self._topologies())
        yield list(conf.with_actions((("allocate",), ())))
        if any(not group.min_resource for gang in scope.gangs for group in gang.task_groups):
            yield list(conf.with_actions((("backfill",), ())))
        yield list(conf.no_predicate_cache()) if any(scope.with_cause(ReasonCode.PREDICATE_CACHE)) else []
        if "proportion" in conf.plugins and len({each.definition.queue for each in scope.statuses.values()}) > 1:
            yield list(self._weights())
            yield list(conf.capacity())
        if any(not scope.statuses[gang.name].holds_quota for gang in scope.gangs):
            yield list(conf.with_actions(((), ("enqueue",))))
            yield list(conf.without_enqueue_checks())
        if any(scope.with_cause(ReasonCode.PREEMPTED, ReasonCode.NODE_RESERVED)):
            yield list(conf.with_actions(((), ("preempt",)), ((), ("reclaim",)), ((), ("preempt", "reclaim"))))
        if scope.question is not Question.DEADLOCK and scope.cluster.running:
            for action in sorted(("reclaim", "preempt"), key=lambda each: each not in conf.actions):
                yield from self._evictions(conf, action)
        own = {each.name for each in self._queues()}
        yield list(self._guarantees([each for each in scope.index.of(GROUP, "Queue") if each.name not in own]))

    def _evictions(self, conf: Configuration, action: str) -> Iterator[Remedy]:
        """Yield all that an action needs to evict for the gangs. The search drops what is not in the way."""
        scope = self.scope
        queues, top = {gang.queue for gang in scope.gangs}, max((gang.priority for gang in scope.gangs), default=0)
        others = [scope.statuses[n].definition for n in scope.cluster.pods_by_gang() if n in scope.statuses]
        if action == "preempt" and not any(each.queue in queues and each.priority < top for each in others):
            return
        if action == "reclaim" and all(each.queue in queues for each in others) and len(queues) < 2:
            return
        # A full cluster enqueues nothing, and only an enqueued job may evict.
        steps = conf.with_actions(((), ("enqueue",)), ((action,), ()), ((action,), ("enqueue",)))
        actions = [replace(each, guess=each.steps) for each in steps]
        vetoes = [*conf.without_vetoes(action), *(self._shares(conf) if action == "reclaim" else ())]
        yield [*vetoes, *actions] if action in conf.actions else [*actions, *vetoes]

    def _shares(self, conf: Configuration) -> Iterator[Setting]:
        """A queue reclaims only up to its deserved resources, and only from queues that allow it."""
        scope, own = self.scope, self._queues()
        for each in scope.index.of(GROUP, "Queue"):
            if each not in own and each.name != "root" and each.spec.mapping().get("reclaimable") is False:
                text, edit = f"set reclaimable of queue {each.name} to true", assign(each.spec, "reclaimable", True)
                yield switch(text, Risk.EVICTION, edit, price=MORE_EVICTIONS)
        if "capacity" not in conf.plugins:
            return
        for each in own:
            pods = (pod for pod in scope.cluster.running if each.name in pod.queue.split("."))
            wanted = total([scope.need, *(pod.resources for pod in pods)])
            stated, edits, shown = kubernetes_resources(each.spec.get("deserved")), [], []
            for name, amount in wanted.items():
                if name != "pods" and amount > stated.amount(name):
                    edits.append(assign(each.spec, ("deserved", resource_name(name)), exact(name, amount)))
                    shown.append(f"{resource_name(name)} {exact(name, amount)}")
            if edits:
                yield switch(
                    f"set deserved of queue {each.name} to {', '.join(shown)}",
                    Risk.EVICTION,
                    *edits,
                    price=MORE_EVICTIONS,
                )

    def safeguards(self) -> Iterator[Setting]:
        """Shares shrink as other queues ask for more, and the capacity plugin has none."""
        return Configuration(self.scope).capacity()

    def against_loop(self) -> Iterator[SettingChange]:
        """Yield the move of the plugin that guards the queues' shares, and the removal of each action that evicts."""
        conf = Configuration(self.scope)
        for setting in (*conf.share_protection(), *conf.with_actions(((), ("reclaim",)), ((), ("preempt",)))):
            yield from map(setting.at, range(1, setting.steps + 1))

    @staticmethod
    def workaround(question: Question | None) -> str:
        """A Volcano Job has no deadline, but a policy can end it when its pods stay pending."""
        if question is not Question.DEADLOCK:
            return Remedies.workaround(question)
        return (
            "Give each Job a policy such as {event: PodPending, action: AbortJob, timeout: 10m}, "
            "so that a stuck one frees its pods."
        )

    def limits(self) -> Iterator[Setting]:
        """Yield each capability. The webhook compares it with the parent's even if the scheduler does not."""
        for each in self._queues():
            yield from self.scope.all_raised(f"the capability of queue {each.name}", section(each.spec, "capability"))

    def join(self, model: Node, names: Sequence[str]) -> tuple[str, Sequence[Edit]]:
        """A node is in a HyperNode only if a member's selector matches it."""
        tiers = sorted((int(key.removeprefix(TIER_LABEL)), key) for key in model.labels if key.startswith(TIER_LABEL))
        leaf = self.scope.index.find(TOPOLOGY_GROUP, "HyperNode", model.labels[tiers[0][1]]) if tiers else None
        if leaf is None:
            return "", ()
        selectors = [section(each, "selector") for each in leaf.spec.list_of("members")]
        patterns = [text for each in selectors if (text := text_at(each, "regexMatch", "pattern"))]
        by_label = any(each.get("labelMatch") and "kubernetes.io/hostname" not in str(each.value) for each in selectors)
        if by_label or all(any(re.search(each, name) for each in patterns) for name in names):
            return f", in HyperNode {leaf.name}", ()
        members = ({"type": "Node", "selector": {"exactMatch": {"name": name}}} for name in names)
        return f", as members of HyperNode {leaf.name}", [assign(leaf.spec, ("members", END), m) for m in members]

    def _queue(self, name: str) -> Object | None:
        return self.scope.index.find(GROUP, "Queue", name)

    def _lineage(self, queue: Object | None) -> list[Object]:
        """Return a queue and its ancestors below the root, as the controller and the webhook see them."""
        found: list[Object] = []
        while queue is not None and queue.name != "root" and queue not in found:
            found.append(queue)
            queue = self._queue(text_at(queue.spec, "parent"))
        return found

    def _queues(self) -> list[Object]:
        """Return the Queues of the problem, children first."""
        named = (self.scope.source.object_at(f) for queue in self.scope.queues if (f := self.scope.field(queue)))
        found = {q.name: q for each in named if each and each.kind == "Queue" for q in self._lineage(each)}
        return sorted(found.values(), key=lambda each: -len(self._lineage(each)))

    def _closed_queues(self) -> Iterator[Setting]:
        """Only the controller writes a queue's state. It opens no queue below a closed one."""

        def opens_with_parent(queue: Object) -> bool:
            return queue.annotations().raw.get(_CLOSED_BY_PARENT) == "true" and _is_closed(queue)

        closed = [each for each in reversed(self._queues()) if _is_closed(each)]
        names = {each.name for each in closed}
        for queue in closed:
            if opens_with_parent(queue) and text_at(queue.spec, "parent") in names:
                continue
            opened = [queue]
            for parent in opened:
                children = (q for q in self.scope.index.of(GROUP, "Queue") if text_at(q.spec, "parent") == parent.name)
                opened += [each for each in children if opens_with_parent(each) and each not in opened]
            command = {
                "apiVersion": "bus.volcano.sh/v1alpha1",
                "kind": "Command",
                "metadata": {"generateName": f"{queue.name}-openqueue-", "namespace": "default"},
                "action": "OpenQueue",
                "target": {
                    "apiVersion": _API,
                    "kind": "Queue",
                    "name": queue.name,
                    "uid": text_at(queue.metadata, "uid"),
                },
            }
            wait = kubectl(ApplyPhase.CREATE, "wait", *target(queue), "--for=jsonpath={.status.state}=Open")
            effects = tuple(assign(each.field, ("status", "state"), "Open") for each in opened)
            also = f", which also opens {sample([each.name for each in opened[1:]])}" if opened[1:] else ""
            yield one_of(
                SettingChange(
                    f"open queue {queue.name}{also}",
                    Risk.CAUSE,
                    steps=(create(ApplyPhase.CREATE, command), wait),
                    effects=effects,
                )
            )

    def _requested_queues(self) -> Iterator[Setting]:
        """Yield the leaf that a gang probably means, if it names a parent or makes a slip."""
        paths = [each.name for each in self.scope.cluster.queues.leaves()]
        leaves = [each.rpartition(".")[2] for each in paths]
        for gang, why in self.scope.with_cause(ReasonCode.MISSING_QUEUE, ReasonCode.REJECTED):
            work, old = self.scope.work(gang.name), str(why.details.get("queue", ""))
            below = (leaf for leaf, path in zip(leaves, paths, strict=True) if f".{old}." in f".{path}")
            if old and (new := next(below, None) or intended(old, leaves)):
                text = f"move {work.title} to queue {new}"
                if edits := renamed(work, ("queue", QUEUE_NAME), old, new):
                    yield one_of(self.scope.resubmit(work, text, Risk.CAUSE, edits))
                elif group := work.group:
                    text = f"move PodGroup {group.full_name} to queue {new}"
                    yield one_of(SettingChange(text, Risk.CAUSE, (assign(group.spec, "queue", new),)))

    def _missing_objects(self) -> Iterator[Setting]:
        scope = self.scope
        for name in dict.fromkeys(str(why.details["queue"]) for _, why in scope.with_cause(ReasonCode.MISSING_QUEUE)):
            manifest = {"apiVersion": _API, "kind": "Queue", "metadata": {"name": name}, "spec": {"weight": 1}}
            yield creation(scope, f"create queue {name}", manifest)
        for name in missing_names(scope, "PodGroup"):
            pods = scope.work(name).pods
            namespace, _, own = name.partition("/")
            queue = next((pod.annotations.raw[QUEUE_NAME] for pod in pods if QUEUE_NAME in pod.annotations), "default")
            spec = {"minMember": max(sum(pod.count for pod in pods), 1), "queue": queue}
            manifest = {"apiVersion": _API, "kind": "PodGroup", "metadata": {"name": own, "namespace": namespace}}
            yield creation(scope, f"create PodGroup {name} in queue {queue}", {**manifest, "spec": spec})

    def _scheduler_names(self) -> Iterator[Setting]:
        """Another scheduler ignores the PodGroup. Pods that it has bound already are left alone."""
        for gang, _ in self.scope.with_cause(ReasonCode.SHORT_OF_PODS):
            if not (own := self.scope.work(gang.name)).pods:
                work = outsiders(self.scope.source, own)
                is_bound = any(text_at(each.spec, "nodeName") for each in (*work.owners, *work.dependents))
                if not is_bound and (edits := [assign(t.spec, "schedulerName", "volcano") for t in work.templates()]):
                    text = f"set schedulerName of {work.title} to volcano"
                    yield one_of(self.scope.resubmit(work, text, Risk.CAUSE, edits))

    def _min_resources(self) -> Iterator[Setting]:
        """Yield minResources that are no more than the pods request, for PodGroups that users write."""
        for gang in self.scope.gangs:
            work, asked = self.scope.work(gang.name), total(g.pod_resource * g.max_pods for g in gang.task_groups)
            if work.group is None or work.group in work.dependents or not gang.task_groups:
                continue
            stated = section(work.group.spec, "minResources")
            for key, each in stated.members():
                if amount_of(each, key) > (amount := asked.amount(name := base_name(key))):
                    what = f"{resource_name(name)} in minResources of PodGroup {work.group.full_name}"
                    text = f"lower {what} to {exact(name, amount)}, which its pods request"
                    yield one_of(quantity(stated, key, name, Risk.CAUSE)(text, amount))

    def _annotated_minimum(self) -> Iterator[Setting]:
        """Without an annotation, the PodGroup of a plain Job needs one pod. Spark's reserves room for the executors."""
        for gang in self.scope.gangs:
            work, size = self.scope.work(gang.name), sum(group.max_pods for group in gang.task_groups)
            for spark in (each for each in work.owners if each.kind == "SparkApplication"):
                if not text_at(spark.spec, "batchScheduler"):
                    text, edit = (
                        f"set batchScheduler of {work.title} to volcano{SPARK_FLAG}",
                        assign(spark.spec, "batchScheduler", "volcano"),
                    )
                    yield one_of(self.scope.resubmit(work, text, Risk.CAUSE, [edit]))
            is_plain = len(work.owners) == 1 and work.owners[0].group in ("batch", "apps")
            if is_plain and self.scope.statuses[gang.name].minimum < size and not minimum_fields(work)[1]:
                job = work.owners[0].spec.get("jobTemplate") or work.owners[0].field
                edit = assign(job, ("metadata", "annotations", MIN_MEMBER), str(size))
                text = f"turn on gang scheduling for {work.title} with the annotation {MIN_MEMBER}={size}"
                yield one_of(self.scope.resubmit(work, text, Risk.CAUSE, [edit]))

    def _topologies(self) -> Iterator[Setting]:
        top = max(
            (int(str(e.spec.mapping()["tier"])) for e in self.scope.index.of(TOPOLOGY_GROUP, "HyperNode")), default=0
        )
        for gang in (each for each in self.scope.gangs if any(near.required for near in each.all_topology)):
            work = self.scope.work(gang.name)
            is_own = work.group is not None and work.group not in work.dependents
            for holder in [work.group] if work.group and is_own else work.owners:
                stated = [
                    (m, k) for m in mappings(holder.field) for k in ("highestTierAllowed", _HIGHEST_TIER) if m.get(k)
                ]
                for mapping, key in stated:
                    old = int(mapping.need(key, "a tier").scalar())
                    write = partial(self._wider, work, is_own, mapping, key)
                    yield from number(
                        f"highestTierAllowed of {holder.kind} {holder.full_name}",
                        old,
                        top + 1,
                        max(top + 1, old),
                        write,
                    )
                for mapping in (m for m in mappings(holder.spec) if at(m, "highestTierName")):
                    edits = (assign(mapping, "mode", "soft"), remove(mapping, "highestTierName"))
                    text = f"set the networkTopology of {holder.kind} {holder.full_name} to soft"
                    yield one_of(
                        SettingChange(text, Risk.WORKLOAD, edits)
                        if is_own
                        else self.scope.resubmit(work, text, Risk.WORKLOAD, edits)
                    )

    def _wider(self, work: Work, is_own: bool, mapping: Field, key: str, text: str, tier: int) -> SettingChange:
        edits = (assign(mapping, key, str(tier) if key == _HIGHEST_TIER else tier),)
        return (
            SettingChange(text, Risk.WORKLOAD, edits)
            if is_own
            else self.scope.resubmit(work, text, Risk.WORKLOAD, edits)
        )

    def _weights(self) -> Iterator[Setting]:
        leaves = {gang.queue.rpartition(".")[2] for gang in self.scope.gangs}
        # Equal factors would cancel out, so each queue gets more than the next.
        for rank, each in enumerate(q for q in self._queues() if q.name in leaves):
            old = int(str(each.spec.mapping().get("weight", 1))) or 1
            most = old * max(_MAX_WEIGHT // 10**rank, 1)
            for setting in number(f"the weight of queue {each.name}", old, most, most, integer(each.spec, "weight")):
                yield priced(setting, "the other queues get smaller shares")

    def _guarantees(self, queues: Sequence[Object]) -> Iterator[Setting]:
        for each in queues:
            yield from self.scope.all_lowered(
                f"the guarantee of queue {each.name}", section(each.spec, "guarantee", "resource")
            )


def _is_closed(queue: Object) -> bool:
    return text_at(queue.status, "state") not in ("", "Open")

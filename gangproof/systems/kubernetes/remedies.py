"""Remedies for Kubernetes' own PodGroups. Their spec is immutable, so a changed one must be created again."""

from __future__ import annotations

from collections.abc import Iterator

from gangproof.analysis.verification.results import Question
from gangproof.editing.edits import assign, remove
from gangproof.remedies.base import Remedies
from gangproof.remedies.setting import Remedy, Risk, Setting, one_of
from gangproof.remedies.workloads import creation, missing_names, recreated
from reference.cluster import ReasonCode
from reference.manifests.core.objects import Object
from reference.manifests.core.templates import section, text_at

_GROUP = "scheduling.k8s.io"


class KubernetesRemedies(Remedies):
    """Changes of PodGroups and CompositePodGroups."""

    def own(self) -> Iterator[Remedy]:
        """Yield the remedies of each cause."""
        if self.scope.question is Question.BELOW_MINIMUM:
            yield list(self._disruption_modes())
        yield list(self._gang_policies())
        if self.scope.is_about_starting:
            yield list(self._missing_groups())
            yield list(self._priorities())
            yield list(self._topologies())

    def _groups(self, names: set[str]) -> list[Object]:
        return [
            each for each in self.scope.index.of(_GROUP, "PodGroup", "CompositePodGroup") if each.full_name in names
        ]

    def _disruption_modes(self) -> Iterator[Setting]:
        for each in self._groups({gang.name for gang in self.scope.with_rivals}):
            mode: object = "PodGroup" if text_at(each.field, "apiVersion").endswith("v1alpha2") else {"all": {}}
            text = f"recreate {each.kind} {each.full_name} with disruptionMode all"
            yield one_of(recreated(text, Risk.WORKLOAD, [assign(each.spec, "disruptionMode", mode)]))

    def _gang_policies(self) -> Iterator[Setting]:
        sizes = {gang.name: sum(group.max_pods for group in gang.task_groups) for gang in self.scope.gangs}
        for each in self._groups(set(sizes)):
            if each.kind == "PodGroup" and "basic" in section(each.spec, "schedulingPolicy").mapping():
                edit = assign(each.spec, "schedulingPolicy", {"gang": {"minCount": sizes[each.full_name]}})
                text = f"recreate PodGroup {each.full_name} and its pods as a gang of {sizes[each.full_name]}"
                yield one_of(recreated(text, Risk.CAUSE, [edit]))

    def _missing_groups(self) -> Iterator[Setting]:
        known = self.scope.index.of(_GROUP, "PodGroup")
        for name in missing_names(self.scope, "PodGroup"):
            namespace, _, own = name.rpartition("/")
            pods = self.scope.work(name).pods
            count = max(sum(pod.count for pod in pods), 1)
            if all(pod.spec.get("schedulingGroup") for pod in pods):
                api = text_at(known[0].field, "apiVersion") if known else f"{_GROUP}/v1alpha2"
                spec: dict[str, object] = {"schedulingPolicy": {"gang": {"minCount": count}}}
            else:
                api, spec = "scheduling.x-k8s.io/v1alpha1", {"minMember": count}
            manifest = {"apiVersion": api, "kind": "PodGroup", "metadata": {"name": own, "namespace": namespace}}
            yield creation(self.scope, f"create PodGroup {name} for {count} pods", {**manifest, "spec": spec})

    def _priorities(self) -> Iterator[Setting]:
        """A group is rejected unless its pods have its priority."""
        for gang, why in self.scope.with_cause(ReasonCode.REJECTED):
            work = self.scope.work(gang.name)
            if "pod_priority" in why.details and (group := work.group):
                name = next(filter(None, (text_at(pod.spec, "priorityClassName") for pod in work.pods)), "")
                edits = [
                    remove(group.spec, "priority"),
                    assign(group.spec, "priorityClassName", name) if name else remove(group.spec, "priorityClassName"),
                ]
                yield one_of(
                    recreated(
                        f"recreate {group.kind} {group.full_name} with the priority of its pods", Risk.CAUSE, edits
                    )
                )

    def _topologies(self) -> Iterator[Setting]:
        for each in self._groups({gang.name for gang in self.scope.gangs}):
            if each.spec.get("schedulingConstraints"):
                text = f"recreate {each.kind} {each.full_name} without its topology constraint"
                yield one_of(recreated(text, Risk.WORKLOAD, [remove(each.spec, "schedulingConstraints")]))

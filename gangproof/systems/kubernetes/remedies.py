"""Remedies for Kubernetes' own PodGroups. A change goes into the object that the user owns."""

from collections.abc import Iterator

from gangproof.analysis.editing.edits import Edit, assign, remove
from gangproof.analysis.verification.results import Question
from gangproof.systems.remedies.base import Remedies
from gangproof.systems.remedies.minimums import recreated
from gangproof.systems.remedies.references import creation, missing_names
from gangproof.systems.remedies.setting import Remedy, Risk, Setting, one_of
from reference.cluster import ReasonCode
from reference.manifests.core.objects import Object
from reference.manifests.core.templates import section, text_at
from reference.parsing.document import Field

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

    def _groups(self, names: set[str]) -> Iterator[tuple[Object, Field]]:
        """Yield the object that the user owns for each of these gangs, and the mapping with its group's settings."""
        for name in sorted(names):
            work = self.scope.work(name)
            jobs = [each for each in work.owners if (each.group, each.kind) == ("batch", "Job")]
            if jobs and (work.group is None or work.group in work.dependents):
                if (stated := jobs[0].spec.get("scheduling")) is not None:
                    yield jobs[0], stated
            elif work.group and work.group.group == _GROUP and work.group.kind != "Workload":
                yield work.group, work.group.spec

    def _changed(self, owner: Object, what: str, risk: Risk, edit: Edit) -> Setting:
        """Only minCount can be patched, so a Job is submitted again and a group is created again."""
        works = (self.scope.work(gang.name) for gang in (*self.scope.gangs, *self.scope.with_rivals))
        work = next(each for each in works if owner in (*each.owners, each.group))
        if owner.kind != "Job":
            return one_of(recreated(f"recreate {owner.kind} {owner.full_name} {what}", risk, [edit], work))
        return one_of(self.scope.resubmit(work, f"run {work.title} {what}", risk, [edit]))

    def _disruption_modes(self) -> Iterator[Setting]:
        for each, spec in self._groups({gang.name for gang in self.scope.with_rivals}):
            mode: object = "PodGroup" if text_at(each.field, "apiVersion").endswith("v1alpha2") else {"all": {}}
            what = "with disruptionMode all, so that a preemption evicts all of its pods or none"
            yield self._changed(each, what, Risk.WORKLOAD, assign(spec, "disruptionMode", mode))

    def _gang_policies(self) -> Iterator[Setting]:
        for gang in self.scope.gangs:
            size = sum(group.max_pods for group in gang.task_groups)
            for each, spec in self._groups({gang.name}):
                if each.kind != "CompositePodGroup" and "basic" in section(spec, "schedulingPolicy").mapping():
                    edit = assign(spec, "schedulingPolicy", {"gang": {"minCount": size}})
                    what = f"as a gang of {size}" if each.kind == "Job" else f"and its pods as a gang of {size}"
                    yield self._changed(each, what, Risk.CAUSE, edit)

    def _missing_groups(self) -> Iterator[Setting]:
        known = self.scope.index.of(_GROUP, "PodGroup")
        for name in missing_names(self.scope, "PodGroup"):
            namespace, _, own = name.rpartition("/")
            pods = self.scope.work(name).pods
            count = max(sum(pod.count for pod in pods), 1)
            if all(pod.spec.get("schedulingGroup") for pod in pods):
                api = text_at(known[0].field, "apiVersion") if known else f"{_GROUP}/v1beta1"
                spec: dict[str, object] = {"schedulingPolicy": {"gang": {"minCount": count}}}
                if priority := next(filter(None, (text_at(pod.spec, "priorityClassName") for pod in pods)), ""):
                    spec["priorityClassName"] = priority  # a group is rejected unless its pods have its priority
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
                        f"recreate {group.kind} {group.full_name} with the priority of its pods",
                        Risk.CAUSE,
                        edits,
                        work,
                    )
                )

    def _topologies(self) -> Iterator[Setting]:
        for each, spec in self._groups({gang.name for gang in self.scope.gangs}):
            if spec.get("schedulingConstraints"):
                edit = remove(spec, "schedulingConstraints")
                yield self._changed(each, "without its topology constraint", Risk.WORKLOAD, edit)

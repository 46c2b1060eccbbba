"""The objects behind a gang, and what deleting or resubmitting them does."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Final

from gangproof.analysis.editing.edits import Edit, assign, delete, remove
from gangproof.analysis.editing.source import Source
from gangproof.analysis.editing.steps import ApplyPhase, ApplyStep, kubectl, target
from reference.errors import sample
from reference.manifests import PlaceOf
from reference.manifests.core.objects import Object, is_stored
from reference.manifests.core.pods import Pod
from reference.manifests.core.templates import at, section, text_at
from reference.manifests.kubernetes import LABELS
from reference.manifests.volcano import GROUP_NAMES
from reference.manifests.yunikorn.labels import is_placeholder
from reference.parsing.document import Field, ManifestError
from reference.parsing.roots import embedded_json

_GROUP_KINDS: Final = ("PodGroup", "CompositePodGroup", "Workload")
_JOB_LABELS: Final = ("controller-uid", "batch.kubernetes.io/controller-uid")
_KUEUE: Final = "kueue.x-k8s.io"
_ADMISSION_LABELS: Final = ("podset", "cluster-queue-name", "local-queue-name")
_USER_INFO: Final = "yunikorn.apache.org/user.info"
_SPARK_ROLES: Final = ("driver", "executor")


@dataclass(frozen=True, slots=True)
class Template:
    """Where a workload states the spec and the metadata of some of its pods. Spark has both in one mapping."""

    spec: Field
    metadata: Field


@dataclass(frozen=True, slots=True)
class Work:
    """The objects of one gang."""

    gang: str
    owners: tuple[Object, ...]
    """What the user submitted: workloads, and pods without a controller in the input."""
    dependents: tuple[Object, ...]
    """What controllers made from them."""
    group: Object | None
    """Its PodGroup or Kueue Workload, which may be one of the dependents."""
    pods: tuple[Pod, ...]

    @property
    def title(self) -> str:
        """The owners in words."""
        kinds = {each.kind for each in self.owners}
        if len(kinds) == 1 and len(self.owners) > 1:
            return f"gang {self.gang} ({kinds.pop()}s {sample([each.full_name for each in self.owners], 2)})"
        return " and ".join(f"{each.kind} {each.full_name}" for each in self.owners[:3]) or self.gang

    @property
    def is_live(self) -> bool:
        """Whether it exists in a cluster, so that most of its fields can no longer be changed."""
        return bool(self.dependents) or any(is_stored(each.field) or each.status.value for each in self.owners)

    @property
    def running(self) -> int:
        """The number of its bound pods, without placeholders."""
        return sum(pod.is_bound and not is_placeholder(pod) for pod in self.pods)

    def templates(self) -> list[Template]:
        """Return the pod templates of the owners."""
        return [template for owner in self.owners for template in _templates(owner)]

    def deletion(self, objects: Iterable[Object]) -> list[ApplyStep]:
        """Return the commands that delete some of its objects. Kueue keeps a pod group until its Workload is gone."""
        commands = [("delete", *target(each), "--cascade=foreground") for each in objects]
        group = self.group
        if group and group.group == _KUEUE and any(each.kind == "Pod" for each in self.owners):
            commands = [(*each, "--ignore-not-found") for each in (("delete", *target(group)), *commands)]
        return [kubectl(ApplyPhase.STOP, *each) for each in commands]

    def deleted(self) -> list[Edit]:
        """Return the effects of deleting the owners."""
        return [delete(each.field) for each in (*self.owners, *self.dependents)]

    def resubmitted(self) -> list[Edit]:
        """Return the effects of deleting the owners and creating them again, after all other gangs."""
        effects = [delete(each.field) for each in self.dependents]
        for each in self.owners:
            effects += [remove(each.field, "status"), remove(each.metadata, "creationTimestamp")]
        return [*effects, *self.generated()]

    def generated(self) -> Iterator[Edit]:
        """Yield the removal of the fields that were set for one instance of the owners, and must not be in the next."""
        for obj in self.owners:
            if obj.kind == "Pod":
                yield remove(obj.spec, "nodeName")
                if self.group in self.dependents:  # Volcano has made the PodGroup for this pod
                    yield from (remove(obj.metadata, "annotations", key) for key in GROUP_NAMES)
            elif (obj.group, obj.kind) == ("batch", "Job") and not obj.spec.mapping().get("manualSelector"):
                yield remove(obj.spec, "selector")
                yield from (remove(obj.spec, "template", "metadata", "labels", key) for key in _JOB_LABELS)
        if self.group and self.group.group == _KUEUE and self.group.status.get("admission"):
            yield from self._without_admission(self.group.spec.list_of("podSets"))

    def _without_admission(self, pod_sets: list[Field]) -> Iterator[Edit]:
        """Kueue writes an admission into the templates, and fails the next Workload if that conflicts with its own."""
        selectors = (section(each, "template", "spec", "nodeSelector") for each in pod_sets)
        own = {key for each in selectors for key in each.mapping()}
        for job in (each for each in self.owners if f"{_KUEUE}/job-min-parallelism" in each.annotations()):
            for whole in pod_sets[:1]:  # a partial admission has lowered these
                is_synced = (
                    text_at(job.metadata, "annotations", f"{_KUEUE}/job-completions-equal-parallelism") == "true"
                )
                keys = ("parallelism", "completions")[: 1 + is_synced]
                yield from (assign(job.spec, key, whole.mapping().get("count", 1)) for key in keys)
        for each in self.templates():
            yield remove(each.metadata, "annotations", f"{_KUEUE}/workload")
            yield from (remove(each.metadata, "labels", f"{_KUEUE}/{key}") for key in _ADMISSION_LABELS)
            stated = section(each.spec, "nodeSelector").mapping()
            yield from (remove(each.spec, "nodeSelector", key) for key in stated if key not in own)
            if [text_at(gate, "name") for gate in each.spec.list_of("schedulingGates")] == [f"{_KUEUE}/topology"]:
                yield remove(each.spec, "schedulingGates")


def work_of(source: Source, gang: str) -> Work:
    """Find the objects of a gang."""
    pods = tuple(source.collection.derived.members.get(gang, ()))
    place = source.collection.diagnostics.source(PlaceOf.GANG, gang)
    defining = source.object_at(place) if place else None
    group = defining if defining and defining.kind in _GROUP_KINDS else None
    owners: dict[int, Object] = {}
    dependents: dict[int, Object] = {}
    for pod in pods:
        own = None if pod.is_template else source.object_at(pod.source)
        if pod.workload is not None and (workload := source.object_at(pod.workload.source.field)):
            owners[workload.number] = workload
        if own is not None:
            (dependents if pod.workload or is_placeholder(pod) else owners)[own.number] = own
    if defining is not None and not pods and group is None:
        owners[defining.number] = defining
    for each in list(owners.values()):
        dependents |= {below.number: below for below in source.dependents(each)}
    top = tuple(each for number, each in owners.items() if number not in dependents)
    return Work(gang, top, tuple(dependents.values()), group, pods)


def outsiders(source: Source, work: Work) -> Work:
    """Return the workloads and pods that name the PodGroup of a gang without pods. They have another scheduler."""
    if (group := work.group) is None:
        return work

    def names_it(each: Template) -> bool:
        marks = (section(each.metadata, part).mapping() for part in ("annotations", "labels"))
        return any(own.get(key) == group.name for own in marks for key in (*GROUP_NAMES, *LABELS))

    near = (each for each in source.objects() if each.namespace == group.namespace and each is not group)
    live = (each for each in near if text_at(each.status, "phase") not in ("Succeeded", "Failed"))
    found = [each for each in live if not each.has_condition("Complete") and any(map(names_it, _templates(each)))]
    dependents = {below.number: below for each in found for below in source.dependents(each)}
    owners = tuple(each for each in found if each.number not in dependents)
    return Work(work.gang, owners, tuple(dependents.values()), group, ())


def identity(source: Source, gang: str) -> tuple[str, ...]:
    """Return a key that a gang keeps when it is resubmitted. Its name may be that of a generated PodGroup."""
    pods = source.collection.derived.members.get(gang, ())
    workload = next((pod.workload for pod in pods if pod.workload), None)
    if workload is not None:
        return workload.source.kind, workload.full_name
    return ("Pod", min(pod.full_name for pod in pods)) if pods else (gang,)


def submitter(obj: Object) -> tuple[list[str], list[Edit]]:
    """Return kubectl's arguments to act as the user whom YuniKorn has recorded, and the removal of that record.

    Its admission controller writes the record, and refuses an object that already has one.
    """
    records = list(filter(None, (at(each.metadata, "annotations", _USER_INFO) for each in _templates(obj))))
    removals = [remove(each.metadata, "annotations", _USER_INFO) for each in _templates(obj)]
    try:
        user = embedded_json(records[0]) if records else None
        name = text_at(user, "user") if user else ""
        groups = [each.string() for each in user.list_of("groups")] if user and name else []
    except ManifestError:
        name, groups = "", []
    as_user = [f"--as={name}"] if name else []
    return [*as_user, *(f"--as-group={each}" for each in groups)], removals


def mappings(field: Field) -> Iterator[Field]:
    """Yield every mapping in a value, outermost first, except those of a status."""
    if isinstance(field.value, dict):
        yield field
        for key, each in field.members():
            if key != "status":
                yield from mappings(each)
    elif isinstance(field.value, list):
        for each in field.elements():
            yield from mappings(each)


def _templates(obj: Object) -> Iterator[Template]:
    for each in mappings(obj.field):
        spec = each.get("spec")
        if spec is not None and isinstance(spec.value, dict) and "containers" in spec.value:
            yield Template(spec, each.get("metadata") or each.child("metadata", {}))
        elif obj.group == "sparkoperator.k8s.io" and each.path and each.path[-1] in _SPARK_ROLES:
            yield Template(each, each)

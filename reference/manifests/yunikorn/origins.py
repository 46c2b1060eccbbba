"""Decides whether an application of YuniKorn is a gang, and which pod defines it.

That pod is called the *origin* here. Usually it has the annotation ``task-groups``, as a Spark driver that declares
1 driver and 4 executors does. The annotation counts only on the first pod of the application, and only if YuniKorn can
create the placeholders, the pods that hold room for the gang. A job that asks for a gang and gets none is reported.

A *template* stands for pods that do not exist yet. An operator may still add the annotation to those.
"""

from reference.cluster import (
    TaskGroup,
)
from reference.cluster.job_labels import REPLICATED_JOB
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.unenforced import Request
from reference.manifests.core.objects import is_stored
from reference.manifests.core.pods import Pod
from reference.manifests.yunikorn.labels import (
    TASK_GROUPS,
    application_id,
    is_placeholder,
    task_group_name,
)
from reference.manifests.yunikorn.placeholders import placeholder_refusal
from reference.manifests.yunikorn.task_groups import (
    read_task_groups,
)
from reference.parsing.document import ManifestError


class OriginFinder:
    """``has_gangs`` is False if YuniKorn's configuration disables gang scheduling."""

    def __init__(self, builder: ClusterBuilder, *, has_gangs: bool) -> None:
        self._builder = builder
        self._has_gangs = has_gangs
        self._definitions: dict[tuple[str, str], tuple[TaskGroup, ...]] = {}
        """By namespace and text of the annotation, which many pods share."""

    def find(self, name: str, pods: list[Pod]) -> Pod | None:
        """Return the origin of the application ``name``, or None if it is no gang. ``pods`` are oldest first."""
        if not self._has_gangs:
            asking = next((pod for pod in pods if pod.is_active and TASK_GROUPS in pod.annotations), None)
            if asking:
                self._note_no_gang(asking, "service.disableGangScheduling is set")
            return None
        first = pods[0]
        defining = [pod for pod in pods if self.task_groups(pod)]
        if not defining:
            return first if self._awaits_operator(first, pods) else None
        origin = defining[0]
        if _is_created_after(origin, first) and first.is_active and not any(map(is_placeholder, pods)):
            self._note_no_gang(origin, f"the first pod of {name}, {first.full_name}, has no task groups")
            return None
        refusal = placeholder_refusal(origin, self.task_groups(origin), pods, self._builder.index)
        if refusal:
            self._note_no_gang(origin, f"YuniKorn cannot create the placeholders ({refusal})")
            return None
        for other in defining:
            if self.task_groups(other) != self.task_groups(origin):
                text = f"the pods of {name} define different task groups: YuniKorn uses those of {origin.full_name}"
                self._builder.diagnostics.finding(other.annotations[TASK_GROUPS], text)
        return origin

    def task_groups(self, pod: Pod) -> tuple[TaskGroup, ...]:
        """Return the task groups in a pod's annotation. A live pod has none if they are invalid, which is reported."""
        if TASK_GROUPS not in pod.annotations:
            return ()
        key = pod.namespace, pod.annotations.raw[TASK_GROUPS]
        if key not in self._definitions:
            annotation = pod.annotations[TASK_GROUPS]
            try:
                self._definitions[key] = read_task_groups(annotation, pod.namespace, self._builder.diagnostics)
            except ManifestError as error:
                if not is_stored(pod.source):
                    raise
                self._note_no_gang(pod, f"its task groups are invalid ({error.cause})")
                self._definitions[key] = ()
        return self._definitions[key]

    def _awaits_operator(self, first: Pod, pods: list[Pod]) -> bool:
        """Return whether an operator gives the pods task groups. Live pods without one show that it has not."""
        if not _gets_task_groups(first):
            return False
        if first.is_live and not any(map(task_group_name, pods)):
            self._note_no_gang(first, "its operator has added no task groups" if first.is_active else "")
            return False
        return True

    def _note_no_gang(self, pod: Pod, cause: str) -> None:
        self._builder.unenforced.add(Request.GANG, pod, pod.annotation(TASK_GROUPS) or pod.source, cause)


def _is_created_after(pod: Pod, first: Pod) -> bool:
    """Return whether the pod is sure to come after the first pod of its application."""
    if first.created and pod.created and first.created < pod.created:
        return True
    if pod.is_template and not first.is_template and not application_id(pod):
        return True
    if not (pod.is_template and pod.workload and pod.workload is first.workload):
        return False
    jobs = [pod.labels.raw.get(REPLICATED_JOB), first.labels.raw.get(REPLICATED_JOB)]
    # The jobs of a JobSet may depend on each other.
    return any([order.job, order.earlier] == jobs for order in pod.workload.controller.creation.depends_on)


def _gets_task_groups(pod: Pod) -> bool:
    """Only the Spark operator and KubeRay add task groups. YuniKorn ignores the PodGroups of other operators."""
    if pod.workload is None or pod.workload.gang is None:
        return False
    return pod.workload.gang.system == "yunikorn" or "ray.io/gang-scheduling-enabled" in pod.workload.source.labels()

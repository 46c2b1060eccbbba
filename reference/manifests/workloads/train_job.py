"""Kubeflow Trainer's TrainJob: the JobSet of its runtime, with the job's overrides."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from reference.cluster import Reason, ReasonCode
from reference.cluster.controller import Needs
from reference.manifests.core.amounts import kubernetes_resources
from reference.manifests.core.index import Index
from reference.manifests.core.objects import Object, texts, whole_number
from reference.manifests.core.templates import (
    at,
    merged,
    patched,
    section,
    text_at,
)
from reference.manifests.workloads.base import VOLCANO_QUEUE, GangRequest, VolcanoGroup, Workload
from reference.manifests.workloads.jobset import NAME, with_job_set
from reference.parsing.document import Field

GROUP: Final = "trainer.kubeflow.org"
_JOB_SET: Final = ("jobset.x-k8s.io", "JobSet")


def train_job(obj: Object, index: Index) -> Iterator[Workload]:
    """Read a TrainJob. It is on hold if its runtime is not in the input."""
    reference = obj.spec.need("runtimeRef", "a reference to a runtime")
    kind, name = text_at(reference, "kind") or "ClusterTrainingRuntime", reference.need("name", "a name").name()
    runtime = (
        index.find(GROUP, kind, name, obj.namespace) if kind == "TrainingRuntime" else index.find(GROUP, kind, name)
    )
    finished = any(map(obj.has_condition, ("Complete", "Failed")))
    suspended = obj.spec.optional("suspend", Field.boolean, False)
    workload = Workload(obj, obj.name, (), None, {NAME: obj.name}, suspended=suspended, finished=finished)
    if (created := index.find(*_JOB_SET, obj.name, obj.namespace)) and (obj.kind, obj.name) in created.owners():
        # The runtime may have been changed or deleted since.
        workload = replace(_with_job_set(workload, created.field), embedded=(created,))
    if runtime is None and workload.pod_sets:
        yield workload
        return
    if runtime is None:
        missing = Reason(f"{kind} {name} is not in the input", ReasonCode.MISSING_OBJECT, kind=kind, name=name)
        yield replace(workload, hold=None if finished else missing)
        return
    job_set = runtime.spec.need("template", "a JobSet template")
    job_set = merged(job_set, {"metadata": {"annotations": texts(obj.spec, "annotations").raw}})
    for patch in obj.spec.list_of("runtimePatches"):
        job_set = merged(job_set, section(patch, "trainingRuntimeSpec", "template").mapping())
    spec = section(job_set, "spec")
    jobs = [_overridden(each, obj, runtime).value for each in spec.list_of("replicatedJobs")]
    if not workload.pod_sets:
        workload = _with_job_set(workload, patched(job_set, spec=patched(spec, replicatedJobs=jobs).value))
    gang = None
    if (volcano := at(runtime.spec, "podGroupPolicy", "volcano")) is not None:
        queue = at(job_set, "metadata", "annotations", VOLCANO_QUEUE)
        group = VolcanoGroup(queue, f"the annotation {VOLCANO_QUEUE} on the runtime's template, or in a patch of that")
        classes = (at(each.template, "spec", "priorityClassName") for each in workload.pod_sets)
        gang = GangRequest(
            "volcano",
            queue=queue,
            priority_class=next(filter(None, classes), None),
            topology=volcano.get("networkTopology"),
            volcano=group,
        )
    elif at(runtime.spec, "podGroupPolicy", "coscheduling") is not None:
        gang = GangRequest("coscheduling")
    embedded = Object(job_set, "JobSet", "jobset.x-k8s.io", runtime.number)
    yield replace(workload, gang=gang, embedded=(embedded,))


def _with_job_set(workload: Workload, job_set: Field) -> Workload:
    workload = with_job_set(workload, job_set)
    needs = Needs.ANY_POD if workload.controller.creation.has_stages else Needs.MINIMUM
    return replace(workload, controller=replace(workload.controller, needs=needs))


def _overridden(job: Field, obj: Object, runtime: Object) -> Field:
    """Return a replicated job with the TrainJob's number of nodes, resources, command and pod overrides."""
    name, trainer, mpi = text_at(job, "name"), section(obj.spec, "trainer"), at(runtime.spec, "mlPolicy", "mpi")
    is_trainer = text_at(job, "template", "metadata", "labels", f"{GROUP}/trainjob-ancestor-step") == "trainer"
    launcher_is_node = mpi is not None and mpi.optional("runLauncherAsNode", Field.boolean, False)
    spec = section(job, "template", "spec")
    count = whole_number(at(runtime.spec, "mlPolicy", "numNodes") if is_trainer else None, 0)
    if (nodes := trainer.get("numNodes")) is not None and (name == "node" if mpi else is_trainer):
        count = max(whole_number(nodes, 1) - launcher_is_node, 1)
    if count:
        spec = patched(spec, parallelism=count, completions=count)
    if is_trainer:
        job = patched(job, replicas=1)
    pod = spec.need("template", "a pod template")
    if (resources := trainer.get("resourcesPerNode")) and (is_trainer or (launcher_is_node and name == "node")):
        for key in ("requests", "limits"):
            kubernetes_resources(resources.get(key))  # an error points to the job, not to the runtime
        pod = merged(pod, {"spec": {"containers": [{"name": "node", "resources": resources.value}]}})
    if is_trainer:
        pod = _with_command(pod, trainer)
    pod = _with_pod_overrides(pod, obj, name)
    return patched(job, template=patched(section(job, "template"), spec=patched(spec, template=pod.value).value).value)


def _with_command(pod: Field, trainer: Field) -> Field:
    command = {key: each.value for key in ("command", "args") if (each := trainer.get(key))}
    if command and any(each.get("name") == "node" for each in section(pod, "spec").mappings_of("containers")):
        return merged(pod, {"spec": {"containers": [{"name": "node", **command}]}})
    return pod


def _with_pod_overrides(pod: Field, obj: Object, name: str) -> Field:
    """Apply the TrainJob's overrides for the replicated job ``name``."""
    for key in ("podTemplateOverrides", "podSpecOverrides"):
        for override in obj.spec.list_of(key):
            if any(text_at(target, "name") == name for target in override.list_of("targetJobs")):
                values = {member: each.value for member, each in override.members() if member != "targetJobs"}
                pod = merged(pod, values if key == "podTemplateOverrides" else {"spec": values})
    return pod

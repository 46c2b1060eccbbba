"""Kubeflow's PyTorchJob, TFJob, XGBoostJob, PaddleJob, JAXJob, MXJob and MPIJob."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from reference.cluster import Caveat, Effect, Resources, total
from reference.cluster.controller import Controller, Leftovers, Needs
from reference.cluster.loss_rules import LossRules, PodLoss
from reference.cluster.reasons import CaveatCode
from reference.cluster.time_limits import TimeLimits
from reference.manifests.core.amounts import kubernetes_resources
from reference.manifests.core.index import Index
from reference.manifests.core.objects import Object, whole_number
from reference.manifests.core.requests import effective_request
from reference.manifests.core.templates import (
    at,
    patched,
    pod_template,
    section,
    text_at,
    with_port,
)
from reference.manifests.workloads.base import (
    VOLCANO_QUEUE,
    GangRequest,
    PodSet,
    VolcanoGroup,
    Workload,
    kept_pods,
    unique,
)
from reference.manifests.workloads.volcano import min_resources
from reference.parsing.commands import Command, recognised
from reference.parsing.document import Field

REPLICA_SPECS: Final = {
    "PyTorchJob": "pytorchReplicaSpecs",
    "TFJob": "tfReplicaSpecs",
    "XGBoostJob": "xgbReplicaSpecs",
    "PaddleJob": "paddleReplicaSpecs",
    "JAXJob": "jaxReplicaSpecs",
    "MXJob": "mxReplicaSpecs",
    "MPIJob": "mpiReplicaSpecs",
}
_PORTS: Final = {
    "PyTorchJob": ("pytorchjob-port", 23456),
    "TFJob": ("tfjob-port", 2222),
    "XGBoostJob": ("xgboostjob-port", 9999),
    "PaddleJob": ("master", 36543),
    "JAXJob": ("jaxjob-port", 6666),
}
_TTL: Final = "ttlSecondsAfterFinished"
_PREFIX: Final = "training.kubeflow.org/"


def training_job(obj: Object, index: Index) -> Iterator[Workload]:
    """Read a pod set for each replica type, and the gang of ``runPolicy.schedulingPolicy``."""
    selector = {_PREFIX + "job-name": obj.name}
    pod_sets = _pod_sets(obj, selector)
    gang = _gang_request(obj, pod_sets, index)
    suspended = section(obj.spec, "runPolicy").optional("suspend", Field.boolean, False)
    finished = obj.has_condition("Succeeded", "Failed")
    # MPI workers and parameter servers never exit by themselves.
    has_servers = any(each.count and each.name == ("worker" if obj.kind == "MPIJob" else "ps") for each in pod_sets)
    lingering, doubts = _lingering_seconds(obj), tuple(_elasticity(obj, pod_sets))
    keeps_pods = has_servers and lingering is None
    caveats = (kept_pods("spec.runPolicy.cleanPodPolicy"), *doubts) if keeps_pods else doubts
    caveats += tuple(_refused_restart_policies(obj))
    if lingering != 0 and not finished:
        caveats += tuple(_clean_up_at_deadline(obj))
    yield Workload(
        obj,
        obj.name,
        pod_sets,
        gang,
        selector,
        suspended=suspended,
        finished=finished,
        keeps_pods=keeps_pods,
        lingering_seconds=lingering or 0,
        caveats=caveats,
        controller=_with_start_of_deadline(_controller(obj, pod_sets, doubts, lingering != 0), obj, pod_sets, index),
        # The remaining pods of a failed job may wait for their peers without end.
        is_open_ended=lingering is None and obj.has_condition("Failed"),
    )


def _is_of_mpi_operator(obj: Object) -> bool:
    """training-operator has an MPIJob too, in kubeflow.org/v1."""
    return obj.kind == "MPIJob" and text_at(obj.field, "apiVersion") != "kubeflow.org/v1"


def _refused_restart_policies(obj: Object) -> Iterator[Caveat]:
    """mpi-operator uses the policy of the replica type, and not that of its template."""
    if obj.kind == "MPIJob" and text_at(obj.field, "apiVersion") == "kubeflow.org/v2beta1":
        for _, replica in section(obj.spec, REPLICA_SPECS[obj.kind]).members():
            if (policy := text_at(replica, "restartPolicy")) not in ("", "Never", "OnFailure"):
                text = f"mpi-operator refuses a replica type with restartPolicy: {policy}"
                yield Caveat(
                    "restartPolicy",
                    text,
                    is_about_input=True,
                )


def _pod_sets(obj: Object, selector: dict[str, str]) -> tuple[PodSet, ...]:
    spec, role_label = obj.spec, "job-role" if _is_of_mpi_operator(obj) else "replica-type"
    found: list[tuple[Field, PodSet]] = []
    for kind, replica in spec.need(REPLICA_SPECS[obj.kind], "the replica types").members():
        name = kind.lower()
        role = {_PREFIX + role_label: name}
        count = whole_number(replica.get("replicas"), 0 if obj.kind == "MPIJob" and name == "worker" else 1)
        template = pod_template(replica, selector | role)
        if obj.kind in _PORTS:
            template = with_port(template, *_PORTS[obj.kind])
        is_late = name == "launcher" and text_at(spec, "launcherCreationPolicy") == "WaitForWorkersReady"
        pods = PodSet(name, count, template, selector=role, starts_late=is_late)
        if _is_of_mpi_operator(obj):
            pods.peer_labels = tuple(selector)  # the other operators create one Service for each pod
        found.append((replica, pods))
    pod_sets = unique(sorted(found, key=lambda pair: pair[1].name), "replica type")
    if (elastic := at(spec, "elasticPolicy", "minReplicas")) is None:
        return pod_sets
    workers = max(whole_number(elastic, 1) - sum(each.count for each in pod_sets if each.name != "worker"), 0)
    return tuple(replace(each, elastic_minimum=workers) if each.name == "worker" else each for each in pod_sets)


def _gang_request(obj: Object, pod_sets: tuple[PodSet, ...], index: Index) -> GangRequest:
    policy, is_mpi = section(obj.spec, "runPolicy", "schedulingPolicy"), _is_of_mpi_operator(obj)
    minimum = whole_number(policy.get("minAvailable"), sum(each.count for each in pod_sets))
    classes = (at(each.template, "spec", "priorityClassName") for each in pod_sets if is_mpi)
    group, request = VolcanoGroup(policy.get("queue"), "runPolicy.schedulingPolicy.queue", not is_mpi), _as_training
    if is_mpi:
        queue = policy.get("queue") if text_at(policy, "queue") else obj.annotations().first(VOLCANO_QUEUE)
        group, request = VolcanoGroup(queue, f"{group.source}, or the MPIJob's annotation {VOLCANO_QUEUE}"), _as_mpi
    return GangRequest(
        "volcano" if text_at(policy, "queue") else "",
        minimum if policy.get("minAvailable") else None,
        policy.get("queue"),
        policy.get("priorityClass") or next(filter(None, classes), None),
        policy.optional("minResources", kubernetes_resources, None) or min_resources(pod_sets, minimum, index, request),
        volcano=group,
        default_for="" if policy.get("minAvailable") else "schedulingPolicy.minAvailable",
    )


def _lingering_seconds(obj: Object) -> int | None:
    """Return how long the pods of a finished job stay, or None if that is for ever."""
    if (text_at(obj.spec, "runPolicy", "cleanPodPolicy") or text_at(obj.spec, "cleanPodPolicy")) not in ("", "None"):
        return 0
    ttl = None if _is_of_mpi_operator(obj) else at(obj.spec, "runPolicy", _TTL)  # there it ends only the launcher
    return None if ttl is None else whole_number(ttl, 0)


def _clean_up_at_deadline(obj: Object) -> Iterator[Caveat]:
    """Yield a caveat if the operator's release, which no input shows, decides whether the pods stay."""
    if not _is_of_mpi_operator(obj) and at(obj.spec, "runPolicy", "activeDeadlineSeconds") is not None:
        text = "without a cleanPodPolicy, training-operator deletes the pods at the deadline only up to release 1.9.3"
        yield Caveat("activeDeadlineSeconds", text, effects=Effect.FREES_ROOM)


def _controller(
    obj: Object, pod_sets: tuple[PodSet, ...], doubts: tuple[Caveat, ...], keeps_failed: bool
) -> Controller:
    leftovers = Leftovers(
        keeps_failed_pods=keeps_failed, deletes_failed_group=keeps_failed and not _is_of_mpi_operator(obj)
    )
    controller = Controller(Needs.MINIMUM, Needs.ALL_PODS, leftovers=leftovers)
    if obj.spec.get("elasticPolicy") is not None or any(each.code is CaveatCode.ELASTIC_JOB for each in doubts):
        controller = replace(controller, needs=Needs.ANY_POD, may_need=Needs.MINIMUM, is_elastic=True)
    elif doubts:
        controller = replace(controller, needs=Needs.ANY_POD, is_elastic=True)
    fatal = tuple(_fatal_roles(obj, keeps_failed))
    # training-operator puts no finalizer on its pods. The launcher of mpi-operator is a Job, which does.
    losses = LossRules(may_miss_loss=bool(fatal) and not _is_of_mpi_operator(obj))
    if len(fatal) == len(pod_sets) > 0:
        return replace(controller, losses=replace(losses, on_pod_loss=fatal[0][1], loss_rule=fatal[0][2]))
    return replace(controller, losses=replace(losses, by_task_group=fatal))


def _with_start_of_deadline(
    controller: Controller, obj: Object, pod_sets: tuple[PodSet, ...], index: Index
) -> Controller:
    """training-operator stores a start time once it has created all pods. mpi-operator times only the launcher."""
    policy, roles = section(obj.spec, "runPolicy"), tuple(each.name for each in pod_sets)
    if policy.get("activeDeadlineSeconds") is None:
        return controller
    if not _is_of_mpi_operator(obj):
        has_begun = obj.status.get("startTime") is not None
        if obj.has_condition("Suspended"):  # resuming sets a new time, which is stored while Volcano delays the pods
            schedulers = {text_at(each.template, "spec", "schedulerName") for each in pod_sets}
            has_begun = "volcano" in schedulers or bool(text_at(policy, "schedulingPolicy", "queue"))
        return controller if has_begun else replace(controller, limits=TimeLimits(deadline_awaits=roles))
    launcher = index.find("batch", "Job", f"{obj.name}-launcher", obj.namespace)
    if launcher and not launcher.spec.optional("suspend", Field.boolean, False):
        return controller
    # A suspended job has no workers to wait for, so it gets that Job at once, suspended too.
    has_job = (
        launcher or policy.optional("suspend", Field.boolean, False) or "kueue.x-k8s.io/queue-name" in obj.labels()
    )
    is_late = not has_job and any(each.starts_late for each in pod_sets)
    return replace(controller, limits=TimeLimits(deadline_awaits=("worker",), deadline_awaits_nodes=is_late))


def _as_training(spec: Field) -> Resources:
    """training-operator sums the containers, and uses the limits of one only if it has no requests at all."""
    stated = (section(each, "resources") for each in spec.list_of("containers"))
    return total(
        kubernetes_resources(e.get("requests" if section(e, "requests").mapping() else "limits")) for e in stated
    )


def _as_mpi(spec: Field) -> Resources:
    """mpi-operator sums the containers, and uses a limit wherever the request is missing."""
    return effective_request(patched(spec, initContainers=None, resources=None, overhead=None))


def _fatal_roles(obj: Object, keeps_failed: bool) -> Iterator[tuple[str, PodLoss, str]]:
    """Yield the roles in which a pod that fails, as an evicted one does, fails the job. Each has its setting."""
    failure = PodLoss.IGNORE if keeps_failed else PodLoss.ABORT
    has_no_retry = not whole_number(at(obj.spec, "runPolicy", "backoffLimit"), 1)
    for kind, replica in section(obj.spec, REPLICA_SPECS[obj.kind]).members():
        role = kind.lower()
        if _is_of_mpi_operator(obj):
            if has_no_retry and role == "launcher":
                yield role, failure, "backoffLimit: 0"
        elif has_no_retry:  # up to 1.9.3 all pods are then deleted, which the unknown lifetime of kept pods covers
            yield role, failure, "backoffLimit: 0"
        elif rule := _no_restart(obj, role, text_at(replica, "restartPolicy")):
            yield role, failure, rule


def _no_restart(obj: Object, role: str, policy: str) -> str:
    """Return why training-operator fails the job for a failed pod of this role, if it does."""
    if obj.kind == "MPIJob":
        return f"the loss of a {role}" if role == "launcher" or policy != "ExitCode" else ""
    if role == "worker" and obj.spec.optional("enableDynamicWorker", Field.boolean, False):
        return ""
    default = "OnFailure" if obj.kind in ("PyTorchJob", "PaddleJob") else "Never"
    return "restartPolicy: Never" if (policy or default) == "Never" else ""


def _elasticity(obj: Object, pod_sets: tuple[PodSet, ...]) -> Iterator[Caveat]:
    """Yield a caveat if the job can finish without some workers, but states no minimum."""
    if obj.spec.optional("enableDynamicWorker", Field.boolean, False):
        yield Caveat.of(
            CaveatCode.ELASTIC_JOB,
            "enableDynamicWorker lets the job finish with fewer workers, which is not modelled",
            effects=Effect.BLOCKS_WITHOUT_CONTROLLER,
        )
    for launcher in (each for each in pod_sets if each.name == "launcher"):
        containers = section(launcher.template, "spec").mappings_of("containers")
        kinds = {kind for each in containers for kind in recognised(each)}
        if Command.ELASTIC_LAUNCH in kinds:
            yield Caveat.of(
                CaveatCode.ELASTIC_JOB,
                "elastic Horovod can finish with fewer workers, which is not modelled",
                effects=Effect.BLOCKS_WITHOUT_CONTROLLER,
            )
        elif not launcher.starts_late and Command.FIXED_LAUNCH not in kinds:
            yield Caveat(
                "launcher command",
                "the launcher's command does not show whether it needs all workers",
                effects=Effect.BLOCKS_WITHOUT_CONTROLLER,
            )

"""KubeRay's RayCluster, RayJob and RayService, with the containers that the operator adds."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import Caveat, Effect, Reason, ReasonCode
from reference.cluster.controller import Controller, Leftovers, Needs
from reference.cluster.loss_rules import LossRules, PodLoss
from reference.manifests.core.index import Index
from reference.manifests.core.objects import Object, texts, whole_number
from reference.manifests.core.templates import (
    at,
    extended,
    patched,
    pod_template,
    section,
    text_at,
    with_labels,
    with_port,
)
from reference.manifests.workloads.base import (
    GangRequest,
    PodSet,
    VolcanoGroup,
    Workload,
    kept_pods,
    needs_more,
    requests_of,
    unique,
)
from reference.manifests.workloads.job import restart_policy
from reference.parsing.document import Field

_YUNIKORN_LABELS: Final = ("yunikorn.apache.org/app-id", "yunikorn.apache.org/queue")
_VOLCANO_QUEUE: Final = "volcano.sh/queue-name"
_GANG: Final = "ray.io/gang-scheduling-enabled"
_MAX_NAME: Final = {"RayCluster": 53, "RayCronJob": 36, "RayJob": 47, "RayService": 47}
_GENERATED_SUFFIX: Final = 5
_DELETE_ALL: Final = ("DeleteCluster", "DeleteSelf")
_AUTOSCALER: Final = {"limits": {"cpu": "500m", "memory": "512Mi"}}
SUBMITTER: Final = {
    "name": "ray-job-submitter",
    "resources": {"requests": {"cpu": "500m", "memory": "200Mi"}, "limits": {"cpu": "1", "memory": "1Gi"}},
}
_DEFAULT_SUBMITTER: Final = {"spec": {"containers": [SUBMITTER], "restartPolicy": "Never"}}
_WAIT_FOR_HEAD: Final = {"name": "wait-gcs-ready", "resources": {"limits": {"cpu": "200m", "memory": "256Mi"}}}
_SMALL_PLACEHOLDER: Final = Caveat(
    "spec.enableInTreeAutoscaling",
    "the head is reserved at its full size, but KubeRay leaves the autoscaler container out of its placeholder",
)
_SYSTEMS: Final = {
    "volcano": "volcano",
    "yunikorn": "yunikorn",
    "kai-scheduler": "kai",
    "scheduler-plugins": "coscheduling",
}


def cluster(obj: Object, index: Index) -> Iterator[Workload]:
    """Read the head and a pod set for each worker group. With autoscaling only ``minReplicas`` must run."""
    yield _with_name_caveat(_workload(obj, obj.spec, obj.name), obj)


def service(obj: Object, index: Index) -> Iterator[Workload]:
    """Read the cluster of a RayService."""
    names = (text_at(obj.status, key, "rayClusterName") for key in ("activeServiceStatus", "pendingServiceStatus"))
    name = next(filter(None, names), "")
    workload = _workload(
        obj, _scaled(obj, obj.spec.need("rayClusterConfig", "a cluster"), name, index), name or obj.name
    )
    workload = _with_name_caveat(workload, obj)
    yield replace(workload, suspended=workload.suspended or obj.spec.optional("suspend", Field.boolean, False))


def job(obj: Object, index: Index) -> Iterator[Workload]:
    """Read the cluster of a RayJob and its submitter, which starts when the cluster is ready."""
    spec, mode = obj.spec.get("rayClusterSpec"), text_at(obj.spec, "submissionMode") or "K8sJobMode"
    if texts(obj.spec, "clusterSelector").raw:
        spec = None
    workload = _job_workload(obj, spec, mode, index)
    stage = text_at(obj.status, "jobDeploymentStatus")
    finished = stage in ("Complete", "Failed", "ValidationFailed")
    controller, caveats = Controller(Needs.MINIMUM, Needs.MINIMUM), workload.caveats
    keeps_pods = spec is not None and not _deletes_cluster(obj)
    if stage == "Running":
        controller = replace(controller, losses=_loss_of_head(obj, mode, keeps_pods))
    elif _is_elastic(obj, workload.pod_sets) and not finished:
        caveats += (needs_more("KubeRay submits the job only when all replicas run"),)
        controller = replace(controller, may_need=Needs.ALL_PODS)
    if keeps_pods:
        caveats += (kept_pods("spec.shutdownAfterJobFinishes"),)
    may_leak = spec is not None and not keeps_pods and _may_leak_group(obj, index)
    awaits_user = mode == "InteractiveMode" and not finished and not text_at(obj.status, "jobStatus")
    suspended = obj.spec.optional("suspend", Field.boolean, False)
    bad_name = None if stage else _refused_name(obj)
    refusal = bad_name or (_refused_suspension(obj, index) if suspended else None)
    is_abandoned = refusal is not None or stage == "ValidationFailed"
    leftovers = Leftovers(keeps_failed_pods=keeps_pods or is_abandoned, may_leak_group=may_leak)
    yield replace(
        workload,
        suspended=suspended and refusal is None,
        finished=finished,
        hold=refusal,
        keeps_pods=keeps_pods,
        lingering_seconds=_lingering_seconds(obj),
        is_open_ended=awaits_user or is_abandoned,
        is_invalid=bad_name is not None or stage == "ValidationFailed",
        caveats=caveats,
        controller=replace(controller, leftovers=leftovers),
    )


def _lingering_seconds(job: Object) -> int:
    rules = section(job.spec, "deletionStrategy").list_of("deletionRules")
    delays = (job.spec.get("ttlSecondsAfterFinished"), *(at(rule, "condition", "ttlSeconds") for rule in rules))
    return max(whole_number(delay, 0) for delay in delays)


def _refused_suspension(job: Object, index: Index) -> Reason | None:
    """Return why KubeRay stops reconciling a RayJob that has ``suspend``, if it does."""
    if texts(job.spec, "clusterSelector").raw:
        why = "with clusterSelector"
    elif not job.spec.optional("shutdownAfterJobFinishes", Field.boolean, False):
        why = "without shutdownAfterJobFinishes"
    else:
        return None
    text = f"KubeRay refuses to suspend RayJob {job.full_name} {why}, and neither creates nor deletes its pods"
    index.diagnostics.caveat(job.field, Caveat("spec.suspend", text, effects=Effect.NONE))
    return Reason(text, ReasonCode.REJECTED)


def _refused_name(obj: Object) -> Reason | None:
    """Return why KubeRay, from release 1.4, refuses the name of a new object, if it does."""
    most = _MAX_NAME[obj.kind]
    if max(len(obj.name), len(text_at(obj.metadata, "generateName")) + _GENERATED_SUFFIX) > most:
        fault = f"has more than {most} characters"
    elif "." in obj.name or obj.name[0].isdigit():
        fault = "has a dot or begins with a digit"
    else:
        return None
    return Reason(f"KubeRay refuses {obj.kind} {obj.full_name}, because its name {fault}", ReasonCode.REJECTED)


def _with_name_caveat(workload: Workload, obj: Object) -> Workload:
    """Kueue gives quota to an invalid cluster too, so it stays a waiting gang."""
    if obj.status.mapping() or (refusal := _refused_name(obj)) is None:
        return workload
    return replace(workload, refusals=(*workload.refusals, Caveat("metadata.name", str(refusal), is_about_input=True)))


def _job_workload(obj: Object, spec: Field | None, mode: str, index: Index) -> Workload:
    """Return the pod sets of a RayJob. ``spec`` is None if it uses an existing cluster."""
    if spec is not None and mode == "SidecarMode":
        spec = extended(spec, ("headGroupSpec", "template", "spec", "containers"), [SUBMITTER])
    submitters: list[PodSet] = []
    if mode == "K8sJobMode":
        default = obj.spec.child("submitterPodTemplate", _DEFAULT_SUBMITTER)
        template = with_labels(obj.spec.get("submitterPodTemplate") or default, _inherited(obj))
        is_reserved = spec is None or _system(obj, spec) == "yunikorn"
        submitter = PodSet("submitter", 1, template, int(is_reserved), starts_late=spec is not None)
        has_run = bool(text_at(obj.status, "jobStatus"))
        submitters.append(replace(submitter, may_have_ended=has_run, job_restart_policy=restart_policy(template)))
    if spec is None:
        return Workload(obj, obj.name, tuple(submitters))
    name = text_at(obj.status, "rayClusterName")
    return _workload(obj, _scaled(obj, spec, name, index), name or obj.name, submitters)


def _is_elastic(obj: Object, pod_sets: Sequence[PodSet]) -> bool:
    if any(each.required < each.count and not each.starts_late for each in pod_sets):
        return True
    # With a status its PodGroup exists, and may have been sized by minReplicas.
    return bool(obj.status.mapping()) and any((each.elastic_minimum or each.count) < each.count for each in pod_sets)


def _loss_of_head(obj: Object, mode: str, keeps_pods: bool) -> LossRules:
    """The driver of a running job ends with the head. A retry gets a new cluster."""
    left = max(whole_number(obj.spec.get("backoffLimit"), 0) - whole_number(obj.status.get("failed"), 0), 0)
    if mode != "SidecarMode":  # the head returns, and the job may be submitted again
        doubt = "headgroup", PodLoss.UNKNOWN, "whether the job can be submitted to a new head"
        return LossRules() if keeps_pods and not left else LossRules(by_task_group=(doubt,))
    workers_stay = keeps_pods or whole_number(obj.spec.get("ttlSecondsAfterFinished"), 0) > 0
    failure, rule = PodLoss.IGNORE if workers_stay else PodLoss.ABORT, "the loss of the head"
    if workers_stay and not left:
        return LossRules(by_task_group=(("headgroup", failure, rule),))
    restart = "headgroup", PodLoss.RESTART, rule
    return LossRules(by_task_group=(restart,), restarts_left=left, after_last_restart=failure)


def _may_leak_group(job: Object, index: Index) -> bool:
    """A PodGroup is deleted with its owner. Up to KubeRay 1.4, that is the RayCluster."""
    if job.spec.optional("suspend", Field.boolean, False) or job.metadata.get("deletionTimestamp") is not None:
        return False
    names = (f"ray-{name}-pg" for name in (job.name, text_at(job.status, "rayClusterName")))
    groups = filter(None, (index.find("scheduling.volcano.sh", "PodGroup", name, job.namespace) for name in names))
    is_of_cluster = any(kind == "RayCluster" for group in groups for kind, _ in group.owners())
    return not is_of_cluster and not _deletes_cluster(job, with_job=True)


def _deletes_cluster(job: Object, *, with_job: bool = False) -> bool:
    """Return whether all pods are deleted after the job's outcome, or after either one if it has none yet."""
    strategy = section(job.spec, "deletionStrategy")
    rules = strategy.list_of("deletionRules")

    def deletes(outcome: str, legacy: str) -> bool:
        own = (rule for rule in rules if (text_at(rule, "condition", "jobStatus") or "FAILED") == outcome)
        policies = [text_at(rule, "policy") for rule in own]
        if stated := text_at(strategy, legacy, "policy") or text_at(job.spec, "deletionPolicy"):
            policies.append(stated)
        if rules or policies:
            return "DeleteSelf" in policies if with_job else any(each in _DELETE_ALL for each in policies)
        return not with_job and bool(job.spec.mapping().get("shutdownAfterJobFinishes"))

    outcomes, ended = {"SUCCEEDED": "onSuccess", "FAILED": "onFailure"}, text_at(job.status, "jobStatus")
    return all(deletes(*each) for each in outcomes.items() if ended == each[0] or ended not in outcomes)


def _scaled(obj: Object, spec: Field, name: str, index: Index) -> Field:
    """Return a cluster's spec with its current replicas. The autoscaler edits the RayCluster, and not its owner."""
    if not name or not spec.optional("enableInTreeAutoscaling", Field.boolean, False):
        return spec
    created = index.find("ray.io", "RayCluster", name, obj.namespace)
    current = created.spec.list_of("workerGroupSpecs") if created else []
    replicas = {text_at(each, "groupName"): whole_number(each.get("replicas"), 0) for each in current}
    groups = spec.list_of("workerGroupSpecs")
    scaled = [patched(each, replicas=replicas.get(text_at(each, "groupName"), 0)).value for each in groups]
    return patched(spec, workerGroupSpecs=scaled)


def _workload(obj: Object, spec: Field, name: str, submitters: Sequence[PodSet] = ()) -> Workload:
    selector, system = {"ray.io/cluster": name}, _system(obj, spec)
    own, inherited = obj.labels(), _inherited(obj)
    autoscales = spec.optional("enableInTreeAutoscaling", Field.boolean, False)

    def pod_set(group_name: str, node_type: str, group: Field, count: int, minimum: int | None) -> PodSet:
        role = {"ray.io/group": group_name}
        labels = {**inherited, **selector, **role, "ray.io/node-type": node_type, "ray.io/is-ray-node": "yes"}
        labels = {**texts(group, "labels").raw, **labels, "ray.io/identifier": f"{name}-{node_type}"}
        return PodSet(group_name, count, with_port(pod_template(group, labels), "metrics", 8080), minimum, role)

    found = [(spec, pod_set("headgroup", "head", spec.need("headGroupSpec", "the head's group"), 1, None))]
    refusals: list[Caveat] = []
    has_service = any(whole_number(group.get("numOfHosts"), 1) > 1 for group in spec.list_of("workerGroupSpecs"))
    for group in spec.list_of("workerGroupSpecs"):
        group_name = group.need("groupName", "the group's name")
        hosts = 0 if group.optional("suspend", Field.boolean, False) else whole_number(group.get("numOfHosts"), 1) or 1
        least, most = whole_number(group.get("minReplicas"), 0), whole_number(group.get("maxReplicas"), 2**31)
        if least > most:
            text = f"KubeRay refuses the group {group_name.name()}, because its minReplicas exceeds its maxReplicas"
            refusals.append(Caveat("minReplicas", f"{text}; before 1.6, it starts maxReplicas", is_about_input=True))
        replicas = max(min(whole_number(group.get("replicas"), least), most), least)
        is_elastic = system == "yunikorn" or (autoscales and system != "coscheduling")
        pods = pod_set(group_name.name(), "worker", group, replicas * hosts, least * hosts if is_elastic else None)
        if has_service:
            pods = replace(pods, peer_labels=("ray.io/cluster", "ray.io/node-type"))
        found.append((group_name, replace(pods, elastic_minimum=least * hosts or None)))
    pod_sets = unique([*found, *((spec, each) for each in submitters)], "group")
    head, *workers = pod_sets[: len(found)]
    # The operator sizes the PodGroup before it adds its own containers.
    resources = requests_of((each, each.count if each.starts_late else each.required) for each in pod_sets)
    if autoscales:
        stated = at(spec, "autoscalerOptions", "resources")
        head = _with(head, "containers", {"name": "autoscaler", "resources": stated.value if stated else _AUTOSCALER})
    if "kueue.x-k8s.io/queue-name" not in own:  # Kueue charges no quota for this container
        workers = [_with(each, "initContainers", _WAIT_FOR_HEAD) for each in workers]
    priority = own.first("ray.io/priority-class-name")
    volcano = VolcanoGroup(own.first(_VOLCANO_QUEUE), f"the {obj.kind}'s label {_VOLCANO_QUEUE}")
    is_gang = system not in ("yunikorn", "coscheduling") or _GANG in own.raw
    return Workload(
        obj,
        obj.name,
        (head, *workers, *submitters),
        GangRequest(system, priority_class=priority, min_resources=resources, topology=_topology(obj), volcano=volcano)
        if is_gang
        else None,
        selector,
        suspended=spec.optional("suspend", Field.boolean, False),
        caveats=(_SMALL_PLACEHOLDER,) if is_gang and autoscales and system == "yunikorn" else (),
        refusals=tuple(refusals),
    )


def _with(pod_set: PodSet, key: str, container: object) -> PodSet:
    return replace(pod_set, template=extended(pod_set.template, ("spec", key), [container]))


def _inherited(obj: Object) -> dict[str, str]:
    return {key: text for key, text in obj.labels().raw.items() if key in _YUNIKORN_LABELS}


def _system(obj: Object, spec: Field) -> str:
    """The batch scheduler is a flag of the operator, so it is inferred from the labels."""
    labels = obj.labels().raw
    if _inherited(obj):
        return "yunikorn"
    # YuniKorn is the only other scheduler for which KubeRay reads this label.
    names_another = text_at(spec, "headGroupSpec", "template", "spec", "schedulerName") not in ("", "default-scheduler")
    names_another |= any(key.startswith(("volcano.sh/", "kai.scheduler/")) for key in labels)
    is_coscheduled = _GANG in labels and not names_another
    return _SYSTEMS.get(labels.get("ray.io/scheduler-name", ""), "coscheduling" if is_coscheduled else "")


def _topology(obj: Object) -> Field | None:
    labels = obj.labels()
    if (mode := labels.first("volcano.sh/network-topology-mode")) is None:
        return None
    tier = labels.raw.get("volcano.sh/network-topology-highest-tier-allowed", "")
    highest = int(tier) if re.fullmatch("[0-9]{1,9}", tier) else tier or None
    return Field(mode.document, mode.path, {"mode": mode.value, "highestTierAllowed": highest})

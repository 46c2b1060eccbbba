"""Volcano's Job, with the defaults of its admission webhook."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import Caveat, Effect, Resources
from reference.cluster.controller import Controller, Needs
from reference.cluster.loss_rules import RESTARTS, LossRules, PodLoss, Reaction, either
from reference.cluster.pod_creation import PodCreation, Prerequisite
from reference.cluster.time_limits import TimeLimits
from reference.manifests.core.durations import duration_seconds
from reference.manifests.core.index import Index
from reference.manifests.core.mounts import with_shared_claim
from reference.manifests.core.objects import Object, is_stored, whole_number
from reference.manifests.core.pods import DEFAULT_SCHEDULER
from reference.manifests.core.priorities import number
from reference.manifests.core.release_table import VOLCANO_PENDING_NAMES_TASK
from reference.manifests.core.releases import running_tag, version_of
from reference.manifests.core.requests import effective_request, stated_requests
from reference.manifests.core.templates import (
    at,
    extended,
    pod_template,
    section,
    text_at,
)
from reference.manifests.workloads.base import (
    EVICTION_CODES,
    GangRequest,
    PodSet,
    Workload,
    needs_more,
    requests_of,
    unique,
)
from reference.parsing.document import Field
from reference.parsing.pruning import REMOVED

_ENDED: Final = ("Completed", "Completing", "Aborted", "Aborting", "Terminated", "Terminating", "Failed")
_MAX_RETRY: Final = 3
_WITH_SERVICE: Final = frozenset({"svc", "mpi", "pytorch", "ray", "tensorflow"})
"""The plugin svc creates a Service for the Job, and the webhook adds it to the other plugins."""
_ON_EVICTION: Final = {
    **dict.fromkeys(("AbortJob", "TerminateJob", "CompleteJob"), PodLoss.ABORT),
    "RestartJob": PodLoss.RESTART,
    **dict.fromkeys(("RestartTask", "RestartPartition"), PodLoss.RESTART_GROUP),
    "RestartPod": PodLoss.RESTART_POD,
}


def job(obj: Object, index: Index) -> Iterator[Workload]:
    """Read a pod set for each task."""
    spec, tasks = obj.spec, obj.spec.need("tasks", "a list of tasks").elements()
    pod_sets = unique(((task, _task(obj, task, i)) for i, task in enumerate(tasks)), "task")
    for task in tasks:
        if task.get("replicas") is None and not is_stored(obj.field):
            index.diagnostics.add(task, "a task without replicas has no pods")
    minimum = _min_available(spec, pod_sets)
    resources = min_resources(pod_sets, minimum, index, stated_requests)
    # The controller passes schedulerName on to the pods, and kube-scheduler binds them one by one.
    is_plain = all(text_at(each.template, "spec", "schedulerName") == DEFAULT_SCHEDULER for each in pod_sets)
    gang = GangRequest(
        "" if is_plain else "volcano",
        minimum,
        spec.get("queue"),
        spec.get("priorityClassName"),
        resources,
        spec.get("networkTopology"),
        default_for="" if spec.peek("minAvailable") else "minAvailable",
    )
    finished = text_at(obj.status, "state", "phase") in _ENDED
    caveats = tuple(_host_port_caveats(spec, pod_sets))
    controller = _controller(obj, pod_sets, index)
    if minimum < sum(each.count for each in pod_sets) and (reason := _why_all_pods(spec, pod_sets)):
        controller, caveats = replace(controller, may_need=Needs.ALL_PODS), (*caveats, needs_more(reason))
    elif minimum > 1:  # also under a scheduler that ignores the PodGroup
        controller = replace(controller, may_need=Needs.MINIMUM)
    workload = Workload(
        obj, obj.name, pod_sets, gang, {"volcano.sh/job-name": obj.name}, caveats=caveats, controller=controller
    )
    if not finished and (text := _why_endless(spec, pod_sets)):
        workload = replace(
            workload, keeps_pods=True, caveats=(*caveats, Caveat("spec.policies", text, effects=Effect.NONE))
        )
    yield replace(workload, finished=finished, leaves_failed_pods=not _reacts_to_failure(spec))


def _min_available(spec: Field, pod_sets: Sequence[PodSet]) -> int:
    stated, size = spec.get("minAvailable"), sum(each.count for each in pod_sets)
    if stated is not None and stated.value != 0:
        return stated.integer(1, max(size, 1), f"at most the total replicas ({size})")
    tasks = zip(spec.list_of("tasks"), pod_sets, strict=True)
    return sum(whole_number(task.get("minAvailable"), each.count) for task, each in tasks)


def _host_port_caveats(spec: Field, pod_sets: Sequence[PodSet]) -> Iterator[Caveat]:
    on_host = any(section(each.template, "spec").mapping().get("hostNetwork") for each in pod_sets)
    for name in ("mpi", "pytorch", "ray"):
        if on_host and name in section(spec, "plugins").mapping():
            text = f"the host ports that the {name} plugin adds are not modelled"
            yield Caveat(
                f"spec.plugins.{name}",
                text,
                is_about_input=True,
            )


def _why_all_pods(spec: Field, pod_sets: Sequence[PodSet]) -> str:
    """Return why the Job may need more pods than its minimum to finish."""
    for name in ("mpi", "pytorch", "tensorflow"):
        if name in section(spec, "plugins").mapping():
            return f"the {name} plugin counts all replicas"
    return "it has a task with dependsOn" if any(each.starts_late for each in pod_sets) else ""


def _reacts_to_failure(spec: Field) -> bool:
    policies = (policy for owner in (spec, *spec.list_of("tasks")) for policy in owner.list_of("policies"))
    return any(_exit_code(policy) or {"PodFailed", "*"} & _events(policy) for policy in policies)


def _controller(obj: Object, pod_sets: Sequence[PodSet], index: Index) -> Controller:
    """Read the first policy for an event, of the task or else of the Job."""
    spec, rules, deadlines = obj.spec, list[tuple[str, PodLoss, str]](), dict[str, int]()
    # The controller counts a restart before it compares the count with maxRetry.
    retries = (whole_number(spec.get("maxRetry"), 0) or _MAX_RETRY) - whole_number(obj.status.get("retryCount"), 0)
    for task, pods in zip(spec.list_of("tasks"), pod_sets, strict=True):
        policies = [*task.list_of("policies"), *spec.list_of("policies")]
        reaction = either([_after_eviction(policies, pods, code) for code in EVICTION_CODES], "exitCode")
        if reaction[0] is not PodLoss.REPLACE:
            rules.append((pods.name, *reaction))
        if any(map(_timeout, policies)) and VOLCANO_PENDING_NAMES_TASK.is_ahead_of(
            version_of(running_tag(index, "volcano"))
        ):
            deadlines[pods.name] = _pending_seconds(spec.list_of("policies"), None, retries)
        else:
            deadlines[pods.name] = _pending_seconds(policies, pods, retries)
    left = max(retries - 1, 0) if any(reaction in RESTARTS for _, reaction, _ in rules) else None
    timeouts = tuple(deadlines.items()) if any(deadlines.values()) else ()
    return Controller(
        creation=PodCreation(prerequisites=tuple(_prerequisites(spec, pod_sets))),
        losses=LossRules(by_task_group=tuple(rules), restarts_left=left),
        limits=TimeLimits(pending_timeouts=timeouts),
    )


def _pending_seconds(policies: Sequence[Field], pods: PodSet | None, retries: int) -> int:
    """Only a policy with a timeout matches a pending pod. One that restarts fails the Job after its last retry."""
    policy = next((each for each in policies if {"PodPending", "*"} & _events(each) and _timeout(each)), None)
    if policy is None or (reaction := _reaction(policy, pods)) is None:
        return 0
    return _timeout(policy) * (max(retries, 1) if reaction in RESTARTS else 1)


def _after_eviction(policies: Sequence[Field], pods: PodSet, exit_code: int) -> Reaction:
    """The kubelet marks an evicted pod Failed before it removes the pod, so both events occur."""
    for event, code in (("PodFailed", exit_code), ("PodEvicted", None)):
        policy = next((p for p in policies if {event, "*"} & _events(p) or (code and _exit_code(p) == code)), None)
        # A delayed action is cancelled if the pod runs again in time.
        if policy and (reaction := _reaction(policy, pods)) and not _timeout(policy):
            return reaction, f"{event}: {text_at(policy, 'action')}"
    return PodLoss.REPLACE, ""


def _reaction(policy: Field, pods: PodSet | None) -> PodLoss | None:
    """Return None for an action that deletes no pod. ``pods`` is the task that the event names."""
    action = text_at(policy, "action")
    if action == "RestartPartition" and not (pods and pods.partition_policy):
        return None
    return None if pods is None and action in ("RestartTask", "RestartPod") else _ON_EVICTION.get(action)


def _exit_code(policy: Field) -> object:
    return policy.mapping().get("exitCode")


def _timeout(policy: Field) -> int:
    return policy.optional("timeout", duration_seconds, 0)


def _events(policy: Field) -> set[object]:
    return {text_at(policy, "event"), *(each.string() for each in policy.list_of("events"))}


def _why_endless(spec: Field, pod_sets: Sequence[PodSet]) -> str:
    """A Job waits for all its pods, unless ``minSuccess`` or a policy for a completed task ends it sooner."""
    tasks = [(task, pods) for task, pods in zip(spec.list_of("tasks"), pod_sets, strict=True) if pods.count]
    ending = [(task, pods) for task, pods in tasks if not _restarts_always(pods)]
    if any(_ends_job_when_complete(spec, task) for task, _ in ending):
        return ""
    size = sum(each.count for each in pod_sets)
    needed = min(whole_number(spec.get("minSuccess"), size), size)
    if needed > sum(pods.count for _, pods in ending):
        return "pods with restartPolicy Always, which is the default, never succeed, so the Job does not end"
    # SSH workers, Ray nodes and parameter servers never exit.
    plugins, roles = section(spec, "plugins").mapping(), [pods.name for _, pods in tasks]
    uses_ssh = "mpi" in plugins or ("ssh" in plugins and "pytorch" not in plugins)
    if (uses_ssh or "ray" in plugins or "ps" in roles) and len(roles) > 1 and needed == size:
        return "nothing in spec.policies completes the Job, so pods that never exit may keep their resources"
    return ""


def _ends_job_when_complete(spec: Field, task: Field) -> bool:
    policies = (policy for owner in (task, spec) for policy in owner.list_of("policies"))
    return any({"TaskCompleted", "*"} & _events(each) and _reaction(each, None) is PodLoss.ABORT for each in policies)


def _restarts_always(pods: PodSet) -> bool:
    """Neither Volcano's webhook nor its controller sets a restartPolicy, so the API server's default applies."""
    spec = section(pods.template, "spec")
    return text_at(spec, "restartPolicy") in ("", "Always") and spec.get("activeDeadlineSeconds") is None


def min_resources(
    pod_sets: Sequence[PodSet], minimum: int, index: Index, request: Callable[[Field], Resources] = effective_request
) -> Resources:
    """Sum the requests of ``minimum`` pods: those of the highest priority, and each role's minimum first if all fit."""

    def priority(pod_set: PodSet) -> int:
        named = index.find("scheduling.k8s.io", "PriorityClass", text_at(pod_set.template, "spec", "priorityClassName"))
        return named.field.optional("value", number, 0) if named else 0

    order = sorted(pod_sets, key=priority, reverse=True)
    if minimum < sum(each.required for each in order):
        return requests_of(((each, each.count) for each in order), minimum, request)
    extra = [(each, each.count - each.required) for each in order if each.count != each.required]
    return requests_of([*((each, each.required) for each in order), *extra], minimum, request)


def _with_volumes(obj: Object, template: Field) -> Field:
    """Every pod mounts the volumes of the Job. The controller creates one claim for each that names none."""
    if obj.spec.peek("volumes") == REMOVED:
        return with_shared_claim(template, f"{obj.name}-pvc", REMOVED)
    for i, each in enumerate(obj.spec.list_of("volumes")):
        if name := text_at(each, "volumeClaimName"):
            template = extended(template, ("spec", "volumes"), [{"persistentVolumeClaim": {"claimName": name}}])
        else:
            template = with_shared_claim(template, f"{obj.name}-pvc-{i}", {"spec": each.peek("volumeClaim")})
    return template


def _waits_for_others(spec: Field, task: Field) -> bool:
    """A task waits until the minimum of the tasks in its ``dependsOn`` runs, which is at once for a minimum of 0."""
    tasks = spec.list_of("tasks")
    optional = {text_at(each, "name") for each in tasks if each.peek("minAvailable") == 0 or not each.peek("replicas")}
    dependency = section(task, "dependsOn")
    waits = [each.scalar() not in optional for each in dependency.list_of("name")]
    return bool(waits) and (all(waits) if text_at(dependency, "iteration") == "any" else any(waits))


def _prerequisites(spec: Field, pod_sets: Sequence[PodSet]) -> Iterator[Prerequisite]:
    """The controller looks only at the tasks that ``dependsOn`` names, and only at the minimum of each."""
    spare = {each.name: each.count - each.required for each in pod_sets if each.required}
    for task, pods in zip(spec.list_of("tasks"), pod_sets, strict=True):
        dependency = section(task, "dependsOn")
        for name in (str(each.scalar()) for each in dependency.list_of("name")):
            if pods.starts_late and name in spare:
                yield Prerequisite(pods.name, (name,), spare[name], text_at(dependency, "iteration") == "any")


def _task(obj: Object, task: Field, position: int) -> PodSet:
    name, count = text_at(task, "name") or f"default{position}", whole_number(task.get("replicas"), 0)
    minimum = None
    if (stated := task.get("minAvailable")) is not None:
        minimum = stated.integer(0, count, f"at most the replicas ({count})")
    elif partitions := whole_number(at(task, "partitionPolicy", "minPartitions"), 0):
        minimum = min(partitions * whole_number(at(task, "partitionPolicy", "partitionSize"), 1), count)
    role = {"volcano.sh/task-spec": name}
    labels = {
        **role,
        "volcano.sh/job-name": obj.name,
        "volcano.sh/job-namespace": obj.namespace,
        "volcano.sh/queue-name": text_at(obj.spec, "queue") or "default",
    }
    scheduler, priority = text_at(obj.spec, "schedulerName") or "volcano", text_at(obj.spec, "priorityClassName")
    template = _with_volumes(obj, pod_template(task, labels, schedulerName=scheduler, priorityClassName=priority))
    pods = PodSet(name, count, template, minimum, role, task.get("partitionPolicy"), _waits_for_others(obj.spec, task))
    if not _WITH_SERVICE.isdisjoint(section(obj.spec, "plugins").mapping()):
        pods = replace(pods, peer_labels=("volcano.sh/job-name",))
    return replace(pods, may_have_ended=whole_number(obj.status.get("succeeded"), 0) >= count)

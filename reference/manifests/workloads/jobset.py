"""JobSet."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster.controller import Controller, Needs
from reference.cluster.job_labels import REPLICATED_JOB
from reference.cluster.loss_rules import LossRules, PodLoss, either
from reference.cluster.pod_creation import Dependency, PodCreation
from reference.manifests.core.index import Index
from reference.manifests.core.lifetimes import is_endless
from reference.manifests.core.objects import Object, whole_number
from reference.manifests.core.templates import (
    at,
    exclusive,
    pod_template,
    section,
    text_at,
)
from reference.manifests.workloads.base import MAX_GROUPS, PodSet, Workload, unique
from reference.manifests.workloads.job import (
    FAIL_JOB,
    MAX_FAILED_INDEXES,
    job_labels,
    job_losses,
    later_pods,
    parallel_pods,
    restart_policy,
)
from reference.parsing.document import Field

NAME: Final = "jobset.sigs.k8s.io/jobset-name"
JOB_INDEX: Final = "jobset.sigs.k8s.io/job-index"
_EXCLUSIVE: Final = "alpha.jobset.sigs.k8s.io/exclusive-topology"
_FAILURE_REASONS: Final = {FAIL_JOB: "PodFailurePolicy", MAX_FAILED_INDEXES: "MaxFailedIndexesExceeded"}


def job_set(obj: Object, index: Index) -> Iterator[Workload]:
    """Read a pod set for each replicated job."""
    finished = bool(text_at(obj.status, "terminalState")) or any(map(obj.has_condition, ("Completed", "Failed")))
    suspended = obj.spec.optional("suspend", Field.boolean, False)
    workload = Workload(obj, obj.name, (), None, {NAME: obj.name}, suspended=suspended, finished=finished)
    workload = with_job_set(workload, obj.field)
    # A restart deletes the Jobs, and with them the PodGroups that Volcano has created for them.
    names_group = any(pod_set.names_volcano_group for pod_set in workload.pod_sets)
    losses = replace(workload.controller.losses, renews_group=not names_group)
    yield replace(workload, controller=replace(workload.controller, losses=losses))


def with_job_set(workload: Workload, definition: Field) -> Workload:
    """Give a workload the pods and the controller of ``definition``, which is a JobSet or the template of one."""
    pod_sets = replicated_jobs(workload.source, definition)
    # The Jobs of a JobSet usually need each other.
    controller = Controller(may_need=Needs.ALL_PODS, losses=_loss_rules(definition, pod_sets))
    dependencies = tuple(_dependencies(definition, pod_sets))
    if dependencies:
        controller = replace(controller, creation=PodCreation(depends_on=dependencies, job_set=workload.full_name))
    is_open_ended = not workload.finished and _never_succeeds(definition, dependencies)
    return replace(workload, pod_sets=pod_sets, controller=controller, is_open_ended=is_open_ended)


def _loss_rules(definition: Field, pod_sets: Sequence[PodSet]) -> LossRules:
    """If a Job of a JobSet fails, the first matching rule says what follows."""
    policy, rules = section(definition, "spec", "failurePolicy"), list[tuple[str, PodLoss, str]]()
    used = at(definition, "status", "restartsCountTowardsMax") or at(definition, "status", "restarts")
    left, is_counted = max(whole_number(policy.get("maxRestarts"), 0) - whole_number(used, 0), 0), False
    listed = section(definition, "spec").list_of("replicatedJobs")
    jobs = {text_at(each, "name"): job_losses(section(each, "template", "spec")) for each in listed}
    jobs = {name: job for name, job in jobs.items() if job.loss_rule and not job.restarts_left}
    tolerated = min((job.tolerated_losses for job in jobs.values()), default=0)
    is_one_job = sum(whole_number(each.get("replicas"), 1) for each in listed) == 1
    for name, job in jobs.items():
        if job.tolerated_losses and not tolerated:
            continue
        actions = _actions(policy, name, _FAILURE_REASONS.get(job.loss_rule, "BackoffLimitExceeded"))
        is_counted |= bool(left) and any(each in ("RestartJobSet", "RestartJob") for each in actions)
        reaction = either([(_reaction(each, left), job.loss_rule) for each in actions], "onJobFailureMessagePatterns")
        # With a failed index, the Job fails only when its other pods have ended. Each Job counts its own failures.
        is_certain = job.on_pod_loss is PodLoss.ABORT and (is_one_job or not tolerated)
        reaction = reaction if is_certain else (PodLoss.UNKNOWN, job.loss_rule)
        rules += [(own.name, *reaction) for own in pod_sets if own.selector[REPLICATED_JOB] == name]
    losses = LossRules(by_task_group=tuple(rules), tolerated_losses=tolerated)
    restarts_whole = [reaction for _, reaction, _ in rules] == [PodLoss.RESTART] * len(pod_sets)
    if rules and restarts_whole and (is_one_job or text_at(policy, "restartStrategy") == "BlockingRecreate"):
        losses = replace(losses, on_pod_loss=PodLoss.RESTART, loss_rule=rules[0][2])  # no old pod is left
    return replace(losses, restarts_left=left) if is_counted else losses


def _actions(policy: Field, job: str, reason: str) -> list[str]:
    """Return the actions that may follow the failure of a Job. Its message, which names the pod, is not known."""
    found = []
    for rule in policy.list_of("rules"):
        if _allows(rule, "targetReplicatedJobs", job) and _allows(rule, "onJobFailureReasons", reason):
            found.append(text_at(rule, "action"))
            if not rule.mapping().get("onJobFailureMessagePatterns"):
                return found
    return [*found, "RestartJobSet"]


def _reaction(action: str, restarts_left: int) -> PodLoss:
    if action == "FailJobSet" or not (restarts_left or action.endswith("IgnoreMaxRestarts")):
        return PodLoss.ABORT
    return PodLoss.RESTART if action.startswith("RestartJobSet") else PodLoss.RESTART_GROUP


def _allows(rule: Field, key: str, value: str) -> bool:
    stated = [each.string() for each in rule.list_of(key)]
    return not stated or value in stated


def _dependencies(definition: Field, pod_sets: Sequence[PodSet]) -> Iterator[Dependency]:
    """The webhook allows only dependencies on earlier jobs. A job without pods holds up no other."""
    spec, earlier = section(definition, "spec"), dict[str, None]()
    have_pods = {each.selector[REPLICATED_JOB] for each in pod_sets if each.count}
    for job in spec.list_of("replicatedJobs"):
        name = text_at(job, "name")
        if earlier and text_at(spec, "startupPolicy", "startupPolicyOrder") == "InOrder":
            yield Dependency(name, next(reversed(earlier)))
        for each in job.list_of("dependsOn"):
            if text_at(each, "name") in earlier:
                yield Dependency(name, text_at(each, "name"), text_at(each, "status") == "Complete")
        if name in have_pods:
            earlier[name] = None


def _never_succeeds(definition: Field, dependencies: Sequence[Dependency]) -> bool:
    """Return whether a later stage or the success policy, which names all Jobs by default, awaits an endless Job."""
    spec = section(definition, "spec")
    jobs = {text_at(each, "name"): each for each in spec.list_of("replicatedJobs")}
    jobs = {name: each for name, each in jobs.items() if whole_number(each.get("replicas"), 1)}
    endless = {name for name, each in jobs.items() if _never_exits(section(each, "template", "spec"))}
    if any(each.is_completion and each.earlier in endless for each in dependencies):
        return True
    policy = section(spec, "successPolicy")
    targets = [name for name in jobs if _allows(policy, "targetReplicatedJobs", name)]
    stuck = [name for name in targets if name in endless]
    return bool(stuck) and (stuck == targets or text_at(policy, "operator") != "Any")


def _never_exits(job: Field) -> bool:
    return job.get("activeDeadlineSeconds") is None and is_endless(section(job, "template", "spec"))


def replicated_jobs(obj: Object, definition: Field) -> tuple[PodSet, ...]:
    """Return the pod sets of ``definition``, which is a JobSet or the JobSet template of ``obj``."""
    spec = section(definition, "spec")
    in_order = text_at(spec, "startupPolicy", "startupPolicyOrder") == "InOrder"
    statuses = [*obj.status.list_of("replicatedJobsStatus"), *obj.status.list_of("jobsStatus")]
    succeeded = {text_at(each, "name"): whole_number(each.get("succeeded"), 0) for each in statuses}
    network = spec.mapping().get("network")
    has_service = not (isinstance(network, dict) and network.get("enableDNSHostnames") is False)
    found: list[tuple[Field, PodSet]] = []
    for position, each in enumerate(spec.need("replicatedJobs", "a list of replicated jobs").elements()):
        name, job = each.need("name", "a name").name(), section(each, "template", "spec")
        replicas, size = each.optional("replicas", lambda f: f.integer(0, MAX_GROUPS), 1), parallel_pods(job)
        role = {REPLICATED_JOB: name}
        first = job_labels(f"{obj.name}-{name}-0") if replicas == 1 else {}
        template = pod_template(job, {NAME: obj.name, **role, **first})
        is_late = bool(each.list_of("dependsOn")) or (in_order and position > 0)
        completed = succeeded.get(name, 0) >= replicas
        pods = PodSet(
            name,
            replicas * size,
            template,
            selector=role,
            starts_late=is_late,
            completed=completed,
            may_have_ended=succeeded.get(name, 0) > 0,
            job_size=size,
            job_parallelism=whole_number(job.get("parallelism"), 1),
            runs_in_waves=later_pods(job) > 0,
            job_restart_policy=(restart_policy(template) or "OnFailure") if replicas else None,
            owner_metadata=section(each, "template", "metadata"),
        )
        if has_service:
            pods = replace(pods, peer_labels=(NAME,))
        path = ("metadata", "annotations", _EXCLUSIVE)
        if not (key := text_at(each, "template", *path) or text_at(definition, *path)):
            found.append((each, pods))
            continue
        for i in range(replicas):
            own = exclusive(
                template, key, "jobset.sigs.k8s.io/job-key", f"{obj.full_name}-{name}-{i}", all_namespaces=True
            )
            selector = {**role, JOB_INDEX: str(i)}
            found.append((each, replace(pods, name=f"{name}-{i}", count=size, template=own, selector=selector)))
    return unique(found, "replicated job")

"""Job of batch/v1."""

import re
from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from reference.cluster import Caveat, Effect
from reference.cluster.controller import Controller, Needs
from reference.cluster.loss_rules import LossRules, PodLoss
from reference.cluster.pod_creation import PodCreation
from reference.manifests.core.index import Index
from reference.manifests.core.objects import Object, whole_number
from reference.manifests.core.templates import (
    at,
    pod_template,
    section,
    text_at,
)
from reference.manifests.workloads.base import EVICTION_CODES, GangRequest, PodSet, Workload
from reference.parsing.document import Field

FAIL_JOB: Final = "podFailurePolicy: FailJob"
MAX_FAILED_INDEXES: Final = "maxFailedIndexes"
GROUP_TEMPLATE: Final = "scheduling.k8s.io/group-template-name"
_PER_INDEX: Final = "backoffLimitPerIndex"
_NO_LIMIT: Final = 2**31 - 1
"""The default ``backoffLimit`` of a Job with a limit for each index."""
_BACK_OFF_SECONDS: Final = (10, 20, 40, 80, 160, 320, 600)
"""The delay of new pods after one failure, two, and so on."""
_KILL_SECONDS: Final = 5
"""The time that a kubelet gets to end a pod after its grace period."""
_WORK_QUEUE: Final = LossRules(on_pod_loss=PodLoss.IGNORE, loss_rule="a work queue after its first success")


def job(obj: Object, index: Index) -> Iterator[Workload]:
    """Read a Job, with the gang that ``spec.scheduling`` asks for."""
    spec = obj.field.need("spec", "a spec with a pod template")
    finished = obj.has_condition("Complete", "Failed", "SuccessCriteriaMet", "FailureTarget")
    succeeded = 0 if finished else whole_number(obj.status.get("succeeded"), 0)
    request, caveats = _pod_group(obj, spec)
    ended = succeeded + (0 if finished else _failed_indexes(obj.status))
    pods = PodSet(
        "main", parallel_pods(spec, ended), pod_template(spec, job_labels(obj.name)), owner_metadata=obj.metadata
    )
    pods = replace(pods, runs_in_waves=later_pods(spec) > 0, job_restart_policy=restart_policy(pods.template))
    suspended = spec.optional("suspend", Field.boolean, False)
    selector = {"job-name": obj.name}
    failed = whole_number(obj.status.get("failed"), 0)
    losses = job_losses(spec, failed, is_draining=bool(succeeded) and spec.get("completions") is None)
    later = later_pods(spec, ended)
    if not later and (request or at(spec, "template", "spec", "schedulingGroup")):
        losses = replace(losses, backs_off_after=_losses_that_outlast_grace(spec))
    controller = Controller(creation=PodCreation(has_later_pods=bool(later)), losses=losses)
    if text_at(spec, "completionMode") == "Indexed" and text_at(spec, "template", "spec", "subdomain"):
        controller = replace(controller, may_need=Needs.ALL_PODS)  # its pods can address each other
    yield Workload(
        obj, obj.name, (pods,), request, selector, suspended=suspended, finished=finished, succeeded=succeeded,
        caveats=caveats, controller=controller, failed=failed, later=later,
    )  # fmt: skip


def _losses_that_outlast_grace(spec: Field) -> int:
    """Return the fewest lost pods whose back-off is longer than their grace period, or 0 if there is no such number."""
    grace = whole_number(at(spec, "template", "spec", "terminationGracePeriodSeconds"), 30)
    # The back-off grows only if all pods count as failed when they are deleted, and share one counter.
    awaits_end = text_at(spec, "podReplacementPolicy") == "Failed" or spec.get("podFailurePolicy") is not None
    delays = _BACK_OFF_SECONDS[:1] if awaits_end or spec.get(_PER_INDEX) else _BACK_OFF_SECONDS
    return next((losses for losses, delay in enumerate(delays, 1) if delay >= grace + _KILL_SECONDS), 0)


def _failed_indexes(status: Field) -> int:
    """Count the indexes that get no more pods. They are listed as in ``1,3-5``."""
    if not (text := text_at(status, "failedIndexes")):
        return 0
    ranges = re.findall(r"([0-9]{1,10})(?:-([0-9]{1,10}))?", text)
    return sum(max(int(last or first) - int(first), 0) + 1 for first, last in ranges)


def job_losses(spec: Field, failed: int = 0, *, is_draining: bool = False) -> LossRules:
    """An evicted pod counts as failed, unless a pod failure policy says otherwise.

    With ``is_draining``, the Job is a work queue that has had its first success, and so creates no more pods.
    """
    template = section(spec, "template")
    keys = (key for each in ("labels", "annotations") for key in section(template, "metadata", each).mapping())
    is_routed = any(key == "applicationId" or str(key).startswith("yunikorn.apache.org/") for key in keys)
    # YuniKorn deletes its victims without setting DisruptionTarget. The Eviction API always sets it.
    is_marked = not is_routed and text_at(template, "spec", "schedulerName") != "yunikorn"
    evicted, drained = (_after_loss(spec, failed, has_condition=each) for each in (is_marked, True))
    if is_draining:
        evicted, drained = (
            each if each.reaction([""], 1)[0] is not PodLoss.REPLACE else _WORK_QUEUE for each in (evicted, drained)
        )
    return evicted if evicted == drained else replace(evicted, on_drain=drained)


def _after_loss(spec: Field, failed: int, *, has_condition: bool) -> LossRules:
    rules, template = section(spec, "podFailurePolicy").list_of("rules"), section(spec, "template")
    if not rules:
        return _after_eviction(spec, "", failed)
    actions = (
        next((text_at(each, "action") for each in rules if _matches_eviction(each, template, code, has_condition)), "")
        for code in EVICTION_CODES
    )
    outcomes = [_after_eviction(spec, action, failed) for action in actions]
    if outcomes[0] == outcomes[-1]:
        return outcomes[0]
    tolerated = min(each.tolerated_losses for each in outcomes if each != LossRules())
    return LossRules(on_pod_loss=PodLoss.UNKNOWN, loss_rule="podFailurePolicy", tolerated_losses=tolerated)


def _after_eviction(spec: Field, action: str, failed: int) -> LossRules:
    if action == "FailJob":
        return LossRules(on_pod_loss=PodLoss.ABORT, loss_rule=FAIL_JOB)
    per_index = spec.get("backoffLimitPerIndex")
    if action != "Ignore" and per_index and (action == "FailIndex" or not whole_number(per_index, 0)):
        if spec.get("maxFailedIndexes") is None:
            return LossRules(on_pod_loss=PodLoss.IGNORE, loss_rule=_PER_INDEX)
        is_last = not whole_number(spec.get("maxFailedIndexes"), 0)
        return LossRules(on_pod_loss=PodLoss.ABORT if is_last else PodLoss.UNKNOWN, loss_rule=MAX_FAILED_INDEXES)
    if action == "Ignore":
        return LossRules()
    limit = whole_number(spec.get("backoffLimit"), _NO_LIMIT if per_index else 6)
    left, retries = max(limit - failed, 0), max(whole_number(per_index, 0) - failed, 0)
    if not per_index or left <= retries:
        return LossRules(on_pod_loss=PodLoss.ABORT, loss_rule=f"backoffLimit: {limit}", tolerated_losses=left)
    # One index may have had all failures so far. Each eviction costs an index at most one retry.
    if limit < _NO_LIMIT or not retries:
        return LossRules(on_pod_loss=PodLoss.UNKNOWN, loss_rule=_PER_INDEX, tolerated_losses=retries)
    return LossRules(
        on_pod_loss=PodLoss.RESTART_POD, loss_rule=_PER_INDEX, restarts_left=retries, after_last_restart=PodLoss.UNKNOWN
    )


def _matches_eviction(rule: Field, template: Field, exit_code: int, has_condition: bool) -> bool:
    if (codes := rule.get("onExitCodes")) is not None:
        names = {"", *(text_at(each, "name") for each in section(template, "spec").list_of("containers"))}
        is_listed = exit_code in {whole_number(each, 0) for each in codes.list_of("values")}
        return text_at(codes, "containerName") in names and is_listed == (text_at(codes, "operator") == "In")
    patterns = (each for each in rule.list_of("onPodConditions") if text_at(each, "type") == "DisruptionTarget")
    return has_condition and any(each.mapping().get("status") in (None, True, "True") for each in patterns)


def _pod_group(obj: Object, spec: Field) -> tuple[GangRequest | None, tuple[Caveat, ...]]:
    gang, near = at(spec, "scheduling", "schedulingPolicy", "gang"), at(spec, "scheduling", "schedulingConstraints")
    mode = at(spec, "scheduling", "disruptionMode")
    if gang is None and near is None and mode is None and at(spec, "scheduling", "schedulingPolicy", "basic") is None:
        return None, ()
    if parent := _parent(obj):
        text = f"the Job controller creates no PodGroup for the Jobs of a {parent}"
        return None, (Caveat("spec.scheduling", text, effects=Effect.NONE),)
    parallelism = whole_number(spec.get("parallelism"), 1)
    minimum = whole_number(gang.get("minCount"), parallelism, 1) if gang else 1
    unset = "minCount" if gang and gang.get("minCount") is None else ""
    return GangRequest("kubernetes", minimum, topology=near, disruption_mode=mode, default_for=unset), ()


def _parent(obj: Object) -> str:
    """Return the kind of the object that controls a Job, unless that asks for a PodGroup."""
    if obj.kind == "CronJob" or any(kind == "CronJob" for kind, _ in obj.owners()):
        return "CronJob"
    owners = obj.metadata.list_of("ownerReferences") if GROUP_TEMPLATE not in obj.annotations() else ()
    return next((text_at(each, "kind") for each in owners if each.optional("controller", Field.boolean, False)), "")


def parallel_pods(spec: Field, succeeded: int = 0) -> int:
    """Return how many pods the Job controller runs at once."""
    count, completions = whole_number(spec.get("parallelism"), 1), spec.get("completions")
    if completions is None:
        return max(count - succeeded, 0)
    return min(count, max(whole_number(completions, 1) - succeeded, 0))


def later_pods(spec: Field, succeeded: int = 0) -> int:
    """Return how many more pods the Job controller creates as the present ones succeed."""
    return max(whole_number(spec.get("completions"), 0) - succeeded - whole_number(spec.get("parallelism"), 1), 0)


def restart_policy(template: Field) -> str:
    """Return the ``restartPolicy`` of a pod template."""
    return text_at(template, "spec", "restartPolicy")


def job_labels(name: str) -> dict[str, str]:
    """Return the labels that the pods of a Job get."""
    # The name stands in for the UID: matchLabelKeys needs only a value that other Jobs do not have.
    return {prefix + key: name for prefix in ("", "batch.kubernetes.io/") for key in ("job-name", "controller-uid")}

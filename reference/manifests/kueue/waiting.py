"""Reads what a Workload waits for besides quota: gates, admission checks, a backoff, and its pods."""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import Reason, ReasonCode
from reference.cluster.settings.kueue import Workload
from reference.manifests.core.objects import Object, Texts, timestamp, whole_number
from reference.manifests.core.pods import Pod
from reference.manifests.core.templates import section, text_at
from reference.parsing.document import Field

_GATED_BY: Final = "kueue.x-k8s.io/admission-gated-by"


def admission_gate(annotations: Texts) -> Reason | None:
    """Return the gate that keeps a job or a Workload out of its queue."""
    if not (gate := annotations.raw.get(_GATED_BY)):
        return None
    text = f"its admission is gated by {gate}, until the annotation {_GATED_BY} is removed"
    return Reason(text, ReasonCode.GATED, gate=gate, annotation=_GATED_BY)


def awaited(workload: Object) -> Reason | None:
    """Return the admission check that a Workload waits for."""
    checks = [each for each in workload.status.list_of("admissionChecks") if text_at(each, "state") != "Ready"]
    if workload.status.get("admission") is None:
        checks = [each for each in checks if text_at(each, "state") in ("Retry", "Rejected")]
        return _check(checks[0], "") if checks else None
    return _check(checks[0], "it has quota, but ") if checks and not workload.has_condition("Admitted") else None


def failed_node(workload: Object, pods: Sequence[Pod]) -> Reason | None:
    """Return a hold if pods wait while Kueue looks for a replacement for a node of their topology assignment."""
    nodes = workload.status.list_of("unhealthyNodes")
    if not nodes or workload.has_condition("Evicted") or not any(pod.is_waiting for pod in pods):
        return None
    text = (
        f"Kueue is about to replace its failed node {text_at(nodes[0], 'name')} or to evict it, which is not modelled"
    )
    return Reason(text, ReasonCode.UNSUPPORTED)


def _check(check: Field, start: str) -> Reason:
    name, message = text_at(check, "name"), text_at(check, "message")
    text = f"{start}admission check {name} is {text_at(check, 'state') or 'Pending'}"
    return Reason(f"{text}: {message}" if message else text, ReasonCode.GATED, gate=name, check=name)


def with_readiness(workload: Workload, stored: Object) -> Workload:
    """Add the state that ``waitForPodsReady`` keeps, and the times by which an evicted Workload queues."""
    evicted, ready = stored.condition("Evicted"), stored.condition("PodsReady")
    reserved = None if workload.admission else stored.condition("QuotaReserved")
    until = section(stored.status, "requeueState").get("requeueAt")
    is_out = stored.condition("Requeued") and not stored.has_condition("Requeued") and not workload.admission
    has_timed_out = evicted is not None and text_at(evicted, "reason") == "PodsReadyTimeout"
    preempted = stored.condition("Preempted") if stored.has_condition("Preempted") else None
    is_for_borrower = preempted is not None and text_at(preempted, "reason") == "InCohortReclaimWhileBorrowing"
    return replace(
        workload,
        is_ready=stored.has_condition("PodsReady") or bool(ready and text_at(ready, "reason") == "WaitForRecovery"),
        is_nominated=bool(reserved and text_at(reserved, "reason") in ("Waiting", "WaitingForPodsReady")),
        backoff=until.scalar() if until and is_out else "",
        requeues=whole_number(section(stored.status, "requeueState").get("count"), 0),
        requeued_at=(timestamp(evicted.get("lastTransitionTime")) if evicted and has_timed_out else None) or 0,
        preempted_at=(timestamp(preempted.get("lastTransitionTime")) if preempted and is_for_borrower else None) or 0,
    )

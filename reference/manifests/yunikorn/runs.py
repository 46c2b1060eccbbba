"""Tells the runs of a YuniKorn application apart, since a job that is submitted again may use the same ID.

A dump may have yesterday's failed pods beside today's waiting ones, all with ``applicationId: train``. If YuniKorn had
forgotten the application in between, only today's pods count. If it had not, they joined an application that had
failed, and are never scheduled. A pod is *active* if it waits or is bound.
"""

from typing import Final

from reference.cluster import (
    Reason,
    ReasonCode,
)
from reference.manifests.core.objects import timestamp
from reference.manifests.core.pods import Pod, PodState
from reference.manifests.core.templates import section, text_at
from reference.manifests.yunikorn.labels import (
    is_placeholder,
)

_FAILURES: Final = ("ResourceReservationTimeout", "ApplicationRejected")
"""The reasons in a failed pod's status which show that its whole application has failed."""
_COMPLETING_MICROSECONDS: Final = 30_000_000
"""How long the core keeps an application after its last pod has ended."""


def failed_application_hold(name: str, pods: list[Pod]) -> Reason | None:
    """Return a reason if the waiting pods joined an application that had failed. The shim then ignores them.

    In a new application they would have placeholders.
    """
    reasons = (text_at(pod.source, "status", "reason") for pod in pods if pod.state is PodState.FAILED)
    failure = next((reason for reason in reasons if reason in _FAILURES), None)
    active = [pod for pod in pods if pod.is_active and not pod.is_terminating and not pod.is_template]
    if failure is None or not active or any(pod.is_bound or is_placeholder(pod) for pod in active):
        return None
    text = f"its pods joined application {name} after it had failed ({failure}), and YuniKorn ignores them"
    return Reason(text, ReasonCode.REJECTED, application=name, failure=failure)


def current_run(pods: list[Pod]) -> list[Pod]:
    """Drop the ended pods of earlier runs. YuniKorn forgets an application, and its ID can be used again."""
    active = [pod for pod in pods if pod.is_active]
    if not active or len(active) == len(pods):
        return pods
    first = min(active, key=age_order)
    return [pod for pod in pods if pod.is_active or not _is_of_earlier_run(pod, first)]


def _is_of_earlier_run(ended: Pod, first: Pod) -> bool:
    """Return whether YuniKorn had forgotten the ``ended`` pod when the ``first`` active one was created."""
    has_same_top_owner = ended.owners and ended.owners[-1:] == first.owners[-1:]
    if has_same_top_owner:
        return False
    if first.is_template:  # it does not exist yet
        return True
    if ended.created is None or first.created is None:
        return False
    conditions = section(ended.source, "status").list_of("conditions")
    changed = (timestamp(condition.get("lastTransitionTime")) or 0 for condition in conditions)
    return max([ended.created, *changed]) + _COMPLETING_MICROSECONDS < first.created


def age_order(pod: Pod) -> tuple[bool, bool, bool, int]:
    """Sort real pods first, oldest first. Placeholders follow, and then the pods that do not exist yet."""
    return pod.is_template, is_placeholder(pod), pod.created is None, pod.created or 0

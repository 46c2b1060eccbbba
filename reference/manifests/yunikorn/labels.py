"""The labels and annotations of a pod, with the shim's order of precedence.

Source: apache/yunikorn-k8shim at 23b6b47f, pkg/common/utils/utils.go.
"""

from typing import Final

from reference.manifests.core.pods import Pod
from reference.parsing.document import Field

DOMAIN: Final = "yunikorn.apache.org/"
TASK_GROUPS: Final = DOMAIN + "task-groups"
POLICY: Final = DOMAIN + "schedulingPolicyParameters"
ALLOW_PREEMPTION: Final = DOMAIN + "allow-preemption"
_APP_ID: Final = DOMAIN + "app-id"
_QUEUE: Final = DOMAIN + "queue"


def application_id(pod: Pod) -> Field | None:
    """Return the application ID that a pod states."""
    canonical = pod.labels.first(_APP_ID) or pod.annotations.first(_APP_ID)
    return canonical or pod.labels.first("applicationId", "spark-app-selector")


def queue_label(pod: Pod) -> Field | None:
    """Return the queue that a pod asks for."""
    return pod.labels.first(_QUEUE) or pod.annotations.first(_QUEUE) or pod.labels.first("queue")


def task_group_name(pod: Pod) -> str:
    """Return the task group that a pod names, or an empty string."""
    return pod.annotations.raw.get(DOMAIN + "task-group-name", "")


def is_placeholder(pod: Pod) -> bool:
    """Return whether the shim created the pod as a placeholder. Older releases omit the prefix ``internal.``."""
    raw = pod.annotations.raw
    value = raw.get(f"internal.{DOMAIN}placeholder") or raw.get(f"{DOMAIN}placeholder")
    return value in ("1", "t", "T", "true", "TRUE", "True")

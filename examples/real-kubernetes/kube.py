"""What the driver and the policy both tell the Go program."""

import math
from pathlib import Path

from reference.external.real.objects import Object, metadata

PROGRAM = str(Path(__file__).with_name("scheduler"))
CONFIGURATION = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}


def longest_backoff(pods: int) -> int:
    """Return the seconds after which a group was surely tried again. The queue is flushed once a second."""
    return math.ceil(10 * math.sqrt(pods)) + 2


def pod_group(name: str, min_count: int, priority: int) -> Object:
    """Return a gang that is evicted as a whole."""
    policy = {"gang": {"minCount": min_count}}
    spec = {"priority": priority, "disruptionMode": {"all": {}}, "schedulingPolicy": policy}
    return {"apiVersion": "scheduling.k8s.io/v1beta1", "kind": "PodGroup", "metadata": metadata(name), "spec": spec}


def member(pod: Object, group: str) -> Object:
    """Return the pod as one of a PodGroup."""
    own = {"schedulerName": "default-scheduler", "schedulingGroup": {"podGroupName": group}}
    return pod | {"spec": pod["spec"] | own}

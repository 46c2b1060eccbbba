"""The changes to pods and groups that cannot happen, because the API server would reject them.

Each function returns the reason, or "" if the change is valid. For example, a PodGroup's ``minCount`` may change, but
its priority may not. A group's ``least`` is its ``minCount`` or ``minGroupCount``, or 1 if it has none.

One rule is ours: a pod without a group is queued under its own name, so it may not share that name with a group.
"""

from reference.schedulers.kubernetes.api import CompositePodGroup, Pod, PodGroup
from reference.schedulers.kubernetes.groups import Registry


def why_group_is_not_created(registry: Registry, group: PodGroup | CompositePodGroup) -> str:
    """Check a new PodGroup or CompositePodGroup."""
    if registry.is_group(group.name):
        return "the group already exists"
    if group.name in registry.pods:
        return "a pod has the same name"
    if group.least < 1:
        return "minCount and minGroupCount are at least 1"
    if registry.would_contain_itself(group):
        return "the group would be its own ancestor"
    return ""


def why_group_is_not_updated(registry: Registry, group: PodGroup) -> str:
    """Check the new version of a PodGroup."""
    old = registry.groups.get(group.name)
    if old is None:
        return "there is no such PodGroup"
    changes_policy = (old.min_count is None) != (group.min_count is None)  # only a gang has a minCount
    if group.least < 1 or changes_policy:
        return "the policy is fixed, and minCount at least 1"
    if (group.parent, group.priority, group.topology_key) != (old.parent, old.priority, old.topology_key):
        return "only minCount may change"
    return ""


def why_pod_is_not_created(registry: Registry, pod: Pod) -> str:
    """Check a new pod."""
    if pod.name in registry.pods:
        return "the pod already exists"
    if not pod.pod_group and registry.is_group(pod.name):
        return "a group has the same name"
    return ""

"""Volcano's queues, PodGroups and scheduler configuration."""

from typing import Final

# Every input is searched for these names, but only the chosen system's readers are loaded.
GROUP: Final = "scheduling.volcano.sh"
GROUP_NAME: Final = "scheduling.k8s.io/group-name"
GROUP_NAMES: Final = (GROUP_NAME, "scheduling.volcano.sh/group-name")
"""Users ask for a PodGroup with either key, but Volcano groups pods only by the first."""
MIN_MEMBER: Final = "scheduling.volcano.sh/group-min-member"
QUEUE_NAME: Final = "scheduling.volcano.sh/queue-name"
QUEUE_LABEL: Final = "volcano.sh/queue-name"
TOPOLOGY_GROUP: Final = "topology.volcano.sh"

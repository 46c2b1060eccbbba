"""PodGroups and quotas of kube-scheduler and its coscheduling plugin."""

from typing import Final

# Every input is searched for these names, but only the chosen system's readers are loaded.
GROUP: Final = "scheduling.k8s.io"
COSCHEDULING: Final = "scheduling.x-k8s.io"
LABELS: Final = ("scheduling.x-k8s.io/pod-group", "pod-group.scheduling.sigs.k8s.io")

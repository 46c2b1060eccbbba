"""KAI's queues and PodGroups."""

from typing import Final

# Every input is searched for these names, but only the chosen system's readers are loaded.
GROUP: Final = "scheduling.run.ai"
POD_GROUP: Final = "pod-group-name"
QUEUE_LABELS: Final = ("kai.scheduler/queue", "runai/queue")
TOPOLOGY_KIND: Final = ("kai.scheduler", "Topology")

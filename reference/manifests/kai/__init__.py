"""KAI's queues and PodGroups."""

from typing import TYPE_CHECKING, Final

from gangproof._aliases import moved_names

# Every input is searched for these names, but only the chosen system's readers are loaded.
GROUP: Final = "scheduling.run.ai"
POD_GROUP: Final = "pod-group-name"
QUEUE_LABELS: Final = ("kai.scheduler/queue", "runai/queue")


if not TYPE_CHECKING:
    __getattr__ = moved_names(__name__)

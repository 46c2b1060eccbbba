"""KAI's queues and PodGroups."""

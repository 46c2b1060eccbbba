"""Volcano's queues, PodGroups and scheduler configuration."""

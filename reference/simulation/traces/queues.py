"""Assigns queues to the jobs of traces that name none."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import cycle

from reference.cluster import Cluster
from reference.errors import InputError
from reference.manifests.yunikorn.queues import DEFAULT_QUEUE


def leaves_for(cluster: Cluster) -> tuple[str, ...]:
    """Return the default queue if there is one, and otherwise all leaf queues."""
    names = tuple(queue.name for queue in cluster.queues.leaves())
    if not names:
        raise InputError("no leaf queue", "a queue that runs applications", where="queues")
    return (DEFAULT_QUEUE,) if DEFAULT_QUEUE in names else names


def round_robin_queues(cluster: Cluster) -> Iterator[str]:
    """Yield the queues of ``leaves_for`` in turn, without end."""
    return cycle(leaves_for(cluster))


dealt = round_robin_queues  # released name

"""Finds the queue of each job of a trace."""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from itertools import cycle

from reference.cluster import Cluster, Queue, QueueTree
from reference.errors import InputError, sample
from reference.manifests.yunikorn.queues import DEFAULT_QUEUE
from reference.simulation.workload import Workload


def leaves_for(cluster: Cluster) -> tuple[str, ...]:
    """Return the default queue if there is one, and otherwise all leaf queues."""
    names = tuple(queue.name for queue in cluster.queues.leaves())
    if not names:
        raise InputError(
            "no leaf queue", "a queue that runs applications, or a placement rule that creates one", where="queues"
        )
    return (DEFAULT_QUEUE,) if DEFAULT_QUEUE in names else names


def round_robin_queues(cluster: Cluster) -> Iterator[str]:
    """Yield the queues of ``leaves_for`` in turn, without end."""
    return cycle(leaves_for(cluster))


def leaves_by_name(cluster: Cluster) -> dict[str, str]:
    """Return the leaf queue for each name that a job may use, in lower case.

    That is the full or the short name of a leaf, or a LocalQueue with or without its namespace.
    """
    leaves = [queue.name for queue in cluster.queues.leaves()]
    local = cluster.settings.kueue.local_queues if cluster.settings.kueue else ()
    return {
        **_unambiguous((leaf.rpartition(".")[2], leaf) for leaf in leaves),
        # A job of Kueue names a LocalQueue, so that wins over a ClusterQueue of the same name.
        **_unambiguous((name.rpartition("/")[2], leaf) for name, leaf in local),
        **_unambiguous(local),
        **{leaf.lower(): leaf for leaf in leaves},
    }


def with_queues_of(workload: Workload, cluster: Cluster) -> Cluster:
    """Give the root a leaf without limits for each queue that only the jobs name."""
    names = {job.application.queue for job in workload.jobs} - {queue.name for queue in cluster.queues}
    if not names:
        return cluster
    root = cluster.queues.root
    return replace(cluster, queues=QueueTree(replace(root, children=(*root.children, *map(Queue, sorted(names))))))


def new_leaf(name: str) -> str:
    """Return the full name of the leaf for a queue that the cluster does not declare."""
    return "root." + name.removeprefix("root.").replace(".", "_")


def _unambiguous(pairs: Iterable[tuple[str, str]]) -> dict[str, str]:
    targets: dict[str, set[str]] = {}
    for name, leaf in pairs:
        targets.setdefault(name.lower(), set()).add(leaf)
    return {name: min(leaves) for name, leaves in targets.items() if len(leaves) == 1}


def unknown_queues_text(names: Iterable[str], cluster: Cluster) -> str:
    """Say where the jobs go whose queues have these ``names``."""
    leaves = leaves_for(cluster)
    fate = f"go to {leaves[0]}" if len(leaves) == 1 else f"are spread evenly over {sample(list(leaves), 3)}"
    return f"no single queue accepts jobs under the name {sample(sorted(names), 3)}: those jobs {fate}"

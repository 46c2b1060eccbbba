"""Names the jobs that already run, so that a reader can find them in a picture or a table."""

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable
from typing import Final

from reference.cluster import Cluster, Move, Placement
from reference.errors import series

_MAX_JOBS_OF_NODE: Final = 2
"""More would not fit beside the bar of a node."""


def running_jobs(cluster: Cluster, placement: Placement) -> dict[str, Counter[str]]:
    """Return the number of each job's running pods by node, after the evictions and the moves of ``placement``."""
    victims = {eviction.victim for eviction in placement.evictions}
    targets = {move.pod: move.target for move in placement.moves}
    jobs: dict[str, Counter[str]] = defaultdict(Counter)
    for pod in cluster.running:
        if pod.name not in victims and (node := targets.get(pod.name, pod.node)):
            jobs[node][pod.application or pod.name] += 1
    return dict(jobs)


def moved_jobs(cluster: Cluster, moves: Iterable[Move]) -> list[str]:
    """Return the jobs of the pods that move. A pod without a job stands for itself."""
    job_of = {pod.name: pod.application for pod in (*cluster.running, *cluster.foreign)}
    return list(dict.fromkeys(job_of.get(move.pod) or move.pod for move in moves))


def jobs_note(jobs: Collection[str]) -> str:
    """Return the running jobs of a node as the end of its note, such as ``; runs a and b``."""
    return f"; runs {series(list(jobs), _MAX_JOBS_OF_NODE)}" if jobs else ""

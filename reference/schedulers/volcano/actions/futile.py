"""Finds the jobs whose turn in allocate is sure to be discarded. Such a turn changes only the job's reason."""

from collections.abc import Iterable

from reference.cluster import Resources, total
from reference.schedulers.volcano.amounts import dimensions
from reference.schedulers.volcano.api import Job, Minimum
from reference.schedulers.volcano.nodes import NodeInfo
from reference.schedulers.volcano.options import Point
from reference.schedulers.volcano.session import Session


class FutileTurns:
    """One answer serves all equal jobs of a backlog."""

    def __init__(self, session: Session) -> None:
        self._session = session
        needs_minimum = session.plugins.at(Point.JOB_READY) and session.plugins.at(Point.JOB_PIPELINED)
        self._may_skip = bool(needs_minimum) and not session.configuration.explains and not session.follows_the_design()
        self._known: dict[tuple[str, Minimum], bool] = {}

    def __contains__(self, job: Job) -> bool:
        if not self._may_skip or not (minimum := job.minimum()):
            return False
        is_futile = self._known.get((job.queue, minimum))
        if is_futile is None:
            is_futile = self._known[job.queue, minimum] = self._lacks_room(job.queue, minimum)
        return is_futile

    def after_turn(self) -> None:
        """A turn only takes room, so a futile job stays futile."""
        self._known = {key: True for key, is_futile in self._known.items() if is_futile}

    def _lacks_room(self, queue: str, minimum: Minimum) -> bool:
        session = self._session
        if not all(_may_hold(session.nodes.by_name.values(), request, count) for request, count in minimum):
            return True
        whole = total(request * count for request, count in minimum)
        return any(
            each.allocation_refusal(session.queues[queue], whole) for each in session.plugins.at(Point.ALLOCATABLE)
        )


def _may_hold(nodes: Iterable[NodeInfo], request: Resources, count: int) -> bool:
    amounts = [(name, request[name]) for name in dimensions(request)]
    for node in nodes:
        fitting = count
        for name, amount in amounts:
            fitting = min(fitting, (node.idle.get(name, 0) + node.releasing.get(name, 0)) // amount)
            if fitting <= 0:
                break
        else:
            count -= fitting
            if not count:
                return True
    return False

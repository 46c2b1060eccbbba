"""Lets the models of one command share their first cycles, so that the scheduler does not run twice on one input.

Each `Model` remembers its own cycles. A review, however, makes two models of a snapshot: its comparison follows the
first cycles to see who keeps their pods, and its verification then begins with the same ones. With many evictions,
those are the slowest cycles of all.

    with sharing_cycles():
        Model(cluster, one_scheduler).cycle(state)      # runs the scheduler
        Model(cluster, other_scheduler).cycle(state)    # gets the same `Cycle`, if the two schedulers are alike

A model charges its budget for a shared cycle as for any other, so that sharing changes no answer.
"""

from collections.abc import Hashable, Iterator, Mapping
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Final, NamedTuple

from reference.cluster import Cluster
from reference.dynamics.cycle import Cycle
from reference.dynamics.scheduler import Scheduler
from reference.framework import Policy

_MAX_SHARED: Final = 16
"""The comparison follows no more cycles than this. Later ones belong to one model, which remembers them itself."""


class _Input(NamedTuple):
    """All that a cycle without random choices depends on."""

    counts: tuple[int, int]
    """Of the cluster's waiting gangs and bound pods. They come first, because they tell most inputs apart quickly."""
    kind: type[Scheduler]
    policy: Policy
    options: Mapping[str, object]
    memory: Hashable
    cluster: Cluster


_shared: ContextVar[list[tuple[_Input, Cycle]] | None] = ContextVar("shared cycles", default=None)


@contextmanager
def sharing_cycles() -> Iterator[None]:
    """Keep the first cycles of this block until its end."""
    token = _shared.set([])
    try:
        yield
    finally:
        _shared.reset(token)


def shared_cycle(scheduler: Scheduler, cluster: Cluster, memory: Hashable) -> Cycle:
    """Return ``scheduler.cycle`` of the cluster, from an earlier run if there was one."""
    shared = _shared.get()
    if shared is None or scheduler.choices is not None:  # the caller wants to see or to steer the random choices
        return scheduler.cycle(cluster, None, memory)
    given = _Input(
        counts=(len(cluster.applications), len(cluster.running)),
        kind=type(scheduler),
        policy=scheduler.policy,
        options=scheduler.options,
        memory=memory,
        cluster=cluster,
    )
    for earlier, cycle in shared:
        if earlier == given:
            return cycle
    cycle = scheduler.cycle(cluster, None, memory)
    if len(shared) < _MAX_SHARED:
        shared.append((given, cycle))
    return cycle

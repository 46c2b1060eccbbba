"""The limit that Volcano's plugins enforce on each queue: its capability, less the guarantees of the others."""

from collections.abc import Mapping
from dataclasses import replace

from reference.cluster import Cluster, total
from reference.schedulers.volcano.options import Options
from reference.schedulers.volcano.plugins.capacity import Capacity
from reference.schedulers.volcano.plugins.proportion import Proportion, real_capability
from reference.schedulers.volcano.session import Session
from reference.schedulers.volcano.snapshot import Snapshot


def capabilities(cluster: Cluster) -> dict[str, Mapping[str, int]]:
    """Return the limit of each queue that has one."""
    empty = replace(cluster, applications=(), running=(), statuses=(), foreign=())
    by_leaf = limits_by_leaf(Snapshot(empty, Options()).scheduler.open_session())
    return dict(pair for leaf in cluster.queues.leaves() for pair in by_leaf.get(leaf.name, ()))


def limits_by_leaf(session: Session) -> dict[str, list[tuple[str, Mapping[str, int]]]]:
    """Return, for each queue, the queues whose limits apply to its jobs, with those limits."""
    found: dict[str, list[tuple[str, Mapping[str, int]]]] = {name: [] for name in session.queues}
    plugins, guarantees = (
        session.plugins.by_class_name.values(),
        dict(total(queue.guarantee for queue in session.queues.values())),
    )
    for name, queue in session.queues.items():
        if any(isinstance(each, Proportion) for each in plugins):
            found[name].append((name, real_capability(dict(session.nodes.total), guarantees, queue)))
        for each in (each for each in plugins if isinstance(each, Capacity)):
            found[name] += [(above, each.attrs[above].real_capability) for above in each.paths.get(name, ())]
    return found

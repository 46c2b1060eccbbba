"""Finds resource names and units that are probably mistakes."""

# float: the similarity of names only
import difflib
from collections.abc import Collection, Iterator
from typing import Final, NamedTuple

from reference.cluster import Cluster
from reference.cluster.resources import PODS, VCORE
from reference.errors import series
from reference.manifests.diagnostics import PlaceOf
from reference.manifests.quantity import is_gpu

_MOST_GPUS: Final = 32
"""A larger number is more likely a small share of one GPU than the GPUs of one node."""


class Suspect(NamedTuple):
    """A warning about the gang or queue ``name``."""

    of: PlaceOf
    name: str
    text: str


def resource_warnings(cluster: Cluster, *, is_native: bool) -> Iterator[Suspect]:
    """Yield at most one warning of each kind for each resource.

    A real cluster often has quota or demand for nodes that it does not have yet. So unless the names and amounts
    are written in the native form, only a quota that looks misspelt is reported.
    """
    capacities = [*(node.capacity for node in cluster.nodes), *(kind.capacity for kind in cluster.node_types)]
    offered = {name for each in capacities for name in each}
    if not offered:
        return
    have = f"nodes have {series(sorted(offered), 8)}"
    least: dict[str, int] = {}
    for app in cluster.applications:
        for name, amount in (pair for group in app.task_groups for pair in group.min_resource.items() if pair[1]):
            if is_native and name not in least and name not in offered and name != PODS:
                text = f"gang {app.name} requests {name!r}, which is on no node; {have}"
                yield Suspect(PlaceOf.GANG, app.name, text)
            least[name] = min(amount, least.get(name, amount))
    known = {PODS, *offered, *least, *(name for pod in cluster.running for name in pod.resources)}
    reported = set()
    for queue in cluster.queues:
        quotas = queue.maximum, queue.guaranteed, queue.deserved, queue.reserved, *(e.resources for e in queue.limits)
        for name, amount in (pair for quota in quotas for pair in quota.items() if pair[0] not in reported):
            if name not in known and (is_native or _resembles(name, offered)):
                text = f"queue {queue.name} has a quota on {name!r}, which is on no node and in no request; {have}"
            elif is_native and (name == VCORE or is_gpu(name)) and 0 < amount < 1000 <= least.get(name, 0):
                text = (
                    f"queue {queue.name} has a quota of {amount} thousandths of {name!r}, less than any pod requests; "
                    f"for {amount} whole units, write {amount * 1000}"
                )
            else:
                continue
            reported.add(name)
            yield Suspect(PlaceOf.QUEUE, queue.name, text)


def cpu_name_warning(cluster: Cluster) -> str | None:
    """Return a warning if CPUs are called ``cpu``. Reports call ``vcore`` that, so it is an easy mistake."""
    amounts = [node.capacity for node in cluster.nodes] + [queue.maximum for queue in cluster.queues]
    amounts += [group.min_resource for app in cluster.applications for group in app.task_groups]
    names = {name for each in amounts for name in each}
    advice = "write CPUs as vcore, with 1000 for one CPU"
    if {"cpu", VCORE} <= names:
        return f"'cpu' and 'vcore' are different resources in a Cluster; {advice}"
    return f"schedulers do not score 'cpu' when they choose a node; {advice}" if "cpu" in names else None


def gpu_unit_warning(cluster: Cluster) -> str | None:
    """Return a warning if GPUs seem to be written in whole units."""
    sizes = [(f"node {node.name} has", node.capacity) for node in cluster.nodes]
    sizes += [(f"node type {kind.name} has", kind.capacity) for kind in cluster.node_types]
    for app in cluster.applications:
        sizes += [(f"gang {app.name} requests", group.min_resource) for group in app.task_groups]
    for subject, size in sizes:
        for name, amount in size.items():
            if is_gpu(name) and 0 < amount <= _MOST_GPUS:
                return f"{subject} {amount} thousandths of {name!r}; for {amount} whole GPUs, write {amount * 1000}"
    return None


def _resembles(name: str, offered: Collection[str]) -> bool:
    return any(each.endswith(f"/{name}") for each in offered) or bool(difflib.get_close_matches(name, offered, 1, 0.9))

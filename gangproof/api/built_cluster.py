"""Accepts a ``Cluster`` as people write it in Python."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import fields, is_dataclass, replace
from typing import Any

from gangproof.errors import UsageError
from reference.cluster import VCORE, Cluster, Queue, QueueTree, Resources


def normalised(cluster: Cluster) -> Cluster:
    """Convert lists to tuples, dictionaries of amounts to ``Resources``, and a root queue to a tree."""
    converted: Cluster = _converted(cluster, "Cluster")
    if not isinstance(converted.queues, QueueTree):
        raise UsageError(f"the queues of a Cluster must be a QueueTree or the root Queue, not {converted.queues!r}")
    return converted


def _converted(value: Any, annotation: str) -> Any:
    if annotation == "QueueTree" and isinstance(value, Queue):
        return QueueTree(_converted(value, "Queue"))
    with suppress(TypeError):
        hash(value)
        return value  # it contains no list or dictionary
    if isinstance(value, dict) and annotation.startswith("Resources"):
        try:
            return Resources(value)
        except TypeError as error:
            raise UsageError(str(error)) from None
    if isinstance(value, list | tuple):
        items = tuple(_converted(each, "") for each in value)
        return value if isinstance(value, tuple) and all(a is b for a, b in zip(items, value, strict=True)) else items
    if is_dataclass(value) and not isinstance(value, type):
        new = {each.name: _converted(getattr(value, each.name), str(each.type)) for each in fields(value)}
        changed = {name: each for name, each in new.items() if each is not getattr(value, name)}
        return replace(value, **changed) if changed else value
    return value


def missing_names(cluster: Cluster) -> dict[str, str]:
    """Return each queue and node that is named but does not exist, with a message."""
    queues, nodes = {queue.name for queue in cluster.queues}, {node.name for node in cluster.nodes}
    found = {}
    for app in cluster.applications:
        if app.queue not in queues:
            found[app.queue] = f"application {app.name!r} is in the queue {app.queue!r}, which the cluster lacks"
    for pod in (*cluster.running, *cluster.foreign):
        if pod.node not in nodes:
            found[pod.node] = f"pod {pod.name!r} runs on the node {pod.node!r}, which the cluster lacks"
    return found


def name_warnings(cluster: Cluster) -> Iterator[str]:
    """Yield a warning if CPUs have two names. Reports call ``vcore`` cpu, so that is an easy mistake."""
    amounts = [node.capacity for node in cluster.nodes] + [queue.maximum for queue in cluster.queues]
    amounts += [group.min_resource for app in cluster.applications for group in app.task_groups]
    if {"cpu", VCORE} <= {name for each in amounts for name in each}:
        yield "'cpu' and 'vcore' are different resources in a Cluster; write CPUs as Resources(vcore=1000)"

"""Expresses topology constraints as one node label that a set of pods must share."""

import json
from collections import Counter
from collections.abc import Iterable
from dataclasses import replace

from reference.cluster import Node, TaskGroup, TopologyConstraint

Keys = tuple[str, ...]
"""Node label keys. Empty means no constraint."""


def together(constraints: Iterable[TopologyConstraint]) -> Keys:
    """Return the label keys of all required ``constraints``."""
    return tuple(dict.fromkeys(key for each in constraints if each.required for key in each.keys))


def room_by_domain(nodes: Iterable[Node], group: TaskGroup, keys: Keys) -> Counter[tuple[str, ...]]:
    """Return how many pods of ``group`` fit in each empty domain. A domain is a tuple of values of ``keys``."""
    held: Counter[tuple[str, ...]] = Counter()
    for node in nodes:
        if all(key in node.labels for key in keys) and node.admits(group.constraints):
            request = node.counted(group.pod_resource)
            fit = min((node.available.amount(r) // n for r, n in request.items() if n), default=group.max_pods)
            held[tuple(node.labels[key] for key in keys)] += max(fit, 0)
    return held


def label_of(keys: Keys) -> str:
    """Return the name of the synthetic label that combines ``keys``, or "" for none."""
    return keys[0] if len(keys) == 1 else "+".join(keys)


def labelled(node: Node, wanted: Iterable[Keys]) -> Node:
    """Return ``node`` with the synthetic label of each key set in ``wanted`` that it has in full."""
    more = {
        label_of(keys): json.dumps([node.labels[key] for key in keys])
        for keys in wanted
        if len(keys) > 1 and all(key in node.labels for key in keys)
    }
    return replace(node, labels={**node.labels, **more}) if more else node

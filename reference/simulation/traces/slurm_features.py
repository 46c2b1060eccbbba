"""Matches the features that a job of Slurm asks for, such as ``h100&ib``, with the label ``features`` of the nodes.

The label holds a list, and node affinity can only compare whole values. So a job that asks for ``ib`` gets the
requirement ``features in ("ib", "h100,ib")``: every value of some node that satisfies it. A job's partition is
matched with the label ``partition`` in the same way.
"""

import re
from collections.abc import Sequence, Set
from typing import Final

from reference.cluster import Node, Operator, Requirement

FEATURES_LABEL: Final = "features"
PARTITION_LABEL: Final = "partition"


def is_plain(expression: str) -> bool:
    """Return whether the job needs all of some features, or any of them. Counts and brackets are not modelled."""
    mixes_and_with_or = "|" in expression and re.search("[&,]", expression)
    return not (mixes_and_with_or or re.search(r"[\[\]()*]", expression))


def has_features(expression: str, of_node: Set[str]) -> bool:
    """Return whether a node with these features suits a plain expression. Slurm tells ``A100`` from ``a100``."""
    wanted = set(re.split("[|&,]", expression))
    return bool(wanted & of_node) if "|" in expression else wanted <= of_node


class FeatureRules:
    """Finds the requirement for each expression, and remembers those that it cannot apply."""

    def __init__(self, nodes: Sequence[Node]) -> None:
        self._offered = {node.labels[FEATURES_LABEL] for node in nodes if FEATURES_LABEL in node.labels}
        self.not_applied: set[str] = set()

    def requirement(self, expression: str) -> Requirement | None:
        """Return None if the job may run on any node."""
        if expression in ("", "(null)"):
            return None
        suitable = sorted(value for value in self._offered if has_features(expression, set(value.split(","))))
        # The job has run. If no node suits it, our list of the nodes' features is incomplete.
        if not (suitable and is_plain(expression)):
            self.not_applied.add(expression)
            return None
        return Requirement(FEATURES_LABEL, Operator.IN, tuple(suitable), origin=f"{FEATURES_LABEL} {expression}")


class PartitionRules:
    """Keeps each job on the nodes of its partition. The names in ``queues`` are in lower case."""

    def __init__(self, nodes: Sequence[Node], queues: Set[str]) -> None:
        self._offered = {node.labels[PARTITION_LABEL] for node in nodes if PARTITION_LABEL in node.labels}
        self._has_other_nodes = any(PARTITION_LABEL not in node.labels for node in nodes)
        self._queues = queues
        self._named: set[str] = set()
        self._without_nodes: set[str] = set()

    @property
    def not_applied(self) -> set[str]:
        """The partitions whose nodes are unknown. If there is only one partition, all nodes are in it."""
        return self._without_nodes if self._offered or len(self._named) > 1 else set()

    def requirement(self, partition: str) -> Requirement | None:
        """Return None if the job may run on any node."""
        if not partition:
            return None
        self._named.add(partition)
        wanted = set(partition.lower().split(","))
        suitable = sorted(value for value in self._offered if wanted.intersection(value.lower().split(",")))
        if suitable and len(suitable) == len(self._offered) and not self._has_other_nodes:
            return None
        if suitable:
            return Requirement(PARTITION_LABEL, Operator.IN, tuple(suitable), origin=f"{PARTITION_LABEL} {partition}")
        if self._offered or partition.lower() not in self._queues:  # otherwise a queue has taken the partition's place
            self._without_nodes.add(partition)
        return None

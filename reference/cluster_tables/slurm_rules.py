"""Says which nodes suit a job of Slurm, as the node affinity of Kubernetes.

A node's label holds a list, such as ``partition=gpu,debug``, and affinity can only compare whole values. So a job with
``-p gpu`` gets the requirement ``partition in ("gpu", "gpu,debug")``: every value of some node that satisfies it.
"""

import functools
from collections.abc import Callable, Sequence

from reference.cluster import Constraints, Node, Operator, Requirement, Resources
from reference.cluster.distinct_nodes import HOSTNAME
from reference.cluster_tables.hostlists import hosts_of
from reference.cluster_tables.slurm_fields import (
    GRES_PREFIX,
    is_empty,
)
from reference.manifests.openb import MODEL_LABEL
from reference.simulation.traces.slurm_features import FEATURES_LABEL, PARTITION_LABEL, has_features, is_plain


class NotModelled(Exception):
    """The job has a rule that we cannot state. The text says which."""


class NoSuchNode(NotModelled):
    """No node suits the job."""


class NodeRules:
    """Finds the rules for jobs on these nodes. Many jobs ask for the same, so the answers are remembered."""

    def __init__(self, nodes: Sequence[Node]) -> None:
        self.labels = {key for node in nodes for key in node.labels}
        keys = [PARTITION_LABEL, FEATURES_LABEL, MODEL_LABEL]
        keys += [key for key in self.labels if key.startswith(GRES_PREFIX)]
        self.kinds = list({(node.capacity, *map(node.labels.get, keys)): node for node in nodes}.values())
        """One node for all that no job can tell apart."""
        self.ignored: set[str] = set()
        """The labels that jobs ask for, and the nodes do not state."""
        self.find = functools.cache(self._find)
        self.sizes = functools.cache(self._sizes)

    def _find(
        self,
        partitions: str,
        features: str = "",
        types: frozenset[str] = frozenset(),
        gres: frozenset[tuple[str, int]] = frozenset(),
    ) -> Constraints:
        """``types`` are of GPUs, and ``gres`` has the least count of others on each node. Raises NotModelled."""
        if not is_plain(features):
            raise NotModelled(f"the features {features}")
        if len(types) > 1:
            raise NotModelled("several types of GPUs")

        def is_in_a_partition(of_node: set[str]) -> bool:
            return not _in_lower_case(of_node).isdisjoint(partitions.lower().split(","))

        terms = [
            self._on_label(PARTITION_LABEL, partitions, is_in_a_partition),
            self._on_label(FEATURES_LABEL, features, functools.partial(has_features, features)),
            # We count the GPUs of a node together, so one with several types cannot serve a request for one of them.
            self._on_label(MODEL_LABEL, min(types, default=""), lambda of_node: types == _in_lower_case(of_node)),
            *(self._with_enough(name, least) for name, least in sorted(gres)),
        ]
        required = tuple(filter(None, terms))
        return Constraints(affinity_terms=(required,) if required else ())

    def _with_enough(self, gres: str, least: int) -> Requirement | None:
        return self._on_label(gres, str(least), lambda of_node: int(min(of_node)) >= least)

    def _on_label(self, key: str, asked: str, suits: Callable[[set[str]], bool]) -> Requirement | None:
        """Return None if every node suits, or none has the label. ``suits`` gets the list of one node."""
        values = {node.labels.get(key) for node in self.kinds}
        if is_empty(asked):
            return None
        if values == {None}:
            self.ignored.add(f"{key} {asked}")
            return None
        allowed = sorted(value for value in values if value and suits(set(value.split(","))))
        if len(allowed) == len(values):
            return None
        if allowed:
            return Requirement(key, Operator.IN, tuple(allowed), origin=f"{key} {asked}")
        if key == MODEL_LABEL and any(asked in value.split(",") for value in values if value):
            raise NotModelled(f"{key} {asked} on a node with several types")
        raise NoSuchNode(f"{key} {asked}, which no node has")

    def _sizes(self, rules: Constraints) -> list[Resources]:
        """Return the different capacities of the nodes that the rules allow."""
        return list({node.capacity for node in self.kinds if node.why_not_selected(rules) is None})

    def spans_partitions(self, partitions: str, rules: Constraints) -> bool:
        """A job runs within one of its partitions, which ``rules`` ensure only if one has all nodes that they allow."""
        if "," not in partitions:
            return False
        labels = (node.labels.get(PARTITION_LABEL) for node in self.kinds if node.why_not_selected(rules) is None)
        return not set(partitions.split(",")).intersection(*(label.split(",") for label in labels if label))


def _in_lower_case(names: set[str]) -> set[str]:
    return {name.lower() for name in names}


def without_excluded(rules: Constraints, excluded: str) -> Constraints:
    """Add a job's ``--exclude`` to ``rules``. Raises InputError."""
    hosts = hosts_of(excluded, "", 0)
    if not hosts:
        return rules
    return with_requirement(rules, Requirement(HOSTNAME, Operator.NOT_IN, tuple(hosts), origin="its excluded nodes"))


def with_requirement(rules: Constraints, requirement: Requirement) -> Constraints:
    """``rules`` have at most one term."""
    others = rules.affinity_terms[0] if rules.affinity_terms else ()
    return Constraints(affinity_terms=((*others, requirement),))


def on_hosts(hosts: Sequence[str]) -> Constraints:
    """Return the rules that allow only these nodes."""
    return with_requirement(Constraints(), Requirement(HOSTNAME, Operator.IN, tuple(hosts), origin="its list of nodes"))

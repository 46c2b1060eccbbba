"""Matches the features that a job of Slurm asks for, such as ``h100&ib``, with the label ``features`` of the nodes.

The label holds a list, and node affinity can only compare whole values. So a job that asks for ``ib`` gets the
requirement ``features in ("ib", "h100,ib")``: every value of some node that satisfies it.
"""

import re
from collections.abc import Sequence, Set
from typing import Final

from reference.cluster import Node, Operator, Requirement

FEATURES_LABEL: Final = "features"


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

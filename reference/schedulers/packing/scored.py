"""Makes a policy of a function that scores a node for a pod.

An idea about packing is usually a formula. A scheduler written around it must also keep gangs whole, and respect
quotas, selectors, taints, GPU cards and racks. The loop of the packers does all that, so a score only replaces its rule
for choosing among the nodes that have room.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from fractions import Fraction
from typing import Any, Final

from gangproof.runtime.errors import UsageError
from gangproof.runtime.signatures import signature_of
from reference.cluster import MEMORY, PODS, VCORE, Cluster, Node, Placement
from reference.framework.policy import Policy
from reference.manifests.quantity import is_gpu
from reference.schedulers.heuristics import place
from reference.schedulers.packing.heuristic import HeuristicScheduler
from reference.schedulers.packing.node_rules import ScoreRule

Amount = int | Fraction
_THOUSAND: Final = 1000


class Amounts(dict[str, Amount]):
    """Amounts in the units of ``--nodes``: ``gpu`` and ``cpu`` in whole units, and ``memory`` in bytes."""

    def __missing__(self, name: str) -> Amount:
        raise LookupError(f"there is no resource {name!r}; a score sees {', '.join(self)}")


@dataclass(frozen=True, slots=True)
class ScoredNode:
    """What a score may know of a node besides its free room."""

    name: str
    labels: Mapping[str, str]
    capacity: Amounts


def by_score(score: Callable[..., Any]) -> Policy:
    """Make a policy from a function that scores a node for a pod.

    The policy puts each pod on the node to which your function gives the highest score, among the nodes that have room.
    In a tie, the first node wins. gangproof does the rest: it takes the gangs in order of submission, starts each whole
    or not at all, and respects quotas, node selectors and required topology.

    Args:
        score: A function of `(request, free)`. Both map `"gpu"`, `"cpu"`, `"memory"` and any other resource to an
            amount, with GPUs and CPUs in whole units. `free` is what the node has before it gets the pod. An optional
            third parameter receives the node, with its `name`, `labels` and `capacity`.

    Returns:
        A `Policy`, which `schedule`, `compare`, `rank`, `fuzz` and the simulations accept.

    Example:
        >>> @gangproof.by_score
        ... def tight(request, free):
        ...     return request["gpu"] - free["gpu"]
        >>> sorted(gangproof.schedule(gangproof.example("greedy-loses"), tight).placement.admitted)
        ['train', 'tune']
    """
    takes_node = _takes_node(score)

    def rule(request: Mapping[str, int], free: Mapping[str, int], node: Node) -> Any:
        arguments: list[object] = [_amounts(request, free), _amounts(free, free)]
        if takes_node:
            arguments.append(ScoredNode(node.name, node.labels, _amounts(node.capacity, free)))
        return _checked(score(*arguments))

    def schedule(cluster: Cluster, *, strict: bool = False) -> Placement:
        return place(cluster, ScoreRule(rule), strict=strict)

    scheduler: Any = schedule  # the guard of a user's policy also accepts a Placement
    name = getattr(score, "__name__", type(score).__name__)
    return Policy(name, scheduler, HeuristicScheduler.knows, keeps_distinct_nodes=True)


def _takes_node(score: Callable[..., Any]) -> bool:
    """A third parameter with a default is the user's own, as in ``lambda request, free, weight=weight``."""
    for arguments in (("request", "free"), ("request", "free", "node")):
        try:
            signature_of(score).bind(*arguments)
        except TypeError:
            continue
        return "node" in arguments
    raise UsageError("a score must be a function of (request, free), or of (request, free, node)")


def _amounts(amounts: Mapping[str, int], names: Iterable[str]) -> Amounts:
    """Every node and request has the same names, so that a score needs no defaults. All vendors' GPUs are ``gpu``."""
    found = Amounts(
        gpu=_whole_units(sum(amount for name, amount in amounts.items() if is_gpu(name))),
        cpu=_whole_units(amounts.get(VCORE, 0)),
        memory=amounts.get(MEMORY, 0),
    )
    others = (name for name in names if not is_gpu(name) and name not in (*found, VCORE, PODS))
    found.update({name: amounts.get(name, 0) for name in others})
    return found


def _whole_units(thousandths: int) -> Amount:
    return Fraction(thousandths, _THOUSAND) if thousandths % _THOUSAND else thousandths // _THOUSAND


def _checked(value: Any) -> Any:
    """NaN compares as neither higher nor lower, so it would choose a node by its position."""
    for part in value if isinstance(value, tuple) else (value,):
        if not hasattr(part, "__float__") or math.isnan(part):
            raise ValueError(f"the score returned {value!r}, expected a number or a tuple of numbers")
    return value

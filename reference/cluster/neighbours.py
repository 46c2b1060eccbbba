"""Rules between pods: affinity, anti-affinity, topology spread and host ports, as in Kubernetes.

A domain is the set of nodes with one value of a label. A pod's namespace is stored as one of its labels.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Final

from reference.cluster.node import Requirement

Selector = tuple[Requirement, ...]
"""A label selector. All requirements must hold, so an empty one selects every pod."""
NAMESPACE: Final = "kubernetes.io/metadata.namespace"
"""The label that holds a pod's namespace."""
VARIED_LABELS: Final = "gangproof.dev/varied-labels"
"""The label of a task group whose pods have labels, but none in common."""


def matches_all(selector: Iterable[Requirement], labels: Mapping[str, str]) -> bool:
    """Return whether the labels meet every requirement of a selector."""
    return all(requirement.matches(labels) for requirement in selector)


def has_no_labels(labels: Mapping[str, str]) -> bool:
    """Return whether a pod was read from an object without labels, so that it has only those that gangproof adds."""
    if NAMESPACE not in labels or VARIED_LABELS in labels:
        return False
    return all(key == NAMESPACE or key.startswith("gangproof.dev/") for key in labels)


@dataclass(frozen=True, slots=True)
class PodAffinityTerm:
    """The pods that match ``selector`` in one domain of ``topology_key``. Raises ValueError for an empty key."""

    topology_key: str
    selector: Selector

    def __post_init__(self) -> None:
        if not self.topology_key:
            raise ValueError("an affinity term needs a node label")


@dataclass(frozen=True, slots=True)
class SpreadConstraint:
    """The counts of matching pods may differ by at most ``max_skew`` between domains.

    With fewer than ``min_domains`` domains, the smallest count is 0. Raises ValueError for an empty key or a number
    below 1.
    """

    topology_key: str
    max_skew: int
    selector: Selector
    min_domains: int = 1

    def __post_init__(self) -> None:
        if not self.topology_key or self.max_skew < 1 or self.min_domains < 1:
            raise ValueError(f"a spread constraint of {self.topology_key!r}, {self.max_skew} and {self.min_domains}")


@dataclass(frozen=True, slots=True, order=True)
class HostPort:
    """A port that a pod takes on its node. The address 0.0.0.0 conflicts with every other."""

    port: int
    protocol: str = "TCP"
    address: str = "0.0.0.0"

    def conflicts(self, other: HostPort) -> bool:
        """Return whether two pods with these ports cannot share a node."""
        overlap = self.address == other.address or "0.0.0.0" in (self.address, other.address)
        return overlap and (self.port, self.protocol) == (other.port, other.protocol)


@dataclass(frozen=True, slots=True)
class InterPodConstraints:
    """A pod's labels, sorted by key, and its rules about other pods.

    For each term of ``affinity``, the domain needs a pod that matches all terms, unless this pod is the first such pod.
    A pod that matches a term of ``anti_affinity`` may not be in the domain, or join it later.
    """

    labels: tuple[tuple[str, str], ...] = ()
    affinity: tuple[PodAffinityTerm, ...] = ()
    anti_affinity: tuple[PodAffinityTerm, ...] = ()
    spread: tuple[SpreadConstraint, ...] = ()
    host_ports: tuple[HostPort, ...] = ()
    preferred: tuple[tuple[int, PodAffinityTerm], ...] = ()
    """Preferred affinity, as weight and term. Anti-affinity has a negative weight."""
    preferred_spread: tuple[SpreadConstraint, ...] = ()
    """Constraints with ``whenUnsatisfiable: ScheduleAnyway``."""
    default_spread: Selector = ()
    """The pods that the scheduler's default constraints spread this one from. If it is empty, they do not apply."""

    @property
    def label_map(self) -> Mapping[str, str]:
        """The labels by key."""
        return dict(self.labels)

    @property
    def has_required_rules(self) -> bool:
        """Whether the pod has a required rule about other pods."""
        return bool(self.affinity or self.anti_affinity or self.spread or self.host_ports)


ALONE = InterPodConstraints()

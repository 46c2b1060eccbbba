"""The parameters of the kubernetes spec and their validation."""

import enum
from dataclasses import dataclass

from specs._support.parameters import check_each, check_size

MOST = 8
MAX_UNEQUAL = 4
"""The most pods and nodes with ``requests``, where a property tries every placement."""


class Cycle(enum.Enum):
    """How kube-scheduler takes pods out of its queue."""

    POD_GROUP = "pod_group"
    """One cycle evaluates all pending pods of a PodGroup."""
    POD_BY_POD = "pod_by_pod"
    """One cycle per pod, as without the feature gate."""


class Edition(enum.Enum):
    """The source that the spec follows."""

    DESIGN = "design"
    """The documentation page of the PodGroup scheduling cycle."""
    CURRENT = "current"
    """The scheduler's code of mid 2026."""


class Scoring(enum.Enum):
    """The scoring strategy of NodeResourcesFit."""

    LEAST_ALLOCATED = "least_allocated"
    MOST_ALLOCATED = "most_allocated"


@dataclass(frozen=True)
class CheckedParameters:
    """Validated parameters."""

    groups: int
    pods: int
    min_count: int
    nodes: int
    capacity: int
    failures: int
    misfits: int
    ranked: bool
    late: bool
    cycle: Cycle
    edition: Edition
    memory: int
    needs: tuple[int, ...]

    @property
    def room(self) -> int:
        """The number of pods that fit into the cluster, for the group with the largest pods."""
        return self.nodes * min(self.capacity, self.memory // max(self.needs) if self.memory else self.capacity)

    @property
    def preempts(self) -> bool:
        """Whether some group has a higher priority than another."""
        return self.ranked and self.groups > 1 and self.cycle is Cycle.POD_GROUP

    @property
    def has_permit(self) -> bool:
        """Whether Permit counts the pods of a group again."""
        return self.edition is Edition.CURRENT and self.cycle is Cycle.POD_GROUP

    @property
    def permit(self) -> bool:
        """Whether Permit can count fewer than minCount pods.

        That needs pods to leave during the cycle, by a second failure or an eviction, and unreserved room for another.
        """
        evicted = (
            self.preempts
            and self.nodes * self.capacity > self.min_count
            and (self.failures > 0 or self.pods > self.min_count)
        )
        lost = self.late and (self.failures > 1 or evicted)
        return self.edition is Edition.CURRENT and self.cycle is Cycle.POD_GROUP and self.min_count > 1 and lost

    @property
    def gate(self) -> int:
        """Pods that must have been seen before PreEnqueue lets a group into the queue."""
        return self.min_count if self.edition is Edition.CURRENT else 1


def check_parameters(
    groups: int,
    pods: int,
    min_count: int,
    nodes: int,
    capacity: int,
    failures: int,
    misfits: int,
    ranked: bool,
    late: bool,
    cycle: Cycle,
    edition: Edition,
    memory: int,
    needs: int | tuple[int, ...],
) -> CheckedParameters:
    """Return the scope, or raise ValueError for an invalid parameter."""
    for name, value in (("groups", groups), ("pods", pods), ("nodes", nodes), ("capacity", capacity)):
        check_size(name, value, most=MOST)
    check_size("min_count", min_count, most=pods)
    check_size("failures", failures, least=0, most=MOST)
    check_size("misfits", misfits, least=0, most=1)
    check_size("memory", memory, least=0, most=MOST)
    each = (needs,) * groups if isinstance(needs, int) else tuple(needs)
    check_each("needs", each, groups, "group", most=memory or 1)
    found = CheckedParameters(
        groups, pods, min_count, nodes, capacity, failures, misfits, ranked, late, cycle, edition, memory, each
    )
    if min_count > found.room:
        what = "nodes x capacity" if found.room == nodes * capacity else "the pods that nodes have memory for"
        raise ValueError(f"min_count must be at most {what}, which is {found.room}; found {min_count}")
    return found


def requests_of(scope: CheckedParameters, requests: int | tuple[int, ...]) -> tuple[int, ...]:
    """Return the request of each pod. Raise ValueError for a parameter that unequal pods do not support."""
    each = (requests,) * scope.pods if isinstance(requests, int) else tuple(requests)
    check_each("requests", each, scope.pods, "pod", most=scope.capacity)
    check_size("with requests, pods", scope.pods, most=MAX_UNEQUAL)
    check_size("with requests, nodes", scope.nodes, most=MAX_UNEQUAL)
    needed = {
        "misfits=0": not scope.misfits,
        "ranked=false": not scope.preempts,
        "late=false": not scope.late,
        "memory=0": not scope.memory,
        "cycle=pod_group": scope.cycle is Cycle.POD_GROUP,
    }
    if missing := [setting for setting, is_met in needed.items() if not is_met]:
        raise ValueError(f"requests requires {' '.join(missing)}: with unequal pods, only placement is modelled")
    return each

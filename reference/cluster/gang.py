"""Gangs and their task groups.

In YuniKorn, the minMember pods of all task groups start together. Other systems add elastic groups, a minimum for the
whole gang, topology constraints, and composites that need only some of their groups.
"""

import enum
import functools
from dataclasses import dataclass
from typing import Final

from reference.cluster.neighbours import ALONE, InterPodConstraints
from reference.cluster.node import ANYWHERE, Constraints
from reference.cluster.printing import print_without_defaults
from reference.cluster.resources import PODS, Resources, total
from reference.cluster.topology import TopologyConstraint


class GangStyle(enum.Enum):
    """After a placeholder timeout, Soft continues without the gang guarantee and Hard fails."""

    SOFT = "Soft"
    HARD = "Hard"


@dataclass(frozen=True, slots=True)
class User:
    """The user who submitted an application, and the user's groups. Queue limits refer to them."""

    name: str
    groups: tuple[str, ...] = ()


NOBODY: Final = User("nobody", ("nobody",))
"""YuniKorn's user for pods that name none."""


@functools.lru_cache(maxsize=4096)  # called often, with few distinct requests
def with_one_pod(request: Resources) -> Resources:
    """Return a pod's request with one of ``pods``."""
    return request + Resources({PODS: 1})


@dataclass(frozen=True, slots=True)
class TaskGroup:
    """Identical pods, of which ``min_member`` must start. Each requests ``min_resource``, which excludes ``pods``.

    An elastic group has ``size`` pods, and its ``min_member`` may be 0. Pods above the minimum start individually.
    ``topology`` applies to the group's pods together. Raises ValueError for a size below 1 or below ``min_member``.
    """

    name: str
    min_member: int
    min_resource: Resources
    constraints: Constraints = ANYWHERE
    size: int | None = None
    topology: tuple[TopologyConstraint, ...] = ()
    neighbours: InterPodConstraints = ALONE
    role: str = ""
    """The role's name if its pods differ and are split into several task groups. Otherwise empty."""
    priority: int | None = None
    """The pods' own priority if it differs from the gang's."""

    _repr_pretty_ = print_without_defaults

    def __post_init__(self) -> None:
        if self.size is not None and (self.size < 1 or self.size < self.min_member):
            raise ValueError(f"task group {self.name!r}: size {self.size} with minMember {self.min_member}")

    @property
    def max_pods(self) -> int:
        """The number of pods, including those above the minimum."""
        return self.min_member if self.size is None else self.size

    most = max_pods

    @property
    def pod_resource(self) -> Resources:
        """The request of one member, including one of ``pods``."""
        return with_one_pod(self.min_resource)


@dataclass(frozen=True, slots=True)
class CompositeGroup:
    """A group that is complete when ``min_children`` of its children are, as with Kubernetes' minGroupCount.

    ``children`` name task groups and composites of the same application, and each has one parent. An incomplete task
    group gets no pods. ``topology`` applies to all pods below it. ``min_children`` is 0 in the remainder of a gang that
    has enough children running. Raises ValueError for no child, a repeated child or an unreachable minimum.
    """

    name: str
    children: tuple[str, ...]
    min_children: int
    topology: tuple[TopologyConstraint, ...] = ()

    def __post_init__(self) -> None:
        if len(set(self.children)) != len(self.children):
            raise ValueError(f"composite group {self.name!r} names a child twice: {self.children!r}")
        if not self.children or not 0 <= self.min_children <= len(self.children):
            raise ValueError(f"composite group {self.name!r}: {self.min_children} of {len(self.children)} children")


@dataclass(frozen=True, slots=True)
class Application:
    """One gang. Every task group and composite without a parent must be complete.

    A smaller ``submitted`` is earlier, a higher ``priority`` goes first, and ``weight`` is the value of admitting it.
    ``min_members`` is a minimum for the whole gang above the sum of the groups' minima, like Volcano's minAvailable.
    ``topology`` applies to all its pods together. Raises ValueError if the groups cannot reach ``min_members``.
    """

    name: str
    queue: str
    task_groups: tuple[TaskGroup, ...]
    submitted: int = 0
    weight: int = 1
    style: GangStyle = GangStyle.SOFT
    placeholder_timeout_seconds: int = 900
    min_members: int | None = None
    topology: tuple[TopologyConstraint, ...] = ()
    composites: tuple[CompositeGroup, ...] = ()
    priority: int = 0
    namespace: str = ""
    user: User = NOBODY
    min_resources: Resources | None = None
    """The PodGroup's minResources, always for the whole gang. None if it has none."""
    can_preempt: bool = True
    """False for ``preemptionPolicy: Never``."""
    is_gang: bool = True
    """False if nothing asks for gang scheduling, so the scheduler places the pods one by one."""
    created: int = 0
    """creationTimestamp in microseconds since 1970, 0 if unknown."""
    application_id: str = ""
    """The YuniKorn application of a single pod. Pods of one application count once against maxapplications."""

    _repr_pretty_ = print_without_defaults

    def __post_init__(self) -> None:
        if self.min_members is not None:
            most = sum(group.max_pods for group in self.task_groups)
            if not 1 <= self.min_members <= most:
                raise ValueError(f"application {self.name!r}: min_members {self.min_members} of {most} pods")

    @property
    def counts_as(self) -> str:
        """The name under which it counts against maxapplications, as in ``RunningPod.application``."""
        return self.application_id or self.name

    @property
    def members(self) -> int:
        """The sum of the task groups' minima."""
        return sum(group.min_member for group in self.task_groups)

    @property
    def all_topology(self) -> tuple[TopologyConstraint, ...]:
        """The topology constraints of the gang, of its task groups and of its composite groups."""
        found = tuple(self.topology)
        for group in self.task_groups:
            found = (*found, *group.topology)
        for composite in self.composites:
            found = (*found, *composite.topology)
        return found

    @property
    def placeholder_ask(self) -> Resources:
        """The total request of the minimum of every task group."""
        return total(group.pod_resource * group.min_member for group in self.task_groups)

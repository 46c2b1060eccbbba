"""A drawn gang: who submits it, and how many pods of which shape it has."""

from collections.abc import Collection
from dataclasses import dataclass, replace

from reference.cluster import Resources, Toleration, User


@dataclass(frozen=True, slots=True, kw_only=True)
class Tenant:
    """What a manifest says about where it belongs. The configuration decides which queue that leads to."""

    namespace: str
    queue: str = ""
    """The queue or LocalQueue that it names, if any."""
    user: User | None = None
    """Only YuniKorn's rules and limits read it."""
    is_new_namespace: bool = False
    """Whether the namespace is made up, for a placement rule that gives each namespace a queue."""
    cluster_queue: str = ""
    """If the input has no LocalQueue: the ClusterQueue for which the workload brings one."""


@dataclass(frozen=True, slots=True, kw_only=True)
class PodShape:
    """A pod. Its size is its request of ``resource``, such as GPUs, and the other requests are in proportion."""

    resource: str
    request: Resources
    selector: tuple[tuple[str, str], ...] = ()
    tolerations: tuple[Toleration, ...] = ()
    asks_for_topology: bool = False
    """Kueue requires that for a flavor with a Topology, unless all flavors of the queue have one."""

    @property
    def size(self) -> int:
        """Its request of the main resource."""
        return self.request.amount(self.resource)

    def without(self, resources: Collection[str]) -> PodShape:
        """Return the pod without its requests of these resources."""
        kept = {name: amount for name, amount in self.request.items() if name not in resources}
        return replace(self, request=Resources(kept))


@dataclass(frozen=True, slots=True, kw_only=True)
class DrawnGang:
    """``count`` equal pods, all of which must run. A service never ends."""

    tenant: Tenant
    pod: PodShape
    count: int
    priority_class: str = ""
    is_service: bool = False

    @property
    def size(self) -> int:
        """Its total request of the main resource."""
        return self.count * self.pod.size


type Workload = tuple[DrawnGang, ...]


def gang_name(position: int) -> str:
    """Return the name of the gang at this index of a workload."""
    return f"sample-{position + 1}"

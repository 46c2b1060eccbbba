"""What a policy knows besides the cluster, and the record of a run that properties check."""

import operator
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Final, Literal

from reference.cluster import Cluster, Placement

DEFAULT_DURATION_MS: Final = 600_000
"""The expected duration of a gang for which the input has none."""

type EventKind = Literal["arrive", "start", "finish", "evict", "restart", "close", "add_node", "remove_node"]


@dataclass(frozen=True, slots=True)
class Context:
    """The clock of one cycle, in milliseconds, and the policy's state.

    ``arrival_ms`` and ``duration_ms`` have each waiting gang, and the ``application`` of each running pod.
    ``start_ms`` has only the latter.
    """

    now_ms: int
    arrival_ms: Mapping[str, int]
    duration_ms: Mapping[str, int]
    """How long each gang is expected to run, from its start."""
    start_ms: Mapping[str, int]
    state: dict[str, Any] = field(default_factory=dict, compare=False)
    """Empty in the first cycle of a run, and kept for the later ones."""
    wake_ms: list[int] = field(default_factory=list, compare=False, repr=False)
    """The arguments of ``wake_at``."""

    def wake_at(self, time_ms: int) -> None:
        """Ask for a cycle at this time, even if nothing changes. Each cycle replaces the earlier requests."""
        self.wake_ms.append(operator.index(time_ms))

    @classmethod
    def of_snapshot(cls, cluster: Cluster) -> Context:
        """Return the context of a single decision. Times count from the oldest timestamp, and are 0 without any."""
        starts = {pod.application: pod.started or pod.created for pod in cluster.running}
        arrivals = starts | {name: each.definition.created for name, each in cluster.gangs().items()}
        known = [time for time in (*starts.values(), *arrivals.values(), cluster.taken_at) if time]
        first = min(known, default=0)

        def since_first(times: Mapping[str, int]) -> dict[str, int]:
            return {name: max(time - first, 0) // 1000 for name, time in times.items()}

        now = (max(known, default=0) - first) // 1000
        return cls(now, since_first(arrivals), dict.fromkeys(arrivals, DEFAULT_DURATION_MS), since_first(starts))


@dataclass(frozen=True, slots=True)
class Decision:
    """One call of a policy."""

    cluster: Cluster
    placement: Placement
    context: Context


@dataclass(frozen=True, slots=True)
class HistoryEvent:
    """Something that happens to the gang or node ``name``. A gang restarts after it has lost a pod."""

    time_ms: int
    kind: EventKind
    name: str


@dataclass(frozen=True, slots=True)
class History:
    """A whole run of a policy, in order. ``cluster`` has the first nodes, and all gangs that arrive."""

    cluster: Cluster
    events: tuple[HistoryEvent, ...]
    decisions: tuple[Decision, ...]
    """Empty for a policy with its own ``simulator``."""

    def first(self, kind: EventKind) -> dict[str, int]:
        """Return by name the time of the first event of this kind."""
        found: dict[str, int] = {}
        for each in self.events:
            if each.kind == kind:
                found.setdefault(each.name, each.time_ms)
        return found

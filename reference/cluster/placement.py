"""The result of a scheduler or the solver. The pods of a task group are identical, so they are only counted."""

import enum
from collections.abc import Mapping
from dataclasses import dataclass, field
from html import escape

SHOWN_ROWS = 20
"""The number of rows that a notebook shows in each table."""


@dataclass(frozen=True, slots=True, order=True)
class Assignment:
    """``count`` pods (at least 1) of one task group on one node."""

    application: str
    task_group: str
    node: str
    count: int


@dataclass(frozen=True, slots=True, order=True)
class Move:
    """The running pod ``pod`` is evicted from node ``source`` and starts again on ``target``."""

    pod: str
    source: str
    target: str


class EvictionRule(enum.StrEnum):
    """The mechanism that removes a bound pod."""

    PREEMPT = "preempt"
    """For a gang of higher priority."""
    RECLAIM = "reclaim"
    """For a queue below its guarantee or share."""
    PLACEHOLDER_TIMEOUT = "placeholder_timeout"
    DRAIN = "drain"
    """Kueue stops the gang: its queue is drained, it is deactivated, or its eviction has already begun."""


@dataclass(frozen=True, slots=True, order=True)
class Eviction:
    """The pod ``victim``, of ``Cluster.running`` or ``Cluster.foreign``, is removed for the gang ``preemptor``.

    ``preemptor`` is empty after a timeout or a drain.
    """

    victim: str
    preemptor: str
    rule: EvictionRule


@dataclass(frozen=True, slots=True, order=True)
class FlavorAssignment:
    """Kueue reserves ``resource`` in ``flavor`` for ``count`` pods of a pod set, whether they find nodes or not."""

    application: str
    pod_set: str
    resource: str
    flavor: str
    count: int


@dataclass(frozen=True, slots=True)
class Placement:
    """The placed pods and pending gangs of one cluster.

    ``assignments`` are sorted, with one entry for each application, task group and node. ``admitted`` are the complete
    gangs, and ``pending`` gives a reason for every other gang. Both are sorted by name. The pods of all ``moves`` are
    evicted before any pod is bound.
    """

    assignments: tuple[Assignment, ...]
    admitted: tuple[str, ...]
    pending: Mapping[str, str] = field(default_factory=dict)
    moves: tuple[Move, ...] = ()
    evictions: tuple[Eviction, ...] = ()
    partial: tuple[Assignment, ...] = ()
    """New pods of pending gangs that the scheduler binds anyway, for example after a Soft timeout."""
    flavors: tuple[FlavorAssignment, ...] = ()
    """New reservations of Kueue's quota."""
    released: tuple[str, ...] = ()
    """Admitted Kueue Workloads that lose their quota. Their bound pods are in ``evictions``."""

    def nodes_used(self) -> int:
        """Return the number of nodes with an assignment."""
        return len({a.node for a in self.assignments})

    def _repr_html_(self) -> str:
        pods: dict[str, list[str]] = {}
        for a in self.assignments:
            pods.setdefault(a.node, []).append(f"{a.application}/{a.task_group} × {a.count}")
        return (
            f"<p><b>{len(self.admitted):,} admitted, {len(self.pending):,} pending</b></p>\n"
            + _table(("node", "pods"), [(node, ", ".join(held)) for node, held in sorted(pods.items())])
            + _table(("moved", "where"), [(m.pod, f"{m.source} → {m.target}") for m in self.moves])
            + _table(("pending", "because"), list(self.pending.items()))
        )


def _table(head: tuple[str, str], rows: list[tuple[str, str]]) -> str:
    def row(tag: str, cells: tuple[str, str]) -> str:
        return "<tr>" + "".join(f'<{tag} style="text-align:left">{escape(c)}</{tag}>' for c in cells) + "</tr>\n"

    if len(rows) > SHOWN_ROWS:
        rows = [*rows[:SHOWN_ROWS], (f"and {len(rows) - SHOWN_ROWS:,} more", "")]
    body = "".join(row("td", cells) for cells in rows)
    return f'<table style="margin-left:0">{row("th", head)}{body}</table>\n' if rows else ""

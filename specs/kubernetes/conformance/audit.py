"""Checks a log of any size group by group, with each PodGroup's own minCount. Node capacity is not checked."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Final

from model.conform import Broken, Conformance
from model.conform.audit import verdict

Key = tuple[str, str]
"""An object's namespace/name and UID. Names are reused."""
_SAME_DECISION: Final = timedelta(seconds=5)
_SAME_CYCLE: Final = timedelta(milliseconds=100)


@dataclass(frozen=True, slots=True, order=True)
class Entry:
    """A pod's binding to the node ``value``, or a group's condition with the reason ``value``."""

    time: datetime
    subject: Key
    value: str
    where: str = field(compare=False)
    text: str = field(compare=False)


@dataclass(frozen=True, slots=True)
class Member:
    """The last known state of a pod. ``deleted`` is when its deletion was requested."""

    group: str | None
    node: str
    deleted: datetime | None
    is_unschedulable: bool
    created: datetime | None = None
    rejected: datetime | None = None
    """The latest time at which it may have been found unschedulable. The condition stays while the pod is binding."""

    def stays_pending(self, binding: datetime) -> bool:
        """Whether the decision that made ``binding`` left this pod out."""
        return self.is_unschedulable and (self.rejected is None or self.rejected >= binding - _SAME_CYCLE)


@dataclass(slots=True)
class History:
    """Everything that a log says about pods and groups. ``orphans`` are bindings of pods that it does not contain."""

    pods: dict[Key, Member] = field(default_factory=dict)
    min_counts: dict[str, int] = field(default_factory=dict)
    edited: set[str] = field(default_factory=set)
    """Groups whose spec was edited. An earlier minCount may be missing from the log."""
    bindings: list[Entry] = field(default_factory=list)
    conditions: list[Entry] = field(default_factory=list)
    orphans: list[Entry] = field(default_factory=list)

    def recorded_groups(self) -> set[str | None]:
        """Return the groups that have a binding in the log."""
        return {self.pods[each.subject].group for each in self.bindings}

    def unrecorded(self) -> set[Key]:
        """Return the pods of groups that have a node but no event. Events expire after an hour."""
        return {key for key, pod in self.pods.items() if pod.group and pod.node} - {b.subject for b in self.bindings}

    def scaled_up(self) -> set[str]:
        """Return the groups that reached minCount pods only after their first binding, so it was lower then."""
        first = {self.pods[each.subject].group: each.time for each in reversed(self.bindings)}
        total = Counter(pod.group for pod in self.pods.values())
        later = Counter(
            pod.group for pod in self.pods.values() if pod.created and pod.created > first.get(pod.group, pod.created)
        )
        return {group for group, minimum in self.min_counts.items() if 0 < later[group] > total[group] - minimum}

    def not_checked(self) -> tuple[str, ...]:
        """Describe the bindings that cannot be attributed to a group."""
        if not self.orphans:
            return ()
        return (
            f"bindings of pods that are not in the log ({len(self.orphans)}), such as {self.orphans[0].subject[0]}",
        )


def check(history: History) -> Conformance:
    """Return the verdict on the life cycle of pods and conditions, and on all-or-nothing binding."""
    entries = sorted([*history.bindings, *history.conditions])
    skipped = ("node capacity, queue order and the choice of victims", *history.not_checked())
    if fault := min(_impossible(history), default=None):
        entry, expected = fault
        return verdict(len(entries), (entries.index(entry) + 1, entry.where, entry.text, expected), (), skipped)
    if silent := {history.pods[key].group for key in history.unrecorded()} - history.recorded_groups():
        skipped += (f"minCount of groups whose Scheduled events are not in the log ({len(silent)})",)
    partial = list(_below_min_count(history))
    broken = tuple(Broken("decision_is_atomic", each.where, each.text) for each, is_certain in partial if is_certain)
    if unsure := len(partial) - len(broken):
        skipped += (
            f"minCount of groups that were edited, or whose other pods may be deleted or still binding ({unsure})",
        )
    return verdict(len(entries), None, broken, skipped)


def _impossible(history: History) -> Iterator[tuple[Entry, str]]:
    nodes: dict[Key, str] = {}
    for each in history.bindings:
        node = nodes.setdefault(each.subject, history.pods[each.subject].node or each.value)
        if node != each.value:
            yield each, f"a pod is bound once, and this one is on {node}"
    scheduled: dict[Key, datetime] = {}
    for each in history.conditions:
        if each.value == "Scheduled":
            scheduled.setdefault(each.subject, each.time)
        elif scheduled.get(each.subject, each.time) < each.time:
            yield each, "the condition stays Scheduled"


def _below_min_count(history: History) -> Iterator[tuple[Entry, bool]]:
    """Yield a group's last binding if it leaves the group below minCount, and whether the log proves that."""
    members: dict[str | None, list[tuple[Key, Member]]] = {}
    for key, pod in history.pods.items():
        members.setdefault(pod.group, []).append((key, pod))
    bindings: dict[str | None, list[Entry]] = {}
    for each in history.bindings:
        bindings.setdefault(history.pods[each.subject].group, []).append(each)
    bound = {each.subject for each in history.bindings}
    decided = {each.subject[0]: each.time for each in history.conditions if each.value == "Scheduled"}
    incomplete = {each.subject[0].partition("/")[0] for each in history.orphans}
    for group, minimum in history.min_counts.items():
        if group not in bindings:
            continue
        first, last = bindings[group][0], bindings[group][-1]
        second = last.time.replace(microsecond=0)
        live = [(key, pod) for key, pod in members[group] if pod.deleted is None or pod.deleted >= second]
        waiting = [pod for key, pod in live if not pod.node and key not in bound]
        if len(live) - len(waiting) < minimum:
            # Events expire. While those of the first decision are there, a deleted member would have left one too.
            is_recent = group in decided and first.time - decided[group] < _SAME_DECISION
            is_complete = is_recent and group.partition("/")[0] not in incomplete and group not in history.edited
            yield last, is_complete and all(pod.stays_pending(last.time) for pod in waiting)

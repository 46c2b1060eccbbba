"""Finds the pods that a timeout or a clean-up should have removed long ago. They are not assumed to go."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Final

from gangproof.runtime.english import plural
from reference.cluster import Caveat, Effect
from reference.cluster.reasons import CaveatCode
from reference.errors import series
from reference.manifests.core.objects import Object, timestamp, whole_number
from reference.manifests.core.pods import Pod
from reference.manifests.core.templates import at
from reference.manifests.core.times import Times
from reference.manifests.diagnostics import Diagnostics

if TYPE_CHECKING:
    from reference.manifests.workloads.base import Workload

_SECOND: Final = 1_000_000
_PATIENCE_SECONDS: Final = 600
"""Controllers act within seconds. This also covers a restart of one, and clocks that differ."""
_END_CONDITIONS: Final = ("Complete", "Completed", "Succeeded", "Failed")


@dataclass(frozen=True, slots=True)
class Leftover:
    """``owner`` is the object to delete, if deleting the pods would not be enough."""

    pods: tuple[Pod, ...]
    owner: Object | None = None

    @property
    def title(self) -> str:
        """The objects to delete, in words."""
        if self.owner:
            return f"{self.owner.kind} {self.owner.full_name}"
        return f"{plural('Pod', len(self.pods))} {series([pod.full_name for pod in self.pods], 3)}"


@dataclass(frozen=True, slots=True)
class Overdue:
    """A timer that expired ``seconds`` ago. Unless ``is_sure``, only the time of another file says so."""

    seconds: int
    is_sure: bool

    def __str__(self) -> str:
        return f"{self.seconds // 3600} hours ago" if self.seconds >= 2 * 3600 else f"{self.seconds // 60} minutes ago"

    def advice(self, remedy: str) -> str:
        """Return the remedy, unless the work may have been healthy when it was seen."""
        return remedy if self.is_sure else "run `gangproof snapshot` to confirm, since the files may differ in age"


class Leftovers:
    """Collects the leftovers of one input. Each object is judged at the time at which it was seen."""

    def __init__(self, times: Times, diagnostics: Diagnostics) -> None:
        self._times = times
        self.found: list[Leftover] = []
        self._diagnostics = diagnostics

    def overdue(self, remaining: Sequence[Object | Pod], start: int | None, seconds: int = 0) -> Overdue | None:
        """Say how long a timer had expired when the objects that it should remove were seen.

        Return None if that was recent, or is not known.
        """
        if not start or not remaining:
            return None
        for seen_at, is_sure in ((self._times.seen_at, True), (self._times.seen_at_latest, False)):
            late = (min(map(seen_at, remaining)) - start) // _SECOND - seconds
            if late > _PATIENCE_SECONDS:
                return Overdue(late, is_sure)
        return None

    def add(self, pods: Sequence[Pod], event: str, ago: Overdue, owner: Object | None = None) -> None:
        """Mark bound pods that are still there although ``event`` happened long ago."""
        leftover = Leftover(tuple(pods), owner)
        if ago.is_sure:
            self.found.append(leftover)
        for pod in pods:
            pod.troubles = replace(pod.troubles, is_left_over=True)
        is_one = owner is not None or len(pods) == 1
        holds = ("still holds" if is_one else "still hold") if ago.is_sure else "may still hold"
        advice = ago.advice("delete it" if is_one else "delete them")
        self.note(f"{leftover.title} {holds} resources, although {event} {ago}: {advice}")

    def note(self, text: str, gang: str = "") -> None:
        """Add a caveat. If it names a ``gang``, no answer relies on that gang's timeout."""
        self._diagnostics.caveats[Caveat.of(CaveatCode.OVERDUE, text, gang, effects=Effect.NONE)] = None

    def find(self, pods: Sequence[Pod]) -> None:
        """Add the leftovers that do not depend on the scheduler."""
        by_workload: dict[int, tuple[Workload, list[Pod]]] = {}
        for pod in (pod for pod in pods if pod.is_bound):
            event, ago = self._of_pod(pod)
            if ago:
                self.add([pod], event, ago)
            elif pod.workload and not pod.is_terminating:
                by_workload.setdefault(id(pod.workload), (pod.workload, []))[1].append(pod)
        for workload, own in by_workload.values():
            event, ago = self._of_workload(workload, own)
            if ago:
                self.add(own, event, ago, workload.source)

    def _of_pod(self, pod: Pod) -> tuple[str, Overdue | None]:
        if pod.is_terminating:
            due = timestamp(at(pod.source, "metadata", "deletionTimestamp"))
            return "its grace period ended", self.overdue([pod], due)
        if seconds := whole_number(pod.spec.get("activeDeadlineSeconds"), 0):
            return "its activeDeadlineSeconds passed", self.overdue([pod], started_at(pod), seconds)
        return "", None

    def _of_workload(self, workload: Workload, pods: Sequence[Pod]) -> tuple[str, Overdue | None]:
        if workload.finished:
            if workload.keeps_pods or workload.is_open_ended:  # no clean-up is due
                return "", None
            ago = self.overdue(pods, ended_at(workload.source), workload.lingering_seconds)
            return "it has ended, and its pods were due to go", ago
        controller = workload.controller
        if controller.limits.active_seconds and not (workload.suspended or controller.leftovers.keeps_failed_pods):
            start = None if controller.limits.deadline_awaits else timestamp(workload.source.status.get("startTime"))
            return "its activeDeadlineSeconds passed", self.overdue(pods, start, controller.limits.active_seconds)
        return "", None


def started_at(pod: Pod) -> int | None:
    """Return when the kubelet took a pod."""
    return timestamp(at(pod.source, "status", "startTime"))


def ended_at(job: Object) -> int | None:
    """Return when a finished workload ended, if its status says so."""
    return max(filter(None, _end_times(job)), default=None)


def _end_times(job: Object) -> Iterator[int | None]:
    for key in ("completionTime", "endTime", "terminationTime"):
        yield timestamp(job.status.get(key))
    if job.group == "batch.volcano.sh":
        yield timestamp(at(job.status, "state", "lastTransitionTime"))
    for kind in _END_CONDITIONS:
        yield true_since(job, kind)


def true_since(obj: Object, kind: str) -> int | None:
    """Return since when a status condition has been true."""
    condition = obj.condition(kind)
    return timestamp(condition.get("lastTransitionTime")) if condition and obj.has_condition(kind) else None

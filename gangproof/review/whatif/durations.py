"""How long workloads take, from a file, from finished jobs in the snapshot, or from their deadlines."""

import fnmatch
import re
from collections.abc import Iterable
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Final

from gangproof.analysis.editing.source import Source
from gangproof.analysis.editing.work import mappings, work_of
from reference.manifests.core.durations import duration_ms
from reference.manifests.core.leftovers import started_at
from reference.manifests.core.objects import CORE, RUN_SUFFIX, Object, timestamp
from reference.parsing.document import Field
from reference.parsing.files import read_bytes
from reference.parsing.reading import read_documents

_MICROSECONDS: Final = 10**6
_MAX_SECONDS: Final = 10**9
_DAYS: Final = re.compile(r"(?:([0-9.]+)d)?(.*)", re.DOTALL)
_SPACE_AT_UNIT: Final = re.compile(r"(?<=[a-z]) | (?=[a-z])")


@dataclass(frozen=True, slots=True)
class Duration:
    """A workload takes ``shortest`` to ``longest`` seconds in all. ``source`` is file, finished_jobs or deadline."""

    shortest: int
    longest: int
    source: str


class Durations:
    """The known durations of a snapshot's gangs. Raises InputError for a bad file."""

    def __init__(self, source: Source, file: str | None) -> None:
        self._source, self._stated = source, _read(Path(file)) if file else {}

    def of(self, name: str, gangs: Iterable[str]) -> Duration | None:
        """Return the duration of a workload with these gangs. A deadline cuts any other."""
        owners = [each for gang in gangs for each in work_of(self._source, gang).owners]
        if name.startswith("pod "):  # one of another scheduler
            namespace, _, own = name.removeprefix("pod ").partition("/")
            owners += filter(None, [self._source.collection.index.find(CORE, "Pod", own, namespace)])
        names = _names([name, *gangs], owners)
        stated = next((own for pattern, own in self._stated.items() if fnmatch.filter(names, pattern)), None)
        past = next(filter(None, (self._finished.get(_series(each)) for each in owners)), None)
        known = stated or (Duration(min(past), max(past), "finished_jobs") if past else None)
        if (deadline := _deadline(owners)) is None or (known and known.longest <= deadline):
            return known
        return Duration(min(known.shortest if known else 0, deadline), deadline, "deadline")

    def unmatched(self) -> list[str]:
        """Return the entries of the file that name nothing in the snapshot."""
        if not self._stated:
            return []
        cluster = self._source.cluster
        names = _names([*cluster.gangs(), *(pod.name for pod in cluster.foreign)], self._source.objects())
        return [pattern for pattern in self._stated if not fnmatch.filter(names, pattern)]

    @cached_property
    def now(self) -> int:
        """The time of the snapshot, or else the latest time in it, in seconds since 1970."""
        cluster = self._source.cluster
        if cluster.taken_at:
            return cluster.taken_at // _MICROSECONDS
        times, pods = self._source.collection.times, self._source.collection.derived.pods
        starts = (started_at(pod) or 0 for pod in pods if pod.is_bound and times.seen_at(pod) <= times.present)
        return max([times.present, *starts]) // _MICROSECONDS

    @cached_property
    def _finished(self) -> dict[tuple[str, ...], list[int]]:
        found: dict[tuple[str, ...], list[int]] = {}
        for each in self._source.objects():
            status = each.status
            began, ended = status.get("startTime"), status.get("completionTime") or status.get("endTime")
            if each.kind != "Pod" and began and ended and not each.has_condition("Failed"):
                seconds = ((timestamp(ended) or 0) - (timestamp(began) or 0)) // _MICROSECONDS
                found.setdefault(_series(each), []).append(max(seconds, 0))
        return found


def _names(gangs: Iterable[str], owners: Iterable[Object]) -> list[str]:
    """Return the names that an entry may use, with and without the namespace. A pod's controller need not be given."""
    names = list(gangs)
    for each in owners:
        names += [each.full_name, *(f"{each.namespace}/{name}" for _, name in each.owners())]
    return [*names, *(each.partition("/")[2] for each in names)]


def _series(job: Object) -> tuple[str, ...]:
    owner = next((name for _, name in job.owners()), "")
    return job.namespace, job.kind, owner or RUN_SUFFIX.sub("", job.name)


def _deadline(owners: Iterable[Object]) -> int | None:
    """The deadline of a pod template ends only one attempt of a pod, so it does not count."""
    own = (m for each in owners for m in mappings(each.spec) if each.kind == "Pod" or "containers" not in m.mapping())
    limits = [each.mapping().get("activeDeadlineSeconds") for each in own]
    return max((each for each in limits if isinstance(each, int)), default=None)


def _read(path: Path) -> dict[str, Duration]:
    found = {}
    for root in read_documents(path, read_bytes(path)):
        for pattern, stated in root.members("a mapping from names to durations"):
            ends = [_seconds(each) for each in (stated.elements() if isinstance(stated.value, list) else [stated])]
            if not 1 <= len(ends) <= 2 or ends[0] > ends[-1]:
                raise stated.error("a duration, or the shortest and the longest such as [1h, 90m]")
            found[pattern] = Duration(ends[0], ends[-1], "file")
    return found


def _seconds(field: Field) -> int:
    expected = "seconds, or a duration such as 90m, 1h30m or 2d"
    if not isinstance(field.value, str):
        return field.integer(0, _MAX_SECONDS, expected)
    text = _SPACE_AT_UNIT.sub("", " ".join(field.value.split()))
    days, rest = _DAYS.split(f"{text}s" if text.isdecimal() else text, maxsplit=1)[1:3]
    # Go has no unit for days. The whole text is parsed at once, so that a bad part is refused.
    milliseconds = duration_ms((f"{days}h" * 24 if days else "") + rest) if len(text) < 40 else 0
    if not 0 < milliseconds <= 1000 * _MAX_SECONDS:
        raise field.error(expected)
    return -(-milliseconds // 1000)

"""When each object of the input was seen.

An object shows the cluster only as it was when it was listed. A Job that was healthy in a snapshot of 12:00 is not
overdue because another file was written at 14:00. So each *dump* has its own time: a dump is one list of objects, or
the objects of one file that are in no list. A snapshot states its time. For any other dump, the newest creation time in
it is the best that we know, and the real time can only be later.

All times are microseconds since 1970, and 0 means unknown.
"""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass

from reference.manifests.core.index import Index
from reference.manifests.core.objects import CORE, Object, is_stored, parse_time
from reference.manifests.core.pods import Pod
from reference.parsing.document import Document, Field


@dataclass(slots=True)
class _Dump:
    file: str
    stated: int | None
    newest: int = 0
    has_nodes: bool = False
    has_pods: bool = False


class Times:
    """The times of the objects in ``index``.

    ``stated`` has the time of each snapshot, and ``taken_at`` is that of the one that the answer is about.
    ``state_dump`` is the time of YuniKorn's state dump, which describes the same pods as the other files.
    ``earlier`` has the times of the input before it was edited: deleting its newest pods does not turn back the clock.
    """

    def __init__(
        self,
        index: Index,
        stated: Mapping[Document, int],
        *,
        taken_at: int | None = None,
        named_files: Collection[str] = (),
        state_dump: int = 0,
        earlier: Times | None = None,
    ) -> None:
        self._index = index
        self._stated = stated
        self._state_dump = state_dump
        self._earlier = earlier
        self._dumps: dict[Document | str, _Dump] = {}
        for group, kind in index.kinds():
            for obj in index.of(group, kind):
                self._add(obj)
        self._join_lists_of_pods(named_files)
        self._newest_unstated: int = max((dump.newest for dump in self._dumps.values() if not dump.stated), default=0)
        self.present: int = earlier.present if earlier else self._time_of_cluster(taken_at)
        """The time of the dump that shows the cluster. Other files may have objects that were created since."""

    def seen_at(self, obj: Object | Pod) -> int:
        """Return when an object was seen as the input has it."""
        if self._earlier and (unedited := self._earlier._find(obj)):
            return self._earlier.seen_at(unedited)
        dump = self._dump_of(_field_of(obj))
        return dump.stated or max(dump.newest, self._state_dump)

    def seen_at_latest(self, obj: Object | Pod) -> int:
        """Return when an object was seen if other files are parts of its dump, which the input does not tell.

        A dump may have other parts if it lacks the nodes, or the owner of a pod.
        """
        times, own = self._earlier or self, self.seen_at(obj)
        if (unedited := times._find(obj)) is None or (dump := times._dump_of(unedited.field)).stated:
            return own
        if not dump.has_nodes:
            return max(own, times._newest_unstated)
        owner = obj.workload.source if isinstance(obj, Pod) and obj.workload else None
        return max(own, self.seen_at(owner)) if owner and is_stored(owner.field) else own

    def is_stated(self, obj: Object) -> bool:
        """Return whether the time of an object is exact, because it is in a snapshot."""
        return obj.field.document in self._stated

    def newest_creation(self, pods: Iterable[Pod]) -> int:
        """Return when the newest of these pods was created, leaving out those of later files."""
        return max((pod.created for pod in pods if pod.created and pod.created <= self.present), default=0)

    def _add(self, obj: Object) -> None:
        dump = self._dump_of(obj.field)
        dump.has_nodes |= obj.kind == "Node"
        if isinstance(created := obj.field.peek("metadata", "creationTimestamp"), str):
            dump.newest = max(dump.newest, parse_time(created) or 0)  # an invalid time is left to the object's reader
            dump.has_pods |= obj.kind == "Pod"

    def _dump_of(self, field: Field) -> _Dump:
        document = field.document
        key = document if field.path else document.file
        if key not in self._dumps:
            self._dumps[key] = _Dump(document.file, self._stated.get(document))
        return self._dumps[key]

    def _join_lists_of_pods(self, named_files: Collection[str]) -> None:
        """`kubectl cluster-info dump` and support bundles have a list for each namespace, in one file or directory."""
        by_origin: dict[str, list[_Dump]] = {}
        for dump in self._dumps.values():
            if dump.has_pods and not dump.has_nodes and dump.stated is None:
                by_origin.setdefault(dump.file if dump.file in named_files else "", []).append(dump)
        for parts in by_origin.values():
            newest = max(part.newest for part in parts)
            for part in parts:
                part.newest = newest

    def _time_of_cluster(self, taken_at: int | None) -> int:
        dumps = list(self._dumps.values())
        if taken_at:  # pods may be created while a snapshot is taken
            return max([taken_at, *(dump.newest for dump in dumps if dump.stated == taken_at)])
        with_pods = [dump for dump in dumps if dump.has_pods]
        whole = [dump for dump in with_pods if dump.has_nodes]
        return max([self._state_dump, *(dump.newest for dump in whole or with_pods or dumps)])

    def _find(self, obj: Object | Pod) -> Object | None:
        group, kind = (obj.group, obj.kind) if isinstance(obj, Object) else (CORE, "Pod")
        return self._index.find(group, kind, obj.name, obj.namespace)


def _field_of(obj: Object | Pod) -> Field:
    return obj.field if isinstance(obj, Object) else obj.source

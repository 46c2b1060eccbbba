"""Collects the warnings, findings and caveats of the readers, and the source locations of queues and gangs."""

import enum
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final

from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Application, Caveat, Effect, TaskGroup
from reference.errors import InputCode, InputError, input_warning
from reference.parsing.document import Field

UNENFORCED_MAXIMUM: Final = "unenforced maximum"
"""The subject of a caveat about a limit that the user has written and that the scheduler ignores."""


class PlaceOf(enum.Enum):
    """The kind of thing that a ``Place`` locates. PODS_THAT_DIFFER is the first pod of a role with unequal pods."""

    QUEUE = "queue"
    GANG = "gang"
    PODS_THAT_DIFFER = "pods that differ"


@dataclass(frozen=True, slots=True)
class Place:
    """A file, a line if it is known, and the path of a field."""

    file: str
    line: int | None
    where: str

    def __str__(self) -> str:
        return f"{self.file}:{self.line}" if self.line is not None else self.file


@dataclass(frozen=True, slots=True)
class Unread:
    """A skipped object, and the message about it. One that ``is_in_use`` holds a quota or a node, or may get one."""

    kind: str
    field: Field
    text: str
    is_in_use: bool
    waiting: Sequence[TaskGroup] | None = ()
    """Its pods that may still need a node. None if those are unknown."""


@dataclass(slots=True)
class _Entry:
    warning: Diagnostic
    more: int = 0

    def counted(self) -> Diagnostic:
        warning = self.warning
        return warning.reworded(f"{warning.message} (and {self.more} more like this)") if self.more else warning


class _Places(Mapping[tuple[PlaceOf, str], Place]):
    """Looks up a line only on request, because that is slow in a large file."""

    def __init__(self, fields: Mapping[tuple[PlaceOf, str], Field]) -> None:
        self._fields = {key: Field(field.document, field.path, None) for key, field in fields.items()}

    def __getitem__(self, key: tuple[PlaceOf, str]) -> Place:
        at = self._fields[key].place()
        return Place(at.file, at.line, at.where)

    def __iter__(self) -> Iterator[tuple[PlaceOf, str]]:
        return iter(self._fields)

    def __len__(self) -> int:
        return len(self._fields)

    def __reduce__(self) -> tuple[object, ...]:
        return dict, (dict(self),)


class Diagnostics:
    """The warnings, findings and caveats of one load."""

    def __init__(self) -> None:
        self.caveats: dict[Caveat, None] = {}
        self.namespace_caveats: dict[tuple[str, Caveat], None] = {}
        self.unread_work: set[str] = set()
        """See ``Cluster.unread_work``."""
        self.errors: list[InputError] = []
        """The errors for which objects were skipped."""
        self.unread: dict[str, Unread] = {}
        self._entries: dict[str, _Entry] = {}
        self._places: dict[tuple[PlaceOf, str], Field] = {}

    def place(self, of: PlaceOf, name: str, field: Field) -> None:
        """Record where something is defined. The first location is kept."""
        self._places.setdefault((of, name), field)

    def places(self) -> Mapping[tuple[PlaceOf, str], Place]:
        """Return the recorded places."""
        return _Places(self._places)

    def source(self, of: PlaceOf, name: str) -> Field | None:
        """Return the value that defines a queue or a gang."""
        return self._places.get((of, name))

    def finding(self, field: Field, text: str, kind: str | None = None, *, of_key: bool = False) -> None:
        """Report a fault of the cluster itself, such as a reference to a missing object. It is also a warning."""
        self.add(field, text, kind or text, of_key=of_key, code=InputCode.CLUSTER_FAULT)

    def skipped(
        self,
        field: Field,
        what: str,
        error: InputError,
        *,
        kind: str = "",
        is_in_use: bool = False,
        waiting: Sequence[TaskGroup] | None = (),
    ) -> str:
        """Report a live object that cannot be read. Return the message."""
        text = f"{what} cannot be read and is not counted: {error.where}: {error.cause}"
        self.errors.append(error)
        self.finding(field, text, f"unreadable {error.expected or error.found}")
        self.caveats[Caveat("unreadable object", text, effects=Effect.HIDES_USAGE)] = None
        self.unread[text] = Unread(kind, field, text, is_in_use, waiting)
        return text

    def caveat(self, field: Field, caveat: Caveat) -> None:
        """Attach a caveat to the answer. It is also a warning."""
        if caveat not in self.caveats:
            self.caveats[caveat] = None
            self._add_caveat(field, caveat)

    def refusal(self, field: Field, caveat: Caveat) -> None:
        """Attach a caveat about an object that the cluster refuses. It is also a finding."""
        if caveat not in self.caveats:
            self.caveats[caveat] = None
            self.finding(field, caveat.text)

    def lost_objects(self, text: str, file: str) -> None:
        """Report objects of a folder that are plainly part of the input, and may be any work. It is also a warning."""
        self.general_caveat(Caveat("lost objects", text, is_about_input=True), file)
        self.unread_work.add("lost objects")

    def namespace_caveat(self, namespace: str, field: Field, caveat: Caveat) -> None:
        """Attach a caveat to the gangs of one namespace, which need not be read yet. It is also a warning."""
        if (namespace, caveat) not in self.namespace_caveats:
            self.namespace_caveats[namespace, caveat] = None
            self._add_caveat(field, caveat)

    def caveats_for(self, gangs: Collection[Application]) -> tuple[Caveat, ...]:
        """Return all caveats. One about a namespace without gangs is kept, but has no effect."""
        found = dict(self.caveats)
        for namespace, caveat in self.namespace_caveats:
            own = [replace(caveat, gang=gang.name) for gang in gangs if gang.namespace == namespace]
            found.update(dict.fromkeys(own or [replace(caveat, effects=Effect.NONE)]))
        return tuple(sorted(found))

    def add(
        self,
        field: Field,
        text: str,
        kind: str | None = None,
        *,
        of_key: bool = False,
        code: InputCode = InputCode.SKIPPED_OR_ASSUMED,
        is_doubt: bool = False,
    ) -> None:
        """Warn about ``field``. Further warnings of the same ``kind`` are only counted."""
        key = f"{code}\0{kind}" if kind is not None else f"{field.document.file}\0{field.where}\0{text}"
        if key in self._entries:
            self._entries[key].more += 1
        else:
            at = field.place(of_key=of_key)
            self._entries[key] = _Entry(input_warning(text, at.file, at.line, at.where, code=code, is_doubt=is_doubt))

    def _add_caveat(self, field: Field, caveat: Caveat) -> None:
        self.add(field, caveat.text, f"caveat {caveat.subject}", code=InputCode.CAVEAT, is_doubt=bool(caveat.effects))

    def add_general(self, text: str, file: str = "", *, code: InputCode = InputCode.SKIPPED_OR_ASSUMED) -> None:
        """Add a warning that is not about one field."""
        self._entries.setdefault(f"{file}\0{text}", _Entry(input_warning(text, file, code=code)))

    def extend(self, warnings: Iterable[Diagnostic]) -> None:
        """Take over the warnings of another load."""
        for warning in warnings:
            self._entries.setdefault(f"\0{warning}", _Entry(warning))

    def general_caveat(self, caveat: Caveat, file: str = "") -> None:
        """Attach a caveat that is not about one field. It is also a warning."""
        self.caveats[caveat] = None
        self._entries.setdefault(f"{file}\0{caveat.text}", _Entry(caveat.as_warning(file)))

    def save(self) -> Diagnostics:
        """Return a copy of everything that has been reported, for ``restore``."""
        saved = Diagnostics()
        saved.restore(self)
        return saved

    def restore(self, saved: Diagnostics) -> None:
        """Forget what has been reported since ``save``."""
        self.caveats, self._places = dict(saved.caveats), dict(saved._places)
        self.namespace_caveats, self.unread = dict(saved.namespace_caveats), dict(saved.unread)
        self._entries = {key: replace(entry) for key, entry in saved._entries.items()}

    def result(self) -> tuple[Diagnostic, ...]:
        """Return the warnings in reading order."""
        return tuple(entry.counted() for entry in self._entries.values())

"""A Kubernetes object and its metadata."""

import functools
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from typing import Final

from reference.manifests.core.templates import text_at
from reference.manifests.diagnostics import Diagnostics
from reference.parsing.document import Field

CORE: Final = ""
"""The API group of ``apiVersion: v1``."""
BUDGET: Final = ("policy", "PodDisruptionBudget")
RUN_SUFFIX: Final = re.compile(r"-(\d+|(?=[a-z]*\d)[a-z0-9]{5,10})$")
"""What tells the names of the runs of one job apart: a number, a date or a hash."""
_CLUSTER_SCOPED: Final = frozenset({
    "ClusterQueue", "ClusterTrainingRuntime", "Cohort", "DeviceClass", "HyperNode", "Namespace", "Node",
    "DeviceTaintRule", "NodeClaim", "NodePool", "ComputeClass",
    "PersistentVolume", "PriorityClass", "Queue", "ResourceFlavor", "ResourceSlice", "RuntimeClass", "StorageClass",
    "Topology", "WorkloadPriorityClass", "CSIDriver", "CSINode", "VolumeAttachment",
})  # fmt: skip
_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC)
_MICROSECOND: Final = timedelta(microseconds=1)


class Texts(Mapping[str, Field]):
    """The non-empty labels or annotations of an object. ``raw`` has all of them as plain text."""

    __slots__ = ("_field", "raw")

    def __init__(self, field: Field | None) -> None:
        self._field = field
        self.raw = field.string_map() if field else {}

    def __getitem__(self, key: str) -> Field:
        if self._field is None or not self.raw.get(key):
            raise KeyError(key)
        return self._field.child(key, self.raw[key])

    def __contains__(self, key: object) -> bool:
        return isinstance(key, str) and bool(self.raw.get(key))

    def __iter__(self) -> Iterator[str]:
        return (key for key, text in self.raw.items() if text)

    def __len__(self) -> int:
        return sum(1 for _ in self)

    def first(self, *keys: str) -> Field | None:
        """Return the value of the first key that is set."""
        for key in keys:
            if (text := self.raw.get(key)) and self._field:
                return self._field.child(key, text)
        return None


def texts(metadata: Field | None, kind: str) -> Texts:
    """Return ``labels`` or ``annotations``."""
    return Texts(metadata.get(kind) if metadata else None)


def object_name(metadata: Field, number: int) -> str:
    """Return ``name``, or else ``generateName`` followed by ``number``."""
    if type(name := metadata.peek("name")) is str and name:
        return name
    generated = metadata.get("generateName")
    if metadata.get("name") is None and generated:
        return f"{generated.name()}{number}"
    return metadata.need("name", "the object's name").name("the object's name")


def namespace_of(metadata: Field) -> str:
    """Return the namespace, or ``default``."""
    return text_at(metadata, "namespace") or "default"


def created_at(metadata: Field) -> int | None:
    """Return ``creationTimestamp`` in microseconds since 1970."""
    return timestamp(metadata.get("creationTimestamp"))


def timestamp(field: Field | None) -> int | None:
    """Return an RFC 3339 time in microseconds since 1970."""
    if field is None:
        return None
    if (time := parse_time(field.value) if isinstance(field.value, str) else None) is None:
        raise field.error("a time such as 2026-01-31T12:00:00Z")
    return time


@functools.lru_cache(maxsize=1024)  # the pods of a workload have few different times
def parse_time(text: str) -> int | None:
    """Return an RFC 3339 time in microseconds since 1970, or None for any other text."""
    try:
        time = datetime.fromisoformat(text)
        return None if time.tzinfo is None else (time - _EPOCH) // _MICROSECOND
    except ValueError, OverflowError:
        return None


def is_stored(obj: Field) -> bool:
    """Return whether an API server has accepted the object, and so has applied its defaults."""
    metadata = obj.value.get("metadata") if isinstance(obj.value, dict) else None
    return isinstance(metadata, dict) and bool(metadata.get("uid") or metadata.get("resourceVersion"))


def is_dumped(obj: Field) -> bool:
    """Return whether a live object is an item of a list. One that is a document of its own is often an edited copy."""
    return is_stored(obj) and bool(obj.path)


@dataclass(slots=True, unsafe_hash=True)
class Object:
    """One object. ``group`` is its API group, and ``number`` its position in reading order."""

    field: Field
    kind: str
    group: str
    number: int

    @property
    def metadata(self) -> Field:
        """Its metadata, which is required."""
        return self.field.need("metadata", "metadata with a name")

    @property
    def name(self) -> str:
        """``metadata.name``, or ``generateName`` and the object's number."""
        try:  # anything unusual is left to a reader that can report it
            name = self.field.value["metadata"]["name"]  # type: ignore[index]
        except KeyError, TypeError:
            name = None
        return name if type(name) is str and name else object_name(self.metadata, self.number)

    @property
    def namespace(self) -> str:
        """Its namespace. The API server drops that of a cluster-scoped object, which Helm and kustomize often set."""
        if self.kind in _CLUSTER_SCOPED:
            return "default"
        try:
            name = self.field.value["metadata"]["namespace"]  # type: ignore[index]
        except KeyError, TypeError:
            name = None
        return name if type(name) is str and name else namespace_of(self.metadata)

    @property
    def full_name(self) -> str:
        """``namespace/name``."""
        return f"{self.namespace}/{self.name}"

    @property
    def display_name(self) -> str:
        """Its name, with the namespace if it has one."""
        has_namespace = self.kind == "Pod" or (self.kind not in _CLUSTER_SCOPED and self.metadata.get("namespace"))
        return self.full_name if has_namespace else self.name

    @property
    def created(self) -> int | None:
        """Microseconds since 1970."""
        return created_at(self.metadata)

    @property
    def spec(self) -> Field:
        """Its spec, empty if absent."""
        return self.field.get("spec") or self.field.child("spec", {})

    @property
    def status(self) -> Field:
        """Its status, empty if absent."""
        return self.field.get("status") or self.field.child("status", {})

    def labels(self) -> Texts:
        """Return its labels."""
        return texts(self.metadata, "labels")

    def annotations(self) -> Texts:
        """Return its annotations."""
        return texts(self.metadata, "annotations")

    def name_field(self) -> Field:
        """Return the field that messages about its name point to."""
        return self.metadata.get("name") or self.field

    def owners(self) -> Iterator[tuple[str, str]]:
        """Yield the kind and name of each owner."""
        return owners_of(self.metadata)

    def condition(self, kind: str) -> Field | None:
        """Return the status condition of that type."""
        if self.field.peek("status", "conditions") is None:
            return None
        return next((each for each in self.status.list_of("conditions") if each.mapping().get("type") == kind), None)

    def has_condition(self, kind: str, *others: str) -> bool:
        """Return whether a status condition of one of these types is true."""
        if self.field.peek("status", "conditions") is None:
            return False
        return any(each and each.mapping().get("status") == "True" for each in map(self.condition, (kind, *others)))


def owners_of(metadata: Field) -> Iterator[tuple[str, str]]:
    """Yield the kind and name of each entry of ``ownerReferences``."""
    if owner := sole_owner(metadata.peek("ownerReferences")):
        yield owner
        return
    for each in metadata.list_of("ownerReferences"):
        yield each.need("kind", "the owner's kind").name(), each.need("name", "the owner's name").name()


def sole_owner(references: object) -> tuple[str, str] | None:
    """Return the kind and name in the usual ``ownerReferences``, which have one valid entry. It creates no fields."""
    if type(references) is list and len(references) == 1 and type(only := references[0]) is dict:
        if type(kind := only.get("kind")) is str and type(name := only.get("name")) is str and kind and name:
            return kind, name
    return None


def by_name(objects: Iterable[Object], namespaced: bool = True) -> dict[str, Object]:
    """Return objects by ``namespace/name``, or by name alone."""
    return {each.full_name if namespaced else each.name: each for each in objects}


def unread(field: Field | None, diagnostics: Diagnostics, what: str, *used: str) -> None:
    """Warn about the members of ``field`` that are not among ``used``."""
    if field is not None and (rest := [key for key, _ in field.members() if key not in used]):
        text = f"gangproof ignores these fields of {what}: {', '.join(sorted(rest))}"
        shown = text if rest[1:] else f"gangproof ignores the field {rest[0]}"
        diagnostics.add(field.child(rest[0], field.mapping()[rest[0]]), shown, text, of_key=True)


def whole_number(field: Field | None, default: int, least: int = 0) -> int:
    """Read a count such as ``minMember``, or return ``default`` if it is absent."""
    if field is None:
        return default
    if type(field.value) is int and least <= field.value < 2**31:
        return field.value
    return as_sent(field).integer(least, 2**31 - 1, f"a whole number, {least} or more")


def as_sent(field: Field) -> Field:
    """Return a number as kubectl sends it to the API server: 2.0 becomes 2."""
    value = field.value
    if isinstance(value, Decimal) and -(2**31) <= value < 2**31 and value == value.to_integral_value():
        return replace(field, value=int(value))
    return field

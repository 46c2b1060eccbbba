"""Reads ObjectMeta: names, labels, annotations, owners and timestamps."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from datetime import UTC, datetime, timedelta
from typing import Final

from reference.parsing.document import Field

_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC)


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
            if self.raw.get(key):
                return self[key]
        return None


def texts(metadata: Field | None, kind: str) -> Texts:
    """Return ``labels`` or ``annotations``."""
    return Texts(metadata.get(kind) if metadata else None)


def object_name(metadata: Field, number: int) -> str:
    """``name``, or ``generateName`` and the object's number."""
    generated = metadata.get("generateName")
    if metadata.get("name") is None and generated:
        return f"{generated.name()}{number}"
    return metadata.need("name", "the object's name").name("the object's name")


def namespace_of(metadata: Field) -> str:
    """The namespace; ``default`` where none is named."""
    namespace = metadata.get("namespace")
    return (namespace.string() if namespace else "") or "default"


def created_at(metadata: Field) -> int | None:
    """``creationTimestamp`` in microseconds since 1970."""
    return timestamp(metadata.get("creationTimestamp"))


def timestamp(field: Field | None) -> int | None:
    """Return an RFC 3339 time in microseconds since 1970."""
    if field is None:
        return None
    expected = "a time such as 2026-01-31T12:00:00Z"
    try:
        time = datetime.fromisoformat(field.string(expected))
        if time.tzinfo is None:
            raise field.error(expected)
        return (time - _EPOCH) // timedelta(microseconds=1)
    except (ValueError, OverflowError):
        raise field.error(expected) from None


def is_stored(obj: Field) -> bool:
    """Return whether an API server has accepted the object, and so has applied its defaults."""
    metadata = obj.value.get("metadata") if isinstance(obj.value, dict) else None
    return isinstance(metadata, dict) and bool(metadata.get("uid") or metadata.get("resourceVersion"))

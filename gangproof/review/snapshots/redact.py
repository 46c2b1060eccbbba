"""Reduces an object to the fields of the keep-list."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from gangproof.review.snapshots.config_maps import reduce_config_map
from gangproof.review.snapshots.devices import drop_unread_attributes, is_dra
from gangproof.review.snapshots.kept import rule_of
from gangproof.review.snapshots.messages import WORD
from gangproof.review.snapshots.newer_keys import restore_newer_keys
from gangproof.review.snapshots.rules import Names, Population


def redact(obj: dict[str, Any], names: Names | None = None) -> dict[str, Any] | None:
    """Return the kept part of an object, or None for a ConfigMap that configures no scheduler.

    Raise InvalidConfiguration for a scheduler's configuration that cannot be parsed.
    """
    if obj.get("kind") == "ConfigMap":
        return reduce_config_map(obj, names or Names())
    return _kept_part(obj, names or Names())


def _kept_part(obj: dict[str, Any], names: Names) -> dict[str, Any]:
    kept: dict[str, Any] = rule_of(obj).apply(obj, names)
    restore_newer_keys(obj, kept, names)
    return kept


Redact = Callable[[dict[str, Any]], dict[str, Any] | None]


@contextmanager
def redacting() -> Iterator[Redact]:
    """Yield a ``redact`` for the objects of one snapshot, whose messages may name each other.

    The results have their original messages and device attributes until the block ends, when all objects are known.
    """
    seen, unfinished, dra = _Seen(), [], []

    def add(obj: dict[str, Any]) -> dict[str, Any] | None:
        seen.has_message = False
        kept = redact(obj, seen)
        if kept and seen.has_message:
            unfinished.append(kept)
        if kept and is_dra(kept):
            dra.append(kept)
        return kept

    try:
        yield add
    finally:
        drop_unread_attributes(dra)
        names = Names({word for text in seen.texts for word in WORD.findall(text)})
        for kept in unfinished:
            kept.update(_kept_part(kept, names))


class _Seen(Names):
    """Collects the names that a snapshot keeps."""

    def __init__(self) -> None:
        self.texts: set[str] = set()
        self.has_message = False

    def name(self, text: str, population: Population = "") -> str:
        self.texts.add(text)
        return text

    def key(self, text: str) -> str:
        return self.name(text)

    def resource(self, text: str) -> str:
        return self.name(text)

    def message(self, text: str) -> str:
        self.has_message = True
        return text

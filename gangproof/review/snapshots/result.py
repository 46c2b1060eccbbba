"""The result of ``snapshot``."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Any

import msgspec

from gangproof.output.answer import Answer
from gangproof.output.document import Block, Table
from gangproof.review.snapshots.anonymize import anonymize
from reference.manifests.list_metadata import CONTEXT, NOT_COLLECTED, TAKEN_AT, WITH_SERVICES


@dataclass(frozen=True, slots=True)
class Missing:
    """A resource that could not be listed. ``reason`` is Forbidden if RBAC denied it; ``message`` is kubectl's."""

    resource: str
    reason: str
    message: str


@dataclass(frozen=True, slots=True)
class Snapshot(Answer):
    """The redacted objects of a cluster, by resource."""

    objects: Mapping[str, list[dict[str, Any]]]
    missing: tuple[Missing, ...] = ()
    taken_at: datetime | None = None
    """When the pods were listed."""
    context: str = ""
    """The kubectl context, if it has a name. Printed commands use it."""

    @property
    def warnings(self) -> tuple[str, ...]:
        """What could not be listed."""
        denied = [missing.resource for missing in self.missing if missing.reason == "Forbidden"]
        others = (missing for missing in self.missing if missing.resource not in denied)
        failed = tuple(f"cannot list {missing.resource}: {missing.message}" for missing in others)
        return (f"RBAC denied listing {', '.join(denied)}", *failed) if denied else failed

    def document(self) -> Iterator[Block]:
        """Yield the number of objects of each kind."""
        yield Table(("resource", "objects"), [(name, len(listed)) for name, listed in self.objects.items() if listed])

    def anonymized(self) -> Snapshot:
        """Return the snapshot with other names, and the same answers."""
        return replace(self, objects=anonymize(self.objects), context="")

    def lines(self) -> Iterator[str]:
        """Yield the snapshot as a Kubernetes List in JSON, with one object on each line."""
        encode = msgspec.json.Encoder(decimal_format="number").encode
        metadata: dict[str, object] = {TAKEN_AT: self.taken_at, WITH_SERVICES: True} if self.taken_at else {}
        if self.context:
            metadata[CONTEXT] = self.context
        if self.missing:
            metadata[NOT_COLLECTED] = {each.resource: each.reason for each in self.missing}
        yield f'{{"apiVersion":"v1","kind":"List","metadata":{encode(metadata).decode()},"items":['
        for number, obj in enumerate(obj for listed in self.objects.values() for obj in listed):
            yield (",\n" if number else "\n") + encode(obj).decode()
        yield "\n]}\n"

"""A Kubernetes object and its metadata."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from decimal import Decimal

from reference.manifests.metadata import Texts, created_at, namespace_of, object_name, texts
from reference.manifests.notices import Notices
from reference.parsing.document import Field

CORE = ""
"""The API group of ``apiVersion: v1``."""


@dataclass(frozen=True, slots=True)
class Object:
    """One object. ``group`` is its API group without the version; ``number`` its place in reading order."""

    field: Field
    kind: str
    group: str
    number: int

    @property
    def metadata(self) -> Field:
        """Its metadata, which has to be there."""
        return self.field.need("metadata", "metadata with a name")

    @property
    def name(self) -> str:
        """``metadata.name``, or ``generateName`` and the object's number."""
        return object_name(self.metadata, self.number)

    @property
    def namespace(self) -> str:
        """Its namespace; ``default`` where none is named."""
        return namespace_of(self.metadata)

    @property
    def full_name(self) -> str:
        """``namespace/name``."""
        return f"{self.namespace}/{self.name}"

    @property
    def display_name(self) -> str:
        """Its name, with the namespace if it has one."""
        return self.full_name if self.kind == "Pod" or self.metadata.get("namespace") else self.name

    @property
    def created(self) -> int | None:
        """Microseconds since 1970."""
        return created_at(self.metadata)

    @property
    def spec(self) -> Field:
        """Its spec, empty where there is none."""
        return self.field.get("spec") or self.field.child("spec", {})

    @property
    def status(self) -> Field:
        """Its status, empty where there is none."""
        return self.field.get("status") or self.field.child("status", {})

    def labels(self) -> Texts:
        """Labels that are not empty."""
        return texts(self.metadata, "labels")

    def annotations(self) -> Texts:
        """Annotations that are not empty."""
        return texts(self.metadata, "annotations")

    def name_field(self) -> Field:
        """The place of its name, for messages."""
        return self.metadata.get("name") or self.field

    def owners(self) -> Iterator[tuple[str, str]]:
        """Kind and name of each owner."""
        return owners_of(self.metadata)

    def condition(self, kind: str) -> Field | None:
        """Return the status condition of that type."""
        return next((each for each in self.status.list_of("conditions") if each.mapping().get("type") == kind), None)

    def has_condition(self, kind: str) -> bool:
        """Return whether the status condition of that type is true."""
        found = self.condition(kind)
        return found is not None and found.mapping().get("status") == "True"


def owners_of(metadata: Field) -> Iterator[tuple[str, str]]:
    """Kind and name of each of ``ownerReferences``."""
    for owner in metadata.list_of("ownerReferences"):
        yield owner.need("kind", "the owner's kind").name(), owner.need("name", "the owner's name").name()


def by_name(objects: Iterable[Object], namespaced: bool = True) -> dict[str, Object]:
    """Return objects by ``namespace/name``, or by name alone."""
    return {each.full_name if namespaced else each.name: each for each in objects}


def unread(field: Field | None, notices: Notices, what: str, *used: str) -> None:
    """Warn about the members of ``field`` that are not among ``used``."""
    if field is not None and (rest := [key for key, _ in field.members() if key not in used]):
        text = f"ignoring these fields of {what}: {', '.join(sorted(rest))}"
        notices.add(field.child(rest[0], field.mapping()[rest[0]]), text, text, of_key=True)


def whole_number(field: Field | None, default: int, least: int = 0) -> int:
    """A count such as ``minMember``, ``default`` where it is absent."""
    if field is not None and isinstance(field.value, Decimal) and field.value == field.value.to_integral_value():
        field = replace(field, value=int(field.value)) if 0 <= field.value < 2**31 else field  # kubectl sends 2.0 as 2
    return default if field is None else field.integer(least, 2**31 - 1, f"a whole number, {least} or more")

"""Changes to parsed documents. Unchanged parts are shared, so comparing the old value with the new one is cheap."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Any, Final

from gangproof.analysis.editing.text import DELETED, NotEditable, rewritten
from reference.parsing.document import Document, Field
from reference.parsing.position import Path, Position, Spot
from reference.parsing.roots import yaml_fields

ABSENT: Final = object()
"""The value that removes a member of a mapping."""
END: Final = "-"
"""The key that appends to a list, as in a JSON patch."""


@dataclass(frozen=True, slots=True)
class Edit:
    """Set the value at ``keys`` below ``field``, creating the mappings on the way.

    ``field`` may be inside a string, such as a ConfigMap's queues.yaml, or belong to a document with earlier edits.
    """

    field: Field
    keys: Path
    value: object

    @property
    def path(self) -> Path:
        """The path of the value in its document."""
        return (*self.field.path, *self.keys)


@dataclass(frozen=True, slots=True)
class Addition:
    """Append a new object to ``file``."""

    file: str
    value: dict[str, Any]


def assign(field: Field, keys: str | Sequence[str | int], value: object) -> Edit:
    """Return the edit that sets the value at one key, or at a path of keys."""
    return Edit(field, (keys,) if isinstance(keys, str) else tuple(keys), value)


def remove(field: Field, *keys: str) -> Edit:
    """Return the edit that removes a member, if it is there."""
    return Edit(field, keys, ABSENT)


def delete(obj: Field) -> Edit:
    """Return the edit that deletes a whole object."""
    return Edit(obj, (), DELETED)


class _Edited(Document):
    """A document with new values. The others keep their spelling, which readers may depend on."""

    def __init__(self, original: Document) -> None:
        self.file, self.prefix, self.original = original.file, original.prefix, original

    def position(self, path: Path, of_key: bool = False) -> Position | None:
        return None

    def spot(self, path: Path) -> Spot | None:
        return self.original.spot(path)


def origin(document: Document) -> Document:
    """Return the document as it was read from its file."""
    return document.original if isinstance(document, _Edited) else document


def address(edit: Edit) -> tuple[Document, Path]:
    """Return the place of an edit in its file. For an edit inside a string, that is the string."""
    host = edit.field.document.host
    return (origin(host.document), host.path) if host else (origin(edit.field.document), edit.path)


def edited(documents: Sequence[Field], edits: Iterable[Edit]) -> list[Field]:
    """Return the documents after the edits, of which a later one wins. Raises NotEditable."""
    values: dict[Document, Any] = {origin(root.document): root.value for root in documents}
    inside: dict[tuple[Document, Path], list[Edit]] = {}
    for each in edits:
        document, path = address(each)
        if document not in values:
            raise NotEditable
        if each.field.document.host:
            inside.setdefault((document, path), []).append(each)
        else:
            values[document] = put(values[document], path, each.value)
    for (document, path), own in inside.items():
        if isinstance(text := value_at(values[document], path), str):
            values[document] = put(values[document], path, _edited_string(text, own))
    new = ((root, origin(root.document)) for root in documents)
    return [root if values[own] is root.value else Field(_Edited(own), (), values[own]) for root, own in new]


def value_at(value: Any, path: Path) -> Any:
    """Return the value at ``path``, or None if it is not there."""
    for step in path:
        try:
            value = value[step]
        except LookupError, TypeError:
            return None
    return value


def put(value: Any, path: Path, new: object) -> Any:
    """Return a copy of ``value`` with ``new`` at ``path``. Raises NotEditable."""
    if not path:
        return new
    step, rest = path[0], path[1:]
    if value is DELETED or (new is ABSENT and value_at(value, path) is None):
        return value
    if step == END and not rest and isinstance(value, list | None):
        return value if new in (value or ()) else [*(value or ()), new]
    if isinstance(step, int):
        if not isinstance(value, list) or step >= len(value):
            raise NotEditable
        return [*value[:step], put(value[step], rest, new), *value[step + 1 :]]
    if not isinstance(value, dict | None):
        raise NotEditable
    copy = dict(value or {})
    if new is ABSENT and not rest:
        del copy[step]
    else:
        copy[step] = put(copy.get(step), rest, new)
    return copy


def _edited_string(text: str, edits: Iterable[Edit]) -> str:
    root = yaml_fields(text, "")[0]
    value = root.value
    for each in edits:
        value = put(value, each.path, each.value)
    result = rewritten(text, [(root, value)])
    if yaml_fields(result, "")[0].value != value:
        raise NotEditable
    return result

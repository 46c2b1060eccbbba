"""Changes to the user's documents, applied to parsed values or to their text. Comments and layout are kept."""

from __future__ import annotations

import itertools
import json
import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Any, Final

from reference.parsing.document import Document, Field, yaml_fields
from reference.parsing.position import Path, Position, Spot

_QUOTED: Final = re.compile(r""""(?:[^"\\]|\\.)*"|'(?:[^']|'')*'""", re.DOTALL)
_SHORT_MAPPING: Final = re.compile(r"""\{\s*"?\w+"?:\s*\{\}\s*\}|\w+: \{\}""")
_LITERAL: Final = re.compile(r"(\|[-+]?)[^\n]*\n(?: *\n)*( +).*(?:\n(?: *\n)*\2.*)*")


class NotEditable(Exception):
    """The value is written in a form that cannot be changed in place, such as a YAML alias."""


@dataclass(frozen=True, slots=True)
class Edit:
    """Set the member ``key`` of ``mapping``. An existing value must be a scalar, or a union such as ``all: {}``."""

    mapping: Field
    key: str
    value: object

    @property
    def path(self) -> Path:
        """The path of the value in its document."""
        return (*self.mapping.path, self.key)


@dataclass(frozen=True, slots=True)
class Addition:
    """Append a new object to ``file``."""

    file: str
    value: dict[str, Any]


def assign(mapping: Field, keys: Sequence[str], value: object) -> Edit:
    """Return the edit that sets the value at ``keys``, creating the mappings on the way."""
    first, *rest = keys
    if rest and (inner := mapping.get(first)) is not None:
        return assign(inner, rest, value)
    for key in reversed(rest):
        value = {key: value}
    return Edit(mapping, first, value)


def outermost(edits: Iterable[Edit]) -> list[Edit]:
    """Turn edits inside a string, such as a ConfigMap's queues.yaml, into one edit of that string."""
    result: list[Edit] = []
    inside: dict[tuple[Document, Path], tuple[Field, list[Edit]]] = {}
    for each in edits:
        if (host := each.mapping.document.host) is None:
            result.append(each)
        else:
            inside.setdefault((host.document, host.path), (host, []))[1].append(each)
    for host, own in inside.values():
        root = yaml_fields(host.string(), "")[0]
        local = [
            Edit(Field(root.document, each.mapping.path, each.mapping.value), each.key, each.value) for each in own
        ]
        text, key = edited_text(host.string(), local), str(host.path[-1])
        if yaml_fields(text, "")[0].value != edited_value(root, local):
            raise NotEditable
        result.append(Edit(Field(host.document, host.path[:-1], {key: host.value}), key, text))
    return result


def edited_value(root: Field, edits: Iterable[Edit]) -> object:
    """Return the value of a document with its edits applied. Unchanged parts are shared. Raises NotEditable."""

    def put(value: Any, path: Path, new: object) -> object:
        # A pod that an operator derives from the document has paths that the document lacks.
        is_there = isinstance(value, list) or (isinstance(value, dict) and (path[0] in value or not path[1:]))
        if not is_there:
            raise NotEditable
        copy = value.copy()
        copy[path[0]] = put(value[path[0]], path[1:], new) if path[1:] else new
        return copy

    value = root.value
    for each in edits:
        if each.mapping.document is root.document:
            value = put(value, each.path, each.value)
    return value


class _Edited(Document):
    """A document with new values at ``paths``. Other values keep their spelling, which readers may depend on."""

    def __init__(self, original: Document, paths: Sequence[Path]) -> None:
        self.file, self.prefix, self._original, self._paths = original.file, original.prefix, original, paths

    def position(self, path: Path, of_key: bool = False) -> Position | None:
        return None

    def spot(self, path: Path) -> Spot | None:
        return None if any(path[: len(each)] == each for each in self._paths) else self._original.spot(path)


def edited_field(root: Field, edits: Iterable[Edit]) -> Field:
    """Return the document with its edits applied. Raises NotEditable."""
    own = [each for each in edits if each.mapping.document is root.document]
    return Field(_Edited(root.document, [each.path for each in own]), (), edited_value(root, own)) if own else root


def edited_text(text: str, edits: Iterable[Edit]) -> str:
    """Apply edits to the YAML or JSON text that their documents were read from. Raises NotEditable."""
    starts = [0, *itertools.accumulate(len(line) + 1 for line in text.split("\n"))]
    for start, end, new in sorted((_splice(text, starts, each) for each in edits), reverse=True):
        text = text[:start] + new + text[end:]
    return text


def _splice(text: str, starts: Sequence[int], edit: Edit) -> tuple[int, int, str]:
    old, new = edit.mapping.get(edit.key), json.dumps(edit.value, ensure_ascii=False)
    at = edit.mapping.document.position((old or edit.mapping).path)
    if at is None:
        raise NotEditable
    start = starts[at.line - 1] + at.column - 1
    if old is None and text[start] == "{":
        return start + 1, start + 1, f"{json.dumps(edit.key)}: {new}{', ' if edit.mapping.value else ''}"
    if old is None:
        return start, start, f"{edit.key}: {new}\n{' ' * (at.column - 1)}"
    if isinstance(old.value, dict):
        short = _SHORT_MAPPING.match(text, start)
        if short is None:
            raise NotEditable
        return start, short.end(), new
    if quoted := _QUOTED.match(text, start):
        return start, quoted.end(), new
    if literal := _LITERAL.match(text, start):
        lines = (literal[2] + line if line else "" for line in str(edit.value).rstrip("\n").split("\n"))
        return start, literal.end(), "\n".join([literal[1], *lines])
    if not text.startswith(old.scalar(), start):
        raise NotEditable
    return start, start + len(old.scalar()), new

"""Reads the JSON values of one file: a single value, several in a row, or the output of ``cluster-info dump``.

A large Kubernetes List is decoded by msgspec in one pass, and each item is pruned before the next is decoded. Anything
else, including a List with an error, goes to the strict parser of ``json_text``.
"""

import functools
import re
from collections.abc import Iterator
from decimal import Decimal
from typing import Any, Final

import msgspec

from reference.parsing.document import Document, Field
from reference.parsing.files import LOG_START, decode, log_end
from reference.parsing.json_text import MAX_DEPTH, JsonPositions, refuse_depth, value_end
from reference.parsing.position import Lines, Path, Position, SyntaxProblem
from reference.parsing.progress import Progress
from reference.parsing.pruning import prune
from reference.parsing.roots import json_field, syntax_error

LARGE_BYTES: Final = 2**16
CHECKED_BYTES: Final = 2**24
"""A larger List was written by a program, so it is not searched for repeated keys. The last one wins, as in kubectl."""

_SPACE: Final = re.compile(rb"(?>(?:[ \t\r\n]+|\xef\xbb\xbf|Cluster info dumped to .*)*)")
_TYPED_LIST: Final = re.compile(rb'\{\s*"kind":\s*"(\w+)List"')


class _Item:
    __slots__ = ("value",)

    def __init__(self, value: object) -> None:
        self.value = value


class _List(msgspec.Struct, forbid_unknown_fields=True, rename="camel"):
    items: list[_Item]
    kind: str
    api_version: Any = msgspec.UNSET
    metadata: Any = msgspec.UNSET


class _RawList(msgspec.Struct):
    items: list[msgspec.Raw]


def json_documents(data: bytes, file: str, progress: Progress) -> Iterator[Field]:
    """Yield the pruned values of ``data``, which is UTF-8. Raise ManifestError."""
    lines = Lines(data)
    by_byte = functools.cache(lambda: data.decode("latin-1"))  # offsets in this text are offsets in the data
    start = first = _next_value(data, 0, file)
    while start < len(data):
        end = len(data)
        value = _decode_list(data, start, end, progress) if start == first else None
        if value is None:
            try:
                end = value_end(by_byte(), start)
            except SyntaxProblem as problem:
                problem.at = problem.at if problem.offset is None else lines.position(problem.offset)
                raise syntax_error(problem, file) from None
            value = _decode_list(data, start, end, progress)
        if value is not None:
            yield Field(_ListDocument(file, lines, start, end), (), value)
        else:
            origin = lines.position(start)
            root = json_field(decode(data[start:end], file, origin.line), file, origin)
            prune(root.value)
            progress.advance()
            yield root
        start = _next_value(data, end, file)


def _next_value(data: bytes, at: int, file: str) -> int:
    while True:
        space = _SPACE.match(data, at)
        at = space.end() if space else at
        if not data.startswith(LOG_START, at):
            return at
        at = log_end(data, at, file)


def _decode_list(data: bytes, start: int, end: int, progress: Progress) -> dict[str, Any] | None:
    """Return the List between two offsets, or None if the strict parser has to read it."""
    if end - start < LARGE_BYTES:
        return None
    typed = _TYPED_LIST.match(data, start)
    kind = typed[1].decode() if typed else ""
    is_checked, colons = end - start <= CHECKED_BYTES, 0

    def take(_: type, item: object) -> _Item:
        nonlocal colons
        if is_checked:
            text = msgspec.json.encode(item)
            colons += text.count(b":")
            if text.count(b"{") + text.count(b"[") > MAX_DEPTH - 2:
                refuse_depth([[item]])
        progress.advance()
        return _Item(prune(item, kind))

    try:
        listed = msgspec.json.Decoder(_List, dec_hook=take, float_hook=Decimal).decode(memoryview(data)[start:end])
        value: dict[str, Any] = msgspec.to_builtins(msgspec.structs.replace(listed, items=[]))
        colons += msgspec.json.encode(value).count(b":")
        if is_checked:
            refuse_depth(value)
        value["items"] = [item.value for item in listed.items]
    except msgspec.DecodeError, ValueError, ArithmeticError, RecursionError, SyntaxProblem:
        return None
    # A repeated key is decoded once, so a colon goes missing.
    return None if is_checked and colons != data.count(b":", start, end) else value


class _ListDocument(Document):
    """Finds a position by scanning only the item that contains it."""

    def __init__(self, file: str, lines: Lines, start: int, end: int) -> None:
        self.file, self._lines, self._start, self._end = file, lines, start, end

    def position(self, path: Path, of_key: bool = False) -> Position | None:
        match path:
            case ():
                return self._lines.position(self._start)
            case ("items", int(index), *inside) if index < len(self._items):
                (start, end), path = self._items[index], tuple(inside)
            case _:
                start, end = self._start, self._end
        origin = self._lines.position(start)
        found = JsonPositions(self._lines.data[start:end].decode()).find(path, of_key) if path else Position(1, 1)
        return found.after(origin) if found else None

    @functools.cached_property
    def _items(self) -> list[tuple[int, int]]:
        data, at, spans = self._lines.data, self._start + 1, list[tuple[int, int]]()
        for raw in msgspec.json.decode(memoryview(data)[self._start : self._end], type=_RawList).items:
            item = memoryview(raw)
            at = data.index(item[:1] if spans else item, at)  # only a comma and spaces lie between two items
            spans.append((at, at + len(item)))
            at += len(item)
        return spans

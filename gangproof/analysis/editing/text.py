"""Writes new values into YAML or JSON text, and keeps its comments and layout.

YAML has forms that this does not understand, so callers parse the result and compare it with the intended value.
"""

import itertools
import json
import re
from collections.abc import Iterable, Iterator
from decimal import Decimal
from typing import Any, Final

import yaml

from reference.parsing.document import Document, Field
from reference.parsing.position import Path

DELETED: Final[dict[str, Any]] = {"kind": "List", "metadata": {}, "items": []}
"""Stands for a deleted object. Readers find nothing in it, and the objects after it keep their paths."""

_STRING: Final = r""""(?:[^"\\]|\\.)*"|'(?:[^']|'')*'"""
_QUOTED: Final = re.compile(_STRING, re.DOTALL)
_BRACKET: Final = re.compile(rf"{_STRING}|[\[\]{{}}]", re.DOTALL)
_LITERAL: Final = re.compile(r"(\|[-+]?)[^\n]*\n(?: *\n)*( +).*(?:\n(?: *\n)*\2.*)*")
_PLAIN_IN_FLOW: Final = re.compile(r"[^,\]}\n]*?(?=\s*[,\]}\n]|\s+#|\Z)")
_PLAIN: Final = re.compile(r".*?(?=[ \t]*$|[ \t]+#)", re.MULTILINE)
_NEXT_LINE: Final = re.compile(r"\n( *)(.*)")
_COMMA: Final = re.compile(r"\s*,\s*")
_Splice = tuple[int, int, str]


class NotEditable(Exception):
    """The value is written in a form that cannot be changed in place, such as a YAML alias."""


def rewritten(text: str, changes: Iterable[tuple[Field, object]]) -> str:
    """Give documents of ``text`` new values. Raises NotEditable."""
    starts = [0, *itertools.accumulate(len(line) + 1 for line in text.split("\n"))]
    splices = [
        each
        for root, new in changes
        for each in _Writer(text, starts, root.document).splices(root.path, root.value, new, in_flow=False)
    ]
    parts, at = [], 0
    for start, end, new_text in sorted(splices, key=lambda each: each[:2]):
        parts += [text[at:start], new_text]
        at = max(at, end)
    return "".join([*parts, text[at:]])


def without_deleted(value: Any) -> Any:
    """Return a document without the stand-ins of its deleted objects."""
    if isinstance(value, list):
        return [without_deleted(each) for each in value if each is not DELETED]
    if isinstance(value, dict) and isinstance(value.get("items"), list):
        return {**value, "items": without_deleted(value["items"])}
    return value


def as_json(value: object, indent: int | None = None) -> str:
    """Return a parsed value as JSON."""
    return json.dumps(value, ensure_ascii=False, indent=indent, default=float)


def as_yaml(value: object) -> str:
    """Return a parsed value as block YAML."""
    return yaml.dump(value, Dumper=_Dumper, sort_keys=False, allow_unicode=True, width=2**16)


class _Dumper(yaml.SafeDumper):
    def ignore_aliases(self, data: object) -> bool:
        return True

    def represent_data(self, data: Any) -> yaml.Node:
        if isinstance(data, str) and "\n" in data:
            return self.represent_scalar("tag:yaml.org,2002:str", data, "|")
        return super().represent_data(float(data) if isinstance(data, Decimal) else data)  # float: YAML has no decimals


class _Writer:
    def __init__(self, text: str, line_starts: list[int], document: Document) -> None:
        self._text, self._line_starts, self._document = text, line_starts, document

    def splices(self, path: Path, old: Any, new: Any, in_flow: bool) -> Iterator[_Splice]:
        if old is new or (type(old) is type(new) and not isinstance(old, dict | list) and old == new):
            return
        if new is DELETED:
            start = self._start(path)
            yield start, self._end(start, old, in_flow) + 1, ""
        elif isinstance(old, dict) and isinstance(new, dict) and old.keys() & new.keys():
            yield from self._children(path, old, {key: new.get(key, DELETED) for key in {**old, **new}})
        elif isinstance(old, list) and isinstance(new, list) and 0 < len(old) <= len(new):
            yield from self._children(path, dict(enumerate(old)), dict(enumerate(new)))
        elif old != new:
            yield self._replaced(path, old, new, in_flow)

    def _children(self, path: Path, old: dict[Any, Any], new: dict[Any, Any]) -> Iterator[_Splice]:
        is_list = 0 in old
        changed = [key for key in old if old[key] is not new[key]]
        added = {key: value for key, value in new.items() if key not in old}
        if not changed and not added:
            return
        start = self._start(path)
        in_flow = self._text[start] in "{["
        order = {key: i for i, key in enumerate(old)}
        last_kept = max((order[key] for key in old if new[key] is not DELETED), default=-1)
        for key in changed:
            if new[key] is DELETED:
                yield self._removed((*path, key), old[key], in_flow, is_last=order[key] > last_kept)
            else:
                yield from self.splices((*path, key), old[key], new[key], in_flow)
        if added:
            more = list(added.values()) if is_list else added
            end = self._end(start, more, in_flow)
            if in_flow:
                end = len(self._text[: end - 1].rstrip())
                separator = "" if self._text[end - 1] == "," else ", "
                yield end, end, separator + as_json(more)[1:-1]
            else:
                yield end, end, "\n" + " " * self._column(start) + self._block(more, start)

    def _replaced(self, path: Path, old: Any, new: Any, in_flow: bool) -> _Splice:
        start = self._start(path)
        if isinstance(new, str) and (literal := _LITERAL.match(self._text, start)):
            lines = (literal[2] + line if line else "" for line in new.rstrip("\n").split("\n"))
            return start, literal.end(), "\n".join([literal[1], *lines])
        end = self._end(start, old, in_flow)
        is_scalar = isinstance(old, str | int | Decimal) and not isinstance(new, dict | list)
        if in_flow or is_scalar or not path or isinstance(path[-1], int):
            return start, end, as_json(new)
        key = self._start(path, of_key=True)
        return key, end, self._block({path[-1]: new}, key)

    def _removed(self, path: Path, old: Any, in_flow: bool, is_last: bool) -> _Splice:
        text, end = self._text, self._end(self._start(path), old, in_flow)
        start = self._start(path, of_key=isinstance(path[-1], str))
        if in_flow:
            if not is_last and (comma := _COMMA.match(text, end)):
                return start, comma.end(), ""
            before = text[:start].rstrip()
            return len(before) - 1 if before.endswith(",") else start, end, ""
        if isinstance(path[-1], int):
            start = text.rindex("-", 0, start)
        line, following = start - self._column(start), _NEXT_LINE.search(text, end)
        if text[line:start].strip():  # the first member after a dash
            return start, following.end(1) if following else len(text), ""
        return line, following.start() + 1 if following else len(text), ""

    def _start(self, path: Path, of_key: bool = False) -> int:
        if (at := self._document.position(path, of_key)) is None:
            raise NotEditable
        return self._line_starts[at.line - 1] + at.column - 1

    def _column(self, offset: int) -> int:
        return offset - self._text.rfind("\n", 0, offset) - 1

    def _block(self, value: object, start: int) -> str:
        return as_yaml(value).rstrip("\n").replace("\n", "\n" + " " * self._column(start))

    def _end(self, start: int, value: object, in_flow: bool) -> int:
        """Return the end of the value that starts at ``start``."""
        text = self._text
        if text.startswith(("{", "["), start):
            depth = 0
            for token in _BRACKET.finditer(text, start):
                depth += (token[0] in ("{", "[")) - (token[0] in ("}", "]"))
                if not depth:
                    return token.end()
        elif isinstance(value, dict | list):
            return self._block_end(start, isinstance(value, list))
        elif match := next(
            filter(None, (p.match(text, start) for p in (_QUOTED, _LITERAL, _PLAIN_IN_FLOW if in_flow else _PLAIN))),
            None,
        ):
            return match.end()
        raise NotEditable

    def _block_end(self, start: int, is_list: bool) -> int:
        column, end = self._column(start), len(self._text)
        for number, line in enumerate(_NEXT_LINE.finditer(self._text, start)):
            indent, content = len(line[1]), line[2]
            end = end if number else line.start()
            if content and not content.startswith("#"):
                has_left = indent < column or (is_list and indent == column and not content.startswith("-"))
                if has_left or (not indent and content.startswith(("---", "..."))):
                    break
                end = line.end()
        return end

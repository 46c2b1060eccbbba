"""Reads a YAML file one object at a time, so that memory stays proportional to what is kept.

The text is cut at document markers and between the items of a List. A cut inside a quoted string or a flow collection
leaves a piece that does not parse, and an alias may refer to another piece. In both cases the file is parsed whole.
"""

import functools
import itertools
import re
from collections.abc import Callable, Iterator
from typing import Any, Final

from reference.parsing.document import Document, Field, ManifestError
from reference.parsing.files import LOG_START, decode, log_end
from reference.parsing.position import Lines, Path, Position, Spot, SyntaxProblem
from reference.parsing.progress import Progress
from reference.parsing.pruning import prune
from reference.parsing.roots import syntax_error, yaml_fields
from reference.parsing.yaml_text import AliasError, parse_yaml

LARGE_BYTES: Final = 2**20
MAX_WHOLE_BYTES: Final = 2**26
"""Parsing a text whole takes about thirty times its size in memory."""

_MARKER: Final = re.compile(rb"\n---(?: +#[ -~]*| *)(?=\n)")
_ITEMS: Final = re.compile(rb"^items:\n(?=( *)- )", re.MULTILINE)


class _BadCutError(Exception):
    """A piece does not hold the one value that it should."""


def yaml_documents(data: bytes, file: str, progress: Progress) -> list[Field]:
    """Return the pruned documents of ``data``, which is UTF-8. Raise ManifestError."""
    data = _without_logs(data.replace(b"\r\n", b"\n") if b"\r" in data else data, file)
    if len(data) >= LARGE_BYTES and (len(data) > MAX_WHOLE_BYTES // 2 or _has_plain_line_ends(data)):
        try:
            return _in_pieces(Lines(data), file, progress)
        except AliasError, _BadCutError:
            pass
        except ManifestError:
            if len(data) > MAX_WHOLE_BYTES // 2:
                raise
    roots = yaml_fields(_whole_text(data, file, 1), file)
    for root in roots:
        progress.advance()
        if b"*" not in data:  # an alias may share a container with an object that needs all of it
            prune(root.value)
    return roots


def _has_plain_line_ends(data: bytes) -> bool:
    """YAML has more line breaks than the line feed that the cuts look for."""
    return b"\r" not in data and (data.isascii() or not any(each.encode() in data for each in "\x85\u2028\u2029"))


def _whole_text(data: bytes, file: str, line: int) -> str:
    if len(data) > MAX_WHOLE_BYTES:
        message = f"YAML above {MAX_WHOLE_BYTES >> 20} MiB must be laid out as kubectl prints it, without aliases"
        raise ManifestError(f"{message}; convert it to JSON", "", file, line)
    return decode(data, file, line)


def _without_logs(data: bytes, file: str) -> bytes:
    """Blank the container logs of ``cluster-info dump -o yaml``, keeping the line numbers."""
    parts, end = [], 0
    while (start := data.find(b"\n" + LOG_START, end) + 1) > 0:
        parts.append(data[end:start])
        end = log_end(data, start, file)
        parts.append(b"---" + b"\n" * data.count(b"\n", start, end))
    return b"".join([*parts, data[end:]]) if parts else data


class _Piece:
    """A part of the file that parses alone. ``hole`` is a range in it that counts as empty lines."""

    def __init__(self, file: str, lines: Lines, start: int, end: int, hole: tuple[int, int] | None = None) -> None:
        self._file, self._lines, self._start, self._end, self._hole = file, lines, start, end, hole

    def read(self) -> Any:
        documents = self._parse(spots=False)
        if len(documents) > 1:
            raise _BadCutError
        return documents[0][0] if documents else None

    @property
    def origin(self) -> Position:
        return self._lines.position(self._start)

    def root(self) -> Spot:
        return self._parse(spots=True)[0][1]

    def _parse(self, *, spots: bool) -> list[tuple[object, Spot]]:
        data, (left, right) = self._lines.data, self._hole or (self._end, self._end)
        text = data[self._start : left] + b"\n" * data.count(b"\n", left, right) + data[right : self._end]
        line = self.origin.line
        try:
            return parse_yaml(_whole_text(text, self._file, line), first_line=line, aliases=False, spots=spots)
        except SyntaxProblem as problem:
            raise syntax_error(problem, self._file) from None


class _Pieces(Document):
    """Finds a position by parsing only the piece that contains it."""

    def __init__(self, file: str, frame: _Piece, items: list[_Piece], root_of: Callable[[_Piece], Spot]) -> None:
        self.file, self._frame, self._items, self._root_of = file, frame, items, root_of

    def position(self, path: Path, of_key: bool = False) -> Position | None:
        is_the_list = self._items and path == ("items",) and not of_key
        piece, inside = (self._items[0], ()) if is_the_list else self._piece(path)
        return self._root_of(piece).locate(inside, of_key)

    def spot(self, path: Path) -> Spot | None:
        piece, inside = self._piece(path)
        return self._root_of(piece).find(inside)

    def _piece(self, path: Path) -> tuple[_Piece, Path]:
        match path:
            case ("items", int(index), *inside) if index < len(self._items):
                return self._items[index], (0, *inside)
        return self._frame, path


def _in_pieces(lines: Lines, file: str, progress: Progress) -> list[Field]:
    root_of = functools.lru_cache(maxsize=16)(_Piece.root)
    roots: list[Field] = []
    for start, end in _documents(lines.data):
        cuts = _item_cuts(lines.data, start, end)
        frame = _Piece(file, lines, start, end, (cuts[0], cuts[-1]) if cuts else None)
        items = [_Piece(file, lines, *span) for span in itertools.pairwise(cuts)]
        value = prune(frame.read())
        if items:
            if not isinstance(value, dict) or value.get("items", 0) is not None:
                raise _BadCutError
            kind, value["items"] = str(value.get("kind")).removesuffix("List"), []
            for item in items:
                match item.read():
                    case [obj]:
                        value["items"].append(prune(obj, kind))
                    case _:
                        raise _BadCutError
                progress.advance()
        if value is not None:
            progress.advance()
            roots.append(Field(_Pieces(file, frame, items, root_of), (), value))
    for number, root in enumerate(roots if len(roots) > 1 else (), 1):
        root.document.prefix = f"document {number}: "
    return roots


def _documents(data: bytes) -> Iterator[tuple[int, int]]:
    start = 4 if data.startswith(b"---\n") else 0
    for marker in _MARKER.finditer(data):
        yield start, marker.start() + 1
        start = marker.end() + 1
    yield start, len(data)


def _item_cuts(data: bytes, start: int, end: int) -> list[int]:
    """Return where each item of a document's List starts, and where the last one ends."""
    items = _ITEMS.search(data, start, end)
    if items is None:
        return []
    cuts = []
    for found in re.compile(rb"\n(?:(%s-[ \n])|[^ \n#])" % items[1]).finditer(data, items.end() - 1, end):
        cuts.append(found.start() + 1)
        if found[1] is None:
            return cuts
    return [*cuts, end]

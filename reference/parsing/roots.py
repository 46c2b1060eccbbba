"""Makes the root ``Field`` of a text, from which a reader reaches all other values.

    [root] = yaml_fields("spec: {parallelism: 4}", "job.yaml")

Each source has its own kind of ``Document``, which finds the line of a value: YAML, JSON, a row of a table, a value in
memory, and a text that is *embedded* in a string of another document, as queues.yaml is in its ConfigMap. A parser's
``SyntaxProblem`` becomes a ``ManifestError`` here.

A ``Position`` is a line and a column. A ``Spot`` is the YAML parser's record of one value: its position, its spelling,
and the spots of its children.
"""

from reference.parsing.document import Document, Field, ManifestError
from reference.parsing.json_text import JsonPositions, parse_json
from reference.parsing.position import START, Path, Position, Spot, SyntaxProblem
from reference.parsing.yaml_text import parse_yaml


class _Yaml(Document):
    def __init__(self, file: str, root: Spot, prefix: str) -> None:
        self.file = file
        self.prefix = prefix
        self._root = root

    def position(self, path: Path, of_key: bool = False) -> Position | None:
        return self._root.locate(path, of_key)

    def spot(self, path: Path) -> Spot | None:
        return self._root.find(path)


class _Json(Document):
    def __init__(self, file: str, text: str, origin: Position = START) -> None:
        self.file = file
        self._positions = JsonPositions(text)
        self._origin = origin

    def position(self, path: Path, of_key: bool = False) -> Position | None:
        found = self._positions.find(path, of_key)
        return found.after(self._origin) if found else None


class _Rows(Document):
    """One row of a table; its paths are column names."""

    def __init__(self, file: str, line: int) -> None:
        self.file, self._line = file, line

    def position(self, path: Path, of_key: bool = False) -> Position | None:
        return Position(self._line, 1)


class _Value(Document):
    """A value that was not read from a file, and so has no positions."""

    file = ""

    def position(self, path: Path, of_key: bool = False) -> Position | None:
        return None


class _Embedded(Document):
    """A text inside a string of another document, such as queues.yaml inside its ConfigMap."""

    host: Field

    def __init__(self, host: Field, inner: Document) -> None:
        self.file = host.document.file
        self.host = host
        self._inner = inner
        self.prefix = host.where

    def position(self, path: Path, of_key: bool = False) -> Position | None:
        return embedded_position(self.host, self._inner.nearest(path, of_key))

    def spot(self, path: Path) -> Spot | None:
        return self._inner.spot(path)


def yaml_fields(text: str, file: str) -> list[Field]:
    """Parse the documents of a YAML text. Raise ManifestError."""
    try:
        documents = parse_yaml(text)
    except SyntaxProblem as problem:
        raise syntax_error(problem, file) from None
    several = len(documents) > 1
    return [
        Field(_Yaml(file, spot, f"document {number}: " if several else ""), (), value)
        for number, (value, spot) in enumerate(documents, 1)
    ]


def json_field(text: str, file: str, origin: Position = START) -> Field:
    """Return the value of a JSON text that starts at ``origin`` in its file. Raise ManifestError."""
    try:
        return Field(_Json(file, text, origin), (), parse_json(text))
    except SyntaxProblem as problem:
        located = _located(problem, text)
        located.at = located.at.after(origin) if located.at else None
        raise syntax_error(located, file) from None


def value_field(value: object) -> Field:
    """Wrap a parsed value. Errors name only the path, so the caller adds the file and line."""
    return Field(_Value(), (), value)


def row_field(file: str, line: int, row: dict[str, str]) -> Field:
    """Wrap a table row from ``line`` of a file."""
    return Field(_Rows(file, line), (), row)


def embedded_json(host: Field) -> Field:
    """Parse the JSON inside the string ``host``. Raise ManifestError."""
    text = host.string()
    try:
        return Field(_Embedded(host, _Json("", text)), (), parse_json(text))
    except SyntaxProblem as problem:
        raise _embedded_error(host, problem) from None


def embedded_yaml(host: Field, text: str | None = None) -> list[Field]:
    """Parse the YAML inside the string ``host``, or ``text`` if the caller has decoded it."""
    inner = host.string() if text is None else text
    try:
        documents = parse_yaml(inner)
    except SyntaxProblem as problem:
        raise _embedded_error(host, problem) from None
    return [Field(_Embedded(host, _Yaml("", spot, "")), (), value) for value, spot in documents]


def embedded_position(host: Field, inner: Position | None) -> Position | None:
    """Map the position ``inner`` inside the string ``host`` to the file.

    Only the lines of a literal block (``|``) match those of the file, and only its spot has an ``indent``. For any
    other string, the result is where the string starts.
    """
    outer = host.document.nearest(host.path)
    spot = host.document.spot(host.path)
    if outer is None or inner is None or spot is None or spot.indent is None:
        return outer
    return Position(outer.line + inner.line, inner.column + spot.indent)


def _embedded_error(host: Field, problem: SyntaxProblem) -> ManifestError:
    at = embedded_position(host, problem.at)
    inside = f" at line {problem.at.line}, column {problem.at.column} of this text" if problem.at else ""
    line, column = (at.line, at.column) if at else (None, None)
    return ManifestError(problem.found + inside, problem.expected, host.document.file, line, column, host.where)


def syntax_error(problem: SyntaxProblem, file: str) -> ManifestError:
    """Return the error to raise for a syntax problem in ``file``."""
    line, column = (problem.at.line, problem.at.column) if problem.at else (None, None)
    return ManifestError(problem.found, problem.expected, file, line, column)


def _located(problem: SyntaxProblem, text: str) -> SyntaxProblem:
    """Return a problem of the JSON ``text``, with a position if it lacks one and one can be found.

    The YAML parser reads JSON too, so a text that is not too large is parsed again with it. Its result is used only if
    it is about the same repeated key or the same fault.
    """
    if problem.at is None and len(text) < 2**24:
        try:
            parse_yaml(text)
        except SyntaxProblem as same:
            if (same.key or same.found) == (problem.key or problem.found):
                return same
    return problem

"""A value in a user's file, with its path, so that an error can name the file, line and field.

Readers ask a ``Field`` for a key or a type, and get it or a ``ManifestError``:

    job.need("spec", "a spec").need("parallelism", "a number").integer(0, 100)
    job.yaml:7:16: spec.parallelism: found 'two', expected a whole number from 0 to 100

A field has only its path. Its ``Document`` finds the line when a message needs one, because a dump has millions of
values and few messages. ``null`` counts as absent, as it does in Kubernetes.

A *path* is the keys and list indexes that lead to a value. A ``Position`` is a line and a column. A ``Spot`` is the
YAML parser's record of one value: its position, its spelling, and the spots of its children.

The functions at the end make the root ``Field`` of a YAML or JSON text, of a table row, or of a text that is *embedded*
in a string of another document. They turn a parser's ``SyntaxProblem`` into a ``ManifestError``.
"""

from __future__ import annotations

import re
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from decimal import Decimal
from enum import Enum
from typing import Final, TypeVar

from reference.errors import InputError, InputWarning, shorten
from reference.parsing.json_text import JsonPositions, parse_json
from reference.parsing.position import START, Path, Position, Spot, Step, SyntaxProblem, path_text
from reference.parsing.yaml_text import YAML_1_1_BOOLEANS, parse_yaml, plain_value

T = TypeVar("T")
E = TypeVar("E", bound=Enum)

# With these, one call to ``issuperset`` checks the types of all elements of a list or a mapping.
_ONLY_DICT: Final[frozenset[type]] = frozenset({dict})
_ONLY_TEXT: Final[frozenset[type]] = frozenset({str})
_SECRET_KEYS: Final = frozenset({"env", "envVars", "args", "arguments", "command", "stringData"})
"""An error does not quote a value below one of these keys, because it may be a password or a token."""
_VARIABLE: Final = re.compile(
    r"\$[{(]?[A-Za-z_]|<[A-Za-z_%#][^<>]*>|\{[{%A-Za-z_]|[%@]\(?[A-Za-z_]|__[A-Z]"
    r"|^(\?+|\.\.\.|X+|N|TODO|TBD|[A-Z]+ME|(NUM|GPU|REPLICA)[A-Z]*|[A-Z][A-Z0-9]*[_-][A-Z0-9_-]+)([KMGT]i)?$"
)
"""The placeholders of templates and tutorials, such as ``${N}``, ``<GPUS>``, ``{{ .Values.n }}`` and ``CHANGEME``."""
_BLOCK: Final = re.compile(r"\n.|\b(?:env|value)\W?:|[A-Z_]{3}=")
"""Text that seems to hold several settings, any of which may be secret."""


class ManifestError(InputError):
    """An error in an input file, with its line and field."""


class VariableError(ManifestError):
    """A value such as ``${REPLICAS}`` or ``<GPU_COUNT>``, which a tool or a person would replace."""


class Document(ABC):
    """A parsed text that can locate its values."""

    file: str
    prefix: str = ""
    """What messages put before a path: ``document 2: `` in a file of several, or the path of ``host``."""
    host: Field | None = None
    """The string that holds this document, if it is inside another one."""

    @abstractmethod
    def position(self, path: Path, of_key: bool = False) -> Position | None:
        """Return the position of the value at ``path``, or of its key. Return None if the text has no such place."""

    def nearest(self, path: Path, of_key: bool = False) -> Position | None:
        """Return the position of ``path``, or of its nearest ancestor if a reader added the value."""
        found = self.position(path, of_key)
        while found is None and path:
            path = path[:-1]
            found = self.position(path)
        return found

    def spot(self, path: Path) -> Spot | None:
        """Return the position and spelling of the value at ``path``, if they are known."""
        return None

    def spelling(self, path: Path) -> str | None:
        """Return how the number or boolean at ``path`` was written. None stands for the usual spelling."""
        spot = self.spot(path)
        return spot.text if spot else None


class _Yaml(Document):
    def __init__(self, file: str, root: Spot, prefix: str) -> None:
        self.file, self.prefix, self._root = file, prefix, root

    def position(self, path: Path, of_key: bool = False) -> Position | None:
        return self._root.locate(path, of_key)

    def spot(self, path: Path) -> Spot | None:
        return self._root.find(path)


class _Json(Document):
    def __init__(self, file: str, text: str, origin: Position = START) -> None:
        self.file, self._positions, self._origin = file, JsonPositions(text), origin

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
        self.file, self.host, self._inner = host.document.file, host, inner
        self.prefix = host.where

    def position(self, path: Path, of_key: bool = False) -> Position | None:
        return embedded_position(self.host, self._inner.nearest(path, of_key))

    def spot(self, path: Path) -> Spot | None:
        return self._inner.spot(path)


@dataclass(slots=True, unsafe_hash=True)
class Field:
    """A value at ``path`` of ``document``: None, bool, int, Decimal, str, list or dict.

    The hottest methods test ``type(self.value) is dict`` in place, because a call to ``mapping`` is slower.
    """

    document: Document
    path: Path
    value: object

    @property
    def where(self) -> str:
        """The path as text."""
        return _joined(self.document.prefix, path_text(self.path))

    @property
    def location(self) -> str:
        """``file:line``, for use inside a message."""
        at = self.document.nearest(self.path)
        return f"{self.document.file}:{at.line}" if at else self.document.file

    def error(self, expected: str, found: str | None = None, *, of_key: bool = False) -> ManifestError:
        """Return an error about this value. ``found`` defaults to a description of it.

        With ``of_key``, here and below, the position is that of the value's key.
        """
        at = self.document.nearest(self.path, of_key)
        line, column = (at.line, at.column) if at else (None, None)
        if found is None:
            found = "a value (not shown)" if self._may_be_secret() else describe(self.value)
        kind = VariableError if _is_variable(self.value) else ManifestError
        return kind(found, expected, self.document.file, line, column, self.where)

    def _may_be_secret(self) -> bool:
        """Return whether an error must not quote the value. A mapping or a list is never quoted anyway."""
        if self.value is None or isinstance(self.value, (dict, list)):
            return False
        # A wrong indentation or a .env file turns whole blocks of settings into one string. An empty path means that
        # the whole document is that string.
        is_block = isinstance(self.value, str) and (
            _BLOCK.search(self.value) is not None or not (self.path or isinstance(self.document, _Embedded))
        )
        return is_block or not _SECRET_KEYS.isdisjoint(self.path)

    def invalid(self, message: str, *, of_key: bool = False) -> ManifestError:
        """Return an error about this value that says ``message`` instead of "found X, expected Y"."""
        return self.error("", message, of_key=of_key)

    def warning(self, text: str, *, of_key: bool = False) -> InputWarning:
        """Return a warning about this value."""
        at = self.document.nearest(self.path, of_key)
        return InputWarning(text, self.document.file, at.line if at else None, self.where)

    def child(self, step: Step, value: object) -> Field:
        """Return the field for a member or an element."""
        return Field(self.document, (*self.path, step), value)

    def get(self, key: str) -> Field | None:
        """Return the member ``key``, or None if it is absent or null."""
        value = (self.value if type(self.value) is dict else self.mapping()).get(key)
        return None if value is None else Field(self.document, self.path + (key,), value)  # noqa: RUF005 - faster

    def peek(self, *path: str) -> object:
        """Return the plain value at ``path``, or None if a step is absent. This creates no fields."""
        value = self.value
        for key in path:
            if type(value) is not dict:
                inner = self.get(path[0])  # leads to the error about the step that is not a mapping
                return inner.peek(*path[1:]) if inner else None
            value = value.get(key)
            if value is None:
                break
        return value

    def need(self, key: str, expected: str) -> Field:
        """Return the required member ``key``."""
        value = (self.value if type(self.value) is dict else self.mapping()).get(key)
        if value is None:
            error = self.child(key, None).error(expected, "nothing")
            error.message = f"required field is missing (expected {expected})"
            raise error
        return Field(self.document, self.path + (key,), value)  # noqa: RUF005 - faster

    def optional(self, key: str, read: Callable[[Field], T], default: T) -> T:
        """Apply ``read`` to the member ``key``, or return ``default`` if it is absent or null."""
        value = (self.value if type(self.value) is dict else self.mapping()).get(key)
        return default if value is None else read(Field(self.document, (*self.path, key), value))

    def choice(self, kind: type[E]) -> E:
        """Return the member of an enumeration with this value."""
        try:
            return kind(self.value)
        except ValueError:
            raise self.error("one of " + ", ".join(str(member.value) for member in kind)) from None

    def mapping(self, expected: str = "a mapping") -> dict[str, object]:
        """Return the value as a mapping."""
        if not isinstance(self.value, dict):
            raise self.error(expected)
        return self.value

    def members(self, expected: str = "a mapping") -> Iterator[tuple[str, Field]]:
        """Yield the members that are not null, in file order."""
        for key, value in self.mapping(expected).items():
            if value is not None:
                yield key, self.child(key, value)

    def elements(self, expected: str = "a list") -> list[Field]:
        """Return the elements of a list."""
        if not isinstance(self.value, list):
            raise self.error(expected)
        return [Field(self.document, (*self.path, i), value) for i, value in enumerate(self.value)]

    def list_of(self, key: str) -> list[Field]:
        """Return the elements of the list ``key``, which may be absent."""
        value = (self.value if type(self.value) is dict else self.mapping()).get(key)
        return [] if value is None else self.child(key, value).elements()

    def mappings_of(self, key: str) -> list[dict[str, object]]:
        """Return the mappings in the list ``key`` as plain values. This is faster than ``list_of``."""
        value = (self.value if type(self.value) is dict else self.mapping()).get(key)
        if type(value) is list and _ONLY_DICT.issuperset(map(type, value)):
            return value
        return [] if value is None else [element.mapping() for element in self.list_of(key)]

    def string(self, expected: str = "text") -> str:
        """Return the value as text."""
        if not isinstance(self.value, str):
            raise self.error(expected)
        return self.value

    def name(self, expected: str = "a name") -> str:
        """Return the value as non-empty text."""
        if isinstance(self.value, str) and self.value:
            return self.value
        self.string(expected)
        raise self.invalid(f"the value is empty (expected {expected})")

    def string_map(self) -> dict[str, str]:
        """Return the value as a mapping of strings. Null becomes the empty string."""
        stated = self.value if type(self.value) is dict else self.mapping()
        if _ONLY_TEXT.issuperset(map(type, stated.values())):
            return stated.copy()  # type: ignore[return-value]
        return {key: "" if value is None else self.child(key, value).string() for key, value in stated.items()}

    def boolean(self) -> bool:
        """Return the value as a boolean."""
        # kubectl reads an unquoted yes, no, on or off as a boolean, but our parser leaves it as text.
        if isinstance(self.value, str) and self.value in YAML_1_1_BOOLEANS:
            spot = self.document.spot(self.path)
            if spot is not None and spot.text == self.value:  # unquoted
                return YAML_1_1_BOOLEANS[self.value]
        if not isinstance(self.value, bool):
            raise self.error("true or false")
        return self.value

    def integer(self, least: int, most: int, expected: str | None = None) -> int:
        """Return the value as an integer from ``least`` to ``most``."""
        if type(self.value) is not int or not least <= self.value <= most:
            raise self.error(expected or f"a whole number from {least} to {most}")
        return self.value

    def scalar(self, expected: str = "a value") -> str:
        """Return a scalar of any type as it was written, such as ``1.50`` or ``true``."""
        if self.value is None or isinstance(self.value, (dict, list)):
            raise self.error(expected)
        if isinstance(self.value, str):
            return self.value
        spelling = self.document.spelling(self.path)
        # A reader may have put another value at this path. The spelling in the file then does not apply.
        if spelling is not None and repr(plain_value(spelling)) == repr(self.value):
            return spelling
        return str(self.value).lower() if isinstance(self.value, bool) else str(self.value)


def _is_variable(value: object) -> bool:
    """Return whether the value looks like a placeholder that nobody has filled in."""
    if isinstance(value, dict):  # YAML reads {count} as a mapping
        return list(value.values()) == [None]
    return isinstance(value, str) and len(value) < 200 and _VARIABLE.search(value) is not None


def only_keys(field: Field, *known: str) -> None:
    """Raise ManifestError if the mapping has a key that is not ``known``."""
    for key in field.mapping():
        if key not in known:
            error = field.child(key, None).error(f"one of {', '.join(known)}", f"the unknown key {key!r}", of_key=True)
            error.message = f"unknown key {key!r}; use {error.expected}"
            raise error


def _joined(prefix: str, path: str) -> str:
    """Join a document's prefix and a path: ``data["queues.yaml"].partitions``, ``document 2: spec``."""
    if not path or not prefix:
        return path or prefix.removesuffix(": ")
    return prefix + path if path.startswith("[") or prefix.endswith(": ") else f"{prefix}.{path}"


_LONGEST_TEXT: Final = 60


def describe(value: object) -> str:
    """Describe a value briefly, for messages."""
    match value:
        case None:
            return "nothing"
        case bool():
            return str(value).lower()
        case int() | Decimal():
            return shorten(str(value), _LONGEST_TEXT)
        case str():
            return repr(shorten(value, _LONGEST_TEXT))
        case list():
            return "a list" if value else "an empty list"
        case dict():
            return "a mapping" if value else "an empty mapping"
        case _:
            return repr(value)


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

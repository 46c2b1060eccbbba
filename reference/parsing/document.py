"""A value in a user's file, with its path, so that an error can name the file, line and field.

Readers ask a ``Field`` for a key or a type, and get it or a ``ManifestError``:

    job.need("spec", "a spec").need("parallelism", "a number").integer(0, 100)
    job.yaml:7:16: spec.parallelism: found 'two', expected a whole number from 0 to 100

An argument ``expected`` is always the end of such a message. ``null`` counts as absent, as it does in Kubernetes.

A field has only its *path*, the keys and list indexes that lead to it. Its ``Document`` finds the line when a message
needs one, because a dump has millions of values and few messages. ``roots`` makes the first field of a text.

A ``Position`` is a line and a column. A ``Spot`` is the YAML parser's record of a value's position and spelling.
"""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from enum import Enum
from typing import Final

from reference.errors import InputError, InputPlace
from reference.parsing.position import Path, Position, Spot, Step, path_text
from reference.parsing.shown_values import describe, is_variable, may_be_secret
from reference.parsing.yaml_text import YAML_1_1_BOOLEANS, plain_value

# With these, one call to ``issuperset`` checks the types of all elements of a list or a mapping.
_ONLY_DICT: Final[frozenset[type]] = frozenset({dict})
_ONLY_TEXT: Final[frozenset[type]] = frozenset({str})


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
            is_whole_file = not self.path and self.document.host is None
            is_secret = may_be_secret(self.value, self.path, is_whole_file=is_whole_file)
            found = "a value (not shown)" if is_secret else describe(self.value)
        kind = VariableError if is_variable(self.value) else ManifestError
        return kind(found, expected, self.document.file, line, column, self.where)

    def invalid(self, message: str, *, of_key: bool = False) -> ManifestError:
        """Return an error about this value that says ``message`` instead of "found X, expected Y"."""
        return self.error("", message, of_key=of_key)

    def place(self, *, of_key: bool = False) -> InputPlace:
        """Return where this value is, or its key. Finding the line is slow in a large file."""
        at = self.document.nearest(self.path, of_key)
        return InputPlace(self.document.file, at.line if at else None, self.where)

    # From a mapping or a list to what it holds.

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
                # Walk the path again with fields, so that the error points to the step that is not a mapping.
                inner = self.get(path[0])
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

    def optional[T](self, key: str, read: Callable[[Field], T], default: T) -> T:
        """Apply ``read`` to the member ``key``, or return ``default`` if it is absent or null."""
        value = (self.value if type(self.value) is dict else self.mapping()).get(key)
        return default if value is None else read(Field(self.document, (*self.path, key), value))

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

    # The value as one type. Each method raises ManifestError for a value of another.

    def choice[E: Enum](self, kind: type[E]) -> E:
        """Return the member of an enumeration with this value."""
        try:
            return kind(self.value)
        except ValueError:
            raise self.error("one of " + ", ".join(str(member.value) for member in kind)) from None

    def string(self, expected: str = "text") -> str:
        """Return the value as text."""
        if not isinstance(self.value, str):
            raise self.error(expected)
        return self.value

    def name(self, expected: str = "a name") -> str:
        """Return the value as non-empty text."""
        if isinstance(self.value, str) and self.value:
            return self.value
        self.string(expected)  # raises if it is no text at all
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
            is_unquoted = spot is not None and spot.text == self.value
            if is_unquoted:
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
        # ``repr`` tells apart values that compare equal, such as 1 and true.
        if spelling is not None and repr(plain_value(spelling)) == repr(self.value):
            return spelling
        return str(self.value).lower() if isinstance(self.value, bool) else str(self.value)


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

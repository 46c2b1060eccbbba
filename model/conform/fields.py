"""Typed access to the JSON objects in a log, with positions in errors."""

from typing import Any, Final

from model.results.errors import FileError

_MISSING: Final = "required field is missing"
_KINDS: Final = {int: "an integer", str: "a string", bool: "true or false", list: "a list", dict: "an object"}


class Fields:
    """The object at ``where`` in ``file``. Raises FileError if ``value`` is not an object."""

    def __init__(self, value: object, file: str, where: str) -> None:
        if not isinstance(value, dict):
            raise FileError(f"{file}: {where}: must be an object, not {_short(value)}")
        self.members: Final[dict[str, Any]] = value
        self.file, self.where = file, where

    def error(self, key: str, expected: str) -> FileError:
        """The error to raise about a member."""
        problem = f"expected {expected}, not {_short(self.members.get(key))}"
        return FileError(f"{self.file}: {self.where}: {key}: {problem if key in self.members else _MISSING}")

    def get[T](self, key: str, kind: type[T]) -> T:
        """A member of that kind. One that is absent or null is zero or empty, as Go and protobuf write it."""
        value = self.members.get(key)
        if value is None:
            return kind()
        if type(value) is not kind:
            raise self.error(key, _KINDS[kind])
        return value

    def name(self, key: str) -> str:
        """A required string."""
        if not (text := self.get(key, str)):
            raise self.error(key, "a name")
        return text

    def objects(self, key: str) -> list[Fields]:
        """The objects in a list."""
        return [Fields(each, self.file, f"{self.where}.{key}[{n}]") for n, each in enumerate(self.get(key, list))]


def _short(value: object) -> str:
    text = repr(value)
    return text if len(text) <= 100 else f"{text[:100]}..."

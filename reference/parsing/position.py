"""Lines, columns and paths for error messages."""

import json
import re
from dataclasses import dataclass
from typing import Final

Step = str | int
Path = tuple[Step, ...]
_CONTINUATION: Final = bytes(range(0x80, 0xC0))  # the bytes of a UTF-8 character after its first


@dataclass(frozen=True, slots=True)
class Position:
    """A line and a column, both counted from 1."""

    line: int
    column: int

    def after(self, origin: Position) -> Position:
        """Return this position in the whole file, given where its text starts."""
        return Position(self.line + origin.line - 1, self.column + (origin.column - 1 if self.line == 1 else 0))


START: Final = Position(1, 1)


class Lines:
    """Turns offsets into positions. Each block of the data is counted once, and only when needed."""

    _BLOCK: Final = 2**14

    def __init__(self, data: bytes) -> None:
        self.data = data
        self._blocks = [START]

    def position(self, offset: int) -> Position:
        """Return the position of a byte offset."""
        block, size = offset // self._BLOCK, self._BLOCK
        for known in range(len(self._blocks), block + 1):
            self._blocks.append(self._extent((known - 1) * size, known * size).after(self._blocks[-1]))
        return self._extent(block * size, offset).after(self._blocks[block])

    def _extent(self, start: int, end: int) -> Position:
        last_line = self.data[max(self.data.rfind(b"\n", start, end) + 1, start) : end]
        return Position(self.data.count(b"\n", start, end) + 1, len(last_line.translate(None, _CONTINUATION)) + 1)


@dataclass(slots=True)
class Spot:
    """The position of a value and of its keys and children.

    ``text`` is the spelling of a scalar that is not a string, such as ``0.50``. ``indent`` is the indentation of a
    literal block scalar (``|``), whose lines map directly to those of the file.
    """

    line: int
    column: int
    keys: dict[str, Spot]
    children: dict[Step, Spot]
    text: str | None = None
    indent: int | None = None

    @property
    def position(self) -> Position:
        """Line and column."""
        return Position(self.line, self.column)

    def find(self, path: Path) -> Spot | None:
        """Return the descendant at ``path``."""
        spot: Spot | None = self
        for step in path:
            spot = spot.children.get(step) if spot else None
        return spot

    def locate(self, path: Path, of_key: bool) -> Position | None:
        """Return the position of the value at ``path``, or of its key."""
        if of_key and path:
            parent = self.find(path[:-1])
            spot = parent.keys.get(str(path[-1])) if parent else None
        else:
            spot = self.find(path)
        return spot.position if spot else None


# shared by all scalars, of which there are millions; a container has dicts of its own
NO_KEYS: Final[dict[str, Spot]] = {}
NO_CHILDREN: Final[dict[Step, Spot]] = {}


class SyntaxProblem(Exception):
    """Invalid YAML or JSON. ``found`` and ``expected`` are as in ``InputError``, and ``key`` is a repeated key."""

    def __init__(
        self, found: str, expected: str, at: Position | None, offset: int | None = None, key: str | None = None
    ) -> None:
        super().__init__(found, expected, at)
        self.found, self.expected, self.at, self.offset, self.key = found, expected, at, offset, key


def position_of(text: str, offset: int) -> Position:
    """Return the position of a character offset."""
    return Position(text.count("\n", 0, offset) + 1, offset - text.rfind("\n", 0, offset))


def path_text(path: Path) -> str:
    """Format a path: ``items[3].metadata.annotations["yunikorn.apache.org/task-groups"][0]``."""
    text = ""
    for step in path:
        if isinstance(step, int):
            text += f"[{step}]"
        elif step and step.replace("_", "a").replace("-", "a").isalnum() and step.isascii():
            text += f".{step}" if text else step
        else:
            escaped = step.replace("\\", "\\\\").replace('"', '\\"')
            text += f'["{escaped}"]'
    return text


_STEP: Final = re.compile(r'\.?(?P<name>[^.\[\]"]+)|\[(?P<index>\d+)\]|\[(?P<text>"(?:[^"\\]|\\.)*")\]')


def steps_of(text: str) -> Path:
    """Parse the result of ``path_text``. Stop at the first step that does not parse."""
    steps: list[Step] = []
    at = 0
    while (found := _STEP.match(text, at)) is not None:
        name, index, quoted = found.group("name", "index", "text")
        steps.append(int(index) if index is not None else name if quoted is None else str(json.loads(quoted)))
        at = found.end()
    return tuple(steps)

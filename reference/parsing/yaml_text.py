"""The strict YAML parser, which records the position of every key and value.

It uses libyaml's event stream instead of a loader, so that nothing recurses, tags construct no objects, repeated keys
are detected and alias expansion is bounded. Plain scalars are typed as in the core schema of YAML 1.2, with exact
numbers. Merge keys (``<<``) work as in kubectl.
"""

from __future__ import annotations

import math
import re
from collections.abc import Callable
from dataclasses import dataclass, field
from decimal import Decimal
from functools import lru_cache
from typing import Any, Final

import yaml

from reference.parsing.memory import collector_paused
from reference.parsing.position import NO_CHILDREN, NO_KEYS, Position, Spot, SyntaxProblem, position_of
from reference.parsing.pruning import CONTAINER_RUNTIME_FIELDS

MAX_DEPTH: Final = 200
MAX_GROWTH: Final = 10  # values after expanding aliases, per value written ...
FREE_VALUES: Final = 100_000  # ... beyond this many

_LOADER: Final[Any] = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
_INT: Final = re.compile(r"[-+]?(0|[1-9][0-9]{0,99})")
_FLOAT: Final = re.compile(r"[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]{1,9})?")
_WORDS: Final[dict[str, bool | None]] = {
    **dict.fromkeys(("", "~", "null", "Null", "NULL"), None),
    **dict.fromkeys(("true", "True", "TRUE"), True),
    **dict.fromkeys(("false", "False", "FALSE"), False),
}
YAML_1_1_BOOLEANS: Final = {
    spell(word): word in ("y", "yes", "on")
    for word in ("y", "yes", "on", "n", "no", "off")
    for spell in (str.lower, str.title, str.upper)
}
"""kubectl reads these as booleans. Here they are text, unless a reader asks for a boolean."""
_BAD_TAG: Final = "the tag is not supported; quote a value that starts with !"
_LAST_WINS: Final = frozenset({"image", *CONTAINER_RUNTIME_FIELDS})
"""Keys that may be repeated, as kubectl allows. Elsewhere a repeated key could hide an object or a request."""
_MERGE: Final = "<<"
_TAG: Final = "tag:yaml.org,2002:"


@dataclass(slots=True)
class _Built:
    """A complete value. ``size`` counts the values in it, with aliases expanded."""

    value: object
    spot: Spot
    size: int = 1


@dataclass(slots=True)
class _Open:
    """A mapping or sequence under construction."""

    built: _Built
    anchor: str | None
    key: str | None = None
    key_spot: Spot | None = None
    merges: list[_Built] = field(default_factory=list)


class AliasError(Exception):
    """The text has an alias, and the caller allowed none."""


@collector_paused()
def parse_yaml(text: str, *, first_line: int = 1, aliases: bool = True) -> list[tuple[object, Spot]]:
    """Return the non-empty documents of ``text``. Raise SyntaxProblem.

    Values are dict with str keys, list, None, bool, int, Decimal or str. Messages never quote a value, a tag or an
    alias: an unquoted password can look like either.
    """
    builder = _Builder(text, first_line, aliases)
    handlers = builder.handlers()
    try:
        for event in yaml.parse(text, Loader=_LOADER):
            if (handler := handlers.get(type(event))) is not None:
                handler(event)
    except yaml.MarkedYAMLError as error:
        mark = error.problem_mark or error.context_mark
        problem = " ".join(part for part in (error.problem, error.context) if part)
        at = Position(mark.line + first_line, mark.column + 1) if mark else None
        problem = (_pasting_fault(text, mark.index) if mark else "") or problem
        raise SyntaxProblem(f"invalid YAML: {problem}", "", at) from None
    except yaml.reader.ReaderError as error:
        at = position_of(text, error.position).after(Position(first_line, 1))
        raise SyntaxProblem(f"invalid YAML: {error.reason}", "", at) from None
    return builder.documents


def _pasting_fault(text: str, index: int) -> str:
    """Name the cause of a syntax error at ``index``, if it is one that copied text often has."""
    if text.startswith("\t", index):
        return "indent with spaces, not tabs"
    if text.startswith("```", index):
        return "remove the Markdown fence (```)"
    lines = text[max(index - 400, 0) : index].split("\n")[-2:]
    if "\xa0" in "".join([*lines, text[index : index + 200].partition("\n")[0]]):
        return "this line or the one before it has a no-break space; replace it with a plain space"
    return ""


class _Builder:
    """Builds values from parser events."""

    def __init__(self, text: str, first_line: int, aliases: bool) -> None:
        self._lines = text.splitlines() if "|" in text else []
        self._first_line, self._aliases = first_line, aliases
        self.documents: list[tuple[object, Spot]] = []
        self._stack: list[_Open] = []
        self._anchors: dict[str, _Built | None] = {}
        self._written = 0
        self._expanded = 0

    def handlers(self) -> dict[type, Callable[[Any], None]]:
        """As an attribute, these would make a cycle, and the collector is paused while a dump is read."""
        return {
            yaml.ScalarEvent: self._scalar,
            yaml.MappingStartEvent: self._open_mapping,
            yaml.SequenceStartEvent: self._open_sequence,
            yaml.MappingEndEvent: self._close,
            yaml.SequenceEndEvent: self._close,
            yaml.AliasEvent: self._alias,
            yaml.DocumentStartEvent: self._start,
        }

    def _start(self, _: Any) -> None:
        self._anchors = {}

    def _close(self, _: Any) -> None:
        frame = self._stack.pop()
        for merged in frame.merges:
            _merge(frame.built, merged)
        self._finish(frame.built, frame.anchor)

    def _open_mapping(self, event: Any) -> None:
        self._open({}, "map", event)

    def _open_sequence(self, event: Any) -> None:
        self._open([], "seq", event)

    def _open(self, value: object, kind: str, event: Any) -> None:
        self._written += 1
        self._expanded += 1
        mark = event.start_mark
        spot = Spot(mark.line + self._first_line, mark.column + 1, {}, {})
        if event.tag not in (None, "!", _TAG + kind):
            raise SyntaxProblem(_BAD_TAG, "", spot.position)
        if len(self._stack) >= MAX_DEPTH:
            raise SyntaxProblem(f"values are nested more than {MAX_DEPTH} levels deep", "", spot.position)
        if event.anchor:
            self._anchors[event.anchor] = None  # an alias to it from inside would be endless
        frame = _Open(_Built(value, spot), event.anchor)
        if self._wants_key():
            raise SyntaxProblem("a mapping or list cannot be a key", "", spot.position)
        self._stack.append(frame)

    def _scalar(self, event: Any) -> None:
        self._written += 1
        self._expanded += 1
        spot = self._spot(event)
        text: str = event.value
        if event.style == "|":
            spot.indent = self._indent(event)
        tag = event.tag
        if tag in (None, "!"):
            value = plain_value(text) if tag is None and event.implicit[0] else text
        elif tag == _TAG + "str":
            value = text
        else:
            value = plain_value(text)
            names = {type(None): "null", bool: "bool", int: "int", Decimal: "float"}
            if tag != _TAG + names.get(type(value), "str"):
                raise SyntaxProblem(_BAD_TAG, "", spot.position)
        if not isinstance(value, str) or (
            (text == _MERGE or text in YAML_1_1_BOOLEANS) and tag is None and event.implicit[0]
        ):
            spot.text = text  # a quoted "<<" is an ordinary key
        self._finish(_Built(value, spot), event.anchor)

    def _spot(self, event: Any) -> Spot:
        mark = event.start_mark
        return Spot(mark.line + self._first_line, mark.column + 1, NO_KEYS, NO_CHILDREN)

    def _wants_key(self) -> bool:
        """Whether the next value is the key of a mapping."""
        return bool(self._stack) and isinstance(self._stack[-1].built.value, dict) and self._stack[-1].key is None

    def _indent(self, event: Any) -> int:
        """Return the indentation of a literal block scalar, or 0 if it is unknown."""
        first = event.start_mark.line + 1
        for number, content in enumerate(event.value.splitlines(), first):
            if content.strip() and number < len(self._lines):
                return max(self._lines[number].find(content), 0)
        return 0

    def _alias(self, event: Any) -> None:
        if not self._aliases:
            raise AliasError
        at = self._spot(event).position
        if event.anchor not in self._anchors:
            raise SyntaxProblem("the alias has no anchor; quote a value that starts with *", "", at)
        built = self._anchors[event.anchor]
        if built is None:
            raise SyntaxProblem("the alias is inside its own anchor", "", at)
        if isinstance(built.value, (dict, list)) and self._wants_key():
            raise SyntaxProblem("a mapping or list cannot be a key", "", at)
        self._written += 1
        self._expanded += built.size
        if self._expanded > FREE_VALUES + MAX_GROWTH * self._written:
            raise SyntaxProblem("the aliases expand to too much data", "", at)
        self._finish(built, None)

    def _finish(self, built: _Built, anchor: str | None) -> None:
        if anchor:
            self._anchors[anchor] = built
        if not self._stack:
            if built.value is not None:
                self.documents.append((built.value, built.spot))
            return
        frame = self._stack[-1]
        parent, container = frame.built, frame.built.value
        if isinstance(container, list):
            parent.spot.children[len(container)] = built.spot
            container.append(built.value)
        elif isinstance(container, dict):
            if frame.key is None:
                frame.key = built.value if isinstance(built.value, str) else built.spot.text or ""
                frame.key_spot = built.spot
                return
            key, key_spot, frame.key, frame.key_spot = frame.key, frame.key_spot, None, None
            assert key_spot is not None
            if key_spot.text == _MERGE:
                frame.merges += _merge_sources(built)
            elif key in container and not _may_repeat(key, container[key], built.value):
                first = parent.spot.keys[key].line
                raise SyntaxProblem(
                    f"the key {key!r} appears twice (first in line {first})", "", key_spot.position, key=key
                )
            else:
                container[key] = built.value
                parent.spot.children[key] = built.spot
                parent.spot.keys[key] = key_spot
        parent.size += built.size


def _may_repeat(key: str, first: object, second: object) -> bool:
    """kubectl takes the last value. Spark settings, Helm's labels and redacted managedFields are often repeated."""
    return (
        key in _LAST_WINS
        or key.startswith(("spark.", "f:"))
        or (isinstance(first, str | list | dict) and first == second)
    )


def _merge_sources(built: _Built) -> list[_Built]:
    values = built.value if isinstance(built.value, list) else [built.value]
    spots = list(built.spot.children.values()) if isinstance(built.value, list) else [built.spot]
    for value in values:
        if not isinstance(value, dict):
            raise SyntaxProblem("the merge key << needs a mapping or a list of mappings", "", built.spot.position)
    return [_Built(value, spot) for value, spot in zip(values, spots, strict=True)]


def _merge(target: _Built, source: _Built) -> None:
    assert isinstance(target.value, dict)
    assert isinstance(source.value, dict)
    for key, value in source.value.items():
        if key not in target.value:
            target.value[key] = value
            target.spot.children[key] = source.spot.children[key]
            target.spot.keys[key] = source.spot.keys[key]


@lru_cache(maxsize=4096)  # most scalars of a dump are the same few keys
def plain_value(text: str) -> object:
    """Return the value of an unquoted scalar."""
    if text in _WORDS:
        return _WORDS[text]
    if _INT.fullmatch(text):
        return int(text)
    # plain digits with a leading zero are octal to some readers and decimal to others: leave them as text
    if _FLOAT.fullmatch(text) and not re.fullmatch(r"[-+]?0[0-9]+", text):
        # kubectl does not quote text that overflows a float, such as the commit hash 1234e567
        return Decimal(text) if math.isfinite(float(text)) else text  # float: only its range counts
    return text

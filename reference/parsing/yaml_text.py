"""The strict YAML parser, which records the position of every key and value.

It builds values from libyaml's events instead of using a loader, so that tags construct no objects, repeated keys are
detected, and both nesting and the expansion of aliases are bounded. Plain scalars are typed as in the core schema of
YAML 1.2, with exact numbers. Merge keys (``<<``) work as in kubectl.

A dump has millions of scalars, and positions are needed only for a message. So a scalar's event stands for its position
until one is asked for, and a mapping is made in one call from the flat list ``[key, value, key, value]``.
"""

import math
import re
from decimal import Decimal
from functools import lru_cache
from typing import Any, Final, NamedTuple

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
_BAD_KEY: Final = "a mapping or list cannot be a key"
_LAST_WINS: Final = frozenset({"image", *CONTAINER_RUNTIME_FIELDS})
"""Keys that may be repeated, as kubectl allows. Elsewhere a repeated key could hide an object or a request."""
_MERGE: Final = "<<"
_TAG: Final = "tag:yaml.org,2002:"


type _Place = Any
"""The event of a scalar, or the ``Spot`` of a mapping or sequence."""


class _Anchored(NamedTuple):
    """``size`` counts the events of the value, with its aliases expanded."""

    value: object
    place: _Place
    size: int


class AliasError(Exception):
    """The text has an alias, and the caller allowed none."""


@collector_paused()
def parse_yaml(
    text: str, *, first_line: int = 1, aliases: bool = True, spots: bool = True
) -> list[tuple[object, Spot]]:
    """Return the non-empty documents of ``text``. Without ``spots``, only roots have a position. Raise SyntaxProblem.

    Values are dict with str keys, list, None, bool, int, Decimal or str. Messages never quote a value, a tag or an
    alias: an unquoted password can look like either.
    """
    try:
        return _Builder(text, first_line, allows_aliases=aliases, keeps_spots=spots).documents()
    except yaml.MarkedYAMLError as error:
        mark = error.problem_mark or error.context_mark
        problem = " ".join(part for part in (error.problem, error.context) if part)
        at = Position(mark.line + first_line, mark.column + 1) if mark else None
        problem = (_pasting_fault(text, mark.index) if mark else "") or problem
        raise SyntaxProblem(f"invalid YAML: {problem}", "", at) from None
    except yaml.reader.ReaderError as error:
        at = position_of(text, error.position).after(Position(first_line, 1))
        raise SyntaxProblem(f"invalid YAML: {error.reason}", "", at) from None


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
    """Builds values from the parser's events, by recursive descent."""

    def __init__(self, text: str, first_line: int, *, allows_aliases: bool, keeps_spots: bool) -> None:
        self._events = enumerate(iter(_LOADER(text).get_event, None))
        self._lines = text.splitlines() if keeps_spots and "|" in text else []
        self._first_line = first_line
        self._allows_aliases = allows_aliases
        self._keeps_spots = keeps_spots
        self._anchors: dict[str, _Anchored | None] = {}
        """An anchor is None while its value is still being read."""
        self._copied = 0
        """The number of events that aliases stand for."""

    def documents(self) -> list[tuple[object, Spot]]:
        values, places, _ = self._content(depth=0, is_mapping=False)
        return [(value, self._spot(place)) for value, place in zip(values, places, strict=True) if value is not None]

    def _content(self, depth: int, *, is_mapping: bool) -> tuple[list[Any], list[_Place], int]:
        """Read up to the end of the collection or the text. Return its values, their places and the end's number."""
        values: list[Any] = []
        places: list[_Place] = []
        number = 0
        for number, event in self._events:
            kind = type(event)
            if kind is yaml.ScalarEvent:
                value: object = event.value
                place = event
                if event.tag:
                    value = self._tagged(event)
                elif event.implicit[0]:
                    value = plain_value(event.value)
                if event.anchor:
                    self._anchors[event.anchor] = _Anchored(value, place, size=1)
            elif kind is yaml.MappingEndEvent or kind is yaml.SequenceEndEvent:
                break
            elif kind is yaml.MappingStartEvent or kind is yaml.SequenceStartEvent:
                value, place = self._collection(event, number, depth + 1)
            elif kind is yaml.AliasEvent:
                value, place = self._alias(event, number, is_key=is_mapping and len(values) % 2 == 0)
            else:  # a document begins or ends
                self._anchors = {}
                continue
            values.append(value)
            places.append(place)
        return values, places, number

    def _collection(self, start: Any, number: int, depth: int) -> tuple[object, Spot]:
        is_mapping = type(start) is yaml.MappingStartEvent
        spot = Spot(start.start_mark.line + self._first_line, start.start_mark.column + 1, {}, {})
        if start.tag and start.tag not in ("!", _TAG + ("map" if is_mapping else "seq")):
            raise self._problem(_BAD_TAG, spot)
        if depth > MAX_DEPTH:
            raise self._problem(f"values are nested more than {MAX_DEPTH} levels deep", spot)
        if start.anchor:
            self._anchors[start.anchor] = None
        began = number + self._copied
        values, places, end = self._content(depth, is_mapping=is_mapping)
        value = self._mapping(values, places, spot) if is_mapping else values
        if self._keeps_spots and not is_mapping:
            spot.children.update(enumerate(map(self._spot, places)))
        if start.anchor:
            self._anchors[start.anchor] = _Anchored(value, spot, size=end + self._copied - began)
        return value, spot

    def _mapping(self, values: list[Any], places: list[_Place], own: Spot) -> dict[str, Any]:
        """A key is its text, even if that reads as a number."""
        keys = values[::2]
        if not self._keeps_spots and set(map(type, keys)) <= {str}:
            members = dict(zip(keys, values[1::2], strict=True))
            if len(members) == len(keys) and _MERGE not in members:
                return members
        for index, place in enumerate(places[::2]):
            if isinstance(place, Spot):
                raise self._problem(_BAD_KEY, place)
            if not isinstance(keys[index], str):
                keys[index] = place.value
        return self._members(keys, values[1::2], [self._spot(place) for place in places], own)

    def _members(self, keys: list[str], values: list[Any], spots: list[Spot], own: Spot) -> dict[str, Any]:
        """Refuse repeated keys, apply merge keys, and note the positions in ``own``."""
        members: dict[str, Any] = {}
        merged: list[tuple[Any, Spot]] = []
        for key, value, key_spot, spot in zip(keys, values, spots[::2], spots[1::2], strict=True):
            if key_spot.text == _MERGE:
                sources = value if isinstance(value, list) else [value]
                if not all(isinstance(source, dict) for source in sources):
                    raise self._problem("the merge key << needs a mapping or a list of mappings", spot)
                merged += [(source, spot.children.get(index, spot)) for index, source in enumerate(sources)]
            elif key in members and not _may_repeat(key, members[key], value):
                text = f"the key {key!r} appears twice (first in line {own.keys[key].line})"
                raise SyntaxProblem(text, "", key_spot.position, key=key)
            else:
                members[key] = value
                own.children[key] = spot
                own.keys[key] = key_spot
        for source, spot in merged:
            for key, value in source.items():
                if key not in members:
                    members[key] = value
                    own.children[key] = spot.children.get(key, spot)
                    own.keys[key] = spot.keys.get(key, spot)
        return members

    def _tagged(self, event: Any) -> object:
        """A tag may make a scalar a string, or else confirm its type."""
        if event.tag in ("!", _TAG + "str"):
            return event.value
        value = plain_value(event.value)
        names = {type(None): "null", bool: "bool", int: "int", Decimal: "float"}
        if event.tag != _TAG + names.get(type(value), "str"):
            raise self._problem(_BAD_TAG, event)
        return value

    def _alias(self, event: Any, number: int, *, is_key: bool) -> tuple[object, _Place]:
        if not self._allows_aliases:
            raise AliasError
        if event.anchor not in self._anchors:
            raise self._problem("the alias has no anchor; quote a value that starts with *", event)
        anchored = self._anchors[event.anchor]
        if anchored is None:
            raise self._problem("the alias is inside its own anchor", event)
        if is_key and isinstance(anchored.place, Spot):
            raise self._problem(_BAD_KEY, event)
        self._copied += anchored.size
        if number + self._copied > FREE_VALUES + MAX_GROWTH * number:
            raise self._problem("the aliases expand to too much data", event)
        return anchored.value, anchored.place

    def _problem(self, text: str, place: _Place) -> SyntaxProblem:
        if isinstance(place, Spot):
            return SyntaxProblem(text, "", place.position)
        return SyntaxProblem(text, "", Position(place.start_mark.line + self._first_line, place.start_mark.column + 1))

    def _spot(self, place: _Place) -> Spot:
        if isinstance(place, Spot):
            return place
        spot = Spot(place.start_mark.line + self._first_line, place.start_mark.column + 1, NO_KEYS, NO_CHILDREN)
        text = place.value
        if place.style == "|":
            spot.indent = self._indent(place)
        if place.tag:
            is_spelt = not isinstance(self._tagged(place), str)
        else:  # a quoted "<<" is an ordinary key
            is_spelt = place.implicit[0] and (
                text == _MERGE or text in YAML_1_1_BOOLEANS or not isinstance(plain_value(text), str)
            )
        if is_spelt:
            spot.text = text
        return spot

    def _indent(self, event: Any) -> int:
        """Return the indentation of a literal block scalar, or 0 if it is unknown."""
        first = event.start_mark.line + 1
        for number, content in enumerate(event.value.splitlines(), first):
            if content.strip() and number < len(self._lines):
                return max(self._lines[number].find(content), 0)
        return 0


def _may_repeat(key: str, first: object, second: object) -> bool:
    """kubectl takes the last value. Spark settings, Helm's labels and redacted managedFields are often repeated."""
    return (
        key in _LAST_WINS
        or key.startswith(("spark.", "f:"))
        or (isinstance(first, str | list | dict) and first == second)
    )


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

"""Decodes the block-style YAML that kubectl prints, through rapidyaml.

rapidyaml accepts some malformed texts, types some scalars differently from ``yaml_text`` and prints its errors to
standard error. So it only gets a text that is known to be well-formed and to mean the same to both parsers: two-space
indentation, and no anchors, tags, comments, flow collections or unusual numbers.
"""

from __future__ import annotations

import functools
import re
from typing import Any, Final

import msgspec
import ryml

from reference.parsing.yaml_text import MAX_DEPTH

# Groups are atomic instead of possessive, because early releases of Python 3.11 match possessive groups wrongly.
_INFINITE: Final = r"[-+]?\.?(?i:nan|inf|infinity)"
_UNUSUAL: Final = rf"True|TRUE|False|FALSE|Null|NULL|{_INFINITE}|-?[0-9]*+\.?[0-9]*+(?:[eE][-+]?[0-9]++)?"
_WORDS: Final = r"(?:[\w/$(]|-{1,2}[A-Za-z])[^\n:#]*+(?>(?:(?::(?![ \n])|(?<![ ])\#)[^\n:#]*+)*)(?<![ ])"
_INDENT: Final = r"\1(?(3)(?(2)[ ]{2}))[ ]{2}"  # of the further lines of a scalar
_FOLD: Final = rf"(?<![ ])\n{_INDENT}(?=[^ \n])"
_ENTRY: Final = re.compile(
    rf"""([ ]*+)(?>(-[ ])?)
    (?:(?!{_INFINITE}:)(?:[A-Za-z][!-~]{{1,400}}+(?<=[^:]:)|\.:)([ \n]))?
    (?:(?<=:\n)
      |(?:(?!(?:{_UNUSUAL})\n){_WORDS}(?>(?:{_FOLD}{_WORDS})*)
         |0|-?[1-9][0-9]{{0,17}}|\{{\}}|\[\]
         |"(?>(?:[^"\\\n]++|\\["\\nt]|{_FOLD})*)"
         |'(?>(?:[^'\n]++|''|{_FOLD})*)'
         |\|-?\n{_INDENT}[^ \n].*+(?>(?:\n++{_INDENT}[ ]*+[^ \n].*+)*)
       )\n)
    |(?s:.+)""".encode(),
    re.VERBOSE,
)
"""One key or list element. The groups are its indentation, its dash, and the character after the key's colon."""
_PRINTABLE: Final = bytes([ord("\n"), *range(0x20, 0x7F)])


class BlockDecoder:
    """Decodes one text after another, reusing its memory."""

    def __init__(self) -> None:
        self._tree = ryml.Tree()
        self._entry_of = functools.lru_cache(maxsize=4096)(lambda line: _ENTRY.findall(line)[0])

    def _is_well_formed(self, text: bytes) -> bool:
        """Most lines of a dump recur, so first assume that each line is a whole entry."""
        by_line = tuple(map(self._entry_of, text.splitlines(keepends=True)))
        return _is_nested_properly(by_line) or _is_nested_properly(tuple(_ENTRY.findall(text)))

    def decode(self, text: bytes) -> Any:
        """Return the mapping or list in ``text``, or None if ``yaml_text`` has to read it."""
        try:
            if not text.translate(None, _PRINTABLE).decode().isprintable():
                return None
            if not self._is_well_formed(text):
                return None
            self._tree.clear()
            self._tree.clear_arena()
            ryml.parse_in_arena(text, self._tree)
            buffer = bytearray(4 * len(text) + 4096)
            as_json = bytes(ryml.emit_json_in_place(self._tree, buffer))
            value = msgspec.json.decode(as_json)
        except (ryml.ExceptionBasic, msgspec.DecodeError, UnicodeDecodeError, IndexError):
            return None
        # A repeated key is decoded once, so a colon goes missing.
        return value if msgspec.json.encode(value).count(b":") == as_json.count(b":") else None


@functools.lru_cache(maxsize=64)  # the pods of one workload have the same outline
def _is_nested_properly(entries: tuple[tuple[bytes, bytes, bytes], ...]) -> bool:
    """Return whether each entry continues an open collection, or starts the value of the key before it."""
    stack: list[tuple[int, bool]] = []
    may_open = True
    for indent, dash, after_key in entries:
        level = (len(indent), bool(dash))
        if may_open and (not stack or level > stack[-1]):
            stack.append(level)
        while stack and stack[-1] != level:
            stack.pop()
        if not stack or not (dash or after_key) or len(stack) > MAX_DEPTH // 4:
            return False
        if dash and after_key:
            stack.append((len(indent) + 2, False))
        may_open = after_key == b"\n"
    return bool(entries)

"""The instructions of a function, in one vocabulary for CPython 3.11 to 3.14. No other module depends on the version.

The checks for slips read instructions rather than the syntax tree because a spec may have no source: it can come from
standard input, the interactive prompt or ``exec``. Skipping the checks there could give a false HOLDS.
"""

from __future__ import annotations

import bisect
import dis
import functools
import re
from collections.abc import Iterator
from dataclasses import dataclass
from types import CodeType, FrameType
from typing import Any

_IGNORED = {"EXTENDED_ARG", "NOP", "RESUME", "NOT_TAKEN", "TO_BOOL", "KW_NAMES", "END_FOR", "MAKE_CELL"}
_SYNONYMS = {
    "LOAD_LOCAL": "LOAD_(FAST(_CHECK|_BORROW)?|DEREF|CLASSDEREF|CLOSURE)",
    "STORE_LOCAL": "STORE_(FAST|DEREF)",
    "DELETE_LOCAL": "DELETE_(FAST|DEREF)",
    "LOAD_GLOBAL": "LOAD_NAME",
    "LOAD_CONST": "LOAD_SMALL_INT",
    "LOAD_ATTR": "LOAD_METHOD",
    "BINARY_SUBSCR": "BINARY_SLICE",
    "CALL": "PRECALL|CALL_KW",
    "POP_TOP": "POP_ITER",
    "JUMP": "JUMP_(FORWARD|BACKWARD.*)",
    "TEST_TRUTH": ".*JUMP.*_IF_(TRUE|FALSE).*|UNARY_NOT",
    "TEST_NONE": "POP_JUMP.*_NONE",
    "EXIT": "RETURN_(VALUE|CONST)|RAISE_VARARGS",
}


@dataclass(slots=True)
class Instruction:
    """``effect`` is the change of the stack's height. ``target`` and ``comprehension_end`` are indices in the list."""

    opname: str
    argval: Any
    offset: int
    positions: dis.Positions | None
    effect: int
    target: int | None = None
    comprehension_end: int | None = None
    """Set inside a list, set or dict comprehension that is compiled into the enclosing function, as since 3.12."""


class _ByIdentity:
    """A cache key for a code object, whose own hash is slow to compute."""

    __slots__ = ("code",)

    def __init__(self, code: CodeType) -> None:
        self.code = code

    def __hash__(self) -> int:
        return id(self.code)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, _ByIdentity) and other.code is self.code


def instructions(code: CodeType) -> list[Instruction]:
    """Return the instructions of ``code``."""
    return _decoded(_ByIdentity(code))[0]


def executing(frame: FrameType) -> tuple[list[Instruction], int]:
    """Return the instructions of ``frame`` and the index of the one that it is executing."""
    found, offsets = _decoded(_ByIdentity(frame.f_code))
    return found, bisect.bisect_right(offsets, frame.f_lasti) - 1


def in_comprehension(frame: FrameType) -> bool:
    """Return whether ``frame`` is executing a list, set or dict comprehension."""
    found, i = executing(frame)
    return frame.f_code.co_name in ("<listcomp>", "<setcomp>", "<dictcomp>") or found[i].comprehension_end is not None


@functools.lru_cache(maxsize=4096)
def _decoded(key: _ByIdentity) -> tuple[list[Instruction], list[int]]:
    found: list[Instruction] = []
    for each in _normalised(key.code):
        if each.opname == "TEST_TRUTH" and found[-1].opname == "COPY":  # since 3.12, ``and`` and ``or`` test a copy
            found.pop()
        found.append(each)
    offsets = [each.offset for each in found]
    for each in found:
        if each.target is not None:
            each.target = bisect.bisect_left(offsets, each.target)
    _mark_comprehensions(found)
    return found, offsets


@functools.cache
def _common_name(opname: str) -> str:
    return next((name for name, pattern in _SYNONYMS.items() if re.fullmatch(pattern, opname)), opname)


def _normalised(code: CodeType) -> Iterator[Instruction]:
    previous: dis.Instruction | None = None
    for raw in dis.get_instructions(code):
        before, previous = previous, raw
        name = "BINARY_SUBSCR" if (raw.opname, raw.argrepr) == ("BINARY_OP", "[]") else _common_name(raw.opname)
        if name in _IGNORED or (before is not None and _is_second_half(before)):
            continue
        if name.count("_FAST") == 2:  # two instructions in one, such as STORE_FAST_LOAD_FAST
            for verb, variable in zip(re.findall("LOAD|STORE", name), raw.argval, strict=True):
                yield Instruction(f"{verb}_LOCAL", variable, raw.offset, raw.positions, 1 if verb == "LOAD" else -1)
        elif raw.opcode in dis.hasjrel:
            yield Instruction(name, None, raw.offset, raw.positions, 0, target=raw.argval)
        else:
            effect = dis.stack_effect(raw.opcode, raw.arg) - (raw.opname == "PRECALL")
            yield Instruction(name, raw.argval, raw.offset, raw.positions, effect)


def _is_second_half(before: dis.Instruction) -> bool:
    """A call takes two instructions in 3.11, and the end of a loop takes two since 3.13."""
    return before.opname == "PRECALL" or (before.opname == "END_FOR" and dis.stack_effect(before.opcode) == -1)


def _mark_comprehensions(found: list[Instruction]) -> None:
    """Mark inlined comprehensions, and keep their variables apart from the function's own."""
    saved: list[str] = []
    for i, each in enumerate(found):
        if each.opname == "LOAD_FAST_AND_CLEAR":
            saved.append(each.argval)
        elif each.opname == "FOR_ITER" and saved:
            for inner in found[i : each.target]:
                inner.comprehension_end = inner.comprehension_end or each.target
                if inner.opname.endswith("_LOCAL") and inner.argval in saved:
                    inner.argval = f".{inner.argval}"
            for later in found[each.target :]:
                if later.opname == "STORE_LOCAL" and (name := later.argval.lstrip(".")) in saved:
                    saved.remove(name)
                    later.opname = "RESTORE"
            saved.clear()
        elif each.opname == "RERAISE":  # the comprehension's handler restores them too
            last = i - 1
            while found[last].opname == "STORE_LOCAL":
                found[last].opname = "RESTORE"
                last -= 1
    for i, each in enumerate(found[:-1]):
        if each.opname == "SWAP" and found[i + 1].opname == "RESTORE":
            each.opname = "RESTORE"

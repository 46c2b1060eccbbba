"""The names that a piece of bytecode reads, and whether it calls them, iterates over them or passes them on."""

from __future__ import annotations

import inspect
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field
from types import CodeType
from typing import Final, NamedTuple

from model.language import bytecode
from model.language.bytecode import Instruction

_CALLS: Final = ("CALL", "CALL_FUNCTION_EX")
_ITERATING: Final = ("GET_ITER", "LIST_EXTEND", "SET_UPDATE", "UNPACK_SEQUENCE", "UNPACK_EX", "CALL_FUNCTION_EX")
_STORES: Final = ("STORE_LOCAL", "STORE_NAME")
_PACKING: Final = (
    *("BUILD_TUPLE", "BUILD_LIST", "BUILD_SET", "BUILD_MAP", "BUILD_CONST_KEY_MAP", "LIST_APPEND", "MAP_ADD"),
    *("LOAD_CONST", "LOAD_LOCAL", "PUSH_NULL", "JUMP", "COPY", "SWAP", "MAKE_FUNCTION", "SET_FUNCTION_ATTRIBUTE"),
)
"""Instructions that at most move a value, or put it in a new container."""


@dataclass(eq=False)
class Mention:
    """``name.attribute...``. The name is empty after another expression, and is code for a lambda or comprehension."""

    name: str | CodeType
    attributes: list[str]
    offset: int
    line: int
    is_called: bool = False
    is_result_called: bool = False
    is_returned: bool = False
    is_iterated: bool = False
    is_reassigned: bool = False
    is_filled_global: bool = False
    callee: Mention | None = None
    """The function among whose arguments it stands."""
    receiver: Mention | None = None
    """The function that is given its value or, if it is called, its result."""
    route: list[Instruction] = field(default_factory=list)
    """The calls that its value goes through, and then the instruction that takes the result."""

    @property
    def last_name(self) -> str | CodeType:
        """The last attribute, or else the name."""
        return self.attributes[-1] if self.attributes else self.name


class _Span(NamedTuple):
    """The lines and columns between which the source of an instruction stands."""

    start: tuple[int, int]
    end: tuple[int, int]

    @classmethod
    def of(cls, instruction: Instruction) -> _Span:
        line, end_line, column, end_column = (number or 0 for number in instruction.positions)
        return cls((line, column), (end_line, end_column))

    def contains(self, other: _Span) -> bool:
        return self.start <= other.start and other.end <= self.end


@bytecode.per_code
def mentions(code: CodeType) -> list[Mention]:
    """Return what ``code`` itself reads. The body of a function that it defines does not count."""
    instructions = bytecode.instructions(code)
    calls = [(call.offset, _Span.of(call)) for call in instructions if call.opname in _CALLS]
    exits = [_Span.of(way_out) for way_out in instructions if way_out.opname == "EXIT"]
    reassigned = _reassigned(instructions)
    attributes = {store.argval for store in instructions if store.opname == "STORE_ATTR"}
    filled = {_Span.of(store).start for store in instructions if store.opname == "STORE_SUBSCR"}
    callees: dict[_Span, Mention] = {}
    found = []
    for mention, last in _paths(instructions):
        span = _Span.of(instructions[last])
        following = next(later for later in instructions[last + 1 :] if later.opname != "PUSH_NULL")
        mention.is_iterated = following.opname in _ITERATING
        mention.route = list(_route(instructions, last))
        mention.is_reassigned = mention.last_name in (attributes if mention.attributes else reassigned)
        mention.is_filled_global = span.start in filled and instructions[last].opname == "LOAD_GLOBAL"
        # Of the calls around it, the innermost runs first.
        around = next((call for offset, call in calls if offset > mention.offset and call.contains(span)), None)
        mention.is_returned = around is None and any(way_out.contains(span) for way_out in exits)
        if around is not None and (around.start == span.start or around not in callees):
            mention.is_called = True
            if around.start == span.start:  # otherwise the callee is an expression, as in (f if c else g)(x)
                # That includes a call of its result, unless a later method takes that call.
                callees |= {
                    call: mention for offset, call in calls if offset > mention.offset and call.start == span.start
                }
                outer = (call for offset, call in calls if offset > mention.offset and call.contains(span))
                mention.receiver = next((callees.get(call) for call in outer if call.start != span.start), None)
        elif around is not None:
            mention.callee = mention.receiver = callees[around]
        found.append(mention)
    for callee, count in Counter(callees.values()).items():
        callee.is_result_called = count > 1
    return found


def _route(instructions: list[Instruction], index: int) -> Iterator[Instruction]:
    span = _Span.of(instructions[index])
    for later in instructions[index + 1 :]:
        is_store = later.opname.startswith("STORE_") and later.comprehension_end is None
        if later.opname not in _PACKING and (is_store or later.opname == "EXIT" or _Span.of(later).contains(span)):
            yield later
            if later.opname not in _CALLS:
                return


def _paths(instructions: list[Instruction]) -> Iterator[tuple[Mention, int]]:
    """Yield each mention, and the index of its last instruction."""
    last = -1
    for index, first in enumerate(instructions):
        if index <= last:
            continue
        mention = Mention(first.argval, [], first.offset, first.positions[0] or 0)
        if isinstance(first.argval, CodeType):
            is_class = not first.argval.co_flags & inspect.CO_OPTIMIZED
            if is_class or first.argval.co_name.startswith("<"):
                mention.is_called = first.argval.co_name != "<lambda>"
                yield mention, index
        elif first.opname in ("LOAD_LOCAL", "LOAD_GLOBAL", "LOAD_ATTR") and not _is_captured(instructions, index):
            if first.opname == "LOAD_ATTR":
                mention.name = ""
                mention.attributes.append(first.argval)
            last = index
            while instructions[last + 1].opname == "LOAD_ATTR":
                last += 1
                mention.attributes.append(instructions[last].argval)
            yield mention, last


def _is_captured(instructions: list[Instruction], index: int) -> bool:
    """Return whether the instruction only hands a name to a nested function."""
    first = instructions[index]
    while instructions[index].opname == "LOAD_LOCAL":
        index += 1
    if instructions[index].opname != "BUILD_TUPLE":
        return False
    code = instructions[index + 1]
    return isinstance(code.argval, CodeType) and code.positions == first.positions


def _reassigned(instructions: list[Instruction]) -> set[str]:
    """Return the names that are assigned twice, or inside a loop."""
    stores = [store.argval for store in instructions if store.opname in _STORES]
    for index, loop in enumerate(instructions):
        if loop.opname == "FOR_ITER":
            stores += [store.argval for store in instructions[index : loop.target] if store.opname in _STORES]
    return {name for name, count in Counter(stores).items() if count > 1}

"""Reads the operands of the instruction that a traced frame is about to run, in CPython 3.14 and 3.15.

Python has no interface for this, and the source does not tell what ``options.gate`` evaluates to. A frame's memory is
a header, the variables, and then the stack. The height of the stack at each instruction follows from the code::

    gate is QUICK        height before
      LOAD_FAST gate     0
      LOAD_GLOBAL QUICK  1
      IS_OP              2    so its operands are the two words after the variables

Only `replace_callee` writes. tests/model/language/test_stack.py compares the heights with the compiler's.
"""

import ctypes
import dis
import functools
import sys
from collections.abc import Callable
from dataclasses import dataclass
from types import CodeType, FrameType
from typing import Any, Final

from model.language.python.bytecode import per_code

_WORD: Final = ctypes.sizeof(ctypes.c_void_p)
_MAX_HEADER_WORDS: Final = 16
CALLS: Final = ("CALL", "CALL_KW", "CALL_FUNCTION_EX")
_TAGS: Final = 0b11  # the lowest bits of a reference say whether it is counted
_NEVER_FALL_THROUGH: Final = ("RETURN_VALUE", "RAISE_VARARGS", "RERAISE", "JUMP_FORWARD", "JUMP_BACK")


@dataclass(frozen=True, slots=True)
class StackInstruction:
    """An instruction, with the height of the stack before it runs, the change of that height, and the
    offsets of the instructions that can run next."""

    opname: str
    argval: Any
    height: int
    effect: int
    successors: tuple[int, ...]


def can_read_stacks() -> bool:
    """Return whether this interpreter's frames have the layout that `operands` relies on."""
    return sys.implementation.name == "cpython" and sys.version_info[:2] in ((3, 14), (3, 15))


def call_traced[T](function: Callable[[], T], tracer: Callable[[FrameType, str, Any], Any]) -> T:
    """Call ``function`` with ``tracer`` in place of the present trace function.

    This is no context manager, because coverage.py loses its place if a frame begins and ends under different tracers.
    """
    earlier = sys.gettrace()
    sys.settrace(tracer)
    try:
        return function()
    finally:
        sys.settrace(earlier)


def trace_instructions(frame: FrameType, tracer: Callable[[FrameType, str, Any], Any]) -> None:
    """Have ``tracer`` called with the event "opcode" before each instruction of ``frame``."""
    frame.f_trace = tracer  # CPython ignores the request of a frame that has none
    frame.f_trace_opcodes = True


def operands(frame: FrameType, count: int) -> list[Any]:
    """Return the top ``count`` entries of the stack, without empty ones. Call this only for the event "opcode"."""
    words = _words(frame)
    return [ctypes.cast(words[place] & ~_TAGS, ctypes.py_object).value for place in _places(frame, count)]


def call_operands(frame: FrameType, call: StackInstruction) -> list[Any]:
    """Return the callee and the arguments of ``call``, which ``frame`` is about to make."""
    values = operands(frame, 1 - call.effect)  # they all make way for one result
    if call.opname != "CALL_FUNCTION_EX":
        return values
    callee, positional, *keywords = values
    named = [value for table in keywords for value in table.values()]
    if type(positional) in (tuple, list):
        return [callee, *positional, *named]
    return [map, callee, positional, *named]  # reading an iterator would use it up, so it is judged as `map` is


def replace_callee(frame: FrameType, function: Callable[..., object]) -> None:
    """Have ``frame`` call ``function`` instead of the built-in that it is about to call. That one is never freed."""
    place, *_ = _places(frame, 1 - instructions(frame.f_code)[frame.f_lasti].effect)
    ctypes.pythonapi.Py_IncRef(ctypes.py_object(function))  # the call gives this reference up
    _words(frame)[place] = id(function)


def _places(frame: FrameType, count: int) -> list[int]:
    code = frame.f_code
    height = instructions(code)[frame.f_lasti].height
    assert count <= height <= code.co_stacksize
    top = _header_words() + _variable_count(code) + height
    return [place for place, word in enumerate(_words(frame)[top - count : top], top - count) if word & ~_TAGS]


@per_code
def instructions(code: CodeType) -> dict[int, StackInstruction]:
    """Return each reachable instruction by its offset, and by that of its prefix, for which a tracer is called too."""
    listing = dis.Bytecode(code)
    in_order = list(listing)
    index_at = {instruction.offset: index for index, instruction in enumerate(in_order)}
    handlers = listing.exception_entries  # type: ignore[attr-defined]
    pending = [(0, 0), *((index_at[entry.target], entry.depth + entry.lasti + 1) for entry in handlers)]
    found: dict[int, StackInstruction] = {}
    while pending:
        index, height = pending.pop()
        instruction = in_order[index]
        if instruction.offset in found:
            assert found[instruction.offset].height == height
            continue
        effect = dis.stack_effect(instruction.opcode, instruction.arg, jump=False)
        following = []
        if instruction.opcode in dis.hasjrel and instruction.opname != "END_ASYNC_FOR":
            jump_effect = dis.stack_effect(instruction.opcode, instruction.arg, jump=True)
            following.append((index_at[instruction.argval], height + jump_effect))
        if not instruction.opname.startswith(_NEVER_FALL_THROUGH):
            following.append((index + 1, height + effect))
        successors = tuple(in_order[successor].offset for successor, _ in following)
        found[instruction.offset] = StackInstruction(instruction.opname, instruction.argval, height, effect, successors)
        pending += following
    for offset in sorted(found, reverse=True):
        if found[offset].opname == "EXTENDED_ARG":
            found[offset] = found[offset + 2]
    return found


@per_code
def _variable_count(code: CodeType) -> int:
    return len({*code.co_varnames, *code.co_cellvars}) + len(code.co_freevars)


@functools.cache
def _header_words() -> int:
    """The header's length differs between builds, so this function looks for its own first variable."""
    marker = object()
    address, words = id(marker), _words(sys._getframe())
    return next(index for index in range(_MAX_HEADER_WORDS) if words[index] & ~_TAGS == address)


def _words(frame: FrameType) -> Any:
    """The frame's memory, to which the second field of the frame object points."""
    return ctypes.POINTER(ctypes.c_size_t).from_address(id(frame) + object.__basicsize__ + _WORD)

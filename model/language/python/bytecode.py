"""The instructions of a function, in a vocabulary that is smaller than that of CPython 3.14 and 3.15.

The only other modules that depend on the version are stack.py and variations/outside/operations.py.

The checks for slips read instructions rather than the syntax tree because a spec may have no source: it can come from
standard input, the interactive prompt or ``exec``. Skipping the checks there could give a false HOLDS.
"""

import bisect
import dis
import functools
import itertools
import re
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from types import CodeType, FrameType
from typing import Any, NamedTuple

_IGNORED = {"EXTENDED_ARG", "NOP", "RESUME", "NOT_TAKEN", "TO_BOOL", "END_FOR", "MAKE_CELL"}
_SYNONYMS = {
    "LOAD_LOCAL": "LOAD_(FAST(_CHECK|_BORROW)?|(FROM_DICT_OR_)?DEREF)",
    "STORE_LOCAL": "STORE_(FAST|DEREF)",
    "DELETE_LOCAL": "DELETE_(FAST|DEREF)",
    "LOAD_GLOBAL": "LOAD_(NAME|FROM_DICT_OR_GLOBALS)",
    "LOAD_CONST": "LOAD_SMALL_INT",
    "BINARY_SUBSCR": "BINARY_SLICE",
    "CALL": "CALL_KW",
    "POP_TOP": "POP_ITER",
    "JUMP": "JUMP_(FORWARD|BACKWARD.*)",
    "TEST_TRUTH": "POP_JUMP_IF_(TRUE|FALSE)|UNARY_NOT",
    "TEST_NONE": "POP_JUMP_IF_(NOT_)?NONE",
    "EXIT": "RETURN_VALUE|RAISE_VARARGS",
}
_END_FOR = dis.opmap["END_FOR"]
_COMMON_CONSTANTS = dis._common_constants  # type: ignore[attr-defined]
SUBSCRIPT = 26  # the argument of BINARY_OP for x[i]
_SET_TYPE_PARAMETERS = 4  # the argument of CALL_INTRINSIC_2 that gives a function its [T]


@dataclass(slots=True)
class Instruction:
    """``effect`` is the change of the stack's height. ``target`` and ``comprehension_end`` are indices in the list."""

    opname: str
    argval: Any
    offset: int
    positions: tuple[int | None, ...]
    """First line, last line, first column, last column."""
    effect: int
    target: int | None = None
    comprehension_end: int | None = None
    """Set inside a list, set or dict comprehension that is compiled into the enclosing function."""


class _Decoded(NamedTuple):
    instructions: list[Instruction]
    offsets: list[int]
    twins: dict[int, int]
    """For each offset in the inlined form of a call, the corresponding offset in the plain form."""


def per_code[T](function: Callable[[CodeType], T]) -> Callable[[CodeType], T]:
    """Cache a function of a code object by the object's identity, because its own hash is slow to compute."""
    known: dict[int, tuple[CodeType, T]] = {}  # holding the code keeps its identity unique

    def cached(code: CodeType) -> T:
        found = known.get(id(code))
        if found is None:
            if len(known) > 4096:
                known.clear()
            found = known[id(code)] = code, function(code)
        return found[1]

    return cached


def instructions(code: CodeType) -> list[Instruction]:
    """Return the instructions of ``code``."""
    return _decoded(code).instructions


def executing(frame: FrameType) -> tuple[list[Instruction], int]:
    """Return the instructions of ``frame`` and the index of the one that it is executing."""
    return at(frame.f_code, frame.f_lasti)


def at(code: CodeType, offset: int) -> tuple[list[Instruction], int]:
    """Return the instructions of ``code`` and the index of the one at ``offset``."""
    found, offsets, twins = _decoded(code)
    return found, bisect.bisect_right(offsets, twins.get(offset, offset)) - 1


def line_at(code: CodeType, offset: int) -> int:
    """Return the line of the instruction at ``offset``."""
    found, i = at(code, offset)
    return found[i].positions[0] or code.co_firstlineno


def handler(code: CodeType, index: int) -> int | None:
    """Return the index of the exception handler that covers the instruction at ``index``, if there is one."""
    offsets = _decoded(code).offsets
    for entry in dis.Bytecode(code).exception_entries:  # type: ignore[attr-defined]
        if entry.start <= offsets[index] < entry.end:
            return bisect.bisect_left(offsets, entry.target)
    return None


def begins_loop(frame: FrameType) -> bool:
    """Return whether ``frame`` is getting the iterator of a ``for`` statement, a comprehension or a generator."""
    found, i = executing(frame)
    if found[i].opname != "CALL":
        return found[i].opname == "GET_ITER"
    # Python 3.15 does that while it calls the generator's code, which has no frame yet.
    same_source = (earlier.argval for earlier in found[:i] if earlier.positions == found[i].positions)
    is_generator = any(isinstance(code, CodeType) and code.co_name == "<genexpr>" for code in same_source)
    return is_generator and found[i].argval == 0


def in_comprehension(frame: FrameType) -> bool:
    """Return whether ``frame`` is executing a list, set or dict comprehension."""
    found, i = executing(frame)
    # In an annotation or a type alias of a class, a comprehension has a frame of its own.
    return frame.f_code.co_name in ("<listcomp>", "<setcomp>", "<dictcomp>") or found[i].comprehension_end is not None


@per_code
def _decoded(code: CodeType) -> _Decoded:
    plain, twins = _without_inlined_calls(list(_normalised(code)))
    found: list[Instruction] = []
    for each in plain:
        if each.opname == "TEST_TRUTH" and found[-1].opname == "COPY":  # ``and`` and ``or`` test a copy
            found.pop()
        elif each.opname in ("LOAD_LOCAL", "LOAD_GLOBAL") and each.effect == 0:  # a class first loads its own names
            found.pop()
            each.effect = 1
        found.append(each)
    offsets = [each.offset for each in found]
    for each in found:
        if each.target is not None:
            each.target = bisect.bisect_left(offsets, each.target)
    _mark_comprehensions(found)
    return _Decoded(found, offsets, twins)


def _without_inlined_calls(found: list[Instruction]) -> tuple[list[Instruction], dict[int, int]]:
    """Keep only the plain form of each ``all``, ``any`` or ``tuple`` of a generator. Also return `_Decoded.twins`.

    CPython compiles such a call twice: as a loop, which runs if the name means the built-in, and then as a call. In the
    loop, the checks would see an ``is`` that nobody has written, and would not find the operands or the result.
    """
    kept: list[Instruction] = []
    inlined: list[tuple[Instruction, int, int]] = []  # each with the next offset, and the index of the plain form
    start = 0
    for i, each in enumerate(found):
        if i >= start and each.opname == "LOAD_COMMON_CONSTANT" and found[i + 1].opname == "IS_OP":
            plain = found[i + 2].target
            assert plain is not None
            kept += found[start : i - 1]  # the test begins with a copy of the callee
            start = bisect.bisect_left(found, plain, key=lambda later: later.offset)
            pairs = itertools.pairwise(found[i - 1 : start + 1])
            inlined += [(dropped, following.offset, len(kept)) for dropped, following in pairs]
    kept += found[start:]
    twins: dict[int, int] = {}
    for dropped, end, index in inlined:
        twins |= dict.fromkeys(range(dropped.offset, end, 2), _twin(dropped, kept[index:]).offset)
    return kept, twins


def _twin(inlined: Instruction, plain: list[Instruction]) -> Instruction:
    """Return the same instruction in the ``plain`` form. The loop itself is the work of the call around it."""

    def beginning(each: Instruction) -> tuple[int, int]:
        return each.positions[0] or 0, each.positions[2] or 0

    same = (each for each in plain if (each.opname, each.positions) == (inlined.opname, inlined.positions))
    around = (each for each in plain if each.opname == "CALL" and beginning(each) <= beginning(inlined))
    return next(itertools.chain(same, around), plain[0])


@functools.cache
def _common_name(opname: str) -> str:
    return next((name for name, pattern in _SYNONYMS.items() if re.fullmatch(pattern, opname)), opname)


@functools.cache
def _describe(opcode: int, argument: int) -> tuple[str, str, Any, int]:
    """Return the common name of an operation, the table that its argument indexes, the index, and the stack effect.

    If the table is "", the third item is the value itself. tests/model/language/test_bytecode.py compares with `dis`.
    """
    opname = dis.opname[opcode]
    name = _common_name(opname)
    if opcode in dis.hasjrel:
        return name, "jump", -2 * argument if "BACKWARD" in opname else 2 * argument, 0
    effect = dis.stack_effect(opcode, argument)
    if opname.count("_FAST") == 2:  # two instructions in one, such as STORE_FAST_LOAD_FAST
        return name, "pair", divmod(argument, 16), effect
    if opcode in dis.hasname:
        has_flag = opname in ("LOAD_GLOBAL", "LOAD_ATTR")
        has_two = opname == "LOAD_SUPER_ATTR" or (opname == "IMPORT_NAME" and sys.version_info >= (3, 15))  # lazy
        return name, "name", argument >> (2 if has_two else has_flag), effect
    if opcode in dis.haslocal or opcode in dis.hasfree:
        return name, "local", argument, effect
    if opcode in dis.hasconst:
        return name, "const", argument, effect
    # Since Python 3.15, None, True and False are among these.
    if opname == "LOAD_COMMON_CONSTANT" and not callable(constant := _COMMON_CONSTANTS[argument]):
        return "LOAD_CONST", "", constant, effect
    if opname == "COMPARE_OP":
        return name, "", dis.cmp_op[argument >> 5], effect
    is_subscript = opname == "BINARY_OP" and argument == SUBSCRIPT
    return "BINARY_SUBSCR" if is_subscript else name, "", argument, effect


def _normalised(code: CodeType) -> Iterator[Instruction]:
    """Decode ``code``. `dis.get_instructions` would take a quarter of the time of building a spec."""
    cells = (name for name in code.co_cellvars if name not in code.co_varnames)
    local = (*code.co_varnames, *cells, *code.co_freevars)
    tables = {"name": code.co_names, "const": code.co_consts, "local": local}
    raw, positions = code.co_code, list(code.co_positions())
    offsets = [2 * i for i, opcode in enumerate(raw[::2]) if opcode]  # inline caches are zeros
    high, skip = 0, False
    for offset, following in zip(offsets, [*offsets[1:], len(raw)], strict=True):
        opcode, argument = raw[offset], raw[offset + 1] | high
        high = argument << 8 if opcode == dis.EXTENDED_ARG else 0
        if high or skip:
            skip = skip and bool(high)
            continue
        skip = opcode == _END_FOR  # the end of a loop takes two instructions
        name, table, value, effect = _describe(opcode, argument)
        if name in _IGNORED:
            continue
        span = positions[offset // 2]
        if table == "jump":
            yield Instruction(name, None, offset, span, 0, following + value)
        elif table == "pair":
            for verb, index in zip(re.findall("LOAD|STORE", name), value, strict=True):
                yield Instruction(f"{verb}_LOCAL", local[index], offset, span, 1 if verb == "LOAD" else -1)
        else:
            yield Instruction(name, tables[table][value] if table else value, offset, span, effect)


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


def makes_generic_function(code: CodeType) -> bool:
    """Return whether ``code`` is the hidden function around a ``def f[T]``. The last code that it holds is ``f``'s."""
    return any((each.opname, each.argval) == ("CALL_INTRINSIC_2", _SET_TYPE_PARAMETERS) for each in instructions(code))


def has_local(code: CodeType, name: str) -> bool:
    """Return whether ``name`` is a variable of ``code``, or one that it captures."""
    return name in (*code.co_varnames, *code.co_cellvars, *code.co_freevars)


def is_module_code(code: CodeType) -> bool:
    """Return whether ``code`` is the top level of a file or a cell. IPython 7 changes the ``co_name`` of a cell."""
    return code.co_qualname == "<module>"

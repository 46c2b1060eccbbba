"""Finds a second name through which a variable is written, although its author takes it for a copy: ``left = free``.

A second name is also a correct way to write a variable, as in ``take(free)``, ``free = s.free`` or
``pool = gpus if on_gpu else cpus``. So a write alone is no slip. One of these must also be true:

- The name is read after the write, and there is no other reason for it: it only renames the variable, or holds a
  Python copy of a container of variables.
- One function gives the name, and goes on using both names after a write.
- An expression makes sense only for two values, such as ``free - left`` or ``free.next = left``.
"""

import functools
import itertools
from collections.abc import Iterable, Iterator, Mapping, Sequence
from types import CodeType, FrameType
from typing import NamedTuple

from model.language.machine.traps import operand_before, static_attribute
from model.language.python import bytecode
from model.language.python.blocks import is_nested_function, is_read, reachable
from model.language.python.bytecode import Instruction
from model.language.python.errors import Location, definition
from model.language.terms.expressions import Const, Expr, Ite, Let, Lookup, Op, Quantified, Read, Symbol
from model.language.terms.tracing import Alias, Recording, Stage
from model.language.terms.variables import VariableBase
from model.language.terms.walking import in_scope, walk

WRITING = {"add", "append", "assign", "clear", "discard", "expire", "receive", "remove", "send", "start", "stop"}
"""The methods that change a set, a queue, a record, a channel or a timer."""

_LOADS = ("LOAD_LOCAL", "LOAD_GLOBAL")
_UNPACKING = ("UNPACK_SEQUENCE", "UNPACK_EX")
_COMPARISONS = ("==", "!=", "<", "<=", ">", ">=")


class _Mention(NamedTuple):
    """A use of a variable. ``path`` is a Python name and its attributes."""

    path: tuple[str, ...]
    is_write: bool


def note_copy(
    recording: Recording, frames: Sequence[FrameType], name: str, variable: VariableBase, is_python_copy: bool
) -> None:
    """Record that the function ``frames[0]`` writes ``variable`` through ``name``. The other frames have called it."""
    frame = frames[0]
    code = frame.f_code
    value = frame.f_locals[name]
    if _is_loop_variable(code, name):
        return  # in a loop over several variables, one of them is bound to meet itself
    is_written = variable.name in recording.written_later
    is_written |= any(update.variable is variable for update in recording.updates)
    # A copy that is never read would be useless, so the variable is meant.
    may_be_copy = is_written and _is_read_later(frame, name, value)
    if variable.name != name or name in code.co_names:
        is_mixed = may_be_copy and _is_plain(code, name) and _uses_both(frame, name, value)
        recording.written_aliases.append((Alias(name, variable, 0, assignment(frame, name)), is_mixed))
    if not may_be_copy:
        return
    for holder in frames:
        for own, held in holder.f_locals.items():
            if held is value and _stores(holder.f_code, own):
                if is_python_copy or _only_renames(holder.f_code, own, variable):
                    recording.written_aliases.append((Alias(own, variable, 0, assignment(holder, own)), True))


def assignment(frame: FrameType, name: str) -> Location:
    """Return the line that has set ``name``."""
    code = frame.f_code
    instructions, current = bytecode.executing(frame)
    stores = _stores(code, name)
    earlier = [store for store in stores if store < current]
    for store in earlier[-1:] or stores[:1]:
        return Location(code.co_filename, bytecode.line_at(code, instructions[store].offset))
    return definition(code)


def findings(recording: Recording, kept: set[int]) -> Iterator[tuple[Location, str]]:
    """Yield the line of each second name that is taken for a copy, with the problem.

    ``kept`` has the identities of the variables for which `aliases` already explains why they meet themselves.
    """
    if not recording.written_aliases:
        return
    confused = {id(variable) for variable in _met_by_themselves(recording)} - kept
    for alias, is_taken_for_copy in recording.written_aliases:
        if is_taken_for_copy or id(alias.variable) in confused:
            problem = f"{alias.name} is not a copy of {alias.variable.label}, so a write to one changes both"
            yield alias.at, f"{problem}. For a working copy, use local()"


# ---- how a function gives and uses a name


def _stores(code: CodeType, name: str) -> list[int]:
    """Return the indices of the instructions that assign ``name``."""
    instructions = bytecode.instructions(code)
    return [i for i, each in enumerate(instructions) if each.opname == "STORE_LOCAL" and each.argval == name]


def _right_side(instructions: list[Instruction], store: int) -> tuple[int, int]:
    """Return the index after the right side of an assignment, and how many of its items follow the stored one.

    ``left, taken = free, 0`` pushes both items, and may reorder them before it stores them.
    """
    stop = store
    depth = 0
    while True:
        previous = instructions[stop - 1]
        # A comprehension restores its variables, and a store that is overwritten becomes a pop.
        if previous.opname in ("STORE_LOCAL", "RESTORE", "POP_TOP"):
            depth += 1
        elif previous.opname == "COPY":
            depth = (depth or previous.argval) - 1
        elif previous.opname == "SWAP":
            depth = {0: previous.argval - 1, previous.argval - 1: 0}.get(depth, depth)
        elif previous.opname == "UNPACK_SEQUENCE" and instructions[stop - 2].opname == "BUILD_TUPLE":
            depth = previous.argval - 1 - depth if depth < previous.argval else depth
            stop -= 1
        else:
            return stop, depth
        stop -= 1


def _is_loop_variable(code: CodeType, name: str) -> bool:
    instructions = bytecode.instructions(code)
    for store in _stores(code, name):
        earlier = (each for each in reversed(instructions[:store]) if each.opname not in ("STORE_LOCAL", *_UNPACKING))
        if next(earlier).opname == "FOR_ITER":
            return True
    return False


def _is_plain(code: CodeType, name: str) -> bool:
    """Return whether the name always stands for the same variable, unlike ``pool = gpus if on_gpu else cpus``."""
    instructions = bytecode.instructions(code)
    joins = {each.target for each in instructions}
    sources: set[object] = set()
    for store in _stores(code, name):
        end, later_items = _right_side(instructions, store)
        if instructions[end - 1].opname in _UNPACKING:
            return False
        stop = end
        for _ in range(later_items):
            stop = operand_before(instructions, stop).start
        if not joins.isdisjoint(range(stop + 1, end + 1)):
            sources.add(store)  # a branch in a later item hides this one, which may be a variable
        elif stop in joins or instructions[stop - 1].opname not in (*_LOADS, "LOAD_ATTR"):
            return False
        else:
            sources.add(tuple(instructions[i].argval for i in operand_before(instructions, stop)))
    return len(sources) == 1


def _only_renames(code: CodeType, name: str, variable: VariableBase) -> bool:
    """Return whether ``name`` is given as in ``left = free``, and is not just shorter, as in ``pool = s.pool``."""
    return name != variable.name and name not in code.co_names and _is_plain(code, name)


def _is_read_later(frame: FrameType, name: str, value: object) -> bool:
    code = frame.f_code
    if not is_read(code, frame.f_lasti, name):
        return False
    instructions = bytecode.instructions(code)
    # A helper that the function has defined earlier may be called later.
    helpers = (i for i, each in enumerate(instructions) if is_nested_function(each.argval))
    places = {*reachable(code, frame.f_lasti), *helpers}
    return _Mention((name,), is_write=False) in _mentions(code, places, {name: value}, value)


def _uses_both(frame: FrameType, name: str, value: object) -> bool:
    code = frame.f_code
    names = {**frame.f_globals, **frame.f_locals}
    later = _mentions(code, reachable(code, frame.f_lasti), names, value)
    since_assignment = range(_stores(code, name)[0], len(bytecode.instructions(code)))
    writes = (mention for mention in _mentions(code, since_assignment, names, value) if mention.is_write)
    return any(mention.path != (name,) for mention in (*later, *writes))


def _mentions(code: CodeType, places: Iterable[int], names: Mapping[str, object], value: object) -> Iterator[_Mention]:
    """Yield the uses of ``value`` by the instructions at ``places``, and in the generators and lambdas among them."""
    instructions = bytecode.instructions(code)
    for place in places:
        first = instructions[place]
        if isinstance(inner := first.argval, CodeType):
            visible = {name: held for name, held in names.items() if name not in inner.co_varnames}
            yield from _mentions(inner, range(len(bytecode.instructions(inner))), visible, value)
        elif first.opname in _LOADS:
            attributes = itertools.takewhile(lambda each: each.opname == "LOAD_ATTR", instructions[place + 1 :])
            path = [first.argval, *(each.argval for each in attributes)]
            for length in range(1, len(path) + 1):
                if functools.reduce(static_attribute, path[1:length], names.get(path[0])) is value:
                    yield _Mention(tuple(path[:length]), _starts_write(instructions, first))


def _starts_write(instructions: list[Instruction], first: Instruction) -> bool:
    target = [each for each in instructions if each.positions[::2] == first.positions[::2]]
    is_changed = any(each.opname == "LOAD_ATTR" and each.argval in WRITING for each in target)
    return is_changed or any(each.opname in ("STORE_SUBSCR", "STORE_ATTR") for each in target)


# ---- expressions that need two values


def _met_by_themselves(recording: Recording) -> Iterator[VariableBase]:
    """Yield the variables that, after a write, are compared with, subtracted from or assigned to themselves."""
    numbers: dict[Stage | None, int] = {stage: number for number, stage in enumerate(recording.stages)}
    first_write = {id(update.variable): numbers.get(update.stage, 0) for update in reversed(recording.updates)}
    uses = [(guard.stage, _pairs(guard.condition)) for guard in recording.guards]
    for update in recording.updates:
        uses += [(update.stage, _pairs(update.condition)), (update.stage, _pairs(update.value))]
        if not update.adds:
            uses.append((update.stage, [(Read(update.variable, update.indices), update.value)]))
    for stage, pairs in uses:
        for left, right in pairs:
            if stage is not None and _is_same(left, right, {}):
                read = (part.variable for part in walk(left) if isinstance(part, Read))
                yield from (each for each in read if first_write.get(id(each), len(numbers)) <= numbers[stage])


def _pairs(expr: Expr) -> Iterable[tuple[Expr, Expr]]:
    """Yield the pairs of parts that nobody would make equal on purpose."""
    for part in walk(expr):
        if isinstance(part, Ite):
            yield part.then, part.otherwise
        elif isinstance(part, Op) and part.op in ("-", *_COMPARISONS):
            terms = [*_terms(part.args[0], 1), *_terms(part.args[1], -1)]
            added = [term for sign, term in terms if sign > 0]
            yield from itertools.product(added, [term for sign, term in terms if sign < 0])
        elif isinstance(part, Op) and part.op == "&":
            left, right = part.args
            if isinstance(right, Op) and right.op == "~":  # as in the difference of two sets
                yield left, right.args[0]


def _terms(expr: Expr, sign: int) -> Iterator[tuple[int, Expr]]:
    """Yield the terms of a sum, with their signs."""
    todo = [(sign, expr)]
    while todo:
        sign, term = todo.pop()
        if isinstance(term, Op) and term.op in ("+", "-"):
            todo += [(sign, term.args[0]), (sign if term.op == "+" else -sign, term.args[1])]
        else:
            yield sign, term


def _is_same(left: Expr, right: Expr, renamed: Mapping[int, int]) -> bool:
    """Return whether both are written alike. ``renamed`` pairs the uids of their bound symbols."""
    if isinstance(left, Symbol) and isinstance(right, Symbol):
        return renamed.get(left.uid, left.uid) == right.uid
    if _head(left) != _head(right):
        return False
    if isinstance(left, Quantified) and isinstance(right, Quantified):
        renamed = {**renamed, **{mine.uid: its.uid for mine, its in zip(left.symbols, right.symbols, strict=True)}}
    return all(_is_same(mine, its, renamed) for mine, its in zip(in_scope(left), in_scope(right), strict=True))


def _head(expr: Expr) -> object:
    """Return what identifies ``expr``, apart from its operands."""
    match expr:
        case Const():
            return expr.type, expr.raw
        case Read():
            return id(expr.variable)
        case Lookup():
            return id(expr.table)
        case Let():
            return id(expr.definition)
        case Op():
            return expr.op
        case Quantified():
            return expr.kind, [symbol.domain for symbol in expr.symbols]
    return type(expr)

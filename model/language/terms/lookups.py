"""Rejects a value of the state that is looked up among Python's own values, outside any body.

    most = {Mode.BURST: 2}.get(mode, 1)     # 1 in every state: the dictionary does not hold the variable

Python hashes ``mode`` for each such lookup, however it is written. But it also does so for ``labels[mode]``, where the
variable itself is a key, and that is right. So `NoPythonValue.__hash__` asks this module, which finds the set or the
dictionary among the operands of the running instruction, and looks at its keys.
The comment ``# intended`` accepts the line.
"""

import enum
import linecache
from collections.abc import Iterable, Iterator
from types import BuiltinMethodType, FrameType, MappingProxyType, MethodWrapperType
from typing import Final

from gangproof.runtime.owners import owner_of
from model.language.python import stack
from model.language.python.bytecode import SUBSCRIPT
from model.language.python.errors import spec_line
from model.language.python.marks import INTENDED

_TABLES: Final[tuple[type, ...]] = (dict, set, frozenset, MappingProxyType, type({}.keys()))


def is_hopeless(frame: FrameType, symbolic: type) -> bool:
    """Return whether ``frame`` is searching a table that has members or numbers as keys, and nothing ``symbolic``."""
    if owner_of(frame).is_shipped or not stack.can_read_stacks():
        return False
    # Not `isinstance`, because a proof's stand-in for a parameter records the question for its class.
    kinds = {type(part) for part in _parts(_searched_keys(frame))}
    has_plain_keys = any(issubclass(kind, enum.Enum | int) for kind in kinds)
    if not has_plain_keys or any(issubclass(kind, symbolic) for kind in kinds):
        return False
    at = spec_line(frame)
    return not INTENDED.search(linecache.getline(at.file, at.line))


def _searched_keys(frame: FrameType) -> Iterable[object]:
    instruction = stack.instructions(frame.f_code).get(frame.f_lasti)
    if instruction is None:
        return ()
    if instruction.opname == "CONTAINS_OP":
        candidates = stack.operands(frame, 1)
    elif (instruction.opname, instruction.argval) == ("BINARY_OP", SUBSCRIPT):
        candidates = stack.operands(frame, 2)[:1]
    elif instruction.opname == "CALL":  # a bound method, or a method and its object
        callee, *arguments = stack.operands(frame, instruction.argval + 2)
        is_bound = type(callee) in (BuiltinMethodType, MethodWrapperType)
        candidates = [callee.__self__ if is_bound else callee, *arguments[:1]]
    else:
        return ()
    return next((table for table in candidates if issubclass(type(table), _TABLES)), ())


def _parts(keys: Iterable[object]) -> Iterator[object]:
    """Yield the keys, and in place of a tuple its items."""
    for key in keys:
        if isinstance(key, tuple):
            yield from _parts(key)
        else:
            yield key

"""Stops a call of a spec's function that does too much work. A `by_size` may list all subsets of 200 jobs."""

import itertools
import math
from collections.abc import Sequence
from types import FrameType
from typing import Any, Final

from gangproof.runtime.owners import owner_of
from model.language import Machine
from model.language.python import bytecode, stack
from model.language.python.errors import is_language
from model.language.terms.sizes import SET_ASIDE
from model.language.terms.tracing import OPEN
from model.parameters.family.callees import compiled_name

# In instructions and items, about a tenth of a second.
_MAX_WORK: Final = 100_000
_COMBINATORIAL: Final = (
    itertools.product,
    itertools.permutations,
    itertools.combinations,
    itertools.combinations_with_replacement,
)
# The arguments of BINARY_OP.
_PRODUCTS: Final = (5, 18)  # * and *=
_POWERS: Final = (3, 8, 16, 21)  # <<, **, <<= and **=
_EACH_CELL: Final = Machine._per_element.__code__  # the language has no limit on the size of a constant
_COLLECTIONS: Final = (range, list, tuple, set, frozenset, dict, str)


class TooMuchWork(BaseException):
    """No handler of ordinary errors in the spec should catch this."""


class Meter:
    """Traces one call. It counts all ``calls``, and collects the ``numbers`` that the user's functions mention."""

    def __init__(self) -> None:
        self.calls = 0
        self.numbers: Final[set[int]] = set()
        self.has_users_code = False
        self._work = 0
        self._loading: FrameType | None = None

    @property
    def is_exhausted(self) -> bool:
        return self._work > _MAX_WORK

    def on_call(self, frame: FrameType, _event: str, _argument: object) -> Any:
        self.calls += 1
        if self._loading is not None:
            return None
        if is_language(frame.f_code):
            if frame.f_code is _EACH_CELL:
                self._charge(1)
            return None
        is_own = owner_of(frame).is_users
        self.has_users_code |= is_own and not _is_generated(frame)
        if bytecode.is_module_code(frame.f_code):  # its work depends on no parameter
            self._loading = frame
            return self._on_event
        if is_own:
            self._note_numbers(frame)
        if (is_own and OPEN.recording is None) or SET_ASIDE.get() is not None:
            stack.trace_instructions(frame, self._on_event)
            return self._on_event
        return None

    def _note_numbers(self, frame: FrameType) -> None:
        literals = [
            instruction.argval
            for instruction in bytecode.instructions(frame.f_code)
            if instruction.opname == "LOAD_CONST"
        ]
        for value in (*literals, *map(frame.f_globals.get, frame.f_code.co_names)):
            items: Any = value if type(value) in (tuple, frozenset) else [value]
            self.numbers.update(item for item in items if type(item) is int)

    def _on_event(self, frame: FrameType, event: str, _argument: object) -> Any:
        if event == "opcode":
            self._charge(1 + _compiled_work(stack.instructions(frame.f_code)[frame.f_lasti], frame))
        elif event == "return" and frame is self._loading:
            self._loading = None
        return self._on_event

    def _charge(self, work: int) -> None:
        self._work += work
        if self.is_exhausted:
            raise TooMuchWork


def _is_generated(frame: FrameType) -> bool:
    """Whether it may be an annotation, or a method of a dataclass or named tuple."""
    code = frame.f_code
    return code.co_filename == "<string>" and code.co_name.startswith(("<", "__"))


def _compiled_work(instruction: stack.StackInstruction, frame: FrameType) -> int:
    """An estimate beforehand, because nothing interrupts ``[0] * quota`` or ``sum(range(quota))``."""
    if instruction.opname in ("LIST_EXTEND", "SET_UPDATE"):
        return _size(stack.operands(frame, 1)[0])
    if instruction.opname == "BINARY_OP":
        pair = stack.operands(frame, 2)
        if instruction.argval in _POWERS:
            return _size(pair[1])
        if instruction.argval in _PRODUCTS and any(type(operand) in _COLLECTIONS for operand in pair):
            return math.prod(map(_size, pair))
    if instruction.opname in stack.CALLS:
        callee, *arguments = stack.call_operands(frame, instruction)
        return _work_of_call(callee, arguments)
    return 0


def _work_of_call(callee: Any, arguments: Sequence[Any]) -> int:
    name = compiled_name(callee)
    if name is None:
        return 0
    if name[0] == "builtins":
        return sum(len(argument) for argument in arguments if type(argument) is range)
    if callee in _COMBINATORIAL:
        largest = min(max([len(arguments), *map(_size, arguments)]), _MAX_WORK.bit_length())
        return int(largest**largest)
    # A library may take any number, or tuple of numbers, for the shape of its result.
    shapes = (argument if type(argument) is tuple else [argument] for argument in arguments)
    return math.prod(_size(length) for shape in shapes for length in shape)


def _size(value: Any) -> int:
    if type(value) is int:
        return max(value, 1)
    return max(len(value), 1) if type(value) in _COLLECTIONS else 1

"""Initial states: the combinations of initial values that satisfy the machine's constraints."""

import math
from collections.abc import Iterator

import numpy as np
from numpy.typing import NDArray

from model.explore.codegen.native import Native
from model.explore.packing import PackedProgram
from model.language import Const, SpecError

_CHUNK = 1 << 14


class NoInitialState(SpecError):
    """No state satisfies the initial constraints. A search of many sets takes that as a rejection of one."""


def initial_batches(program: PackedProgram, native: Native, most: int) -> Iterator[NDArray[np.uint64]]:
    """Yield the packed initial states in arrays of at most ``most`` rows, in the order of `Semantics.initial_states`.

    Raises SpecError if there is none.
    """
    machine, layout = program.machine, program.layout
    choices = [
        sorted({Const(value).raw for value in one_of.values})
        for variable in machine.variables
        for _, one_of in machine.initial_choices(variable)
    ]
    least = [values[0] for values in choices]
    rows = [layout.pack([*least[: len(least) - len(ending)], *ending]) for ending in program.initial_endings]
    fixed = np.array(rows, np.uint64)
    total = len(fixed) * math.prod(map(len, choices))
    found, initially = 0, native.predicates_of([program.initially])
    for start in range(0, total, _CHUNK):
        numbers = np.arange(start, min(start + _CHUNK, total), dtype=np.int64)
        states = fixed[numbers % len(fixed)]
        stride = len(fixed)
        # The last cell changes fastest.
        for field, values in zip(reversed(layout.fields), reversed(choices), strict=True):
            if len(values) > 1:
                codes = np.array([(v - values[0]) % (1 << 64) for v in values], np.uint64)
                digit = (numbers // stride) % len(values)
                states[:, field.word] += codes[digit] << np.uint64(field.shift)
                stride *= len(values)
        bits = np.empty(len(states), np.uint64)
        initially(states.ctypes.data, len(states), bits.ctypes.data)
        chosen = np.ascontiguousarray(states[bits != 0])
        found += len(chosen)
        for first in range(0, len(chosen), most):
            yield chosen[first : first + most]
    if not found:
        constraints = machine.initial_constraints
        names = ", ".join(c.name for c in constraints)
        raise NoInitialState(
            f"{machine.name} has no initial state: no combination satisfies {names}", constraints[0].at
        )

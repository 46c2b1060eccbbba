"""The native code of one machine: its bytecode, and the kernels that run it."""

import ctypes
import functools
import threading
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Final

import numpy as np

from model.explore.codegen.bytecode import conditions_code, successors_code
from model.explore.codegen.canon import canon_text
from model.explore.codegen.jit import Code, compile_kernels, compile_text
from model.explore.codegen.translate import Kernel
from model.explore.kernels import analyses, edges, interpreter, rounds, table
from model.explore.kernels import context as c
from model.explore.kernels import opcodes as op
from model.explore.packing import PackedProgram
from model.results.node import Node

SHARDS: Final = 4  # the most that `interpreter.route` can count
_ALIGNMENT: Final = 128
_COMPILING: Final = threading.Lock()

Predicates = Callable[[int, int, int], None]
"""Takes the address of packed states, their number, and the address of one output word for each."""


@dataclass(frozen=True, slots=True)
class Kernels:
    """The kernels of the search. Pointers are passed as addresses, and calls release Python's global lock."""

    run: Callable[[int, int, int, int, int, int, int], int]
    expand: Callable[[int, int, int, int, int], int]
    evaluate: Callable[[int, int, int, int], None]
    records: Callable[[int, int, int, int, int], None]
    insert: Callable[[int, int, int, int], None]
    find: Callable[[int, int, int, int], None]
    rehash: Callable[[int], None]
    link: Callable[[int, int, int, int, int], None]
    code: Code


@functools.cache
def kernels(words: int, shards: int, collide: bool = False) -> Kernels:
    """The kernels for states of ``words`` words. ``collide`` gives all states the same hash, for tests."""
    entries = (
        rounds.run,
        interpreter.expand,
        interpreter.evaluate,
        interpreter.records,
        table.insert,
        table.find,
        table.rehash,
        edges.link,
    )
    code = compile_kernels(entries, WORDS=words, SHARDS=shards, COLLIDE=int(collide))
    return Kernels(**{each.__name__: code.kernel(each) for each in entries}, code=code)


@functools.cache
def _analyses() -> Code:
    return compile_kernels(
        (
            analyses.index_edges,
            analyses.components,
            analyses.flag_cycles,
            analyses.sweep,
            analyses.spread_back,
            analyses.most_costs,
            analyses.visit,
            analyses.classify,
            analyses.flag_values,
        )
    )


@functools.cache
def analysis_kernel(source: Kernel) -> Callable[..., int]:
    """The compiled form of a kernel of `model.explore.kernels.analyses`."""
    with _COMPILING:
        return _analyses().kernel(source)


class _Workspaces(threading.local):
    """The registers of the interpreter, separate for each thread."""

    def __init__(self, size: int) -> None:
        self._memory = np.empty(size + _ALIGNMENT, np.uint8)
        self.address: Final[int] = self._memory.ctypes.data + -self._memory.ctypes.data % _ALIGNMENT


class Native:
    """Computes successors and conditions of the packed states of one machine. Any thread may use it."""

    def __init__(self, program: PackedProgram, shards: int = SHARDS, collide: bool = False) -> None:
        self.shards: Final = shards
        self.kernels: Final = kernels(program.layout.words, shards, collide)
        self._layout: Final = program.layout
        self._successors: Final = successors_code(program)
        self._workspaces: Final = _Workspaces(self._successors.workspace)
        self._predicates: Final[dict[tuple[Node, ...], Predicates]] = {}
        self._codes: Final = [self.kernels.code]
        if program.canonical is not None:
            self._codes.append(compile_text(canon_text(program.canonical)))
            self._successors.words[op.CANON] = self._codes[-1].address("canonicalise")
        self.program_address: Final[int] = self._successors.words.ctypes.data

    @property
    def problems(self) -> list[str]:
        """Why compiled code could not be cached."""
        return sorted({code.problem for code in self._codes if code.problem is not None})

    @property
    def workspace(self) -> int:
        """The address of the calling thread's registers."""
        return self._workspaces.address

    def expand(self, block: int, first: int, last: int) -> int:
        """See `model.explore.kernels.interpreter.expand`."""
        return self.kernels.expand(block, self.program_address, self.workspace, first, last)

    def records(self, block: int, states: int, count: int) -> None:
        """See `model.explore.kernels.interpreter.records`."""
        self.kernels.records(block, self.program_address, self.workspace, states, count)

    def predicates_of(self, conditions: Sequence[Node]) -> Predicates:
        """A function that computes up to 64 ``conditions`` of each state as bits, the first in the lowest."""
        if (key := tuple(conditions)) not in self._predicates:
            self._predicates[key] = functools.partial(self.counter_of(conditions, ()), counters=0)
        return self._predicates[key]

    def counter_of(self, conditions: Sequence[Node], counted: Sequence[tuple[int, Node]]) -> Callable[..., None]:
        """The same with a fourth argument, the address of counters. Each state that satisfies a condition of
        ``counted`` increments the counter that is paired with it."""
        code = conditions_code(self._layout, conditions, counted)
        workspaces, evaluate = _Workspaces(code.workspace), self.kernels.evaluate

        def predicates(states: int, count: int, output: int, counters: int) -> None:
            block = np.zeros(c.SIZE, np.int64)
            block[c.STATES], block[c.OUTPUT], block[c.FIRED] = states, output, counters
            evaluate(block.ctypes.data, code.words.ctypes.data, workspaces.address, count)

        return predicates


def nap_address() -> int:
    """The address of a C function that sleeps for a number of microseconds."""
    library = ctypes.CDLL(None)
    return ctypes.cast(library.usleep, ctypes.c_void_p).value or 0

"""Computes the successors of arbitrary states outside a search, for random walks and replays.

The kernels log each event only once, until `Stepper.forget` is called.
"""

from dataclasses import dataclass
from typing import Final

import numpy as np
from numpy.typing import NDArray

from model.explore.codegen.native import Native
from model.explore.kernels import context as c
from model.explore.packing import PackedProgram
from model.explore.search.shard import Block, instances_of, rows_of

_ROOM = 1 << 12

Packed = NDArray[np.uint64]


@dataclass(frozen=True, slots=True)
class Successors:
    """The non-faulty steps of some states, grouped by source. ``counts`` has the number for each."""

    counts: NDArray[np.int64]
    _records: Packed
    _order: NDArray[np.int64]

    def pick(self, chosen: NDArray[np.int64]) -> tuple[NDArray[np.int64], Packed]:
        """The instances and packed targets of the steps at the positions ``chosen``."""
        records = self._records[self._order[chosen]]
        return instances_of(records), np.ascontiguousarray(records[:, :-1])


@dataclass(frozen=True, slots=True)
class Noted:
    """The first occurrence of an event: in the state of ``row``, or in its step of ``instance``."""

    event: int
    row: int
    instance: int | None


class Stepper:
    """Computes successors in its own buffers. Each thread needs its own."""

    def __init__(self, program: PackedProgram, native: Native) -> None:
        self._native: Final = native
        self._shards: Final = native.shards
        self._block: Final = Block(program, native.shards, _ROOM)

    def forget(self) -> None:
        """Mark all events as unseen."""
        self._block.seen[:] = 0
        self._block.words[c.LOG_COUNT] = 0

    def successors(self, states: Packed) -> Successors:
        """All steps from the packed ``states``, in a deterministic order."""
        states = np.ascontiguousarray(states)
        block = self._block
        block.words[c.STATES] = states.ctypes.data
        parts: list[Packed] = []
        bases: list[int] = []
        first = 0
        while first < len(states):
            last = self._native.expand(block.address, first, min(len(states), first + c.ROWS))
            for shard in range(self._shards):
                records = block.records(shard)
                if len(records):
                    parts.append(records.copy())
                    bases.append(first)
            first = last
        if not parts:
            none = np.zeros((0, states.shape[1] + 1), np.uint64)
            return Successors(np.zeros(len(states), np.int64), none, np.zeros(0, np.int64))
        records = np.concatenate(parts)
        rows = rows_of(records)
        if bases[-1]:
            rows += np.repeat(bases, [len(part) for part in parts])
        # NumPy sorts 16-bit integers in linear time.
        order = np.argsort(rows.astype(np.uint16) if len(states) <= 1 << 16 else rows, kind="stable")
        return Successors(np.bincount(rows, minlength=len(states)), records, order)

    def noted(self) -> list[Noted]:
        """The events logged since the last call, in order."""
        words = self._block.words
        found = [
            Noted(64 * word + bit, row, instance if instance >= 0 else None)
            for word, bits, row, instance in self._block.log[: words[c.LOG_COUNT]].tolist()
            for bit in range(64)
            if bits >> bit & 1
        ]
        words[c.LOG_COUNT] = 0
        return found

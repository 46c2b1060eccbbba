"""Spills the oldest states to disk when they do not fit in memory.

Each shard has an anonymous temporary file, which is mapped over the start of its state array, so the kernels need no
change. Old states are never written and rarely compared. Spilling costs one write per state, and one page read for each
comparison with a spilled state.
"""

import mmap
import os
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Final

import numpy as np

from model.explore.search.shard import Shard
from model.results.errors import FileError

_PIECE: Final = 1 << 24


class SpillError(FileError):
    """The spill directory cannot be used."""


class Spill:
    """Moves states to one file per shard in ``directory``. Raises SpillError if the files cannot be created."""

    def __init__(self, directory: Path, shards: int) -> None:
        self.directory: Final = directory
        self.problem: str | None = None
        self._moved: Final = [0] * shards
        try:
            # Anonymous files disappear however the process ends.
            self._files: Final = [
                tempfile.TemporaryFile(dir=directory, buffering=0)  # noqa: SIM115 - open as long as states are there
                for _ in range(shards)
            ]
        except OSError as error:
            raise SpillError(f"states cannot be moved to {directory}: {error.strerror}") from None

    @property
    def bytes(self) -> int:
        """Bytes spilled in total."""
        return sum(self._moved)

    def bytes_of(self, shard: int) -> int:
        """Bytes spilled from one shard."""
        return self._moved[shard]

    def move(self, shards: Sequence[Shard]) -> int:
        """Spill the older half of the states in memory, and return the bytes moved. A failure sets ``problem``."""
        total = 0
        for number, shard in enumerate(shards):
            first = self._moved[number]
            size = (shard.count * shard.row_bytes - first) // 2 // mmap.PAGESIZE * mmap.PAGESIZE
            if size <= 0 or self.problem is not None:
                continue
            try:
                self._write(number, shard, first, first + size)
                shard.rows.replace(first, first + size, self._files[number].fileno())
            except (OSError, MemoryError) as error:
                reason = error.strerror if isinstance(error, OSError) else error
                self.problem = f"states could not be moved to {self.directory}: {reason}"
                continue
            self._moved[number] += size
            total += size
        return total

    def _write(self, number: int, shard: Shard, first: int, last: int) -> None:
        view = shard.rows.view(last // 8).view(np.uint8).data
        descriptor = self._files[number].fileno()
        while first < last:
            first += os.pwrite(descriptor, view[first : min(last, first + _PIECE)], first)

    def expect(self, shards: Sequence[Shard], in_order: bool) -> None:
        """Advise the system whether spilled states will be read sequentially or at random."""
        for moved, shard in zip(self._moved, shards, strict=True):
            shard.rows.expect(0, moved, in_order)

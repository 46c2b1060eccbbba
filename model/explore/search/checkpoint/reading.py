"""Loads a checkpoint into a new search, which then goes on as if it had never been interrupted.

The file has a JSON header with all sizes, then *sections*, which are the search's arrays as they were in memory, and
then their checksum. A search divides its states among *shards*, each with a hash table. `read` takes these steps:

1. It refuses a file of another spec, of the wrong size, or with more states than the budget allows.
2. It reads each section straight into its array, because a copy of the states might not fit in memory.
3. It compares the checksum, and only then rebuilds the hash tables, which are not stored.
4. It makes up for what the file of an earlier release lacks.
"""

import hashlib
import os
from pathlib import Path
from typing import Any, BinaryIO

import numpy as np
from numpy.typing import NDArray

from model.explore.kernels import context as c
from model.explore.search.checkpoint.earlier_releases import adapt_to_this_release, upgraded
from model.explore.search.checkpoint.file_format import (
    CHECKSUM_BYTES,
    PIECE_BYTES,
    CheckpointError,
    Header,
    boundaries,
    read_header,
)
from model.explore.search.checkpoint.matching import mismatch
from model.explore.search.events import Occurrence
from model.explore.search.levels import StoredState
from model.explore.search.search import Search

_WORD_BYTES = 8


def read(path: Path, search: Search) -> None:
    """Restore the checkpoint at ``path`` into a new ``search``.

    Raises CheckpointError if it is damaged, belongs to another machine, or exceeds the budgets of ``search``.
    """
    try:
        with path.open("rb") as file:
            header = read_header(path, file)
            present_header, stored = upgraded(header, search.program)
            difference = mismatch(present_header, search, stored)
            if difference is not None:
                raise CheckpointError(f"{path} {difference}")
            _Loader(path, file, header, search, event_count=len(stored.events)).load()
            adapt_to_this_release(path, header, search, stored)
    except OSError as error:
        raise CheckpointError(f"the checkpoint {path} cannot be read: {error.strerror}") from None


class _Loader:
    """Reads the sections of ``file``, which stands after its ``header``, into ``search``.

    An *event* is something that a search watches for, such as a violation. The program that wrote the file had
    ``event_count`` of them, which may be more than today's has.
    """

    def __init__(self, path: Path, file: BinaryIO, header: Header, search: Search, event_count: int) -> None:
        self._path = path
        self._file = file
        self._header = header
        self._search = search
        self._state_count: int = sum(header["counts"])
        self._event_bits = np.empty(event_count // 64 + 1, np.uint64)
        """A buffer for one shard's record of which events have occurred."""
        self._checksum = hashlib.sha256()

    def load(self) -> None:
        self._check_size()
        self._check_budget()
        self._read_boundaries()
        self._read_counters()
        try:
            self._read_states()
            if self._file.read(CHECKSUM_BYTES) != self._checksum.digest():
                raise self._damaged("its contents were changed")
            self._search.growth.refill()  # the hash tables
        except MemoryError:
            problem = f"has {self._state_count:,} states; there is not enough memory for them"
            raise CheckpointError(f"{self._path} {problem}") from None
        for event, shard, number, instance in self._header["first"]:
            self._search.first[event] = Occurrence(StoredState(shard, number), instance)

    def _check_size(self) -> None:
        search = self._search
        boundary_bytes = _WORD_BYTES * sum(self._header["rows"]) * len(search.shards)
        counter_bytes = sum(self._event_bits.nbytes + shard.block.fired.nbytes for shard in search.shards)
        state_bytes = _WORD_BYTES * search.program.layout.words * self._state_count
        expected = self._file.tell() + boundary_bytes + counter_bytes + state_bytes + CHECKSUM_BYTES
        found = os.fstat(self._file.fileno()).st_size
        if found != expected:
            raise self._damaged(f"it has {found:,} bytes instead of {expected:,}")

    def _check_budget(self) -> None:
        budget = self._search.limits.states
        if budget is not None and self._state_count > budget:
            problem = f"has {self._state_count:,} states, more than the state budget of {budget:,}"
            raise CheckpointError(f"{self._path} {problem}")

    def _read_boundaries(self) -> None:
        """Read where each level and batch of the search begins. Each table has a column for each shard."""
        for table, length in zip(boundaries(self._search), self._header["rows"], strict=True):
            if length:
                for column in table.columns:
                    values = np.empty(length, np.int64)
                    self._fill(values)
                    del column[:]
                    column.frombytes(values.tobytes())

    def _read_counters(self) -> None:
        """Read which events each shard has seen, and how often it has fired each action."""
        for shard in self._search.shards:
            self._fill(self._event_bits)
            shard.block.seen[:] = self._event_bits[: len(shard.block.seen)]
            self._fill(shard.block.fired)

    def _read_states(self) -> None:
        header, growth = self._header, self._search.growth
        growth.allow(header["bits"], header["room"], header["counts"])  # allocates the stored sizes
        for shard, count, expanded in zip(self._search.shards, header["counts"], header["expanded"], strict=True):
            words_per_state = shard.row_bytes // _WORD_BYTES
            states_per_piece = max(1, PIECE_BYTES // shard.row_bytes)
            for first in range(0, count, states_per_piece):
                end = min(count, first + states_per_piece)
                self._fill(shard.rows.view(end * words_per_state)[first * words_per_state :])
                shard.block.words[c.COUNT] = end  # the compiled code keeps its counts in these words
                growth.relieve()  # moves states to disk, if memory is short and the search may do so
            shard.block.words[c.NEXT] = expanded

    def _fill(self, array: NDArray[Any]) -> None:
        """Overwrite ``array`` with the next bytes of the file, and add them to the checksum."""
        unfilled = array.reshape(-1).view(np.uint8).data
        while len(unfilled):
            size = self._file.readinto(unfilled[:PIECE_BYTES])  # type: ignore[attr-defined]
            if not size:
                raise self._damaged("it ends too early")
            self._checksum.update(unfilled[:size])
            unfilled = unfilled[size:]

    def _damaged(self, how: str) -> CheckpointError:
        return CheckpointError(f"{self._path} is damaged: {how}")

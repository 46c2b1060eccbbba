"""Storage for the edges of the state graph: the steps that change the state, by shard and in order of their source."""

import contextlib
from collections.abc import Sequence
from typing import Any, Final

import numpy as np

from model.explore.kernels import context as c
from model.explore.packing import PackedProgram
from model.explore.search.growth import Growth
from model.explore.search.memory import addresses_are_free, reserve, sparse
from model.explore.search.shard import Block, Shard

_MIN_BUDGET = 64 << 20


def smallest(bits: int) -> np.dtype[Any]:
    """The smallest unsigned type with this many bits, at most 64."""
    return next(np.dtype(d) for d in (np.uint8, np.uint16, np.uint32, np.uint64) if 8 * np.dtype(d).itemsize >= bits)


def instance_type(program: PackedProgram) -> np.dtype[Any]:
    """A type that holds the number of any instance, and the number of edges of any state."""
    return smallest(max((each.number + 1 for each in program.instances), default=0).bit_length())


class Edges:
    """Room for ``capacity`` edges and as many states in each shard. Only what is written takes memory.

    The arrays have a row for each shard. See `model.explore.kernels.edges`. May raise MemoryError.
    """

    def __init__(self, program: PackedProgram, shards: int, capacity: int) -> None:
        self.targets: Final = sparse(shards, capacity, np.dtype(np.int32))
        self.instances: Final = sparse(shards, capacity, instance_type(program))
        self.degrees: Final = sparse(shards, capacity, instance_type(program))

    def attach(self, shard: int, block: Block) -> None:
        """Make ``block`` record the edges of ``shard``."""
        for slot, array in ((c.TARGETS, self.targets), (c.INSTANCES, self.instances), (c.DEGREES, self.degrees)):
            block.words[slot] = array[shard].ctypes.data
        block.words[c.INSTANCE_BYTES], block.words[c.EDGE_LIMIT] = self.instances.itemsize, self.targets.shape[1]

    def nbytes(self, block: Block) -> int:
        """Memory that ``block`` has filled."""
        size = self.instances.itemsize
        return int(block.words[c.EDGE] * (4 + size) + block.words[c.LINKED] * size)


class Recording:
    """Records edges during a search, which saves expanding all states again.

    It uses only spare memory: it ends once it and the search together take half of the budget.
    """

    def __init__(self, program: PackedProgram, shards: Sequence[Shard], growth: Growth, *, wanted: bool) -> None:
        self._blocks: Final = [shard.block for shard in shards]
        self._growth: Final = growth
        self._edges: Edges | None = None
        if wanted and addresses_are_free() and growth.limit >= _MIN_BUDGET:
            capacity = min(growth.limit, reserve()) // 4 // len(shards) // (4 + 2 * instance_type(program).itemsize)
            with contextlib.suppress(MemoryError):
                self._edges = Edges(program, len(shards), capacity)
                for number, block in enumerate(self._blocks):
                    self._edges.attach(number, block)

    @property
    def fits(self) -> bool:
        """Whether recording can continue."""
        if self._edges is None or not all(block.words[c.TARGETS] for block in self._blocks):
            return False
        return 2 * (self._growth.memory + sum(map(self._edges.nbytes, self._blocks))) <= self._growth.limit

    def drop(self) -> None:
        """End recording, and free the edges."""
        if self._edges is not None:
            self._edges = None
            for block in self._blocks:
                block.words[c.TARGETS] = 0

    def take(self) -> Edges | None:
        """End recording, and return the edges if every state has them."""
        edges = self._edges
        self.drop()
        return edges if all(block.words[c.LINKED] == block.words[c.COUNT] for block in self._blocks) else None

"""Arrays that grow without copying, and the amount of memory available.

An array is an anonymous mapping. Untouched pages cost no memory, so it can reserve addresses far beyond its size. Large
arrays ask for huge pages, because TLB misses dominate random access to a large table.
"""

import ctypes
import functools
import mmap
import os
import sys
from pathlib import Path
from typing import Any

import numpy as np
from numpy.typing import NDArray

from gangproof.runtime.capacity import free_memory
from gangproof.runtime.errors import explain_platform

with explain_platform("the model checker"):
    import resource

_HUGE = 2 << 20
LARGE = 2 << 20
"""Arrays of this size ask for huge pages."""
_BEYOND = 16
_MAP_FIXED = 0x10  # Linux, BSD and macOS alike
_SHARE = 0.8
# The part of a ulimit that is left for thread stacks, the compiler and the report.
_HEADROOM = 96 << 20
# Linux: do not reserve swap for pages that may never be written.
_NO_RESERVE = mmap.MAP_NORESERVE if hasattr(mmap, "MADV_HUGEPAGE") else 0


class Array:
    """A growable block of ``size`` zeroed bytes.

    It grows in place up to ``reserved`` bytes, if the system grants the addresses. Beyond that it may move, and the
    moved part stays in small pages, which is slower.
    """

    def __init__(self, size: int, reserved: int = 0) -> None:
        self._size = max(size, mmap.PAGESIZE)
        self._map = _reserve(reserved, self._size) or _mapped(self._size)
        # Huge pages must be aligned.
        self._first = -address_of(self._map) % _HUGE if len(self._map) >= self._size + _HUGE else 0
        self._maps_file = False
        _ask_for_huge_pages(self._map, self._first, self._size)

    @property
    def size(self) -> int:
        return self._size

    @property
    def reserved(self) -> int:
        """The size up to which the array grows in place."""
        return len(self._map) - self._first

    @property
    def address(self) -> int:
        """The start address, valid until `grow`."""
        return address_of(self._map) + self._first

    def view(self, count: int) -> NDArray[np.uint64]:
        """The first ``count`` words of 64 bits. `grow` fails while a view is alive, unless it grows in place."""
        return np.frombuffer(self._map, np.uint64, count, self._first)

    def replace(self, first: int, last: int, file: int) -> None:
        """Map the page-aligned bytes ``first`` to ``last`` read-only from the same offsets of ``file``.

        Afterwards the array can only grow in place. Raises MemoryError on failure.
        """
        place = self.address + first
        flags = mmap.MAP_SHARED | _MAP_FIXED
        if _libc().mmap(place, last - first, mmap.PROT_READ, flags, file, first) != place:
            raise MemoryError(f"a file could not be mapped: {os.strerror(ctypes.get_errno())}")
        self._maps_file = True
        self.expect(first, last, in_order=False)

    def expect(self, first: int, last: int, in_order: bool) -> None:
        """Advise the system whether the bytes ``first`` to ``last`` will be read sequentially or at random."""
        if last > first:
            advice = mmap.MADV_NORMAL if in_order else mmap.MADV_RANDOM
            self._map.madvise(advice, self._first + first, last - first)

    def grow(self, size: int) -> None:
        """Resize to ``size`` bytes, or raise MemoryError."""
        if size > self.reserved:
            if self._maps_file:
                # A copy would bring the file's bytes back into memory, where no budget counts them.
                raise MemoryError(f"{size} bytes are more than the addresses reserved for an array on disk")
            if size - self.reserved > max(_HUGE, _below_ulimit()):
                raise MemoryError(f"{size} bytes are more than the ulimit leaves")
            try:
                self._map.resize(self._first + size)
            except SystemError:
                # macOS has no mremap.
                larger = _mapped(self._first + size)
                used = self._first + self._size
                larger[:used] = memoryview(self._map)[:used]
                self._map = larger
            except (OSError, ValueError) as error:
                raise MemoryError(f"{size} bytes could not be mapped: {error}") from error
        self._size = size
        if size >= LARGE:
            # Round up, or the end of the array would get small pages at each of its sizes.
            _ask_for_huge_pages(self._map, self._first, -(-size // _HUGE) * _HUGE)


@functools.cache
def _libc() -> ctypes.CDLL:
    """The C library, because Python's mmap cannot map at a fixed address."""
    library = ctypes.CDLL(None, use_errno=True)
    word, number = ctypes.c_size_t, ctypes.c_int
    library.mmap.argtypes = [word, word, number, number, number, ctypes.c_int64]
    library.mmap.restype = word
    return library


def address_of(memory: mmap.mmap | NDArray[Any]) -> int:
    """The address of writable, contiguous memory that is not empty. Several times faster than ``ctypes.data``."""
    return ctypes.addressof(ctypes.c_char.from_buffer(memory))


def _mapped(size: int) -> mmap.mmap:
    try:
        flags = mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS | _NO_RESERVE
        return mmap.mmap(-1, size, flags=flags)
    except (OSError, OverflowError) as error:
        raise MemoryError(f"{size} bytes could not be mapped: {error}") from error


def _reserve(wanted: int, least: int) -> mmap.mmap | None:
    """Map as many addresses as possible up to ``wanted`` bytes; None unless they exceed ``least``."""
    if _addresses_count():
        return None
    wanted = min(wanted, _below_ulimit() // 32)  # leave room for the other arrays
    while wanted > least + _HUGE:
        try:
            return _mapped(wanted + _HUGE)
        except MemoryError:
            # The address space is limited.
            wanted //= 4
    return None


@functools.cache
def _addresses_count() -> bool:
    """Whether the system charges reserved addresses as memory (strict overcommit)."""
    try:
        return Path("/proc/sys/vm/overcommit_memory").read_text().strip() == "2"
    except OSError:
        # macOS has no /proc, and charges a page only when it is written.
        return False


def _ask_for_huge_pages(where: mmap.mmap, first: int, size: int) -> None:
    if size >= LARGE and hasattr(mmap, "MADV_HUGEPAGE"):
        try:
            where.madvise(mmap.MADV_HUGEPAGE, first, size // mmap.PAGESIZE * mmap.PAGESIZE)
        except OSError:
            # Huge pages are only an optimisation.
            return


@functools.cache
def keep_freed_memory() -> None:
    """Make glibc reuse freed arrays of up to 32 MiB, instead of unmapping them and faulting new pages in.

    Freeing one block of that size raises its thresholds. Other allocators are not affected.
    """
    if addresses_are_free():
        np.empty(31 << 20, np.uint8)


def sparse(rows: int, columns: int, kind: np.dtype[Any]) -> NDArray[Any]:
    """Zeros that take memory only where they are written. Each row starts in small pages, as it may stay short."""
    row = columns * kind.itemsize
    where = _mapped(max(1, rows * row))
    for first in range(0, rows * row, row):
        _ask_for_huge_pages(where, (first + _HUGE) // mmap.PAGESIZE * mmap.PAGESIZE, row - _HUGE)
    return np.frombuffer(where, kind, rows * columns).reshape(rows, columns)


@functools.cache
def reserve(beyond: bool = False) -> int:
    """The address reserve of one array: the physical memory, or with ``beyond`` a multiple of it."""
    return os.sysconf("SC_PHYS_PAGES") * mmap.PAGESIZE * (_BEYOND if beyond else 1)


def available_memory() -> int:
    """Bytes available to this process: the least of free memory, the cgroup limit and the ulimit."""
    return min(free_memory(), _below_ulimit())


def addresses_are_free() -> bool:
    """Whether addresses that are mapped but never written cost nothing."""
    return _below_ulimit() == sys.maxsize and not _addresses_count()


def _below_ulimit() -> int:
    """Bytes that arrays may still map under ``ulimit -v`` and ``-d``, which count addresses, used or not."""
    left = sys.maxsize
    for kind, taken in ((resource.RLIMIT_AS, "vms"), (resource.RLIMIT_DATA, "data")):
        if (allowed := resource.getrlimit(kind)[0]) != resource.RLIM_INFINITY:
            import psutil

            # psutil has no "data" on macOS. A mapping beyond that limit still raises MemoryError.
            used = getattr(psutil.Process().memory_info(), taken, 0)
            left = min(left, allowed - used - _HEADROOM)
    return max(0, left)


def default_budget() -> int:
    """The default memory budget in bytes."""
    return int(available_memory() * _SHARE)

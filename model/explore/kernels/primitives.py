"""Pointers and machine operations for kernels. Every value is a 64-bit integer."""

from collections.abc import Callable, Mapping
from typing import ClassVar, Self

WORDS: int = 0
"""64-bit words of a state. This and SHARDS are replaced when a kernel is compiled."""
SHARDS: int = 0


class Pointer(int):
    """The address of an array. ``I64(address)`` casts; adding an integer advances by elements."""

    bits: ClassVar[int]
    signed: ClassVar[bool] = False

    def __add__(self, elements: int) -> Self:
        raise NotImplementedError

    def __getitem__(self, index: int) -> int:
        raise NotImplementedError

    def __setitem__(self, index: int, value: int) -> None:
        raise NotImplementedError


class I8(Pointer):
    """Signed bytes."""

    bits, signed = 8, True


class U8(Pointer):
    """Unsigned bytes."""

    bits = 8


class U16(Pointer):
    """Unsigned 16-bit integers."""

    bits = 16


class I32(Pointer):
    """Signed 32-bit integers."""

    bits, signed = 32, True


class U32(Pointer):
    """Unsigned 32-bit integers."""

    bits = 32


class I64(Pointer):
    """64-bit integers."""

    bits, signed = 64, True


def inline[F: Callable[..., object]](function: F) -> F:
    """Compile the function into each of its callers."""
    function.__dict__["inline"] = True
    return function


def llvm[F: Callable[..., object]](body: str | Callable[[Mapping[str, int]], str]) -> Callable[[F], F]:
    """Give a function its body as LLVM text. Parameters are ``i64 %name``, and it returns an ``i64``.

    ``$WORDS`` stands for the number of words of a state. A callable ``body`` is given all such constants.
    """

    def decorate(function: F) -> F:
        function.__dict__["llvm"] = body
        return function

    return decorate


unrolled = range
"""A loop with a constant bound that is unrolled."""


@inline
@llvm("%p = inttoptr i64 %address to ptr\ncall void @llvm.prefetch.p0(ptr %p, i32 0, i32 3, i32 1)\nret i64 0")
def prefetch(address: int) -> None:
    """Start loading a cache line. The address need not be valid."""


@inline
@llvm("%p = inttoptr i64 %address to ptr\ncall void @llvm.prefetch.p0(ptr %p, i32 0, i32 2, i32 1)\nret i64 0")
def prefetch_far(address: int) -> None:
    """The same from main memory into the second-level cache, which can have more loads in flight than the first."""


@inline
@llvm("""%source = inttoptr i64 %line to ptr
%target = inttoptr i64 %to to ptr
%v = load <8 x i64>, ptr %source, align 64
store <8 x i64> %v, ptr %target, align 64, !nontemporal !{i32 1}
ret i64 0""")
def stream_line(line: int, to: int) -> None:
    """Copy an aligned cache line with a non-temporal store. The next atomic operation makes it visible."""


def _load_state(name: str) -> str:
    return f"%{name}.p = inttoptr i64 %{name} to ptr\n%{name}.v = load <$WORDS x i64>, ptr %{name}.p, align 8"


_STORE_STATE = "%to.p = inttoptr i64 %to to ptr\nstore <$WORDS x i64> %state.v, ptr %to.p, align 8\nret i64 0"


@inline
@llvm(f"{_load_state('state')}\n{_STORE_STATE}")
def copy_state(state: int, to: int) -> None:
    """Copy a packed state."""


@inline
@llvm(f"""{_load_state("old")}
{_load_state("keep")}
{_load_state("add")}
%kept = and <$WORDS x i64> %old.v, %keep.v
%state.v = add <$WORDS x i64> %kept, %add.v
{_STORE_STATE}""")
def update_state(old: int, keep: int, add: int, to: int) -> None:
    """Write ``(old & keep) + add``, word by word."""


@inline
@llvm("%n = call i64 @llvm.cttz.i64(i64 %word, i1 false)\nret i64 %n")
def lowest_bit(word: int) -> int:
    """The position of the lowest set bit, or 64."""
    raise NotImplementedError


@inline
@llvm("%n = call i64 @llvm.ctpop.i64(i64 %word)\nret i64 %n")
def bit_count(word: int) -> int:
    """The number of set bits."""
    raise NotImplementedError


@inline
@llvm("%p = inttoptr i64 %address to ptr\n%v = load atomic i64, ptr %p seq_cst, align 8\nret i64 %v")
def atomic_load(address: int) -> int:
    """Read a word that other threads write."""
    raise NotImplementedError


@inline
@llvm("%p = inttoptr i64 %address to ptr\n%v = atomicrmw add ptr %p, i64 1 seq_cst\nret i64 %v")
def atomic_increment(address: int) -> None:
    """Add one to a word that other threads write."""


@inline
@llvm("%f = inttoptr i64 %address to ptr\ncall void %f(i64 %first, i64 %second)\nret i64 0")
def call(address: int, first: int, second: int) -> None:
    """Call the C function at ``address`` with up to two integers."""


@inline
def load_sized(array: int, size: int, index: int) -> int:
    """Read from an array of unsigned integers of 1, 2 or 4 bytes."""
    if size == 1:
        return U8(array)[index]
    if size == 2:
        return U16(array)[index]
    return U32(array)[index]


@inline
def store_sized(array: int, size: int, index: int, value: int) -> None:
    """Write to an array of integers of 1, 2, 4 or 8 bytes."""
    if size == 1:
        U8(array)[index] = value
    elif size == 2:
        U16(array)[index] = value
    elif size == 4:
        U32(array)[index] = value
    else:
        I64(array)[index] = value

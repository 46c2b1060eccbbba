"""Decompresses files within limits, so that a decompression bomb is refused before it fills the memory."""

from __future__ import annotations

import bz2
import gzip
import io
import lzma
import zlib
from typing import IO, Final, cast

from reference.parsing.document import ManifestError

MAX_BYTES: Final = 8 * 2**30
"""kubectl prints about 2.5 GiB of JSON for 5,000 nodes and 150,000 pods, and twice that with managedFields."""
ERRORS: Final = (OSError, EOFError, zlib.error, lzma.LZMAError)
"""What a damaged stream raises."""
FREE_BYTES: Final = 2**26
"""Any content may expand to this size. More is kept in memory only after it is known to be within the limits."""
_MAX_RATIO: Final = 300  # dumps compress up to a hundredfold, a gzip bomb a thousandfold
_BLOCK: Final = 2**20
_GZIP: Final = b"\x1f\x8b"
_BZIP2: Final = tuple(b"BZh%d1AY&SY" % level for level in range(1, 10))
_XZ: Final = b"\xfd7zXZ\0"


def is_compressed(head: bytes) -> bool:
    """Return whether data that starts with ``head`` is in the format of gzip, bzip2 or xz."""
    return head.startswith((_GZIP, _XZ, *_BZIP2))


def check_expansion(size: int, packed: int, file: str) -> None:
    """Raise ManifestError if ``packed`` bytes may not expand to ``size``."""
    if size > MAX_BYTES:
        raise ManifestError(f"the content is larger than {MAX_BYTES >> 20} MiB", "", file)
    if size > FREE_BYTES + _MAX_RATIO * packed:
        text = f"the content is larger than {FREE_BYTES >> 20} MiB and over {_MAX_RATIO} times its compressed size"
        raise ManifestError(f"{text}; decompress it first if you trust it", "", file)


class Expanding(io.RawIOBase):
    """Reads a stream, decompressed if it is compressed. Raises ManifestError as soon as it exceeds a limit."""

    def __init__(self, packed: IO[bytes], file: str) -> None:
        packed.seek(0)
        head = packed.read(16)
        packed.seek(0)
        self._packed, self._file, self._size = packed, file, 0
        self._stream = packed
        if is_compressed(head):
            module = gzip if head.startswith(_GZIP) else lzma if head.startswith(_XZ) else bz2
            self._stream = cast(IO[bytes], module.open(packed))

    def read(self, size: int = -1, /) -> bytes:
        """Return at most one block."""
        block = self._stream.read(_BLOCK if size < 0 else min(size, _BLOCK))
        self._size += len(block)
        check_expansion(self._size, self._packed.tell(), self._file)
        return block


def expanded_size(packed: IO[bytes], file: str) -> int:
    """Return the size of the content, without keeping it. Raise ManifestError or one of ``ERRORS``."""
    return sum(map(len, iter(Expanding(packed, file).read, b"")))


def decompress(data: bytes, file: str) -> bytes:
    """Return the content of compressed data. Raise ManifestError or one of ``ERRORS``."""
    content, is_checked = io.BytesIO(), False
    for block in iter(Expanding(io.BytesIO(data), file).read, b""):
        content.write(block)
        if content.tell() > FREE_BYTES and not is_checked:
            is_checked = expanded_size(io.BytesIO(data), file) > 0
    return content.getvalue()

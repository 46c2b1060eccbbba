"""Decompresses files within limits, so that a decompression bomb is refused before it fills the memory."""

import io
import re
from collections.abc import Iterator
from typing import IO, Final

from reference.parsing.document import ManifestError

MAX_BYTES: Final = 8 * 2**30
"""kubectl prints about 2.5 GiB of JSON for 5,000 nodes and 150,000 pods, and twice that with managedFields."""
FREE_BYTES: Final = 2**26
"""Any content may expand to this size. More is kept in memory only after it is known to be within the limits."""
_MAX_RATIO: Final = 300  # dumps compress up to a hundredfold, a gzip bomb a thousandfold
_BLOCK: Final = 2**20
_NOT_TEXT: Final = re.compile(rb"[^\t\n\r -~]")


def decompressing(packed: IO[bytes]) -> IO[bytes]:
    """Return a stream of the content, which may be compressed with gzip, bzip2, xz or zstd."""
    packed.seek(0)
    head = packed.read(16)
    packed.seek(0)
    if not _NOT_TEXT.search(head):
        return packed
    from xopen import xopen  # slow to load, and most inputs are plain text

    return xopen(packed, "rb", threads=0)


def is_compressed(data: bytes) -> bool:
    """Return whether ``data`` begins like one of those formats."""
    return decompressing(stream := io.BytesIO(data)) is not stream


def check_expansion(size: int, packed: int, file: str) -> None:
    """Raise ManifestError if ``packed`` bytes may not expand to ``size``."""
    if size > MAX_BYTES:
        raise ManifestError(f"the content is larger than {MAX_BYTES >> 20} MiB", "", file)
    if size > FREE_BYTES + _MAX_RATIO * packed:
        text = f"the content is larger than {FREE_BYTES >> 20} MiB and over {_MAX_RATIO} times its compressed size"
        raise ManifestError(f"{text}; decompress it first if you trust it", "", file)


def blocks(packed: IO[bytes], file: str) -> Iterator[bytes]:
    """Yield the content. Raise ManifestError if it is damaged, and as soon as it exceeds a limit."""
    stream, size = decompressing(packed), 0
    while True:
        try:
            block = stream.read(_BLOCK)
        except MemoryError:
            raise
        except Exception as error:  # noqa: BLE001 - each of xopen's libraries has its own errors
            raise ManifestError(f"the file cannot be read ({error})", "", file) from None
        if not block:
            return
        check_expansion(size := size + len(block), packed.tell(), file)
        yield block


def expanded_size(packed: IO[bytes], file: str) -> int:
    """Return the size of the content, without keeping it. Raise ManifestError."""
    return sum(map(len, blocks(packed, file)))


def decompress(data: bytes, file: str) -> bytes:
    """Return the content of compressed data. Raise ManifestError."""
    content, is_checked = io.BytesIO(), False
    for block in blocks(io.BytesIO(data), file):
        content.write(block)
        if content.tell() > FREE_BYTES and not is_checked:
            is_checked = expanded_size(io.BytesIO(data), file) > 0
    return content.getvalue()

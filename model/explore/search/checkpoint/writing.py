"""Writes a checkpoint, the file from which a search resumes, without ever losing a file that is there.

A search may be killed while it writes gigabytes, and two searches may be given one path. So `write` takes these steps:

1. It refuses a path that holds anything but a checkpoint of the same spec, or one that has more states than ours.
2. It writes to a new file beside that, such as ``run.checkpoint.3fa9c01b77e2.part``, and flushes it to the disk.
3. It renames that file, which replaces the old one atomically.

A killed run leaves its ``.part`` file behind, and the next `write` deletes it.
"""

import contextlib
import glob
import hashlib
import os
import secrets
import stat
from pathlib import Path
from typing import BinaryIO

from gangproof.runtime.errors import explain_platform
from model.explore.search.checkpoint.earlier_releases import upgraded
from model.explore.search.checkpoint.file_format import (
    CHECKSUM_BYTES,
    MAGIC,
    PIECE_BYTES,
    CheckpointError,
    encode_head,
    read_header,
    sections,
)
from model.explore.search.checkpoint.matching import mismatch
from model.explore.search.search import Search

with explain_platform("the model checker"):
    import fcntl


class LongerCheckpoint(CheckpointError):
    """The file is kept, because it has a longer search of the same machine."""


def write(path: Path, search: Search) -> int:
    """Write ``search`` to ``path`` and return the size. It must be between batches and have dropped no states.

    On OSError or CheckpointError, the previous file is intact.
    """
    check_target(path, search)
    _check_progress(path, search)
    target = Path(os.path.realpath(path))
    _remove_abandoned(target)
    # O_EXCL protects the user's files and those of other runs.
    part = target.with_name(f"{target.name}.{secrets.token_hex(6)}.part")
    descriptor = os.open(part, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o666)
    try:
        with os.fdopen(descriptor, "wb", buffering=0) as file:
            with contextlib.suppress(OSError):  # where locks fail, `_remove_abandoned` removes nothing
                fcntl.flock(file, fcntl.LOCK_EX)
            size = _write(file, search)
            os.fsync(file.fileno())
            _check_progress(path, search)  # another run may have written it meanwhile
            part.rename(target)
    except BaseException:
        with contextlib.suppress(OSError):
            part.unlink()
        raise
    _flush_directory(target.parent)
    return size


def _flush_directory(path: Path) -> None:
    """Make a rename survive a crash, on the file systems that can."""
    with contextlib.suppress(OSError):
        directory = os.open(path, os.O_RDONLY)
        try:
            os.fsync(directory)
        finally:
            os.close(directory)


def _remove_abandoned(target: Path) -> None:
    """Delete the partial files of killed runs.

    A writer locks its file before the first byte, so an unlocked file that starts with the magic has no writer.
    """
    for part in target.parent.glob(f"{glob.escape(target.name)}.{'[0-9a-f]' * 12}.part"):
        with contextlib.suppress(OSError), part.open("rb") as file:
            fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
            if file.read(len(MAGIC)) == MAGIC:
                part.unlink()


def check_target(path: Path, search: Search | None = None) -> None:
    """Raise CheckpointError unless a checkpoint may be written to ``path``.

    An existing file must be empty or a checkpoint, and of the same machine as ``search`` if that is given.
    """
    target = Path(os.path.realpath(path)) if path.is_symlink() else path
    if not target.parent.is_dir():
        raise CheckpointError(f"the checkpoint {path} cannot be written: there is no directory {target.parent}")
    if not os.access(target.parent, os.W_OK | os.X_OK):
        raise CheckpointError(f"the checkpoint {path} cannot be written: no permission in {target.parent}")
    try:
        status = target.stat()
        if not stat.S_ISREG(status.st_mode):
            raise CheckpointError(f"the checkpoint {path} cannot be written: this is not a regular file")
        if status.st_size:
            with target.open("rb") as file:
                _check_replaced(path, file, search)
    except FileNotFoundError:
        return
    except OSError as error:
        raise CheckpointError(f"the checkpoint {path} cannot be written: {error.strerror}") from None


def _check_replaced(path: Path, file: BinaryIO, search: Search | None) -> None:
    """Raise CheckpointError unless ``file`` is a checkpoint, and of the spec of ``search`` if that is given."""
    kept = "refusing to overwrite it, choose another file"
    if file.read(len(MAGIC)) != MAGIC:
        raise CheckpointError(f"{path} exists and is not a checkpoint; {kept}")
    if search is None:
        return
    file.seek(0)
    try:
        header, stored = upgraded(read_header(path, file), search.program)
        difference = mismatch(header, search, stored)
    except CheckpointError as error:
        raise CheckpointError(f"{error}; {kept}") from None
    if difference is not None:
        raise CheckpointError(f"{path} {difference}; {kept}")


def _check_progress(path: Path, search: Search) -> None:
    """Raise LongerCheckpoint if ``path``, which `check_target` has accepted, has got further than ``search``."""
    if not path.exists() or not path.stat().st_size:
        return
    with path.open("rb") as file:
        stored = sum(read_header(path, file)["counts"])
    if stored > search.count:
        raise LongerCheckpoint(
            f"{path} is kept, because its search has {stored:,} states and this one has {search.count:,}; "
            "resume from that file, or delete it"
        )


def _write(file: BinaryIO, search: Search) -> int:
    """Write the contents, and return their size."""
    head = encode_head(search)
    _write_all(file, head)
    size = len(head)
    checksum = hashlib.sha256()
    for section in sections(search):
        data = memoryview(section).cast("B")
        for first in range(0, len(data), PIECE_BYTES):
            piece = data[first : first + PIECE_BYTES]
            checksum.update(piece)
            _write_all(file, piece)
        size += len(data)
    _write_all(file, checksum.digest())
    return size + CHECKSUM_BYTES


def _write_all(file: BinaryIO, data: bytes | memoryview) -> None:
    """Write all of ``data``. An unbuffered write may be partial."""
    left = memoryview(data)
    while len(left):
        left = left[file.write(left) :]

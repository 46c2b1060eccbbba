r"""Checkpoint files, from which a search resumes with the same results as an uninterrupted one.

A checkpoint stores states, level and batch boundaries, and where each *event*, such as a violation, first occurred.
A *shard* is a part of the states with a hash table of its own. These tables are rebuilt. The format:

    "gangproof checkpoint 1\\n"    magic and format version
    8 bytes                       length of the header
    header                        JSON: the spec's identity, sizes, first occurrences, and perhaps the machine
    32 bytes                      SHA-256 of everything above
    sections                      starts, parents and children of each shard; seen, fired; then the states
    32 bytes                      SHA-256 of the sections

Writing is atomic (temporary file, fsync, rename), and only replaces a checkpoint of the same machine that has no more
states.

checkpoint_machine.py says which files of earlier releases resume, which need a migration, and which are refused. Where
an old file's states are valid but its header says too little, `read` checks them against today's program, or finds the
events in them again.
"""

from __future__ import annotations

import contextlib
import glob
import hashlib
import json
import os
import secrets
import stat
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any, BinaryIO, Final

import numpy as np
from numpy.typing import NDArray

from gangproof.runtime.errors import explain_platform
from model.explore.kernels import context as c
from model.explore.packing import PackedProgram
from model.explore.search.checkpoint_machine import (
    has_other_instance_numbers,
    is_of,
    is_same_call,
    stored_parameters,
    stored_program,
    with_checks_of_0_8,
)
from model.explore.search.initial import initial_batches
from model.explore.search.search import Found, Occurrence, Search
from model.explore.search.shard import Block, Rows
from model.language import Machine
from model.language.machine.out_of_date import Note
from model.language.storage import digest as digests
from model.language.storage.carried import earlier_form, is_stamped, pack_machine
from model.language.storage.upgrades import NeedsMigration, earlier_spec_warning
from model.results.errors import FileError

with explain_platform("the model checker"):
    import fcntl

_MAGIC: Final = b"gangproof checkpoint "
_VERSION: Final = 1
_MAGIC_LINE: Final = _MAGIC + b"%d\n" % _VERSION
_DIGEST: Final = hashlib.sha256().digest_size
_PIECE: Final = 1 << 26
"""The bytes that are read or written at once. Between two pieces, restored states can be spilled to disk."""
_MAX_HEADER_BYTES: Final = 1 << 28
"""A damaged length must not make us allocate all memory."""
_INCOMPATIBLE: Final = "was written with another --symmetry setting, or by an incompatible version of gangproof"


class CheckpointError(FileError):
    """A checkpoint cannot be read, resumed or written."""


class LongerCheckpoint(CheckpointError):
    """The file is kept, because it has a longer search of the same machine."""


# ---- writing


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
    with contextlib.suppress(OSError):  # a file system that cannot flush directories
        directory = os.open(target.parent, os.O_RDONLY)
        try:
            os.fsync(directory)
        finally:
            os.close(directory)
    return size


def _remove_abandoned(target: Path) -> None:
    """Delete the partial files of killed runs.

    A writer locks its file before the first byte, so an unlocked file that starts with the magic has no writer.
    """
    for part in target.parent.glob(f"{glob.escape(target.name)}.{'[0-9a-f]' * 12}.part"):
        with contextlib.suppress(OSError), part.open("rb") as file:
            fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
            if file.read(len(_MAGIC)) == _MAGIC:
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
    kept = "refusing to overwrite it, choose another file"
    if file.read(len(_MAGIC)) != _MAGIC:
        raise CheckpointError(f"{path} exists and is not a checkpoint; {kept}")
    if search is None:
        return
    file.seek(0)
    try:
        header = _read_header(path, file)
        other = _mismatch(header, search, stored_program(header, search.program))
    except CheckpointError as error:
        raise CheckpointError(f"{error}; {kept}") from None
    if other is not None:
        raise CheckpointError(f"{path} {other}; {kept}")


def _check_progress(path: Path, search: Search) -> None:
    """Raise LongerCheckpoint if ``path``, which `check_target` has accepted, has got further than ``search``."""
    if not path.exists() or not path.stat().st_size:
        return
    with path.open("rb") as file:
        stored = sum(_read_header(path, file)["counts"])
    if stored > search.count:
        raise LongerCheckpoint(
            f"{path} is kept, because its search has {stored:,} states and this one has {search.count:,}; "
            "resume from that file, or delete it"
        )


def _write(file: BinaryIO, search: Search) -> int:
    header = json.dumps(_header(search), sort_keys=True).encode()
    head = _MAGIC_LINE + len(header).to_bytes(8, "little") + header
    _write_all(file, head + hashlib.sha256(head).digest())
    digest, size = hashlib.sha256(), len(head) + 2 * _DIGEST
    for section in _sections(search):
        view = memoryview(section).cast("B")
        for first in range(0, len(view), _PIECE):
            piece = view[first : first + _PIECE]
            digest.update(piece)
            _write_all(file, piece)
        size += len(view)
    _write_all(file, digest.digest())
    return size


def _write_all(file: BinaryIO, data: bytes | memoryview) -> None:
    """Write all of ``data``. An unbuffered write may be partial."""
    left = memoryview(data)
    while len(left):
        left = left[file.write(left) :]


def _header(search: Search) -> dict[str, Any]:
    return {
        **identity(search.program),
        "carried": pack_machine(search.program.machine),
        "only_options": True,  # see `has_other_instance_numbers`
        "shards": search.native.shards,
        "counts": search.counts,
        "expanded": search.expanded,
        "bits": [shard.bits for shard in search.shards],
        "room": [shard.capacity for shard in search.shards],
        "rows": [len(rows) for rows in _rows(search)],
        "first": [[event, at.state.shard, at.state.number, at.instance] for event, at in sorted(search.first.items())],
    }


def identity(program: PackedProgram) -> dict[str, Any]:
    """The header fields that must match to resume: the spec, its parameters, and their compiled form."""
    machine = program.machine
    return {
        "spec": machine.name,
        "parameters": stored_parameters(machine),
        "machine": digests.digest(machine),
        "code": hashlib.sha256(f"{program.layout}{program.events}{sys.byteorder}".encode()).hexdigest(),
        "symmetry": program.canonical is not None,
    }


def short_digest(program: PackedProgram) -> str:
    """An eight-character digest of `identity`."""
    return hashlib.sha256(json.dumps(identity(program), sort_keys=True).encode()).hexdigest()[:8]


def _rows(search: Search) -> tuple[Rows, Rows, Rows]:
    return search.starts, search.parents, search.children


def _sections(search: Search) -> Iterator[Any]:
    for rows in _rows(search):
        if len(rows):
            yield from rows.columns
    for shard in search.shards:
        yield from (shard.block.seen, shard.block.fired)
    for shard in search.shards:
        if shard.count:
            yield shard.states


# ---- reading


def read(path: Path, search: Search) -> None:
    """Restore the checkpoint at ``path`` into a new ``search``.

    Raises CheckpointError if it is damaged, belongs to another machine, or exceeds the budgets of ``search``.
    """
    try:
        with path.open("rb") as file:
            header = _read_header(path, file)
            stored = stored_program(header, search.program)
            other = _mismatch(header, search, stored)
            if other is not None:
                raise CheckpointError(f"{path} {other}")
            seen = np.empty(len(stored.events) // 64 + 1, np.uint64)
            _check_size(path, header, search, file, seen)
            _restore(path, file, header, search, seen)
            _adapt_to_this_release(path, header, search, stored)
    except OSError as error:
        raise CheckpointError(f"the checkpoint {path} cannot be read: {error.strerror}") from None


def _adapt_to_this_release(path: Path, header: dict[str, Any], search: Search, stored: PackedProgram) -> None:
    """Make up for what the file of an earlier release lacks. ``stored`` is the program that has written it."""
    has_checks_of_0_8 = stored is not search.program
    is_of_first_release = "symmetry" not in header
    # The headers of these two do not show that today's program stores states in the same way.
    if (has_checks_of_0_8 or is_of_first_release) and not _has_consistent_states(search):
        raise CheckpointError(f"{path} {_INCOMPATIBLE}")
    # First occurrences refer to events and instances by their numbers.
    if has_checks_of_0_8 or has_other_instance_numbers(header, stored.machine):
        search.find_events_again()


def machine_to_resume(path: Path, machine: Machine, words: Sequence[str] = ()) -> tuple[Machine, tuple[str, ...]]:
    """Return the form of ``machine`` that the checkpoint was written for, and a warning if that is an earlier one.

    If there is none, return ``machine``, for which `read` gives the reason. ``words`` are for `NeedsMigration`.
    """
    if machine.bundled is None:  # no upgrade changes a spec that is all the user's
        return machine, ()
    try:
        with path.open("rb") as file:
            header = _read_header(path, file)
    except (CheckpointError, OSError):
        return machine, ()
    if is_of(header, machine) or with_checks_of_0_8(header, machine):
        return machine, ()
    try:
        earlier = earlier_form(machine, header.get("carried"))
    except ValueError:
        raise CheckpointError(f"{path} has a machine that this version of gangproof cannot read") from None
    if earlier is not None:
        old, release = earlier
        return old, (Note(earlier_spec_warning(path, release, "check it without the checkpoint")),)
    if not is_stamped(header.get("carried")) and is_same_call(header, machine):
        raise NeedsMigration(path, "its states are not those of today's spec", words)
    return machine, ()


def _read_header(path: Path, file: BinaryIO) -> dict[str, Any]:
    first = file.readline(len(_MAGIC_LINE) + 20)
    if not first.startswith(_MAGIC):
        raise CheckpointError(f"{path} is not a checkpoint of gangproof")
    if first != _MAGIC_LINE:
        version = first[len(_MAGIC) :].strip().decode(errors="replace")
        raise CheckpointError(f"{path} has format {version}; this version of gangproof reads format {_VERSION}")
    size = file.read(8)
    length = int.from_bytes(size, "little")
    header, digest = file.read(min(length, _MAX_HEADER_BYTES)), file.read(_DIGEST)
    if hashlib.sha256(first + size + header).digest() != digest:
        raise CheckpointError(f"{path} is damaged: its header was cut off or changed")
    found: dict[str, Any] = json.loads(header)
    return found


def _mismatch(header: dict[str, Any], search: Search, stored: PackedProgram) -> str | None:
    """Why the checkpoint does not match ``search``, as text to follow the file name; None if it matches."""
    mine = identity(stored)
    if not is_same_call(header, stored.machine):
        return f"is a checkpoint of {_describe(header)}, not of {_describe(mine)}"
    if not is_of(header, stored.machine):
        return f"is stale: the spec {mine['spec']} has changed since it was written"
    # Files of the first release have no "symmetry", and their "code" is a digest of generated code.
    # `_adapt_to_this_release` checks their states instead.
    if header["shards"] != search.native.shards or (
        "symmetry" in header and any(header[k] != mine[k] for k in ("code", "symmetry"))
    ):
        return _INCOMPATIBLE
    return None


def _has_consistent_states(search: Search) -> bool:
    """Whether the restored states are consistent with ``search``.

    They must be canonical under its symmetry, and include the initial states and all successors of expanded states.
    """
    native, blocks = search.native, search.scratch()
    room = int(blocks[0].words[c.ROOM])

    def numbers_of(source: Block) -> list[NDArray[np.int32]]:
        return [source.send(shard, native.kernels.find, block).view(np.int32) for shard, block in enumerate(blocks)]

    def look_up(states: NDArray[np.uint64]) -> list[NDArray[np.int32]]:
        blocks[0].rewind()
        native.records(blocks[0].address, states.ctypes.data, len(states))
        return numbers_of(blocks[0])

    if any((found < 0).any() for states in initial_batches(search.program, native, room) for found in look_up(states)):
        return False
    for number, (shard, block) in enumerate(zip(search.shards, blocks, strict=True)):
        for first in range(0, shard.count, room):
            states = shard.states[first : first + room]
            if not np.array_equal(look_up(states)[number], np.arange(first, first + len(states))):
                return False
        first = 0
        while first < shard.expanded:
            first = native.expand(block.address, first, min(shard.expanded, first + c.ROWS))
            if any((found < 0).any() for found in numbers_of(block)):
                return False
    return True


def _describe(header: dict[str, Any]) -> str:
    return " ".join([header["spec"], *(f"{name}={value}" for name, value in header["parameters"].items())])


def _check_size(path: Path, header: dict[str, Any], search: Search, file: BinaryIO, seen: NDArray[Any]) -> None:
    rows, shards = 8 * sum(header["rows"]), int(header["shards"])
    fixed = sum(seen.nbytes + shard.block.fired.nbytes for shard in search.shards)
    states = 8 * search.program.layout.words * sum(header["counts"])
    expected = file.tell() + rows * shards + fixed + states + _DIGEST
    found = os.fstat(file.fileno()).st_size
    if found != expected:
        raise CheckpointError(f"{path} is damaged: it has {found:,} bytes instead of {expected:,}")
    if search.limits.states is not None and sum(header["counts"]) > search.limits.states:
        raise CheckpointError(
            f"{path} has {sum(header['counts']):,} states, more than the state budget of {search.limits.states:,}"
        )


def _restore(path: Path, file: BinaryIO, header: dict[str, Any], search: Search, seen: NDArray[Any]) -> None:
    """``seen`` is a buffer for the events of the program that has written the file, which may have had more."""
    digest = hashlib.sha256()

    def fill(array: NDArray[Any]) -> None:
        view = array.reshape(-1).view(np.uint8).data
        while len(view):
            got = file.readinto(view[:_PIECE])  # type: ignore[attr-defined]
            if not got:
                raise CheckpointError(f"{path} is damaged: it ends too early")
            digest.update(view[:got])
            view = view[got:]

    for rows, length in zip(_rows(search), header["rows"], strict=True):
        if length:
            for column in rows.columns:
                values = np.empty(length, np.int64)
                fill(values)
                del column[:]
                column.frombytes(values.tobytes())
    for shard in search.shards:
        fill(seen)
        shard.block.seen[:] = seen[: len(shard.block.seen)]
        fill(shard.block.fired)
    try:
        search.growth.allow(header["bits"], header["room"], header["counts"])
        for number, (shard, count) in enumerate(zip(search.shards, header["counts"], strict=True)):
            piece = max(1, _PIECE // shard.row_bytes)
            for first in range(0, count, piece):
                last = min(count, first + piece)
                words = shard.row_bytes // 8
                fill(shard.rows.view(last * words)[first * words :])
                shard.block.words[c.COUNT] = last
                search.growth.relieve()
            shard.block.words[c.NEXT] = header["expanded"][number]
        if file.read(_DIGEST) != digest.digest():
            raise CheckpointError(f"{path} is damaged: its contents were changed")
        search.growth.refill()
    except MemoryError:
        raise CheckpointError(
            f"{path} has {sum(header['counts']):,} states; there is not enough memory for them"
        ) from None
    for event, number, state, instance in header["first"]:
        search.first[event] = Occurrence(Found(number, state), instance)
    search.resumed = True

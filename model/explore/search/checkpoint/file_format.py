r"""The layout of a checkpoint: the file from which an interrupted search resumes.

A damaged file must never resume, because a missing state could hide a violation. So both halves have a checksum:

    "gangproof checkpoint 1\n"    magic and format version
    8 bytes                       length of the header
    header                        JSON: the spec's identity, the sizes of the sections, and the violations so far
    32 bytes                      SHA-256 of everything above
    sections                      arrays as they are in memory; see `sections`
    32 bytes                      SHA-256 of the sections

The header can thus be trusted without reading gigabytes of states. A search divides its states among *shards*, so most
sizes are lists with one entry for each shard. Users have stored these files, so the names in the header are fixed.
"""

import hashlib
import json
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any, BinaryIO, Final

from model.explore.packing import PackedProgram
from model.explore.search.search import Search
from model.explore.search.shard import Rows
from model.language import Machine
from model.language.storage.carried import pack_machine
from model.language.storage.digest import digest
from model.results.errors import FileError

type Header = dict[str, Any]

MAGIC: Final = b"gangproof checkpoint "
_VERSION: Final = 1
_MAGIC_LINE: Final = MAGIC + b"%d\n" % _VERSION
CHECKSUM_BYTES: Final = hashlib.sha256().digest_size
PIECE_BYTES: Final = 1 << 26
"""The bytes that are read or written at once. Between two pieces, restored states can be spilled to disk."""
_MAX_HEADER_BYTES: Final = 1 << 28
"""A damaged length must not make us allocate all memory."""


class CheckpointError(FileError):
    """A checkpoint cannot be read, resumed or written."""


def identity(program: PackedProgram) -> Header:
    """The header fields that must match to resume: the spec, its parameters, and how its states are packed."""
    machine = program.machine
    return {
        "spec": machine.name,
        "parameters": stored_parameters(machine),
        "machine": digest(machine),
        "code": hashlib.sha256(f"{program.layout}{program.events}{sys.byteorder}".encode()).hexdigest(),
        "symmetry": program.canonical is not None,
    }


def stored_parameters(machine: Machine) -> dict[str, Any]:
    """Return the parameters of ``machine`` as a header has them."""
    return {name: value if isinstance(value, int) else repr(value) for name, value in machine.parameters.items()}


def short_digest(program: PackedProgram) -> str:
    """An eight-character digest of `identity`."""
    return hashlib.sha256(json.dumps(identity(program), sort_keys=True).encode()).hexdigest()[:8]


def encode_head(search: Search) -> bytes:
    """Return all that precedes the sections."""
    header = json.dumps(_header(search), sort_keys=True).encode()
    head = _MAGIC_LINE + len(header).to_bytes(8, "little") + header
    return head + hashlib.sha256(head).digest()


def _header(search: Search) -> Header:
    return {
        **identity(search.program),
        "carried": pack_machine(search.program.machine),  # a copy of a bundled spec, in case an upgrade changes it
        "only_options": True,  # tells this file from those up to release 0.9.0; see `earlier_releases`
        "shards": search.native.shards,
        "counts": search.counts,
        "expanded": search.expanded,
        "bits": [shard.bits for shard in search.shards],  # log2 of the size of each hash table
        "room": [shard.capacity for shard in search.shards],
        "rows": [len(rows) for rows in boundaries(search)],
        # Where each event, such as a violation, has first occurred.
        "first": [[event, at.state.shard, at.state.number, at.instance] for event, at in sorted(search.first.items())],
    }


def read_header(path: Path, file: BinaryIO) -> Header:
    """Read ``file`` from its start up to the sections. Raise CheckpointError unless that part is intact."""
    first_line = file.readline(len(_MAGIC_LINE) + 20)  # with room for a longer version
    if not first_line.startswith(MAGIC):
        raise CheckpointError(f"{path} is not a checkpoint of gangproof")
    if first_line != _MAGIC_LINE:
        version = first_line[len(MAGIC) :].strip().decode(errors="replace")
        raise CheckpointError(f"{path} has format {version}; this version of gangproof reads format {_VERSION}")
    length = file.read(8)
    text = file.read(min(int.from_bytes(length, "little"), _MAX_HEADER_BYTES))
    if hashlib.sha256(first_line + length + text).digest() != file.read(CHECKSUM_BYTES):
        raise CheckpointError(f"{path} is damaged: its header was cut off or changed")
    header: Header = json.loads(text)
    return header


def boundaries(search: Search) -> tuple[Rows, Rows, Rows]:
    """The tables that say where each level and each batch of the search begins, in the order of the file."""
    return search.levels.starts, search.levels.parents, search.levels.children


def sections(search: Search) -> Iterator[Any]:
    """Yield the arrays that follow the header."""
    for rows in boundaries(search):
        if len(rows):
            yield from rows.columns
    for shard in search.shards:
        yield shard.block.seen  # a bit for each event that has occurred
        yield shard.block.fired  # a count for each action
    for shard in search.shards:
        if shard.count:
            yield shard.states

"""Reads zip and tar archives, such as support bundles, like the directories that they hold. Nothing is extracted."""

from __future__ import annotations

import contextlib
import io
from collections.abc import Callable, Iterator
from pathlib import Path, PurePosixPath
from typing import IO, TYPE_CHECKING, Final

from reference.parsing.compression import ERRORS, Expanding, check_expansion, expanded_size, is_compressed
from reference.parsing.document import ManifestError

MAX_ENTRIES: Final = 200_000
_ZIP: Final = (b"PK\x03\x04", b"PK\x05\x06")
_Wanted = Callable[[str], bool]

if TYPE_CHECKING:
    _ConcretePath = Path
else:  # before Python 3.12, Path itself cannot be subclassed
    _ConcretePath = type(Path())


class Member(_ConcretePath):
    """A file in an archive. Its path continues that of the archive, as in ``bundle.zip/nodes.json``."""

    content: bytes


def starts_archive(head: bytes) -> bool:
    """Return whether uncompressed data starts like a zip or tar archive."""
    return head.startswith(_ZIP) or head[257:263] in (b"ustar\0", b"ustar ")


def is_archive(path: Path) -> bool:
    """Return whether a regular file is an archive, whatever its name."""
    with contextlib.suppress(*ERRORS), path.open("rb") as file:
        return starts_archive(Expanding(file, str(path)).read(512))
    return False


def members(archive: Path, is_wanted: _Wanted) -> list[Member]:
    """Return the files whose names are wanted, sorted by path. Hidden ones are skipped. Raise ManifestError."""
    import tarfile  # slow to load, and most inputs are no archives
    import zipfile

    found: dict[Member, bytes] = {}
    packed, nested, nested_packed = archive.stat().st_size, 0, 0
    try:
        with archive.open("rb") as file:
            entries = _zipped if file.read(4) in _ZIP else _tarred
            for name, content in entries(file, archive, lambda name: _is_visible(name) and is_wanted(name)):
                found[Member(archive, *_parts(name))] = content
                if is_compressed(content):  # these share the archive's limit
                    nested += expanded_size(io.BytesIO(content), f"{archive}/{name}")
                    nested_packed += len(content)
                    check_expansion(nested, min(packed, nested_packed), str(archive))
    except ManifestError:
        raise
    except (*ERRORS, zipfile.BadZipFile, tarfile.TarError, NotImplementedError, ValueError) as error:
        raise ManifestError(f"the archive cannot be read ({error})", "", str(archive)) from None
    for member, content in found.items():
        member.content = content
    return sorted(found)


def _parts(name: str) -> tuple[str, ...]:
    return PurePosixPath(name.replace("\\", "/").lstrip("/")).parts


def _is_visible(name: str) -> bool:
    return not any(part.startswith(".") or part == "__MACOSX" for part in _parts(name))


def _zipped(file: IO[bytes], archive: Path, is_wanted: _Wanted) -> Iterator[tuple[str, bytes]]:
    import zipfile

    with zipfile.ZipFile(file) as opened:
        entries = [each for each in opened.infolist() if not each.is_dir() and is_wanted(each.filename)]
        _check_count(len(entries), archive)
        check_expansion(sum(each.file_size for each in entries), archive.stat().st_size, str(archive))
        for each in entries:
            check_expansion(each.file_size, each.compress_size, str(archive))
            # zipfile stops at the declared size only for these methods.
            if each.flag_bits & 1 or each.compress_type not in (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED):
                raise ValueError(f"{each.filename} is encrypted, or compressed with another method than deflate")
        for each in entries:
            with opened.open(each) as stream:
                yield each.filename, stream.read(each.file_size + 1)


def _tarred(file: IO[bytes], archive: Path, is_wanted: _Wanted) -> Iterator[tuple[str, bytes]]:
    import tarfile

    size, total = expanded_size(file, str(archive)), 0  # this also finds a truncated stream
    with tarfile.open(fileobj=Expanding(file, str(archive)), mode="r|") as opened:
        for count, each in enumerate(opened, 1):
            _check_count(count, archive)
            if each.isfile() and is_wanted(each.name) and (stream := opened.extractfile(each)):
                if (total := total + each.size) > size:
                    raise ValueError(f"{each.name} is truncated or sparse")
                yield each.name, stream.read()
        if size < opened.offset + tarfile.BLOCKSIZE:  # tarfile takes a missing header for the end
            raise ValueError("it is truncated")


def _check_count(count: int, archive: Path) -> None:
    if count > MAX_ENTRIES:
        raise ManifestError(f"the archive has more than {MAX_ENTRIES:,} files", "", str(archive))

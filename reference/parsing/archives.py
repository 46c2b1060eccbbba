"""Reads zip and tar archives, such as support bundles, like the directories that they hold. Nothing is extracted."""

import contextlib
import io
import os
import stat
import zlib
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial
from pathlib import Path, PurePosixPath
from typing import IO, Final, NamedTuple

from reference.parsing.compression import blocks, check_expansion, decompressing, expanded_size
from reference.parsing.document import ManifestError

MAX_ENTRIES: Final = 200_000
_ZIP: Final = (b"PK\x03\x04", b"PK\x05\x06")
_SUFFIXES: Final = (
    ".zip",
    ".7z",
    ".rar",
    ".tar",
    ".tgz",
    ".tbz2",
    ".txz",
    ".tar.gz",
    ".tar.bz2",
    ".tar.xz",
    ".tar.zst",
)
_MAX_LINKS: Final = 40  # as in Linux
_MAX_DEPTH: Final = 200
_MAX_PATH: Final = 4096
_Parts = tuple[str, ...]


class Member(Path):
    """A file in an archive. Its path continues that of the archive, as in ``bundle.zip/nodes.json``."""

    content: bytes
    unread: tuple[str, ...]
    """The archives inside the same archive, which are not opened."""


class _File(NamedTuple):
    size: int
    read: Callable[[], bytes]


_Entries = Iterator[tuple[str, _File | str]]
"""Each file, and each link with its target."""


def starts_archive(head: bytes) -> bool:
    """Return whether uncompressed data starts like a zip or tar archive."""
    return head.startswith(_ZIP) or head[257:263] in (b"ustar\0", b"ustar ")


def is_archive(path: Path) -> bool:
    """Return whether a regular file is an archive, whatever its name."""
    with contextlib.suppress(OSError, ManifestError), _open(path) as file:
        return starts_archive(next(blocks(file, str(path)), b""))
    return False


def members(archive: Path, is_wanted: Callable[[str], bool]) -> list[Member]:
    """Return the files whose names are wanted, sorted by path. Hidden ones are skipped. Raise ManifestError."""
    import tarfile  # slow to load, and most inputs are no archives
    import zipfile

    try:
        with _open(archive) as file:
            files, links = _listed(_zipped(file, archive) if file.read(4) in _ZIP else _tarred(file, archive), archive)
            names = _wanted(files, links, is_wanted, archive)
            contents = _read({names[parts]: files[parts] for parts in files if parts in names}, archive)
    except ManifestError:
        raise
    except (OSError, EOFError, zlib.error, zipfile.BadZipFile, tarfile.TarError, ValueError, RuntimeError) as error:
        raise ManifestError(f"the archive cannot be read ({error})", "", str(archive)) from None
    inner = sorted("/".join(parts) for parts in files if _is_visible(parts) and parts[-1].lower().endswith(_SUFFIXES))
    if inner and not contents:
        raise ManifestError(f"the archive has no manifests, but the archive {inner[0]}: extract it", "", str(archive))
    found, unread = [], tuple(inner)
    for parts, content in sorted(contents.items()):
        found.append(member := Member(archive, *parts))
        member.content, member.unread = content, unread
    return found


def _open(path: Path) -> IO[bytes]:
    """Open a file without its name, so that xopen goes by the content alone."""
    return os.fdopen(os.open(path, os.O_RDONLY), "rb")


def _listed(entries: _Entries, archive: Path) -> tuple[dict[_Parts, _File], dict[_Parts, str]]:
    """Return the files, and the target of each link."""
    files, links = dict[_Parts, _File](), dict[_Parts, str]()
    for name, entry in entries:
        if len(name) > _MAX_PATH or len(parts := _parts(name)) > _MAX_DEPTH:
            text = f"the archive has a path of more than {_MAX_DEPTH} folders or {_MAX_PATH:,} characters"
            raise ManifestError(text, "", str(archive))
        if isinstance(entry, str):
            links[parts] = entry
        elif parts:
            files[parts] = entry
    return files, links


def _wanted(
    files: Mapping[_Parts, _File], links: Mapping[_Parts, str], is_wanted: Callable[[str], bool], archive: Path
) -> dict[_Parts, _Parts]:
    """Return the name under which each wanted file is read. As in a directory, one with several names is read once."""
    names: dict[_Parts, _Parts] = {}
    for name in (*files, *sorted([*links, *_behind_links([*files, *links], links)])):
        if _is_visible(name) and is_wanted("/".join(name)):
            if (target := _resolved(name, links)) not in files:
                raise ManifestError("the link leads to no file in the archive", "", str(Path(archive, *name)))
            names.setdefault(target, name)
    return names


def _read(files: Mapping[_Parts, _File], archive: Path) -> dict[_Parts, bytes]:
    packed = archive.stat().st_size
    check_expansion(sum(file.size for file in files.values()), packed, str(archive))
    contents, size, stored = {}, 0, 0
    for parts, file in files.items():
        contents[parts] = content = file.read()
        # Files that are compressed themselves share the archive's limit.
        size += expanded_size(io.BytesIO(content), str(Path(archive, *parts)))
        stored += len(content)
        check_expansion(size, min(packed, stored), str(archive))
    return contents


def _behind_links(entries: Iterable[_Parts], links: Mapping[_Parts, str]) -> Iterator[_Parts]:
    """Yield the names that hidden entries have through a link to their directory, as in a mounted ConfigMap."""
    folders = {_resolved(link, links): link for link in links if _is_visible(link)}
    for parts in (each for each in entries if not _is_visible(each)):
        lengths = range(1, min(len(parts), _MAX_DEPTH))
        yield from ((*folders[parts[:n]], *parts[n:]) for n in lengths if parts[:n] in folders)


def _resolved(link: _Parts, links: Mapping[_Parts, str]) -> _Parts:
    """Return the path that a link leads to. It is empty for a loop, and for a link that leaves the archive."""
    done: _Parts = ()
    left, followed = list(reversed(link)), 0
    while left:
        if (part := left.pop()) == ".." and not done:
            return ()
        done = done[:-1] if part == ".." else (*done, part)
        if (target := links.get(done)) is not None:
            if (followed := followed + 1) > _MAX_LINKS or target.startswith("/") or len(target) > _MAX_PATH:
                return ()
            done, left = done[:-1], [*left, *reversed(_parts(target))]
        if len(done) + len(left) > _MAX_DEPTH:
            return ()
    return done


def _parts(name: str) -> tuple[str, ...]:
    return PurePosixPath(name.replace("\\", "/").lstrip("/")).parts


def _is_visible(parts: _Parts) -> bool:
    return not any(part.startswith(".") or part == "__MACOSX" for part in parts)


def _zipped(file: IO[bytes], archive: Path) -> _Entries:
    import zipfile

    opened = zipfile.ZipFile(file)

    def read(entry: zipfile.ZipInfo) -> bytes:
        check_expansion(entry.file_size, entry.compress_size, str(archive))
        # zipfile stops at the declared size only for these methods.
        if entry.flag_bits & 1 or entry.compress_type not in (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED):
            raise ValueError(f"{entry.filename} is encrypted, or compressed with another method than deflate")
        with opened.open(entry) as stream:
            return stream.read(entry.file_size + 1)

    _check_count(len(opened.infolist()), archive)
    for entry in opened.infolist():
        if stat.S_ISLNK(entry.external_attr >> 16):
            yield entry.filename, read(entry).decode(errors="replace") if entry.file_size <= _MAX_PATH else "/"
        elif not entry.is_dir():
            yield entry.filename, _File(entry.file_size, partial(read, entry))


def _tarred(file: IO[bytes], archive: Path) -> _Entries:
    import tarfile

    size = expanded_size(file, str(archive))  # this also finds a truncated stream
    opened = tarfile.TarFile(fileobj=decompressing(file))

    def read(entry: tarfile.TarInfo) -> bytes:
        stream = opened.extractfile(entry)
        assert stream is not None
        return stream.read()

    for count, entry in enumerate(opened, 1):
        _check_count(count, archive)
        if entry.issym():
            yield entry.name, entry.linkname
        elif entry.islnk():  # its target is relative to the root
            yield entry.name, "../" * (len(_parts(entry.name)) - 1) + entry.linkname
        elif entry.isfile():
            yield entry.name, _File(entry.size, partial(read, entry))
    if size < opened.offset + tarfile.BLOCKSIZE:  # tarfile takes a missing header for the end
        raise ValueError("it is truncated")


def _check_count(count: int, archive: Path) -> None:
    if count > MAX_ENTRIES:
        raise ManifestError(f"the archive has more than {MAX_ENTRIES:,} files", "", str(archive))

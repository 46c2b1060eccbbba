"""Reads zip and tar archives, such as support bundles, like the directories that they hold. Nothing is extracted."""

from __future__ import annotations

import contextlib
import io
import stat
from collections.abc import Callable, Iterable, Iterator, Mapping
from pathlib import Path, PurePosixPath
from typing import IO, TYPE_CHECKING, Final

from reference.parsing.compression import ERRORS, Expanding, check_expansion, expanded_size, is_compressed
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
_Wanted = Callable[[str], bool]
_Entries = Iterator[tuple[str, bytes | str]]
"""Each wanted file with its content, and each link with its target."""

if TYPE_CHECKING:
    _ConcretePath = Path
else:  # before Python 3.12, Path itself cannot be subclassed
    _ConcretePath = type(Path())


class Member(_ConcretePath):
    """A file in an archive. Its path continues that of the archive, as in ``bundle.zip/nodes.json``."""

    content: bytes
    unread: tuple[str, ...]
    """The archives inside the same archive, which are not opened."""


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
    inner: dict[str, None] = {}
    entries: set[_Parts] = set()

    def is_input(name: str) -> bool:
        if len(name) > _MAX_PATH or len(_parts(name)) > _MAX_DEPTH:
            text = f"the archive has a path of more than {_MAX_DEPTH} folders or {_MAX_PATH:,} characters"
            raise ManifestError(text, "", str(archive))
        entries.add(_parts(name))
        if _is_visible(name) and name.lower().endswith(_SUFFIXES):
            inner["/".join(_parts(name))] = None
        return _is_visible(name) and is_wanted(name)

    files, links = _read(archive, is_input)
    aliases = [*links, *_behind_links({*entries, *links}, links)]
    targets = {link: _resolved(link, links) for link in sorted(aliases) if is_input("/".join(link))}
    # As in a directory, a file with several names is read once.
    names = {target: link for link, target in targets.items() if target not in files}
    if names:
        wanted, files = {*files, *names}, {}
        files = _read(archive, lambda name: _parts(name) in wanted)[0]
    for target, link in names.items():
        if target not in files:
            raise ManifestError("the link leads to no file in the archive", "", str(Path(archive, *link)))
    if inner and not files:
        raise ManifestError(f"the archive has no manifests, but the archive {min(inner)}: extract it", "", str(archive))
    found, unread = [], tuple(sorted(inner))
    for parts, content in files.items():
        found.append(member := Member(archive, *names.get(parts, parts)))
        member.content, member.unread = content, unread
    return sorted(found)


def _read(archive: Path, is_wanted: _Wanted) -> tuple[dict[_Parts, bytes], dict[_Parts, str]]:
    """Return the wanted files, and all links."""
    import tarfile  # slow to load, and most inputs are no archives
    import zipfile

    files, links = dict[_Parts, bytes](), dict[_Parts, str]()
    packed, nested, nested_packed = archive.stat().st_size, 0, 0
    try:
        with archive.open("rb") as file:
            entries = _zipped if file.read(4) in _ZIP else _tarred
            for name, content in entries(file, archive, is_wanted):
                if isinstance(content, str):
                    links[_parts(name)] = content
                    continue
                files[_parts(name)] = content
                if is_compressed(content):  # these share the archive's limit
                    nested += expanded_size(io.BytesIO(content), f"{archive}/{name}")
                    nested_packed += len(content)
                    check_expansion(nested, min(packed, nested_packed), str(archive))
    except ManifestError:
        raise
    except (*ERRORS, zipfile.BadZipFile, tarfile.TarError, NotImplementedError, ValueError, RecursionError) as error:
        raise ManifestError(f"the archive cannot be read ({error})", "", str(archive)) from None
    return files, links


def _behind_links(entries: Iterable[_Parts], links: Mapping[_Parts, str]) -> Iterator[_Parts]:
    """Yield the names that hidden entries have through a link to their directory, as in a mounted ConfigMap."""
    folders = {_resolved(link, links): link for link in links if _is_visible("/".join(link))}
    for parts in (each for each in entries if not _is_visible("/".join(each))):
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


def _is_visible(name: str) -> bool:
    return not any(part.startswith(".") or part == "__MACOSX" for part in _parts(name))


def _zipped(file: IO[bytes], archive: Path, is_wanted: _Wanted) -> _Entries:
    import zipfile

    with zipfile.ZipFile(file) as opened:
        links = {each for each in opened.infolist() if stat.S_ISLNK(each.external_attr >> 16)}
        entries = [e for e in opened.infolist() if e in links or (not e.is_dir() and is_wanted(e.filename))]
        _check_count(len(entries), archive)
        check_expansion(sum(each.file_size for each in entries), archive.stat().st_size, str(archive))
        for each in entries:
            check_expansion(each.file_size, each.compress_size, str(archive))
            # zipfile stops at the declared size only for these methods.
            if each.flag_bits & 1 or each.compress_type not in (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED):
                raise ValueError(f"{each.filename} is encrypted, or compressed with another method than deflate")
        for each in entries:
            with opened.open(each) as stream:
                content = stream.read(each.file_size + 1)
            yield each.filename, content.decode(errors="replace") if each in links else content


def _tarred(file: IO[bytes], archive: Path, is_wanted: _Wanted) -> _Entries:
    import tarfile

    size, total = expanded_size(file, str(archive)), 0  # this also finds a truncated stream
    with tarfile.open(fileobj=Expanding(file, str(archive)), mode="r|") as opened:
        for count, each in enumerate(opened, 1):
            _check_count(count, archive)
            if each.issym():
                yield each.name, each.linkname
            elif each.islnk():  # its target is relative to the root
                yield each.name, "../" * (len(_parts(each.name)) - 1) + each.linkname
            elif each.isfile() and is_wanted(each.name) and (stream := opened.extractfile(each)):
                if (total := total + each.size) > size:
                    raise ValueError(f"{each.name} is truncated or sparse")
                yield each.name, stream.read()
        if size < opened.offset + tarfile.BLOCKSIZE:  # tarfile takes a missing header for the end
            raise ValueError("it is truncated")


def _check_count(count: int, archive: Path) -> None:
    if count > MAX_ENTRIES:
        raise ManifestError(f"the archive has more than {MAX_ENTRIES:,} files", "", str(archive))

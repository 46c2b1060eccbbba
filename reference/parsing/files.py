"""Finds and reads input files: directories, archives, standard input, pipes, compression and encodings."""

import codecs
import contextlib
import io
import os
import re
import sys
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import IO, Final

from reference.parsing.archives import Member, is_archive, members, starts_archive
from reference.parsing.compression import MAX_BYTES, blocks, decompress, is_compressed
from reference.parsing.document import ManifestError
from reference.parsing.pipes import kept_pipes

SUFFIXES: Final = (".yaml", ".yml", ".json", ".csv")
_COMPRESSED_SUFFIXES: Final = (".gz", ".bz2", ".xz", ".zst")
STDIN: Final = Path("-")
LOG_START: Final = b"==== START logs for "

_TEXT_SUFFIXES: Final = (".txt", ".out", ".conf", ".config", ".cfg", "")
_INPUT_START: Final = re.compile(
    rb"""^=+ (Autoscaler status|List): |\A(?:\s|#.*\n)*+(---\s+|\{\s*")?(apiVersion|kind)"?:"""
    rb"""|\A\s*NAME(SPACE)?  +[A-Z]"""
    rb"""|\A(?:\s|#.*\n|---)*+(\{\s*")?(actions|tiers|configurations|metrics|partitions)"?:""",
    re.MULTILINE,
)
"""The start of what ``ray status``, ``ray list`` and ``kubectl get`` print, or of a scheduler's configuration."""
_HEAD_BYTES: Final = 4096
"""Enough to see past a licence header."""
_SMALL_BYTES: Final = 2**24
_BLOCK_BYTES: Final = 2**20
_ENCODINGS: Final = ("utf_8", "utf_16", "utf_32", "cp1252")
"""UTF-8, and what PowerShell and Excel write. With a longer list, the guess is often wrong."""
_JSON: Final = re.compile(r'\s*(\[\s*)?\{\s*["}]')
_YAML_KEY: Final = re.compile(r"(apiVersion|kind|metadata|spec|status|data):")
_KUBECTL_NOISE: Final = re.compile(rb"(?:(?:Warning: |[IW]\d{4} [\d:.]+ |E\d{4} [\d:. ]+memcache\.go).*\n)+")
_APPENDED_LIST: Final = re.compile(rb'\n  (?:resourceVersion|selfLink): ""(?=\r?\napiVersion: )')
"""The last line of a List in YAML, if another object follows without a separator."""
_CSV_HEADER: Final = re.compile(r'^"?\w+"?( *[,;\t] *"?[\w./ -]*"?){2,}\r?$', re.MULTILINE)


class EmptyFileError(ManifestError):
    """The file holds no document."""


def find_files(paths: Sequence[Path | str], *, with_output: bool = False) -> list[tuple[Path, bool]]:
    """Return each file once, with whether the user named it. Raise ManifestError.

    Directories and named archives are searched recursively, in sorted order. Hidden entries are skipped.
    ``with_output`` also finds the text files that hold a configuration, or the output of Ray or kubectl.
    """
    found: dict[Path, tuple[Path, bool]] = {}
    for path in map(Path, paths):
        try:
            if path == STDIN or path in kept_pipes():
                found[path] = (path, True)
            elif path.is_dir() or (path.is_file() and is_archive(path)):
                inside = _files_in(path, with_output)
                if not inside:
                    what = "directory" if path.is_dir() else "archive"
                    raise ManifestError(f"the {what} has no manifests (*{', *'.join(SUFFIXES)})", "", str(path))
                for each in inside:
                    found.setdefault(each.resolve(), (each, False))
            elif _exists(path):
                found[path.resolve()] = (path, True)
            else:
                raise ManifestError("no such file or directory", "", str(path))
        except ManifestError:
            raise
        except (OSError, ValueError) as error:
            raise _unreadable(path, error) from None
    if not found:
        raise ManifestError("no input: name at least one file or directory", "")
    return list(found.values())


def _exists(path: Path) -> bool:
    """``Path.exists`` hides every error, such as a denied permission."""
    try:
        path.stat()
    except FileNotFoundError, NotADirectoryError, ValueError:
        return False
    return True


def _files_in(folder: Path, with_output: bool) -> list[Path]:
    """Return the input files of a directory or an archive."""

    def is_wanted(name: str) -> bool:
        return has_input_suffix(name) or (with_output and _may_be_output(name))

    if folder.is_dir():
        files: Sequence[Path] = sorted(_walk(folder, is_wanted))
    else:
        # Each wanted member is held in memory, and one without a suffix may be a large program.
        files = members(folder, lambda name: is_wanted(name) and bool(Path(name).suffix))
    return [file for file in files if has_input_suffix(file.name) or _starts_like_input(file)]


def _may_be_output(name: str) -> bool:
    """`kubectl cluster-info dump` writes each container's log to logs.txt, and Ray's autoscaler logs its status."""
    return content_suffix(name) in _TEXT_SUFFIXES and not Path(name).name.startswith("logs.txt")


def _starts_like_input(file: Path) -> bool:
    if not (isinstance(file, Member) or file.is_file()):
        return False
    try:
        with io.BytesIO(file.content) if isinstance(file, Member) else file.open("rb") as stream:
            head = next(blocks(stream, str(file)), b"")[:_HEAD_BYTES]
    except OSError, ManifestError:
        return False
    return _INPUT_START.search(_as_utf8(head)[0]) is not None


def _walk(directory: Path, is_wanted: Callable[[str], bool]) -> list[Path]:
    found: list[Path] = []

    def refuse(error: OSError) -> None:
        raise error

    root, followed = directory.resolve(), set[Path]()

    def is_entered(folder: Path) -> bool:
        """A link is followed only to a hidden directory inside the input, as in a mounted ConfigMap."""
        if not folder.is_symlink():
            return True
        if (target := folder.resolve()) in followed or not target.is_relative_to(root):
            return False
        followed.add(target)
        return any(part.startswith(".") for part in target.relative_to(root).parts)

    for parent, folders, files in os.walk(directory, onerror=refuse, followlinks=True):
        folders[:] = [each for each in sorted(folders) if not each.startswith(".") and is_entered(Path(parent, each))]
        found += [Path(parent, f) for f in files if not f.startswith(".") and is_wanted(f)]
    return found


def has_input_suffix(name: str) -> bool:
    """Return whether a file of this name is read when it is found in a directory."""
    return content_suffix(name) in SUFFIXES


def content_suffix(name: str) -> str:
    """Return the suffix without that of compression: ``.json`` for ``pods.JSON.zst``."""
    path = Path(name.lower())
    return Path(path.stem).suffix if path.suffix in _COMPRESSED_SUFFIXES else path.suffix


def format_of(path: Path, text: str) -> str:
    """Return ``json``, ``yaml`` or ``csv``, from the file's suffix or else its first lines."""
    suffix = content_suffix(path.name)
    known = {".json": "json", ".yaml": "yaml", ".yml": "yaml", ".csv": "csv"}
    head = text[:1024]
    if suffix == ".json" and _YAML_KEY.match(head):
        return "yaml"
    return known.get(suffix) or ("json" if _JSON.match(head) else "csv" if _CSV_HEADER.search(head) else "yaml")


def read_text(path: Path) -> str:
    """Return the text of a file, with Unix line ends. Raise ManifestError."""
    return decode(read_bytes(path), str(path))


def read_bytes(path: Path) -> bytes:
    """Return the content of a file, decompressed, as UTF-8 without a byte order mark. Raise ManifestError."""
    return read_with_encoding(path)[0]


def read_with_encoding(path: Path) -> tuple[bytes, str]:
    """Like ``read_bytes``. If the file is not Unicode, also return the encoding that we have assumed."""
    try:
        data = _stored_bytes(path)
    except OSError as error:
        raise _unreadable(path, error) from None
    if is_compressed(data):
        data = _text_only(decompress(data, str(path)), path)
    data, assumed_encoding = _as_utf8(data)
    data = _without_shell_marks(data)
    if not data or data.isspace():
        raise EmptyFileError(f"{'standard input' if path == STDIN else 'the file'} is empty", "", str(path))
    return data, assumed_encoding


def small_files(paths: Sequence[Path | str]) -> Iterator[bytes]:
    """Yield the content of each readable input of up to 16 MiB, so that a command can choose a reader by content."""
    for path, _ in find_files(paths, with_output=True):
        if not (path.is_file() and path.stat().st_size > _SMALL_BYTES):
            with contextlib.suppress(ManifestError):  # the chosen reader reports it
                if len(data := read_bytes(path)) <= _SMALL_BYTES:
                    yield data


def _stored_bytes(path: Path) -> bytes:
    if isinstance(path, Member):
        return path.content
    if path != STDIN and path.is_file():
        if path.stat().st_size > MAX_BYTES:
            raise _too_large(path, MAX_BYTES)
        return path.read_bytes()
    kept = kept_pipes()
    if path not in kept:
        stdin = getattr(sys.stdin, "buffer", io.BytesIO())  # None if it is closed
        with contextlib.nullcontext(stdin) if path == STDIN else path.open("rb") as stream:
            kept[path] = _drain(stream, path)
    return kept[path]


def _drain(stream: IO[bytes], path: Path) -> bytes:
    content = io.BytesIO()
    while block := stream.read(_BLOCK_BYTES):
        content.write(block if content.tell() or is_compressed(block) else _text_only(block, path))
        if content.tell() > MAX_BYTES:
            raise _too_large(path, MAX_BYTES)
    return content.getvalue()


def _text_only(data: bytes, path: Path) -> bytes:
    if starts_archive(data):
        raise ManifestError("an archive is read only from a file that you name", "", str(path))
    if b"\0" in _as_utf8(data[:_HEAD_BYTES])[0]:
        raise ManifestError("the file is binary; it must be UTF-8, or UTF-16 with a byte order mark", "", str(path))
    return data


def _as_utf8(data: bytes) -> tuple[bytes, str]:
    """Return the data and any assumed encoding. Data in no known encoding stays as it is, for `decode` to report."""
    data = data.removeprefix(codecs.BOM_UTF8)
    if LOG_START in data:  # a dump is not one text: the logs between its objects may hold any bytes
        return data, ""
    if data.isascii():  # most inputs
        return data, ""
    import charset_normalizer  # slow to load

    # Names and numbers look like noise, so the library gets no sample to judge. It then takes the first encoding that
    # can decode all the data: that of a byte order mark, then UTF-8, and only then Windows-1252.
    found = charset_normalizer.from_bytes(
        data, cp_isolation=list(_ENCODINGS), steps=1, chunk_size=0, preemptive_behaviour=False
    ).best()
    if found is None or found.encoding == "utf_8":
        return data, ""
    return str(found).encode(), "Windows-1252" if found.encoding == "cp1252" else ""


def _without_shell_marks(data: bytes) -> bytes:
    """Undo what ``2>&1``, ``cat`` and ``>>`` do to kubectl's output. Line numbers stay the same."""
    if noise := _KUBECTL_NOISE.match(data):
        data = b"\n" * noise[0].count(b"\n") + data[noise.end() :]
    if b"\xef" in data:
        data = data.replace(b"\n" + codecs.BOM_UTF8, b"\n")
    return _APPENDED_LIST.sub(b"\n---", data) if b"apiVersion:" in data[:1024] else data


def decode(data: bytes, file: str, first_line: int = 1) -> str:
    """Decode UTF-8 and convert Windows line ends. Raise ManifestError."""
    try:
        text = data.decode().removeprefix("\ufeff")
    except UnicodeDecodeError as error:
        line = first_line + data.count(b"\n", 0, error.start)
        raise ManifestError(
            f"invalid UTF-8 (byte {data[error.start]:#04x}): save the file as UTF-8", "", file, line
        ) from None
    return text.replace("\r\n", "\n") if "\r" in text else text


def log_end(data: bytes, start: int, file: str) -> int:
    """Return the end of the container log at ``start`` in a ``cluster-info dump``. Raise ManifestError."""
    closing = data[start : start + 1024].splitlines()[0].replace(b"START", b"END", 1)
    found = data.find(closing, start)
    if found < 0:
        raise ManifestError("truncated dump: this log has no END line", "", file, data.count(b"\n", 0, start) + 1)
    return found + len(closing)


def _too_large(path: Path, limit: int) -> ManifestError:
    return ManifestError(f"the file is larger than {limit >> 20} MiB", "", str(path))


def _unreadable(path: Path, error: Exception) -> ManifestError:
    reason = error.strerror if isinstance(error, OSError) and error.strerror else str(error)
    return ManifestError(f"the file cannot be read ({reason})", "", str(path))

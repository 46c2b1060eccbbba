"""Writes a fix as a unified diff of the input files, and as JSON patches for ``kubectl patch``."""

import difflib
import os
import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gangproof.analysis.editing.edits import Addition, Edit, edited
from gangproof.analysis.editing.text import NotEditable, as_json, as_yaml, rewritten, without_deleted
from reference.errors import InputError
from reference.parsing.document import Field
from reference.parsing.reading import format_of_bytes, read_documents

MAX_DIFF_BYTES: Final = 8 * 2**20


@dataclass(frozen=True, slots=True)
class ObjectPatch:
    """A JSON patch (RFC 6902) of one Kubernetes object. ``target`` names the object as kubectl does."""

    target: tuple[str, ...]
    operations: tuple[dict[str, object], ...]

    def command(self, file: str) -> str:
        """Return the command that applies the patch once it is stored in ``file``."""
        return shlex.join(["kubectl", "patch", *self.target, "--type=json", f"--patch-file={file}"])


def base_directory(files: Sequence[str]) -> Path:
    """Return the directory that the paths of a diff start from: the current one if it contains all input."""
    common = Path(os.path.commonpath([Path(each).resolve().parent for each in files]))
    return Path.cwd() if common.is_relative_to(Path.cwd()) else common


def patched_texts(documents: Sequence[Field], edits: Sequence[Edit], additions: Sequence[Addition]) -> dict[Path, str]:
    """Return the new text of each changed file, or nothing if one is a pipe, compressed, too large or not editable."""
    texts: dict[Path, str] = {}
    pairs = [(old, new.value) for old, new in zip(documents, edited(documents, edits), strict=True)]
    changed = (old.document.file for old, new in pairs if new is not old.value)
    for file in dict.fromkeys([*changed, *(each.file for each in additions)]):
        path = Path(file)
        if not path.is_file() or path.stat().st_size > MAX_DIFF_BYTES:
            return {}
        own = [each for each in pairs if each[0].document.file == file]
        try:
            texts[path] = _rewritten(path, own, [each.value for each in additions if each.file == file])
        except NotEditable, InputError, UnicodeError:
            return {}
    return texts


def unified_diff(texts: Mapping[Path, str], base: Path) -> str:
    """Return the diff from the files to their new texts."""
    parts: list[str] = []
    for path, new in texts.items():
        name = path.resolve().relative_to(base).as_posix()
        names = (f"{side}/{name}\t" if " " in name else f"{side}/{name}" for side in "ab")
        for line in difflib.unified_diff(_lines(path.read_bytes().decode()), _lines(new), next(names), next(names)):
            parts.append(line if line.endswith("\n") else line + "\n\\ No newline at end of file\n")
    return "".join(parts)


def _rewritten(path: Path, documents: Sequence[tuple[Field, object]], added: Sequence[object]) -> str:
    old = path.read_bytes().decode()
    text = rewritten(old.removeprefix("\ufeff").replace("\r\n", "\n"), documents)
    is_json = format_of_bytes(path, text.encode()) == "json"
    for each in added:
        text += "" if text.endswith("\n") else "\n"
        text += as_json(each) + "\n" if is_json else "---\n" + as_yaml(each)
    # An edit of an anchored value would change its aliases too.
    expected = without_deleted([*(new for _, new in documents), *added])
    if [root.value for root in read_documents(path, text.encode())] != expected:
        raise NotEditable
    mark = "\ufeff" if old.startswith("\ufeff") else ""
    return mark + (text.replace("\n", "\r\n") if "\r\n" in old else text)


def _lines(text: str) -> list[str]:
    *whole, last = text.split("\n")
    return [line + "\n" for line in whole] + ([last] if last else [])

"""Writes a fix as a unified diff of the input files, and as JSON patches for ``kubectl patch``."""

from __future__ import annotations

import difflib
import json
import os
import shlex
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

import yaml

from gangproof.fixes.edits import Addition, Edit, NotEditable, edited_text, edited_value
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
    for file in dict.fromkeys([*(each.mapping.document.file for each in edits), *(each.file for each in additions)]):
        path = Path(file)
        if not path.is_file() or path.stat().st_size > MAX_DIFF_BYTES:
            return {}
        own = [each for each in edits if each.mapping.document.file == file]
        added = [each.value for each in additions if each.file == file]
        expected = [edited_value(root, own) for root in documents if root.document.file == file]
        try:
            texts[path] = _rewritten(path, path.read_bytes().decode(), own, added, [*expected, *added])
        except (NotEditable, InputError, UnicodeError):
            return {}
    return texts


def unified_diff(texts: Mapping[Path, str], base: Path) -> str:
    """Return the diff from the files to their new texts."""
    parts: list[str] = []
    for path, new in texts.items():
        name = path.resolve().relative_to(base).as_posix()
        names = (f"{side}/{name}" + "\t" * (" " in name) for side in "ab")
        for line in difflib.unified_diff(_lines(path.read_bytes().decode()), _lines(new), next(names), next(names)):
            parts.append(line if line.endswith("\n") else line + "\n\\ No newline at end of file\n")
    return "".join(parts)


def _rewritten(path: Path, old: str, edits: Sequence[Edit], added: Sequence[object], expected: list[object]) -> str:
    text = edited_text(old.removeprefix("\ufeff").replace("\r\n", "\n"), edits)
    is_json = format_of_bytes(path, text.encode()) == "json"
    for each in added:
        text += "" if text.endswith("\n") else "\n"
        text += json.dumps(each) + "\n" if is_json else "---\n" + yaml.safe_dump(each, sort_keys=False)
    # An edit of an anchored value would change its aliases too.
    if [root.value for root in read_documents(path, text.encode())] != expected:
        raise NotEditable
    return "\ufeff" * old.startswith("\ufeff") + (text.replace("\n", "\r\n") if "\r\n" in old else text)


def _lines(text: str) -> list[str]:
    *whole, last = text.split("\n")
    return [line + "\n" for line in whole] + [last] * bool(last)


def object_patches(documents: Sequence[Field], edits: Sequence[Edit]) -> Iterator[ObjectPatch]:
    """Yield a patch for each edited Kubernetes object."""
    roots = {root.document: root.value for root in documents}
    operations: dict[tuple[str, ...], list[dict[str, object]]] = {}
    for each in edits:
        obj: Any = roots[each.mapping.document]
        path = each.path
        while path[0] == "items" or isinstance(path[0], int):
            obj, path = obj[path[0]], path[1:]
        if "kind" in obj and (name := obj.get("metadata", {}).get("name")):
            kind = f"{obj['kind'].lower()}.{(obj.get('apiVersion') or '').rpartition('/')[0]}".rstrip(".")
            namespace = obj["metadata"].get("namespace")
            target = (f"{kind}/{name}", *([f"--namespace={namespace}"] if namespace else []))
            pointer = "".join("/" + str(step).replace("~", "~0").replace("/", "~1") for step in path)
            operations.setdefault(target, []).append({"op": "add", "path": pointer, "value": each.value})
    return (ObjectPatch(target, tuple(own)) for target, own in operations.items())

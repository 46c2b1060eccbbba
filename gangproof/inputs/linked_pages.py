"""Makes a copy of the notebooks self-contained. setup.py also runs this file, so it imports nothing of the project."""

import os
import re
import shutil
from pathlib import Path
from typing import Final

_FOLDER: Final = "linked"
_LINK: Final = re.compile(r"\[(?P<text>[^][]*)\]\((?P<path>[\w./-]+)(?P<anchor>#[\w-]*)?\)")


def include_linked_pages(source: Path, copy: Path) -> None:
    """Copy the files that the folder ``source`` links to outside itself into its ``copy``, and point the links there.

    The copied pages link to many more. Those links become plain text.
    """
    source = source.resolve()
    pages = [path for path in sorted(source.rglob("*")) if path.suffix in (".ipynb", ".md")]
    copies = {path: copy / path.relative_to(source) for path in source.rglob("*") if path.is_file()}
    for page in list(pages):
        for link in _LINK.finditer(page.read_text(encoding="utf-8")):
            target = (page.parent / link["path"]).resolve()
            if target not in copies and target.is_file() and target.is_relative_to(source.parent):
                copies[target] = copy / _FOLDER / target.relative_to(source.parent)
                copies[target].parent.mkdir(parents=True, exist_ok=True)
                shutil.copyfile(target, copies[target])
                pages += [target] if target.suffix == ".md" else []
    for page in pages:
        if copies[page].exists():
            _relink(page, copies)


def _relink(page: Path, copies: dict[Path, Path]) -> None:
    def relinked(link: re.Match[str]) -> str:
        target = (page.parent / link["path"]).resolve()
        if target not in copies:
            return link["text"] if target.exists() else link[0]  # not a link, but code such as a[i](x)
        path = Path(os.path.relpath(copies[target], copies[page].parent)).as_posix()
        return f"[{link['text']}]({path}{link['anchor'] or ''})"

    text = copies[page].read_text(encoding="utf-8")
    copies[page].write_text(_LINK.sub(relinked, text), encoding="utf-8")

"""Lists and copies the bundled examples."""

from __future__ import annotations

import re
import shlex
import shutil
from pathlib import Path

from reference.errors import InputError


def _folder() -> Path:
    package = Path(__file__).resolve().parents[1]
    installed = package / "examples"
    return installed if installed.is_dir() else package.parent / "examples"


def examples() -> dict[str, str]:
    """Return the title of each bundled example, by name."""
    titles = {}
    for readme in sorted(_folder().glob("*/README.md")):
        name, heading = readme.parent.name, readme.read_text(encoding="utf-8").partition("\n")[0]
        title = heading.removeprefix("# ").removeprefix(f"{name}: ")
        titles[name] = title[:1].upper() + title[1:]
    return titles


def example(name: str, destination: str | Path | None = None) -> Path:
    """Copy an example into a new folder, by default ./NAME, and return the folder.

    Raises InputError for an unknown name, and if the folder exists or cannot be written.
    """
    name = name.removesuffix("/")
    if name not in examples():
        raise InputError(f"unknown example {name!r}; choose one of {', '.join(examples())}", "")
    source, target = _folder() / name, Path(destination or name)
    files = sorted(path for path in source.rglob("*") if path.is_file() and path.suffix != ".pyc")
    try:
        target.mkdir(parents=True)
        for path in files:  # copytree would keep the read-only modes of a system-wide installation
            copy = target / path.relative_to(source)
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(path, copy)
        readme = target / "README.md"
        own = re.compile(rf"(?<![\w./-])examples/{re.escape(name)}(?![\w-])")
        text = own.sub(lambda _: shlex.quote(str(target)), readme.read_text(encoding="utf-8"))
        readme.write_text(text, encoding="utf-8", errors="surrogateescape")
    except FileExistsError:
        raise InputError("already exists; remove it or name another folder", "", str(target)) from None
    except OSError as error:
        raise InputError(f"cannot be written: {error.strerror}", "", str(target)) from None
    return target

"""Puts a migrated file in the place of the original, which it keeps."""

import filecmp
import itertools
import os
import shutil
import tempfile
from collections.abc import Sequence
from pathlib import Path

from gangproof.designs.migration.old_release import rewrite
from gangproof.runtime.errors import FileError, explain_platform
from gangproof.runtime.interrupts import cleaning_up_when_ended

with explain_platform("a migration"):
    import fcntl


@cleaning_up_when_ended()
def migrate(file: Path, arguments: Sequence[str], old_python: str | None = None) -> str:
    """Migrate ``file``, and say what was done. At any moment, it is either the whole original or wholly migrated."""
    real = file.resolve()
    try:
        with real.open("rb") as original, tempfile.TemporaryDirectory(prefix=".gangproof-", dir=real.parent) as folder:
            fcntl.flock(original, fcntl.LOCK_EX | fcntl.LOCK_NB)  # a sweep holds this lock while it appends
            migrated = Path(folder, "migrated")
            told = rewrite(file, migrated, arguments, old_python)
            if not migrated.exists():
                return f"{file} needs no migration: {told}."
            kept = _keep(real, Path(folder, "original"))
            shutil.copymode(real, migrated)
            _rename_durably(migrated, real)
    except BlockingIOError:
        raise FileError(f"{file} is in use by a sweep or another migration") from None
    except OSError as error:
        raise FileError(f"{file}: cannot be migrated: {error.strerror}") from None
    return f"Migrated {file}: {told}. The original is kept as {kept.name}."


def _keep(file: Path, part: Path) -> Path:
    """Copy ``file`` to a free name, unless an interrupted migration has done that."""
    names = itertools.chain([f"{file.name}.before"], (f"{file.name}.before.{n}" for n in itertools.count(2)))
    for kept in map(file.with_name, names):
        if not os.path.lexists(kept):
            shutil.copy2(file, part)
            _rename_durably(part, kept)
            break
        if not kept.is_symlink() and filecmp.cmp(file, kept, shallow=False):
            break
    return kept


def _rename_durably(source: Path, target: Path) -> None:
    with source.open("rb") as written:
        os.fsync(written.fileno())
    source.replace(target)

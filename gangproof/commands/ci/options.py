"""The options ``--junit FILE`` and ``--sarif FILE``."""

from __future__ import annotations

import functools
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from gangproof.runtime.files import check_file, write_text

if TYPE_CHECKING:
    from gangproof.commands.ci.cases import Suite

_FILE = click.Path(dir_okay=False, path_type=Path)


@dataclass(frozen=True, slots=True)
class Reports:
    """The reports that ``command`` was asked for."""

    command: str
    junit: Path | None
    sarif: Path | None

    def __bool__(self) -> bool:
        return self.junit is not None or self.sarif is not None

    def write(self, make: Callable[[], Suite]) -> None:
        """Write the reports. ``make`` is called only if there are any. Raises FileError."""
        if not self:
            return
        from gangproof.commands.ci.junit import junit_text
        from gangproof.commands.ci.sarif import sarif_text

        suite = make()
        for file, text in ((self.junit, junit_text), (self.sarif, sarif_text)):
            if file is not None:
                write_text(file, text(self.command, suite))


def with_reports(command: Callable[..., int]) -> Callable[..., int]:
    """Add both options to a command, as its argument ``reports``."""

    @click.option("--junit", type=_FILE, help="Also write the answer to FILE as JUnit XML.")
    @click.option("--sarif", type=_FILE, help="Also write the failures to FILE as SARIF 2.1.0.")
    @functools.wraps(command)
    def reporting(junit: Path | None, sarif: Path | None, **others: Any) -> int:
        taken = [each for each in others.values() if isinstance(each, Path)]
        for file, mark in ((junit, b"<testsuite"), (sarif, b"sarif-2.1.0")):
            if file is not None:
                check_file(file, taken)
                _remove_earlier(file, mark)
                taken.append(file)
        return command(reports=Reports(str(click.get_current_context().info_name), junit, sarif), **others)

    return reporting


def _remove_earlier(file: Path, mark: bytes) -> None:
    """Delete an earlier report, which CI would mistake for this run's if the run fails or is killed.

    Refuse any other file: in ``lint --sarif *.yaml``, the first manifest takes the place of the report's name.
    """
    if file.is_file():
        try:
            with file.open("rb") as stream:
                beginning = stream.read(256)
            if mark in beginning:
                file.resolve().unlink()
        except OSError as error:
            raise click.FileError(str(file), error.strerror) from None
        if beginning and mark not in beginning:
            raise click.BadParameter(f"{file} exists and is not a report of this kind; refusing to overwrite it")

"""The options ``--junit FILE`` and ``--sarif FILE``."""

from __future__ import annotations

import functools
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from gangproof.runtime.files import OutputKind, check_outputs, remove_earlier, write_text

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
        if self.junit is not None:
            write_text(self.junit, junit_text(self.command, suite), OutputKind.JUNIT)
        if self.sarif is not None:
            write_text(self.sarif, sarif_text(self.command, suite), OutputKind.SARIF)


def with_reports(command: Callable[..., int]) -> Callable[..., int]:
    """Add both options to a command, as its argument ``reports``."""

    @click.option("--junit", type=_FILE, help="Also write the answer to FILE as JUnit XML.")
    @click.option("--sarif", type=_FILE, help="Also write the failures to FILE as SARIF 2.1.0.")
    @functools.wraps(command)
    def reporting(junit: Path | None, sarif: Path | None, **others: Any) -> int:
        taken = [each for each in others.values() if isinstance(each, Path)]
        outputs = (junit, OutputKind.JUNIT), (sarif, OutputKind.SARIF)
        check_outputs(*outputs, taken=taken)
        for file, kind in outputs:
            if file is not None:
                remove_earlier(file, kind)  # CI would mistake it for this run's, if the run fails or is killed
        return command(reports=Reports(str(click.get_current_context().info_name), junit, sarif), **others)

    return reporting

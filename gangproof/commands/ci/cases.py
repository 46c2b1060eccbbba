"""The results from which both report formats are written."""

import enum
import re
from dataclasses import dataclass
from pathlib import Path


class Status(enum.Enum):
    """How a case ended. Only PASSED passes."""

    PASSED = "passed"
    FAILED = "failed"
    VACUOUS = "vacuous"
    UNKNOWN = "unknown"


@dataclass(frozen=True, slots=True)
class ReportedPlace:
    """A file, a line (from 1) if it is known, and a note."""

    file: str
    line: int | None = None
    note: str = ""

    @staticmethod
    def parse(text: str) -> ReportedPlace:
        """Parse ``file:line`` or ``file``."""
        found = re.fullmatch(r"(.*):([1-9]\d*)", text, re.DOTALL)
        return ReportedPlace(text) if found is None else ReportedPlace(found[1], int(found[2]))

    @property
    def path(self) -> Path:
        """The path, relative to the working directory if possible, so that CI systems find it in the repository."""
        path = Path(self.file).absolute()
        path = path.resolve() if ".." in path.parts else path
        return path.relative_to(Path.cwd()) if path.is_relative_to(Path.cwd()) else path


@dataclass(frozen=True, slots=True)
class Case:
    """One result of a ``rule``, which ``about`` describes.

    ``message`` is one line, ``details`` preformatted text. ``places`` are the location and related ones. ``steps``
    are the actions of the counterexample.
    """

    name: str
    rule: str
    about: str
    status: Status
    message: str
    places: tuple[ReportedPlace, ...]
    details: str = ""
    steps: tuple[ReportedPlace, ...] = ()
    seconds: float = 0.0


@dataclass(frozen=True, slots=True)
class Suite:
    """The cases of one run of a command on ``subject``. A passed case holds only under the ``assumptions``."""

    subject: str
    cases: tuple[Case, ...]
    assumptions: tuple[str, ...] = ()

"""The answer of `check --manifests`."""

from dataclasses import dataclass
from pathlib import Path
from typing import Literal, TypedDict

type Status = Literal["reproduced", "not_reproduced", "unknown", "not_expressible", "no_counterexample"]


class ManifestsJson(TypedDict):
    """status says whether the reference scheduler shows the fault of property on the written files.

    commands apply the files from inside directory. step is the first one that manifests cannot express.
    """

    status: Status
    summary: str
    property: str | None
    step: int | None
    directory: str | None
    files: list[str]
    commands: list[str]


@dataclass(frozen=True, slots=True)
class Manifests:
    """The files of a counterexample, and whether they show its fault. ``directory`` is None if none were written."""

    status: Status
    summary: str
    property: str | None = None
    step: int | None = None
    directory: Path | None = None
    files: tuple[str, ...] = ()
    commands: tuple[str, ...] = ()

    def __str__(self) -> str:
        of = f" for {self.property}" if self.property else ""
        if self.directory is None:
            return f"No manifests were written{of}. {self.summary}"
        return f"Wrote manifests{of}. {self.directory / 'README.md'} says how to apply them.\n{self.summary}"

    def to_json(self) -> ManifestsJson:
        """The same as JSON."""
        return {
            "status": self.status,
            "summary": self.summary,
            "property": self.property,
            "step": self.step,
            "directory": None if self.directory is None else str(self.directory),
            "files": list(self.files),
            "commands": list(self.commands),
        }

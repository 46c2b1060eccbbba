"""Runs test scenarios against the reference schedulers."""

from __future__ import annotations

from dataclasses import dataclass

from gangproof.inputs.loading import paths_of
from gangproof.output.viewed import Viewed
from gangproof.runtime.arguments import StrPath
from gangproof.runtime.progress import shows_progress
from reference.parsing.files import find_files
from reference.scenarios import Outcome, load, run, systems


@dataclass(frozen=True, slots=True)
class ScenarioReport(Viewed):
    """The outcome of each scenario, and the file that it is in."""

    outcomes: tuple[Outcome, ...]
    files: tuple[str, ...]

    @property
    def passed(self) -> bool:
        """Whether every scenario passed."""
        return all(each.passed for each in self.outcomes)


@shows_progress()
def scenario(*files: StrPath) -> ScenarioReport:
    """Run the scenarios in these JSON files and directories."""
    known = systems()
    loaded = [(str(path), each) for path, _ in find_files(paths_of(files)) for each in load(path, known)]
    return ScenarioReport(tuple(run(each) for _, each in loaded), tuple(file for file, _ in loaded))

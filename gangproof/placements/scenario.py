"""Runs test scenarios against the reference schedulers."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import NamedTuple

from gangproof.inputs.loading import paths_of
from gangproof.output.answer import Answer, Json
from gangproof.output.document import Block, Headline, Lines, Section
from gangproof.output.json_views import View, each
from gangproof.runtime.arguments import StrPath
from gangproof.runtime.english import counted
from gangproof.runtime.progress import shows_progress
from reference.parsing.files import find_files
from reference.scenarios import Outcome, load, run, systems


class _Row(NamedTuple):
    file: str
    outcome: Outcome


def _rows(result: ScenarioReport) -> list[_Row]:
    return list(map(_Row, result.files, result.outcomes, strict=True))


_SCENARIO = View(
    "Scenario",
    "One scenario. difference is empty if it passed; upstream names the test that it comes from, if any.",
    "outcome.scenario.id outcome.passed outcome.scenario.system outcome.scenario.edition outcome.scenario.upstream",
    "file",
    difference="outcome.differences",
)
_SCENARIOS = View("ScenarioAnswer", "Each scenario of each file.", scenarios=each(_rows, _SCENARIO))


@dataclass(frozen=True, slots=True)
class ScenarioReport(Answer):
    """The outcome of each scenario, and the file that it is in."""

    outcomes: tuple[Outcome, ...]
    files: tuple[str, ...]

    json_format = Json("scenario", _SCENARIOS)

    @property
    def exit_status(self) -> int:
        """1 if a scenario fails."""
        return 0 if self.passed else 1

    @property
    def passed(self) -> bool:
        """Whether every scenario passed."""
        return all(each.passed for each in self.outcomes)

    def document(self) -> Iterator[Block]:
        """Yield the totals, and a line for each scenario with its differences."""
        passed = sum(outcome.passed for outcome in self.outcomes)
        yield Headline(
            f"{counted(len(self.outcomes), 'scenario')}: {passed} passed, {len(self.outcomes) - passed} failed."
        )
        width = max(len(outcome.scenario.id) for outcome in self.outcomes)
        yield Lines(
            [
                Section(
                    f"{outcome.scenario.id:<{width}}  {'passed' if outcome.passed else 'failed'}", outcome.differences
                )
                for outcome in self.outcomes
            ]
        )
        if not self.passed:
            yield (
                "Below each failed scenario is the step at which gangproof's model of the scheduler differs from "
                "what the scenario expects. Steps count from 0."
            )


@shows_progress()
def scenario(*files: StrPath) -> ScenarioReport:
    """Run scheduler tests that are written as JSON against gangproof's models of the schedulers.

    Args:
        *files: JSON files of scenarios, or folders of such files.

    Returns:
        A report with `passed`, and with `outcomes`, which has `passed` and `differences` for each scenario.

    Example:
        >>> report = gangproof.scenario(gangproof.example("scenarios"))
        >>> [outcome.passed for outcome in report.outcomes]
        [True, False]
    """
    known = systems()
    loaded = [(str(path), each) for path, _ in find_files(paths_of(files)) for each in load(path, known)]
    return ScenarioReport(tuple(run(each) for _, each in loaded), tuple(file for file, _ in loaded))

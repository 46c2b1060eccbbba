"""Runs scenarios against the reference schedulers."""

import importlib
import importlib.util
import pkgutil
from collections.abc import Callable, Mapping
from dataclasses import dataclass

import reference.schedulers
from reference.errors import InputError
from reference.parsing.document import Field
from reference.parsing.position import steps_of
from reference.scenarios.files import Scenario

Run = Callable[[Mapping[str, object]], tuple[str, ...]]


@dataclass(frozen=True, slots=True)
class Outcome:
    """The result of a scenario: one line for each expectation that the scheduler did not meet."""

    scenario: Scenario
    differences: tuple[str, ...]

    @property
    def passed(self) -> bool:
        """Whether every expectation was met."""
        return not self.differences


def systems() -> tuple[str, ...]:
    """Return the sorted names of the schedulers that can run scenarios."""
    packages = (m.name for m in pkgutil.iter_modules(reference.schedulers.__path__) if m.ispkg)
    return tuple(sorted(name for name in packages if importlib.util.find_spec(_module(name)) is not None))


def run(scenario: Scenario) -> Outcome:
    """Run a scenario. Raises InputError with file, line and path if it is malformed."""
    run_it: Run = importlib.import_module(_module(scenario.system)).run
    try:
        return Outcome(scenario, run_it(scenario.content))
    except InputError as error:
        raise _placed(error, scenario.field) from None


def _module(system: str) -> str:
    return f"reference.schedulers.{system}.scenario"


def _placed(error: InputError, scenario: Field) -> InputError:
    """Add the file position to an error whose ``where`` is relative to the scenario."""
    path = (*scenario.path, *steps_of(error.where))
    at = scenario.document.position(path) or scenario.document.position(scenario.path)
    where = Field(scenario.document, path, None).where
    line, column = (at.line, at.column) if at else (None, None)
    placed = InputError(error.found, error.expected, scenario.document.file, line, column, where)
    placed.message = error.message
    return placed

"""Builds the machine of one set for a search, or says why the spec has none there."""

from dataclasses import dataclass
from typing import Final

from gangproof.runtime.deadline import OutOfTime
from model.language import Machine, SpecError
from model.parameters.assumption import AssumptionError
from model.parameters.budget import WorkBudget
from model.parameters.cost import cost_to_build
from model.parameters.points import Build, Point
from model.parameters.rejections import is_crash, original_error

COST_TO_CALL: Final = 0.0025
"""To call the spec's function until it has its tables or has rejected them. It ends the search of a spec that rejects
nearly everything."""


@dataclass(frozen=True, slots=True)
class BuildFailure:
    """The spec's function has raised ``error``. Unless that is a crash or a refusal, the spec rejects the set."""

    error: Exception

    @property
    def cause(self) -> BaseException:
        """The error before the loader has reworded it."""
        return original_error(self.error)

    @property
    def is_crash(self) -> bool:
        """Whether it comes from neither a ``raise`` or ``assert`` of the spec, nor a check of its values."""
        return is_crash(self.error)

    @property
    def is_refusal(self) -> bool:
        """Whether the language refuses the machine. That may be due to the set, or to a mistake in a rare branch."""
        return isinstance(self.cause, SpecError)


def machine_at(build: Build, point: Point, budget: WorkBudget) -> Machine | BuildFailure:
    """Build the spec at ``point``, and add the work to ``budget``. No limit of that is checked."""
    budget.spent += COST_TO_CALL
    try:
        machine = build(**point).finish()
    except OutOfTime, AssumptionError:
        raise
    except Exception as error:  # noqa: BLE001 - the user's function may raise anything
        return BuildFailure(error)
    budget.spent += cost_to_build(machine)
    return machine

"""What the reference page of the benchmark model says."""

from pathlib import Path

import pytest

import gangproof
import specs.gang
from model.explore import explore
from model.results.verdict import Outcome
from tests.helpers.specs.gang_life_cycle import life_cycle
from tests.helpers.specs.tables import found, load, reference, rows, told

REFERENCE = reference(Path(specs.gang.__file__).parent)
ROWS = rows(REFERENCE)


@pytest.mark.parametrize("parameters", ROWS)
def test_the_documented_results_are_correct(parameters: str) -> None:
    assert found(explore(load("gang", parameters))) == told(ROWS[parameters])


@pytest.mark.slow
def test_the_properties_of_the_life_cycle_leave_only_stricter_limits_unnoticed() -> None:
    assert gangproof.check(life_cycle).outcome is Outcome.HOLDS
    survivors = gangproof.mutants(life_cycle, generated=True).survivors
    assert [(survivor.mutation.function, survivor.adds_runs) for survivor in survivors] == [("allocate", False)] * 2

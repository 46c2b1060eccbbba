"""The compiled explorer against the interpreter on mutants of random machines."""

import pytest
from hypothesis import HealthCheck, Phase, assume, given, settings
from hypothesis import strategies as st

from model.language import Machine, SpecError
from model.language.machine.checks import check_action
from model.mutants.generation import generate
from model.strategies import machines
from tests.helpers.model.random_agreement import check_agreement
from tests.helpers.samples import example_count

# Coverage tracing is slow here, and other tests cover the same lines.
pytestmark = pytest.mark.no_cover

RANDOM = settings(
    max_examples=example_count(60),
    deadline=None,
    database=None,
    phases=[Phase.generate],
    suppress_health_check=list(HealthCheck),
)


@pytest.mark.extended
@RANDOM
@given(machines(200), st.data())
def test_the_explorer_agrees_on_mutants(machine: Machine, data: st.DataObject) -> None:
    mutants = generate(machine)
    assume(mutants)
    machine = data.draw(st.sampled_from(mutants)).applied_to(machine)
    try:
        for action in machine.actions:
            check_action(machine, action)
    except SpecError:
        assume(False)
    check_agreement(machine)

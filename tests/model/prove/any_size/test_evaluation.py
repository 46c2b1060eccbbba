"""The evaluation of guesses, which remembers inner quantifiers, agrees with the plain one."""

import numpy as np
import pytest
from hypothesis import HealthCheck, given, settings

from model.explore import Exploration
from model.export.columns import Columns
from model.language import Machine, PropertyKind
from model.prove.any_size.search.evaluation import Evaluator
from model.semantics import Semantics
from model.strategies import machines
from tests.helpers.samples import example_count


@pytest.mark.extended
@settings(max_examples=example_count(25, full=400), deadline=None, suppress_health_check=list(HealthCheck))
@given(machines(200))
def test_one_evaluator_serves_other_arguments_and_other_states(machine: Machine) -> None:
    states = Exploration(machine).states
    plain, evaluator = Columns(machine), Evaluator(machine)
    questions = [(claim.condition, {}) for claim in machine.properties if claim.kind is PropertyKind.ALWAYS]
    for instance in Semantics(machine).instances[:20]:
        questions += [(guard.condition, instance.environment()) for guard in instance.action.guards]
    for some in (states, states[::-1], states[:0]):
        for expr, env in questions:
            assert np.array_equal(evaluator.value(expr, some, env), plain.value(expr, some, env))

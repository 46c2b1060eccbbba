"""The strategy of random machines: they are well-formed, and they shrink."""

from collections.abc import Callable

import pytest
from hypothesis import HealthCheck, Phase, find, settings

from model.language import Machine
from model.language.printing.describe import describe
from model.strategies import machines
from tests.helpers.model.random_agreement import features
from tests.helpers.samples import example_count

# Coverage tracing is slow here, and other tests cover the same lines.
pytestmark = pytest.mark.no_cover

FAST = settings(
    max_examples=example_count(400),
    phases=[Phase.generate, Phase.shrink],
    deadline=None,
    database=None,
    suppress_health_check=list(HealthCheck),
)


def test_the_simplest_machine() -> None:
    machine = find(machines(), lambda _: True, settings=FAST)
    assert len(machine.sorts) == len(machine.variables) == len(machine.actions) == 1
    assert len(machine.cells()) == 1
    # it prints as a spec
    assert repr(machine).strip() == describe(machine).strip()
    assert "def random_machine() -> Machine:" in repr(machine)


@pytest.mark.extended
@pytest.mark.parametrize(
    ("name", "wanted"),
    [
        ("choose", lambda m: any(a.choices for a in m.actions)),
        pytest.param("for", lambda m: any(u.binders for a in m.actions for u in a.updates), marks=pytest.mark.slow),
        pytest.param("step", lambda m: any(p.kind.value == "step" for p in m.properties), marks=pytest.mark.slow),
    ],
)
def test_they_shrink(name: str, wanted: Callable[[Machine], bool]) -> None:
    machine = find(machines(), wanted, settings=FAST)
    assert name in features(machine)
    assert len(machine.actions) + len(machine.variables) + len(machine.properties) <= 5, describe(machine)
    assert len(describe(machine).splitlines()) <= 45, describe(machine)

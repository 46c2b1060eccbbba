"""Hypothesis strategies: random machines, to hold engines against `model.semantics`.

@given(machines())
def test_my_engine(machine: Machine) -> None: ...
"""

from model.strategies.liveness import live_machines, machines_with_recurrence
from model.strategies.machines import machines
from model.strategies.wide import wide_machines

__all__ = ["live_machines", "machines", "machines_with_recurrence", "wide_machines"]

"""Hypothesis strategies: random state machines, for tests that compare an engine with `model.semantics`.

    @given(machines())
    def test_my_engine(machine: Machine) -> None: ...

`live_machines` adds liveness properties, and `machines_with_recurrence` adds properties of kind ``finitely_often``.
`wide_machines` adds negative values, shared subterms and steps of several passes. Use it to test code that translates a
machine, such as the export to TLA+ or the encoding for z3.
"""

from model.strategies.liveness import live_machines, machines_with_recurrence
from model.strategies.machines import machines
from model.strategies.wide import wide_machines

__all__ = ["live_machines", "machines", "machines_with_recurrence", "wide_machines"]

"""Draws random specs with Hypothesis, for tests that compare an engine with the interpreter, `model.semantics`.

An engine that is tested only on the specs that we wrote is tested only on the constructs that we like. So a test draws
a *machine*, which is a spec as data, and asks both for their answer::

    @given(machines())
    def test_my_engine(machine: Machine) -> None:
        assert my_initial_states(machine) == Semantics(machine).initial_states()

The machines are small enough for the interpreter. One that fails a test is shrunk, and printed as a spec's source.

    machines                    variables, actions, and properties of states and steps
    live_machines               also liveness properties, under random fairness
    machines_with_recurrence    also properties of kind ``finitely_often``
    wide_machines               also negative values, shared expressions, and steps that read their own writes

Use the last to test code that translates a machine, such as the export to TLA+ or the encoding for z3.

Start at the module `machines`, which draws the declarations. `moves` draws the actions, `terms` the expressions in
them, and `context` says what an expression may use at each place.
"""

from model.strategies.liveness import live_machines, machines_with_recurrence
from model.strategies.machines import machines
from model.strategies.wide import wide_machines

__all__ = ["live_machines", "machines", "machines_with_recurrence", "wide_machines"]

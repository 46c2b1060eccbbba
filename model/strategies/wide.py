"""Random machines with the constructs that trouble a translation."""

from collections.abc import Callable, Collection, Mapping
from typing import Any, cast

from hypothesis import strategies as st
from hypothesis.strategies import DrawFn

from model.language import Machine
from model.strategies.context import TermContext
from model.strategies.liveness import draw_liveness
from model.strategies.machines import RandomMachine, draw_machine


@st.composite
def wide_machines(
    draw: DrawFn, most_states: int = 200, names_from: Callable[[Machine], Collection[str]] | None = None
) -> Machine:
    """Like `machines` and `live_machines`, with more of what an export or a proof may get wrong.

    Guards are used again in other guards, in ``when`` and inside quantifiers. There are also negative values, shares,
    `is_argmin`, `let`, and guards after ``then()``. ``names_from`` returns names for a machine, such as those in its
    own export. Half of the machines are declared again with such names.
    """
    drawn: list[Any] = []

    def recording(strategy: st.SearchStrategy[Any]) -> Any:
        drawn.append(draw(strategy))
        return drawn[-1]

    machine = _machine(cast("DrawFn", recording), most_states, {})
    if names_from is None or draw(st.booleans()):
        return machine
    old = _names_in(machine)
    pool = sorted(set(names_from(machine)) - set(old))
    count = min(len(old), len(pool))
    new = draw(st.permutations(pool))[:count]
    replayed = iter(drawn)
    return _machine(cast("DrawFn", lambda _: next(replayed)), most_states, dict(zip(old, new, strict=False)))


def _machine(draw: DrawFn, most_states: int, renamed: Mapping[str, str]) -> Machine:
    empty = TermContext(draw, RandomMachine("random_machine"), (), (), wide=True, renamed=renamed)
    context = draw_machine(empty, most_states)
    if context.chance(40):
        draw_liveness(context)
    return context.machine


def _names_in(machine: Machine) -> list[str]:
    declared: list[Any] = [*machine.variables, *machine.tables, *machine.actions, *machine.properties]
    declared += [*machine.terminals, *machine.initial_constraints]
    elements = [name for sort in machine.sorts.values() for name in sort.names]
    return [*(part.name for part in declared), *elements]

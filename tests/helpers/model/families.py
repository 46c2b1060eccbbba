"""Random machines as families: the same machine with other numbers of elements."""

from collections.abc import Callable

from hypothesis import strategies as st

from model.language import Machine
from model.parameters.family.sizes import resized, uniform_start
from model.parameters.smt.terms import Unreadable
from model.strategies import machines


def is_family(machine: Machine) -> bool:
    """Whether it can be had at any size: no tables, and all elements start alike."""
    if machine.tables:
        return False
    try:
        for variable in machine.variables:
            variable.initial = uniform_start(machine, variable)
    except Unreadable:
        return False
    return True


def families(most_states: int = 200) -> st.SearchStrategy[Machine]:
    """Random machines that can be had at any size."""
    return machines(most_states).filter(is_family)


def at_size(machine: Machine) -> Callable[..., Machine]:
    """The spec function of ``machine``: ``size`` elements of each sort."""

    def build(size: int = 2) -> Machine:
        return resized(machine, {sort.__name__: size for sort in machine.sorts})

    return build

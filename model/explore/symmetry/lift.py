"""Lifts a run over canonical states to a run of the machine.

The permutation that canonicalises the current state translates the arguments of each step. If several permutations do,
they differ by a symmetry of that state, so any of them is correct.
"""

from collections.abc import Sequence

from model.explore.symmetry.canonical import Canonical
from model.language.terms.types import SortType, domain_type
from model.semantics import Fault, Semantics, State


class LiftedRun:
    """Executes a run step by step. ``state`` is the current state."""

    def __init__(self, semantics: Semantics, first: State) -> None:
        self.semantics = semantics
        self.state = first

    def step(self, number: int) -> tuple[int, State, Fault | None]:
        """Fire instance ``number``.

        Returns that number, the next state, and any fault, which leaves the state as is.
        """
        result = self.semantics.fire(self.semantics.instances[number], self.state)
        if isinstance(result, Fault):
            return number, self.state, result
        self.state = result
        return number, result, None


class Lift(LiftedRun):
    """Executes a run of canonical states as a run of the machine."""

    def __init__(self, semantics: Semantics, canonical: Canonical, first: State) -> None:
        """``first`` is an initial state, not necessarily canonical."""
        super().__init__(semantics, first)
        self._canonical = canonical
        self._numbers = {(id(i.action), i.values): n for n, i in enumerate(semantics.instances)}

    def step(self, number: int) -> tuple[int, State, Fault | None]:
        """Fire the instance that corresponds to ``number`` in the canonical state, and return its own number."""
        _, images = self._canonical.of(self.state)
        names = {sort: _inverse(image) for sort, image in images.items()}
        instance = self.semantics.instances[number]
        values = tuple(
            names[kind.sort][value]
            if isinstance(kind := domain_type(symbol.domain), SortType) and kind.sort in names
            else value
            for symbol, value in zip(instance.action.symbols, instance.values, strict=True)
        )
        return super().step(self._numbers[id(instance.action), values])


def _inverse(image: Sequence[int]) -> list[int]:
    found = [0] * len(image)
    for element, place in enumerate(image):
        found[place] = element
    return found

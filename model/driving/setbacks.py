"""Remembers where plans have failed, so that steering gives up what the scheduler does not do."""

from collections import Counter
from collections.abc import Iterable
from typing import Final

# Both limits are for the first round, and grow with each later one.
_STEP_PATIENCE: Final = 4
"""A step is given up after this many misses. An idle node, for example, is drained only after some loops."""
_ACTION_PATIENCE: Final = 12
"""An action is no goal after this many setbacks, which is enough to give up three ways to it."""


class Setbacks:
    """A miss concerns a step in one situation, by its key. A setback concerns the action that a plan was to reach."""

    def __init__(self) -> None:
        self.round = 1
        self.avoided: set[int] = set()
        """The steps that later plans leave out."""
        self._misses: Counter[int] = Counter()
        self._by_action: Counter[str] = Counter()

    def begin_round(self) -> None:
        """Try every step again, with more patience."""
        self.round += 1
        self.avoided.clear()
        self._misses.clear()

    def miss(self, key: int) -> bool:
        """Count a miss, and return whether the step should be given up."""
        self._misses[key] += 1
        return self._misses[key] >= _STEP_PATIENCE * self.round

    def miss_on_the_way(self, key: int) -> None:
        """Count a miss of a step that a plan relied on."""
        if self.miss(key):
            self.avoided.add(key)

    def forgive_step(self, key: int) -> None:
        """The step has happened after all."""
        del self._misses[key]

    def add(self, action: str) -> None:
        """Count a reply that has not brought ``action`` closer."""
        self._by_action[action] += 1

    def add_failed_search(self, actions: Iterable[str]) -> None:
        """A search that finds no path counts as much as a step that is given up."""
        self._by_action.update(dict.fromkeys(actions, _STEP_PATIENCE))

    def forgive_actions(self) -> None:
        """Make every action a possible goal again."""
        self._by_action.clear()

    def is_given_up(self, action: str) -> bool:
        """Whether ``action`` has had too many setbacks for this round."""
        return self._by_action[action] >= _ACTION_PATIENCE * self.round

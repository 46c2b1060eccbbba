"""Tells which actions and conditions a user's variation has added or changed, so that an answer can be about those."""

from collections.abc import Callable
from typing import Final

from model.language import Action, Expr, Machine
from model.language.variations.inheritance import before_users_edits
from model.language.variations.rerunning import compared
from model.language.variations.variation import Variation

NEW: Final = "new"
CHANGED: Final = "changed"


class Edits:
    """Compares ``machine`` with ``base``, which is by default the spec that the user has varied.

    If there is none, or it is the machine itself, nothing has a mark.
    """

    def __init__(self, machine: Machine, base: Machine | None = None) -> None:
        self.base: Final = base or before_users_edits(machine)
        self._inherited = {action.name: action for action in self.base.actions} if self.base else {}
        self._changed: dict[str, Callable[[Expr], bool]] = {}
        """For each changed action, whether it had an expression before."""
        if base is not None or isinstance(machine, Variation):
            for action in machine.actions:
                if (old := self._inherited.get(action.name)) and (was_there := compared(old, action)):
                    self._changed[action.name] = was_there

    def mark(self, action: Action) -> str:
        """Return NEW, CHANGED or nothing. A replaced helper changes each action that uses it."""
        if self.base is not None and action.name not in self._inherited:
            return NEW
        return CHANGED if action.name in self._changed else ""

    def doc(self, action: Action) -> str:
        """Return the docstring of ``action``, unless a change may have made it false."""
        is_outdated = self.mark(action) == CHANGED and action.doc == self._inherited[action.name].doc
        return "" if is_outdated else action.doc

    def is_own(self, action: Action, expr: Expr) -> bool:
        """Return whether the variation has put ``expr`` into ``action``. What it has only copied does not count."""
        mark = self.mark(action)
        return mark == NEW or (mark == CHANGED and not self._changed[action.name](expr))

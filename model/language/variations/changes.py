"""What a variation has changed, so that `combining` can tell whether two variations are independent."""

from __future__ import annotations

from dataclasses import dataclass

from model.language.components import Action
from model.language.variations.guards import conditions_of, guard_text


@dataclass(frozen=True, slots=True)
class Change:
    """A change of the action, property, helper, variable or member ``name``.

    Unless it is an ``edit`` or ``is_additive``, it declares, replaces or removes the whole part.
    """

    kind: str
    name: str
    edit: tuple[Action, Action] | None = None
    """The action before and after a change of its guards or writes."""
    is_additive: bool = False

    def conflict_with(self, other: Change) -> str | None:
        """Return what both changes replace, if the second would undo the first or depend on their order."""
        if (self.kind, self.name) != (other.kind, other.name):
            return None
        if any(each.edit is None and not each.is_additive for each in (self, other)):
            return f"the {self.kind} {self.name}"
        shared = [each for each in self._replaced() if each in other._replaced()]
        return f"{shared[0]} of {self.name}" if shared else None

    def _replaced(self) -> list[str]:
        if self.edit is None:
            return []
        old, new = self.edit
        kept = {(each.at, guard_text(each)) for each in conditions_of(new)}
        gone = [each for each in conditions_of(old) if (each.at, guard_text(each)) not in kept]
        guards = [f"the guard {each.name or guard_text(each)}" for each in gone]
        writes = [each for each in old.updates if not any(each is other for other in new.updates)]
        return guards + [f"the write of {each.variable.label} at line {each.at.line}" for each in writes]

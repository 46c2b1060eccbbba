"""What a variation has changed, so that `combining` can tell whether two variations are independent."""

from dataclasses import dataclass

from model.language.python.errors import Location
from model.language.terms.components import Action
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
    at: Location | None = None
    """Where a replaced helper is defined."""
    setting: bool | None = None
    """For an excuse, whether it is taken back. Two changes agree if they have the same setting."""

    def subjects(self) -> list[str]:
        """Return the helper or the guards that its name or text has selected."""
        return self._replaced_guards() if self.at is None else [f"the helper {self.name} at {self.at}"]

    def conflict_with(self, other: Change) -> str | None:
        """Return what both changes replace, if the second would undo the first or depend on their order."""
        if (self.kind, self.name) != (other.kind, other.name):
            return None
        if self.setting is not None:
            return None if self.setting == other.setting else f"the excuse of {self.name}"
        if any(each.edit is None and not each.is_additive for each in (self, other)):
            return f"the {self.kind} {self.name}"
        shared = [each for each in self._replaced() if each in other._replaced()]
        return f"{shared[0]} of {self.name}" if shared else None

    def _replaced_guards(self) -> list[str]:
        if self.edit is None:
            return []
        old, new = self.edit
        kept = {(each.at, guard_text(each)) for each in conditions_of(new)}
        gone = [each for each in conditions_of(old) if (each.at, guard_text(each)) not in kept]
        return [f"the guard {each.name or guard_text(each)}" for each in gone]

    def _replaced(self) -> list[str]:
        if self.edit is None:
            return []
        old, new = self.edit
        guards = self._replaced_guards()
        writes = [each for each in old.updates if not any(each is other for other in new.updates)]
        return guards + [f"the write of {each.variable.label} at line {each.at.line}" for each in writes]

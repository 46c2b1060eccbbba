"""Tells the parts that a user's variation declares from those that it inherits."""

from gangproof.runtime.owners import owner_of
from model.language.machine.machine import Machine
from model.language.python.errors import Location
from model.language.terms.components import Action
from model.language.variations.old_uses import has_users_code
from model.language.variations.variation import Variation


class Inheritance:
    """A part is inherited if a bundled spec declares it, or the machine that the first variation started from.

    A machine that is no variation therefore has no parts of its own.
    """

    def __init__(self, machine: Machine) -> None:
        root = machine
        while isinstance(root, Variation):
            root = root.base
        self._lines = {claim.at for claim in root.properties} | {variable.at for variable in root.variables}
        for action in root.actions:
            self._lines.update(_lines_of(action))
        self.own_properties = tuple(
            claim.name for claim in machine.properties if not claim.is_generated and self.is_own(claim.at)
        )
        self.own_variables = tuple(
            variable for variable in machine.variables if not variable.is_generated and self.is_own(variable.at)
        )
        self.own_actions = tuple(action.name for action in machine.actions if any(map(self.is_own, _lines_of(action))))
        """The new actions, and those that have got a guard or a write."""
        self.has_own_parts = bool(self.own_properties or self.own_actions)

    def is_own(self, at: Location) -> bool:
        """Return whether the part at this line belongs to the variation."""
        return at not in self._lines and not owner_of(at.file).is_ours


def unchanged(machine: Machine) -> Machine | None:
    """Return the spec that a user has varied to get ``machine``, if there is one."""
    if machine.bundled is not None:
        base = machine.bundled.machine
        return None if (base.actions, base.properties) == (machine.actions, machine.properties) else base
    if not isinstance(machine, Variation):
        return None
    return unchanged(machine.base) or machine.base


def before_users_edits(machine: Machine) -> Machine | None:
    """Like `unchanged`, but our own variations, such as mutants and reductions, count as part of the design."""
    base = machine
    while isinstance(base, Variation) and has_users_code(base):
        if base.bundled is not base.base.bundled:  # a bundled spec that was edited in place
            return unchanged(base)
        base = base.base
    if base is not machine:
        return base
    return None if isinstance(machine, Variation) else unchanged(machine)


def _lines_of(action: Action) -> list[Location]:
    guards = [guard.at for guard in action.guards]
    writes = [update.at for update in action.updates]
    return [action.at, *guards, *writes, *(block.at for block in action.blocks)]

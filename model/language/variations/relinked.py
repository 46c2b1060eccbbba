"""The base of `Variation`: a copy of a machine that stays consistent while its parts are replaced.

Parts refer to each other as objects. Fairness lists actions, ``m.enabled(admit)`` is a copy of the guards of ``admit``,
and a read points to its variable. So when ``admit`` loses a guard, a property that says ``m.enabled(admit)`` must lose
it too. To *relink* is to rebuild all such references from the present parts. The old objects still belong to the base
machine, so they are never changed.

A *check* is a generated property. It says that an action or a property never indexes by an element that is none, and it
is generated again whenever its subject changes.
"""

import dataclasses
from collections.abc import Collection, Mapping

from model.language.machine import checks
from model.language.machine.machine import Machine
from model.language.machine.relinking import Relinker
from model.language.python.errors import SpecError, where
from model.language.terms import partial
from model.language.terms.amendments import AMENDING
from model.language.terms.components import Action
from model.language.terms.properties import Property
from model.language.terms.variables import VariableBase
from model.language.terms.walking import walk


class RelinkedMachine(Machine):
    """A copy of ``base`` that shares its parts, but not its lists of them."""

    def __init__(self, base: Machine) -> None:
        for field in dataclasses.fields(Machine):
            value = getattr(base, field.name)
            setattr(self, field.name, value.copy() if hasattr(value, "copy") else value)
        self._successors: dict[int, VariableBase] = dict(getattr(base, "_successors", {}))
        """The present form of each replaced variable, by the old one's ID."""
        self._replaced: list[VariableBase] = list(getattr(base, "_replaced", []))
        """The old variables. While they live, no other object can get their IDs."""
        self._settled: dict[int, object] = dict(getattr(base, "_settled", {}))
        """The expressions and parts that refer to no action, by ID. A later `Relinker` skips them."""

    def _parts(self) -> list[Action | Property]:
        return [*self.actions, *self._claims()]

    def _action_named(self, name: str, consequence: str = "") -> Action:
        found = next((action for action in self.actions if action.name == name), None)
        if found is None:
            known = ", ".join(action.name for action in self.actions)
            raise SpecError(f"{self.name} has no action {name}{consequence}. It has {known}", where())
        return found

    def _action_of(self, function: object, use: str) -> Action:
        """Look the action up by its name, because a function of the base still points to the old action."""
        found = function if isinstance(function, Action) else getattr(function, "__gangproof_action__", None)
        name = found.name if isinstance(found, Action) else function
        if not isinstance(name, str):
            return super()._action_of(function, use)
        run = AMENDING.get()
        if run is not None and name in run.replaced:
            return run.replaced[name]
        if run is not None and run.is_rerun and isinstance(found, Action):
            return found  # which may have been removed since
        return self._action_named(name)

    def _has_action(self, action: Action) -> bool:
        return any(own.name == action.name for own in self.actions)

    def _set_must_fire(self, names: Collection[str], must_fire: bool) -> None:
        changed = [action for action in self.actions if action.name in names and action.must_fire != must_fire]
        self.actions = [
            dataclasses.replace(action, must_fire=must_fire) if action in changed else action for action in self.actions
        ]
        if changed:
            self._relink()

    def _put_claims(self, successors: Mapping[Property, Property]) -> None:
        """Replace claims by their ``successors``, and generate the checks of changed conditions again."""
        for claims in self._claim_lists():
            claims[:] = [successors.get(claim, claim) for claim in claims]
        for old, new in successors.items():
            if new.condition is not old.condition:
                self._drop_claims([claim for claim in self._claims() if partial.is_check_of(claim, old.name, old.at)])
                self._kept_checks.pop(old.name, None)
                partial.check_property(self, new)

    def _drop_claims(self, dropped: list[Property]) -> None:
        for claims in self._claim_lists():
            claims[:] = [claim for claim in claims if claim not in dropped]

    def _drop_with_checks(self, part: Action | Property) -> None:
        """Drop the generated checks of ``part``, and ``part`` itself if it is a claim."""
        self._drop_claims(
            [claim for claim in self._claims() if claim is part or partial.is_check_of(claim, part.name, part.at)]
        )

    def _replace_variable(self, old: VariableBase, new: VariableBase) -> None:
        self.variables = [new if variable is old else variable for variable in self.variables]
        self._replaced.append(old)  # keeps its identity unique
        self._successors = {key: new if variable is old else variable for key, variable in self._successors.items()}
        self._successors[id(old)] = new
        self._settled = {}

    def _owns(self, variable: VariableBase) -> bool:
        return super()._owns(self._successors.get(id(variable), variable))

    def _relink(self, known: frozenset[str] | None = None, changed: Collection[Action] = ()) -> None:
        """Update all references, and check the ``changed`` actions and those that the update changes.

        ``known`` names the actions from before the change, for which fairness was written.
        """
        before = self.actions
        if known is None:
            known = frozenset(action.name for action in before)
        relinker = Relinker(self, self._successors, known, self._settled)
        self.actions = [relinker.action(action.name) for action in before]
        earlier_claims = set(self._claims())
        for claims in self._claim_lists():
            claims[:] = map(relinker.property, claims)
        self._kept_checks = {name: relinker.property(check) for name, check in self._kept_checks.items()}
        for claim in self._claims():
            if claim not in earlier_claims:
                self._renew_check(claim)
        for old, new in zip(before, self.actions, strict=True):
            if new is not old or new in changed:
                checks.check_action(self, new)
                # A property may have the action's name. Its check stays.
                namesakes = [claim.at for claim in self._claims() if claim.name == new.name and not claim.is_generated]
                others = [claim for claim in self._claims() if claim.at not in namesakes]
                self._drop_claims([claim for claim in others if partial.is_check_of(claim, new.name, claim.at)])
                partial.check_action(self, new)

    def _renew_check(self, claim: Property) -> None:
        """The check that ``claim`` is defined has parts of the guards in its ``enabled``, which no relinker finds."""
        check = next((other for other in self.properties if partial.is_check_of(other, claim.name, claim.at)), None)
        roots = (root for root in (claim.trigger, claim.condition) if root is not None)
        if check is None or not any(part.stands_for for part in walk(*roots)):
            return
        self._kept_checks.setdefault(claim.name, check)
        defined = partial.definedness_of_property(claim)
        if defined is None:
            self._drop_claims([check])
        else:
            self.properties[self.properties.index(check)] = dataclasses.replace(check, condition=defined)

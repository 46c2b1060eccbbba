"""Carries the old formula of an edited property into the new spec, so that weakening it hides no violation.

A change might raise a limit in the design, and in the property that guards it. Both specs then pass. So a diff checks
a copy of the new machine that has the old formula, or *statement*, too:

    always quota_is_kept              used <= quota + 1
    always quota_is_kept_as_before    used <= quota

The old statement is an expression over the old machine's variables. `_OldStatements` rebuilds it over the new
machine's variables of the same names. That needs each old variable to exist with the same type. Otherwise the machine
is returned as it is, and the diff reports that the old statement was not checked.
"""

import contextlib
import copy
from collections.abc import Collection
from dataclasses import replace
from typing import Any

from model.difference.constants import changed_constants
from model.language import Expr, Lookup, Machine, Property, PropertyKind, SpecError
from model.language.machine.relinking import Relinker
from model.language.python.errors import standing_at
from model.language.storage.serializing import from_nodes, to_nodes
from model.language.terms import enabling
from model.language.terms.types import domain_type
from model.language.terms.variables import Table
from model.language.terms.walking import disjunction

DEADLOCK = "deadlock_free"
"""This built-in property is stated by the terminal conditions, which say where a run may end."""


def former(name: str) -> str:
    """Return the name of the old statement of a property, or of the old entries of a constant."""
    return f"{name}_as_before"


def with_old_statements(old: Machine, new: Machine, names: Collection[str]) -> Machine:
    """Return a copy of ``new`` with the old statements of these properties, or ``new`` itself if that is impossible."""
    taken_names = {claim.name for claim in new.properties}
    if not names or any(former(name) in taken_names for name in names):
        return new
    if not _is_comparable(old, new):
        # Each load of a file makes its own sorts and enums. The copy has those of `new` that are declared alike.
        with contextlib.suppress(SpecError):
            old = from_nodes(to_nodes(old), like=new)
        if not _is_comparable(old, new):
            return new

    claims = [claim for claim in old.properties if claim.name in names]
    if DEADLOCK in names:
        claims.append(_deadlock_free_as_before(old, new))
    relinker = _OldStatements(old, new)
    try:
        # `is_intended`: an old statement that checks nothing is no fault of the new spec.
        restated = [
            replace(relinker.property(claim), name=former(claim.name)).with_remarks(is_intended=True)
            for claim in claims
        ]
    except SpecError:  # it refers to an action whose parameters have changed
        return new
    extended = copy.copy(new)
    extended.properties = [*new.properties, *restated]
    extended.tables = [*new.tables, *relinker.old_tables.values()]
    return extended


def _deadlock_free_as_before(old: Machine, new: Machine) -> Property:
    """Return the invariant that some action of ``new`` is enabled, or that ``old`` would allow the run to end."""
    at = new.actions[0].at  # every expression needs a line, and this one has none of its own
    with standing_at(at):
        may_end = [terminal.condition for terminal in old.terminals]
        condition = disjunction([enabling.any_enabled(new.actions), *may_end])
    return Property(DEADLOCK, "", PropertyKind.ALWAYS, condition, (), at)


class _OldStatements(Relinker):
    """Lets a statement of ``old`` read the variables of ``new``, and its own entries of each constant."""

    def __init__(self, old: Machine, new: Machine) -> None:
        new_variables = {variable.name: variable for variable in new.variables}
        replacements = {id(variable): new_variables[variable.name] for variable in old.variables}
        super().__init__(new, replacements, frozenset(action.name for action in old.actions))
        changed = changed_constants(old, new)
        self._edited = [table for table in old.tables if table.name in changed]
        self.old_tables: dict[str, Table[Any]] = {}
        """The edited constants that the statements read. Engines know a constant by its name, so each gets another."""

    def _rebuilt(self, expr: Expr) -> Expr:
        """`Relinker` calls this for each part of a statement. A `Lookup` reads a constant."""
        if not isinstance(expr, Lookup) or expr.table not in self._edited:
            return super()._rebuilt(expr)
        if expr.table.name not in self.old_tables:
            renamed = copy.copy(expr.table)
            renamed.name = former(expr.table.name)
            self.old_tables[expr.table.name] = renamed
        return Lookup(self.old_tables[expr.table.name], expr.indices)


def _is_comparable(old: Machine, new: Machine) -> bool:
    """Whether ``new`` has each sort of ``old`` with the same size, and each variable with the same indices and type."""
    has_sorts = all(sort in new.sorts and new.sorts[sort].size == elements.size for sort, elements in old.sorts.items())
    new_shapes = _shapes(new)
    return has_sorts and all(new_shapes.get(name) == shape for name, shape in _shapes(old).items())


def _shapes(machine: Machine) -> dict[str, object]:
    return {variable.name: (variable.sorts, domain_type(variable.domain)) for variable in machine.variables}

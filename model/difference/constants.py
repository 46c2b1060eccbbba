"""Finds the constants whose entries a change has edited.

``used <= limit[q]`` reads the same before and after ``limit`` is raised from 3 to 4, but it claims less.
"""

from typing import Any

from model.language import Machine
from model.language.terms.open_values import is_open, term_of, unrecorded
from model.language.terms.variables import Table


def changed_constants(old: Machine, new: Machine) -> set[str]:
    """The constants of both machines that have another entry for an element of both."""
    entries_before = {table.name: _entries(table) for table in old.tables}
    changed = set()
    for table in new.tables:
        before = entries_before.get(table.name, {})
        if any(before.get(position, entry) != entry for position, entry in _entries(table).items()):
            changed.add(table.name)
    return changed


def _entries(table: Table[Any]) -> dict[tuple[int, ...], object]:
    """With ranges, an entry is an open number. Comparing it would split its range, so its term stands for it."""
    return {
        position: term_of(entry) if is_open(entry) else unrecorded(entry) for position, entry in table.values.items()
    }

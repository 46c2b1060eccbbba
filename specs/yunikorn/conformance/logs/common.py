"""Shared by the readers of events and dumps."""

from collections.abc import Iterable
from dataclasses import replace
from typing import Final

from model.conform.log import Record, Told
from model.language import Machine
from model.results.errors import FileError
from specs.yunikorn.current.life_cycle import CORE
from specs.yunikorn.parameters import Edition

EDGES: Final = {(source.name, target.name) for source, targets in CORE.items() for target in targets}
_WAITS: Final = ("COMPLETING", "FAILING", "RESUMING")
"""States in which an application waits for its allocations to go. The step that enters one may also leave it."""


def check_scope(machine: Machine, name: str) -> None:
    """Raise FileError unless ``machine`` is the current edition."""
    if Edition(machine.parameters["edition"]) is not Edition.CURRENT:
        raise FileError(f"{name}: YuniKorn's events and dumps need edition=current")


def without_task_groups(names: Iterable[str]) -> tuple[str, ...]:
    """Return the note on applications that are left out, because the spec has only gangs."""
    listed = sorted(names)
    more = f" and {len(listed) - 5:,} more" if len(listed) > 5 else ""
    return (f"applications without task groups: {', '.join(listed[:5])}{more}",) if listed else ()


def with_transients(records: Iterable[Record]) -> tuple[Record, ...]:
    """Mark the records whose value the core may pass through within one step."""
    found = list(records)
    history: dict[str, list[tuple[int, Told]]] = {}
    for number, record in enumerate(found):
        for cell, value in record.state.items():
            history.setdefault(cell, []).append((number, value))
    is_cut = bool(found) and found[-1].cut
    for cell, told in history.items():
        if (
            is_cut
            and len(told) > 1
            and len(found[told[-1][0]].state) == 1
            and _may_pass(cell, told[-2][1], told[-1][1])
        ):
            found[told[-1][0]] = replace(found[told[-1][0]], transient=True)
        for (_, before), (number, value), (_, after) in zip(told, told[1:], told[2:], strict=False):
            if len(found[number].state) == 1 and _passes(cell, before, value, after):
                found[number] = replace(found[number], transient=True)
    return tuple(found)


def _may_pass(cell: str, before: Told, value: Told) -> bool:
    """Whether a record that the log lacks may overwrite ``value`` in the same step."""
    if cell.startswith("core["):
        return (before, value) in EDGES and value in _WAITS
    return cell.startswith("reals[") and isinstance(value, int) and value > 0 and before == value + 1


def _passes(cell: str, before: Told, value: Told, after: Told) -> bool:
    if cell.startswith("core["):
        # None: the application is removed
        return (before, value) in EDGES and (after is None or (value in _WAITS and (value, after) in EDGES))
    # pods that leave together, with their node or application, are counted down one by one
    return cell.startswith("reals[") and isinstance(value, int) and (before, after) == (value + 1, value - 1)


__all__ = ["EDGES", "check_scope", "with_transients", "without_task_groups"]

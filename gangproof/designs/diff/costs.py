"""The table of what a run can cost at most, before and after a change: the spec's own costs, and its actions' calls."""

import math
from collections.abc import Collection
from typing import Final

from gangproof.designs.check.costs import figure_text
from gangproof.designs.diff.record import DiffRecord
from gangproof.output.document import Block, Details, Hint, Lines, Medium, Only, Table
from gangproof.runtime.english import counted
from model.difference.evidence import MostCalls
from model.difference.ranking import changed_costs
from model.difference.result import Shift
from model.results.covered import in_sets
from model.results.wording import listed

_MAX_ACTIONS: Final = 5
"""When a loop comes or goes, the figures of all its actions change."""
_SPARE_ROWS: Final = 2
"""So few further rows are no longer than a sentence that counts them."""
_MAX_ACTIONS_OF_MANY_SETS: Final = 3
"""Each may have two rows, and each row names its set."""


def cost_table(found: DiffRecord, among: str = "", *, prefers_named: bool = False) -> Block:
    """The spec's own costs, and the first actions whose most calls change. ``prefers_named`` omits those if it can.

    If the answer is about several sets, ``among`` says which. A figure then has a row for each direction.
    """
    if among:
        figures: dict[str, MostCalls] = {}
        for shift in found.shifts:  # a rise comes after a fall, and decides the rank
            figures[shift.name] = shift.figures
    else:
        figures = {**dict(found.costs), **found.totals}
    named = [name for name in found.totals if name in figures]
    calls = {name: most for name, most in figures.items() if name not in found.totals}
    actions = [] if prefers_named and found.totals else [name for name, _ in changed_costs(calls, found.machines)]
    rising = [name for name in actions if figures[name].increase > 0]
    # Falling figures must not hide the first that rises.
    most = _MAX_ACTIONS_OF_MANY_SETS if among else _MAX_ACTIONS
    if not among and len(actions) <= most + _SPARE_ROWS:
        most = len(actions)
    shown = dict.fromkeys([*named, *actions[:most], *rising[:1]])

    def table(names: Collection[str]) -> Table:
        kinds = dict.fromkeys("cost" if name in found.totals else "action" for name in names)
        headings = (" or ".join(kinds), "before", "after")
        if among:
            rows = [_row(found, shift) for name in names for shift in found.shifts if shift.name == name]
            return Table((*headings, "where"), rows)
        return Table(headings, [(name, *map(figure_text, figures[name])) for name in names])

    kinds = {
        "the highest total of each cost": bool(named),
        "the most times that each action can happen": len(shown) > len(named),
    }
    what = " and ".join(kind for kind, is_shown in kinds.items() if is_shown)
    caption = f"This table shows {what} in one run, before and after the change{f', among {among}' if among else ''}:"
    blocks: list[Block] = [caption if shown else "", table(shown)]
    if not among and (ended := [name for name in actions if figures[name].increase == -math.inf]):
        blocks.insert(0, f"After the change, {listed(ended)} can no longer repeat for ever.")
    if others := [name for name in actions if name not in shown]:
        more = counted(len(others), "other action")
        how = Hint(
            f"The table leaves out {more} whose figures change",
            command="To see all, add --json",
            python="To see all, read most_calls",
        )
        blocks += [Only(~Medium.PAGE, [how]), Only(Medium.PAGE, [Details(more, lambda: [table(others)])])]
    if not among and (gone := [name for name in actions if _is_allowed_to_vanish(found, name, figures[name])]):
        verb = "happens" if len(gone) == 1 else "happen"
        blocks.append(f"{listed(gone)} never {verb} after the change. The new spec declares that this is fine.")
    if same := [name for name in found.totals if name not in figures]:
        blocks.append(f"{listed(same)} {'is' if len(same) == 1 else 'are'} the same in {among}.")
    return Lines(blocks)


def _is_allowed_to_vanish(found: DiffRecord, action: str, most: MostCalls) -> bool:
    """Without the excuse, an action that can no longer happen is in the headline."""
    return most.new == 0 and action in found.new.audit.need_not_fire


def _row(found: DiffRecord, shift: Shift) -> tuple[str, ...]:
    direction = "rises" if shift.figures.increase > 0 else "falls"
    where = f"{direction} in {in_sets(shift.sets)}, most {found.where(shift.example)}"
    return shift.name, *map(figure_text, shift.figures), where


def costed_sets(found: DiffRecord) -> str:
    """Name the sets whose figures are known, or nothing for a diff of one set."""
    if found.draws is not None and found.counts is not None and found.counts.sets > 1:
        return f"the {in_sets(found.counts.sets)} that were compared in full"
    return in_sets(sum(bool(part.most_calls) for part in found.scopes)) if len(found.scopes) > 1 else ""


def same_costs(found: DiffRecord) -> str:
    """Say so if the runs differ and no figure does. Otherwise a reader may think that the figures are unknown."""
    is_known = not found.draws and all(part.most_calls for part in found.scopes or [found])
    if is_known and not found.costs and any(runs.trace is not None for runs in found.comparisons):
        return "For each action, the most times that it can happen in one run is the same as before."
    return ""

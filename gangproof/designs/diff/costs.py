"""The table of what a run can cost at most, before and after a change: the spec's own costs, and its actions' calls."""

import math
from collections.abc import Iterable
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
_MAX_ACTIONS_OF_MANY_SETS: Final = 3
"""Each may have two rows, and each row names its set."""
_HEADINGS: Final = ("most in one run", "before", "after")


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
    shown = dict.fromkeys([*named, *actions[: _MAX_ACTIONS_OF_MANY_SETS if among else _MAX_ACTIONS], *rising[:1]])

    def table(names: Iterable[str]) -> Table:
        if among:
            rows = [_row(found, shift) for name in names for shift in found.shifts if shift.name == name]
            return Table((*_HEADINGS, "where"), rows)
        return Table(_HEADINGS, [(name, *map(figure_text, figures[name])) for name in names])

    kinds = {"what a run costs": bool(named), "how often an action happens": len(shown) > len(named)}
    what = " and ".join(kind for kind, is_shown in kinds.items() if is_shown)
    caption = f"This table shows {what} in the worst case{f', among {among}' if among else ''}:"
    blocks: list[Block] = [caption if shown else "", table(shown)]
    if not among and (ended := [name for name in actions if figures[name].increase == -math.inf]):
        blocks.insert(0, f"After the change, {listed(ended)} can no longer repeat for ever.")
    if others := [name for name in actions if name not in shown]:
        more = counted(len(others), "other action")
        how = Hint(f"The table omits {more}", command="For all, add --json", python="For all, see most_calls")
        blocks += [Only(~Medium.PAGE, [how]), Only(Medium.PAGE, [Details(more, lambda: [table(others)])])]
    if same := [name for name in found.totals if name not in figures]:
        blocks.append(f"{listed(same)} {'is' if len(same) == 1 else 'are'} the same in {among}.")
    return Lines(blocks)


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
        return "The change does not alter how often an action can happen in one run."
    return ""

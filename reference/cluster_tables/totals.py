"""Finds the row of totals below a table, whatever its label.

Sums alone prove little: jobs of 4, 4 and 8 GPUs are common, and their CPUs often follow their GPUs. So the last row
must add up, and also differ from the others in some way.
"""

from __future__ import annotations

import operator
import re
from collections.abc import Callable, Collection, Mapping
from fractions import Fraction
from typing import Final

from reference.errors import InputWarning
from reference.parsing.sheets import Sheet

_LABEL: Final = re.compile(
    r"(?i)\W*((grand|sub|cluster)\W*)?(totale?s?|sum|summe|somme|suma|all|overall|gesamt|Σ|合计|合計)"
    r"(\W+(of\W+)?(all\W*)?(jobs|nodes|gpus)?)?\W*"
)


def without_totals(
    sheet: Sheet, name: str, amounts: Collection[str], is_odd: Callable[[Mapping[str, str]], bool]
) -> tuple[Sheet, tuple[InputWarning, ...]]:
    """``name`` and ``amounts`` are columns. ``is_odd`` says whether a row is unlikely to be one more job or node."""
    if len(sheet.rows) < 2:
        return sheet, ()
    *others, last = (dict(zip(sheet.head.columns, cells, strict=False)) for cells in sheet.rows.values())
    numbers = {column: [_number(row.get(column, "")) for row in others] for column in amounts}
    stated = {column: total for column in amounts if (total := _number(last.get(column, "")))}
    # The total of a column may count each pod or each node of a row.
    weights: list[list[int | Fraction]] = [[1] * len(others), *numbers.values()]
    sums = [
        column
        for column, total in stated.items()
        if any(total == sum(map(operator.mul, numbers[column], counts)) for counts in weights)
    ]
    all_add_up = bool(sums) and len(sums) == len(stated)
    if any(map(_LABEL.fullmatch, last.values())) and not any(map(_LABEL.fullmatch, others[-1].values())):
        # One sum confirms a label. Below a single row, one equal cell is too common for that.
        is_total = bool(sums) if len(others) > 1 else all_add_up
    elif all_add_up and len(others) > 1:
        lacks_name = not last.get(name) and all(row.get(name) for row in others)
        # Columns in the same proportions, such as 8 CPUs for each GPU, are only one coincidence.
        proportions = {tuple(Fraction(number, stated[column]) for number in numbers[column]) for column in sums}
        is_beyond_chance = len(others) > 2 and len(proportions) > 1
        is_smallest_sum = len(others) == 2 and len(sums) == 1  # such as 8, 8 and 16, which even an odd row may be
        is_total = lacks_name or is_beyond_chance or (is_odd(last) and not is_smallest_sum)
    else:
        is_total = False
    if not is_total:
        return sheet, ()
    line = max(sheet.rows)
    note = "skipped the last row, which has the totals of the others; if it is no total, move it up"
    return sheet.without(lines={line}), (InputWarning(note, sheet.file, line),)


def _number(text: str) -> int | Fraction:
    """A column has one unit, so the unit does not matter. Whole numbers add up much faster than fractions."""
    found = re.match(r"[0-9]{1,18}([.,][0-9]{1,9})?", text)
    if found is None:
        return 0
    return Fraction(found[0].replace(",", ".")) if found[1] else int(found[0])

"""Finds the row of totals below a table, whatever its label.

Sums alone prove little: jobs of 4, 4 and 8 GPUs are common, and their CPUs often follow their GPUs. So the last row
must add up, and also have a label of totals, lack its name, or be too large to be real. If it only adds up in a way
that is unlikely to be chance, nothing tells the two readings apart, and the table is refused.
"""

import operator
import re
from collections.abc import Callable, Collection, Mapping, Sequence
from fractions import Fraction
from typing import Final

from gangproof.runtime.diagnostic import Diagnostic
from reference.errors import InputError, input_warning
from reference.parsing.sheets import Sheet

_LABEL: Final = re.compile(
    r"(?i)\W*((grand|sub|cluster)\W*)?(totale?s?|sum|summe|somme|suma|all|overall|gesamt|Σ|合计|合計)"
    r"(\W+(of\W+)?(all\W*)?(jobs|nodes|gpus)?)?\W*"
)
_DIGITS: Final = re.compile("[0-9]+")


def without_totals(
    sheet: Sheet, name: str, amounts: Collection[str], is_too_large: Callable[[Mapping[str, str]], bool]
) -> tuple[Sheet, tuple[Diagnostic, ...]]:
    """``name`` and ``amounts`` are columns. Raises InputError."""
    if len(sheet.rows) < 2:
        return sheet, ()
    *others, last = (dict(zip(sheet.head.columns, cells, strict=False)) for cells in sheet.rows.values())
    first_column = sheet.head.columns[0]
    name = name or ("" if first_column in amounts else first_column)
    numbers = {column: [_number(row.get(column, "")) for row in others] for column in amounts}
    stated = {column: total for column in amounts if (total := _number(last.get(column, "")))}
    # The total of a column may count each pod or each node of a row.
    weights: list[list[int | Fraction]] = [[1] * len(others), *numbers.values()]
    sums = [
        column
        for column, total in stated.items()
        if any(total == sum(map(operator.mul, numbers[column], counts, strict=False)) for counts in weights)
    ]
    line = max(sheet.rows)
    all_add_up = bool(sums) and len(sums) == len(stated)
    if any(map(_LABEL.fullmatch, last.values())) and not any(map(_LABEL.fullmatch, others[-1].values())):
        # One sum confirms a label. Below a single row, one equal cell is too common for that.
        is_total = bool(sums) if len(others) > 1 else all_add_up
    elif all_add_up and len(others) > 1 and not _has_usual_name(last, others, name):
        lacks_name = not last.get(name) and all(row.get(name) for row in others)
        # Columns in the same proportions, such as 8 CPUs for each GPU, are only one coincidence.
        proportions = {tuple(Fraction(number, stated[column]) for number in numbers[column]) for column in sums}
        is_beyond_chance = len(others) > 2 and len(proportions) > 1
        is_smallest_sum = len(others) == 2 and len(sums) == 1  # such as 8, 8 and 16, which even a large row may be
        is_total = lacks_name or (is_too_large(last) and not is_smallest_sum)
        if is_beyond_chance and last.get(name) and not is_total:
            problem = (
                "the last row is the sum of the others; delete it if it is a total, or move it up if it is a real row"
            )
            raise InputError(problem, "", sheet.file, line)
    else:
        is_total = False
    if not is_total:
        return sheet, ()
    note = "skipped the last row, which has the totals of the others; if it is no total, move it up"
    return sheet.without(lines={line}), (input_warning(note, sheet.file, line),)


def _has_usual_name(last: Mapping[str, str], others: Sequence[Mapping[str, str]], column: str) -> bool:
    """Whether the name is no label: one letter, one word with a digit, or another row's name apart from its digits."""
    if not (name := last.get(column)):
        return False
    stem = _DIGITS.sub("", name)
    if len(name) == 1 or any(_DIGITS.sub("", row.get(column, "")) == stem for row in others):
        return True
    return stem != name and len(name.split()) == 1 and not _LABEL.fullmatch(stem)


def _number(text: str) -> int | Fraction:
    """A column has one unit, so the unit does not matter. Whole numbers add up much faster than fractions."""
    found = re.match(r"[0-9]{1,18}([.,][0-9]{1,9})?", text)
    if found is None:
        return 0
    return Fraction(found[0].replace(",", ".")) if found[1] else int(found[0])

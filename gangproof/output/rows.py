"""The rows of a result, which ``pandas.DataFrame(result.rows)`` turns into a table.

A row has only plain numbers and text, as in ``{"policy": "easy", "wait_ms": 65666.7}``. A GPU or a CPU counts as 1.
"""

# float: rows are for plots, and decide nothing
from __future__ import annotations

import math
from decimal import Decimal
from fractions import Fraction
from typing import Any, TypeAlias

Row: TypeAlias = dict[str, Any]
"""The values are Any, so that a user's script can compute with them under a type checker."""


def number(value: int | Fraction | Decimal | None) -> float:
    """Return a figure for a row. A missing one is NaN, so that its column stays numeric even if all are missing."""
    if value is None:
        return math.nan
    return value if isinstance(value, int) else float(value)

"""Selects a sample of a long table for the fast tests."""

from collections.abc import Iterable
from typing import Any

import pytest


def one_in(number: int, rows: Iterable[Any]) -> list[Any]:
    """Parameters of ``rows``, all but every ``number``-th, from the first one on, marked slow."""
    listed = [row if isinstance(row, tuple) else (row,) for row in rows]
    return [pytest.param(*row, marks=[pytest.mark.slow] if i % number else []) for i, row in enumerate(listed)]

"""A counter for schedulers that are copied or pickled. ``itertools.count`` allows neither."""

import sys
from collections.abc import Iterator


def serial_numbers(start: int = 0) -> Iterator[int]:
    """Count from ``start``. A copy goes on from the same number."""
    return iter(range(start, sys.maxsize))

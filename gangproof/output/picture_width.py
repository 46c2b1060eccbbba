"""How wide a picture may be. A page draws each figure a second time, with a layout that fits a narrow window.

The writer sets the width here, so that the many functions between it and the drawing need no such parameter.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Final

_NARROW: Final = 600
"""In pixels: a window of 640, without the margins of the page."""

width_limit: Final[ContextVar[int | None]] = ContextVar("width_limit", default=None)
"""In pixels, or None if a picture may have its usual width."""


@contextmanager
def narrow_pictures() -> Iterator[None]:
    """Lay out the pictures that the block draws for a narrow window."""
    with width_limit.set(_NARROW):
        yield

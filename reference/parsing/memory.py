"""Pauses the garbage collector while input is read."""

import contextlib
import gc
from collections.abc import Iterator
from typing import Final

_MANY: Final = 100_000


@contextlib.contextmanager
def collector_paused() -> Iterator[None]:
    """Reading creates millions of containers and almost no cycles. Scanning them repeatedly doubles the time."""
    was_enabled, before = gc.isenabled(), gc.get_count()[0]
    gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            if gc.get_count()[0] - before > _MANY and not gc.get_freeze_count():  # that call visits every frozen object
                # This moves the new objects to the oldest generation without a scan.
                gc.freeze()
                gc.unfreeze()
            gc.enable()

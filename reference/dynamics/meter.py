"""Counts the work inside one step of the model, so that a search can stop a step that takes too long."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar

_spend: ContextVar[Callable[[], None]] = ContextVar("spend", default=lambda: None)


@contextmanager
def metered(spend: Callable[[], None]) -> Iterator[None]:
    """Call ``spend`` for each unit of work that any model does in this block. It may raise an exception.

    A generator must not yield inside the block, or its caller's work would be counted too.
    """
    token = _spend.set(spend)
    try:
        yield
    finally:
        _spend.reset(token)


def charge() -> None:
    """Count work that takes about as long as one cycle of a scheduler."""
    _spend.get()()

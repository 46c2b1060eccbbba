"""Shows the owner of a gang where a controller has generated its name. JSON keeps the gang's own name."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator, Mapping
from contextvars import ContextVar
from typing import Final

# "PodGroup ml/podgroup-1" names the object itself.
_NAME: Final = re.compile(r"(?<![\w./-])(?<!PodGroup )(?<!Workload )[\w-]+/[\w.-]*\w")
_names: ContextVar[Mapping[str, str]] = ContextVar("owners")


@contextlib.contextmanager
def showing_owners(names: Mapping[str, str]) -> Iterator[None]:
    """Within this context, paragraphs and tables replace these gangs. Reasons mention gangs inside their text."""
    token = _names.set(names)
    try:
        yield
    finally:
        _names.reset(token)


def with_owners(text: str) -> str:
    """Return ``text`` with the names of the current context."""
    names = _names.get({})
    return _NAME.sub(lambda found: names.get(found[0], found[0]), text) if names else text

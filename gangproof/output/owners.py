"""Shows the owner of a gang where a controller has generated its name. JSON keeps the gang's own name."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator, Mapping
from contextvars import ContextVar
from typing import Final

# "PodGroup ml/podgroup-1" names the object itself.
_NAME: Final = re.compile(r"(?<![\w./-])(?<!PodGroup )(?<!Workload )[\w-]++/[\w.-]*\w")
_AFTER_SLASH: Final = re.compile(r"/(?<!</)([\w.-]*\w)")
# Volcano's pods without a role are a task group with the name of their PodGroup.
_TASK_GROUP: Final = re.compile(r"(\bgroup (?:'|&#39;)?|\bpods? (?:of|for) |[\w-]/[\w.-]+/)(podgroup-[\w-]+)")
_names: ContextVar[Mapping[str, str]] = ContextVar("owners")


@contextlib.contextmanager
def showing_owners(names: Mapping[str, str]) -> Iterator[None]:
    """Within this context, paragraphs and tables replace these gangs. Reasons mention gangs inside their text."""
    bare = {gang.partition("/")[2]: owner.partition("/")[2] for gang, owner in names.items()}
    token = _names.set({**bare, **names})
    try:
        yield
    finally:
        _names.reset(token)


def with_owners(text: str) -> str:
    """Return ``text`` with the names of the current context."""
    names = _names.get({})
    if not names:
        return text
    if "podgroup-" in text:
        text = _TASK_GROUP.sub(lambda found: found[1] + names.get(found[2], found[2]), text)

    def in_line(line: str) -> str:
        if names.keys().isdisjoint(_AFTER_SLASH.findall(line)):  # much faster than trying every word
            return line
        return _NAME.sub(lambda found: names.get(found[0], found[0]), line)

    return "\n".join(map(in_line, text.split("\n")))

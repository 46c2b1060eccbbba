"""Shows the owner of a gang where a controller has generated its name. JSON keeps the gang's own name."""

from __future__ import annotations

import functools
import re
from collections.abc import Callable, Mapping
from typing import Final

# "PodGroup ml/podgroup-1" names the object itself.
_NAME: Final = re.compile(r"(?<![\w./-])(?<!PodGroup )(?<!Workload )[\w-]++/[\w.-]*\w")
_AFTER_SLASH: Final = re.compile(r"/(?<!</)([\w.-]*\w)")
# Volcano's pods without a role are a task group with the name of their PodGroup.
_TASK_GROUP: Final = re.compile(r"(\bgroup (?:'|&#39;)?|\bpods? (?:of|for) |[\w-]/[\w.-]+/)(podgroup-[\w-]+)")


def owner_names(names: Mapping[str, str]) -> Callable[[str], str]:
    """Return the function that replaces these gangs in a text. Reasons mention gangs inside their text."""
    bare = {gang.partition("/")[2]: owner.partition("/")[2] for gang, owner in names.items()}
    return functools.partial(_replaced, {**bare, **names})


def _replaced(names: Mapping[str, str], text: str) -> str:
    if not names:
        return text
    if "podgroup-" in text:
        text = _TASK_GROUP.sub(lambda found: found[1] + names.get(found[2], found[2]), text)

    def in_line(line: str) -> str:
        if names.keys().isdisjoint(_AFTER_SLASH.findall(line)):  # much faster than trying every word
            return line
        return _NAME.sub(lambda found: names.get(found[0], found[0]), line)

    return "\n".join(map(in_line, text.split("\n")))

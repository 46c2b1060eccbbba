"""The JSON of each command.

A writer is a `View` of the result type, or a function that returns a TypedDict. `schemas` turns both into the published
JSON Schemas.
"""

from __future__ import annotations

import pkgutil
from collections.abc import Callable
from typing import Any, Final

from gangproof.output.json_views import plain

WRITERS: Final = {
    # By result type: the schema, and the writer, by default in this package. Names keep other engines unloaded.
}


def writer(location: str) -> Callable[..., object]:
    """Import a writer of `WRITERS`."""
    found: Callable[..., object] = pkgutil.resolve_name(location if "." in location else f"{__name__}.{location}")
    return found


def to_json(result: object, *, property: str | None = None) -> dict[str, Any]:
    """Return what the command prints with ``--json``. ``property`` selects the trace of `check` and `simulate`."""
    name = f"{type(result).__module__}.{type(result).__qualname__}"
    if name not in WRITERS:
        raise TypeError(f"{name} is not the result of a command with --json")
    write = writer(WRITERS[name][1])
    answer: dict[str, Any] = plain(write(result) if property is None else write(result, property))
    return answer

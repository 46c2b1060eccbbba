"""A user's error as a notebook shows it: the message and the user's own lines, without a traceback through our code."""

import linecache
import re
import traceback
from collections.abc import Iterator
from typing import Final

from gangproof.runtime.cells import shown_file
from gangproof.runtime.owners import owner_of

_MAX_LINES: Final = 4
"""Of the user's calls, the innermost ones."""
_FILE_AND_LINE: Final = re.compile(r"(?P<file>[^\s\"'(]+\.py|<ipython-input-[^>]+>):(?P<line>\d+)")


def cell_error_text(error: BaseException) -> str:
    """Return the user's lines that led to ``error``, and then its message, as in a traceback."""
    places = list(dict.fromkeys(_places(error)))[-_MAX_LINES:]
    lines = []
    for file, line in places:
        source = linecache.getline(file, line).strip()
        is_decorator_above_slip = source.startswith("@") and (file, line) != places[-1]
        if source and not is_decorator_above_slip:
            lines += [f"{shown_file(file)}, line {line}", f"    {source}"]
    # The file of a cell is temporary, so the cell's number stands in its place.
    message = _FILE_AND_LINE.sub(lambda found: _place_text(found["file"], found["line"]), str(error))
    if lines:
        message = message.removeprefix(f"{_place_text(*places[-1])}: ")
    return "\n".join([*lines, f"{type(error).__name__}: {message}", *getattr(error, "__notes__", ())])


def _place_text(file: str, line: object) -> str:
    return f"{shown_file(file)}:{line}"


def _places(error: BaseException) -> Iterator[tuple[str, int]]:
    """Yield the user's lines, outermost first. Those of a function that we have called are in the original error."""
    raised: BaseException | None = error
    seen = set()
    while raised is not None and id(raised) not in seen:
        seen.add(id(raised))
        frames = list(traceback.walk_tb(raised.__traceback__))
        if raised is not error and frames and owner_of(frames[0][0]).is_users:
            break  # the user's own code has handled it
        yield from ((frame.f_code.co_filename, line) for frame, line in frames if owner_of(frame).is_users)
        raised = raised.__cause__ or raised.__context__
    if hasattr(at := getattr(error, "at", None), "line"):  # a mistake in a spec has its place
        yield at.file, at.line  # type: ignore[union-attr]

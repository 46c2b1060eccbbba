"""The errors that say that a user's scheduler has failed, and the parts of their messages.

A *policy* is a scheduler that maps a cluster to a placement. Its author needs their own line, and not our traceback:

    the policy mine crashed at mine.py:7: KeyError: 'gpu'
                               user_line  describe

A policy that is named or configured wrongly gives an InputError instead, which says nothing of its quality.

These errors are pickled when the policy runs in another process. Pickle calls the class with the message alone, and
then restores the attributes. So every other parameter needs a default.
"""

from __future__ import annotations

import os
import traceback
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Final, Self

from gangproof.runtime.errors import UserError
from gangproof.runtime.owners import owner_of
from reference.errors import one_line, shorten

if TYPE_CHECKING:
    from reference.validate import Violation


_MAX_DESCRIPTION: Final = 300
"""An exception's message may have a whole cluster in it. So many characters are about three lines of a terminal."""


class PolicyError(UserError):
    """A policy crashed, did not answer in time, or returned something that is not a placement."""

    def __init__(self, *message: object, origin: str | int | None = None) -> None:
        super().__init__(*message)
        self.origin = origin
        """What tells one crash from another: ``FILE:LINE`` of an exception, or the exit status of a process."""
        self.input_file = ""
        """The file in which the policy's cluster was saved, in the format cluster/v1. Empty if it was not saved."""

    def __str__(self) -> str:
        message = super().__str__()
        return f"{message}\nIts input is saved in {self.input_file}" if self.input_file else message


class PolicyTimeout(PolicyError):
    """A policy did not answer in time."""


class InvalidPlacement(PolicyError):
    """A policy's placement failed validation."""

    exit_status = 1  # a violation, whereas the other errors count as bad input
    violations: tuple[Violation, ...] = ()

    @classmethod
    def of(cls, policy: str, violations: Sequence[Violation]) -> Self:
        """Return the error that names the first of ``violations``."""
        more = f" (and {len(violations) - 1} more)" if len(violations) > 1 else ""
        error = cls(f"the placement of {policy} failed validation: {violations[0]}{more}")
        error.violations = tuple(violations)
        return error


def user_line(error: BaseException) -> str:
    """Return ``FILE:LINE`` of the innermost frame of the user's code, or of the innermost frame if there is none."""
    frames = traceback.extract_tb(error.__traceback__)
    frame = (_user_frames(frames) or frames)[-1]
    is_in_notebook = "ipykernel_" in frame.filename or frame.filename.startswith("<ipython")
    if is_in_notebook:  # the name of a cell's file would mean nothing to the user
        return f"line {frame.lineno} of its cell"
    file = frame.filename.removeprefix(f"{Path.cwd()}{os.sep}")
    return f"{file}:{frame.lineno}"


def _user_frames(frames: traceback.StackSummary) -> list[traceback.FrameSummary]:
    """The outermost frame that is not ours is the policy itself. Libraries that it calls are in other folders."""
    not_ours = [frame for frame in frames if not owner_of(frame.filename).is_shipped]
    if not not_ours:
        return []
    folder = Path(not_ours[0].filename).parent
    beside_policy = (frame for frame in not_ours if Path(frame.filename).parent == folder)
    return [frame for frame in beside_policy if not frame.filename.startswith("<frozen")]  # Python's import machinery


def describe(error: BaseException) -> str:
    """Return the type and message of an exception in one line."""
    text = f"{type(error).__name__}: {error}".removesuffix(": ")  # it may have no message
    return shorten(one_line(text), _MAX_DESCRIPTION)

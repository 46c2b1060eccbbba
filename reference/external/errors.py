"""The failures of a user's policy."""

from __future__ import annotations

import os
import traceback
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Self

from gangproof.runtime.errors import UserError
from gangproof.runtime.owners import owner_of
from reference.errors import one_line, shorten

if TYPE_CHECKING:
    from reference.validate import Violation


class PolicyError(UserError):
    """A policy crashed, did not answer in time, or returned something that is not a placement."""

    def __init__(self, message: str, *, origin: str | int | None = None) -> None:
        super().__init__(message)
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

    exit_status = 1
    violations: tuple[Violation, ...] = ()

    @classmethod
    def of(cls, policy: str, violations: Sequence[Violation]) -> Self:
        """Return the error that names the first of ``violations``."""
        more = f" (and {len(violations) - 1} more)" if violations[1:] else ""
        error = cls(f"the placement of {policy} failed validation: {violations[0]}{more}")
        error.violations = tuple(violations)
        return error


def user_line(error: BaseException) -> str:
    """Return ``FILE:LINE`` of the innermost frame of the user's code, or of the innermost frame if there is none."""
    frames = traceback.extract_tb(error.__traceback__)
    own = [each for each in frames if not owner_of(each.filename).is_shipped]
    if own:  # the first is the policy itself, and libraries that it calls are in other folders
        own = [each for each in own if Path(each.filename).parent == Path(own[0].filename).parent]
    own = [each for each in own if not each.filename.startswith("<frozen")] or frames
    file = own[-1].filename
    if "ipykernel_" in file or file.startswith("<ipython"):
        return f"line {own[-1].lineno} of its cell"
    return f"{file.removeprefix(f'{Path.cwd()}{os.sep}')}:{own[-1].lineno}"


def describe(error: BaseException) -> str:
    """Return the type and message of an exception in one line."""
    return shorten(one_line(f"{type(error).__name__}: {error}".removesuffix(": ")), 300)

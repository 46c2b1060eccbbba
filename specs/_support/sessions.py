"""What the bindings of Volcano's specs share. Its scheduler runs a whole session at a time and tells an observer of
each step: a spec follows as that observer, and leads by stopping the session where its own run ends."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Generic, Protocol, TypeVar

from model.language import Machine
from model.trace import Value
from specs._support.walking import Call, Divergence, SpecWalk


class Observed(Protocol):
    """A scheduler that runs sessions."""

    observer: Callable[[Any], None] | None

    def run_session(self) -> object: ...


Code = TypeVar("Code", bound=Observed)
Subject = TypeVar("Subject")


class SessionFollower(SpecWalk, Generic[Subject, Code]):
    """The spec, walking along with a scheduler, whose observer it becomes. ``taken`` are its steps so far."""

    code = "reference"

    def __init__(self, machine: Machine, subject: Subject, scheduler: Code) -> None:
        super().__init__(machine)
        self.subject, self.scheduler = subject, scheduler
        self.taken: list[Call] = []
        self._is_idle = False
        scheduler.observer = self.step

    def step(self, step: Any) -> None:
        """Takes the actions that a step of a session is."""
        raise NotImplementedError

    def _take(self, action: str, *arguments: str) -> None:
        self.fire((action, arguments))
        self.taken.append((action, arguments))


@dataclass(frozen=True)
class SessionPoint(Generic[Code]):
    """The scheduler at one point of a run. ``base``: as it was before the session that is open, or as it is;
    ``session``: the calls since that one was opened; ``shows``: by the spec's cells."""

    base: Code
    session: tuple[Call, ...]
    shows: Mapping[str, Value]


class _Reached(Exception):
    """The session is where it was to be led."""


def lead(
    scheduler: Observed, calls: Sequence[Call], read: Callable[[Any], Call | None], made: Callable[[Any, int], int]
) -> None:
    """Runs a session up to the last of ``calls``, and leaves it there. Divergence if it goes another way.

    ``read`` says which call a step is, None for one that the spec does not see. ``made`` hears of each step with the
    number of calls that are done, and returns that number, or a higher one if it has made some itself.
    """
    done = 0

    def watch(step: object) -> None:
        nonlocal done
        call = read(step)
        if call is None:
            return
        if call != calls[done]:
            raise Divergence(f"the reference scheduler's next step is {call[0]}({', '.join(call[1])})")
        done = made(step, done + 1)
        if done == len(calls):
            raise _Reached

    scheduler.observer = watch
    with contextlib.suppress(_Reached):
        scheduler.run_session()
    scheduler.observer = None

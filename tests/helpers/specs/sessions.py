"""Shared by the tests of the bindings of Volcano's specs.

The scheduler runs a whole session and reports each step to an observer. A spec follows as that observer, or leads by
stopping the session where its own run ends.
"""

import contextlib
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Protocol

from model.language import Machine
from model.results.trace import Value
from specs._support.walking import Call, Divergence, Report, SpecWalk


class Observed(Protocol):
    """A scheduler that runs sessions."""

    observer: Callable[[Any], None] | None

    def run_session(self) -> object: ...


class SessionFollower[Subject, Code: Observed](SpecWalk):
    """Follows a scheduler in the spec, as its observer. ``taken`` lists the steps so far."""

    code = "reference"

    def __init__(self, machine: Machine, subject: Subject, scheduler: Code) -> None:
        super().__init__(machine)
        self.subject, self.scheduler = subject, scheduler
        self.taken: list[Call] = []
        self._is_idle = False
        scheduler.observer = self.step

    def step(self, step: Any) -> None:
        """Take the actions that correspond to a session step."""
        raise NotImplementedError

    def _judge(self, event: object, reports: Sequence[Report]) -> None:
        for each in reports:
            if isinstance(each, tuple):
                self._take(*each)
            else:
                self.compare(event, each)

    def _take(self, action: str, *arguments: str) -> None:
        self.fire((action, arguments))
        self.taken.append((action, arguments))


@dataclass(frozen=True)
class SessionPoint[Code: Observed]:
    """The scheduler at one point of a run.

    ``base`` is its state before the open session, if any, ``session`` the calls since then, and ``shows`` its state as
    cells of the spec.
    """

    base: Code
    session: tuple[Call, ...]
    shows: Mapping[str, Value]


class _Reached(Exception):
    """Stops a session at the requested step."""


def lead(
    scheduler: Observed, calls: Sequence[Call], read: Callable[[Any], Call | None], made: Callable[[Any, int], int]
) -> None:
    """Run a session up to the last of ``calls`` and stop there. Raise Divergence if it takes other steps.

    ``read`` maps a step to a call, or to None if the spec does not see it. ``made`` receives each step and the number
    of completed calls, and returns that number plus any calls that it completed itself.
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

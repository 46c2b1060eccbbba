"""z3 queries within a time limit."""

from __future__ import annotations

import contextlib
import contextvars
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Final

import z3

from model.prove.arithmetic import Formula
from model.prove.ctrl_c import ended_by_ctrl_c

_NO_TIMEOUT: Final = 2**32 - 1
INTERRUPTED: Final = "interrupted"
# z3 usually does about three million units a second. The margins keep the clock from deciding on a busy machine.
_SLOWEST_WORK_PER_SECOND = 1_000_000
_SPARE_SECONDS = 20
_backstop: contextvars.ContextVar[float | None] = contextvars.ContextVar("backstop", default=None)
_ceiling: contextvars.ContextVar[int] = contextvars.ContextVar("ceiling", default=_NO_TIMEOUT)


class OutOfTime(Exception):
    """The budget ran out, or the solver gave up; the message says which and after how many seconds."""


class Deadline:
    """A time limit in seconds for all queries together, or None. ``stop`` returns true to stop at once."""

    def __init__(self, seconds: float | None, stop: Callable[[], bool] | None = None, *, spent: float = 0.0) -> None:
        self.started: Final = time.perf_counter() - spent
        self.seconds: Final = seconds
        self.stop: Final = stop or (lambda: False)
        self.checks = 0
        """The calls of `check`, which measure the work outside the solver."""
        self._is_interrupted = False

    def interrupt(self) -> None:
        """Make every later check fail."""
        self._is_interrupted = True

    @property
    def spent(self) -> float:
        """Seconds since the start."""
        return time.perf_counter() - self.started

    @property
    def left(self) -> float | None:
        """Seconds that are left, at least 0; None for no limit."""
        return None if self.seconds is None else max(0.0, self.seconds - self.spent)

    def check(self) -> None:
        """Raise OutOfTime if the time is up or a stop is requested."""
        self.checks += 1
        if self._is_interrupted or self.stop():
            raise OutOfTime(INTERRUPTED)
        if self.left == 0:
            raise OutOfTime(f"time limit of {self.seconds:g} s ran out")

    def charge(self, checks: int) -> None:
        """Like `check`, after work that counts as this many further calls of it."""
        self.checks += checks
        self.check()


@contextlib.contextmanager
def limited(context: z3.Context, deadline: Deadline) -> Iterator[None]:
    """Make z3 give up at ``deadline`` or on Ctrl-C inside the block.

    The limit is set on the context. Setting any parameter of a solver changes its search, so a time limit that is never
    reached would change the invariants.
    """
    left = min((seconds for seconds in (deadline.left, _backstop.get()) if seconds is not None), default=None)
    if left is not None:
        z3.Z3_update_param_value(context.ref(), "timeout", str(int(min(left * 1000 + 1, _NO_TIMEOUT))))
    try:
        with ended_by_ctrl_c(context, deadline.interrupt, deadline.stop):
            deadline.check()
            yield
    finally:
        if left is not None:
            z3.Z3_update_param_value(context.ref(), "timeout", str(_NO_TIMEOUT))


@contextlib.contextmanager
def limited_work(context: z3.Context, work: int) -> Iterator[None]:
    """Make each query inside the block give up after ``work`` resource units, which do not depend on the clock.

    z3 does not count arithmetic on huge numbers, which a product of variables can cause without end. So a query also
    ends once it has taken several times as long as that work should.
    """
    work = min(work, _ceiling.get())
    z3.Z3_update_param_value(context.ref(), "rlimit", str(work))
    token = _backstop.set(_SPARE_SECONDS + work / _SLOWEST_WORK_PER_SECOND)
    try:
        yield
    finally:
        _backstop.reset(token)
        z3.Z3_update_param_value(context.ref(), "rlimit", "0")


@contextlib.contextmanager
def work_ceiling(work: int) -> Iterator[None]:
    """Let no `limited_work` inside the block allow more than ``work``."""
    token = _ceiling.set(min(work, _ceiling.get()))
    try:
        yield
    finally:
        _ceiling.reset(token)


def ask(solver: z3.Solver, deadline: Deadline, assumptions: Sequence[Formula] = ()) -> z3.ModelRef | None:
    """A model under ``assumptions``, or None if unsatisfiable. Raises OutOfTime if undecided."""
    with limited(solver.ctx, deadline):
        answer = solver.check(*assumptions)
    if answer == z3.unknown:
        deadline.check()
        raise OutOfTime(f"z3 gave up after {deadline.spent:.1f} s: {solver.reason_unknown()}")
    return solver.model() if answer == z3.sat else None


def ask_also(
    solver: z3.Solver, formula: Formula, deadline: Deadline, assumptions: Sequence[Formula] = ()
) -> tuple[z3.ModelRef | None, tuple[Formula, ...]]:
    """Like `ask`, with ``formula`` added for this query only, even after a timeout. Also returns the unsatisfiable
    core."""
    solver.push()
    try:
        solver.add(formula)
        model = ask(solver, deadline, assumptions)
        return model, () if model is not None else tuple(solver.unsat_core())
    finally:
        solver.pop()


def is_refuted(solver: z3.Solver, deadline: Deadline, assumptions: Sequence[Formula] = ()) -> bool:
    """Whether the solver's assertions are unsatisfiable; False if z3 gives up. Raises OutOfTime at ``deadline`` or on
    Ctrl-C."""
    try:
        return ask(solver, deadline, assumptions) is None
    except OutOfTime:
        deadline.check()
        return False


def work_done(solver: z3.Solver) -> int:
    """The work of all solvers in this context, in z3's resource units, which do not depend on the clock."""
    statistics = solver.statistics()
    counted = statistics.keys()
    return int(statistics.get_key_value("rlimit count")) if "rlimit count" in counted else 0


__all__ = [
    "INTERRUPTED",
    "Deadline",
    "OutOfTime",
    "ask",
    "ask_also",
    "is_refuted",
    "limited",
    "limited_work",
    "work_done",
]

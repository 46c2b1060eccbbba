"""z3 queries within a time limit."""

import contextlib
import contextvars
from collections.abc import Iterator, Sequence
from typing import Final

import z3

from gangproof.runtime.deadline import INTERRUPTED, Deadline, OutOfTime
from model.parameters.smt.arithmetic import Formula
from model.parameters.smt.ctrl_c import ended_by_ctrl_c

_NO_TIMEOUT: Final = 2**32 - 1
# z3 usually does about three million units a second. The margins keep the clock from deciding on a busy machine.
_SLOWEST_WORK_PER_SECOND = 1_000_000
_SPARE_SECONDS = 20
_backstop: contextvars.ContextVar[float | None] = contextvars.ContextVar("backstop", default=None)
_ceiling: contextvars.ContextVar[int] = contextvars.ContextVar("ceiling", default=_NO_TIMEOUT)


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

"""The design's examples and tables: all jobs wait from the start, and none ends during the only session."""

from collections.abc import Sequence
from typing import Final, cast

from model.language import Expr, Machine, Variation, all_, implies, sum_
from specs.volcano.design import Job, Namespace, Phase, Queue, Session
from specs.volcano.parameters import Layout

TABLES: Final = {
    Layout.CASE1: ((4, 4, 0, 0), (0, 0, 6, 2)),
    Layout.CASE2: ((3, 1, 0, 0), (0, 0, 10, 2)),
    Layout.CASE3: ((4, 0), (3, 9)),
}
"""The units that the design's tables assign, by queue and namespace."""


def one_session(design: Machine, sizes: Sequence[Sequence[Sequence[int]]]) -> Machine:
    """Every job is already submitted. ``sizes`` has the tasks of each job by queue and namespace, or 0 for no job."""
    new = Variation(design)
    s = new.state
    for sort in (Queue, Namespace, Job):  # the examples tell their elements apart by name
        new.break_symmetry(sort)
    phases = [[[Phase.INQUEUE if tasks else Phase.DONE for tasks in jobs] for jobs in queue] for queue in sizes]
    new.change_variable("phase", init=phases)
    new.remove("all_done", "all_jobs_can_end", "every_submitted_job_ends", "submit", "finish")
    new.replace_write("close_session", "session", lambda: Session.OVER)
    # A queue is overused before a task does not fit.
    new.excuse("discard", "no_job_that_fits_is_left_out", "jobs_are_pushed_back_while_they_fit")

    @new.terminal
    def session_is_over() -> Expr:
        """The only session has closed (V10)."""
        return cast(Expr, s.session == Session.OVER)

    @new.eventually(fairness=[new.progress()])
    def the_session_ends() -> Expr:
        """The session eventually closes (V10)."""
        return cast(Expr, s.session == Session.OVER)

    return new


def with_table(example: Machine, table: Sequence[Sequence[int]]) -> Machine:
    """Expect one of `TABLES` at the end of the session."""
    new = Variation(example)
    s = new.state
    assigned = new.constant("assigned_by_table", (Queue, Namespace), table)

    @new.always
    def shares_match_the_table() -> Expr:
        """After the session, each namespace runs as many tasks in each queue as the design's table says (V10)."""
        return implies(
            s.session == Session.OVER,
            all_(sum_(s.bound[q, n, j] for j in Job) == assigned[q, n] for q in Queue for n in Namespace),
        )

    return new

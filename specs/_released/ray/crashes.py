"""The crash of the autoscaler process, and its restart under KubeRay (R3).

The instance manager keeps its rows in memory, so a new process knows only what the cloud and the GCS report. Here the
rows are cleared by the restart and not by the crash, because they also stand for the requests that are under way.
"""

from __future__ import annotations

from model.language import Expr, Machine, after, all_, choose, count_, implies, require, weak
from specs._released.ray.classes import Instance, Loop, Order, Status
from specs._released.ray.state import State


def declare_crashes(m: Machine, s: State) -> None:
    """Declare the actions and properties of the process."""

    @m.action
    def crash_autoscaler() -> None:
        """The autoscaler crashes, in any phase. Nodes keep running, and requests that it has sent may still succeed.

        Design rule: R3.
        """
        require(s.alive, s.crashes_left > 0)
        s.alive.next = False
        s.crashes_left.next -= 1
        s.loop.next = Loop.REST
        s.choose_none()

    @m.step
    def no_scaling_after_a_crash() -> Expr:
        """No record changes while the autoscaler is down.

        Design rule: R3.
        """
        return implies(~after(s.alive), all_(after(s.status[i]) == s.status[i] for i in Instance))

    if s.scope.kuberay:
        _declare_restart(m, s)


def _declare_restart(m: Machine, s: State) -> None:
    @m.action
    def restart_autoscaler() -> None:
        """Kubernetes restarts the autoscaler's container, with no records. Outstanding requests are lost, except for
        launches that succeed late.

        Design rule: R3.
        """
        require(~s.alive)
        if s.scope.late_launches:
            arriving = choose(range(s.scope.late_launches + 1), "late")
            launching = count_((s.status[i] == Status.REQUESTED) & (s.order[i] == Order.ASKED) for i in Instance)
            require(arriving <= launching, s.late + arriving <= s.scope.late_launches)
            s.late.next += arriving
        s.alive.next = True
        for i in Instance:
            s.status[i] = Status.ABSENT
            s.order[i] = Order.NONE
            s.tries[i] = 0

    @m.always
    def restart_leaks_no_instance() -> Expr:
        """Every instance that had a record before a restart has one again when the autoscaler next decides.

        Design rule: R3.
        """
        return implies(s.loop == Loop.SCALE, all_(~s.cloud[i] | (s.status[i] != Status.ABSENT) for i in Instance))

    @m.leads_to(fairness=[weak(restart_autoscaler)])
    def crashed_autoscaler_comes_back() -> tuple[Expr, Expr]:
        """Under KubeRay, a crashed autoscaler eventually runs again.

        Design rule: R3.
        """
        return ~s.alive, s.alive

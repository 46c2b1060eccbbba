"""The crash of the autoscaler process, and its restart under KubeRay (R3), as variations of the design.

The instance manager keeps its rows in memory, so a new process knows only what the cloud and the GCS report. Here the
rows are cleared by the restart and not by the crash, because they also stand for the requests that are under way.
"""

# The names in `Variation.state` have no static types.
# mypy: warn-return-any=False

from model.language import Expr, Machine, Variation, after, all_, implies, require, weak
from specs.ray.design import Instance, Loop, S
from specs.ray.edits import LIVENESS, make_mandatory, stated


def crashing_autoscaler(base: Machine, crashes: int = 1) -> Machine:
    """The autoscaler may crash up to ``crashes`` times."""
    new = Variation(base)
    s = new.state
    alive = new.scalar("alive", bool, init=True)
    crashes_left = new.scalar("crashes_left", range(crashes + 1), init=crashes)

    @new.extend("begin_loop")
    def only_while_alive() -> None:
        require(is_alive=alive)  # R3

    @new.action
    def crash_autoscaler() -> None:
        """The autoscaler crashes, in any phase. Nodes keep running, and its requests may still succeed (R3)."""
        require(is_alive=alive)
        require(within_size=crashes_left > 0)
        alive.next = False
        crashes_left.next -= 1
        s.loop.next = Loop.REST
        s.reset_choices()

    @new.step
    def no_scaling_after_a_crash() -> Expr:
        """No record changes while the autoscaler is down (R3)."""
        return implies(~after(alive), all_(after(s.status[i]) == s.status[i] for i in Instance))

    return new


def restarts(base: Machine) -> Machine:
    """Kubernetes restarts the autoscaler of ``base``, which is a `crashing_autoscaler`."""
    new = Variation(base)
    s = new.state
    counts_tries = hasattr(s, "tries")

    @new.action
    def restart_autoscaler() -> None:
        """Kubernetes restarts the autoscaler's container, with no records. Outstanding requests are lost, except for
        launches that succeed late (R3).
        """
        require(is_down=~s.alive)
        s.alive.next = True
        for i in Instance:
            s.move(i, S.ABSENT)
            if counts_tries:
                s.tries[i] = 0

    @new.action
    def readopt(i: Instance) -> None:
        """After a restart, an instance of the earlier process gets a new record, whatever was requested for it (R3)."""
        require(in_phase=s.loop == Loop.SYNC)
        require(is_unused=s.status[i] == S.ABSENT)
        require(is_in_cloud=s.is_listed(i))
        s.status[i] = S.ALLOCATED

    @new.extend("adopt")
    def only_without_instance(i: Instance) -> None:
        require(is_free=~s.is_listed(i))

    def is_forgotten(i: Instance) -> Expr:
        return s.status[i] == S.ABSENT

    make_mandatory(new, Loop.SYNC, readopt)
    new.expect("adopt")
    new.replace_guard("start_ray", "is_starting", lambda i, old: old | is_forgotten(i))
    new.add_fairness(stated(new, *LIVENESS), weak(restart_autoscaler))

    transitions = [claim.name for claim in new.properties if claim.name.endswith("_is_left_as_published")]
    new.weaken(stated(new, *transitions, "only_loops_move_rows"), unless=lambda: ~s.alive & after(s.alive))
    per_record = "instances_belong_to_rows", "released_instances_leave", "requests_are_answered"
    new.weaken(stated(new, *per_record), unless=is_forgotten)

    @new.always
    def restart_leaks_no_instance() -> Expr:
        """Every instance that had a record before a restart has one again when the autoscaler next decides (R3)."""
        return implies(s.loop == Loop.SCALE, all_(~s.cloud[i] | (s.status[i] != S.ABSENT) for i in Instance))

    @new.leads_to(fairness=[weak(restart_autoscaler)])
    def crashed_autoscaler_comes_back() -> tuple[Expr, Expr]:
        """Under KubeRay, a crashed autoscaler eventually runs again (R3)."""
        return ~s.alive, s.alive

    return new

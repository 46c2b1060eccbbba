"""Progress properties of the current edition, and their reachability checks."""

from model.language import Expr, Machine, all_, among, any_, implies
from specs._support.reachability import reachable_if
from specs.yunikorn.current.state import App, Core, State

NO_HELP = (
    "placeholder_timeout",
    "placeholder_timer_expires",
    "expire",
    "confirm_again",
    "release_again",
    "tell_again",
    "delete_placeholder_pod",
    "fail_to_bind",
    "preempt_placeholder",
    "remove_node",
    "remove_application",
    "restart",
    "update_configuration",
    "tell_autoscaler",
)
"""Actions that progress may not rely on: the placeholder timeout and optional environment events."""


def declare_progress(m: Machine, s: State) -> None:
    """Declare that no application is stuck."""

    @m.sometimes
    def every_real_pod_runs() -> Expr:
        """In some run, all real pods of an application run at the same time.

        Design rule: Y1.
        """
        return any_(s.running_pods(a) == s.scope.all_reals for a in App)

    @m.sometimes
    def an_application_completes() -> Expr:
        """In some run, an application completes, having replaced a placeholder unless its pods are too large for one.

        Design rules: Y16, Y21.
        """
        least = 1 if s.scope.replaceable else 0
        return any_((s.core[a] == Core.COMPLETED) & (s.replaced[a] >= least) for a in App)

    @m.possible
    def every_application_can_end() -> Expr:
        """From every reachable state, all applications can still terminate (YUNIKORN-1337).

        Design rule: Y21.
        """
        return all_(s.over(a) for a in App)

    with reachable_if(m, s.scope.room_for_a_gang):

        @m.always
        def no_starving_gangs() -> Expr:
            """An application that would fit alone never waits for placeholders with only a placeholder timeout or an
            external event left to happen.

            Design rules: Y7, Y11.
            """
            waits = any_((s.core[a] == Core.ACCEPTED) & (s.pending_placeholders(a) > 0) & ~s.over(a) for a in App)
            room = s.total >= s.scope.gang
            if s.scope.user_limit:
                room = room & (s.limit >= s.scope.gang)
            no_help = [action for action in m.actions if action.name in NO_HELP]
            return implies(waits & room, m.any_enabled(but=no_help, toward=(s.core,)))

    @m.leads_to(fairness=[m.progress()])
    def every_admitted_gang_is_decided(a: App) -> tuple[Expr, Expr]:
        """An Accepted application with pending or allocated placeholders eventually runs, fails or times out, unless it
        or all its placeholders are removed. This assumes that enabled actions keep running (YUNIKORN-1161).

        Design rules: Y1, Y23.
        """
        placeholders = s.pending_placeholders(a) + s.allocated(a)
        decided = among(s.core[a], Core.RUNNING, Core.RESUMING, Core.FAILING, Core.FAILED)
        if s.scope.adversary:
            decided = decided | ((s.core[a] == Core.COMPLETING) & (placeholders == 0))
        if s.scope.app_removals:
            decided = decided | s.removed[a]
        return (s.core[a] == Core.ACCEPTED) & (placeholders > 0), decided

    @m.leads_to(fairness=[m.progress()])
    def every_real_ask_is_served(a: App) -> tuple[Expr, Expr]:
        """A pending real ask is eventually parked or allocated, unless its application terminates (YUNIKORN-1242).

        Design rule: Y16.
        """
        return s.real_asks[a] > 0, s.real_asks[a] == 0

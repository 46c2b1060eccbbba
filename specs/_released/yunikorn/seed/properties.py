"""Properties and reachability checks of the design edition."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from model.language import Expr, Machine, after, all_, among, any_, implies
from specs._released.support import reachable_if
from specs._released.yunikorn.classes import App, AppState, Gate, Node, Policy
from specs._released.yunikorn.seed.state import State


def is_over(s: State, a: App) -> Expr:
    """Whether an application is in a final state."""
    return among(s.state[a], AppState.COMPLETED, AppState.KILLED, AppState.REJECTED)


def declare_ends(m: Machine, s: State) -> None:
    """Declare the terminal states, and that finished applications hold nothing."""

    @m.terminal
    def all_over() -> Expr:
        """Every application is completed, killed or rejected."""
        return all_(is_over(s, a) for a in App)

    @m.always
    def terminal_holds_nothing() -> Expr:
        """A completed, killed or rejected application has nothing allocated and nothing pending.

        Design rule: Y26.
        """
        return all_(implies(is_over(s, a), (s.held(a) == 0) & (s.asks[a] == 0) & (s.real_asks[a] == 0)) for a in App)


def declare_rejection_by_policy(m: Machine, s: State) -> None:
    """For queues that refuse gangs."""

    @m.always
    def fair_gangs_are_rejected() -> Expr:
        """A queue with FAIR sorting accepts no gang.

        Design rule: Y6.
        """
        return all_(implies(s.state[a] != AppState.NEW, s.state[a] == AppState.REJECTED) for a in App)

    @m.sometimes
    def every_gang_is_rejected() -> Expr:
        """In some run, all applications are submitted and rejected.

        Design rule: Y6.
        """
        return all_(s.state[a] == AppState.REJECTED for a in App)


def declare_rejection_by_size(m: Machine, s: State) -> None:
    """For gangs that are larger than their quota."""

    @m.always
    def oversized_gangs_are_rejected() -> Expr:
        """An application whose placeholderAsk exceeds a quota on its queue path is never accepted.

        Design rule: Y5.
        """
        return all_(
            implies(~s.fits_empty_queues(a) & (s.state[a] != AppState.NEW), s.state[a] == AppState.REJECTED)
            for a in App
        )


def declare_resources(m: Machine, s: State) -> None:
    """Nodes and quotas."""

    @m.always
    def node_capacity() -> Expr:
        """No node exceeds its capacity.

        Design rules: Y3, Y18.
        """
        return all_(s.used(n) <= s.capacity[n] for n in Node)

    @m.always
    def quota_never_exceeded() -> Expr:
        """No leaf queue exceeds its quota.

        Design rules: Y5, Y8.
        """
        return all_(s.fits_leaf(a, 0) for a in App)

    if s.hierarchy:

        @m.always
        def parent_quota_never_exceeded() -> Expr:
            """The leaf queues together do not exceed their parent's quota.

            Design rule: Y11.
            """
            return s.fits_parent(0)


def declare_gangs(m: Machine, s: State) -> None:
    """All or nothing, and each placeholder once."""

    @m.always
    def no_partial_gang_runs() -> Expr:
        """No application runs, or has a pending, parked or allocated real pod, before all its placeholders are
        allocated.

        Design rules: Y1, Y14.
        """
        return all_(
            implies(
                (s.state[a] == AppState.RUNNING) | (s.real_asks[a] + s.parked(a) + s.running(a) > 0), s.asks[a] == 0
            )
            for a in App
        )

    @m.always
    def placeholders_released_once() -> Expr:
        """Each placeholder of a submitted application is exactly one of: pending, allocated or released.

        Design rule: Y19.
        """
        return all_(
            implies(
                ~among(s.state[a], AppState.NEW, AppState.REJECTED),
                s.asks[a] + s.allocated(a) + s.released[a] == s.size[a],
            )
            for a in App
        )

    @m.always
    def waiting_is_idle() -> Expr:
        """A Waiting application has no pending, parked or allocated real pod, and no placeholder ask.

        Design rule: Y20.
        """
        return all_(
            implies(
                s.state[a] == AppState.WAITING,
                (s.asks[a] == 0) & (s.real_asks[a] == 0) & (s.parked(a) == 0) & (s.running(a) == 0),
            )
            for a in App
        )


def declare_life_cycle(m: Machine, s: State, apps: int, kills: bool) -> None:
    """Declare one transition property per state, so that each can be reported as vacuous."""

    def leaves(source: AppState, *targets: AppState) -> Expr:
        return all_(
            implies((s.state[a] == source) & (after(s.state[a]) != source), among(after(s.state[a]), *targets))
            for a in App
        )

    @m.step
    def new_is_accepted_or_rejected() -> Expr:
        """New is followed only by Accepted or Rejected.

        Design rules: Y5, Y13.
        """
        return leaves(AppState.NEW, AppState.ACCEPTED, AppState.REJECTED)

    @m.step
    def accepted_runs_or_is_killed() -> Expr:
        """Accepted is followed only by Running or Killed.

        Design rule: Y23.
        """
        return leaves(AppState.ACCEPTED, AppState.RUNNING, AppState.KILLED)

    @m.step
    def running_waits() -> Expr:
        """Running is followed only by Waiting.

        Design rule: Y20.
        """
        return leaves(AppState.RUNNING, AppState.WAITING)

    @m.step
    def waiting_runs_or_completes() -> Expr:
        """Waiting is followed only by Running or Completed.

        Design rule: Y21.
        """
        return leaves(AppState.WAITING, AppState.RUNNING, AppState.COMPLETED)

    with reachable_if(m, apps > 1):  # no step follows the end of the last application

        @m.step
        def ends_are_final() -> Expr:
            """Completed, Killed and Rejected are final states.

            Design rule: Y27.
            """
            return all_(implies(is_over(s, a), after(s.state[a]) == s.state[a]) for a in App)

    with reachable_if(m, kills):

        @m.step
        def only_partial_gangs_time_out() -> Expr:
            """An Accepted application times out only while it has both allocated and pending placeholders.

            Design rule: Y23.
            """
            return all_(
                implies(
                    (s.state[a] == AppState.ACCEPTED) & (s.timed_out(a) == 0) & (after(s.timed_out(a)) > 0),
                    (s.asks[a] > 0) & (s.allocated(a) > 0) & (s.allocated(a) < s.size[a]),
                )
                for a in App
            )


def declare_order(m: Machine, s: State, policy: Policy, is_strict: bool) -> None:
    """For a queue that is sorted by submission."""

    def respects(a: App, b: App) -> Expr:
        if is_strict:
            return s.held(a) == 0
        return (s.held(a) == 0) | ((s.size[a] < s.size[b]) & ~(s.has_turn(a, policy) & s.has_turn(b, policy)))

    @m.always
    def order_is_kept() -> Expr:
        """No application holds resources while an earlier one in its queue waits for placeholders or, with StateAware,
        is still Accepted. Unless the order is strict, a smaller gang may pass, but the two never reserve at once.

        Design rule: Y7.
        """
        return all_(
            implies((b < a) & (s.queue[b] == s.queue[a]) & s.is_in_line(b, policy), respects(a, b))
            for a in App
            for b in App
        )


def declare_passing(m: Machine, s: State, policy: Policy, gate: Gate, allocate: Callable[..., Any]) -> None:
    """For a queue in which a gang may pass one that waits for quota."""

    def is_idle(a: App) -> Expr:
        return ~any_((s.queue[b] == s.queue[a]) & s.has_turn(b, policy) for b in App)

    @m.always
    def gate_blocks_no_other_gang() -> Expr:
        """If a waiting gang fits the quota, a node has room and no gang of its queue has the turn, then one can start.

        Design rule: Y9.
        """
        return all_(
            implies(
                s.waits(a) & s.passes_gate(a, gate) & is_idle(a) & (s.used(n) < s.capacity[n]),
                any_((s.queue[b] == s.queue[a]) & m.enabled(allocate, b, n) for b in App),
            )
            for a in App
            for n in Node
        )


def declare_progress(
    m: Machine, s: State, timeout: Callable[..., Any] | None, *, serves_real_asks: bool, kills: bool
) -> None:
    """Declare that no application is stuck, with reachability checks."""

    @m.always
    def no_starving_gangs() -> Expr:
        """An application never waits for placeholders with only a placeholder timeout left to happen.

        Design rules: Y7, Y11.
        """
        return implies(any_(s.waits(a) for a in App), m.any_enabled(but=[] if timeout is None else [timeout]))

    @m.possible
    def every_application_can_end() -> Expr:
        """From every reachable state, all applications can still terminate.

        Design rules: Y21, Y23.
        """
        return all_(is_over(s, a) for a in App)

    @m.leads_to(fairness=[m.progress()])
    def every_accepted_application_ends(a: App) -> tuple[Expr, Expr]:
        """Every accepted application eventually completes or is killed, assuming that enabled actions keep running.

        Design rules: Y21, Y23.
        """
        return s.state[a] == AppState.ACCEPTED, among(s.state[a], AppState.COMPLETED, AppState.KILLED)

    @m.leads_to(fairness=[m.progress()])
    def every_admitted_gang_is_decided(a: App) -> tuple[Expr, Expr]:
        """Every accepted application eventually runs or is killed, assuming that enabled actions keep running.

        Design rules: Y1, Y23.
        """
        return s.state[a] == AppState.ACCEPTED, among(s.state[a], AppState.RUNNING, AppState.KILLED)

    with reachable_if(m, serves_real_asks):

        @m.leads_to(fairness=[m.progress()])
        def every_real_ask_is_served(a: App) -> tuple[Expr, Expr]:
            """A pending real ask is eventually parked behind a placeholder, or allocated if none is left, assuming that
            enabled actions keep running.

            Design rule: Y16.
            """
            return s.real_asks[a] > 0, s.real_asks[a] == 0

    @m.sometimes
    def every_accepted_application_completes() -> Expr:
        """In some run, all applications that fit their queues complete.

        Design rules: Y5, Y21.
        """
        return all_(implies(s.fits_empty_queues(a), s.state[a] == AppState.COMPLETED) & is_over(s, a) for a in App)

    if kills:

        @m.sometimes
        def an_application_is_killed() -> Expr:
            """In some run, a placeholder timeout kills an application.

            Design rule: Y23.
            """
            return any_(s.state[a] == AppState.KILLED for a in App)

"""Properties of YuniKorn's slice."""

from model.language import Expr, Machine, all_, among, any_, implies, ite, sum_
from specs.yunikorn.design import App, Node
from specs.yunikorn.slice.state import Life, Queue, State


def declare(m: Machine, s: State) -> None:
    """Declare all properties. Their conjunction is inductive."""

    @m.always
    def node_capacity() -> Expr:
        """No node exceeds its capacity.

        Design rules: Y3, Y18.
        """
        return all_(sum_(s.units(a, n) for a in App) <= s.capacity for n in Node)

    @m.always
    def quota_never_exceeded() -> Expr:
        """No leaf queue exceeds its quota, and together they do not exceed their parent's.

        Design rules: Y5, Y8, Y11.
        """
        everything = sum_(s.units(a, n) for a in App for n in Node)
        return all_(sum_(s.counted[a, q] for a in App) <= s.leaf_quota for q in Queue) & (everything <= s.quota)

    @m.always
    def no_partial_gang_runs() -> Expr:
        """No application runs, or has a pending, parked or allocated real pod, before all its placeholders are
        allocated. One that can get its first real pod holds a placeholder for every member.

        Design rules: Y1, Y14.
        """

        def can_start(a: App) -> Expr:
            return (s.life[a] == Life.ACCEPTED) & (s.asks[a] + s.asked(a) == 0)

        return all_(
            implies(
                (s.life[a] == Life.RUNNING) | (s.asked(a) > 0),
                (s.asks[a] == 0) & among(s.life[a], Life.ACCEPTED, Life.RUNNING),
            )
            & (~can_start(a) | (sum_(s.placeholders[a, n] for n in Node) >= s.size))
            for a in App
        )

    @m.always
    def real_pods_run() -> Expr:
        """An application with an allocated real pod is Running or Waiting.

        Design rule: Y20.
        """
        return all_(implies(sum_(s.reals[a, n] for n in Node) > 0, s.life[a] == Life.RUNNING) for a in App)

    @m.always
    def gangs_are_reserved_whole() -> Expr:
        """Until an accepted application asks for a real pod, each of its members has a pending or allocated
        placeholder.

        Design rules: Y1, Y14, Y19.
        """
        return all_(
            implies(
                (s.life[a] == Life.ACCEPTED) & (s.asked(a) == 0),
                s.asks[a] + sum_(s.placeholders[a, n] for n in Node) == s.size,
            )
            for a in App
        )

    @m.always
    def gangs_do_not_grow() -> Expr:
        """An application's pending and allocated pods do not exceed its gang size. It has none before submission or
        after termination.

        Design rules: Y10, Y26.
        """
        return all_(
            s.asks[a] + s.held(a) + s.real_asks[a] <= ite(among(s.life[a], Life.NEW, Life.OVER), 0, s.size) for a in App
        )

    @m.always
    def gangs_that_time_out_end() -> Expr:
        """A timed-out application terminates when its last placeholder is released.

        Design rule: Y26.
        """
        return all_(implies(s.life[a] == Life.TIMED_OUT, s.held(a) > 0) for a in App)

    @m.always
    def node_usage_is_conserved() -> Expr:
        """A node's recorded usage equals its allocations.

        Design rule: Y18.
        """
        return all_(s.node_used[n] == sum_(s.units(a, n) for a in App) for n in Node)

    @m.always
    def queue_usage_is_conserved() -> Expr:
        """A leaf queue's recorded usage equals its applications' allocations. The parent's equals the sum over its
        leaves, and over all applications.

        Design rules: Y8, Y11.
        """
        return (
            all_(s.leaf_used[q] == sum_(s.counted[a, q] for a in App) for q in Queue)
            & all_(s.held(a) == sum_(s.counted[a, q] for q in Queue) for a in App)
            & (s.parent_used == sum_(s.leaf_used[q] for q in Queue))
            & (s.parent_used == sum_(s.units(a, n) for a in App for n in Node))
        )

    @m.sometimes
    def a_whole_gang_runs() -> Expr:
        """In some run, all members of a gang run as real pods.

        Design rule: Y1.
        """
        return any_(sum_(s.reals[a, n] for n in Node) == s.size for a in App)

    @m.terminal
    def all_over() -> Expr:
        """Every application has terminated."""
        return all_(s.life[a] == Life.OVER for a in App)

"""Properties of the composite spec."""

from __future__ import annotations

from model.language import Expr, Machine, after, all_, any_, count_, implies, sum_
from specs._released.composite.classes import Block, Child, Middle, Outcome, Rack
from specs._released.composite.state import Tree
from specs._released.kubernetes.classes import Queue
from specs._released.support import reachable_if


def declare_placements(m: Machine, t: Tree) -> None:
    """Declare the properties of placements and proposals."""

    @m.always
    def what_was_popped_is_judged() -> Expr:
        """In each block, a leaf group has no more proposed pods than were pending when the cycle began.

        Design rules: K3, K4.
        """
        return all_(t.score_of(c, b) <= t.queued[c] for c in Child for b in Block)

    @m.always
    def rack_capacity() -> Expr:
        """No rack has more pods than slots.

        Design rule: K16.
        """
        return all_(t.used(r) <= t.slots[r] for r in Rack)

    @m.always
    def a_child_is_in_one_rack() -> Expr:
        """All pods of a leaf group are in one rack.

        Design rule: K11.
        """
        return all_(count_(t.placed_in(c, r) > 0 for r in Rack) <= 1 for c in Child)

    @m.always
    def the_root_is_in_one_block() -> Expr:
        """All pods of the hierarchy are in one block.

        Design rules: K11, K16.
        """
        return any_(t.holds_placed(b) for b in Block)

    @m.step
    def children_stay_inside_the_candidate() -> Expr:
        """Pods are proposed only in racks of the block that is being tried.

        Design rule: K16.
        """
        return all_(implies(after(t.proposed[c, r]) > t.proposed[c, r], t.is_tried(r)) for c in Child for r in Rack)

    @m.always
    def infeasible_blocks_are_rolled_back() -> Expr:
        """No pod stays assumed in the snapshot for an infeasible block.

        Design rule: K17.
        """
        return all_(implies(t.outcome[b] == Outcome.INFEASIBLE, t.score(b) == 0) for b in Block)

    @m.always
    def proposals_fit_the_snapshot() -> Expr:
        """The proposed pods of all children together fit the snapshot.

        Design rule: K18.
        """
        return all_(
            implies(t.cycles(), t.snapshot[r] + sum_(t.proposed[c, r] for c in Child) <= t.slots[r]) for r in Rack
        )

    @m.step
    def a_child_takes_the_best_rack() -> Expr:
        """A child goes to the rack of the block that fits most of its pods.

        Design rule: K18.
        """
        return all_(
            implies(
                (after(t.proposed[c, r]) > t.proposed[c, r]) & t.is_tried(q) & t.fits(c, q),
                t.fill(c, q) <= t.fill(c, r),
            )
            for c in Child
            for r in Rack
            for q in Rack
        )


def declare_decision(m: Machine, t: Tree, changes: int) -> None:
    """Declare all-or-nothing placement on both levels."""

    def decided() -> Expr:
        return sum_(after(t.placed(c)) - t.placed(c) for c in Child) > 0

    @m.step
    def the_decision_has_enough_children() -> Expr:
        """When pods proceed to binding, minGroupCount children have minCount pods each.

        Design rule: K19.
        """
        return implies(decided(), t.enough(lambda c: after(t.placed(c)) >= t.min_count))

    @m.step
    def a_failed_child_gets_nothing() -> Expr:
        """Pods of a child proceed to binding only if the child has minCount pods.

        Design rule: K17.
        """
        return all_(implies(after(t.placed(c)) > t.placed(c), after(t.placed(c)) >= t.min_count) for c in Child)

    if t.levels.sizes:

        @m.step
        def a_failed_group_gets_nothing() -> Expr:
            """Pods below a composite proceed to binding only if enough of its children have their gang.

            Design rule: K17.
            """
            return all_(
                implies(
                    any_(t.is_below(c, g) & (after(t.placed(c)) > t.placed(c)) for c in Child),
                    t.enough_below(g, lambda c: after(t.placed(c)) >= t.min_count),
                )
                for g in Middle
            )

    @m.step
    def the_best_block_wins() -> Expr:
        """No evaluated block places more pods than the chosen one.

        Design rules: K11, K18.
        """
        new = sum_(after(t.placed(c)) - t.placed(c) for c in Child)
        return implies(decided(), all_(t.score(b) <= new for b in Block))

    @m.step
    def quorum_comes_first() -> Expr:
        """The root enters the queue only when minGroupCount children have minCount observed pods.

        Design rule: K14.
        """
        return implies((t.queue == Queue.OUTSIDE) & (after(t.queue) == Queue.ACTIVE), t.has_quorum())

    with reachable_if(m, changes > 0):

        @m.always
        def a_changed_hierarchy_is_not_judged() -> Expr:
            """No block is tried if the hierarchy differs from the snapshot.

            Design rule: K15.
            """
            return implies(t.cycles() & t.changed, all_(t.outcome[b] == Outcome.UNTRIED for b in Block))


def declare_progress(m: Machine, t: Tree, failures: int, busy: int) -> None:
    """Declare that the hierarchy eventually runs."""

    @m.terminal
    def the_root_is_done() -> Expr:
        """The hierarchy has finished."""
        return t.done

    @m.possible
    def the_root_can_finish() -> Expr:
        """From every reachable state, the hierarchy can still finish, provided that greedy placement finds a solution.

        Design rules: K1, K20.
        """
        return t.done

    @m.leads_to(fairness=[m.progress()])
    def a_complete_hierarchy_finishes() -> tuple[Expr, Expr]:
        """A hierarchy that has its quorum eventually finishes, assuming that enabled actions keep running.

        Design rules: K1, K14.
        """
        return t.has_quorum(), t.done

    if busy:

        @m.sometimes
        def a_block_is_given_up() -> Expr:
            """In some run, a block fails after a child was placed in it.

            Design rule: K17.
            """
            return any_((t.outcome[b] == Outcome.TRYING) & ~t.can_succeed(b) & (t.score(b) > 0) for b in Block)

    if t.levels.spares:

        @m.sometimes
        def a_group_is_rolled_back() -> Expr:
            """In some run, a composite below the root fails after one of its children was placed, and the root can
            still succeed.

            Design rule: K17.
            """
            return any_(
                (t.outcome[b] == Outcome.TRYING)
                & t.can_succeed(b)
                & t.fails(g, b)
                & any_(t.is_below(c, g) & (t.score_of(c, b) > 0) for c in Child)
                for g in Middle
                for b in Block
            )

    if len(t.levels.sizes) > 1 and t.levels.sizes[0] > t.levels.min_groups and t.levels.least[0] > 1:

        @m.sometimes
        def a_group_falls_with_the_one_above() -> Expr:
            """In some run, a composite with enough placed children is rolled back because a composite above it fails.

            Design rule: K17.
            """
            return any_(
                (t.outcome[b] == Outcome.TRYING)
                & t.can_succeed(b)
                & t.fails(g, b)
                & (t.inside[h, g] == 1)
                & t.enough_below(h, lambda c: t.has_gang(c, b) & (t.score_of(c, b) > 0))
                for h in Middle
                for g in Middle
                for b in Block
            )

    @m.sometimes
    def the_root_runs() -> Expr:
        """In some run, enough children of the root are running.

        Design rule: K19.
        """
        return t.runs()

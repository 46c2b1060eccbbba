"""Properties of the composite spec."""

from model.language import Expr, Machine, after, all_, among, any_, count_, implies, ite, min_, sum_
from model.language.terms.components import Action
from specs._support.reachability import reachable_if
from specs.composite.observed import (
    bound_pods,
    found_for,
    found_in,
    free_slots,
    gets_pods,
    group_has_hope,
    group_is_met,
    has_all_pods,
    has_pending_pod,
    is_candidate,
    is_given_up,
    is_popped,
    is_quorate,
    is_running,
    lies_in,
    load,
    most_pods,
    pods_in,
    pods_of,
    root_has_hope,
    root_is_met,
)
from specs.composite.state import Block, Child, Middle, Outcome, Rack, Tree
from specs.kubernetes.design import Queue


def _action(m: Machine, name: str) -> Action:
    return next(action for action in m.actions if action.name == name)


def declare_placements(m: Machine, t: Tree) -> None:
    """Declare the properties of placements and proposals."""

    @m.always
    def what_was_popped_is_judged() -> Expr:
        """In each block, a leaf group has no more proposed pods than were pending when the cycle began.

        Design rules: K3, K4.
        """
        return all_(found_for(t, c, b) <= t.queued[c] for c in Child for b in Block)

    @m.always
    def rack_capacity() -> Expr:
        """No rack has more pods than slots.

        Design rule: K16.
        """
        return all_(load(t, r) <= t.slots[r] for r in Rack)

    @m.always
    def a_child_is_in_one_rack() -> Expr:
        """All pods of a leaf group are in one rack.

        Design rule: K11.
        """
        return all_(count_(pods_in(t, c, r) > 0 for r in Rack) <= 1 for c in Child)

    @m.always
    def the_root_is_in_one_block() -> Expr:
        """All pods of the hierarchy are in one block.

        Design rules: K11, K16.
        """
        return any_(has_all_pods(t, b) for b in Block)

    @m.step
    def children_stay_inside_the_candidate() -> Expr:
        """Pods are proposed only in racks of the block that is being tried.

        Design rule: K16.
        """
        return all_(
            implies(after(t.proposed[c, r]) > t.proposed[c, r], is_candidate(t, r)) for c in Child for r in Rack
        )

    @m.always
    def infeasible_blocks_are_rolled_back() -> Expr:
        """No pod stays assumed in the snapshot for an infeasible block.

        Design rule: K17.
        """
        return all_(implies(t.outcome[b] == Outcome.INFEASIBLE, found_in(t, b) == 0) for b in Block)

    @m.always
    def proposals_fit_the_snapshot() -> Expr:
        """The proposed pods of all children together fit the snapshot.

        Design rule: K18.
        """
        return all_(
            implies(is_popped(t), t.snapshot[r] + sum_(t.proposed[c, r] for c in Child) <= t.slots[r]) for r in Rack
        )

    @m.step
    def a_child_takes_the_best_rack() -> Expr:
        """A child goes to the rack of the block that fits most of its pods, with all that fit.

        Design rule: K18.
        """
        # Filter may refuse a rack that has room, so `fits` is an input here. Other properties check what it accepts.
        return all_(
            implies(
                (after(t.proposed[c, r]) > t.proposed[c, r]) & is_candidate(t, q) & t.fits(c, q),
                most_pods(t, c, q) <= after(t.proposed[c, r]),
            )
            for c in Child
            for r in Rack
            for q in Rack
        )


def declare_cycle(m: Machine, t: Tree) -> None:
    """Declare how a cycle evaluates blocks and children."""

    def goes_on() -> Expr:
        return is_popped(t) & after(is_popped(t))

    @m.step
    def a_cycle_has_one_snapshot() -> Expr:
        """The cycle of an active root starts afresh, with all pending pods and a snapshot that misses no pod and no
        change of the hierarchy. It keeps both until it ends.

        Design rules: K3, K4, K15.
        """
        has_pods = all_(t.queued[c] == t.seen[c] - pods_of(t, c) for c in Child)
        has_cluster = all_(t.snapshot[r] >= load(t, r) for r in Rack)
        has_no_result = all_((t.outcome[b] == Outcome.UNTRIED) & (found_in(t, b) == 0) for b in Block)
        keeps_pods = all_(after(t.queued[c]) <= t.queued[c] for c in Child)
        keeps_cluster = all_(after(t.snapshot[r]) == t.snapshot[r] for r in Rack)
        is_fresh = (t.queue == Queue.ACTIVE) & after(has_pods & has_cluster & has_no_result)
        sees_change = ~t.changed | after(t.changed)
        return implies(after(is_popped(t)), ite(is_popped(t), keeps_pods & keeps_cluster, is_fresh) & sees_change)

    @m.step
    def children_are_judged_in_turn() -> Expr:
        """A child is evaluated once in a block, after all that has failed there is rolled back, and is passed over
        only if no rack takes it. Its pods stay assumed unless a composite above it fails.

        Design rules: K17, K18.
        """

        def is_evaluated(c: Child, b: Block) -> Expr:
            is_alone = all_((d == c) | (after(t.judged[d]) == t.judged[d]) for d in Child)
            is_clean = all_((found_for(t, d, b) == 0) | ~is_given_up(t, d, b) for d in Child)
            has_gang = after(pods_of(t, c) + found_for(t, c, b)) >= t.min_count
            fits_nowhere = (after(found_for(t, c, b)) == 0) & ~m.enabled(_action(m, "place_child"))
            return ~t.judged[c] & after(t.judged[c]) & is_alone & is_clean & (has_gang | fits_nowhere)

        def is_in_turn(c: Child, b: Block) -> Expr:
            is_dropped = after(found_for(t, c, b)) == 0
            return (t.outcome[b] == Outcome.TRYING) & ite(is_given_up(t, c, b), is_dropped, is_evaluated(c, b))

        def is_touched(c: Child, b: Block) -> Expr:
            is_judged = (t.outcome[b] == Outcome.TRYING) & ~t.judged[c] & after(t.judged[c])
            return is_judged | (after(found_for(t, c, b)) != found_for(t, c, b))

        return all_(implies(goes_on() & is_touched(c, b), is_in_turn(c, b)) for c in Child for b in Block)

    @m.step
    def the_policy_decides_a_block() -> Expr:
        """Blocks are tried one at a time. A block is feasible once all children are evaluated and the root's policy is
        met, and infeasible once it cannot be met.

        Design rules: K11, K17.
        """

        def is_justified(b: Block) -> Expr:
            result = after(t.outcome[b])
            is_next = all_(t.outcome[d] != Outcome.TRYING for d in Block) & ~any_(after(t.judged[c]) for c in Child)
            is_feasible = all_(t.judged[c] for c in Child) & root_has_hope(t, b)
            is_decided = ite(result == Outcome.FEASIBLE, is_feasible, ~root_has_hope(t, b))
            # PlacementGenerate need not offer every block.
            is_left_out = (t.outcome[b] == Outcome.UNTRIED) & (result != Outcome.FEASIBLE)
            return ite(result == Outcome.TRYING, is_next, ite(t.outcome[b] == Outcome.TRYING, is_decided, is_left_out))

        return all_(implies(goes_on() & (after(t.outcome[b]) != t.outcome[b]), is_justified(b)) for b in Block)


def declare_decision(m: Machine, t: Tree, changes: int) -> None:
    """Declare all-or-nothing placement on both levels."""

    def decided() -> Expr:
        return any_(gets_pods(t, c) for c in Child)

    @m.step
    def the_decision_has_enough_children() -> Expr:
        """When pods proceed to binding, minGroupCount children have minCount pods each.

        Design rule: K19.
        """
        return implies(decided(), after(root_is_met(t, lambda c: pods_of(t, c))))

    @m.step
    def a_failed_child_gets_nothing() -> Expr:
        """Pods of a child proceed to binding only if the child has minCount pods.

        Design rule: K17.
        """
        return all_(implies(gets_pods(t, c), after(pods_of(t, c)) >= t.min_count) for c in Child)

    if t.levels.sizes:

        @m.step
        def a_failed_group_gets_nothing() -> Expr:
            """Pods below a composite proceed to binding only if enough of its children have their gang.

            Design rule: K17.
            """
            return all_(
                implies(
                    any_((t.above[c, g] == 1) & gets_pods(t, c) for c in Child),
                    after(group_is_met(t, g, lambda c: pods_of(t, c))),
                )
                for g in Middle
            )

    @m.step
    def the_best_block_wins() -> Expr:
        """A cycle decides after all candidate blocks are evaluated, and none places more pods than the decision.

        Design rules: K11, K18.
        """
        new = sum_(after(pods_of(t, c)) - pods_of(t, c) for c in Child)

        def is_overlooked(b: Block) -> Expr:
            room = sum_(ite(lies_in(t, r, b), free_slots(t, r), 0) for r in Rack)
            may_be_better = min_(room, sum_(t.queued[c] for c in Child)) > new
            return decided() & (t.outcome[b] == Outcome.UNTRIED) & has_all_pods(t, b) & may_be_better

        is_set_aside = is_popped(t) & ~t.changed & (after(t.queue) == Queue.UNSCHEDULABLE)
        is_over = ~m.enabled(_action(m, "try_block")) & all_(t.outcome[b] != Outcome.TRYING for b in Block)
        is_best = all_((found_in(t, b) <= new) & ~is_overlooked(b) for b in Block)
        return implies(decided() | is_set_aside, is_over & is_best)

    @m.step
    def success_binds_one_block() -> Expr:
        """Pods get a rack only when a cycle succeeds. They are exactly those of a feasible block, and are bound there.

        Design rule: K19.
        """

        def is_committed(b: Block) -> Expr:
            return (t.outcome[b] == Outcome.FEASIBLE) & all_(
                after(pods_in(t, c, r)) == pods_in(t, c, r) + ite(lies_in(t, r, b), t.proposed[c, r], 0)
                for c in Child
                for r in Rack
            )

        succeeds = is_popped(t) & ~among(after(t.queue), Queue.POPPED, Queue.UNSCHEDULABLE)
        binds = any_(after(bound_pods(t, c)) > bound_pods(t, c) for c in Child)
        stays = all_(after(pods_in(t, c, r)) == pods_in(t, c, r) for c in Child for r in Rack)
        return implies(decided() | binds, ite(decided(), succeeds & any_(is_committed(b) for b in Block), stays))

    @m.always
    def no_partial_hierarchy_runs() -> Expr:
        """The workload can finish only if minGroupCount children have minCount bound pods each.

        Design rule: K19.
        """
        return ~m.enabled(_action(m, "finish")) | is_running(t)

    @m.step
    def quorum_comes_first() -> Expr:
        """The root becomes active only with a pending pod, and when minGroupCount children have minCount observed pods.
        It then waits for no further pod.

        Design rule: K14.
        """
        is_ready = is_quorate(t) & has_pending_pod(t)
        # A backoff ends in activeQ. A root that has pods on racks has had its quorum.
        backs_off = (after(t.queue) == Queue.BACKOFF) & all_(pods_of(t, c) == 0 for c in Child)
        enters = (t.queue == Queue.OUTSIDE) & ((after(t.queue) == Queue.ACTIVE) | backs_off)
        is_at_rest = ~m.any_enabled(but=[_action(m, "create_pod"), _action(m, "finish")], toward=[t.queue])
        is_kept_out = (t.queue == Queue.OUTSIDE) & ~t.done & is_ready & is_at_rest
        returns = ((t.queue == Queue.OUTSIDE) | decided()) & among(after(t.queue), Queue.ACTIVE, Queue.BACKOFF)
        returns_for_nothing = returns & ~after(has_pending_pod(t))
        return implies(enters, after(is_ready)) & ~is_kept_out & ~returns_for_nothing

    with reachable_if(m, changes > 0):

        @m.always
        def a_changed_hierarchy_is_not_judged() -> Expr:
            """No block is tried if the hierarchy differs from the snapshot.

            Design rule: K15.
            """
            return implies(is_popped(t) & t.changed, all_(t.outcome[b] == Outcome.UNTRIED for b in Block))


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
        return is_quorate(t), t.done

    if busy:

        @m.sometimes
        def a_block_is_given_up() -> Expr:
            """In some run, a block fails after a child was placed in it.

            Design rule: K17.
            """
            return any_((t.outcome[b] == Outcome.TRYING) & ~root_has_hope(t, b) & (found_in(t, b) > 0) for b in Block)

    if t.levels.spares:

        @m.sometimes
        def a_group_is_rolled_back() -> Expr:
            """In some run, a composite below the root fails after one of its children was placed, and the root can
            still succeed.

            Design rule: K17.
            """
            return any_(
                (t.outcome[b] == Outcome.TRYING)
                & root_has_hope(t, b)
                & ~group_has_hope(t, g, b)
                & any_((t.above[c, g] == 1) & (found_for(t, c, b) > 0) for c in Child)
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
                & root_has_hope(t, b)
                & ~group_has_hope(t, g, b)
                & (t.inside[h, g] == 1)
                & group_is_met(t, h, lambda c: ite(found_for(t, c, b) > 0, pods_of(t, c) + found_for(t, c, b), 0))
                for h in Middle
                for g in Middle
                for b in Block
            )

    @m.sometimes
    def the_root_runs() -> Expr:
        """In some run, enough children of the root are running.

        Design rule: K19.
        """
        return is_running(t)

"""CompositePodGroup scheduling: a root is placed top-down in a block of racks, and each PodGroup in one rack.

The root's candidate placements are blocks, and a group's are the racks of the current block. Children are evaluated in
a fixed order, without backtracking. Each candidate's result is kept on its own racks until the best is chosen.
"""

from functools import partial

from model.language import Machine, all_, any_, by_size, implies, ite, require, sum_, when
from specs._support.bundling import bundled
from specs._support.parameters import check_each, check_product, check_size
from specs.composite.parameters import levels
from specs.composite.picture import picture
from specs.composite.properties import declare_cycle, declare_decision, declare_placements, declare_progress
from specs.composite.state import Block, Child, Middle, Outcome, Rack, Tree
from specs.kubernetes.design import Queue


@bundled
def composite(
    children: int = 2,
    pods: int | tuple[int, ...] = 2,
    min_count: int = 2,
    min_groups: int = 2,
    middles: int | tuple[int, ...] = 0,
    middle_min: int | tuple[int, ...] = 1,
    blocks: int = 2,
    slots: tuple[int, ...] = (1, 2, 2, 2),
    busy: int = 1,
    failures: int = 1,
    changes: int = 1,
) -> Machine:
    """Kubernetes' CompositePodGroup cycle: quorum, nested placements, rollback and scoring.

    ``children`` PodGroups have ``pods`` pods (one number, or one per child) and a minCount of ``min_count``;
    ``min_groups`` of them are needed. ``middles``: CompositePodGroups between the root and the children, which are
    assigned to them in order. Then ``min_groups`` of those are needed, each with ``middle_min`` children. Two numbers
    for both give two levels of composites, from the top. ``slots``: the pods that each rack holds; racks are assigned
    to ``blocks`` in order. ``busy``: how many of the last racks start full. ``failures``: bindings that may fail.
    ``changes``: how often the hierarchy may change while it is queued. Raises ValueError for invalid sizes.
    """
    each = (pods,) * children if isinstance(pods, int) else tuple(pods)
    for name, value, least in (("children", children, 1), ("blocks", blocks, 1), ("min_count", min_count, 1)):
        check_size(name, value, least=least, most=8)
    composites = levels(children, min_groups, middles, middle_min)
    check_size("failures", failures, least=0, most=8)
    check_size("changes", changes, least=0, most=8)
    check_size("the number of racks in slots", len(slots), most=32)
    check_product({"children": children, "racks": len(slots)}, 96)
    check_each("slots", slots, len(slots), "rack", least=0, most=16)
    check_size("busy", busy, least=0, most=len(slots))
    check_each("pods", each, children, "child", least=min_count, most=16)
    if len(slots) % blocks:
        raise ValueError(f"slots must give the same number of racks to each of {blocks} blocks, found {len(slots)}")
    m = Machine("composite", doc="Kubernetes CompositePodGroup scheduling, alpha in 1.37")
    t = Tree(m, each, min_count, composites, blocks, slots, busy, failures, changes)
    m.attach(t)
    m.picture(partial(picture, min_count))
    _queue(m, t, changes)
    _place(m, t)
    _decide(m, t)
    _bind(m, t, failures, busy)
    declare_placements(m, t)
    declare_cycle(m, t)
    declare_decision(m, t, changes)
    declare_progress(m, t, failures, busy)
    _scopes(m)
    m.main("the_decision_has_enough_children", "no_partial_hierarchy_runs", "rack_capacity")
    m.main("deadlock_free", "a_complete_hierarchy_finishes", prove=False)
    by_size(lambda: _expect_no_start(m, each, slots, blocks))
    return m


def _expect_no_start(m: Machine, pods: tuple[int, ...], slots: tuple[int, ...], blocks: int) -> None:
    """Greedy placement is sure to succeed only if some block has room for all children, whichever go first."""
    per_block = len(slots) // blocks
    places = [rack // max(pods) for rack in slots]
    if all(sum(places[first : first + per_block]) < len(pods) for first in range(0, len(slots), per_block)):
        m.known_violation("deadlock_free", "the_root_can_finish", "a_complete_hierarchy_finishes")


def _scopes(m: Machine) -> None:
    m.scope(
        "scores",
        "Several blocks and racks fit, with different numbers of pods.",
        pods=(3, 2),
        min_groups=1,
        slots=(2, 3, 4, 1),
        busy=0,
        changes=0,
    )
    m.scope(
        "spare_child",
        "The root needs two of three children, and no rack holds a spare pod.",
        children=3,
        pods=(3, 3, 2),
        blocks=1,
        slots=(2, 2),
        failures=0,
        changes=0,
    )
    m.scope(
        "failed_binding",
        "A binding fails while a spare pod keeps the root unschedulable.",
        pods=(3, 2),
        blocks=1,
        slots=(2, 2),
        busy=0,
        changes=0,
    )
    m.scope(
        "nested",
        "Composites on two levels fail and are rolled back.",
        children=4,
        pods=1,
        min_count=1,
        min_groups=1,
        middles=(2, 4),
        middle_min=(2, 1),
        slots=(3, 4),
        busy=0,
        failures=0,
        changes=0,
    )
    m.scope(
        "spare_leaves",
        "The root needs both composites, and each needs one child.",
        children=4,
        pods=1,
        min_count=1,
        middles=2,
        slots=(2, 3),
        busy=2,
        failures=0,
        changes=0,
    )
    m.scope(
        "shared_rack",
        "No gang fits the first block, and both must share a rack of the second.",
        pods=3,
        min_count=3,
        slots=(2, 2, 2, 6),
        changes=0,
    )


def _queue(m: Machine, t: Tree, changes: int) -> None:
    @m.action
    def create_pod(c: Child) -> None:
        """The scheduler observes another pod of a leaf group, and retries an unschedulable root.

        Design rule: K14.
        """
        require(t.seen[c] < t.pods[c], ~t.done)
        t.seen[c] += 1
        t.wake()

    @m.action
    def reach_quorum() -> None:
        """The root enters activeQ, because minGroupCount children have minCount observed pods each.

        Design rule: K14.
        """
        require(t.queue == Queue.OUTSIDE, ~t.done, t.has_quorum(), any_(t.seen[c] > t.placed(c) for c in Child))
        t.queue.next = Queue.ACTIVE

    @m.action
    def backoff_expires() -> None:
        """The root's backoff expires.

        Design rule: K8.
        """
        require(t.queue == Queue.BACKOFF)
        t.queue.next = Queue.ACTIVE

    @m.action
    def pop_root() -> None:
        """The root's cycle begins with all pending pods and one snapshot for the whole hierarchy. Later pods wait for
        the next cycle.

        Design rules: K3, K15.
        """
        require(t.queue == Queue.ACTIVE)
        t.queue.next = Queue.POPPED
        for c in Child:
            t.queued[c] = t.seen[c] - t.placed(c)
        for r in Rack:
            t.snapshot[r] = t.used(r)

    @m.action(must_fire=changes > 0)
    def change_hierarchy() -> None:
        """A group is added or removed after the root was queued and before the snapshot.

        Design rule: K15.
        """
        require(t.queue == Queue.ACTIVE, t.changes < changes)
        t.changes.next = t.changes + 1
        t.changed.next = True

    @m.action(must_fire=changes > 0)
    def stop_changed() -> None:
        """The hierarchy in the snapshot differs from the queued one, so the cycle stops and the root is requeued.

        Design rule: K15.
        """
        require(t.cycles(), t.changed)
        t.queue.next = Queue.ACTIVE
        t.changed.next = False
        t.end_cycle()


def _place(m: Machine, t: Tree) -> None:
    @m.action
    def try_block(b: Block) -> None:
        """The scheduler tries a block as the root's placement. If pods are already placed, only their block is tried.

        Design rules: K11, K16.
        """
        require(t.cycles(), ~t.changed, ~t.is_trying(), t.outcome[b] == Outcome.UNTRIED)
        require(t.holds_placed(b))
        t.outcome[b] = Outcome.TRYING
        for c in Child:
            t.judged[c] = False

    @m.action
    def place_child(c: Child, r: Rack) -> None:
        """The next child is placed in the best rack of the block. All of its pods that fit are assumed in the snapshot,
        even beyond minCount.

        Design rules: K16, K17, K18, K20.
        """
        require(t.is_next(c), t.is_tried(r), t.fits(c, r), *t.settled())
        require(all_(~t.is_tried(q) | ~t.fits(c, q) | (t.fill(c, q) <= t.fill(c, r)) for q in Rack))
        t.proposed[c, r] = t.fill(c, r)
        t.judged[c] = True

    @m.action
    def fail_child(c: Child) -> None:
        """The next child fits no rack of the block, and none of its pods stays assumed.

        Design rule: K17.
        """
        require(t.is_next(c), all_(~t.is_tried(r) | ~t.fits(c, r) for r in Rack), *t.settled())
        t.judged[c] = True

    if t.levels.sizes:

        @m.action(must_fire=t.levels.spares)  # otherwise the root fails whenever one of them does
        def revert_group(g: Middle, b: Block) -> None:
            """A composite below the root can no longer place enough children. Its placements in the block are rolled
            back and its other children are skipped.

            Design rule: K17.
            """
            require(t.outcome[b] == Outcome.TRYING, t.can_succeed(b), t.fails(g, b), ~t.is_rolled_back(g, b))
            for c in Child:
                with when(t.is_below(c, g)):
                    t.judged[c] = True
                for r in Rack:
                    with when(t.is_below(c, g) & (t.block[r] == t.number[b])):
                        t.proposed[c, r] = 0

    @m.action
    def revert_block(b: Block) -> None:
        """The root can no longer place enough children, so all placements in the block are rolled back.

        Design rule: K17.
        """
        require(t.outcome[b] == Outcome.TRYING, ~t.can_succeed(b))
        t.outcome[b] = Outcome.INFEASIBLE
        for r in Rack:
            for c in Child:
                t.proposed[c, r] = ite(t.block[r] == t.number[b], 0, t.proposed[c, r])

    @m.action
    def accept_block(b: Block) -> None:
        """All children are evaluated and enough are placed, so the block is feasible and is scored.

        Design rules: K11, K18.
        """
        require(t.outcome[b] == Outcome.TRYING, all_(t.judged[c] for c in Child), t.can_succeed(b))
        if t.rolls_back:
            require(all_(implies(t.fails(g, b), t.is_rolled_back(g, b)) for g in Middle))
        t.outcome[b] = Outcome.FEASIBLE


def _decide(m: Machine, t: Tree) -> None:
    @m.action
    def decide_success(b: Block) -> None:
        """The block with the highest score wins, and its placements proceed to binding.

        Design rules: K18, K19.
        """
        require(t.cycles(), t.all_tried(), t.outcome[b] == Outcome.FEASIBLE, t.score(b) > 0)
        require(all_((t.outcome[d] != Outcome.FEASIBLE) | (t.score(d) <= t.score(b)) for d in Block))
        won = sum_(t.score_of(c, b) for c in Child)
        left = sum_(t.seen[c] - t.placed(c) for c in Child)
        t.queue.next = ite(left > won, Queue.BACKOFF, Queue.OUTSIDE)
        for r in Rack:
            for c in Child:
                t.assumed[c, r] += ite(t.block[r] == t.number[b], t.proposed[c, r], 0)
        t.end_cycle()

    @m.action
    def decide_unschedulable() -> None:
        """The root is unschedulable, because no block is feasible or no new pod is placed.

        Design rule: K19.
        """
        require(t.cycles(), t.all_tried())
        require(all_((t.outcome[b] != Outcome.FEASIBLE) | (t.score(b) == 0) for b in Block))
        t.queue.next = ite(t.event_seen, Queue.BACKOFF, Queue.UNSCHEDULABLE)
        t.end_cycle()


def _bind(m: Machine, t: Tree, failures: int, busy: int) -> None:
    @m.action
    def bind(c: Child, r: Rack) -> None:
        """One assumed pod is bound, independently of the others.

        Design rule: K19.
        """
        require(t.assumed[c, r] > 0)
        t.assumed[c, r] -= 1
        t.bound[c, r] += 1

    if failures:

        @m.action
        def bind_fails(c: Child, r: Rack) -> None:
            """One binding fails outside the root's cycle. The pod is forgotten and the root is requeued.

            Design rule: K5.
            """
            require(t.assumed[c, r] > 0, t.failures < failures, ~t.cycles())
            t.failures.next = t.failures + 1
            t.assumed[c, r] -= 1
            with when((t.queue == Queue.OUTSIDE) | (t.queue == Queue.UNSCHEDULABLE)):
                t.queue.next = Queue.BACKOFF

    if busy:

        @m.action
        def others_leave(r: Rack) -> None:
            """Other workloads leave the rack, and the root is retried.

            Design rule: K16.
            """
            require(t.busy[r] > 0)
            t.busy[r] = 0
            t.wake()

    @m.action
    def finish() -> None:
        """The workload finishes, after minGroupCount children have run with minCount pods each.

        Design rule: K14.
        """
        require(~t.done, ~t.cycles(), t.runs(), all_(t.assumed[c, r] == 0 for c in Child for r in Rack))
        t.done.next = True
        t.queue.next = Queue.OUTSIDE
        for c in Child:
            t.seen[c] = 0
            for r in Rack:
                t.bound[c, r] = 0

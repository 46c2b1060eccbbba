"""A reading of YuniKorn's design "Quota enforcement through preemption". It makes no claim about the code.

One parent queue with leaves, one resource, long-lived pods. An administrator edits a maximum a few times.
A run picks its victims in one step, and is in progress until they have gone. Each delay is above 0.
"""

import enum

from model.language import (
    Machine,
    Sort,
    after,
    all_,
    any_,
    by_size,
    choose,
    implies,
    in_order,
    ite,
    local,
    max_,
    require,
    sum_,
    when,
)


class Leaf(Sort):
    """A leaf queue under the one parent."""


class Pod(Sort):
    """A long-lived pod. Their order is the order in which they become victims."""


class State(enum.Enum):
    RUNNING = 0
    VICTIM = 1
    GONE = 2


def quota_change(
    size: tuple[int, ...] = (1, 1, 1, 1),
    home: tuple[int, ...] = (0, 0, 1, 1),
    guaranteed: tuple[int, ...] = (1, 0),
    parent_guaranteed: int = 1,
    top: int = 4,
    edits: int = 2,
) -> Machine:
    """A maximum is lowered, a timer runs, and pods are preempted."""
    if sum(guaranteed) > parent_guaranteed or parent_guaranteed >= top or sum(size) > top or min(size) < 1:
        raise ValueError("the configuration must be valid, and the pods must fit it")
    m = Machine("quota_change")
    m.sort(Leaf, len(guaranteed))
    m.sort(Pod, len(size), ordered=True)
    need = m.constant("size", Pod, size)
    leaf_of = m.mapping("home", Pod, Leaf, home)
    floor = m.constant("guaranteed", Leaf, guaranteed)
    amounts = by_size(lambda: range(top + 1))

    state = m.variable("state", Pod, State, init=State.RUNNING)
    leaf_max = m.variable("leaf_max", Leaf, amounts, init=top)
    parent_max = m.scalar("parent_max", amounts, init=top)
    leaf_timer = m.variable("leaf_timer", Leaf, bool, init=False)
    parent_timer = m.scalar("parent_timer", bool, init=False)
    edits_left = m.scalar("edits_left", by_size(lambda: range(edits + 1)), init=edits)

    def usage(q):
        return sum_(ite((leaf_of[p] == q) & (state[p] != State.GONE), need[p], 0) for p in Pod)

    def staying(q):
        return sum_(ite((leaf_of[p] == q) & (state[p] == State.RUNNING), need[p], 0) for p in Pod)

    def in_progress(q):
        return any_((leaf_of[p] == q) & (state[p] == State.VICTIM) for p in Pod)

    def releasable(q):
        return ite(in_progress(q), 0, max_(usage(q) - floor[q], 0))

    @m.action
    def set_leaf_max(q: Leaf):
        """A decrease starts the timer again. An increase triggers nothing."""
        value = choose(range(top + 1), "max")
        require(edits_left > 0, value != leaf_max[q], value > floor[q], value <= parent_max)
        leaf_timer[q] = value < leaf_max[q]
        leaf_max[q] = value
        edits_left.next -= 1

    @m.action
    def set_parent_max():
        value = choose(range(top + 1), "max")
        require(edits_left > 0, value != parent_max, value > parent_guaranteed)
        parent_timer.next = value < parent_max
        parent_max.next = value
        edits_left.next -= 1

    @m.action
    def leaf_timer_fires(q: Leaf):
        """Take victims in order until the target is reached. Skip the run if one is in progress."""
        require(leaf_timer[q])
        leaf_timer[q] = False
        target = local(ite(in_progress(q), 0, usage(q) - leaf_max[q]))
        for p in in_order(Pod, where=lambda p: (leaf_of[p] == q) & (state[p] == State.RUNNING)):
            with when((target > 0) & (staying(q) - need[p] >= floor[q])):
                state[p] = State.VICTIM
                target.next -= need[p]

    @m.action
    def parent_timer_fires():
        """Share the excess among the leaves in proportion to what they use above their guarantees."""
        require(parent_timer)
        parent_timer.next = False
        excess = local(sum_(usage(q) for q in Leaf) - parent_max)
        total = local(sum_(releasable(q) for q in Leaf))
        part = local(0, over=Leaf)
        taken = local(0, over=Leaf)
        for q in Leaf:
            part[q] = releasable(q)
        for p in in_order(Pod, where=lambda p: state[p] == State.RUNNING):
            q = leaf_of[p]
            with when((taken[q] * total < excess * part[q]) & (staying(q) - need[p] >= floor[q])):
                state[p] = State.VICTIM
                taken[q] += need[p]

    @m.action
    def victim_exits(p: Pod):
        require(state[p] == State.VICTIM)
        state[p] = State.GONE

    def is_quiet():
        return ~parent_timer & all_(~leaf_timer[q] & ~in_progress(q) for q in Leaf)

    def could_go(p):
        return (state[p] == State.RUNNING) & (staying(leaf_of[p]) - need[p] >= floor[leaf_of[p]])

    @m.terminal
    def settled():
        return is_quiet()

    @m.step
    def guarantees_are_kept():
        """Preemption takes neither a leaf nor the parent below its guarantee."""
        total = sum_(staying(q) for q in Leaf)
        leaves = all_(implies(after(staying(q)) < staying(q), after(staying(q)) >= floor[q]) for q in Leaf)
        return leaves & implies(after(total) < total, after(total) >= parent_guaranteed)

    @m.always
    def quota_takes_effect():
        """When no timer runs and no victim is left, each queue is within its maximum, unless guarantees forbid it."""
        too_much = sum_(usage(q) for q in Leaf) > parent_max
        return implies(
            is_quiet(), all_(implies(could_go(p), ~too_much & (usage(leaf_of[p]) <= leaf_max[leaf_of[p]])) for p in Pod)
        )

    @m.step
    def no_needless_victim():
        """A run stops when it has freed enough: its last victim could not stay within both maxima."""
        total = sum_(staying(q) for q in Leaf)

        def is_taken(p):
            return (state[p] == State.RUNNING) & (after(state[p]) == State.VICTIM)

        return all_(
            implies(
                is_taken(p) & ~any_((k > p) & is_taken(k) for k in Pod),
                (after(total) + need[p] > parent_max) | (after(staying(leaf_of[p])) + need[p] > leaf_max[leaf_of[p]]),
            )
            for p in Pod
        )

    @m.picture
    def draw(s, cluster):
        cluster.queue("parent", s.parent_max, status=f"guaranteed {parent_guaranteed}")
        for q in s.Leaf:
            cluster.queue(q, s.leaf_max[q], parent="parent", status=f"guaranteed {s.guaranteed[q]}")
        for p in s.Pod:
            cluster.gang(p, None, queue=next(q for q in s.Leaf if s.home[p, q]), status=s.state[p])
            cluster.pods(p, size=s.size[p], running=s.state[p] == "RUNNING", victim=s.state[p] == "VICTIM")

    m.main(guarantees_are_kept, quota_takes_effect, no_needless_victim)
    return m

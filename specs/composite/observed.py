"""The words of the composite spec's properties.

They read the variables and call no helper of the guards, so that a slip in a helper cannot change a property too.
"""

from collections.abc import Callable

from model.language import Expr, after, all_, any_, count_, ite, min_, sum_
from specs.composite.state import Block, Child, Middle, Outcome, Rack, Tree
from specs.kubernetes.design import Queue

# ---- pods and racks


def pods_in(t: Tree, c: Child, r: Rack) -> Expr:
    """The assumed and bound pods of a child in a rack."""
    return t.assumed[c, r] + t.bound[c, r]


def pods_of(t: Tree, c: Child) -> Expr:
    """The pods of a child that have a rack."""
    return sum_(pods_in(t, c, r) for r in Rack)


def bound_pods(t: Tree, c: Child) -> Expr:
    """The pods of a child that run."""
    return sum_(t.bound[c, r] for r in Rack)


def has_pending_pod(t: Tree) -> Expr:
    """Whether an observed pod has no rack."""
    return any_(t.seen[c] > pods_of(t, c) for c in Child)


def gets_pods(t: Tree, c: Child) -> Expr:
    """Whether more pods of the child have a rack after this step."""
    return after(pods_of(t, c)) > pods_of(t, c)


def load(t: Tree, r: Rack) -> Expr:
    """The pods in a rack, including those of other workloads."""
    return t.busy[r] + sum_(pods_in(t, c, r) for c in Child)


def lies_in(t: Tree, r: Rack, b: Block) -> Expr:
    """Whether the rack belongs to the block."""
    return t.block[r] == t.number[b]


def has_all_pods(t: Tree, b: Block) -> Expr:
    """Whether no pod of the hierarchy is outside the block."""
    return all_(lies_in(t, r, b) | (pods_in(t, c, r) == 0) for c in Child for r in Rack)


# ---- the policies. ``pods`` says how many pods of a child count.


def root_is_met(t: Tree, pods: Callable[[Child], Expr]) -> Expr:
    """Whether the root has minGroupCount children that meet their own policy."""
    if not t.levels.sizes:
        return count_(pods(c) >= t.min_count for c in Child) >= t.levels.min_groups
    return count_((t.level[g] == 0) & _is_met_at(t, g, pods, 0) for g in Middle) >= t.levels.min_groups


def group_is_met(t: Tree, g: Middle, pods: Callable[[Child], Expr]) -> Expr:
    """The same for a composite below the root."""
    return any_([(t.level[g] == level) & _is_met_at(t, g, pods, level) for level in range(len(t.levels.sizes))])


def _is_met_at(t: Tree, g: Middle, pods: Callable[[Child], Expr], level: int) -> Expr:
    if level + 1 < len(t.levels.sizes):
        met = count_((t.inside[h, g] == 1) & _is_met_at(t, h, pods, level + 1) for h in Middle)
    else:
        met = count_((t.above[c, g] == 1) & (pods(c) >= t.min_count) for c in Child)
    return met >= t.levels.least[level]


def is_quorate(t: Tree) -> Expr:
    """Whether the observed pods would meet the root's policy."""
    return root_is_met(t, lambda c: t.seen[c])


def is_running(t: Tree) -> Expr:
    """Whether the bound pods meet the root's policy."""
    return root_is_met(t, lambda c: bound_pods(t, c))


# ---- the cycle


def is_popped(t: Tree) -> Expr:
    """Whether the root's cycle runs."""
    return t.queue == Queue.POPPED


def is_candidate(t: Tree, r: Rack) -> Expr:
    """Whether the rack is in the block that is being tried."""
    return any_((t.outcome[b] == Outcome.TRYING) & lies_in(t, r, b) for b in Block)


def free_slots(t: Tree, r: Rack) -> Expr:
    """What the snapshot and the proposals leave of a rack."""
    return t.slots[r] - t.snapshot[r] - sum_(t.proposed[c, r] for c in Child)


def most_pods(t: Tree, c: Child, r: Rack) -> Expr:
    """The child's pods in this cycle for which a rack has room."""
    return min_(t.queued[c], free_slots(t, r))


def found_for(t: Tree, c: Child, b: Block) -> Expr:
    """The pods of a child that are proposed in a block."""
    return sum_(ite(lies_in(t, r, b), t.proposed[c, r], 0) for r in Rack)


def found_in(t: Tree, b: Block) -> Expr:
    """The pods of all children that are proposed in a block."""
    return sum_(found_for(t, c, b) for c in Child)


def _at_best(t: Tree, c: Child, b: Block) -> Expr:
    """A child that is still to be evaluated may get its gang."""
    return ite(t.judged[c], pods_of(t, c) + found_for(t, c, b), t.min_count)


def root_has_hope(t: Tree, b: Block) -> Expr:
    """Whether the root's policy can still be met in the block that is being tried."""
    return root_is_met(t, lambda c: _at_best(t, c, b))


def group_has_hope(t: Tree, g: Middle, b: Block) -> Expr:
    """The same for a composite below the root."""
    return group_is_met(t, g, lambda c: _at_best(t, c, b))


def is_given_up(t: Tree, c: Child, b: Block) -> Expr:
    """Whether the root, or another composite above the child, has no hope in the block."""
    if not t.levels.sizes:
        return ~root_has_hope(t, b)
    return ~root_has_hope(t, b) | any_((t.above[c, g] == 1) & ~group_has_hope(t, g, b) for g in Middle)

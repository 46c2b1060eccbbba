"""A repair of quota_change.py."""

from quota_change import quota_change

import gangproof
from model.language import in_order, require, sum_, when


def repaired(parent_guaranteed: int = 1, **sizes):
    """A timer runs whenever the usage is too high, no run is skipped, and each run stops at the maximum and respects both guarantees."""
    new = gangproof.vary(quota_change, parent_guaranteed=parent_guaranteed, **sizes)
    s = new.state

    def staying():
        return sum_(s.staying(q) for q in s.Leaf)

    new.replace_write("set_leaf_max", "leaf_timer", lambda q, max: s.usage(q) > max)
    new.replace_write("set_parent_max", "parent_timer", lambda max: sum_(s.usage(q) for q in s.Leaf) > max)
    new.replace_helper("could_go", lambda old, p: old(p) & (staying() - s.size[p] >= parent_guaranteed))

    @new.action
    def leaf_timer_fires(q: s.Leaf):
        require(s.leaf_timer[q], ~s.in_progress(q))
        s.leaf_timer[q] = False
        for p in in_order(s.Pod, where=lambda p: s.home[p] == q):
            with when((s.staying(q) > s.leaf_max[q]) & s.could_go(p)):
                s.state[p] = s.State.VICTIM

    @new.action
    def parent_timer_fires():
        require(s.parent_timer)
        s.parent_timer.next = False
        for p in in_order(s.Pod):
            with when((staying() > s.parent_max) & s.could_go(p)):
                s.state[p] = s.State.VICTIM

    return new

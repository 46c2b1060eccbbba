"""The repair of Volcano's pull request 4936: a victim's leaf must keep what it deserves after the eviction."""

from ancestor_reclaim import ancestor_reclaim

import gangproof
from model.language import Machine


def spared(**sizes) -> Machine:
    new = gangproof.vary(ancestor_reclaim, **sizes)
    s = new.state

    @new.replace_helper("may_take")
    def may_take(old, j, v, stays):
        return old(j, v, stays) & (s.in_leaf(s.queue[v], stays) - s.request[v] >= s.deserved[s.queue[v]])

    return new

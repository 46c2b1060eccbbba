"""A repair: a job may reclaim only if its leaf stays within what it deserves."""

from ancestor_reclaim import ancestor_reclaim

import gangproof
from model.language import Machine


def repaired(**sizes) -> Machine:
    new = gangproof.vary(ancestor_reclaim, **sizes)
    s = new.state
    new.replace_guard(
        "reclaim", "below_deserved", lambda j: s.in_leaf(s.queue[j], s.now) + s.request[j] <= s.deserved[s.queue[j]]
    )
    return new

"""A repair of overcommit.py."""

from overcommit import proposal

import gangproof
from model.language import all_, count_


def repaired(**sizes):
    """A queue without admitted work may admit one job of any size, which can then borrow."""
    new = gangproof.vary(proposal, **sizes)
    s = new.state
    new.replace_guard("enqueue", "budget", lambda old, q: old | (s.allocated(q) + s.inqueue(q) == 0))

    @new.always
    def backlog_is_bounded():
        """A queue has one admitted job that waits, or several whose minimums are within its budget."""

        def waiting(q):
            return count_(s.phase[q, k, i] == s.Phase.INQUEUE for k in s.Namespace for i in s.Job)

        return all_((waiting(q) <= 1) | (100 * s.inqueue(q) <= s.budget(q)) for q in s.Queue)

    return new

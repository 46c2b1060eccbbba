"""The repair of kueue#5339: an admission is charged at once, as if the workload had run for one interval."""

from usage import SCALE, usage

import gangproof
from model.language import Machine, all_, implies, min_, when


def usage_repaired(**sizes) -> Machine:
    new = gangproof.vary(usage, **sizes)
    s = new.state

    @new.extend("admit")
    def entry_penalty(w) -> None:
        for t in s.Tenant:
            for r in s.Resource:
                with when(s.owner[w] == t):
                    s.consumed[t, r] = min_(s.consumed[t, r] + s.alpha * s.request[w, r], SCALE * s.quota[r])

    @new.auxiliary
    def only_the_served_are_charged():
        return all_(implies(~s.served[t], s.consumed[t, r] == 0) for t in s.Tenant for r in s.Resource)

    @new.auxiliary
    def whoever_runs_is_charged():
        return all_(
            implies(s.used(t, r) > 0, s.served[t] & (s.consumed[t, r] > 0)) for t in s.Tenant for r in s.Resource
        )

    return new

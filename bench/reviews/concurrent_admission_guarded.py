"""KEP-8691 with the policy enforced by the scheduler alone, and all variants active while none is admitted."""

from concurrent_admission import concurrent_admission

import gangproof
from model.language import Machine, any_


def guarded(**sizes) -> Machine:
    new = gangproof.vary(concurrent_admission, **sizes)
    s = new.state
    new.add_guard("schedule", lambda j, f: ~s.unwanted(j, f))
    new.replace_write("stop", "active", lambda old, j: old | ~any_(s.admitted(j, h) for h in s.Flavor))
    return new

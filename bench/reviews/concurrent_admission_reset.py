"""KEP-8691 with the policy enforced by the scheduler, and the reset after a preemption as the proposal words it."""

from concurrent_admission import concurrent_admission

import gangproof
from model.language import Machine


def reset(**sizes) -> Machine:
    new = gangproof.vary(concurrent_admission, **sizes)
    s = new.state
    new.add_guard("schedule", lambda j, f: ~s.unwanted(j, f))
    return new

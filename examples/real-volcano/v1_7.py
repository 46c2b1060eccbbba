"""Volcano v1.7.0 as a variation of the spec `volcano`. It lies between the editions `shipped` and `current`."""

import gangproof
from model.language import Machine, Variation
from specs.volcano.current import capped_at_deserved


def spec(
    queues: int = 2,
    namespaces: int = 2,
    jobs: int = 1,
    size: int | tuple[int, ...] = 3,
    minimum: int = 2,
    capacity: int = 4,
    queue_weight: int | tuple[int, ...] = 1,
    namespace_weight: int | tuple[int, ...] = 1,
    quota_changes: int = 0,
    preempt: bool = False,
) -> Machine:
    """It orders namespaces as in 2019, but checks each task against the deserved share, and preempts for fewer jobs."""
    shipped = gangproof.machine("volcano", edition="shipped", **locals())
    new = Variation(capped_at_deserved(shipped))
    if preempt:
        # Only a job below its minMember preempts, so preemption no longer evens out the shares.
        new.replace_helper("may_try", lambda q, n, j, old: old(q, n, j) and not new.state.is_ready(q, n, j))
        new.remove("sessions_even_out_shares")
    return new

"""YuniKorn's gang scheduling in two editions: the design document and the current code.

The design edition combines design.py with variations.py. The current edition has its own folder, and editions.md
compares the two.
"""

from __future__ import annotations

from functools import partial

from model.language import Machine
from specs._released.support import notes_origin
from specs._released.v0_3.yunikorn import variations
from specs._released.v0_3.yunikorn.design import design
from specs._released.v0_3.yunikorn.former import with_former_names
from specs._released.yunikorn.classes import Gate, Policy, Queues, Timers
from specs._released.yunikorn.seed.parameters import scope
from specs._released.yunikorn.seed.picture import picture


@notes_origin
def yunikorn_seed(
    apps: int = 2,
    size: int | tuple[int, ...] = 3,
    nodes: int = 2,
    capacity: int | tuple[int, ...] = 2,
    quota: int = 4,
    policy: Policy = Policy.FIFO,
    reject_fair: bool = True,
    gate: Gate = Gate.FITS,
    queues: Queues = Queues.ONE_LEAF,
    leaf_quota: int = 0,
    timers: Timers = Timers.SLOW,
    strict_order: bool = False,
    legacy: bool = False,
) -> Machine:
    """YuniKorn's gang scheduling design: placeholders, replacement, timeout, completion, quotas in a hierarchy.

    ``size``: members per gang (one number, or one per application). ``capacity``: units per node, likewise.
    ``leaf_quota``: the quota of each of two leaf queues, or 0 for the parent's. The defaults follow the design: FAIR
    queues reject gangs, and a gang starts to reserve only when all of it fits. With ``strict_order``, a gang that waits
    for quota blocks those behind it. Raises ValueError for invalid sizes.
    """
    checked = scope(apps, size, nodes, capacity, quota, leaf_quota, queues)
    document = design(apps, checked.sizes, nodes, checked.capacities, quota, policy)
    m = document if reject_fair else variations.fair_accepts_gangs(document)
    if checked.hierarchy:
        m = variations.two_leaves(m, leaf_quota)
    if strict_order:
        m = variations.strict_order(m)
    if gate is Gate.NONE:
        m = variations.without_gate(m)
    if gate is Gate.RESERVES:
        m = variations.gate_counts_promises(m)
    if timers is Timers.OFF:
        m = variations.without_timeout(m)
    if timers is Timers.FREE:
        m = variations.fast_timers(m)
    released = with_former_names(m, checked)
    released.base = document
    released.picture(partial(picture, checked))
    return released

"""YuniKorn's gang scheduling in two editions: the design document and the current code.

The design edition combines design.py with variations.py. The current edition has its own folder, and editions.md
compares the two.
"""

from functools import partial

from model.language import Machine, Variation
from specs._support.bundling import bundled
from specs._support.editions import EDITION, by_edition, of_edition
from specs.yunikorn import variations
from specs.yunikorn.current.machine import yunikorn_current
from specs.yunikorn.current.parameters import Recovery, Style
from specs.yunikorn.design import Policy, design
from specs.yunikorn.parameters import Edition, Gate, Queues, Timers, check_parameters
from specs.yunikorn.picture import picture


@bundled
def yunikorn(
    edition: Edition = Edition.DESIGN,
    apps: int = by_edition(design=2, current=1),
    size: int | tuple[int, ...] = by_edition(design=3, current=2),
    nodes: int = 2,
    capacity: int | tuple[int, ...] = 2,
    queues: Queues = Queues.ONE_LEAF,
    quota: int = 4,
    leaf_quota: int = by_edition(design=0, current=4),
    timers: Timers = Timers.SLOW,
    policy: Policy = by_edition(design=Policy.FIFO),
    reject_fair: bool = by_edition(design=True),
    gate: Gate = by_edition(design=Gate.FITS),
    groups: int = by_edition(current=1),
    reals: int = by_edition(current=1),
    placeholder: int = by_edition(current=1),
    real: int = by_edition(current=1),
    memory: int = by_edition(current=0),
    placeholder_memory: int = by_edition(current=0),
    real_memory: int = by_edition(current=0),
    max_apps: int = by_edition(current=0),
    user_limit: int = by_edition(current=0),
    style: Style = by_edition(current=Style.SOFT),
    split_timeout: bool = by_edition(current=False),
    reordered: bool = by_edition(current=False),
    async_asks: bool = by_edition(current=False),
    duplicates: int = by_edition(current=0),
    deletions: int = by_edition(current=0),
    bind_failures: int = by_edition(current=0),
    preemptions: int = by_edition(current=0),
    node_removals: int = by_edition(current=0),
    app_removals: int = by_edition(current=0),
    restarts: int = by_edition(current=0),
    config_updates: int = by_edition(current=0),
    autoscaler: bool = by_edition(current=False),
    recovery: Recovery = by_edition(current=Recovery.KEPT),
    repaired: bool = by_edition(current=False),
    strict_order: bool = by_edition(design=False),
) -> Machine:
    """YuniKorn's gang scheduling: the design document of 2020/21, or the current core and shim.

    The parameters are described in `yunikorn_design` and `specs.yunikorn.current.machine.yunikorn_current`. Raises
    ValueError for invalid sizes, and for a parameter that the edition does not have.
    """
    own = of_edition(yunikorn, locals())
    del own[EDITION]
    return yunikorn_design(**own) if edition is Edition.DESIGN else yunikorn_current(**own)


@bundled
def yunikorn_design(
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
) -> Machine:
    """YuniKorn's gang scheduling design: placeholders, replacement, timeout, completion, quotas in a hierarchy.

    ``size``: members per gang (one number, or one per application). ``capacity``: units per node, likewise.
    ``leaf_quota``: the quota of each of two leaf queues, or 0 for the parent's. The defaults follow the design: FAIR
    queues reject gangs, and a gang starts to reserve only when all of it fits. With ``strict_order``, a gang that waits
    for quota blocks those behind it. Raises ValueError for invalid sizes.
    """
    checked = check_parameters(apps, size, nodes, capacity, quota, leaf_quota, queues)
    document = design(apps, size, nodes, capacity, quota, policy)
    m = with_variations(document, quota, Edition.DESIGN, reject_fair, gate, queues, leaf_quota, timers, strict_order)
    full = Variation(m)
    full.base = document
    full.picture(partial(picture, checked))
    return full


def with_variations(
    document: Machine,
    quota: int,
    edition: Edition = Edition.DESIGN,
    reject_fair: bool = True,
    gate: Gate = Gate.FITS,
    queues: Queues = Queues.ONE_LEAF,
    leaf_quota: int = 0,
    timers: Timers = Timers.SLOW,
    strict_order: bool = False,
) -> Machine:
    """Apply the variations that the parameters select. The defaults select none."""
    if edition is not Edition.DESIGN:
        raise ValueError("edition=current is a machine of its own, no variation of design.py; prove it at fixed sizes")
    if leaf_quota and not (queues is Queues.TWO_LEAVES and 0 < leaf_quota <= quota):
        raise ValueError("leaf_quota requires queues=two_leaves, and must be from 0 to quota")
    m = document if reject_fair else variations.fair_accepts_gangs(document)
    if queues is Queues.TWO_LEAVES:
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
    return m

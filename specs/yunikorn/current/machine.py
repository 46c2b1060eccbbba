"""YuniKorn gang scheduling as implemented in 2026: core and shim, and the messages between them.

README.md lists what is modelled and how it differs from the design of 2020/21. Y1 to Y30 are rules of the design
document, and IDs such as YUNIKORN-1900 are upstream reports.
"""

from functools import partial

from model.language import Machine
from specs._support.bundling import bundled
from specs._support.reachability import reachable_if
from specs.yunikorn.current.core import declare_confirmations, declare_cycle, declare_expiry, declare_pods
from specs.yunikorn.current.events import declare_events
from specs.yunikorn.current.life_cycle import declare_life_cycles
from specs.yunikorn.current.parameters import CheckedParameters, Recovery, Style
from specs.yunikorn.current.picture import picture
from specs.yunikorn.current.progress import declare_progress
from specs.yunikorn.current.properties import (
    declare_admission,
    declare_gangs,
    declare_placeholders,
    declare_rejection,
    declare_timeouts,
    declare_usage,
)
from specs.yunikorn.current.shim import declare_messages, declare_reservation, declare_submission
from specs.yunikorn.current.state import State
from specs.yunikorn.current.timers import declare_timers
from specs.yunikorn.parameters import Queues, Timers


@bundled
def yunikorn_current(
    apps: int = 1,
    size: int = 2,
    groups: int = 1,
    reals: int = 1,
    placeholder: int = 1,
    real: int = 1,
    nodes: int = 2,
    capacity: int = 2,
    memory: int = 0,
    placeholder_memory: int = 0,
    real_memory: int = 0,
    queues: Queues = Queues.ONE_LEAF,
    quota: int = 4,
    leaf_quota: int = 4,
    max_apps: int = 0,
    user_limit: int = 0,
    style: Style = Style.SOFT,
    timers: Timers = Timers.SLOW,
    split_timeout: bool = False,
    async_asks: bool = False,
    reordered: bool = False,
    duplicates: int = 0,
    deletions: int = 0,
    bind_failures: int = 0,
    preemptions: int = 0,
    node_removals: int = 0,
    app_removals: int = 0,
    restarts: int = 0,
    config_updates: int = 0,
    autoscaler: bool = False,
    recovery: Recovery = Recovery.KEPT,
    repaired: bool = False,
) -> Machine:
    """YuniKorn's gang scheduling as implemented: core and shim exchange messages, with Soft and Hard timeouts.

    ``size``: placeholders per gang, assigned in turn to ``groups`` task groups. ``reals``: real pods per task group.
    ``placeholder`` and ``real``: the units of one such pod. ``memory``: a node's units of a second resource, or 0 for
    none; ``placeholder_memory`` and ``real_memory`` are what the pods take of it. ``leaf_quota``, ``max_apps``
    (maxapplications) and ``user_limit`` are 0 for no limit. The parameters from ``duplicates`` to ``config_updates``
    limit how often each event happens. Each configuration update raises the user's limit by one unit. Raises ValueError
    for invalid sizes.
    """
    scope = CheckedParameters(
        apps,
        size,
        groups,
        reals,
        placeholder,
        real,
        nodes,
        capacity,
        memory,
        placeholder_memory,
        real_memory,
        queues,
        quota,
        leaf_quota,
        max_apps,
        user_limit,
        style,
        timers,
        split_timeout,
        async_asks,
        reordered,
        duplicates,
        deletions,
        bind_failures,
        preemptions,
        node_removals,
        app_removals,
        restarts,
        config_updates,
        autoscaler,
        recovery,
        repaired,
    )
    m = Machine("yunikorn", doc="YuniKorn gang scheduling, as implemented in 2026")
    s = State(m, scope)
    m.attach(s)
    m.picture(partial(picture, scope))
    declare_submission(m, s)
    declare_expiry(m, s)
    with reachable_if(m, not scope.oversized):
        declare_reservation(m, s)
        declare_cycle(m, s)
        declare_confirmations(m, s)
        declare_messages(m, s)
        declare_timers(m, s)
        declare_events(m, s)
        declare_pods(m, s)
        declare_usage(m, s)
        declare_placeholders(m, s)
        declare_gangs(m, s)
        declare_timeouts(m, s)
        declare_progress(m, s)
    declare_life_cycles(m, s)
    declare_admission(m, s)
    with reachable_if(m, scope.oversized):
        declare_rejection(m, s)
    m.main("real_pods_wait_for_the_gang", "quota_on_every_level", "node_capacity")
    m.main("deadlock_free", "no_starving_gangs", "every_application_can_end")
    return m

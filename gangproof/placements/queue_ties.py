"""Finds the gangs whose start depends on the order in which YuniKorn serves queues that tie.

YuniKorn leaves queues with equal shares, and such gangs of a fair queue, in the order of a Go map. Say that two queues
each have one waiting gang, and the nodes have room for only one gang. One run of the policy starts the first gang, but
the real scheduler may start the second. So the policy runs again in the other orders, and a gang that starts in only
some of them is uncertain.
"""

import itertools
from collections.abc import Hashable, Sequence
from typing import Final, NamedTuple

from reference.cluster import Caveat, Cluster, Effect
from reference.dynamics import Scheduler
from reference.dynamics.cycle_cache import with_choices
from reference.framework import PolicyRun
from reference.framework.choices import Choices, every_outcome
from reference.schedulers.yunikorn.current.queue_order import WHO_GOES_FIRST

_MAX_ORDERS: Final = 24
"""All orders of four queues."""
_MAX_PODS: Final = 5_000
"""All runs together handle at most about this many pods and nodes, which takes a second or two."""
_REASON: Final = "YuniKorn serves queues and gangs with equal shares in random order, and only some orders start it"


class QueueTies(NamedTuple):
    """``doubts`` has the reason for each uncertain gang. ``caveats`` says if some orders were not tried."""

    doubts: dict[str, str]
    caveats: tuple[Caveat, ...] = ()


class _OnlyTies(Choices):
    """Varies which queue or gang goes first. Any other choice, such as that of a victim, takes its usual option."""

    def choose[T](self, options: Sequence[T], question: Hashable = None) -> T:
        return options[0]

    def break_tie[T](self, options: Sequence[T], question: Hashable = None, *, may_last: bool = False) -> T:
        is_about_order = isinstance(question, tuple) and question[:1] == (WHO_GOES_FIRST,)
        return super().choose(options, question) if is_about_order else options[0]


def queue_ties(cluster: Cluster, run: PolicyRun, scheduler: Scheduler) -> QueueTies:
    """Try the other orders if ``run`` has given room to one gang, and has left another pending."""
    placement = run.placement
    has_rivals = len(cluster.applications) > 1 and placement.pending and (placement.assignments or placement.partial)
    if "tied queues" not in scheduler.races or not has_rivals:
        return QueueTies({})
    size = len(cluster.nodes) + len(cluster.running) + sum(gang.members for gang in cluster.applications)
    orders = min(_MAX_ORDERS, _MAX_PODS // size)
    untried = Caveat(
        "tied queues",
        "YuniKorn serves queues with equal shares in random order, and gangproof has not tried every order",
        effects=Effect.NONE,
    )
    if orders < 2:
        return QueueTies({}, (untried,) if len({gang.queue for gang in cluster.applications}) > 1 else ())

    def started(choices: Choices) -> set[str]:
        return set(with_choices(scheduler, choices, lambda: scheduler.cycle(run.cluster)).placement.admitted)

    outcomes = list(itertools.islice(every_outcome(started, _OnlyTies), orders + 1))
    uncertain = set.union(*outcomes) - set.intersection(*outcomes)
    return QueueTies(dict.fromkeys(sorted(uncertain), _REASON), (untried,) if len(outcomes) > orders else ())

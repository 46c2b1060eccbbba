"""Finds the gangs whose start depends on the order in which YuniKorn serves queues that tie.

YuniKorn leaves queues with equal shares, and such gangs of a fair queue, in the order of a Go map. Say that two queues
each have one waiting gang, and the nodes have room for only one gang. One run of the policy starts the first gang, but
the real scheduler may start the second. So the policy runs again in the other orders, and a gang that starts in only
some of them is uncertain. If there are too many orders, each gang is uncertain unless counting shows that the order
cannot affect it.

A tie may also come later. A third gang can hold the room with its placeholders until they time out, and the order then
decides who gets that room. So each order is followed past the timeouts too.
"""

from collections.abc import Hashable, Mapping, Sequence
from functools import partial
from typing import Final

from gangproof.placements.contested_gangs import contested_gangs, has_placeholders
from reference.cluster import Cluster, Placement, Reason, ReasonCode, SortPolicy
from reference.dynamics import Scheduler
from reference.dynamics.cycle_cache import with_choices
from reference.framework import PolicyRun
from reference.framework.choices import Choices, TooManyOutcomes, every_outcome
from reference.framework.kept import Kept
from reference.schedulers.yunikorn.current.queue_order import WHO_GOES_FIRST
from reference.schedulers.yunikorn.current.steps import GangStep, GangStepKind

_MAX_ORDERS: Final = 120
"""All orders of five queues."""
_MIN_ORDERS: Final = 6
"""All orders of three queues. Even a large cluster gets these, because a few idle queues often tie."""
_MAX_PODS: Final = 5_000
"""Beyond those, all runs together handle at most about this many pods and nodes, which takes a second or two."""
_RANDOM: Final = "YuniKorn serves queues and gangs with equal shares in random order"
_SOME_ORDERS: Final = Reason(f"{_RANDOM}, and only some orders start it", ReasonCode.QUEUE_ORDER)
_TOO_MANY_ORDERS: Final = Reason(f"{_RANDOM}, and there are too many orders to try", ReasonCode.QUEUE_ORDER)


class _OnlyTies(Choices):
    """Varies which queue or gang goes first. Any other choice, such as that of a victim, takes its usual option."""

    def choose[T](self, options: Sequence[T], question: Hashable = None) -> T:
        return options[0]

    def break_tie[T](self, options: Sequence[T], question: Hashable = None, *, may_last: bool = False) -> T:
        is_about_order = isinstance(question, tuple) and question[:1] == (WHO_GOES_FIRST,)
        return super().choose(options, question) if is_about_order else options[0]


def doubts_from_ties(cluster: Cluster, run: PolicyRun, scheduler: Scheduler) -> dict[str, str]:
    """Return the reason for each gang that another order may start although ``run`` does not, or the reverse."""
    if "tied queues" not in scheduler.races or not (_has_placed(run) and _may_tie(run.cluster)):
        return {}
    contested = contested_gangs(run)
    if not contested:
        return {}
    size = len(cluster.nodes) + len(cluster.running) + sum(gang.members for gang in cluster.applications)
    orders = max(_MIN_ORDERS, min(_MAX_ORDERS, _MAX_PODS // size))

    try:
        at_first = list(every_outcome(partial(first_cycle, run.cluster, scheduler), _OnlyTies, limit=orders))
    except TooManyOutcomes:
        return dict.fromkeys(sorted(contested), _TOO_MANY_ORDERS)
    doubts: dict[str, str] = dict.fromkeys(_in_only_some(at_first), _SOME_ORDERS)
    if not has_placeholders(run.cluster) and not any(placement.partial for placement in at_first):
        return doubts  # nothing can time out

    try:
        in_the_end = list(every_outcome(partial(whole_run, run.cluster, scheduler), _OnlyTies, limit=orders))
    except TooManyOutcomes:
        started = {gang for placement in at_first for gang in placement.admitted}
        return doubts | dict.fromkeys(sorted(contested - started), _TOO_MANY_ORDERS)
    return doubts | dict.fromkeys(_in_only_some(in_the_end), _SOME_ORDERS)


def first_cycle(cluster: Cluster, scheduler: Scheduler, choices: Choices) -> Placement:
    """Return what the scheduler places with these ``choices`` before any timeout."""
    return with_choices(scheduler, choices, lambda: scheduler.cycle(cluster)).placement


def whole_run(cluster: Cluster, scheduler: Scheduler, choices: Choices) -> Placement:
    """Return what the scheduler has placed with these ``choices`` after all timeouts."""
    kept = Kept()
    kept.choices = choices
    return scheduler.resumed_policy(kept).run(cluster, scheduler.options).placement


def _in_only_some(placements: Sequence[Placement]) -> list[str]:
    """Return the gangs that start in some of the ``placements``, but not in all."""
    started = [set(placement.admitted) for placement in placements]
    return sorted(set.union(*started) - set.intersection(*started))


def depends_on_ties(doubts: Mapping[str, str]) -> bool:
    """Return whether any of the ``doubts`` comes from `doubts_from_ties`."""
    return any(Reason.of(doubt).code is ReasonCode.QUEUE_ORDER for doubt in doubts.values())


def _has_placed(run: PolicyRun) -> bool:
    """Return whether any pod got a node, if only until a timeout. If none did, none does in another order."""
    has_timeout = any(isinstance(step, GangStep) and step.kind is GangStepKind.TIMEOUT for step in run.log)
    return bool(run.placement.assignments or run.placement.partial or has_timeout)


def _may_tie(cluster: Cluster) -> bool:
    """Return whether gangs wait in several queues, or several gangs in a fair one."""
    names = {gang.queue for gang in cluster.applications}
    is_fair = any(queue.sort_policy is SortPolicy.FAIR for queue in cluster.queues if queue.name in names)
    return len(names) > 1 or (is_fair and len(cluster.applications) > 1)

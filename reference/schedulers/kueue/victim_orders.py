"""The orders in which victims can release their quota, and what depends on them.

Kueue looks for a preemptor's victims again in every cycle, and takes only those whose queue still borrows. Suppose that
a queue with a quota of 2 runs Workloads of 1 and 3, and a preemptor needs both to go. If the larger one stops first,
the queue no longer borrows, so the preemptor is set aside. Both victims return, and it all begins again.
"""

import itertools
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from reference.cluster import Caveat, Effect
from reference.cluster.reasons import CaveatCode
from reference.errors import series
from reference.schedulers.kueue.admission import Admission, Order
from reference.schedulers.kueue.uneven_victims import UnevenVictims

_MAX_PERMUTED: Final = 3
"""Up to this many victims, every order is tried. Of more, each is tried as the last, which leaves the least to take."""
_MAX_LAST: Final = 12
"""Each order costs a run of the scheduler. The victims that their preemptor would lose sight of are tried first."""


@dataclass(frozen=True, slots=True)
class OtherOutcome:
    """What happens if the victims in ``slow`` release their quota after all others, and in that order."""

    slow: Order
    losers: tuple[str, ...]
    winners: tuple[str, ...]
    """The waiting Workloads that get quota only if all victims go at once, and those that get it only in this order."""
    loops: tuple[tuple[str, ...], ...]
    """The preemption loops that only this order has."""

    @property
    def condition(self) -> str:
        """The order in words."""
        return f"{series(self.slow)} {'stop last, in that order' if self.slow[1:] else 'stops last'}"


def other_outcomes(run: Admission, rerun: Callable[[Order], Admission]) -> list[OtherOutcome]:
    """Return one order for each result that differs from that of ``run``, in which all victims go at once."""
    found: dict[tuple[object, ...], OtherOutcome] = {}
    for slow in dict.fromkeys(order for victims in run.uneven for order in _orders(victims)):
        other = rerun(slow)
        usual, now = _getting_quota(run), _getting_quota(other)
        losers, winners = tuple(sorted(usual - now)), tuple(sorted(now - usual))
        loops = tuple(tuple(loop) for loop in other.loops.values() if loop not in run.loops.values())
        if losers or winners or loops:
            found.setdefault((losers, winners, loops), OtherOutcome(slow, losers, winners, loops))
        if loops and len(other.preemptors) > _MAX_PERMUTED:
            break  # no order is worse, and it takes many rounds to find each loop
    return list(found.values())


def order_caveats(outcomes: Sequence[OtherOutcome]) -> Iterator[Caveat]:
    """Yield a caveat for each Workload that gets quota in some orders only."""
    texts: dict[str, str] = {}
    for outcome in sorted(outcomes, key=lambda each: not each.loops):
        opening = f"the order in which victims stop decides: if {outcome.condition}"
        for name in outcome.losers:
            is_looping = any(name in loop for loop in outcome.loops)
            result = "is in an eviction loop" if is_looping else "does not get the quota"
            texts.setdefault(name, f"{opening}, {name} {result}")
        for name in outcome.winners:
            texts.setdefault(name, f"{opening}, {name} gets the quota")
    # The transition model has these orders, so the caveat puts none of its answers in doubt.
    return (Caveat.of(CaveatCode.VICTIM_ORDER, text, name, effects=Effect.NONE) for name, text in texts.items())


def _orders(victims: UnevenVictims) -> Iterator[Order]:
    yield from ((name,) for name in victims.distinct[:_MAX_LAST])
    if len(victims.names) <= _MAX_PERMUTED:
        yield from (order[1:] for order in itertools.permutations(victims.names))


def _getting_quota(run: Admission) -> set[str]:
    """Return the Workloads that wait in the snapshot, or are about to, and end with quota."""
    waiting = (each for each in run.workloads.values() if each.spec.is_evicted or not each.spec.admission)
    return {each.name for each in waiting if each.admission}

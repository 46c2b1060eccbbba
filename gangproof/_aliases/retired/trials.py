"""The released queries about the cluster after a fix."""

from __future__ import annotations

import contextlib
from collections import Counter
from collections.abc import Collection
from dataclasses import dataclass

from gangproof._aliases.retired.runs import default_budget
from gangproof.analysis.verification.budget import Exhausted
from gangproof.fixes.forecast import Forecast


class ForecastMembers:
    """The members that have left the ``Forecast`` of a fix."""

    def __init__(self, forecast: Forecast) -> None:
        self._forecast, self._analysis = forecast, forecast.analysis

    @property
    def takers(self) -> dict[str, tuple[int, bool]]:
        """The gangs that get pods or quota in the likeliest run, with their pods and whether they hold quota."""
        old, new = (
            {name: (len(gang.pods), gang.status.holds_quota) for name, gang in state.gangs.items()}
            for state in (self._analysis.model.snapshot, self._forecast.present)
        )
        return {name: own for name, own in new.items() if name not in old or own > old[name]}

    def nodes_of(self, gang: str) -> Counter[str]:
        """Return how many pods a gang then has on each node."""
        found = self._forecast.present.gangs.get(gang)
        return Counter(pod.node for pod in found.pods) if found else Counter()

    def fits_wherever(self, gang: str, others: Collection[str]) -> bool:
        """Return whether a gang is proved to fit whichever nodes the waiting gangs take, ``others`` among them."""
        return gang in self._forecast.starting and self._analysis.is_uncontended(gang)

    def is_likely(self, gang: str) -> bool:
        """Return whether a gang has started in all orders that were tried, but is not proved to start."""
        return self._forecast.likely_orders(gang) > 0

    def is_cleared(self, gang: str) -> bool:
        """Return whether counting shows that a gang starts in every order of arrival."""
        analysis = self._analysis
        with contextlib.suppress(Exhausted):
            return gang not in analysis.may_wait(default_budget()) and not analysis.support.against_start(gang)
        return False


@dataclass(frozen=True, slots=True)
class Race:
    """What the scheduler does between the steps of a fix, and would not do after all of them."""

    takers: frozenset[str] = frozenset()
    victims: frozenset[str] = frozenset()
    movers: frozenset[str] = frozenset()
    late: frozenset[str] = frozenset()

    def rivals(self, after: Forecast, gang: str) -> frozenset[str]:
        """Return the gangs that can keep ``gang`` from the start that it has after all steps at once."""
        old = ForecastMembers(after)
        is_tight = self.movers and gang in old.takers and not old.fits_wherever(gang, self.movers)
        return self.takers.union((*old.takers, *self.movers) if is_tight else ()) - {gang} | (self.late & {gang})

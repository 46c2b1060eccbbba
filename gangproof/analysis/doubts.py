"""Why a gang that starts in the model may not start in the cluster, on its own account or on that of another gang."""

from functools import cached_property

from gangproof.analysis.doubt_kinds import DoubtCode
from gangproof.analysis.facts import Facts
from gangproof.analysis.support import Support
from gangproof.analysis.verification.budget import Budget
from gangproof.analysis.verification.inventory import listed
from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Caveat


class StartDoubts:
    """The doubts that follow from the caveats of ``support``."""

    def __init__(self, facts: Facts, support: Support, budget: Budget) -> None:
        self._facts, self._support, self._budget = facts, support, budget
        self.unsure = [name for name in facts.waiting() if support.against_start(name)]
        """The gangs that something outside the model may block."""

    def against(self, name: str) -> Diagnostic | None:
        """Return the doubt about a gang, if there is one. Raises Exhausted."""
        if doubt := self._support.against_start(name):
            return doubt
        if self.is_behind_unsure(name):
            return Diagnostic(
                DoubtCode.BEHIND_UNSURE,
                f"{listed(self.unsure)} may never start, and may keep the resources that this gang needs",
            )
        return None

    def is_behind_unsure(self, name: str) -> bool:
        """Return whether the gang may wait for one that is in doubt. Raises Exhausted."""
        return bool(self.unsure) and name in self._behind_unsure

    @cached_property
    def caveats(self) -> list[Caveat]:
        """The caveats that may block a waiting gang, one for each text."""
        return list({caveat.text: caveat for name in self.unsure for caveat in self._support.blocking(name)}.values())

    @cached_property
    def _behind_unsure(self) -> set[str]:
        """A blocked gang can keep its quota or its placeholders from others."""
        facts = self._facts
        names = set(facts.proofs.may_wait(self._budget, blocked=self.unsure))
        if searched := names.intersection(facts.proofs.may_wait(self._budget)):  # in runs where the unsure ones start
            staying = [name for name in self.unsure if self._support.may_stay_pending(name)]
            parts = (part.gangs for part in facts.parts(facts.model.initial))
            names -= searched.difference(*(own for own in parts if not own.isdisjoint(staying)))
        return names

"""Proves that a gang which starts at once in the likeliest run does so in every run, without a search.

That holds if it has no rival for its room, and cannot lose a race for *admission*: the step in which a scheduler such
as Kueue gives a gang quota, before its pods get nodes. For example, two gangs that each fit beside the other are
uncontended. Of two that each need the whole quota, neither is.
"""

from functools import cached_property

from gangproof.analysis.facts import Facts
from reference.dynamics import Event, Transitions


class Contention:
    """The competition between the waiting gangs of one snapshot."""

    def __init__(self, facts: Facts) -> None:
        self._facts = facts
        self.admits_in_order = True
        """Whether a scheduler with an admission step gives its quota to the same gangs in every first state."""

    def is_uncontended(self, gang: str) -> bool:
        """Return whether a gang that starts at once in the likeliest run is proved to do so in every run."""
        facts = self._facts
        rules = facts.proofs.rules
        if not (rules and facts.proofs.has_known_races):
            return False
        if facts.cluster.resource_quotas or gang in rules.contended or gang in facts.victim_races:
            return False
        return self._is_sure_of_admission(gang)

    def _is_sure_of_admission(self, gang: str) -> bool:
        # There is no race if this gang has its quota, or if all that wait get theirs.
        model = self._facts.model
        if not model.scheduler.has_admission or model.snapshot.gangs[gang].status.holds_quota:
            return True
        gangs = self._facts.present().gangs
        if all(other.status.holds_quota or not other.left for other in gangs.values()):
            return True
        if not self.admits_in_order:
            return False
        # A gang that gets quota must also get it in each first cycle that serves only some of the gangs.
        needs_quota = gang in gangs and gangs[gang].status.holds_quota
        return not needs_quota or all(gang in admitted for admitted in self._other_admissions)

    @cached_property
    def _other_admissions(self) -> list[set[str]]:
        """The gangs that get quota, for each possible first cycle that serves only some of the gangs."""
        model, scheduler = self._facts.model, self._facts.model.scheduler
        first = next(Transitions(model).initial_states())
        served = (action.subjects for action in scheduler.actions(model, first) if action.event is Event.CYCLE)
        return [{*scheduler.admit(scheduler.with_only(model.cluster_of(first), names)).enqueued} for names in served]

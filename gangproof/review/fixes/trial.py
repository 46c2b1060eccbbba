"""One change that has been tried on a copy of the input, with the analysis of the result."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from gangproof.analysis.verification import Question
from gangproof.review.fixes.forecast import Forecast, remedies_of
from gangproof.review.fixes.plan import Plan
from gangproof.review.fixes.results import Fix
from gangproof.systems.remedies.setting import SettingChange
from reference.cluster import Caveat, Reason


@dataclass(slots=True, eq=False)
class Trial:
    """The cluster after ``plan``."""

    changes: Sequence[SettingChange]
    plan: Plan
    after: Forecast
    names: Mapping[str, str]
    """The new name of each gang that is left."""
    part: Trial | None = None
    """The same changes of the affected part alone. Whether they last is a question about that part."""
    plain: Trial | None = field(default=None, kw_only=True)
    """If it has a safeguard against a deadlock that the snapshot does not have: the fix without that."""
    policies: Sequence[Caveat] = field(default=(), kw_only=True)
    """The caveats of the admission policies, which ``after`` leaves out."""
    harm: str = ""
    """Why it is no fix, though it meets its goal."""
    described: Fix | None = None
    fixes: dict[Question | None, Fix | None] = field(default_factory=dict)
    """``described`` for each problem, with whether it lasts."""

    def rivals(self, gang: str) -> set[str] | None:
        """Return the gangs that can take the room first that ``gang`` gets, or None if not all orders were tried.

        Work can end while a Job backs off for minutes, so then any gang may come first.
        """
        return {gang} if gang in self.after.backing_off else self.after.rivals(gang)

    def not_retried(self, before: Forecast) -> dict[str, Reason]:
        """Return the gangs that the scheduler may not try again after the steps, with their causes."""
        resubmitted = {work.gang for change in self.plan.changes for work in change.resubmits}
        # YuniKorn does not look at a rejected application again, and a Job that replaces its pods may fail first.
        names = [name for name in before.rejected if name in self.names and name not in resubmitted]
        set_aside = remedies_of(before.cluster).set_aside(self.after.cluster) if self.plan.stages() else ()
        names += [name for name, new_name in self.names.items() if new_name in set_aside]
        diagnoses = {name: before.diagnosis(name) for name in names}
        return {name: diagnosis.cause for name, diagnosis in diagnoses.items() if diagnosis}

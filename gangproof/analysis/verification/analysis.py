"""One snapshot under one scheduler. Verdicts and outlooks share its facts and its searches."""

from functools import cached_property
from typing import Final

from gangproof.analysis.contention import Contention
from gangproof.analysis.facts import Facts
from gangproof.analysis.fates import Starts
from gangproof.analysis.first_idle import FirstIdleStates
from gangproof.analysis.impasse import ImpasseProof
from gangproof.analysis.reductions import Reduced
from gangproof.analysis.regions import Region, regions_of
from gangproof.analysis.verification.parts import Part
from reference.cluster import Cluster
from reference.dynamics import Transitions

_FEW_ROUNDS: Final = 4


class Analysis(Facts):
    """Each search is resumed by the next question that needs it."""

    @classmethod
    def of_made_up_gangs(cls, cluster: Cluster, policy: str) -> Analysis:
        """Return one without sample runs. For copies and drawn gangs, no order is the ordinary one."""
        analysis = cls(cluster, policy)
        analysis.sample_runs = 0
        return analysis

    @cached_property
    def contention(self) -> Contention:
        """The proof that a gang starts at once in every run."""
        return Contention(self)

    @cached_property
    def impasse(self) -> ImpasseProof:
        """The proof that a gang starts in no run."""
        return ImpasseProof(self)

    @cached_property
    def starts(self) -> Starts:
        """The runs of the snapshot as it is. If its evictions go on and on, only those in which work ends meanwhile."""
        if (present := self.present()).is_idle:
            return Starts(self, regions_of(Transitions(self.model), self._first_parts), self.impasse)
        everything = Part(set(self.model.initial.gangs), set(self.model.initial.members))
        region = Region(Reduced(Transitions(self.model, present)), everything, is_small=False)
        region.has_all_runs = False
        return self._searches([region])

    @cached_property
    def starts_in_any_order(self) -> Starts:
        """The runs in which the workloads that hold nothing yet arrive at any time."""
        found = self._searches(regions_of(Transitions(self.model, any_arrival=True), self._first_parts))
        found.blockers = self.starts.bad
        return found

    def _searches(self, regions: list[Region]) -> Starts:
        """No run of a large cluster gets to its end if evictions go on and on."""
        if self.effort < _FEW_ROUNDS and not self.present().is_idle:
            for region in regions:
                region.effort, region.min_steps = (region.effort, region.min_steps) if region.is_small else (0, 0)
        return Starts(self, regions, self.impasse)

    @cached_property
    def _first_parts(self) -> list[Part]:
        return self.parts(self.model.initial)

    @cached_property
    def first_idle(self) -> FirstIdleStates:
        """The runs up to the first ending of any work."""
        return FirstIdleStates(self)

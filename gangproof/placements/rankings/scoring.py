"""Runs one policy on samples, and keeps its worst."""

from collections import Counter
from dataclasses import dataclass, replace
from fractions import Fraction
from typing import Final

from gangproof.analysis.profiles.registry import scheduler_of
from gangproof.placements.compare.contenders import Row
from gangproof.placements.compare.tie_outcomes import draws_ties
from gangproof.placements.rankings.record import SampleLoss
from gangproof.placements.rankings.sampling import DrawnInput, Sampler
from reference.cluster import Caveat, Cluster, Placement, ReasonCode
from reference.dynamics import Cycle
from reference.external.errors import PolicyError
from reference.framework import PolicyRun, get_policy
from reference.framework.registry import is_external, without_validation
from reference.framework.ties import TIE_SEED, DrawnTies
from reference.validate import validate
from solver_placement.comparison.held_back import LIMITS, cause_of

_RULES: Final = frozenset({ReasonCode.FAIR_SHARE, ReasonCode.OVERCOMMIT, ReasonCode.PREDICATE_CACHE})


class Disqualified(Exception):
    """The policy has crashed, or its placement is invalid."""


@dataclass(frozen=True, slots=True)
class ValidRun:
    """A run that has not disqualified its policy."""

    placement: Placement
    caveats: tuple[Caveat, ...]


class Scorer:
    """``worst`` is the sample with the largest loss so far, or the one that caused the ``failure``.

    A scheduler that breaks ties at random draws them from a seed. By name, it would be first fit wherever all nodes
    tie. ``worst_tie_seed`` repeats the worst loss, and is empty if ties by name do.
    """

    def __init__(self, row: Row, sampler: Sampler) -> None:
        self.row = row
        self.sampler = sampler
        self._policy = get_policy(without_validation(row.policy))
        self.draws_ties = draws_ties(row) and TIE_SEED not in (row.options or {})
        self.failure: str | None = None
        self.worst: DrawnInput | None = None
        self.worst_loss = Fraction(0)
        self.worst_tie_seed = ""
        self.caveats: dict[str, Caveat] = {}
        """The first caveat about each subject."""
        self.started = Counter[str]()
        self.held_back_example: str | None = None

    def placement(self, sample: DrawnInput, tie_seed: str = "", known: ValidRun | None = None) -> Placement:
        """Run the policy, unless its run is ``known``. Raises Disqualified and Stopped."""
        self.sampler.check_time()
        run = known or self._valid_run(sample, tie_seed)
        if isinstance(run, str):
            raise self._disqualify(sample, run)
        for caveat in run.caveats:
            self.caveats.setdefault(caveat.subject, replace(caveat, gang=""))
        return run.placement

    def in_advance(self, sample: DrawnInput, tie_seed: str) -> ValidRun | None:
        """In a worker process, return as much of the run as `score` reads. A user's policy is left to the parent."""
        if self.failure or is_external(self.row.policy) or is_external(self._policy.name):
            return None
        run = self._valid_run(sample, tie_seed)
        if isinstance(run, str):
            return None
        placement = run.placement
        wanted = (name for name in placement.pending if self.sampler.sizes.get(sample.shape_of.get(name, "")))
        pending = {name: placement.pending[name] for name in wanted}
        return replace(run, placement=replace(placement, assignments=(), pending=pending))

    def _valid_run(self, sample: DrawnInput, tie_seed: str) -> ValidRun | str:
        """Return the run, or why it disqualifies the policy."""
        workload = self.sampler.workload(sample, self.row)
        try:
            run = self._run(workload, tie_seed)
        except PolicyError as error:
            return str(error)
        for violation in validate(workload, run.placement):
            return str(violation)
        for eviction in run.placement.evictions:
            return f"it evicts {eviction.victim}, although every gang fits beside that pod"
        return ValidRun(run.placement, tuple(run.caveats))

    def _run(self, workload: Cluster, tie_seed: str) -> PolicyRun | Cycle:
        if not (tie_seed and self.draws_ties):
            return self._policy.run(workload, self.row.options)
        scheduler = scheduler_of(self.row.policy, self.row.options)
        scheduler.choices = DrawnTies(tie_seed)
        return scheduler.cycle(workload)

    def score(
        self, sample: DrawnInput, *, tie_seed: str = "", is_random: bool = False, known: ValidRun | None = None
    ) -> SampleLoss:
        """Return the loss on a sample that fits. Raises Disqualified and Stopped."""
        placement = self.placement(sample, tie_seed, known)
        admitted = set(placement.admitted)
        sizes = {name: self.sampler.sizes[shape] for name, shape in sample.shape_of.items()}
        waiting = [name for name in sizes if name not in admitted]
        # The sample fits the quotas. So Kueue lacks quota only after a bad choice of flavors, which is packing.
        rules = _RULES if placement.flavors else _RULES | LIMITS
        held = [name for name in waiting if sizes[name] and cause_of(placement.pending.get(name, "")) in rules]
        found = SampleLoss(
            requested=sum(sizes.values()),
            waiting=sum(sizes[name] for name in waiting),
            gangs=len(sizes),
            waiting_gangs=len(waiting),
            held_back=sum(sizes[name] for name in held),
        )
        if is_random:  # the search for a worst case must not change the advice
            self.started.update(shape for name, shape in sample.shape_of.items() if name in admitted)
            if held and not self.held_back_example:
                self.held_back_example = f"{sample.shape_of[held[0]]}: {placement.pending[held[0]]}"
        if found.loss >= self.worst_loss:
            self.worst = sample
            self.worst_tie_seed = tie_seed if self.draws_ties else ""
            self.worst_loss = found.loss
        return found

    def _disqualify(self, sample: DrawnInput, failure: str) -> Disqualified:
        self.failure = failure
        self.worst = sample
        return Disqualified()

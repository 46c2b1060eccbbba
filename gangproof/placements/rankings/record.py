"""The data of `Ranking`. Its answer reads only this, so the two do not import each other."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from fractions import Fraction
from typing import Literal

from gangproof.analysis.input_doubts import doubts_over_time
from gangproof.inputs.about import AboutCluster
from gangproof.inputs.gang_rows import in_whole_units
from gangproof.output.rows import Row
from gangproof.placements.compare.dropped_rules import DroppedRule, LeftOut
from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Caveat, Cluster
from reference.simulation.estimates import Estimate

Ending = Literal["time limit", "interrupt"]


@dataclass(frozen=True, slots=True)
class SampleLoss:
    """What one workload requests of the resource, and what a policy leaves waiting although all would fit."""

    requested: int
    waiting: int
    gangs: int
    waiting_gangs: int
    held_back: int = 0
    """The part of ``waiting`` for which the policy gives a rule as the reason, such as the share of a queue."""

    @property
    def loss(self) -> Fraction:
        """The share of the resource that waits."""
        return Fraction(self.waiting, self.requested or 1)


@dataclass(frozen=True, slots=True)
class WorstInput:
    """``command`` repeats the largest ``loss`` found. That is None if the policy fails on this input."""

    file: str
    command: str
    loss: Fraction | None


@dataclass(frozen=True, slots=True)
class RankedPolicy:
    """``name`` is the ``policy`` with its options. One with a ``failure`` has neither a ``rank`` nor ``samples``."""

    name: str
    policy: str
    samples: tuple[SampleLoss, ...] = field(repr=False)
    failure: str | None = None
    """The rule that its placement broke, or how it crashed."""
    setting: str | None = None
    """The placement setting that the ranking has added, in the terms of the real scheduler."""
    worst_case: WorstInput | None = None
    rank: int | None = None
    complexity: int = field(default=0, repr=False)
    """The position of the ``setting`` among those that were added, simplest first."""
    started: Mapping[str, int] = field(default_factory=dict, repr=False, compare=False)
    """How many copies of each shape it has started."""
    held_back_example: str | None = field(default=None, repr=False)
    """A shape that a rule has held back, with the policy's reason."""

    @property
    def loss(self) -> Estimate | None:
        """The mean share of the resource that waits."""
        return Estimate.of([sample.loss for sample in self.samples]) if self.samples else None

    @property
    def worst_loss(self) -> Fraction | None:
        """The largest share in one sample."""
        return max((sample.loss for sample in self.samples), default=None)

    @property
    def waiting_gangs(self) -> Fraction | None:
        """The mean share of the gangs that wait. It exposes a policy that refuses those without the resource."""
        shares = [Fraction(sample.waiting_gangs, sample.gangs) for sample in self.samples]
        return Estimate.of(shares).mean if shares else None

    @property
    def optimal_samples(self) -> int:
        """The number of samples in which every gang starts."""
        return sum(not sample.waiting_gangs for sample in self.samples)

    def excess_over(self, other: RankedPolicy) -> list[Fraction]:
        """Return how much more it loses than ``other`` in each sample."""
        return [own.loss - theirs.loss for own, theirs in zip(self.samples, other.samples, strict=True)]

    def is_worse_than(self, other: RankedPolicy) -> bool:
        """Return whether the 95 % interval of the paired differences is above zero."""
        return is_clearly_positive(self.excess_over(other))


@dataclass(frozen=True, slots=True)
class RankingRecord(AboutCluster):
    """What `Ranking` holds, and what follows from that."""

    policies: tuple[RankedPolicy, ...]
    resource: str
    samples: int
    seed: int
    fill: Fraction
    """The mean request of a workload, as a share of what the nodes that its gangs may use have free."""
    shapes: int
    """The number of the input's gangs from which the workloads are drawn."""
    subject: str
    """The policy that the answer is about: the cluster's own scheduler, or else the first that was given."""
    ended_by: Ending | None
    """Set if samples or worst cases are missing."""
    snapshot: Cluster = field(repr=False)
    dropped_rules: tuple[DroppedRule, ...]
    caveats: tuple[Caveat, ...]
    warnings: tuple[Diagnostic, ...]
    doubts: Mapping[str, str] = field(default_factory=dict)
    """By shape, why the cluster's real scheduler may decide otherwise than its model."""
    left_out: tuple[LeftOut, ...] = ()
    """The policies that are not ranked, because they do not support a rule of the input."""

    @property
    def exit_status(self) -> int:
        """1 if a policy fails. 3 if the run has ended early, there are ``doubts``, or a user's policy is left out."""
        if any(policy.failure for policy in self.policies):
            return 1
        return 3 if self.ended_by or self.doubts or any(group.is_own for group in self.left_out) else 0

    @property
    def input_doubts(self) -> dict[str, str]:
        """The shapes or parts of the input that we could not read in full. They can change the loss of any policy."""
        return doubts_over_time(self.caveats)

    @property
    def policy_names(self) -> list[str]:
        """The policy of each row, without its options."""
        return [policy.policy for policy in self.policies]

    @property
    def rows(self) -> list[Row]:
        """One row for each ranked policy and sample, for ``pandas.DataFrame``."""
        return [
            {
                "policy": policy.name,
                "rank": policy.rank,
                "sample": number,
                "loss": float(sample.loss),
                "requested": in_whole_units(self.resource, sample.requested),
                "waiting": in_whole_units(self.resource, sample.waiting),
                "gangs": sample.gangs,
                "waiting_gangs": sample.waiting_gangs,
                "held_back": in_whole_units(self.resource, sample.held_back),
            }
            for policy in self.policies
            for number, sample in enumerate(policy.samples, 1)
        ]


def is_clearly_positive(differences: Sequence[Fraction]) -> bool:
    """Return whether the 95 % interval of the mean is above zero."""
    estimate = Estimate.of(differences)
    return estimate.margin is not None and estimate.mean > estimate.margin

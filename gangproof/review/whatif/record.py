"""The data of `WhatIf`. Its answer reads only this, so the two do not import each other."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from gangproof.analysis.diagnosis import Diagnosis, Outlook
from gangproof.analysis.eviction_loops import EvictionLoop
from gangproof.analysis.verification import Verdict
from gangproof.inputs.about import AboutCluster
from gangproof.output.rows import Row
from gangproof.review.causes import outlook_row
from gangproof.review.whatif.timing import Prerequisites, StartTime
from gangproof.runtime.diagnostic import Diagnostic
from gangproof.systems.moves.results import AdvisedPlan
from reference.cluster import Caveat, Cluster, Move

if TYPE_CHECKING:
    from gangproof.review.difference import Changes


@dataclass(frozen=True, slots=True)
class Victim:
    """A gang, or a pod outside the gangs, that loses ``pods`` of its ``running`` pods."""

    name: str
    pods: int
    running: int


@dataclass(frozen=True, slots=True)
class Moves:
    """The fewest running pods to move so that a gang fits, whatever the scheduler then does."""

    fits: bool
    moves: tuple[Move, ...]
    is_proved: bool
    """Whether no plan disturbs fewer pods, or none exists if it does not fit."""
    restarts: tuple[str, ...] = ()
    """The workloads that lose other pods too if these are moved, and start again."""
    lost: tuple[str, ...] = ()
    """The workloads that fail, or whose moved pods nothing creates again."""
    may_be_lost: tuple[str, ...] = ()
    """The workloads that fail only if their operator sees a moved pod before it is gone."""


@dataclass(frozen=True, slots=True)
class GangAnswer:
    """A submitted or named gang. ``diagnosis`` is None if it runs, or starts with nothing else happening."""

    gang: str
    diagnosis: Diagnosis | None
    nodes: tuple[str, ...] = ()
    evicts: tuple[Victim, ...] = ()
    waits_for: Prerequisites | None = None
    start_time: StartTime | None = None
    moves: Moves | None = None
    owner: str | None = None
    why_no_time: str = ""
    pods: tuple[int, int] = (0, 0)
    """How many of its waiting pods are placed now, and how many there are."""
    has_finished: bool = field(default=False, kw_only=True)
    advised_plan: AdvisedPlan | None = field(default=None, kw_only=True)
    """With ``moves``, the steps that start it."""

    @property
    def starts(self) -> bool:
        """Whether it runs or starts now."""
        return self.diagnosis is None


@dataclass(frozen=True, slots=True)
class WhatIfRecord(AboutCluster):
    """What `WhatIf` holds, and what follows from that."""

    supposed: tuple[str, ...]
    policy: str
    gangs: tuple[GangAnswer, ...]
    delays: tuple[str, ...]
    """Other gangs that start now only without the submitted ones."""
    requeued: tuple[str, ...]
    lost: tuple[str, ...]
    """The work on drained nodes whose pods are created again, and the drained or evicted work whose pods are not."""
    comparison: Changes | None
    caveats: tuple[Caveat, ...]
    warnings: tuple[Diagnostic, ...]
    unanswered: tuple[str, ...] = ()
    """New objects that may have pods without an answer: those of another scheduler, or of a kind that is not read."""
    has_manifests: bool = True
    """False for a table or a native cluster, which no change can edit."""
    may_wait: bool = False
    no_evictions: bool = False
    snapshot: Cluster = field(kw_only=True, repr=False)
    """The input after the changes."""
    changes_cluster: bool = field(default=True, kw_only=True)
    """Whether anything is supposed besides submitting manifests."""
    may_be_lost: tuple[str, ...] = field(default=(), kw_only=True)
    """The work that an eviction ends for good in some orders of events."""
    lost_anyway: tuple[str, ...] = field(default=(), kw_only=True)
    """The work in ``lost`` and ``may_be_lost`` that evictions end without the changes too, at least as surely."""
    refusing_budgets: tuple[str, ...] = field(default=(), kw_only=True)
    """The PodDisruptionBudgets that allow no eviction of a drained pod, so that the drain may not finish."""
    delaying_budgets: tuple[str, ...] = field(default=(), kw_only=True)
    """The PodDisruptionBudgets that allow only some of the evictions until replacements are ready."""
    loops: tuple[EvictionLoop, ...] = field(default=(), kw_only=True)
    """The eviction loops after the changes."""
    may_miss_loops: bool = field(default=False, kw_only=True)
    """Whether the search for those gave up."""

    @property
    def exit_status(self) -> int:
        """0, 1 or 3, as `is_acceptable` is true, false or unknown."""
        return {True: 0, False: 1, None: 3}[self.is_acceptable()]

    @property
    def rows(self) -> list[Row]:
        """A row for each submitted or named gang. The columns of the outlook are empty for one that starts."""
        return [
            {
                "gang": answer.gang,
                "starts": answer.starts,
                "nodes": " ".join(answer.nodes),
                "evicted_pods": sum(victim.pods for victim in answer.evicts),
                **outlook_row(answer.diagnosis),
            }
            for answer in self.gangs
        ]

    def is_acceptable(self) -> bool | None:
        """Return whether the gangs start, nothing gets worse, and there is no eviction loop. None is unknown."""
        pending = [each.diagnosis for each in self.gangs if each.diagnosis]
        outlooks = {Outlook.UNKNOWN if may_start_now(each) and not self.may_wait else each.outlook for each in pending}
        is_worse = self.comparison and self.comparison.regressions and self.changes_cluster
        if self.may_wait:
            outlooks.discard(Outlook.WAIT)
        if outlooks - {Outlook.UNKNOWN} or is_worse or self.loops:
            return False
        if self.no_evictions and any(each.evicts for each in self.gangs):
            return False
        is_open = Outlook.UNKNOWN in outlooks or self.may_hide_regression
        return None if is_open or self.unanswered or self.refusing_budgets else True

    @property
    def may_hide_regression(self) -> bool:
        """Whether something may get worse that the answer does not show."""
        if self.may_miss_loops:
            return True
        return self.comparison is not None and self.changes_cluster and _may_hide_regression(self.comparison)


def _may_hide_regression(comparison: Changes) -> bool:
    before, after = (
        {each.result.question: each.result.verdict for each in side.checks if not each.has_no_gangs}
        for side in (comparison.before, comparison.after)
    )
    if comparison.after.timeout or comparison.after.uncertain_gangs or Verdict.UNKNOWN in after.values():
        return True
    return any(before.get(question) is Verdict.UNKNOWN for question in after if after[question] is Verdict.VIOLATED)


def may_start_now(gang: Diagnosis) -> bool:
    """Return whether a gang is sure to start, and does so at once in some orders of events."""
    return gang.outlook is Outlook.WAIT and gang.status.is_open

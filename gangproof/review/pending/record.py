"""The data of `PendingReport`. Its answer reads only this, so the two do not import each other."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from gangproof.analysis.diagnosis import Diagnosis, Outlook
from gangproof.analysis.eviction_loops import EvictionLoop
from gangproof.analysis.profiles.releases import Release
from gangproof.analysis.samples import PoolSamples
from gangproof.analysis.start_status import doubts_of
from gangproof.output.answer import Answer
from gangproof.output.rows import Row
from gangproof.review.causes import outlook_row
from gangproof.runtime.diagnostic import Diagnostic
from gangproof.runtime.display_names import DisplayNames
from reference.cluster import Caveat
from solver_placement.explain import Explanation, Status

if TYPE_CHECKING:
    pass


@dataclass(frozen=True, slots=True)
class PendingRecord(Answer):
    """What `PendingReport` holds, and what follows from that."""

    policy: str | None
    pending: tuple[Diagnosis, ...]
    starting: tuple[str, ...] = ()
    explanation: Explanation | None = None
    caveats: tuple[Caveat, ...] = ()
    to_launch: tuple[tuple[str, int], ...] = ()
    """The nodes that Ray's autoscaler launches, by type."""
    message: str = ""
    """The real scheduler's last message about a gang that the policy admits."""
    warnings: tuple[Diagnostic, ...] = ()
    last_reported: tuple[tuple[str, str], ...] = ()
    """Each starting gang that has such a message, with the message. The prediction may contradict it."""
    release: Release | None = None
    """The running and the modelled release of the cluster's scheduler."""
    owner: str | None = None
    """The owner of the gang that was asked about."""
    display_names: DisplayNames = field(default_factory=DisplayNames, repr=False, compare=False)
    """The owners that text shows in place of generated names."""
    has_unread_work: bool = False
    """Whether no gang waits, but objects that were skipped may have some."""
    samples: tuple[PoolSamples, ...] = ()
    """For the pools with undecided gangs, who was left waiting or evicted in sample runs."""
    loops: tuple[EvictionLoop, ...] = ()
    may_miss_loops: bool = field(default=False, kw_only=True)
    """Whether the search for eviction loops gave up."""
    has_unapplied_manifests: bool = field(default=False, kw_only=True, repr=False)

    @property
    def exit_status(self) -> int:
        """3 if a part of the answer is unknown."""
        return 0 if self.is_decided else 3

    @property
    def rows(self) -> list[Row]:
        """A row for each gang that stays pending."""
        return [{"gang": diagnosis.gang, **outlook_row(diagnosis)} for diagnosis in self.pending]

    @property
    def doubts(self) -> dict[str, str]:
        """The gangs of ``pending`` that may start now after all, with the reason."""
        return doubts_of({each.gang: each.status for each in self.pending})

    @property
    def is_decided(self) -> bool:
        """Whether no part of the answer is unknown."""
        is_open = any(each.outlook is Outlook.UNKNOWN for each in self.pending)
        found = self.explanation
        is_explained = found is None or (found.in_time and found.status is not Status.UNKNOWN)
        return is_explained and not (is_open or self.has_unread_work or self.may_miss_loops)

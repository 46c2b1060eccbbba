"""What a check has found out about the parts of a spec that do nothing.

Every property holds in a spec that never does anything. So a green answer also needs each part of the spec to have
been used, and is otherwise VACUOUS:

    an action that no step takes                            VACUOUS, unless the spec says that it need not fire
    a ``when`` block (a conditional write) never entered    VACUOUS
    a value never taken, or a step that changes nothing     VACUOUS only with the option ``strict``

Only a complete search shows that something never happens. If a limit has cut the audit short, the answer is UNKNOWN.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from gangproof.runtime.diagnostic import Diagnostic
    from model.language import Location
    from model.results.coverage import Unseen
    from model.results.vacuity import Vacuity


@dataclass(frozen=True, slots=True, kw_only=True)
class Audit:
    """The findings, and the rules by which they count."""

    need_not_fire: tuple[str, ...] = ()
    """The actions that the spec allows never to happen."""
    never_entered: tuple[Location, ...] | None = ()
    """The lines of such ``when`` blocks. None if time ran out before they were known."""
    unseen: Unseen | None = None
    """The report on unused values, blocked actions and steps that change nothing, if it was asked for."""
    lost_end: Diagnostic | None = None
    """The warning that some state cannot reach the end. It is held back here while a violation shows such a run."""
    strict: bool = False
    vacuity: Vacuity | None = None
    """With the option ``vacuity``: which properties notice a deliberate fault in the actions, called a mutant."""

    @property
    def loose_ends(self) -> tuple[str, ...]:
        """The findings, in words, that count only because of ``strict``."""
        if not self.strict or self.unseen is None:
            return ()
        findings = []
        if self.unseen.never_taken:
            findings.append(f"some declared values of {', '.join(self.unseen.never_taken)} never occur")
        if self.unseen.idle:
            findings.append(f"some steps of {', '.join(idle.action for idle in self.unseen.idle)} change nothing")
        return tuple(findings)

    @property
    def is_unfinished(self) -> bool:
        """Whether a limit has ended a part of the audit that counts."""
        are_blocks_unknown = self.never_entered is None
        is_report_unfinished = self.strict and self.unseen is not None and self.unseen.unfinished is not None
        # An undecided property had survived every mutant when the budget ran out. The spec allows an accepted one to.
        has_untried_mutants = self.vacuity is not None and not set(self.vacuity.undecided) <= set(self.vacuity.accepted)
        return are_blocks_unknown or is_report_unfinished or has_untried_mutants

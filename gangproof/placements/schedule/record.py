"""The data of `Scheduled`. Its answer reads only this, so the two do not import each other."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from gangproof.inputs.about import AboutCluster, texts_of_user
from gangproof.inputs.gang_rows import gang_rows
from gangproof.inputs.usage import Usage, usage
from gangproof.output.rows import Row
from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Cluster
from reference.schedulers.result import ScheduleResult
from reference.validate import Violation


@dataclass(frozen=True, slots=True, kw_only=True)
class ScheduleRecord(ScheduleResult, AboutCluster):
    """What `Scheduled` holds, and what follows from that."""

    cluster: Cluster = field(repr=False)
    """The input without the rules that the policy does not support."""
    snapshot: Cluster = field(repr=False)
    """The whole input."""
    refusals: tuple[Violation, ...]
    seconds: float
    warnings: tuple[Diagnostic, ...]
    after_timeouts: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    """The admitted gangs that start only after a timeout, each with the gangs that time out first."""
    doubts: Mapping[str, str] = field(default_factory=dict)
    """The gangs of which it is unknown whether they start now, whatever ``placement`` says, with the reason."""

    @property
    def exit_status(self) -> int:
        """1 if the placement fails validation or a check, and 3 if it is unknown whether some gang starts."""
        if self.refusals or self.violations:
            return 1
        return 3 if self.is_unknown else 0

    @property
    def is_unknown(self) -> bool:
        """Whether the real scheduler may start other gangs than ``placement`` says."""
        return bool(self.doubts)

    @property
    def violations(self) -> tuple[str, ...]:
        """The checks that a user's policy has failed, although its placement is valid."""
        return tuple(str(each) for each in self.findings if each.is_violation)

    @property
    def usage(self) -> list[Usage]:
        """The resources of each namespace in each queue."""
        return usage(self.snapshot, self.placement)

    @property
    def rows(self) -> list[Row]:
        """One row for each waiting gang, for ``pandas.DataFrame``."""
        return gang_rows(self.snapshot, self.placement)

    def _texts_of_policies(self) -> list[str]:
        return texts_of_user(self.policy, self.placement, self.findings)

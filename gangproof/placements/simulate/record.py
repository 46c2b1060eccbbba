"""The data of `Simulated`. Its answer reads only this, so the two do not import each other."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from fractions import Fraction
from typing import Literal

from gangproof.analysis.input_doubts import doubts_over_time
from gangproof.inputs.about import AboutCluster
from gangproof.output.rows import Row
from gangproof.placements.simulate.choice import OPTIMAL
from gangproof.placements.simulate.rows import rows_of_jobs, rows_of_queues
from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Caveat, Cluster
from reference.simulation import Run


@dataclass(frozen=True, slots=True)
class SimulationRecord(AboutCluster):
    """What `Simulated` holds, and what follows from that."""

    run: Run = field(repr=False)
    cluster: Cluster = field(repr=False)
    policy: str
    order: str
    strict: bool
    seed: int
    seconds: float
    caveats: tuple[Caveat, ...]
    warnings: tuple[Diagnostic, ...]
    skipped_rows: int = 0
    """The rows of the trace that cannot be jobs."""
    completion_bound: Fraction | None = None
    """Under ``optimal``, a proved lower bound on the mean completion time in milliseconds."""
    violations: tuple[str, ...] = ()
    """The checks that a user's policy has failed."""
    options: Mapping[str, str] = field(default_factory=dict)
    """The options that the policy was given, as on the command line."""
    has_drawn_ties: bool = False
    """Whether the scheduler had a random choice, so that another seed may give another run of the same jobs."""

    @property
    def exit_status(self) -> int:
        """1 if a user's policy fails a check, and 3 if ``optimal`` is not proved or the input is in doubt."""
        if self.violations:
            return 1
        return 3 if self.status == "feasible" or self.doubts else 0

    @property
    def rows(self) -> list[Row]:
        """One row for each job, for ``pandas.DataFrame``. The columns are those of ``jobs_csv``."""
        return list(rows_of_jobs(self.label, self.seed, self.run))

    @property
    def queue_rows(self) -> list[Row]:
        """One row for each queue, with its waits."""
        return list(rows_of_queues(self.label, self.seed, self.run.metrics))

    @property
    def label(self) -> str:
        """The policy with its options and its flags."""
        return self.label_with(self.options)

    def label_with(self, options: Iterable[str]) -> str:
        """Return the policy with these of its options, and with its flags."""
        text = ":".join([self.policy, *(f"{name}={self.options[name]}" for name in options)])
        if self.order != "fifo":
            text += f" by {self.order}"
        return f"{text}, strict" if self.strict else text

    @property
    def snapshot(self) -> Cluster:  # type: ignore[override]
        """The same as ``cluster``."""
        return self.cluster

    @property
    def doubts(self) -> dict[str, str]:
        """The jobs or parts of the input that we could not read in full, each with the reason."""
        return doubts_over_time(self.caveats)

    @property
    def gap(self) -> Fraction | None:
        """The excess: how far the mean completion time is above ``completion_bound``, as a share of that."""
        times, bound = self.run.metrics.completion, self.completion_bound
        return times.mean / bound - 1 if times and bound else None

    @property
    def status(self) -> Literal["optimal", "feasible"] | None:
        """Under ``optimal``, whether the schedule is proved to be the best."""
        return None if self.run.policy != OPTIMAL else "feasible" if self.gap else "optimal"

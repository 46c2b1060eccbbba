"""Chooses who takes part in a comparison on a snapshot, and reads the input with the configuration of each."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from gangproof.analysis.profiles.registry import default_policy
from gangproof.inputs.job_table import policy_for
from gangproof.inputs.loading import Input, JobTable, Loaded
from gangproof.inputs.setups import Setups, unread_settings
from gangproof.placements.compare.chosen import Chosen
from gangproof.placements.compare.contenders import Row, configured, packers_beside, rows_of
from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Caveat, Cluster


@dataclass(frozen=True, slots=True)
class Lineup:
    """The rows of a comparison."""

    rows: Sequence[Row]
    inputs: Sequence[Loaded]
    """The input of each row."""
    caveats: Sequence[Caveat]
    """About the packers that are left out, and the settings that a policy does not get."""
    is_of_slurm: bool

    @property
    def snapshot(self) -> Cluster:
        """The whole input, as the first policy sees it."""
        return self.rows[0].cluster

    def warnings_with(self, caveats: Sequence[Caveat]) -> tuple[Diagnostic, ...]:
        """Return the warnings of the first input, then the new ``caveats``, and then those of the other inputs."""
        first, *others = self.inputs
        known = first.warnings_with(caveats)
        further = dict.fromkeys(warning for other in others for warning in other.warnings if warning not in known)
        return (*known, *further)


def choose_lineup(
    source: Input, loaded: Loaded, setups: Setups, chosen: Sequence[Chosen], options: Mapping[str, object] | None
) -> Lineup:
    """Take the ``chosen`` policies, or else the cluster's own scheduler. A table without one also gets packers."""
    policy_of_table = policy_for(source)
    rows = rows_of(chosen or [(policy_of_table or default_policy(loaded.cluster), {})], options, loaded.cluster)
    inputs = [setups.of(row.policy, row.options) for row in rows]
    rows = [configured(row, own.cluster) for row, own in zip(rows, inputs, strict=True)]
    caveats: list[Caveat] = []
    if policy_of_table and not chosen:
        packers, caveats = packers_beside(rows[0])
        rows += packers
        inputs += [loaded] * len(packers)
    for row, own in zip(rows, inputs, strict=True):
        caveats += unread_settings(own.cluster, own.other_systems, row.policy)
    return Lineup(rows, inputs, caveats, is_of_slurm=isinstance(source, JobTable) and source.is_slurm)

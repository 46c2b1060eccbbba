"""The data of `Fuzzed`. Its answer reads only this, so the two do not import each other."""

import json
from collections.abc import Mapping
from dataclasses import dataclass, field

from gangproof.output.answer import Answer
from model.results.verdict import Outcome
from reference.cluster import Cluster
from reference.cluster.features import Feature
from reference.framework.findings import Check
from reference.manifests.native.write import to_native
from reference.simulation import Workload
from solver_placement.fuzzing.gap import Gap
from solver_placement.fuzzing.packing import Packing
from solver_placement.fuzzing.traces import to_native_trace
from solver_placement.fuzzing.trial import Trial


@dataclass(frozen=True, slots=True, repr=False)
class FuzzRecord(Answer):
    """What `Fuzzed` holds, and what follows from that."""

    policy: str
    seed: int
    exhaustive: bool
    clusters: int
    failure: Trial | None
    is_minimal: bool
    """Whether no single step makes the failing cluster smaller."""
    is_cut_short: bool
    """Whether the time limit ended the search early."""
    declared_partial: int
    """The clusters in which the policy listed pods in ``Placement.partial``, as YuniKorn does after a Soft timeout."""
    has_placed: bool
    """Whether the policy placed any pod."""
    gap: Gap | None
    untested: tuple[Feature, ...]
    """The rules that no cluster had."""
    seconds: float
    file: str = ""
    """Where ``cluster`` is saved."""
    trace_file: str = ""
    """Where ``trace`` is saved."""
    histories: int = 0
    calls: int = 0
    """The decisions that passed, in clusters and histories. Those of a ``simulator`` are not counted."""
    evicting_calls: int = 0
    counted: Mapping[Check, int] = field(default_factory=dict)
    """The clusters and histories with a needless eviction, or with a violation that the policy accepts."""
    packing: Packing | None = None
    """The losses that better packing would avoid, in the sample of ``gap``."""
    resources_only: bool = False
    """Whether the clusters had no rule but the resources of their nodes."""
    doubt: str = ""
    """A hang that did not show again, in words."""
    __repr__ = Answer.__str__  # so that a failed ``assert fuzz(policy)`` shows the cluster

    @property
    def exit_status(self) -> int:
        """That of the ``outcome``."""
        return self.outcome.exit_status

    @property
    def outcome(self) -> Outcome:
        """VIOLATED, UNKNOWN after the time limit or with a ``doubt``, VACUOUS if no pod was placed, or PASSED."""
        if self.failure:
            return Outcome.VIOLATED
        if self.is_cut_short or self.doubt:
            return Outcome.UNKNOWN
        return Outcome.PASSED if self.has_placed else Outcome.VACUOUS

    @property
    def cluster(self) -> Cluster | None:
        """The smallest failing cluster, or else the witness of the worst gap."""
        found = self.failure or (self.gap.witness if self.gap else None)
        return found.cluster if found else None

    @property
    def trace(self) -> Workload | None:
        """The jobs and events of the smallest failing history, to simulate on ``cluster``."""
        return self.failure.trace if self.failure else None

    def trace_json(self) -> str:
        """Return ``trace`` as trace/v1."""
        return json.dumps(self.trace and to_native_trace(self.trace), indent=1) + "\n"

    def cluster_json(self) -> str:
        """Return ``cluster`` as cluster/v1, which every command accepts."""
        return json.dumps(self.cluster and to_native(self.cluster, omit_defaults=True), indent=1) + "\n"

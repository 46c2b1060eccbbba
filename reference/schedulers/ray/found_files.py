"""What the files about a Ray cluster have said so far. cluster_files.py fills this record, and read.py combines it.

A question needs a *cluster*, which has the node types, and a *request*, which is the input of Ray's autoscaler: the
nodes that exist and the demand. For example, a RayCluster manifest gives ``cluster``, and the text of `ray status -v`
gives ``request``. A *snapshot*, the output of ``gangproof snapshot --ray``, has both.

A ``Field`` is a part of a document that still knows its file and line, for error messages.
"""

from dataclasses import dataclass, field

from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Caveat
from reference.manifests.core.templates import at
from reference.manifests.diagnostics import Diagnostics
from reference.manifests.schemas.mistakes import Mistake
from reference.parsing.document import Field
from reference.schedulers.ray.node_types import RayNodes
from reference.schedulers.ray.state_tables import Tables


@dataclass(slots=True)
class RayFiles:
    """The documents of the input: at most one cluster and one request."""

    cluster: RayNodes | None = None
    """The node types, and the nodes with which the cluster starts."""
    request: Field | None = None
    diagnostics: Diagnostics = field(default_factory=Diagnostics)
    embedded: Field | None = None
    """The cluster spec of a RayJob or RayService. It is used if there is no other cluster."""
    tables: Tables = field(default_factory=Tables)
    """The rows of ``ray list``, by what they list."""
    collected: Field | None = None
    """The cluster YAML inside a snapshot. It is used if no file is a cluster, and is preferred to ``embedded``."""
    autoscales: bool = True
    """Whether the cluster of a snapshot autoscales."""
    ray_version: str = ""
    """The version that a snapshot reports."""
    prices: Field | None = None
    is_cluster_replaced: bool = False
    """Whether ``cluster`` comes from the file ``config``, so that a cluster in the other files is ignored."""
    local: Field | None = None
    """A cluster YAML with the local provider. It lists machines, whose resources only a running Ray knows."""
    mistakes: list[Mistake] = field(default_factory=list)
    """What the schema check finds in the KubeRay manifests that no API server has accepted yet."""
    has_unapplied_manifests: bool = False
    """Whether there is such a manifest. An API server may refuse it for a reason that the schema does not show."""

    @property
    def release(self) -> str:
        """The version of Ray that runs, or else the one that the cluster's spec names."""
        stated = self.cluster and at(self.cluster.source, "spec", "rayVersion")
        return self.ray_version or (stated.scalar() if stated else "")

    @property
    def parts(self) -> frozenset[str]:
        """What the files state: a cluster, a request, and each kind of table. One input has each part once."""
        parts = set(self.tables.rows)
        if self.request is not None:
            parts.add("request")
        has_node_types = self.request is not None and self.request.get("node_types") is not None
        # A cluster that is only inferred from `ray status`, or that came inside a snapshot, does not count.
        has_cluster_file = self.cluster and not self.cluster.is_inferred and self.cluster.source is not self.collected
        if has_node_types or has_cluster_file:
            parts.add("cluster")
        return frozenset(parts)

    @property
    def warnings(self) -> tuple[Diagnostic, ...]:
        """The fields that were ignored, and the assumptions made."""
        return self.diagnostics.result()

    @property
    def caveats(self) -> tuple[Caveat, ...]:
        """The assumptions that could change the answer."""
        return tuple(self.diagnostics.caveats)

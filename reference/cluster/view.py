"""Lets a cluster show itself, although its layout is in a higher layer."""

from __future__ import annotations

import pkgutil
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, ClassVar

from gangproof.output.answer import Answer
from gangproof.output.document import Block
from gangproof.runtime.display_names import DisplayNames

if TYPE_CHECKING:
    from reference.cluster.cluster import Cluster


@dataclass(frozen=True, slots=True)
class ClusterView(Answer):
    """The nodes, limits, waiting gangs and bound pods of ``cluster``, as tables."""

    cluster: Cluster

    notebook_options: ClassVar[Mapping[str, object]] = {"folded": True}

    @property
    def display_names(self) -> DisplayNames:
        """The owners that text shows in place of generated names."""
        return self.cluster.display_names()

    def document(self, *, folded: bool = False) -> Iterable[Block]:
        """Return the tables. In a notebook, the long ones are ``folded``."""
        layout = pkgutil.resolve_name("gangproof.placements.wording.cluster:cluster_document")
        return list(layout(self.cluster, folded=folded))

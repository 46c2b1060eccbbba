"""The user's input, read again with changes. The loader then rejects any change that the real system would."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cached_property

from gangproof.fixes.edits import Addition, Edit, edited_value
from reference.cluster import Cluster
from reference.manifests import System
from reference.manifests.collect import Collection
from reference.manifests.core.objects import CORE
from reference.manifests.core.templates import text_at
from reference.manifests.sources import read_files
from reference.manifests.systems import read_cluster
from reference.parsing.document import value_field
from reference.parsing.files import find_files
from reference.parsing.memory import collector_paused
from reference.parsing.progress import Progress


class Source:
    """The parsed files of one cluster."""

    def __init__(self, paths: Sequence[str], system: System | None) -> None:
        self.collection = Collection()
        with collector_paused(), Progress() as progress:
            read_files(find_files(paths), self.collection, progress)
            self.cluster = read_cluster(self.collection, system)
        self._system = System(self.cluster.system) if self.cluster.system else None

    @property
    def has_settings(self) -> bool:
        """False for traces and native files, which no real cluster reads."""
        return self.collection.native is None and not self.collection.tables

    @cached_property
    def daemons(self) -> set[str]:
        """The names of the DaemonSet pods and static pods."""
        return {
            pod.full_name
            for pod in self.collection.index.of(CORE, "Pod")
            if any(text_at(each, "kind") in ("DaemonSet", "Node") for each in pod.metadata.list_of("ownerReferences"))
        }

    def changed(self, edits: Sequence[Edit], additions: Sequence[Addition]) -> Cluster:
        """Return the cluster after the changes. Raises InputError if they make a configuration invalid."""
        collection, documents = Collection(), self.collection.documents
        last = {root.document.file: root for root in documents}
        with collector_paused():
            for root in documents:
                value = edited_value(root, edits)
                collection.add_document(root if value is root.value else value_field(value), False)
                for each in additions:
                    if last[each.file] is root:
                        collection.add_document(value_field(each.value), False)
            return read_cluster(collection, self._system)

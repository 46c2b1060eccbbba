"""The user's input, read again with changes. The loader then rejects any change that the real system would."""

from __future__ import annotations

import shutil
import tempfile
from collections.abc import Mapping, Sequence
from functools import cached_property
from pathlib import Path

from gangproof._aliases.retired.edits import Addition, Edit, edited_field
from reference.cluster import Cluster
from reference.manifests import System, load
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
        self.collection, self._paths = Collection(), [Path(each) for each in paths]
        with collector_paused(), Progress() as progress:
            self._files = find_files(paths)
            read_files(self._files, self.collection, progress)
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
        """Return the cluster after the changes. Raises InputError for an invalid configuration, and NotEditable."""
        collection, documents = Collection(), self.collection.documents
        last = {root.document.file: root for root in documents}
        with collector_paused():
            for root in documents:
                is_named = root.document.file in self.collection.named_files
                collection.add_document(edited_field(root, edits), is_named)
                for each in additions:
                    if last[each.file] is root:
                        collection.add_document(value_field(each.value), is_named)
            collection.finish()
            return read_cluster(collection, self._system)

    def reloaded(self, texts: Mapping[Path, str]) -> Cluster | None:
        """Load a copy of the input in which these files have new texts. Return None if some input is a pipe."""
        if not all(file.is_file() for file, _ in self._files):
            return None
        with tempfile.TemporaryDirectory(prefix="gangproof-fix-") as folder:

            def copy_of(path: Path) -> Path:
                whole = Path(path.absolute().parent.resolve(), path.name) if path.is_file() else path.resolve()
                return Path(folder, *whole.parts[1:])

            for file, _ in self._files:
                copy_of(file).parent.mkdir(parents=True, exist_ok=True)
                if file in texts:
                    copy_of(file).write_bytes(texts[file].encode())
                else:
                    shutil.copyfile(file, copy_of(file))
            return load([copy_of(each) for each in self._paths], require_nodes=False, system=self._system).cluster

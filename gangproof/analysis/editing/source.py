"""The user's input, which can be read again with changes."""

import shutil
import tempfile
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from gangproof.analysis.editing.edits import Addition, Edit, address, assign, edited, origin
from gangproof.analysis.editing.text import DELETED
from reference.cluster import Cluster
from reference.manifests import System
from reference.manifests.cluster_reading import read_cluster
from reference.manifests.collect import Collection
from reference.manifests.core.objects import CORE, Object
from reference.manifests.core.pod_reading import read_pod
from reference.manifests.kubernetes.resource_quotas import used_without
from reference.manifests.sources import read_files
from reference.parsing.document import Document, Field
from reference.parsing.files import find_files
from reference.parsing.memory import collector_paused
from reference.parsing.position import Path as FieldPath
from reference.parsing.progress import shown_progress
from reference.parsing.roots import value_field


@dataclass(frozen=True)
class Documents:
    """The parsed files of one cluster, before any scheduler's view of them."""

    collection: Collection
    paths: tuple[Path, ...]

    @staticmethod
    def parse(paths: Sequence[str]) -> Documents:
        """Read files and directories. Raises InputError."""
        collection = Collection()
        with collector_paused(), shown_progress() as progress:
            read_files(find_files(paths, with_output=True), collection, progress)
        return Documents(collection, tuple(map(Path, paths)))

    def assembled(self, system: System | None) -> Source:
        """Build the cluster, which may be done only once. Raises InputError for what its scheduler rejects."""
        with collector_paused():
            return Source(self.collection, self.paths, read_cluster(self.collection, system))

    @property
    def has_settings(self) -> bool:
        """False for traces and native files, which no real cluster reads."""
        return self.collection.native is None and not self.collection.tables

    @cached_property
    def daemons(self) -> set[str]:
        """The names of the DaemonSet pods and static pods."""
        pods = self.collection.index.of(CORE, "Pod")
        return {pod.full_name for pod in pods if any(kind in ("DaemonSet", "Node") for kind, _ in pod.owners())}

    def objects(self) -> Iterator[Object]:
        """Yield all Kubernetes objects."""
        index = self.collection.index
        return (each for group, kind in index.kinds() for each in index.of(group, kind))

    def object_of(self, edit: Edit) -> Object | None:
        """Return the object that an edit changes. A bare configuration file is none."""
        document, path = address(edit)
        return next(filter(None, (self._by_place.get((document, path[:i])) for i in range(len(path) + 1))), None)

    def object_at(self, field: Field) -> Object | None:
        """Return the object that contains a field."""
        return self.object_of(Edit(field, (), None))

    def dependents(self, owner: Object) -> list[Object]:
        """Return the objects that the garbage collector deletes with ``owner``."""
        found, pending = dict[int, Object](), [owner]
        while pending:
            each = pending.pop()
            new = [o for o in self._by_owner.get((each.namespace, each.kind, each.name), ()) if o.number not in found]
            found |= {o.number: o for o in new}
            pending += new
        found.pop(owner.number, None)
        return list(found.values())

    def addition(self, value: dict[str, object]) -> Addition:
        """Return the addition of an object to the last file that has objects."""
        last = max(self.objects(), key=lambda each: (bool(each.field.document.file), each.number), default=None)
        return Addition((last.field if last else self.collection.documents[-1]).document.file, value)

    def with_released_quota(self, edits: Iterable[Edit]) -> list[Edit]:
        """Add the lower usage that each ResourceQuota reports once the pods that ``edits`` delete are gone."""
        edits, index = list(edits), self.collection.index
        deleted = filter(None, (self.object_of(each) for each in edits if each.value is DELETED))
        gone = {each.number: each for each in deleted if each.kind == "Pod"}
        if not gone:
            return edits
        for quota in index.of(CORE, "ResourceQuota"):
            pods = [read_pod(each.field, each.number) for each in gone.values() if each.namespace == quota.namespace]
            edits += [assign(quota.status, ("used", key), left) for key, left in used_without(quota, pods).items()]
        return edits

    def edited(
        self, edits: Iterable[Edit], additions: Sequence[Addition] = (), more: Iterable[Field] = ()
    ) -> Documents:
        """Return the input after changes, and with ``more`` documents. Raises InputError and NotEditable."""
        collection, named = Collection(), self.collection.named_files
        collection.continue_from(self.collection)
        documents = edited(self.collection.documents, self.with_released_quota(edits))
        last = {root.document.file: root for root in documents}
        with collector_paused():
            for root in documents:
                if root.value is not DELETED:
                    collection.add_document(root, root.document.file in named)
                for each in additions:
                    if last.get(each.file) is root:
                        collection.add_document(value_field(each.value), root.document.file in named)
            for root in more:
                collection.add_document(root, True)
            collection.finish()
        return Documents(collection, self.paths)

    @cached_property
    def _by_place(self) -> dict[tuple[Document, FieldPath], Object]:
        return {(origin(each.field.document), each.field.path): each for each in self.objects()}

    @cached_property
    def _by_owner(self) -> dict[tuple[str, str, str], list[Object]]:
        found: dict[tuple[str, str, str], list[Object]] = {}
        for each in self.objects():
            for owner in each.owners():
                found.setdefault((each.namespace, *owner), []).append(each)
        return found


@dataclass(frozen=True)
class Source(Documents):
    """The parsed files, and the cluster that they describe."""

    cluster: Cluster

    @staticmethod
    def read(paths: Sequence[str], system: System | None = None) -> Source:
        """Read files and directories. Raises InputError."""
        return Documents.parse(paths).assembled(system)

    @property
    def system(self) -> System | None:
        """The scheduler that the input is about."""
        return System(self.cluster.system) if self.cluster.system else None

    def changed(self, edits: Iterable[Edit], additions: Sequence[Addition] = (), more: Iterable[Field] = ()) -> Source:
        """Return the source after changes, for the same scheduler. Raises InputError and NotEditable."""
        return self.edited(edits, additions, more).assembled(self.system)

    def reloaded(self, texts: Mapping[Path, str]) -> Cluster | None:
        """Load a copy of the input in which these files have new texts. Return None if some input is a pipe."""
        files = [file for file, _ in find_files([str(each) for each in self.paths], with_output=True)]
        if not all(file.is_file() for file in files):
            return None
        with tempfile.TemporaryDirectory(prefix="gangproof-fix-") as folder:

            def copy_of(path: Path) -> Path:
                whole = Path(path.absolute().parent.resolve(), path.name) if path.is_file() else path.resolve()
                return Path(folder, *whole.parts[1:])

            for file in files:
                copy_of(file).parent.mkdir(parents=True, exist_ok=True)
                if file in texts:
                    copy_of(file).write_bytes(texts[file].encode())
                else:
                    shutil.copyfile(file, copy_of(file))
            copy = Documents.parse([str(copy_of(each)) for each in self.paths])
            copy.collection.continue_from(self.collection)
            return copy.assembled(self.system).cluster

"""The Kubernetes objects of the input, indexed by kind, name and owner."""

from collections.abc import Iterator

from reference.cluster import Taint
from reference.errors import InputError
from reference.manifests.core.objects import Object
from reference.manifests.diagnostics import Diagnostics
from reference.parsing.document import Document, Field


class Index:
    """Objects by API group and kind, in reading order. Readers report what they assume or skip to ``diagnostics``."""

    def __init__(self, diagnostics: Diagnostics) -> None:
        self.diagnostics = diagnostics
        self.extended_taints: set[Taint] = set()
        """The NoSchedule taints whose keys may name extended resources."""
        self.provider = ""
        """GKE, EKS or AKS, if the labels of a node show it."""
        self.schedulers: dict[str, list[tuple[Object, bool, str]]] | None = None
        """By system, the result of the search for schedulers, which looks at every pod."""
        self.installed_tags: dict[str, str] = {}
        """By system, the release that Helm values install."""
        self.has_admission_controller = True
        """False if Helm values install YuniKorn without it."""
        self.pod_security_defaults: list[Field] = []
        """The API server's configurations of Pod Security Admission."""
        self.snapshots: set[Document] = set()
        """The documents that `gangproof snapshot` wrote."""
        self.has_untimed_snapshot = False
        """The first snapshots have no time. A filtered list can look the same, so what they lack frees no quota."""
        self.unlisted_resources: set[str] = set()
        """Those that a snapshot could not list, each as ``queues.GROUP`` or ``Queue.GROUP``."""
        self._objects: dict[tuple[str, str], dict[tuple[str, str], Object]] = {}

    def add(self, obj: Object) -> Object:
        """Add ``obj`` unless an object of that kind and name exists. Return the one that the index holds."""
        return self._objects.setdefault((obj.group, obj.kind), {}).setdefault((obj.namespace, obj.name), obj)

    def replace(self, obj: Object) -> None:
        """Put ``obj`` in the place of the object of the same kind and name."""
        self._objects[obj.group, obj.kind][obj.namespace, obj.name] = obj

    def remove(self, obj: Object) -> None:
        """Remove an object that the index holds."""
        del self._objects[obj.group, obj.kind][obj.namespace, obj.name]

    def object_at(self, error: InputError) -> Object | None:
        """Return the object that an error points into."""
        in_file = (obj for obj in self.objects() if obj.field.document.file == error.file)
        around = [obj for obj in in_file if error.where.startswith(obj.field.where)]
        # Paths repeat between JSON values in a row, and "document 1" is a prefix of "document 10".
        before = [obj for obj in around if (obj.field.place().line or 0) <= (error.line or 0)]
        return max(before, key=lambda obj: obj.number, default=None)

    def of(self, group: str, *kinds: str) -> list[Object]:
        """Return the objects of these kinds in an API group."""
        found = [each for kind in kinds for each in self._objects.get((group, kind), {}).values()]
        return sorted(found, key=lambda each: each.number) if len(kinds) > 1 else found

    def in_namespace(self, group: str, kind: str, namespace: str) -> list[Object]:
        """Return the objects of one kind in a namespace."""
        return [each for key, each in self._objects.get((group, kind), {}).items() if key[0] == namespace]

    def find(self, group: str, kind: str, name: str, namespace: str = "default") -> Object | None:
        """Return one object, or None. Omit ``namespace`` for cluster-scoped kinds."""
        return self._objects.get((group, kind), {}).get((namespace, name))

    def lists_all(self, kind: str) -> bool:
        """Return whether an object of this kind that the input lacks is known to be absent from the cluster too.

        Only a snapshot shows that. Other output of kubectl may be limited to a name, a namespace or a label.
        """
        singular = kind.lower()
        names = {singular, f"{singular}s", f"{singular}es", f"{singular.removesuffix('y')}ies"}
        unlisted = (resource.partition(".")[0].lower() for resource in self.unlisted_resources)
        return bool(self.snapshots) and names.isdisjoint(unlisted)

    def objects(self) -> Iterator[Object]:
        """Yield all objects."""
        for of_kind in self._objects.values():
            yield from of_kind.values()

    def kinds(self) -> Iterator[tuple[str, str]]:
        """Yield the API group and kind of all objects."""
        return iter(self._objects)

"""Reads the native format: the JSON of a ``Cluster``, with every field of the types in ``reference.cluster``. ::

    {"gangproof": "cluster/v1",
     "nodes": [{"name": "n1", "capacity": {"vcore": 8000, "memory": 17179869184}, "labels": {"disk": "ssd"}}],
     "queues": {"name": "root", "children": [{"name": "root.batch", "maximum": {"vcore": 6000}}]},
     "applications": [{"name": "job-1", "queue": "root.batch", "style": "Hard",
                       "task_groups": [{"name": "workers", "min_member": 4, "min_resource": {"vcore": 1000},
                                        "constraints": {"node_selector": [{"key": "disk", "value": "ssd"}]},
                                        "neighbours": {"labels": {"app": "db"}}}]}],
     "running": [{"name": "p", "node": "n1", "queue": "root.batch", "resources": {"vcore": 500, "pods": 1}}],
     "namespace_weights": {"ml": 2}}

A dataclass is an object, a tuple is a list, an enum is its value, and a ``Reason`` has ``text``, ``code`` and
``details``. The example shows the exceptions: ``queues``, ``node_selector``, ``labels`` and ``namespace_weights``.
Amounts are integers: thousandths of a core or GPU, bytes, or counts. Fields with a default are optional. Unknown keys
are errors. The ``effects`` of a caveat are a list of the names of ``Effect``, in lower case.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final, cast

from reference.cluster import Application, Cluster, Node, Resources
from reference.manifests.diagnostics import Diagnostics, PlaceOf
from reference.manifests.native.codec import codec_of
from reference.manifests.native.upgrade import unread_work_of
from reference.parsing.document import Field

FORMAT: Final = "cluster/v1"
MARK: Final = "gangproof"
_MAX_DEPTH: Final = 50


def read_native(root: Field) -> tuple[Cluster, dict[str, Field]]:
    """Return the cluster in a native document and the fields of its nodes. Raise ManifestError.

    ``Cluster.problems`` checks that names are unique and references resolve.
    """
    version = root.need(MARK, repr(FORMAT))
    if version.value != FORMAT:
        raise version.error(repr(FORMAT))
    for parent, name, queue in _queues(root.need("queues", "the root queue")):
        if name.count(".") >= _MAX_DEPTH:
            raise queue.invalid(f"queues are nested more than {_MAX_DEPTH} levels deep")
        if name.rpartition(".")[0] != parent or name.endswith("."):
            expected = f"a name below its parent queue, such as '{parent}.x'" if parent else "a name without dots"
            raise queue.child("name", name).error(expected)
    content = {key: value for key, value in root.mapping().items() if key != MARK}
    cluster: Cluster = codec_of(Cluster).read(Field(root.document, root.path, content))
    if "unread_work" not in content:
        cluster = replace(cluster, unread_work=unread_work_of(cluster.caveats))
    return cluster, dict(zip((node.name for node in cluster.nodes), root.list_of("nodes"), strict=True))


def note_places(root: Field, diagnostics: Diagnostics) -> None:
    """Record where the queues and gangs of a native document are defined."""
    for _, name, queue in _queues(root.need("queues", "the root queue")):
        diagnostics.place(PlaceOf.QUEUE, name, queue)
    definitions = [status.need("definition", "a gang") for status in root.list_of("statuses")]
    for gang in (*root.list_of("applications"), *definitions):
        diagnostics.place(PlaceOf.GANG, gang.need("name", "a name").string(), gang)


def _queues(queue: Field, parent: str = "") -> Iterator[tuple[str, str, Field]]:
    name = queue.need("name", "a name").name()
    yield parent, name, queue
    for child in queue.list_of("children"):
        yield from _queues(child, name)


def read_node(field: Field) -> Node:
    """Read one node. Raise ManifestError."""
    return cast(Node, codec_of(Node).read(field))


def read_application(field: Field) -> Application:
    """Read one application. Raise ManifestError."""
    return cast(Application, codec_of(Application).read(field))


def read_resources(field: Field) -> Resources:
    """Read amounts in base units. Raise ManifestError."""
    return cast(Resources, codec_of(Resources).read(field))

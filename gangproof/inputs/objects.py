"""Lets objects in memory stand wherever the path of a file does.

    name_of_objects([node, job])  ->  "<objects>"

Within ``pipes_read_once``, the readers then find that name as if it were a file of JSON. So objects get the same checks
and answers as their file. Each has a line of its own, so a message about ``<objects>:2`` is about the second.
"""

import datetime
import json
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any, TypeGuard

from gangproof.runtime.errors import UsageError
from reference.cluster import Caveat, Cluster, Effect
from reference.manifests.native.write import to_native
from reference.parsing.pipes import keep_as_file


def is_object(given: object) -> bool:
    """Return whether this is a Kubernetes object or one of gangproof's documents, and no row of a table."""
    if not isinstance(given, Mapping):
        return False
    return "apiVersion" in given or "gangproof" in given or given.keys() >= {"kind", "metadata"}


def is_one_file(given: object) -> TypeGuard[Sequence[Mapping[str, Any]]]:
    """Return whether this is a list of objects that one file could have, and so no two versions of one."""
    if not (isinstance(given, list | tuple) and given and all(map(is_object, given))):
        return False
    return len(set(map(_identity, given))) == len(given)


def _identity(given: Mapping[str, Any]) -> str:
    metadata = given.get("metadata")
    names = [metadata.get("namespace"), metadata.get("name")] if isinstance(metadata, Mapping) else []
    return repr([given.get("kind"), *names])


def name_of_objects(objects: Sequence[object], name: str = "objects") -> str:
    """Return the name under which the readers find these values. Raises UsageError."""
    try:
        lines = [json.dumps(value, default=_as_json) for value in objects]
    except (TypeError, ValueError) as error:
        raise UsageError(f"the {name} must be plain data, as in a JSON file: {error}") from None
    return keep_as_file(name, "\n".join(lines).encode())


def name_of_cluster(cluster: Cluster, warnings: Sequence[object] = ()) -> str:
    """Like ``name_of_objects``. The format has no warnings, so those from reading the cluster become caveats."""
    known = {caveat.text for caveat in cluster.caveats}
    notes = [Caveat("input", text, effects=Effect.NONE) for text in map(str, warnings) if text not in known]
    return name_of_objects([to_native(replace(cluster, caveats=(*cluster.caveats, *notes)))], "cluster")


def _as_json(value: object) -> object:
    """PyYAML turns timestamps into dates, and NumPy has numbers of its own."""
    if isinstance(value, datetime.datetime):
        return (value if value.tzinfo else value.replace(tzinfo=datetime.UTC)).isoformat().replace("+00:00", "Z")
    if isinstance(value, datetime.date):
        return value.isoformat()
    if isinstance(value, Mapping):
        return dict(value)
    if hasattr(value, "tolist"):
        return value.tolist()
    raise TypeError(f"found a {type(value).__name__}")

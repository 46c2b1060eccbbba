"""Decides whether an object that a gang needs, and that the input lacks, is missing from the cluster too.

Hand-written manifests are the whole cluster, and a snapshot lists every object. Other output of kubectl may leave out
any object, so there it counts as missing only if the cluster itself says so.
"""

import re
from typing import Final

from reference.cluster import Reason
from reference.cluster.reasons import MAY_EXIST
from reference.manifests.core.index import Index
from reference.manifests.core.objects import is_stored
from reference.parsing.document import Field

_NOT_FOUND: Final = re.compile(
    r"""(?P<kind>[\w.]+) ["'<]?(?P<name>[\w./-]+)["'>]? (not found|does not exist|doesn't exist)"""
)
"""As in `persistentvolumeclaim "data" not found`, or `LocalQueue team doesn't exist`."""


def is_reported_missing(kind: str, name: str, message: str) -> bool:
    """Return whether a status message of the cluster says that the object of this kind and name does not exist."""
    for report in _NOT_FOUND.finditer(message):
        stated_kind = report["kind"].partition(".")[0].lower()  # the API server adds the group
        is_same_name = report["name"].rpartition("/")[2] == name.rpartition("/")[2]
        if is_same_name and stated_kind and kind.lower().endswith(stated_kind):  # Kueue calls a ResourceFlavor "flavor"
            return True
    return False


def may_have_more(index: Index, kind: str) -> bool:
    """Return whether the input has live objects of a kind, and may have left out others."""
    groups = [group for group, known in index.kinds() if known == kind]
    is_live = any(is_stored(obj.field) for group in groups for obj in index.of(group, kind))
    return is_live and not index.lists_all(kind)


def doubted(hold: Reason, kind: str, index: Index, *, gang: Field, message: str) -> Reason:
    """Return the hold for a missing object, marked with ``MAY_EXIST`` if the input may only have left the object out.

    ``gang`` is the object that needs it, and ``message`` is what the cluster reports about that.
    """
    name = str(hold.details.get("queue") or hold.details.get("name") or "")
    is_live = is_stored(gang)
    # A live gang from another file may be newer than the snapshot, and so may the object.
    is_listed = index.lists_all(kind) and (not is_live or gang.document in index.snapshots)
    if not name or is_listed or is_reported_missing(kind, name, message):
        return hold
    if not (is_live or may_have_more(index, kind)):
        return hold
    return Reason(f"{kind} {name} is not in the input", hold.code, **{**hold.details, "kind": kind, MAY_EXIST: 1})

"""The difference between the clusters of two cycles. Pickling a whole cluster takes longer than most decisions."""

from dataclasses import fields, replace
from typing import Any, Final

from reference.cluster import Cluster

type Delta = Cluster | dict[str, Any]
"""The first cluster, or the changed fields. In those of ``_LISTS``, a number is the position of an earlier item."""

_LISTS: Final = ("nodes", "applications", "running", "statuses", "foreign")


def difference(old: Cluster | None, new: Cluster) -> Delta:
    """Compare by identity: a simulation reuses what has not changed."""
    if old is None:
        return new
    names = (each.name for each in fields(Cluster) if each.init)
    delta = {name: getattr(new, name) for name in names if getattr(new, name) is not getattr(old, name)}
    for name in delta.keys() & _LISTS:
        positions = {id(each): at for at, each in enumerate(getattr(old, name))}
        delta[name] = [positions.get(id(each), each) for each in delta[name]]
    return delta


def patched(old: Cluster | None, delta: Delta) -> Cluster:
    """Return the new cluster."""
    if isinstance(delta, Cluster):
        return delta
    assert old
    for name in delta.keys() & _LISTS:
        items = getattr(old, name)
        delta[name] = tuple(items[each] if type(each) is int else each for each in delta[name])
    return replace(old, **delta)

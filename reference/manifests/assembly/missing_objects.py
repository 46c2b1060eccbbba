"""Reports a gang that is on hold because it names a queue or another object which the input lacks.

A PodGroup with ``queue: research`` cannot start without that Queue, and that is a finding. But the Queue may be in the
input and be unreadable, or the input may be a filtered list that leaves it out. The hold must then say so.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from reference.cluster import (
    Reason,
    ReasonCode,
)
from reference.manifests.core.absence import doubted
from reference.parsing.document import Field

if TYPE_CHECKING:
    from reference.manifests.contents import Contents


def report_missing_object(
    contents: Contents, hold: Reason, *, gang: str, field: Field, message: str, system: str
) -> Reason:
    """Report a hold for a missing object, and return the hold that the gang gets. Any other hold passes through.

    ``field`` defines the gang, ``message`` is what the real scheduler says about it, and ``system`` is that scheduler.
    """
    if hold.code not in (ReasonCode.MISSING_QUEUE, ReasonCode.MISSING_OBJECT):
        return hold
    missing = str(hold.details.get("queue") or hold.details.get("name"))
    if missing in contents.derived.unreadable:
        return Reason(contents.derived.unreadable[missing], ReasonCode.UNSUPPORTED)
    kind = _missing_kind(hold, system)
    if kind:
        hold = doubted(hold, kind, contents.index, gang=field, message=message)  # uncertain if the input is partial
    contents.diagnostics.finding(field, f"gang {gang}: {hold}", hold)
    return hold


def _missing_kind(hold: Reason, system: str) -> str:
    """Return the kind of the object that a hold names as absent, or "" if its absence needs no further check.

    YuniKorn's queues are not objects, so they have no kind.
    """
    kind = str(hold.details.get("kind", ""))
    if hold.code is ReasonCode.MISSING_QUEUE:
        return kind or ("Queue" if system in ("volcano", "kai") else "")
    return "" if kind == "PersistentVolumeClaim" else kind  # the reader of volumes has checked that

"""The earlier releases of the bundled specs, whose programs and stored files must keep working."""

from __future__ import annotations

import enum
from typing import TYPE_CHECKING

from gangproof.runtime.owners import owner_of

if TYPE_CHECKING:
    from model.language.machine.machine import Machine

EARLIER = "as in an earlier release of gangproof"
"""The subject of an answer that is not about today's bundled spec."""


class Release(enum.Enum):
    """The releases whose specs are frozen, the latest first. The files of later ones carry what they need."""

    THIRD = "0.3.0"
    SECOND = "0.2.0"
    FIRST = "0.1"


def is_recent(machine: Machine, kind: str, name: str) -> bool:
    """Return whether ``name`` is a bundled part that a release lacked. It gives way to a user's part of that name.

    ``kind`` is variables, actions or properties.
    """
    namesakes = (part for part in getattr(machine, kind) if part.name == name)
    if machine.rebuild is None or not any(owner_of(part.at.file).is_ours for part in namesakes):
        return False
    old = next(filter(None, map(machine.rebuild, reversed(Release))), None)
    return old is not None and all(each.name != name for each in getattr(old, kind))


def earlier_spec_warning(subject: object, release: str, advice: str) -> str:
    """Tell the user that ``subject``, a file, has selected the spec of an earlier ``release``."""
    parameter = " (legacy=true)" if release == Release.FIRST.value else ""
    return (
        f"{subject} was written for the bundled spec of gangproof {release}, so this answer is about that "
        f"spec{parameter}. A newer spec exists, and its answer may differ: {advice}."
    )
